//! A node is switched off only in the boot that the stop has seen, and while it runs no guest but pitlane's. Only the end
//! of a deadline overrides the guests: the node's own shutdown is better for them than the loss of power.

use pitlane_model::cluster_stop::StopAction;
use pitlane_model::wait::{ApprovalWait, StopWait, Wait};

use super::RuleScope;
use super::intent::{ActionDetail, ActionKind, Intent};
use crate::rules::cluster_stop::{has_rebooted, running_guests_except_own};
use crate::view::DecisionView;

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        NodeOff => RuleScope::Checked(ensure_node_is_idle),
        NodeJob | Power => RuleScope::Exempt("its case or its order says which guests may be on the node"),
        Evacuate | HaEvacuate | Shutdown | MoveBack | Restart | Return | HaReturn | UndoStop | Recover | PutBack
        | Failback | RestoreTest | DisarmHa | ClusterShutdown | ForceStop | Hold | Chore | Release | CallOff => {
            RuleScope::Unrelated
        }
    }
}

fn ensure_node_is_idle(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    let ActionDetail::ClusterStop(stop, StopAction::NodeOff { node }) = intent.detail else {
        // Not reached: every `NodeOff` action has this detail.
        return Err(ApprovalWait::NotApproved.into());
    };
    if has_rebooted(node, stop, view)? {
        return Err(StopWait::NodeRebooted { node: node.clone() }.into());
    }

    let guests = running_guests_except_own(view.node_activity(node)?, stop);
    let is_late = stop.deadline.is_some_and(|deadline| view.now >= deadline.nodes_told_by);
    if guests.is_empty() || is_late { Ok(()) } else { Err(StopWait::GuestsShuttingDown { guests }.into()) }
}
