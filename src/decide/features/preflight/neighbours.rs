//! Warns if another node has a fault too, because it may fail while this one is out. The budgets limit how many nodes
//! may have alarms at once.

use std::collections::BTreeSet;

use pitlane_model::text::words::format_count;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{ClusterWait, Wait};

use super::context::{CheckContext, CheckResult};

pub(super) fn check_other_nodes_faults(context: &CheckContext) -> VerdictCheck {
    context.finish_check(CheckName::Neighbours, &context.view.seen.pve.first, evaluate_other_nodes_faults(context))
}

fn evaluate_other_nodes_faults(context: &CheckContext) -> Result<CheckResult, Wait> {
    let drains = |fault: &&pitlane_model::fault::Fault| {
        context.view.rules.find_policy(&fault.policy).is_some_and(|policy| policy.respond.action.needs_case())
    };
    let faults = context.view.firing_faults()?.filter(|fault| &fault.key.node != context.node);
    let faulty: BTreeSet<_> = faults.filter(drains).map(|fault| (&fault.key.node, &fault.key.class)).collect();
    let nodes: BTreeSet<_> = faulty.iter().map(|(node, _)| node).collect();
    let mut result = CheckResult::new(format!("{} beside it with a fault", format_count(nodes.len(), "node")));
    for (node, class) in &faulty {
        result.add_warning(ClusterWait::OtherNodeHasFault { node: (*node).clone(), class: (*class).clone() });
    }
    Ok(result)
}
