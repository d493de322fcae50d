//! Arguments of `pitlane drain` and `pitlane done`, and of the commands that can wait for a case.

use pitlane_model::ids::GuestId;
use std::collections::BTreeSet;
use std::ffi::OsString;

use clap::Args;
use clap_complete::ArgValueCandidates;
use pitlane_model::time::Period;
use pitlane_model::typed_time::read_duration;

use crate::case_ref::CaseRef;
use crate::complete;
use crate::schedule::DateArgs;

#[derive(Clone, Debug, Args)]
pub struct DrainArgs {
    /// The node's name, as Proxmox shows it.
    #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
    pub node: String,
    /// Why; it appears in the journal and on the work order. A second drain without a reason keeps the first.
    #[arg(long, default_value = "")]
    pub reason: String,
    /// Do not ask: approve the plan in advance, whatever it is.
    #[arg(long)]
    pub yes: bool,
    /// Shut this guest down instead of moving it, and start it again at the return. May be repeated.
    #[arg(long, value_name = "ID", value_delimiter = ',', value_parser = parse_guest_id)]
    pub shut_down: Vec<GuestId>,
    /// Only show the plan that this drain would get.
    #[arg(long, short = 'n')]
    pub dry_run: bool,
    /// Open the case even if the verdict is no or the calendar is closed; the drain starts when it may.
    #[arg(long)]
    pub when_clear: bool,
    /// Begin a planned maintenance at once, before its date.
    #[arg(long, conflicts_with = "at")]
    pub now: bool,
    #[command(flatten)]
    pub date: DateArgs,
    #[command(flatten)]
    pub wait: WaitArgs,
}

#[derive(Clone, Debug, Args)]
pub struct DoneArgs {
    /// The node's name, or its case's number.
    #[arg(value_name = "NODE|CASE", add = ArgValueCandidates::new(complete::case_completion_candidates))]
    pub case: CaseRef,
    /// What was done; it is added to the case log.
    #[arg(long, default_value = "")]
    pub note: String,
    /// Return only the node: the moved guests stay where they are, unless HA moves them back.
    #[arg(long)]
    pub leave_guests: bool,
    /// Return only the VMs: running containers stay where they are, so they do not restart again, unless HA moves them back.
    #[arg(long, conflicts_with = "leave_guests")]
    pub leave_containers: bool,
    #[command(flatten)]
    pub wait: WaitArgs,
}

impl DrainArgs {
    pub fn guests_to_shut_down(&self) -> BTreeSet<GuestId> {
        self.shut_down.iter().copied().collect()
    }
}

fn parse_guest_id(text: &str) -> Result<GuestId, &'static str> {
    text.trim().parse().map(GuestId).map_err(|_| "write the guest's number, such as 101")
}

/// The default of `--timeout`, for commands without that option.
pub(crate) const DEFAULT_TIMEOUT: Period = Period::hours(4);

#[derive(Clone, Debug, Args)]
pub struct WaitArgs {
    /// Show the progress until the node is drained or the case is closed, also in a script.
    #[arg(long)]
    pub wait: bool,
    /// Stop waiting this long after the command started.
    #[arg(long, value_name = "TIME", value_parser = read_duration, default_value = "4h")]
    pub timeout: Period,
}

/// Rewrites the flag form `--drain NODE` to `drain NODE --wait`.
pub fn expand_drain_flag(args: impl IntoIterator<Item = OsString>) -> Vec<OsString> {
    let mut args: Vec<OsString> = args.into_iter().collect();
    let Some(i) = args.iter().position(|a| a == "--drain" || a.to_string_lossy().starts_with("--drain=")) else {
        return args;
    };
    let node = args[i].to_string_lossy().strip_prefix("--drain=").map(OsString::from);
    args[i] = "drain".into();
    if let Some(node) = node {
        args.insert(i + 1, node);
    }
    if !args.iter().any(|a| a == "--wait") {
        args.push("--wait".into());
    }
    args
}

#[cfg(test)]
mod tests {
    use clap::{CommandFactory, Parser};

    use super::*;
    use crate::{CliArgs, CliCommand};

    fn parse_command_line(line: &str) -> Result<CliArgs, clap::Error> {
        CliArgs::try_parse_from(expand_drain_flag(line.split(' ').map(OsString::from)))
    }

    #[test]
    fn the_command_line_is_consistent() {
        CliArgs::command().debug_assert();
    }

    #[test]
    fn the_flag_form_is_a_drain_that_waits() {
        for line in [
            "pitlane --drain pve2 --reason fan --yes",
            "pitlane --json --drain=pve2 --reason fan --yes --wait",
            "pitlane drain pve2 --reason fan --yes --wait",
        ] {
            match parse_command_line(line).expect(line).command {
                Some(CliCommand::Drain(drain)) => {
                    assert_eq!((drain.node.as_str(), drain.reason.as_str()), ("pve2", "fan"), "{line}");
                    assert!(drain.yes && drain.wait.wait, "{line}");
                }
                other => panic!("{line} became {other:?}"),
            }
        }
    }

    #[test]
    fn a_wrong_duration_says_what_to_write() {
        let said = parse_command_line("pitlane drain pve2 --timeout 90").expect_err("no unit").to_string();
        assert!(said.contains("such as 30d, 90min"), "{said}");
    }
}
