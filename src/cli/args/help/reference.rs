//! Generates `docs/reference/commands.md` from the definitions that the help uses, and tests that it is current.

use clap::{Arg, Command};

use super::build_command_tree;
use super::examples::find_examples;
use super::groups::all_groups;
use super::layout::{
    describe_argument, describe_command, format_argument_name, format_usage, is_shared_option, plain_text,
    visible_arguments, visible_subcommands,
};

const INTRODUCTION: &str = "# Commands

<!-- Generated from the program. To rewrite it: PITLANE_BLESS=1 cargo test --lib help::reference -->

Every command with its options and examples, as `pitlane help COMMAND` shows them. [Command line](cli.md) explains how to connect, which
role a command needs, times, exit codes and JSON.
";

fn render_reference() -> String {
    let root = build_command_tree();
    let mut index = String::new();
    let mut sections = String::new();
    for group in all_groups() {
        let commands: Vec<&Command> = group.commands.iter().filter_map(|name| root.find_subcommand(name)).collect();
        let links: Vec<String> = group.commands.iter().map(|name| format!("[{name}](#pitlane-{name})")).collect();
        index += &format!("| {} | {} |\n", group.title, links.join(", "));
        sections += &format!("\n## {}\n", group.title);
        sections.extend(commands.iter().map(|command| render_command(command, &[command.get_name()])));
    }
    let options = render_arguments(visible_arguments(&root).filter(|arg| arg.get_id() != "help"));
    format!("{INTRODUCTION}\n| group | commands |\n|---|---|\n{index}\n## Global options\n{options}{sections}")
}

fn render_command(command: &Command, path: &[&str]) -> String {
    let level = "#".repeat(path.len() + 2);
    let description = link_documents(describe_command(command).trim_end_matches('.'));
    let mut page = format!("\n{level} pitlane {}\n\n{description}.\n", path.join(" "));
    let aliases: Vec<String> = command.get_visible_aliases().map(|alias| format!("`{alias}`")).collect();
    if !aliases.is_empty() {
        page += &format!("\nAliases: {}.\n", aliases.join(", "));
    }
    page += &format!("\n```text\n{}\n```\n", format_usage(command));
    page += &render_arguments(visible_arguments(command).filter(|arg| !is_shared_option(arg)));
    let examples: String =
        find_examples(command, path).iter().map(|(purpose, line)| format!("# {purpose}\n{line}\n")).collect();
    page += &format!("\n```sh\n{examples}```\n");
    if command.has_subcommands() {
        page += "\n| command | what it does |\n|---|---|\n";
    }
    for subcommand in visible_subcommands(command) {
        let name = subcommand.get_name();
        let about = plain_text(subcommand.get_about());
        page += &format!("| [{name}](#pitlane-{}-{name}) | {about} |\n", path.join("-"));
    }
    page.extend(visible_subcommands(command).map(|inner| render_command(inner, &[path, &[inner.get_name()]].concat())));
    page
}

fn render_arguments<'a>(arguments: impl Iterator<Item = &'a Arg>) -> String {
    let escape = |text: &str| text.trim().replace('|', "\\|");
    let row =
        |arg: &Arg| format!("| `{}` | {} |\n", escape(&format_argument_name(arg)), escape(&describe_argument(arg)));
    let rows: String = arguments.map(row).collect();
    if rows.is_empty() { rows } else { format!("\n| argument | meaning |\n|---|---|\n{rows}") }
}

/// Turns the paths of the manual's pages into links.
fn link_documents(text: &str) -> String {
    let link = |word: &str| {
        let path = word.trim_end_matches('.');
        match path.strip_prefix("docs/") {
            Some(page) => format!("[{page}](../{page}){}", &word[path.len()..]),
            None => word.to_owned(),
        }
    };
    text.split(' ').map(link).collect::<Vec<_>>().join(" ")
}

#[test]
fn the_reference_of_commands_is_current() {
    // Tests run in their crate's folder.
    let path = "../../docs/reference/commands.md";
    let generated = render_reference();
    if std::env::var_os("PITLANE_BLESS").is_some() {
        std::fs::write(path, &generated).expect("writable");
    }
    let stored = std::fs::read_to_string(path).expect("the reference");
    let difference = stored.lines().zip(generated.lines()).find(|(stored, generated)| stored != generated);
    assert!(stored == generated, "{path} is outdated; PITLANE_BLESS=1 rewrites it. First difference: {difference:?}");
}
