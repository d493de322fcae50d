//! Reasons to wait: backups and replication.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::ResolvedBy;
use super::reason::{CaseArgument, Reason};
use crate::ids::{GuestId, NodeName};
use crate::message::{Message, ToMessage, display_as_message, message, name_guests};
use crate::time::Time;

/// A reason to wait that concerns backups and replication.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum BackupWait {
    BackupsUnseen {
        why: String,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        unanswered: bool,
    },
    NoGoodBackup {
        guests: Vec<GuestId>,
        lack: BackupProblem,
    },
    ReplicationUnseen {
        why: String,
    },
    #[serde(rename = "replication-ill")]
    ReplicationUnhealthy {
        guests: Vec<GuestId>,
        ill: ReplicationProblem,
    },
    /// A run failed while pitlane had `node` out of service, and Proxmox has not repeated it yet.
    ReplicationInterrupted {
        job: String,
        node: NodeName,
        is_node_back: bool,
    },
    /// A backup job that takes guests only on this node starts `at` a time when they would be away.
    BoundJobDue {
        job: String,
        at: Time,
    },
    /// The same, for work that cannot wait for the run.
    BoundJobMissed {
        job: String,
        at: Time,
        guests: Vec<GuestId>,
    },
}

impl ToMessage for BackupWait {
    fn to_message(&self) -> Message {
        match self {
            Self::BackupsUnseen { why, .. } => message!("backups cannot be checked: {why:stored}"),
            Self::NoGoodBackup { guests, lack } => message!("{} {lack}", name_guests(guests)),
            Self::ReplicationInterrupted { job, node, .. } => {
                message!("the maintenance of {node} interrupted replication job {job}, which Proxmox will retry")
            }
            Self::BoundJobDue { job, at } => {
                message!("backup job {job} runs at {at}, and takes guests only while they are on this node")
            }
            Self::BoundJobMissed { job, at, guests } => message!(
                "backup job {job} runs at {at} only on this node, and leaves out {} if the work lasts until then",
                name_guests(guests)
            ),
            Self::ReplicationUnseen { why } => message!("replication cannot be checked: {why:stored}"),
            Self::ReplicationUnhealthy { guests, ill } => {
                message!("replication of {} {ill}", name_guests(guests))
            }
        }
    }
}

display_as_message!(BackupWait);

impl Reason for BackupWait {
    fn remedy(&self, _case: CaseArgument) -> Message {
        match self {
            Self::BackupsUnseen { unanswered, .. } => BackupProblem::unlisted_backups_remedy(*unanswered),
            Self::NoGoodBackup { lack, .. } => lack.advice().into(),
            Self::ReplicationInterrupted { job, node, .. } => {
                message!("wait; once {node} is back, pvesr schedule-now {job} on the guest's node retries at once")
            }
            Self::BoundJobDue { .. } => {
                message!("wait until it has run, or let the job run on all nodes in Datacenter, Backup")
            }
            Self::BoundJobMissed { .. } => message!("let the job run on all nodes in Datacenter, Backup"),
            Self::ReplicationUnseen { .. } => message!("check pvesr status on the node"),
            Self::ReplicationUnhealthy { .. } => {
                message!(
                    "see pvesr status on the node; a job that a recovery disabled would overwrite the old disks if it ran"
                )
            }
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::BackupsUnseen { .. }
            | Self::NoGoodBackup { .. }
            | Self::ReplicationUnseen { .. }
            | Self::ReplicationUnhealthy { .. }
            | Self::BoundJobMissed { .. } => ResolvedBy::Operator,
            Self::ReplicationInterrupted { is_node_back: true, .. } | Self::BoundJobDue { .. } => ResolvedBy::Time,
            Self::ReplicationInterrupted { is_node_back: false, .. } => ResolvedBy::OtherCase,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::NoGoodBackup { guests, lack } => Some(format!("{lack:?}/{guests:?}")),
            Self::ReplicationUnhealthy { guests, ill } => Some(format!("{ill:?}/{guests:?}")),
            Self::ReplicationInterrupted { node, .. } => Some(node.to_string()),
            Self::BoundJobDue { job, .. } | Self::BoundJobMissed { job, .. } => Some(job.clone()),
            Self::BackupsUnseen { .. } | Self::ReplicationUnseen { .. } => None,
        }
    }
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
