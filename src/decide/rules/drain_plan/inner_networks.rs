//! Guests that talk through a bridge without ports reach each other only while they share a node.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::plan::{MoveMethod, Plan};

use crate::rules::placement::list_node_local_bridges;
use crate::rules::planner_input::{GuestDeparture, PlacementRequest};
use crate::view::{DecisionView, Reading};

/// The running guests of each such bridge. A running drain keeps together those that its approved plan did.
pub(super) fn group_guests_by_inner_bridge(
    leaving: &NodeName,
    request: &PlacementRequest,
    approved: Option<&Plan>,
    view: &DecisionView,
) -> BTreeMap<String, BTreeSet<GuestId>> {
    let machine = view.node_capabilities(leaving, leaving).if_known("the gate moves no running guest without it");
    let Some(network) = machine.and_then(|machine| machine.network.as_ref()) else { return BTreeMap::new() };

    let going = request.going.iter().filter(|(_, departure)| match departure {
        GuestDeparture::Ours(how) => *how != MoveMethod::Offline,
        // The others can follow only a choice of HA that is known.
        GuestDeparture::Ha(nodes) => nodes.len() == 1,
        GuestDeparture::Down | GuestDeparture::Stuck => false,
    });
    let guests: BTreeSet<GuestId> = going.map(|(id, _)| id).chain(&request.done).copied().collect();
    let is_connected = |id: GuestId, bridge: &String| {
        view.guest_detail(id).is_known_and("only a guest that HA already moves may be unread", |detail| {
            detail.bridges.contains(bridge) && !detail.requirements.disconnected_bridges.contains(bridge)
        })
    };

    let mut groups = BTreeMap::new();
    for bridge in list_node_local_bridges(network).filter(|name| !view.rules.packing.every_node_offers.contains(*name))
    {
        let group: BTreeSet<GuestId> = guests.iter().copied().filter(|id| is_connected(*id, bridge)).collect();
        if group.len() > 1 && approved.is_none_or(|plan| has_one_target(&group, plan)) {
            groups.insert(bridge.clone(), group);
        }
    }
    groups
}

fn has_one_target(group: &BTreeSet<GuestId>, plan: &Plan) -> bool {
    let moves = plan.moves.iter().filter(|planned| group.contains(&planned.guest));
    let targets: BTreeSet<&NodeName> = moves.map(|planned| &planned.to).collect();
    targets.len() == 1 && !group.iter().any(|id| plan.ha.contains_key(id))
}
