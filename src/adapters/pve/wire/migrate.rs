//! A node's response on whether one of its guests can migrate.
//!
//! QEMU's field names mix underscores and dashes; those of containers use dashes. "Allowed" means little: Proxmox has
//! been seen to list nodes as allowed that are offline, in maintenance mode or outside a strict affinity rule.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use super::{PerlBool, PerlInt, PerlList, PerlMap, PerlString};

/// The response of `GET /nodes/N/{qemu,lxc}/ID/migrate`.
#[derive(Debug, Clone, Deserialize)]
pub struct PreconditionsResponse {
    #[serde(alias = "allowed-nodes")]
    pub allowed_nodes: Option<Vec<PerlString>>,
    /// The obstacles to migrating the guest to each node. Despite its name, the map also has an empty entry for each
    /// allowed node.
    #[serde(default, alias = "not-allowed-nodes")]
    pub not_allowed_nodes: PerlMap<RawTargetObstacles>,
    #[serde(default)]
    pub local_disks: Vec<LocalDiskRow>,
    /// The guest's devices that belong to its node, such as `usb0`, `hostpci0` or `serial0`.
    #[serde(default)]
    pub local_resources: Vec<PerlString>,
    #[serde(default, rename = "mapped-resource-info")]
    pub mapped_resource_info: PerlMap<RawMappedResource>,
    /// Since 9.x: the node can migrate the firewall's connection tracking state.
    #[serde(rename = "has-dbus-vmstate")]
    pub has_dbus_vmstate: Option<PerlBool>,
    /// Since 9.x, for a guest that HA manages: the resources that HA would migrate along.
    #[serde(rename = "dependent-ha-resources")]
    pub dependent_ha_resources: Option<PerlList>,
}

/// Why a node cannot be the migration target. If all lists are empty, it can.
#[derive(Debug, Clone, Default, Deserialize)]
pub struct RawTargetObstacles {
    #[serde(default, alias = "unavailable-storages")]
    pub unavailable_storages: PerlList,
    #[serde(default, rename = "unavailable-resources")]
    pub unavailable_resources: PerlList,
    #[serde(default, rename = "blocking-ha-resources")]
    pub blocking_ha_resources: Vec<BlockingResourceRow>,
    #[serde(flatten)]
    pub other: BTreeMap<String, Value>,
}

impl RawTargetObstacles {
    pub fn is_empty(&self) -> bool {
        self.unavailable_storages.0.is_empty()
            && self.unavailable_resources.0.is_empty()
            && self.blocking_ha_resources.is_empty()
            && self.unknown_obstacles().next().is_none()
    }

    /// The names of the obstacles that a later Proxmox has added.
    pub(crate) fn unknown_obstacles(&self) -> impl Iterator<Item = &str> {
        let is_set = |value: &Value| match value {
            Value::Null => false,
            Value::Array(items) => !items.is_empty(),
            Value::Object(fields) => !fields.is_empty(),
            Value::Bool(_) | Value::Number(_) | Value::String(_) => true,
        };
        self.other.iter().filter(move |(_, value)| is_set(value)).map(|(name, _)| name.as_str())
    }
}

#[derive(Debug, Clone, Deserialize)]
pub struct BlockingResourceRow {
    pub sid: PerlString,
    pub cause: Option<PerlString>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct LocalDiskRow {
    pub volid: PerlString,
    /// The volume's size in bytes.
    pub size: Option<PerlInt>,
    /// The volume is in a CD drive: an ISO image or the generated cloud-init drive.
    pub cdrom: Option<PerlBool>,
    /// Whether the volume is a cloud-init drive. Only Proxmox 9.x sends this; in 8.4 only the volume's name shows it.
    pub is_cloudinit: Option<PerlBool>,
    /// The volume holds the RAM that a snapshot saved.
    pub is_vmstate: Option<PerlBool>,
    /// If false, replication skips this disk.
    pub replicate: Option<PerlBool>,
    /// The snapshots that reference this disk; each name maps to 1.
    #[serde(default)]
    pub referenced_in_snapshot: PerlMap<PerlBool>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct RawMappedResource {
    #[serde(rename = "live-migration")]
    pub live_migration: Option<PerlBool>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_spellings_are_read() {
        let qemu =
            r#"{"running":1,"allowed_nodes":["a"],"not_allowed_nodes":{"a":{},"b":{"unavailable_storages":["x"]}}}"#;
        let lxc = r#"{"running":0,"allowed-nodes":["a"],"not-allowed-nodes":{"b":{"blocking-ha-resources":[{"sid":"ct:1","cause":"resource-affinity"}]}}}"#;
        let qemu: PreconditionsResponse = serde_json::from_str(qemu).expect("qemu");
        let lxc: PreconditionsResponse = serde_json::from_str(lxc).expect("lxc");
        assert!(qemu.not_allowed_nodes["a"].is_empty() && !qemu.not_allowed_nodes["b"].is_empty());
        assert!(!lxc.not_allowed_nodes["b"].is_empty());
    }
}
