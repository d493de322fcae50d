//! Submits requests: the service stores each one, its loop replies, and the reply is printed.

use std::time::Duration;

use pitlane_model::api::views::{CaseView, RequestReceipt, RequestStatus, ServiceStatus, VerdictWithPlan};
use pitlane_model::case::{CaseOrigin, Phase, PhaseName};
use pitlane_model::ids::{CaseId, NodeName, PlanHash};
use pitlane_model::request::{REQUEST_VALID_FOR, RequestKind, RequestReply};
use pitlane_model::rounds::RoundRequest;
use pitlane_model::rules::AutomationMode;
use pitlane_model::time::Period;
use pitlane_model::verdict::{CheckAnswer, Verdict};
use pitlane_model::wait::{ApprovalWait, Wait};
use pitlane_ports::random_hex;
use serde_json::json;

use super::Printer;
use super::args::{DrainArgs, WaitArgs};
use super::case_ref::CaseRef;
use super::client::{ServiceCallError, ServiceClient};
use super::exit::{CliError, CliExit, CliResult};
use super::follow::{WaitDeadline, WaitGoal, follow_case, follow_case_without_ctrl_c_handler};
use super::{cancel, outcome, verdict};

/// How long to wait for a reply. It comes from the next turn, which may be delayed by a slow read.
const REPLY_TIMEOUT: Duration = Duration::from_secs(60);
const REPLY_POLL_INTERVAL: Duration = Duration::from_millis(300);

/// Submits a request, then waits for and prints the reply. Returns the case that it concerns, if any. A caller without
/// a deadline does not follow the case, so the state after the request is printed too.
pub(crate) async fn request_and_await_reply(
    client: &ServiceClient,
    kind: &RequestKind,
    wait_deadline: Option<&WaitDeadline>,
    printer: Printer,
) -> Result<Option<CaseId>, CliError> {
    let case = submit_and_await_acceptance(client, kind, wait_deadline).await?;
    match kind {
        RequestKind::Round(RoundRequest::Start { file, .. }) => {
            print_accepted_event(&format!("Accepted: rolling update {}.", file.round), case, printer);
        }
        _ => print_acceptance(case, printer),
    }
    if wait_deadline.is_none() {
        outcome::print_outcome(client, kind, case, printer).await;
    }
    Ok(case)
}

pub(crate) fn print_acceptance(case: Option<CaseId>, printer: Printer) {
    let text = case.map_or_else(|| "Accepted.".to_owned(), |case| format!("Accepted: case {case}."));
    print_accepted_event(&text, case, printer);
}

fn print_accepted_event(text: &str, case: Option<CaseId>, printer: Printer) {
    printer.print_event(text, || json!({"event": "accepted", "case": case}));
}

/// Submits a request and waits until it is accepted. Returns the case that it concerns, if any.
pub(crate) async fn submit_and_await_acceptance(
    client: &ServiceClient,
    kind: &RequestKind,
    wait_deadline: Option<&WaitDeadline>,
) -> Result<Option<CaseId>, CliError> {
    let receipt = submit_request(client, kind).await?;
    let reply = WaitDeadline::from_timeout(Period(
        wait_deadline.map_or(REPLY_TIMEOUT, |wait_deadline| wait_deadline.time_left().min(REPLY_TIMEOUT)),
    ));
    loop {
        let answered: RequestStatus =
            client.get_json(&format!("/api/v1/requests/{}", receipt.request)).await.map_err(|error| {
                let text = format!(
                    "the request is stored, and its answer could not be read: {error}. {}",
                    describe_pending_request(kind)
                );
                CliError::new(CliExit::Waiting, text)
            })?;
        match answered.reply {
            Some(RequestReply::Accepted { case }) => return Ok(case),
            Some(RequestReply::Refused { why }) => {
                return Err(CliError::new(CliExit::Refused, format!("refused: {why}")));
            }
            None if reply.has_passed() => {
                let text = format!(
                    "the request is stored, and the service has not answered it in time; see `pitlane status`. {}",
                    describe_pending_request(kind)
                );
                return Err(CliError::new(CliExit::Waiting, text));
            }
            None => tokio::time::sleep(REPLY_POLL_INTERVAL.min(reply.time_left())).await,
        }
    }
}

/// Sends the request to the service, which stores it. A failed attempt is retried once. If neither attempt is
/// confirmed, the error says whether the request may have been stored anyway.
async fn submit_request(client: &ServiceClient, kind: &RequestKind) -> Result<RequestReceipt, CliError> {
    // Both attempts use one idempotency key, so the retry cannot create a second request.
    let key = format!("cli-{}", random_hex::<16>());
    let first = match client.try_post_json("/api/v1/requests", kind, &key).await {
        Err(failed) if failed.stop.exit == CliExit::Unseen => failed,
        other => return other.map_err(|failed| failed.stop),
    };
    client.try_post_json("/api/v1/requests", kind, &key).await.map_err(
        |ServiceCallError { stop: error, may_have_arrived }| {
            if first.may_have_arrived || may_have_arrived {
                CliError::new(
                    error.exit,
                    format!("the request may have been stored: {error}. {}", describe_pending_request(kind)),
                )
            } else {
                error
            }
        },
    )
}

/// Explains what will happen to a stored request that has no reply yet.
fn describe_pending_request(kind: &RequestKind) -> String {
    let counts = if kind.has_expiry() {
        format!(
            "It counts if the service takes it up within {REQUEST_VALID_FOR}, also after a restart; later it is refused"
        )
    } else {
        "It counts as soon as the service takes it up, also after a restart".to_owned()
    };
    format!("{counts}. `pitlane audit export` shows what became of it")
}

/// Submits a request about an open case. With `--wait`, follows the case until it is closed.
pub(crate) async fn submit_request_for_open_case(
    client: &ServiceClient,
    case: &CaseRef,
    build_request: impl FnOnce(CaseId) -> RequestKind,
    wait: Option<&WaitArgs>,
    printer: Printer,
) -> CliResult {
    let wait_deadline = wait.filter(|wait| wait.wait).map(|wait| WaitDeadline::from_timeout(wait.timeout));
    let case = case.resolve_open_case(client).await?;
    let request = build_request(case);
    request_and_await_reply(client, &request, wait_deadline.as_ref(), printer).await?;
    match wait_deadline {
        Some(wait_deadline) => follow_case(client, case, WaitGoal::Closed, &wait_deadline, printer).await,
        None => Ok(CliExit::Done),
    }
}

/// Aborts a drain, unless the node was handed over. After the hand-over a technician may be working on the node, and
/// only the technician knows whether the work is done or never began.
pub(crate) async fn run_undrain(
    client: &ServiceClient,
    case: &CaseRef,
    reason: &str,
    wait: &WaitArgs,
    printer: Printer,
) -> CliResult {
    let id = case.resolve_open_case(client).await?;
    let view: CaseView = client.get_json(&format!("/api/v1/cases/{id}?limit=1")).await?;
    if matches!(view.case.phase, Phase::HandedOver { cancelled: None, .. }) && view.case.active_helper_work().is_none()
    {
        let text = format!(
            "{} is with the technician.\nIf the work is done: pitlane done {id}\n\
             If it is not wanted any more: pitlane abort {id} --reason TEXT",
            view.case.node
        );
        return Err(CliError::new(CliExit::Refused, text));
    }
    cancel::cancel_case(client, &CaseRef::Case(id), reason, wait, printer).await
}

/// Approves a plan. The user may give a prefix of the plan's hash. The full hash is then looked up in the case, so that
/// the request always carries all of it.
pub(crate) async fn approve_plan(
    client: &ServiceClient,
    case: CaseId,
    plan_hash_prefix: Option<&str>,
    wait: &WaitArgs,
    printer: Printer,
) -> CliResult {
    let wait_deadline = wait.wait.then(|| WaitDeadline::from_timeout(wait.timeout));
    let Some(plan_hash_prefix) = plan_hash_prefix else {
        let CaseView { case: open, .. } = client.get_json(&format!("/api/v1/cases/{case}?limit=1")).await?;
        let text = match open.approvable_plan() {
            Some(hash) => format!(
                "nothing was approved, because --plan is missing. Read the plan: pitlane plan {}\n\
                 Approve it: pitlane approve {case} --plan {}",
                open.node,
                hash.short_form()
            ),
            None => format!("case {case} waits for no plan to be approved; see `pitlane show {case}`"),
        };
        return Err(CliError::new(CliExit::Usage, text));
    };
    PlanHash::validate_prefix_length(plan_hash_prefix).map_err(|why| CliError::new(CliExit::Usage, why))?;
    let view: CaseView = client.get_json(&format!("/api/v1/cases/{case}?limit=1")).await?;
    let shown = match &view.case.phase {
        Phase::Preparing { shown, .. } => shown.clone(),
        _ => None,
    };
    let hash = match shown {
        Some(shown) => match shown.verify_starts_with(plan_hash_prefix) {
            Ok(()) => shown,
            Err(why) => {
                let text = format!("case {case}: {why}; `pitlane plan {}` shows it", view.case.node);
                return Err(CliError::new(CliExit::Refused, text));
            }
        },
        None if plan_hash_prefix.len() == 64 => PlanHash(plan_hash_prefix.to_owned()),
        None => {
            let text = format!("case {case} waits for no plan to be approved; see `pitlane show {case}`");
            return Err(CliError::new(CliExit::Refused, text));
        }
    };
    request_and_await_reply(
        client,
        &RequestKind::Approve { case, hash, timing: None },
        wait_deadline.as_ref(),
        printer,
    )
    .await?;
    match wait_deadline {
        Some(wait_deadline) => follow_case(client, case, WaitGoal::Drained, &wait_deadline, printer).await,
        None => Ok(CliExit::Done),
    }
}

/// The exit status for a verdict: passed, blocked, or undecided because something could not be observed.
pub(crate) fn exit_for_verdict(verdict: &Verdict) -> CliExit {
    if verdict.is_clear() {
        CliExit::Done
    } else if verdict.checks.iter().any(|check| check.answer == CheckAnswer::Block) {
        CliExit::Refused
    } else {
        CliExit::Unseen
    }
}

/// Requests a drain. If the verdict does not pass, prints its reasons instead, unless `--when-clear` is given.
/// `--timeout` counts from the start of this call.
pub(crate) async fn request_drain(client: &ServiceClient, args: &DrainArgs, printer: Printer) -> CliResult {
    let node = super::parse_node_name(&args.node)?;
    let wait_deadline = args.wait.wait.then(|| WaitDeadline::from_timeout(args.wait.timeout));
    let status: ServiceStatus =
        with_optional_deadline(wait_deadline.as_ref(), client.get_json("/api/v1/status")).await?;
    let observes = status.mode == AutomationMode::Observe;
    if observes {
        printer.print_hint(
            "Mode observe: nothing will be touched, also with --yes; the case only shows what would be done.",
        );
    }
    if args.standalone {
        for other in status.cases.iter().filter(|case| case.node != node) {
            printer.print_hint(&format!("Case {} of {} is open too: {}.", other.id, other.node, other.text));
        }
    }
    let watched = async |case, wait_deadline: &WaitDeadline| {
        if args.standalone {
            follow_case_without_ctrl_c_handler(client, case, WaitGoal::Drained, wait_deadline, printer).await
        } else {
            follow_case(client, case, WaitGoal::Drained, wait_deadline, printer).await
        }
    };
    let under_way = status.cases.iter().find(|case| case.node == node && case.phase == PhaseName::Draining);
    if let (Some(wait_deadline), Some(case)) = (&wait_deadline, under_way) {
        printer.print_hint(&format!("Case {} drains {node} already.", case.id));
        return watched(case.id, wait_deadline).await;
    }
    let path = format!("/api/v1/nodes/{node}/verdict");
    let judged: VerdictWithPlan = with_optional_deadline(wait_deadline.as_ref(), client.get_json(&path)).await?;
    let judged = judged.for_manual_drain();
    if !judged.verdict.is_clear() && !args.when_clear {
        printer.print_prose(judged, || verdict::format_verdict_summary(&judged.verdict, ""));
        printer.print_hint(&format!(
            "Nothing was asked for. To open the case and let it wait for a yes:\n  pitlane drain {node} --when-clear"
        ));
        return Ok(exit_for_verdict(&judged.verdict));
    }
    let request =
        RequestKind::Drain { node: NodeName::from(args.node.as_str()), reason: args.reason.clone(), yes: args.yes };
    let case = match request_and_await_reply(client, &request, wait_deadline.as_ref(), printer).await {
        // The verdict is unknown too, so the service refused because it could not see whether the node is a member.
        // Exit with "unknown" instead of "refused".
        Err(error) if error.exit == CliExit::Refused && exit_for_verdict(&judged.verdict) == CliExit::Unseen => {
            return Err(CliError::new(CliExit::Unseen, error.text));
        }
        other => other?,
    };
    // The request is accepted, so a failure to read its case must not fail the command.
    if let Some(case) = case.filter(|_| args.yes)
        && let Ok(view) = client.get_json(&format!("/api/v1/cases/{case}?limit=1")).await
    {
        warn_if_yes_was_ignored(&view, printer);
    }
    let result = match (case, wait_deadline) {
        (Some(case), Some(_)) if observes => {
            let text = format!("case {case} is open and waits: {}", Wait::Approval(ApprovalWait::ObserveOnly));
            Err(CliError::new(
                CliExit::Waiting,
                format!("{text}; {}", Wait::Approval(ApprovalWait::ObserveOnly).remedy_for_case(case)),
            ))
        }
        (Some(case), Some(wait_deadline)) => watched(case, &wait_deadline).await,
        _ => Ok(CliExit::Done),
    };
    let is_new = |id: &CaseId| status.cases.iter().all(|open| open.id != *id);
    if let Some(case) = case.filter(is_new)
        && args.standalone
    {
        close_case_if_trial(client, case, observes).await?;
    }
    result
}

/// Says that `--yes` approved nothing, if the case does not hold it. The cluster or the case's policy then observes.
pub(crate) fn warn_if_yes_was_ignored(view: &CaseView, printer: Printer) {
    if matches!(view.case.origin, CaseOrigin::Person { yes: false, .. }) {
        printer.print_hint("In mode observe, --yes approves nothing. After a change of mode, approve the plan again.");
    }
}

/// Closes the case of a standalone drain in mode observe, because no service would show it to anybody.
///
/// # Errors
/// It was a trial, so the node is not drained.
async fn close_case_if_trial(client: &ServiceClient, case: CaseId, observes: bool) -> Result<(), CliError> {
    let wait = Wait::Approval(ApprovalWait::ObserveOnly);
    let view: CaseView = client.get_json(&format!("/api/v1/cases/{case}?limit=1")).await?;
    if !observes && view.case.wait.as_ref() != Some(&wait) {
        return Ok(());
    }
    let abort = RequestKind::Abort { case, reason: "it was a trial in mode observe".to_owned() };
    submit_and_await_acceptance(client, &abort, None).await?;
    let text = format!("case {case} was a trial and is cancelled: {wait}; {}", wait.remedy_for_case(case));
    Err(CliError::new(CliExit::Waiting, text))
}

/// Awaits the future, limited by the command's deadline if it has one.
async fn with_optional_deadline<T>(
    wait_deadline: Option<&WaitDeadline>,
    future: impl Future<Output = Result<T, CliError>>,
) -> Result<T, CliError> {
    match wait_deadline {
        Some(wait_deadline) => wait_deadline.run_before_deadline(future).await,
        None => future.await,
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    #[test]
    fn every_api_request_kind_has_a_command() {
        let description = include_str!("../assets/openapi.yaml");
        let line = description.lines().find_map(|line| line.trim().strip_prefix("ask: {enum: ["));
        let names = line.expect("the list").trim_end_matches("]}").split(", ");
        // There is no `schedule` command; `drain --at` makes that request.
        let names = names.map(|name| if name == "schedule" { "drain" } else { name });
        let commands = crate::args::CliArgs::command();
        let without: Vec<&str> = names.filter(|name| commands.find_subcommand(name).is_none()).collect();
        assert!(without.is_empty(), "{without:?}");
    }
}
