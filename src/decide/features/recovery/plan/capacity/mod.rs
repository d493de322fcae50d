//! Which nodes a recovery plan can use: their room in the ledger of `crate::rules::capacity`, and whether a guest can
//! start there according to `crate::rules::placement`.

mod restored_guest;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestSetup;
use pitlane_model::recovery::{GuestRecoveryInfo, GuestRestore, RecoveryNeeds, RestoreMethod, RestorePlan};
use pitlane_model::rules::MANUAL_POLICY;
use pitlane_model::text::words::{format_list, format_size};

use super::facts::RecoveryFacts;
use super::ha_restarts::HaRestarts;
use crate::rules::capacity::{
    CapacityLedger, RoomUser, last_listed_guest, recovery_memory_demand, resources_needed_by_restore_plan,
    resources_still_needed_by_recovery, space_with_reserve,
};
use crate::rules::node_off::ensure_rebooted_since_takeover;
use crate::rules::placement::memory::RESERVE_HUGE_PAGES;
use crate::rules::placement::{
    ArrivalMethod, GuestNeeds, NodeOffer, UnmetRequirement, find_tie_to_node, find_uncertain_requirements,
    find_unmet_requirement,
};
use crate::rules::targets::{
    find_faulty_targets, is_closed_to_recovery_by_case, storages_used_after_recovery, why_node_is_being_emptied,
};
use crate::view::{ConversionResult, Reading};

#[derive(Clone)]
pub(crate) struct RecoveryCapacity<'a> {
    facts: &'a RecoveryFacts<'a>,
    /// The room of each node that can take guests.
    ledger: CapacityLedger<'a>,
    /// The nodes that get a guest only if no other fits.
    faulty: BTreeSet<NodeName>,
    /// Maps a node and a Proxmox device mapping to a guest that occupies a whole device of that mapping on that node.
    device_users: BTreeMap<(NodeName, String), GuestId>,
    pub ha: Rc<HaRestarts<'a>>,
}

impl<'a> RecoveryCapacity<'a> {
    pub(crate) fn new(facts: &'a RecoveryFacts<'a>) -> Self {
        let view = facts.view;
        let open = facts.nodes.iter().filter(|(node, _)| can_take_recovered_guests(node, facts));
        let ledger = CapacityLedger::new(open, RoomUser::RecoveryPlan, Some(facts.guests), view);
        let ha = Rc::new(HaRestarts::new(ledger.rooms_by_node().map(|(node, _)| node).collect(), facts));
        let faulty = find_faulty_targets(None, view)
            .or_assume(BTreeMap::new(), "a guest that is down must not wait for a ranking")
            .into_keys()
            .collect();
        let mut rooms = Self { facts, ledger, faulty, device_users: BTreeMap::new(), ha };
        for recovery_info in facts.guests.values().filter(|recovery_info| recovery_info.was_running) {
            rooms.reserve_devices(recovery_info.guest, &recovery_info.setup, &recovery_info.node);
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
        let others = self.ledger.rooms_by_node().filter(move |(other, _)| *other != node);
        others.map(|(other, room)| ((self.has_fault(other), -room.memory.bytes_under_size_limit()), other))
    }

    /// The memory that the node can give to one more guest; negative if it is too full already.
    pub(crate) fn free_memory_bytes(&self, node: &NodeName) -> i128 {
        self.ledger.room_of(node).map_or(0, |room| room.memory.bytes_available_for_plan())
    }

    pub(crate) fn is_in_service(&self, node: &NodeName) -> bool {
        self.ledger.room_of(node).is_some()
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
    pub(crate) fn is_target_still_usable(&self, restore: &GuestRestore) -> bool {
        let GuestRestore { recovery_info, restore_plan, .. } = restore;
        restore_plan.target.as_ref().is_none_or(|node| {
            self.is_in_service(node)
                && !self.has_guest_lost_its_room(restore, node)
                && !self.has_better_target(recovery_info, restore_plan, node)
                && match &restore_plan.way {
                    RestoreMethod::Move => {
                        self.can_reach_disks(&recovery_info.without_disks(&restore_plan.unrecovered_disks), node)
                    }
                    RestoreMethod::Restore { to, .. } => self.free_storage_bytes(node, to).is_some(),
                    RestoreMethod::Replica { .. } => !storages_used_after_recovery(restore)
                        .iter()
                        .any(|storage| self.facts.is_storage_declared_lost(node, storage)),
                    _ => true,
                }
        })
    }

    /// The gate would refuse the guest's job, so it needs another plan, even one that only names the obstacle.
    fn has_guest_lost_its_room(&self, restore: &GuestRestore, target: &NodeName) -> bool {
        let is_queued = restore.execution.is_queued();
        // The guest's jobs have begun or ended, so it may be using the room itself.
        if restore.execution.approved.is_some() && !is_queued {
            return false;
        }
        let need = resources_still_needed_by_recovery(restore, target, self.facts.view);
        // Reservations are left out: a restore that runs may have allocated its disks already, and would count twice.
        let reported_free = |storage: &String| self.facts.nodes.get(target)?.storages.get(storage)?.free;
        let lacks_space =
            need.disks.iter().any(|(storage, bytes)| reported_free(storage).unwrap_or(0) < space_with_reserve(*bytes));
        (is_queued && lacks_space)
            || self.ledger.room_of(target).is_none_or(|room| room.missing_memory_bytes(&need).is_some())
    }

    /// Whether the target has a fault or has filled up, while the guest would start on a sound node.
    pub(crate) fn has_better_target(&self, guest: &GuestRecoveryInfo, plan: &RestorePlan, target: &NodeName) -> bool {
        let planned = guest.needs_of_plan(plan);
        let has_filled_up = plan.obstacle.is_none() && self.memory_obstacle(guest, &planned, target).is_some();
        if !self.has_fault(target) && !has_filled_up {
            return false;
        }
        let mut sound = self.other_nodes_by_free_memory(&guest.node).into_iter().filter(|node| !self.has_fault(node));
        match plan.way {
            RestoreMethod::Move => {
                let needs = self.guest_needs(guest, ArrivalMethod::StartByHand);
                sound.any(|node| self.start_obstacle(guest, &needs, node).is_none())
            }
            RestoreMethod::Restore { .. } => {
                let needs = self.guest_needs_after_restore(guest, &planned);
                sound.any(|node| self.obstacle_after_restore(guest, &planned, &needs, node).is_none())
            }
            _ => false,
        }
    }

    /// The storage's free bytes after reservations, or `None` if the node cannot use it.
    pub(crate) fn free_storage_bytes(&self, node: &NodeName, storage: &str) -> Option<u64> {
        if self.facts.is_storage_declared_lost(node, storage) {
            return None;
        }
        let storages = match self.ledger.room_of(node) {
            Some(room) => &room.storages,
            None => &self.facts.nodes.get(node)?.storages,
        };
        storages.get(storage).filter(|row| !row.inactive).map(|row| row.free.unwrap_or(0))
    }

    /// Returns what the guest needs in order to start from its existing disks.
    pub(crate) fn guest_needs<'w>(&self, recovery_info: &'w GuestRecoveryInfo, arrival: ArrivalMethod) -> GuestNeeds<'w>
    where
        'a: 'w,
    {
        self.guest_needs_with_setup(recovery_info, &recovery_info.setup, arrival)
    }

    fn guest_needs_with_setup<'w>(
        &self,
        recovery_info: &'w GuestRecoveryInfo,
        setup: &'w GuestSetup,
        arrival: ArrivalMethod,
    ) -> GuestNeeds<'w>
    where
        'a: 'w,
    {
        let mut needs = GuestNeeds::for_recovery(recovery_info, setup, self.facts.cluster, arrival)
            .with_declared_offers(&self.facts.view.rules.packing);
        // If another guest serves a storage, do not require that storage now. It becomes available once its server is
        // recovered.
        needs.storages.retain(|storage| !self.facts.servers.contains_key(storage));
        // With `hookscripts_everywhere`, the operator has declared that every node has the guests' local scripts.
        let manual = self.facts.view.rules.find_policy(&MANUAL_POLICY.into());
        needs.local_snippets.retain(|_| !manual.is_some_and(|policy| policy.respond.hookscripts_everywhere));
        needs
    }

    /// Returns why the guest would not start on `node`, worded as a complete clause.
    pub(crate) fn start_obstacle(
        &self,
        recovery_info: &GuestRecoveryInfo,
        needs: &GuestNeeds,
        node: &NodeName,
    ) -> Option<UnmetRequirement> {
        find_tie_to_node(needs)
            .or_else(|| self.unmet_requirement(needs, node))
            .or_else(|| self.memory_obstacle(recovery_info, &recovery_info.needs_on_existing_disks(), node))
    }

    /// Returns the memory that `node` lacks for the guest, if any. A stopped guest needs none.
    pub(crate) fn memory_obstacle(
        &self,
        recovery_info: &GuestRecoveryInfo,
        needs: &RecoveryNeeds<'_>,
        node: &NodeName,
    ) -> Option<UnmetRequirement> {
        let demand = recovery_memory_demand(recovery_info, needs, self.facts.view);
        let memory = self.ledger.room_of(node).map(|room| &room.memory);
        if recovery_info.was_running
            && let Some(short) = memory.and_then(|memory| memory.missing_huge_page_bytes(demand))
        {
            let reason = format!("{node} lacks {} of huge pages", format_size(short));
            return Some(UnmetRequirement {
                reason,
                remedy: RESERVE_HUGE_PAGES.to_owned(),
                is_certain: true,
                risk: None,
            });
        }

        let demand = memory.map_or(demand, |memory| memory.demand_outside_pool(demand));
        let short = i128::from(demand.by_size) - self.free_memory_bytes(node);
        let short = u64::try_from(short).into_option().filter(|short| recovery_info.was_running && *short > 0)?;

        let mut reason = format!("{node} lacks {} of memory", format_size(short));
        let drained = self.facts.view.nodes_off_for_other_cases(&recovery_info.node);
        if !drained.is_empty() {
            reason += &format!(" while {} is out for maintenance", format_list(drained));
        }

        let needs_huge_pages = needs.setup.requirements.needs_huge_pages();
        let key = memory.and_then(|memory| memory.config_hint_for_more_room(demand.by_use, needs_huge_pages));
        let remedy = key.map_or_else(String::new, |key| format!("free memory on another node; {key}"));
        Some(UnmetRequirement { reason, remedy, is_certain: true, risk: None })
    }

    /// Returns a requirement that `node` does not meet. Free memory is not considered.
    pub(crate) fn unmet_requirement(&self, needs: &GuestNeeds, node: &NodeName) -> Option<UnmetRequirement> {
        find_unmet_requirement(needs, &self.resources_offered_by_node(node)?).map(|unmet| unmet.with_node_name(node))
    }

    /// Returns the reasons why the guest might not start on `node`.
    pub(crate) fn possible_start_obstacles(&self, needs: &GuestNeeds, node: &NodeName) -> Vec<UnmetRequirement> {
        let mut all = self
            .resources_offered_by_node(node)
            .map_or_else(Vec::new, |offer| find_uncertain_requirements(needs, &offer));
        let whole_devices = needs.requirements.mappings.values().filter(|mapping| !mapping.shareable);
        all.extend(whole_devices.filter_map(|mapping| {
            let user = self.device_users.get(&(node.clone(), mapping.name.clone()))?;
            Some(UnmetRequirement {
                reason: format!("may have no device of the mapping {} left: guest {user} uses one", mapping.name),
                remedy: "keep a device of that mapping free on another node".to_owned(),
                is_certain: false,
                risk: None,
            })
        }));
        all.into_iter().map(|unmet| unmet.with_node_name(node)).collect()
    }

    fn resources_offered_by_node(&self, node: &NodeName) -> Option<NodeOffer<'a>> {
        let (name, row) = self.facts.nodes.get_key_value(node)?;
        Some(NodeOffer { name, row, machine: self.facts.cluster.machines.get(node) })
    }

    fn reserve_devices(&mut self, guest: GuestId, setup: &GuestSetup, node: &NodeName) {
        for mapping in setup.requirements.mappings.values().filter(|mapping| !mapping.shareable) {
            self.device_users.insert((node.clone(), mapping.name.clone()), guest);
        }
    }

    /// Returns the node on which HA is expected to start the guest: its scheduler's choice, or else the allowed node
    /// with the most free memory.
    pub(crate) fn expected_ha_target(&self, recovery_info: &GuestRecoveryInfo) -> Option<NodeName> {
        self.ha.predicted_node(recovery_info).cloned().or_else(|| {
            let candidates = self.ha.allowed_nodes_or_reason(recovery_info).if_known("HA has no node for the guest")?;
            let allowed = self.other_nodes_with_rank(&recovery_info.node).filter(|(_, node)| candidates.contains(node));
            // HA knows nothing of faults.
            allowed.min_by_key(|((_, fullness), node)| (*fullness, *node)).map(|(_, node)| node.clone())
        })
    }

    /// Reserves the memory, devices and storage that this guest's recovery will use.
    pub(crate) fn reserve_capacity_for_open_restore(&mut self, restore: &GuestRestore) {
        let GuestRestore { recovery_info, restore_plan, progress, .. } = restore;
        if progress.is_open()
            && let Some(target) = self.expected_target(recovery_info, restore_plan)
        {
            self.ledger
                .reserve_capacity(&target, &resources_still_needed_by_recovery(restore, &target, self.facts.view));
            self.reserve_devices_for_plan(recovery_info, restore_plan, &target);
            self.reserve_memory_that_ha_overfills(recovery_info, restore_plan, &target);
        }
    }

    pub(crate) fn reserve_capacity_for_plan(&mut self, recovery_info: &GuestRecoveryInfo, plan: &RestorePlan) {
        if let Some(target) = self.expected_target(recovery_info, plan) {
            self.reserve_capacity_on_node(recovery_info, plan, &target);
        }
    }

    /// The plan's target, or the node on which HA has started the guest or is expected to.
    fn expected_target(&self, recovery_info: &GuestRecoveryInfo, plan: &RestorePlan) -> Option<NodeName> {
        if plan.target.is_some() || plan.way != RestoreMethod::Ha {
            return plan.target.clone();
        }
        let moved =
            last_listed_guest(recovery_info.guest, self.facts.view).filter(|row| row.node != recovery_info.node);
        moved.map(|row| row.node.clone()).or_else(|| self.expected_ha_target(recovery_info))
    }

    /// Reserves the guest's memory, devices and storage on `target`, even if the plan names another node.
    pub(crate) fn reserve_capacity_on_node(
        &mut self,
        recovery_info: &GuestRecoveryInfo,
        plan: &RestorePlan,
        target: &NodeName,
    ) {
        self.ledger.reserve_capacity(target, &resources_needed_by_restore_plan(recovery_info, plan, self.facts.view));
        self.reserve_devices_for_plan(recovery_info, plan, target);
        self.reserve_memory_that_ha_overfills(recovery_info, plan, target);
    }

    /// A plan with an obstacle reserves no memory. But HA starts a guest even on a node that lacks the memory for it.
    fn reserve_memory_that_ha_overfills(&mut self, guest: &GuestRecoveryInfo, plan: &RestorePlan, target: &NodeName) {
        if plan.way != RestoreMethod::Ha || plan.obstacle.is_none() {
            return;
        }
        let view = self.facts.view;
        let needs = self.guest_needs(guest, ArrivalMethod::StartByHa);
        let can_start = find_tie_to_node(&needs).is_none() && self.unmet_requirement(&needs, target).is_none();
        let has_arrived = last_listed_guest(guest.guest, view).is_some_and(|listed| &listed.node == target);
        if can_start && !has_arrived && self.ha.allowed_nodes_or_reason(guest).is_ok() {
            let started = RestorePlan { obstacle: None, ..plan.clone() };
            self.ledger.reserve_capacity(target, &resources_needed_by_restore_plan(guest, &started, view));
        }
    }

    fn reserve_devices_for_plan(&mut self, recovery_info: &GuestRecoveryInfo, plan: &RestorePlan, target: &NodeName) {
        if recovery_info.was_running && plan.obstacle.is_none() {
            self.reserve_devices(recovery_info.guest, &recovery_info.needs_of_plan(plan).setup, target);
        }
    }
}

pub(super) fn can_take_recovered_guests(node: &NodeName, facts: &RecoveryFacts) -> bool {
    let view = facts.view;
    let is_in_maintenance = view
        .ha_status()
        .is_known_and("the gate sends no job without HA's status", |ha| ha.is_maintenance_requested(node));
    // If unknown, the gate sends no job.
    let is_being_emptied = matches!(why_node_is_being_emptied(node, view), Ok(Some(_)));
    facts.nodes.get(node).is_some_and(|row| row.online)
        && !is_in_maintenance
        && !is_being_emptied
        && is_closed_to_recovery_by_case(node, view).is_known_and("the node is no target", |is_closed| !is_closed)
        && ensure_rebooted_since_takeover(node, view).is_ok()
}
