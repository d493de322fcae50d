//! Shell completion of commands and options, and of the running service's nodes and cases. If the service is slow or
//! there is no token, nodes and cases are silently omitted.

use std::ffi::OsString;
use std::time::Duration;

use clap::{Arg, Command, CommandFactory, FromArgMatches};
use clap_complete::CompleteEnv;
use clap_complete::engine::CompletionCandidate;
use clap_complete::env::Shells;
use pitlane_model::api::views::{CaseListEntry, ServiceStatus};
use pitlane_readers::FromJson;

use super::args::{CliArgs, GlobalArgs};
use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};

/// The environment variable that the completion script sets when it calls this program.
const COMPLETE_ENV_VAR: &str = "PITLANE_COMPLETE";
/// The timeout for asking the service for completions. It is short, because the user is waiting.
const COMPLETION_TIMEOUT: Duration = Duration::from_secs(1);

/// If the shell is asking for completions, prints them and exits. Must be called before any other output.
pub fn handle_completion_request() {
    CompleteEnv::with_factory(command_for_completion).var(COMPLETE_ENV_VAR).complete();
}

/// The command definition from which completions are generated. Options are hidden until the user has begun to type the
/// word, because a dozen options would bury the node names.
fn command_for_completion() -> Command {
    let index = std::env::var("_CLAP_COMPLETE_INDEX").ok().and_then(|index| index.parse().ok());
    let line: Vec<OsString> = std::env::args_os().skip_while(|arg| arg != "--").skip(1).collect();
    let word = index.map_or_else(|| line.last(), |index: usize| line.get(index));
    if word.is_none_or(|word| word.is_empty()) { hide_options(CliArgs::command()) } else { CliArgs::command() }
}

fn hide_options(command: Command) -> Command {
    let hidden = |arg: Arg| if arg.is_positional() { arg } else { arg.hide(true) };
    command.disable_help_flag(true).disable_version_flag(true).mut_args(hidden).mut_subcommands(hide_options)
}

/// Prints the script that registers completion with the shell.
pub(crate) fn print_completion_script(shell: clap_complete::Shell) -> CliResult {
    let failed = |why: String| CliError::new(CliExit::Failed, format!("there are no completions for {shell}: {why}"));
    let shells = Shells::builtins();
    let asked = shells.completer(&shell.to_string()).ok_or_else(|| failed("unknown shell".into()))?;
    let mut script = Vec::new();
    asked
        .write_registration(COMPLETE_ENV_VAR, "pitlane", "pitlane", "pitlane", &mut script)
        .map_err(|e| failed(e.to_string()))?;
    script.extend_from_slice(b"\n# `pitlane drain` and TAB: the nodes, as the service knows them.\n");
    // Ignore write errors: the reader may have closed the pipe.
    let _ = std::io::Write::write_all(&mut std::io::stdout(), &script);
    Ok(CliExit::Done)
}

pub(crate) fn node_completion_candidates() -> Vec<CompletionCandidate> {
    let status: Option<ServiceStatus> = try_fetch_from_service("/api/v1/status");
    status
        .map(|status| status.members)
        .unwrap_or_default()
        .iter()
        .map(|node| completion_candidate(node, None))
        .collect()
}

/// Offers each open case by its number and by its node.
pub(crate) fn case_completion_candidates() -> Vec<CompletionCandidate> {
    let status: Option<ServiceStatus> = try_fetch_from_service("/api/v1/status");
    let cases = status.map(|status| status.cases).unwrap_or_default();
    let numbers = cases.iter().map(|case: &CaseListEntry| {
        completion_candidate(case.id, Some(format!("{}, {}", case.node, case.phase_label())))
    });
    let nodes = cases
        .iter()
        .map(|case| completion_candidate(&case.node, Some(format!("case {}, {}", case.id, case.phase_label()))));
    numbers.chain(nodes).collect()
}

fn completion_candidate(value: impl ToString, help: Option<String>) -> CompletionCandidate {
    CompletionCandidate::new(value.to_string()).help(help.map(Into::into))
}

fn try_fetch_from_service<T: FromJson>(path: &str) -> Option<T> {
    let client = ServiceClient::new(&parse_global_args(std::env::args_os())?).ok()?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().ok()?;
    runtime.block_on(async { tokio::time::timeout(COMPLETION_TIMEOUT, client.get_json(path)).await.ok()?.ok() })
}

/// Parses the global options from the environment and from the line that is being completed. In `args`, that line
/// follows `--`, as in `… -- pitlane --config FILE drain`.
fn parse_global_args(args: impl Iterator<Item = OsString>) -> Option<GlobalArgs> {
    let line = args.skip_while(|arg| arg != "--").skip(1);
    let whole = CliArgs::command().ignore_errors(true).try_get_matches_from(line).ok()?;
    let mut matches = &whole;
    while let Some((_, inner)) = matches.subcommand() {
        matches = inner;
    }
    GlobalArgs::from_arg_matches(matches).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_before_and_after_the_command_count() {
        for line in ["x -- pitlane --url http://a drain ", "x -- pitlane drain --url http://a --reason "] {
            let url = parse_global_args(line.split(' ').map(OsString::from)).and_then(|global| global.url);
            assert_eq!(url.as_deref(), Some("http://a"), "{line}");
        }
    }
}
