//! Tells the guards on a node what the plan counts on. They are never stricter than the planner, which would otherwise
//! offer the same refused plan again.

use pitlane_model::recovery::{GuardSettings, GuestRestore, MovableDisks, RECOVERY_SPACE_RESERVE, RestoreMethod};

use super::adjustments::node_can_use_storage;
use super::backups::LostResources;
use super::facts::RecoveryFacts;
use super::steps::has_original_file;
use crate::placement::memory::MemoryDemand;

pub(crate) fn guard_settings_for_recovery(
    restore: &GuestRestore,
    loss: &LostResources,
    facts: &RecoveryFacts,
) -> GuardSettings {
    GuardSettings {
        keep_free_space_mib: RECOVERY_SPACE_RESERVE >> 20,
        memory_margin_mib: recovery_memory_margin_mib(restore, facts),
        movable_disks: find_movable_disks(restore, loss, facts),
        is_storage_overbooked: restore.restore_plan.is_overbooked,
    }
}

pub(crate) fn guard_settings_for_test(facts: &RecoveryFacts) -> GuardSettings {
    let rules = facts.view.rules;
    let tests = rules.recovery.tests.as_ref();
    let keep_free_memory = tests.map_or(0, |tests| tests.keep_free_memory);
    GuardSettings {
        keep_free_space_mib: tests.map_or(0, |tests| tests.keep_free_space >> 20),
        memory_margin_mib: Some(to_mib(keep_free_memory) - to_mib(rules.packing.reclaimable_memory)),
        ..GuardSettings::default()
    }
}

/// The guest's present use is left out, because the printed commands would otherwise change with every poll.
pub(super) fn recovery_memory_margin_mib(restore: &GuestRestore, facts: &RecoveryFacts) -> Option<i64> {
    let guest = &restore.recovery_info;
    let is_started = guest.runs && restore.restore_plan.obstacle.is_none();
    // A node does not count its free huge pages as available memory.
    let needs_memory = is_started && !restore.planned_needs().setup.requirements.needs_huge_pages();
    if !needs_memory {
        return None;
    }
    let memory = restore.backup_content().map_or(guest.memory, |content| content.memory);
    let packing = &facts.view.rules.packing;
    let least_use = MemoryDemand::for_arrival(guest.kind, memory, 0, packing).by_use;
    Some(-to_mib(memory.saturating_sub(least_use)) - to_mib(packing.reclaimable_memory))
}

fn find_movable_disks(restore: &GuestRestore, loss: &LostResources, facts: &RecoveryFacts) -> Option<MovableDisks> {
    let guest = &restore.recovery_info;
    let volumes = guest.setup.disks.iter().map(|disk| disk.volume.clone()).collect();
    if matches!(restore.restore_plan.way, RestoreMethod::Restore { .. }) {
        let is_original_file = has_original_file(restore, &loss.node, facts);
        return is_original_file.then_some(MovableDisks { volumes, ..MovableDisks::default() });
    }
    if !matches!(restore.restore_plan.way, RestoreMethod::Move | RestoreMethod::Replica { .. }) {
        return None;
    }
    let target = restore.restore_plan.target.as_ref()?;
    let storages = facts.cluster.stores.iter().filter(|(name, store)| {
        let holds_disks = store.content.contains("images") || store.content.contains("rootdir");
        holds_disks && facts.cluster.is_storage_shared(name) && node_can_use_storage(target, name, loss, facts)
    });
    Some(MovableDisks { volumes, storages: storages.map(|(name, _)| name.clone()).collect() })
}

fn to_mib(bytes: u64) -> i64 {
    (bytes >> 20).cast_signed()
}
