//! The way back of a guest that has lost disks. A restore rolls every disk back, so it is chosen only if the backup has data that
//! neither a replica nor a surviving disk has.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::Disk;
use pitlane_model::recovery::{DataState, Finding, FindingKind, Way, WayBack, Will};
use pitlane_model::time::{age, to_the_second};
use pitlane_model::words::{list, them};

use super::{BY_HAND, WayFinder};
use crate::placement::Arrival;

/// Proxmox refuses to remove it from a container.
const ROOT_DISK: &str = "rootfs";

impl WayFinder<'_> {
    /// For a guest without a usable replica.
    pub(super) fn move_or_restore(&self, lost: &[&Disk]) -> WayBack {
        let without = keys(lost);
        let reduced = self.will.without_disks(&without);
        let is_worth_moving = reduced.setup.disks.iter().any(|disk| !disk.is_firmware_state())
            && !lost.iter().any(|disk| disk.key == ROOT_DISK || is_worth_a_restore(disk))
            && !without.iter().any(|key| self.failed.contains(key));
        let moved = is_worth_moving.then(|| WayFinder { will: &reduced, ..*self }.moved());
        let Some(mut moved) = moved.filter(|way| way.target.is_some()) else { return self.restore() };
        moved.notes.extend(lost.iter().map(|disk| loss_note(disk, "is in no backup")));
        if lost.iter().any(|disk| disk.is_firmware_state()) && self.restore().target.is_some() {
            moved.notes.push(format!(
                "if it does not boot, stop it; pitlane recovery failed {} --reason WHY then plans a restore of the whole guest",
                self.will.guest
            ));
        }
        WayBack { without, ..moved }
    }

    /// A current one on a node that can run the guest; else the newest, however old. Jobs leave out shared disks, too.
    pub(super) fn replica(&self, lost: &[&Disk]) -> Option<WayBack> {
        let (copied, left_out): (Vec<&Disk>, Vec<_>) =
            lost.iter().partition(|disk| disk.replicated && !self.facts.cluster.is_shared(disk.storage()));
        if copied.is_empty() || left_out.iter().any(|disk| disk.key == ROOT_DISK) {
            return None;
        }
        let usable = |node: &NodeName| {
            *node != self.loss.node
                && self.rooms.is_open(node)
                && copied.iter().all(|disk| self.rooms.space(node, disk.storage()).is_some())
        };
        let jobs = self.will.replicas.iter().filter(|job| !self.failed.contains(&job.job));
        let without = keys(&left_out);
        let reduced = self.will.without_disks(&without);
        let needs = self.rooms.needs(&reduced, Arrival::StartByHand);
        let max_lag = self.facts.view.rules.limits.recovery.replication_max_lag.0;
        let (synced, node, job) = jobs
            .filter_map(|job| Some((job.synced?, job.target.as_ref().filter(|node| usable(node))?, &job.job)))
            .max_by_key(|(synced, node, job)| {
                let can_start = self.rooms.obstacle_to(&reduced, &needs, node).is_none();
                (can_start && age(self.at, *synced) <= max_lag, *synced, *node, *job)
            })?;
        let way = WayBack {
            without,
            notes: left_out.iter().map(|disk| loss_note(disk, "was never replicated")).collect(),
            ..WayBack::new(Way::Replica { job: job.clone() }, Some(BY_HAND), DataState::AsOf(synced))
        };
        Some(self.start_on(node, &needs, way))
    }

    /// The replica, unless a backup has disks that it lacks, or is newer than a replica that is late.
    pub(super) fn replica_or_restore(&self, replica: WayBack, lost: &[&Disk]) -> WayBack {
        let DataState::AsOf(synced) = replica.data else { return replica };
        let (mut restore, limits, behind) =
            (self.restore(), &self.facts.view.rules.limits.recovery, age(self.at, synced));
        let outdated = match restore.data {
            DataState::AsOf(backup) => backup > synced && behind > limits.replication_max_lag.0,
            _ => behind > limits.backup_max_age.0,
        };
        let restorable: Vec<_> = lost.iter().filter(|disk| is_worth_a_restore(disk)).collect();
        let why = match restorable.iter().find(|disk| replica.without.contains(&disk.key)) {
            _ if restore.target.is_none() || restorable.is_empty() => return replica,
            Some(disk) => format!("{} was never replicated", disk.key),
            None if outdated => format!("it is from {}", to_the_second(synced)),
            None => return replica,
        };
        restore.notes.insert(0, format!("not the replica on {}: {why}", list(&replica.target)));
        restore
    }
}

/// For the card of a guest that would come back with new EFI variables or a new TPM.
pub fn firmware_state_finding(will: &Will, way: &WayBack) -> Option<Finding> {
    let lost = |disk: &&Disk| disk.is_firmware_state() && way.without.contains(&disk.key);
    let lost: Vec<_> = will.setup.disks.iter().filter(lost).map(|disk| &disk.key).collect();
    (!lost.is_empty()).then(|| Finding {
        kind: FindingKind::FirmwareStateLocal,
        text: format!("its disks would survive its node, but {} would not", list(&lost)),
        remedy: format!("move {} to shared storage (qm disk move)", them(&lost)),
    })
}

fn is_worth_a_restore(disk: &Disk) -> bool {
    disk.backed_up && !disk.is_firmware_state()
}

fn keys(disks: &[&Disk]) -> Vec<String> {
    disks.iter().map(|disk| disk.key.clone()).collect()
}

fn loss_note(Disk { key, .. }: &Disk, reason: &str) -> String {
    if key.starts_with("tpmstate") {
        format!(
            "it gets a new, empty {key}: the keys in its TPM are lost, so a disk encrypted with them (BitLocker) needs its recovery key"
        )
    } else if key.starts_with("efidisk") {
        format!("it gets a new {key}: its boot entries and its own Secure Boot keys are lost")
    } else {
        format!("it comes back without {key}, which {reason}")
    }
}
