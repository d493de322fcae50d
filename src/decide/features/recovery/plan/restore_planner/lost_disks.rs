//! Plans the recovery of a guest that has lost disks. A restore rolls every disk back, so it is chosen only if the
//! backup has data that neither a replica nor a surviving disk has.

use pitlane_model::ids::NodeName;
use pitlane_model::message::message;
use pitlane_model::observed::GuestDisk;
use pitlane_model::recovery::{DataState, FindingKind, GuestRecoveryInfo, RecoveryFinding, RestoreMethod, RestorePlan};
use pitlane_model::text::words::{format_list, it_or_them};
use pitlane_model::time::{age_at, format_timestamp};

use super::{RestorePlanner, start_time};
use crate::rules::placement::ArrivalMethod;

impl RestorePlanner<'_> {
    /// Plans the recovery of a guest without a usable replica.
    pub(super) fn plan_move_or_restore(&self, lost_disks: &[&GuestDisk]) -> RestorePlan {
        let unrecovered_disks = disk_keys(lost_disks);
        let reduced = self.recovery_info.without_disks(&unrecovered_disks);
        let is_worth_moving = reduced.setup.disks.iter().any(|disk| !disk.is_firmware_state())
            && !lost_disks.iter().any(|disk| disk.is_container_root() || self.is_worth_a_restore(disk))
            // A failed move without some disks is recorded under the key of the first of them.
            && !unrecovered_disks.iter().any(|key| self.has_failed(key));
        let moved = is_worth_moving.then(|| RestorePlanner { recovery_info: &reduced, ..*self }.plan_config_move());
        let Some(mut moved) = moved.filter(|way| way.target.is_some()) else { return self.plan_restore() };
        for disk in lost_disks {
            let reason = if disk.backed_up { "is not in the backup" } else { "is excluded from backups" };
            moved.notes.push(describe_disk_loss(disk, reason));
        }
        if lost_disks.iter().any(|disk| disk.is_firmware_state()) && self.plan_restore().target.is_some() {
            moved.notes.push(format!(
                "if it does not boot, stop it; pitlane recovery failed {} --reason WHY then plans a restore of the whole guest",
                self.recovery_info.guest
            ));
        }
        RestorePlan { unrecovered_disks, ..moved }
    }

    /// Plans a start from a replica. It prefers a current replica on a node that can run the guest; otherwise it takes
    /// the newest, however old. Shared disks are never in a replica.
    pub(super) fn plan_replica_start(&self, lost_disks: &[&GuestDisk]) -> Option<RestorePlan> {
        let (copied, left_out): (Vec<&GuestDisk>, Vec<_>) = lost_disks
            .iter()
            .partition(|disk| disk.replicated && !self.facts.cluster.is_storage_shared(disk.storage_name()));
        if copied.is_empty() || left_out.iter().any(|disk| disk.is_container_root()) {
            return None;
        }

        let mut replicas = Vec::new();
        for replication in &self.recovery_info.replicas {
            let (Some(synced), Some(node)) = (replication.synced, &replication.target) else { continue };
            if !self.has_failed(&replication.job) && self.can_use_replica_on(node, &copied) {
                replicas.push((synced, node, &replication.job));
            }
        }

        let unrecovered_disks = disk_keys(&left_out);
        let reduced = self.recovery_info.without_disks(&unrecovered_disks);
        let needs = self.capacity.guest_needs(&reduced, ArrivalMethod::StartByHand);
        let max_lag = self.facts.view.rules.limits.recovery.replication_max_lag.0;
        let (synced, node, job) = replicas.into_iter().max_by_key(|(synced, node, job)| {
            let can_start = self.capacity.start_obstacle(&reduced, &needs, node).is_none();
            let is_current = age_at(self.at, *synced) <= max_lag;
            (can_start && is_current, *synced, *node, *job)
        })?;

        let way = RestorePlan {
            unrecovered_disks,
            notes: left_out.iter().map(|disk| describe_disk_loss(disk, "was never replicated")).collect(),
            ..RestorePlan::new(
                RestoreMethod::Replica { job: job.clone() },
                Some(start_time(self.facts.rules)),
                DataState::AsOf(synced),
            )
        };
        Some(self.with_target_and_start_obstacles(node, &needs, way))
    }

    fn can_use_replica_on(&self, node: &NodeName, disks: &[&GuestDisk]) -> bool {
        *node != self.loss.node
            && self.capacity.is_in_service(node)
            && disks.iter().all(|disk| self.capacity.free_storage_bytes(node, disk.storage_name()).is_some())
    }

    /// Chooses between the replica and a restore. The restore wins if the backup has disks that the replica lacks. It
    /// also wins if the replica is late and the backup is newer.
    pub(super) fn choose_replica_or_restore(&self, replica: RestorePlan, lost_disks: &[&GuestDisk]) -> RestorePlan {
        // A replica's plan always has the time of its last run, so the `else` is never taken.
        let DataState::AsOf(synced) = replica.data else { return replica };
        let mut restore = self.plan_restore();
        let limits = &self.facts.view.rules.limits.recovery;
        let behind = age_at(self.at, synced);
        let outdated = match restore.data {
            DataState::AsOf(backup) => backup > synced && behind > limits.replication_max_lag.0,
            _ => behind > limits.backup_max_age.0,
        };
        let restorable: Vec<_> = lost_disks.iter().filter(|disk| self.is_worth_a_restore(disk)).collect();
        let why = match restorable.iter().find(|disk| replica.unrecovered_disks.contains(&disk.key)) {
            _ if restore.target.is_none() || restorable.is_empty() => return replica,
            Some(disk) => format!("{} was never replicated", disk.key),
            None if outdated => format!("it is from {}", format_timestamp(synced)),
            None => return replica,
        };
        restore.notes.insert(0, format!("not the replica on {}: {why}", format_list(&replica.target)));
        restore
    }

    /// An earlier disk under the same key counts, because the guest may boot from it. A disk that is excluded from
    /// backups does not: whether its old data is worth rolling back the others is for a person to decide.
    fn is_worth_a_restore(&self, disk: &GuestDisk) -> bool {
        if !disk.backed_up || disk.is_firmware_state() {
            return false;
        }
        // Without a listed backup, nothing shows that a restore would lack the disk.
        let Some(copy) = self.choose_backup().best else { return true };
        let backup = self.recovery_info.content_of_listed_backup(copy);
        let is_key_held = backup.held_disks().any(|held| held.key == disk.key);
        let data = DataState::AsOf(copy.backup.at);
        backup.is_guess || is_key_held || self.recovery_info.find_disk_in_backup(disk, &backup, data).is_some()
    }
}

/// Returns the finding for a guest that would be recovered with new EFI variables or a new TPM.
pub(crate) fn firmware_state_finding(recovery_info: &GuestRecoveryInfo, plan: &RestorePlan) -> Option<RecoveryFinding> {
    if matches!(plan.way, RestoreMethod::Restore { .. }) {
        return None;
    }
    let lost_disks = |disk: &&GuestDisk| disk.is_firmware_state() && plan.unrecovered_disks.contains(&disk.key);
    let lost_disks: Vec<_> = recovery_info.setup.disks.iter().filter(lost_disks).map(|disk| &disk.key).collect();
    (!lost_disks.is_empty()).then(|| RecoveryFinding {
        kind: FindingKind::FirmwareStateLocal,
        text: format!("its disks would survive its node, but {} would not", format_list(&lost_disks)),
        remedy: message!("move {} to shared storage (qm disk move)", it_or_them(&lost_disks)),
    })
}

fn disk_keys(disks: &[&GuestDisk]) -> Vec<String> {
    disks.iter().map(|disk| disk.key.clone()).collect()
}

fn describe_disk_loss(GuestDisk { key, .. }: &GuestDisk, reason: &str) -> String {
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
