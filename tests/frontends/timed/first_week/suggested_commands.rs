//! Finds the commands that an answer suggests, as a person would copy them.

use std::sync::LazyLock;

use clap::CommandFactory as _;
use pitlane::cli::CliArgs;
use regex::Regex;

/// These need more than the cluster of a test.
const NOT_PASTED: [&str; 4] = ["run", "init", "demo", "help"];
/// Marks lines whose commands are meant for another moment: shell code for the nodes that prints advice when it runs,
/// the log's record of an earlier refusal, and what to do once a failed node is back.
const NOT_FOR_NOW: [&str; 3] = ["echo \"", " is refused: ", "If pve3 is back"];
const PLACEHOLDERS: [(&str, &str); 6] =
    [("NODE", "pve3"), ("CASE", "pve3"), ("TIME", "+3d"), ("…", "why"), ("FILE", "update.yaml"), ("SERIAL", "SN-4711")];
const READING_COMMANDS: [&str; 9] =
    ["show", "check", "status", "cases", "report", "owed", "doctor", "alerts", "hardware"];

static COMMAND: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?:^|[\s`(])pitlane ((?:--config \S+ )?)([a-z-]+)((?: [^\s`;,()]+)*)").expect("a pattern")
});
static ARGUMENT: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"^(--[a-z-]+|[A-Z]{3,}|["']?…["']?|\d+|[0-9a-f]{12,}|\S+\.yaml|pve\d|march)$"#).expect("a pattern")
});

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct SuggestedCommand {
    /// What follows `pitlane`, with the placeholders filled in.
    pub words: String,
    pub name: String,
    /// It acts in a recovery, whose plan has said to start the service first.
    pub may_need_service: bool,
}

impl SuggestedCommand {
    pub(super) fn only_reads(&self) -> bool {
        READING_COMMANDS.contains(&self.name.as_str())
    }
}

/// Each command once, and those that only read first.
pub(super) fn find_suggested_commands(text: &str) -> Vec<SuggestedCommand> {
    let root = CliArgs::command();
    let is_advice = |line: &&str| !NOT_FOR_NOW.iter().any(|sign| line.contains(sign));
    let text = &text.lines().filter(is_advice).collect::<Vec<_>>().join("\n");
    let mut commands = Vec::new();
    for (start, _) in text.match_indices("pitlane ") {
        // One sentence can have several commands, so each search begins at the character before the name.
        let start = text[..start].char_indices().next_back().map_or(0, |(index, _)| index);
        let found = COMMAND.captures_at(text, start).filter(|found| found.get(0).is_some_and(|it| it.start() == start));
        let Some((_, [options, name, rest])) = found.map(|found| found.extract()) else { continue };
        let Some(definition) = root.find_subcommand(name).filter(|_| !NOT_PASTED.contains(&name)) else { continue };
        let words = format!("{options}{}", read_arguments(name, rest, definition).join(" "));
        let command = SuggestedCommand {
            words,
            name: name.to_owned(),
            may_need_service: text.contains("systemctl") && name == "recovery",
        };
        if !commands.contains(&command) {
            commands.push(command);
        }
    }
    commands.sort_by_key(|command| !command.only_reads());
    commands
}

/// The name and its arguments, up to the word with which the sentence goes on.
fn read_arguments<'a>(name: &'a str, rest: &'a str, mut definition: &clap::Command) -> Vec<&'a str> {
    let mut words = vec![name];
    for word in rest.split_whitespace() {
        let bare = word.trim_end_matches(['.', ':']);
        let is_value = words.last().is_some_and(|option| ["--reason", "--timeout", "--note"].contains(option));
        match definition.find_subcommand(bare) {
            Some(subcommand) => definition = subcommand,
            None if is_value || ARGUMENT.is_match(bare) => {}
            None => break,
        }
        words.push(PLACEHOLDERS.iter().find(|(placeholder, _)| *placeholder == bare).map_or(bare, |(_, value)| value));
        if bare != word {
            break;
        }
    }
    words
}

#[test]
#[ignore = "needs an idle machine: tests/run first_week"]
fn a_command_ends_where_its_sentence_goes_on() {
    let text = "pitlane waits. pitlane retry 1 301 tries at once, or pitlane --config a.yaml update start FILE.\n\
                Look: pitlane show NODE";
    let found: Vec<String> = find_suggested_commands(text).into_iter().map(|command| command.words).collect();
    assert_eq!(found, ["show pve3", "retry 1 301", "--config a.yaml update start update.yaml"]);
}
