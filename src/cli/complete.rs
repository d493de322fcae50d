//! What TAB offers: commands and options, and the nodes and cases of the running service. If it does not answer at once, or
//! there is no token, nothing is offered and nothing is said.

use std::ffi::OsString;
use std::time::Duration;

use clap::{Arg, Command, CommandFactory, FromArgMatches};
use clap_complete::CompleteEnv;
use clap_complete::engine::CompletionCandidate;
use clap_complete::env::Shells;
use pitlane_model::shown::{CaseLine, Status};
use serde::de::DeserializeOwned;

use super::args::{Cli, Global};
use super::client::Client;
use super::exit::{Ended, Exit, Stop};

/// With this variable the shell's script asks the program itself.
const VARIABLE: &str = "PITLANE_COMPLETE";
/// Somebody waits at the keyboard.
const ANSWER_WITHIN: Duration = Duration::from_secs(1);

/// Answers the shell and ends, if it is the shell that asks. Needs to come before any other output.
pub fn answer_the_shell() {
    CompleteEnv::with_factory(offered).var(VARIABLE).complete();
}

/// Options are offered once a word begins with `-`, or where nothing else fits: a dozen of them would hide the nodes.
fn offered() -> Command {
    let index = std::env::var("_CLAP_COMPLETE_INDEX").ok().and_then(|index| index.parse().ok());
    let line: Vec<OsString> = std::env::args_os().skip_while(|arg| arg != "--").skip(1).collect();
    let word = index.map_or_else(|| line.last(), |index: usize| line.get(index));
    if word.is_none_or(|word| word.is_empty()) { without_options(Cli::command()) } else { Cli::command() }
}

fn without_options(command: Command) -> Command {
    let hidden = |arg: Arg| if arg.is_positional() { arg } else { arg.hide(true) };
    command
        .disable_help_flag(true)
        .disable_version_flag(true)
        .mut_args(hidden)
        .mut_subcommands(without_options)
}

/// The script that makes a shell ask.
pub fn script(shell: clap_complete::Shell) -> Ended {
    let failed =
        |why: String| Stop::new(Exit::Failed, format!("there are no completions for {shell}: {why}"));
    let shells = Shells::builtins();
    let asked = shells.completer(&shell.to_string()).ok_or_else(|| failed("unknown shell".into()))?;
    let mut script = Vec::new();
    asked
        .write_registration(VARIABLE, "pitlane", "pitlane", "pitlane", &mut script)
        .map_err(|e| failed(e.to_string()))?;
    script.extend_from_slice(b"\n# `pitlane drain` and TAB: the nodes, as the service knows them.\n");
    // A reader that has read enough closes the pipe; that is its choice.
    let _ = std::io::Write::write_all(&mut std::io::stdout(), &script);
    Ok(Exit::Done)
}

pub fn nodes() -> Vec<CompletionCandidate> {
    let status: Option<Status> = asked("/api/v1/status");
    status.map(|status| status.members).unwrap_or_default().iter().map(|node| offer(node, None)).collect()
}

/// Open cases by number and by node.
pub fn cases() -> Vec<CompletionCandidate> {
    let status: Option<Status> = asked("/api/v1/status");
    let cases = status.map(|status| status.cases).unwrap_or_default();
    let numbers =
        cases.iter().map(|case: &CaseLine| offer(case.id, Some(format!("{}, {}", case.node, case.phase))));
    let nodes = cases.iter().map(|case| offer(&case.node, Some(format!("case {}, {}", case.id, case.phase))));
    numbers.chain(nodes).collect()
}

fn offer(value: impl ToString, help: Option<String>) -> CompletionCandidate {
    CompletionCandidate::new(value.to_string()).help(help.map(Into::into))
}

fn asked<T: DeserializeOwned>(path: &str) -> Option<T> {
    let client = Client::new(&global(std::env::args_os())?).ok()?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().ok()?;
    runtime.block_on(async { tokio::time::timeout(ANSWER_WITHIN, client.get(path)).await.ok()?.ok() })
}

/// The options that stand on the line already, and the environment: `… -- pitlane --config FILE drain`.
fn global(args: impl Iterator<Item = OsString>) -> Option<Global> {
    let line = args.skip_while(|arg| arg != "--").skip(1);
    let whole = Cli::command().ignore_errors(true).try_get_matches_from(line).ok()?;
    let mut matches = &whole;
    while let Some((_, inner)) = matches.subcommand() {
        matches = inner;
    }
    Global::from_arg_matches(matches).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_before_and_after_the_command_count() {
        for line in ["x -- pitlane --url http://a drain ", "x -- pitlane drain --url http://a --reason "] {
            let url = global(line.split(' ').map(OsString::from)).and_then(|global| global.url);
            assert_eq!(url.as_deref(), Some("http://a"), "{line}");
        }
    }
}
