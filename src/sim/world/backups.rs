//! Simulated backups and replication. By default every guest is backed up each night to an external backup server. As
//! in Proxmox, lists silently omit what the token may not see.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::customers::parse_customer_id_from_notes;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{
    BackupDatastore, BackupJob, CephStorage, GuestBackup, GuestDisk, GuestKind, GuestSetup, JobGuests,
    NodeCapabilities, NodeSurvey, ReplicationJob, StorageDefinition,
};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::backup_content::SimBackupContent;
use super::build::{CD_DRIVE, GIB};
use super::identity::SimGuestOrigin;
use super::restored_guest::{SimMemoryDemand, SimSpaceDemand};
use super::{SimCluster, SimGuest};

/// The nightly backup job starts at 01:00.
const NIGHTLY_AT_SECS: i64 = 3600;
const DAY_SECS: i64 = 86_400;
/// The size of a guest's disk on shared storage.
const SHARED_DISK_SIZE: u64 = 32 * GIB;
/// The storage that the nightly job writes to.
pub const NIGHTLY_STORAGE: &str = "pbs";
/// The parent directory of all directory storages.
pub(crate) const DIR_STORAGE_ROOT: &str = "/srv";
pub(crate) const NIGHTLY_SERVER: &str = "10.99.9.1";

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimBackups {
    /// Storages for backups.
    pub stores: BTreeMap<String, SimBackupStorage>,
    /// The backups of each guest for which a test has replaced the default nightly backup.
    #[serde(rename = "odd")]
    pub custom_backups: BTreeMap<GuestId, Vec<SimBackup>>,
    pub jobs: Vec<ReplicationJob>,
    /// The schedule of each backup or replication job that does not have the default one.
    #[serde(default)]
    pub calendar_events: BTreeMap<String, String>,
    /// The replication jobs that the scheduler runs, each with the node on which it last ran.
    #[serde(default)]
    pub scheduled_on: BTreeMap<String, NodeName>,
    /// The replication jobs that succeed every 15 minutes, whatever happens. A job that is neither scheduled nor
    /// punctual keeps the last sync time that a test gave it.
    #[serde(default)]
    pub punctual: BTreeSet<String>,
    /// The backup jobs, as `/cluster/backup` lists them.
    #[serde(default)]
    pub schedule: Vec<BackupJob>,
    /// The `notes-template` of every job.
    #[serde(default)]
    pub notes_template: Option<String>,
    /// The storages that are slow to list their backups. Listing takes longer than pitlane's normal read timeout, but
    /// ends before Proxmox's own timeout.
    #[serde(default)]
    pub slow: BTreeSet<String>,
    /// The creation time and the number of predecessors of each guest whose identity has changed since the simulation
    /// began.
    #[serde(default)]
    pub origins: BTreeMap<GuestId, SimGuestOrigin>,
    /// The space that a restore takes for each guest whose disks are mostly empty.
    #[serde(default)]
    pub thin_data_bytes: BTreeMap<GuestId, u64>,
    /// Whether the installed helper is new enough to list backups.
    #[serde(default)]
    pub helper_lists: bool,
    /// When each guest changed, and what the backups before that hold. Oldest first.
    #[serde(default)]
    pub earlier_contents: BTreeMap<GuestId, Vec<(Time, SimBackupContent)>>,
    /// The time of the backup that `$backup` names in each guest's pasted block.
    #[serde(default)]
    pub found_by_shell: BTreeMap<GuestId, Time>,
    #[serde(default)]
    pub space_demands: Vec<SimSpaceDemand>,
    #[serde(default)]
    pub memory_demands: Vec<SimMemoryDemand>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimBackupStorage {
    pub kind: String,
    pub shared: bool,
    pub server: Option<String>,
    /// The storage does not respond.
    pub hangs: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SimBackup {
    #[serde(default)]
    pub notes: Option<String>,
    /// The size of the backup, or `None` for the size of the guest's disks. An unfinished backup has size 1.
    #[serde(default)]
    pub bytes: Option<u64>,
    pub store: String,
    pub at: Time,
    pub verified: Option<bool>,
    /// When it was verified, if not at once.
    #[serde(default)]
    pub verified_at: Option<Time>,
    /// The key that the backup is encrypted with. No simulated storage has a key.
    pub key: Option<String>,
}

impl Default for SimBackups {
    fn default() -> Self {
        let nightly = SimBackupStorage {
            kind: "pbs".to_owned(),
            shared: true,
            server: Some(NIGHTLY_SERVER.to_owned()),
            hangs: false,
        };
        let job = BackupJob {
            id: "nightly".to_owned(),
            enabled: true,
            storage: Some(NIGHTLY_STORAGE.to_owned()),
            node: None,
            guests: JobGuests::AllBut(BTreeSet::new()),
        };
        Self {
            calendar_events: BTreeMap::new(),
            scheduled_on: BTreeMap::new(),
            punctual: BTreeSet::new(),
            schedule: vec![job],
            notes_template: None,
            slow: BTreeSet::new(),
            origins: BTreeMap::new(),
            thin_data_bytes: BTreeMap::new(),
            helper_lists: false,
            earlier_contents: BTreeMap::new(),
            found_by_shell: BTreeMap::new(),
            space_demands: Vec::new(),
            memory_demands: Vec::new(),
            stores: [(NIGHTLY_STORAGE.to_owned(), nightly)].into(),
            custom_backups: BTreeMap::new(),
            jobs: Vec::new(),
        }
    }
}

impl SimCluster {
    /// Returns the slow readings for a verdict on `node`: replication jobs, storages with their backups, and the
    /// members' capabilities. The backup list of a slow storage times out.
    pub fn survey_node(&self, node: &NodeName) -> NodeSurvey {
        let mut survey = self.survey_without_timeout(node);
        if let Seen::Known { value: stores, .. } = &mut survey.stores {
            for (_, store) in stores.iter_mut().filter(|(name, _)| self.backups.slow.contains(*name)) {
                store.backups = PortError::TooSlow("its backups were not listed in time".to_owned()).into();
            }
        }
        survey
    }

    pub(crate) fn survey_without_timeout(&self, node: &NodeName) -> NodeSurvey {
        let at = self.now;
        let machine = |name: &NodeName| {
            if self.has_privilege(&format!("/nodes/{name}"), "Sys.Audit") {
                Seen::known(self.node_capabilities(name), at)
            } else {
                PortError::Refused("Permission check failed".to_owned()).into()
            }
        };
        let online = self.nodes.iter().filter(|(_, n)| n.is_joined());
        NodeSurvey {
            lacks_hidden_backups: false,
            asked_at: at,
            replicas: Seen::known(self.replication_jobs_on(node), at),
            stores: Seen::known(self.visible_storages(node), at),
            machines: online.map(|(name, _)| (name.clone(), machine(name))).collect(),
        }
    }

    pub(crate) fn node_capabilities(&self, name: &NodeName) -> NodeCapabilities {
        let Some(node) = self.nodes.get(name) else { return NodeCapabilities::default() };
        let mut network = self.listed_network(name);
        network.interfaces.retain(|name, interface| !interface.kind.is_bridge() || self.may_see_bridge(name));
        let network = (!node.network.is_unlisted).then_some(network);
        let interfaces = network.iter().flat_map(|network| &network.interfaces);
        let bridges = interfaces.filter(|(_, interface)| interface.kind.is_bridge());
        let bridges = bridges.map(|(name, _)| name.clone()).collect();
        let down = node.storages.iter().filter(|(_, storage)| storage.inactive);
        let storages_down = down.map(|(storage, _)| storage.clone()).collect();
        let mut machine = node.machine.clone();
        machine.set_guest_packages(&node.system.list_proxmox_packages().installed);
        NodeCapabilities {
            version: node.version.clone(),
            bridges,
            storages_down,
            network,
            services: node.services.clone(),
            ..machine
        }
    }

    pub(crate) fn replication_jobs_on(&self, node: &NodeName) -> Vec<ReplicationJob> {
        let here = self
            .guests
            .iter()
            .filter(|(id, guest)| &guest.node == node && self.has_privilege(&format!("/vms/{id}"), "VM.Audit"));
        here.flat_map(|(id, _)| self.replication_jobs(*id)).collect()
    }

    fn visible_storages(&self, node: &NodeName) -> BTreeMap<String, StorageDefinition> {
        let mut found = BTreeMap::new();
        for (name, has) in self.nodes.values().flat_map(|node| &node.storages) {
            if self.may_see_storage(name) {
                found.entry(name.clone()).or_insert_with(|| StorageDefinition {
                    nodes: self.storage_node_restriction(name),
                    ..self.describe_guest_storage(name, disk_storage_definition(has.shared))
                });
            }
        }
        for (name, store) in &self.backups.stores {
            if !self.may_see_storage(name) {
                continue;
            }
            let backups = if store.hangs {
                PortError::TooSlow("its backups were not listed in time".to_owned()).into()
            } else {
                Seen::known(self.visible_backups_on(name, node), self.now)
            };
            found.insert(name.clone(), StorageDefinition { backups, ..backup_storage_definition(name, store) });
            for (other, _) in
                self.nodes.iter().filter(|(other, one)| !store.shared && *other != node && one.is_joined())
            {
                let backups = Seen::known(self.visible_backups_on(name, other), self.now);
                found.insert(
                    format!("{name}@{other}"),
                    StorageDefinition {
                        backups,
                        nodes: [other.clone()].into(),
                        ..backup_storage_definition(name, store)
                    },
                );
            }
        }
        for (name, store) in &mut found {
            if store.backups != Seen::NotAsked {
                store.backup_jobs = self.backup_jobs_writing_to(name);
            }
            let has_job = self.backups.schedule.iter().any(|job| job.storage.as_deref() == name.split('@').next());
            let has_notes = store.backups.last_value().into_iter().flatten().any(|backup| backup.notes.is_some());
            if has_job && (has_notes || self.backups.helper_lists) {
                store.notes_templates.extend(self.backups.notes_template.clone());
            }
        }
        found
    }

    /// Returns the `nodes` option of the storage's configuration, which is empty if every member has the storage.
    fn storage_node_restriction(&self, storage: &str) -> BTreeSet<NodeName> {
        let having = self.nodes.iter().filter(|(_, node)| node.storages.contains_key(storage));
        let having: BTreeSet<NodeName> = having.map(|(name, _)| name.clone()).collect();
        if having.len() < self.nodes.len() { having } else { BTreeSet::new() }
    }

    fn may_see_storage(&self, storage: &str) -> bool {
        let path = format!("/storage/{storage}");
        self.has_privilege(&path, "Datastore.Audit") || self.has_privilege(&path, "Datastore.AllocateSpace")
    }

    /// Returns the backups on `storage` that pitlane's token may see. For a local storage, it returns only the backups
    /// on `node`.
    fn visible_backups_on(&self, storage: &str, node: &NodeName) -> Vec<GuestBackup> {
        let path = format!("/storage/{storage}");
        let visible = |guest: &GuestId| {
            self.has_privilege(&path, "Datastore.Allocate")
                || self.has_privilege(&path, "Datastore.AllocateSpace")
                    && self.has_privilege(&format!("/vms/{guest}"), "VM.Backup")
        };
        self.all_backups_on(storage, node).into_iter().filter(|backup| visible(&backup.guest)).collect()
    }

    /// Returns the backups on `storage`, whether or not pitlane's token may see them.
    pub fn all_backups_on(&self, storage: &str, node: &NodeName) -> Vec<GuestBackup> {
        self.backups_of_guests(storage, node, |_| true)
    }

    pub(super) fn backups_of_guests(
        &self,
        storage: &str,
        node: &NodeName,
        is_wanted: impl Fn(GuestId) -> bool,
    ) -> Vec<GuestBackup> {
        let shared = self.backups.stores.get(storage).is_some_and(|store| store.shared);
        let there = |guest: &SimGuest| shared || &guest.node == node;
        let mut found = Vec::new();
        let nightly = vec![self.nightly_backup()];
        let is_backed_up = |guest: &SimGuest| !guest.is_empty_shell && guest.test_copy.is_none();
        for (id, guest) in self
            .guests
            .iter()
            .filter(|(_, guest)| is_backed_up(guest))
            .chain(self.parked.iter().filter(|(id, _)| !self.guests.get(id).is_some_and(is_backed_up)))
            .filter(|(id, guest)| is_wanted(**id) && !guest.template && there(guest))
        {
            let stored =
                self.backups.custom_backups.get(id).unwrap_or(&nightly).iter().filter(|stored| stored.store == storage);
            found.extend(stored.map(|stored| GuestBackup {
                guest: *id,
                at: stored.at,
                bytes: stored.bytes.unwrap_or_else(|| self.bytes_in_backup(*id, guest, stored.at)),
                notes: stored.notes.clone(),
                verified: stored.verified,
                verified_at: stored.verified.map(|_| stored.verified_at.unwrap_or(stored.at)),
                volume: self.backup_volume_id(*id, guest.kind, stored),
                key: stored.key.clone(),
            }));
        }
        found
    }

    fn bytes_in_backup(&self, id: GuestId, guest: &SimGuest, at: Time) -> u64 {
        match self.earlier_content_at(id, at) {
            Some(content) => content.setup.backup_bytes(),
            None => self.configured_disks(id, guest).iter().filter(|disk| disk.backed_up).map(|disk| disk.bytes).sum(),
        }
    }

    pub fn nightly_backup(&self) -> SimBackup {
        SimBackup {
            store: NIGHTLY_STORAGE.to_owned(),
            at: self.last_nightly_run(),
            verified: Some(true),
            ..SimBackup::default()
        }
    }

    fn backup_volume_id(&self, id: GuestId, kind: GuestKind, SimBackup { store, at, .. }: &SimBackup) -> String {
        let (folder, subtype, format) =
            if kind == GuestKind::Lxc { ("ct", "lxc", "tar.zst") } else { ("vm", "qemu", "vma.zst") };
        if self.backups.stores.get(store).is_some_and(|store| store.kind == "pbs") {
            format!("{store}:backup/{folder}/{id}/{}", at.strftime("%Y-%m-%dT%H:%M:%SZ"))
        } else {
            format!("{store}:backup/vzdump-{subtype}-{id}-{}.{format}", at.strftime("%Y_%m_%d-%H_%M_%S"))
        }
    }

    pub(crate) fn configured_disks(&self, id: GuestId, guest: &SimGuest) -> Vec<GuestDisk> {
        let mut shared = guest.volumes.shared_disks.clone();
        if shared.is_empty()
            && let Some(storage) = self.guest_shared_storage(guest)
        {
            shared.insert(format!("{storage}:vm-{id}-disk-0"), SHARED_DISK_SIZE);
        }
        let disks = shared.into_iter().chain(guest.local_disks.clone()).enumerate().map(|(n, (volume, bytes))| {
            let key = match (guest.kind, n) {
                (GuestKind::Qemu, _) => format!("scsi{n}"),
                (GuestKind::Lxc, 0) => "rootfs".to_owned(),
                (GuestKind::Lxc, _) => format!("mp{}", n + 9),
            };
            GuestDisk {
                backed_up: !key.starts_with("mp"),
                replicated: !guest.unreplicated.contains(&volume),
                key,
                volume,
                bytes,
            }
        });
        disks.map(|disk| guest.volumes.apply_overrides_to_disk(disk)).collect()
    }

    /// Returns the guest's configuration, as the Proxmox port reports it.
    pub fn guest_setup(&self, id: GuestId, guest: &SimGuest) -> GuestSetup {
        let disks = self.configured_disks(id, guest);
        let setup = GuestSetup {
            identity: self.guest_identity(id, guest),
            drive_options: disks.iter().filter_map(super::volumes::drive_key_and_options).collect(),
            disks,
            cloudinit: guest.cloudinit_key_and_volume(),
            unused: guest.volumes.unused.clone(),
            protected: guest.volumes.protected,
            has_snapshots: !guest.snapshots.is_empty(),
            discs: guest.local_cdrom.iter().map(|image| (CD_DRIVE.to_owned(), image.clone())).collect(),
            devices: guest.devices.iter().chain(guest.hardware.mapped.keys()).cloned().collect(),
            shared_paths: Default::default(),
            hookscript: guest.hookscript.as_ref().map(|(script, _)| script.clone()),
            requirements: self.guest_requirements(guest),
            onboot: guest.onboot,
            start_order: guest.start_order,
            start_delay_secs: guest.start_delay_secs,
            shutdown_secs: guest.shutdown_limit_secs,
            network: [("net0".to_owned(), guest.network_card_options())]
                .into_iter()
                .filter(|_| guest.has_network())
                .collect(),
            tags: guest.tags.iter().cloned().collect(),
            customer: guest.notes.as_deref().and_then(parse_customer_id_from_notes),
        };
        self.with_ip_and_cd_image(id, setup)
    }

    pub(crate) fn last_nightly_run(&self) -> Time {
        let secs = self.now.as_second() - NIGHTLY_AT_SECS;
        Time::from_second(secs.div_euclid(DAY_SECS) * DAY_SECS + NIGHTLY_AT_SECS).unwrap_or(self.now)
    }

    /// Returns the storages that hold the guest's disks.
    pub(crate) fn guest_storages(&self, guest: &SimGuest) -> Vec<String> {
        let volumes = guest.volumes.shared_disks.keys().chain(guest.local_disks.keys());
        let storages = volumes.filter_map(|volume| volume.split_once(':')).map(|(storage, _)| storage.to_owned());
        self.guest_shared_storage(guest).into_iter().chain(storages).collect()
    }

    /// Returns the shared storage that holds the guest's disk. By default, a guest without local disks has one disk on
    /// shared storage.
    pub fn guest_shared_storage(&self, guest: &SimGuest) -> Option<String> {
        if let Some((storage, _)) = &guest.storage_on {
            return Some(storage.clone());
        }
        let storages =
            &self.nodes.get(&guest.node).filter(|_| guest.local_disks.is_empty() && !guest.is_empty_shell)?.storages;
        storages
            .iter()
            .find(|(name, has)| has.shared && !self.served.storages.contains_key(*name))
            .map(|(name, _)| name.clone())
    }
}

/// Returns the MAC address of a guest's network interface.
pub fn guest_mac(id: GuestId, kind: GuestKind) -> String {
    let half = u8::from(kind == GuestKind::Lxc);
    format!("bc:24:11:{half:02x}:{:02x}:{:02x}", id.0 >> 8 & 0xFF, id.0 & 0xFF)
}

/// Describes a storage for guest disks: Ceph RBD if it is shared, and LVM-thin otherwise.
fn disk_storage_definition(shared: bool) -> StorageDefinition {
    StorageDefinition {
        kind: if shared { "rbd" } else { "lvmthin" }.to_owned(),
        shared,
        content: ["images", "rootdir"].map(str::to_owned).into(),
        base: shared.then(|| "this cluster's Ceph".to_owned()),
        ceph: shared.then(|| CephStorage { pools: ["rbd".to_owned()].into(), ..CephStorage::default() }),
        ..StorageDefinition::default()
    }
}

fn backup_storage_definition(name: &str, store: &SimBackupStorage) -> StorageDefinition {
    let base = match (store.kind.as_str(), &store.server) {
        ("cephfs", _) => Some("this cluster's Ceph".to_owned()),
        (_, Some(server)) => Some(format!("the server {server}")),
        ("dir", None) if store.shared => Some(format!("the path {DIR_STORAGE_ROOT}/{name}")),
        _ => None,
    };
    StorageDefinition {
        kind: store.kind.clone(),
        shared: store.shared,
        content: ["backup".to_owned()].into(),
        path: (store.kind == "dir").then(|| format!("{DIR_STORAGE_ROOT}/{name}")),
        server: store.server.clone(),
        datastore: store.server.clone().filter(|_| store.kind == "pbs").map(|server| BackupDatastore {
            server,
            port: BackupDatastore::DEFAULT_PORT,
            name: name.to_owned(),
            namespace: None,
            fingerprint: None,
        }),
        base,
        ..StorageDefinition::default()
    }
}
