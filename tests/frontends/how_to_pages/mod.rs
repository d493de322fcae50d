//! Follows every page of `docs/how-to` against its own `pitlane demo --serve`. `PAGE=substring` selects pages.
//!
//! | block | what the test does |
//! |---|---|
//! | `sh` | runs it. `HASH` stands for the last plan hash that was printed, `POST_ID` for the last post |
//! | `text` | expects these lines from the block before. If that ends with a read-only command, it is repeated until they appear |
//! | `console` | runs its first line, and expects the rest as the [whole screen](super::screens) |
//! | a file whose first line is `# NAME.EXT` | writes it to the working directory |
//!
//! Blocks inside an HTML comment count too: they are the steps that only the test needs.

mod shell;

use std::collections::BTreeSet;
use std::fs;
use std::panic::catch_unwind;
use std::path::Path;

use pitlane_stories::check_in_parallel;

use self::shell::PageShell;
use super::run_pitlane;
use super::screens::{SCREEN_COLUMNS, assert_page_shows_screen};
use crate::end_to_end::pages::blocks::{DocBlock, DocBlockKind, read_doc_blocks};

/// Programs that a demo cannot serve, each with the beginnings of the arguments that its stand-in accepts.
/// `printed_commands` checks the `pvesh create` lines against Proxmox's schema.
const STAND_INS: &[(&str, &[&str])] = &[
    ("ceph", &["osd dump --format json", "osd out ", "osd safe-to-destroy osd."]),
    ("pveceph", &["osd create /dev/", "osd destroy "]),
    ("pvesh", &["get /nodes/", "create /nodes/"]),
    ("rsync", &["-rc "]),
    ("systemctl", &["stop ceph-osd@"]),
    ("zpool", &["status ", "replace "]),
];
/// How often a read-only command is repeated, each time half a simulated minute later.
const WAITS_MAX: usize = 20;
/// Commands that change nothing, and may therefore be repeated.
const READ_ONLY_COMMANDS: [&str; 15] = [
    "alerts",
    "cases",
    "check",
    "conversation",
    "customers calls",
    "customers ledger",
    "customers preview",
    "hardware",
    "news",
    "owed",
    "patches",
    "recovery plan",
    "recovery trial",
    "show",
    "status",
];

#[test]
fn every_block_runs_and_prints_what_the_page_says() {
    let failed =
        check_in_parallel(&how_to_pages(), |page| catch_unwind(|| follow_page(page)).err().map(|_| page.clone()));
    assert!(failed.is_empty(), "these pages fail, see above: {failed:?}");
}

/// Appends `--help` to each command, so that the program parses it without executing it.
#[test]
fn every_command_in_running_text_exists() {
    let mut commands = BTreeSet::new();
    for page in how_to_pages() {
        let text = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("docs").join(&page)).expect("text");
        let prose: String = text.split("```").step_by(2).collect();
        let quoted = prose.split('`').skip(1).step_by(2).filter(|code| code.starts_with("pitlane "));
        commands.extend(quoted.map(|code| (page.clone(), code.to_owned())));
    }
    assert!(!commands.is_empty());
    for (page, command) in commands {
        // Every second part stands between quotes, and is one argument.
        let parts = command.split('"').enumerate();
        let words = parts.flat_map(|(index, part)| match index % 2 {
            0 => part.split_whitespace().collect(),
            _ => vec![part],
        });
        let words: Vec<&str> = words.skip(1).chain(["--help"]).collect();
        let (code, _, error) = run_pitlane(Path::new("/"), &words);
        assert_eq!(code, 0, "docs/{page}: `{command}`: {error}");
    }
}

/// The selected pages, as paths below `docs`.
fn how_to_pages() -> Vec<String> {
    let wanted = std::env::var("PAGE").unwrap_or_default();
    let folder = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/how-to")).expect("the folder");
    let names = folder.map(|entry| entry.expect("an entry").file_name().into_string().expect("text"));
    let pages: Vec<String> = names.filter(|name| name.contains(&wanted)).map(|name| format!("how-to/{name}")).collect();
    assert!(!pages.is_empty(), "no page has {wanted:?} in its name");
    pages
}

fn follow_page(page: &str) {
    let blocks = read_doc_blocks(page);
    assert!(blocks.iter().any(|block| block.kind == DocBlockKind::Commands), "docs/{page} shows no command");
    let mut shell = PageShell::with_copy_of_demo();
    let mut blocks = blocks.iter().peekable();
    while let Some(block) = blocks.next() {
        match block.kind {
            DocBlockKind::Commands => {
                let expected = blocks.next_if(|next| next.kind == DocBlockKind::Output);
                run_and_compare(&mut shell, block, expected);
            }
            DocBlockKind::Output => panic!("{}: this output follows no block of commands", block.location),
            DocBlockKind::File if block.text.starts_with("# pitlane ") => compare_screen(&mut shell, page, block),
            DocBlockKind::File => shell.write_file_if_named(&block.text),
        }
    }
}

fn compare_screen(shell: &mut PageShell, page: &str, block: &DocBlock) {
    let command = block.text.lines().next().unwrap_or_default().trim_start_matches("# ");
    let run = shell.run_script(&format!("COLUMNS={SCREEN_COLUMNS} {command}"));
    assert_eq!(run.exit, Some(0), "{}: {}", block.location, run.output);
    assert_page_shows_screen(&format!("docs/{page}"), command, &run.output);
}

fn run_and_compare(shell: &mut PageShell, block: &DocBlock, expected: Option<&DocBlock>) {
    let at = &block.location;
    let commands = block.text.trim_end();
    let (before, last) = commands.rsplit_once('\n').unwrap_or(("", commands));
    let (once, repeated) = if is_read_only(last) { (before, last) } else { (commands, "") };
    let first = shell.run_script(once);
    assert_eq!(first.exit, Some(0), "{at}: the commands fail:\n{once}\n{}", first.output);
    for waits in 0.. {
        let run = shell.run_script(repeated);
        let output = format!("{}{}", first.output, run.output);
        // `check` reports a verdict of "no" with exit code 3.
        let succeeded = run.exit == Some(0) || run.exit == Some(3) && repeated.starts_with("pitlane check");
        let missing = expected.and_then(|expected| expected.first_line_missing_in(&output));
        if succeeded && missing.is_none() {
            return println!("{at}\n{commands}\n{output}");
        }
        assert!(
            !repeated.is_empty() && expected.is_some() && waits < WAITS_MAX,
            "{at}: exit code {:?}, missing line {missing:?}:\n{commands}\n{output}",
            run.exit
        );
        shell.let_time_pass();
    }
}

fn is_read_only(line: &str) -> bool {
    let command = line.split(" #").next().unwrap_or_default();
    let words: Vec<&str> = command.split_whitespace().collect();
    match words[..] {
        ["pitlane", "news", "export" | "merge" | "withdraw", ..] => false,
        ["pitlane", "recovery"] => true,
        ["pitlane", "recovery", node] if node.starts_with("pve") => true,
        ["pitlane", ..] => {
            READ_ONLY_COMMANDS.iter().any(|known| words[1..].starts_with(&known.split(' ').collect::<Vec<_>>()))
        }
        _ => false,
    }
}
