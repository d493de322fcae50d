//! The observed state of Proxmox's nodes and guests.

mod detail;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

pub use detail::GuestDetail;
use serde::{Deserialize, Serialize};

use super::cluster_tasks::ClusterTasks;
use super::ha::HaView;
use super::ha_rules::HaRules;
use super::maintenance_api::MaintenanceApiView;
use super::token_expiry::TokenExpiryReading;
use super::votes::CorosyncVotes;
use crate::ids::{GuestId, NodeName, Upid};
use crate::seen::Seen;
use crate::text::words::format_guest_ids;
use crate::time::{Time, time_after};

/// Everything read from Proxmox in one observation.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PveView {
    /// The cluster as reported by the first member that was queried.
    pub first: Seen<ClusterSnapshot>,
    /// The cluster as reported by a second member in the same poll. A single member can be wrong: without quorum it
    /// returns stale data.
    pub second: Seen<ClusterSnapshot>,
    /// Read only together with the details of a node.
    #[serde(default)]
    pub tasks: Seen<ClusterTasks>,
    pub ha: Seen<HaView>,
    pub ha_rules: Seen<HaRules>,
    pub votes: Seen<CorosyncVotes>,
    pub privileges: Seen<TokenPrivileges>,
    /// Details of the nodes in the read plan.
    pub nodes: BTreeMap<NodeName, Seen<NodeDetail>>,
    /// Details of the guests that are on a node in the read plan or still have to be returned.
    pub guests: BTreeMap<GuestId, Seen<GuestDetail>>,
    #[serde(default)]
    pub maintenance: MaintenanceApiView,
    /// Read by the turns of the service only.
    #[serde(default)]
    pub token: TokenExpiryReading,
}

impl Default for PveView {
    fn default() -> Self {
        Self {
            first: Seen::NotAsked,
            second: Seen::NotAsked,
            tasks: Seen::NotAsked,
            ha: Seen::NotAsked,
            ha_rules: Seen::NotAsked,
            votes: Seen::NotAsked,
            privileges: Seen::NotAsked,
            nodes: BTreeMap::new(),
            guests: BTreeMap::new(),
            maintenance: MaintenanceApiView::default(),
            token: TokenExpiryReading::default(),
        }
    }
}

/// The whole cluster as one member reports it, read from one endpoint in one poll.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClusterSnapshot {
    pub member: NodeName,
    /// The cluster's name; `None` for a standalone node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster: Option<String>,
    /// A member without quorum still answers HTTP 200, but with stale data. Only this field reveals that.
    pub quorate: bool,
    pub nodes: BTreeMap<NodeName, NodeStatus>,
    pub guests: BTreeMap<GuestId, Guest>,
}

impl ClusterSnapshot {
    /// The guests that the cluster's configuration places on `node`. The placement is current, but `power` lags by some
    /// seconds.
    pub fn guests_on<'a>(&'a self, node: &'a NodeName) -> impl Iterator<Item = (&'a GuestId, &'a Guest)> {
        self.guests.iter().filter(move |(_, guest)| &guest.node == node)
    }

    /// Says which of the guests that a person has named are not on `node`, and which guests are. `None` if all are.
    pub fn describe_guests_not_on(&self, named: &BTreeSet<GuestId>, node: &NodeName) -> Option<String> {
        let present: Vec<GuestId> = self.guests_on(node).map(|(id, _)| *id).collect();
        let absent: Vec<GuestId> = named.iter().filter(|id| !present.contains(id)).copied().collect();
        if absent.is_empty() {
            return None;
        }

        let present = if present.is_empty() { "no guests".to_owned() } else { format_guest_ids(&present) };
        Some(format!("{} cannot be shut down on {node}, which has {present}", format_guest_ids(&absent)))
    }

    pub fn is_online(&self, node: &NodeName) -> bool {
        self.nodes.get(node).is_some_and(|row| row.online)
    }
}

/// A member, according to the cluster's membership and its last status report.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeStatus {
    /// Corosync reports the node as online.
    pub online: bool,
    /// The corosync address; `None` if the node was offline when the queried member started.
    pub address: Option<String>,
    /// The node's processors and memory. `None` if the token lacks the privilege, or the node has not reported for a
    /// long time.
    pub capacity: Option<NodeCapacity>,
    /// The processor's architecture, such as `x86_64` or `aarch64`. It may be unknown while the node does not report.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub architecture: Option<String>,
    /// Storages as this node sees them, by name.
    #[serde(default)]
    pub storages: BTreeMap<String, StorageStatus>,
}

impl NodeStatus {
    /// `None` if the node's statistics are missing, for which Proxmox may also report zero.
    pub fn uptime_secs(&self) -> Option<u64> {
        self.capacity.map(|capacity| capacity.uptime).filter(|secs| *secs > 0)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StorageStatus {
    pub shared: bool,
    /// Free bytes, if reported.
    pub free: Option<u64>,
    /// The node has not reported this storage for five minutes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub inactive: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeCapacity {
    pub cores: u32,
    /// Total memory in bytes.
    pub memory: u64,
    /// Bytes in use at the node's last report, including ZFS's cache. Plans use [`super::MemoryUse`], which corrects
    /// for the lag.
    pub memory_used: u64,
    /// The processor load at the node's last report, in hundredths of a thread.
    #[serde(default)]
    pub cpu_used: u32,
    /// Seconds since boot.
    pub uptime: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum GuestKind {
    Qemu,
    Lxc,
}

impl GuestKind {
    /// The Proxmox command that manages this kind of guest.
    pub fn cli_command(self) -> &'static str {
        match self {
            Self::Qemu => "qm",
            Self::Lxc => "pct",
        }
    }
}

/// A guest's row in the cluster's list.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Guest {
    pub name: String,
    pub kind: GuestKind,
    pub node: NodeName,
    pub power: PowerState,
    pub template: bool,
    /// The configured maximum memory in bytes.
    pub memory: u64,
    /// Bytes in use, at most `memory`. A live migration has to send at least this much.
    pub memory_used: u64,
    pub cpus: u32,
    /// The processor load, in hundredths of a thread.
    #[serde(default)]
    pub cpu_used: u32,
    /// The configuration's lock (`backup`, `migrate`, …).
    pub lock: Option<String>,
    /// The guest is an HA resource, in any state.
    pub ha: bool,
    pub uptime: u64,
    /// The guest's resource pool, which Proxmox reveals only to a token with Pool.Audit.
    #[serde(skip)]
    pub pool: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PowerState {
    Running,
    Stopped,
    /// The list reports neither state. The guest is treated as still running on its node.
    Unknown,
}

/// The privileges of pitlane's token, by path. Proxmox silently omits list entries for which a privilege is missing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TokenPrivileges {
    pub granted: BTreeMap<String, BTreeSet<String>>,
}

/// The result of a detailed read of one node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeDetail {
    /// The guests' power states, queried from the node itself (through another member) rather than from the cluster's
    /// list.
    pub live: BTreeMap<GuestId, PowerState>,
    /// Running tasks and those that ended in the last hours, newest first.
    pub tasks: Vec<PveTask>,
    /// Whether each service is running, by name. `None` if the list was not asked for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub services: Option<BTreeMap<String, bool>>,
    /// Seconds by which the node's clock is ahead of pitlane's.
    pub clock_ahead: i64,
    /// The Proxmox version, such as `9.2.11`.
    pub version: String,
    pub maintained: ShutdownState,
}

/// Whether the node is currently shutting down.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ShutdownState {
    #[default]
    No,
    ShuttingDown,
}

/// A Proxmox task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PveTask {
    pub upid: Upid,
    /// The node on which the task runs.
    pub node: NodeName,
    /// The task's type: `qmigrate`, `vzmigrate`, `hamigrate`, `vzdump`, …
    pub kind: String,
    pub guest: Option<GuestId>,
    pub started: Time,
    /// When and how the task ended; `None` while it is running.
    pub ended: Option<TaskEnd>,
}

impl PveTask {
    pub fn is_running(&self) -> bool {
        self.ended.is_none()
    }

    pub fn has_succeeded(&self) -> bool {
        self.ended.as_ref().is_some_and(TaskEnd::is_success)
    }

    pub fn was_running_at(&self, time: Time) -> bool {
        self.started <= time && self.ended.as_ref().is_none_or(|end| end.at >= time)
    }

    pub fn starts_guest(&self) -> bool {
        matches!(self.kind.as_str(), "qmstart" | "vzstart")
    }

    /// Whether it asks the guest to switch itself off.
    pub fn shuts_guest_down(&self) -> bool {
        matches!(self.kind.as_str(), "qmshutdown" | "vzshutdown")
    }

    /// Whether it is a shutdown or a forced stop.
    pub fn stops_guest(&self) -> bool {
        self.shuts_guest_down() || matches!(self.kind.as_str(), "qmstop" | "vzstop")
    }

    pub fn reboots_guest(&self) -> bool {
        matches!(self.kind.as_str(), "qmreboot" | "vzreboot")
    }

    /// A rollback or a restore. The guest is off before either can fail halfway.
    pub fn replaces_guest_disks(&self) -> bool {
        matches!(self.kind.as_str(), "qmrollback" | "vzrollback" | "qmrestore" | "vzrestore")
    }

    /// `qmsuspend` hibernates a VM; the task that only pauses it is `qmpause`.
    pub fn leaves_guest_off(&self) -> bool {
        self.stops_guest() || self.replaces_guest_disks() || matches!(self.kind.as_str(), "qmsuspend" | "vzsuspend")
    }

    pub fn is_running_backup(&self) -> bool {
        self.is_running() && self.kind == "vzdump"
    }

    /// A console stays open for hours, and changes nothing.
    pub fn is_console(&self) -> bool {
        matches!(self.kind.as_str(), "vncproxy" | "termproxy" | "spiceproxy")
    }

    /// The type, and the guest if there is one: `qmrestore of 101`.
    pub fn describe(&self) -> String {
        self.guest.map_or_else(|| self.kind.clone(), |guest| format!("{} of {guest}", self.kind))
    }

    /// Whether this task migrates `guest`. `hamigrate` does not count: it only queues a command, so its end means
    /// nothing.
    pub fn is_migration_of(&self, guest: GuestId) -> bool {
        self.guest == Some(guest) && self.is_migration()
    }

    pub fn is_migration(&self) -> bool {
        matches!(self.kind.as_str(), "qmigrate" | "vzmigrate")
    }
}

/// Whether a task's timestamp is at or after `since`, with a tolerance of two seconds. Proxmox dates tasks in whole
/// seconds of the node's clock, and pitlane knows that clock's offset only to a second. Without the tolerance, a task
/// that fails at once could seem to end before it was requested.
pub fn is_task_time_at_or_after(task_time: Time, since: Time) -> bool {
    time_after(task_time, Duration::from_secs(2)) > since
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskEnd {
    pub at: Time,
    /// The exit status: `OK`, `WARNINGS: 1`, or the last line of the error.
    pub status: String,
}

impl TaskEnd {
    pub fn is_success(&self) -> bool {
        self.status == "OK" || self.status.starts_with("WARNINGS:")
    }
}

/// A task's log. Of a very long log, only the first and last lines are kept.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskLog {
    pub lines: Vec<String>,
    /// Lines are missing in the middle.
    pub cut: bool,
}

/// A guest's `status/current`, as answered by its own node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestLiveState {
    pub power: PowerState,
    /// QEMU's run state (`running`, `paused`, `postmigrate`, `inmigrate`); `None` for containers.
    pub qemu: Option<String>,
    pub lock: Option<String>,
    /// The QEMU machine version with which the guest was started, if its node reports it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub machine: Option<String>,
    /// `None` for a VM's row in its node's list, which does not ask QEMU.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vitals: Option<GuestVitals>,
}

impl GuestLiveState {
    /// QEMU's run state, if it has stopped the guest because of an error.
    pub fn error_state(&self) -> Option<&str> {
        self.qemu
            .as_deref()
            .filter(|state| matches!(*state, "internal-error" | "io-error" | "guest-panicked" | "watchdog"))
    }
}

/// The figures of a guest's status that change while it is alive. All start afresh on a migration's target.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestVitals {
    pub uptime_secs: u64,
    /// The host's clock at the last report of the VM's balloon driver, which comes every two seconds. It is missing
    /// without that driver, and when QEMU answers late.
    pub heartbeat: Option<u64>,
    /// QEMU has answered about the balloon, so a missing heartbeat is the guest's doing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_balloon_read: bool,
    pub received_bytes: Option<u64>,
    pub sent_bytes: Option<u64>,
    pub written_bytes: Option<u64>,
}

impl GuestVitals {
    /// Whether the guest has done anything since `earlier`, which was read on the same node.
    pub fn shows_life_since(&self, earlier: &Self) -> bool {
        let has_grown = |before: Option<u64>, now: Option<u64>| before.is_some() && now > before;
        self.has_beaten_since(earlier)
            || has_grown(earlier.sent_bytes, self.sent_bytes)
            || has_grown(earlier.written_bytes, self.written_bytes)
    }

    pub fn has_beaten_since(&self, earlier: &Self) -> bool {
        earlier.heartbeat.zip(self.heartbeat).is_some_and(|(before, now)| before != now)
    }
}

impl TokenPrivileges {
    /// Whether `privilege` is granted on `path` or, if Proxmox lists no entry for it, on the nearest listed parent.
    pub fn has_privilege(&self, privilege: &str, path: &str) -> bool {
        let mut at = path;
        loop {
            if let Some(granted) = self.granted.get(at) {
                return granted.contains(privilege);
            }
            if at == "/" {
                return false;
            }
            at = match at.rfind('/') {
                Some(0) | None => "/",
                Some(slash) => &at[..slash],
            };
        }
    }
}
