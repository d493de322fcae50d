//! Is the case's node there: back, gone from the cluster, or dead with guests aboard?

use pitlane_model::case::Phase;
use pitlane_model::ids::NodeName;
use pitlane_model::note::Noted;
use pitlane_model::wait::Wait;

use crate::emptiness;
use crate::turn::Turn;
use crate::view::View;

/// The node is a member: the case does not go on without it.
pub(super) fn back(turn: &Turn) -> Result<(), Wait> {
    if turn.view.cluster()?.online(&turn.case.node) {
        return Ok(());
    }
    member(turn)?;
    Err(Wait::NodeNotBack)
}

/// The cluster still knows the node by its name.
pub(super) fn member(turn: &Turn) -> Result<(), Wait> {
    known(&turn.case.node, turn.view)
}

pub(super) fn known(node: &NodeName, view: &View) -> Result<(), Wait> {
    if view.cluster()?.nodes.contains_key(node) {
        return Ok(());
    }
    Err(Wait::NoMemberAnyMore { node: node.clone() })
}

/// Offline with guests aboard, and two members say so: there is nothing to migrate any more.
pub(super) fn died(turn: &mut Turn) -> Result<Option<Phase>, Wait> {
    let node = turn.case.node.clone();
    let cluster = turn.view.cluster()?;
    let second = turn.view.second(&node)?;
    if cluster.online(&node) || second.is_some_and(|member| member.online(&node)) {
        return Ok(None);
    }
    turn.view.sees_guests()?;
    let aboard = emptiness::stranded(cluster, &turn.case);
    if aboard.is_empty() {
        return Ok(None);
    }
    turn.note(Noted::Died { node, aboard: aboard.len() });
    let cancelled = match &turn.case.phase {
        Phase::HandedOver { cancelled, .. } => cancelled.clone(),
        _ => None,
    };
    Ok(Some(Phase::Stranded { since: turn.view.now, cancelled }))
}
