//! An exact search for placements in a nearly full cluster. It fills one node after another, leaving as little memory
//! unused as possible. It tries all combinations until its search budget runs out.
//!
//! Two rules keep the search small enough to solve what greedy placement cannot. It goes on to the next node only when
//! no remaining guest fits on the current one. It also limits the total memory that may stay unused.

use super::super::instance::NodeIndex;
use super::super::load::NOWHERE;
use super::board::{PlacementBoard, UnitIndex};

/// The exact search is skipped if there are more placement units than this. Greedy placement and displacing other
/// guests work better for such problems.
const UNITS_MAX: usize = 96;
const NODES_MAX: usize = 48;

struct ExactSearch<'b, 'a> {
    board: &'b mut PlacementBoard<'a>,
    /// The units to place, largest first.
    units: Vec<UnitIndex>,
    /// For each unit, whether the next one is interchangeable with it.
    twin: Vec<bool>,
    nodes: Vec<NodeIndex>,
    /// For each position in `units`, the total memory of the units from there on.
    rest: Vec<i64>,
    /// The most memory that one node may leave unused, in MiB.
    cap: i64,
}

/// Places all guests that have to move, or restores the board and returns `false`. Only memory makes packings tight, so
/// guests that need no memory are placed afterwards.
pub(crate) fn try_exact_packing(board: &mut PlacementBoard) -> bool {
    let all: Vec<UnitIndex> = (0..board.to_move).collect();
    let mut units: Vec<UnitIndex> = all.iter().copied().filter(|u| board.units[*u].memory > 0).collect();
    let mut nodes: Vec<NodeIndex> = units.iter().flat_map(|u| board.units[*u].targets.clone()).collect();
    nodes.sort_unstable();
    nodes.dedup();
    if units.len() > UNITS_MAX || nodes.len() > NODES_MAX {
        return false;
    }
    let before = board.at.clone();
    let mark = board.create_checkpoint();
    for unit in &all {
        if board.at[*unit] != NOWHERE {
            board.unassign_unit(*unit);
        }
    }
    units.sort_by_key(|u| (std::cmp::Reverse(board.units[*u].memory), *u));
    let free = |board: &PlacementBoard, node: &NodeIndex| (board.load.memory[*node] - board.reserved[*node]).max(0);
    nodes.sort_by_key(|node| (free(board, node), *node));
    let wanted: i64 = units.iter().map(|u| board.units[*u].memory).sum();
    let waste = nodes.iter().map(|node| free(board, node)).sum::<i64>() - wanted;
    // Give up at once if a placement unit fits nowhere even with all others unassigned; the search would only prove
    // that slowly.
    let hopeless =
        (0..all.len()).any(|u| !nodes.iter().any(|node| board.fits_on(u, *node)) && !needs_no_memory(board, u));
    if waste < 0 || hopeless {
        board.roll_back_to(mark);
        return false;
    }
    let mut rest: Vec<i64> = units.iter().rev().fold(vec![0], |mut sums, u| {
        sums.push(sums.last().copied().unwrap_or(0) + board.units[*u].memory);
        sums
    });
    rest.reverse();
    let twin = units.windows(2).map(|pair| are_interchangeable(board, pair[0], pair[1])).chain([false]).collect();
    let mut search = ExactSearch { board, units, twin, nodes, rest, cap: 0 };
    let found = search.try_packing_with_growing_waste_limit(waste);
    let board = search.board;
    if found && place_memoryless_units(board, &all) {
        return true;
    }
    board.restore_assignments(&before);
    false
}

/// Whether the guests need no memory. Such guests may go to nodes that the exact search does not consider.
fn needs_no_memory(board: &PlacementBoard, unit: UnitIndex) -> bool {
    board.units[unit].memory == 0
}

fn place_memoryless_units(board: &mut PlacementBoard, units: &[UnitIndex]) -> bool {
    super::greedy::place_greedily(board, units, super::greedy::FitStrategy::Even);
    board.unplaced_units().is_empty()
}

/// Whether the two groups of guests fit in exactly the same places.
fn are_interchangeable(board: &PlacementBoard, a: UnitIndex, b: UnitIndex) -> bool {
    let a = &board.units[a];
    let b = &board.units[b];
    let plain = |guests: &[usize]| {
        guests.len() == 1 && board.ties.guests_kept_apart_from(board.inst, guests[0]).next().is_none() && {
            let guest = &board.inst.guests[guests[0]];
            guest.devices.is_empty() && guest.disks.iter().all(|(st, _)| board.inst.storages[*st].shared)
        }
    };
    a.memory == b.memory && a.cpus == b.cpus && a.targets == b.targets && plain(&a.guests) && plain(&b.guests)
}

impl ExactSearch<'_, '_> {
    /// Repeats the search with a growing limit on the memory that one node may leave unused. The first limit is an even
    /// share of `allowed_waste_mib`. Starting low keeps one badly filled node from using up the allowance of all later
    /// nodes.
    fn try_packing_with_growing_waste_limit(&mut self, allowed_waste_mib: i64) -> bool {
        let fuel = self.board.fuel;
        let evenly = allowed_waste_mib / self.nodes.len().max(1) as i64;
        let mark = self.board.create_checkpoint();
        let caps = [evenly, 2 * evenly + 1, 4 * evenly + 3, 8 * evenly + 7, allowed_waste_mib];
        self.board.fuel = 0;
        for cap in caps {
            self.cap = cap;
            // Search once starting with the nodes that have the least room, and once starting with those that have the
            // most. Either kind of node may be the hardest to fill.
            for _ in 0..2 {
                // Search budget that one pass leaves unused is added to the next.
                self.board.fuel += fuel / 10;
                if self.try_packing_from_node(0, allowed_waste_mib) {
                    return true;
                }
                self.board.roll_back_to(mark);
                self.nodes.reverse();
            }
        }
        false
    }

    fn try_packing_from_node(&mut self, node_position: usize, allowed_waste_mib: i64) -> bool {
        if self.units.iter().all(|u| self.board.at[*u] != NOWHERE) {
            return true;
        }
        match self.nodes.get(node_position) {
            Some(node) => self.fill_node(node_position, *node, 0, allowed_waste_mib),
            None => false,
        }
    }

    /// Adds placement units to the node, starting at `first_unit_position`, and then continues with the next node.
    fn fill_node(
        &mut self,
        node_position: usize,
        node: NodeIndex,
        first_unit_position: usize,
        allowed_waste_mib: i64,
    ) -> bool {
        let room = self.board.load.memory[node] - self.board.reserved[node];
        // Give up if even all remaining guests together would leave too much memory unused on this node.
        if room - self.rest[first_unit_position] > allowed_waste_mib.min(self.cap) {
            return false;
        }
        let mut skip_twins = false;
        for i in first_unit_position..self.units.len() {
            let unit = self.units[i];
            let skip = std::mem::replace(&mut skip_twins, false);
            if self.board.at[unit] != NOWHERE {
                skip_twins = skip && self.twin[i];
                continue;
            }
            if skip {
                skip_twins = self.twin[i];
                continue;
            }
            if self.board.fuel <= 0 {
                return false;
            }
            if self.board.units[unit].memory <= room && self.board.fits_on(unit, node) {
                let mark = self.board.create_checkpoint();
                self.board.assign_unit(unit, node);
                if self.fill_node(node_position, node, i + 1, allowed_waste_mib) {
                    return true;
                }
                self.board.roll_back_to(mark);
                skip_twins = self.twin[i];
            }
        }
        let fuller = (0..self.units.len()).any(|i| {
            let unit = self.units[i];
            self.board.at[unit] == NOWHERE && self.board.fits_on(unit, node)
        });
        !fuller
            && room.max(0) <= allowed_waste_mib.min(self.cap)
            && self.try_packing_from_node(node_position + 1, allowed_waste_mib - room.max(0))
    }
}
