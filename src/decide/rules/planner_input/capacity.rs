//! Which nodes the planner may fill, with their room in the ledger of `crate::rules::capacity`.

use std::collections::BTreeMap;

use pitlane_model::case::Phase;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::HaNodeState;
use pitlane_model::wait::Wait;

use crate::rules::capacity::{CapacityLedger, NodeRoom, RoomUser};
use crate::rules::node_off::ensure_rebooted_since_takeover;
use crate::rules::targets::why_node_is_out_of_service;
use crate::view::DecisionView;

/// The nodes that can accept guests, with their free capacity.
pub(crate) type NodeRooms = BTreeMap<NodeName, NodeRoom>;
/// The nodes that cannot accept guests, with the reason.
pub(crate) type ClosedNodes = BTreeMap<NodeName, String>;

/// The nodes that can accept guests from `leaving`, with their free capacity, and those that cannot, with the reason.
/// Guests that are moving to a node already count there in full.
pub(crate) fn free_capacity_of_targets(
    leaving_node: &NodeName,
    view: &DecisionView,
) -> Result<(NodeRooms, ClosedNodes), Wait> {
    let mut rooms = NodeRooms::new();
    let mut closed = find_closed_targets(leaving_node, view)?;
    let nodes = &view.cluster()?.nodes;
    let ledger = CapacityLedger::new(nodes, RoomUser::Case, None, view);

    for node in nodes.keys() {
        if node == leaving_node || closed.contains_key(node) {
            continue;
        }
        match known_room_or_refusal(node, &ledger) {
            Ok(room) => {
                rooms.insert(node.clone(), room);
            }
            Err(why) => {
                closed.insert(node.clone(), why);
            }
        }
    }
    Ok((rooms, closed))
}

/// The nodes that accept no guests from `leaving_node`, however much room they have.
pub(crate) fn find_closed_targets(leaving_node: &NodeName, view: &DecisionView) -> Result<ClosedNodes, Wait> {
    let mut closed = ClosedNodes::new();
    let taken_by_others = view.nodes_held_by_other_cases(leaving_node);

    for node in view.cluster()?.nodes.keys().filter(|node| *node != leaving_node) {
        let why = if taken_by_others.contains(node) { Some("in maintenance") } else { why_node_is_closed(node, view)? };
        closed.extend(why.map(|why| (node.clone(), why.to_owned())));
    }
    Ok(closed)
}

/// A node's free capacity for returning guests, or why it accepts none.
pub(crate) fn return_capacity_or_refusal(
    node: &NodeName,
    view: &DecisionView,
) -> Result<Result<NodeRoom, String>, Wait> {
    let ledger = CapacityLedger::for_node(node, RoomUser::Case, None, view)?;
    if let Some(why) = why_node_is_closed(node, view)? {
        return Ok(Err(why.to_owned()));
    }
    match known_room_or_refusal(node, &ledger) {
        Ok(room) => room.with_limits_for_return(node, view).map(Ok),
        closed => Ok(closed),
    }
}

fn why_node_is_closed(node: &NodeName, view: &DecisionView) -> Result<Option<&'static str>, Wait> {
    if ensure_rebooted_since_takeover(node, view).is_err() {
        return Ok(Some("not known to have rebooted since its guests were recovered"));
    }

    let cluster = view.cluster()?;
    let ha = view.ha_status()?;
    if !cluster.nodes.contains_key(node) {
        return Ok(Some("not a cluster node"));
    }
    if let Some(why) = why_node_is_out_of_service(node, view)? {
        return Ok(Some(why));
    }
    let is_open =
        |state| state == HaNodeState::Online || (state == HaNodeState::Maintenance && is_given_back(node, view));
    Ok(ha.nodes.get(node).is_some_and(|n| !is_open(n.state)).then_some("not online for HA"))
}

/// Whether the node's case is ending its maintenance mode, which HA shows for a while after the request is withdrawn.
fn is_given_back(node: &NodeName, view: &DecisionView) -> bool {
    let mut own_cases = view.state.cases.iter().filter(|case| case.node == *node);
    own_cases.any(|case| matches!(case.phase, Phase::GivingBack { .. }) && case.owed.maintenance.is_some())
}

fn known_room_or_refusal(node: &NodeName, ledger: &CapacityLedger) -> Result<NodeRoom, String> {
    let room = ledger.room_of(node).ok_or_else(|| "its size is not known".to_owned())?;
    room.ensure_guest_sizes_are_known()?;
    Ok(room.clone())
}
