//! Compares a node that is back in service with what worked on it when it passed its health checks.

use std::collections::BTreeMap;

use pitlane_model::case::comparison::NodeDescription;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::finished_nodes::RECENT_CRASH;
use pitlane_model::rounds::supervision::WorkingNode;
use pitlane_model::time::Time;
use pitlane_model::wait::{DifferenceKind, NodeDifference, Wait};

use super::storages_back::{describe_lost_storage, is_down_on_other_nodes};
use super::{differences, find_lost_ceph_daemons, network, readings, unused_ports};
use crate::rules::placement::storages::active_storages;
use crate::view::DecisionView;

pub(crate) fn describe_working_node(
    node: &NodeName,
    mut description: NodeDescription,
    updated_at: Time,
    view: &DecisionView,
) -> Result<WorkingNode, Wait> {
    // These change only with a boot, and would be most of what is stored.
    description.capabilities.flags.clear();
    description.capabilities.revisions.clear();

    let active = view.cluster()?.nodes.get(node).into_iter().flat_map(active_storages);
    let storages = active.filter(|name| !description.capabilities.storages_down.contains(*name)).map(str::to_owned);
    let storages = storages.collect();
    let mut working = WorkingNode { updated_at, description, storages, osds: BTreeMap::new(), crash_summary: None };

    if view.has_ceph() {
        let ceph = view.ceph_status()?;
        let osds = ceph.crush_buckets_of_node(node).flat_map(|host| ceph.osds_on_host(host));
        working.osds = osds.filter(|(_, osd)| osd.up && osd.r#in).map(|(id, osd)| (*id, osd.up_from)).collect();
        working.description.ceph_daemons = readings::list_working_ceph_daemons(node, view)?;
        working.crash_summary = ceph.checks.get(RECENT_CRASH).map(|check| check.summary.clone());
    }
    Ok(working)
}

/// What the node's own answers show.
pub(crate) fn find_losses_of_node(
    node: &NodeName,
    working: &WorkingNode,
    current: &NodeDescription,
    view: &DecisionView,
) -> Result<Vec<NodeDifference>, Wait> {
    let before = &working.description;
    let unreadable =
        |name: &str| NodeDifference::new(DifferenceKind::Unreadable, name, format!("its {name} cannot be read"));
    let mut found = differences::compare_with_baseline(before, current);

    // Proxmox lists changes that a person has only staged as if they were in effect.
    if current.network().is_some_and(|network| network.staged_changes.is_some()) {
        found.retain(|difference| {
            !matches!(difference.kind, DifferenceKind::NetworkSetting | DifferenceKind::Interface)
        });
    }

    if current.capabilities.services.is_empty() {
        found.retain(|difference| !before.capabilities.services.contains_key(&difference.name));
        found.push(unreadable("services"));
    }
    if let Some(links) = &before.links {
        found.extend(network::find_lost_links(links, current));
        found.extend(current.links.is_none().then(|| unreadable("links")));
    }
    if !before.capabilities.is_root_full {
        found.extend(differences::find_full_root(current));
    }

    let cluster = view.cluster()?;
    let down = working.storages.intersection(&current.capabilities.storages_down);
    let lost = down.filter(|storage| !is_down_on_other_nodes(storage, node, cluster));
    found.extend(lost.map(|storage| describe_lost_storage(storage, node)));
    if current.capabilities.storages_hang && !before.capabilities.storages_hang {
        found.push(NodeDifference { name: NodeDifference::STORAGE_MOUNTS.to_owned(), ..unreadable("storages") });
    }

    unused_ports::drop_unused_ports(&mut found, Some(before), current);
    Ok(found)
}

/// The node's daemons that Ceph shows as down. An OSD that a person has emptied or removed is no loss.
pub(crate) fn find_losses_in_ceph(
    node: &NodeName,
    working: &WorkingNode,
    view: &DecisionView,
) -> Result<Vec<NodeDifference>, Wait> {
    let mut found = find_lost_ceph_daemons(node, &working.description, view)?;
    for id in working.osds.keys() {
        if view.ceph_status()?.osds.get(id).is_some_and(|osd| !osd.up) {
            found.push(NodeDifference::new(DifferenceKind::Service, format!("osd.{id}"), format!("osd.{id} is down")));
        }
    }
    Ok(found)
}
