//! How one guest is recovered: the method, the target node, the duration and the age of its data.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;
use crate::message::{Message, message};
use crate::text::words::format_list;
use crate::time::{Period, Time, age_at};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestorePlan {
    #[serde(flatten)]
    pub way: RestoreMethod,
    /// The target node; `None` if HA chooses it or no recovery is possible.
    pub target: Option<NodeName>,
    /// The duration for this guest alone, without waiting for others.
    pub takes: Option<Period>,
    /// The basis of the estimated duration of a restore.
    pub basis: Option<String>,
    pub data: DataState,
    /// The keys of the disks whose data is not recovered at all. The field is serialized even when it is empty, because
    /// readers expect it in a plan that recovers from a replica.
    #[serde(rename = "without", default)]
    pub unrecovered_disks: Vec<String>,
    /// For each key in `unrecovered_disks` whose disk a usable backup still holds, the volume ID of that backup.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub backups_of_lost_disks: BTreeMap<String, String>,
    /// The keys in `unrecovered_disks` whose volume survives, but cannot be attached in its old place.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unattached_disks: Vec<String>,
    /// The keys of the disks that stay behind on a working local storage of a node that has lost another storage.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub intact_at_home: Vec<String>,
    /// Why the guest cannot start on its target. An operator has to fix that, so the commands do not start the guest.
    pub obstacle: Option<String>,
    /// Remarks on backups and replicas that were skipped, and on disks that are not recovered.
    pub notes: Vec<String>,
    /// How to remove the obstacle, if the usual advice does not apply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remedy: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub doubts: Vec<StartDoubt>,
    /// The disks are larger than the free space of their thin storage, and fit only if they are partly empty. A full
    /// storage stops all its guests, so only a person may take that risk.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_overbooked: bool,
}

/// A precondition for starting the guest that pitlane cannot observe or predict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartDoubt {
    pub reason: String,
    pub remedy: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "way")]
pub enum RestoreMethod {
    Ha,
    /// The recovered disks are on shared storage, so only the configuration file is moved.
    Move,
    Replica {
        job: String,
    },
    /// Restores a backup. `volume` is `None` if the token may not list backups; the commands then pick the newest.
    Restore {
        from: String,
        volume: Option<String>,
        to: String,
    },
    None {
        why: String,
    },
}

/// How current a recovered guest's data is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DataState {
    /// The recovered disks have lost no data.
    Whole,
    AsOf(Time),
    Unknown,
}

impl RestorePlan {
    /// Stands for a start from the guest's own disks among the attempts that have failed.
    pub const OWN_DISKS_ID: &'static str = "own-disks";

    pub fn new(method: RestoreMethod, duration: Option<Period>, data: DataState) -> Self {
        Self {
            way: method,
            target: None,
            takes: duration,
            basis: None,
            data,
            unrecovered_disks: Vec::new(),
            backups_of_lost_disks: BTreeMap::new(),
            unattached_disks: Vec::new(),
            intact_at_home: Vec::new(),
            obstacle: None,
            notes: Vec::new(),
            remedy: None,
            doubts: Vec::new(),
            is_overbooked: false,
        }
    }

    pub fn unrecoverable(reason: String) -> Self {
        Self::new(RestoreMethod::None { why: reason }, None, DataState::Unknown)
    }

    /// What is recorded when an operator marks the plan as failed; `None` if there is no plan.
    pub fn attempt_id(&self) -> Option<&str> {
        match self.way {
            RestoreMethod::Ha | RestoreMethod::Move => Some(Self::OWN_DISKS_ID),
            _ => self.backup_or_replica_id().map(String::as_str),
        }
    }

    /// Identifies the backup or replica that the plan uses. A `RestoreMethod::Move` that leaves disks behind loses data
    /// too. Its ID is the key of the first such disk.
    pub fn backup_or_replica_id(&self) -> Option<&String> {
        match &self.way {
            RestoreMethod::Replica { job, .. } => Some(job),
            RestoreMethod::Restore { from, volume, .. } => volume.as_ref().or(Some(from)),
            RestoreMethod::Move => self.unrecovered_disks.first(),
            RestoreMethod::Ha | RestoreMethod::None { .. } => None,
        }
    }
}

impl DataState {
    /// Describes the data lost by a failure, rounded up to minutes. This is an upper bound, because a newer backup or
    /// replica may have been made since the last reading.
    pub fn describe_loss(self, failed_at: Time, lost_disk_keys: &[String]) -> Message {
        let of_the_rest = match self {
            Self::Whole if lost_disk_keys.is_empty() => message!("only memory"),
            Self::Whole => message!("memory"),
            Self::AsOf(copied) => message!("up to {}", Period::rounded_up_to_minutes(age_at(failed_at, copied))),
            Self::Unknown => message!("unknown"),
        };
        if lost_disk_keys.is_empty() {
            of_the_rest
        } else {
            message!("{of_the_rest}, and all of {}", format_list(lost_disk_keys))
        }
    }
}

impl fmt::Display for RestorePlan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.way {
            RestoreMethod::Ha if self.obstacle.is_some() => f.write_str("cannot start elsewhere"),
            RestoreMethod::Ha => f.write_str("HA starts it"),
            RestoreMethod::Move => f.write_str("use its shared disks"),
            RestoreMethod::Replica { .. } => f.write_str("start its replica"),
            RestoreMethod::Restore { from, to, .. } => write!(f, "restore from {from} to {to}"),
            RestoreMethod::None { .. } => f.write_str("cannot be recovered"),
        }?;
        self.target.as_ref().map_or(Ok(()), |target| write!(f, " on {target}"))
    }
}
