//! A node is switched off only in the boot that the stop has seen, and while it runs no guest but those that go down with
//! it. Only a deadline overrides the guests, if they are left to the node or the time is up: the node's own shutdown is
//! better for them than the loss of power.

use pitlane_model::cluster_stop::StopAction;
use pitlane_model::wait::{ApprovalWait, StopWait, Wait};

use super::RuleScope;
use super::intent::{ActionDetail, ActionKind, Intent};
use crate::rules::cluster_stop::{guests_to_shut_down, has_rebooted, may_go_off_with_guests};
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
    let may_run_guests = may_go_off_with_guests(node, stop, view);

    // Such a node needs no reading. The stop ends at its deadline, so no later boot gets the order.
    if may_run_guests && view.node_activity(node).is_err() {
        return Ok(());
    }
    if has_rebooted(node, stop, view)? {
        return Err(StopWait::NodeRebooted { node: node.clone() }.into());
    }

    let guests = guests_to_shut_down(view.node_activity(node)?, stop);
    if guests.is_empty() || may_run_guests { Ok(()) } else { Err(StopWait::GuestsShuttingDown { guests }.into()) }
}
