//! Repeats the options that locate pitlane in every command that an answer suggests, so that it works when pasted.
//! Options from the environment are not repeated: they still apply in the same shell.

use std::ffi::OsString;
use std::sync::OnceLock;

use clap::CommandFactory as _;
use pitlane_model::text::sanitize::quote_for_shell;

use super::CliArgs;

const LOCATING_OPTIONS: [&str; 5] = ["--config", "--url", "--cluster", "--token-file", "--ca-file"];
/// Commands that need neither a configuration nor a service.
const SELF_CONTAINED_COMMANDS: [&str; 4] = ["files", "completions", "man", "planner"];
/// After these words, "pitlane drain" is part of a sentence.
const WORDS_BEFORE_PROSE: [&str; 10] = ["let", "lets", "may", "can", "does", "did", "will", "make", "makes", "the"];

/// An option's name, and its value quoted for the shell.
type TypedOption = (&'static str, String);

/// A process has one command line, and every function that prints needs it.
static TYPED_OPTIONS: OnceLock<Vec<TypedOption>> = OnceLock::new();

pub(crate) fn remember_typed_options(args: &[OsString]) {
    TYPED_OPTIONS.get_or_init(|| find_typed_options(args));
}

fn find_typed_options(args: &[OsString]) -> Vec<TypedOption> {
    let words: Vec<_> = args.iter().map(|arg| arg.to_string_lossy()).take_while(|word| word != "--").collect();
    let find_value = |name: &str| {
        words.iter().enumerate().rev().find_map(|(index, word)| match word.strip_prefix(name)? {
            "" => words.get(index + 1).map(|value| quote_for_shell(value)),
            rest => rest.strip_prefix('=').map(quote_for_shell),
        })
    };
    LOCATING_OPTIONS.into_iter().filter_map(|name| Some((name, find_value(name)?))).collect()
}

/// Adds the options of this process's command line to the commands in `text`. Doing it twice changes nothing more.
pub(crate) fn add_typed_options(text: &str) -> String {
    add_options(text, TYPED_OPTIONS.get().map_or(&[], Vec::as_slice))
}

/// The options go before the command's name, because a sentence does not show where a command ends.
fn add_options(text: &str, options: &[TypedOption]) -> String {
    const PROGRAM: &str = "pitlane ";
    if options.is_empty() || !text.contains(PROGRAM) {
        return text.to_owned();
    }
    let root = CliArgs::command();
    let is_command = |name: &str| root.find_subcommand(name).is_some() && !SELF_CONTAINED_COMMANDS.contains(&name);
    let mut completed = String::new();
    for line in text.split_inclusive('\n') {
        let mut copied_until = 0;
        for (start, _) in line.match_indices(PROGRAM) {
            let before = &line[..start];
            let after = &line[start + PROGRAM.len()..];
            let name = after.split(|c: char| !c.is_ascii_alphanumeric() && c != '-').next().unwrap_or_default();
            if !may_begin_command(before) || !is_command(name) {
                continue;
            }
            completed.push_str(&line[copied_until..start + PROGRAM.len()]);
            copied_until = start + PROGRAM.len();
            let command = after.split([';', '`']).next().unwrap_or_default();
            for (option, value) in options.iter().filter(|(option, _)| !command.contains(*option)) {
                completed.push_str(&format!("{option} {value} "));
            }
        }
        completed.push_str(&line[copied_until..]);
    }
    completed
}

/// Whether a command can follow this beginning of a line. Comments of a printed file, and what people wrote between
/// double quotes, stay as they are.
fn may_begin_command(before: &str) -> bool {
    let previous_word = before.strip_suffix(' ').and_then(|words| words.rsplit(' ').next()).unwrap_or_default();
    before.chars().next_back().is_none_or(|c| matches!(c, ' ' | '`' | '('))
        && !WORDS_BEFORE_PROSE.contains(&previous_word.to_lowercase().as_str())
        && !before.trim_start().starts_with('#')
        && before.matches('"').count().is_multiple_of(2)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_get_the_typed_options_once_and_sentences_do_not() {
        let args = ["pitlane", "check", "--config=my site.yaml", "--cluster", "paris", "--", "--url", "x"];
        let options = find_typed_options(&args.map(OsString::from));
        let typed = "pitlane --config 'my site.yaml' --cluster paris";
        for (text, expected) in [
            ("Next: pitlane show 1\n", format!("Next: {typed} show 1\n")),
            ("`pitlane status` or pitlane doctor.", format!("`{typed} status` or {typed} doctor.")),
            ("pitlane nodes --cluster rome", "pitlane --config 'my site.yaml' nodes --cluster rome".to_owned()),
        ] {
            assert_eq!(add_options(text, &options), expected);
            assert_eq!(add_options(&expected, &options), expected);
        }
        for text in ["pitlane waits", "Let pitlane drain it", "bob: \"try pitlane status\"", "pitlane files x"] {
            assert_eq!(add_options(text, &options), text);
        }
    }
}
