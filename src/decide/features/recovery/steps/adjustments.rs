//! The steps that adjust a guest's configuration between its move or restore and its start, so that it starts on its new
//! node and can migrate from there. Each step can be repeated, and none frees a volume that holds data.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestDisk, GuestKind, GuestSetup, storage_name_of_volume};
use pitlane_model::recovery::{
    DiskEntry, GuestRecoveryInfo, GuestRestore, Outage, RestoreMethod, RestoreStep, VolumeFate,
};

use super::parked_outage_name;
use crate::features::recovery::plan::{LostResources, RecoveryFacts, can_node_reach_volume, node_can_use_storage};

/// The steps for `node`, to be run once the guest's configuration file is there.
pub(crate) fn steps_to_adjust_guest_config(
    restore: &GuestRestore,
    node: &NodeName,
    outage: &Outage,
    facts: &RecoveryFacts,
) -> Vec<RestoreStep> {
    let guest = GuestAdjuster {
        restore,
        recovery_info: &restore.recovery_info,
        node,
        loss: facts.loss_in_outage(outage),
        facts,
    };
    match restore.restore_plan.way {
        RestoreMethod::Restore { .. } => guest.steps_after_restore(outage),
        RestoreMethod::Move | RestoreMethod::Replica { .. } => guest.steps_after_move(),
        RestoreMethod::Ha | RestoreMethod::None { .. } => Vec::new(),
    }
}

struct GuestAdjuster<'a> {
    restore: &'a GuestRestore,
    recovery_info: &'a GuestRecoveryInfo,
    node: &'a NodeName,
    loss: LostResources,
    facts: &'a RecoveryFacts<'a>,
}

impl GuestAdjuster<'_> {
    fn steps_after_move(&self) -> Vec<RestoreStep> {
        let setup = &self.recovery_info.setup;
        let (left_out, kept): (Vec<&GuestDisk>, Vec<_>) =
            setup.disks.iter().partition(|disk| self.restore.restore_plan.unrecovered_disks.contains(&disk.key));
        let keys: Vec<_> =
            left_out.iter().filter(|disk| !disk.is_firmware_state()).map(|disk| disk.key.clone()).collect();
        let mut all =
            Vec::from_iter((!keys.is_empty()).then_some(RestoreStep::DetachDisks { keys, protected: setup.protected }));

        if let Some(storage) = kept.first().map(|disk| disk.storage_name()) {
            all.extend(left_out.iter().filter(|disk| disk.is_firmware_state()).map(|disk| RestoreStep::ReplaceDrive {
                old_volume: disk.volume.clone(),
                new: entry_with_old_options(self.recovery_info, &disk.key, format!("{storage}:1")),
            }));
            // If the node has the drive's storage, starting the guest regenerates the cloud-init drive.
            let unreachable = setup.cloudinit.iter().filter(|(_, volume)| !self.new_node_has_storage_of(volume));
            all.extend(unreachable.map(|(key, old)| RestoreStep::ReplaceDrive {
                old_volume: old.clone(),
                new: DiskEntry { key: key.clone(), volume: format!("{storage}:cloudinit"), options: None },
            }));
        }

        // An entry for a volume that the node lacks would make migrations and replication fail.
        let missing = left_out.iter().map(|disk| &disk.volume).chain(self.unreachable_unused_volumes());
        all.extend(missing.map(|volume| RestoreStep::ForgetVolume { volume: volume.clone() }));
        let images = setup.discs.iter().filter(|(_, image)| !self.is_volume_reachable(image));
        all.extend(images.map(|(drive, _)| RestoreStep::EjectCd { key: drive.clone() }));
        all
    }

    /// The restored configuration comes from the backup, which pitlane may not have read, so the steps read it themselves.
    fn steps_after_restore(&self, outage: &Outage) -> Vec<RestoreStep> {
        let recovery_info = self.recovery_info;
        let fates =
            recovery_info.volume_fates(&self.restore.restore_plan, |disk| self.is_volume_reachable(&disk.volume));
        let whole: Vec<_> =
            fates.into_iter().filter(|(_, fate)| *fate == VolumeFate::Intact).map(|(disk, _)| disk).collect();
        let backup = self.restore.backup_content();
        let mut all =
            Vec::from_iter(backup.and_then(|backup| step_to_free_mount_paths(recovery_info, &whole, &backup.setup)));
        all.extend(step_to_attach_disks(recovery_info, whole));
        if recovery_info.kind == GuestKind::Qemu {
            // A backup may name images that are on another node or were deleted since.
            let kept = recovery_info.setup.discs.values().filter(|image| self.is_volume_reachable(image));
            all.push(RestoreStep::EjectImages { kept: kept.cloned().collect() });
        }
        all.push(RestoreStep::ShowChanges {
            outage: parked_outage_name(outage),
            parked_on: self.restore.failed.is_empty().then(|| self.restore.config_node.clone()),
        });
        all
    }

    /// The guest's unused volumes that its new node cannot reach. If the guest is restored from a replica, local
    /// volumes are left out, because replication copies unused volumes too.
    fn unreachable_unused_volumes(&self) -> impl Iterator<Item = &String> {
        let is_replica = matches!(self.restore.restore_plan.way, RestoreMethod::Replica { .. });
        self.recovery_info.setup.unused.iter().filter(move |volume| {
            !self.is_volume_reachable(volume)
                && (!is_replica || self.facts.cluster.is_storage_shared(storage_name_of_volume(volume)))
        })
    }

    fn new_node_has_storage_of(&self, volume: &str) -> bool {
        node_can_use_storage(self.node, storage_name_of_volume(volume), &self.loss, self.facts)
    }

    fn is_volume_reachable(&self, volume: &str) -> bool {
        can_node_reach_volume(self.node, volume, &self.loss, self.facts)
    }
}

/// The step that detaches the restored mount points that could hide one of `disks`. Their volumes stay, unused.
pub(crate) fn step_to_free_mount_paths(
    recovery_info: &GuestRecoveryInfo,
    disks: &[&GuestDisk],
    restored: &GuestSetup,
) -> Option<RestoreStep> {
    let keys = recovery_info.find_mounts_in_the_way(disks, restored);
    let protected = recovery_info.setup.protected || restored.protected;
    (!keys.is_empty()).then_some(RestoreStep::DetachDisks { keys, protected })
}

/// The step that attaches these disks under their old keys, with their old options; `None` if there is none to attach.
pub(crate) fn step_to_attach_disks<'d>(
    recovery_info: &GuestRecoveryInfo,
    disks: impl IntoIterator<Item = &'d GuestDisk>,
) -> Option<RestoreStep> {
    let setup = &recovery_info.setup;
    let is_container = recovery_info.kind == GuestKind::Lxc;
    // A mount point needs its path, which records from earlier releases lack.
    let known = disks.into_iter().filter(|disk| !is_container || setup.drive_options.contains_key(&disk.key));
    let disks: Vec<_> =
        known.map(|disk| entry_with_old_options(recovery_info, &disk.key, disk.volume.clone())).collect();
    (!disks.is_empty()).then_some(RestoreStep::AttachDisks { disks, protected: setup.protected })
}

fn entry_with_old_options(recovery_info: &GuestRecoveryInfo, key: &str, volume: String) -> DiskEntry {
    DiskEntry { key: key.to_owned(), volume, options: recovery_info.setup.drive_options.get(key).cloned() }
}
