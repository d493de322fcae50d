//! A machine's hardware parts, and the state that its BMC reports.
//!
//! Each source is kept separate: Proxmox sees disks and network cards, and the BMC sees power supplies and fans. A
//! source that cannot be read stays unknown; its parts are never treated as absent.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::{NodeName, OsdId};
use crate::json::pairs;
use crate::on_off::OnOff;
use crate::part_identity::PartIdentity;
use crate::seen::Seen;
use crate::server_identity::ReportedSerials;
use crate::time::Time;

/// A node's parts, with one list per source. They are read rarely, because a BMC is slow.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeInventories {
    /// When the sources were last queried, successfully or not.
    pub asked_at: Time,
    pub proxmox: Seen<PartInventory>,
    pub bmc: Seen<PartInventory>,
}

/// The source that lists the parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PartSource {
    Proxmox,
    Bmc,
}

/// All parts that one source sees. An unlisted part is absent as far as that source can tell.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PartInventory {
    #[serde(with = "pairs")]
    pub parts: BTreeMap<PartKey, HardwarePart>,
    /// The kinds of part that the source could not read completely, with the reason. An unlisted part of such a kind is
    /// unknown rather than absent.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub unseen: BTreeMap<PartKind, String>,
    /// Storages that the node itself reported as inactive. The cluster's list shows this only five minutes later.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub storages_down: BTreeSet<String>,
    /// Serial numbers that only this server has, such as the system's and Dell's service tag.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub system_serials: BTreeSet<String>,
    /// The server's maker and model, such as `Dell Inc. PowerEdge R640`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub system_model: Option<String>,
}

/// Identifies a slot for a part. It stays the same when the part is replaced.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct PartKey {
    pub kind: PartKind,
    /// The slot's name in its source: `PS1`, `DIMM_A1`, `eno1`. For Proxmox's disks it is the serial number, because
    /// `/dev/sda` may be another disk after a reboot.
    pub slot: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PartKind {
    Disk,
    Nic,
    Memory,
    Cpu,
    PowerSupply,
    Fan,
    Sensor,
    Board,
}

/// A part, as one source sees it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct HardwarePart {
    pub model: String,
    /// The part's serial number. `None` if the source reports none, as for many fans and most simulators.
    pub serial: Option<String>,
    #[serde(default, skip_serializing_if = "PartIdentity::is_empty")]
    pub identity: PartIdentity,
    /// Whether the source reports the part as healthy; `None` if it reports no health.
    pub good: Option<bool>,
    /// The status as shown to people: `OK`, `5400 rpm`, `PASSED`.
    pub text: String,
    /// The bytes of a disk or memory module, or the number of processors; `None` for other parts.
    #[serde(default)]
    pub size: Option<u64>,
    /// The OSDs whose data is on this disk.
    #[serde(default)]
    pub osds: BTreeSet<OsdId>,
    /// How many databases and logs of OSDs are on this disk, if any. Proxmox does not say whose they are.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub osd_databases_and_logs: Option<u64>,
    /// The device path in the running system, such as `/dev/sdb`.
    #[serde(default)]
    pub path: Option<String>,
    /// A disk's link in `/dev/disk/by-id`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id_link: Option<String>,
    /// A removable medium, or a LUN of a storage array. It comes and goes without a fault in the machine.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_foreign: bool,
}

/// The machine's current state according to its BMC.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct BmcView {
    /// The power state; `None` if the BMC does not report it.
    pub power: Option<OnOff>,
    /// The state of each locate LED that can be read. An LED has no entry if it cannot be lit or its state cannot be
    /// read.
    #[serde(with = "pairs")]
    pub lit: BTreeMap<LocateTarget, OnOff>,
    /// Another node whose BMC may report this server's serial number, so that "off" is no evidence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub possible_twin: Option<NodeName>,
}

/// What a locate LED points at.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LocateTarget {
    Chassis,
    /// The bay of one part, named as in the BMC's inventory.
    Part(PartKey),
}

impl NodeInventories {
    pub fn for_source(&self, source: PartSource) -> &Seen<PartInventory> {
        match source {
            PartSource::Proxmox => &self.proxmox,
            PartSource::Bmc => &self.bmc,
        }
    }
}

impl PartSource {
    pub const ALL: [Self; 2] = [Self::Proxmox, Self::Bmc];
}

impl PartKind {
    pub const ALL: [Self; 8] =
        [Self::Disk, Self::Nic, Self::Memory, Self::Cpu, Self::PowerSupply, Self::Fan, Self::Sensor, Self::Board];
}

impl PartKey {
    pub fn new(kind: PartKind, slot: impl Into<String>) -> Self {
        Self { kind, slot: slot.into() }
    }
}

impl PartInventory {
    /// The numbers that can prove which server this is. Those of its parts cannot.
    pub fn server_serials(&self) -> ReportedSerials {
        ReportedSerials { own: self.system_serials.clone(), ..ReportedSerials::default() }
    }

    /// Finds a disk by path (`/dev/sdb`, `sdb`) or serial number.
    pub fn find_disk(&self, name: &str) -> Option<(&PartKey, &HardwarePart)> {
        let short = name.strip_prefix("/dev/").unwrap_or(name);
        let mut disks = self.parts.iter().filter(|(key, _)| key.kind == PartKind::Disk);
        disks.find(|(key, part)| {
            let path = part.path.as_deref().map(|path| path.strip_prefix("/dev/").unwrap_or(path));
            let has_serial = part.serial.as_deref() == Some(name) && !part.identity.has_shared_serial;
            path == Some(short) || has_serial || key.slot == name
        })
    }
}

impl fmt::Display for PartSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Proxmox => "Proxmox",
            Self::Bmc => "the BMC",
        })
    }
}

impl fmt::Display for PartKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Disk => "disk",
            Self::Nic => "network card",
            Self::Memory => "memory",
            Self::Cpu => "processor",
            Self::PowerSupply => "power supply",
            Self::Fan => "fan",
            Self::Sensor => "sensor",
            Self::Board => "board",
        })
    }
}

impl fmt::Display for PartKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.kind, self.slot)
    }
}

impl fmt::Display for LocateTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Chassis => f.pad("the chassis"),
            Self::Part(key) => key.fmt(f),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_disk_is_found_by_path_name_and_serial() {
        let disk = HardwarePart { serial: Some("S1".into()), path: Some("/dev/sdb".into()), ..HardwarePart::default() };
        let parts =
            [(PartKey::new(PartKind::Disk, "S1"), disk), (PartKey::new(PartKind::Nic, "sdb"), HardwarePart::default())];
        let inventory = PartInventory { parts: parts.into(), ..PartInventory::default() };
        for name in ["sdb", "/dev/sdb", "S1"] {
            assert_eq!(inventory.find_disk(name).map(|(key, _)| key.slot.as_str()), Some("S1"), "{name}");
        }
        assert_eq!(inventory.find_disk("sd"), None);
    }
}
