//! What is read only while the whole cluster is stopped or started. Each node answers for itself, because the cluster's
//! list lags, and is not updated without quorum.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{AddressSet, ClusterLayout, GuestKind, GuestSetup, PowerState, PveTask};
use crate::ids::{GuestId, NodeName};
use crate::seen::Seen;
use crate::time::{Time, age_at};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct WholeClusterReadings {
    pub nodes: BTreeMap<NodeName, Seen<NodeActivity>>,
    /// The storages that each node cannot use. Read for a start.
    pub inactive_storages: BTreeMap<NodeName, Seen<BTreeSet<String>>>,
    /// QEMU's own state of each VM, such as `paused`. Read for a plan.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub qemu_states: BTreeMap<NodeName, Seen<BTreeMap<GuestId, String>>>,
    /// Read for a plan, like the next two fields. They may name customers, so they are left out of bug reports.
    #[serde(skip)]
    pub setups: BTreeMap<GuestId, Seen<GuestSetup>>,
    pub layout: Seen<ClusterLayout>,
    pub node_addresses: BTreeMap<NodeName, AddressSet>,
}

impl WholeClusterReadings {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// What runs on one node, in its own words.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeActivity {
    /// The node answered at its own address, and not through another member.
    pub has_answered_directly: bool,
    pub uptime_secs: u64,
    /// Its "Start on boot delay". It is read only while the uptime is below [`Self::BOOT_DELAY_READ_FOR_SECS`].
    #[serde(default)]
    pub boot_delay_secs: u64,
    /// The Proxmox version, such as `9.2.11`.
    pub version: String,
    /// All guests except templates.
    pub guests: BTreeMap<GuestId, GuestActivity>,
    /// The running and the latest tasks, newest first. Their times are those of the node's clock.
    pub tasks: Vec<PveTask>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestActivity {
    pub kind: GuestKind,
    pub power: PowerState,
    pub lock: Option<String>,
    pub uptime_secs: u64,
}

impl GuestActivity {
    pub fn has_backup_lock(&self) -> bool {
        self.lock.as_deref() == Some("backup")
    }
}

impl NodeActivity {
    /// Proxmox allows a delay of five minutes, which begins when the node's services have started.
    pub const BOOT_DELAY_READ_FOR_SECS: u64 = 600;

    /// A guest whose state is unknown counts as running.
    pub fn running_guests(&self) -> impl Iterator<Item = (GuestId, &GuestActivity)> {
        self.guests.iter().filter(|(_, guest)| guest.power != PowerState::Stopped).map(|(id, guest)| (*id, guest))
    }

    /// The delay counts from a moment that no call tells, and ends with the task `startall`.
    pub fn is_in_boot_delay(&self, now: Time) -> bool {
        let is_of_this_boot = |task: &PveTask| age_at(now, task.started).as_secs() <= self.uptime_secs;
        self.boot_delay_secs > 0 && !self.tasks.iter().any(|task| task.kind == "startall" && is_of_this_boot(task))
    }

    pub fn is_running_backup(&self) -> bool {
        self.tasks.iter().any(PveTask::is_running_backup)
    }

    pub fn latest_shutdown_of(&self, guest: GuestId) -> Option<&PveTask> {
        self.latest_task(guest, &["qmshutdown", "vzshutdown"])
    }

    pub fn latest_start_of(&self, guest: GuestId) -> Option<&PveTask> {
        self.latest_task(guest, &["qmstart", "vzstart"])
    }

    fn latest_task(&self, guest: GuestId, kinds: &[&str]) -> Option<&PveTask> {
        self.tasks.iter().find(|task| task.guest == Some(guest) && kinds.contains(&task.kind.as_str()))
    }
}
