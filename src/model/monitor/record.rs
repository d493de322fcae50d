//! What the monitor stores, so that a restart loses and repeats nothing.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::disk::TrackedDisk;
use super::event_log::LogPosition;
use super::reading::{MonitorSource, PartClass, PartCounter, PartHealth};
use super::rules::BmcEndpoint;
use crate::alert::AlertEpisode;
use crate::ids::{NodeName, OsdId};
use crate::json::pairs;
use crate::part_identity::PartIdentity;
use crate::record::Record;
use crate::time::Time;

/// Everything that the monitor remembers of one node. Only the leader's monitor writes it, and only if the stored
/// document is the one that it last read or wrote.
///
/// The log position and the alerts that follow from it are in one document, so they are stored together or not at all.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MonitorRecord {
    pub node: NodeName,
    #[serde(default, with = "pairs")]
    pub parts: BTreeMap<PartId, TrackedPart>,
    /// The firing and the recently ended alerts, by class and component.
    #[serde(default, with = "pairs")]
    pub alerts: BTreeMap<PartId, TrackedAlert>,
    /// The BMC from which the parts and the log position come. Another BMC has other names and another log. A BMC
    /// that is read through the root helper has no address.
    #[serde(default)]
    pub bmc: Option<BmcEndpoint>,
    #[serde(default)]
    pub is_bmc_silent: bool,
    /// The kinds of part that each of the BMC's sources has ever listed.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub listed_classes: BTreeMap<MonitorSource, BTreeSet<PartClass>>,
    #[serde(default)]
    pub log: Option<LogProgress>,
    /// Episodes that may not have reached the store's alerts yet. Delivering one twice changes nothing.
    #[serde(default)]
    pub outbox: Vec<AlertEpisode>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct PartId {
    pub class: PartClass,
    pub name: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TrackedPart {
    /// The source that has shown the part to be there. Only that source can find it missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub listed_by: Option<MonitorSource>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub model: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub serial: Option<String>,
    #[serde(skip_serializing_if = "PartIdentity::is_empty")]
    pub identity: PartIdentity,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub device: Option<String>,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub osds: BTreeSet<OsdId>,
    /// The name that its source uses, while the part keeps an earlier one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub listed_as: Option<String>,
    #[serde(skip_serializing_if = "TrackedDisk::is_empty")]
    pub disk: TrackedDisk,
    /// Proxmox's name for a disk that this source names differently. The alert uses it, so that both report one fault.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alias: Option<String>,
    /// The sources that report a fault of the part.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub findings: BTreeMap<MonitorSource, FindingSeverity>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub missing_since: Option<Time>,
    /// A new disk appeared while this one was faulty, so its removal is no further fault.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_successor: bool,
    /// An IPMI sensor that has been critical since it was first read.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_assumed_empty: bool,
    /// The IPMI sensor of a memory slot has shown a module in it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_shown_module: bool,
    /// The BMC first listed it without a health, and has never rated it good. Its serial number shows that it is there.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_unrated: bool,
    /// The BMC's own rating, if a threshold made the monitor conclude a worse one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bmc_rating: Option<PartHealth>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub counters: BTreeMap<PartCounter, CounterHistory>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub logged: Option<Box<LoggedState>>,
    /// The firings that readings have begun since the log was last read. Their log entries must not count again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unlogged_firings: Option<u8>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FindingSeverity {
    Warning,
    Critical,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CounterHistory {
    /// The value from which growth is counted.
    pub baseline: u64,
    pub last: u64,
    pub changed_at: Time,
}

/// The last log entry about a part that had an effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoggedState {
    /// When it happened, by pitlane's clock.
    pub at: Time,
    pub read_at: Time,
    pub health: PartHealth,
    pub text: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrackedAlert {
    /// The episode with which the firing began, and a second one if it became critical later. Empty once it has ended.
    pub firing: Vec<AlertEpisode>,
    /// The last start or end. The next one is always later, so that two episodes never share a key.
    pub changed_at: Time,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogProgress {
    pub position: LogPosition,
    /// The entries after `position` are not older than this.
    pub advanced_at: Time,
    /// The most restrictive condition of the node since the log was last read to its end.
    pub condition: NodeCondition,
}

/// What is happening to a node, as far as it causes readings that are no faults. Later variants excuse more.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeCondition {
    #[default]
    InService,
    /// A technician replaces disks while the node runs.
    DiskWork,
    /// Also while a rolling update may reboot it.
    Offline,
    HandedOver,
}

/// When each BMC's log was last read. After a restart it tells how old the unread entries may be. It is one document
/// that the leader's monitor rewrites every few minutes, because a quiet node's own record is never written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogReadTimes {
    pub written_at: Time,
    pub read_at: BTreeMap<NodeName, Time>,
}

impl MonitorRecord {
    pub fn empty(node: NodeName) -> Self {
        Self {
            node,
            parts: Default::default(),
            alerts: Default::default(),
            bmc: None,
            is_bmc_silent: false,
            listed_classes: BTreeMap::new(),
            log: None,
            outbox: Default::default(),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.parts.is_empty()
            && self.listed_classes.is_empty()
            && self.alerts.is_empty()
            && self.log.is_none()
            && self.outbox.is_empty()
    }
}

impl Record for MonitorRecord {
    const KIND: &'static str = "monitor-node";

    fn key(&self) -> String {
        self.node.to_string()
    }
}

impl Record for LogReadTimes {
    const KIND: &'static str = "monitor-log-times";

    fn key(&self) -> String {
        "cluster".to_owned()
    }
}
