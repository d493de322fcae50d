//! Budgets shared with other clusters: whether one more node may go out of service, and which budget slots this cluster
//! should hold.
//!
//! Each node that is out of service holds a slot, and the slots of all clusters count against the budget. If the slots
//! cannot be read, no further node may leave. A cluster that cannot observe its own nodes keeps its slots unchanged.

use std::collections::BTreeSet;

use pitlane_model::case::Case;
use pitlane_model::ids::{ClusterName, NodeName};
use pitlane_model::rules::shared_budget::{BudgetSlot, SharedBudget};
use pitlane_model::state::TurnDecision;
use pitlane_model::wait::{BudgetWait, ReadingSource, Wait};

use crate::rules::nodes_out::observed_nodes_out;
use crate::view::{ConversionResult, DecisionView, LastReading, Reading};

/// Returns one reason for each shared budget that has no slot left for this node.
///
/// # Errors
/// The slots cannot be read.
pub(crate) fn exhausted_budgets(
    node: &NodeName,
    local_nodes_out: &BTreeSet<NodeName>,
    view: &DecisionView,
) -> Result<Vec<Wait>, Wait> {
    let Some(shared) = &view.rules.shared else { return Ok(Vec::new()) };
    let slots = view.fresh_value_or_wait(ReadingSource::Places, &view.seen.places)?;
    let mut full = Vec::new();
    for budget in shared.budgets.iter().filter(|budget| budget.includes_node(node)) {
        let out = other_nodes_in_budget(node, &shared.cluster, budget, slots, local_nodes_out);
        if u32::try_from(out.len()).or_fallback(u32::MAX) >= budget.nodes_out_max {
            let max = budget.nodes_out_max;
            let budget = budget.name.clone();
            full.push(BudgetWait::SharedBudgetSpent { budget, out: out.into_iter().collect(), max }.into());
        }
    }
    Ok(full)
}

/// The other nodes that count against the budget, each with its cluster. These are the nodes that hold a slot, and this
/// cluster's nodes that are out of service and hold none yet.
fn other_nodes_in_budget(
    node: &NodeName,
    cluster: &ClusterName,
    budget: &SharedBudget,
    slots: &[BudgetSlot],
    local_nodes_out: &BTreeSet<NodeName>,
) -> BTreeSet<(ClusterName, NodeName)> {
    let taken = slots.iter().filter(|place| place.budget == budget.name);
    let taken = taken.map(|place| (place.cluster.clone(), place.node.clone()));
    let here = local_nodes_out.iter().filter(|node| budget.includes_node(node));
    let here = here.map(|node| (cluster.clone(), node.clone()));
    let ours = (cluster.clone(), node.clone());
    taken.chain(here).filter(|one| *one != ours).collect()
}

/// Returns the slots that this cluster should hold once the decision is saved. A node needs a slot if a case takes it
/// out of service, or if it is observed to be out of service.
pub(crate) fn wanted_budget_slots(decision: &TurnDecision, view: &DecisionView) -> Vec<BudgetSlot> {
    let Some(shared) = &view.rules.shared else { return Vec::new() };
    let old = view
        .seen
        .places
        .last_known("no drain begins while the slots are unread")
        .map(Vec::as_slice)
        .unwrap_or_default();
    let ours: Vec<&BudgetSlot> = old.iter().filter(|place| place.cluster == shared.cluster).collect();

    let out_cases: Vec<&Case> = cases_after_decision(decision, view).filter(|case| case.is_holding_node()).collect();
    let out = observed_nodes_out(view)
        .if_known("the nodes keep their slots")
        .unwrap_or_else(|| ours.iter().filter(|place| place.case.is_none()).map(|place| place.node.clone()).collect());
    let nodes: BTreeSet<&NodeName> = out_cases.iter().map(|case| &case.node).chain(&out).collect();

    let mut wanted = Vec::new();
    for budget in &shared.budgets {
        for node in nodes.iter().filter(|node| budget.includes_node(node)) {
            let case = out_cases.iter().find(|case| &case.node == *node).map(|case| case.id);
            let name = budget.name.clone();
            let cluster = shared.cluster.clone();
            let place = BudgetSlot { budget: name, cluster, node: (*node).clone(), case, since: view.now };
            let since = ours.iter().find(|old| old.is_same_slot(&place)).map_or(view.now, |old| old.since);
            wanted.push(BudgetSlot { since, ..place });
        }
    }
    wanted
}

/// Returns the cases as they will be once the decision is saved.
fn cases_after_decision<'a>(decision: &'a TurnDecision, view: &'a DecisionView) -> impl Iterator<Item = &'a Case> {
    let changed = |case: &&Case| decision.cases.iter().any(|new| new.id == case.id);
    view.state.cases.iter().filter(move |case| !changed(case)).chain(&decision.cases)
}
