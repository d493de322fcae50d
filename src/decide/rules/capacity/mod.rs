//! The ledger of memory, vCPUs and storage, for drains, returns, recoveries, failbacks and restore tests: what each node
//! has left after its guests and those on their way to it. Planners choose from it, and the gate checks against it.

mod arrivals;
mod huge_pages;
mod needs;
mod node_room;
pub(crate) mod processor_load;

use std::collections::BTreeMap;

pub(crate) use arrivals::{expected_arrivals, targets_of_moving_guests};
pub(crate) use huge_pages::MemorySource;
pub use huge_pages::guests_to_read_for_huge_pages;
pub(super) use needs::{arrival_memory_demand, disk_bytes_by_storage};
pub(crate) use needs::{
    memory_use_to_save, recovery_memory_demand, resources_needed_at_home, resources_needed_by_restore_plan,
    resources_needed_on_target, resources_still_needed_by_recovery, space_with_reserve, test_copy_memory_demand,
};
pub(crate) use node_room::NodeRoom;
pub(super) use node_room::describe_vcpu_shortage;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{ClusterSnapshot, Guest, NodeStatus, PowerState};
use pitlane_model::owed::GuestDebt;
use pitlane_model::recovery::GuestRecoveryInfo;
use pitlane_model::wait::Wait;

use crate::rules::placement::memory::bytes_counted_against_memory_limit;
use crate::view::{ArrivalCause, DecisionView, GuestArrival, LastReading, MemoryDemand, ResourceNeed};

/// The guests of the recovery catalog. They stand in for what cannot be read.
type SavedGuests = BTreeMap<GuestId, GuestRecoveryInfo>;

/// Who asks for room. That decides whose claims come first.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RoomUser {
    /// A drain or a return.
    Case,
    /// It reserves room for all recoveries itself, in their order.
    RecoveryPlan,
    RecoveryJob,
    FailbackOrTest,
}

impl RoomUser {
    fn gives_way_to(self, cause: &ArrivalCause) -> bool {
        match cause {
            ArrivalCause::Migration { .. } | ArrivalCause::Failback => true,
            ArrivalCause::RunningRecovery => self != Self::RecoveryPlan,
            // Two queued guests that kept room for each other would both stay down.
            ArrivalCause::QueuedRecovery => matches!(self, Self::Case | Self::FailbackOrTest),
            // A drain or an outage cancels the test. What the copy uses until then is in its node's figures.
            ArrivalCause::TestCopy => self == Self::FailbackOrTest,
            // A guest that is down does not wait for a test.
            ArrivalCause::UncancellableTestCopy => matches!(self, Self::Case | Self::FailbackOrTest),
        }
    }
}

#[derive(Clone)]
pub(crate) struct CapacityLedger<'a> {
    rooms: BTreeMap<&'a NodeName, NodeRoom>,
}

impl<'a> CapacityLedger<'a> {
    /// The room on `nodes` by the last readings, of any age. A node of unknown size is left out.
    pub(crate) fn new(
        nodes: impl IntoIterator<Item = (&'a NodeName, &'a NodeStatus)>,
        user: RoomUser,
        saved: Option<&SavedGuests>,
        view: &DecisionView,
    ) -> Self {
        Self::with_arrivals(nodes, &expected_arrivals(user, view), saved, view)
    }

    /// The room on one node by fresh readings. `asking_guest` does not compete with its own reservation.
    pub(crate) fn for_node(
        node: &NodeName,
        user: RoomUser,
        asking_guest: Option<GuestId>,
        view: &DecisionView<'a>,
    ) -> Result<Self, Wait> {
        // Only HA's status names the guests that HA is moving.
        view.ha_status()?;
        let mut arrivals = expected_arrivals(user, view);
        arrivals.retain(|arrival| Some(arrival.guest) != asking_guest);
        // The catalog is not read in every turn, and a case must get the same answer in each.
        let catalog = if user == RoomUser::Case {
            None
        } else {
            view.seen.recovery_catalog.last_known("unknown sizes stay unknown")
        };
        let saved = catalog.map(|catalog| &catalog.guests);
        Ok(Self::with_arrivals(view.cluster()?.nodes.get_key_value(node), &arrivals, saved, view))
    }

    fn with_arrivals(
        nodes: impl IntoIterator<Item = (&'a NodeName, &'a NodeStatus)>,
        arrivals: &[GuestArrival],
        saved: Option<&SavedGuests>,
        view: &DecisionView,
    ) -> Self {
        let rooms =
            nodes.into_iter().filter_map(|(node, row)| Some((node, NodeRoom::without_guests(node, row, view)?)));
        let mut ledger = Self { rooms: rooms.collect() };

        // If unknown, the saved guests count.
        for (id, guest) in last_snapshot(view).into_iter().flat_map(|cluster| &cluster.guests) {
            ledger.deduct_listed_guest(*id, guest, saved, view);
        }
        for guest in saved.into_iter().flat_map(SavedGuests::values) {
            ledger.deduct_guest_without_listed_size(guest, view);
        }
        for arrival in arrivals {
            ledger.deduct_arrival(arrival, saved.and_then(|saved| saved.get(&arrival.guest)));
        }
        ledger
    }

    pub(crate) fn room_of(&self, node: &NodeName) -> Option<&NodeRoom> {
        self.rooms.get(node)
    }

    pub(crate) fn rooms_by_node(&self) -> impl Iterator<Item = (&'a NodeName, &NodeRoom)> {
        self.rooms.iter().map(|(node, room)| (*node, room))
    }

    /// Space on a shared storage is taken from all nodes.
    pub(crate) fn reserve_capacity(&mut self, target: &NodeName, need: &ResourceNeed) {
        if let Some(room) = self.rooms.get_mut(target) {
            room.memory.reserve_memory(need.memory);
            room.cpus -= i128::from(need.cpus) * 100;
        }
        for (storage, bytes) in &need.disks {
            for (node, room) in &mut self.rooms {
                if *node == target || room.storages.get(storage).is_some_and(|status| status.shared) {
                    room.reserve_disk_space(storage, *bytes);
                }
            }
        }
    }

    fn deduct_listed_guest(&mut self, id: GuestId, guest: &Guest, saved: Option<&SavedGuests>, view: &DecisionView) {
        let Some(room) = self.rooms.get_mut(&guest.node) else { return };
        if guest.power == PowerState::Stopped {
            return;
        }

        let packing = &view.rules.packing;
        room.cpus -= i128::from(guest.cpus) * 100;
        let source = MemorySource::of_guest(id, guest, saved, view);
        if source != MemorySource::Ordinary {
            room.memory.reserve_huge_pages(guest.memory);
        }

        if guest.memory == 0 && !guest.template {
            room.guest_of_unknown_size.get_or_insert(id);
        } else if source == MemorySource::HugePages && room.memory.has_huge_page_pool() {
            let overhead = room.memory.demand_outside_pool(MemoryDemand::for_huge_pages(guest.memory, packing));
            room.memory.deduct_resident_guest(overhead.by_size);
        } else if find_debt(id, view).is_some_and(|debt| debt.home != guest.node) {
            // A guest that a drain has brought here may still grow to its planned size, as a restarted container does.
            let planned = arrival_memory_demand(guest, packing);
            let growth = planned.by_use.saturating_sub(guest.memory_used);
            room.memory.reserve_memory(MemoryDemand { by_use: growth, ..planned });
        } else {
            room.memory.deduct_resident_guest(bytes_counted_against_memory_limit(guest.kind, guest.memory, packing));
        }
    }

    fn deduct_guest_without_listed_size(&mut self, saved: &GuestRecoveryInfo, view: &DecisionView) {
        let node = match last_listed_guest(saved.guest, view) {
            Some(listed) if listed.memory == 0 && listed.power != PowerState::Stopped => &listed.node,
            None if saved.was_running => &saved.node,
            _ => return,
        };
        if let Some(room) = self.rooms.get_mut(node) {
            if saved.setup.requirements.needs_huge_pages() && room.memory.has_huge_page_pool() {
                room.memory.reserve_huge_pages(saved.memory);
                return;
            }
            let bytes = bytes_counted_against_memory_limit(saved.kind, saved.memory, &view.rules.packing);
            room.memory.deduct_resident_guest(bytes);
        }
    }

    fn deduct_arrival(&mut self, arrival: &GuestArrival, saved: Option<&GuestRecoveryInfo>) {
        self.reserve_capacity(&arrival.to, &arrival.need);
        let Some(room) = self.rooms.get_mut(&arrival.to) else { return };
        if arrival.is_memory_unknown {
            room.guest_of_unknown_size.get_or_insert(arrival.guest);
        }
        let Some(wait) = &arrival.unknown_disks else { return };
        // The saved configuration stands in for the unread disks. Without it, other guests wait for local storage here.
        let Some(saved) = saved.filter(|saved| !saved.setup.disks.is_empty()) else {
            room.unknown_disks = Some(wait.clone());
            return;
        };
        let has_replica = saved.replicas.iter().any(|job| job.target.as_ref() == Some(&arrival.to));
        for disk in saved.setup.disks.iter().filter(|disk| !(has_replica && disk.replicated)) {
            if room.storages.get(disk.storage_name()).is_some_and(|status| !status.shared) {
                room.reserve_disk_space(disk.storage_name(), disk.bytes);
            }
        }
    }
}

/// Whether the node has room for all these guests together, beside those that are on their way to it.
pub(crate) fn has_room_for_all(
    node: &NodeName,
    guests: impl IntoIterator<Item = GuestId>,
    view: &DecisionView,
) -> Result<bool, Wait> {
    let mut ledger = CapacityLedger::for_node(node, RoomUser::Case, None, view)?;
    let in_ledger = targets_of_moving_guests(view);
    for id in guests.into_iter().filter(|id| in_ledger.get(id) != Some(node)) {
        let Some(guest) = view.cluster()?.guests.get(&id).filter(|guest| guest.node != *node) else { continue };
        let Some(mut room) = ledger.room_of(node).cloned() else { return Ok(false) };
        if find_debt(id, view).is_some_and(|debt| debt.home == *node) {
            room = room.with_limits_for_return(node, view)?;
        }

        let arrival = GuestArrival::by_migration(id, guest, node, view);
        let is_known =
            !arrival.is_memory_unknown && arrival.unknown_disks.is_none() && room.guest_of_unknown_size.is_none();
        if !is_known || room.find_shortage(&arrival.need)?.is_some() {
            return Ok(false);
        }
        ledger.reserve_capacity(node, &arrival.need);
    }
    Ok(true)
}

pub(crate) fn last_listed_guest<'a>(id: GuestId, view: &DecisionView<'a>) -> Option<&'a Guest> {
    last_snapshot(view)?.guests.get(&id)
}

fn last_snapshot<'a>(view: &DecisionView<'a>) -> Option<&'a ClusterSnapshot> {
    view.seen.pve.first.last_known("the gate asks `for_node`, which needs a fresh one")
}

fn find_debt<'a>(id: GuestId, view: &DecisionView<'a>) -> Option<&'a GuestDebt> {
    view.active_cases.iter().find_map(|case| case.owed.guests.get(&id))
}
