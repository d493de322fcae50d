//! What Proxmox shows of nodes and guests.

mod detail;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

pub use detail::GuestDetail;
use serde::{Deserialize, Serialize};

use super::ha::{HaRules, HaView};
use super::votes::Votes;
use crate::ids::{GuestId, NodeName, Upid};
use crate::seen::Seen;
use crate::time::{Time, after};

/// Everything asked of Proxmox in one look.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PveView {
    /// The member that was asked, and what it says.
    pub first: Seen<Opinion>,
    /// Another member, asked the same in the same round. One member alone can be wrong: without quorum it answers old data.
    pub second: Seen<Opinion>,
    pub ha: Seen<HaView>,
    pub ha_rules: Seen<HaRules>,
    pub votes: Seen<Votes>,
    pub privileges: Seen<Privileges>,
    /// The nodes wished for, in full.
    pub nodes: BTreeMap<NodeName, Seen<NodeDetail>>,
    /// Guests on those nodes or owed a way home, in full.
    pub guests: BTreeMap<GuestId, Seen<GuestDetail>>,
}

impl Default for PveView {
    fn default() -> Self {
        Self {
            first: Seen::NotAsked,
            second: Seen::NotAsked,
            ha: Seen::NotAsked,
            ha_rules: Seen::NotAsked,
            votes: Seen::NotAsked,
            privileges: Seen::NotAsked,
            nodes: BTreeMap::new(),
            guests: BTreeMap::new(),
        }
    }
}

/// What one member says of the whole cluster, read in one round from one endpoint.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Opinion {
    pub member: NodeName,
    /// What the cluster is called; `None` for a node that stands alone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster: Option<String>,
    /// Without quorum a member answers 200 with old data; only this shows it.
    pub quorate: bool,
    pub nodes: BTreeMap<NodeName, NodeRow>,
    pub guests: BTreeMap<GuestId, Guest>,
}

impl Opinion {
    /// Guests that the cluster's configuration puts on `node`. The placement is current; `power` lags some seconds.
    pub fn guests_on<'a>(&'a self, node: &'a NodeName) -> impl Iterator<Item = (&'a GuestId, &'a Guest)> {
        self.guests.iter().filter(move |(_, guest)| &guest.node == node)
    }

    pub fn online(&self, node: &NodeName) -> bool {
        self.nodes.get(node).is_some_and(|row| row.online)
    }
}

/// A member, as the cluster's membership and its last status say.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeRow {
    /// Corosync's word.
    pub online: bool,
    /// Corosync address; absent for nodes that were offline when the asked member started.
    pub address: Option<String>,
    /// `None` where rights to see it are missing, or the node has been silent for long.
    pub capacity: Option<Capacity>,
    /// Storages as this node sees them, by name.
    #[serde(default)]
    pub storages: BTreeMap<String, Storage>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Storage {
    pub shared: bool,
    /// Bytes free; `None` where the row does not say.
    pub free: Option<u64>,
    /// Its node has not reported it for five minutes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub inactive: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Capacity {
    pub cores: u32,
    /// Bytes.
    pub memory: u64,
    /// Bytes in use at its last report, ZFS's cache included. Plans read [`super::MemoryUse`], which corrects its lag.
    pub memory_used: u64,
    /// Seconds since boot.
    pub uptime: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum GuestKind {
    Qemu,
    Lxc,
}

impl GuestKind {
    /// Proxmox's own command for it.
    pub fn program(self) -> &'static str {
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
    pub power: Power,
    pub template: bool,
    /// Configured maximum, bytes.
    pub memory: u64,
    /// Bytes in use, at most `memory`: what a live migration has to send at least.
    pub memory_used: u64,
    pub cpus: u32,
    /// The configuration's lock (`backup`, `migrate`, …).
    pub lock: Option<String>,
    /// Managed by Proxmox's HA, in whatever state.
    pub ha: bool,
    pub uptime: u64,
    /// Proxmox shows it only to a token with Pool.Audit.
    #[serde(skip)]
    pub pool: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Power {
    Running,
    Stopped,
    /// The list says neither. Counts as aboard.
    Unknown,
}

/// What our token may do, path → privileges. Missing rights make lists shorter in silence.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Privileges {
    pub granted: BTreeMap<String, BTreeSet<String>>,
}

/// A node in full.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeDetail {
    /// Asked of the node itself (through another member), not of the cluster's list: what really runs there.
    pub live: BTreeMap<GuestId, Power>,
    /// Running tasks, and ended ones of the last hours, newest first.
    pub tasks: Vec<Task>,
    /// Service → runs.
    pub services: BTreeMap<String, bool>,
    /// The node's clock minus ours, seconds.
    pub clock_ahead: i64,
    /// `9.2.11`.
    pub version: String,
    pub maintained: Maintained,
}

/// Whether the node is being taken down or up at this moment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Maintained {
    #[default]
    No,
    ShuttingDown,
}

/// A Proxmox task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Task {
    pub upid: Upid,
    /// Where it runs.
    pub node: NodeName,
    /// `qmigrate`, `vzmigrate`, `hamigrate`, `vzdump`, …
    pub kind: String,
    pub guest: Option<GuestId>,
    pub started: Time,
    /// `None` while it runs.
    pub ended: Option<TaskEnd>,
}

impl Task {
    pub fn runs(&self) -> bool {
        self.ended.is_none()
    }

    /// A task that really moves a guest. `hamigrate` only queues a command: its end means nothing.
    pub fn moves(&self, guest: GuestId) -> bool {
        self.guest == Some(guest) && matches!(self.kind.as_str(), "qmigrate" | "vzmigrate")
    }
}

/// Was it not before `since`, as far as the date of a task tells? Proxmox dates tasks in whole seconds of the node's clock, which
/// is known to a second: what fails at once may seem to have ended before it was asked for.
pub fn dated_since(task: Time, since: Time) -> bool {
    after(task, Duration::from_secs(2)) > since
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskEnd {
    pub at: Time,
    /// Proxmox's word: `OK`, `WARNINGS: 1`, or the error's last line.
    pub status: String,
}

impl TaskEnd {
    pub fn good(&self) -> bool {
        self.status == "OK" || self.status.starts_with("WARNINGS:")
    }
}

/// The text of a task's log. Its first and its last lines where it is too long to be read whole.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskLog {
    pub lines: Vec<String>,
    /// Lines are missing in the middle.
    pub cut: bool,
}

/// `status/current`: the guest's own node answers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LiveState {
    pub power: Power,
    /// QEMU's own word (`running`, `paused`, `postmigrate`, `inmigrate`); `None` for containers.
    pub qemu: Option<String>,
    pub lock: Option<String>,
    /// The machine revision that it was started with; `None` where its node does not say.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub machine: Option<String>,
}

impl Privileges {
    /// Granted on the path itself, or where Proxmox lists no entry for it, on the nearest path above that it lists.
    pub fn allows(&self, privilege: &str, path: &str) -> bool {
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
