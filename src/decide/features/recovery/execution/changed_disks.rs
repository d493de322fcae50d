//! Corrects a recovery when the guest's file or its backup turns out to have other disks than the plan assumed. A disk
//! may have been added or moved between the last reading and the failure.

use pitlane_model::observed::{DriveSetting, GuestDisk, GuestSetup};
use pitlane_model::recovery::{
    DiskEntry, ExecutionEvent, GuestRecoveryInfo, GuestRestore, Outage, RecoveryCatalog, RestoreJobStatus,
    RestoreProgress, RestoreRefusal, VolumeFate,
};

use super::requests::give_up_copy;
use crate::features::recovery::guest_identity::{last_config_read_time, record_added_disks};
use crate::features::recovery::plan::RecoveryFacts;

/// Discards the plan of a guest whose job has failed, if its real file is known and has other disks. `status` is that
/// of a job that was reported in this turn. The new plan needs a new approval.
pub(super) fn replan_from_real_file(
    restore: &mut GuestRestore,
    status: Option<&RestoreJobStatus>,
    facts: &RecoveryFacts,
) -> Option<ExecutionEvent> {
    let is_down = restore.progress.is_open() && restore.progress.running_since().is_none();
    if restore.execution.failure.is_none() || restore.execution.has_unfinished_changes() || !is_down {
        return None;
    }

    if let Some(status) = status.filter(|status| !status.found_disks.is_empty()) {
        let setup = setup_with_found_disks(&restore.recovery_info.setup, &status.found_disks)?;
        adopt_setup(restore, setup, facts);
    } else if let Some(status) = status.filter(|status| status.refusal == Some(RestoreRefusal::ReplicaUnusable)) {
        find_disk_without_replica(&mut restore.recovery_info, status.missing_replica.as_deref()?)?.replicated = false;
    } else if !restore.execution.was_placed_by_job {
        // The file is still on the failed node, where the API cannot read it.
        return None;
    } else {
        let target = restore.restore_plan.target.clone()?;
        let setup = find_changed_setup_of_moved_guest(restore, facts)?;
        adopt_setup(restore, setup, facts);
        // The attempt counts, but rules out no backup or replica. The next plan starts from the moved file.
        restore.failed.record(None);
        restore.config_node = target;
    }

    discard_outdated_plan(restore);
    Some(ExecutionEvent::CalledOff {
        guest: restore.recovery_info.guest,
        name: restore.recovery_info.name.clone(),
        why: "its disks were changed shortly before the failure, so it gets a new plan".to_owned(),
    })
}

/// Discards the plan of a guest whose pasted block has found other disks. No backup or replica is given up.
pub(crate) fn replan_from_reported_disks(
    restore: &mut GuestRestore,
    disks: &[DiskEntry],
    facts: &RecoveryFacts,
) -> Result<(), String> {
    let guest = restore.recovery_info.guest;
    if !restore.may_be_replanned() {
        return Err(format!("the recovery of guest {guest} has begun, so this list of disks is outdated"));
    }
    let setup = setup_with_found_disks(&restore.recovery_info.setup, disks)
        .ok_or_else(|| format!("the plan of guest {guest} has these disks already; use its current block"))?;
    adopt_setup(restore, setup, facts);
    discard_outdated_plan(restore);
    Ok(())
}

fn discard_outdated_plan(restore: &mut GuestRestore) {
    restore.progress = RestoreProgress::Waiting;
    restore.reset_restore_plan();
    give_up_copy(&mut restore.execution, false);
    restore.execution.is_offer_announced = false;
}

/// Lets the next plan start from the file that the given-up plan has moved, if that has other disks.
pub(crate) fn adopt_moved_file(restore: &mut GuestRestore, facts: &RecoveryFacts) {
    if let Some(setup) = find_changed_setup_of_moved_guest(restore, facts) {
        adopt_setup(restore, setup, facts);
    }
}

/// Adds the local disks that a backup turns out to lack, if it was read only after its restore had begun.
pub(crate) fn record_further_lost_disks(restore: &mut GuestRestore, facts: &RecoveryFacts) {
    if !restore.is_from_backup() || restore.recovered_at().is_none() {
        return;
    }
    let is_shared = |disk: &GuestDisk| facts.cluster.is_storage_shared(disk.storage_name());
    let fates = restore.recovery_info.volume_fates(&restore.restore_plan, is_shared);
    for (disk, fate) in fates {
        if fate == VolumeFate::Lost && !restore.restore_plan.unrecovered_disks.contains(&disk.key) {
            restore.restore_plan.unrecovered_disks.push(disk.key.clone());
        }
    }
}

/// Gives the catalog the disks that a job has found, so that the card agrees with the plan. The API cannot read a guest
/// of a dead node.
pub(crate) fn save_found_disks(catalog: &mut RecoveryCatalog, outage: &Outage) {
    for restore in outage.lines.iter().filter(|restore| restore.progress.is_open()) {
        let found = &restore.recovery_info;
        let Some(saved) = catalog.guests.get_mut(&found.guest) else { continue };
        // A configuration that the catalog has read since the failure is newer than what the job found.
        let is_same_reading = saved.node == outage.node
            && saved.history.setup_read_at == found.history.setup_read_at
            && last_config_read_time(saved, &catalog.cluster) <= Some(outage.since);
        if is_same_reading && saved.setup.disks != found.setup.disks {
            saved.setup.clone_from(&found.setup);
            saved.history.added_disks.clone_from(&found.history.added_disks);
        }
    }
}

fn adopt_setup(restore: &mut GuestRestore, setup: GuestSetup, facts: &RecoveryFacts) {
    let previous = restore.recovery_info.clone();
    restore.recovery_info.setup = setup;
    record_added_disks(&mut restore.recovery_info, &previous, facts.cluster);
}

/// The disk of this dataset, if it may have been added after the last replication.
fn find_disk_without_replica<'g>(guest: &'g mut GuestRecoveryInfo, dataset: &str) -> Option<&'g mut GuestDisk> {
    let (_, name) = dataset.rsplit_once('/')?;
    let disk = guest.setup.disks.iter_mut().find(|disk| disk.replicated && disk.volume.ends_with(name))?;
    // The history has only the disks that backups include.
    let may_be_new = !disk.backed_up || guest.history.added_disks.contains_key(&disk.key);
    may_be_new.then_some(disk)
}

/// `None` if the node has found the disks of the plan, so that a new plan would fail in the same way.
fn setup_with_found_disks(planned: &GuestSetup, found: &[DiskEntry]) -> Option<GuestSetup> {
    let mut setup = planned.clone();
    setup.disks.clear();
    setup.drive_options.clear();
    for entry in found {
        setup.add_disk(&entry.key, &DriveSetting::parse(&entry.to_config_value()));
    }
    let is_planned =
        |disk: &GuestDisk| planned.disks.iter().any(|old| old.key == disk.key && old.volume == disk.volume);
    let is_changed = setup.disks.len() != planned.disks.len() || !setup.disks.iter().all(is_planned);
    is_changed.then_some(setup)
}

/// The planned setup with the disks of the moved file; `None` unless that has a local disk that the plan lacks.
fn find_changed_setup_of_moved_guest(restore: &GuestRestore, facts: &RecoveryFacts) -> Option<GuestSetup> {
    let planned = &restore.recovery_info;
    let moved = facts.guests.get(&planned.guest)?;
    // A restored file has the backup's disks, and a file that has not moved has not been read again.
    if restore.is_from_backup() || moved.node == planned.node {
        return None;
    }
    // The recovery itself has detached or replaced these.
    let is_left_out = |disk: &GuestDisk| restore.restore_plan.unrecovered_disks.contains(&disk.key);
    let mut setup = planned.setup.clone();
    setup.disks = moved.setup.disks.iter().filter(|disk| !is_left_out(disk)).cloned().collect();
    setup.disks.extend(planned.setup.disks.iter().filter(|disk| is_left_out(disk)).cloned());
    setup.drive_options.extend(moved.setup.drive_options.clone());
    let mut local = setup.disks.iter().filter(|disk| !facts.cluster.is_storage_shared(disk.storage_name()));
    let has_new_volume = local.any(|disk| !planned.setup.has_disk_with(&disk.volume));
    has_new_volume.then_some(setup)
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::GuestId;

    use super::*;
    use crate::fixture::{running_vm_on, secs_after_noon};

    #[test]
    fn only_a_new_disk_is_left_out_of_a_replica_that_lacks_it() {
        let mut guest = GuestRecoveryInfo::from_listed_guest(GuestId(101), &running_vm_on("pve1"));
        guest.setup.add_disk("scsi0", &DriveSetting::parse("tank:vm-101-disk-0"));
        guest.setup.add_disk("scsi1", &DriveSetting::parse("tank:vm-101-disk-1"));
        guest.history.added_disks.insert("scsi1".to_owned(), secs_after_noon(0));
        for (dataset, expected) in [("tank/vm-101-disk-1", Some("scsi1")), ("tank/vm-101-disk-0", None)] {
            assert_eq!(find_disk_without_replica(&mut guest, dataset).map(|disk| disk.key.as_str()), expected);
        }
    }
}
