//! What pitlane reads from Proxmox, Ceph, Alertmanager, BMCs, the helper and the ticket system.
//! [`Observed`](crate::observation::Observed) holds all readings of one turn.

pub mod alarms;
pub mod backup_source;
pub mod capabilities;
pub mod ceph;
pub mod cluster_tasks;
pub mod description;
pub mod directory;
pub mod drbd;
pub mod drive_setting;
pub mod finished_nodes;
pub mod guest_settings;
pub mod ha;
pub mod ha_rules;
pub mod identity;
pub mod inventory;
pub mod job_schedule;
pub mod kept_back;
pub mod layout;
pub mod maintenance_api;
pub mod memory_use;
pub mod network;
pub mod pve;
pub mod requirements;
pub mod setup;
pub mod software;
pub mod survey;
pub mod token_expiry;
pub mod vlans;
pub mod votes;
pub mod whole_cluster;

pub use alarms::{AlarmsView, MissedPolls};
pub use backup_source::{BackupDatastore, BackupListOrigin, BackupListing, BackupSource};
pub use capabilities::{HA_SERVICES, HA_WORKER_SERVICE, MigrationNetwork, NetworkAndServices, NodeCapabilities};
pub use ceph::{
    CephHealthCheck, CephPool, CephView, FilesystemSettings, MetadataServer, OkToStop, Osd, OsdDevice, PoolKind,
    is_host_level_or_above,
};
pub use cluster_tasks::{ClusterTasks, parse_migration_target};
pub use directory::{FileSystemUsage, StorageDirectory};
pub use drive_setting::{DRIVE_KEY_PREFIXES, DriveSetting};
pub use guest_settings::{ClassifiedSettings, SettingNeed, SettingNeedKind};
pub use ha::{HaDisarmament, HaNode, HaNodeState, HaService, HaView, LrmMode};
pub use ha_rules::{
    AffinityKind, DatacenterOptions, EnforcedGuestIds, HaResource, HaRuleDoubt, HaRules, HaScheduler, NodeAffinity,
    ResourceAffinity,
};
pub use identity::GuestIdentity;
pub use inventory::{
    BmcView, HardwarePart, LocateTarget, NodeInventories, PartInventory, PartKey, PartKind, PartSource,
};
pub use job_schedule::{JobCalendarEvent, ReplicationRuns, ScheduledBackupJob};
pub use layout::{
    AddressSet, CephStorage, ClusterLayout, DRBD_STORAGE_TYPE, GuestStorages, STORAGE_TYPES_WITHOUT_OWN_COPIES,
    StorageReadings,
};
pub use memory_use::MemoryUse;
pub use network::{DEFAULT_MTU, InterfaceKind, NetworkInterface, NodeNetwork, StagedSetting, VnetDetail, ZoneExits};
pub use pve::{
    ClusterSnapshot, Guest, GuestDetail, GuestKind, GuestLiveState, GuestVitals, NodeCapacity, NodeDetail, NodeStatus,
    PowerState, PveTask, PveView, ShutdownState, StorageStatus, TaskEnd, TaskLog, TokenPrivileges,
    is_task_time_at_or_after,
};
pub use requirements::{FileRole, GuestRequirements, NetworkCard, ResourceMapping};
use serde::{Deserialize, Serialize};
pub use setup::{BackupJob, GuestDisk, GuestSetup, JobGuests, SharedPath, storage_name_of_volume};
pub use survey::{GuestBackup, NodeSurvey, ReplicationJob, StorageDefinition};
pub use vlans::VlanSet;
pub use votes::{CorosyncVotes, QdeviceClient};
pub use whole_cluster::{GuestActivity, NodeActivity, WholeClusterReadings};

use super::ids::{NodeName, TicketRef};

/// The state of the root helper, as reported by one quorate member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HelperView {
    pub member: NodeName,
    pub version: String,
    pub quorate: bool,
    /// How many nodes the helper allows in maintenance, and how many hosts with noout, at a time. 0 counts as 1.
    #[serde(default)]
    pub nodes_max: u32,
    /// Corosync's expected votes, including those of a quorum device; `None` if not reported.
    #[serde(default)]
    pub votes_expected: Option<u32>,
    /// Root has allowed a stop of the whole cluster: the helper may disarm HA, and set noout on every host.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_disarm_ha: bool,
}

/// The version of the root helper on a member, and the version that this pitlane ships.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HelperVersion {
    pub installed: u64,
    pub brought: u64,
}

impl HelperVersion {
    /// Whether the installed helper may lack verbs that this pitlane uses. This is for reports: no call depends on it.
    pub fn is_outdated(self) -> bool {
        self.installed < self.brought
    }
}

/// A sensor's current state, independent of any alert.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SensorReading {
    pub good: bool,
    /// A summary for people: `3 of 3 samples good`.
    pub text: String,
}

/// A work order as its ticket system shows it. "Done" is a technician's claim, not a proof.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkOrderView {
    pub ticket: TicketRef,
    pub status: WorkOrderStatus,
    /// The assignee, as the ticket system names them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
    /// The URL of the ticket's web page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
}

impl WorkOrderView {
    /// A work order without an owner or a URL.
    pub fn from_status(ticket: TicketRef, status: WorkOrderStatus) -> Self {
        Self { ticket, status, owner: None, url: None }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WorkOrderStatus {
    Open,
    /// Somebody has taken the work order. This is only displayed; no decision depends on it.
    InProgress,
    Done,
    /// Rejected or cancelled in the ticket system. Somebody may still be working on the machine.
    Cancelled,
}
