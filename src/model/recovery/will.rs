//! What is stored while all is well, because Proxmox tells nothing about the guests of a dead node.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Deserializer, Serialize};

use super::{FindingKind, GuestHistory, KnownGuest};
use crate::customers::CustomerId;
use crate::ids::{GuestId, NodeName, Person};
use crate::observed::{
    Addresses, Backup, BackupJob, CephView, Guest, GuestKind, GuestSetup, HaRules, Machine, NodeRow, Power,
    Privileges, Replica, Store, Votes,
};
use crate::plain::plain;
use crate::record::Record;
use crate::time::{Period, Time};

/// Too large for the state of each turn: it is read when it is needed.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Wills {
    pub cluster: ClusterSetup,
    pub guests: BTreeMap<GuestId, Will>,
}

/// A guest's last will. Written by the leading instance, beside its turns.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Will {
    pub guest: GuestId,
    pub name: String,
    pub kind: GuestKind,
    pub node: NodeName,
    pub runs: bool,
    /// When it was seen to stop.
    pub stopped_at: Option<Time>,
    pub ha: bool,
    pub template: bool,
    pub memory: u64,
    pub pool: Option<String>,
    pub owner: Option<CustomerId>,
    pub setup: GuestSetup,
    pub replicas: Vec<Replica>,
    /// The newest few on each storage.
    pub backups: Vec<BackupCopy>,
    /// When it appeared, if that was after the first reading.
    pub created_at: Option<Time>,
    #[serde(default, skip_serializing_if = "GuestHistory::is_empty")]
    pub history: GuestHistory,
    /// Red findings that people were told of → since when each is mended, if it is.
    pub paged: BTreeMap<FindingKind, Option<Time>>,
    pub red_since: Option<Time>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupCopy {
    /// `pbs`, or `local@pve2` for a node's own.
    pub store: String,
    pub backup: Backup,
}

/// What the wills share. Written with them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ClusterSetup {
    /// When backups, jobs and replication were read last.
    pub read_at: Option<Time>,
    /// The same for the configurations of all guests.
    pub setups_read_at: Option<Time>,
    pub nodes: BTreeMap<NodeName, NodeRow>,
    /// Processor, packages and bridges of each node, as they were last seen.
    #[serde(alias = "bridges", deserialize_with = "machines_or_bridges")]
    pub machines: BTreeMap<NodeName, Machine>,
    /// `None`: they could never be read.
    #[serde(default)]
    pub ha_rules: Option<HaRules>,
    /// Their lists of backups are empty: the backups stand in the wills.
    pub stores: BTreeMap<String, Store>,
    /// Storage → when it last listed its backups.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub listed_at: BTreeMap<String, Time>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub destroyed_guests: BTreeMap<GuestId, KnownGuest>,
    /// They were listed at the first reading, and have no will yet.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub unread_guests: BTreeSet<GuestId>,
    /// `None`: they could never be read.
    pub jobs: Option<Vec<BackupJob>>,
    pub privileges: Privileges,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub votes: Option<Votes>,
    /// Of the members' corosync links and network interfaces.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub addresses: BTreeMap<NodeName, Addresses>,
    /// For the times in which Ceph does not answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ceph: Option<CephView>,
    /// The last reminder to try a restore, or the first reading.
    pub reminded_at: Option<Time>,
    /// Pages are sent, which needs a channel and another mode than observe.
    pub pages: bool,
}

/// A restore that a person tried: the newest of each guest and pair of storages. Written by `decide`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trial {
    pub guest: GuestId,
    pub from: String,
    pub to: String,
    pub bytes: u64,
    /// `None`: it failed.
    pub took: Option<Period>,
    pub at: Time,
    pub by: Person,
}

impl Will {
    /// As much as the cluster's list tells.
    pub fn listed(guest: GuestId, row: &Guest) -> Self {
        Self {
            guest,
            name: plain(&row.name),
            kind: row.kind,
            node: row.node.clone(),
            runs: row.power != Power::Stopped,
            stopped_at: None,
            ha: row.ha,
            template: row.template,
            memory: row.memory,
            pool: row.pool.clone(),
            owner: None,
            setup: GuestSetup::default(),
            replicas: Vec::new(),
            backups: Vec::new(),
            created_at: None,
            history: GuestHistory::default(),
            paged: BTreeMap::new(),
            red_since: None,
        }
    }

    /// `101 (shop)`
    pub fn label(&self) -> String {
        format!("{} ({})", self.guest, self.name)
    }

    /// The room that a restore takes. A container also gets the mount points that are in no backup: empty, and of full size.
    pub fn restore_bytes(&self) -> u64 {
        let created = self.setup.disks.iter().filter(|disk| disk.backed_up || self.kind == GuestKind::Lxc);
        created.fold(0, |sum, disk| sum.saturating_add(disk.bytes))
    }

    /// The guest after the disks with these keys were removed from its configuration.
    pub fn without_disks(&self, keys: &[String]) -> Self {
        let mut will = self.clone();
        will.setup.disks.retain(|disk| !keys.contains(&disk.key));
        will
    }

    pub fn lies_on(&self, storages: &BTreeSet<String>) -> bool {
        self.setup.disks.iter().any(|disk| storages.contains(disk.storage()))
    }
}

/// Records of store format 7 have only the bridges of each node.
fn machines_or_bridges<'de, D: Deserializer<'de>>(from: D) -> Result<BTreeMap<NodeName, Machine>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Stored {
        Bridges(BTreeSet<String>),
        Machine(Machine),
    }
    let stored = BTreeMap::<NodeName, Stored>::deserialize(from)?.into_iter();
    let convert = |stored| match stored {
        Stored::Bridges(bridges) => Machine { bridges, ..Machine::default() },
        Stored::Machine(machine) => machine,
    };
    Ok(stored.map(|(node, stored)| (node, convert(stored))).collect())
}

impl ClusterSetup {
    /// A list that could not be read this time stays as it was. Which storages are down is not kept: it would be old when it is used.
    pub fn remember_machine(&mut self, node: NodeName, seen: &Machine) {
        let known = self.machines.entry(node).or_default();
        let newest = |seen: &BTreeSet<String>, known: &BTreeSet<String>| {
            if seen.is_empty() { known } else { seen }.clone()
        };
        *known = Machine {
            bridges: newest(&seen.bridges, &known.bridges),
            revisions: newest(&seen.revisions, &known.revisions),
            storages_down: BTreeSet::new(),
            storages_hang: false,
            ..seen.clone()
        };
    }

    /// A storage that the token cannot see counts as local.
    pub fn is_shared(&self, storage: &str) -> bool {
        self.stores.get(storage).is_some_and(|store| store.shared)
    }
}

impl Record for Will {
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

impl Record for Trial {
    const KIND: &'static str = "restore-trial";

    fn key(&self) -> String {
        format!("{}/{}/{}", self.guest, self.from, self.to)
    }
}
