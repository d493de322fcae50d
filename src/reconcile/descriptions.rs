//! Reads the descriptions that the health checks compare: of a node before and after its work, and of other nodes.

use std::collections::BTreeMap;

use futures::future::join_all;
use pitlane_model::ids::NodeName;
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::observed::description::{DescriptionReading, NodeLinks};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::time::{Period, Time, age_at};

use super::Ports;
use super::reader::Reader;

/// Enough to tell what all nodes have from what is special to one.
const PEERS_MAX: usize = 3;
/// For nodes that nobody has worked on. A case may wait weeks for its date.
const REREAD_AFTER: Period = Period::mins(5);
/// For nodes that are being verified, and after a failed reading.
const REREAD_SOON_AFTER: Period = Period::secs(30);

pub(super) async fn read_descriptions(
    ports: &Ports,
    read_plan: &ReadPlan,
    state: &StoredState,
    previous: &Observed,
    needed_at: Time,
) -> BTreeMap<NodeName, DescriptionReading> {
    let wanted = &read_plan.descriptions;
    let cluster = previous.pve.first.last_value();
    let mut nodes = &wanted.leaving | &wanted.returning;
    if let Some(cluster) = cluster {
        // A call to an offline node would only time out, and its last reading says nothing about its next boot.
        nodes.retain(|node| cluster.is_online(node));
        if wanted.needs_peers {
            let online = cluster.nodes.keys().filter(|node| cluster.is_online(node));
            nodes.extend(online.filter(|node| state.is_reference_node(node)).take(PEERS_MAX).cloned());
        }
    }
    let mut readings = BTreeMap::new();
    let mut reads = Vec::new();
    for node in nodes {
        let recent = previous.descriptions.get(&node).filter(|reading| {
            let is_urgent = wanted.returning.contains(&node) || !is_complete(reading);
            let age_max = if is_urgent { REREAD_SOON_AFTER } else { REREAD_AFTER };
            age_at(needed_at, reading.asked_at) < age_max.0
                && wanted.verified_at.get(&node).is_none_or(|at| reading.asked_at > *at)
        });
        if let Some(reading) = recent {
            readings.insert(node, reading.clone());
        } else {
            reads.push(read_description(ports, read_plan, node));
        }
    }
    readings.extend(join_all(reads).await);
    readings
}

fn is_complete(reading: &DescriptionReading) -> bool {
    reading.capabilities.last_value().is_some_and(|capabilities| capabilities.network.is_some())
        && matches!(reading.links, Seen::Known { .. } | Seen::Unknown { why: PortError::NotConfigured(_) })
}

pub(super) async fn read_description(
    ports: &Ports,
    read_plan: &ReadPlan,
    node: NodeName,
) -> (NodeName, DescriptionReading) {
    let asked_at = ports.clock.now();
    let (capabilities, links) = tokio::join!(
        ports.reader().read("Proxmox", ports.pve.read_node_capabilities(&node, &read_plan.avoided_members)),
        read_node_links(ports, ports.reader(), &node),
    );
    (node, DescriptionReading { asked_at, capabilities, links })
}

pub(super) async fn read_node_links(ports: &Ports, reader: Reader<'_>, node: &NodeName) -> Seen<NodeLinks> {
    let Some(helper) = &ports.helper else {
        return PortError::NotConfigured("no root helper is configured".to_owned()).into();
    };
    reader.read(node.as_str(), helper.read_links(node)).await
}
