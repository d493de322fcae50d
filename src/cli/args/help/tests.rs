//! Tests of the help and the tips, over all commands.

use super::examples::EXAMPLES;
use super::groups::{MAIN_GROUP, all_groups};
use super::layout::{plain_text, visible_arguments, visible_subcommands};
use super::tips::TIPS;
use super::*;
use crate::CliCommand;

/// Splits a line as a shell would, and drops a redirection.
fn split_words(line: &str) -> Vec<OsString> {
    let parts = line.split(" > ").next().unwrap_or_default().split('"').enumerate();
    let words = parts.flat_map(|(n, part)| if n % 2 == 0 { part.split_whitespace().collect() } else { vec![part] });
    words.map(OsString::from).collect()
}

fn help_for(line: &str, width: usize) -> String {
    match parse_or_reply(&split_words(line), width) {
        Err(UsageReply::Requested(text)) => text,
        other => panic!("{line} gave {other:?}"),
    }
}

fn mistake_for(line: &str) -> String {
    match parse_or_reply(&split_words(line), 200) {
        Err(UsageReply::Mistake(text)) => text,
        other => panic!("{line} gave {other:?}"),
    }
}

/// Every command below `command`, with its path.
fn list_commands<'a>(command: &'a Command, path: &[&'a str]) -> Vec<(&'a Command, Vec<&'a str>)> {
    let mut all = Vec::new();
    for subcommand in visible_subcommands(command) {
        let path = [path, &[subcommand.get_name()]].concat();
        all.extend(list_commands(subcommand, &path));
        all.push((subcommand, path));
    }
    all
}

#[test]
fn every_command_is_in_one_group() {
    let root = build_command_tree();
    let mut commands: Vec<&str> = visible_subcommands(&root).map(Command::get_name).collect();
    let mut grouped: Vec<&str> = all_groups().flat_map(|group| group.commands).copied().collect();
    commands.sort_unstable();
    grouped.sort_unstable();
    assert_eq!(grouped, commands, "see src/cli/args/help/groups.rs");
}

#[test]
fn every_command_has_an_example_that_parses() {
    let root = build_command_tree();
    let mut shown = Vec::new();
    for (_, line) in EXAMPLES {
        CliArgs::try_parse_from(split_words(line)).unwrap_or_else(|error| panic!("{line}: {error}"));
        shown.push(TypedCommand::from_arguments(&root, &split_words(line)).path);
    }
    let mut lacking = list_commands(&root, &[]);
    lacking.retain(|(command, path)| !command.is_subcommand_required_set() && !shown.contains(path));
    let lacking: Vec<String> = lacking.iter().map(|(_, path)| path.join(" ")).collect();
    assert!(lacking.is_empty(), "src/cli/args/help/examples.rs has no example of {lacking:?}");
}

#[test]
fn every_command_and_argument_has_a_text() {
    let root = build_command_tree();
    let mut lacking = Vec::new();
    for (command, path) in list_commands(&root, &[]) {
        lacking.extend(plain_text(command.get_about()).is_empty().then(|| path.join(" ")));
        let arguments = visible_arguments(command).filter(|arg| plain_text(arg.get_help()).is_empty());
        lacking.extend(arguments.map(|arg| format!("{} {arg}", path.join(" "))));
    }
    assert!(lacking.is_empty(), "no doc comment: {lacking:?}");
}

#[test]
fn the_overview_shows_the_daily_commands_and_leads_to_all() {
    let short = help_for("pitlane --help", 80);
    let complete = help_for("pitlane help --all", 80);
    assert_eq!(short.lines().filter(|line| line.starts_with("  ")).count(), 11, "{short}");
    for expected in ["\n  approve  ", "systemctl enable --now pitlane\n", "pitlane run\n"] {
        assert!(short.contains(expected), "{expected}:\n{short}");
    }
    assert!(short.ends_with("All commands: pitlane help --all\n"), "{short}");
    assert_eq!(help_for("pitlane --help", 200).lines().count(), short.lines().count());
    assert!(short.lines().chain(complete.lines()).all(|line| line.chars().count() <= 80), "{short}{complete}");
    for name in all_groups().flat_map(|group| group.commands) {
        assert!(complete.contains(&format!("\n  {name}  ")), "{name}:\n{complete}");
    }
}

#[test]
fn the_help_of_the_main_commands_names_nothing_that_only_providers_have() {
    for name in MAIN_GROUP.commands {
        let help = help_for(&format!("pitlane {name} --help"), 200).to_lowercase();
        for word in ["customer", "technician", "status page", "--cluster <"] {
            assert!(!help.contains(word), "{name} names {word}:\n{help}");
        }
    }
}

#[test]
fn the_help_of_recovery_says_which_commands_change_the_cluster() {
    let help = help_for("pitlane recovery --help", 400);
    assert!(help.contains("`power-off` and `power-on` change the cluster"), "{help}");
}

#[test]
fn the_help_of_every_command_fits_and_keeps_the_global_options_apart() {
    let root = build_command_tree();
    for (command, path) in list_commands(&root, &[]) {
        for width in [NARROWEST_WIDTH, 80] {
            let help = HelpLayout { width, is_complete: false }.render_help(command, &path);
            // Examples and paths are not broken.
            let may_be_longer = |line: &str| width < 80 && (line.starts_with("  pitlane ") || line.contains('/'));
            let too_long = help.lines().find(|line| line.chars().count() > width && !may_be_longer(line));
            assert_eq!(too_long, None, "{path:?} at {width}");
            let (own, global) = help.split_once("Global options:").expect("a heading");
            assert!(
                own.contains("Examples:\n  # ") && !own.contains("--config <") && global.contains("--config <"),
                "{help}"
            );
        }
    }
}

#[test]
fn the_word_help_asks_for_help_unless_it_is_clearly_an_argument() {
    for command in ["post", "shift", "drain", "files", "update", "update start", "recovery", "token add"] {
        let help = help_for(&format!("pitlane {command} --help"), 80);
        assert!(help.contains(&format!("Usage: pitlane {command} ")), "{help}");
        assert_eq!(help_for(&format!("pitlane --cluster paris {command} help"), 80), help);
        assert_eq!(help_for(&format!("pitlane help {command}"), 80), help);
    }
    for line in ["pitlane note 3 help", "pitlane drain -- help", "pitlane pause --reason help"] {
        assert!(parse_or_reply(&split_words(line), 80).is_ok(), "{line}");
    }
}

#[test]
fn aliases_run_the_command_that_they_mean() {
    let parse = |line| parse_or_reply(&split_words(line), 80).expect(line).command;
    assert!(matches!(parse("pitlane evacuate pve1"), Some(CliCommand::Drain(drain)) if drain.node == "pve1"));
    for line in ["pitlane update status", "pitlane upgrade list", "pitlane update show"] {
        assert!(matches!(parse(line), Some(CliCommand::Round(crate::RoundCommand::Show { .. }))), "{line}");
    }
}

#[test]
fn words_from_other_tools_get_a_whole_command() {
    for (line, advice) in [
        ("pitlane maintenance enable pve1", "pitlane drain pve1 "),
        ("pitlane maintenance disable pve1", "pitlane done pve1 "),
        ("pitlane maintenance enable", "pitlane drain NODE "),
        ("pitlane help maintenance", "pitlane drain NODE "),
        ("pitlane reboot", "pitlane update start [FILE]"),
        ("pitlane undo pve2", "pitlane cancel pve2 "),
        ("pitlane abort pve2", "pitlane cancel pve2 "),
        ("pitlane plan pve2", "pitlane check pve2 "),
        ("pitlane upgrade cancel", "pitlane cancel NAME"),
        ("pitlane list", "pitlane status"),
        ("pitlane logs", "pitlane show NODE"),
        ("pitlane stauts", "pitlane status "),
        ("pitlane aprove", "pitlane approve "),
        ("pitlane update strat", "pitlane update start "),
    ] {
        let mistake = mistake_for(line);
        assert!(mistake.contains(advice), "{line}: {mistake}");
    }
    for line in ["pitlane manage", "pitlane map", "pitlane repair", "pitlane é"] {
        assert!(!mistake_for(line).contains("You may want"), "{line}");
    }
}

#[test]
fn every_tip_is_reached_and_names_commands_that_parse() {
    for tip in TIPS {
        for word in tip.words.split(' ') {
            let mistake = mistake_for(&format!("pitlane {} {word}", tip.after));
            assert!(tip.commands.iter().all(|(line, _)| mistake.contains(line)), "{word}: {mistake}");
        }
        for (line, _) in tip.commands.iter().filter(|(line, _)| line.starts_with("pitlane ")) {
            let words = split_words(&line.replace("TIME", "+7d"));
            CliArgs::try_parse_from(words).unwrap_or_else(|error| panic!("{line}: {error}"));
        }
    }
}

#[test]
fn the_usage_in_a_mistake_does_not_require_the_global_options() {
    let mistake = mistake_for("pitlane drain --url http://127.0.0.1:1 --token-file t");
    assert!(mistake.contains("Usage: pitlane drain [OPTIONS] <NODE>\n"), "{mistake}");
}

#[test]
fn the_status_of_one_node_leads_to_the_commands_that_take_a_node() {
    let mistake = mistake_for("pitlane status pve5");
    assert!(mistake.contains("pitlane check pve5") && !mistake.contains("pitlane show"), "{mistake}");
    assert!(mistake_for("pitlane status --wrong").contains("--wrong"));
}
