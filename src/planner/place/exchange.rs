//! Reduces the number of guests that cannot be moved. If not all guests fit, one large guest or group stays on its node
//! so that several small ones can move.

use super::super::load::NOWHERE;
use super::board::PlacementBoard;
use super::displace::{DisplaceScope, try_placing_by_displacing_others};
use super::greedy::{FitStrategy, UnitOrder, place_greedily, sort_units};

/// Takes the target away from a group of guests whenever a larger number of other guests then fit. The loop ends
/// because each exchange reduces the number of guests without a target.
pub(crate) fn unplace_large_units_to_fit_more(board: &mut PlacementBoard, scope: DisplaceScope) {
    while board.fuel > 0 && try_trading_one_unit_for_smaller(board, scope) {}
}

fn try_trading_one_unit_for_smaller(board: &mut PlacementBoard, scope: DisplaceScope) -> bool {
    let left = board.unplaced_units();
    if left.len() < 2 {
        return false;
    }
    let behind = board.unplaced_guest_count();
    let mut placed =
        sort_units(board, (0..board.to_move).filter(|u| board.at[*u] != NOWHERE).collect(), UnitOrder::Largest);
    placed.retain(|u| board.units[*u].memory > 0);
    let waiting = sort_units(board, left, UnitOrder::Smallest);
    let least = board.units[waiting[0]].memory;
    for unit in placed {
        if board.units[unit].memory <= least || board.fuel <= 0 {
            break;
        }
        let mark = board.create_checkpoint();
        board.unassign_unit(unit);
        place_greedily(board, &waiting, FitStrategy::Tight);
        if board.unplaced_guest_count() >= behind {
            for other in &waiting {
                if board.at[*other] == NOWHERE {
                    try_placing_by_displacing_others(board, *other, scope, 1);
                }
            }
        }
        if board.unplaced_guest_count() < behind {
            return true;
        }
        board.roll_back_to(mark);
    }
    false
}
