//! The nodes and guests of a stop, and the order in which they go down.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName};
use crate::observed::GuestKind;
use crate::time::{Period, Time};

/// How long a guest without the option `down` may take to shut down. It is what Proxmox allows at a node's shutdown.
pub const SHUTDOWN_TIME_DEFAULT: Period = Period::secs(180);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StopScope {
    /// The members that were online. The start waits for these.
    pub nodes: BTreeMap<NodeName, StopNode>,
    /// All their guests, also the stopped ones, except templates and `own_guest`.
    pub guests: BTreeMap<GuestId, StopGuest>,
    /// The guest in which pitlane runs. It goes down with its node.
    pub own_guest: Option<GuestId>,
    /// The node on which pitlane runs, directly or in a guest.
    pub own_node: Option<NodeName>,
    /// HA manages guests, and pitlane is able to disarm it.
    pub disarms_ha: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StopNode {
    /// The uptime at `read_at`. Proxmox has no ID of a boot, so this is what tells a later boot from this one.
    pub uptime_secs: u64,
    pub read_at: Time,
    /// It runs a Ceph monitor or serves a storage, without which other nodes cannot unmount their file systems.
    pub is_needed_by_others: bool,
    /// When its API last answered after it was told to shut down.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub still_answered_at: Option<Time>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StopGuest {
    pub kind: GuestKind,
    /// Where it was last seen.
    pub node: NodeName,
    pub is_ha_resource: bool,
    pub debt: StartDebt,
    pub rank: StartRank,
    /// How long it has to run before guests of a later rank are started.
    pub start_delay: Period,
    pub shutdown_time: Period,
    /// The storages without which it does not start.
    pub storages: BTreeSet<String>,
    /// When it is stopped by force. Set only if the stop has a deadline.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub force_at: Option<Time>,
    /// HA was not disarmed in time, so it may have noted the guest as stopped, and would keep it so.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_stopped_through_ha: bool,
}

/// Whether pitlane has to start a guest.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StartDebt {
    /// It was off.
    None,
    Owed,
    /// It was seen running again. If its node boots after that and before the start has ended, it is owed anew.
    Paid {
        at: Time,
    },
    GivenUp {
        why: String,
    },
}

/// Guests start in this order across the cluster, and stop in the reverse one. Those of one rank go side by side.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StartRank {
    /// It serves a storage or the quorum device.
    Server,
    /// The guest's start order in Proxmox.
    Order(u32),
    Unordered,
}

impl StopNode {
    pub fn new(uptime_secs: u64, read_at: Time) -> Self {
        Self { uptime_secs, read_at, is_needed_by_others: false, still_answered_at: None }
    }
}

impl StopGuest {
    /// A guest whose configuration is unknown, and that is not owed.
    pub fn with_defaults(kind: GuestKind, node: NodeName) -> Self {
        Self {
            kind,
            node,
            is_ha_resource: false,
            debt: StartDebt::None,
            rank: StartRank::Unordered,
            start_delay: Period::secs(0),
            shutdown_time: SHUTDOWN_TIME_DEFAULT,
            storages: BTreeSet::new(),
            force_at: None,
            was_stopped_through_ha: false,
        }
    }
}

impl StopScope {
    pub fn owed_guests(&self) -> impl Iterator<Item = (GuestId, &StopGuest)> {
        self.guests.iter().filter(|(_, guest)| guest.debt == StartDebt::Owed).map(|(id, guest)| (*id, guest))
    }

    pub fn owed_guests_by_rank(&self) -> BTreeMap<StartRank, Vec<GuestId>> {
        let mut ranks: BTreeMap<StartRank, Vec<GuestId>> = BTreeMap::new();
        for (id, guest) in self.owed_guests() {
            ranks.entry(guest.rank).or_default().push(id);
        }
        ranks
    }

    /// The groups of nodes that are switched off one after the other. pitlane's own node is the last of the last group.
    pub fn node_groups(&self) -> Vec<Vec<NodeName>> {
        let others = self.nodes.keys().filter(|name| Some(*name) != self.own_node.as_ref()).cloned();
        let (mut last, first): (Vec<NodeName>, Vec<NodeName>) =
            others.partition(|name| self.nodes[name].is_needed_by_others);
        last.extend(self.own_node.clone());

        [first, last].into_iter().filter(|group| !group.is_empty()).collect()
    }
}

impl fmt::Display for StartRank {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Server => f.write_str("servers of a storage or of the quorum device"),
            Self::Order(order) => write!(f, "start order {order}"),
            Self::Unordered => f.write_str("no start order"),
        }
    }
}
