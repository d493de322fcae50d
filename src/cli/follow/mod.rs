//! Follows a case: prints its journal entries as they appear, until the goal is reached. Without the service, following
//! is also what lets the case go on.

mod deadline;
mod progress;
mod progress_lines;
mod unfinished;

use std::time::{Duration, Instant};

pub(crate) use deadline::WaitDeadline;
use pitlane_model::api::views::{CaseView, JournalLine};
use pitlane_model::case::{Case, CaseEnding, Phase};
use pitlane_model::ids::CaseId;
use pitlane_model::journal::{CaseEvent, JournalEvent, PlanEvent};
use pitlane_model::message::{Message, message};
use pitlane_model::wait::{ApprovalWait, Wait};
use progress::ProgressDisplay;
use tokio::signal::unix::{SignalKind, signal};

use super::client::ServiceClient;
use super::command_loop::LoopTask;
use super::exit::{CliError, CliExit, CliResult};
use super::{Printer, cluster_stop, next_steps, outcome};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The interval while the case may reach its goal at any moment.
const BUSY_POLL_INTERVAL: Duration = Duration::from_millis(150);
/// How long `--wait` tolerates an unreachable service. The service may just be restarting, and a restart loses no
/// request.
pub(crate) const UNREACHABLE_MAX: Duration = Duration::from_secs(120);

/// The state of the case that ends the wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WaitGoal {
    /// The node is empty and handed over.
    Drained,
    /// The case is closed, so nothing is owed.
    Closed,
}

/// Prints the case's progress until the goal, a failure, the timeout or Ctrl-C.
pub(crate) async fn follow_case(
    client: &ServiceClient,
    id: CaseId,
    goal: WaitGoal,
    deadline: &WaitDeadline,
    printer: Printer,
) -> CliResult {
    CaseFollower::new(client, id, goal, deadline, printer).follow().await
}

pub(crate) struct CaseFollower<'a> {
    client: &'a ServiceClient,
    id: CaseId,
    goal: WaitGoal,
    deadline: &'a WaitDeadline,
    printer: Printer,
    /// The number of the last journal entry that was read.
    after: u64,
    last_seen: Option<CaseView>,
    /// An earlier command has begun the case.
    is_case_under_way: bool,
    /// No question has shown the plan's warnings.
    is_plan_unseen: bool,
}

impl<'a> CaseFollower<'a> {
    pub(crate) fn new(
        client: &'a ServiceClient,
        id: CaseId,
        goal: WaitGoal,
        deadline: &'a WaitDeadline,
        printer: Printer,
    ) -> Self {
        Self {
            client,
            id,
            goal,
            deadline,
            printer,
            after: 0,
            last_seen: None,
            is_case_under_way: goal == WaitGoal::Closed,
            is_plan_unseen: false,
        }
    }

    pub(crate) fn case_id(&self) -> CaseId {
        self.id
    }

    /// Leaves out the entries of earlier phases.
    pub(crate) fn begin_at_current_phase(&mut self) {
        self.is_case_under_way = true;
    }

    /// Also shows what followed the plan in the turn that accepted the request.
    pub(crate) fn begin_at_plan(&mut self) {
        self.is_plan_unseen = true;
    }

    pub(crate) async fn follow(mut self) -> CliResult {
        self.follow_until(|_| false).await.map(|_| CliExit::Done)
    }

    /// Returns `None` at the goal, or else the case as soon as `needs_caller` holds for it.
    ///
    /// # Errors
    /// The goal cannot be reached, the time is over, or a signal ends the command.
    pub(crate) async fn follow_until(
        &mut self,
        needs_caller: impl Fn(&Case) -> bool,
    ) -> Result<Option<CaseView>, CliError> {
        let client = self.client;
        let exit = tokio::select! {
            ended = self.poll_case(needs_caller) => return ended,
            exit = wait_for_ending_signal(client) => exit,
        };
        Err(self.unfinished_case_error(exit, "the wait was interrupted"))
    }

    /// The error of a command that ends before the goal. It says how the case stands, and what goes on.
    pub(crate) fn unfinished_case_error(&self, exit: CliExit, why: impl Into<Message>) -> CliError {
        let state = unfinished::describe_unfinished_case(self.id, self.last_seen.as_ref(), self.client);
        CliError::new(exit, why.into() + ".\n" + state.trim_end())
    }

    async fn poll_case(&mut self, needs_caller: impl Fn(&Case) -> bool) -> Result<Option<CaseView>, CliError> {
        let mut seen_at = Instant::now();
        let mut reported: Option<String> = None;
        let display = ProgressDisplay::new(self.printer, self.client.has_service());
        let deadline = self.deadline;
        loop {
            match deadline.run_before_deadline(self.read_case()).await {
                Ok(view) => {
                    seen_at = Instant::now();
                    display.show_case(&view, self.is_plan_unseen);
                    if let Some(end) = result_if_wait_over(&view.case, self.goal) {
                        drop(display);
                        end?;
                        self.print_state_at_goal().await;
                        return Ok(None);
                    }
                    if needs_caller(&view.case) {
                        return Ok(Some(view));
                    }
                    let needed = view.case.wait.as_ref().filter(|wait| wait.is_open_ended());
                    let subject = needed.map(Wait::notification_key);
                    if let Some(wait) = needed.filter(|_| subject != reported) {
                        let is_said = !self.printer.is_interactive() && is_reported_by_last_entry(&view, wait);
                        let what = if is_said { Message::new() } else { next_steps::format_wait(wait) };
                        display.print_hint(what + next_steps::format_remedy(&view, wait));
                    }
                    reported = subject;
                }
                Err(error) if deadline.has_passed() && error.exit == CliExit::Unseen => {}
                Err(error) if error.exit == CliExit::Unseen && seen_at.elapsed() < UNREACHABLE_MAX => {}
                Err(error) => return Err(error),
            }
            if deadline.has_passed() {
                return Err(
                    self.unfinished_case_error(CliExit::Waiting, message!("the wait ended after {}", deadline.timeout))
                );
            }
            let is_busy = self.last_seen.as_ref().is_some_and(|view| is_moving_guests(&view.case));
            let interval = if is_busy { BUSY_POLL_INTERVAL } else { POLL_INTERVAL };
            tokio::time::sleep(interval.min(deadline.time_left())).await;
        }
    }

    /// Reads the case with its new journal entries. The first call lets a command's loop work on the case.
    async fn read_case(&mut self) -> Result<CaseView, CliError> {
        let id = self.id;
        let node = match &self.last_seen {
            Some(view) => view.case.node.clone(),
            None => {
                let view: CaseView = self.client.get_json(&format!("/api/v1/cases/{id}")).await?;
                self.after = self.find_last_entry_to_skip(&view).map_or(0, |line| line.seq);
                self.last_seen.insert(view).case.node.clone()
            }
        };
        cluster_stop::give_way_to_cluster_stop(self.client).await?;
        self.client.ensure_loop_does(LoopTask::Work(node)).await?;
        let view: CaseView = self.client.get_json(&format!("/api/v1/cases/{id}?after={}", self.after)).await?;
        self.after = view.story.last().map_or(self.after, |line| line.seq);
        Ok(self.last_seen.insert(view).clone())
    }

    /// A person has seen the earlier entries, or can ask for them. A log gets those that an earlier command has not
    /// printed, and a program gets all.
    fn find_last_entry_to_skip<'v>(&self, view: &'v CaseView) -> Option<&'v JournalLine> {
        if self.printer.is_interactive() {
            let is_plan = |line: &&JournalLine| matches!(line.note.what, JournalEvent::Plan(PlanEvent::Planned { .. }));
            let unseen_plan = if self.is_plan_unseen { view.story.iter().rfind(is_plan) } else { None };
            return unseen_plan.or(view.story.last());
        }
        if self.printer.json || !self.is_case_under_way {
            return None;
        }
        view.story.iter().take_while(|line| line.at < view.case.phase.since()).last()
    }

    async fn print_state_at_goal(&self) {
        let id = self.id;
        // The clearance to power off may follow the hand-over by a moment.
        let state = outcome::describe_case_now(self.client, id).await;
        self.printer.print_summary(state.unwrap_or_else(|error| {
            message!("The state of case {id} could not be read: {error}.\nLook again: [pitlane show {id}]")
        }));
    }
}

fn is_moving_guests(case: &Case) -> bool {
    matches!(case.phase, Phase::Draining { .. } | Phase::GivingBack { .. })
        && !case.wait.as_ref().is_some_and(Wait::is_open_ended)
}

fn is_reported_by_last_entry(view: &CaseView, wait: &Wait) -> bool {
    view.story.last().is_some_and(|line| {
        matches!(&line.note.what, JournalEvent::Case(CaseEvent::Waits { wait: said })
            if said.deduplication_key() == wait.deduplication_key())
    })
}

/// Waits for a signal that the command answers with a last message, and returns the exit code for it.
pub(crate) async fn wait_for_ending_signal(client: &ServiceClient) -> CliExit {
    let mut interruption = client.interruption.subscribe();
    let passed_on = async { interruption.wait_for(Option::is_some).await.ok().and_then(|exit| *exit) };
    tokio::select! {
        Some(exit) = passed_on => exit,
        Ok(()) = tokio::signal::ctrl_c() => CliExit::Interrupted,
        () = wait_for_sigterm_without_service(client) => CliExit::Waiting,
    }
}

/// With a service, SIGTERM just ends the command, because the work goes on.
async fn wait_for_sigterm_without_service(client: &ServiceClient) {
    if !client.has_service()
        && let Ok(mut sigterm) = signal(SignalKind::terminate())
    {
        sigterm.recv().await;
        return;
    }
    std::future::pending().await
}

/// The command's result if the wait is over, or `None` to keep waiting.
fn result_if_wait_over(case: &Case, goal: WaitGoal) -> Option<CliResult> {
    let failed = |text: Message| Some(Err(CliError::new(CliExit::Failed, text)));
    match (&case.phase, goal) {
        (_, WaitGoal::Drained) if case.is_updated_in_place() => {
            failed(message!("not drained: {} is updated in place; see [pitlane show {}]", case.node, case.id))
        }
        (Phase::HandedOver { .. } | Phase::Proving { .. }, WaitGoal::Drained) => Some(Ok(CliExit::Done)),
        (Phase::Stranded { .. }, _) => {
            failed(message!("{} failed with guests on it; see [pitlane show {}]", case.node, case.id))
        }
        (Phase::GivingBack { why: CaseEnding::Returned, .. }, WaitGoal::Drained) => Some(Ok(CliExit::Done)),
        (Phase::GivingBack { why, .. }, WaitGoal::Drained) => {
            failed(message!("not drained: {why}; see [pitlane show {}]", case.id))
        }
        (Phase::Closed { ending: CaseEnding::Returned | CaseEnding::RepairedInPlace, .. }, _) => {
            Some(Ok(CliExit::Done))
        }
        (Phase::Closed { ending, .. }, WaitGoal::Drained) => {
            failed(message!("not drained: {ending}; see [pitlane show {}]", case.id))
        }
        (Phase::Closed { .. }, WaitGoal::Closed) => Some(Ok(CliExit::Done)),
        // In observe mode the drain never starts, even after an approval, so stop waiting.
        (_, WaitGoal::Drained) if case.wait == Some(Wait::Approval(ApprovalWait::ObserveOnly)) => {
            let remedy = Wait::Approval(ApprovalWait::ObserveOnly).remedy_for_case(case.id);
            let text =
                message!("case {} is open and waits: {}; {remedy}", case.id, Wait::Approval(ApprovalWait::ObserveOnly));
            Some(Err(CliError::new(CliExit::Waiting, text)))
        }
        _ => None,
    }
}
