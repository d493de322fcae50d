//! Which nodes are out, for any reason: offline, fenced, in maintenance, flagged, with OSDs down, or held by a case.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::case::{Case, Handover, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::observed::HaNodeState;
use pitlane_model::wait::{BudgetWait, NodeOutCause, OtherMaintenance, Wait};

use crate::rules::cluster_needs::spare_nodes::is_off_on_purpose;
use crate::view::{ConversionResult, DecisionView, HostFlagOwner, Reading};

/// The nodes that are observed to be out of service, for any reason.
///
/// # Errors
/// The cluster, HA or Ceph is not observed.
pub(crate) fn observed_nodes_out(view: &DecisionView) -> Result<BTreeSet<NodeName>, Wait> {
    Ok(nodes_out_with_causes(view)?.into_keys().collect())
}

/// The nodes that count as out although they are online and no case has taken them out.
pub(crate) fn explain_nodes_out(view: &DecisionView) -> BTreeMap<NodeName, NodeOutCause> {
    let mut out = nodes_out_with_causes(view).if_known("the causes are only shown").unwrap_or_default();
    out.retain(|_, cause| *cause != NodeOutCause::Offline);
    out.retain(|node, _| !view.active_cases.iter().any(|case| has_taken_node_out(case, node)));
    out
}

/// A drain that waits for a new approval keeps its flags.
fn has_taken_node_out(case: &Case, node: &NodeName) -> bool {
    &case.node == node && (case.is_holding_node() || case.owed.maintenance.is_some() || case.owed.noout.is_some())
}

fn nodes_out_with_causes(view: &DecisionView) -> Result<BTreeMap<NodeName, NodeOutCause>, Wait> {
    view.nodes_out.get_or_init(|| find_nodes_out(view)).clone()
}

fn find_nodes_out(view: &DecisionView) -> Result<BTreeMap<NodeName, NodeOutCause>, Wait> {
    let cluster = view.cluster()?;
    let members = &cluster.nodes;
    let offline = members.iter().filter(|(_, row)| !row.online);
    let mut out: BTreeMap<_, _> = offline.map(|(name, _)| (name.clone(), NodeOutCause::Offline)).collect();

    let ha = view.ha_status()?;
    let away = |state: HaNodeState| !matches!(state, HaNodeState::Online | HaNodeState::Unknown);
    // HA keeps listing nodes that were removed from the cluster.
    for (name, node) in ha.nodes.iter().filter(|(name, _)| members.contains_key(*name)) {
        if node.maintenance_requested {
            out.entry(name.clone()).or_insert(NodeOutCause::HaMaintenance);
        } else if away(node.state) {
            out.entry(name.clone()).or_insert(NodeOutCause::UnusedByHa);
        }
    }
    out.retain(|node, _| !is_off_on_purpose(node, cluster, view));

    if view.has_ceph() {
        let ceph = view.ceph_status()?;
        for (name, host) in ceph.nodes_with_crush_buckets() {
            // A forgotten noout flag does not take a node out.
            let flagged =
                matches!(view.host_flag_owner(name, host)?, Some(HostFlagOwner::Pitlane | HostFlagOwner::Operator));
            // An OSD that is down and out does not count, because Ceph has already given it up. The placement groups
            // show any data that is still missing.
            let down = ceph.osds_on_host(host).any(|(_, osd)| !osd.up && osd.r#in);
            if down || flagged {
                out.entry(name.clone()).or_insert(if down { NodeOutCause::OsdsDown } else { NodeOutCause::CephFlag });
            }
        }
    }
    Ok(out)
}

/// The other nodes that are offline, fenced, in maintenance, flagged noout, have OSDs down, or are held by a case.
pub(crate) fn other_nodes_out(node: &NodeName, view: &DecisionView) -> Result<BTreeSet<NodeName>, Wait> {
    let mut out = observed_nodes_out(view)?;
    out.extend(view.nodes_held_by_other_cases(node).into_iter().cloned());
    out.remove(node);
    Ok(out)
}

/// Checks the budget again before a running drain sets its next flag, because another node may have gone out since it
/// began.
///
/// # Errors
/// Too many nodes are out, or that cannot be determined.
pub(crate) fn check_nodes_out_budget(node: &NodeName, view: &DecisionView) -> Result<(), Wait> {
    let out = other_nodes_out(node, view)?;
    let max = view.rules.budgets.nodes_out_max;
    // If no other node is out, a running drain continues even if the budget has been lowered to zero.
    if out.is_empty() || u32::try_from(out.len()).or_fallback(u32::MAX) < max {
        return Ok(());
    }
    Err(nodes_out_wait(out.into_iter().collect(), max, view))
}

/// The wait for a budget of `max` nodes that the nodes `out` have used up.
pub(crate) fn nodes_out_wait(out: Vec<NodeName>, max: u32, view: &DecisionView) -> Wait {
    let maintenances: Option<Vec<_>> = out.iter().map(|node| find_maintenance(node, view)).collect();
    let causes = explain_nodes_out(view).into_iter().filter(|(node, _)| out.contains(node)).collect();
    BudgetWait::NodesOut { out, max, maintenances: maintenances.unwrap_or_default(), causes }.into()
}

/// `None` if no case has taken the node out, or if it has failed.
fn find_maintenance(node: &NodeName, view: &DecisionView) -> Option<OtherMaintenance> {
    let case = view.active_cases.iter().find(|case| has_taken_node_out(case, node))?;
    let has_failed =
        matches!(case.phase, Phase::Stranded { .. } | Phase::HandedOver { handover: Handover::Died { .. }, .. });
    let is_with_people = matches!(case.phase, Phase::HandedOver { claim: None, cancelled: None, .. });
    let awaits_done = is_with_people && case.active_helper_work().is_none() && case.conversation.hold().is_none();
    let is_removed = view.cluster().is_known_and("only the advice differs", |it| !it.nodes.contains_key(node));
    (is_removed || !has_failed).then(|| OtherMaintenance { node: node.clone(), case: case.id, awaits_done, is_removed })
}

#[cfg(test)]
mod tests {
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{observed_cluster, set_nodes_offline, test_rules};

    /// Whether a running drain of `pve2` may continue with these nodes offline and this budget.
    fn may_drain_continue(offline_nodes: &[&str], nodes_out_max: u32) -> bool {
        let state = StoredState::default();
        let mut rules = test_rules();
        let mut seen = observed_cluster();
        rules.budgets.nodes_out_max = nodes_out_max;
        set_nodes_offline(&mut seen, offline_nodes);
        check_nodes_out_budget(&"pve2".into(), &DecisionView::new(&state, &seen, &rules)).is_ok()
    }

    #[test]
    fn a_drain_goes_on_while_fewer_nodes_are_out_than_may_be() {
        let others = ["pve1", "pve3", "pve4"];
        assert_eq!([1, 2, 3].map(|out| may_drain_continue(&others[..out], 2)), [true, false, false]);
        assert!(may_drain_continue(&["pve2"], 1), "it does not count itself");
        assert!(may_drain_continue(&[], 0), "a budget that was lowered meanwhile stops nothing that has begun");
    }
}
