//! The state of a node's parts, as one source reports it.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::disk::DiskProperties;
use super::pool::PoolMember;
use crate::ids::OsdId;
use crate::part_identity::PartIdentity;
use crate::seen::PortError;

/// One kind of read that the monitor repeats for each node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MonitorSource {
    /// Which disks Proxmox lists, without asking the disks themselves.
    DiskList,
    /// SMART data through Proxmox, one disk at a time.
    Smart,
    ZfsPools,
    /// Ceph's warnings about the devices of this node's OSDs.
    CephDevices,
    /// The BMC's cheap readings: overall health, fans, power supplies and temperatures.
    BmcSummary,
    /// The BMC's slow readings: memory, storage controllers and the disks behind them.
    BmcDetails,
    BmcEventLog,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
// Each class also goes by its `alarm_class`.
#[schemars(extend("enum" = [
    "fan", "power-supply", "psu", "temperature", "memory", "ecc", "storage-controller", "disk", "zfs-pool", "zfs", "system", "bmc"
]))]
pub enum PartClass {
    Fan,
    // A power supply, or the redundancy of all of them.
    #[serde(alias = "psu")]
    PowerSupply,
    Temperature,
    #[serde(alias = "ecc")]
    Memory,
    StorageController,
    Disk,
    #[serde(alias = "zfs")]
    ZfsPool,
    // The BMC's overall health. A change calls for the details.
    #[serde(alias = "bmc")]
    System,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PartHealth {
    Good,
    /// Degraded, or predicted to fail. For memory: correctable errors.
    Warning,
    Critical,
    /// The slot is empty. That is a fault only if a part was seen in it before.
    Absent,
    /// The source lists the part and says nothing of its health. This neither raises nor ends an alert.
    Unknown,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartReading {
    pub class: PartClass,
    /// The name under which the source's parts list has it: `FAN3`, `PS1`, `rpool`. A disk that Proxmox sees is named by
    /// its serial number, because device paths change.
    pub name: String,
    pub health: PartHealth,
    /// The reading for people, on one line: `5400 rpm`, `8 pending sectors`.
    pub text: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub model: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub serial: Option<String>,
    #[serde(default, skip_serializing_if = "PartIdentity::is_empty")]
    pub identity: PartIdentity,
    /// A disk's path in the running system, such as `/dev/sdb`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device: Option<String>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub osds: BTreeSet<OsdId>,
    #[serde(default, skip_serializing_if = "DiskProperties::is_empty")]
    pub disk: DiskProperties,
    /// Figures that the monitor compares with its thresholds and with earlier readings. `health` does not reflect them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub counters: BTreeMap<PartCounter, u64>,
    /// A pool that is resilvering. It is not healthy yet, but needs only time.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_rebuilding: bool,
    /// The members of a pool's mirrors and raidz groups.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub members: Vec<PoolMember>,
    /// An IPMI sensor that does not show a part at work, such as a fault signal or the state of all supplies.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_signal: bool,
    /// An IPMI sensor shows that its slot holds a part. Otherwise a critical reading may be that of an empty slot.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_slot_occupied: bool,
    /// The BMC of a running server lists the part as offline or disabled, and does not rate it as bad.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_offline: bool,
    /// The part serves another server of this BMC. It is listed only so that the monitor can forget it.
    #[serde(skip)]
    pub is_of_neighbour: bool,
    /// The monitor only guesses that the slot is empty.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_assumed_empty: bool,
    /// The part is there, no source reports a fault of it, and none will ever rate it as good.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_present_unrated: bool,
    /// The reading is no part of its own: it is about the redundancy of its class, or from a further sensor of a fan.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_redundancy: bool,
    /// The BMC's own rating, if `health` comes from comparing a measurement with its threshold.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bmc_rating: Option<PartHealth>,
    /// For the overall health: the subsystems that the BMC rates as bad.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faulty_subsystems: Vec<FaultySubsystem>,
    /// For the overall health: the monitor has found the parts that make it bad.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_explained: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PartCounter {
    PendingSectors,
    /// For SAS disks, the grown defects.
    ReallocatedSectors,
    /// Uncorrectable sectors, or NVMe's media errors.
    MediaErrors,
    /// 100 for a new disk.
    LifeLeftPercent,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultySubsystem {
    /// Empty if the monitor reads none of its parts, as with processors.
    pub classes: Vec<PartClass>,
    pub health: PartHealth,
}

/// The result of one read of one source.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartReadings {
    pub parts: Vec<PartReading>,
    /// The classes that could not be read completely, with the reason. An unlisted part of such a class is unknown rather
    /// than gone.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub unread: BTreeMap<PartClass, String>,
}

impl MonitorSource {
    pub const ALL: [Self; 7] = [
        Self::DiskList,
        Self::Smart,
        Self::ZfsPools,
        Self::CephDevices,
        Self::BmcSummary,
        Self::BmcDetails,
        Self::BmcEventLog,
    ];

    pub fn is_from_bmc(self) -> bool {
        matches!(self, Self::BmcSummary | Self::BmcDetails | Self::BmcEventLog)
    }
}

impl PartClass {
    /// The value of the label `alarm_class`, which the shipped policies match.
    pub fn alarm_class(self) -> &'static str {
        match self {
            Self::Fan => "fan",
            Self::PowerSupply => "psu",
            Self::Temperature => "temperature",
            Self::Memory => "ecc",
            Self::StorageController => "storage-controller",
            Self::Disk => "disk",
            Self::ZfsPool => "zfs",
            Self::System => "bmc",
        }
    }
}

impl PartReading {
    pub fn new(class: PartClass, name: impl Into<String>, health: PartHealth, text: impl Into<String>) -> Self {
        Self {
            class,
            name: name.into(),
            health,
            text: text.into(),
            model: None,
            serial: None,
            identity: PartIdentity::default(),
            device: None,
            osds: BTreeSet::new(),
            disk: DiskProperties::default(),
            counters: BTreeMap::new(),
            is_rebuilding: false,
            members: Vec::new(),
            is_signal: false,
            is_slot_occupied: false,
            is_offline: false,
            is_of_neighbour: false,
            is_assumed_empty: false,
            is_present_unrated: false,
            is_redundancy: false,
            bmc_rating: None,
            faulty_subsystems: Vec::new(),
            is_explained: false,
        }
    }
}

/// Whether each of a node's ZFS pools is healthy or resilvers; `None` if they could not be listed. A pool that is online
/// has an unknown health if only its error counters are unread.
pub fn judge_zfs_pools(pools: Result<PartReadings, PortError>) -> Option<BTreeMap<String, bool>> {
    let works =
        |pool: &PartReading| matches!(pool.health, PartHealth::Good | PartHealth::Unknown) || pool.is_rebuilding;
    match pools {
        Ok(pools) => Some(pools.parts.iter().map(|pool| (pool.name.clone(), works(pool))).collect()),
        Err(PortError::NotFound(_)) => Some(BTreeMap::new()),
        Err(_) => None,
    }
}
