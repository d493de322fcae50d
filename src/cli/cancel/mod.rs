//! `pitlane cancel`: ends any kind of work in any phase. It says what it will undo, asks at a terminal, and follows to
//! the end. An interrupted `cancel` goes on when it is repeated.

mod case;
mod faults;
mod recovery;
mod updates;

use clap::Args;
use clap_complete::ArgValueCandidates;
use pitlane_model::api::views::{CaseListEntry, ServiceStatus};
use pitlane_model::ids::CaseId;
use pitlane_model::message::{Message, message};
use pitlane_model::request::RequestKind;
use pitlane_model::time::Period;
use pitlane_model::typed_time::read_duration;

use super::case_ref::CaseRef;
use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::follow::WaitDeadline;
use super::request::submit_and_await_acceptance;
use super::work_ref::WorkRef;
use super::{Printer, complete, question};

#[derive(Clone, Debug, Args)]
pub struct CancelArgs {
    /// A node, a case's number, or the name of a rolling update or of a schedule.
    #[arg(value_name = "NODE|CASE|NAME", add = ArgValueCandidates::new(complete::case_completion_candidates))]
    pub work: WorkRef,
    /// Why; it is recorded in the journal.
    #[arg(long, default_value = "")]
    pub reason: String,
    /// Do not ask at a terminal. This does not confirm that nobody works on the server.
    #[arg(long)]
    pub yes: bool,
    /// Confirm that nobody works on the drained server.
    #[arg(long)]
    pub hands_off: bool,
    /// The node is off and never returns. Its guests stay where they are.
    #[arg(long)]
    pub gone: bool,
    /// Stop waiting this long after the command started.
    #[arg(long, value_name = "TIME", value_parser = read_duration, default_value = "4h")]
    pub timeout: Period,
}

pub(crate) async fn run_cancel(client: &ServiceClient, args: &CancelArgs, printer: Printer) -> CliResult {
    let deadline = WaitDeadline::from_timeout(args.timeout);
    let status = client.fetch_status().await?;
    if status.assessment.find_cluster_stop().is_some() {
        let text = message!(
            "nothing was cancelled, because the whole cluster is stopped. To take that back: [pitlane cluster start]"
        );
        return Err(CliError::new(CliExit::Refused, text));
    }

    let cancellation = Cancellation { client, args, printer, deadline, status };
    let named = args.work.as_case().ok();
    if let Some(CaseRef::Node(node)) = named
        && !args.gone
        && cancellation.is_recovery_running(node)
    {
        return cancellation.stop_recovery(node).await;
    }
    if let Some(named) = named
        && let Some(id) = cancellation.find_only_open_case(named).await?
    {
        return cancellation.cancel_case(id).await;
    }
    if let Some(result) = cancellation.cancel_update_or_schedule().await? {
        return Ok(result);
    }
    Err(CliError::new(CliExit::Refused, cancellation.explain_nothing_to_cancel(named)))
}

struct Cancellation<'a> {
    client: &'a ServiceClient,
    args: &'a CancelArgs,
    printer: Printer,
    deadline: WaitDeadline,
    /// As it was when the command began.
    status: ServiceStatus,
}

impl Cancellation<'_> {
    /// # Errors
    /// The argument could also mean another case, or a rolling update.
    async fn find_only_open_case(&self, named: &CaseRef) -> Result<Option<CaseId>, CliError> {
        let is_named = |case: &&CaseListEntry| match named {
            CaseRef::Case(id) => case.id == *id,
            CaseRef::Node(node) => case.node == *node,
        };
        let cases: Vec<&CaseListEntry> = self.status.cases.iter().filter(is_named).collect();
        let Some(first) = cases.first() else { return Ok(None) };
        let update = if self.status.round.is_some() { self.find_named_update().await? } else { None };
        if cases.len() == 1 && update.is_none() {
            return Ok(Some(first.id));
        }
        let mut text = message!("nothing was cancelled, because that can mean more than one thing:");
        for case in &cases {
            // No rolling update can have this as its name.
            let number = format!("#{}", case.id);
            text.push(message!("\n- {}, {}: [pitlane cancel {number}]", case.node, case.phase_label()));
        }
        text.extend(update.map(|update| message!("\n- the rolling update: [pitlane cancel {}]", update.id)));
        Err(CliError::new(CliExit::Usage, text))
    }

    fn may_ask(&self) -> bool {
        self.printer.is_interactive() && !self.args.yes
    }

    /// Says what will happen and, at a terminal, waits for a yes.
    async fn confirm(&self, preview: impl Into<Message>, question: &str) -> Result<(), CliError> {
        if !self.may_ask() {
            self.printer.print_hint(preview.into().trim_end());
        } else if !question::ask_yes_or_no(preview, question).await {
            return Err(nothing_cancelled_error());
        }
        Ok(())
    }

    async fn submit(&self, request: RequestKind) -> Result<(), CliError> {
        submit_and_await_acceptance(self.client, &request, None).await.map(drop)
    }

    fn explain_nothing_to_cancel(&self, named: Option<&CaseRef>) -> Message {
        match named {
            Some(CaseRef::Case(id)) => message!("there is no open case {id}; [pitlane status] lists what is open"),
            Some(CaseRef::Node(node)) if self.find_failure(node).is_some_and(|failure| failure.has_plan) => {
                message!("{node} has failed, and pitlane is not recovering its guests; see [pitlane recovery {node}]")
            }
            Some(CaseRef::Node(node)) if self.status.members.contains(node) => {
                message!("{node} has no open case, so there is nothing to cancel")
            }
            _ => message!("nothing of that name is open; [pitlane status] lists the nodes and the rolling update"),
        }
    }
}

fn nothing_cancelled_error() -> CliError {
    CliError::new(CliExit::Refused, "nothing was cancelled")
}
