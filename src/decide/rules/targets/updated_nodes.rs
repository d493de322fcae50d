//! The nodes that the running rolling update has finished.

use std::collections::BTreeSet;

use pitlane_model::case::Case;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestKind, PowerState};
use pitlane_model::rounds::RoundNode;
use pitlane_model::wait::Wait;

use crate::view::DecisionView;

fn updated_nodes<'a>(view: &DecisionView<'a>) -> impl Iterator<Item = &'a RoundNode> {
    let running = view.state.round.iter().filter(|round| !round.status.has_ended());
    running.flat_map(|round| &round.nodes).filter(|entry| entry.done_at().is_some())
}

/// The nodes on which the containers of `case` stay: the updated ones, if its rolling update has `leave_containers`.
pub(crate) fn list_nodes_that_keep_containers<'a>(case: &Case, view: &DecisionView<'a>) -> BTreeSet<&'a NodeName> {
    let is_chosen = case.belongs_to_round() && view.state.round.as_ref().is_some_and(|it| it.file.leave_containers);
    updated_nodes(view).filter(|_| is_chosen).map(|entry| &entry.node).filter(|node| **node != case.node).collect()
}

/// The updated nodes on which no container runs, apart from those that `case` has brought there. An update in place
/// installs nothing that a container depends on.
pub(crate) fn list_nodes_untried_by_containers<'a>(
    case: &Case,
    view: &DecisionView<'a>,
) -> Result<BTreeSet<&'a NodeName>, Wait> {
    let mut nodes: BTreeSet<&NodeName> =
        updated_nodes(view).filter(|entry| !entry.result.in_place).map(|entry| &entry.node).collect();
    if nodes.is_empty() {
        return Ok(nodes);
    }

    for (id, guest) in &view.cluster()?.guests {
        let is_newcomer = case.owed.guests.get(id).is_some_and(|debt| debt.home != guest.node);
        if guest.kind == GuestKind::Lxc && guest.power == PowerState::Running && !is_newcomer {
            nodes.remove(&guest.node);
        }
    }
    Ok(nodes)
}
