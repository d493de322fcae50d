//! What an outage stores about the guests that pitlane moves back to their original node, and the journal's entries
//! about them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};

use super::RestoreJob;
use crate::ids::{GuestId, Person};
use crate::seen::PortError;
use crate::text::words::format_guest_ids;
use crate::time::{Period, Time};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Failback {
    /// The guests whose migration was ordered and has not begun, in order.
    pub waiting: Vec<GuestId>,
    /// Guests move one at a time, so that each finds the memory that was checked for it.
    pub current: Option<FailbackMigration>,
    /// The number of job IDs that the failback has used.
    pub jobs_issued: u32,
    /// Why a guest's last migration failed.
    pub failures: BTreeMap<GuestId, String>,
    /// The order that waits for a second person.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_order: Option<FailbackOrder>,
    /// One person alone gave the latest order.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_single_approver: bool,
    /// The recovered guests that have been seen on their original node again, whoever moved them.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub moved_back: BTreeSet<GuestId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailbackOrder {
    pub by: Person,
    pub at: Time,
    pub guests: Vec<GuestId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailbackMigration {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub planned_at: Option<Time>,
    /// Describes the migration, even if the API carries it out.
    pub job: RestoreJob,
    /// Since when the job's node has not answered.
    pub silent_since: Option<Time>,
    /// The node has listed the job, so it is never sent again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_job_listed: bool,
    /// The job is cancelled, unless its node has begun it.
    pub is_called_off: bool,
    /// The job that first frees the guest's old cloud-init drive on its original node, until that job has ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cleanup: Option<RestoreJob>,
    /// That job was refused, has failed or was not answered, so the drive may still be in the way.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_cleanup_failed: bool,
    /// Set if Proxmox's API migrates the guest instead of the script.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub via_api: Option<FailbackRequests>,
    /// Since when the guest has been stopped while its original node is offline.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stranded_since: Option<Time>,
    /// When pitlane last asked Proxmox to cancel the overdue migration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancelled_at: Option<Time>,
}

/// What Proxmox's API was asked for one guest. Each request is stored before it is sent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FailbackRequests {
    pub migration_count: u32,
    pub last_migration_at: Option<Time>,
    /// Why that request has failed, if this is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub migration_error: Option<PortError>,
    /// The start of a container that its failed migration has left stopped.
    pub start_at: Option<Time>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "kind")]
pub enum FailbackEvent {
    Ordered {
        by: Person,
        guests: Vec<GuestId>,
    },
    FreesCloudinitDrive {
        guest: GuestId,
    },
    Moved {
        guest: GuestId,
        name: String,
        /// For a container that pitlane has moved with a restart: the time from its order to its arrival.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        restart: Option<Period>,
    },
    Failed {
        guest: GuestId,
        name: String,
        cause: String,
    },
    /// These migrations were not begun, and need a new order.
    CalledOff {
        guests: Vec<GuestId>,
        why: String,
    },
}

impl Failback {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn is_running(&self) -> bool {
        self.current.is_some() || !self.waiting.is_empty()
    }

    /// The guests that are moving or waiting to move, in order.
    pub fn ordered_guests(&self) -> impl Iterator<Item = GuestId> {
        self.current.iter().map(|migration| migration.job.guest).chain(self.waiting.iter().copied())
    }
}

impl fmt::Display for FailbackEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ordered { by, guests } => write!(f, "{by} has pitlane move {} back.", format_guest_ids(guests)),
            Self::FreesCloudinitDrive { guest } => {
                write!(f, "The old cloud-init drive of {guest} is to be freed on its original node.")
            }
            Self::Moved { guest, name, .. } => write!(f, "{guest} ({name}) has moved back to its original node."),
            Self::Failed { guest, name, cause } => write!(f, "{guest} ({name}) could not be moved back: {cause}."),
            Self::CalledOff { guests, why } => {
                write!(f, "pitlane does not move {} back: {why}.", format_guest_ids(guests))
            }
        }
    }
}
