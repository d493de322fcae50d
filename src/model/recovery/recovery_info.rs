//! Recovery info, saved while the cluster is healthy because Proxmox returns no details about the guests of a failed
//! node.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Deserializer, Serialize};

use super::{BackupDescription, DescriptionFailure, FindingKind, GuestHistory, KnownGuest};
use crate::ids::{CustomerId, GuestId, NodeName};
use crate::observed::{
    AddressSet, BackupJob, CephView, CorosyncVotes, Guest, GuestBackup, GuestKind, GuestSetup, HA_SERVICES, HaRules,
    NodeCapabilities, NodeStatus, PowerState, ReplicationJob, StorageDefinition, TokenPrivileges,
};
use crate::record::Record;
use crate::text::sanitize::sanitize_name;
use crate::time::Time;

/// The recovery info of all guests. It is too large to load in every turn, so it is read on demand.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RecoveryCatalog {
    pub cluster: ClusterSetup,
    pub guests: BTreeMap<GuestId, GuestRecoveryInfo>,
}

/// What is needed to recover one guest. The leader writes it in a background task.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub struct GuestRecoveryInfo {
    pub guest: GuestId,
    pub name: String,
    pub kind: GuestKind,
    pub node: NodeName,
    #[serde(rename = "runs")]
    pub was_running: bool,
    /// When the guest was seen to stop.
    pub stopped_at: Option<Time>,
    pub ha: bool,
    pub template: bool,
    pub memory: u64,
    /// The memory that the guest was seen to use, if memory is overcommitted. Proxmox forgets it soon after a node dies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub memory_used: Option<u64>,
    pub pool: Option<String>,
    pub owner: Option<CustomerId>,
    pub setup: GuestSetup,
    pub replicas: Vec<ReplicationJob>,
    /// The newest few backups on each storage.
    pub backups: Vec<BackupCopy>,
    /// The backups that have been read, by volume ID. Decisions use [`Self::backup_content`].
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub descriptions: BTreeMap<String, BackupDescription>,
    /// When the guest appeared, if that was after the first reading.
    pub created_at: Option<Time>,
    #[serde(default, skip_serializing_if = "GuestHistory::is_empty")]
    pub history: GuestHistory,
    /// The red findings about which operators were paged, each with the time at which it was fixed, if it was.
    pub paged: BTreeMap<FindingKind, Option<Time>>,
    pub red_since: Option<Time>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct BackupCopy {
    /// The storage, such as `pbs`, or `local@pve2` for a node-local one.
    pub store: String,
    pub backup: GuestBackup,
    /// An older backup on this storage has failed verification, and nothing shows that this one is unaffected.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_share_damage: bool,
}

/// The cluster-wide part of the recovery info, written together with that of the guests.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ClusterSetup {
    /// When backups, jobs and replication were read last.
    pub read_at: Option<Time>,
    /// When the configurations of all guests were last read.
    pub setups_read_at: Option<Time>,
    pub nodes: BTreeMap<NodeName, NodeStatus>,
    /// Processor, packages and bridges of each node, as they were last seen.
    #[serde(alias = "bridges", deserialize_with = "deserialize_capabilities_or_legacy_bridges")]
    pub machines: BTreeMap<NodeName, NodeCapabilities>,
    /// The HA rules; `None` if they could never be read.
    #[serde(default)]
    pub ha_rules: Option<HaRules>,
    /// The configured storages. Their backup lists are empty, because backups are stored in each guest's recovery info.
    pub stores: BTreeMap<String, StorageDefinition>,
    /// When each storage last listed its backups.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub listed_at: BTreeMap<String, Time>,
    /// By the backup's volume ID, or by the storage's name if the cause is not in one backup.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub description_failures: BTreeMap<String, DescriptionFailure>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub destroyed_guests: BTreeMap<GuestId, KnownGuest>,
    /// Guests that were listed at the first reading and have no recovery info yet.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub unread_guests: BTreeSet<GuestId>,
    /// The backup jobs; `None` if they could never be read.
    pub jobs: Option<Vec<BackupJob>>,
    pub privileges: TokenPrivileges,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub votes: Option<CorosyncVotes>,
    /// The addresses of the members' corosync links and network interfaces.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub addresses: BTreeMap<NodeName, AddressSet>,
    /// The last observed state of Ceph, used while Ceph does not answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ceph: Option<CephView>,
    /// When operators were last reminded to test a restore. Before the first reminder, this is the time of the first
    /// reading.
    pub reminded_at: Option<Time>,
    /// Whether operators are paged, which requires a channel and a mode other than `observe`.
    pub pages: bool,
}

impl GuestRecoveryInfo {
    /// Creates recovery info from the guest's row in the cluster's list alone.
    pub fn from_listed_guest(guest: GuestId, row: &Guest) -> Self {
        Self {
            guest,
            name: sanitize_name(&row.name),
            kind: row.kind,
            node: row.node.clone(),
            was_running: row.power != PowerState::Stopped,
            stopped_at: None,
            ha: row.ha,
            template: row.template,
            memory: row.memory,
            memory_used: None,
            pool: row.pool.clone(),
            owner: None,
            setup: GuestSetup::default(),
            replicas: Vec::new(),
            backups: Vec::new(),
            descriptions: BTreeMap::new(),
            created_at: None,
            history: GuestHistory::default(),
            paged: BTreeMap::new(),
            red_since: None,
        }
    }

    /// The guest's ID and name: `101 (shop)`.
    pub fn id_and_name(&self) -> String {
        format!("{} ({})", self.guest, self.name)
    }

    /// Returns a copy without the disks that have these keys.
    pub fn without_disks(&self, disk_keys: &[String]) -> Self {
        let mut recovery_info = self.clone();
        recovery_info.setup.disks.retain(|disk| !disk_keys.contains(&disk.key));
        recovery_info
    }

    pub fn has_disk_on(&self, storages: &BTreeSet<String>) -> bool {
        self.setup.disks.iter().any(|disk| storages.contains(disk.storage_name()))
    }
}

/// Reads each node's capabilities. Also accepts store format 7, which has only the bridges of each node.
fn deserialize_capabilities_or_legacy_bridges<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<BTreeMap<NodeName, NodeCapabilities>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum StoredMachine {
        Bridges(BTreeSet<String>),
        Machine(Box<NodeCapabilities>),
    }
    let stored = BTreeMap::<NodeName, StoredMachine>::deserialize(deserializer)?.into_iter();
    let convert = |stored| match stored {
        StoredMachine::Bridges(bridges) => NodeCapabilities { bridges, ..NodeCapabilities::default() },
        StoredMachine::Machine(machine) => *machine,
    };
    Ok(stored.map(|(node, stored)| (node, convert(stored))).collect())
}

impl ClusterSetup {
    /// A failed node keeps its architecture, which its guests need elsewhere.
    pub fn update_nodes(&mut self, observed: &BTreeMap<NodeName, NodeStatus>) {
        let known = std::mem::replace(&mut self.nodes, observed.clone());
        for (name, row) in self.nodes.iter_mut().filter(|(_, row)| row.architecture.is_none()) {
            row.architecture = known.get(name).and_then(|known| known.architecture.clone());
        }
    }

    /// Stores a node's capabilities. A list that could not be read keeps its previous value. The state of storages is
    /// dropped, because it would be stale when it is used.
    pub fn update_node_capabilities(&mut self, node: NodeName, observed: &NodeCapabilities) {
        let known = self.machines.entry(node).or_default();
        let newest = |observed: &BTreeSet<String>, known: &BTreeSet<String>| {
            if observed.is_empty() { known } else { observed }.clone()
        };
        *known = NodeCapabilities {
            bridges: newest(&observed.bridges, &known.bridges),
            revisions: newest(&observed.revisions, &known.revisions),
            storages_down: BTreeSet::new(),
            storages_hang: false,
            is_root_full: false,
            directories: BTreeMap::new(),
            are_directories_unread: false,
            link_reading: None,
            migration_network: None,
            network: observed.network.clone().or_else(|| known.network.clone()),
            services: if observed.services.is_empty() { &known.services } else { &observed.services }.clone(),
            ..observed.clone()
        };
        // Guests are checked once against each group of equal nodes, so differences that no guest needs are dropped.
        known.guest_packages.clear();
        known.services.retain(|service, _| HA_SERVICES.contains(&service.as_str()));
        for interface in known.network.iter_mut().flat_map(|network| network.interfaces.values_mut()) {
            interface.kernel_names.clear();
            interface.addresses.clear();
        }
    }

    /// Whether all nodes share the storage. A storage that the token cannot see counts as local.
    pub fn is_storage_shared(&self, storage: &str) -> bool {
        self.stores.get(storage).is_some_and(|store| store.shared)
    }
}

impl Record for GuestRecoveryInfo {
    const KIND: &'static str = "will";

    fn key(&self) -> String {
        self.guest.to_string()
    }
}

impl Record for ClusterSetup {
    const KIND: &'static str = "cluster-setup";

    fn key(&self) -> String {
        Self::KIND.to_owned()
    }
}
