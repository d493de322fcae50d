//! Everything one look brought home. A file of it is a bug report: `pitlane explain --observed FILE` decides it again.

pub mod alarms;
pub mod ceph;
pub mod ha;
pub mod identity;
pub mod inventory;
pub mod layout;
pub mod memory_use;
pub mod pve;
pub mod requirements;
pub mod setup;
pub mod software;
pub mod survey;
pub mod votes;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub use alarms::{AlarmsView, Missing};
pub use ceph::{CephView, HealthCheck, Mds, OkToStop, Osd, Pool, PoolKind, spreads_over_hosts};
pub use ha::{
    Affinity, Datacenter, HaNode, HaNodeState, HaResource, HaRules, HaScheduler, HaService, HaView, LrmMode,
    NodeAffinity, ResourceAffinity,
};
pub use identity::GuestIdentity;
pub use inventory::{BmcView, Inventories, Inventory, LocateTarget, Part, PartKey, PartKind, PartSource};
pub use layout::{Addresses, CephStorage, ClusterLayout, GuestStorages, StorageReadings};
pub use memory_use::MemoryUse;
pub use pve::{
    Capacity, Guest, GuestDetail, GuestKind, LiveState, Maintained, NodeDetail, NodeRow, Opinion, Power,
    Privileges, PveView, Storage, Task, TaskEnd, TaskLog, dated_since,
};
pub use requirements::{FileRole, Requirements, ResourceMapping};
use serde::{Deserialize, Serialize};
pub use setup::{BackupJob, Disk, GuestSetup, JobGuests, storage_of};
pub use survey::{Backup, Machine, Replica, Store, Survey};
pub use votes::Votes;

use super::alert::Episodes;
use super::clock::ClockStatus;
use super::customers::CustomerList;
use super::fault::FaultKey;
use super::ids::{CaseId, GuestId, HostName, NodeName, OsdId, TicketRef};
use super::news::Post;
use super::recovery::Wills;
use super::seen::{Seen, Trouble};
use super::shared::Place;
use super::silence::SilencesView;
use super::time::{Period, Time};

/// One look at the whole world.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Observed {
    /// When the look ended. `decide` takes this as "now".
    pub at: Time,
    /// Alerts that were delivered and are not too old to matter. Our own store: always known.
    pub episodes: Episodes,
    /// What Alertmanager lists, asked for at most every 30 s.
    #[serde(default)]
    pub alarms: Seen<AlarmsView>,
    /// Silences of ours, where they may be set or are owed.
    #[serde(default)]
    pub silences: Seen<SilencesView>,
    pub pve: PveView,
    /// Of the nodes that report it.
    #[serde(default)]
    pub memory_use: BTreeMap<NodeName, MemoryUse>,
    pub ceph: Seen<CephView>,
    /// Joint answers of `osd ok-to-stop` for every OSD of a host, for the hosts in question.
    pub ok_to_stop: BTreeMap<HostName, Seen<OkToStop>>,
    /// The same about single OSDs of a node whose disks are served in place.
    #[serde(default)]
    pub may_stop: BTreeMap<NodeName, Seen<OkToStop>>,
    #[serde(rename = "hand")]
    pub helper: Seen<HelperView>,
    #[serde(with = "pairs")]
    pub sensors: BTreeMap<FaultKey, Seen<Reading>>,
    pub work_orders: BTreeMap<CaseId, Seen<WorkOrderView>>,
    /// What the wished machines are made of, source by source.
    #[serde(default)]
    pub inventory: BTreeMap<NodeName, Inventories>,
    /// What the wished machines' BMCs show now.
    #[serde(default)]
    pub bmc: BTreeMap<NodeName, Seen<BmcView>>,
    /// Backups, replication and processors, for the wished nodes.
    #[serde(default)]
    pub surveys: BTreeMap<NodeName, Survey>,
    /// Who serves the storages, and who uses them.
    #[serde(default)]
    pub storage: StorageReadings,
    /// Which clusters hold places in the shared budgets; not read where there is none.
    #[serde(default)]
    pub places: Seen<Vec<Place>>,
    /// Read while a case is open. A bug report does not contain it.
    #[serde(skip)]
    pub customers: Seen<Arc<CustomerList>>,
    /// Of the nodes that a round wishes for, no older than it allows.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub software: BTreeMap<NodeName, Seen<software::Software>>,
    /// Of all members; read while a round has a case.
    #[serde(default)]
    pub running_tasks: Seen<Vec<Task>>,
    /// Read while a node or a storage is gone.
    #[serde(skip)]
    pub wills: Seen<Arc<Wills>>,
    /// Of the status page; read while it tells of an outage.
    #[serde(skip)]
    pub posts: Vec<Post>,
    /// The kill switch's file is there.
    pub kill_file: bool,
    /// Why our store's backup fails, if it does.
    #[serde(default)]
    pub backup_fails: Option<BackupFails>,
    /// Since when this process has been looking without a break. What was good before is hearsay.
    pub watching_since: Time,
    /// Since when the cluster cannot be seen, as far as this process knows.
    #[serde(default)]
    pub blind_since: Option<Time>,
    /// How long the process had run at `at`, by a count that cannot be set.
    #[serde(default)]
    pub ran: Period,
    /// Seconds by which our own clock was set since the look before; negative: back.
    #[serde(default)]
    pub jumped: Option<i64>,
    /// By how many seconds it was set in all since a member last agreed with it.
    #[serde(default)]
    pub clock_off: i64,
    /// How `at` relates to the machine's clock.
    #[serde(default, skip_serializing_if = "ClockStatus::is_default")]
    pub clock: ClockStatus,
    /// Since the look before, the machine's clock has gone wrong, or is right again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub machine_clock_changed: bool,
}

impl Observed {
    /// Why what is seen of the cluster cannot be used: no member answers, or only one without quorum.
    pub fn blind(&self) -> Option<Trouble> {
        match &self.pve.first {
            Seen::Unknown { why } => Some(why.clone()),
            Seen::Known { value, .. } if !value.quorate => {
                Some(Trouble::Refused(format!("{} answers, and has no quorum", value.member)))
            }
            Seen::Known { .. } | Seen::NotAsked => None,
        }
    }

    /// A look at nothing at all: every source unasked.
    pub fn nothing(at: Time) -> Self {
        Self {
            at,
            episodes: Episodes::default(),
            alarms: Seen::NotAsked,
            silences: Seen::NotAsked,
            pve: PveView::default(),
            memory_use: BTreeMap::new(),
            ceph: Seen::NotAsked,
            ok_to_stop: BTreeMap::new(),
            may_stop: BTreeMap::new(),
            helper: Seen::NotAsked,
            sensors: BTreeMap::new(),
            work_orders: BTreeMap::new(),
            inventory: BTreeMap::new(),
            bmc: BTreeMap::new(),
            surveys: BTreeMap::new(),
            storage: StorageReadings::default(),
            places: Seen::NotAsked,
            customers: Seen::NotAsked,
            software: BTreeMap::new(),
            running_tasks: Seen::NotAsked,
            wills: Seen::NotAsked,
            posts: Vec::new(),
            kill_file: false,
            backup_fails: None,
            watching_since: at,
            blind_since: None,
            ran: Period::secs(0),
            jumped: None,
            clock_off: 0,
            clock: ClockStatus::default(),
            machine_clock_changed: false,
        }
    }
}

/// Our own store is not copied as it should be.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupFails {
    /// Since it first failed, as far as this process knows: it names the spell.
    pub since: Time,
    pub why: String,
}

/// What the next look must bring beside the cheap readings.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wish {
    /// Nodes to be read in full: guests, tasks, services.
    pub nodes: BTreeSet<NodeName>,
    /// Nodes under maintenance or judged: never to be asked *through*.
    pub avoid: BTreeSet<NodeName>,
    /// Guests to be read in full, wherever they are.
    pub guests: BTreeSet<GuestId>,
    /// Faults whose sensor is to be read.
    pub faults: BTreeSet<FaultKey>,
    /// OSDs of nodes that are served in place: may they stop together?
    #[serde(default)]
    pub osds: BTreeMap<NodeName, BTreeSet<OsdId>>,
    /// Cases whose work order is to be read.
    pub work_orders: BTreeSet<CaseId>,
    /// Nodes whose parts are to be listed.
    pub inventory: BTreeSet<NodeName>,
    /// Nodes whose locate LED and power matter.
    pub bmc: BTreeSet<NodeName>,
    /// Nodes about which a survey is wanted.
    #[serde(default)]
    pub surveys: BTreeSet<NodeName>,
    /// A silence is owed, and something was last asked of it then: what was seen before is too old.
    #[serde(default)]
    pub silences: Option<Time>,
    /// Nodes whose software is to be read, and how old a reading may be.
    #[serde(default)]
    pub software: BTreeMap<NodeName, Period>,
    #[serde(default)]
    pub running_tasks: bool,
}

/// The root helper, as one quorate member answers for it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HelperView {
    pub member: NodeName,
    pub version: String,
    pub quorate: bool,
    /// Nodes that it lets be in maintenance, and hosts that it lets have noout, at a time; 0 counts as 1.
    #[serde(default)]
    pub nodes_max: u32,
    /// Corosync's expected votes, a quorum device's among them; `None`: it does not say.
    #[serde(default)]
    pub votes_expected: Option<u32>,
}

/// The root helper that is installed on one member, beside the one that this pitlane brings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HelperVersion {
    pub installed: u64,
    pub brought: u64,
}

impl HelperVersion {
    /// It may lack what this pitlane asks for. A newer one knows all of it.
    pub fn is_old(self) -> bool {
        self.installed < self.brought
    }
}

/// What a sensor says now, whatever the alerts say.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reading {
    pub good: bool,
    /// For people: `3 of 3 samples good`.
    pub text: String,
}

/// A work order as its ticket system shows it. "Done" is a technician's claim, not a proof.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkOrderView {
    pub ticket: TicketRef,
    pub status: WorkOrderStatus,
    /// The person who has taken it, by the ticket system's name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
    /// Where a person reads it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
}

impl WorkOrderView {
    /// One that has neither an owner nor a page.
    pub fn plain(ticket: TicketRef, status: WorkOrderStatus) -> Self {
        Self { ticket, status, owner: None, url: None }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WorkOrderStatus {
    Open,
    /// A person has taken it. For showing: nothing follows from it.
    InProgress,
    Done,
    /// Refused or called off in the ticket system. Not "hands off": the machine may still be worked on.
    Cancelled,
}

/// A map whose keys are no strings, as a list of pairs.
pub mod pairs {
    use std::collections::BTreeMap;

    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub fn serialize<K: Serialize, V: Serialize, S: Serializer>(
        map: &BTreeMap<K, V>,
        s: S,
    ) -> Result<S::Ok, S::Error> {
        s.collect_seq(map)
    }

    pub fn deserialize<'de, K, V, D>(d: D) -> Result<BTreeMap<K, V>, D::Error>
    where
        K: Deserialize<'de> + Ord,
        V: Deserialize<'de>,
        D: Deserializer<'de>,
    {
        Ok(Vec::deserialize(d)?.into_iter().collect())
    }
}
