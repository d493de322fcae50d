//! Lists the steps that recover a guest or test its backup.
//!
//! In: a guest's plan. Out: the steps and their guards, which `printed` prints and the script `pitlane-restore` runs.
//! It may use `plan`.
//!
//! A list may be run late or twice, so it checks its preconditions first. Moving the guest's configuration file is the
//! interlock: the cluster file system lets only one run do it.

mod adjustments;
mod guard_settings;
mod start_at_boot;

pub(super) use adjustments::{step_to_attach_disks, step_to_free_mount_paths, steps_to_adjust_guest_config};
pub(super) use guard_settings::{guard_settings_for_recovery, guard_settings_for_test};
use pitlane_model::ids::NodeName;
use pitlane_model::observed::{Guest, GuestKind};
use pitlane_model::recovery::{
    BackupSearch, GuestRecoveryInfo, GuestRestore, KnownGuest, Outage, RestoreMethod, RestoreStep,
};
use pitlane_model::time::Time;
pub(super) use start_at_boot::{describe_start_at_boot_risk, describe_withheld_start_at_boot};

use super::plan::{RecoveryFacts, find_unstarted_restore};

/// The steps that recover one guest on `target`. `is_listed` means that the guest's configuration file is still in the
/// directory of the node `restore.config_node`. `has_stale_lock` means that a task died and left the guest locked.
pub(crate) fn recovery_steps(
    restore: &GuestRestore,
    target: &NodeName,
    is_listed: bool,
    has_stale_lock: bool,
    outage: &Outage,
    facts: &RecoveryFacts,
) -> Vec<RestoreStep> {
    let recovery_info = &restore.recovery_info;
    let config_node = &restore.config_node;
    let mut all = Vec::from_iter(assert_still_offline(outage));

    // The volumes of an unstarted restore have unknown names, and hold nothing but the backup.
    let is_unstarted = find_unstarted_restore(recovery_info.guest, &outage.node, facts.view).is_some();
    if is_listed && restore.failed.is_empty() && !is_unstarted {
        all.extend(assert_lost_disks_unchanged(restore, outage, facts));
    }
    let adjusting_steps = adjustments::steps_to_adjust_guest_config(restore, target, outage, facts);
    if is_listed && has_original_file(restore, &outage.node, facts) {
        all.extend(assert_attached_disks_unchanged(&adjusting_steps, config_node));
    }
    all.extend(check_backup_or_replica(restore, facts));

    // The node that has the file is alive and may still run the guest. A dead one could not be asked.
    if is_listed && !(outage.is_node_offline() && config_node == &outage.node) {
        all.extend((config_node == &outage.node).then(|| RestoreStep::Stop { node: config_node.clone() }));
        all.push(RestoreStep::AssertStopped { node: config_node.clone() });
    }
    all.extend(disable_replication(recovery_info));

    if let RestoreMethod::Restore { to, .. } = &restore.restore_plan.way {
        all.extend(is_listed.then(|| park_config(restore, config_node, outage)));
        all.extend(recovery_info.setup.cloudinit.as_ref().map(|_| RestoreStep::ClearCloudinit { storage: to.clone() }));
        all.push(RestoreStep::Restore { storage: to.clone() });
        // The restore may have taken hours, and if the node is back, its disks are newer than the backup.
        all.extend(assert_still_offline(outage));
    } else {
        all.extend(
            (config_node != target).then(|| RestoreStep::MoveConfig { from: config_node.clone(), to: target.clone() }),
        );
        all.extend(has_stale_lock.then_some(RestoreStep::Unlock));
    }

    all.extend(adjusting_steps);
    all.extend(start_if_it_ran(restore));
    all
}

/// The steps that finish a recovery which stopped after the guest had reached `node`.
pub(crate) fn steps_to_finish_recovery(
    restore: &GuestRestore,
    node: &NodeName,
    outage: &Outage,
    facts: &RecoveryFacts,
) -> Vec<RestoreStep> {
    let mut all = Vec::from_iter(assert_still_offline(outage));
    all.push(RestoreStep::AssertStopped { node: node.clone() });
    all.extend(adjustments::steps_to_adjust_guest_config(restore, node, outage, facts));
    all.extend(start_if_it_ran(restore));
    all
}

/// The steps that start a guest on its original node, whose disks are back. Returns `None` if the guest's file is on
/// another node, or if it is not certain which parked file is the guest's.
pub(crate) fn steps_to_start_at_home(
    restore: &GuestRestore,
    listed_guest: Option<&Guest>,
    outage: &Outage,
) -> Option<Vec<RestoreStep>> {
    let node = &outage.node;
    let first = match listed_guest {
        Some(listed) if &listed.node == node => listed.lock.as_ref().map(|_| RestoreStep::Unlock),
        None if restore.failed.is_empty() && &restore.config_node == node => {
            Some(RestoreStep::UnparkConfig { node: node.clone(), suffix: parked_suffix(outage, 0) })
        }
        _ => return None,
    };
    Some(first.into_iter().chain(restore.recovery_info.was_running.then_some(RestoreStep::Start)).collect())
}

/// The steps of a restore test. `volume` is `None` if pitlane cannot list backups.
pub(crate) fn restore_test_steps(
    recovery_info: &GuestRecoveryInfo,
    backup_storage: &str,
    volume: Option<&String>,
    scratch_storage: &str,
    agent_seconds: u64,
) -> Vec<RestoreStep> {
    let mut all = vec![
        RestoreStep::FindBackup(backup_search(recovery_info, backup_storage, volume)),
        RestoreStep::RestoreCopy { storage: scratch_storage.to_owned() },
        RestoreStep::IsolateCopy,
    ];
    all.extend((recovery_info.kind == GuestKind::Qemu).then(|| RestoreStep::EjectImages { kept: Vec::new() }));
    all.extend([RestoreStep::StartCopy, RestoreStep::AskAgent { seconds: agent_seconds }, RestoreStep::RemoveCopy]);
    all
}

/// Disables the guest's replication jobs. After the move they would reverse direction, and their first run would
/// overwrite the old disks.
pub(crate) fn disable_replication(recovery_info: &GuestRecoveryInfo) -> impl Iterator<Item = RestoreStep> {
    recovery_info.replicas.iter().map(|replica| RestoreStep::DisableReplication { job: replica.job.clone() })
}

/// Frees the guest's ID, and keeps the node from starting the guest.
pub(crate) fn park_config(restore: &GuestRestore, node: &NodeName, outage: &Outage) -> RestoreStep {
    RestoreStep::ParkConfig { node: node.clone(), suffix: parked_suffix(outage, restore.failed.count()) }
}

/// The part of a parked file's name that all files of one outage share.
pub(crate) fn parked_outage_name(outage: &Outage) -> String {
    outage.since.strftime("%Y%m%d%H%M").to_string()
}

/// Each attempt gets its own suffix, so that no parked file replaces another.
fn parked_suffix(outage: &Outage, failed_attempts: usize) -> String {
    format!("{}-{failed_attempts}", parked_outage_name(outage))
}

fn assert_still_offline(outage: &Outage) -> Option<RestoreStep> {
    outage.is_node_offline().then(|| RestoreStep::AssertNodeOffline { node: outage.node.clone() })
}

fn start_if_it_ran(restore: &GuestRestore) -> Option<RestoreStep> {
    (restore.recovery_info.was_running && restore.restore_plan.obstacle.is_none()).then_some(RestoreStep::Start)
}

/// A disk may have been moved to a safer storage since pitlane saved the guest's configuration.
fn assert_lost_disks_unchanged(restore: &GuestRestore, outage: &Outage, facts: &RecoveryFacts) -> Vec<RestoreStep> {
    let lost = facts.lost_disks(&restore.recovery_info, &facts.loss_in_outage(outage));
    lost.iter()
        .enumerate()
        .filter(|(index, disk)| *index == 0 || restore.restore_plan.unrecovered_disks.contains(&disk.key))
        .map(|(_, disk)| RestoreStep::AssertDiskUnchanged {
            node: restore.config_node.clone(),
            key: disk.key.clone(),
            volume: disk.volume.clone(),
        })
        .collect()
}

/// Whether the guest's file is the one from before the failure. That of an earlier attempt has volumes that no plan knows.
pub(super) fn has_original_file(restore: &GuestRestore, failed_node: &NodeName, facts: &RecoveryFacts) -> bool {
    let guest = &restore.recovery_info;
    let is_offline = facts.nodes.get(&guest.node).is_some_and(|node| !node.online);
    restore.config_node == guest.node
        && (restore.failed.is_empty() || is_offline)
        && find_unstarted_restore(guest.guest, failed_node, facts.view).is_none()
}

/// Proxmox keeps the source of a moved disk, so attaching it would succeed and give the guest outdated data.
fn assert_attached_disks_unchanged(adjusting_steps: &[RestoreStep], node: &NodeName) -> Vec<RestoreStep> {
    let mut checks = Vec::new();
    for step in adjusting_steps {
        let RestoreStep::AttachDisks { disks, .. } = step else { continue };
        checks.extend(disks.iter().map(|disk| RestoreStep::AssertDiskUnchanged {
            node: node.clone(),
            key: disk.key.clone(),
            volume: disk.volume.clone(),
        }));
    }
    checks
}

fn check_backup_or_replica(restore: &GuestRestore, facts: &RecoveryFacts) -> Option<RestoreStep> {
    match &restore.restore_plan.way {
        RestoreMethod::Restore { from, volume, .. } => {
            Some(find_backup_to_recover(restore, from, volume.as_ref(), facts))
        }
        RestoreMethod::Replica { job } => {
            let datasets = replicated_datasets(restore, facts);
            (!datasets.is_empty()).then(|| RestoreStep::AssertReplicaConsistent { job: job.clone(), datasets })
        }
        RestoreMethod::Ha | RestoreMethod::Move | RestoreMethod::None { .. } => None,
    }
}

fn replicated_datasets(restore: &GuestRestore, facts: &RecoveryFacts) -> Vec<String> {
    let disks = restore.recovery_info.setup.disks.iter();
    disks
        .filter(|disk| {
            !restore.restore_plan.unrecovered_disks.contains(&disk.key)
                && !facts.cluster.is_storage_shared(disk.storage_name())
        })
        .map(|disk| {
            let pool = facts.cluster.stores.get(disk.storage_name()).and_then(|store| store.pool.as_deref());
            let name = disk.volume.rsplit([':', '/']).next().unwrap_or_default();
            format!("{}/{name}", pool.unwrap_or(disk.storage_name()))
        })
        .collect()
}

fn find_backup_to_recover(
    restore: &GuestRestore,
    storage: &str,
    volume: Option<&String>,
    facts: &RecoveryFacts,
) -> RestoreStep {
    let info = &restore.recovery_info;
    let mut search = backup_search(info, storage, volume);
    // The operator has accepted that this backup has another UUID or MAC address, so the node must not refuse it.
    if restore.followed_backup_choice().is_some_and(|choice| choice.accepts_other_identity) {
        search.identifiers.clear();
    }
    if volume.is_none() {
        let rejections = facts.view.state.test_ledger.rejected_backups.of_guest(info.guest, info.created_at);
        search.avoided = rejections.map(|rejection| rejection.volume.clone()).collect();
    }
    RestoreStep::FindBackup(search)
}

fn backup_search(recovery_info: &GuestRecoveryInfo, storage: &str, volume: Option<&String>) -> BackupSearch {
    BackupSearch {
        storage: storage.to_owned(),
        volume: volume.cloned(),
        identifiers: KnownGuest::from(recovery_info).backup_identifiers(),
        not_before: earliest_backup_time(recovery_info),
        avoided: Vec::new(),
    }
}

/// The earliest time at which a backup can belong to this guest. This is the time at which pitlane saw the guest
/// appear, but only if the guest reuses another guest's ID or has no UUID or MAC address to check. Otherwise there is
/// no limit, because the guest may have been restored from an older backup.
fn earliest_backup_time(recovery_info: &GuestRecoveryInfo) -> Option<Time> {
    let identity = &recovery_info.setup.identity;
    let is_new = recovery_info.history.predecessor.is_some() || identity.uuid_or_macs().is_empty();
    if is_new { identity.ctime.max(recovery_info.history.absent_at) } else { identity.ctime }
}
