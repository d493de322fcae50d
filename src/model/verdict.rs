//! The verdict on whether a node may be drained now, with the result of each check.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::ids::NodeName;
use super::recovery::RecoverabilityCard;
use super::time::{Period, Time};
use super::wait::{Wait, select_shown_reasons, summarize_reason};
use crate::message::Message;

/// The results of all checks for one node at one instant. An unknown result blocks the drain.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Verdict {
    pub node: NodeName,
    pub at: Time,
    pub checks: Vec<VerdictCheck>,
    /// How each guest would come back if the node were lost. Empty if the data for the cards was not read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cards: Vec<RecoverabilityCard>,
}

impl Verdict {
    /// Whether no check blocks and none is unknown.
    pub fn is_clear(&self) -> bool {
        !self.checks.is_empty() && self.blocking_reasons().is_empty()
    }

    /// The reasons against a drain, without duplicates: several checks may fail on the same missing reading.
    pub fn blocking_reasons(&self) -> Vec<Wait> {
        let mut subjects = BTreeSet::new();
        let all = self.checks.iter().filter(|c| c.answer.is_blocking()).flat_map(|c| &c.reasons);
        all.filter(|wait| subjects.insert(wait.deduplication_key())).cloned().collect()
    }

    /// The blocking reasons that people are shown first.
    pub fn shown_reasons(&self) -> Vec<Wait> {
        select_shown_reasons(&self.blocking_reasons()).into_iter().cloned().collect()
    }

    /// The message of one of the shown reasons.
    pub fn describe_reason(&self, reason: &Wait) -> Message {
        summarize_reason(reason, &self.blocking_reasons(), &self.node)
    }

    pub fn warnings(&self) -> impl Iterator<Item = &Wait> {
        self.checks.iter().filter(|c| c.answer == CheckAnswer::Warn).flat_map(|c| &c.reasons)
    }

    /// The guests that restart or are shut down.
    pub fn planned_downtime(&self) -> impl Iterator<Item = &Wait> {
        self.checks.iter().flat_map(|check| &check.notes).filter(|note| note.is_planned_downtime())
    }

    /// What holds for every drain of this cluster, such as having no vote to spare among three.
    pub fn design_limits(&self) -> impl Iterator<Item = &Wait> {
        self.checks.iter().flat_map(|check| &check.notes).filter(|note| !note.is_planned_downtime())
    }
}

/// The result of one check of a verdict.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct VerdictCheck {
    pub name: CheckName,
    pub answer: CheckAnswer,
    /// A description of the data on which the check is based.
    pub reading: Message,
    /// The age of the check's data, counted from when the data was true rather than when it was fetched.
    pub age: Option<Period>,
    /// Why the check does not pass. Never empty if it warns, blocks or is unknown.
    pub reasons: Vec<Wait>,
    /// What follows from the design of the cluster or from the policy, and calls for no action.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<Wait>,
}

impl VerdictCheck {
    pub fn remedies(&self) -> Vec<Message> {
        let mut all: Vec<_> = self.reasons.iter().map(Wait::remedy).collect();
        all.dedup();
        all
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CheckAnswer {
    Pass,
    Warn,
    Block,
    /// The data could not be read, which blocks the drain.
    Unknown,
    /// The check does not apply: the configuration says that the checked component is absent, and the observation
    /// confirms it.
    NotApplicable,
}

impl CheckAnswer {
    pub(crate) fn is_blocking(self) -> bool {
        matches!(self, Self::Block | Self::Unknown)
    }
}

impl fmt::Display for CheckAnswer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Pass => "pass",
            Self::Warn => "warn",
            Self::Block => "block",
            Self::Unknown => "unknown",
            Self::NotApplicable => "n/a",
        })
    }
}

/// The checks of a verdict. Each has its own file in `decide/features/preflight/`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CheckName {
    Quorum,
    Privileges,
    Alarms,
    Ha,
    HaCandidates,
    Guests,
    Locks,
    Capacity,
    NPlusOne,
    CephHealth,
    CephFlags,
    OkToStop,
    Redundancy,
    /// Whether the node or one of its guests provides a storage.
    Storage,
    Budgets,
    Channels,
    /// Which OSDs are on the failed disks.
    Disks,
    Recoverability,
    Movers,
    Processors,
    /// Whether the node has staged network changes, or is the exit of an SDN zone.
    Network,
    Neighbours,
    CephVersions,
    Mds,
    /// Whether the calendar allows work to begin now.
    Window,
    /// Whether pitlane itself runs on the node.
    #[serde(rename = "self")]
    Itself,
}

impl fmt::Display for CheckName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Quorum => "quorum",
            Self::Privileges => "privileges",
            Self::Alarms => "alarms",
            Self::Ha => "ha",
            Self::HaCandidates => "ha-candidates",
            Self::Guests => "guests",
            Self::Locks => "locks",
            Self::Capacity => "capacity",
            Self::NPlusOne => "n-plus-one",
            Self::CephHealth => "ceph-health",
            Self::CephFlags => "ceph-flags",
            Self::OkToStop => "ok-to-stop",
            Self::Redundancy => "redundancy",
            Self::Storage => "storage",
            Self::Budgets => "budgets",
            Self::Channels => "channels",
            Self::Disks => "disks",
            Self::Recoverability => "recoverability",
            Self::Movers => "movers",
            Self::Network => "network",
            Self::Processors => "processors",
            Self::Neighbours => "neighbours",
            Self::CephVersions => "ceph-versions",
            Self::Mds => "mds",
            Self::Window => "window",
            Self::Itself => "self",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn planned_downtime_is_published_as_a_note_and_not_as_a_reason() {
        let check = VerdictCheck {
            name: CheckName::Guests,
            answer: CheckAnswer::Pass,
            reading: Message::from("1 to move"),
            age: None,
            reasons: Vec::new(),
            notes: vec![crate::wait::GuestWait::ContainerRestarts { guest: crate::ids::GuestId(200) }.into()],
        };
        let json = serde_json::to_value(&check).expect("JSON");
        assert_eq!(json["answer"], "pass");
        assert_eq!(json["notes"], serde_json::json!([{"wait": "container-restarts", "guest": 200}]));
        assert_eq!(json["reasons"], serde_json::json!([]));
        assert_eq!(serde_json::from_value::<VerdictCheck>(json).expect("a check"), check);
    }
}
