//! Keeps guests off the nodes from which they could not return, as far as the other nodes have room.

use std::collections::BTreeSet;

use pitlane_model::case::Case;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::wait::Wait;

use crate::rules::planner_input::{GuestDeparture, GuestPlacement, PlacementRequest, place_guests};
use crate::rules::return_obstacles::find_return_obstacles;
use crate::rules::target_risks::list_move_risks;
use crate::view::DecisionView;

/// Each try runs the planner. The second usually succeeds, because it frees the guests that the first left over.
const TRIES_MAX: usize = 4;

/// Returns a placement that lets more guests return, or else `placement`. It never costs the spare capacity for a
/// node's failure, the move of a further guest, or a risk.
///
/// # Errors
/// Something that the planner needs is not observed.
pub(super) fn avoid_one_way_moves(
    placement: GuestPlacement,
    request: &PlacementRequest,
    drained: &NodeName,
    case: Option<&Case>,
    view: &DecisionView,
) -> Result<GuestPlacement, Wait> {
    let cluster = view.cluster()?;
    let is_one_way = |id: GuestId, target: &NodeName| {
        let guest = cluster.guests.get(&id).filter(|_| may_choose_target(id, request));
        guest.is_some_and(|guest| !find_return_obstacles(id, guest, target, drained, case, view).is_empty())
    };
    let count_one_way =
        |placed: &GuestPlacement| placed.hops.iter().filter(|hop| is_one_way(hop.guest, &hop.to)).count();
    if !placement.left.is_empty() || count_one_way(&placement) == 0 {
        return Ok(placement);
    }

    let mut restricted: BTreeSet<GuestId> = placement.hops.iter().map(|hop| hop.guest).collect();
    for _ in 0..TRIES_MAX {
        let mut narrowed = request.clone();
        for id in &restricted {
            for target in cluster.nodes.keys().filter(|target| is_one_way(*id, target)) {
                narrowed.lost.entry(*id).or_default().insert(target.clone(), "it could not return".to_owned());
            }
        }

        let other = place_guests(&narrowed, view)?;
        if other.left.is_empty() {
            let is_better = count_one_way(&other) < count_one_way(&placement)
                && other.hops.len() <= placement.hops.len()
                && !has_new_risk(&other, &placement, drained, view)?
                && other.nodes_without_spare.len() <= placement.nodes_without_spare.len();
            return Ok(if is_better { other } else { placement });
        }
        if !other.left.keys().any(|id| restricted.contains(id)) {
            break;
        }
        restricted.retain(|id| !other.left.contains_key(id));
    }
    Ok(placement)
}

fn has_new_risk(
    other: &GuestPlacement,
    placement: &GuestPlacement,
    drained: &NodeName,
    view: &DecisionView,
) -> Result<bool, Wait> {
    for hop in &other.hops {
        let is_new = !placement.hops.iter().any(|old| old.guest == hop.guest && old.to == hop.to);
        if is_new && !list_move_risks(hop.guest, [&hop.to], drained, view)?.is_empty() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// HA chooses for its own guests, and a running drain keeps the targets that still work.
fn may_choose_target(id: GuestId, request: &PlacementRequest) -> bool {
    !matches!(request.going.get(&id), Some(GuestDeparture::Ha(_))) && !request.earlier_targets.contains_key(&id)
}
