//! Makes room for N+1. Spreading guests evenly can leave no node with enough free memory for a failed node's guests.
//! Some nodes then keep a gap of memory free.
//!
//! The gaps are reserved first, and arriving guests are spread over the other nodes. Then single moves are tried, each
//! with a full N+1 check. Guests of other nodes move only if N+1 is required and nothing else helps.

use super::super::instance::{NodeIndex, PlannerNPlusOne};
use super::super::load::NOWHERE;
use super::super::n_plus_one::HaGuests;
use super::board::{PlacementBoard, UnitIndex};
use super::greedy::{FitStrategy, UnitOrder, place_greedily, sort_units};

/// The maximum number of nodes that keep a gap of memory free for N+1.
const GAPS_MAX: usize = 16;

/// Improves N+1 without leaving more guests behind. Returns `true` if the loss of any node can be absorbed.
pub(crate) fn try_reaching_n_plus_one(
    board: &mut PlacementBoard,
    ha_guests: &HaGuests,
    n_plus_one: PlannerNPlusOne,
) -> bool {
    let fails = |board: &PlacementBoard| ha_guests.nodes_failing_n_plus_one(&board.load, board.ties);
    let mut failing = fails(board);
    if failing.is_empty() {
        return true;
    }
    let mut best = (failing.len(), board.at.clone());
    let behind = board.unplaced_guest_count();
    for size in reserve_sizes_to_try_mib(board, &failing) {
        for gaps in 1..=GAPS_MAX.min(board.reserved.len()) {
            if board.fuel <= 0 {
                break;
            }
            place_again_reserving_free_memory(board, gaps, size);
            if board.unplaced_guest_count() <= behind {
                let now = fails(board).len();
                if now < best.0 {
                    best = (now, board.at.clone());
                }
                if now == 0 {
                    board.reserved.fill(0);
                    return true;
                }
            }
        }
    }
    board.reserved.fill(0);
    board.restore_assignments(&best.1);
    failing = fails(board);
    improve_n_plus_one_by_single_moves(board, ha_guests, &mut failing, false);
    if !failing.is_empty() && n_plus_one == PlannerNPlusOne::Required {
        improve_n_plus_one_by_single_moves(board, ha_guests, &mut failing, true);
    }
    failing.is_empty()
}

/// The gap sizes worth reserving, in MiB: those of the largest HA guests on the nodes that fail N+1.
fn reserve_sizes_to_try_mib(board: &PlacementBoard, fragile_nodes: &[NodeIndex]) -> Vec<i64> {
    let guests = board.inst.guests.iter().enumerate();
    let mut sizes: Vec<i64> = guests
        .filter(|(at, g)| g.ha && g.running && fragile_nodes.contains(&board.load.place[*at]))
        .map(|(_, g)| g.memory)
        .collect();
    sizes.sort_unstable_by(|a, b| b.cmp(a));
    sizes.dedup();
    sizes.truncate(3);
    sizes
}

/// Places all moving guests again, so that the `gap_count` emptiest nodes keep `gap_mib` free.
fn place_again_reserving_free_memory(
    board: &mut PlacementBoard,
    reserving_node_count: usize,
    reserved_mib_per_node: i64,
) {
    let all: Vec<UnitIndex> = (0..board.to_move).collect();
    for unit in &all {
        if board.at[*unit] != NOWHERE {
            board.unassign_unit(*unit);
        }
    }
    board.reserved.fill(0);
    let mut nodes: Vec<NodeIndex> = board.inst.remaining_nodes().collect();
    nodes.sort_by_key(|n| (std::cmp::Reverse(board.load.memory[*n]), *n));
    for node in nodes.into_iter().take(reserving_node_count) {
        board.reserved[node] = reserved_mib_per_node.min(board.load.memory[node]).max(0);
    }
    let largest = sort_units(board, all, UnitOrder::Largest);
    let mark = board.create_checkpoint();
    place_greedily(board, &largest, FitStrategy::Even);
    if !board.unplaced_units().is_empty() {
        board.roll_back_to(mark);
        place_greedily(board, &largest, FitStrategy::Tight);
    }
}

/// Moves one group of guests at a time, as long as that reduces the number of nodes that fail N+1. Guests that move
/// anyway and emptier targets are tried first.
fn improve_n_plus_one_by_single_moves(
    board: &mut PlacementBoard,
    ha_guests: &HaGuests,
    fragile_nodes: &mut Vec<NodeIndex>,
    include_residents: bool,
) {
    /// Limits the N+1 checks, each of which costs as much as planning a small cluster.
    const CHECKS_MAX: usize = 400;
    let mut checks = 0;
    while !fragile_nodes.is_empty() {
        let mut units: Vec<UnitIndex> = (0..board.to_move).filter(|u| board.at[*u] != NOWHERE).collect();
        if include_residents {
            let nodes: Vec<NodeIndex> = board.inst.remaining_nodes().collect();
            for node in nodes {
                units.extend(board.movable_resident_units(node));
            }
        }
        units.retain(|u| board.units[*u].memory > 0);
        units.sort_by_key(|u| (!board.units[*u].must_move, std::cmp::Reverse(board.units[*u].memory), *u));
        if !try_one_move_improving_n_plus_one(board, ha_guests, fragile_nodes, &units, &mut checks, CHECKS_MAX) {
            return;
        }
    }
}

fn try_one_move_improving_n_plus_one(
    board: &mut PlacementBoard,
    ha_guests: &HaGuests,
    fragile_nodes: &mut Vec<NodeIndex>,
    units: &[UnitIndex],
    checks_made: &mut usize,
    checks_max: usize,
) -> bool {
    for unit in units {
        let mut nodes = board.units[*unit].targets.clone();
        nodes.sort_by(|a, b| board.memory_fill_ratio(*a, 0).total_cmp(&board.memory_fill_ratio(*b, 0)).then(a.cmp(b)));
        let from = board.at[*unit];
        for node in nodes.into_iter().filter(|n| *n != from) {
            if *checks_made >= checks_max || board.fuel <= 0 {
                return false;
            }
            if !board.fits_on(*unit, node) {
                continue;
            }
            let mark = board.create_checkpoint();
            board.assign_unit(*unit, node);
            *checks_made += 1;
            let now = ha_guests.nodes_failing_n_plus_one(&board.load, board.ties);
            if now.len() < fragile_nodes.len() {
                *fragile_nodes = now;
                return true;
            }
            board.roll_back_to(mark);
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::super::super::load::AffinityIndex;
    use super::super::super::tests::{live_guest, quick_options, test_instance};
    use super::*;

    #[test]
    fn gap_sizes_are_those_of_the_largest_ha_guests_on_failing_nodes() {
        let all = [10, 50, 20, 30, 50, 40].map(|gib| live_guest("g", 1, gib * 1000));
        let mut inst = test_instance(3, all.to_vec());
        inst.guests[3].ha = false;
        inst.guests[5].node = 2;
        let ties = AffinityIndex::from_instance(&inst);
        let board = PlacementBoard::new(&inst, &ties, 0.0, &quick_options());
        assert_eq!(reserve_sizes_to_try_mib(&board, &[1]), [50_000, 20_000, 10_000]);
        assert_eq!(reserve_sizes_to_try_mib(&board, &[1, 2]), [50_000, 40_000, 20_000]);
    }
}
