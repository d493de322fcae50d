//! Reads the command line. clap parses it; this module prints the help, and answers words that are no command.

mod examples;
mod groups;
mod layout;
#[cfg(test)]
mod reference;
#[cfg(test)]
mod tests;
mod tips;

use std::ffi::OsString;
use std::io::Write as _;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, Command, CommandFactory as _, Parser as _};
use pitlane_model::text::sanitize::sanitize_for_terminal;

use super::{CliArgs, expand_drain_flag};
use crate::exit::CliExit;
use crate::screen::terminal_width;
use layout::HelpLayout;

/// The width if neither `COLUMNS` nor a terminal gives one.
const DEFAULT_WIDTH: usize = 80;
const NARROWEST_WIDTH: usize = 40;

const EXIT_CODES: [(&str, &str); 7] = [
    ("0", "done, or the verdict is yes"),
    ("1", "failed"),
    ("2", "the command line, a file or a token is wrong; nothing was tried"),
    ("3", "refused, or the verdict is no"),
    ("4", "unknown: pitlane or the cluster does not answer"),
    ("5", "still waiting at the time-out; the request stays in force"),
    ("130", "ended by Ctrl-C while waiting; the request stays in force"),
];

impl CliArgs {
    /// Parses the program's arguments. `version` is what `--version` prints after the program's name.
    ///
    /// # Errors
    /// There is no command to run. The help, the version or the mistake was printed, and the program ends with this status.
    pub fn read_command_line(args: impl IntoIterator<Item = OsString>, version: &str) -> Result<Self, CliExit> {
        let args = expand_drain_flag(args);
        crate::suggested_commands::remember_typed_options(&args);
        // Write errors are ignored: the reader may have closed the pipe.
        parse_or_reply(&args, help_width()).map_err(|reply| match reply {
            UsageReply::Requested(text) => {
                let _ = std::io::stdout().write_all(emphasize_headings(&text).as_bytes());
                CliExit::Done
            }
            UsageReply::Version => {
                let _ = writeln!(std::io::stdout(), "pitlane {version}");
                CliExit::Done
            }
            UsageReply::Mistake(text) => {
                let text = crate::screen::wrap_message(&text);
                let _ = std::io::stderr().write_all(sanitize_for_terminal(&text).as_bytes());
                CliExit::Usage
            }
        })
    }
}

/// What is printed instead of running a command.
#[derive(Debug)]
enum UsageReply {
    /// The help.
    Requested(String),
    Version,
    Mistake(String),
}

fn parse_or_reply(args: &[OsString], width: usize) -> Result<CliArgs, UsageReply> {
    let parsed = match CliArgs::try_parse_from(args) {
        Ok(cli) if !args.iter().any(|arg| arg == "help") => return Ok(cli),
        parsed => parsed,
    };
    let root = build_command_tree();
    let typed = TypedCommand::from_arguments(&root, args);
    let layout = HelpLayout { width, is_complete: args.iter().any(|arg| arg == "--all") };
    let help = || layout.render_help(typed.command, &typed.path);
    let unknown_command = || UsageReply::Mistake(tips::explain_unknown_command(&typed, width));
    if typed.has_help_word {
        let is_unknown_topic = !typed.operands.is_empty() && typed.command.has_subcommands();
        return Err(if is_unknown_topic { unknown_command() } else { UsageReply::Requested(help()) });
    }
    parsed.map_err(|mut error| match error.kind() {
        ErrorKind::DisplayHelp => UsageReply::Requested(help()),
        ErrorKind::DisplayVersion => UsageReply::Version,
        ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand | ErrorKind::MissingSubcommand => {
            UsageReply::Mistake(help())
        }
        ErrorKind::InvalidSubcommand if typed.path.is_empty() && typed.operands == ["version"] => UsageReply::Version,
        ErrorKind::InvalidSubcommand => unknown_command(),
        ErrorKind::UnknownArgument if tips::is_status_of_node(&typed) => {
            UsageReply::Mistake(tips::explain_status_of_node(&typed, width))
        }
        _ => {
            // clap's usage line lists the options that were given, also by the environment, as if they were required.
            if error.get(ContextKind::Usage).is_some() {
                error.insert(ContextKind::Usage, ContextValue::StyledStr(typed.command.clone().render_usage()));
            }
            UsageReply::Mistake(error.to_string())
        }
    })
}

/// All commands, each with its full name and the global options.
fn build_command_tree() -> Command {
    let mut root = CliArgs::command().bin_name("pitlane").disable_help_subcommand(true);
    root.build();
    root
}

/// The command that a line names. Unlike clap's result, it is also known if the line has a mistake.
struct TypedCommand<'a> {
    command: &'a Command,
    /// The names from the top, such as `update`, `plan`, with aliases resolved. Empty for `pitlane` itself.
    path: Vec<&'a str>,
    /// The words after the command that are neither options nor their values.
    operands: Vec<String>,
    /// Whether `help` stands before the first operand. Later, or after `--`, it is an ordinary argument.
    has_help_word: bool,
}

impl<'a> TypedCommand<'a> {
    fn from_arguments(root: &'a Command, args: &[OsString]) -> Self {
        let mut typed = Self { command: root, path: Vec::new(), operands: Vec::new(), has_help_word: false };
        let mut words = args.iter().skip(1).map(|arg| arg.to_string_lossy()).take_while(|word| word != "--");
        while let Some(word) = words.next() {
            if word.len() > 1 && word.starts_with('-') {
                if typed.command.get_arguments().any(|arg| is_followed_by_value(arg, &word)) {
                    words.next();
                }
            } else if !typed.operands.is_empty() {
                typed.operands.push(word.into_owned());
            } else if word == "help" {
                typed.has_help_word = true;
            } else if let Some(subcommand) = typed.command.find_subcommand(&*word) {
                typed.command = subcommand;
                typed.path.push(subcommand.get_name());
            } else {
                typed.operands.push(word.into_owned());
            }
        }
        typed
    }
}

fn is_followed_by_value(arg: &Arg, word: &str) -> bool {
    let is_long = arg.get_long().is_some_and(|long| word.strip_prefix("--") == Some(long));
    let is_short = arg.get_short().is_some_and(|short| word == format!("-{short}"));
    (is_long || is_short) && arg.get_action().takes_values()
}

/// The command definition for the manual pages, which get the examples and the exit codes as an extra section.
pub(crate) fn command_for_man_pages() -> Command {
    fn add_examples(command: Command, parent: &[&str]) -> Command {
        let name = command.get_name().to_owned();
        let path = [parent, &[name.as_str()]].concat();
        let examples = examples::find_examples(&command, &path);
        let text: Vec<String> = examples.iter().map(|(purpose, line)| format!("{purpose}:\n\n  {line}")).collect();
        command.after_help(text.join("\n\n")).mut_subcommands(|subcommand| add_examples(subcommand, &path))
    }
    let codes: String = EXIT_CODES.iter().map(|(code, meaning)| format!("\n  {code:3}  {meaning}")).collect();
    CliArgs::command().after_help(format!("Exit codes:{codes}")).mut_subcommands(|command| add_examples(command, &[]))
}

fn help_width() -> usize {
    terminal_width().map_or(DEFAULT_WIDTH, usize::from).max(NARROWEST_WIDTH)
}

/// Makes headings bold, if standard output takes colours.
fn emphasize_headings(text: &str) -> String {
    let emphasize = |line: &str| {
        if line.ends_with(':') && !line.starts_with(' ') {
            format!("{}\n", console::style(line).bold())
        } else {
            format!("{line}\n")
        }
    };
    text.lines().map(emphasize).collect()
}
