//! The next step of a rolling update.

use crate::assessment::NextStep;
use crate::case::Case;
use crate::ids::NodeName;
use crate::rounds::Round;
use crate::turn_snapshot::TurnSnapshot;

impl TurnSnapshot {
    pub fn next_step_of_round(&self, round: &Round) -> NextStep {
        let is_offered = round.plan.pending_offer().is_some();
        if round.status.has_ended() || round.status.is_stopping() {
            NextStep::Other
        } else if round.stuck_case(&self.state.cases).is_some_and(Case::needs_date)
            || (is_offered && !round.has_begun() && round.nodes_needing_date().next().is_some())
        {
            NextStep::SetDate
        } else if is_offered {
            NextStep::Approve
        } else if round.is_upcoming() && self.count_awaited_answers(round) > 0 {
            NextStep::AwaitAnswers
        } else {
            NextStep::Other
        }
    }

    /// The customers without whose answer the rolling update does not begin.
    pub fn count_awaited_answers(&self, round: &Round) -> usize {
        let outlook = round.announcement_number().and_then(|number| self.display.outlooks.get(&number));
        outlook.map_or(0, |outlook| outlook.awaited.len())
    }
}

impl Round {
    /// The remaining nodes before which the rolling update stops, because their customers have no date.
    pub fn nodes_needing_date(&self) -> impl Iterator<Item = &NodeName> {
        self.remaining_nodes().filter(|node| self.needs_own_date(node)).map(|node| &node.node)
    }
}
