//! Reads the facts that released versions of `pitlane-restore` report only in sentences and log lines. Those words
//! cannot change, because the scripts stay installed on the nodes.

use pitlane_model::observed::{DRIVE_KEY_PREFIXES, DriveSetting};
use pitlane_model::recovery::{DiskEntry, RestoreJobStatus, RestoreRefusal};

/// Fills the fields that the script has left out.
pub(super) fn complete_status(status: &mut RestoreJobStatus) {
    let reason = status.reason.as_deref().unwrap_or_default();
    match status.refusal {
        Some(RestoreRefusal::BackupUnusable) if status.backup_of_other_guest.is_none() => {
            status.backup_of_other_guest = parse_backup_of_other_guest(reason).map(str::to_owned);
        }
        Some(RestoreRefusal::ReplicaUnusable) if status.missing_replica.is_none() => {
            status.missing_replica = parse_missing_replica(reason).map(str::to_owned);
        }
        _ => {}
    }
    status.dropped_disks = parse_dropped_disks(&status.lines);
}

fn parse_backup_of_other_guest(reason: &str) -> Option<&str> {
    reason.split_once(" is the backup of another guest").map(|(volume, _)| volume)
}

fn parse_missing_replica(reason: &str) -> Option<&str> {
    let (subject, _) = reason.split_once(" cannot be read").or_else(|| reason.split_once(" has no snapshot"))?;
    Some(subject.trim_start_matches("the replica "))
}

/// `ShowChanges` logs the lines of the parked file with `<`, and then those of the restored one with `>`. The script of
/// 0.2.0 does not stop at a disk that the plan lacks, and shows it only there.
fn parse_dropped_disks(log: &[String]) -> Vec<DiskEntry> {
    let mut disks = Vec::new();
    for (key, value) in log.iter().filter_map(|line| line.strip_prefix("< ")?.split_once(": ")) {
        let drive = DriveSetting::parse(value);
        let prefix = key.trim_end_matches(|c: char| c.is_ascii_digit());
        let is_disk = prefix == "mp" || DRIVE_KEY_PREFIXES.contains(&prefix);
        let restored_line = format!("> {key}: ");
        let is_restored = log.iter().any(|line| line.starts_with(&restored_line));
        if is_disk && !is_restored && !drive.is_cdrom() && drive.storage_name().is_some() {
            disks.push(DiskEntry::from_config_value(key, value));
        }
    }
    disks
}

#[cfg(test)]
mod tests {
    use pitlane_model::recovery::RestoreJobState;

    use super::*;

    fn refused(refusal: RestoreRefusal, reason: &str) -> RestoreJobStatus {
        let failed = RestoreJobStatus::new(RestoreJobState::Failed);
        let mut status = RestoreJobStatus { refusal: Some(refusal), reason: Some(reason.to_owned()), ..failed };
        complete_status(&mut status);
        status
    }

    #[test]
    fn another_guests_backup_is_told_from_a_pruned_one() {
        for (reason, expected) in [
            ("pbs:backup/vm/101/1 is the backup of another guest that had the ID 101", Some("pbs:backup/vm/101/1")),
            ("storage pbs does not list pbs:backup/vm/101/1 for guest 101", None),
        ] {
            assert_eq!(refused(RestoreRefusal::BackupUnusable, reason).backup_of_other_guest.as_deref(), expected);
        }
    }

    #[test]
    fn a_missing_replica_is_named() {
        for (reason, expected) in [
            ("the replica tank/vm-101-disk-1 cannot be read: dataset does not exist", Some("tank/vm-101-disk-1")),
            ("tank/vm-101-disk-1 has no snapshot of replication job 101-0", Some("tank/vm-101-disk-1")),
            ("the replicas of guest 101 are from different times: a b", None),
        ] {
            assert_eq!(refused(RestoreRefusal::ReplicaUnusable, reason).missing_replica.as_deref(), expected);
        }
    }

    #[test]
    fn only_disks_without_a_restored_line_are_dropped() {
        let log = [
            "< ide2: local:iso/debian.iso,media=cdrom",
            "< net1: virtio=BC:24:11:00:00:01",
            "< scsi1: tank:vm-101-disk-1,size=70G",
            "< scsi10: tank:vm-101-disk-2,size=8G",
            "> scsi10: tank:vm-101-disk-0,size=8G",
        ];
        let dropped = parse_dropped_disks(&log.map(str::to_owned));
        assert_eq!(dropped, [DiskEntry::from_config_value("scsi1", "tank:vm-101-disk-1,size=70G")]);
    }
}
