//! What a node's state is, and who must act. The pages, the API, the command line and the metrics all show a
//! [`NodeSituation`] and derive nothing of their own, so that they cannot contradict each other.

mod failure;
mod needs;
mod paged_needs;
mod round_step;
mod silent_ha_worker;

use std::collections::BTreeSet;

pub use failure::{FailureCause, NodeFailure, RecoveryStep};
pub use needs::{CustomerObjection, OperatorNeed};
use serde::{Deserialize, Serialize};

pub use crate::assessment::NextActor;
use crate::case::schedule::acting_cases_by_node;
use crate::case::{Case, Phase};
use crate::ids::{CaseId, GuestId, NodeName};
use crate::in_place_kind::InPlaceKind;
use crate::need::PagedNeed;
use crate::turn_snapshot::TurnSnapshot;
use crate::wait::{DiskStep, NodeOutCause, Wait};

/// The state of one node, and who has to act on it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeSituation {
    pub node: NodeName,
    pub condition: NodeCondition,
    /// The node's open case.
    pub case: Option<CaseId>,
    /// Set exactly if the condition is [`NodeCondition::Failed`].
    pub failure: Option<NodeFailure>,
    /// The guests on a node that is offline and does not count as failed yet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreachable_guests: Vec<GuestId>,
    /// Why the node counts as out, if its condition does not say so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub out_cause: Option<NodeOutCause>,
    /// What operators have to do, most urgent first.
    pub needs: Vec<OperatorNeed>,
    pub actor: NextActor,
}

/// What is true of the node itself, whoever has to act.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeCondition {
    /// The node or its storage failed under running guests, and it or they are not back yet.
    Failed,
    /// The whole cluster is being stopped, is stopped, or is being started. The node may be on or off.
    ClusterStopped,
    /// The node is, or may soon be, out of service because of its case.
    Out,
    /// The node stays in service while a disk is replaced.
    DiskChange,
    /// The node stays in service while another part is replaced.
    PartChange,
    /// The node is offline without a reported outage, or the cluster cannot be read.
    NotSeen,
    /// The node's case waits until its work may begin.
    Waits,
    /// The node has a fault that is not confirmed yet.
    Watched,
    InService,
}

impl NodeSituation {
    pub fn needs_operator(&self) -> bool {
        self.actor == NextActor::Operator
    }

    pub fn most_urgent_need(&self) -> Option<OperatorNeed> {
        self.needs.first().copied()
    }

    /// Whether the node is among those whose absence costs the cluster its quorum; `None` while there is quorum.
    pub fn is_missing_from_quorum(&self) -> Option<bool> {
        match self.most_urgent_need()? {
            OperatorNeed::Quorum { is_missing } => Some(is_missing),
            _ => None,
        }
    }

    /// The case on whose page the next step after the node's failure is taken; `None` if that is its recovery plan.
    pub fn case_with_next_step(&self) -> Option<CaseId> {
        let failure = self.failure.as_ref().filter(|failure| !failure.is_closed_with_guests_down())?;
        self.case.filter(|_| !failure.has_plan || (failure.only_repair_remains() && !self.needs_operator()))
    }

    /// The need to call customers, if any object or wish for a call.
    pub fn customer_need(&self) -> Option<OperatorNeed> {
        self.needs.iter().copied().find(|need| matches!(need, OperatorNeed::Customers { .. }))
    }

    /// Whether pages must hide the end of the machine's serial number. Typing it proves that somebody has seen an
    /// unreachable machine switched off, so it must not be possible to copy it from a screen.
    pub fn hides_serial_end(&self) -> bool {
        self.condition == NodeCondition::NotSeen || self.failure.as_ref().is_some_and(NodeFailure::awaits_power_off)
    }
}

impl TurnSnapshot {
    /// The situation of every member, and of every other node that has a case or an outage, sorted by name.
    pub fn node_situations(&self) -> Vec<NodeSituation> {
        self.node_situations_with_cases(&self.state.cases)
    }

    /// Like [`Self::node_situations`], for a caller that has read the open cases from the store since this turn.
    pub fn node_situations_with_cases(&self, open_cases: &[Case]) -> Vec<NodeSituation> {
        let last_seen = self.last_seen.as_ref().map(|last| &last.cluster);
        let members = self.observed.pve.first.last_value().or(last_seen).into_iter().flat_map(|seen| seen.nodes.keys());
        let failed =
            self.state.outages.iter().filter(|outage| outage.is_reported_or_in_recovery()).map(|outage| &outage.node);
        let nodes: BTreeSet<&NodeName> =
            members.chain(open_cases.iter().map(|case| &case.node)).chain(failed).collect();
        let acting = acting_cases_by_node(open_cases);
        nodes.into_iter().map(|node| self.node_situation(node, acting.get(node).copied())).collect()
    }

    /// The situation of the node of an open case; `None` for a closed case.
    pub fn case_situation(&self, case: &Case) -> Option<NodeSituation> {
        case.is_open().then(|| self.node_situation(&case.node, Some(case)))
    }

    /// How many customers get a letter when the case's plan is approved; `None` if there is no plan to approve, or no
    /// customer list.
    pub fn count_letters_on_approval(&self, case: &Case) -> Option<usize> {
        let plan = case.approvable_plan().filter(|_| !case.needs_date());
        plan.and(self.display.outlooks.get(&case.id)).map(|outlook| outlook.drafts.len())
    }

    /// The situation of `node`, whose open case is `case`.
    pub fn node_situation(&self, node: &NodeName, case: Option<&Case>) -> NodeSituation {
        let is_online = self.observed.pve.first.last_value().map(|cluster| cluster.is_online(node));
        let failure = NodeFailure::find(self, node, case, is_online);
        let is_stopped = self.state.stop_in_force().is_some();
        let without_quorum = self.observed.pve.first.last_value().filter(|cluster| !cluster.quorate && !is_stopped);
        let condition = match case {
            _ if failure.is_some() => NodeCondition::Failed,
            _ if is_stopped => NodeCondition::ClusterStopped,
            Some(case) if case.is_holding_node() && case.in_place.is_some() => NodeCondition::DiskChange,
            Some(case) if case.is_holding_node() => NodeCondition::Out,
            _ if is_online != Some(true) || without_quorum.is_some() => NodeCondition::NotSeen,
            Some(case) if case.is_changing_part_without_flags() => match case.in_place_kind() {
                Some(InPlaceKind::Disk) => NodeCondition::DiskChange,
                _ => NodeCondition::PartChange,
            },
            Some(Case { phase: Phase::Preparing { .. }, .. }) => NodeCondition::Waits,
            Some(Case { phase: Phase::Confirming { .. }, .. }) => NodeCondition::Watched,
            _ => NodeCondition::InService,
        };
        // No case and no recovery goes on until the cluster is started, whatever an operator does about it.
        let mut needs =
            if is_stopped { Vec::new() } else { needs::collect_needs(&self.state, node, case, failure.as_ref()) };
        if let Some(guest) = silent_ha_worker::find_waiting_guest(&self.observed.pve, node).filter(|_| !is_stopped) {
            needs.push(OperatorNeed::GuestDown { waiting_for_ha: Some(guest) });
            needs.sort_unstable();
        }
        let is_paged =
            |need: &PagedNeed| need.node.as_ref() == Some(node) && need.actor(&self.state) == NextActor::Operator;
        if needs.iter().all(|need| *need > OperatorNeed::Paged) && self.open_needs().any(is_paged) {
            needs.insert(0, OperatorNeed::Paged);
        }
        if let Some(cluster) = without_quorum {
            needs.insert(0, OperatorNeed::Quorum { is_missing: !cluster.is_online(node) });
        }
        let actor = match case {
            _ if !needs.is_empty() => NextActor::Operator,
            Some(case) if is_with_technician(case) => NextActor::Technician,
            Some(_) => NextActor::Pitlane,
            None => NextActor::Nobody,
        };
        let is_offline = condition == NodeCondition::NotSeen && is_online == Some(false);
        let unreachable_guests = if is_offline { self.list_guests_on(node) } else { Vec::new() };
        let seems_in_service =
            matches!(condition, NodeCondition::InService | NodeCondition::Waits | NodeCondition::Watched);
        let out_cause = if seems_in_service { self.display.out_causes.get(node).copied() } else { None };
        let case = case.map(|case| case.id);
        NodeSituation { node: node.clone(), condition, case, failure, unreachable_guests, out_cause, needs, actor }
    }

    fn list_guests_on(&self, node: &NodeName) -> Vec<GuestId> {
        let Some(cluster) = self.observed.pve.first.last_value() else { return Vec::new() };
        cluster.guests_on(node).filter(|(_, guest)| !guest.template).map(|(id, _)| *id).collect()
    }
}

fn is_with_technician(case: &Case) -> bool {
    let is_data_moving = matches!(case.wait, Some(Wait::DiskStep(DiskStep::OsdsEmptying { .. })));
    matches!(case.phase, Phase::HandedOver { claim: None, .. })
        && case.active_helper_work().is_none()
        && !is_data_moving
}

impl NodeCondition {
    /// The word in JSON and in metric labels.
    pub fn name(self) -> &'static str {
        match self {
            Self::Failed => "failed",
            Self::ClusterStopped => "cluster-stopped",
            Self::Out => "out",
            Self::DiskChange => "disk-change",
            Self::PartChange => "part-change",
            Self::NotSeen => "not-seen",
            Self::Waits => "waits",
            Self::Watched => "watched",
            Self::InService => "in-service",
        }
    }
}
