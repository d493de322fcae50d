//! Checks the nodes that HA may choose for a guest. HA does not ask whether a node can run the guest, and would retry
//! for ever.

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestDetail};
use pitlane_model::wait::{HaWait, Wait};

use super::capacity::{CapacityLedger, RoomUser, resources_needed_on_target};
use super::migratability::{MigrationTargets, choose_move_method};
use super::targets::MigrationObstacle;
use crate::view::DecisionView;

/// Returns why one of `nodes` cannot take the guest. The planner looks for room on one of them; a guest whose rules are
/// in doubt needs it on each.
///
/// # Errors
/// The cluster or HA cannot be observed.
pub(crate) fn find_unfit_ha_target(
    id: GuestId,
    guest: &Guest,
    nodes: &BTreeSet<NodeName>,
    view: &DecisionView,
) -> Result<Option<HaWait>, Wait> {
    // If unknown, HA already moves the guest; otherwise the plan has waited for it.
    let Ok(detail) = view.guest_detail(id) else { return Ok(None) };
    let targets = MigrationTargets::for_drain(id, guest, detail, &guest.node, view)?.with_ha_migration();
    // Once HA is at work, the free space may already lack this guest's own copy.
    let may_be_copying = view.ha_status()?.is_maintenance_requested(&guest.node);
    let is_in_doubt = view.ha_rules()?.doubts.contains_key(&id);

    for node in nodes {
        let obstacle = match targets.refusal_by_node(node) {
            None if may_be_copying => None,
            None if is_in_doubt => find_shortage(id, guest, detail, node, view)?,
            None => targets.find_full_storage_on(node),
            refusal => refusal,
        };
        if let Some(obstacle) = obstacle {
            let why = format!("it may choose {node}, which is unfit ({})", obstacle.why);
            let help = obstacle.specific_remedy().map(|help| format!("{help}; or keep it off {node} with an HA rule"));
            return Ok(Some(HaWait::HaNoCandidate { guest: id, why, help }));
        }
    }
    Ok(None)
}

fn find_shortage(
    id: GuestId,
    guest: &Guest,
    detail: &GuestDetail,
    node: &NodeName,
    view: &DecisionView,
) -> Result<Option<MigrationObstacle>, Wait> {
    let need = resources_needed_on_target(guest, detail, choose_move_method(guest.kind, detail), &view.rules.packing);
    let shortage = match CapacityLedger::for_node(node, RoomUser::Case, Some(id), view)?.room_of(node) {
        Some(room) => room.find_shortage(&need)?,
        None => Some("its size is not known".to_owned()),
    };
    Ok(shortage.map(|why| MigrationObstacle::new(why, "")))
}
