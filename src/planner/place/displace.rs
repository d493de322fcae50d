//! Finds room for one more placement unit (guests that move together) by moving others elsewhere, in chains where each
//! displaces the next.
//!
//! Units that have to move anyway are displaced first. Guests of other nodes are moved only if that is allowed, because
//! each such move disturbs an uninvolved customer.

use super::super::instance::NodeIndex;
use super::super::load::NOWHERE;
use super::board::{PlacementBoard, UnitIndex};
use super::greedy::{FitStrategy, find_best_node};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DisplaceScope {
    /// Only guests that move anyway may be displaced.
    MustMove,
    /// Guests of other nodes may be displaced too.
    All,
}

/// The maximum number of placement units on one node that the search tries to displace.
const TRIED_MAX: usize = 40;

/// Places an unassigned group of guests by displacing a chain of at most `depth` others. On failure the board is
/// unchanged.
pub(crate) fn try_placing_by_displacing_others(
    board: &mut PlacementBoard,
    unit: UnitIndex,
    scope: DisplaceScope,
    max_chain_length: usize,
) -> bool {
    if let Some(node) = find_best_node(board, unit, FitStrategy::Tight) {
        board.assign_unit(unit, node);
        return true;
    }
    if max_chain_length == 0 || board.fuel <= 0 {
        return false;
    }
    for node in targets_by_memory_deficit(board, unit) {
        if board.fuel <= 0 {
            return false;
        }
        let several_first = max_displaced_mib(board, unit, node) < i64::MAX;
        if (several_first && try_displacing_several_units(board, unit, node, scope))
            || try_displacing_one_unit(board, unit, node, scope, max_chain_length)
            || (!several_first && try_displacing_several_units(board, unit, node, scope))
        {
            return true;
        }
    }
    false
}

/// Returns the possible targets of a group of guests, starting with the one that lacks the least memory.
fn targets_by_memory_deficit(board: &PlacementBoard, unit: UnitIndex) -> Vec<NodeIndex> {
    let u = &board.units[unit];
    let mut nodes: Vec<(i64, NodeIndex)> =
        u.targets.iter().map(|node| (u.memory - board.load.memory[*node] + board.reserved[*node], *node)).collect();
    nodes.sort_unstable();
    nodes.into_iter().map(|(_, node)| node).collect()
}

fn displaceable_units(board: &mut PlacementBoard, node: NodeIndex, scope: DisplaceScope) -> Vec<UnitIndex> {
    let mut units = board.units_placed_on(node);
    if scope == DisplaceScope::All {
        units.extend(board.movable_resident_units(node));
    }
    units
}

/// Displaces the smallest group of guests that frees enough room on `node`. Then places the displaced group, by its own
/// chain if necessary.
fn try_displacing_one_unit(
    board: &mut PlacementBoard,
    unit: UnitIndex,
    node: NodeIndex,
    scope: DisplaceScope,
    max_chain_length: usize,
) -> bool {
    let mut others = displaceable_units(board, node, scope);
    others.sort_by_key(|u| (!board.units[*u].must_move, board.units[*u].memory, *u));
    let missing = board.units[unit].memory - board.load.memory[node] + board.reserved[node];
    let mut tried = 0;
    for other in others {
        if board.units[other].memory < missing && missing > 0 {
            continue;
        }
        tried += 1;
        if tried > TRIED_MAX || board.fuel <= 0 {
            break;
        }
        let mark = board.create_checkpoint();
        board.unassign_unit(other);
        if board.fits_on(unit, node) {
            board.assign_unit(unit, node);
            // At the last level of the chain, continue only with a smaller placement unit. This keeps two units from
            // displacing each other forever.
            let smaller = board.units[other].memory < board.units[unit].memory || max_chain_length > 1;
            let deeper = if smaller { max_chain_length - 1 } else { 0 };
            if try_placing_by_displacing_others(board, other, scope, deeper) {
                return true;
            }
        }
        board.roll_back_to(mark);
    }
    false
}

/// Displaces several groups of guests from `node` until `unit` fits. It takes a few large ones, or, if time is short,
/// smaller ones that can move in parallel.
fn try_displacing_several_units(
    board: &mut PlacementBoard,
    unit: UnitIndex,
    node: NodeIndex,
    scope: DisplaceScope,
) -> bool {
    let mark = board.create_checkpoint();
    let Some(apart) = conflicting_units(board, unit, node, scope) else { return false };
    for other in apart {
        if !try_moving_elsewhere(board, other, node) {
            board.roll_back_to(mark);
            return false;
        }
    }
    let piece = max_displaced_mib(board, unit, node);
    let mut others = displaceable_units(board, node, scope);
    others.sort_by_key(|u| (board.units[*u].memory, *u));
    while !board.fits_on(unit, node) {
        let missing = board.units[unit].memory - board.load.memory[node] + board.reserved[node];
        if board.fuel <= 0 || missing <= 0 {
            break;
        }
        // Pick the smallest placement unit that frees enough memory. If there is none, pick the largest within the size
        // limit, or else the smallest of all.
        let pick = |must_move: bool| {
            let size = |i: &usize| board.units[others[*i]].memory;
            let some = || (0..others.len()).filter(|i| board.units[others[*i]].must_move == must_move);
            let enough = some().filter(|i| size(i) >= missing && size(i) <= piece).min_by_key(size);
            enough.or_else(|| some().filter(|i| size(i) <= piece).max_by_key(size)).or_else(|| some().min_by_key(size))
        };
        let Some(i) = pick(true).or_else(|| pick(false)) else { break };
        let other = others.remove(i);
        if board.at[other] == node && other != unit {
            try_moving_elsewhere(board, other, node);
        }
    }
    if board.fits_on(unit, node) {
        board.assign_unit(unit, node);
        return true;
    }
    board.roll_back_to(mark);
    false
}

/// Returns the groups of guests on the node that strict anti-affinity rules keep apart from `unit`. Returns `None` if
/// one of them cannot be moved.
fn conflicting_units(
    board: &mut PlacementBoard,
    unit: UnitIndex,
    node: NodeIndex,
    scope: DisplaceScope,
) -> Option<Vec<UnitIndex>> {
    let guests = board.units[unit].guests.clone();
    let others = guests.iter().flat_map(|g| board.ties.guests_kept_apart_from(board.inst, *g));
    let there: Vec<_> = others.filter(|o| board.load.place[*o] == node).collect();
    let units = there.into_iter().map(|guest| board.unit_of_guest(guest));
    let units: Option<Vec<UnitIndex>> = units.collect();
    units.filter(|units| units.iter().all(|u| scope == DisplaceScope::All || board.units[*u].must_move))
}

/// Returns the maximum size in MiB of a group of guests that is displaced to make room for `unit`. There is a limit
/// only if moving `unit` takes most of the plan's time, because it then cannot wait for another long move. Several
/// smaller groups are displaced in parallel instead.
fn max_displaced_mib(board: &PlacementBoard, unit: UnitIndex, node: NodeIndex) -> i64 {
    let spare = board.bound - board.min_move_secs(unit);
    if spare > 0.3 * board.bound {
        return i64::MAX;
    }
    let missing = board.units[unit].memory - board.load.memory[node] + board.reserved[node];
    let streams = (board.inst.nodes[node].nic / board.inst.params.stream).ceil().max(1.0) as i64;
    (missing / streams).max(1)
}

fn try_moving_elsewhere(board: &mut PlacementBoard, unit: UnitIndex, excluded_node: NodeIndex) -> bool {
    let mark = board.create_checkpoint();
    board.unassign_unit(unit);
    match find_best_other_node(board, unit, excluded_node) {
        Some(to) => {
            board.assign_unit(unit, to);
            true
        }
        None => {
            board.roll_back_to(mark);
            false
        }
    }
}

fn find_best_other_node(board: &mut PlacementBoard, unit: UnitIndex, excluded_node: NodeIndex) -> Option<NodeIndex> {
    let keep_before = board.reserved[excluded_node];
    board.reserved[excluded_node] = i64::MAX / 4;
    let memory = board.units[unit].memory;
    let found = if memory > 0 { find_best_node(board, unit, FitStrategy::Tight) } else { None };
    board.reserved[excluded_node] = keep_before;
    found.filter(|node| *node != excluded_node)
}

/// Undoes moves that were meant to make room and turned out to be unnecessary.
pub(crate) fn undo_needless_moves(board: &mut PlacementBoard) {
    for unit in board.to_move..board.units.len() {
        let home = board.units[unit].home;
        let at = board.at[unit];
        if at == home || at == NOWHERE || board.units[unit].pinned {
            continue;
        }
        board.unassign_unit(unit);
        // A placement unit's own node is not among its possible targets, so check that node's load directly.
        let guests = board.units[unit].guests.clone();
        let mut put = 0;
        for guest in &guests {
            if board.load.refusal_reason(board.ties, *guest, home).is_some() {
                break;
            }
            board.load.assign_guest(*guest, home);
            put += 1;
        }
        for guest in &guests[..put] {
            board.load.unassign_guest(*guest);
        }
        let room = put == guests.len() && board.load.memory[home] - board.reserved[home] >= board.units[unit].memory;
        board.assign_unit(unit, if room { home } else { at });
    }
}
