//! Backups and replication of the world: every guest is backed up each night to a backup server outside, unless a test
//! sets it otherwise. What the token may not list is left out without an error, as in Proxmox.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::customers::customer_in_notes;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{
    Backup, BackupJob, CephStorage, Disk, GuestKind, GuestSetup, JobGuests, Machine, Replica, Store, Survey,
};
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::build::{CD_DRIVE, GIB, USUAL_BRIDGE};
use super::identity::GuestOrigin;
use super::{Guest, World};

/// The nightly job begins at one o'clock.
const NIGHTLY_AT_SECS: i64 = 3600;
const DAY_SECS: i64 = 86_400;
/// Of a disk on shared storage.
const SIZE: u64 = 32 * GIB;
/// Where the nightly job puts everything.
pub const NIGHTLY: &str = "pbs";
/// Where directories are mounted.
pub const DIRECTORIES: &str = "/srv";
pub const NIGHTLY_SERVER: &str = "10.99.9.1";

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Backups {
    /// Storages for backups.
    pub stores: BTreeMap<String, BackupStore>,
    /// Guests that the nightly job does not know, with what there is of them.
    pub odd: BTreeMap<GuestId, Vec<StoredBackup>>,
    pub jobs: Vec<Replica>,
    /// These replication jobs run each quarter of an hour. The others stay as far behind as they are set.
    #[serde(default)]
    pub punctual: BTreeSet<String>,
    /// Backup jobs, as they are listed.
    #[serde(default)]
    pub schedule: Vec<BackupJob>,
    /// The `notes-template` of every job.
    #[serde(default)]
    pub notes_template: Option<String>,
    /// Storages whose list takes longer than a look may, and not longer than Proxmox waits.
    #[serde(default)]
    pub slow: BTreeSet<String>,
    /// Guests that are not as the world began with them.
    #[serde(default)]
    pub origins: BTreeMap<GuestId, GuestOrigin>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct BackupStore {
    pub kind: String,
    pub shared: bool,
    pub server: Option<String>,
    /// It does not answer.
    pub hangs: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct StoredBackup {
    #[serde(default)]
    pub notes: Option<String>,
    /// `None`: the size of the guest's disks. An unfinished backup has 1.
    #[serde(default)]
    pub bytes: Option<u64>,
    pub store: String,
    pub at: Time,
    pub verified: Option<bool>,
    /// No storage of the world has a key.
    pub key: Option<String>,
}

impl Default for Backups {
    fn default() -> Self {
        let nightly = BackupStore {
            kind: "pbs".to_owned(),
            shared: true,
            server: Some(NIGHTLY_SERVER.to_owned()),
            hangs: false,
        };
        let job = BackupJob {
            id: "nightly".to_owned(),
            enabled: true,
            storage: Some(NIGHTLY.to_owned()),
            node: None,
            guests: JobGuests::AllBut(BTreeSet::new()),
        };
        Self {
            punctual: BTreeSet::new(),
            schedule: vec![job],
            notes_template: None,
            slow: BTreeSet::new(),
            origins: BTreeMap::new(),
            stores: [(NIGHTLY.to_owned(), nightly)].into(),
            odd: BTreeMap::new(),
            jobs: Vec::new(),
        }
    }
}

impl World {
    /// What a survey for `node` finds within the time of a look.
    pub fn survey(&self, node: &NodeName) -> Survey {
        let mut survey = self.survey_patiently(node);
        if let Seen::Known { value: stores, .. } = &mut survey.stores {
            for (_, store) in stores.iter_mut().filter(|(name, _)| self.backups.slow.contains(*name)) {
                store.backups = Trouble::TooSlow("its backups were not listed in time".to_owned()).into();
            }
        }
        survey
    }

    pub fn survey_patiently(&self, node: &NodeName) -> Survey {
        let at = self.now;
        let machine = |name: &NodeName| match self.may(&format!("/nodes/{name}"), "Sys.Audit") {
            true => Seen::known(self.machine_of(name), at),
            false => Trouble::Refused("Permission check failed".to_owned()).into(),
        };
        let online = self.nodes.iter().filter(|(_, n)| n.joined());
        Survey {
            asked_at: at,
            replicas: Seen::known(self.replicas_on(node), at),
            stores: Seen::known(self.stores(node), at),
            machines: online.map(|(name, _)| (name.clone(), machine(name))).collect(),
        }
    }

    pub(crate) fn machine_of(&self, name: &NodeName) -> Machine {
        let Some(node) = self.nodes.get(name) else { return Machine::default() };
        let seen = |bridge: &&String| self.may(&format!("/sdn/zones/localnetwork/{bridge}"), "SDN.Audit");
        let bridges = node.machine.bridges.iter().filter(seen).cloned().collect();
        let down = node.storages.iter().filter(|(_, storage)| storage.inactive);
        let storages_down = down.map(|(storage, _)| storage.clone()).collect();
        Machine { version: node.version.clone(), bridges, storages_down, ..node.machine.clone() }
    }

    pub(crate) fn replicas_on(&self, node: &NodeName) -> Vec<Replica> {
        let here = self
            .guests
            .iter()
            .filter(|(id, guest)| &guest.node == node && self.may(&format!("/vms/{id}"), "VM.Audit"));
        here.flat_map(|(id, _)| self.jobs_of(*id)).collect()
    }

    fn stores(&self, node: &NodeName) -> BTreeMap<String, Store> {
        let mut found = BTreeMap::new();
        for (name, has) in self.nodes.values().flat_map(|node| &node.storages) {
            if self.sees_storage(name) {
                found.entry(name.clone()).or_insert_with(|| Store {
                    nodes: self.nodes_restricted_to(name),
                    ..self.store_for_guests(name, disks_on(has.shared))
                });
            }
        }
        for (name, store) in &self.backups.stores {
            if !self.sees_storage(name) {
                continue;
            }
            let backups = match store.hangs {
                true => Trouble::TooSlow("its backups were not listed in time".to_owned()).into(),
                false => Seen::known(self.backups_on(name, node), self.now),
            };
            found.insert(name.clone(), Store { backups, ..of_kind(name, store) });
            for (other, _) in
                self.nodes.iter().filter(|(other, one)| !store.shared && *other != node && one.joined())
            {
                let backups = Seen::known(self.backups_on(name, other), self.now);
                found.insert(
                    format!("{name}@{other}"),
                    Store { backups, nodes: [other.clone()].into(), ..of_kind(name, store) },
                );
            }
        }
        for (name, store) in &mut found {
            let has_job =
                self.backups.schedule.iter().any(|job| job.storage.as_deref() == name.split('@').next());
            if has_job && store.backups.any_age().into_iter().flatten().any(|backup| backup.notes.is_some()) {
                store.notes_templates.extend(self.backups.notes_template.clone());
            }
        }
        found
    }

    /// `nodes` of the storage's configuration; empty where every member has it.
    fn nodes_restricted_to(&self, storage: &str) -> BTreeSet<NodeName> {
        let having = self.nodes.iter().filter(|(_, node)| node.storages.contains_key(storage));
        let having: BTreeSet<NodeName> = having.map(|(name, _)| name.clone()).collect();
        if having.len() < self.nodes.len() { having } else { BTreeSet::new() }
    }

    fn sees_storage(&self, storage: &str) -> bool {
        let path = format!("/storage/{storage}");
        self.may(&path, "Datastore.Audit") || self.may(&path, "Datastore.AllocateSpace")
    }

    /// As the token sees them; of a storage that each node has for itself, what `node`'s own holds.
    fn backups_on(&self, storage: &str, node: &NodeName) -> Vec<Backup> {
        let path = format!("/storage/{storage}");
        let visible = |guest: &GuestId| {
            self.may(&path, "Datastore.Allocate")
                || self.may(&path, "Datastore.AllocateSpace")
                    && self.may(&format!("/vms/{guest}"), "VM.Backup")
        };
        self.all_backups_on(storage, node).into_iter().filter(|backup| visible(&backup.guest)).collect()
    }

    /// What there is in truth.
    pub fn all_backups_on(&self, storage: &str, node: &NodeName) -> Vec<Backup> {
        let shared = self.backups.stores.get(storage).is_some_and(|store| store.shared);
        let there = |guest: &Guest| shared || &guest.node == node;
        let mut found = Vec::new();
        let nightly = vec![self.nightly_backup()];
        for (id, guest) in self
            .guests
            .iter()
            .chain(self.parked.iter().filter(|(id, _)| !self.guests.contains_key(id)))
            .filter(|(_, guest)| !guest.template && there(guest))
        {
            let stored =
                self.backups.odd.get(id).unwrap_or(&nightly).iter().filter(|stored| stored.store == storage);
            found.extend(stored.map(|stored| Backup {
                guest: *id,
                at: stored.at,
                bytes: stored.bytes.unwrap_or_else(|| self.setup_of(*id, guest).backup_bytes()),
                notes: stored.notes.clone(),
                verified: stored.verified,
                volume: self.volume_of(*id, guest.kind, stored),
                key: stored.key.clone(),
            }));
        }
        found
    }

    pub fn nightly_backup(&self) -> StoredBackup {
        StoredBackup {
            store: NIGHTLY.to_owned(),
            at: self.last_night(),
            verified: Some(true),
            ..StoredBackup::default()
        }
    }

    fn volume_of(
        &self,
        id: GuestId,
        kind: GuestKind,
        StoredBackup { store, at, .. }: &StoredBackup,
    ) -> String {
        let (folder, subtype, format) =
            if kind == GuestKind::Lxc { ("ct", "lxc", "tar.zst") } else { ("vm", "qemu", "vma.zst") };
        match self.backups.stores.get(store).is_some_and(|store| store.kind == "pbs") {
            true => format!("{store}:backup/{folder}/{id}/{}", at.strftime("%Y-%m-%dT%H:%M:%SZ")),
            false => {
                format!("{store}:backup/vzdump-{subtype}-{id}-{}.{format}", at.strftime("%Y_%m_%d-%H_%M_%S"))
            }
        }
    }

    /// What its configuration says.
    pub fn setup_of(&self, id: GuestId, guest: &Guest) -> GuestSetup {
        let shared =
            self.shared_storage_under(guest).map(|storage| (format!("{storage}:vm-{id}-disk-0"), SIZE));
        let disks =
            shared.into_iter().chain(guest.local_disks.clone()).enumerate().map(|(n, (volume, bytes))| {
                let key = match (guest.kind, n) {
                    (GuestKind::Qemu, _) => format!("scsi{n}"),
                    (GuestKind::Lxc, 0) => "rootfs".to_owned(),
                    (GuestKind::Lxc, _) => format!("mp{}", n + 9),
                };
                Disk {
                    backed_up: !key.starts_with("mp"),
                    replicated: !guest.unreplicated.contains(&volume),
                    key,
                    volume,
                    bytes,
                }
            });
        let disks: Vec<_> = disks.map(|disk| guest.volumes.configured(disk)).collect();
        let setup = GuestSetup {
            identity: self.identity_of(id, guest),
            drive_options: disks.iter().filter_map(super::volumes::options).collect(),
            disks,
            cloudinit: guest.cloudinit_drive(),
            unused: guest.volumes.unused.clone(),
            protected: guest.volumes.protected,
            has_snapshots: !guest.snapshots.is_empty(),
            discs: guest.local_cdrom.iter().map(|image| (CD_DRIVE.to_owned(), image.clone())).collect(),
            devices: guest.devices.iter().chain(guest.hardware.mapped.keys()).cloned().collect(),
            hookscript: guest.hookscript.as_ref().map(|(script, _)| script.clone()),
            requirements: self.requirements_of(guest),
            onboot: guest.onboot,
            start_order: guest.start_order,
            network: [(
                "net0".to_owned(),
                format!("bridge={}", guest.bridge.as_deref().unwrap_or(USUAL_BRIDGE)),
            )]
            .into(),
            tags: guest.tags.iter().cloned().collect(),
            customer: guest.notes.as_deref().and_then(customer_in_notes),
        };
        self.with_address_and_image(id, setup)
    }

    pub(crate) fn last_night(&self) -> Time {
        let secs = self.now.as_second() - NIGHTLY_AT_SECS;
        Time::from_second(secs.div_euclid(DAY_SECS) * DAY_SECS + NIGHTLY_AT_SECS).unwrap_or(self.now)
    }

    /// Storages under a guest's disks, as its configuration names them.
    pub(crate) fn storages_under(&self, guest: &Guest) -> Vec<String> {
        let local = guest.local_disks.keys().filter_map(|volume| volume.split_once(':'));
        let local = local.map(|(storage, _)| storage.to_owned());
        self.shared_storage_under(guest).into_iter().chain(local).collect()
    }

    /// A guest without local disks has one on shared storage.
    pub fn shared_storage_under(&self, guest: &Guest) -> Option<String> {
        if let Some((storage, _)) = &guest.storage_on {
            return Some(storage.clone());
        }
        let storages = &self.nodes.get(&guest.node).filter(|_| guest.local_disks.is_empty())?.storages;
        storages
            .iter()
            .find(|(name, has)| has.shared && !self.served.storages.contains_key(*name))
            .map(|(name, _)| name.clone())
    }
}

/// The address of a guest's network card.
pub fn mac(id: GuestId, kind: GuestKind) -> String {
    let half = u8::from(kind == GuestKind::Lxc);
    format!("bc:24:11:{half:02x}:{:02x}:{:02x}", id.0 >> 8 & 0xFF, id.0 & 0xFF)
}

/// Shared storage is Ceph's, the rest is the node's own.
fn disks_on(shared: bool) -> Store {
    Store {
        kind: if shared { "rbd" } else { "lvmthin" }.to_owned(),
        shared,
        content: ["images", "rootdir"].map(str::to_owned).into(),
        base: shared.then(|| "this cluster's Ceph".to_owned()),
        ceph: shared.then(|| CephStorage { pools: ["rbd".to_owned()].into(), ..CephStorage::default() }),
        ..Store::default()
    }
}

fn of_kind(name: &str, store: &BackupStore) -> Store {
    let base = match (store.kind.as_str(), &store.server) {
        ("cephfs", _) => Some("this cluster's Ceph".to_owned()),
        (_, Some(server)) => Some(format!("the server {server}")),
        ("dir", None) if store.shared => Some(format!("the path {DIRECTORIES}/{name}")),
        _ => None,
    };
    Store {
        kind: store.kind.clone(),
        shared: store.shared,
        content: ["backup".to_owned()].into(),
        server: store.server.clone(),
        base,
        ..Store::default()
    }
}
