//! Shared storages with a server: a member, a guest, a machine outside, or all members together. Also the members' and guests'
//! further addresses, by which a storage may name its server.
//!
//! The world panics when pitlane stops a server under running guests. As in `safety`, no rule is shared with the code that decides.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{CephStorage, ClusterLayout, GuestKind, GuestSetup, Storage, Store};
use pitlane_model::seen::Seen;
use pitlane_model::time::{Time, age};
use serde::{Deserialize, Serialize};

use super::build::GIB;
use super::node::ROWS_EXPIRE_SECS;
use super::safety::NOTICE_SECS;
use super::{Guest, Run, World};

/// The drive that holds a CD image from a shared storage.
pub const SHARED_CD_DRIVE: &str = "ide0";

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ServedStorages {
    pub storages: BTreeMap<String, ServedStorage>,
    /// A second address of a member, on a network for storage.
    pub node_addresses: BTreeMap<NodeName, String>,
    /// The address in a guest's configuration.
    pub guest_addresses: BTreeMap<GuestId, String>,
    /// Guest → the volume in its drive, on a shared storage.
    pub cd_images: BTreeMap<GuestId, String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ServedStorage {
    /// Proxmox's type: `nfs`, `cifs`, `iscsi`, `zfs`, `lvm`, `drbd`, `rbd`, …
    pub kind: String,
    /// `server` or `portal`, as the configuration has it.
    pub server: Option<String>,
    /// Of LVM: the iSCSI storage under it.
    pub base: Option<String>,
    /// Of `rbd`.
    pub pool: Option<String>,
    /// Who serves it in truth.
    pub provider: Provider,
    pub down_since: Option<Time>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Provider {
    /// No single member or guest.
    #[default]
    Other,
    Node(NodeName),
    Guest(GuestId),
}

impl World {
    /// Every member gets it.
    pub fn add_served_storage(&mut self, name: &str, storage: ServedStorage) {
        for node in self.nodes.values_mut() {
            node.storages
                .insert(name.to_owned(), Storage { shared: true, free: Some(4000 * GIB), inactive: false });
        }
        self.served.storages.insert(name.to_owned(), storage);
    }

    /// Running guests with a disk or a CD image on it that have run long enough for pitlane to know.
    pub fn storage_users(&self, storage: &str) -> Vec<GuestId> {
        let is_known =
            |guest: &Guest| guest.started.is_none_or(|at| age(self.now, at).as_secs() >= NOTICE_SECS);
        let uses = |id: &GuestId, guest: &Guest| {
            self.storages_under(guest).iter().any(|name| name == storage)
                || self.served.cd_images.get(id).is_some_and(|image| image.split(':').next() == Some(storage))
        };
        let running =
            self.guests.iter().filter(|(id, guest)| guest.aboard() && is_known(guest) && uses(id, guest));
        running.map(|(id, _)| *id).collect()
    }

    /// `what`: what happens to the provider, as the end of a sentence.
    pub(super) fn forbid_stopping_server(&mut self, provider: &Provider, what: &str) {
        let served = self.served.storages.iter().filter(|(_, storage)| &storage.provider == provider);
        let names: Vec<String> = served.map(|(name, _)| name.clone()).collect();
        for name in names {
            let mut users = self.storage_users(&name);
            users.retain(|id| *provider != Provider::Guest(*id));
            self.forbid(!users.is_empty(), || {
                format!("{provider:?} {what} and serves {name} under guests {users:?}")
            });
        }
    }

    /// A running container is stopped for its move, by HA too.
    pub(super) fn forbid_restarting_servers(&mut self, moved: &BTreeSet<GuestId>) {
        for id in moved {
            if self.guests.get(id).is_some_and(|guest| guest.kind == GuestKind::Lxc && guest.aboard()) {
                self.forbid_stopping_server(&Provider::Guest(*id), "restarts");
            }
        }
    }

    /// The members list a storage as available for five minutes after its server has gone.
    pub(super) fn tick_served_storages(&mut self) {
        for (name, storage) in &mut self.served.storages {
            let is_up = match &storage.provider {
                Provider::Other => true,
                Provider::Node(node) => self.nodes.get(node).is_some_and(|node| node.powered()),
                Provider::Guest(id) => self.guests.get(id).is_some_and(|guest| guest.run == Run::Running),
            };
            if is_up && storage.down_since.take().is_none() {
                continue;
            }
            let inactive = !is_up
                && age(self.now, *storage.down_since.get_or_insert(self.now)).as_secs() >= ROWS_EXPIRE_SECS;
            self.nodes
                .values_mut()
                .filter_map(|node| node.storages.get_mut(name))
                .for_each(|row| row.inactive = inactive);
        }
    }

    /// How the configuration describes a storage for guests. `usual`: as it is without a server of its own.
    pub(super) fn store_for_guests(&self, name: &str, usual: Store) -> Store {
        let Some(storage) = self.served.storages.get(name) else { return usual };
        let pools = [storage.pool.clone().unwrap_or_else(|| "rbd".to_owned())].into();
        let ceph = (storage.kind == "rbd").then(|| CephStorage { pools, monitors: BTreeSet::new() });
        Store {
            kind: storage.kind.clone(),
            server: storage.server.clone(),
            base: storage
                .server
                .as_ref()
                .map(|server| format!("the server {server}"))
                .or(ceph.as_ref().and(usual.base)),
            content: ["images", "rootdir", "iso"].map(str::to_owned).into(),
            on_storage: storage.base.clone(),
            ceph,
            ..usual
        }
    }

    /// Adds the guest's address, and its CD image from a shared storage.
    pub(super) fn with_address_and_image(&self, id: GuestId, mut setup: GuestSetup) -> GuestSetup {
        let address = self.served.guest_addresses.get(&id);
        setup.network.extend(address.map(|address| ("ipconfig0".to_owned(), format!("ip={address}/24"))));
        setup
            .discs
            .extend(self.served.cd_images.get(&id).map(|image| (SHARED_CD_DRIVE.to_owned(), image.clone())));
        setup
    }

    /// `storage.cfg` and `corosync.conf`, as `via` tells them.
    pub fn layout(&self, via: &NodeName) -> ClusterLayout {
        let listed = self.survey(via).stores.any_age().cloned().unwrap_or_default();
        let configured = listed.into_iter().filter(|(name, _)| !name.contains('@'));
        ClusterLayout {
            stores: configured
                .map(|(name, store)| (name, Store { backups: Seen::NotAsked, ..store }))
                .collect(),
            votes: self.votes(),
            links: self
                .nodes
                .iter()
                .map(|(name, node)| (name.clone(), [node.address.clone()].into()))
                .collect(),
        }
    }
}
