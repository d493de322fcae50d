//! Which nodes the planner may fill, with their room in the ledger of `crate::rules::capacity`.

use std::collections::BTreeMap;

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
    let mut closed = ClosedNodes::new();
    let taken_by_others = view.nodes_held_by_other_cases(leaving_node);
    let ledger = CapacityLedger::new(&view.cluster()?.nodes, RoomUser::Case, None, view);

    for node in view.cluster()?.nodes.keys().filter(|node| *node != leaving_node) {
        match if taken_by_others.contains(node) {
            Err("in maintenance".to_owned())
        } else {
            free_capacity_or_refusal(node, &ledger, view)?
        } {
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

/// A node's free capacity for returning guests, or why it accepts none.
pub(crate) fn return_capacity_or_refusal(
    node: &NodeName,
    view: &DecisionView,
) -> Result<Result<NodeRoom, String>, Wait> {
    let ledger = CapacityLedger::for_node(node, RoomUser::Case, None, view)?;
    match free_capacity_or_refusal(node, &ledger, view)? {
        Ok(room) => room.with_limits_for_return(node, view).map(Ok),
        closed => Ok(closed),
    }
}

fn free_capacity_or_refusal(
    node: &NodeName,
    ledger: &CapacityLedger,
    view: &DecisionView,
) -> Result<Result<NodeRoom, String>, Wait> {
    if ensure_rebooted_since_takeover(node, view).is_err() {
        return Ok(Err("not known to have rebooted since its guests were recovered".to_owned()));
    }

    let cluster = view.cluster()?;
    let ha = view.ha_status()?;
    if !cluster.nodes.contains_key(node) {
        return Ok(Err("not a cluster node".to_owned()));
    }
    if let Some(why) = why_node_is_out_of_service(node, view)? {
        return Ok(Err(why.to_owned()));
    }
    if ha.nodes.get(node).is_some_and(|n| n.state != HaNodeState::Online) {
        return Ok(Err("not online for HA".to_owned()));
    }

    let Some(room) = ledger.room_of(node) else { return Ok(Err("its size is not known".to_owned())) };
    Ok(room.ensure_guest_sizes_are_known().map(|()| room.clone()))
}
