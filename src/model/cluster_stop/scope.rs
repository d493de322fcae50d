//! The nodes and guests of a stop, and the order in which they go down.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName};
use crate::observed::GuestKind;
use crate::proof::{NodeAnswer, NodeEvidence};
use crate::time::{Period, Time};

/// How long a guest without the option `down` may take to shut down. It is what Proxmox allows at a node's shutdown.
pub const SHUTDOWN_TIME_DEFAULT: Period = Period::secs(180);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StopScope {
    /// The members that were online or answered, and all of them if there was no quorum. The start waits for these.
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
    /// The storages of which the node itself is the server.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub serves: BTreeSet<String>,
    /// When its API last answered after it was told to shut down.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub still_answered_at: Option<Time>,
    #[serde(default)]
    pub evidence: NodeEvidence,
    /// Since when it cannot be read, although others can.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub silent_since: Option<Time>,
    /// pitlane cannot shut all its guests down, so the node's own shutdown has to. Set only if the stop has a deadline.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_left_to_itself: bool,
    /// Corosync has separated it from nodes that were running, so it would report them as offline in any case.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_cut_off: bool,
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
    /// It is known to have nothing on Ceph.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_free_of_ceph: bool,
    /// It is known to have nothing on a storage that ends with a node or guest of the cluster.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_independent: bool,
    /// Its start order in Proxmox, which `rank` does not show for a server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub start_order: Option<u32>,
    /// The storages of which it is the server.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub serves: BTreeSet<String>,
    /// Set if `recovery.first` names it, so that pitlane may need it to reach the nodes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub needed_until: Option<NeededUntil>,
    /// Its rank's part of the time. Like the next two fields, it is set only if the stop has a deadline.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub share: Option<TimeShare>,
    /// Since when it is known to have been asked to shut down.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub asked_at: Option<Time>,
    /// When it is stopped by force.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub force_at: Option<Time>,
    /// HA was not disarmed in time, so it may have noted the guest as stopped, and would keep it so.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_stopped_through_ha: bool,
}

/// How long a guest that pitlane may need can be left running.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NeededUntil {
    /// Its storage ends before its node does.
    OtherGuestsAreOff,
    ItsNodeGoesOff,
}

/// The time in which the next rank waits for a guest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimeShare {
    pub from: Time,
    pub until: Time,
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
    /// `recovery.first` names it. This rank counts only on the way down.
    Needed,
    /// The guest's start order in Proxmox.
    Order(u32),
    Unordered,
}

impl StopNode {
    pub fn new(uptime_secs: u64, read_at: Time) -> Self {
        Self {
            uptime_secs,
            read_at,
            is_needed_by_others: false,
            serves: BTreeSet::new(),
            still_answered_at: None,
            evidence: NodeEvidence { last_answer: NodeAnswer::Unread, was_told: false, has_left: false },
            silent_since: None,
            is_left_to_itself: false,
            is_cut_off: false,
        }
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
            is_free_of_ceph: false,
            is_independent: false,
            start_order: None,
            serves: BTreeSet::new(),
            needed_until: None,
            share: None,
            asked_at: None,
            force_at: None,
            was_stopped_through_ha: false,
        }
    }

    /// The highest goes down first.
    pub fn stop_rank(&self) -> StartRank {
        if self.needed_until.is_some() { self.rank.min(StartRank::Needed) } else { self.rank }
    }

    /// The rank that its node gives it.
    pub fn proxmox_rank(&self) -> StartRank {
        self.start_order.map_or(StartRank::Unordered, StartRank::Order)
    }

    pub fn is_client_of(&self, server: &Self) -> bool {
        !self.storages.is_disjoint(&server.serves)
    }

    /// For a guest that has to be asked anew.
    pub fn forget_shutdown(&mut self) {
        self.share = None;
        self.asked_at = None;
        self.force_at = None;
    }
}

impl StopScope {
    pub fn owed_guests(&self) -> impl Iterator<Item = (GuestId, &StopGuest)> {
        self.guests.iter().filter(|(_, guest)| guest.debt == StartDebt::Owed).map(|(id, guest)| (*id, guest))
    }

    /// Whether the guest is left running, for its node to shut it down.
    pub fn is_kept_running(&self, id: GuestId, powers_off: bool) -> bool {
        let needed_until = self.guests.get(&id).and_then(|guest| guest.needed_until);
        self.own_guest == Some(id) || (powers_off && needed_until == Some(NeededUntil::ItsNodeGoesOff))
    }

    /// The guests that pitlane itself shuts down.
    pub fn guests_by_stop_rank(&self, powers_off: bool) -> BTreeMap<StartRank, Vec<GuestId>> {
        let mut ranks: BTreeMap<StartRank, Vec<GuestId>> = BTreeMap::new();
        for (id, guest) in self.owed_guests().filter(|(id, _)| !self.is_kept_running(*id, powers_off)) {
            ranks.entry(guest.stop_rank()).or_default().push(id);
        }
        ranks
    }

    /// The nodes after whose shutdown pitlane may be unable to tell any other.
    pub fn last_nodes(&self) -> BTreeSet<NodeName> {
        let needed = self.owed_guests().filter(|(_, guest)| guest.needed_until == Some(NeededUntil::ItsNodeGoesOff));
        needed.map(|(_, guest)| guest.node.clone()).chain(self.own_node.clone()).collect()
    }

    /// The groups of nodes that are switched off one after the other. The last one ends with [`Self::last_nodes`].
    pub fn node_groups(&self) -> Vec<Vec<NodeName>> {
        let last_nodes = self.last_nodes();
        let (very_last, others): (Vec<NodeName>, Vec<NodeName>) =
            self.nodes.keys().cloned().partition(|name| last_nodes.contains(name));
        let (with_guests, idle): (Vec<NodeName>, Vec<NodeName>) =
            others.into_iter().partition(|name| self.nodes[name].is_left_to_itself);
        let (mut last, unneeded): (Vec<NodeName>, Vec<NodeName>) =
            idle.into_iter().partition(|name| self.nodes[name].is_needed_by_others);
        last.extend(very_last);

        [with_guests, unneeded, last].into_iter().filter(|group| !group.is_empty()).collect()
    }
}

impl fmt::Display for StartRank {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Server => f.write_str("servers of a storage or of the quorum device"),
            Self::Needed => f.write_str("named in recovery.first"),
            Self::Order(order) => write!(f, "start order {order}"),
            Self::Unordered => f.write_str("no start order"),
        }
    }
}
