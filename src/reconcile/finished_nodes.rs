//! Reads the nodes that a rolling update has finished, when their checks are due.

use futures::future::join_all;
use pitlane_model::ids::NodeName;
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::observed::finished_nodes::{CephCrash, FinishedNodeReading, FinishedNodeReadings, RECENT_CRASH};
use pitlane_model::seen::Seen;

use super::Ports;
use super::descriptions::read_description;
use super::rounds::SSH_CALLS_MAX;

/// Reads the longest overdue nodes. The others are left for later turns.
pub(super) async fn read_due_nodes(ports: &Ports, read_plan: &ReadPlan, previous: &Observed) -> FinishedNodeReadings {
    let now = ports.clock.now();
    let mut due: Vec<_> = read_plan.finished_nodes.iter().filter(|(_, due)| **due <= now).collect();
    if due.is_empty() {
        return FinishedNodeReadings::default();
    }

    due.sort_by_key(|(_, due)| **due);
    let reads = due.into_iter().take(SSH_CALLS_MAX).map(|(node, _)| read_node(ports, read_plan, node));
    let (nodes, crashes) = tokio::join!(join_all(reads), read_crashes(ports, read_plan, previous));
    FinishedNodeReadings { nodes: nodes.into_iter().collect(), crashes }
}

async fn read_node(ports: &Ports, read_plan: &ReadPlan, node: &NodeName) -> (NodeName, FinishedNodeReading) {
    let ((node, description), workload) = tokio::join!(
        read_description(ports, read_plan, node.clone()),
        ports.reader().read(node.as_str(), ports.pve.read_node_workload(node, &read_plan.avoided_members)),
    );
    (node, FinishedNodeReading { description, workload })
}

async fn read_crashes(ports: &Ports, read_plan: &ReadPlan, previous: &Observed) -> Seen<Vec<CephCrash>> {
    let has_crashes = previous.ceph.last_value().is_some_and(|ceph| ceph.checks.contains_key(RECENT_CRASH));
    match &ports.ceph {
        Some(ceph) if has_crashes => ports.reader().read("Ceph", ceph.read_crashes(&read_plan.avoided_members)).await,
        _ => Seen::NotAsked,
    }
}
