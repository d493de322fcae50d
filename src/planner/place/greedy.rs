//! Greedy placement: the most demanding guests first, each on the emptiest node or in the tightest gap.

use super::super::instance::NodeIndex;
use super::super::load::NOWHERE;
use super::board::{PlacementBoard, UnitIndex};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FitStrategy {
    /// Choose the node with the lowest memory use, which balances the cluster.
    Even,
    /// Choose the smallest gap that is large enough, which preserves the large gaps.
    Tight,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum UnitOrder {
    Largest,
    /// Smallest first, which leaves the fewest guests behind if not all fit.
    Smallest,
    /// The guests with the fewest possible targets first, then the largest.
    FewestTargets,
}

/// Sorts groups of guests into the order in which they are placed.
pub(crate) fn sort_units(board: &PlacementBoard, mut units: Vec<UnitIndex>, order: UnitOrder) -> Vec<UnitIndex> {
    let need = |u: &UnitIndex| {
        let service = &board.units[*u];
        (service.memory, service.cpus)
    };
    match order {
        UnitOrder::Largest => units.sort_by_key(|u| (std::cmp::Reverse(need(u)), *u)),
        UnitOrder::Smallest => units.sort_by_key(|u| (need(u), *u)),
        UnitOrder::FewestTargets => units.sort_by_key(|u| {
            let few = board.units[*u].targets.len();
            (few, std::cmp::Reverse(need(u)), *u)
        }),
    }
    units
}

/// Places the unassigned groups of guests in the given order. A group that fits nowhere stays unassigned.
pub(crate) fn place_greedily(board: &mut PlacementBoard, ordered_units: &[UnitIndex], fit: FitStrategy) {
    for unit in ordered_units {
        if board.at[*unit] == NOWHERE
            && let Some(node) = find_best_node(board, *unit, fit)
        {
            board.assign_unit(*unit, node);
        }
    }
}

/// Returns the best node that accepts this group of guests. Nodes are ranked by lateness of arrival, then by the
/// guests' preference, then by `fit`.
pub(crate) fn find_best_node(board: &mut PlacementBoard, unit: UnitIndex, fit: FitStrategy) -> Option<NodeIndex> {
    let memory = board.units[unit].memory;
    let mut found: Option<((f64, bool, f64), NodeIndex)> = None;
    for i in 0..board.units[unit].targets.len() {
        let node = board.units[unit].targets[i];
        let even = board.memory_fill_ratio(node, memory);
        let liked = &board.units[unit].prefer;
        let is_unpreferred = !liked.is_empty() && liked.binary_search(&node).is_err();
        let score = match fit {
            FitStrategy::Even => even,
            FitStrategy::Tight => (board.load.memory[node] - board.reserved[node] - memory) as f64,
        };
        let rank = (board.arrival_lateness_ratio(unit, node), is_unpreferred, score);
        if found.as_ref().is_none_or(|(least, _)| is_lexicographically_less(&rank, least)) && board.fits_on(unit, node)
        {
            found = Some((rank, node));
        }
    }
    found.map(|(_, node)| node)
}

fn is_lexicographically_less(a: &(f64, bool, f64), b: &(f64, bool, f64)) -> bool {
    a.0.total_cmp(&b.0).then(a.1.cmp(&b.1)).then(a.2.total_cmp(&b.2)).is_lt()
}
