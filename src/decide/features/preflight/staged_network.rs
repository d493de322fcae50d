//! Checks for network changes that are staged on the node. Its next boot applies them, although nobody has tested them.

use pitlane_model::case::{Case, Worker};
use pitlane_model::ids::NodeName;
use pitlane_model::rules::rounds::RebootMode;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{TargetWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::view::{DecisionView, Reading};

/// Returns `None` if nothing is staged.
pub(super) fn check_staged_network(context: &CheckContext) -> Option<VerdictCheck> {
    let reason = find_staged_network_changes(context.node, context.view)?;
    let round = context.view.state.round.as_ref();
    let may_reboot_unattended = match context.case.map(Case::worker) {
        Some(Worker::Helper(_)) => round.is_none_or(|round| round.file.reboot_mode() != RebootMode::Never),
        Some(Worker::Technician) | None => false,
    };
    let mut result = CheckResult::new("changes are staged");
    if may_reboot_unattended {
        result.add_blocker(reason);
    } else {
        result.add_warning(reason);
    }
    Some(context.finish_check(CheckName::Network, &context.view.seen.pve.first, Ok(result)))
}

pub(crate) fn find_staged_network_changes(node: &NodeName, view: &DecisionView) -> Option<Wait> {
    let machine = view.node_capabilities(node, node).if_known("the health checks compare the network afterwards")?;
    machine.has_staged_network_changes().then(|| TargetWait::NetworkChangesStaged { node: node.clone() }.into())
}
