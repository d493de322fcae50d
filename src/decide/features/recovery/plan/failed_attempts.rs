//! What a failed attempt rules out for the next plan: the storage or node that had no room, or the backup or replica.

use pitlane_model::ids::NodeName;
use pitlane_model::recovery::{FailedAttempt, GuestRestore, OutsideCause, RestoreMethod, RestoreProgress};

use super::facts::RecoveryFacts;
use super::memory_margin::recovery_memory_margin_mib;
use crate::rules::capacity::{last_listed_guest, space_with_reserve};

/// The planned backup, if nothing shows that it was tried.
pub(crate) fn find_untried_backup(restore: &GuestRestore, facts: &RecoveryFacts) -> Option<String> {
    if !restore.is_from_backup() || !restore.progress.is_open() {
        return None;
    }
    let execution = &restore.execution;
    // After a report, a file that is parked or being put back has moved because of the earlier attempt.
    let is_listed = last_listed_guest(restore.recovery_info.guest, facts.view).is_some();
    let is_left_over = !restore.failed.is_empty() && (!is_listed || execution.parked.is_some());
    let has_moved = !is_left_over && restore.progress != RestoreProgress::Waiting;
    let was_tried = has_moved || execution.was_placed_by_job || execution.failure.is_some();
    if was_tried || find_full_target(restore, facts).is_some() {
        return None;
    }
    // If every backup has failed, the plan has one that is given up already.
    restore.restore_plan.attempt_id().filter(|id| !restore.failed.is_avoided(id)).map(str::to_owned)
}

/// The listed backups that were reported as failed, in the order of the reports.
pub(crate) fn list_given_up_backups(restore: &GuestRestore) -> Vec<String> {
    let is_listed = |id: &&str| restore.recovery_info.backups.iter().any(|copy| copy.backup.volume == *id);
    restore.failed.avoided().iter().filter_map(FailedAttempt::source).filter(is_listed).map(str::to_owned).collect()
}

/// The storage or node that had no room for the guest's restore.
pub(crate) fn find_full_target(restore: &GuestRestore, facts: &RecoveryFacts) -> Option<FailedAttempt> {
    let RestoreMethod::Restore { to, .. } = &restore.restore_plan.way else { return None };
    let node = restore.restore_plan.target.as_ref()?;
    match restore.execution.failure.as_ref().and_then(|failure| failure.outside_cause) {
        Some(OutsideCause::NoSpace) => Some(full_storage(node, to, facts)),
        Some(OutsideCause::NoMemory) => Some(FailedAttempt::FullNode(node.clone())),
        Some(OutsideCause::StorageAway) => None,
        // A job reports a lack of room itself, so this one has failed for another reason.
        None if restore.execution.failure.is_some() => None,
        None if is_storage_seen_too_full(restore, node, to, facts) => Some(full_storage(node, to, facts)),
        None => is_node_seen_too_full(restore, node, facts).then(|| FailedAttempt::FullNode(node.clone())),
    }
}

/// Pasted commands report no cause. The storage's figures tell it, unless they include the restored disks.
fn is_storage_seen_too_full(restore: &GuestRestore, node: &NodeName, storage: &str, facts: &RecoveryFacts) -> bool {
    let has_arrived = last_listed_guest(restore.recovery_info.guest, facts.view).is_some_and(|row| &row.node == node);
    let free = facts.nodes.get(node).and_then(|row| row.storages.get(storage)?.free);
    !has_arrived
        && !restore.restore_plan.is_overbooked
        && free.is_some_and(|free| free < space_with_reserve(restore.planned_needs().space))
}

/// Whether the memory guard of the pasted commands refuses with the node's present figures.
fn is_node_seen_too_full(restore: &GuestRestore, node: &NodeName, facts: &RecoveryFacts) -> bool {
    let Some(margin_mib) = recovery_memory_margin_mib(restore, facts) else { return false };
    let Some(capacity) = facts.nodes.get(node).and_then(|row| row.capacity) else { return false };
    let free_mib = capacity.memory.saturating_sub(capacity.memory_used) >> 20;
    let needed_mib = (restore.planned_needs().memory >> 20).saturating_add_signed(margin_mib);
    free_mib < needed_mib
}

pub(super) fn full_storage(node: &NodeName, storage: &str, facts: &RecoveryFacts) -> FailedAttempt {
    let node = (!facts.cluster.is_storage_shared(storage)).then(|| node.clone());
    FailedAttempt::FullStorage { storage: storage.to_owned(), node }
}
