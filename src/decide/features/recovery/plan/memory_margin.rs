//! How much memory a node must have left after a recovery. The plan and the guard on the node use the same margin.

use pitlane_model::recovery::GuestRestore;

use super::facts::RecoveryFacts;
use crate::view::MemoryDemand;

/// The guest's present use is left out, because the printed commands would otherwise change with every poll.
pub(crate) fn recovery_memory_margin_mib(restore: &GuestRestore, facts: &RecoveryFacts) -> Option<i64> {
    let guest = &restore.recovery_info;
    let is_started = guest.was_running && restore.restore_plan.obstacle.is_none();
    // A node does not count its free huge pages as available memory.
    let needs_memory = is_started && !restore.planned_needs().setup.requirements.needs_huge_pages();
    if !needs_memory {
        return None;
    }
    let memory = restore.backup_content().map_or(guest.memory, |content| content.memory);
    let packing = &facts.view.rules.packing;
    let least_use = MemoryDemand::for_arrival(guest.kind, memory, 0, packing).by_use;
    // The margin is added to the guest's configured memory. It is negative as far as memory may be overcommitted.
    Some(-to_mib(memory.saturating_sub(least_use)) - to_mib(packing.reclaimable_memory))
}

pub(crate) fn to_mib(bytes: u64) -> i64 {
    (bytes >> 20).cast_signed()
}
