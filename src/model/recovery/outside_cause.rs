//! The causes of a failed job that say nothing about the backup.

use serde::{Deserialize, Serialize};

use super::{RestoreJob, RestoreJobState, RestoreJobStatus, RestoreRefusal, RestoreStep};

/// Parts of the errors of the kernel, ZFS and LVM, in lower case.
const NO_SPACE_ERRORS: &[&str] =
    &["no space left on device", "out of space", "insufficient free space", "free space in thin pool"];
const NO_MEMORY_ERRORS: &[&str] = &["cannot allocate memory", "out of memory", "hugepage allocation failed"];
/// Parts of the errors of Proxmox's storage layer, its backup client and the script, in lower case.
const STORAGE_AWAY_ERRORS: &[&str] = &[
    "can't connect to",
    "client error (connect)",
    "closed because of a broken pipe",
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

    /// A script without guards only passes Proxmox's error on. Its last line is often just an exit code.
    fn parse_outside_cause(&self, failed_step: &RestoreStep) -> Option<OutsideCause> {
        let output: Vec<String> = self.reason.iter().chain(&self.lines).map(|line| line.to_lowercase()).collect();
        let reports = |errors: &[&str]| output.iter().any(|line| errors.iter().any(|error| line.contains(*error)));
        let is_search = matches!(failed_step, RestoreStep::FindBackup(_));
        let is_restore = failed_step.restore_storage().is_some();
        let is_start = failed_step.is_start();
        if (is_restore || is_start) && reports(NO_SPACE_ERRORS) {
            Some(OutsideCause::NoSpace)
        } else if (is_restore || is_start) && reports(NO_MEMORY_ERRORS) {
            Some(OutsideCause::NoMemory)
        } else if (is_search || is_restore) && reports(STORAGE_AWAY_ERRORS) {
            Some(OutsideCause::StorageAway)
        } else {
            None
        }
    }
}
