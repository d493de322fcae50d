//! While another node is in maintenance, most checks of a second drain fail because of it. People are then shown that
//! one cause, instead of advice to bring back nodes that are up.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{AccessWait, BudgetWait, ClusterWait, GuestWait, Wait};
use crate::ids::{CaseId, NodeName};
use crate::message::{Message, message};

/// The case that has taken another node out of service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OtherMaintenance {
    pub node: NodeName,
    pub case: CaseId,
    /// The case goes on when a person reports the work as done.
    pub awaits_done: bool,
    /// The node is not a member of the cluster.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_removed: bool,
}

impl fmt::Display for OtherMaintenance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} is in maintenance (case {})", self.node, self.case)
    }
}

impl OtherMaintenance {
    pub(super) fn remedy(&self) -> Message {
        let Self { node, case, awaits_done, is_removed } = self;
        if *is_removed {
            message!("{node} has left the cluster; if it will not join again: [pitlane cancel {case} --gone]")
        } else if *awaits_done {
            message!("when the work on {node} is done: [pitlane done {node}]")
        } else {
            message!("{node} has to be back first: [pitlane show {case}]")
        }
    }
}

/// Those of a verdict's blocking reasons that people are shown first.
pub fn select_shown_reasons(reasons: &[Wait]) -> Vec<&Wait> {
    let Some(maintenance) = reasons.iter().find(|reason| is_other_maintenance(reason)) else {
        return reasons.iter().collect();
    };
    let lasting = reasons.iter().filter(|reason| is_independent_of_other_nodes(reason));
    std::iter::once(maintenance).chain(lasting).collect()
}

/// Whether the return of another node cannot be expected to remove the obstacle.
fn is_independent_of_other_nodes(reason: &Wait) -> bool {
    matches!(
        reason,
        Wait::Access(AccessWait::CannotSee { .. } | AccessWait::MissingPrivilege { .. })
            | Wait::Guest(
                GuestWait::Unmovable { .. } | GuestWait::LockLeftBehind { .. } | GuestWait::ContainerRestarts { .. }
            )
            | Wait::Cluster(
                ClusterWait::ChannelOnNode { .. }
                    | ClusterWait::QuorumServerOnNode { .. }
                    | ClusterWait::OwnLocationUnset
                    | ClusterWait::PitlaneOnNode { .. }
            )
    )
}

/// The message of one shown reason. Another node's maintenance also speaks for the quorum among `all_reasons`.
pub fn summarize_reason(reason: &Wait, all_reasons: &[Wait], node: &NodeName) -> Message {
    let risks_quorum = |other: &Wait| matches!(other, Wait::Cluster(ClusterWait::QuorumAtRisk { .. }));
    if is_other_maintenance(reason) && all_reasons.iter().any(risks_quorum) {
        message!("{reason}. Without {node} too, the cluster would lose its quorum")
    } else {
        reason.message()
    }
}

fn is_other_maintenance(reason: &Wait) -> bool {
    matches!(reason, Wait::Budget(BudgetWait::NodesOut { maintenances, .. }) if !maintenances.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wait::CheckWait;

    fn second_drain_wait(maintenances: Vec<OtherMaintenance>) -> Wait {
        let quorum = ClusterWait::QuorumAtRisk { votes_left: 1, votes_total: 3 };
        let budget = BudgetWait::NodesOut { out: vec!["pve3".into()], max: 1, maintenances, causes: Vec::new() };
        CheckWait::verdict(vec![quorum.into(), budget.into()]).into()
    }

    #[test]
    fn an_obstacle_that_outlasts_the_other_maintenance_is_shown_beside_it() {
        let maintenances =
            vec![OtherMaintenance { node: "pve3".into(), case: CaseId(1), awaits_done: true, is_removed: false }];
        let budget: Wait =
            BudgetWait::NodesOut { out: vec!["pve3".into()], max: 1, maintenances, causes: Vec::new() }.into();
        let quorum: Wait = ClusterWait::QuorumAtRisk { votes_left: 1, votes_total: 3 }.into();
        let own_node: Wait = ClusterWait::PitlaneOnNode { node: "pve2".into(), command: None }.into();

        let reasons = [quorum, own_node.clone(), budget.clone()];
        assert_eq!(select_shown_reasons(&reasons), [&budget, &own_node]);
    }

    #[test]
    fn a_waiting_case_names_the_other_maintenance_and_keeps_its_keys() {
        let planned = second_drain_wait(vec![OtherMaintenance {
            node: "pve3".into(),
            case: CaseId(1),
            awaits_done: true,
            is_removed: false,
        }]);
        assert_eq!(planned.to_string(), "cannot be drained now: pve3 is in maintenance (case 1)");
        assert_eq!(planned.remedy(), "when the work on pve3 is done: pitlane done pve3");

        let failed = second_drain_wait(Vec::new());
        assert!(failed.remedy().starts_with("bring the missing nodes"), "{}", failed.remedy());
        assert_eq!(planned.deduplication_key(), failed.deduplication_key());
        assert_eq!(planned.notification_key(), failed.notification_key());
    }
}
