//! Whether each of a node's sources has a reading that can be used.

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;
use crate::monitor::reading::MonitorSource;
use crate::monitor::rules::MonitorRules;
use crate::monitor::status::{NodeHardware, SourceStatus};
use crate::seen::PortError;
use crate::text::sanitize::join_into_one_line;
use crate::time::{Period, Time, age_at};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchedSource {
    pub source: MonitorSource,
    pub state: SourceState,
    /// When the oldest of its readings was taken.
    pub read_at: Option<Time>,
    /// How often it is read.
    pub every: Period,
    /// Why its last read failed.
    pub failure: Option<String>,
    /// Its last reading lacks some parts, such as the disks that have not been asked yet.
    #[serde(default)]
    pub incomplete: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SourceState {
    Current,
    /// The first read has not finished.
    Pending,
    /// The last read succeeded, but too long ago.
    Old,
    Failed,
    /// The node has no such source, for example no ZFS.
    Absent,
}

impl SourceState {
    pub fn from_status(status: &SourceStatus, now: Time) -> Self {
        match (&status.failure, status.read_at) {
            (Some(PortError::NotFound(_)), _) => Self::Absent,
            (Some(PortError::NotYet(_)) | None, None) => Self::Pending,
            (Some(_), _) => Self::Failed,
            (None, Some(_)) if has_recent_reading(status, now) => Self::Current,
            (None, Some(_)) => Self::Old,
        }
    }

    /// Whether the node has this source, and pitlane does not know what it would say.
    pub fn is_unanswered(self) -> bool {
        matches!(self, Self::Pending | Self::Old | Self::Failed)
    }

    pub fn label(self) -> &'static str {
        match self {
            Self::Current => "current",
            Self::Pending => "not read yet",
            Self::Old => "too old",
            Self::Failed => "cannot be read",
            Self::Absent => "not on this node",
        }
    }
}

/// A reading from the future was taken before a clock was set back, so its age is unknown.
pub(super) fn has_recent_reading(status: &SourceStatus, now: Time) -> bool {
    status.read_at.is_some_and(|at| age_at(now, at).max(age_at(at, now)) <= status.max_age.0)
}

impl WatchedSource {
    pub fn label(&self) -> &'static str {
        source_label(self.source)
    }

    /// Whether nothing that this source would report is unknown.
    pub fn is_completely_read(&self) -> bool {
        self.state == SourceState::Absent || (self.state == SourceState::Current && !self.incomplete)
    }

    pub fn describe_state(&self) -> &'static str {
        if self.state == SourceState::Current && self.incomplete { "partly read" } else { self.state.label() }
    }

    /// What is unknown while this source does not answer.
    pub fn describe_subjects(&self) -> &'static [&'static str] {
        match self.source {
            MonitorSource::DiskList => &["disks that vanish"],
            MonitorSource::Smart => &["the health and wear of disks"],
            MonitorSource::ZfsPools => &["ZFS pools"],
            MonitorSource::CephDevices => &["Ceph's device warnings"],
            MonitorSource::BmcSummary => &["fans", "power supplies", "temperatures"],
            MonitorSource::BmcDetails => &["memory", "storage controllers", "disks behind a RAID controller"],
            MonitorSource::BmcEventLog => &["faults between two polls"],
        }
    }
}

pub(super) fn source_label(source: MonitorSource) -> &'static str {
    match source {
        MonitorSource::DiskList => "Proxmox disk list",
        MonitorSource::Smart => "SMART",
        MonitorSource::ZfsPools => "ZFS",
        MonitorSource::CephDevices => "Ceph",
        MonitorSource::BmcSummary => "BMC sensors",
        MonitorSource::BmcDetails => "BMC details",
        MonitorSource::BmcEventLog => "BMC event log",
    }
}

pub(super) fn list_watched_sources(
    node: &NodeName,
    hardware: &NodeHardware,
    rules: &MonitorRules,
    now: Time,
) -> Vec<WatchedSource> {
    let describe = |source| {
        let status = hardware.sources.get(&source);
        let failure = status.and_then(|status| status.failure.as_ref());
        WatchedSource {
            source,
            state: status.map_or(SourceState::Pending, |status| SourceState::from_status(status, now)),
            read_at: status.and_then(|status| status.read_at),
            every: match source {
                MonitorSource::Smart => rules.smart_every,
                MonitorSource::BmcDetails => rules.details_every,
                _ => rules.poll_every,
            },
            failure: failure.map(|why| join_into_one_line(&why.to_string())),
            incomplete: status.is_some_and(|status| !status.readings.unread.is_empty()),
        }
    };
    MonitorSource::ALL.into_iter().filter(|source| rules.is_source_enabled(node, *source)).map(describe).collect()
}
