//! Lays the help out for a width. The texts come from clap's definitions.

use clap::builder::StyledStr;
use clap::{Arg, Command};

use super::EXIT_CODES;
use super::examples::find_examples;
use super::groups::{CommandGroup, MAIN_GROUP, all_groups};

/// If less than this is left beside the names, descriptions begin in the next line.
const DESCRIPTION_WIDTH_MIN: usize = 30;
const NEXT_LINE_INDENT: usize = 10;

/// The global options that every help names. The others matter only with a remote service or several clusters.
const COMMON_OPTIONS: [&str; 3] = ["json", "config", "help"];

const SERVICE_HELP: [&str; 2] = [
    "The service acts on alerts. Start it: systemctl enable --now pitlane",
    "Or run it in the foreground: pitlane run",
];

#[derive(Clone, Copy)]
pub(super) struct HelpLayout {
    pub width: usize,
    /// Whether to list every command, and every global option with its variable and default.
    pub is_complete: bool,
}

impl HelpLayout {
    pub(super) fn render_help(self, command: &Command, path: &[&str]) -> String {
        let mut sections: Vec<String> =
            describe_command(command).split("\n\n").map(|paragraph| wrap_text("", paragraph, self.width)).collect();
        sections.push(format_usage(command).lines().map(|line| wrap_text("Usage: ", line, self.width)).collect());
        sections.extend(if path.is_empty() {
            self.overview_sections(command)
        } else {
            self.command_sections(command, path)
        });
        sections.retain(|section| !section.is_empty());
        sections.join("\n")
    }

    fn overview_sections(self, root: &Command) -> Vec<String> {
        let describe_group = |group: &CommandGroup| {
            let commands = group.commands.iter().filter_map(|name| root.find_subcommand(name));
            self.render_section(group.title, commands.map(command_row))
        };
        if !self.is_complete {
            let service: String = SERVICE_HELP.iter().map(|line| wrap_text("", line, self.width)).collect();
            return vec![describe_group(&MAIN_GROUP), service, "All commands: pitlane help --all\n".to_owned()];
        }
        let mut sections: Vec<String> = all_groups().map(describe_group).collect();
        let options = visible_arguments(root).map(|arg| self.shared_option_row(arg));
        sections.push(self.render_section("Global options", options));
        sections.push(self.render_section("Exit codes", EXIT_CODES));
        sections
    }

    fn command_sections(self, command: &Command, path: &[&str]) -> Vec<String> {
        let (shared, own): (Vec<&Arg>, Vec<&Arg>) = visible_arguments(command).partition(|arg| is_shared_option(arg));
        let (operands, options): (Vec<&Arg>, Vec<&Arg>) = own.into_iter().partition(|arg| arg.is_positional());
        let shared =
            shared.into_iter().filter(|arg| self.is_complete || COMMON_OPTIONS.contains(&arg.get_id().as_str()));
        let row = |arg: &Arg| (format_argument_name(arg), describe_argument(arg));
        let aliases = command.get_visible_aliases().collect::<Vec<_>>().join(", ");
        let examples: String = find_examples(command, path)
            .iter()
            // A command is never wrapped, so that it can be pasted.
            .map(|(purpose, line)| format!("{}  {line}\n", wrap_text("  # ", purpose, self.width)))
            .collect();
        vec![
            if aliases.is_empty() { aliases } else { wrap_text("Aliases: ", &aliases, self.width) },
            format!("Examples:\n{examples}"),
            self.render_section("Commands", visible_subcommands(command).map(command_row)),
            self.render_section("Arguments", operands.into_iter().map(row)),
            self.render_section("Options", options.into_iter().map(row)),
            self.render_section("Global options", shared.map(|arg| self.shared_option_row(arg))),
        ]
    }

    fn shared_option_row(self, arg: &Arg) -> (String, String) {
        let description = if self.is_complete { describe_argument(arg) } else { plain_text(arg.get_help()) };
        (format_argument_name(arg), if arg.get_id() == "help" { "Print this help".to_owned() } else { description })
    }

    /// A heading over two columns. Empty if there are no rows.
    pub(super) fn render_section(
        self,
        heading: &str,
        rows: impl IntoIterator<Item = (impl Into<String>, impl Into<String>)>,
    ) -> String {
        let rows: Vec<(String, String)> = rows.into_iter().map(|(name, text)| (name.into(), text.into())).collect();
        let Some(name_width) = rows.iter().map(|(name, _)| name.chars().count()).max() else { return String::new() };
        let fits_beside = name_width + 4 + DESCRIPTION_WIDTH_MIN <= self.width;
        let render_row = |(name, text): &(String, String)| {
            if fits_beside {
                wrap_text(&format!("  {name:name_width$}  "), text, self.width)
            } else {
                format!("  {name}\n{}", wrap_text(&" ".repeat(NEXT_LINE_INDENT), text, self.width))
            }
        };
        format!("{heading}:\n{}", rows.iter().map(render_row).collect::<String>())
    }
}

/// Breaks `text` between words. The first line begins with `prefix`, and the others are indented as far.
pub(super) fn wrap_text(prefix: &str, text: &str, width: usize) -> String {
    let indent = " ".repeat(prefix.chars().count());
    let options = textwrap::Options::new(width.saturating_sub(indent.len()))
        .break_words(false)
        .word_splitter(textwrap::WordSplitter::NoHyphenation);
    let words: Vec<&str> = text.split_whitespace().collect();
    let lines = textwrap::wrap(&words.join(" "), options).join(&format!("\n{indent}"));
    format!("{prefix}{lines}\n")
}

pub(super) fn visible_subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|subcommand| !subcommand.is_hide_set())
}

pub(super) fn visible_arguments(command: &Command) -> impl Iterator<Item = &Arg> {
    command.get_arguments().filter(|arg| !arg.is_hide_set())
}

/// Whether every command has this option.
pub(super) fn is_shared_option(arg: &Arg) -> bool {
    arg.is_global_set() || arg.get_id() == "help"
}

fn command_row(command: &Command) -> (String, String) {
    (command.get_name().to_owned(), plain_text(command.get_about()))
}

pub(super) fn plain_text(text: Option<&StyledStr>) -> String {
    text.map(ToString::to_string).unwrap_or_default()
}

/// The command's whole description, in paragraphs.
pub(super) fn describe_command(command: &Command) -> String {
    plain_text(command.get_long_about().or(command.get_about()))
}

/// One line for each form of the command.
pub(super) fn format_usage(command: &Command) -> String {
    let usage = command.clone().render_usage().to_string();
    usage.trim_start_matches("Usage:").lines().map(str::trim).collect::<Vec<_>>().join("\n")
}

/// Such as `<NODE>`, `-n, --dry-run` or, aligned with that, `    --reason <TEXT>`.
pub(super) fn format_argument_name(arg: &Arg) -> String {
    match (arg.get_short(), arg.get_long()) {
        (Some(short), Some(_)) => format!("-{short}, {arg}"),
        (None, Some(_)) => format!("    {arg}"),
        (_, None) => arg.to_string(),
    }
}

/// The argument's text, with its possible values, default and environment variable.
pub(super) fn describe_argument(arg: &Arg) -> String {
    let mut text = plain_text(arg.get_long_help().or(arg.get_help())).replace("\n\n", " ");
    if !arg.get_action().takes_values() {
        return text;
    }
    let values: Vec<String> = arg.get_possible_values().iter().map(|value| value.get_name().to_owned()).collect();
    let defaults: Vec<_> = arg.get_default_values().iter().map(|value| value.to_string_lossy()).collect();
    let variable = arg.get_env().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    for (label, note) in [("one of", values.join(", ")), ("default", defaults.join(", ")), ("env", variable)] {
        if !note.is_empty() {
            text.push_str(&format!(" [{label}: {note}]"));
        }
    }
    text
}
