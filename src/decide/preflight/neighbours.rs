//! Warns if another node has a fault too, because it may fail while this one is out. The budgets limit how many nodes
//! may have alarms at once.

use std::collections::BTreeSet;

use pitlane_model::text::words::format_count;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::Wait;

use super::context::{CheckContext, CheckResult};

pub(super) fn check_neighbours(q: &CheckContext) -> VerdictCheck {
    q.finish_check(CheckName::Neighbours, &q.view.seen.pve.first, evaluate_neighbours(q))
}

fn evaluate_neighbours(q: &CheckContext) -> Result<CheckResult, Wait> {
    let drains = |fault: &&pitlane_model::fault::Fault| {
        q.view.rules.find_policy(&fault.policy).is_some_and(|policy| policy.respond.action.needs_case())
    };
    let faults = q.view.all_faults()?.iter().filter(|fault| fault.is_firing() && &fault.key.node != q.node);
    let faulty: BTreeSet<_> = faults.filter(drains).map(|fault| (&fault.key.node, &fault.key.class)).collect();
    let nodes: BTreeSet<_> = faulty.iter().map(|(node, _)| node).collect();
    let mut result = CheckResult::new(format!("{} beside it with a fault", format_count(nodes.len(), "node")));
    for (node, class) in &faulty {
        result.add_warning(Wait::OtherNodeHasFault { node: (*node).clone(), class: (*class).clone() });
    }
    Ok(result)
}
