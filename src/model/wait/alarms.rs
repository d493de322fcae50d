//! Reasons to wait: alarms and their confirmation.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::Wait;
use super::reason::Reason;
use super::shared_texts::NOTHING_TO_DO;
use crate::fault::FaultKey;
use crate::ids::NodeName;
use crate::message::{Message, message};
use crate::text::words::format_start_of_list;
use crate::time::{Period, Time};

/// A reason to wait that concerns alarms and their confirmation.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum AlarmWait {
    #[says("Alertmanager does not list {fault}, so the delivered alert may be stale")]
    #[remedy(
        "see whether it still fires, and alertmanager.receiver; [pitlane drain {} --when-clear] does not need it",
        fault.node
    )]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{fault}")]
    AlarmNotListed { fault: FaultKey },

    /// The monitor or the plain webhook has ended the alert, and it did not recur often enough to count as flapping.
    #[says("the alert about {fault} is resolved")]
    #[remedy(
        "wait until the fault returns or counts as a false alarm; [pitlane drain {} --when-clear] does not need it",
        fault.node
    )]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{fault}")]
    FaultNotReported { fault: FaultKey },

    #[says(
        "the alert comes from the domain {domain}, which is not known to belong to this cluster, so a drain needs \
         approval"
    )]
    #[remedy("check that the alert is about this server; if the domain is yours, add it to mapping.domains")]
    // The alert may be about another site's machine.
    #[wait(by = Operator, obstacle = Temporary, warning = NeedsPerson, key = "{domain}")]
    UnknownDomain { domain: String },

    #[says(describe_unconfirmed(*episodes, *needed, *steady_for, *clears_at))]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    Unconfirmed {
        episodes: u32,
        needed: u32,
        steady_for: Period,
        /// Set while none of the case's alerts fires: from when it can be closed as a false alarm.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        clears_at: Option<Time>,
    },

    #[says("the alert is resolved, but nothing confirms that the part is healthy: {why:stored}")]
    #[remedy("check the part; [pitlane cancel {case}] if it is healthy")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    QuietButUnproved { why: String },

    #[serde(rename = "many-alarm")]
    #[says(
        "{} have alerts at once ({}, more than {max}): probably cooling, power or a faulty alert rule",
        nodes.format_names(),
        nodes.count()
    )]
    #[remedy("check cooling, power and the alert rule, or raise budgets.nodes_alarming_max")]
    #[prevents(HARM_OF_COMMON_CAUSE)]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    TooManyAlarms {
        #[serde(flatten)]
        nodes: AlarmingNodes,
        max: u32,
    },

    /// Alarms of one class fire on many nodes at once, which points to the room or a power feed.
    #[serde(rename = "correlated")]
    #[says("{class} on {} at once: probably cooling or power, so no node is drained", nodes.format_names())]
    #[remedy(
        "check cooling, power and the alert rule, or the policy's correlate; to drain all the same: \
         [pitlane drain NODE --when-clear]"
    )]
    #[prevents(HARM_OF_COMMON_CAUSE)]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{class}")]
    CorrelatedAlarms {
        class: String,
        #[serde(flatten)]
        nodes: AlarmingNodes,
    },

    /// Something else fails while the node is out. The field `of` names the failed nodes, or is `None` if they cannot
    /// be identified.
    #[says("a second failure while the node is out: {what:stored}")]
    #[remedy(
        "look at the other node first; if it was switched off by mistake, switch it on again; [pitlane cancel {case}] \
         undoes all changes"
    )]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{what}")]
    SecondFailure { what: String, of: Option<FailedNodes> },
}

const HARM_OF_COMMON_CAUSE: &str = "guests would have been moved between nodes that all have the same problem";

/// The nodes that have alerts at once. Each of their cases stores them, so beyond the supported size of a cluster they
/// are only counted.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AlarmingNodes {
    nodes: BTreeSet<NodeName>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    more_nodes: Option<usize>,
}

impl AlarmingNodes {
    const NAMED_MAX: usize = 100;

    pub fn new(all: &BTreeSet<NodeName>) -> Self {
        let nodes = all.iter().take(Self::NAMED_MAX).cloned().collect();
        let more_nodes = (all.len() > Self::NAMED_MAX).then(|| all.len() - Self::NAMED_MAX);
        Self { nodes, more_nodes }
    }

    fn count(&self) -> usize {
        self.nodes.len().saturating_add(self.more_nodes.unwrap_or(0))
    }

    fn format_names(&self) -> String {
        format_start_of_list(&self.nodes, self.more_nodes.unwrap_or(0))
    }
}

fn describe_unconfirmed(episodes: u32, needed: u32, steady_for: Period, clears_at: Option<Time>) -> Message {
    match clears_at {
        Some(clears_at) => message!(
            "the alert has ended ({episodes} of {needed} episodes seen); if it stays quiet and a sensor shows that the \
             part is good, the case closes at {clears_at}"
        ),
        None => message!("{episodes} of {needed} episodes seen, not yet steady for {steady_for}"),
    }
}

impl Wait {
    /// Whether this wait is a later stage of the failure that `previous_wait` reports. That is so if the nodes that
    /// were offline are back, and only their OSDs are still down.
    pub fn is_later_stage_of_same_failure(&self, previous_wait: &Self) -> bool {
        match (self, previous_wait) {
            (
                Wait::Alarm(AlarmWait::SecondFailure { of: Some(FailedNodes { nodes, offline: false }), .. }),
                Wait::Alarm(AlarmWait::SecondFailure {
                    of: Some(FailedNodes { nodes: were_offline, offline: true }),
                    ..
                }),
            ) => !nodes.is_empty() && nodes.is_subset(were_offline),
            _ => false,
        }
    }
}

/// The other nodes that fail while a case's node is out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedNodes {
    pub nodes: BTreeSet<NodeName>,
    /// Whether the nodes are offline. Otherwise only some of their OSDs are down.
    pub offline: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_beyond_the_hundredth_are_counted_but_not_stored() {
        let all = (1000..2000).map(|number| NodeName::from(format!("n{number}").as_str())).collect();
        let wait = Wait::from(AlarmWait::TooManyAlarms { nodes: AlarmingNodes::new(&all), max: 3 });
        assert!(wait.to_string().contains("n1007 and 992 more have alerts at once (1000, more than 3)"), "{wait}");

        let stored = serde_json::to_string(&wait).expect("JSON");
        assert!(stored.ends_with(r#""n1099"],"more_nodes":900,"max":3}"#), "{stored}");
        assert_eq!(serde_json::from_str::<Wait>(&stored).expect("a wait"), wait);
    }
}
