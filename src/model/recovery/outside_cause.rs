//! Why a job failed. Only the errors listed as defects count against a backup. The known outside causes tell what to try
//! next.

use serde::{Deserialize, Serialize};

use super::{GuestExecution, RestoreJob, RestoreJobState, RestoreJobStatus, RestoreRefusal, RestoreStep};

/// Parts of the errors of the backup client, vma, tar and the decompressors about a backup's data, in lower case.
/// Operators are told to write "damaged".
const BACKUP_DEFECTS: &[&str] = &[
    "bad decrypt",
    "blob too small",
    "cannot find chunk",
    "checksum",
    "chunk cryptmode",
    "chunk is missing",
    "corrupt",
    "could not fetch object",
    "crc error",
    "damaged",
    "decode backup manifest",
    "decoding error",
    "failed to parse chunk",
    "invalid blob magic",
    "manifest does not contain",
    "missing chunk",
    "missing cluster",
    "missing key",
    "no configuration file",
    "not in gzip format",
    "premature end",
    "read short extent",
    "unable to access chunk",
    "unable to decrypt blob",
    "unable to load blob",
    "unable to load chunk",
    "unable to parse backup manifest",
    "unable to read a chunk",
    "unexpected end of file",
    "unexpected eof in archive",
    "unsupported format",
    "vma extent",
    "wrong block address",
    "wrong digest",
    "wrong key",
    "wrong magic",
    "wrong signature",
    "wrong size for file",
    "/.chunks/",
];
/// Parts of the errors of a restored guest that was launched and did not come up, in lower case.
const START_DEFECTS: &[&str] = &["qemu exited with code", "startup for container"];
/// Parts of the errors of the kernel, ZFS and LVM, in lower case.
const NO_SPACE_ERRORS: &[&str] =
    &["no space left on device", "out of space", "insufficient free space", "free space in thin pool"];
/// Beside these, it is a container's own volume that lacks space, and not its storage.
const EXTRACTION_ERRORS: &[&str] = &["tar: ", "error extracting archive"];
const NO_MEMORY_ERRORS: &[&str] = &["cannot allocate memory", "out of memory", "hugepage allocation failed"];
/// The documented reasons with which `recovery failed` keeps the backup. A pasted block prints the first.
const NO_ROOM_REASONS: &[&str] = &["no room", "no space", "no memory"];
/// Parts of the errors of Proxmox's storage layer, its backup client and the script, in lower case.
const STORAGE_AWAY_ERRORS: &[&str] = &[
    "can't connect to",
    "client error (connect)",
    "closed because of a broken pipe",
    "connection failed",
    "connection refused",
    "connection reset",
    "connection timed out",
    "could not activate storage",
    "error fetching datastores",
    "error trying to connect",
    "extractconfig did not end in time",
    "http request timed out",
    "is not online",
    "maintenance mode",
    "network is unreachable",
    "no route to host",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OutsideCause {
    NoSpace,
    NoMemory,
    StorageAway,
}

impl OutsideCause {
    /// Whether an operator's reason quotes a pasted block's refusal, or an error about space or memory.
    pub fn is_lack_of_room_quoted(reason: &str) -> bool {
        let reason = reason.to_lowercase();
        let mut errors = NO_ROOM_REASONS.iter().chain(NO_SPACE_ERRORS).chain(NO_MEMORY_ERRORS);
        errors.any(|error| reason.contains(*error))
    }
}

impl GuestExecution {
    /// Whether the failed job, or the operator's reason for giving it up, names a defect of the backup.
    pub fn is_backup_reported_damaged(&self, reason: &str) -> bool {
        let has_outside_cause = OutsideCause::is_lack_of_room_quoted(reason)
            || self.failure.as_ref().is_some_and(|failure| failure.outside_cause.is_some());
        let output = self.failure.iter().flat_map(|failure| failure.lines.iter().chain([&failure.cause]));
        let mut reports = output.map(String::as_str).chain([reason]).map(str::to_lowercase);
        !has_outside_cause && reports.any(|report| BACKUP_DEFECTS.iter().any(|defect| report.contains(*defect)))
    }
}

impl RestoreJobStatus {
    pub fn find_outside_cause(&self, job: &RestoreJob) -> Option<OutsideCause> {
        if self.state != RestoreJobState::Failed {
            return None;
        }
        match self.refusal {
            Some(RestoreRefusal::NoSpace) => Some(OutsideCause::NoSpace),
            Some(RestoreRefusal::NoMemory) => Some(OutsideCause::NoMemory),
            Some(RestoreRefusal::BackupStorageAway) => Some(OutsideCause::StorageAway),
            None | Some(RestoreRefusal::BackupUnusable) => self.parse_outside_cause(job.steps.get(self.steps_done)?),
            Some(_) => None,
        }
    }

    /// Whether the job failed for a cause that is known to lie in the backup.
    pub fn shows_defect_of_backup(&self, job: &RestoreJob) -> bool {
        let is_defect = match job.steps.get(self.steps_done) {
            Some(RestoreStep::FindBackup(_) | RestoreStep::RestoreCopy { .. }) => self.reports_any(BACKUP_DEFECTS),
            Some(RestoreStep::StartCopy) => self.reports_any(START_DEFECTS),
            // The copy has stopped by itself.
            Some(RestoreStep::AskAgent { .. }) => true,
            _ => false,
        };
        is_defect && self.find_outside_cause(job).is_none()
    }

    fn reports_any(&self, errors: &[&str]) -> bool {
        let mut output = self.reason.iter().chain(&self.lines).map(|line| line.to_lowercase());
        output.any(|line| errors.iter().any(|error| line.contains(*error)))
    }

    /// Where no guard has refused, the script only passes Proxmox's error on. Its last line is often just an exit code.
    fn parse_outside_cause(&self, failed_step: &RestoreStep) -> Option<OutsideCause> {
        let is_search = matches!(failed_step, RestoreStep::FindBackup(_));
        let is_restore = failed_step.restore_storage().is_some();
        let is_start = failed_step.is_start();
        if (is_restore || is_start) && self.reports_any(NO_SPACE_ERRORS) {
            (!self.reports_any(EXTRACTION_ERRORS)).then_some(OutsideCause::NoSpace)
        } else if (is_restore || is_start) && self.reports_any(NO_MEMORY_ERRORS) {
            Some(OutsideCause::NoMemory)
        } else if (is_search || is_restore) && self.reports_any(STORAGE_AWAY_ERRORS) {
            Some(OutsideCause::StorageAway)
        } else {
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_of_proxmox_about_damaged_data_are_defects() {
        let is_defect = |line: &str| BACKUP_DEFECTS.iter().any(|part| line.to_lowercase().contains(*part));
        for line in [
            // vma spells it like this.
            "wrong vma extent header chechsum",
            "read short extent (12 bytes)",
            "Invalid blob magic number.",
            "restore failed: blob too small (0 bytes)",
            "wrong size for file 'drive-scsi0.img.fidx' (8 != 4)",
            r#"reading file "/store/.chunks/0a1b/0a1b2c" failed: No such file or directory"#,
            // A datastore on S3, without and with its cache.
            "restore failed: cannot find chunk with digest 0a1b2c",
            "restore failed: could not fetch object with key 0a1b2c",
            "restore failed: unable to access chunk with digest 0a1b2c",
            "restore failed: Failed to parse chunk 0a1b2c - failed to fill whole buffer",
            "restore failed: Index and chunk CryptMode don't match.",
            "decode backup manifest blob failed - Unknown frame descriptor",
        ] {
            assert!(is_defect(line), "{line}");
        }
        assert!(!is_defect("HTTP/2.0 connection failed"));
    }
}
