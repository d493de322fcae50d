//! The unfinished rounds of a cluster during one turn: at most one that runs, and those that wait for their date.

use pitlane_model::message::{Message, message};
use pitlane_model::rounds::Round;
use pitlane_model::state::TurnDecision;
use pitlane_model::text::words::format_list;

use super::advance_round;
use super::dates::{advance_upcoming_round, end_if_stopped_or_missed, withdraw_approval_if_due_while_observing};
use super::precedent::update_precedent_outlook;
use super::preparation::abandon_pass;
use super::round_turn::RoundContext;
use super::schedules::ScheduleTracker;
use crate::features::case_context::CaseContext;
use crate::gate::ClearedActions;
use crate::view::{DecisionView, pause_wait};

pub(crate) struct RoundSet<'a> {
    pub running: Option<RoundContext<'a>>,
    /// Earliest date first.
    pub upcoming: Vec<RoundContext<'a>>,
    pub schedules: ScheduleTracker,
}

impl<'a> RoundSet<'a> {
    pub(crate) fn from_view(view: &'a DecisionView<'a>) -> Self {
        let new_context = |round: &Round| RoundContext::new(view, round.clone());
        Self {
            running: view.state.round.as_ref().map(new_context),
            upcoming: view.state.upcoming_rounds.iter().map(new_context).collect(),
            schedules: ScheduleTracker::from_view(view),
        }
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &RoundContext<'a>> {
        self.running.iter().chain(&self.upcoming)
    }

    pub(crate) fn all_mut(&mut self) -> impl Iterator<Item = &mut RoundContext<'a>> {
        self.running.iter_mut().chain(&mut self.upcoming)
    }

    /// Finds an unfinished round by its name or key.
    ///
    /// # Errors
    /// There is none; the message names those that there are.
    pub(crate) fn find_by_name(&mut self, name: &str) -> Result<&mut RoundContext<'a>, Message> {
        let explanation = self.explain_missing_round(name);
        self.all_mut().find(|context| context.round.has_name_or_key(name)).ok_or(explanation)
    }

    fn explain_missing_round(&self, name: &str) -> Message {
        let describe = |context: &RoundContext| {
            let state = if context.round.is_upcoming() { "waits for its date" } else { "is running" };
            message!("{} {state}", context.round_name())
        };
        let others: Vec<_> = self.all().map(describe).collect();
        let listed = if others.is_empty() { Message::new() } else { message!(" ({})", format_list(&others)) };
        match self.schedules.find_schedule_of_round_name(name) {
            Some(schedule) => message!(
                "schedule {schedule} has no unfinished rolling update {name}{listed}; to skip a later date, close that \
                 day in the schedule's calendar, or stop its rolling update once it is planned; [pitlane update \
                 schedules] shows when that is"
            ),
            None if others.is_empty() => {
                message!("no rolling update is running; [pitlane update start FILE] begins one")
            }
            None => message!("there is no unfinished rolling update {name}; {}", format_list(&others)),
        }
    }

    /// Lets the running round open its next case or hold back its open one, and prepares the upcoming rounds. Call it
    /// before the cases are decided.
    pub(crate) fn advance_rounds(&mut self, cases: &mut Vec<CaseContext<'a>>, next_case_id: &mut u64) {
        self.all_mut().for_each(withdraw_approval_if_due_while_observing);
        if let Some(running) = &mut self.running {
            advance_round(running, cases, next_case_id);
        }
        // The store must never hold two running rounds, so a round that ends in this turn still counts.
        let mut running = self.running.as_ref().map(RoundContext::round_name);
        for context in &mut self.upcoming {
            let result = advance_upcoming_round(context, running.as_deref());
            context.set_wait(result.err());
            if context.round.date.is_some_and(|date| date.is_reached) {
                running = Some(context.round_name());
            }
        }
        self.all_mut().for_each(update_precedent_outlook);
    }

    /// Advances no round, because pitlane is paused. A date can be missed meanwhile.
    pub(crate) fn hold_rounds_while_paused(&mut self, paused_by: &str) {
        for context in self.all_mut() {
            withdraw_approval_if_due_while_observing(context);
            abandon_pass(&mut context.round);
            context.set_wait(Some(pause_wait(paused_by, context.view.seen)));
        }
        for context in &mut self.upcoming {
            end_if_stopped_or_missed(context);
        }
    }

    /// Adds the rounds' changes to the decision. Returns `true` if the next turn should come soon.
    pub(crate) fn finish_turn_and_report_if_busy(
        self,
        actions: &mut ClearedActions,
        decision: &mut TurnDecision,
    ) -> bool {
        let all = self.running.into_iter().chain(self.upcoming);
        all.fold(false, |is_busy, context| context.finish_turn_and_report_if_busy(actions, decision) | is_busy)
    }
}
