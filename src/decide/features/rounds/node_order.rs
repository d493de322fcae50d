//! The order of a round's nodes. The first nodes try the update for the others, so they should run every kind of guest.

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{ClusterSnapshot, GuestKind, PowerState};
use pitlane_model::rounds::{Round, RoundNode, RoundNodeState};
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::text::words::format_list;
use pitlane_model::wait::Wait;

use super::ceph_order::{ceph_rank_of_node, changes_ceph_version, position_in_order};
use super::software_checks::has_work_on_node;
use crate::view::DecisionView;

/// A node that has work to do, with the guests that run on it.
pub(super) struct NodeToUpdate {
    name: NodeName,
    /// Only nodes of the same group may change places.
    group: usize,
    vms: usize,
    containers: usize,
}

/// Orders the nodes: those that the file names, then by Ceph's order. Within that, the emptiest come first, then
/// nodes with planned maintenance, pitlane's own node, and nodes whose guests cannot leave yet.
///
/// Returns the nodes that have work to do, as they stood before the first ones were chosen.
pub(super) fn sort_nodes(round: &mut Round, view: &DecisionView) -> Result<Vec<NodeToUpdate>, Wait> {
    for entry in round.nodes.iter_mut().filter(|entry| entry.state == RoundNodeState::Waiting) {
        let changes_ceph = changes_ceph_version(&round.file, view.node_software(&entry.node)?, view);
        if let Some(plan) = entry.plan.as_mut().filter(|_| changes_ceph) {
            plan.ceph_rank = ceph_rank_of_node(&entry.node, view)?;
        }
    }

    let start = round.earliest_start(view.now);
    let has_planned_work =
        |node: &NodeName| view.state.cases.iter().any(|case| &case.node == node && case.planned_end(start).is_some());
    let file = round.file.clone();
    let rank = |entry: &RoundNode| {
        let runs_pitlane = entry.plan.as_ref().map(|plan| plan.runs_pitlane);
        let goes_last = entry.plan.as_ref().is_some_and(|plan| plan.goes_last);
        (position_in_order(&file, entry), entry.ceph_rank(), goes_last, runs_pitlane, has_planned_work(&entry.node))
    };
    round.nodes.sort_by_key(|entry| (rank(entry), entry.plan.as_ref().map(|plan| plan.guests)));

    let cluster = view.cluster()?;
    let mut nodes = Vec::new();
    for entry in round.remaining_nodes() {
        if has_work_on_node(&file, view.node_software(&entry.node)?, &entry.result, view) {
            nodes.push(NodeToUpdate {
                name: entry.node.clone(),
                group: round.nodes.partition_point(|other| rank(other) < rank(entry)),
                vms: count_running_guests(GuestKind::Qemu, &entry.node, cluster),
                containers: count_running_guests(GuestKind::Lxc, &entry.node, cluster),
            });
        }
    }

    if !round.has_begun() {
        rearrange_nodes(round, &put_first_nodes_in_front(&file, &nodes));
    }
    Ok(nodes)
}

fn count_running_guests(kind: GuestKind, node: &NodeName, cluster: &ClusterSnapshot) -> usize {
    cluster.guests_on(node).filter(|(_, guest)| guest.kind == kind && guest.power == PowerState::Running).count()
}

/// Each first node is the emptiest of those that add most to what the ones before it try. A VM counts for more than a
/// container. If containers are left on updated nodes, only those of the very first node restart twice, so it has the
/// fewest.
fn put_first_nodes_in_front<'n>(file: &RoundFile, nodes: &'n [NodeToUpdate]) -> Vec<&'n NodeToUpdate> {
    let mut order: Vec<&NodeToUpdate> = nodes.iter().collect();
    let first_count = count_first_nodes(file, order.len());

    if file.leave_containers {
        move_best_to_front(&mut order, |node| (first_count > 0 && node.vms == 0, node.containers));
    }
    for position in usize::from(file.leave_containers)..first_count {
        let (before, rest) = order.split_at_mut(position);
        let needs_vm = before.iter().all(|node| node.vms == 0);
        let needs_container = before.iter().all(|node| node.containers == 0);
        move_best_to_front(rest, |node| (needs_vm && node.vms == 0, needs_container && node.containers == 0));
    }
    order
}

/// Zero if no node waits for the first ones.
fn count_first_nodes(file: &RoundFile, node_count: usize) -> usize {
    if file.first.soak.0.is_zero() || file.first.nodes >= node_count { 0 } else { file.first.nodes }
}

/// The best node is the earliest with the least `drawback` in the first node's group.
fn move_best_to_front<K: Ord>(nodes: &mut [&NodeToUpdate], drawback: impl Fn(&NodeToUpdate) -> K) {
    let best = (0..nodes.len()).min_by_key(|index| (nodes[*index].group, drawback(nodes[*index])));
    if let Some(best) = best {
        nodes[..=best].rotate_right(1);
    }
}

/// The nodes that `order` does not name keep their places.
fn rearrange_nodes(round: &mut Round, order: &[&NodeToUpdate]) {
    let named: BTreeSet<&NodeName> = order.iter().map(|node| &node.name).collect();
    let entries = round.nodes.clone();
    let places = round.nodes.iter_mut().filter(|entry| named.contains(&entry.node));
    let ordered = order.iter().filter_map(|node| entries.iter().find(|entry| entry.node == node.name));
    for (place, entry) in places.zip(ordered) {
        place.clone_from(entry);
    }
}

/// Names the kinds of guest that run on later nodes, and on none of the first.
pub(super) fn describe_untried_guests(file: &RoundFile, nodes: &[NodeToUpdate]) -> Option<String> {
    let order = put_first_nodes_in_front(file, nodes);
    let (first, later) = order.split_at(count_first_nodes(file, order.len()));
    let is_untried = |count: fn(&NodeToUpdate) -> usize| {
        first.iter().all(|node| count(node) == 0) && later.iter().any(|node| count(node) > 0)
    };

    let untried = match (is_untried(|node| node.vms), is_untried(|node| node.containers)) {
        _ if first.is_empty() => return None,
        (true, true) => "guest",
        (true, false) => "VM",
        (false, true) => "container",
        (false, false) => return None,
    };
    let names = format_list(first.iter().map(|node| &node.name));
    let wait = file.first.soak;
    Some(format!("no {untried} runs on {names}, so {untried}s are not tried in the first soak of {wait}"))
}

/// The containers for which a suitable node is updated before their own, in the order that `leave_containers` gives.
pub(super) fn list_containers_to_leave(round: &Round, nodes: &[NodeToUpdate]) -> BTreeSet<GuestId> {
    let file = RoundFile { leave_containers: true, ..round.file.clone() };
    let done = round.nodes.iter().filter(|entry| entry.done_at().is_some());
    let mut updated: BTreeSet<NodeName> = done.map(|entry| entry.node.clone()).collect();

    let mut containers = BTreeSet::new();
    for node in put_first_nodes_in_front(&file, nodes) {
        let plan = round.nodes.iter().find(|entry| entry.node == node.name).and_then(|entry| entry.plan.as_ref());
        if let Some(plan) = plan.filter(|_| !updated.is_empty()) {
            let has_place = |id: &GuestId| plan.limited_containers.get(id).is_none_or(|fit| !fit.is_disjoint(&updated));
            containers.extend(plan.downtime.list_restarted_containers().filter(has_place));
        }
        updated.insert(node.name.clone());
    }
    containers
}
