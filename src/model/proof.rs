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

/// Proof that the node had no running guests in two observations that are at least `EMPTY_APART_MIN` apart. Each
/// observation comes from as many members as could be asked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "StoredDrained", into = "StoredDrained")]
pub struct DrainedProof {
    first: EmptyObservation,
    second: EmptyObservation,
}

impl DrainedProof {
    pub fn from_observations(first: EmptyObservation, second: EmptyObservation) -> Option<Self> {
        let apart = second.at > first.at && age_at(second.at, first.at) >= EMPTY_APART_MIN;
        (apart && !first.members.is_empty() && !second.members.is_empty()).then_some(Self { first, second })
    }
}

#[derive(Clone, Serialize, Deserialize)]
struct StoredDrained {
    first: EmptyObservation,
    second: EmptyObservation,
}

impl TryFrom<StoredDrained> for DrainedProof {
    type Error = &'static str;

    fn try_from(stored: StoredDrained) -> Result<Self, Self::Error> {
        Self::from_observations(stored.first, stored.second)
            .ok_or("the stored case says that the node is empty, without evidence")
    }
}

impl From<DrainedProof> for StoredDrained {
    fn from(drained: DrainedProof) -> Self {
        Self { first: drained.first, second: drained.second }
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
