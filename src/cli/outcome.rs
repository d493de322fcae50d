//! What is true after a request was accepted, and which command comes next. It is read from the service afterwards,
//! never inferred from the request.

use std::time::{Duration, Instant};

use pitlane_model::api::customers::CustomerLedger;
use pitlane_model::api::rounds::RoundView;
use pitlane_model::api::views::{CaseView, ServiceStatus};
use pitlane_model::case::Phase;
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::message::{Message, message};
use pitlane_model::node_state::NodeFailure;
use pitlane_model::request::RequestKind;
use pitlane_model::text::words::format_guest_ids;
use pitlane_model::time::is_within_last;
use pitlane_model::turn_snapshot::SAFE_FOR;
use pitlane_model::wait::{RepairWait, Wait};
use pitlane_readers::FromJson;

use super::client::ServiceClient;
use super::exit::CliError;
use super::{Printer, next_steps, node_state, recovery, rounds, text};

/// The service answers a request before it has published all results of that poll. This is how long to wait for them.
const SETTLE_WITHIN: Duration = Duration::from_secs(5);
const SETTLE_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Prints the state after an accepted request. A failure to read it does not fail the command.
pub(crate) async fn print_outcome(client: &ServiceClient, kind: &RequestKind, case: Option<CaseId>, printer: Printer) {
    let outcome = match (kind, case) {
        (RequestKind::Round(request), _) => rounds::describe_round_after(client, request).await,
        (RequestKind::Recovery(request), _) => recovery::describe_recovery_after(client, request).await,
        (RequestKind::Vendor { entry, .. }, Some(case)) if !entry.to_string().is_empty() => {
            describe_case_now(client, case).await.map(|state| message!("Noted: {entry:stored}.\n{state}"))
        }
        (RequestKind::Proceed { case, .. }, None) => describe_round_of_number(client, *case).await,
        (_, Some(case)) => describe_case_now(client, case).await,
        (_, None) => describe_service_now(client, matches!(kind, RequestKind::Pause { .. })).await,
    };
    print_state_or_error(outcome, printer);
}

/// Like [`print_outcome`], for a request about this case.
pub(crate) async fn print_case_outcome(client: &ServiceClient, case: CaseId, printer: Printer) {
    print_state_or_error(describe_case_now(client, case).await, printer);
}

fn print_state_or_error(state: Result<Message, CliError>, printer: Printer) {
    printer.print_summary(state.unwrap_or_else(|error| {
        message!("The state after it could not be read: {error}.\nLook again: [pitlane status]\n")
    }));
}

/// Reads a case once it shows the results of the last request.
pub(crate) async fn fetch_settled_case(client: &ServiceClient, case: CaseId) -> Result<CaseView, CliError> {
    let is_settled = |view: &CaseView| !client.is_advancing_cases() || is_case_settled(view);
    fetch_when_settled(client, &format!("/api/v1/cases/{case}?limit=1"), is_settled).await
}

/// Reads a case, and says how it stands and what to do next.
pub(crate) async fn describe_case_now(client: &ServiceClient, case: CaseId) -> Result<Message, CliError> {
    let view = fetch_settled_case(client, case).await?;
    Ok(next_steps::describe_case_and_next_steps(&view, client.find_case_runner(&view.case.node)))
}

/// Says how the round stands that is announced under this number, or that has a case with it.
async fn describe_round_of_number(client: &ServiceClient, number: CaseId) -> Result<Message, CliError> {
    let all: Vec<RoundView> = client.get_json("/api/v1/rounds").await?;
    for view in all.iter().filter(|view| view.end.is_none()) {
        let name = &view.file.round;
        // A round that is not announced has no ledger.
        let ledger: Result<CustomerLedger, CliError> =
            client.get_json(&format!("/api/v1/rounds/{name}/customers")).await;
        if ledger.is_ok_and(|ledger| ledger.case == number) || view.nodes.iter().any(|node| node.case == Some(number)) {
            return Ok(message!("{view}Follow it: [pitlane update show {name}]\n"));
        }
    }
    Ok(message!("Follow it: [pitlane update show]\n"))
}

/// Whether the case is past the states that last only until the service's next poll, which follows at once.
fn is_case_settled(view: &CaseView) -> bool {
    let case = &view.case;
    match &case.phase {
        Phase::Preparing { .. } => case.wait.as_ref().is_some_and(|wait| !wait.needs_detailed_read()),
        Phase::HandedOver { since, claim: None, .. } if case.active_helper_work().is_none() => {
            let is_cleared = view.safe_to_power_off.is_ok() || matches!(view.safe_to_pull, Some(Ok(_)));
            let is_fresh = is_within_last(view.now, *since, SAFE_FOR);
            !is_fresh || is_cleared && case.wait != Some(Wait::Repair(RepairWait::WorkOrderPending))
        }
        _ => true,
    }
}

async fn describe_service_now(client: &ServiceClient, expects_pause: bool) -> Result<Message, CliError> {
    let is_shown = |status: &ServiceStatus| status.paused.is_some() == expects_pause;
    let status: ServiceStatus = fetch_when_settled(client, "/api/v1/status", is_shown).await?;
    let cases = if status.cases.is_empty() { Message::new() } else { text::format_case_list(&status.cases) };
    Ok(match status.paused {
        _ if !is_shown(&status) => message!("The service does not show the change yet. Look again: [pitlane status]\n"),
        Some(_) => message!(
            "pitlane is paused: it starts nothing new, and moves no guest back. Running migrations finish.\n\
             {cases}To continue: [pitlane resume]\n"
        ),
        None if status.kill_file => text::describe_kill_file(&status),
        None if !client.has_service() => {
            message!("pitlane is not paused.\n{cases}{}", super::status::describe_absent_service(client, &status).await)
        }
        None => {
            message!(
                "pitlane is not paused.\n{cases}{}Follow it: [pitlane status]\n",
                node_state::format_node_lines(&status)
            )
        }
    })
}

/// Confirms that the node's recovery is closed, and names the guests that this leaves down.
pub(crate) async fn describe_closed_recovery(client: &ServiceClient, node: &NodeName) -> Result<Message, CliError> {
    let failure_in = |status: &ServiceStatus| -> Option<NodeFailure> {
        status.nodes.iter().find(|situation| &situation.node == node)?.failure.clone()
    };
    let is_shown = |status: &ServiceStatus| failure_in(status).is_none_or(|failure| !failure.has_plan);
    let status: ServiceStatus = fetch_when_settled(client, "/api/v1/status", is_shown).await?;
    let next = match failure_in(&status).filter(NodeFailure::is_closed_with_guests_down) {
        Some(failure) => message!(
            "Still down: {}.\nTo reopen the recovery: [pitlane recovery begin {node}]",
            format_guest_ids(&failure.left_down)
        ),
        None => message!("The state of all nodes: [pitlane status]"),
    };
    Ok(message!("The recovery of {node} is closed.\n{next}\n"))
}

/// Reads `path` until `is_settled` holds or the time is over, and returns the last answer.
async fn fetch_when_settled<T: FromJson>(
    client: &ServiceClient,
    path: &str,
    is_settled: impl Fn(&T) -> bool,
) -> Result<T, CliError> {
    let began = Instant::now();
    loop {
        let answer = client.get_json(path).await?;
        if is_settled(&answer) || began.elapsed() >= SETTLE_WITHIN {
            return Ok(answer);
        }
        tokio::time::sleep(SETTLE_POLL_INTERVAL).await;
    }
}
