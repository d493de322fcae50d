//! `--wait`: prints a case's journal entries as they appear, until the goal is reached.

use std::sync::Mutex;
use std::time::{Duration, Instant};

use pitlane_model::api::views::CaseView;
use pitlane_model::case::{Case, CaseEnding, Phase};
use pitlane_model::ids::CaseId;
use pitlane_model::json::ToJson;
use pitlane_model::locks::MutexExt;
use pitlane_model::time::Period;
use pitlane_model::wait::{ApprovalWait, Wait};
use serde_json::json;

use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::progress::ProgressDisplay;
use super::{Printer, cases, next_steps, outcome};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How long `--wait` tolerates an unreachable service. The service may just be restarting, and a restart loses no
/// request.
pub(crate) const UNREACHABLE_MAX: Duration = Duration::from_secs(120);

/// The state of the case that ends the wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WaitGoal {
    /// The node is empty and handed over to the technician.
    Drained,
    /// The case is closed, so nothing is owed.
    Closed,
}

/// Prints the case's progress until the goal, a failure, the timeout or Ctrl-C. The case itself continues regardless.
pub(crate) async fn follow_case(
    client: &ServiceClient,
    id: CaseId,
    goal: WaitGoal,
    wait_deadline: &WaitDeadline,
    printer: Printer,
) -> CliResult {
    let last_seen = Mutex::default();
    tokio::select! {
        ended = poll_case_until_goal(client, id, goal, wait_deadline, printer, &last_seen) => ended,
        Ok(()) = tokio::signal::ctrl_c() => {
            let text = format!("the wait was interrupted.\n{}", describe_last_seen_case(id, goal, &last_seen));
            Err(CliError::new(CliExit::Interrupted, text))
        }
    }
}

/// Like `follow_case`, but does not handle Ctrl-C. It is used for a standalone drain, which does not continue after
/// this process ends.
pub(crate) async fn follow_case_without_ctrl_c_handler(
    client: &ServiceClient,
    id: CaseId,
    goal: WaitGoal,
    wait_deadline: &WaitDeadline,
    printer: Printer,
) -> CliResult {
    poll_case_until_goal(client, id, goal, wait_deadline, printer, &Mutex::default()).await
}

/// The case as it was last read.
type LastSeenCase = Mutex<Option<CaseView>>;

async fn poll_case_until_goal(
    client: &ServiceClient,
    id: CaseId,
    goal: WaitGoal,
    wait_deadline: &WaitDeadline,
    printer: Printer,
    last_seen: &LastSeenCase,
) -> CliResult {
    let mut seen_at = Instant::now();
    let mut after = 0;
    let mut reported: Option<String> = None;
    let bar = ProgressDisplay::new(printer);
    loop {
        let path = format!("/api/v1/cases/{id}?after={after}");
        match wait_deadline.run_before_deadline(client.get_json::<CaseView>(&path)).await {
            Ok(view) => {
                seen_at = Instant::now();
                for line in &view.story {
                    after = line.seq;
                    bar.print_event(
                        &cases::format_log_line(line),
                        || json!({"event": "story", "line": line.to_json_value()}),
                    );
                }
                bar.show_case(&view);
                if let Some(end) = result_if_wait_over(&view.case, goal) {
                    drop(bar);
                    if matches!(end, Ok(CliExit::Done)) {
                        // The clearance to power off may follow the hand-over by a moment.
                        let state = outcome::describe_case_now(client, id).await;
                        printer.print_summary(&state.unwrap_or_else(|error| {
                            format!("The state of case {id} could not be read: {error}.\nLook again: pitlane show {id}")
                        }));
                    }
                    return end;
                }
                let needed = view.case.wait.as_ref().filter(|wait| wait.is_open_ended());
                let subject = needed.map(Wait::notification_key);
                if let Some(wait) = needed.filter(|_| subject != reported) {
                    let read = view.story.last().is_some_and(|line| line.text.contains(&wait.to_string()));
                    let what = if read { String::new() } else { next_steps::format_wait(wait) };
                    bar.print_hint(&(what + &next_steps::format_remedy(&view.case, wait)));
                }
                reported = subject;
                *last_seen.lock_ignoring_poison() = Some(view);
            }
            Err(error) if wait_deadline.has_passed() && error.exit == CliExit::Unseen => {}
            Err(error) if error.exit == CliExit::Unseen && seen_at.elapsed() < UNREACHABLE_MAX => {}
            Err(error) => return Err(error),
        }
        if wait_deadline.has_passed() {
            let text = format!(
                "the wait ended after {}.\n{}",
                wait_deadline.timeout,
                describe_last_seen_case(id, goal, last_seen)
            );
            return Err(CliError::new(CliExit::Waiting, text));
        }
        tokio::time::sleep(POLL_INTERVAL.min(wait_deadline.time_left())).await;
    }
}

/// How the case stood when it was last read, and the commands to use next, for when the user stops following it.
fn describe_last_seen_case(id: CaseId, goal: WaitGoal, last_seen: &LastSeenCase) -> String {
    let state = last_seen.lock_ignoring_poison().as_ref().map(next_steps::describe_case_and_next_steps);
    match (state, goal) {
        (Some(state), WaitGoal::Drained) => format!("{state}Or cancel the drain: pitlane undrain {id}"),
        (Some(state), WaitGoal::Closed) => state.trim_end().to_owned(),
        (None, _) => format!("Case {id} could not be read. Your request still stands. Look again: pitlane show {id}"),
    }
}

/// The deadline of a wait, counted from the start of the command so that slow requests count against it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WaitDeadline {
    pub timeout: Period,
    deadline: Option<Instant>,
}

impl WaitDeadline {
    pub(crate) fn from_timeout(timeout: Period) -> Self {
        Self { timeout, deadline: Instant::now().checked_add(timeout.0) }
    }

    pub(crate) fn has_passed(&self) -> bool {
        self.deadline.is_some_and(|deadline| Instant::now() >= deadline)
    }

    pub(crate) fn time_left(&self) -> Duration {
        self.deadline.map_or(Duration::MAX, |deadline| deadline.saturating_duration_since(Instant::now()))
    }

    /// Awaits the future, but fails if the deadline passes first.
    pub(crate) async fn run_before_deadline<T>(
        &self,
        future: impl Future<Output = Result<T, CliError>>,
    ) -> Result<T, CliError> {
        match tokio::time::timeout(self.time_left(), future).await {
            Ok(answer) => answer,
            Err(_) => Err(CliError::new(CliExit::Unseen, format!("no answer within {}", self.timeout))),
        }
    }
}

/// The command's result if the wait is over, or `None` to keep waiting.
fn result_if_wait_over(case: &Case, goal: WaitGoal) -> Option<CliResult> {
    let failed = |text: String| Some(Err(CliError::new(CliExit::Failed, text)));
    match (&case.phase, goal) {
        (_, WaitGoal::Drained) if case.is_updated_in_place() => {
            failed(format!("not drained: {} is updated in place; see pitlane show {}", case.node, case.id))
        }
        (Phase::HandedOver { .. } | Phase::Proving { .. }, WaitGoal::Drained) => Some(Ok(CliExit::Done)),
        (Phase::Stranded { .. }, _) => {
            failed(format!("{} failed with guests on it; see pitlane show {}", case.node, case.id))
        }
        (Phase::GivingBack { why: CaseEnding::Returned, .. }, WaitGoal::Drained) => Some(Ok(CliExit::Done)),
        (Phase::GivingBack { why, .. }, WaitGoal::Drained) => {
            failed(format!("not drained: {why}; see pitlane show {}", case.id))
        }
        (Phase::Closed { ending: CaseEnding::Returned | CaseEnding::RepairedInPlace, .. }, _) => {
            Some(Ok(CliExit::Done))
        }
        (Phase::Closed { ending, .. }, WaitGoal::Drained) => {
            failed(format!("not drained: {ending}; see pitlane show {}", case.id))
        }
        (Phase::Closed { .. }, WaitGoal::Closed) => Some(Ok(CliExit::Done)),
        // In observe mode the drain never starts, even after an approval, so stop waiting.
        (_, WaitGoal::Drained) if case.wait == Some(Wait::Approval(ApprovalWait::ObserveOnly)) => {
            let remedy = Wait::Approval(ApprovalWait::ObserveOnly).remedy_for_case(case.id);
            let text =
                format!("case {} is open and waits: {}; {remedy}", case.id, Wait::Approval(ApprovalWait::ObserveOnly));
            Some(Err(CliError::new(CliExit::Waiting, text)))
        }
        _ => None,
    }
}
