//! Keeps the descriptions of backups in the recovery catalog and in outages. A backup never changes, so it is read once.

mod finding;
mod read_plan;
mod retries;

pub(crate) use finding::guessed_content_finding;
use pitlane_model::recovery::{BackupDescription, GuestRecoveryInfo, GuestRestore, RecoveryCatalog, RestoreMethod};
use pitlane_model::seen::PortError;
use pitlane_model::state::StoredState;
use pitlane_model::time::Time;
pub use read_plan::{DescriptionRead, DescriptionReadPlan, DescriptionSource, plan_description_reads};
pub use retries::retry_failed_descriptions;

use super::facts::RecoveryFacts;

/// Stores a description, or the errors of all sources that were tried.
pub fn record_description(
    catalog: &mut RecoveryCatalog,
    read: &DescriptionRead,
    answer: Result<BackupDescription, Vec<PortError>>,
    now: Time,
) {
    let failures = &mut catalog.cluster.description_failures;
    match answer {
        Ok(description) => {
            failures.remove(&read.store);
            failures.remove(&read.volume);
            if let Some(guest) = catalog.guests.get_mut(&read.guest) {
                guest.descriptions.insert(read.volume.clone(), description);
            }
        }
        Err(errors) => retries::record_failure(failures, read, &errors, now),
    }
}

/// Drops the descriptions of backups that are gone, or older than all that would be used. One that may be another
/// guest's stays while it is listed, because that backup would otherwise be chosen and read again.
fn prune_descriptions(guest: &mut GuestRecoveryInfo, oldest_used_at: Option<Time>) {
    let GuestRecoveryInfo { descriptions, backups, setup, .. } = guest;
    descriptions.retain(|volume, description| {
        let Some(copy) = backups.iter().find(|copy| copy.backup.volume == *volume) else { return false };
        let is_superseded = oldest_used_at.is_some_and(|at| copy.backup.at < at);
        !is_superseded || setup.identity.uuid_or_macs() != description.setup.identity.uuid_or_macs()
    });
}

fn planned_volume(restore: &GuestRestore) -> Option<&String> {
    let RestoreMethod::Restore { volume, .. } = &restore.restore_plan.way else { return None };
    volume.as_ref()
}

/// Whether the plan restores a backup that has since turned out to be denied to the nodes.
pub(super) fn is_planned_backup_denied(restore: &GuestRestore, facts: &RecoveryFacts) -> bool {
    let failure = planned_volume(restore).and_then(|volume| facts.cluster.description_failures.get(volume));
    failure.is_some_and(|failure| failure.is_denied)
}

/// The backups that outages plan to restore, and whose content they only guess.
pub fn guessed_backups_in_outages(state: &StoredState) -> impl Iterator<Item = &String> {
    let restores = state.outages.iter().flat_map(|outage| &outage.lines);
    restores.filter(|restore| restore.may_be_replanned()).filter_map(|restore| {
        planned_volume(restore).filter(|volume| !restore.recovery_info.descriptions.contains_key(*volume))
    })
}

/// Gives a recovery that has not begun the descriptions that it lacks, and plans it again if a backup matters to it.
pub(crate) fn replan_with_new_descriptions(restore: &mut GuestRestore, facts: &RecoveryFacts) {
    let Some(saved) = facts.guests.get(&restore.recovery_info.guest) else { return };
    for (volume, description) in &saved.descriptions {
        if restore.recovery_info.descriptions.contains_key(volume) {
            continue;
        }
        restore.recovery_info.descriptions.insert(volume.clone(), description.clone());
        // A plan that gives up disks may become a restore if the backup turns out to hold them.
        if restore.is_from_backup() || !restore.restore_plan.unrecovered_disks.is_empty() {
            restore.reset_restore_plan();
        }
    }
}

/// A restore may have begun on a guess. Its description still decides which of the old volumes are outdated.
pub(crate) fn add_description_of_restored_backup(restore: &mut GuestRestore, facts: &RecoveryFacts) {
    let Some(saved) = facts.guests.get(&restore.recovery_info.guest) else { return };
    let described = planned_volume(restore).and_then(|volume| saved.descriptions.get_key_value(volume));
    if let Some((volume, description)) = described {
        restore.recovery_info.descriptions.entry(volume.clone()).or_insert_with(|| description.clone());
    }
}
