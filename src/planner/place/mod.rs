//! Chooses every guest's target. Hard rules always hold. The other goals are, in order: fewest guests left behind,
//! surviving the loss of one more node (N+1), an early end of the drain, balance, and few moves.
//!
//! Greedy placement comes first and is enough for most clusters. For the guests that it leaves behind, the search
//! rearranges the guests that move anyway, then tries exact packing, and finally moves guests of other nodes. Every
//! search has a budget ("fuel") that counts fit checks instead of seconds, so it ends, and gives the same plan on every
//! machine.

mod balance;
mod board;
mod displace;
mod exact;
mod exchange;
mod greedy;
mod spare;

use balance::balance_memory;
pub(crate) use balance::memory_imbalance;
pub(crate) use board::{PlacementBoard, UnitIndex};
use displace::{DisplaceScope, try_placing_by_displacing_others, undo_needless_moves};
use exact::try_exact_packing;
use exchange::unplace_large_units_to_fit_more;
pub(crate) use greedy::{FitStrategy, find_best_node};
use greedy::{UnitOrder, place_greedily, sort_units};
use spare::try_reaching_n_plus_one;

use super::instance::{GuestIndex, NodeIndex, PlannerInstance, PlannerNPlusOne};
use super::load::{AffinityIndex, NOWHERE};
use super::n_plus_one::HaGuests;
use super::options::PlannerOptions;

/// The budgets of the searches, in fit checks. A million checks take about ten milliseconds.
const FUEL_CHAINS: u64 = 1_500_000;
const FUEL_EXACT: u64 = 20_000_000;
const FUEL_ROOM: u64 = 6_000_000;
const FUEL_SPARE: u64 = 4_000_000;
const FUEL_SPREAD: u64 = 1_000_000;

/// The longest chain of guests that displace one another. Longer chains cost much and find little.
const CHAIN_MAX: usize = 3;

/// Places every guest that can be placed. The rest stay unassigned on the returned board.
pub(crate) fn place_all_guests<'a>(
    inst: &'a PlannerInstance,
    affinity: &'a AffinityIndex,
    lower_bound_secs: f64,
    ha_guests: &HaGuests,
    options: &PlannerOptions,
) -> PlacementBoard<'a> {
    let fuel = |budget: u64| options.effort.scale_search_budget(budget) as i64;
    let mut board = PlacementBoard::new(inst, affinity, lower_bound_secs, options);
    place_on_earlier_plan_targets(&mut board, &options.keep);
    try_greedy_strategies(&mut board);
    if !board.unplaced_units().is_empty() {
        place_by_displacement_chains(&mut board, DisplaceScope::MustMove, fuel(FUEL_CHAINS));
    }
    if !board.unplaced_units().is_empty() {
        board.fuel = fuel(FUEL_EXACT);
        try_exact_packing(&mut board);
    }
    if !board.unplaced_units().is_empty() {
        place_by_displacement_chains(&mut board, DisplaceScope::All, fuel(FUEL_ROOM));
        undo_needless_moves(&mut board);
    }
    // Do not rebalance if targets are kept from an earlier plan: balance is no reason to change them.
    if options.keep.is_empty() {
        board.fuel = fuel(FUEL_SPREAD);
        balance_memory(&mut board, &mut |_| false);
    }
    if inst.params.n_plus_one != PlannerNPlusOne::Off
        && !ha_guests.nodes_failing_n_plus_one(&board.load, board.ties).is_empty()
    {
        board.fuel = fuel(FUEL_SPARE);
        let safe = try_reaching_n_plus_one(&mut board, ha_guests, inst.params.n_plus_one);
        if !safe && inst.params.n_plus_one == PlannerNPlusOne::Required {
            drop_moves_that_worsen_n_plus_one(&mut board, ha_guests);
        }
        board.fuel = fuel(FUEL_SPREAD);
        rebalance_keeping_n_plus_one(&mut board, ha_guests);
    }
    board
}

/// Places guests on the targets of an earlier plan, where those still fit. Guests that make room go first, and the pass
/// repeats while it makes progress.
fn place_on_earlier_plan_targets(board: &mut PlacementBoard, kept_targets: &[(GuestIndex, NodeIndex)]) {
    let inst = board.inst;
    let (leavers, others): (Vec<_>, Vec<_>) =
        kept_targets.iter().copied().partition(|(guest, _)| inst.must_move(*guest));
    let mut waiting: Vec<(GuestIndex, NodeIndex)> = others.into_iter().chain(leavers).collect();
    loop {
        let before = waiting.len();
        waiting.retain(|(guest, to)| {
            let Some(unit) = board.unit_of_guest(*guest) else { return false };
            if board.at[unit] != *to && !board.fits_on(unit, *to) {
                return true;
            }
            board.assign_unit(unit, *to);
            false
        });
        if waiting.len() == before {
            return;
        }
    }
}

/// Tries several greedy strategies, and keeps the result that leaves the fewest guests behind.
fn try_greedy_strategies(board: &mut PlacementBoard) {
    let all: Vec<UnitIndex> = board.unplaced_units();
    let mut best: Option<(usize, Vec<usize>)> = None;
    let attempts = [
        (UnitOrder::Largest, FitStrategy::Even),
        (UnitOrder::FewestTargets, FitStrategy::Even),
        (UnitOrder::Largest, FitStrategy::Tight),
        (UnitOrder::FewestTargets, FitStrategy::Tight),
        (UnitOrder::Smallest, FitStrategy::Tight),
    ];
    let mark = board.create_checkpoint();
    for (by, fit) in attempts {
        board.roll_back_to(mark);
        let ordered = sort_units(board, all.clone(), by);
        place_greedily(board, &ordered, fit);
        let behind = board.unplaced_guest_count();
        if best.as_ref().is_none_or(|(least, _)| behind < *least) {
            best = Some((behind, board.at.clone()));
        }
        if behind == 0 {
            break;
        }
    }
    if let Some((_, at)) = best {
        board.restore_assignments(&at);
    }
}

/// Tries to place each unplaced group of guests, largest first, by displacing a chain of others. Then exchanges one
/// large group for several small ones.
fn place_by_displacement_chains(board: &mut PlacementBoard, scope: DisplaceScope, fit_check_budget: i64) {
    board.fuel = fit_check_budget;
    for depth in 1..=CHAIN_MAX {
        let left = board.unplaced_units();
        for unit in sort_units(board, left, UnitOrder::Largest) {
            try_placing_by_displacing_others(board, unit, scope, depth);
        }
        if board.unplaced_units().is_empty() || board.fuel <= 0 {
            break;
        }
    }
    board.fuel = board.fuel.max(fit_check_budget / 4);
    unplace_large_units_to_fit_more(board, scope);
}

/// Rebalances after room was reserved for N+1, without making N+1 worse.
fn rebalance_keeping_n_plus_one(board: &mut PlacementBoard, ha_guests: &HaGuests) {
    /// Limits the N+1 checks, each of which takes a millisecond on a large cluster.
    const CHECKS_MAX: usize = 300;
    let fails = |board: &PlacementBoard| ha_guests.nodes_failing_n_plus_one(&board.load, board.ties).len();
    let least = fails(board);
    let mut checks = 0;
    balance_memory(board, &mut |board| {
        checks += 1;
        checks > CHECKS_MAX || fails(board) > least
    });
}

/// Used when N+1 is required but would fail if all guests moved. Moves as many guests as N+1 allows, trying them in two
/// different orders.
fn drop_moves_that_worsen_n_plus_one(board: &mut PlacementBoard, ha_guests: &HaGuests) {
    let placed: Vec<UnitIndex> = (0..board.to_move).filter(|u| board.at[*u] != NOWHERE).collect();
    let with_all = ha_guests.nodes_failing_n_plus_one(&board.load, board.ties).len();
    let before = board.at.clone();
    for unit in &placed {
        board.unassign_unit(*unit);
    }
    undo_needless_moves(board);
    let least = ha_guests.nodes_failing_n_plus_one(&board.load, board.ties).len();
    if least >= with_all {
        // Leaving guests behind would not improve N+1, because it already failed before the plan.
        board.restore_assignments(&before);
        return;
    }
    let mark = board.create_checkpoint();
    let mut best: Option<(usize, Vec<usize>)> = None;
    for by in [UnitOrder::Largest, UnitOrder::Smallest] {
        board.roll_back_to(mark);
        let all: Vec<UnitIndex> = (0..board.to_move).collect();
        for unit in sort_units(board, all, by) {
            place_unit_keeping_n_plus_one(board, ha_guests, unit, least);
        }
        let behind = board.unplaced_guest_count();
        if best.as_ref().is_none_or(|(fewest, _)| behind < *fewest) {
            best = Some((behind, board.at.clone()));
        }
    }
    if let Some((_, at)) = best {
        board.restore_assignments(&at);
    }
}

/// Places a group of guests on the emptiest node that does not make N+1 worse, or leaves it unassigned.
fn place_unit_keeping_n_plus_one(
    board: &mut PlacementBoard,
    ha_guests: &HaGuests,
    unit: UnitIndex,
    fragile_nodes_max: usize,
) {
    /// The number of nodes to try. If the emptiest ones break N+1, the others almost certainly do too.
    const TRIED_MAX: usize = 12;
    let mut nodes = board.units[unit].targets.clone();
    nodes.sort_by(|a, b| board.memory_fill_ratio(*a, 0).total_cmp(&board.memory_fill_ratio(*b, 0)).then(a.cmp(b)));
    nodes.retain(|node| board.fits_on(unit, *node));
    for node in nodes.into_iter().take(TRIED_MAX) {
        let mark = board.create_checkpoint();
        board.assign_unit(unit, node);
        if ha_guests.nodes_failing_n_plus_one(&board.load, board.ties).len() <= fragile_nodes_max {
            return;
        }
        board.roll_back_to(mark);
    }
}

#[cfg(test)]
mod tests;
