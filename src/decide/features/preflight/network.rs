//! Checks whether guests need the node as the exit of their SDN zone, and whether it has staged network changes. Its next
//! boot applies those, although nobody has tested them.

use pitlane_model::case::{Case, Worker};
use pitlane_model::ids::NodeName;
use pitlane_model::rules::rounds::RebootMode;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{ExitNodeWait, TargetWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::cluster_needs::find_lost_exits;
use crate::view::{DecisionView, Reading};

/// Returns `None` if there is nothing to report.
pub(super) fn check_network(context: &CheckContext) -> Option<VerdictCheck> {
    let staged = find_staged_network_changes(context.node, context.view);
    let lost_exits = find_lost_exits(context.node, context.view).if_known("the check of processors needs the same");
    let lost_exits = lost_exits.unwrap_or_default();
    if staged.is_none() && lost_exits.is_empty() {
        return None;
    }

    let mut result = CheckResult::new(if staged.is_some() { "changes are staged" } else { "it is an exit node" });
    match staged {
        Some(reason) if may_reboot_unattended(context) => result.add_blocker(reason),
        Some(reason) => result.add_warning(reason),
        None => {}
    }

    for reason in lost_exits {
        match &reason {
            ExitNodeWait::LastExitNode { guests, .. } if !guests.is_empty() => result.add_blocker(reason),
            ExitNodeWait::LastExitNode { .. } | ExitNodeWait::PrimaryExitNode { .. } => result.add_warning(reason),
        }
    }
    Some(context.finish_check(CheckName::Network, &context.view.seen.pve.first, Ok(result)))
}

fn may_reboot_unattended(context: &CheckContext) -> bool {
    let round = context.view.state.round.as_ref();
    match context.case.map(Case::worker) {
        Some(Worker::Helper(_)) => round.is_none_or(|round| round.file.reboot_mode() != RebootMode::Never),
        Some(Worker::Technician) | None => false,
    }
}

pub(crate) fn find_staged_network_changes(node: &NodeName, view: &DecisionView) -> Option<Wait> {
    let machine = view.node_capabilities(node, node).if_known("the health checks compare the network afterwards")?;
    machine.has_staged_network_changes().then(|| TargetWait::NetworkChangesStaged { node: node.clone() }.into())
}
