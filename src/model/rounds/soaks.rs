//! How long a node's health checks must pass before it gets its guests, and before the next node is updated.

use std::time::Duration;

use super::{Round, RoundNode, RoundNodePlan, RoundNodeState};
use crate::time::Period;

/// What a boot breaks shows at once, and most other faults need load. So once a node of the same kind has proved the
/// update, waiting longer without guests teaches little.
pub const SOAK_OF_LATER_NODE: Period = Period::mins(2);

impl Round {
    /// The part of the node's soak that it spends without its guests.
    pub fn soak_before_return(&self, node: &RoundNode) -> Period {
        let earlier: Vec<&RoundNode> = self.nodes_updated_before(node).collect();
        let has_precedent = |plan: &RoundNodePlan| {
            earlier.iter().filter_map(|earlier| earlier.plan.as_ref()).any(|earlier| earlier.tries_update_for(plan))
        };
        let is_proved = earlier.len() >= self.file.first.nodes && node.plan.as_ref().is_some_and(has_precedent);
        if self.file.soak.is_none() && is_proved { SOAK_OF_LATER_NODE } else { self.file.full_soak() }
    }

    /// The rest of the node's soak. Its guests return and the next node is drained meanwhile.
    pub fn soak_with_guests(&self, node: &RoundNode) -> Duration {
        self.file.full_soak().0.saturating_sub(self.soak_before_return(node).0)
    }

    pub(super) fn nodes_updated_before<'r>(&'r self, node: &'r RoundNode) -> impl Iterator<Item = &'r RoundNode> {
        self.nodes.iter().take_while(|earlier| earlier.node != node.node).filter(|earlier| match earlier.state {
            RoundNodeState::Done { .. } => true,
            RoundNodeState::Waiting => earlier.plan.as_ref().is_none_or(|plan| !plan.idle),
            RoundNodeState::Skipped { .. } => false,
        })
    }
}

impl RoundNodePlan {
    /// Whether this node's update shows what the update does to the other node.
    fn tries_update_for(&self, other: &Self) -> bool {
        self.hardware.is_some() && self.hardware == other.hardware && (self.reboot.is_some() || other.reboot.is_none())
    }
}
