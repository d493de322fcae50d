//! Determines which moves must wait for which, so that the plan is safe however long each move really takes.
//!
//! A move waits only for moves that make room for it. To find them, the moves are simulated one by one. An arriving
//! guest is counted in full, while the guests that leave its target are still counted there. So a migration that takes
//! three times as long as expected delays others, but endangers no guest.

use super::instance::{GuestIndex, NodeIndex, PlannerInstance};
use super::load::{AffinityIndex, ClusterLoad};
use super::outcome::UnplacedReason;

/// A move, and the guests that must have left its target before it starts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct OrderedMove {
    pub guest: GuestIndex,
    pub to: NodeIndex,
    pub after: Vec<GuestIndex>,
    /// Whether the move is already running.
    pub running: bool,
}

/// Orders the moves so that they can be carried out. Also returns the guests whose moves fit into no order.
///
/// The `running_moves` come first; `moves` gives the final node of each other guest.
pub(crate) fn ordered_moves_and_stuck_guests(
    inst: &PlannerInstance,
    affinity: &AffinityIndex,
    running_moves: &[(GuestIndex, NodeIndex)],
    moves: &[(GuestIndex, NodeIndex)],
) -> (Vec<OrderedMove>, Vec<GuestIndex>) {
    let mut now = ClusterLoad::from_instance(inst);
    // Like `now`, but without freeing the resources of guests that have left.
    let mut full = now.clone();
    let mut gone: Vec<Vec<GuestIndex>> = vec![Vec::new(); inst.nodes.len()];
    let mut ordered = Vec::with_capacity(moves.len());
    let mut waiting: Vec<(GuestIndex, NodeIndex)> = moves.to_vec();
    for (guest, to) in running_moves.iter().copied() {
        full.add_or_remove_guest_resources(guest, to, 1);
        now.unassign_guest(guest);
        now.assign_guest(guest, to);
        gone[inst.guests[guest].node].push(guest);
        ordered.push(OrderedMove { guest, to, after: Vec::new(), running: true });
    }
    // Moves that make room go first; the others keep their order.
    waiting.sort_by_key(|(guest, _)| inst.must_move(*guest));
    while !waiting.is_empty() {
        let before = waiting.len();
        waiting.retain(|&(guest, to)| {
            if now.refusal_reason(affinity, guest, to).is_some() {
                return true;
            }
            let after = required_predecessors(inst, affinity, &mut full, &gone[to], guest, to);
            full.add_or_remove_guest_resources(guest, to, 1);
            now.unassign_guest(guest);
            now.assign_guest(guest, to);
            gone[inst.guests[guest].node].push(guest);
            ordered.push(OrderedMove { guest, to, after, running: false });
            false
        });
        if waiting.len() == before {
            break;
        }
    }
    (ordered, waiting.into_iter().map(|(guest, _)| guest).collect())
}

/// Returns the guests that must have left `target` before `guest` moves there. It takes as few as possible from
/// `departed_guests`, in their order.
fn required_predecessors(
    inst: &PlannerInstance,
    affinity: &AffinityIndex,
    peak_load: &mut ClusterLoad,
    departed_guests: &[GuestIndex],
    guest: GuestIndex,
    target: NodeIndex,
) -> Vec<GuestIndex> {
    let lacks = |peak_load: &ClusterLoad| -> Option<UnplacedReason> { peak_load.missing_resource(guest, target) };
    let mut after: Vec<GuestIndex> = Vec::new();
    for other in departed_guests {
        if lacks(peak_load).is_none() {
            break;
        }
        peak_load.add_or_remove_guest_resources(*other, target, -1);
        after.push(*other);
    }
    for other in &after {
        peak_load.add_or_remove_guest_resources(*other, target, 1);
    }
    for other in affinity.guests_kept_apart_from(inst, guest) {
        if departed_guests.contains(&other) && !after.contains(&other) {
            after.push(other);
        }
    }
    after
}
