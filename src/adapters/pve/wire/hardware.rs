//! One node's disks and network interfaces.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::{PerlBool, PerlInt, PerlMap, PerlStat, PerlString};

/// A row of `/nodes/N/disks/list`. A value that Proxmox could not read is the text `unknown`, not a missing field.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct DiskRow {
    pub devpath: PerlString,
    pub by_id_link: Option<PerlString>,
    pub serial: Option<PerlString>,
    pub model: Option<PerlString>,
    pub vendor: Option<PerlString>,
    /// The World Wide Name, such as `0x5002538e40a1b2c3`.
    pub wwn: Option<PerlString>,
    /// One of `hdd`, `ssd`, `nvme`, `usb` and `unknown`.
    #[serde(rename = "type")]
    pub kind: Option<PerlString>,
    /// What the disk holds, such as `LVM`, `ZFS` or `mpath_member`.
    pub used: Option<PerlString>,
    /// The disk's size in bytes.
    pub size: Option<PerlStat>,
    /// The disk's first OSD, or -1 if it has none.
    pub osdid: Option<PerlInt>,
    #[serde(rename = "osdid-list")]
    pub osdids: Option<Vec<PerlInt>>,
    /// How many databases of OSDs the disk holds. Like logs and journals, they add nothing to `osdids`.
    pub db: Option<PerlInt>,
    pub wal: Option<PerlInt>,
    pub journals: Option<PerlInt>,
}

/// The response of `/cluster/san/status`.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct SanStatusResponse {
    pub luns: Vec<LunRow>,
}

#[derive(Debug, Clone, Deserialize)]
pub(crate) struct LunRow {
    pub wwid: PerlString,
    /// The nodes that have the LUN, or should have it.
    #[serde(default)]
    pub nodes: PerlMap<RawLunPaths>,
}

#[derive(Debug, Clone, Deserialize)]
pub(crate) struct RawLunPaths {
    /// It is `unknown` if the node has not reported for three minutes, or its multipathd does not answer.
    pub state: Option<PerlString>,
    #[serde(rename = "paths-active")]
    pub paths_active: Option<PerlInt>,
}

/// A row of `/nodes/N/network`.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct NetworkRow {
    pub iface: PerlString,
    /// The type of interface, which is `eth` for a physical one.
    #[serde(rename = "type")]
    pub kind: Option<PerlString>,
    /// Whether the kernel has the interface.
    pub exists: Option<PerlBool>,
    /// Whether the interface is up. Some versions send only this, and not `exists`.
    pub active: Option<PerlBool>,
    pub address: Option<PerlString>,
    pub address6: Option<PerlString>,
    pub bridge_vlan_aware: Option<PerlBool>,
    pub bridge_vids: Option<PerlString>,
    pub bridge_ports: Option<PerlString>,
    pub slaves: Option<PerlString>,
    pub mtu: Option<PerlString>,
    pub ovs_ports: Option<PerlString>,
    pub ovs_bonds: Option<PerlString>,
    pub ovs_options: Option<PerlString>,
    pub ovs_tag: Option<PerlString>,
    pub ovs_mtu: Option<PerlString>,
    #[serde(rename = "vlan-raw-device")]
    pub vlan_raw_device: Option<PerlString>,
    #[serde(flatten)]
    pub other: BTreeMap<String, serde_json::Value>,
}

/// A row of `/nodes/N/capabilities/qemu/machines`.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct MachineRow {
    /// A machine version, such as `pc-q35-11.0+pve1`.
    pub id: PerlString,
}
