//! The memory and storage that nodes have left for guests that come back, and whether a guest can start on one
//! (`decide::placement`). vCPUs may be overbooked without limit: slow is better than down.

use std::collections::BTreeMap;
use std::rc::Rc;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::recovery::{PlanLine, Way, Will};
use pitlane_model::words::size;

use super::facts::Facts;
use super::ha_restarts::HaRestarts;
use crate::placement::memory::{self, MemoryDemand, MemoryRoom};
use crate::placement::{self, Arrival, GuestNeeds, NodeOffer, Unmet};
use crate::requests::MANUAL;

#[derive(Clone)]
pub struct Rooms<'a> {
    facts: &'a Facts<'a>,
    /// Of the nodes that can take guests.
    memory: BTreeMap<&'a NodeName, MemoryRoom>,
    /// Bytes of planned restores, by storage and, for a node's own storage, node.
    booked: BTreeMap<(String, Option<NodeName>), u64>,
    /// Node and mapping → a guest that takes a whole device of it there.
    device_users: BTreeMap<(NodeName, String), GuestId>,
    pub ha: Rc<HaRestarts<'a>>,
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
        let memory: BTreeMap<_, _> = open
            .filter_map(|(node, row)| {
                Some((node, MemoryRoom::new(row.capacity?, view.seen.memory_use.get(node), packing)))
            })
            .collect();
        let ha = Rc::new(HaRestarts::new(memory.keys().copied().collect(), facts));
        let mut rooms = Self { facts, memory, booked: BTreeMap::new(), device_users: BTreeMap::new(), ha };
        for will in facts.wills.values().filter(|will| will.runs) {
            if let Some(room) = rooms.memory.get_mut(&will.node) {
                room.count_resident(memory::share(will.kind, will.memory, packing));
            }
            rooms.take_devices(will, &will.node);
        }
        rooms
    }

    /// The nodes that could take a guest of this one, those with the most unassigned memory first. Real use has no part in the
    /// order, or the targets would change with each reading.
    pub fn beside(&self, node: &NodeName) -> Vec<&'a NodeName> {
        let others = self.memory.iter().filter(|(other, _)| **other != node);
        let mut others: Vec<_> = others.map(|(other, room)| (-room.left_by_size(), *other)).collect();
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
                    Way::Move => self.reaches_disks(&will.without_disks(&way.without), node),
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

    /// What the guest needs for a start on the disks that it has.
    pub fn needs<'w>(&self, will: &'w Will, arrival: Arrival) -> GuestNeeds<'w>
    where
        'a: 'w,
    {
        let mut needs = GuestNeeds::for_recovery(will, self.facts.cluster, arrival);
        // Such a storage comes back with the guest that serves it.
        needs.storages.retain(|storage| !self.facts.servers.contains_key(storage));
        let manual = self.facts.view.rules.policy(&MANUAL.into());
        needs.local_snippets.retain(|_| !manual.is_some_and(|policy| policy.respond.hookscripts_everywhere));
        needs
    }

    /// Why the guest would not start there from a backup, for which the caller has found the storage.
    pub fn obstacle(&self, will: &Will, node: &NodeName) -> Option<Unmet> {
        self.obstacle_to(will, &self.needs_after_restore(will), node)
    }

    pub fn needs_after_restore<'w>(&self, will: &'w Will) -> GuestNeeds<'w>
    where
        'a: 'w,
    {
        let mut needs = self.needs(will, Arrival::StartByHand);
        let of_disks = will.setup.storages();
        needs
            .storages
            .retain(|storage| !of_disks.contains(*storage) && self.facts.cluster.is_shared(storage));
        needs
    }

    /// Why the guest would not start there, in a whole clause.
    pub fn obstacle_to(&self, will: &Will, needs: &GuestNeeds, node: &NodeName) -> Option<Unmet> {
        placement::binding(needs).or_else(|| self.unmet_on(needs, node)).or_else(|| {
            let demand = self.demand(will);
            let short = i128::from(demand.by_size) - self.memory.get(node).map_or(0, MemoryRoom::left);
            let short = u64::try_from(short).ok().filter(|short| will.runs && *short > 0)?;
            let reason = format!("{node} lacks {} of memory", size(short));
            let key = self.memory.get(node).and_then(|room| room.setting_that_may_help(demand.by_use));
            let remedy = key.map_or_else(String::new, |key| format!("free memory on another node; {key}"));
            Some(Unmet { reason, remedy, is_certain: true })
        })
    }

    /// The same whatever memory the node has left.
    pub fn unmet_on(&self, needs: &GuestNeeds, node: &NodeName) -> Option<Unmet> {
        placement::obstacle(needs, &self.offer(node)?).map(|unmet| unmet.of_node(node))
    }

    /// Why the guest might not start there.
    pub fn doubts(&self, needs: &GuestNeeds, node: &NodeName) -> Vec<Unmet> {
        let mut all = self.offer(node).map_or_else(Vec::new, |offer| placement::doubts(needs, &offer));
        let whole_devices = needs.requirements.mappings.values().filter(|mapping| !mapping.shareable);
        all.extend(whole_devices.filter_map(|mapping| {
            let user = self.device_users.get(&(node.clone(), mapping.name.clone()))?;
            Some(Unmet {
                reason: format!(
                    "may have no device of the mapping {} left: guest {user} uses one",
                    mapping.name
                ),
                remedy: "keep a device of that mapping free on another node".to_owned(),
                is_certain: false,
            })
        }));
        all.into_iter().map(|unmet| unmet.of_node(node)).collect()
    }

    fn offer(&self, node: &NodeName) -> Option<NodeOffer<'a>> {
        let (name, row) = self.facts.nodes.get_key_value(node)?;
        Some(NodeOffer { name, row, machine: self.facts.cluster.machines.get(node) })
    }

    /// A dead node's guests have no use to read, so their share counts.
    fn demand(&self, will: &Will) -> MemoryDemand {
        let row =
            self.facts.view.seen.pve.first.any_age().and_then(|cluster| cluster.guests.get(&will.guest));
        let used = row.map_or(0, |row| row.memory_used);
        MemoryDemand::of_arrival(will.kind, will.memory, used, &self.facts.view.rules.packing)
    }

    fn take_devices(&mut self, will: &Will, node: &NodeName) {
        for mapping in will.setup.requirements.mappings.values().filter(|mapping| !mapping.shareable) {
            self.device_users.insert((node.clone(), mapping.name.clone()), will.guest);
        }
    }

    /// The node on which HA is expected to start the guest: its scheduler's choice, or else the emptiest that it may use.
    pub fn expected_by_ha(&self, will: &Will) -> Option<NodeName> {
        self.ha.predicted(will).cloned().or_else(|| {
            let candidates = self.ha.candidates(will).ok()?;
            self.beside(&will.node).into_iter().find(|node| candidates.contains(node)).cloned()
        })
    }

    /// Counts what this line will take.
    pub fn book(&mut self, PlanLine { will, way, end, .. }: &PlanLine) {
        let by_ha = || (way.way == Way::Ha).then(|| self.expected_by_ha(will)).flatten();
        let Some(target) = way.target.clone().or_else(by_ha).filter(|_| end.is_none()) else { return };
        if will.runs && way.obstacle.is_none() {
            let demand = self.demand(will);
            if let Some(room) = self.memory.get_mut(&target) {
                room.take(demand);
            }
            self.take_devices(will, &target);
        }
        if let Way::Restore { to, .. } = &way.way {
            let booked = self.booked.entry(self.place(&target, to)).or_default();
            *booked = booked.saturating_add(will.restore_bytes());
        }
    }
}
