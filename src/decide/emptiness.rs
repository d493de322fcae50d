//! Checks that no guest runs on a node. The sources are the cluster's list as two members report it, the node itself,
//! HA and the tasks. A wrong "empty" takes a customer's guest down, while a wrong "not empty" costs a minute.

use std::collections::BTreeSet;

use pitlane_model::case::Case;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{ClusterSnapshot, PowerState, PveTask};
use pitlane_model::owed::GuestLocation;
use pitlane_model::proof::EmptyObservation;
use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::wait::{AccessWait, DrainWait, GuestWait, ReadingSource, Wait};

use super::view::DecisionView;

/// Checks that the node is empty in this turn, and returns a record of that observation.
///
/// # Errors
/// A guest is on the node, a backup runs there, or that cannot be determined.
pub(crate) fn confirm_node_is_empty(node: &NodeName, view: &DecisionView) -> Result<EmptyObservation, Wait> {
    let cluster = view.cluster()?;
    view.ensure_guests_visible()?;
    let second = view.second_member_snapshot(node)?;
    let mut on_node = active_guests_on(cluster, node);
    let mut members: BTreeSet<NodeName> = [cluster.member.clone()].into();
    if let Some(second) = second {
        on_node.extend(self::active_guests_on(second, node));
        members.insert(second.member.clone());
    }
    let mut has_running_backup = false;
    if cluster.is_online(node) {
        let detail = view.node_detail(node)?;
        on_node.extend(super::recovery::test_copies_on(node, view));
        // Stopped guests that stay on the node are backed up there, and a power-off would break that off.
        has_running_backup = detail.tasks.iter().any(PveTask::is_running_backup);
        on_node.extend(detail.live.iter().filter(|(_, power)| **power != PowerState::Stopped).map(|(id, _)| *id));
        on_node.extend(
            detail
                .tasks
                .iter()
                .filter(|task| task.is_running())
                .filter_map(|task| task.guest.filter(|guest| task.is_migration_of(*guest))),
        );
    }
    let ha = view.ha_status()?;
    let by_ha = ha.services.iter().filter(|(_, s)| {
        s.target.as_ref() == Some(node) || &s.node == node && !matches!(s.state.as_str(), "stopped" | "ignored")
    });
    on_node.extend(by_ha.map(|(id, _)| *id));
    // Count returning guests too: their migrations are listed only on the nodes that they leave.
    let owed = view.state.cases.iter().flat_map(|case| &case.owed.guests);
    let coming = owed.filter(|(_, d)| &d.home == node && matches!(d.at, GuestLocation::Returning { .. }));
    on_node.extend(coming.map(|(id, _)| *id));
    if !on_node.is_empty() {
        return Err(DrainWait::GuestsStillOnNode { guests: on_node.into_iter().collect() }.into());
    }
    if has_running_backup {
        return Err(GuestWait::BackupRunning { node: node.clone() }.into());
    }
    if members.iter().all(|member| member == node) {
        let why = UnseenReason::Unknown(PortError::Unreachable(format!("only {node} itself reports that it is empty")));
        return Err(AccessWait::CannotSee { source: ReadingSource::SecondMember, why }.into());
    }
    Ok(EmptyObservation { at: view.now, members })
}

/// The guests that a member lists on the node and does not show as stopped.
pub(crate) fn active_guests_on(snapshot: &ClusterSnapshot, node: &NodeName) -> BTreeSet<GuestId> {
    snapshot
        .guests_on(node)
        .filter(|(_, guest)| guest.power != PowerState::Stopped && !guest.template)
        .map(|(id, _)| *id)
        .collect()
}

/// The guests that went down with the case's node. After an orderly shutdown of the node, Proxmox shows its guests as
/// stopped. So a guest also counts if the case recorded it as running, unless pitlane or its owner has stopped it.
pub(crate) fn stranded_guests(snapshot: &ClusterSnapshot, case: &Case) -> BTreeSet<GuestId> {
    let there = |id: &GuestId| snapshot.guests.get(id).is_some_and(|guest| guest.node == case.node);
    let ran = case.owed.guests.iter().filter(|(id, debt)| {
        let stopped_by_us = matches!(debt.at, GuestLocation::ShutDown | GuestLocation::Leaving { to: None, .. });
        debt.was == PowerState::Running && !debt.is_settled() && !stopped_by_us && there(id)
    });
    let mut all = active_guests_on(snapshot, &case.node);
    all.extend(ran.map(|(id, _)| *id));
    all
}
