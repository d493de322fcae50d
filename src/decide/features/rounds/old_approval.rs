//! Halts a round that pitlane has not followed; see [`pitlane_model::attendance`]. To resume it is the new yes.

use pitlane_model::case::Phase;
use pitlane_model::rounds::{RoundHalt, RoundNode};

use super::round_set::RoundSet;
use crate::features::case_context::CaseContext;

impl RoundSet<'_> {
    /// Whether the running round could drain a node or start a job without a further yes.
    pub(crate) fn relies_on_approval(&self, cases: &[CaseContext]) -> bool {
        let Some(round) = self.running.as_ref().map(|context| &context.round) else { return false };
        let own_case = cases.iter().map(|context| &context.case).find(|case| case.belongs_to_round());

        let is_returning = |entry: &RoundNode| {
            own_case.is_some_and(|case| {
                case.node == entry.node && matches!(case.phase, Phase::Proving { .. } | Phase::GivingBack { .. })
            })
        };
        let has_work_left = !round.status.has_ended() && !round.remaining_nodes().all(is_returning);
        // Other halts let the node that has begun finish its work.
        let is_held = round.status.are_jobs_held() || (round.status.is_halted() && own_case.is_none());

        let has_yes_in_advance = round.is_approved_in_advance || round.agreed_plan.is_some();
        (round.plan.was_approved() || has_yes_in_advance) && has_work_left && !is_held
    }

    pub(crate) fn halt_for_old_approval(&mut self, cases: &[CaseContext]) {
        if self.relies_on_approval(cases)
            && let Some(context) = &mut self.running
        {
            let why = "pitlane has not followed it, and people may have undone or finished its work".to_owned();
            context.add_halt(RoundHalt { holds_jobs: true, ..RoundHalt::new(why, None, context.view.now) });
        }
    }
}
