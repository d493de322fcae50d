//! Tracks the memory and storage that nodes have left for recovered guests, and checks with `decide::placement` whether
//! a guest can start on a node. vCPUs may be overcommitted without limit, because a slow guest is better than a stopped
//! one.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::PowerState;
use pitlane_model::recovery::{GuestRecoveryInfo, GuestRestore, RestoreMethod, RestorePlan};
use pitlane_model::text::words::format_size;

use super::facts::RecoveryFacts;
use super::ha_restarts::HaRestarts;
use crate::gate::target_fault::find_faulty_targets;
use crate::gate::target_in_service::is_taken_out_by_case;
use crate::placement::memory::{self, MemoryDemand, MemoryRoom};
use crate::placement::{self, ArrivalMethod, GuestNeeds, NodeOffer, UnmetRequirement};
use crate::planner_input::{arrival_memory_demand, targets_of_moving_guests};
use crate::requests::MANUAL_POLICY;

#[derive(Clone)]
pub(crate) struct RecoveryCapacity<'a> {
    facts: &'a RecoveryFacts<'a>,
    /// The free memory of each node that can take guests.
    memory: BTreeMap<&'a NodeName, MemoryRoom>,
    /// The nodes that get a guest only if no other fits.
    faulty: BTreeSet<NodeName>,
    /// Bytes reserved for planned restores, by storage and, for a local storage, by node.
    reserved_bytes: BTreeMap<(String, Option<NodeName>), u64>,
    /// Maps a node and a Proxmox device mapping to a guest that occupies a whole device of that mapping on that node.
    device_users: BTreeMap<(NodeName, String), GuestId>,
    pub ha: Rc<HaRestarts<'a>>,
}

impl<'a> RecoveryCapacity<'a> {
    pub(crate) fn new(facts: &'a RecoveryFacts<'a>) -> Self {
        let view = facts.view;
        let packing = &facts.view.rules.packing;
        // A plan is also shown while HA cannot be read. The gate sends no job then.
        let held = |node: &NodeName| {
            is_taken_out_by_case(node, view) || view.ha_status().is_ok_and(|ha| ha.is_maintenance_requested(node))
        };
        let open = facts.nodes.iter().filter(|(node, row)| row.online && !held(node));
        let open = open.filter(|(node, _)| super::ensure_rebooted_since_takeover(node, view).is_ok());
        let memory: BTreeMap<_, _> = open
            .filter_map(|(node, row)| {
                Some((node, MemoryRoom::new(row.capacity?, view.seen.memory_use.get(node), packing)))
            })
            .collect();
        let ha = Rc::new(HaRestarts::new(memory.keys().copied().collect(), facts));
        // A guest that is down does not wait for faults that cannot be read.
        let faulty = find_faulty_targets(None, view).unwrap_or_default().into_keys().collect();
        let mut rooms =
            Self { facts, memory, faulty, reserved_bytes: BTreeMap::new(), device_users: BTreeMap::new(), ha };
        for recovery_info in facts.guests.values().filter(|recovery_info| recovery_info.runs) {
            if let Some(room) = rooms.memory.get_mut(&recovery_info.node) {
                room.deduct_resident_guest(memory::bytes_counted_against_memory_limit(
                    recovery_info.kind,
                    recovery_info.memory,
                    packing,
                ));
            }
            rooms.reserve_devices(recovery_info, &recovery_info.node);
        }
        for (id, node) in targets_of_moving_guests(view) {
            if let (Some(room), Ok(guest)) = (rooms.memory.get_mut(&node), view.listed_guest(id))
                && guest.power == PowerState::Running
                // A guest whose source has died does not arrive; its recovery reserves room for it.
                && facts.nodes.get(&guest.node).is_some_and(|source| source.online)
            {
                room.reserve_memory(arrival_memory_demand(guest, packing));
            }
        }
        rooms
    }

    pub(crate) fn has_fault(&self, node: &NodeName) -> bool {
        self.faulty.contains(node)
    }

    /// Returns the other nodes that can take guests, those with the most unassigned memory first and faulty ones last.
    /// Actual memory use is ignored, because the targets would otherwise change with every poll.
    pub(crate) fn other_nodes_by_free_memory(&self, node: &NodeName) -> Vec<&'a NodeName> {
        let mut others: Vec<_> = self.other_nodes_with_rank(node).collect();
        others.sort();
        others.into_iter().map(|(_, other)| other).collect()
    }

    /// Returns the first of [`Self::other_nodes_by_free_memory`] without sorting.
    pub(crate) fn other_node_with_most_free_memory(&self, node: &NodeName) -> Option<&'a NodeName> {
        self.other_nodes_with_rank(node).min().map(|(_, other)| other)
    }

    fn other_nodes_with_rank(&self, node: &NodeName) -> impl Iterator<Item = ((bool, i128), &'a NodeName)> {
        let others = self.memory.iter().filter(move |(other, _)| **other != node);
        others.map(|(other, room)| ((self.has_fault(other), -room.bytes_under_size_limit()), *other))
    }

    /// The memory that the node can give to one more guest; negative if it is too full already.
    pub(crate) fn free_memory_bytes(&self, node: &NodeName) -> i128 {
        self.memory.get(node).map_or(0, MemoryRoom::bytes_available_for_plan)
    }

    pub(crate) fn is_in_service(&self, node: &NodeName) -> bool {
        self.memory.contains_key(node)
    }

    /// Whether the node has every storage that the guest uses, or will have it once the guest that serves it is
    /// recovered.
    pub(crate) fn can_reach_disks(&self, recovery_info: &GuestRecoveryInfo, node: &NodeName) -> bool {
        recovery_info.setup.disks.iter().all(|disk| {
            self.free_storage_bytes(node, disk.storage_name()).is_some()
                || self.facts.servers.contains_key(disk.storage_name())
        })
    }

    /// Whether the planned target is still in service and has the storage that the guest needs.
    pub(crate) fn is_target_still_usable(
        &self,
        GuestRestore { recovery_info, restore_plan, .. }: &GuestRestore,
    ) -> bool {
        restore_plan.target.as_ref().is_none_or(|node| {
            self.is_in_service(node)
                && !self.has_better_target(recovery_info, restore_plan, node)
                && match &restore_plan.way {
                    RestoreMethod::Move => {
                        self.can_reach_disks(&recovery_info.without_disks(&restore_plan.without), node)
                    }
                    RestoreMethod::Restore { to, .. } => self.free_storage_bytes(node, to).is_some(),
                    _ => true,
                }
        })
    }

    /// Whether the target has a fault or has filled up, while the guest would start on a sound node.
    fn has_better_target(&self, guest: &GuestRecoveryInfo, plan: &RestorePlan, target: &NodeName) -> bool {
        let has_filled_up = plan.obstacle.is_none() && self.memory_obstacle(guest, target).is_some();
        if !self.has_fault(target) && !has_filled_up {
            return false;
        }
        let needs = match plan.way {
            RestoreMethod::Move => self.guest_needs(guest, ArrivalMethod::StartByHand),
            RestoreMethod::Restore { .. } => self.guest_needs_after_restore(guest),
            _ => return false,
        };
        let mut others = self.other_nodes_by_free_memory(&guest.node).into_iter();
        others.any(|node| !self.has_fault(node) && self.start_obstacle(guest, &needs, node).is_none())
    }

    /// The storage's free bytes after reservations, or `None` if the node cannot use it.
    pub(crate) fn free_storage_bytes(&self, node: &NodeName, storage: &str) -> Option<u64> {
        let row = self.facts.nodes.get(node)?.storages.get(storage).filter(|row| !row.inactive)?;
        Some(row.free.unwrap_or(0).saturating_sub(
            self.reserved_bytes.get(&self.storage_reservation_key(node, storage)).copied().unwrap_or(0),
        ))
    }

    fn storage_reservation_key(&self, node: &NodeName, storage: &str) -> (String, Option<NodeName>) {
        (storage.to_owned(), (!self.facts.cluster.is_storage_shared(storage)).then(|| node.clone()))
    }

    /// Returns what the guest needs in order to start from its existing disks.
    pub(crate) fn guest_needs<'w>(&self, recovery_info: &'w GuestRecoveryInfo, arrival: ArrivalMethod) -> GuestNeeds<'w>
    where
        'a: 'w,
    {
        let mut needs = GuestNeeds::for_recovery(recovery_info, self.facts.cluster, arrival);
        // If another guest serves a storage, do not require that storage now. It becomes available once its server is
        // recovered.
        needs.storages.retain(|storage| !self.facts.servers.contains_key(storage));
        let manual = self.facts.view.rules.find_policy(&MANUAL_POLICY.into());
        needs.local_snippets.retain(|_| !manual.is_some_and(|policy| policy.respond.hookscripts_everywhere));
        needs
    }

    /// Returns what the guest needs in order to start after a restore, apart from a storage for its disks.
    pub(crate) fn guest_needs_after_restore<'w>(&self, recovery_info: &'w GuestRecoveryInfo) -> GuestNeeds<'w>
    where
        'a: 'w,
    {
        let mut needs = self.guest_needs(recovery_info, ArrivalMethod::StartByHand);
        let of_disks = recovery_info.setup.disk_storages();
        needs.storages.retain(|storage| !of_disks.contains(*storage) && self.facts.cluster.is_storage_shared(storage));
        needs
    }

    /// Returns why the guest would not start on `node`, worded as a complete clause.
    pub(crate) fn start_obstacle(
        &self,
        recovery_info: &GuestRecoveryInfo,
        needs: &GuestNeeds,
        node: &NodeName,
    ) -> Option<UnmetRequirement> {
        placement::find_tie_to_node(needs)
            .or_else(|| self.unmet_requirement(needs, node))
            .or_else(|| self.memory_obstacle(recovery_info, node))
    }

    /// Returns the memory that `node` lacks for the guest, if any. A stopped guest needs none.
    pub(crate) fn memory_obstacle(
        &self,
        recovery_info: &GuestRecoveryInfo,
        node: &NodeName,
    ) -> Option<UnmetRequirement> {
        let demand = self.memory_demand(recovery_info);
        let short = i128::from(demand.by_size) - self.free_memory_bytes(node);
        let short = u64::try_from(short).ok().filter(|short| recovery_info.runs && *short > 0)?;
        let reason = format!("{node} lacks {} of memory", format_size(short));
        let key = self.memory.get(node).and_then(|room| room.config_hint_for_more_room(demand.by_use));
        let remedy = key.map_or_else(String::new, |key| format!("free memory on another node; {key}"));
        Some(UnmetRequirement { reason, remedy, is_certain: true })
    }

    /// Returns a requirement that `node` does not meet. Free memory is not considered.
    pub(crate) fn unmet_requirement(&self, needs: &GuestNeeds, node: &NodeName) -> Option<UnmetRequirement> {
        placement::find_unmet_requirement(needs, &self.resources_offered_by_node(node)?)
            .map(|unmet| unmet.with_node_name(node))
    }

    /// Returns the reasons why the guest might not start on `node`.
    pub(crate) fn possible_start_obstacles(&self, needs: &GuestNeeds, node: &NodeName) -> Vec<UnmetRequirement> {
        let mut all = self
            .resources_offered_by_node(node)
            .map_or_else(Vec::new, |offer| placement::find_uncertain_requirements(needs, &offer));
        let whole_devices = needs.requirements.mappings.values().filter(|mapping| !mapping.shareable);
        all.extend(whole_devices.filter_map(|mapping| {
            let user = self.device_users.get(&(node.clone(), mapping.name.clone()))?;
            Some(UnmetRequirement {
                reason: format!("may have no device of the mapping {} left: guest {user} uses one", mapping.name),
                remedy: "keep a device of that mapping free on another node".to_owned(),
                is_certain: false,
            })
        }));
        all.into_iter().map(|unmet| unmet.with_node_name(node)).collect()
    }

    fn resources_offered_by_node(&self, node: &NodeName) -> Option<NodeOffer<'a>> {
        let (name, row) = self.facts.nodes.get_key_value(node)?;
        Some(NodeOffer { name, row, machine: self.facts.cluster.machines.get(node) })
    }

    /// The memory use of a dead node's guests cannot be read, so a share of their configured memory counts instead.
    fn memory_demand(&self, recovery_info: &GuestRecoveryInfo) -> MemoryDemand {
        let row =
            self.facts.view.seen.pve.first.last_value().and_then(|cluster| cluster.guests.get(&recovery_info.guest));
        let used = row.map_or(0, |row| row.memory_used);
        MemoryDemand::for_arrival(recovery_info.kind, recovery_info.memory, used, &self.facts.view.rules.packing)
    }

    fn reserve_devices(&mut self, recovery_info: &GuestRecoveryInfo, node: &NodeName) {
        for mapping in recovery_info.setup.requirements.mappings.values().filter(|mapping| !mapping.shareable) {
            self.device_users.insert((node.clone(), mapping.name.clone()), recovery_info.guest);
        }
    }

    /// Returns the node on which HA is expected to start the guest: its scheduler's choice, or else the allowed node
    /// with the most free memory.
    pub(crate) fn expected_ha_target(&self, recovery_info: &GuestRecoveryInfo) -> Option<NodeName> {
        self.ha.predicted_node(recovery_info).cloned().or_else(|| {
            let candidates = self.ha.allowed_nodes_or_reason(recovery_info).ok()?;
            let allowed = self.other_nodes_with_rank(&recovery_info.node).filter(|(_, node)| candidates.contains(node));
            // HA knows nothing of faults.
            allowed.min_by_key(|((_, fullness), node)| (*fullness, *node)).map(|(_, node)| node.clone())
        })
    }

    /// Reserves the memory, devices and storage that this guest's recovery will use.
    pub(crate) fn reserve_capacity_for_open_restore(
        &mut self,
        GuestRestore { recovery_info, restore_plan, progress, .. }: &GuestRestore,
    ) {
        if progress.is_open() {
            self.reserve_capacity_for_plan(recovery_info, restore_plan);
        }
    }

    /// Reserves what the guest needs on the plan's target, or on the node that HA is expected to choose.
    pub(crate) fn reserve_capacity_for_plan(&mut self, recovery_info: &GuestRecoveryInfo, plan: &RestorePlan) {
        let by_ha = || (plan.way == RestoreMethod::Ha).then(|| self.expected_ha_target(recovery_info)).flatten();
        if let Some(target) = plan.target.clone().or_else(by_ha) {
            self.reserve_capacity_on_node(recovery_info, plan, &target);
        }
    }

    /// Reserves the guest's memory, devices and storage on `target`, even if the plan names another node.
    pub(crate) fn reserve_capacity_on_node(
        &mut self,
        recovery_info: &GuestRecoveryInfo,
        plan: &RestorePlan,
        target: &NodeName,
    ) {
        if recovery_info.runs && plan.obstacle.is_none() {
            let demand = self.memory_demand(recovery_info);
            if let Some(room) = self.memory.get_mut(target) {
                room.reserve_memory(demand);
            }
            self.reserve_devices(recovery_info, target);
        }
        if let RestoreMethod::Restore { to, .. } = &plan.way {
            let booked = self.reserved_bytes.entry(self.storage_reservation_key(target, to)).or_default();
            *booked = booked.saturating_add(recovery_info.restore_bytes());
        }
    }
}
