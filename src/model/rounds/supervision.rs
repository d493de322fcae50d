//! What a round remembers of a finished node, which stays under test until the round ends.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{Round, RoundNode, RoundNodeState};
use crate::case::comparison::NodeDescription;
use crate::ids::{GuestId, OsdId};
use crate::observed::GuestVitals;
use crate::time::Time;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeSupervision {
    /// `None` until the node has passed its health checks.
    pub baseline: Option<Box<WorkingNode>>,
    /// The node's last backups before the update had succeeded.
    pub did_backups_work: bool,
    /// The next installation waits until then, because the node got its guests after a part of its soak.
    pub soak_ends_at: Option<Time>,
    pub checked_at: Option<Time>,
    /// `None` if the next check is due at once.
    pub next_check_at: Option<Time>,
    /// The guests that ran on the node at its last check.
    pub guests: BTreeMap<GuestId, SupervisedGuest>,
    /// When guests were found to have stopped without a task.
    pub unexplained_stops: BTreeMap<GuestId, Time>,
    /// The findings that have not lasted long enough to halt the round, by name.
    pub suspicions: BTreeMap<String, Suspicion>,
    /// The findings that have halted the round, by name. They halt it again only after they have ended.
    pub reported: BTreeMap<String, FindingSource>,
}

/// What worked on a node when it passed its health checks. So nothing that was wrong before, or was accepted, is in it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WorkingNode {
    /// Since when the node runs its new software.
    pub updated_at: Time,
    pub description: NodeDescription,
    pub storages: BTreeSet<String>,
    /// The OSDs that were up, each with the epoch in which it came up.
    pub osds: BTreeMap<OsdId, Option<u64>>,
    /// What Ceph's status said about crashes.
    pub crash_summary: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct SupervisedGuest {
    pub vitals: GuestVitals,
    /// Its balloon driver has been seen to report.
    pub has_heartbeat: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Suspicion {
    pub text: String,
    pub source: FindingSource,
    /// It halts the round if it is still found then.
    pub halts_at: Time,
}

/// The reading that shows a finding, and that alone can show its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FindingSource {
    /// Ceph is read in every turn.
    Ceph,
    /// The node is read when its check is due.
    Node,
}

impl NodeSupervision {
    pub fn is_unused(&self) -> bool {
        *self == Self::default()
    }

    pub fn check_due_at(&self) -> Time {
        self.next_check_at.unwrap_or(Time::UNIX_EPOCH)
    }
}

impl RoundNode {
    pub fn is_supervised(&self) -> bool {
        matches!(self.state, RoundNodeState::Done { watched: true, .. })
    }
}

impl Round {
    /// The finished nodes that are under test. A round that is stopping starts no further node, and tests none.
    pub fn supervised_nodes(&self) -> impl Iterator<Item = &RoundNode> {
        self.nodes.iter().filter(|entry| entry.is_supervised() && !self.status.is_stopping())
    }
}
