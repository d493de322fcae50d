//! A plan lists everything that pitlane would do to one node. Nothing is executed that is not in the plan.

mod changes;
mod effect;
mod pause;
mod timing_changes;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

pub use changes::PlanChange;
pub use effect::{AffectedGuest, GuestFate, NodeMemoryChange, PlanEffect};
pub use pause::RestartPause;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
pub use timing_changes::TimingChanges;

use super::ids::{GuestId, HostName, NodeName, OsdId, Person, PlanHash};
use super::observed::GuestKind;
use super::rates::DrainForecast;
use super::time::Time;
use super::wait::Wait;

/// The drain of one node, or a repair in place.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Plan {
    pub node: NodeName,
    /// HA maintenance mode will be requested.
    pub maintenance: bool,
    /// noout will be held on this host.
    pub noout: Option<HostName>,
    /// The migrations that pitlane performs, in order.
    pub moves: Vec<PlannedMigration>,
    /// The guests that HA migrates, each with the nodes that HA may choose.
    pub ha: BTreeMap<GuestId, BTreeSet<NodeName>>,
    /// When HA is expected to migrate each guest. This is not part of the approval.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub ha_expected: BTreeMap<GuestId, MoveTiming>,
    /// The containers of `ha` whose move pitlane requests before HA maintenance, each with one of HA's nodes for it. An
    /// approval of `ha` covers that.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub ha_requests: BTreeMap<GuestId, NodeName>,
    /// Guests that cannot migrate, with the reason. They are shut down during the work and started afterwards.
    pub stops: BTreeMap<GuestId, String>,
    /// Those of `stops` that Proxmox would start when the node boots. This is not part of the approval.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub starts_at_boot: BTreeSet<GuestId>,
    /// Stopped guests that are bound to the node and remain on it, with the reason.
    pub stays: BTreeMap<GuestId, String>,
    /// The OSDs to repair while the node stays in service. If there are any, no guest moves and only noout is set.
    #[serde(default)]
    pub in_place: BTreeSet<OsdId>,
    /// The disks of those OSDs, with bay and serial number. This is not part of the approval.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub disks: BTreeSet<String>,
    /// Another part that is replaced while the node stays in service. Then nothing in the cluster is changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub part_in_place: Option<String>,
    /// The guest that migrates first, before any other starts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub canary: Option<GuestId>,
    /// The verdict's planned downtime and warnings, which an approval acknowledges.
    pub warnings: Vec<Wait>,
    /// The verdict's limits of the cluster's design. An approval covers them like warnings, but only `doctor` lists them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub design_limits: Vec<Wait>,
    /// The expected duration, which is not part of the approval. `None` if nothing moves or it is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub forecast: Option<DrainForecast>,
    #[serde(default, skip_serializing_if = "TimingChanges::is_zero")]
    pub timing_changes: TimingChanges,
}

impl Plan {
    /// The hash to which an approval is bound. It covers the guests, the targets, HA's choices, the kinds of
    /// warning and changes of the timing, but no readings and not the order of the moves.
    pub fn approval_hash(&self) -> PlanHash {
        let moves: BTreeMap<GuestId, (&NodeName, MoveMethod)> =
            self.moves.iter().map(|m| (m.guest, (&m.to, m.how))).collect();
        // Both lists form one set, because stored plans and approvals may count a limit of the design as a warning.
        let warnings: BTreeSet<String> =
            self.warnings.iter().chain(&self.design_limits).map(Wait::deduplication_key).collect();
        let stays: BTreeSet<GuestId> = self.stays.keys().copied().collect();
        let stops: BTreeSet<GuestId> = self.stops.keys().copied().collect();
        let what = (&self.node, self.maintenance, &self.noout, moves, &self.ha, stops, stays, warnings);
        // An empty `in_place` is left out of the hash. This keeps the hash of a drain the same as in older versions, so
        // their stored approvals stay valid.
        let bytes = if let Some(part) = &self.part_in_place {
            serde_json::to_vec(&(what, part))
        } else if self.in_place.is_empty() {
            serde_json::to_vec(&what)
        } else {
            serde_json::to_vec(&(what, &self.in_place))
        };
        let mut bytes = bytes.expect("names, numbers and flags always serialise");
        self.timing_changes.append_to_hash_input(&mut bytes);
        PlanHash(hex::encode(Sha256::digest(bytes)))
    }

    /// Whether the node stays in service.
    pub fn is_in_place(&self) -> bool {
        !self.in_place.is_empty() || self.part_in_place.is_some()
    }

    /// The target nodes of pitlane's own migrations. An approval allows moving any of the plan's guests to any of them.
    pub fn target_nodes(&self) -> BTreeSet<&NodeName> {
        self.moves.iter().map(|m| &m.to).collect()
    }

    /// When a guest is expected to be migrated, by pitlane or by HA.
    pub fn expected_timing(&self, guest: GuestId) -> Option<MoveTiming> {
        let own_move = self.moves.iter().find(|m| m.guest == guest);
        own_move.and_then(|m| m.expected).or_else(|| self.ha_expected.get(&guest).copied())
    }

    /// Describes how a guest migrates, noting if it is the canary or makes room.
    pub fn describe_move(&self, migration: &PlannedMigration) -> String {
        match &migration.from {
            Some(from) => format!("{}, leaves {from} to make room", migration.how),
            None if self.canary == Some(migration.guest) => format!("{}, first and alone", migration.how),
            None => migration.how.to_string(),
        }
    }

    /// Whether the plan allows pitlane to migrate `guest` to `to` by this method.
    pub fn allows_move(&self, guest: GuestId, to: &NodeName, method: MoveMethod) -> bool {
        if self.ha_requests.get(&guest) == Some(to) {
            return method.is_restart();
        }
        self.moves.iter().any(|m| m.guest == guest && m.how == method) && self.target_nodes().contains(to)
    }
}

/// The planned migration of one guest.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlannedMigration {
    pub guest: GuestId,
    pub name: String,
    pub kind: GuestKind,
    pub to: NodeName,
    pub how: MoveMethod,
    /// The node that the guest leaves and later returns to. It is set only if the guest moves to make room for another
    /// guest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<NodeName>,
    /// The guests whose migrations must end before this one starts, to make room or to avoid throttling. This is not
    /// part of the approval and not a safety measure: capacity is checked again before each start.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub after: Vec<GuestId>,
    /// The expected timing, which is not part of the approval.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected: Option<MoveTiming>,
}

/// When a move is expected to begin and to end, in seconds from the beginning of the drain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MoveTiming {
    pub begins: u64,
    pub ends: u64,
}

/// How a guest is migrated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MoveMethod {
    /// A live migration without interruption.
    Live,
    /// A live migration that also copies the local disks.
    LiveWithDisks,
    /// The guest is stopped and stays stopped.
    Offline,
    /// A container is stopped, moved and started again.
    Restart,
    /// A live migration to a replication target, which sends only the changes to the disks.
    ToReplica,
    /// A container that is down for as long as its local disks are copied.
    RestartWithDisks,
}

impl MoveMethod {
    /// Whether this method restarts a container.
    pub fn is_restart(self) -> bool {
        matches!(self, Self::Restart | Self::RestartWithDisks)
    }
}

impl fmt::Display for MoveMethod {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Live => "live",
            Self::LiveWithDisks => "live, with its local disks",
            Self::Offline => "stopped",
            Self::Restart => "with a restart",
            Self::ToReplica => "live, to its replica",
            Self::RestartWithDisks => "with a restart, down while its disks are copied",
        })
    }
}

/// A person's approval of one plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlanApproval {
    pub by: Person,
    pub at: Time,
    pub hash: PlanHash,
    /// The second approver, if the policy requires two.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub second: Option<Person>,
}
