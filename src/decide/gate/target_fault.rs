//! A node with a firing fault whose policy drains is no target, whatever became of its case.

use std::collections::BTreeMap;

use pitlane_model::fault::Fault;
use pitlane_model::ids::NodeName;
use pitlane_model::wait::Wait;

use super::{ActionKind, Intent, RuleScope, refuse_target};
use crate::migratability::MigrationObstacle;
use crate::view::DecisionView;

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | HaEvacuate | Return | Failback | RestoreTest => RuleScope::Checked(ensure_targets_are_sound),
        HaReturn => RuleScope::Exempt("the health checks have passed, or a person has cancelled the case"),
        Recover => RuleScope::Exempt("the guest is down, so the plan takes a faulty node if no other fits"),
        MoveBack => RuleScope::Exempt("the guest is down, and ran there a moment ago"),
        Restart | UndoStop | PutBack => RuleScope::Exempt("the guest is on that node already"),
        Shutdown | NodeJob | Power | Hold | Chore | Release | CallOff => RuleScope::Unrelated,
    }
}

fn ensure_targets_are_sound(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    for (guest, node) in &intent.guests {
        let mut faulty = find_faulty_targets(intent.case.map(|case| &case.node), view)?;
        refuse_target(*guest, node, faulty.remove(node))?;
    }
    Ok(())
}

/// The nodes that a fault rules out. A case's own node gets its guests back for the same reason as in `HaReturn`.
pub(crate) fn find_faulty_targets(
    case_node: Option<&NodeName>,
    view: &DecisionView,
) -> Result<BTreeMap<NodeName, MigrationObstacle>, Wait> {
    let firing = view.firing_faults()?;
    let mut faulty = view.faulty_nodes.get_or_init(|| first_draining_fault_by_node(firing, view)).clone();
    faulty.retain(|node, _| Some(node) != case_node);
    Ok(faulty)
}

fn first_draining_fault_by_node<'a>(
    firing: impl Iterator<Item = &'a Fault>,
    view: &DecisionView,
) -> BTreeMap<NodeName, MigrationObstacle> {
    let mut faulty = BTreeMap::new();
    for fault in firing.filter(|fault| view.does_fault_drain(fault)) {
        let node = &fault.key.node;
        faulty.entry(node.clone()).or_insert_with(|| {
            MigrationObstacle::new(
                format!("{} fails", fault.key),
                format!("repair {node} first, or make room on another node"),
            )
        });
    }
    faulty
}
