//! Tracks each node's free resources and each guest's location while targets are chosen.
//!
//! Here a guest is either on one node or unassigned. During its move a guest uses resources on two nodes; the modules
//! `order` and `check` account for that.

use super::instance::{
    GuestIndex, NodeIndex, PlanKind, PlannerAffinityKind, PlannerInstance, PlannerMoveMethod, PlannerNodeRole,
};
use super::outcome::UnplacedReason;

/// The location of a guest that is not assigned to any node.
pub(crate) const NOWHERE: NodeIndex = usize::MAX;
/// The free space recorded for a storage that the node does not have.
const ABSENT: i64 = i64::MIN / 4;

#[derive(Clone, Debug)]
pub(crate) struct ClusterLoad<'a> {
    pub inst: &'a PlannerInstance,
    /// Each node's free MiB; negative if it is already too full.
    pub memory: Vec<i64>,
    /// Each node's free thousandths of a vCPU.
    pub cpus: Vec<i64>,
    /// Free MiB, in a matrix of nodes by storages.
    stores: Vec<i64>,
    /// Free devices, in a matrix of nodes by device kinds.
    devices: Vec<i64>,
    /// The node that each guest is on, or is planned for.
    pub place: Vec<NodeIndex>,
}

/// The strict affinity rules of each guest, indexed once per plan.
#[derive(Clone, Debug)]
pub(crate) struct AffinityIndex {
    apart: Vec<Vec<u32>>,
    together: Vec<Vec<u32>>,
    /// Keep-together rules whose guests are currently on different nodes.
    split: Vec<Vec<u32>>,
}

impl AffinityIndex {
    pub(crate) fn from_instance(inst: &PlannerInstance) -> Self {
        let none = vec![Vec::new(); inst.guests.len()];
        let mut affinity = Self { apart: none.clone(), together: none.clone(), split: none };
        for (at, rule) in inst.rules.iter().enumerate().filter(|(_, rule)| rule.strict) {
            // A keep-together rule is enforced only if its guests are on the same node now. A group that is already
            // split may stay split. Guests that will be shut down are ignored here: if the other guests share a node,
            // the rule is enforced for them.
            let same =
                |guests: &[GuestIndex]| guests.windows(2).all(|w| inst.guests[w[0]].node == inst.guests[w[1]].node);
            let stops = |g: &GuestIndex| inst.kind == PlanKind::Drain && inst.guests[*g].may_stop && inst.must_move(*g);
            let lasting: Vec<GuestIndex> = rule.guests.iter().copied().filter(|g| !stops(g)).collect();
            let whole = same(&rule.guests);
            for guest in &rule.guests {
                let bound = whole || (same(&lasting) && lasting.contains(guest));
                let list = match rule.kind {
                    PlannerAffinityKind::Apart => &mut affinity.apart,
                    PlannerAffinityKind::Together if bound => &mut affinity.together,
                    PlannerAffinityKind::Together => &mut affinity.split,
                };
                list[*guest].push(at as u32);
            }
        }
        affinity
    }

    pub(crate) fn guests_kept_apart_from<'a>(
        &'a self,
        inst: &'a PlannerInstance,
        guest: GuestIndex,
    ) -> impl Iterator<Item = GuestIndex> + 'a {
        let rules = self.apart[guest].iter();
        rules.flat_map(|rule| inst.rules[*rule as usize].guests.iter().copied()).filter(move |o| *o != guest)
    }

    /// Returns the nodes of the guests that should be together with `guests` but were split from them, for example by
    /// an interrupted plan.
    pub(crate) fn nodes_of_separated_affinity_partners(
        &self,
        inst: &PlannerInstance,
        guests: &[GuestIndex],
    ) -> Vec<NodeIndex> {
        let rules = guests.iter().flat_map(|g| &self.split[*g]);
        let members = rules.flat_map(|rule| &inst.rules[*rule as usize].guests);
        let others = members.filter(|g| !guests.contains(g));
        others.map(|g| inst.guests[*g].node).collect()
    }

    /// All guests that must stay together with this one, including itself, in ascending order.
    pub(crate) fn guests_kept_together_with(&self, inst: &PlannerInstance, guest: GuestIndex) -> Vec<GuestIndex> {
        let mut all = vec![guest];
        let mut next = 0;
        while next < all.len() {
            for rule in &self.together[all[next]] {
                for other in &inst.rules[*rule as usize].guests {
                    if self.together[*other].contains(rule) && !all.contains(other) {
                        all.push(*other);
                    }
                }
            }
            next += 1;
        }
        all.sort_unstable();
        all
    }
}

impl<'a> ClusterLoad<'a> {
    /// The load before anything moves.
    pub(crate) fn from_instance(inst: &'a PlannerInstance) -> Self {
        let s = inst.storages.len();
        let d = inst.devices.len();
        let mut load = Self {
            inst,
            memory: inst.nodes.iter().map(|node| node.memory).collect(),
            cpus: (0..inst.nodes.len()).map(|node| inst.millicpu_limit(node)).collect(),
            stores: vec![ABSENT; inst.nodes.len() * s],
            devices: vec![0; inst.nodes.len() * d],
            place: vec![NOWHERE; inst.guests.len()],
        };
        for (at, node) in inst.nodes.iter().enumerate() {
            for (storage, free) in &node.storages {
                load.stores[at * s + storage] = free.unwrap_or(0);
            }
            for (device, count) in &node.devices {
                load.devices[at * d + device] = *count;
            }
        }
        for (at, guest) in inst.guests.iter().enumerate() {
            // The observed free space already excludes this guest's disks, so add them back before the guest is
            // counted.
            for (storage, mib) in &guest.disks {
                load.stores[guest.node * s + storage] += mib;
            }
            load.assign_guest(at, guest.node);
        }
        load
    }

    pub(crate) fn assign_guest(&mut self, guest: GuestIndex, node: NodeIndex) {
        self.add_or_remove_guest_resources(guest, node, 1);
        self.place[guest] = node;
    }

    pub(crate) fn unassign_guest(&mut self, guest: GuestIndex) {
        let node = self.place[guest];
        if node != NOWHERE {
            self.add_or_remove_guest_resources(guest, node, -1);
            self.place[guest] = NOWHERE;
        }
    }

    /// Adds (`sign` 1) or removes (`sign` -1) the guest's resources on `node`.
    pub(crate) fn add_or_remove_guest_resources(&mut self, guest_index: GuestIndex, node: NodeIndex, sign: i64) {
        let inst = self.inst;
        let guest = &inst.guests[guest_index];
        if guest.running {
            self.memory[node] -= sign * guest.memory;
            self.cpus[node] -= sign * i64::from(guest.cpus) * 1000;
        }
        for (storage, mib) in &guest.disks {
            self.stores[node * inst.storages.len() + storage] -= sign * mib;
        }
        for (device, count) in &guest.devices {
            self.devices[node * inst.devices.len() + device] -= sign * count;
        }
    }

    pub(crate) fn free_device_count(&self, node: NodeIndex, device: usize) -> i64 {
        self.devices[node * self.inst.devices.len() + device]
    }

    pub(crate) fn has_devices_for(&self, guest_index: GuestIndex, node: NodeIndex) -> bool {
        self.inst.guests[guest_index]
            .devices
            .iter()
            .all(|(device, count)| self.free_device_count(node, *device) >= *count)
    }

    /// Why `node` could not accept the guest even if it were empty.
    pub(crate) fn refusal_reason_even_if_empty(
        &self,
        guest_index: GuestIndex,
        node: NodeIndex,
    ) -> Option<UnplacedReason> {
        let inst = self.inst;
        let guest = &self.inst.guests[guest_index];
        let there = &inst.nodes[node];
        if guest.way == PlannerMoveMethod::No {
            return Some(UnplacedReason::Immovable);
        }
        if there.role != PlannerNodeRole::Open {
            return Some(UnplacedReason::NodeClosed);
        }
        if guest.allowed.as_ref().is_some_and(|allowed| allowed.binary_search(&node).is_err()) {
            return Some(UnplacedReason::NotAllowed);
        }
        if guest.disks.iter().any(|(storage, _)| !there.storages.iter().any(|(has, _)| has == storage)) {
            return Some(UnplacedReason::Storage);
        }
        if guest.running && guest.memory > there.memory {
            return Some(UnplacedReason::Memory);
        }
        None
    }

    /// Returns why `node` does not accept the guest under the current load, or `None` if it does. The guest may
    /// currently be assigned to any other node.
    pub(crate) fn refusal_reason(
        &self,
        affinity: &AffinityIndex,
        guest_index: GuestIndex,
        node: NodeIndex,
    ) -> Option<UnplacedReason> {
        let inst = self.inst;
        if let Some(why) = self.refusal_reason_even_if_empty(guest_index, node)
            && why != UnplacedReason::Memory
        {
            return Some(why);
        }
        if let Some(why) = self.missing_resource(guest_index, node)
            && !matches!(why, UnplacedReason::Memory | UnplacedReason::Cpu)
        {
            return Some(why);
        }
        if affinity.guests_kept_apart_from(inst, guest_index).any(|other| self.place[other] == node) {
            return Some(UnplacedReason::Apart);
        }
        self.missing_resource(guest_index, node)
    }

    /// The resource of which `node` has too little for the guest.
    pub(crate) fn missing_resource(&self, guest_index: GuestIndex, node: NodeIndex) -> Option<UnplacedReason> {
        let inst = self.inst;
        let guest = &inst.guests[guest_index];
        let s = inst.storages.len();
        if guest.disks.iter().any(|(st, mib)| !inst.storages[*st].shared && self.stores[node * s + st] < *mib) {
            return Some(UnplacedReason::Storage);
        }
        if !self.has_devices_for(guest_index, node) {
            return Some(UnplacedReason::Device);
        }
        if guest.running && self.memory[node] < guest.memory {
            return Some(UnplacedReason::Memory);
        }
        if guest.running && self.cpus[node] < i64::from(guest.cpus) * 1000 {
            return Some(UnplacedReason::Cpu);
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{live_guest, strict_rule, test_instance};
    use super::*;

    /// Three guests in a keep-together rule. The first two are on `nodes`; the third is on the leaving node and may be
    /// shut down.
    fn instance_with_three_guests_kept_together(nodes: [usize; 2]) -> PlannerInstance {
        let mut inst =
            test_instance(3, vec![live_guest("a", nodes[0], 1), live_guest("b", nodes[1], 1), live_guest("c", 0, 1)]);
        inst.guests[2].may_stop = true;
        inst.rules = vec![strict_rule(PlannerAffinityKind::Together, &[0, 1, 2])];
        inst
    }

    fn affinity_group_per_guest(inst: &PlannerInstance) -> [Vec<GuestIndex>; 3] {
        let affinity = AffinityIndex::from_instance(inst);
        [0, 1, 2].map(|guest| affinity.guests_kept_together_with(inst, guest))
    }

    #[test]
    fn keep_together_binds_only_guests_that_are_together() {
        assert_eq!(
            affinity_group_per_guest(&instance_with_three_guests_kept_together([0, 0])),
            [vec![0, 1, 2], vec![0, 1, 2], vec![0, 1, 2]]
        );
        assert_eq!(
            affinity_group_per_guest(&instance_with_three_guests_kept_together([1, 2])),
            [vec![0], vec![1], vec![2]],
            "parted already"
        );
    }

    #[test]
    fn a_guest_that_will_be_shut_down_does_not_split_its_group() {
        assert_eq!(
            affinity_group_per_guest(&instance_with_three_guests_kept_together([1, 1])),
            [vec![0, 1], vec![0, 1], vec![2]]
        );
    }

    #[test]
    fn a_disk_counts_on_its_own_node_and_its_own_storage() {
        let mut inst = test_instance(3, vec![live_guest("x", 1, 1), live_guest("y", 0, 1)]);
        inst.storages[0].shared = false;
        inst.nodes.iter_mut().for_each(|node| node.storages = vec![(0, Some(70)), (1, Some(100))]);
        inst.guests[0].disks = vec![(1, 60)];
        inst.guests[1].disks = vec![(1, 60)];
        // The node's free space already excludes the disk that is on it.
        inst.nodes[1].storages[1].1 = Some(40);
        let mut load = ClusterLoad::from_instance(&inst);
        let lacks = |load: &ClusterLoad| [1, 2].map(|node| load.missing_resource(1, node));
        assert_eq!(lacks(&load), [Some(UnplacedReason::Storage), None]);
        load.assign_guest(0, 2);
        assert_eq!(lacks(&load)[1], Some(UnplacedReason::Storage));
    }
}
