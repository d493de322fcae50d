//! Is another node sick, too? It may be the next one to go, and then this one is missing. How many may alarm at once is
//! the budgets' business; that even one does is worth knowing.

use std::collections::BTreeSet;

use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;
use pitlane_model::words::count;

use super::question::{CheckResult, Question};

pub(super) fn check(q: &Question) -> Check {
    q.answer(CheckName::Neighbours, &q.view.seen.pve.first, find(q))
}

fn find(q: &Question) -> Result<CheckResult, Wait> {
    let drains = |fault: &&pitlane_model::fault::Fault| {
        q.view.rules.policy(&fault.policy).is_some_and(|policy| policy.respond.action.opens_a_case())
    };
    let faults = q.view.faults()?.iter().filter(|fault| fault.fires() && &fault.key.node != q.node);
    let sick: BTreeSet<_> = faults.filter(drains).map(|fault| (&fault.key.node, &fault.key.class)).collect();
    let nodes: BTreeSet<_> = sick.iter().map(|(node, _)| node).collect();
    let mut result = CheckResult::new(format!("{} beside it with a fault", count(nodes.len(), "node")));
    for (node, class) in &sick {
        result.warn(Wait::NeighbourSick { node: (*node).clone(), class: (*class).clone() });
    }
    Ok(result)
}
