//! Which machines provide the cluster's storages, and which guests use them. This is read once a minute, and only while
//! a node is read in detail.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::drbd::DrbdVolume;
use super::{CorosyncVotes, GuestSetup, StorageDefinition, storage_name_of_volume};
use crate::ids::{GuestId, NodeName};
use crate::seen::Seen;

/// The type of the storages of LINSTOR's plugin.
pub const DRBD_STORAGE_TYPE: &str = "drbd";

/// Storage types that are not suspected of keeping copies on the members. Each either has one server named in the
/// configuration, or is checked by pitlane in another way. Shared LVM is included because its data is on a SAN.
pub const STORAGE_TYPES_WITHOUT_OWN_COPIES: [&str; 10] =
    ["nfs", "cifs", "iscsi", "iscsidirect", "nvmeof", "zfs", "lvm", "lvmthin", "rbd", "cephfs"];

/// IP addresses and host names, as they are configured.
pub type AddressSet = BTreeSet<String>;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct StorageReadings {
    pub layout: Seen<ClusterLayout>,
    /// The interface addresses of the nodes that are read in detail. They are read only if the configuration of some
    /// storage names a server.
    pub interfaces: BTreeMap<NodeName, Seen<AddressSet>>,
    /// The storages of every running guest. Read only if a node that is read in detail, or a guest on it, provides a
    /// storage.
    pub guests: BTreeMap<GuestId, Seen<GuestStorages>>,
    /// DRBD's volumes on the nodes that may have to stop, if a storage has that type. They are read in every turn.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub drbd: BTreeMap<NodeName, Seen<Vec<DrbdVolume>>>,
}

/// The contents of `storage.cfg` and `corosync.conf`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClusterLayout {
    /// The configured storages, without their lists of backups.
    pub stores: BTreeMap<String, StorageDefinition>,
    pub votes: CorosyncVotes,
    /// Each member's corosync links.
    pub links: BTreeMap<NodeName, AddressSet>,
}

impl ClusterLayout {
    pub fn has_drbd(&self) -> bool {
        self.stores.values().any(|store| store.kind == DRBD_STORAGE_TYPE)
    }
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
    /// The monitors' addresses; empty if the storage uses the members' own Ceph.
    pub monitors: AddressSet,
}

impl From<&GuestSetup> for GuestStorages {
    fn from(setup: &GuestSetup) -> Self {
        let cd_images = setup.discs.values().map(|image| storage_name_of_volume(image).to_owned()).collect();
        let mut disks = setup.disk_storages();
        disks.extend(setup.cloudinit.iter().map(|(_, volume)| storage_name_of_volume(volume).to_owned()));
        Self { disks, cd_images }
    }
}
