//! Chooses between Proxmox's API and the helper for switching a node's HA maintenance.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::maintenance_api::{MaintenanceCallObstacle, MaintenanceCallSupport};
use pitlane_model::on_off::OnOff;
use pitlane_model::rules::HelperSetup;
use pitlane_model::seen::{Seen, UnseenReason};
use pitlane_model::step::StepAction;
use pitlane_model::wait::{AccessWait, MaintenanceWait, ReadingSource, Wait};

use crate::view::{DecisionView, LastReading};

/// The step that switches the node's HA maintenance.
///
/// # Errors
/// The operator relies on the API alone, and it cannot switch this node.
pub(crate) fn maintenance_step(view: &DecisionView, node: &NodeName, to: OnOff) -> Result<StepAction, Wait> {
    let via_api = match (view.rules.maintenance_api, view.rules.helper) {
        (false, _) => false,
        (true, HelperSetup::Absent) => check_api_can_switch(view, node, to).map(|()| true)?,
        // The API knows nothing of the helper's limit. Where that might be reached, the helper decides.
        (true, HelperSetup::Installed) => {
            check_api_can_switch(view, node, to).is_ok() && (to == OnOff::Off || is_within_helper_limit(view, node))
        }
    };
    Ok(StepAction::Maintenance { node: node.clone(), to, via_api })
}

/// Checks that the node is online and has answered that it takes the call.
pub(crate) fn check_api_can_switch(view: &DecisionView, node: &NodeName, to: OnOff) -> Result<(), Wait> {
    let unavailable =
        |obstacle| Err(Wait::Maintenance(MaintenanceWait::NoMaintenanceCall { node: node.clone(), to, obstacle }));
    let unseen = |why| Err(Wait::Access(AccessWait::CannotSee { source: ReadingSource::Ha, why }));
    if !view.cluster()?.is_online(node) {
        return unavailable(MaintenanceCallObstacle::Offline);
    }
    match view.seen.pve.maintenance.calls.get(node) {
        Some(Seen::Known { value: MaintenanceCallSupport::Offered, .. }) => Ok(()),
        Some(Seen::Known { value: MaintenanceCallSupport::Unavailable(obstacle), .. }) => unavailable(*obstacle),
        Some(Seen::Unknown { why }) => unseen(UnseenReason::Unknown(why.clone())),
        Some(Seen::NotAsked) | None => unseen(UnseenReason::NotAsked),
    }
}

fn is_within_helper_limit(view: &DecisionView, node: &NodeName) -> bool {
    // If unknown, the limit counts as reached.
    let Ok(helper) = view.helper_status() else { return false };
    // If unknown, the limit counts as reached.
    let Ok(mut others) = other_nodes_in_maintenance(view, node) else { return false };
    let Some(requests) = view.seen.pve.maintenance.requests.last_known("the limit counts as reached") else {
        return false;
    };
    others.extend(requests.queued.union(&requests.requested).filter(|other| *other != node).cloned());
    others.len() < helper.nodes_max.max(1) as usize
}

/// The other nodes that are in HA maintenance or about to be. The helper counts them all, including those that a person
/// requested.
pub(crate) fn other_nodes_in_maintenance(view: &DecisionView, node: &NodeName) -> Result<BTreeSet<NodeName>, Wait> {
    let members = &view.cluster()?.nodes;
    let requested = view.ha_status()?.nodes.iter();
    let requested = requested.filter(|(name, node)| node.maintenance_requested && members.contains_key(*name));
    let owed = view.state.cases.iter().filter(|case| case.owed.maintenance.is_some());
    let all = requested.map(|(name, _)| name).chain(owed.map(|case| &case.node));
    Ok(all.filter(|name| *name != node).cloned().collect())
}

/// Whether HA's manager has yet to read a request to begin or end the node's maintenance.
pub(crate) fn is_request_queued(view: &DecisionView, node: &NodeName) -> bool {
    view.seen
        .pve
        .maintenance
        .requests
        .last_known("not every Proxmox shows its queue, so callers also allow a step time to act")
        .is_some_and(|requests| requests.queued.contains(node))
}

/// Checks that nobody's request is on its way before pitlane makes its own. A person's request for this node would
/// otherwise be taken for pitlane's and ended later, and one for another node would escape the budget.
pub(crate) fn check_no_request_is_under_way(view: &DecisionView, node: &NodeName) -> Result<(), Wait> {
    let reading = &view.seen.pve.maintenance.requests;
    if matches!(reading, Seen::NotAsked) {
        return Ok(());
    }
    let requests = view.fresh_value_or_wait(ReadingSource::Ha, reading)?;
    // The manager may have taken the request from the queue after its status was read.
    let was_just_taken = requests.requested.contains(node) && !view.ha_status()?.is_in_maintenance(node);
    if requests.queued.is_empty() && !was_just_taken { Ok(()) } else { Err(MaintenanceWait::MaintenancePending.into()) }
}
