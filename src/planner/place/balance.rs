//! Balances memory use among the nodes that remain in service. It only changes the targets of guests that have to move
//! anyway.

use super::super::instance::NodeIndex;
use super::super::load::NOWHERE;
use super::board::{PlacementBoard, UnitIndex};

/// The most passes over all pairs of placement units. The search ends earlier when nothing improves.
const PASSES_MAX: usize = 12;
/// The smallest decrease in the variance of memory use that counts as an improvement. It is the square of a negligible
/// share of a node's memory.
const IMPROVEMENT_MIN: f64 = 1e-10;

/// The remaining nodes' memory use, for computing how a move would change its variance.
struct MemoryBalance {
    /// Each node's memory use as a share of its size; 0 for nodes that do not remain.
    pressure: Vec<f64>,
    /// For each node, 1 divided by its memory size; 0 for nodes that do not remain in service.
    weight: Vec<f64>,
    count: f64,
    sum: f64,
}

impl MemoryBalance {
    fn from_board(board: &PlacementBoard) -> Self {
        let mut level = Self {
            pressure: vec![0.0; board.inst.nodes.len()],
            weight: vec![0.0; board.inst.nodes.len()],
            count: 0.0,
            sum: 0.0,
        };
        for node in board.inst.remaining_nodes() {
            level.pressure[node] = board.memory_fill_ratio(node, 0);
            level.weight[node] = 1.0 / board.inst.nodes[node].memory.max(1) as f64;
            level.count += 1.0;
            level.sum += level.pressure[node];
        }
        level
    }

    /// The change in the sum of squared deviations from the mean if `mib` moved from one node to the other.
    fn variance_change(&self, from: NodeIndex, to: NodeIndex, mib: f64) -> f64 {
        let out = mib * self.weight[from];
        let into = mib * self.weight[to];
        let squares = out * (out - 2.0 * self.pressure[from]) + into * (into + 2.0 * self.pressure[to]);
        let mean = self.sum + into - out;
        squares - (mean * mean - self.sum * self.sum) / self.count.max(1.0)
    }

    fn record_move(&mut self, from: NodeIndex, to: NodeIndex, mib: f64) {
        self.pressure[from] -= mib * self.weight[from];
        self.pressure[to] += mib * self.weight[to];
        self.sum += mib * (self.weight[to] - self.weight[from]);
    }
}

/// Standard deviation of memory use over the remaining nodes.
pub(crate) fn memory_imbalance(board: &PlacementBoard) -> f64 {
    let level = MemoryBalance::from_board(board);
    let mean = level.sum / level.count.max(1.0);
    let squares: f64 = board.inst.remaining_nodes().map(|n| (level.pressure[n] - mean).powi(2)).sum();
    (squares / level.count.max(1.0)).sqrt()
}

/// Balances memory use with single moves, swaps, and swaps of one placement unit for two. `veto` may reject each
/// change.
pub(crate) fn balance_memory(board: &mut PlacementBoard, is_change_rejected: &mut dyn FnMut(&PlacementBoard) -> bool) {
    let mut units: Vec<UnitIndex> = (0..board.to_move)
        .filter(|u| board.units[*u].memory > 0 && board.at[*u] != NOWHERE && board.units[*u].targets.len() > 1)
        .collect();
    units.sort_by_key(|u| (std::cmp::Reverse(board.units[*u].memory), *u));
    let mut search = BalanceSearch { level: MemoryBalance::from_board(board), board, veto: is_change_rejected };
    for _ in 0..PASSES_MAX {
        let mut better = false;
        for i in 0..units.len() {
            better |= search.try_single_move(units[i]);
            for j in i + 1..units.len() {
                better |= search.try_swap(&[units[i]], &[units[j]]);
            }
            if search.board.fuel <= 0 {
                return;
            }
        }
        if !better && !search.try_one_for_two_swaps(&units) {
            return;
        }
    }
}

struct BalanceSearch<'b, 'a, 'v> {
    board: &'b mut PlacementBoard<'a>,
    level: MemoryBalance,
    veto: &'v mut dyn FnMut(&PlacementBoard) -> bool,
}

impl BalanceSearch<'_, '_, '_> {
    fn try_single_move(&mut self, unit: UnitIndex) -> bool {
        let from = self.board.at[unit];
        let mib = self.board.units[unit].memory as f64;
        let now = self.board.arrival_lateness_ratio(unit, from);
        let mut best: Option<(f64, NodeIndex)> = None;
        for i in 0..self.board.units[unit].targets.len() {
            let to = self.board.units[unit].targets[i];
            let change = self.level.variance_change(from, to, mib);
            let worth = to != from && change < best.map_or(-IMPROVEMENT_MIN, |(least, _)| least);
            if worth && self.board.fits_on(unit, to) && self.is_acceptable_target(unit, to, now) {
                best = Some((change, to));
            }
        }
        let Some((_, to)) = best else { return false };
        let mark = self.board.create_checkpoint();
        self.board.assign_unit(unit, to);
        if (self.veto)(self.board) {
            self.board.roll_back_to(mark);
            return false;
        }
        self.level.record_move(from, to, mib);
        true
    }

    /// Swaps the nodes of the two sets of placement units, if that fits and improves the balance.
    fn try_swap(&mut self, first_units: &[UnitIndex], second_units: &[UnitIndex]) -> bool {
        let a = self.board.at[first_units[0]];
        let b = self.board.at[second_units[0]];
        if a == b {
            return false;
        }
        let sum = |units: &[UnitIndex]| units.iter().map(|u| self.board.units[*u].memory).sum::<i64>() as f64;
        let mib = sum(first_units) - sum(second_units);
        if mib == 0.0 || self.level.variance_change(a, b, mib) > -IMPROVEMENT_MIN {
            return false;
        }
        let mark = self.board.create_checkpoint();
        let late =
            first_units.iter().chain(second_units).map(|u| self.board.arrival_lateness_ratio(*u, self.board.at[*u]));
        let late = late.fold(0.0, f64::max);
        for unit in first_units.iter().chain(second_units) {
            self.board.unassign_unit(*unit);
        }
        for (units, to) in [(first_units, b), (second_units, a)] {
            for unit in units {
                if !self.board.fits_on(*unit, to) || !self.is_acceptable_target(*unit, to, late) {
                    self.board.roll_back_to(mark);
                    return false;
                }
                self.board.assign_unit(*unit, to);
            }
        }
        if (self.veto)(self.board) {
            self.board.roll_back_to(mark);
            return false;
        }
        self.level.record_move(a, b, mib);
        true
    }

    /// Swaps one placement unit for two on another node, which evens out the last few MiB when sizes are coarse.
    fn try_one_for_two_swaps(&mut self, units: &[UnitIndex]) -> bool {
        /// One-for-two swaps are tried only up to this many placement units. With more units, one-for-one swaps offer
        /// enough choice.
        const UNITS_MAX: usize = 64;
        if units.len() > UNITS_MAX {
            return false;
        }
        let mut better = false;
        for one in units {
            for (j, two) in units.iter().enumerate() {
                for three in &units[j + 1..] {
                    let apart = one != two && one != three && self.board.at[*two] == self.board.at[*three];
                    if apart && self.try_swap(&[*one], &[*two, *three]) {
                        better = true;
                    }
                }
            }
            if self.board.fuel <= 0 {
                break;
            }
        }
        better
    }

    /// Whether the target is acceptable in the two respects that matter more than balance: the guests arrive no later
    /// than allowed, and the target is among their preferred nodes, if they have any.
    fn is_acceptable_target(&self, unit: UnitIndex, target: NodeIndex, lateness_max: f64) -> bool {
        let u = &self.board.units[unit];
        let liked = u.prefer.is_empty() || u.prefer.binary_search(&target).is_ok();
        liked && self.board.arrival_lateness_ratio(unit, target) <= lateness_max
    }
}
