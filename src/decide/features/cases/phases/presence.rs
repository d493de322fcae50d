//! Checks whether the case's node is back, has left the cluster, or has died with guests on it.

use pitlane_model::case::{DoneClaim, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::journal::CaseEvent;
use pitlane_model::rules::rounds::default_reboot_timeout;
use pitlane_model::time::time_after;
use pitlane_model::wait::{ClusterWait, Wait};

use crate::features::case_context::CaseContext;
use crate::view::DecisionView;

/// Checks that the node is online, because the case cannot continue without it.
pub(super) fn check_node_back(context: &CaseContext) -> Result<(), Wait> {
    if context.view.cluster()?.is_online(&context.case.node) {
        return Ok(());
    }
    check_still_member(context)?;
    Err(ClusterWait::NodeNotBack.into())
}

/// Like [`check_node_back`], after the work was reported as done. People say so when they have pressed the power button,
/// so nobody is called while the node may be booting.
pub(super) fn check_node_back_after_work(context: &CaseContext, claim: &DoneClaim) -> Result<(), Wait> {
    let Err(wait) = check_node_back(context) else { return Ok(()) };

    // Whoever cancels may not know that the node is off. A rolling update has waited for the boot already.
    let is_boot_expected = context.case.pending_cancellation().is_none() && !context.case.belongs_to_round();
    let until = time_after(claim.at, default_reboot_timeout().0);
    if wait == ClusterWait::NodeNotBack.into() && is_boot_expected && context.view.now < until {
        return Err(ClusterWait::NodeBooting { until }.into());
    }
    Err(wait)
}

/// Checks that the case's node is still a member of the cluster.
pub(crate) fn check_still_member(context: &CaseContext) -> Result<(), Wait> {
    check_is_member(&context.case.node, context.view)
}

pub(super) fn check_is_member(node: &NodeName, view: &DecisionView) -> Result<(), Wait> {
    if view.cluster()?.nodes.contains_key(node) {
        return Ok(());
    }
    Err(ClusterWait::NoMemberAnyMore { node: node.clone() }.into())
}

/// Returns the `Stranded` phase if the queried members agree that the node is offline with guests on it. Nothing can be
/// migrated then.
pub(super) fn detect_node_death(context: &mut CaseContext) -> Result<Option<Phase>, Wait> {
    let node = context.case.node.clone();
    let cluster = context.view.cluster()?;
    let second = context.view.second_member_snapshot(&node)?;
    if cluster.is_online(&node) || second.is_some_and(|member| member.is_online(&node)) {
        return Ok(None);
    }
    context.view.ensure_guests_visible()?;
    let stranded_guests = crate::rules::emptiness::stranded_guests(cluster, &context.case);
    if stranded_guests.is_empty() {
        return Ok(None);
    }
    context.record_event(CaseEvent::NodeDied { node, aboard: stranded_guests.len() });
    let cancelled = match &context.case.phase {
        Phase::HandedOver { cancelled, .. } => cancelled.clone(),
        _ => None,
    };
    Ok(Some(Phase::Stranded { since: context.view.now, cancelled }))
}
