//! The working state of a round during one turn: its changes and its journal events.

use pitlane_model::call::{Call, JobStart};
use pitlane_model::fault::Fault;
use pitlane_model::helper_job::HelperJob;
use pitlane_model::ids::{NodeName, Person};
use pitlane_model::journal::{JournalEntry, JournalEvent, UpdateEvent};
use pitlane_model::plan::PlanApproval;
use pitlane_model::record::Record as _;
use pitlane_model::report::LINES_MAX;
use pitlane_model::rounds::{Round, RoundEnd, RoundEnding, RoundEvent, RoundHalt, RoundNodeState};
use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::state::TurnDecision;
use pitlane_model::timeline::TimelineEntry;
use pitlane_model::wait::{AccessWait, CheckProgress, RoundWait, RoundWaitReason, Wait};

use super::gate::ensure_not_halted;
use super::notices::add_round_notice;
use crate::features::cases::confirming_policy;
use crate::gate::{Cleared, ClearedActions, clear_job_start};
use crate::rules::approval::{ApprovalRefusal, ApprovalRule, Approvers};
use crate::view::DecisionView;

pub(crate) struct RoundContext<'a> {
    pub view: &'a DecisionView<'a>,
    pub round: Round,
    /// The round's schedule has other keys, which the round takes over once its open case is closed.
    pub has_outdated_keys: bool,
    events: Vec<JournalEvent>,
    calls: Vec<Cleared<Call<JobStart>>>,
}

impl<'a> RoundContext<'a> {
    pub(crate) fn new(view: &'a DecisionView<'a>, round: Round) -> Self {
        Self { view, round, has_outdated_keys: false, events: Vec::new(), calls: Vec::new() }
    }

    pub(crate) fn round_name(&self) -> String {
        self.round.name().to_owned()
    }

    pub(crate) fn record_event(&mut self, event: impl Into<JournalEvent>) {
        self.events.push(event.into());
    }

    pub(crate) fn note_event(&mut self, what: RoundEvent) {
        self.record_event(UpdateEvent::RoundNoted { round: self.round_name(), what });
    }

    pub(crate) fn waiting_for(&self, reason: RoundWaitReason) -> Wait {
        RoundWait::RoundWaiting { round: self.round_name(), reason }.into()
    }

    /// Starts a job without a case, once this turn is committed. A node runs each ID once, so it may be sent again.
    pub(crate) fn send_job(&mut self, node: &NodeName, id: &str, job: HelperJob) {
        let start = JobStart { node: node.clone(), id: id.to_owned(), job };
        // A refused job is not listed by its node, so a later turn sends it again.
        self.calls.extend(clear_job_start(start, self.view));
    }

    /// Stores what the round waits for, and writes a journal entry if the reason is new.
    pub(crate) fn set_wait(&mut self, wait: Option<Wait>) {
        // A round that is stopping ends by itself, so nobody has to resume it.
        let halt = ensure_not_halted(&self.round).err().filter(|_| !self.round.status.is_stopping());
        let wait = halt.or(wait);
        let wait = wait.filter(|wait| !self.round.status.has_ended() && !wait.needs_detailed_read());
        let wait = wait.map(|wait| excuse_first_time_out(wait, self.round.wait.as_ref()));

        let identify = |wait: &Wait| (wait.deduplication_key(), is_read_pending(wait));
        if wait.as_ref().map(identify) == self.round.wait.as_ref().map(identify) {
            // The reason is not journaled again, but its details may have changed.
            let names_same_nodes = wait.as_ref().map(Wait::reasons_naming_other_nodes)
                == self.round.wait.as_ref().map(Wait::reasons_naming_other_nodes);
            if !names_same_nodes || matches!(wait, Some(Wait::Round(RoundWait::RoundWaiting { .. }))) {
                self.round.wait = wait;
            }
            return;
        }

        self.round.wait.clone_from(&wait);
        // A halt has its own entry, and so has the result of a check.
        let has_own_entry = |wait: &Wait| {
            matches!(wait, Wait::Round(RoundWait::RoundHalted { .. }))
                || wait.own_check_progress() == Some(&CheckProgress::Running)
        };
        if let Some(wait) = wait.filter(|wait| !has_own_entry(wait)) {
            self.record_event(UpdateEvent::RoundWaits { round: self.round_name(), wait });
        }
    }

    /// Halts the round and journals the reason. `node` is the node whose failure causes the halt, if any.
    pub(crate) fn halt_round(&mut self, reason: String, node: Option<NodeName>) {
        self.add_halt(RoundHalt::new(reason, node, self.view.now));
    }

    pub(crate) fn add_halt(&mut self, halt: RoundHalt) {
        self.record_event(UpdateEvent::RoundHalted { round: self.round_name(), why: halt.why.clone() });
        self.round.status.add_halt(halt);
        self.set_wait(None);
    }

    pub(crate) fn mark_node_skipped(&mut self, node: &NodeName, reason: String) {
        self.record_event(UpdateEvent::NodeSkipped {
            round: self.round_name(),
            node: node.clone(),
            why: reason.clone(),
        });
        if let Some(entry) = self.round.node_mut(node) {
            entry.state = RoundNodeState::Skipped { why: reason };
        }
    }

    pub(crate) fn end_round(&mut self, ending: RoundEnding) {
        let round = &mut self.round;
        round.end_with(RoundEnd { at: self.view.now, how: ending });
        round.preparation.pass = None;
        round.wait = None;
        let name = round.name().to_owned();
        let done = round.completion_times().len();
        let nodes = round.nodes.len();
        let was_idle = round.nodes.iter().all(|entry| entry.plan.as_ref().is_some_and(|plan| plan.idle));
        let nothing_to_do = ending == RoundEnding::Finished && was_idle && !round.has_begun();
        let refusals = round.latest_plan().map(|plan| plan.refusals.join(". Also: "));
        self.record_event(match ending {
            RoundEnding::Refused => {
                JournalEvent::Update(UpdateEvent::RoundRefused { round: name, why: refusals.unwrap_or_default() })
            }
            // The entry that says why has been written.
            RoundEnding::Missed => return,
            _ => JournalEvent::Update(UpdateEvent::RoundOver { round: name, done, nodes, nothing_to_do }),
        });
    }

    /// Whether the yes with which the round was started covers the offered plan. A yes to a preview counts only once.
    pub(crate) fn take_approval_given_in_advance(&mut self) -> bool {
        let agreed = self.round.agreed_plan.take();
        let offered = self.round.plan.pending_offer().map(|offer| offer.plan.approval_hash(&self.round.file));
        self.round.is_approved_in_advance || (agreed.is_some() && agreed == offered)
    }

    /// Applies the yes with which the round was started to the offered plan.
    pub(crate) fn record_approval_given_in_advance(&mut self) {
        let starter = self.round.by.clone();
        if self.record_approval(&starter).is_err() {
            // The plan stays on offer, and waits for a new yes.
            self.round.is_approved_in_advance = false;
        }
    }

    /// Records one person's approval of the offered plan.
    pub(crate) fn record_approval(&mut self, approver: &Person) -> Result<(), ApprovalRefusal> {
        let Some(offer) = self.round.plan.pending_offer() else { return Ok(()) };
        let rule = ApprovalRule::for_round(&self.round, self.view);
        let approvers = rule.approve(offer.first_approver.as_ref(), approver)?;

        let hash = offer.plan.approval_hash(&self.round.file);
        let at = self.view.now;
        self.record_event(UpdateEvent::RoundApproved {
            round: self.round_name(),
            by: approver.clone(),
            hash: hash.clone(),
        });

        let approval = match approvers {
            Approvers::FirstOfTwo(first) => {
                self.round.plan.record_first_approver(first);
                return Ok(());
            }
            Approvers::Complete { by, second } => PlanApproval { by, at, hash, second },
        };

        if !self.round.plan.was_approved() {
            self.round.known_faults = self.confirmed_firing_faults().map(|fault| fault.key.clone()).collect();
        }
        self.round.plan.approve_offer(approval);
        Ok(())
    }

    /// Checks that no offered plan is waiting for approval. `differences` describes how the offer differs from the
    /// approved plan.
    ///
    /// # Errors
    /// A plan is offered and not approved yet.
    pub(crate) fn ensure_no_plan_awaits_approval(&self, differences: String) -> Result<(), Wait> {
        let Some(offer) = self.round.plan.pending_offer() else { return Ok(()) };
        let hash = offer.plan.approval_hash(&self.round.file);
        let second = offer.first_approver.is_some();
        Err(RoundWait::RoundApproval { round: self.round_name(), hash, news: differences, second }.into())
    }

    pub(crate) fn confirmed_firing_faults(&self) -> impl Iterator<Item = &'a Fault> + use<'a> {
        let view = self.view;
        view.derived.firing_faults().filter(move |fault| confirming_policy(fault, view).is_some())
    }

    /// Writes the events recorded so far to the journal, and sends their notices.
    pub(crate) fn flush_events(&mut self, decision: &mut TurnDecision) {
        let Self { view, round, events, .. } = self;
        for what in events.drain(..) {
            add_round_notice(round, &what, view, decision);
            round.journal.push(TimelineEntry { at: view.now, text: what.to_string() });
            decision.notes.push(JournalEntry { at: view.now, case: None, what });
        }
        round.journal.drain(..round.journal.len().saturating_sub(LINES_MAX));
    }

    /// Adds the round's changes to the decision. Returns `true` if the next turn should come soon.
    pub(crate) fn finish_turn_and_report_if_busy(
        mut self,
        actions: &mut ClearedActions,
        decision: &mut TurnDecision,
    ) -> bool {
        self.flush_events(decision);
        if !self.view.state.unfinished_rounds().any(|stored| *stored == self.round) {
            decision.records.push(self.round.to_write());
        }
        actions.work_calls.append(&mut self.calls);
        let is_planning = self.round.preparation.pass.is_some()
            && matches!(self.round.wait, Some(Wait::Round(RoundWait::RoundWaiting { .. })));
        !self.round.status.has_ended()
            && (self.round.wait.as_ref().is_none_or(is_read_pending)
                || is_planning
                || self.round.is_waiting_for_check())
    }
}

/// A busy node may answer late once. Only a second failed reading in a row calls an operator.
fn excuse_first_time_out(wait: Wait, previous: Option<&Wait>) -> Wait {
    match wait {
        Wait::Access(AccessWait::CannotSee { source, why: UnseenReason::Unknown(PortError::TooSlow(call)) })
            if !matches!(previous, Some(Wait::Access(AccessWait::CannotSee { .. }))) =>
        {
            AccessWait::CannotSee { source, why: UnseenReason::Unknown(PortError::NotYet(call)) }.into()
        }
        other => other,
    }
}

fn is_read_pending(wait: &Wait) -> bool {
    matches!(wait, Wait::Access(AccessWait::CannotSee { why, .. }) if why.is_first_read_pending())
}
