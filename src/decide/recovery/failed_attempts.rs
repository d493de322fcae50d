//! What the next plan avoids after a failed attempt: the storage or the node if it lacked room, and otherwise the backup
//! or replica. `GuestRestore::failed` has one ID for each attempt.

use pitlane_model::ids::NodeName;
use pitlane_model::recovery::{GuestRestore, OutsideCause, RestoreMethod};

use super::facts::RecoveryFacts;
use super::guard_settings::recovery_memory_margin_mib;
use crate::capacity::{last_listed_guest, space_with_reserve};

/// No ID of a storage, a volume or a replication job begins like this.
const FULL_TARGET_PREFIX: &str = "@full/";
/// Replaces the ID of a backup that an operator has chosen again, so that the attempt still counts.
const WITHDRAWN_REPORT_ID: &str = "@withdrawn";

pub(super) fn withdraw_failure_report(restore: &mut GuestRestore, volume: &str) {
    for id in restore.failed.iter_mut().filter(|id| id.as_str() == volume) {
        WITHDRAWN_REPORT_ID.clone_into(id);
    }
}

/// Refuses a report about an earlier plan, such as one from a page that was not reloaded.
pub(super) fn ensure_source_is_planned(restore: &GuestRestore, source: Option<&str>) -> Result<(), String> {
    if source.is_none() || source == restore.restore_plan.attempt_id() {
        return Ok(());
    }
    let guest = restore.recovery_info.guest;
    Err(format!("the plan for guest {guest} does not use the reported backup or replica; read the current plan first"))
}

/// `None` if the guest has no plan.
pub(super) fn id_to_avoid_after_failure(restore: &GuestRestore, reason: &str, facts: &RecoveryFacts) -> Option<String> {
    if let Some(target) = find_full_target_id(restore, facts) {
        return Some(target);
    }
    if restore.is_from_backup() && OutsideCause::is_lack_of_room_quoted(reason) {
        // The room is back, or the plan has another target already. The attempt counts, and nothing is avoided.
        return Some(format!("{FULL_TARGET_PREFIX}past"));
    }
    restore.restore_plan.attempt_id().map(str::to_owned)
}

/// The storage or node that had no room for the guest's restore.
pub(super) fn find_full_target_id(restore: &GuestRestore, facts: &RecoveryFacts) -> Option<String> {
    let RestoreMethod::Restore { to, .. } = &restore.restore_plan.way else { return None };
    let node = restore.restore_plan.target.as_ref()?;
    match restore.execution.failure.as_ref().and_then(|failure| failure.outside_cause) {
        Some(OutsideCause::NoSpace) => Some(full_storage_id(node, to, facts)),
        Some(OutsideCause::NoMemory) => Some(full_node_id(node)),
        Some(OutsideCause::StorageAway) => None,
        None if restore.execution.failure.is_some() => None,
        None if is_storage_seen_too_full(restore, node, to, facts) => Some(full_storage_id(node, to, facts)),
        None => is_node_seen_too_full(restore, node, facts).then(|| full_node_id(node)),
    }
}

/// Pasted commands report no cause. The storage's figures tell it, unless they include the restored disks.
fn is_storage_seen_too_full(restore: &GuestRestore, node: &NodeName, storage: &str, facts: &RecoveryFacts) -> bool {
    let has_arrived = last_listed_guest(restore.recovery_info.guest, facts.view).is_some_and(|row| &row.node == node);
    let free = facts.nodes.get(node).and_then(|row| row.storages.get(storage)?.free);
    !has_arrived && free.is_some_and(|free| free < space_with_reserve(restore.planned_needs().space))
}

/// Whether the memory guard of the pasted commands refuses with the node's present figures.
fn is_node_seen_too_full(restore: &GuestRestore, node: &NodeName, facts: &RecoveryFacts) -> bool {
    let Some(margin_mib) = recovery_memory_margin_mib(restore, facts) else { return false };
    let Some(capacity) = facts.nodes.get(node).and_then(|row| row.capacity) else { return false };
    let free_mib = capacity.memory.saturating_sub(capacity.memory_used) >> 20;
    let needed_mib = (restore.planned_needs().memory >> 20).saturating_add_signed(margin_mib);
    free_mib < needed_mib
}

pub(super) fn full_storage_id(node: &NodeName, storage: &str, facts: &RecoveryFacts) -> String {
    if facts.cluster.is_storage_shared(storage) {
        format!("{FULL_TARGET_PREFIX}storage/{storage}")
    } else {
        format!("{FULL_TARGET_PREFIX}storage/{storage}/{node}")
    }
}

pub(super) fn full_node_id(node: &NodeName) -> String {
    format!("{FULL_TARGET_PREFIX}node/{node}")
}

pub(super) fn is_full_target_id(id: &str) -> bool {
    id.starts_with(FULL_TARGET_PREFIX)
}
