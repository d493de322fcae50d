//! What forbids installing packages on a node that keeps its guests. Nothing leaves, so guests, capacity and the limits
//! on drains are not checked. But the cluster must be whole and healthy: it has to take the guests if the node suffers.

use pitlane_model::case::Case;
use pitlane_model::observed::HaNodeState;
use pitlane_model::seen::UnseenReason;
use pitlane_model::verdict::{CheckName, Verdict};
use pitlane_model::wait::{AccessWait, AlarmWait, ClusterWait, MaintenanceWait, ReadingSource, Wait};

use super::budgets::blocking_budgets;
use super::ceph_flags::check_ceph_flags;
use super::ceph_health::{check_ceph_health, evaluate_ceph_health_with_all_nodes};
use super::context::{CheckContext, CheckResult};
use super::in_place::evaluate_foreign_maintenance;
use crate::rules::cluster_needs::is_off_on_purpose;
use crate::view::DecisionView;

/// The reasons why the case's node must not install packages now. An unknown fact is such a reason.
pub(crate) fn reasons_against_update_in_place(case: &Case, view: &DecisionView) -> Vec<Wait> {
    // No guest moves, so there is no drain plan. This error only stands in for it.
    let unplanned = Wait::Access(AccessWait::CannotSee { source: ReadingSource::Guest, why: UnseenReason::NotAsked });
    let context = CheckContext { node: &case.node, case: Some(case), view, planned: Err(unplanned) };
    let mut checks = vec![
        context.finish_check(CheckName::Quorum, &view.seen.pve.first, evaluate_whole_cluster(case, view)),
        context.finish_check(CheckName::Locks, &view.seen.pve.first, evaluate_foreign_maintenance(&context)),
        check_ceph_flags(&context),
    ];
    if view.has_ceph() {
        let health = evaluate_ceph_health_with_all_nodes(&context);
        checks.push(context.finish_check(CheckName::CephHealth, &view.seen.ceph, health));
    } else {
        checks.push(check_ceph_health(&context));
    }
    Verdict { node: case.node.clone(), at: view.now, checks, cards: Vec::new() }.blocking_reasons()
}

fn evaluate_whole_cluster(case: &Case, view: &DecisionView) -> Result<CheckResult, Wait> {
    let cluster = view.cluster()?;
    // A guest that stops can only be noticed if it is listed.
    view.ensure_guests_visible()?;
    let mut result = CheckResult::new(format!("{} has quorum", cluster.member));
    if !cluster.nodes.contains_key(&case.node) {
        result.add_blocker(ClusterWait::NotAMember { node: case.node.clone() });
    }

    let ha = view.ha_status()?;
    for (node, row) in cluster.nodes.iter().filter(|(node, _)| !is_off_on_purpose(node, cluster, view)) {
        if !row.online || ha.nodes.get(node).is_some_and(|in_ha| in_ha.state == HaNodeState::Fence) {
            result.add_blocker(ClusterWait::NodeOffline { node: node.clone() });
        } else if node != &case.node && ha.is_maintenance_requested(node) {
            result.add_blocker(MaintenanceWait::ForeignMaintenance { node: node.clone() });
        }
    }

    // Of the budgets, only the limit on nodes with alerts is about the cluster's health.
    for reason in blocking_budgets(case, view)? {
        if matches!(reason, Wait::Alarm(AlarmWait::TooManyAlarms { .. })) {
            result.add_blocker(reason);
        }
    }

    Ok(result)
}
