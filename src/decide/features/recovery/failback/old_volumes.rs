//! Lists the volumes that a recovered guest has left behind: those that hold the only copy of some data, and those that
//! are outdated.
//!
//! Operators delete the volumes that are listed as outdated, and a new disk may have the name of an old one. Outdated
//! volumes are therefore listed only once the guest's current configuration has been read, and volumes that it uses are
//! omitted. Volumes to keep are listed even before that. Otherwise operators would think that nothing is left to do and
//! close the outage.

use pitlane_model::api::recovery::RecoveryInstruction;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::{Guest, GuestDisk, storage_name_of_volume};
use pitlane_model::plan::Plan;
use pitlane_model::recovery::{
    BackupMatch, DataState, GuestRecoveryInfo, GuestRestore, Outage, RestoreMethod, VolumeFate,
};
use pitlane_model::text::words::{format_list, format_size};
use pitlane_model::wait::{DrainWait, Wait};

use super::attach_block::print_block_to_attach;
use super::{has_left_data_behind, has_left_home_node, may_be_another_guest};
use crate::features::recovery::guest_identity::last_config_read_time;
use crate::features::recovery::plan::{RecoveryFacts, has_failed_again};
use crate::view::{DecisionView, Reading};

pub(crate) fn old_volume_advice(
    restore: &GuestRestore,
    listed_guest: &Guest,
    facts: &RecoveryFacts,
) -> Vec<RecoveryInstruction> {
    if !has_left_home_node(restore) || restore.recovered_at().is_none() {
        // The guest has left nothing behind yet.
        return Vec::new();
    }
    let Some(current) = facts.guests.get(&restore.recovery_info.guest) else { return Vec::new() };
    let guest = RecoveredGuest { restore, old: &restore.recovery_info, current, facts };
    if may_be_another_guest(restore, listed_guest, facts) {
        return guest.advice_for_reused_id().into_iter().collect();
    }

    let has_failed_again = has_failed_again(current.guest, &listed_guest.node, facts.view);
    let mut all = Vec::new();
    let mut outdated = Vec::new();
    for (disk, fate) in guest.fates_of_old_disks() {
        if matches!(fate, VolumeFate::Restored(_))
            && let Some(advice) = guest.advice_to_keep_for_other_guest(&disk.volume)
        {
            all.push(advice);
            continue;
        }
        match fate {
            VolumeFate::Restored(_) if restore.restore_plan.intact_at_home.contains(&disk.key) => {
                all.extend(guest.advice_to_keep_intact_disk(disk));
            }
            // If the guest has failed again, these disks are listed below as ones to keep.
            VolumeFate::Restored(_) if fate.is_outdated() || has_failed_again => outdated.push(disk),
            VolumeFate::Restored(found) => all.extend(guest.advice_to_compare_disk(disk, found)),
            _ => all.extend(guest.advice_to_keep_disk(disk, &listed_guest.node)),
        }
    }

    all.extend(guest.unused_volume_advice());
    if !outdated.is_empty() && has_failed_again {
        let volumes = outdated
            .iter()
            .map(|disk| format!("{}{}", disk.volume, guest.on_node_suffix_if_volume_local(&disk.volume)));
        let text = format!(
            "KEEP {} and the files {}.conf.parked-*: {} has failed again on {}, so they may be its last copy.",
            format_list(volumes),
            current.guest,
            current.id_and_name(),
            listed_guest.node
        );
        all.push(RecoveryInstruction::new(text, []));
        return all;
    }

    all.extend(guest.deletable_leftovers_advice(&outdated).map(|list| {
        // A configuration that was read on another node is outdated, and may lack a volume that is in use.
        if current.node == listed_guest.node {
            return list;
        }
        let text = format!(
            "{} has just moved. What is left over of it is listed again in a minute, when its configuration is read.",
            current.id_and_name()
        );
        RecoveryInstruction::new(text, [])
    }));
    all
}

/// The cloud-init drive that stayed on the guest's old node. It is never replicated, and its name is fixed, so a
/// migration to that node fails while it is there.
pub(crate) fn cloudinit_volume_left_at_home(
    restore: &GuestRestore,
    is_storage_shared: impl Fn(&str) -> bool,
) -> Option<&String> {
    let (_, volume) = restore.recovery_info.setup.cloudinit.as_ref()?;
    // A copied configuration may name the drive of another VM.
    if !volume.contains(&format!("vm-{}-cloudinit", restore.recovery_info.guest)) {
        return None;
    }
    (has_left_home_node(restore) && !is_storage_shared(storage_name_of_volume(volume))).then_some(volume)
}

/// Warnings for a drain plan that may send a guest to a node on which a recovery left the guest's old cloud-init drive.
pub(crate) fn old_cloudinit_warnings(plan: &Plan, view: &DecisionView) -> Vec<Wait> {
    let warning = |outage: &Outage, restore: &GuestRestore| {
        let guest = restore.recovery_info.guest;
        let node = &outage.node;
        let storages =
            &view.cluster().if_known("a plan is only made in a turn that sees the cluster")?.nodes.get(node)?.storages;
        let volume =
            cloudinit_volume_left_at_home(restore, |storage| storages.get(storage).is_none_or(|row| row.shared))?;
        let goes_there = plan.moves.iter().any(|one| one.guest == guest && &one.to == node)
            || plan.ha.get(&guest).is_some_and(|nodes| nodes.contains(node));
        goes_there
            .then(|| Wait::Drain(DrainWait::OldCloudinitDrive { guest, node: node.clone(), volume: volume.clone() }))
    };
    let restores =
        view.state.outages.iter().flat_map(|outage| outage.lines.iter().map(move |restore| (outage, restore)));
    restores.filter_map(|(outage, restore)| warning(outage, restore)).collect()
}

/// On another node, the name of a local volume refers to a different volume.
fn is_other_user_of(volume: &str, is_shared: bool, owner: &GuestRecoveryInfo, other: &GuestRecoveryInfo) -> bool {
    other.guest != owner.guest && (is_shared || other.node == owner.node) && other.setup.has_disk_with(volume)
}

struct RecoveredGuest<'a> {
    restore: &'a GuestRestore,
    /// The guest's configuration before the fault.
    old: &'a GuestRecoveryInfo,
    current: &'a GuestRecoveryInfo,
    facts: &'a RecoveryFacts<'a>,
}

impl RecoveredGuest<'_> {
    /// The disks that the guest may not use any more. After a restore that includes the intact ones, which have to be
    /// attached.
    fn fates_of_old_disks(&self) -> Vec<(&GuestDisk, VolumeFate)> {
        if !has_left_data_behind(self.restore) {
            return Vec::new();
        }
        let plan = &self.restore.restore_plan;
        let mut fates = self.old.volume_fates(plan, |disk| self.is_on_shared_storage(&disk.volume));
        fates.retain(|(disk, _)| self.restore.is_from_backup() || plan.unrecovered_disks.contains(&disk.key));
        // A guess may be wrong, and a person may have restored another backup than the planned one.
        for (disk, fate) in &mut fates {
            if matches!(fate, VolumeFate::Restored(_)) && !self.has_restored_copy_of(disk) {
                *fate = VolumeFate::Lost;
            } else if fate.is_outdated() && self.restore.data_state_after_recovery() == DataState::Unknown {
                *fate = VolumeFate::Restored(BackupMatch::Guessed);
            }
        }
        fates
    }

    /// Another guest's disks are no copy of the old ones, and no old disk may be attached to it.
    fn advice_for_reused_id(&self) -> Option<RecoveryInstruction> {
        let disks = self.fates_of_old_disks().into_iter().map(|(disk, _)| &disk.volume);
        let mut volumes: Vec<_> =
            disks.map(|volume| format!("{volume}{}", self.on_node_suffix_if_volume_local(volume))).collect();
        volumes.extend(self.describe_unused_volumes_left());
        let text = format!(
            "KEEP {} until you have checked the data: the ID of {} may belong to another guest now. A volume of that \
             name may be the old guest's last copy, or a disk of the new one.",
            format_list(&volumes),
            self.old.id_and_name()
        );
        (!volumes.is_empty()).then(|| RecoveryInstruction::new(text, []))
    }

    fn has_restored_copy_of(&self, disk: &GuestDisk) -> bool {
        let Some(backup) = self.restore.backup_content() else { return false };
        let found = self.old.find_disk_in_backup(disk, &backup, self.restore.restore_plan.data);
        found.is_some_and(|(held, _)| self.current.setup.disks.iter().any(|new| new.key == held.key))
    }

    fn advice_to_keep_for_other_guest(&self, volume: &str) -> Option<RecoveryInstruction> {
        let is_shared = self.is_on_shared_storage(volume);
        let user = self.facts.guests.values().find(|other| is_other_user_of(volume, is_shared, self.old, other))?;
        let text = format!(
            "KEEP {volume}{}: {} uses it. Removing it from the unused disks of {} would delete it.",
            self.on_node_suffix_if_volume_local(volume),
            user.id_and_name(),
            self.old.id_and_name()
        );
        Some(RecoveryInstruction::new(text, []))
    }

    fn advice_to_keep_intact_disk(&self, disk: &GuestDisk) -> Option<RecoveryInstruction> {
        let text = format!(
            "KEEP {} ({}) on {}: its storage did not fail, so it has the data that {} wrote to {} after the backup.",
            disk.volume,
            format_size(disk.bytes),
            self.old.node,
            self.old.id_and_name(),
            disk.key
        );
        (!self.is_known_to_be_attached(&disk.volume)).then(|| RecoveryInstruction::new(text, []))
    }

    fn advice_to_compare_disk(&self, disk: &GuestDisk, found: BackupMatch) -> Option<RecoveryInstruction> {
        let volume = self.describe_replaced_disk(disk)?;
        let doubt = if found == BackupMatch::Changed {
            "the disk was moved, enlarged or replaced after the backup"
        } else {
            "pitlane does not know which disks the restored backup held"
        };
        let guest = self.old.id_and_name();
        let text = format!("KEEP {volume} until you have checked the data on {} of {guest}: {doubt}.", disk.key);
        Some(RecoveryInstruction::new(text, []))
    }

    fn is_on_shared_storage(&self, volume: &str) -> bool {
        self.facts.cluster.is_storage_shared(storage_name_of_volume(volume))
    }

    fn is_volume_name_used(&self, volume: &str) -> bool {
        self.current.setup.has_disk_with(volume)
    }

    /// Whether the guest can reach its old volume from its current node. If it cannot, the same volume name in its
    /// configuration refers to a different volume.
    fn is_visible_to_guest(&self, volume: &str) -> bool {
        self.is_on_shared_storage(volume) || self.current.node == self.old.node
    }

    /// The configuration from before the recovery still names the local disks that were left behind.
    fn is_known_to_be_attached(&self, volume: &str) -> bool {
        let read_at = last_config_read_time(self.current, self.facts.cluster);
        let is_outdated = read_at < self.restore.progress.started_at() && !self.is_on_shared_storage(volume);
        !is_outdated && self.is_visible_to_guest(volume) && self.is_volume_name_used(volume)
    }

    fn on_node_suffix_if_volume_local(&self, volume: &str) -> String {
        if self.is_on_shared_storage(volume) { String::new() } else { format!(" on {}", self.old.node) }
    }

    fn advice_to_keep_disk(&self, disk: &GuestDisk, present_node: &NodeName) -> Option<RecoveryInstruction> {
        let old = self.old;
        let GuestDisk { key, volume, .. } = disk;
        if self.is_known_to_be_attached(volume) {
            return None;
        }

        let is_replicated = disk.replicated && !self.is_on_shared_storage(volume) && !old.replicas.is_empty();
        let has_older_copy = disk.backed_up || self.restore.find_backup_of_lost_disk(disk).is_some();
        let copy = if has_older_copy || is_replicated { "only current copy" } else { "only copy" };
        let mut text = format!(
            "KEEP {volume} ({}){}: it is the {copy} of {key} of {}.",
            format_size(disk.bytes),
            self.on_node_suffix_if_volume_local(volume),
            old.id_and_name()
        );
        if is_replicated {
            text.push_str(" A run of the guest's replication would delete it.");
        }

        // The saved configuration is from before the guest's last move, and the recovery may have attached the disk.
        if self.is_on_shared_storage(volume) && &self.current.node != present_node {
            return Some(RecoveryInstruction::new(text, []));
        }

        let (node, when) = if self.is_on_shared_storage(volume) {
            (&self.current.node, "that storage works")
        } else {
            (&old.node, "the guest is back on its original node")
        };
        let Some(block) = print_block_to_attach(disk, self.restore, &self.current.setup, node) else {
            return Some(RecoveryInstruction::new(text, []));
        };
        text.push_str(&format!(" When {when}, shut down {} and attach the disk, as root on {node}:", old.guest));
        Some(RecoveryInstruction::new(text, block))
    }

    /// Lists the guest's unused volumes that the recovery left behind. A restore leaves all of them behind, moving the
    /// configuration file leaves the local ones, and a start from a replica leaves none.
    fn describe_unused_volumes_left(&self) -> Vec<String> {
        let is_left = |volume: &&String| {
            let is_dropped = self.restore.is_from_backup()
                || (self.restore.restore_plan.way == RestoreMethod::Move && !self.is_on_shared_storage(volume));
            let is_listed = self.current.setup.unused.contains(*volume) || self.is_volume_name_used(volume);
            is_dropped && !(is_listed && self.is_visible_to_guest(volume))
        };
        let left = self.old.setup.unused.iter().filter(is_left);
        left.map(|volume| format!("{volume}{}", self.on_node_suffix_if_volume_local(volume))).collect()
    }

    fn unused_volume_advice(&self) -> Option<RecoveryInstruction> {
        let left = self.describe_unused_volumes_left();
        let rescan = format!("{} rescan --vmid {}", self.old.kind.cli_command(), self.old.guest);
        let text = format!(
            "KEEP the unused volumes of {}: {}. When the guest is back on its original node, {rescan} \
             lists them in its configuration again.",
            self.old.id_and_name(),
            left.join("; ")
        );
        (!left.is_empty()).then(|| RecoveryInstruction::new(text, []))
    }

    /// Lists what can be deleted. After a start from a replica the old disks become the new replica; after a restore
    /// they belong to no guest.
    fn deletable_leftovers_advice(&self, disks: &[&GuestDisk]) -> Option<RecoveryInstruction> {
        let old = self.old;
        let now = self.current;
        let mut all: Vec<_> = disks.iter().filter_map(|disk| self.describe_replaced_disk(disk)).collect();
        let drive =
            cloudinit_volume_left_at_home(self.restore, |storage| self.facts.cluster.is_storage_shared(storage));
        if now.node != old.node {
            all.extend(drive.map(|volume| format!("{volume} on {}", old.node)));
        }
        all.extend(self.restore.is_from_backup().then(|| format!("the files {}.conf.parked-*", old.guest)));
        let mut text = format!("Left over of {}: {}.", old.id_and_name(), all.join("; "));
        if disks.iter().any(|disk| self.is_on_shared_storage(&disk.volume) && !self.is_volume_name_used(&disk.volume)) {
            text.push_str(&format!(
                " A volume that is attached again stays in this list for a minute or two, so check {} config {} first.",
                old.kind.cli_command(),
                old.guest
            ));
        }
        (!all.is_empty()).then(|| RecoveryInstruction::new(text, []))
    }

    fn describe_replaced_disk(&self, disk: &GuestDisk) -> Option<String> {
        let old = self.old;
        let now = self.current;
        let in_use = self.is_volume_name_used(&disk.volume);
        let volume = format!("{} ({})", disk.volume, format_size(disk.bytes));
        if self.is_on_shared_storage(&disk.volume) {
            return (!in_use).then(|| format!("{volume}, with data that is newer than the backup"));
        }
        let live = |node: &NodeName| {
            node == &now.node || now.replicas.iter().any(|job| !job.disabled && job.target.as_ref() == Some(node))
        };
        let jobs = old.replicas.iter().filter(|job| disk.replicated && job.synced.is_some());
        let nodes = [&old.node].into_iter().chain(jobs.filter_map(|job| job.target.as_ref()));
        let nodes: Vec<_> = nodes.filter(|node| !(in_use && live(node))).collect();
        (!nodes.is_empty()).then(|| format!("{volume} on {}", format_list(nodes)))
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::GuestId;
    use pitlane_model::observed::DriveSetting;

    use super::*;
    use crate::fixture::running_vm_on;

    #[test]
    fn another_guest_uses_a_volume_only_if_it_can_reach_it() {
        let volume = "tank:vm-101-disk-1";
        let guest = |id, node| {
            let mut guest = GuestRecoveryInfo::from_listed_guest(GuestId(id), &running_vm_on(node));
            guest.setup.add_disk("scsi1", &DriveSetting::parse(volume));
            guest
        };
        let owner = guest(101, "pve1");
        assert!(is_other_user_of(volume, true, &owner, &guest(102, "pve2")));
        assert!(is_other_user_of(volume, false, &owner, &guest(102, "pve1")));
        assert!(!is_other_user_of(volume, false, &owner, &guest(102, "pve2")));
        assert!(!is_other_user_of(volume, true, &owner, &owner));
    }

    #[test]
    fn only_the_guests_own_cloudinit_drive_counts_as_left_behind() {
        let mut restore = GuestRestore::new(GuestRecoveryInfo::from_listed_guest(GuestId(101), &running_vm_on("pve2")));
        restore.config_node = "pve1".into();
        for (volume, is_left) in [("local:101/vm-101-cloudinit.qcow2", true), ("tank:vm-9101-cloudinit", false)] {
            restore.recovery_info.setup.cloudinit = Some(("ide2".to_owned(), volume.to_owned()));
            assert_eq!(cloudinit_volume_left_at_home(&restore, |_| false).is_some(), is_left, "{volume}");
        }
    }
}
