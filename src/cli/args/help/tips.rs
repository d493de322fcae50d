//! Answers a word that is no command. Words that people know from other tools get the commands that do what they mean;
//! any other word gets a suggestion only if it is one slip of a finger away from a command.

use clap::Command;

use super::TypedCommand;
use super::layout::{HelpLayout, plain_text, visible_subcommands, wrap_text};
use crate::suggested_commands::add_typed_options_to_line;

pub(super) struct CommandTip {
    /// The command after which the word is typed; empty for `pitlane` itself.
    pub after: &'static str,
    /// The words, separated by spaces.
    pub words: &'static str,
    /// Whole commands, with what they do.
    pub commands: &'static [(&'static str, &'static str)],
}

const DRAIN: (&str, &str) = ("pitlane drain NODE", "Move its guests away and enter maintenance mode");
const SCHEDULE: (&str, &str) = ("pitlane drain NODE --at TIME", "Plan a maintenance window");
const DONE: (&str, &str) = ("pitlane done NODE", "After the work: return it to service");
const CANCEL: (&str, &str) = ("pitlane cancel NODE", "Take a drain or a maintenance window back");
const START_UPDATE: (&str, &str) = ("pitlane update start [FILE]", "Upgrade or reboot the nodes one by one");
const UPDATE_FILE: (&str, &str) = ("pitlane files round.example.yaml", "Print an example of that file");
const STOP_UPDATE: (&str, &str) = ("pitlane cancel NAME", "End a rolling update");
const STOP_CLUSTER: (&str, &str) = ("pitlane cluster stop", "Stop the whole cluster for power work");
const CASES: (&str, &str) = ("pitlane cases", "List the cases");
const SHOW: (&str, &str) = ("pitlane show NODE", "Show a case and its log");
const CHECK: (&str, &str) = ("pitlane check NODE", "Can this node be drained now?");
const STATUS: (&str, &str) = ("pitlane status", "Show the nodes, and what needs you");
const DOCTOR: (&str, &str) = ("pitlane doctor", "Check that all that pitlane needs is there");
const CHECK_CONFIG: (&str, &str) = ("pitlane config check", "Check the configuration");
const READINESS: (&str, &str) = ("pitlane recovery", "Show whether each guest can be recovered");

const fn top_level_tip(words: &'static str, commands: &'static [(&'static str, &'static str)]) -> CommandTip {
    CommandTip { after: "", words, commands }
}

pub(super) const TIPS: &[CommandTip] = &[
    top_level_tip("maintenance maint maintenance-mode node-maintenance", &[DRAIN, DONE, CANCEL, SCHEDULE]),
    top_level_tip("cordon migrate move empty evict", &[DRAIN, CHECK]),
    top_level_tip("uncordon return finish complete close", &[DONE, CANCEL]),
    top_level_tip("schedule window", &[SCHEDULE, CASES]),
    top_level_tip(
        "reboot restart shutdown poweroff",
        &[
            ("pitlane drain NODE", "Empty one node; then reboot it yourself"),
            DONE,
            START_UPDATE,
            UPDATE_FILE,
            STOP_CLUSTER,
        ],
    ),
    top_level_tip("patch rolling rolling-update rollout round", &[START_UPDATE, UPDATE_FILE]),
    top_level_tip("undo abort undrain rollback revert reject deny", &[CANCEL, STOP_UPDATE]),
    top_level_tip(
        "retire decommission",
        &[("pitlane cancel NODE --gone", "Close the case of a node that never returns")],
    ),
    top_level_tip("stop halt freeze", &[("pitlane pause", "Start nothing new"), CANCEL, STOP_UPDATE]),
    top_level_tip("unpause continue", &[("pitlane resume", "Let pitlane work again after a pause")]),
    top_level_tip("start serve daemon", &[("pitlane run", "Run the service"), DRAIN, START_UPDATE]),
    top_level_tip(
        "incident incidents outage announce status-page statuspage",
        &[
            ("pitlane news", "Show the incidents on the status page"),
            ("pitlane post --say known --dry-run", "Preview a new public incident"),
            ("pitlane recovery NODE", "Show the plan for a failed node"),
        ],
    ),
    top_level_tip("list ls get", &[STATUS, CASES, ("pitlane alerts", "List the current faults")]),
    top_level_tip("node nodes host hosts members", &[STATUS, CHECK, DRAIN]),
    top_level_tip("monitor sensors disks smart", &[("pitlane hardware NODE", "Show the health of a node's parts")]),
    top_level_tip("guests vms", &[STATUS, CHECK, READINESS]),
    top_level_tip("describe inspect info watch", &[STATUS, SHOW]),
    top_level_tip(
        "log logs history events journal",
        &[
            SHOW,
            ("pitlane audit export", "Print the whole journal"),
            ("journalctl -u pitlane", "Read the service's log"),
        ],
    ),
    top_level_tip("health plan preflight pre-flight", &[CHECK, STATUS, DOCTOR]),
    top_level_tip("validate verify lint test", &[CHECK_CONFIG, ("pitlane policy test", "Test the policies"), DOCTOR]),
    top_level_tip(
        "dr failover failback recover disaster-recovery",
        &[READINESS, ("pitlane recovery plan NODE", "Print the recovery plan of a node")],
    ),
    top_level_tip(
        "backup backups restore",
        &[
            READINESS,
            ("pitlane store backup FILE", "Back up pitlane's own data"),
            ("pitlane store restore FILE", "Restore pitlane's own data"),
        ],
    ),
    top_level_tip("setup install configure", &[("pitlane init root@NODE", "Connect a cluster"), DOCTOR]),
    top_level_tip("uninstall", &[("pitlane init root@NODE --undo", "Remove pitlane's access from a cluster")]),
    top_level_tip(
        "login auth user users",
        &[
            ("pitlane token add NAME --role operate", "Create a token"),
            ("pitlane status --token-file FILE", "Use a token"),
        ],
    ),
    top_level_tip("ticket tickets", &[SHOW, ("pitlane sheet NODE", "Print the link of the job sheet")]),
    CommandTip { after: "update", words: "cancel abort stop", commands: &[STOP_UPDATE] },
    CommandTip { after: "update", words: "run begin create new all", commands: &[START_UPDATE, UPDATE_FILE] },
    CommandTip {
        after: "update",
        words: "retry",
        commands: &[("pitlane update again NAME NODE", "Update a node again")],
    },
    CommandTip { after: "update", words: "continue", commands: &[("pitlane resume NAME", "Continue after a pause")] },
    CommandTip {
        after: "customers",
        words: "list ls show status",
        commands: &[
            ("pitlane customers ledger NODE", "List the customers that its case affects"),
            ("pitlane doctor", "Check that the customer list can be read"),
        ],
    },
    CommandTip { after: "config", words: "validate test verify show", commands: &[CHECK_CONFIG] },
    CommandTip { after: "config", words: "reload", commands: &[("pitlane reload", "Make the service read it again")] },
    CommandTip {
        after: "token",
        words: "create new generate",
        commands: &[("pitlane token add NAME --role operate", "Create a token")],
    },
    CommandTip {
        after: "token",
        words: "delete revoke rm",
        commands: &[("pitlane token remove NAME", "Remove a token")],
    },
];

/// Words between a verb and the node, as in `maintenance enable pve1` or `list nodes`.
const FILLER_WORDS: &str = "enable disable on off enter exit start stop begin end mode node nodes cases alerts list \
                            status show all drain maintenance cluster";

pub(super) fn explain_unknown_command(typed: &TypedCommand<'_>, width: usize) -> String {
    let word = typed.operands.first().map(String::as_str).unwrap_or_default();
    let parent = [&["pitlane"][..], &typed.path[..]].concat().join(" ");
    let lowercase = word.to_lowercase();
    let tip = TIPS
        .iter()
        .find(|tip| tip.after == typed.path.join(" ") && tip.words.split(' ').any(|known| known == lowercase));
    let rows: Vec<(String, String)> = match tip {
        Some(tip) => list_rows(tip.commands, find_node_operand(&typed.operands).unwrap_or("NODE")),
        None => visible_subcommands(typed.command)
            .filter(|command| is_misspelling_of(&lowercase, command))
            .map(|command| {
                (
                    add_typed_options_to_line(&format!("{parent} {}", command.get_name())),
                    plain_text(command.get_about()),
                )
            })
            .collect(),
    };
    let list = if typed.path.is_empty() { "pitlane help --all".to_owned() } else { format!("{parent} --help") };
    let sections = [
        wrap_text("error: ", &format!("`{parent}` has no command {word:?}"), width),
        HelpLayout { width, is_complete: false }.render_section("You may want", rows),
        wrap_text("", &format!("`{list}` lists all commands."), width),
    ];
    sections.into_iter().filter(|section| !section.is_empty()).collect::<Vec<_>>().join("\n")
}

fn list_rows(commands: &[(&str, &str)], node: &str) -> Vec<(String, String)> {
    let complete = |line: &str| add_typed_options_to_line(&line.replace("NODE", node));
    commands.iter().map(|(line, purpose)| (complete(line), (*purpose).to_owned())).collect()
}

pub(super) fn is_status_of_node(typed: &TypedCommand<'_>) -> bool {
    typed.path == ["status"] && typed.operands.first().is_some_and(|word| crate::parse_node_name(word).is_ok())
}

pub(super) fn explain_status_of_node(typed: &TypedCommand<'_>, width: usize) -> String {
    let node = typed.operands.first().map_or("NODE", String::as_str);
    let rows = list_rows(&[STATUS, CHECK], node);
    let error = wrap_text("error: ", "`status` is about the whole cluster, and takes no node", width);
    format!("{error}\n{}", HelpLayout { width, is_complete: false }.render_section("You may want", rows))
}

/// The node that the line names, if exactly one word can be it.
fn find_node_operand(operands: &[String]) -> Option<&str> {
    let mut candidates = operands.iter().skip(1).filter(|word| !FILLER_WORDS.split(' ').any(|filler| filler == *word));
    let node = candidates.next().filter(|word| crate::parse_node_name(word).is_ok())?;
    candidates.next().is_none().then_some(node.as_str())
}

fn is_misspelling_of(word: &str, command: &Command) -> bool {
    std::iter::once(command.get_name()).chain(command.get_visible_aliases()).any(|name| {
        // Among short words, one other letter makes another word: `map` is no slip for `man`.
        word == name || (word.len() >= 4 && (name.starts_with(word) || strsim::osa_distance(word, name) == 1))
    })
}
