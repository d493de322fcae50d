//! A simple model of the cluster, used only to verify a finished plan. A moving guest uses resources on both its source
//! and its target.

use std::collections::BTreeMap;

use super::super::instance::{
    GuestIndex, NodeIndex, PlannerAffinityKind, PlannerInstance, PlannerMoveMethod, PlannerNodeRole,
};
use super::super::outcome::UnplacedReason;

pub(crate) struct CheckCluster<'a> {
    inst: &'a PlannerInstance,
    /// The MiB of memory in use on each node. `cpus` is the same for CPU, in thousandths of a vCPU.
    pub memory: Vec<i64>,
    cpus: Vec<i64>,
    /// Free MiB by node and storage. `devices` likewise counts free devices.
    stores: BTreeMap<(NodeIndex, usize), i64>,
    devices: BTreeMap<(NodeIndex, usize), i64>,
    /// Each guest's current node. `coming` holds its target while it moves.
    pub at: Vec<NodeIndex>,
    pub coming: Vec<Option<NodeIndex>>,
    pub stopped: Vec<bool>,
    /// For each guest, the strict rules that keep it apart from other guests.
    apart: BTreeMap<GuestIndex, Vec<usize>>,
}

impl<'a> CheckCluster<'a> {
    pub(crate) fn new(inst: &'a PlannerInstance) -> Self {
        let mut world = Self {
            inst,
            memory: vec![0; inst.nodes.len()],
            cpus: vec![0; inst.nodes.len()],
            stores: BTreeMap::new(),
            devices: BTreeMap::new(),
            at: inst.guests.iter().map(|g| g.node).collect(),
            coming: vec![None; inst.guests.len()],
            stopped: vec![false; inst.guests.len()],
            apart: BTreeMap::new(),
        };
        for (n, node) in inst.nodes.iter().enumerate() {
            world.stores.extend(node.storages.iter().map(|(s, free)| ((n, *s), free.unwrap_or(i64::MAX / 4))));
            world.devices.extend(node.devices.iter().map(|(d, count)| ((n, *d), *count)));
        }
        for (i, guest) in inst.guests.iter().enumerate() {
            world.add_or_remove_memory_and_cpu(i, guest.node, 1);
            for (device, count) in &guest.devices {
                *world.devices.entry((guest.node, *device)).or_insert(0) -= count;
            }
        }
        for (r, rule) in inst.rules.iter().enumerate() {
            if rule.strict && rule.kind == PlannerAffinityKind::Apart {
                for guest in &rule.guests {
                    world.apart.entry(*guest).or_default().push(r);
                }
            }
        }
        world
    }

    fn add_or_remove_memory_and_cpu(&mut self, guest: GuestIndex, node: NodeIndex, sign: i64) {
        let g = &self.inst.guests[guest];
        if g.running {
            self.memory[node] += sign * g.memory;
            self.cpus[node] += sign * i64::from(g.cpus) * 1000;
        }
    }

    fn add_or_remove_guest_resources(&mut self, guest: GuestIndex, node: NodeIndex, sign: i64) {
        self.add_or_remove_memory_and_cpu(guest, node, sign);
        let g = &self.inst.guests[guest];
        for (storage, mib) in &g.disks {
            if !self.inst.storages[*storage].shared {
                *self.stores.entry((node, *storage)).or_insert(0) -= sign * mib;
            }
        }
        for (device, count) in &g.devices {
            *self.devices.entry((node, *device)).or_insert(0) -= sign * count;
        }
    }

    pub(crate) fn begin_move(&mut self, guest: GuestIndex, target: NodeIndex) {
        self.add_or_remove_guest_resources(guest, target, 1);
        self.coming[guest] = Some(target);
    }

    pub(crate) fn end_move(&mut self, guest: GuestIndex) {
        if let Some(to) = self.coming[guest].take() {
            self.add_or_remove_guest_resources(guest, self.at[guest], -1);
            self.at[guest] = to;
        }
    }

    pub(crate) fn stop_guest(&mut self, guest: GuestIndex) {
        if !self.stopped[guest] {
            self.add_or_remove_memory_and_cpu(guest, self.at[guest], -1);
            self.stopped[guest] = true;
        }
    }

    /// Why the guest may not start moving to `target` in the current state.
    pub(crate) fn refusal_reason(&self, guest: GuestIndex, target: NodeIndex) -> Option<UnplacedReason> {
        let g = &self.inst.guests[guest];
        let node = &self.inst.nodes[target];
        if g.way == PlannerMoveMethod::No {
            return Some(UnplacedReason::Immovable);
        }
        if node.role != PlannerNodeRole::Open {
            return Some(UnplacedReason::NodeClosed);
        }
        if g.allowed.as_ref().is_some_and(|allowed| !allowed.contains(&target)) {
            return Some(UnplacedReason::NotAllowed);
        }
        for (storage, mib) in &g.disks {
            let free = self.stores.get(&(target, *storage));
            let shared = self.inst.storages[*storage].shared;
            if !node.storages.iter().any(|(has, _)| has == storage) || (!shared && free.is_none_or(|free| free < mib)) {
                return Some(UnplacedReason::Storage);
            }
        }
        if g.devices.iter().any(|(d, count)| self.devices.get(&(target, *d)).copied().unwrap_or(0) < *count) {
            return Some(UnplacedReason::Device);
        }
        let rules = self.apart.get(&guest).into_iter().flatten();
        let others = rules.flat_map(|r| &self.inst.rules[*r].guests).filter(|other| **other != guest);
        for other in others {
            if self.at[*other] == target || self.coming[*other] == Some(target) {
                return Some(UnplacedReason::Apart);
            }
        }
        if g.running && self.memory[target] + g.memory > node.memory {
            return Some(UnplacedReason::Memory);
        }
        let cpus = node.cores * self.inst.params.cpu_overcommit * 1000.0;
        if g.running && (self.cpus[target] + i64::from(g.cpus) * 1000) as f64 > cpus + 1e-6 {
            return Some(UnplacedReason::Cpu);
        }
        None
    }
}
