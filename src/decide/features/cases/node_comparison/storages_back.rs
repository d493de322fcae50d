//! Checks that every storage that was active before the work is active after it. A driver may be missing for the new
//! kernel, or a cable may not have been reconnected, and the node could not run the guests on that storage.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{ClusterSnapshot, PowerState};
use pitlane_model::wait::{DifferenceKind, NodeDifference, Wait};

use crate::features::case_context::CaseContext;
use crate::rules::cluster_needs::storages_served_by_node_or_guests;
use crate::rules::placement::storages::{active_storages, is_node_reporting};
use crate::view::{LastReading, Reading};

/// Records the node's active storages when the drain begins. If the case starts a second drain, the storages from the
/// first are kept.
pub(crate) fn record_active_storages(context: &mut CaseContext) -> Result<(), Wait> {
    let row = context.view.cluster()?.nodes.get(&context.case.node);
    let active = row.into_iter().flat_map(active_storages).filter(|name| !node_reports_storage_down(context, name));
    let active: Vec<String> = active.map(str::to_owned).collect();
    context.case.parts.storages.extend(active);
    let served = storages_served_by_node_or_guests(&context.case.node, context.view).if_known("no storage is exempt");
    let servers = served.into_iter().flatten().filter_map(|storage| Some((storage.name.to_owned(), storage.guest?)));
    context.case.parts.comparison.storage_servers.extend(servers);
    Ok(())
}

/// The storages that were active on the node before the work and are inactive. Storages that were removed or disabled,
/// or have failed on all other nodes too, are not counted.
pub(crate) fn lost_storages<'t>(context: &'t CaseContext) -> Result<Vec<&'t String>, Wait> {
    let cluster = context.view.cluster()?;
    let node = &context.case.node;
    let Some(row) = cluster.nodes.get(node) else { return Ok(Vec::new()) };

    let mut lost = Vec::new();
    for name in &context.case.parts.storages {
        // A storage that was removed or disabled is not listed.
        let Some(storage) = row.storages.get(name) else { continue };
        let is_down = storage.inactive || node_reports_storage_down(context, name);
        if !is_down || is_server_yet_to_start(context, name, cluster) || is_down_on_other_nodes(name, node, cluster) {
            continue;
        }
        lost.push(name);
    }
    Ok(lost)
}

pub(super) fn describe_lost_storage(storage: &str, node: &NodeName) -> NodeDifference {
    NodeDifference::new(DifferenceKind::Storage, storage, format!("storage {storage} not active on {node}"))
}

/// Whether a guest serves the storage that the case starts only after the health checks.
fn is_server_yet_to_start(context: &CaseContext, storage: &str, cluster: &ClusterSnapshot) -> bool {
    let Some(server) = context.case.parts.comparison.storage_servers.get(storage) else { return false };
    let is_owed = context.case.owed.guests.get(server).is_some_and(|debt| !debt.is_settled());
    is_owed && cluster.guests.get(server).is_some_and(|guest| guest.power != PowerState::Running)
}

/// Whether other nodes share the storage, and it is inactive on all of them.
pub(super) fn is_down_on_other_nodes(storage: &str, node: &NodeName, cluster: &ClusterSnapshot) -> bool {
    let others = cluster.nodes.iter().filter(|(other, row)| *other != node && is_node_reporting(row));
    let shared: Vec<_> = others.filter_map(|(_, row)| row.storages.get(storage)).filter(|it| it.shared).collect();
    !shared.is_empty() && shared.iter().all(|it| it.inactive)
}

/// Whether the node itself reports the storage as down. The cluster's list is not used, because after a quick reboot it
/// still shows the state from before the reboot.
fn node_reports_storage_down(context: &CaseContext, storage: &str) -> bool {
    let inventory = context
        .view
        .seen
        .inventory
        .get(&context.case.node)
        .and_then(|seen| seen.proxmox.last_known("the return checks the storages again"));
    inventory.is_some_and(|inventory| inventory.storages_down.contains(storage))
}
