//! The jobs of the script `pitlane-restore`, and what a node reports of them. The JSON forms are the script's input and
//! output, so names and fields must not change.
//!
//! A node runs each job ID once, and reports every job that it received, even a refused one. So a job that is stored but
//! not reported can always be sent again, and the outcome of the call itself need not be stored.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{DiskEntry, GuardSettings, RestoreStep};
use crate::call::CallAction;
use crate::ids::{GuestId, NodeName, Upid};
use crate::observed::GuestKind;
use crate::plan::MoveMethod;

/// Steps for one guest, which one node runs in order until the first failure.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreJob {
    /// Up to 63 letters, digits, dots and hyphens, derived from stored state. It also marks a test copy.
    pub id: String,
    /// The node that runs the job. Any other node rejects it.
    pub node: NodeName,
    pub guest: GuestId,
    pub kind: GuestKind,
    /// The ID of the copy, in a restore test or its cleanup. However such a job ends, the script then removes the copy,
    /// if it made it.
    pub copy: Option<GuestId>,
    pub steps: Vec<RestoreStep>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guards: Option<GuardSettings>,
}

/// A call of the script, or of Proxmox's API for a failback.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RestoreCallAction {
    Begin(RestoreJob),
    /// Ends a running restore test, and removes its copy. Any other running job goes on. An ID that was never begun is
    /// used up and reported as cancelled, so that a late `Begin` does nothing.
    Cancel {
        node: NodeName,
        id: String,
    },
    /// Has the API migrate a guest that the script may not touch.
    Migrate {
        guest: GuestId,
        kind: GuestKind,
        from: NodeName,
        to: NodeName,
        how: MoveMethod,
    },
    /// Has the API cancel an overdue migration to `home`.
    CancelMigration {
        upid: Upid,
        on: NodeName,
        home: NodeName,
    },
    /// Has the API start a container whose migration to `home` has failed.
    StartContainer {
        guest: GuestId,
        on: NodeName,
        home: NodeName,
    },
}

impl RestoreCallAction {
    /// The key of a [`Self::Migrate`].
    pub fn migration_key(guest: GuestId) -> String {
        format!("migrate/{guest}")
    }
}

impl CallAction for RestoreCallAction {
    fn name(&self) -> &'static str {
        match self {
            Self::Begin(_) => "begin_restore_job",
            Self::Cancel { .. } => "cancel_restore_job",
            Self::Migrate { .. } => "migrate",
            Self::CancelMigration { .. } => "cancel_task",
            Self::StartContainer { .. } => "start",
        }
    }

    fn key(&self) -> String {
        let name = self.name();
        match self {
            Self::Begin(RestoreJob { id, .. }) | Self::Cancel { id, .. } => format!("{name}/{id}"),
            Self::Migrate { guest, .. } => Self::migration_key(*guest),
            Self::CancelMigration { upid, .. } => format!("{name}/{upid}"),
            Self::StartContainer { guest, .. } => format!("{name}/{guest}"),
        }
    }

    fn describe(&self) -> String {
        match self {
            Self::Begin(job) => format!("start job {} on {}", job.id, job.node),
            Self::Cancel { node, id } => format!("cancel job {id} on {node}"),
            Self::Migrate { guest, to, .. } => format!("migrate guest {guest} to {to}"),
            Self::CancelMigration { on, .. } => format!("cancel a migration on {on}"),
            Self::StartContainer { guest, .. } => format!("start guest {guest}"),
        }
    }
}

/// The script's answer to `restore-look`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeRestoreJobs {
    /// The version of the script.
    pub restore: u64,
    pub node: String,
    /// The key is limited to restore tests, so the node would refuse every other job.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub tests_only: bool,
    /// The running jobs and the newest ended ones, by ID.
    pub jobs: BTreeMap<String, RestoreJobStatus>,
    /// The test copies that the script has made on this node and not yet removed, with the ID of the job that made each.
    pub copies: BTreeMap<GuestId, String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreJobStatus {
    pub state: RestoreJobState,
    /// How many steps have succeeded. This is also the index of the step that runs or has failed.
    pub steps_done: usize,
    /// The progress of a restore, if its log shows any.
    pub percent: Option<u8>,
    /// The backup that `FindBackup` chose. If that step refuses, the backup that it found and could not read.
    pub backup: Option<String>,
    /// The duration of a `Restore` or `RestoreCopy` that succeeded.
    pub restore_millis: Option<u64>,
    /// The time from the start of the copy until it answered; `None` if it did not.
    pub boot_millis: Option<u64>,
    /// Set if the state is `Failed` and the script itself refused, rather than a Proxmox command failing.
    pub refusal: Option<RestoreRefusal>,
    /// For people: why the job failed, or why the copy's boot was not seen.
    pub reason: Option<String>,
    /// The last lines of the job's log.
    pub lines: Vec<String>,
    /// After a refusal because of a changed disk: all disks that the guest's file has on storages.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub found_disks: Vec<DiskEntry>,
    /// The backup that `FindBackup` refused as another guest's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_of_other_guest: Option<String>,
    /// The dataset for which `AssertReplicaConsistent` found no replica.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing_replica: Option<String>,
}

impl RestoreJobStatus {
    /// A status that says nothing but the state.
    pub fn new(state: RestoreJobState) -> Self {
        Self {
            state,
            steps_done: 0,
            percent: None,
            backup: None,
            restore_millis: None,
            boot_millis: None,
            refusal: None,
            reason: None,
            lines: Vec::new(),
            found_disks: Vec::new(),
            backup_of_other_guest: None,
            missing_replica: None,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RestoreJobState {
    Running,
    Succeeded,
    Failed,
    Cancelled,
    /// The job's process ended without a result, as in a reboot.
    Lost,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RestoreRefusal {
    NoQuorum,
    /// The guest's node is online. Such a node gives up a guest only in a job that runs on it, and only if it cannot read
    /// one of the guest's disks.
    NodeOnline,
    HaGuest,
    /// The configuration file is not where the step expects it.
    ConfigGone,
    /// The guest's configuration is not the one that the plan was made for.
    GuestChanged,
    GuestRuns,
    /// A guest, a file or a volume already has the ID or name.
    WouldOverwrite,
    /// The backup is not listed, or is another guest's.
    BackupUnusable,
    ReplicaUnusable,
    /// The script has not taken this guest from a failed node, or has not made this copy.
    NotOurs,
    /// The copy cannot be cut off from production, so it was not started.
    NotIsolated,
    /// Another job for the same guest or copy runs.
    Busy,
    /// The node's own settings do not allow the job.
    NotAllowed,
    /// The storage lacks the space for the backup's disks and the reserve.
    NoSpace,
    /// The node lacks the memory that the backup or the guest's configuration asks for.
    NoMemory,
    /// The storage of the backup does not answer, which says nothing about the backup.
    BackupStorageAway,
    /// The guest's file has a disk that the plan does not know and the new node cannot reach. The file was not moved.
    DisksDiffer,
    /// A cause that this release does not know.
    #[serde(other)]
    Other,
}
