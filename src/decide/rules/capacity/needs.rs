//! What one guest takes of the node that it comes to.

use std::collections::BTreeMap;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{Guest, GuestDetail, GuestKind, GuestRequirements, PowerState, storage_name_of_volume};
use pitlane_model::plan::MoveMethod;
use pitlane_model::recovery::{
    GuestRecoveryInfo, GuestRestore, RECOVERY_SPACE_RESERVE, RecoveryNeeds, RestoreMethod, RestorePlan,
};
use pitlane_model::rules::PackingRules;

use super::last_listed_guest;
use crate::rules::placement::memory::round_up_memory_use;
use crate::view::{DecisionView, MemoryDemand, ResourceNeed};

/// What `guest` needs on its target when it leaves by this method.
pub(crate) fn resources_needed_on_target(
    guest: &Guest,
    detail: &GuestDetail,
    method: MoveMethod,
    packing: &PackingRules,
) -> ResourceNeed {
    // For its first seconds, the cluster lists a running guest as stopped and without any use.
    let used = if guest.power == PowerState::Stopped { guest.memory } else { guest.memory_used };
    let memory = MemoryDemand::for_arrival(guest.kind, guest.memory, used, packing);
    resources_needed_with_memory(memory, guest, detail, method, packing)
}

/// What `guest` needs on its home node when it returns.
pub(crate) fn resources_needed_at_home(
    guest: &Guest,
    detail: &GuestDetail,
    method: MoveMethod,
    packing: &PackingRules,
) -> ResourceNeed {
    resources_needed_with_memory(MemoryDemand::for_return(guest, packing), guest, detail, method, packing)
}

fn resources_needed_with_memory(
    memory: MemoryDemand,
    guest: &Guest,
    detail: &GuestDetail,
    method: MoveMethod,
    packing: &PackingRules,
) -> ResourceNeed {
    let memory = huge_page_demand(&detail.requirements, guest.memory, packing).unwrap_or(memory);
    // A guest that moves offline stays stopped, so it needs only disk space.
    let (memory, cpus) = if method == MoveMethod::Offline { Default::default() } else { (memory, guest.cpus) };
    ResourceNeed { memory, cpus, disks: disk_bytes_by_storage(detail) }
}

/// `None` unless the guest uses huge pages and pools are declared.
fn huge_page_demand(requirements: &GuestRequirements, bytes: u64, packing: &PackingRules) -> Option<MemoryDemand> {
    let uses_pool = !packing.hugepages.is_empty() && requirements.needs_huge_pages();
    uses_pool.then(|| MemoryDemand::for_huge_pages(bytes, packing))
}

/// The bytes that a move copies to each local storage. A replica already occupies its space, and is not counted.
pub(crate) fn disk_bytes_by_storage(detail: &GuestDetail) -> BTreeMap<String, u64> {
    let mut disks = BTreeMap::new();
    for (volume, bytes) in detail.volumes_to_copy_with_bytes() {
        let storage = storage_name_of_volume(volume).to_owned();
        *disks.entry(storage).or_insert(0) += bytes;
    }
    disks
}

/// The memory that a running guest takes on the node that it moves to.
pub(crate) fn arrival_memory_demand(guest: &Guest, packing: &PackingRules) -> MemoryDemand {
    MemoryDemand::for_arrival(guest.kind, guest.memory, guest.memory_used, packing)
}

/// What the guest was seen to use says nothing about a backup that has more memory, so all of that counts.
pub(crate) fn recovery_memory_demand(
    guest: &GuestRecoveryInfo,
    needs: &RecoveryNeeds<'_>,
    view: &DecisionView,
) -> MemoryDemand {
    if let Some(demand) = huge_page_demand(&needs.setup.requirements, needs.memory, &view.rules.packing) {
        return demand;
    }
    let listed = last_listed_guest(guest.guest, view).map_or(0, |row| row.memory_used);
    let used = if needs.memory > guest.memory { needs.memory } else { listed.max(guest.memory_used.unwrap_or(0)) };
    MemoryDemand::for_arrival(guest.kind, needs.memory, used, &view.rules.packing)
}

/// The value for [`GuestRecoveryInfo::memory_used`]. Without overcommit, every guest counts in full anyway.
pub(crate) fn memory_use_to_save(listed: &Guest, packing: &PackingRules) -> Option<u64> {
    let is_needed = packing.memory_overcommit > 1.0 && listed.memory_used > 0;
    is_needed.then(|| round_up_memory_use(listed.memory, listed.memory_used))
}

/// A test copy boots with all its memory, however little the guest uses.
pub(crate) fn test_copy_memory_demand(kind: GuestKind, configured_bytes: u64, packing: &PackingRules) -> MemoryDemand {
    let bytes = packing.memory_bytes_with_overhead(kind, configured_bytes);
    MemoryDemand { by_size: bytes, by_use: bytes, huge_pages: 0 }
}

/// A recovery needs no vCPUs, because a slow guest is better than a stopped one.
pub(crate) fn resources_needed_by_restore_plan(
    guest: &GuestRecoveryInfo,
    plan: &RestorePlan,
    view: &DecisionView,
) -> ResourceNeed {
    let planned = guest.needs_of_plan(plan);
    let mut need = ResourceNeed::default();
    if guest.was_running && plan.obstacle.is_none() {
        need.memory = recovery_memory_demand(guest, &planned, view);
    }
    // An overbooked restore would leave no room for the guests that certainly fit.
    if let RestoreMethod::Restore { to, .. } = &plan.way
        && !plan.is_overbooked
    {
        need.disks.insert(to.clone(), planned.space);
    }
    need
}

/// The free space that a storage must have before a recovery restores disks of this size to it.
pub(crate) fn space_with_reserve(disk_bytes: u64) -> u64 {
    disk_bytes.saturating_add(RECOVERY_SPACE_RESERVE)
}

/// The part of a recovery's need that the figures of its target do not include yet.
pub(crate) fn resources_still_needed_by_recovery(
    restore: &GuestRestore,
    target: &NodeName,
    view: &DecisionView,
) -> ResourceNeed {
    let mut need = resources_needed_by_restore_plan(&restore.recovery_info, &restore.restore_plan, view);
    let listed = last_listed_guest(restore.recovery_info.guest, view);
    if let Some(resident) = listed.filter(|row| &row.node == target && row.power != PowerState::Stopped) {
        let allocated = resident.memory_used.max(need.memory.huge_pages);
        need.memory = MemoryDemand { by_use: need.memory.by_use.saturating_sub(allocated), ..MemoryDemand::default() };
    }
    if restore.execution.was_placed_by_job {
        need.disks.clear();
    }
    need
}
