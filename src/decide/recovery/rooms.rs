//! The memory and storage that nodes have left for guests that come back. Processors do not count: slow is better than down.

use std::collections::BTreeMap;

use super::facts::Facts;
use crate::model::ids::NodeName;
use crate::model::recovery::{PlanLine, Way, Will};
use crate::model::words::{list, size};

#[derive(Clone)]
pub struct Rooms<'a> {
    facts: &'a Facts<'a>,
    /// Of the nodes that can take guests; below zero where one is overbooked.
    memory: BTreeMap<&'a NodeName, i128>,
    /// Bytes of planned restores, by storage and, for a node's own storage, node.
    booked: BTreeMap<(String, Option<NodeName>), u64>,
}

impl<'a> Rooms<'a> {
    pub fn new(facts: &'a Facts<'a>) -> Self {
        let (view, packing) = (facts.view, &facts.view.rules.packing);
        let held = |node: &NodeName| {
            view.state.cases.iter().any(|case| {
                &case.node == node
                    && case.holds_the_node()
                    && case.in_place.is_none()
                    && !case.owed.but_the_order()
            }) || view.ha().is_ok_and(|ha| ha.maintenance_requested(node))
        };
        let open = facts.nodes.iter().filter(|(node, row)| row.online && !held(node));
        let mut memory: BTreeMap<_, _> = open
            .filter_map(|(node, row)| {
                Some((node, i128::from(row.capacity?.memory.saturating_sub(packing.node_reserve))))
            })
            .collect();
        for will in facts.wills.values().filter(|will| will.runs) {
            memory
                .entry(&will.node)
                .and_modify(|left| *left -= i128::from(packing.cost(will.kind, will.memory)));
        }
        Self { facts, memory, booked: BTreeMap::new() }
    }

    /// The nodes that could take a guest of this one, those with the most memory first.
    pub fn beside(&self, node: &NodeName) -> Vec<&'a NodeName> {
        let mut others: Vec<_> = self
            .memory
            .iter()
            .filter(|(other, _)| **other != node)
            .map(|(other, left)| (-left, *other))
            .collect();
        others.sort();
        others.into_iter().map(|(_, other)| other).collect()
    }

    pub fn is_open(&self, node: &NodeName) -> bool {
        self.memory.contains_key(node)
    }

    /// The node has every storage under the guest, or gets it back with the guest that serves it.
    pub fn reaches_disks(&self, will: &Will, node: &NodeName) -> bool {
        will.setup.disks.iter().all(|disk| {
            self.space(node, disk.storage()).is_some() || self.facts.servers.contains_key(disk.storage())
        })
    }

    /// The line's target is still in service, with the storage that it needs.
    pub fn still_takes(&self, PlanLine { will, way, .. }: &PlanLine) -> bool {
        way.target.as_ref().is_none_or(|node| {
            self.is_open(node)
                && match &way.way {
                    Way::Move => self.reaches_disks(will, node),
                    Way::Restore { to, .. } => self.space(node, to).is_some(),
                    _ => true,
                }
        })
    }

    /// `None`: the node cannot use that storage.
    pub fn space(&self, node: &NodeName, storage: &str) -> Option<u64> {
        let row = self.facts.nodes.get(node)?.storages.get(storage).filter(|row| !row.inactive)?;
        Some(
            row.free
                .unwrap_or(0)
                .saturating_sub(self.booked.get(&self.place(node, storage)).copied().unwrap_or(0)),
        )
    }

    fn place(&self, node: &NodeName, storage: &str) -> (String, Option<NodeName>) {
        (storage.to_owned(), (!self.facts.cluster.is_shared(storage)).then(|| node.clone()))
    }

    /// Why the guest would not start there.
    pub fn obstacle(&self, will: &Will, node: &NodeName) -> Option<String> {
        let bridges = self.facts.cluster.bridges.get(node);
        let short = self.cost(will) - self.memory.get(node).copied().unwrap_or(0);
        if !will.setup.devices.is_empty() {
            Some(format!("it uses {} of {}", list(&will.setup.devices), will.node))
        } else if let Some(bridge) = will
            .setup
            .network_values("bridge")
            .find(|bridge| bridges.is_some_and(|all| !all.contains(*bridge)))
        {
            Some(format!("{node} lacks bridge {bridge}"))
        } else {
            u64::try_from(short)
                .ok()
                .filter(|short| will.runs && *short > 0)
                .map(|short| format!("{node} lacks {} of memory", size(short)))
        }
    }

    fn cost(&self, will: &Will) -> i128 {
        self.facts.view.rules.packing.cost(will.kind, will.memory).into()
    }

    /// Counts what this line will take. HA chooses for itself; its guests are counted on the emptiest node.
    pub fn book(&mut self, PlanLine { will, way, end, .. }: &PlanLine) {
        let by_ha = || self.beside(&will.node).first().copied().filter(|_| way.way == Way::Ha);
        let Some(target) = way.target.as_ref().or_else(by_ha).filter(|_| end.is_none()) else { return };
        let cost = self.cost(will);
        if let Some(left) = self.memory.get_mut(target).filter(|_| will.runs && way.obstacle.is_none()) {
            *left -= cost;
        }
        if let Way::Restore { to, .. } = &way.way {
            let booked = self.booked.entry(self.place(target, to)).or_default();
            *booked = booked.saturating_add(will.setup.backup_bytes());
        }
    }
}
