//! Everything that one observation reads. Saved to a file it serves as a bug report: `pitlane explain --observed FILE`
//! repeats the decision.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::alert::AlertEpisodes;
use crate::alert::silence::SilencesView;
use crate::call::CallReport;
use crate::clock::ClockStatus;
use crate::customers::CustomerList;
use crate::fault::FaultKey;
use crate::ids::{CaseId, GuestId, HostName, NodeName, OsdId};
use crate::json::pairs;
use crate::monitor::status::SharedNodeHardware;
use crate::observed::alarms::AlarmsView;
use crate::observed::ceph::{CephView, OkToStop};
use crate::observed::description::DescriptionReading;
use crate::observed::finished_nodes::FinishedNodeReadings;
use crate::observed::inventory::{BmcView, NodeInventories};
use crate::observed::layout::StorageReadings;
use crate::observed::memory_use::MemoryUse;
use crate::observed::pve::{PveTask, PveView};
use crate::observed::survey::NodeSurvey;
use crate::observed::{GuestKind, GuestLiveState, HelperView, SensorReading, WholeClusterReadings, WorkOrderView};
use crate::rates::MeasuredMigration;
use crate::recovery::RecoveryCatalog;
use crate::rules::shared_budget::BudgetSlot;
use crate::seen::{PortError, Seen};
use crate::status_page::StatusPost;
use crate::time::{Period, Time};

/// One observation of the cluster and all other outside systems.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Observed {
    /// When the observation ended. `decide` uses this as the current time.
    pub at: Time,
    /// The delivered alerts that are recent enough to matter. They come from pitlane's own store, so they are always
    /// known.
    pub episodes: AlertEpisodes,
    /// The alerts that Alertmanager lists, polled at most every 30 s.
    #[serde(default)]
    pub alarms: Seen<AlarmsView>,
    /// pitlane's own silences. They are read only if silences may be set or one is owed.
    #[serde(default)]
    pub silences: Seen<SilencesView>,
    pub pve: PveView,
    /// The guests whose details in `pve` come from an earlier observation, because no list shows a change since.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub reused_guests: BTreeSet<GuestId>,
    /// The status of the watched guests whose reading was due, from the nodes that the read plan names.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub guest_statuses: BTreeMap<GuestId, Seen<GuestLiveState>>,
    /// The migrations whose logs have been read.
    #[serde(skip)]
    pub measured_migrations: Arc<[MeasuredMigration]>,
    /// The memory use of the nodes that report it.
    #[serde(default)]
    pub memory_use: BTreeMap<NodeName, MemoryUse>,
    pub ceph: Seen<CephView>,
    /// `ceph` comes from an earlier observation.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_ceph_reused: bool,
    /// Whether Ceph needs each node that is being judged. It is read only if the configuration declares that no node
    /// runs Ceph.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub runs_ceph: BTreeMap<NodeName, Seen<bool>>,
    /// For each relevant host, the answer of `osd ok-to-stop` for all of its OSDs together.
    pub ok_to_stop: BTreeMap<HostName, Seen<OkToStop>>,
    /// The answer of `osd ok-to-stop` for the affected OSDs of each node whose disks are replaced in place.
    #[serde(default)]
    pub may_stop: BTreeMap<NodeName, Seen<OkToStop>>,
    #[serde(rename = "hand")]
    pub helper: Seen<HelperView>,
    /// `helper` comes from an earlier observation, and counts only for the cluster's votes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_helper_reused: bool,
    #[serde(with = "pairs")]
    pub sensors: BTreeMap<FaultKey, Seen<SensorReading>>,
    pub work_orders: BTreeMap<CaseId, Seen<WorkOrderView>>,
    /// The parts of the machines in the read plan, by source.
    #[serde(default)]
    pub inventory: BTreeMap<NodeName, NodeInventories>,
    /// What the health checks compare, for the nodes in the read plan.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub descriptions: BTreeMap<NodeName, DescriptionReading>,
    #[serde(default, skip_serializing_if = "FinishedNodeReadings::is_empty")]
    pub finished_nodes: FinishedNodeReadings,
    /// The current BMC readings of the machines in the read plan.
    #[serde(default)]
    pub bmc: BTreeMap<NodeName, Seen<BmcView>>,
    /// The power state of the failed nodes that have a power account.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub power: BTreeMap<NodeName, Seen<crate::recovery::PowerReading>>,
    /// The failed nodes that answered when they were asked themselves, each with the address that answered.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub answering_nodes: BTreeMap<NodeName, String>,
    /// The uptimes that such nodes report themselves. Only a node from which guests were taken is asked.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub probed_uptime_secs: BTreeMap<NodeName, u64>,
    /// How the last power command that this process made for each node ended.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub power_calls: BTreeMap<NodeName, crate::recovery::PowerCallReport>,
    /// What the built-in monitor last read of each node. Empty if it is switched off.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub hardware: BTreeMap<NodeName, SharedNodeHardware>,
    #[serde(default, skip_serializing_if = "WholeClusterReadings::is_empty")]
    pub whole_cluster: WholeClusterReadings,
    /// How the calls ended that the last turn of this process made for work without a case.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub call_reports: Vec<CallReport>,
    /// The jobs of `pitlane-restore` on the nodes in the read plan.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub restore_jobs: BTreeMap<NodeName, Seen<crate::recovery::NodeRestoreJobs>>,
    /// The copies of restore tests that the cluster lists. They are left out of `pve`.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub hidden_copies: BTreeSet<GuestId>,
    /// Backups, replication and processors for the nodes in the read plan.
    #[serde(default)]
    pub surveys: BTreeMap<NodeName, NodeSurvey>,
    /// The surveys that were read for a return. A verdict cannot use them.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub surveys_without_backups: BTreeSet<NodeName>,
    /// Which nodes provide the storages, and which guests use them.
    #[serde(default)]
    pub storage: StorageReadings,
    /// The slots that clusters hold in shared budgets. Not read if no such budget is configured.
    #[serde(default)]
    pub places: Seen<Vec<BudgetSlot>>,
    /// The customer list, read while a case is open. It is left out of bug reports.
    #[serde(skip)]
    pub customers: Seen<Arc<CustomerList>>,
    /// The installed software of the nodes that a round asks about. The round also sets how old each reading may be.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub software: BTreeMap<NodeName, Seen<crate::observed::software::NodeSoftware>>,
    /// What the clusters for which a round waits have stored. It is too large for bug reports.
    #[serde(skip)]
    pub precedents: BTreeMap<crate::ids::ClusterName, Seen<crate::rounds::PrecedentEvidence>>,
    /// The running tasks of all members, read while guests may be sent to a node.
    #[serde(default)]
    pub running_tasks: Seen<Vec<PveTask>>,
    /// The guests' recovery info, read while a node or a storage is down.
    #[serde(skip)]
    pub recovery_catalog: Seen<Arc<RecoveryCatalog>>,
    /// A hash of the stored documents that `recovery_catalog` was parsed from.
    #[serde(skip)]
    pub catalog_documents_hash: Option<u64>,
    /// The messages published on the status page, read while it reports an outage.
    #[serde(skip)]
    pub posts: Vec<StatusPost>,
    /// The kill switch file exists.
    pub kill_file: bool,
    /// The paths of the kill switch files that exist, for messages.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kill_files: Vec<String>,
    /// Only the service tests its access.
    #[serde(skip)]
    pub access: crate::access::AccessTests,
    /// Whether a failed fan of each member would be noticed. Only the service watches.
    #[serde(skip)]
    pub fan_watch: BTreeMap<NodeName, crate::fan_watch::TrackedFanWatch>,
    /// Why the backup of pitlane's store is failing, if it is.
    #[serde(default)]
    pub backup_fails: Option<StoreBackupFailure>,
    /// Since when this process has observed the cluster without a gap. A good reading from before this time is not
    /// trusted.
    pub watching_since: Time,
    /// Since when this process has been unable to observe the cluster.
    #[serde(default)]
    pub blind_since: Option<Time>,
    /// The uptime of the process at `at`, by the monotonic clock.
    #[serde(default)]
    pub ran: Period,
    /// Seconds by which pitlane's clock jumped since the previous observation; negative if it went back.
    #[serde(default)]
    pub jumped: Option<i64>,
    /// The total seconds by which pitlane's clock has jumped since it last matched the clock of a member.
    #[serde(rename = "clock_off", default)]
    pub own_clock_jump_secs: i64,
    /// How `at` relates to the machine's clock.
    #[serde(default, skip_serializing_if = "ClockStatus::is_default")]
    pub clock: ClockStatus,
    /// Since the previous observation, the machine's clock has become wrong or correct again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub machine_clock_changed: bool,
}

impl Observed {
    /// Why the observation of the cluster is unusable: no member answers, or the one that answers has no quorum.
    pub fn cluster_read_error(&self) -> Option<PortError> {
        match &self.pve.first {
            Seen::Unknown { why } => Some(why.clone()),
            Seen::Known { value, .. } if !value.quorate => {
                Some(PortError::Refused(format!("{} answers, and has no quorum", value.member)))
            }
            Seen::Known { .. } | Seen::NotAsked => None,
        }
    }

    /// An empty observation, in which no source was queried.
    pub fn empty_at(at: Time) -> Self {
        Self {
            at,
            episodes: AlertEpisodes::default(),
            alarms: Seen::NotAsked,
            silences: Seen::NotAsked,
            pve: PveView::default(),
            reused_guests: BTreeSet::new(),
            guest_statuses: BTreeMap::new(),
            measured_migrations: Arc::default(),
            memory_use: BTreeMap::new(),
            ceph: Seen::NotAsked,
            is_ceph_reused: false,
            runs_ceph: BTreeMap::new(),
            ok_to_stop: BTreeMap::new(),
            may_stop: BTreeMap::new(),
            helper: Seen::NotAsked,
            is_helper_reused: false,
            sensors: BTreeMap::new(),
            work_orders: BTreeMap::new(),
            inventory: BTreeMap::new(),
            descriptions: BTreeMap::new(),
            finished_nodes: FinishedNodeReadings::default(),
            bmc: BTreeMap::new(),
            hardware: BTreeMap::new(),
            restore_jobs: BTreeMap::new(),
            hidden_copies: BTreeSet::new(),
            power: BTreeMap::new(),
            answering_nodes: BTreeMap::new(),
            probed_uptime_secs: BTreeMap::new(),
            power_calls: BTreeMap::new(),
            whole_cluster: WholeClusterReadings::default(),
            call_reports: Vec::new(),
            surveys: BTreeMap::new(),
            surveys_without_backups: BTreeSet::new(),
            storage: StorageReadings::default(),
            places: Seen::NotAsked,
            customers: Seen::NotAsked,
            software: BTreeMap::new(),
            precedents: BTreeMap::new(),
            running_tasks: Seen::NotAsked,
            recovery_catalog: Seen::NotAsked,
            catalog_documents_hash: None,
            posts: Vec::new(),
            kill_file: false,
            kill_files: Vec::new(),
            access: BTreeMap::new(),
            fan_watch: BTreeMap::new(),
            backup_fails: None,
            watching_since: at,
            blind_since: None,
            ran: Period::secs(0),
            jumped: None,
            own_clock_jump_secs: 0,
            clock: ClockStatus::default(),
            machine_clock_changed: false,
        }
    }
}

/// The backup of pitlane's own store is failing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreBackupFailure {
    /// The first failure that this process saw. It identifies the period of failure.
    pub since: Time,
    pub why: String,
}

/// What the next observation must read in addition to the cheap readings.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReadPlan {
    /// Nodes to be read in detail: guests and tasks.
    pub nodes: BTreeSet<NodeName>,
    /// Those of `nodes` whose services are to be listed, which takes seconds.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub services: BTreeSet<NodeName>,
    /// Nodes that are under maintenance or being assessed. API calls are never sent through them.
    #[serde(rename = "avoid")]
    pub avoided_members: BTreeSet<NodeName>,
    /// Guests to be read in detail, on whichever node they are.
    pub guests: BTreeSet<GuestId>,
    /// Those of `guests` for which QEMU's run state is needed. A node's list shows a hung VM as running.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub run_states: BTreeSet<GuestId>,
    /// Those of `guests` whose earlier reading is never used again.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub watched_guests: BTreeSet<GuestId>,
    /// Listed guests that are left unread, although they are among `guests` or on one of `nodes`.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub skipped_guests: BTreeSet<GuestId>,
    /// Guests of which only the status is read, in one call.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub guest_statuses: BTreeMap<GuestId, StatusRead>,
    /// Faults whose sensor is to be read.
    pub faults: BTreeSet<FaultKey>,
    /// OSDs that are repaired in place. Ceph is asked whether each node's set may stop together.
    #[serde(default)]
    pub osds: BTreeMap<NodeName, BTreeSet<OsdId>>,
    /// Cases whose work order is to be read.
    pub work_orders: BTreeSet<CaseId>,
    /// Nodes whose parts are to be listed.
    pub inventory: BTreeSet<NodeName>,
    #[serde(default)]
    pub descriptions: DescriptionReads,
    /// The nodes that a round has finished, each with the time at which its next check is due.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub finished_nodes: BTreeMap<NodeName, Time>,
    /// Nodes whose locate LED and power matter.
    pub bmc: BTreeSet<NodeName>,
    /// Nodes whose backups, replication and processors are to be read.
    #[serde(default)]
    pub surveys: BTreeSet<NodeName>,
    /// The silences must be read at or after this time. It is the time of the last change to a silence that a case
    /// owes.
    #[serde(default)]
    pub silences: Option<Time>,
    /// Nodes whose software is to be read, and how old a reading may be.
    #[serde(default)]
    pub software: BTreeMap<NodeName, Period>,
    #[serde(default)]
    pub running_tasks: bool,
    /// Nodes whose jobs of `pitlane-restore` are to be read.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub restore_jobs: BTreeSet<NodeName>,
    /// Set while the whole cluster is stopped, or its stop is planned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub whole_cluster: Option<WholeClusterReads>,
}

impl ReadPlan {
    /// The urgent readings, then the longest overdue. A turn may not get to the last ones, which lead in the next.
    pub fn list_due_statuses(&self, now: Time) -> Vec<(GuestId, &StatusRead)> {
        let due = self.guest_statuses.iter().filter(|(_, read)| read.due <= now);
        let mut due: Vec<_> = due.map(|(id, read)| (*id, read)).collect();
        due.sort_by_key(|(_, read)| (!read.is_urgent, read.due));
        due
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StatusRead {
    pub node: NodeName,
    pub kind: GuestKind,
    /// An earlier observation leaves the guest out.
    pub due: Time,
    /// A case may be waiting for this reading, so it goes before those that are due for longer.
    #[serde(default)]
    pub is_urgent: bool,
}

/// What is read besides the activity of each node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WholeClusterReads {
    /// The configuration of the guests and storages, and the helper's status.
    pub for_plan: bool,
    /// The storages that each node cannot use.
    pub for_start: bool,
}

/// The nodes whose descriptions the health checks need.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DescriptionReads {
    pub leaving: BTreeSet<NodeName>,
    pub returning: BTreeSet<NodeName>,
    /// When each node passed its health checks. No earlier reading is reused.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub verified_at: BTreeMap<NodeName, Time>,
    /// A returning node is compared with other nodes.
    pub needs_peers: bool,
}
