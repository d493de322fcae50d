//! Tells the guards on a node what the plan counts on. They are never stricter than the planner, which would otherwise
//! offer the same refused plan again.

use pitlane_model::recovery::{GuardSettings, GuestRestore, MovableDisks, RECOVERY_SPACE_RESERVE, RestoreMethod};

use super::has_original_file;
use crate::features::recovery::plan::{
    LostResources, RecoveryFacts, node_can_use_storage, recovery_memory_margin_mib, to_mib,
};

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

/// The disks that the plan allows for; a guard stops at any other in the guest's file. `None` switches that check off.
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
