//! The work that customers are told about. A case and a round both provide it, so they share the letters and the checks
//! of the answers.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::case::Case;
use pitlane_model::case::schedule::WorkDate;
use pitlane_model::customers::{AnswerChoice, Correspondence, CustomerLetter, GuestEffects, worst_harm};
use pitlane_model::harm::GuestHarm;
use pitlane_model::ids::{CaseId, CustomerId, GuestId, NodeName};
use pitlane_model::notice::ChannelName;
use pitlane_model::rules::customers::{CustomerRules, EffectRule, EffectRules, NoAnswerRule};
use pitlane_model::time::{Time, age_at};

use crate::rules::own_guest::channels_hosted_on_node;
use crate::view::{DecisionView, Reading};

pub(crate) struct AnnouncedWork<'a> {
    /// The number under which the letters, the answers and the public maintenance are stored.
    pub number: CaseId,
    pub scope: WorkScope,
    /// The date that must be announced before the work may interrupt customers, if the work has one.
    pub planned_start: Option<Time>,
    /// The node that is out of service, or is about to be.
    pub node: Option<NodeName>,
    /// The policy's own rules for customers.
    pub policy_rules: Option<&'a EffectRules>,
    /// When an operator allowed the work to proceed without the missing answers.
    pub waived_at: Option<Time>,
    /// Guests without a known owner, for which an operator has allowed the work.
    pub waived_guests: BTreeSet<GuestId>,
}

pub(crate) enum WorkScope {
    Case {
        date: Option<WorkDate>,
    },
    Round {
        /// The guests of the nodes that are not done; `None` while the round has no approved plan.
        remaining_guests: Option<GuestEffects>,
    },
}

impl<'a> AnnouncedWork<'a> {
    pub(crate) fn of_case(case: &Case, view: &DecisionView<'a>) -> Self {
        Self {
            number: case.id,
            scope: WorkScope::Case { date: case.schedule.date },
            planned_start: case.schedule.pending_date().map(|date| date.begins),
            node: Some(case.node.clone()),
            policy_rules: view
                .case_policy(case)
                .if_known("a case without its policy does not begin")
                .and_then(|policy| policy.customers.as_ref()),
            waived_at: case.schedule.waived_at,
            waived_guests: case.schedule.waived_guests.clone(),
        }
    }

    pub(crate) fn rule_for_harm(&self, harm: GuestHarm, rules: &CustomerRules) -> EffectRule {
        rules.rule_for(harm, self.policy_rules)
    }

    /// The time until the date; zero if it has come or there is none.
    pub(crate) fn time_until_start(&self, now: Time) -> Duration {
        self.planned_start.map_or(Duration::ZERO, |start| age_at(start, now))
    }

    /// The letters and answers about the work's current date. A case's date may have been moved in this turn, before
    /// the letters that say so are written. A round that is moved opens no case in that turn.
    pub(crate) fn current_correspondences(
        &self,
        view: &DecisionView<'a>,
    ) -> BTreeMap<&'a CustomerId, Correspondence<'a>> {
        let mut all = Correspondence::group_by_customer(self.number, &view.state.letters, &view.state.answers);
        if let WorkScope::Case { date } = self.scope {
            all.retain(|_, correspondence| Some(correspondence.announced_date()) == date);
        }
        all
    }

    /// Those of the guests without a known owner that hold the work up.
    pub(crate) fn unowned_guests_holding_work(&self, unowned: &[GuestId], rules: &CustomerRules) -> Vec<GuestId> {
        let holds_work = |id: &GuestId| match rules.unowned {
            NoAnswerRule::GoOn => false,
            NoAnswerRule::Ask => !self.waived_guests.contains(id),
            NoAnswerRule::Wait => true,
        };
        unowned.iter().copied().filter(holds_work).collect()
    }

    /// Whether the rest of a round does not concern the guests for whose sake this letter was written.
    pub(crate) fn is_over_for_recipient_of(&self, letter: &CustomerLetter) -> bool {
        let WorkScope::Round { remaining_guests: Some(remaining) } = &self.scope else { return false };
        let is_told_of_all_work = worst_harm(&letter.guests) == GuestHarm::Nothing;
        let mut still_to_come = letter.guests.keys().filter_map(|id| remaining.get(id));
        !still_to_come.any(|guest| is_told_of_all_work || guest.harm > GuestHarm::Nothing)
    }

    /// The channels that the work interrupts; `None` if that is unknown.
    pub(crate) fn interrupted_channels(&self, view: &DecisionView) -> Option<BTreeSet<ChannelName>> {
        let Some(node) = &self.node else { return Some(BTreeSet::new()) };
        Some(channels_hosted_on_node(node, view).if_known("the letter is still sent")?.into_iter().cloned().collect())
    }

    /// Why the operator should call customers, each as the topic for a notice's id and as its title.
    /// `is_held_by_silence` says that the work is known to wait for an answer.
    pub(crate) fn reasons_to_call_customers(
        &self,
        is_held_by_silence: bool,
        view: &DecisionView<'a>,
    ) -> Vec<(String, &'static str)> {
        let correspondences = self.current_correspondences(view);
        let mut all = Vec::new();
        for (choice, title) in [
            (AnswerChoice::Later, "a customer asks for another time"),
            (AnswerChoice::Call, "a customer asks for a call"),
        ] {
            // An answer with `by` was recorded by an operator, who has talked to the customer already.
            let answers = correspondences
                .values()
                .filter_map(Correspondence::current_answer)
                .filter(|answer| answer.choice == choice && answer.by.is_none());
            // At most one notice per hour, however often a customer answers.
            all.extend(answers.map(|answer| (format!("{}-{}", choice.name(), answer.at.as_second() / 3600), title)));
        }

        let is_silent = |correspondence: &Correspondence| {
            correspondence.needs_a_call() && correspondence.current_answer().is_none() && self.waived_at.is_none()
        };
        let is_near = |rules: &CustomerRules| self.time_until_start(view.now) <= rules.call_before.0;
        if (is_held_by_silence || correspondences.values().any(is_silent))
            && view.rules.customers.as_ref().is_some_and(is_near)
        {
            all.push(("calls".to_owned(), "answers of customers are missing"));
        }
        all
    }
}
