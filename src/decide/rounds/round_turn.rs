//! The round in one turn: what changes, and what is noted.

use pitlane_model::case::Approval;
use pitlane_model::fault::Fault;
use pitlane_model::ids::{NodeName, Person};
use pitlane_model::note::{Note, Noted};
use pitlane_model::record::Record as _;
use pitlane_model::report::{LINES_MAX, Line};
use pitlane_model::round::{ApprovedPlan, Halt, NodeStanding, Round, RoundEnd, RoundEnding};
use pitlane_model::state::Decision;
use pitlane_model::wait::Wait;

use crate::notices;
use crate::requests::MANUAL;
use crate::schedule::confirming_policy;
use crate::view::View;

pub struct RoundTurn<'a> {
    pub view: &'a View<'a>,
    pub round: Round,
    notes: Vec<Noted>,
}

impl<'a> RoundTurn<'a> {
    pub fn new(view: &'a View<'a>, round: Round) -> Self {
        Self { view, round, notes: Vec::new() }
    }

    pub fn name(&self) -> String {
        self.round.name().to_owned()
    }

    pub fn note(&mut self, what: Noted) {
        self.notes.push(what);
    }

    /// Remembers what stands in the way; journals it when it is a new thing.
    pub fn waits(&mut self, wait: Option<Wait>) {
        let wait = super::gate::not_halted(&self.round).err().or(wait);
        let wait = wait.filter(|wait| self.round.end.is_none() && !wait.wants_a_deeper_look());
        if wait.as_ref().map(Wait::subject) == self.round.wait.as_ref().map(Wait::subject) {
            return;
        }
        self.round.wait.clone_from(&wait);
        if let Some(wait) = wait.filter(|wait| !matches!(wait, Wait::RoundHalted { .. })) {
            self.note(Noted::RoundWaits { round: self.name(), wait });
        }
    }

    /// `node`: the one whose failure it is.
    pub fn halt(&mut self, why: String, node: Option<NodeName>) {
        self.note(Noted::RoundHalted { round: self.name(), why: why.clone() });
        // An earlier reason of another kind stands until the round is resumed.
        if self.round.halt.as_ref().is_none_or(|earlier| earlier.node.is_some()) {
            self.round.halt = Some(Halt { why, node, holds_jobs: false });
        }
        self.waits(None);
    }

    pub fn skip(&mut self, node: &NodeName, why: String) {
        self.note(Noted::NodeSkipped { round: self.name(), node: node.clone(), why: why.clone() });
        if let Some(entry) = self.round.node_mut(node) {
            entry.state = NodeStanding::Skipped { why };
        }
    }

    pub fn end(&mut self, how: RoundEnding) {
        let round = &mut self.round;
        (round.end, round.halt) = (Some(RoundEnd { at: self.view.now, how }), None);
        if round.approved.is_some() {
            round.offer = None;
        }
        let (name, done, nodes) = (round.name().to_owned(), round.done_at().len(), round.nodes.len());
        let refusals = round.plan().map(|plan| plan.refusals.join(". Also: "));
        self.note(match how {
            RoundEnding::Refused => Noted::RoundRefused { round: name, why: refusals.unwrap_or_default() },
            _ => Noted::RoundOver { round: name, done, nodes },
        });
    }

    /// One person's yes to the offer.
    pub fn approve(&mut self, by: Person) {
        let Some(plan) = self.round.offer.clone() else { return };
        let (hash, at) = (plan.hash(&self.round.file), self.view.now);
        self.note(Noted::RoundApproved { round: self.name(), by: by.clone(), hash: hash.clone() });
        let wants_two =
            self.view.rules.policy(&MANUAL.into()).is_some_and(|policy| policy.respond.second_person);
        let approval = match self.round.first_approver.take() {
            None if wants_two => return self.round.first_approver = Some(by),
            None => Approval { by, at, hash, second: None },
            Some(first) => Approval { by: first, at, hash, second: Some(by) },
        };
        if self.round.approved.is_none() {
            self.round.known_faults = self.alarms().map(|fault| fault.key.clone()).collect();
        }
        (self.round.offer, self.round.approved) = (None, Some(ApprovedPlan { plan, approval }));
    }

    /// # Errors
    /// It is not. `news`: how it differs from the approved plan.
    pub fn offer_is_approved(&self, news: String) -> Result<(), Wait> {
        let Some(offer) = &self.round.offer else { return Ok(()) };
        let (hash, second) = (offer.hash(&self.round.file), self.round.first_approver.is_some());
        Err(Wait::RoundApproval { round: self.name(), hash, news, second })
    }

    /// The confirmed faults that fire.
    pub fn alarms(&self) -> impl Iterator<Item = &'a Fault> + use<'a> {
        let view = self.view;
        view.derived
            .faults
            .iter()
            .filter(move |fault| fault.fires() && confirming_policy(fault, view).is_some())
    }

    /// Journals what was noted so far.
    pub fn journal(&mut self, out: &mut Decision) {
        let Self { view, round, notes } = self;
        for what in notes.drain(..) {
            notices::of_round(round, &what, view, out);
            round.story.push(Line { at: view.now, text: what.to_string() });
            out.notes.push(Note { at: view.now, case: None, what });
        }
        round.story.drain(..round.story.len().saturating_sub(LINES_MAX));
    }

    /// Puts what changed into the decision. `true`: the next turn should come soon.
    pub fn collect(mut self, out: &mut Decision) -> bool {
        self.journal(out);
        if self.view.state.round.as_ref() != Some(&self.round) {
            out.records.push(self.round.put());
        }
        self.round.end.is_none() && self.round.wait.is_none()
    }
}
