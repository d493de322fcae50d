//! Shared storages that have a server: a member, a guest, an external machine, or all members together. The module also
//! holds the extra IP addresses of members and guests, because a storage's configuration may name its server by one of
//! them.
//!
//! The simulation panics when pitlane stops a server that running guests use. As in `safety`, the rule shares no code
//! with pitlane's decisions.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{CephStorage, ClusterLayout, GuestKind, GuestSetup, StorageDefinition, StorageStatus};
use pitlane_model::seen::Seen;
use pitlane_model::time::{Time, age_at};
use serde::{Deserialize, Serialize};

use super::build::GIB;
use super::drbd::SimDrbd;
use super::node::ROWS_EXPIRE_SECS;
use super::safety::READING_AGE_MAX_SECS;
use super::{SimCluster, SimGuest, SimRunState};

/// The drive that holds a CD image from a shared storage.
pub(crate) const SHARED_CD_DRIVE: &str = "ide0";

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SimServedStorages {
    pub storages: BTreeMap<String, SimServedStorage>,
    /// Each member's additional IP address on a storage network, if it has one.
    pub node_addresses: BTreeMap<NodeName, String>,
    /// The IP address in each guest's configuration.
    pub guest_addresses: BTreeMap<GuestId, String>,
    /// The CD image from a shared storage that is in each guest's drive.
    pub cd_images: BTreeMap<GuestId, String>,
    #[serde(default)]
    pub drbd: SimDrbd,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SimServedStorage {
    /// The Proxmox storage type: `nfs`, `cifs`, `iscsi`, `zfs`, `lvm`, `drbd`, `rbd`, …
    pub kind: String,
    /// The `server` or `portal` option of the storage's configuration.
    pub server: Option<String>,
    /// For LVM: the iSCSI storage that it is based on.
    pub base: Option<String>,
    /// For `rbd`: the Ceph pool.
    pub pool: Option<String>,
    /// The node or guest that really serves the storage.
    pub provider: SimStorageProvider,
    pub down_since: Option<Time>,
    /// The server is switched off, whoever provides it.
    #[serde(default)]
    pub is_off: bool,
    /// While the storage is down, a node probes it for longer than pitlane waits for the node's list of storages.
    #[serde(default)]
    pub hangs_storage_list: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum SimStorageProvider {
    /// The storage does not depend on a single member or guest.
    #[default]
    Other,
    Node(NodeName),
    Guest(GuestId),
}

impl SimCluster {
    /// Adds a served storage to every member.
    pub fn add_served_storage(&mut self, name: &str, storage: SimServedStorage) {
        for node in self.nodes.values_mut() {
            node.storages
                .insert(name.to_owned(), StorageStatus { shared: true, free: Some(4000 * GIB), inactive: false });
        }
        self.served.storages.insert(name.to_owned(), storage);
    }

    /// Returns the running guests with a disk or CD image on `storage`. Guests that started a moment ago are left out,
    /// because pitlane cannot know about them yet.
    pub fn storage_users(&self, storage: &str) -> Vec<GuestId> {
        let is_known =
            |guest: &SimGuest| guest.started.is_none_or(|at| age_at(self.now, at).as_secs() >= READING_AGE_MAX_SECS);
        let running = self
            .guests
            .iter()
            .filter(|(id, guest)| guest.is_active() && is_known(guest) && self.is_on_storage(**id, storage));
        running.map(|(id, _)| *id).collect()
    }

    /// Returns whether the guest has a disk or a CD image on `storage`.
    pub(super) fn is_on_storage(&self, id: GuestId, storage: &str) -> bool {
        self.guest_storages(&self.guests[&id]).iter().any(|name| name == storage)
            || self.served.cd_images.get(&id).is_some_and(|image| image.split(':').next() == Some(storage))
    }

    pub(super) fn is_on_ceph(&self, guest: &SimGuest) -> bool {
        let is_ceph = |storage: &String| match self.served.storages.get(storage) {
            Some(served) => served.kind == "rbd",
            // The API lists every shared storage without a server as RBD.
            None => self.nodes.values().any(|node| node.storages.get(storage).is_some_and(|status| status.shared)),
        };
        self.ceph.is_some() && self.guest_storages(guest).iter().any(is_ceph)
    }

    pub(super) fn is_storage_server(&self, id: GuestId) -> bool {
        self.served.storages.values().any(|storage| storage.provider == SimStorageProvider::Guest(id))
    }

    pub(super) fn is_storage_list_hanging(&self) -> bool {
        self.served.storages.values().any(|storage| storage.hangs_storage_list && storage.down_since.is_some())
    }

    /// Forbids stopping `provider` while running guests use a storage that it serves. `action_text` names the action
    /// for the panic message, such as "is shut down".
    pub(super) fn assert_storage_provider_is_unused(&mut self, provider: &SimStorageProvider, action_text: &str) {
        let served = self.served.storages.iter().filter(|(_, storage)| &storage.provider == provider);
        let names: Vec<String> = served.map(|(name, _)| name.clone()).collect();
        for name in names {
            let mut users = self.storage_users(&name);
            users.retain(|id| *provider != SimStorageProvider::Guest(*id));
            self.panic_if_safety_violated(!users.is_empty(), || {
                format!("{provider:?} {action_text} and serves {name} under guests {users:?}")
            });
        }
    }

    /// Applies `assert_storage_provider_is_unused` to the running containers among `migrating_guests`. A migration restarts a
    /// container, even under HA.
    pub(super) fn assert_no_used_storage_provider_restarts(&mut self, migrating_guests: &BTreeSet<GuestId>) {
        for id in migrating_guests {
            if self.guests.get(id).is_some_and(|guest| guest.kind == GuestKind::Lxc && guest.is_active()) {
                self.assert_storage_provider_is_unused(&SimStorageProvider::Guest(*id), "restarts");
            }
        }
    }

    /// Updates the state of served storages. Members list one as available for five minutes after its server has gone.
    pub(super) fn tick_served_storages(&mut self) {
        for (name, storage) in &mut self.served.storages {
            let is_up = match &storage.provider {
                _ if storage.is_off => false,
                SimStorageProvider::Other => true,
                SimStorageProvider::Node(node) => self.nodes.get(node).is_some_and(|node| node.is_powered()),
                SimStorageProvider::Guest(id) => {
                    self.guests.get(id).is_some_and(|guest| guest.run == SimRunState::Running)
                }
            };
            if is_up && storage.down_since.take().is_none() {
                continue;
            }
            let has_expired =
                !is_up && age_at(self.now, *storage.down_since.get_or_insert(self.now)).as_secs() >= ROWS_EXPIRE_SECS;
            let inactive = has_expired || storage.is_off;
            self.nodes
                .values_mut()
                .filter_map(|node| node.storages.get_mut(name))
                .for_each(|row| row.inactive = inactive);
        }
    }

    /// Returns the configuration of a storage for guest disks. Returns `default_definition` if the storage has no
    /// server of its own.
    pub(super) fn describe_guest_storage(
        &self,
        name: &str,
        default_definition: StorageDefinition,
    ) -> StorageDefinition {
        let Some(storage) = self.served.storages.get(name) else { return default_definition };
        let pools = [storage.pool.clone().unwrap_or_else(|| "rbd".to_owned())].into();
        let ceph = (storage.kind == "rbd").then(|| CephStorage { pools, monitors: BTreeSet::new() });
        StorageDefinition {
            kind: storage.kind.clone(),
            server: storage.server.clone(),
            base: storage
                .server
                .as_ref()
                .map(|server| format!("the server {server}"))
                .or(ceph.as_ref().and(default_definition.base)),
            content: ["images", "rootdir", "iso"].map(str::to_owned).into(),
            on_storage: storage.base.clone(),
            ceph,
            ..default_definition
        }
    }

    /// Adds the guest's IP address and its CD image from a shared storage to `setup`.
    pub(super) fn with_ip_and_cd_image(&self, id: GuestId, mut setup: GuestSetup) -> GuestSetup {
        let address = self.served.guest_addresses.get(&id);
        setup.network.extend(address.map(|address| ("ipconfig0".to_owned(), format!("ip={address}/24"))));
        setup.discs.extend(self.served.cd_images.get(&id).map(|image| (SHARED_CD_DRIVE.to_owned(), image.clone())));
        setup
    }

    /// Returns the content of `storage.cfg` and `corosync.conf`, as `via` reports it.
    pub(crate) fn cluster_layout(&self, via: &NodeName) -> ClusterLayout {
        let listed = self.survey_node(via).stores.last_value().cloned().unwrap_or_default();
        let configured = listed.into_iter().filter(|(name, _)| !name.contains('@'));
        let mut stores: BTreeMap<_, _> =
            configured.map(|(name, store)| (name, StorageDefinition { backups: Seen::NotAsked, ..store })).collect();
        // A cluster without Ceph gets its RBD from another one.
        for ceph in stores.values_mut().filter_map(|store| store.ceph.as_mut()).filter(|_| self.ceph.is_none()) {
            ceph.monitors.insert("192.0.2.60".to_owned());
        }

        ClusterLayout {
            stores,
            votes: self.configured_votes(),
            links: self.nodes.iter().map(|(name, node)| (name.clone(), [node.address.clone()].into())).collect(),
        }
    }
}
