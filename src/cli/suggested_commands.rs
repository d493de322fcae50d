//! Repeats the options that locate pitlane in every command that an answer suggests, so that it works when pasted.
//! Options from the environment are not repeated: they still apply in the same shell.

use std::ffi::OsString;
use std::sync::OnceLock;

use pitlane_model::message::{CommandWord, Message, Span, SuggestedCommand};

const LOCATING_OPTIONS: [&str; 5] = ["--config", "--url", "--cluster", "--token-file", "--ca-file"];
/// Commands that need neither a configuration nor a service.
const SELF_CONTAINED_COMMANDS: [&str; 4] = ["files", "completions", "man", "planner"];

/// An option's name and value.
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
            "" => words.get(index + 1).map(|value| value.to_string()),
            rest => rest.strip_prefix('=').map(str::to_owned),
        })
    };
    LOCATING_OPTIONS.into_iter().filter_map(|name| Some((name, find_value(name)?))).collect()
}

/// Writes the message's commands with the options of this process's command line. Doing it twice changes nothing more.
pub(crate) fn add_typed_options(message: &Message) -> Message {
    add_options(message, TYPED_OPTIONS.get().map_or(&[], Vec::as_slice))
}

/// Like [`add_typed_options`], for a line of the help's tables: `pitlane` and words that need no quotes.
pub(crate) fn add_typed_options_to_line(line: &str) -> String {
    let Some(words) = line.strip_prefix("pitlane ") else { return line.to_owned() };
    let command = SuggestedCommand::default().with_words(&words.split(' ').collect::<Vec<_>>());
    complete_command(&command, TYPED_OPTIONS.get().map_or(&[], Vec::as_slice)).to_string()
}

fn add_options(message: &Message, options: &[TypedOption]) -> Message {
    message.rewrite_parts(|span, _| match span {
        Span::Command { command } => Some(complete_command(command, options).to_string()),
        _ => None,
    })
}

/// The options go before the command's name, so that the reader can add arguments at its end.
fn complete_command(command: &SuggestedCommand, options: &[TypedOption]) -> SuggestedCommand {
    let words = command.words();
    if words.first().is_some_and(|name| SELF_CONTAINED_COMMANDS.contains(&name.as_str())) {
        return command.clone();
    }
    let mut completed = SuggestedCommand::default();
    for (option, value) in options.iter().filter(|(option, _)| !words.contains(&CommandWord::from(*option))) {
        completed = completed.with_words(&[*option]).with_value(value.clone());
    }
    completed.with_words(words)
}

#[cfg(test)]
mod tests {
    use pitlane_model::message::message;

    use super::*;

    #[test]
    fn commands_get_the_typed_options_once_and_other_text_does_not() {
        let args = ["pitlane", "check", "--config=my site.yaml", "--cluster", "paris", "--", "--url", "x"];
        let options = find_typed_options(&args.map(OsString::from));
        let typed = "pitlane --config 'my site.yaml' --cluster paris";
        let note = "pitlane status";
        for (text, expected) in [
            (message!("Next: [pitlane show 1]\n"), format!("Next: {typed} show 1\n")),
            (message!("bob notes: {note}; see [pitlane doctor]"), format!("bob notes: {note}; see {typed} doctor")),
            (message!("[pitlane cases --cluster a]"), "pitlane --config 'my site.yaml' cases --cluster a".to_owned()),
            (message!("[pitlane files x]"), "pitlane files x".to_owned()),
        ] {
            let completed = add_options(&text, &options);
            assert_eq!(completed, expected);
            assert_eq!(add_options(&completed, &options), expected);
        }
    }
}
