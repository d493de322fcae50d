//! `--wait`: prints a case's journal entries as they appear, until the goal is reached.

use std::sync::Mutex;
use std::time::{Duration, Instant};

use pitlane_model::api::views::CaseView;
use pitlane_model::case::{Case, CaseEnding, Phase};
use pitlane_model::ids::CaseId;
use pitlane_model::json::ToJson;
use pitlane_model::locks::MutexExt;
use pitlane_model::owed::GuestLocation;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::time::Period;
use pitlane_model::wait::Wait;
use serde_json::json;

use super::Printer;
use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::progress::ProgressDisplay;
use super::text::format_time_for_people;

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
        Ok(()) = tokio::signal::ctrl_c() => Err(CliError::new(CliExit::Interrupted, describe_last_seen_case(id, goal, &last_seen))),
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
type LastSeenCase = Mutex<Option<Case>>;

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
                        &format!("{}  {}", format_time_for_people(line.at), line.text),
                        || json!({"event": "story", "line": line.to_json_value()}),
                    );
                }
                bar.show_case(&view);
                if let Some(end) = result_if_wait_over(&view.case, goal) {
                    return end;
                }
                let needed = view.case.wait.as_ref().filter(|wait| wait.is_open_ended());
                let subject = needed.map(Wait::notification_key);
                if let Some(wait) = needed.filter(|_| subject != reported) {
                    let read = view.story.last().is_some_and(|line| line.text.contains(&wait.to_string()));
                    bar.print_hint(&if read {
                        describe_remedy(&view.case, wait)
                    } else {
                        describe_wait_and_remedy(&view.case, wait)
                    });
                }
                reported = subject;
                *last_seen.lock_ignoring_poison() = Some(view.case);
            }
            Err(error) if wait_deadline.has_passed() && error.exit == CliExit::Unseen => {}
            Err(error) if error.exit == CliExit::Unseen && seen_at.elapsed() < UNREACHABLE_MAX => {}
            Err(error) => return Err(error),
        }
        if wait_deadline.has_passed() {
            let text = format!("after {} {}", wait_deadline.timeout, describe_last_seen_case(id, goal, last_seen));
            return Err(CliError::new(CliExit::Waiting, text));
        }
        tokio::time::sleep(POLL_INTERVAL.min(wait_deadline.time_left())).await;
    }
}

/// Describes the case's state and the commands to use next, for when the user stops following it.
pub(crate) fn describe_case_and_next_commands(case: &Case, goal: WaitGoal) -> String {
    let mut out = format!("{}It goes on by itself. Look: pitlane show {}", describe_case_state(case), case.id);
    if goal == WaitGoal::Drained {
        out.push_str(&format!("; call it off: pitlane undrain {}", case.id));
    }
    out
}

/// Like `describe_case_and_next_commands`, for the case as it was last read, if it ever was.
fn describe_last_seen_case(id: CaseId, goal: WaitGoal, last_seen: &LastSeenCase) -> String {
    match last_seen.lock_ignoring_poison().as_ref() {
        Some(case) => describe_case_and_next_commands(case, goal),
        None => format!("case {id} could not be seen. What was asked for stays asked for. Look: pitlane show {id}"),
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
        (Phase::HandedOver { .. } | Phase::Proving { .. }, WaitGoal::Drained) => Some(Ok(CliExit::Done)),
        (Phase::Stranded { .. }, _) => failed(format!("{} died with guests aboard", case.node)),
        (Phase::GivingBack { why: CaseEnding::Returned, .. }, WaitGoal::Drained) => Some(Ok(CliExit::Done)),
        (Phase::GivingBack { why, .. }, WaitGoal::Drained) => failed(format!("not drained: {why}")),
        (Phase::Closed { ending: CaseEnding::Returned | CaseEnding::RepairedInPlace, .. }, _) => {
            Some(Ok(CliExit::Done))
        }
        (Phase::Closed { ending, .. }, WaitGoal::Drained) => failed(format!("not drained: {ending}")),
        (Phase::Closed { .. }, WaitGoal::Closed) => Some(Ok(CliExit::Done)),
        // In observe mode the drain never starts, even after an approval, so stop waiting.
        (_, WaitGoal::Drained) if case.wait == Some(Wait::ObserveOnly) => {
            let remedy = Wait::ObserveOnly.remedy_for_case(case.id);
            let text = format!("case {} is open and waits: {}; {remedy}", case.id, Wait::ObserveOnly);
            Some(Err(CliError::new(CliExit::Waiting, text)))
        }
        _ => None,
    }
}

/// Describes what the case waits for, and what somebody must do about it.
fn describe_wait_and_remedy(case: &Case, wait: &Wait) -> String {
    match wait {
        Wait::Approval { .. } => describe_remedy(case, wait),
        other => format!("Waits: {}.\n{}", join_into_one_line(&other.to_string()), describe_remedy(case, wait)),
    }
}

fn describe_remedy(case: &Case, wait: &Wait) -> String {
    match wait {
        Wait::Approval { hash } => format!(
            "Waits for a person: look with `pitlane plan {}`, agree with `pitlane approve {} --plan {}`.",
            case.node,
            case.id,
            hash.short_form()
        ),
        other => format!("What helps: {}.", other.remedy_for_case(case.id)),
    }
}

/// Describes the case's phase, wait and remedy. Also lists every guest whose migration fails, because the wait names at
/// most one.
fn describe_case_state(case: &Case) -> String {
    let mut out = format!("case {} of {} is {}.\n", case.id, case.node, case.phase.name());
    match &case.wait {
        Some(wait) if wait.is_open_ended() => out.push_str(&format!("{}\n", describe_wait_and_remedy(case, wait))),
        Some(wait) => out.push_str(&format!("Waits: {}.\n", join_into_one_line(&wait.to_string()))),
        None => {}
    }
    let draining = matches!(case.phase, Phase::Draining { .. });
    for (guest, tries) in &case.owed.tries {
        let reported = matches!(&case.wait, Some(Wait::MoveFails { guest: named, .. }) if named == guest);
        let there = case.owed.guests.get(guest).is_some_and(|debt| match debt.at {
            GuestLocation::OnNode | GuestLocation::Leaving { .. } => draining,
            GuestLocation::Away { .. } | GuestLocation::Returning { .. } => !draining,
            _ => false,
        });
        if there && !reported && tries.phase == case.phase.since() && !tries.why.is_empty() {
            let why = join_into_one_line(&tries.why);
            out.push_str(&format!(
                "Guest {guest} did not move: {why}. To try it at once: pitlane retry {} {guest}\n",
                case.id
            ));
        }
    }
    out
}
