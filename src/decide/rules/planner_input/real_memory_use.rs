//! The planner counts configured memory. These functions keep its plans consistent with the nodes' real memory use.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{ClusterSnapshot, PowerState};
use pitlane_model::plan::MoveMethod;
use pitlane_model::rules::PackingRules;
use pitlane_model::wait::Wait;

use super::capacity::NodeRooms;
use super::{GuestDeparture, PlacementRequest};
use crate::rules::capacity::arrival_memory_demand;
use crate::view::DecisionView;

/// The most memory that can arrive on one node: every guest that moves, plus the HA guests of one more failed node.
pub(super) fn max_arriving_memory_bytes(
    request: &PlacementRequest,
    cluster: &ClusterSnapshot,
    packing: &PackingRules,
) -> u64 {
    let mut moving = 0_u64;
    let mut of_ha = BTreeMap::<&NodeName, u64>::new();
    for (id, guest) in &cluster.guests {
        // A guest that HA moves is meant to run, even if HA has not started it yet.
        if guest.power == PowerState::Stopped && !matches!(request.going.get(id), Some(GuestDeparture::Ha(_))) {
            continue;
        }

        let moves =
            request.going.contains_key(id) || request.residents.contains_key(id) || request.promised.contains_key(id);
        let sum = match (moves, guest.ha) {
            (true, _) => &mut moving,
            (false, true) => of_ha.entry(&guest.node).or_default(),
            (false, false) => continue,
        };
        *sum = sum.saturating_add(arrival_memory_demand(guest, packing).by_use);
    }

    moving.saturating_add(of_ha.into_values().max().unwrap_or(0))
}

/// The guests on other nodes that are worth moving to make room. On a node that is limited by real memory use, a guest
/// frees only what it uses, so one that would free less than the planner assumes is left out.
pub(super) fn guests_worth_displacing(
    request: &PlacementRequest,
    open_nodes: &NodeRooms,
    view: &DecisionView,
) -> Result<BTreeMap<GuestId, MoveMethod>, Wait> {
    let guests = &view.cluster()?.guests;
    let packing = &view.rules.packing;
    let mut slack: BTreeMap<&NodeName, i128> =
        open_nodes.iter().map(|(node, room)| (node, room.memory.real_minus_configured_free_bytes().max(0))).collect();

    let mut residents = request.residents.clone();
    residents.retain(|id, _| {
        let Some(guest) = guests.get(id) else { return false };
        // A guest that an earlier plan chose to move stays eligible.
        let Some(slack) = slack.get_mut(&guest.node).filter(|_| !request.earlier_targets.contains_key(id)) else {
            return true;
        };

        let idle = i128::from(arrival_memory_demand(guest, packing).by_size)
            - i128::from(packing.memory_bytes_with_overhead(guest.kind, guest.memory_used));
        let frees_enough = idle <= *slack;
        *slack -= if frees_enough { idle } else { 0 };
        frees_enough
    });
    Ok(residents)
}
