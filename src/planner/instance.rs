//! The planner's input: a cluster, and which guests have to move. Names are only for display; everything refers to
//! indices.
//!
//! The live cluster and the offline file are both converted to this form, so that one planner serves both. It describes
//! facts only, and no planner options.

use schemars::JsonSchema;
use serde::Deserialize;

/// Index into [`PlannerInstance::nodes`].
pub type NodeIndex = usize;
/// Index into [`PlannerInstance::guests`].
pub type GuestIndex = usize;
/// Index into [`PlannerInstance::storages`].
pub type StorageIndex = usize;
/// Index into [`PlannerInstance::devices`].
pub type DeviceIndex = usize;

/// Memory is counted in MiB, and network rates in Mbit/s.
pub(crate) const MBIT_PER_MIB: f64 = 8.388_608;
/// A guest that writes to its memory too fast is throttled during its migration. The migration then progresses at this
/// share of its network rate.
pub(crate) const THROTTLED_GAIN: f64 = 0.2;

#[derive(Clone, Debug, PartialEq)]
pub struct PlannerInstance {
    pub id: String,
    pub kind: PlanKind,
    pub params: PlannerParams,
    pub storages: Vec<PlannerStorage>,
    /// Names of mapped devices.
    pub devices: Vec<String>,
    pub nodes: Vec<PlannerNode>,
    pub guests: Vec<PlannerGuest>,
    pub rules: Vec<PlannerAffinityRule>,
}

/// Which way the guests go.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "Kind")]
pub enum PlanKind {
    /// Off the nodes whose role is [`Role::Leaving`].
    Drain,
    /// Back to their [`Guest::home`].
    Return,
}

#[derive(Clone, Debug, PartialEq)]
pub struct PlannerParams {
    /// vCPUs allowed per core.
    pub cpu_overcommit: f64,
    pub n_plus_one: PlannerNPlusOne,
    /// Migrations that one node may send at a time.
    pub slots_out: usize,
    /// Migrations that one node may receive at a time.
    pub slots_in: usize,
    /// The most migrations in the whole cluster at a time.
    pub max_parallel: Option<usize>,
    /// The highest rate of a single migration, in Mbit/s.
    pub stream: f64,
    /// Seconds of fixed overhead to set up a live migration.
    pub setup: f64,
    /// Seconds of fixed overhead to stop and start a container.
    pub restart: f64,
    /// Seconds of fixed overhead for a guest that must be off to move because of its device.
    pub cold: f64,
    /// Seconds of fixed overhead to move a stopped guest's configuration.
    pub offline: f64,
    /// How many times slower local disks are sent than memory, because they have to be read and written.
    pub disk_slower: f64,
}

/// Must the loss of any one more node be survivable afterwards?
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "NPlusOne")]
pub enum PlannerNPlusOne {
    Required,
    /// As far as no guest is left behind for it.
    Preferred,
    Off,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlannerStorage {
    pub name: String,
    /// Whether all nodes that have the storage reach the same data, so that nothing is copied.
    pub shared: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct PlannerNode {
    pub id: String,
    pub cores: f64,
    /// MiB available to guests, after the hypervisor's own share.
    pub memory: i64,
    /// The migration network's rate in each direction, in Mbit/s.
    pub nic: f64,
    pub role: PlannerNodeRole,
    /// The node's storages with their free MiB; `None` for shared ones, where free space does not matter.
    pub storages: Vec<(StorageIndex, Option<i64>)>,
    /// How many devices of each kind the node has, including those in use.
    pub devices: Vec<(DeviceIndex, i64)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlannerNodeRole {
    Open,
    /// The node accepts no guests, for example because it is in maintenance or offline.
    Closed,
    /// The node is to be emptied.
    Leaving,
}

#[derive(Clone, Debug, PartialEq)]
pub struct PlannerGuest {
    pub id: String,
    pub node: NodeIndex,
    pub running: bool,
    /// The number of vCPUs.
    pub cpus: u32,
    /// MiB that the guest takes on its node while it runs.
    pub memory: i64,
    /// MiB of memory that a live migration has to send.
    pub used: f64,
    /// The rate at which the guest rewrites its memory, in Mbit/s.
    pub dirty: f64,
    pub way: PlannerMoveMethod,
    /// Whether the guest may be shut down if it cannot move.
    pub may_stop: bool,
    /// Whether the guest must restart elsewhere if its node fails.
    pub ha: bool,
    /// Each disk's storage and size in MiB.
    pub disks: Vec<(StorageIndex, i64)>,
    pub devices: Vec<(DeviceIndex, i64)>,
    /// The only nodes that the guest may move to, in ascending order; `None` allows all.
    pub allowed: Option<Vec<NodeIndex>>,
    /// The nodes on which HA may restart the guest after its node fails, in ascending order; `None` allows all. HA
    /// obeys a non-strict affinity rule only while one of the rule's nodes is online.
    pub restarts: Option<Vec<NodeIndex>>,
    /// The guest's preferred nodes, in ascending order; empty if it has no preference.
    pub prefer: Vec<NodeIndex>,
    pub home: Option<NodeIndex>,
}

/// How a guest moves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "Way")]
pub enum PlannerMoveMethod {
    Live,
    Restart,
    Cold,
    Offline,
    /// Not at all.
    No,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlannerAffinityRule {
    pub id: String,
    pub kind: PlannerAffinityKind,
    pub guests: Vec<GuestIndex>,
    /// If `false`, the rule is only a preference.
    pub strict: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[schemars(rename = "RuleKind")]
pub enum PlannerAffinityKind {
    #[serde(rename = "affinity")]
    Together,
    #[serde(rename = "anti-affinity")]
    Apart,
}

/// What a move costs, regardless of its target.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct MoveCost {
    /// Seconds of overhead that need no network.
    pub fixed: f64,
    /// Mbit of disk data, which is sent once.
    pub disk: f64,
    /// Mbit of memory, which the guest rewrites while it is sent.
    pub memory: f64,
    /// The rate at which the guest rewrites its memory, in Mbit/s.
    pub dirty: f64,
}

impl PlannerInstance {
    pub(crate) fn move_cost(&self, guest: &PlannerGuest) -> MoveCost {
        let local: i64 = guest.disks.iter().filter(|(at, _)| !self.storages[*at].shared).map(|(_, mib)| mib).sum();
        let p = &self.params;
        let disk = local as f64 * MBIT_PER_MIB * p.disk_slower;
        let still = |fixed| MoveCost { fixed, disk, memory: 0.0, dirty: 0.0 };
        match guest.way {
            _ if !guest.running => still(p.offline),
            PlannerMoveMethod::Restart => still(p.restart),
            PlannerMoveMethod::Cold => still(p.cold),
            _ => MoveCost { fixed: p.setup, disk, memory: guest.used * MBIT_PER_MIB, dirty: guest.dirty },
        }
    }

    /// The limit for the total vCPUs of a node's guests, in thousandths of a vCPU.
    pub(crate) fn millicpu_limit(&self, node: NodeIndex) -> i64 {
        (self.nodes[node].cores * self.params.cpu_overcommit * 1000.0 + 1e-6) as i64
    }

    /// The guests that have to move, in index order.
    pub fn guests_to_move(&self) -> impl Iterator<Item = GuestIndex> + '_ {
        (0..self.guests.len()).filter(|at| self.must_move(*at))
    }

    pub fn must_move(&self, guest_index: GuestIndex) -> bool {
        let guest = &self.guests[guest_index];
        match self.kind {
            PlanKind::Drain => self.nodes[guest.node].role == PlannerNodeRole::Leaving,
            PlanKind::Return => guest.home.is_some_and(|home| home != guest.node),
        }
    }

    /// The nodes that count when checking that the loss of one more node is survivable (N+1), and when balancing the
    /// load.
    pub fn remaining_nodes(&self) -> impl Iterator<Item = NodeIndex> + '_ {
        let all = self.kind == PlanKind::Return;
        (0..self.nodes.len()).filter(move |at| all || self.nodes[*at].role == PlannerNodeRole::Open)
    }
}

impl MoveCost {
    /// Returns how many Mbit the move sends at a constant `rate` in Mbit/s. This includes memory that is sent again
    /// because the guest rewrote it.
    pub(crate) fn mbit_sent_at_rate(&self, mbit_per_sec: f64) -> f64 {
        if self.memory == 0.0 {
            return self.disk;
        }
        self.disk + self.memory * mbit_per_sec / transfer_rate_minus_dirtying(mbit_per_sec, self.dirty)
    }

    /// The move's duration in seconds at a constant `rate` in Mbit/s.
    pub(crate) fn duration_secs_at_rate(&self, mbit_per_sec: f64) -> f64 {
        self.fixed + self.mbit_sent_at_rate(mbit_per_sec) / mbit_per_sec
    }

    pub(crate) fn needs_network(&self) -> bool {
        self.disk > 0.0 || self.memory > 0.0
    }
}

/// The rate at which the memory left to send shrinks, in Mbit/s.
pub(crate) fn transfer_rate_minus_dirtying(rate: f64, dirty_rate: f64) -> f64 {
    (rate - dirty_rate).max(THROTTLED_GAIN * rate)
}

/// Whether a guest that rewrites its memory at `dirty_rate` is slowed down while it is sent at `rate`.
pub(crate) fn is_throttled(rate: f64, dirty_rate: f64) -> bool {
    dirty_rate > rate * (1.0 - THROTTLED_GAIN) + 1e-6
}
