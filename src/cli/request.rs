//! Submits requests: the service stores each one, its loop replies, and the reply is printed.

use std::time::Duration;

use pitlane_model::api::views::{CaseView, RequestReceipt, RequestStatus};
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::{CaseId, PlanHash};
use pitlane_model::message::{Message, message};
use pitlane_model::request::{REQUEST_VALID_FOR, RequestKind, RequestReply};
use pitlane_model::rounds::RoundRequest;
use pitlane_model::time::Period;
use pitlane_model::verdict::{CheckAnswer, Verdict};
use pitlane_ports::random_hex;
use serde_json::json;

use super::args::{DEFAULT_TIMEOUT, WaitArgs};
use super::case_ref::CaseRef;
use super::client::{REQUESTS_PATH, ServiceCallError, ServiceClient};
use super::command_loop::LoopTask;
use super::exit::{CliError, CliExit, CliResult};
use super::follow::{CaseFollower, WaitDeadline, WaitGoal, follow_case};
use super::{Printer, outcome};

/// How long to wait for a reply. It comes from the next turn, which may be delayed by a slow read.
pub(crate) const REPLY_TIMEOUT: Period = Period::secs(60);
/// The same while the loop is healthy. The running turn and the next may each read a large node for a minute.
const SLOW_REPLY_TIMEOUT: Period = Period::mins(3);
const REPLY_POLL_INTERVAL: Duration = Duration::from_millis(100);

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
    client.ensure_loop_does(choose_task_for_request(client, kind).await).await?;
    let receipt = submit_request(client, kind).await?;
    let usual_reply = WaitDeadline::from_timeout(REPLY_TIMEOUT);
    let reply = WaitDeadline::from_timeout(Period(
        wait_deadline.map_or(SLOW_REPLY_TIMEOUT.0, |wait_deadline| wait_deadline.time_left().min(SLOW_REPLY_TIMEOUT.0)),
    ));
    loop {
        let answered: RequestStatus =
            client.get_json(&format!("/api/v1/requests/{}", receipt.request)).await.map_err(|error| {
                let text = message!(
                    "the request is stored, and its answer could not be read: {error}. {}",
                    describe_pending_request(kind)
                );
                CliError::new(CliExit::Waiting, text)
            })?;
        let is_overdue = reply.has_passed() || (usual_reply.has_passed() && !is_loop_healthy(client).await);
        match answered.reply {
            Some(RequestReply::Accepted { case }) => return Ok(case),
            Some(RequestReply::Refused { why, .. }) => {
                return Err(CliError::new(CliExit::Refused, message!("refused: {why}")));
            }
            None if is_overdue => {
                let text = message!(
                    "the request is stored, and the service has not answered it in time; see `[pitlane status]`. {}",
                    describe_pending_request(kind)
                );
                return Err(CliError::new(CliExit::Waiting, text));
            }
            None => tokio::time::sleep(REPLY_POLL_INTERVAL.min(reply.time_left())).await,
        }
    }
}

/// Without the service, a command follows the case about which it decides, so the turn that accepts may also act.
async fn choose_task_for_request(client: &ServiceClient, kind: &RequestKind) -> LoopTask {
    if client.is_advancing_cases() {
        return LoopTask::Requests;
    }

    match kind {
        RequestKind::Drain { node, .. } => LoopTask::WorkOnceAccepted(node.clone()),
        RequestKind::Approve { case, .. }
        | RequestKind::ApproveInPlace { case }
        | RequestKind::Abort { case, .. }
        | RequestKind::Done { case, .. }
        | RequestKind::Retire { case, .. }
        | RequestKind::Accept { case, .. }
        | RequestKind::Heal { case } => match client.fetch_case(*case).await {
            Ok(view) => LoopTask::WorkOnceAccepted(view.case.node),
            // The reply says what is wrong with the case.
            Err(_) => LoopTask::Requests,
        },
        _ => LoopTask::Requests,
    }
}

async fn is_loop_healthy(client: &ServiceClient) -> bool {
    let Ok(status) = client.fetch_status().await else { return false };
    let is_first_turn_of_command = !client.has_service() && status.turn_at.is_none();
    status.failing.is_none() && (is_first_turn_of_command || (status.turns && status.blind.is_none()))
}

/// Sends the request to the service, which stores it. A failed attempt is retried once. If neither attempt is
/// confirmed, the error says whether the request may have been stored anyway.
async fn submit_request(client: &ServiceClient, kind: &RequestKind) -> Result<RequestReceipt, CliError> {
    // Both attempts use one idempotency key, so the retry cannot create a second request.
    let key = format!("cli-{}", random_hex::<16>());
    let first = match client.try_post_json(REQUESTS_PATH, kind, &key).await {
        Err(failed) if failed.stop.exit == CliExit::Unseen => failed,
        other => return other.map_err(|failed| failed.stop),
    };
    client.try_post_json(REQUESTS_PATH, kind, &key).await.map_err(
        |ServiceCallError { stop: error, may_have_arrived }| {
            if first.may_have_arrived || may_have_arrived {
                CliError::new(
                    error.exit,
                    message!("the request may have been stored: {error}. {}", describe_pending_request(kind)),
                )
            } else {
                error
            }
        },
    )
}

/// Explains what will happen to a stored request that has no reply yet.
fn describe_pending_request(kind: &RequestKind) -> Message {
    let counts = if kind.has_expiry() {
        message!(
            "It counts if the service takes it up within {REQUEST_VALID_FOR}, also after a restart; later it is refused"
        )
    } else {
        message!("It counts as soon as the service takes it up, also after a restart")
    };
    message!("{counts}. `[pitlane audit export]` shows what became of it")
}

/// Submits a request about an open case. With `--wait`, follows the case until it is closed. Without the service, it
/// follows for as long as the case can go on.
pub(crate) async fn submit_request_for_open_case(
    client: &ServiceClient,
    case: &CaseRef,
    build_request: impl FnOnce(CaseId) -> RequestKind,
    wait: Option<&WaitArgs>,
    printer: Printer,
) -> CliResult {
    let deadline = WaitDeadline::from_timeout(wait.map_or(DEFAULT_TIMEOUT, |wait| wait.timeout));
    let is_waiting = wait.is_some_and(|wait| wait.wait);
    let case = case.resolve_open_case(client).await?;
    let request = build_request(case);
    let only_records = matches!(request, RequestKind::Note { .. });
    let follows = is_waiting || !(client.has_service() || only_records);
    request_and_await_reply(client, &request, follows.then_some(&deadline), printer).await?;
    if is_waiting {
        follow_case(client, case, WaitGoal::Closed, &deadline, printer).await
    } else if follows {
        advance_case_without_service(client, case, &deadline, printer).await
    } else {
        Ok(CliExit::Done)
    }
}

/// Lets the case go on until it needs a person, as the service would after a request.
async fn advance_case_without_service(
    client: &ServiceClient,
    id: CaseId,
    deadline: &WaitDeadline,
    printer: Printer,
) -> CliResult {
    let Case { phase, node, .. } = client.fetch_case(id).await?.case;
    if matches!(phase, Phase::Stranded { .. }) {
        // To a follower this phase is a failure, but the request has succeeded.
        client.ensure_loop_does(LoopTask::Work(node)).await?;
        printer.print_summary(&outcome::describe_case_now(client, id).await?);
        return Ok(CliExit::Done);
    }
    let is_leaving = matches!(phase, Phase::Confirming { .. } | Phase::Preparing { .. } | Phase::Draining { .. });
    let goal = if is_leaving { WaitGoal::Drained } else { WaitGoal::Closed };
    let needs_person = |case: &Case| {
        case.needs_approval() || case.needs_service() || matches!(case.phase, Phase::HandedOver { claim: None, .. })
    };
    if CaseFollower::new(client, id, goal, deadline, printer).follow_until(needs_person).await?.is_some() {
        printer.print_summary(&outcome::describe_case_now(client, id).await?);
    }
    Ok(CliExit::Done)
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
    let wait_deadline = (wait.wait || !client.has_service()).then(|| WaitDeadline::from_timeout(wait.timeout));
    let Some(plan_hash_prefix) = plan_hash_prefix else {
        let CaseView { case: open, .. } = client.get_json(&format!("/api/v1/cases/{case}?limit=1")).await?;
        let text = match open.approvable_plan() {
            Some(hash) => message!(
                "nothing was approved, because --plan is missing. Read the plan: [pitlane check {}]\n\
                 Approve it: [pitlane approve {case} --plan {}]",
                open.node,
                hash.short_form()
            ),
            None => message!("case {case} waits for no plan to be approved; see `[pitlane show {case}]`"),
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
                let text = message!("case {case}: {why}; `[pitlane check {}]` shows it", view.case.node);
                return Err(CliError::new(CliExit::Refused, text));
            }
        },
        None if plan_hash_prefix.len() == 64 => PlanHash(plan_hash_prefix.to_owned()),
        None => {
            let text = message!("case {case} waits for no plan to be approved; see `[pitlane show {case}]`");
            return Err(CliError::new(CliExit::Refused, text));
        }
    };
    request_and_await_reply(client, &RequestKind::Approve { case, hash }, wait_deadline.as_ref(), printer).await?;
    match wait_deadline {
        Some(deadline) if wait.wait => follow_case(client, case, WaitGoal::Drained, &deadline, printer).await,
        Some(deadline) => advance_case_without_service(client, case, &deadline, printer).await,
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

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    #[test]
    fn every_api_request_kind_has_a_command() {
        let description = include_str!("../assets/openapi.yaml");
        let line = description.lines().find_map(|line| line.trim().strip_prefix("ask: {enum: ["));
        let names = line.expect("the list").trim_end_matches("]}").split(", ");
        let names = names.map(|name| match name {
            "schedule" => "drain",
            "approve-in-place" => "approve",
            "abort" | "retire" => "cancel",
            "round" => "update",
            same => same,
        });
        let commands = crate::args::CliArgs::command();
        let without: Vec<&str> = names.filter(|name| commands.find_subcommand(name).is_none()).collect();
        assert!(without.is_empty(), "{without:?}");
    }
}
