//! Proofs: values that can only be constructed from the evidence they stand for. Deserializing `DrainedProof` and
//! `SettledProof` checks the evidence again, so stored data cannot claim what was never proved.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::ids::NodeName;
use super::owed::Owed;
use super::plan::{Plan, PlanApproval};
use super::time::{Time, age_at};
use super::verdict::Verdict;

/// The minimum time between two observations of an empty node. Closer ones prove nothing, because Proxmox's lists lag
/// by seconds.
pub const EMPTY_APART_MIN: Duration = Duration::from_secs(12);

/// Proof that a node may be drained: the verdict was clear, and the plan is approved if that is required.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DrainClearance {
    plan: Plan,
    at: Time,
    approval: Option<PlanApproval>,
}

impl DrainClearance {
    /// Grants the clearance if the verdict is clear and `approval` is for exactly this plan. Pass no approval if the
    /// policy acts automatically.
    pub fn from_verdict(verdict: &Verdict, plan: Plan, approval: Option<PlanApproval>) -> Option<Self> {
        let approved = approval.as_ref().is_none_or(|a| a.hash == plan.approval_hash());
        (verdict.is_clear() && verdict.node == plan.node && approved).then_some(Self { plan, at: verdict.at, approval })
    }

    pub fn plan(&self) -> &Plan {
        &self.plan
    }

    /// Whether a person has approved the plan.
    pub fn is_approved(&self) -> bool {
        self.approval.is_some()
    }
}

/// One observation of a node without running guests.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EmptyObservation {
    pub at: Time,
    /// The members that reported the node as empty.
    pub members: BTreeSet<NodeName>,
}

/// Proof that the node had no running guests: in two observations that are at least `EMPTY_APART_MIN` apart, or in one
/// whose tasks showed that no guest was on its way. Each observation comes from as many members as could be asked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "StoredDrained", into = "StoredDrained")]
pub struct DrainedProof(StoredDrained);

impl DrainedProof {
    pub fn from_observations(first: EmptyObservation, second: EmptyObservation) -> Option<Self> {
        Self::try_from(StoredDrained { first, second, has_task_evidence: false }).ok()
    }

    /// The tasks were read for `second`, which may be the same observation as `first`.
    pub fn from_task_evidence(first: EmptyObservation, second: EmptyObservation) -> Option<Self> {
        Self::try_from(StoredDrained { first, second, has_task_evidence: true }).ok()
    }

    pub fn empty_since(&self) -> Time {
        self.0.first.at
    }

    pub fn has_task_evidence(&self) -> bool {
        self.0.has_task_evidence
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct StoredDrained {
    first: EmptyObservation,
    second: EmptyObservation,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    has_task_evidence: bool,
}

impl TryFrom<StoredDrained> for DrainedProof {
    type Error = &'static str;

    fn try_from(stored: StoredDrained) -> Result<Self, Self::Error> {
        let StoredDrained { first, second, has_task_evidence } = &stored;
        let are_apart = second.at > first.at && age_at(second.at, first.at) >= EMPTY_APART_MIN;
        let has_members = !first.members.is_empty() && !second.members.is_empty();

        if has_members && (are_apart || *has_task_evidence) {
            return Ok(Self(stored));
        }
        Err("the stored case says that the node is empty, without evidence")
    }
}

impl From<DrainedProof> for StoredDrained {
    fn from(drained: DrainedProof) -> Self {
        drained.0
    }
}

/// What a stop of the whole cluster has learned of one node. Silence adds nothing to it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeEvidence {
    pub last_answer: NodeAnswer,
    /// The order to shut down has reached it.
    pub was_told: bool,
    /// It is silent, and another member reports it as offline.
    pub has_left: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeAnswer {
    /// It was off when the stop was ordered. Releases that stored no evidence took every silent node for that.
    #[default]
    Absent,
    Unread,
    /// It installs an update, which goes on after its API and its membership have ended.
    Installing,
    /// It runs guests or tasks.
    Busy,
    /// It runs only guests that are meant to go down with it.
    LastGuests,
    Idle,
}

impl NodeAnswer {
    pub fn may_be_at_work(self) -> bool {
        matches!(self, Self::Unread | Self::Installing | Self::Busy)
    }
}

/// Proof that the power may be cut: every node was seen idle, or has finished its own shutdown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PowerOffProof(());

impl PowerOffProof {
    /// With `must_be_off`, an idle node also has to have been shut down.
    ///
    /// # Errors
    /// The nodes for which the evidence is not enough.
    pub fn from_evidence<'a>(
        nodes: impl IntoIterator<Item = (&'a NodeName, NodeEvidence)>,
        must_be_off: bool,
    ) -> Result<Self, Vec<NodeName>> {
        let is_enough = |evidence: &NodeEvidence| match evidence.last_answer {
            NodeAnswer::Absent => true,
            NodeAnswer::Idle => !must_be_off || evidence.was_told || evidence.has_left,
            NodeAnswer::LastGuests => !must_be_off || evidence.was_told,
            // A node that shuts down leaves the cluster only after its guests are off.
            NodeAnswer::Unread | NodeAnswer::Busy => evidence.was_told && evidence.has_left,
            NodeAnswer::Installing => false,
        };

        let unconfirmed = nodes.into_iter().filter(|(_, evidence)| !is_enough(evidence));
        let unconfirmed: Vec<NodeName> = unconfirmed.map(|(node, _)| node.clone()).collect();
        if unconfirmed.is_empty() { Ok(Self(())) } else { Err(unconfirmed) }
    }
}

/// Proof that nothing is owed. A case cannot be closed without it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "StoredSettled", into = "StoredSettled")]
pub struct SettledProof {
    owed: Owed,
}

impl SettledProof {
    /// Returns `None` if anything is still owed.
    pub fn from_owed(owed: &Owed) -> Option<Self> {
        owed.is_settled().then(|| Self { owed: owed.clone() })
    }
}

#[derive(Clone, Serialize, Deserialize)]
struct StoredSettled {
    owed: Owed,
}

impl TryFrom<StoredSettled> for SettledProof {
    type Error = &'static str;

    fn try_from(stored: StoredSettled) -> Result<Self, Self::Error> {
        Self::from_owed(&stored.owed).ok_or("the stored case is closed and still has changes to undo")
    }
}

impl From<SettledProof> for StoredSettled {
    fn from(settled: SettledProof) -> Self {
        Self { owed: settled.owed }
    }
}
