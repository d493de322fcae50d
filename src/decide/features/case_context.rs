//! The working state of one case during one turn: its changes, journal entries and steps. Phases and effects write to
//! it.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use pitlane_model::case::{Case, CaseCancellation, CaseEnding, Handover, Phase};
use pitlane_model::guest_watch::{GuestWatch, WatchedGuest};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::{CaseEvent, JournalEntry, JournalEvent};
use pitlane_model::notice::next_retry_time;
use pitlane_model::plan::Plan;
use pitlane_model::step::{Step, StepAction, StepAttempt, StepId, StepOutcome};
use pitlane_model::step_key::StepKey;
use pitlane_model::time::{age_at, time_after};
use pitlane_model::verdict::Verdict;
use pitlane_model::wait::{AlarmWait, GuestWait, ReadingSource, RepairWait, Wait};

use crate::gate::{Cleared, clear_step, ensure_policy_acts};
use crate::view::{DecisionView, unread_source_wait};

pub(crate) struct CaseContext<'a> {
    pub view: &'a DecisionView<'a>,
    pub case: Case,
    pub journal: Vec<JournalEntry>,
    pub steps: Vec<Cleared<Step>>,
    /// The steps that the gate has refused in this turn.
    pub refusals: Vec<(StepKey, Wait)>,
    /// A node whose drain begins in this turn. The observations do not show that yet, so no other drain may begin.
    pub starting_node: Option<NodeName>,
    /// The number of cases opened by alarms that have been waiting to begin for longer than this one.
    pub queue_position: usize,
    /// This turn's verdict and plan, if a verdict was computed.
    pub verdict_with_plan: Option<(Verdict, Option<Plan>)>,
    /// Whether this turn's plan has all the approvals that it needs.
    pub approved: bool,
    /// Why the case's round, or the recovery of its node, keeps it from beginning in this turn.
    pub reason_not_to_start: Option<Wait>,
    /// The guests that have not recovered yet, while the node or one of its storages is down.
    pub guests_down_in_ongoing_outage: Option<BTreeSet<GuestId>>,
    /// The watches of all cases, with this turn's readings.
    pub guest_watches: Rc<[GuestWatch]>,
}

impl<'a> CaseContext<'a> {
    pub(crate) fn new(view: &'a DecisionView<'a>, case: Case) -> Self {
        let journal = Vec::new();
        let steps = Vec::new();
        Self {
            view,
            case,
            journal,
            steps,
            refusals: Vec::new(),
            starting_node: None,
            queue_position: 0,
            verdict_with_plan: None,
            approved: false,
            reason_not_to_start: None,
            guests_down_in_ongoing_outage: None,
            guest_watches: Rc::default(),
        }
    }

    /// Waiting for an unread source makes the next turn come at once, with the node read in detail.
    pub(crate) fn postpone_start_to_next_turn(&mut self) {
        self.reason_not_to_start = Some(unread_source_wait(ReadingSource::Node));
    }

    pub(crate) fn guest_watch(&self) -> Option<&GuestWatch> {
        self.guest_watches.iter().find(|watch| watch.case == self.case.id)
    }

    pub(crate) fn watched_guest(&self, id: GuestId) -> Option<&WatchedGuest> {
        self.guest_watch()?.guests.get(&id)
    }

    /// Returns a `GivingBack` phase that begins in this turn.
    pub(crate) fn giving_back_phase(&self, ending: CaseEnding, handover: Option<Handover>) -> Phase {
        Phase::GivingBack { since: self.view.now, why: ending, clean_since: None, handover, return_moves: Vec::new() }
    }

    /// Returns a `HandedOver` phase that begins in this turn.
    pub(crate) fn handed_over_phase(&self, handover: Handover, cancelled: Option<CaseCancellation>) -> Phase {
        Phase::HandedOver { since: self.view.now, handover, claim: None, cancelled }
    }

    pub(crate) fn record_event(&mut self, event: impl Into<JournalEvent>) {
        self.journal.push(JournalEntry { at: self.view.now, case: Some(self.case.id), what: event.into() });
    }

    /// Plans a step, unless it was done or tried a moment ago or the gate refuses it, and returns whether it was
    /// planned. `settle_time` is how long its effect takes to become visible.
    pub(crate) fn plan_step_if_due(&mut self, key: &StepKey, action: StepAction, settle_time: Duration) -> bool {
        let id = StepId::new(self.case.id, key);
        if !self.is_step_due(&id, settle_time) {
            return false;
        }
        // The gate reads the stored cases, so it learns only in the next turn of a drain that has just begun.
        if matches!(&action, StepAction::Migrate { to, .. } if Some(to) == self.starting_node.as_ref()) {
            return false;
        }

        let not_after = time_after(self.view.now, self.view.rules.limits.step_for.0);
        let step = Step { id, case: self.case.id, node: self.case.node.clone(), action, not_after };
        match clear_step(step, key, &self.case, self.view) {
            Ok(step) => {
                self.steps.push(step);
                true
            }
            Err(refusal) => {
                self.refusals.push((key.clone(), refusal));
                false
            }
        }
    }

    pub(crate) fn has_outage_with_guests_down(&self) -> bool {
        self.guests_down_in_ongoing_outage.as_ref().is_some_and(|down| !down.is_empty())
    }

    /// Fails with the gate's reason if it has refused the step in this turn.
    pub(crate) fn ensure_not_refused(&self, key: &StepKey) -> Result<(), Wait> {
        let refused = self.refusals.iter().find(|(refused, _)| refused == key);
        refused.map_or(Ok(()), |(_, refusal)| Err(refusal.clone()))
    }

    fn is_step_due(&self, id: &StepId, settle_time: Duration) -> bool {
        let Some(last) = self.view.state.ledger.get(id) else { return true };
        let passed = age_at(self.view.now, last.at);
        // The last attempt lies in the future, so our clock was set back and the attempt's age is unknown. Repeat the
        // step, unless it is a message that was already sent.
        if last.at > self.view.now {
            return settle_time != Duration::MAX || !matches!(last.outcome, StepOutcome::Done { .. });
        }
        match &last.outcome {
            // It is unknown whether the step happened. Repeating it is safe, because this turn has observed the cluster
            // after that attempt.
            StepOutcome::Owed | StepOutcome::Expired => true,
            StepOutcome::Done { .. } => passed >= settle_time,
            StepOutcome::Failed { .. } => {
                let tries = self.attempts_since_retry(id, last);
                // The count is zero after `pitlane retry`, which skips the pause.
                tries == 0 || self.view.now >= next_retry_time(last.at, tries)
            }
        }
    }

    /// Fails if the mode was changed to `observe` while the case is open. The case may then take on no new debts.
    /// Undoing its earlier changes is always allowed.
    pub(crate) fn ensure_not_observe_only(&self) -> Result<(), Wait> {
        ensure_policy_acts(&self.case.policy, self.view.rules)
    }

    pub(crate) fn last_attempt(&self, key: &StepKey) -> Option<&'a StepAttempt> {
        self.view.state.ledger.get(&StepId::new(self.case.id, key))
    }

    /// Whether the step was tried since the phase began. Callers use it to journal a repeated step only once.
    pub(crate) fn was_tried_in_phase(&self, key: &StepKey) -> bool {
        self.last_attempt(key).is_some_and(|attempt| attempt.at >= self.case.phase.since())
    }

    /// Returns how often a step was tried since an operator last requested a retry.
    pub(crate) fn attempt_count(&self, key: &StepKey) -> u32 {
        let id = StepId::new(self.case.id, key);
        self.view.state.ledger.get(&id).map_or(0, |last| self.attempts_since_retry(&id, last))
    }

    fn attempts_since_retry(&self, id: &StepId, last_attempt: &StepAttempt) -> u32 {
        last_attempt.tries.saturating_sub(self.case.owed.disregarded_attempts.get(id).copied().unwrap_or(0))
    }

    /// Returns the number of attempts if the last one failed, and otherwise zero.
    pub(crate) fn failed_attempt_count(&self, key: &StepKey) -> u32 {
        let failed = |attempt: &&StepAttempt| matches!(attempt.outcome, StepOutcome::Failed { .. });
        self.last_attempt(key).filter(failed).map_or(0, |_| self.attempt_count(key))
    }

    /// Returns the outcome of a completed one-time step, or `None` if the step is not known to have happened.
    pub(crate) fn completed_outcome(&self, key: &StepKey) -> Option<&'a StepOutcome> {
        let attempt = self.last_attempt(key)?;
        matches!(attempt.outcome, StepOutcome::Done { .. }).then_some(&attempt.outcome)
    }

    /// Returns a wait for the status line if the gate has refused the step, or its last attempt failed.
    pub(crate) fn step_failure(&self, key: &StepKey) -> Option<Wait> {
        if let Err(refusal) = self.ensure_not_refused(key) {
            return Some(refusal);
        }
        match &self.last_attempt(key)?.outcome {
            StepOutcome::Failed { trouble: error } => {
                Some(RepairWait::StepFails { effect: key.clone(), error: error.to_string() }.into())
            }
            _ => None,
        }
    }

    /// Stores what the case waits for, and writes a journal entry if the reason is new.
    pub(crate) fn set_wait(&mut self, wait: Wait) {
        // A request for a detailed read is compared only with another such request.
        let old = self.case.wait.as_ref().filter(|old| old.needs_detailed_read() == wait.needs_detailed_read());
        let needs_storing = old.is_none_or(|old| must_replace_stored_wait(old, &wait));

        if self.needs_journal_entry(old, &wait) {
            self.record_event(CaseEvent::Waits { wait: wait.clone() });
        }
        if needs_storing {
            self.case.wait = Some(wait);
        }
    }

    fn needs_journal_entry(&self, old: Option<&Wait>, new: &Wait) -> bool {
        // The wait that results from the read is recorded instead.
        if new.needs_detailed_read() {
            return false;
        }
        if has_own_journal_entry(new) {
            return false;
        }
        // People know this reason already.
        if let Some(old) = old
            && (old.notification_key() == new.notification_key() || new.is_later_stage_of_same_failure(old))
        {
            return false;
        }
        if !new.is_omitted_from_journal() {
            return true;
        }

        // The journal must show when a recorded wait ends. Any other entry of this turn shows that too.
        let was_old_recorded = old.is_some_and(|old| !old.is_omitted_from_journal() && !has_own_journal_entry(old));
        was_old_recorded && self.journal.is_empty()
    }
}

/// A wait's text may contain measurements. While its subject is the same, the first text stays, or every turn would
/// write to the store.
fn must_replace_stored_wait(old: &Wait, new: &Wait) -> bool {
    // Operators watch these change: a count of failures, and why a health check fails while the node starts.
    if matches!(new, Wait::Alarm(AlarmWait::Unconfirmed { .. }) | Wait::Repair(RepairWait::Unproved { .. })) {
        return true;
    }
    // A lock may outlast its task, and then has another remedy.
    if matches!(new, Wait::Guest(GuestWait::GuestLocked { .. })) {
        return old != new;
    }

    old.deduplication_key() != new.deduplication_key()
        || old.reasons_naming_other_nodes() != new.reasons_naming_other_nodes()
        || old.kill_files() != new.kill_files()
        || old.shutdown_offer() != new.shutdown_offer()
}

/// Each guest that is not running gets its own journal entry, whatever else the case waits for.
fn has_own_journal_entry(wait: &Wait) -> bool {
    matches!(
        wait,
        Wait::Guest(GuestWait::GuestFrozen { .. } | GuestWait::GuestDown { .. } | GuestWait::ArrivalFailed { .. })
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wait_for_a_lock_is_stored_again_when_its_task_has_ended() {
        let locked = |has_no_task| {
            let lock = "backup".to_owned();
            Wait::from(GuestWait::GuestLocked { guest: GuestId(7), lock, kind: None, node: None, has_no_task })
        };

        assert!(must_replace_stored_wait(&locked(false), &locked(true)));
        assert!(!must_replace_stored_wait(&locked(true), &locked(true)));
    }
}
