//! One case in one turn: what changes, what is noted, what is to be done. Phases and effects write here.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::case::{Cancelled, Case, Ending, Handover, Phase};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::note::{Note, Noted};
use pitlane_model::notice::retry_at;
use pitlane_model::plan::Plan;
use pitlane_model::rules::Mode;
use pitlane_model::step::{Action, Attempt, Outcome, Step, StepId};
use pitlane_model::time::{after, age};
use pitlane_model::verdict::Verdict;
use pitlane_model::wait::Wait;

use super::view::View;

pub(super) struct Turn<'a> {
    pub view: &'a View<'a>,
    pub case: Case,
    pub notes: Vec<Note>,
    pub steps: Vec<Step>,
    /// A node that begins to leave in this very turn. The readings do not know of it yet, so no other may begin.
    pub ahead: Option<NodeName>,
    /// Moves that begin in this very turn, those of earlier cases included. See [`Turn::with_moves`].
    pub begun: BTreeMap<GuestId, (NodeName, NodeName)>,
    /// Cases of alarms that have waited longer to begin.
    pub before: usize,
    /// The verdict of this turn, where one was asked for, and what would be done.
    pub judged: Option<(Verdict, Option<Plan>)>,
    /// That plan has every approval that it needs.
    pub approved: bool,
    /// Why its round, or the recovery of its node, does not let it begin in this turn.
    pub held_back: Option<Wait>,
    /// While its node or a storage of it is gone: the guests that are not back yet.
    pub down: Option<BTreeSet<GuestId>>,
}

impl<'a> Turn<'a> {
    pub fn new(view: &'a View<'a>, case: Case) -> Self {
        let (notes, steps, begun) = (Vec::new(), Vec::new(), BTreeMap::new());
        Self {
            view,
            case,
            notes,
            steps,
            ahead: None,
            begun,
            before: 0,
            judged: None,
            approved: false,
            held_back: None,
            down: None,
        }
    }

    /// The view for questions about room on nodes: with the moves that begin in this very turn.
    pub fn with_moves(&self) -> View<'a> {
        View { begun: self.begun.clone(), ..self.view.clone() }
    }

    /// Everything goes back from now on.
    pub fn giving_back(&self, why: Ending, handover: Option<Handover>) -> Phase {
        Phase::GivingBack { since: self.view.now, why, clean_since: None, handover, course: Vec::new() }
    }

    /// It is the technician's from now on.
    pub fn handed_over(&self, handover: Handover, cancelled: Option<Cancelled>) -> Phase {
        Phase::HandedOver { since: self.view.now, handover, claim: None, cancelled }
    }

    pub fn note(&mut self, what: Noted) {
        self.notes.push(Note { at: self.view.now, case: Some(self.case.id), what });
    }

    /// Plans a step, unless it was done or tried a moment ago. `settle`: how long its effect takes to show.
    /// `true`: it is planned in this turn.
    pub fn step(&mut self, subject: &str, action: Action, settle: Duration) -> bool {
        let id = StepId::new(self.case.id, subject);
        let due = self.due(&id, settle);
        if due {
            if let Action::Migrate { guest, from, to, .. } = &action {
                self.begun.insert(*guest, (from.clone(), to.clone()));
            }
            let not_after = after(self.view.now, self.view.rules.limits.step_for.0);
            self.steps.push(Step { id, case: self.case.id, node: self.case.node.clone(), action, not_after });
        }
        due
    }

    fn due(&self, id: &StepId, settle: Duration) -> bool {
        let Some(last) = self.view.state.ledger.get(id) else { return true };
        let passed = age(self.view.now, last.at);
        // From before our clock was set back: how long ago is unknown. Only a message that was sent stays sent.
        if last.at > self.view.now {
            return settle != Duration::MAX || !matches!(last.outcome, Outcome::Done { .. });
        }
        match &last.outcome {
            // Whether it happened is not known. Both ways it may be done again: look first, then repeat.
            Outcome::Owed | Outcome::Expired => true,
            Outcome::Done { .. } => passed >= settle,
            Outcome::Failed { .. } => {
                let tries = self.count(id, last);
                tries == 0 || self.view.now >= retry_at(last.at, tries)
            }
        }
    }

    /// The mode may become `observe` while a case is open: then nothing new is taken, and nothing is taken again.
    /// Giving back is always allowed.
    pub fn may_take(&self) -> Result<(), Wait> {
        let policy = self.view.policy(&self.case)?;
        if self.view.rules.mode_of(policy) == Mode::Observe { Err(Wait::ObserveOnly) } else { Ok(()) }
    }

    /// The last try of a step, if there was one.
    pub fn attempt(&self, subject: &str) -> Option<&'a Attempt> {
        self.view.state.ledger.get(&StepId::new(self.case.id, subject))
    }

    /// Was it tried since the phase began? A repeated effect is journaled once.
    pub fn already_tried(&self, subject: &str) -> bool {
        self.attempt(subject).is_some_and(|attempt| attempt.at >= self.case.phase.since())
    }

    /// Tries of a step, since a person let it begin anew.
    pub fn tries(&self, subject: &str) -> u32 {
        let id = StepId::new(self.case.id, subject);
        self.view.state.ledger.get(&id).map_or(0, |last| self.count(&id, last))
    }

    fn count(&self, id: &StepId, last: &Attempt) -> u32 {
        last.tries.saturating_sub(self.case.owed.forgiven.get(&id.0).copied().unwrap_or(0))
    }

    /// Tries of a step, if its last one failed.
    pub fn failed_tries(&self, subject: &str) -> u32 {
        let failed = |attempt: &&Attempt| matches!(attempt.outcome, Outcome::Failed { .. });
        self.attempt(subject).filter(failed).map_or(0, |_| self.tries(subject))
    }

    /// The outcome of a step that is done, for steps that are done once. `None`: not yet known to have happened.
    pub fn done(&self, subject: &str) -> Option<&'a Outcome> {
        let attempt = self.attempt(subject)?;
        matches!(attempt.outcome, Outcome::Done { .. }).then_some(&attempt.outcome)
    }

    /// The last try of a step failed: its words, for the status line.
    pub fn failing(&self, subject: &str) -> Option<Wait> {
        match &self.attempt(subject)?.outcome {
            Outcome::Failed { trouble } => {
                Some(Wait::EffectFails { effect: subject.to_owned(), error: trouble.to_string() })
            }
            _ => None,
        }
    }

    /// Remembers what stands in the way; journals it when it is a new thing.
    pub fn waits(&mut self, wait: Wait) {
        let old = self.case.wait.as_ref();
        // "Not looked at yet" was never journaled, and gives way to what the look then brings.
        let looked = |old: &&Wait| old.wants_a_deeper_look() == wait.wants_a_deeper_look();
        let old = old.filter(looked);
        let known = old.is_some_and(|old| old.subject() == wait.subject());
        let known_to_people = old.is_some_and(|old| old.headline() == wait.headline() || wait.ebbs(old));
        // Each guest that does not run has its own journal entry, whatever else the case waits for.
        let apart = |wait: &Wait| matches!(wait, Wait::GuestFrozen { .. } | Wait::GuestDown { .. });
        // The end of a journaled wait is journaled, too: by the note of what happened instead, or else by the quiet wait that
        // follows.
        let ends = self.notes.is_empty() && old.is_some_and(|old| !old.quiet() && !apart(old));
        if !known_to_people && !apart(&wait) && !wait.wants_a_deeper_look() && (!wait.quiet() || ends) {
            self.note(Noted::Waits { wait: wait.clone() });
        }
        // The words may hold readings; keep the first ones while the subject is the same, or each turn would be a commit.
        // The number of failures changes seldom, and people watch it.
        if !known || matches!(wait, Wait::Unconfirmed { .. }) {
            self.case.wait = Some(wait);
        }
    }
}
