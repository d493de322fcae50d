//! The stop while one turn works on it: its calls, their attempts, its journal and what it waits for.

use std::time::Duration;

use pitlane_model::call::{Call, CallAction, CallAttempt};
use pitlane_model::cluster_stop::{ClusterStop, StopAction, StopDeadline, StopPhase};
use pitlane_model::ids::NodeName;
use pitlane_model::journal::{CaseEvent, JournalEvent};
use pitlane_model::observed::NodeActivity;
use pitlane_model::state::TurnDecision;
use pitlane_model::step::StepOutcome;
use pitlane_model::time::{Time, is_within_last};
use pitlane_model::wait::{StopWait, Wait};

use crate::features::notices::add_journal_entry;
use crate::gate::{Cleared, clear_stop_call};
use crate::view::{DecisionView, Reading};

/// The pause after a failed call. It does not grow, because guests are down or a battery runs out.
const RETRY_AFTER: Duration = Duration::from_secs(10);

pub(super) struct StopContext<'t, 'a> {
    pub view: &'t DecisionView<'a>,
    pub stop: &'t mut ClusterStop,
    pub calls: Vec<Cleared<Call<StopAction>>>,
    decision: &'t mut TurnDecision,
    /// The first call of this turn that the gate has refused, or whose last attempt has failed.
    call_problem: Option<Wait>,
}

impl<'t, 'a> StopContext<'t, 'a> {
    pub(super) fn new(stop: &'t mut ClusterStop, view: &'t DecisionView<'a>, decision: &'t mut TurnDecision) -> Self {
        Self { view, stop, calls: Vec::new(), decision, call_problem: None }
    }

    /// After a crash there are no reports, so the attempts stay `Owed` and are repeated.
    pub(super) fn store_call_outcomes(&mut self) {
        for report in &self.view.seen.call_reports {
            let Some(attempt) = self.stop.attempts.get_mut(&report.key) else { continue };
            if attempt.at == report.at && attempt.outcome == StepOutcome::Owed {
                attempt.outcome = report.outcome.clone();
                attempt.accepted_count += u32::from(attempt.was_accepted());
            }
        }
    }

    /// Plans a call, unless it was accepted within `settle_time`, has just failed, or the gate refuses it. Returns whether
    /// this is its first attempt, which callers journal.
    pub(super) fn plan_call_if_due(&mut self, action: StopAction, settle_time: Duration) -> bool {
        let now = self.view.now;
        let last = self.stop.last_attempt(&action).cloned();
        if let Some(error) = last.as_ref().and_then(CallAttempt::failure) {
            let failure = StopWait::CallFails { action: action.describe(), error: error.to_string() };
            self.call_problem.get_or_insert(failure.into());
        }
        if last.as_ref().is_some_and(|last| !is_due_again(last, settle_time, now)) {
            return false;
        }

        match clear_stop_call(&action, self.stop, self.view) {
            Ok(call) => self.calls.push(call),
            Err(refusal) => {
                self.call_problem.get_or_insert(refusal);
                return false;
            }
        }

        let attempt = CallAttempt {
            at: now,
            outcome: StepOutcome::Owed,
            accepted_count: last.as_ref().map_or(0, |last| last.accepted_count),
            may_earlier_one_have_worked: last.as_ref().is_some_and(CallAttempt::may_have_worked),
        };
        self.stop.attempts.insert(action.key(), attempt);
        last.is_none()
    }

    pub(super) fn was_tried_within(&self, action: &StopAction, span: Duration) -> bool {
        let attempt = self.stop.last_attempt(action);
        attempt.is_some_and(|attempt| attempt.may_have_worked() && is_within_last(self.view.now, attempt.at, span))
    }

    pub(super) fn accepted_count(&self, action: &StopAction) -> u32 {
        self.stop.last_attempt(action).map_or(0, |attempt| attempt.accepted_count)
    }

    /// Whether the stop has a deadline, and this moment of it has come.
    pub(super) fn is_past(&self, moment: fn(&StopDeadline) -> Time) -> bool {
        self.stop.deadline.as_ref().is_some_and(|deadline| self.view.now >= moment(deadline))
    }

    /// The stop's nodes that have answered in this turn.
    pub(super) fn answering_nodes(&self) -> Vec<(NodeName, &'a NodeActivity)> {
        let mut nodes = Vec::new();
        for node in self.stop.scope.nodes.keys() {
            if let Some(activity) = self.view.node_activity(node).if_known("callers deal with `silent_nodes`") {
                nodes.push((node.clone(), activity));
            }
        }
        nodes
    }

    pub(super) fn silent_nodes(&self) -> Vec<NodeName> {
        self.stop.scope.nodes.keys().filter(|node| self.view.node_activity(node).is_err()).cloned().collect()
    }

    pub(super) fn record_event(&mut self, event: impl Into<JournalEvent>) {
        add_journal_entry(self.view, self.decision, event);
    }

    pub(super) fn enter_phase(&mut self, phase: StopPhase) {
        self.stop.phase = phase;
        self.stop.phase_since = self.view.now;
    }

    /// Stores what the stop waits for, and journals a new reason.
    pub(super) fn finish_turn(mut self, result: Result<(), Wait>) {
        let Err(wait) = result else {
            self.stop.wait = None;
            return;
        };
        let wait = self.call_problem.take().unwrap_or(wait);

        let is_known = self.stop.wait.as_ref().is_some_and(|old| old.notification_key() == wait.notification_key());
        if !is_known && !wait.is_omitted_from_journal() && !wait.needs_detailed_read() {
            self.record_event(CaseEvent::Waits { wait: wait.clone() });
        }
        self.stop.wait = Some(wait);
    }
}

fn is_due_again(last: &CallAttempt, settle_time: Duration, now: Time) -> bool {
    match last.outcome {
        // Repeating it is safe, because this turn has observed the cluster after that attempt.
        StepOutcome::Owed | StepOutcome::Expired => true,
        StepOutcome::Done { .. } => !is_within_last(now, last.at, settle_time),
        StepOutcome::Failed { .. } => !is_within_last(now, last.at, RETRY_AFTER),
    }
}
