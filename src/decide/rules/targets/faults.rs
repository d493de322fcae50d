//! The nodes that get no guest because of a fault, or of an unfinished update in place.

use std::collections::BTreeMap;

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::wait::Wait;

use super::obstacle::MigrationObstacle;
use crate::view::DecisionView;

/// The nodes that a fault or an update rules out. A case's own node is left out: it gets its guests back after its
/// health checks have passed, or a person has aborted the case.
pub(crate) fn find_faulty_targets(
    case_node: Option<&NodeName>,
    view: &DecisionView,
) -> Result<BTreeMap<NodeName, MigrationObstacle>, Wait> {
    let mut faulty = BTreeMap::new();
    for (node, fault) in view.first_draining_fault_by_node()? {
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
