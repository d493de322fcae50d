//! The one description of what a node offers. Targets, HA's forecast, the recovery status and the health checks use it.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::description::{LinkReading, NodeLinks};
use super::software::{HYPERVISOR_PACKAGES, PackageVersions};
use super::{NodeNetwork, StorageDirectory};
use crate::seen::PortError;

/// HA's worker and manager. HA sends guests to a node even if they do not run there.
pub const HA_SERVICES: [&str; 2] = [HA_WORKER_SERVICE, "pve-ha-crm"];
pub const HA_WORKER_SERVICE: &str = "pve-ha-lrm";
/// The packages that start a container, and that know which systems it may run.
pub const CONTAINER_PACKAGES: [&str; 2] = ["pve-container", "lxc-pve"];

/// What a node offers to guests: processor, versions, network, services and storages.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct NodeCapabilities {
    pub model: String,
    /// The number of processor sockets in use.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sockets: Option<u32>,
    /// The processor's features, as Linux names them.
    pub flags: BTreeSet<String>,
    /// The Proxmox version, such as `9.2.11`.
    pub version: String,
    /// The versions of the packages that run guests; empty if unknown. Only a survey reads them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub guest_packages: PackageVersions,
    /// The supported QEMU machine versions, such as `pc-q35-11.0+pve1`; empty if unknown.
    #[serde(default)]
    pub revisions: BTreeSet<String>,
    /// Bridges and virtual networks, as far as the token may see them.
    #[serde(default)]
    pub bridges: BTreeSet<String>,
    /// Storages that the node itself reported as inactive.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub storages_down: BTreeSet<String>,
    /// The storage status query timed out, as happens with a hanging mount.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub storages_hang: bool,
    /// The active storages that are directories which Proxmox does not mount itself.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub directories: BTreeMap<String, StorageDirectory>,
    /// The list of storages could not be read, so `directories` is empty.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub are_directories_unread: bool,
    /// `None` if the datacenter names no network for migrations, or the node's addresses are unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub migration_network: Option<MigrationNetwork>,
    /// `None` if the interfaces could not be read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub network: Option<NodeNetwork>,
    /// Only the survey of a verdict or a move has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link_reading: Option<LinkReading>,
    /// Whether each installed service runs; empty if unknown.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub services: BTreeMap<String, bool>,
    /// Whether each ZFS pool is healthy or resilvers; `None` if unread. Only the health checks read it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zfs_pools: Option<BTreeMap<String, bool>>,
    /// Whether hardware virtualization is switched on; `None` if Proxmox does not say.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub has_virtualization: Option<bool>,
    /// The root file system is known to be full or nearly so. Its figures are left out, because they always change.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_root_full: bool,
}

/// The parts of [`NodeCapabilities`] that can fail while the node runs. A part that could not be read is empty.
#[derive(Clone, Debug, Default)]
pub struct NetworkAndServices {
    pub bridges: BTreeSet<String>,
    pub network: Option<NodeNetwork>,
    pub services: BTreeMap<String, bool>,
}

/// The datacenter's network for migrations, as one node is connected to it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct MigrationNetwork {
    pub cidr: String,
    /// How many different addresses the node's active interfaces have in it.
    pub address_count: usize,
}

impl NodeCapabilities {
    /// HA's daemons that are known not to run.
    pub fn stopped_ha_services(&self) -> impl Iterator<Item = &'static str> {
        HA_SERVICES.into_iter().filter(|service| self.services.get(*service) == Some(&false))
    }

    pub fn links(&self) -> Option<&NodeLinks> {
        self.link_reading.as_ref()?.links.as_ref()
    }

    /// Whether the node's script has shown that no port of the bridge has a carrier.
    pub fn is_unlinked(&self, bridge: &str) -> bool {
        self.network.as_ref().zip(self.links()).is_some_and(|(network, links)| network.is_unlinked(bridge, links))
    }

    pub fn has_staged_network_changes(&self) -> bool {
        self.network.as_ref().is_some_and(|network| network.staged_changes.is_some())
    }

    pub fn set_guest_packages(&mut self, installed: &PackageVersions) {
        let names = HYPERVISOR_PACKAGES.into_iter().chain(CONTAINER_PACKAGES);
        self.guest_packages = names.filter_map(|name| Some((name.to_owned(), installed.get(name)?.clone()))).collect();
    }

    /// A part that could not be read keeps its previous value.
    pub fn update_network_and_services(&mut self, condition: NetworkAndServices) {
        if !condition.bridges.is_empty() {
            self.bridges = condition.bridges;
        }
        if condition.network.is_some() {
            self.network = condition.network;
        }
        if !condition.services.is_empty() {
            self.services = condition.services;
        }
    }

    /// Records the result of a storage status query. After an error, the previous list of inactive storages is kept.
    pub fn update_storages(&mut self, inactive_storages: Result<BTreeSet<String>, PortError>) {
        self.storages_hang = matches!(inactive_storages, Err(PortError::TooSlow(_)));
        if let Ok(inactive_storages) = inactive_storages {
            self.storages_down = inactive_storages;
        }
    }
}
