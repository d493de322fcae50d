//! Who serves the cluster's storages, and who uses them. Read once a minute, and only while a node is read in full.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{GuestSetup, Store, Votes, storage_of};
use crate::ids::{GuestId, NodeName};
use crate::seen::Seen;

/// IP addresses and host names, as they are configured.
pub type Addresses = BTreeSet<String>;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct StorageReadings {
    pub layout: Seen<ClusterLayout>,
    /// Of the network interfaces of the nodes that are read in full. Read only if a storage has a server.
    pub interfaces: BTreeMap<NodeName, Seen<Addresses>>,
    /// Of every running guest. Read only if one of those nodes, or a guest on it, serves a storage.
    pub guests: BTreeMap<GuestId, Seen<GuestStorages>>,
}

/// `storage.cfg` and `corosync.conf`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClusterLayout {
    /// Without lists of backups.
    pub stores: BTreeMap<String, Store>,
    pub votes: Votes,
    /// Each member's corosync links.
    pub links: BTreeMap<NodeName, Addresses>,
}

/// The storages that a running guest has open.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestStorages {
    pub disks: BTreeSet<String>,
    pub cd_images: BTreeSet<String>,
}

/// Where an `rbd` or `cephfs` storage keeps its data.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CephStorage {
    pub pools: BTreeSet<String>,
    /// Empty: those of the members' own Ceph.
    pub monitors: Addresses,
}

impl From<&GuestSetup> for GuestStorages {
    fn from(setup: &GuestSetup) -> Self {
        let cd_images = setup.discs.values().map(|image| storage_of(image).to_owned()).collect();
        let mut disks = setup.storages();
        disks.extend(setup.cloudinit.iter().map(|(_, volume)| storage_of(volume).to_owned()));
        Self { disks, cd_images }
    }
}
