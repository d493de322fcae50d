//! The planner counts configured memory. These two functions keep its plans true to what nodes really use.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Opinion, Power};
use pitlane_model::plan::How;
use pitlane_model::rules::Packing;
use pitlane_model::wait::Wait;

use super::room::demand;
use super::{PlacementRequest, Rooms};
use crate::view::View;

/// The most memory that one node can be asked for: every guest that moves, and then the HA guests of one more node.
pub(super) fn most_arriving(request: &PlacementRequest, cluster: &Opinion, packing: &Packing) -> u64 {
    let (mut moving, mut of_ha) = (0_u64, BTreeMap::<&NodeName, u64>::new());
    for (id, guest) in cluster.guests.iter().filter(|(_, guest)| guest.power != Power::Stopped) {
        let moves = request.going.contains_key(id)
            || request.residents.contains_key(id)
            || request.promised.contains_key(id);
        let sum = match (moves, guest.ha) {
            (true, _) => &mut moving,
            (false, true) => of_ha.entry(&guest.node).or_default(),
            (false, false) => continue,
        };
        *sum = sum.saturating_add(demand(guest, packing).by_use);
    }
    moving.saturating_add(of_ha.into_values().max().unwrap_or(0))
}

/// Residents whose leaving frees as much as the planner counts on. On a node whose real use is the lower limit, a guest frees only
/// what it uses.
pub(super) fn worth_moving(
    request: &PlacementRequest,
    open: &Rooms,
    view: &View,
) -> Result<BTreeMap<GuestId, How>, Wait> {
    let (guests, packing) = (&view.cluster()?.guests, &view.rules.packing);
    let mut slack: BTreeMap<&NodeName, i128> =
        open.iter().map(|(node, room)| (node, room.memory.unused().max(0))).collect();
    let mut residents = request.residents.clone();
    residents.retain(|id, _| {
        let Some(guest) = guests.get(id) else { return false };
        // One that an earlier plan has chosen keeps its part in it.
        let Some(slack) = slack.get_mut(&guest.node).filter(|_| !request.keep.contains_key(id)) else {
            return true;
        };
        let idle = i128::from(demand(guest, packing).by_size)
            - i128::from(packing.cost(guest.kind, guest.memory_used));
        let frees_enough = idle <= *slack;
        *slack -= if frees_enough { idle } else { 0 };
        frees_enough
    });
    Ok(residents)
}
