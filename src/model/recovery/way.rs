//! How one guest comes back: by what, where, how soon, and with the data of which moment.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;
use crate::time::{Period, Time, age};
use crate::words::list;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WayBack {
    #[serde(flatten)]
    pub way: Way,
    /// `None` where HA chooses, or there is no way.
    pub target: Option<NodeName>,
    /// This guest alone, without waiting for others.
    pub takes: Option<Period>,
    /// What a restore's time rests on.
    pub basis: Option<String>,
    pub data: DataState,
    /// The keys of the disks whose data does not come back at all. Always written: readers of a replica's way expect it.
    #[serde(default)]
    pub without: Vec<String>,
    /// Why it cannot start at its target. A person has to mend that, so its commands do not start it.
    pub obstacle: Option<String>,
    /// Copies that were passed over, and disks that do not come back.
    pub notes: Vec<String>,
    /// What removes the obstacle, where that is not the usual advice.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remedy: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub doubts: Vec<Doubt>,
}

/// Something that the start needs and that pitlane cannot see or cannot predict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Doubt {
    pub reason: String,
    pub remedy: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "way")]
pub enum Way {
    Ha,
    /// The disks that come back are shared: only its file moves.
    Move,
    Replica {
        job: String,
    },
    /// `volume` is `None` where the token may not list backups: the commands take the newest.
    Restore {
        from: String,
        volume: Option<String>,
        to: String,
    },
    None {
        why: String,
    },
}

/// The data with which a guest comes back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DataState {
    /// All that was on the disks that come back.
    Whole,
    AsOf(Time),
    Unknown,
}

impl WayBack {
    pub fn new(way: Way, takes: Option<Period>, data: DataState) -> Self {
        Self {
            way,
            target: None,
            takes,
            basis: None,
            data,
            without: Vec::new(),
            obstacle: None,
            notes: Vec::new(),
            remedy: None,
            doubts: Vec::new(),
        }
    }

    pub fn none(why: String) -> Self {
        Self::new(Way::None { why }, None, DataState::Unknown)
    }

    /// Names the copy that it uses, if it uses one. A move that leaves disks out can fail like a copy, and is named by the first.
    pub fn copy(&self) -> Option<&String> {
        match &self.way {
            Way::Replica { job, .. } => Some(job),
            Way::Restore { from, volume, .. } => volume.as_ref().or(Some(from)),
            Way::Move => self.without.first(),
            Way::Ha | Way::None { .. } => None,
        }
    }
}

impl DataState {
    /// What is lost by a fault at that time, rounded up to minutes. A newer copy may have been made since the last reading.
    /// `without`: the disks that do not come back.
    pub fn lost(self, at: Time, without: &[String]) -> String {
        let of_the_rest = match self {
            Self::Whole if without.is_empty() => "only memory".to_owned(),
            Self::Whole => "memory".to_owned(),
            Self::AsOf(copied) => format!("up to {}", Period::whole_minutes(age(at, copied))),
            Self::Unknown => "unknown".to_owned(),
        };
        if without.is_empty() { of_the_rest } else { format!("{of_the_rest}, and all of {}", list(without)) }
    }
}

impl fmt::Display for WayBack {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.way {
            Way::Ha => f.write_str("HA starts it"),
            Way::Move => f.write_str("use its shared disks"),
            Way::Replica { .. } => f.write_str("start its replica"),
            Way::Restore { from, to, .. } => write!(f, "restore from {from} to {to}"),
            Way::None { .. } => f.write_str("no way back"),
        }?;
        self.target.as_ref().map_or(Ok(()), |target| write!(f, " on {target}"))
    }
}
