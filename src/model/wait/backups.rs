//! Reasons to wait: backups and replication.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::reason::Reason;
use crate::ids::{GuestId, NodeName};
use crate::message::{Message, message, name_guests};
use crate::time::Time;

/// A reason to wait that concerns backups and replication.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum BackupWait {
    #[says("backups cannot be checked: {why:stored}")]
    #[remedy(BackupProblem::unlisted_backups_remedy(*unanswered))]
    // A migration gives up its source only after it has succeeded. `limits.require_backup` makes it a refusal.
    #[wait(by = Operator, obstacle = GuestState, warning = Harmless)]
    BackupsUnseen {
        why: String,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        unanswered: bool,
    },

    #[says("{} {lack}", name_guests(guests))]
    #[remedy(lack.advice())]
    // A migration gives up its source only after it has succeeded. `limits.require_backup` makes it a refusal.
    #[wait(by = Operator, obstacle = GuestState, warning = Harmless, key = "{lack:?}/{guests:?}")]
    NoGoodBackup { guests: Vec<GuestId>, lack: BackupProblem },

    #[says("replication cannot be checked: {why:stored}")]
    #[remedy("check pvesr status on the node")]
    // A migration sends what the replica lacks, or fails. No guest goes to the target of a job that fails.
    #[wait(by = Operator, obstacle = GuestState, warning = Harmless)]
    ReplicationUnseen { why: String },

    #[serde(rename = "replication-ill")]
    #[says("replication of {} {ill}", name_guests(guests))]
    #[remedy("see pvesr status on the node; a job that a recovery disabled would overwrite the old disks if it ran")]
    // A migration sends what the replica lacks, or fails. No guest goes to the target of a job that fails.
    #[wait(by = Operator, obstacle = GuestState, warning = Harmless, key = "{ill:?}/{guests:?}")]
    ReplicationUnhealthy { guests: Vec<GuestId>, ill: ReplicationProblem },

    /// A run failed while pitlane had `node` out of service, and Proxmox has not repeated it yet.
    #[says("the maintenance of {node} interrupted replication job {job}, which Proxmox will retry")]
    #[remedy("wait; once {node} is back, pvesr schedule-now {job} on the guest's node retries at once")]
    #[wait(
        by = if *is_node_back { Time } else { OtherCase },
        obstacle = GuestState,
        warning = MustEndFirst,
        key = "{node}"
    )]
    ReplicationInterrupted { job: String, node: NodeName, is_node_back: bool },

    /// A backup job that takes guests only on this node starts `at` a time when they would be away.
    #[says("backup job {job} runs at {at}, and takes guests only while they are on this node")]
    #[remedy("wait until it has run, or let the job run on all nodes in Datacenter, Backup")]
    #[wait(by = Time, obstacle = Temporary, warning = MustEndFirst, key = "{job}")]
    BoundJobDue { job: String, at: Time },

    /// The same, for work that cannot wait for the run.
    #[says(
        "backup job {job} runs at {at} only on this node, and leaves out {} if the work lasts until then",
        name_guests(guests)
    )]
    #[remedy("let the job run on all nodes in Datacenter, Backup")]
    // It is given only where waiting is worse than one missed run, or would not help. A notification names the guests.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless, key = "{job}")]
    BoundJobMissed { job: String, at: Time, guests: Vec<GuestId> },
}

/// Why a guest has no usable backup. Do not rename the variants: their names are stored as part of a wait's key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum BackupProblem {
    Missing,
    /// All backups are on storage that would be lost together with the guest.
    AtRisk,
    Old,
    Broken,
    ForeignKey,
    /// The only backup may belong to another guest.
    Doubtful,
}

/// What is wrong with a guest's replication. Do not rename the variants: their names are stored as part of a wait's
/// key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReplicationProblem {
    Failing,
    Late,
    /// Replication is configured, but it is disabled or has never run.
    Off,
}

impl BackupProblem {
    /// The remedy for backups that cannot be listed, because a storage did not answer or because the token lacks
    /// privileges.
    pub fn unlisted_backups_remedy(is_storage_unresponsive: bool) -> Message {
        if is_storage_unresponsive {
            message!(
                "see why the storage is too slow or does not answer: [pitlane doctor], or pvesm list STORAGE on a node"
            )
        } else {
            message!(
                "check the backups manually; the current helper or an audit-only token of the Backup Server lets pitlane \
             list them, and [pitlane doctor] says what each storage lacks"
            )
        }
    }

    fn advice(self) -> &'static str {
        match self {
            Self::Missing | Self::Old => "back them up now (vzdump), or accept the risk (limits.require_backup)",
            Self::AtRisk => {
                "back them up to a storage elsewhere (vzdump --storage), or accept the risk (limits.require_backup)"
            }
            Self::ForeignKey => "give the storage that key, or back them up again",
            Self::Doubtful => "back them up now (vzdump); give each cluster its own namespace or directory",
            Self::Broken => "back them up again, and look at the backup server's disks",
        }
    }
}

impl fmt::Display for BackupProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Missing => "without any backup",
            Self::AtRisk => "with backups only on what would be lost with the guest",
            Self::Old => "with no recent backup",
            Self::ForeignKey => "with backups that are encrypted with a key that the storage lacks",
            Self::Doubtful => "with a backup that may be another guest's",
            Self::Broken => "whose latest backup failed verification",
        })
    }
}

impl fmt::Display for ReplicationProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Failing => "fails",
            Self::Late => "is late",
            Self::Off => "is configured and not running",
        })
    }
}
