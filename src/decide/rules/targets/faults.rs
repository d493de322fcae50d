//! The nodes that a fault, or an unfinished update in place, makes unfit or doubtful.

use std::collections::BTreeMap;

use pitlane_model::case::{Case, Phase};
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::NodeName;
use pitlane_model::wait::Wait;

use super::obstacle::MigrationObstacle;
use crate::view::DecisionView;

/// The classes of faults with which a node runs on as before, and has only lost a reserve: a fan, a power supply, one
/// port of a bond, or memory errors that ECC corrects. What follows from them, such as heat, is a fault of its own.
const LOST_REDUNDANCY_CLASSES: [&str; 4] = ["fan", "psu", "nic", "ecc-correctable"];

/// The nodes with any fault that drains, or an unfinished update. A case's own node is left out: it gets its guests back
/// after its health checks have passed, or a person has aborted the case.
pub(crate) fn find_faulty_targets(
    case_node: Option<&NodeName>,
    view: &DecisionView,
) -> Result<BTreeMap<NodeName, MigrationObstacle>, Wait> {
    find_targets_with_fault(case_node, |_| true, view)
}

/// Those of [`find_faulty_targets`] that get no guest in a drain, even with an approval.
pub(crate) fn find_unfit_targets(
    case_node: Option<&NodeName>,
    view: &DecisionView,
) -> Result<BTreeMap<NodeName, MigrationObstacle>, Wait> {
    find_targets_with_fault(case_node, |fault| !is_only_lost_redundancy(fault), view)
}

pub(crate) fn is_only_lost_redundancy(fault: &FaultKey) -> bool {
    LOST_REDUNDANCY_CLASSES.contains(&fault.class.as_str())
}

fn find_targets_with_fault(
    case_node: Option<&NodeName>,
    counts: impl Fn(&FaultKey) -> bool,
    view: &DecisionView,
) -> Result<BTreeMap<NodeName, MigrationObstacle>, Wait> {
    let mut faulty = BTreeMap::new();
    for (node, faults) in view.draining_faults_by_node()? {
        let Some(fault) = faults.iter().find(|fault| counts(fault)) else { continue };
        let remedy = format!("repair {node} first, or make room on another node");
        faulty.insert(node.clone(), MigrationObstacle::new(format!("{fault} fails"), remedy));
    }

    for case in view.state.cases.iter().filter(|case| has_unverified_update_in_place(case)) {
        faulty.entry(case.node.clone()).or_insert_with(|| {
            MigrationObstacle::new(
                "its update in place is not finished",
                format!("finish the update of {} first (pitlane update show), or make room on another node", case.node),
            )
        });
    }

    faulty.retain(|node, _| Some(node) != case_node);
    Ok(faulty)
}

/// Running guests survive half-installed packages, but an arriving guest is started with them.
fn has_unverified_update_in_place(case: &Case) -> bool {
    case.is_updated_in_place() && matches!(case.phase, Phase::HandedOver { .. } | Phase::Proving { .. })
}
