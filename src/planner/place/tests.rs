use super::super::instance::PlannerGuest;
use super::super::tests::{live_guest, quick_options, test_instance};
use super::*;

/// Calls `inspect` with the board of a cluster whose first node leaves.
fn with_board<T>(inst: &PlannerInstance, inspect: impl FnOnce(&mut PlacementBoard) -> T) -> T {
    let ties = AffinityIndex::from_instance(inst);
    inspect(&mut PlacementBoard::new(inst, &ties, 1e6, &quick_options()))
}

fn guest_restricted_to(id: &str, node: usize, memory: i64, allowed: &[usize]) -> PlannerGuest {
    PlannerGuest { allowed: Some(allowed.to_vec()), ..live_guest(id, node, memory) }
}

#[test]
fn a_nodes_inbound_traffic_follows_the_units_assigned_to_it() {
    let inst = test_instance(3, vec![live_guest("x", 0, 1000), live_guest("y", 0, 2000)]);
    with_board(&inst, |board| {
        let bits = |unit: UnitIndex| inst.move_cost(&inst.guests[unit]).memory;
        board.assign_unit(0, 1);
        board.assign_unit(1, 1);
        assert_eq!(board.inbound, [0.0, bits(0) + bits(1), 0.0]);
        board.assign_unit(1, 2);
        assert_eq!(board.inbound, [0.0, bits(0), bits(1)]);
        board.unassign_unit(0);
        assert_eq!(board.inbound, [0.0, 0.0, bits(1)]);
    });
}

#[test]
fn a_displaced_unit_counts_as_a_resident_of_its_new_node() {
    let inst = test_instance(4, vec![live_guest("x", 0, 1000), live_guest("r", 1, 1000), live_guest("s", 2, 1000)]);
    with_board(&inst, |board| {
        let r = board.unit_of_guest(1).expect("it can move");
        board.assign_unit(r, 2);
        let s = board.unit_of_guest(2).expect("it can move");
        let living = [1, 2, 3].map(|node| board.movable_resident_units(node));
        assert_eq!(living, [vec![], vec![s, r], vec![]]);
    });
}

#[test]
fn one_large_unit_is_exchanged_for_two_small_ones() {
    let all = [("large", 0, 40_000), ("a", 0, 30_000), ("b", 0, 25_000), ("r", 1, 40_000)];
    let inst = test_instance(2, all.map(|(id, node, memory)| live_guest(id, node, memory)).to_vec());
    with_board(&inst, |board| {
        board.assign_unit(0, 1);
        unplace_large_units_to_fit_more(board, DisplaceScope::MustMove);
        assert_eq!(board.unplaced_units(), [0]);
    });
}

/// The node has more small guests than the search tries to displace. Only displacing its large guest frees enough room.
#[test]
fn a_unit_too_small_to_make_room_costs_no_try() {
    let mut all = vec![guest_restricted_to("x", 0, 50_000, &[1]), live_guest("large", 1, 50_000)];
    all.extend((0..50).map(|i| live_guest(&format!("s{i}"), 1, 900)));
    all.iter_mut().for_each(|guest| guest.cpus = 1);
    with_board(&test_instance(3, all), |board| {
        board.fuel = 20;
        assert!(try_placing_by_displacing_others(board, 0, DisplaceScope::All, 1));
    });
}

/// The nodes must be filled exactly: 50 + 30 + 20 and 40 + 35 + 25. Taking the largest first goes wrong twice.
#[test]
fn a_packing_without_any_slack_is_found() {
    let sizes = [50, 40, 35, 30, 25, 20];
    let all = sizes.iter().enumerate().map(|(i, gib)| live_guest(&format!("g{i}"), 0, gib * 1000));
    let inst = test_instance(3, all.collect());
    with_board(&inst, |board| {
        board.fuel = 100_000;
        assert!(try_exact_packing(board));
        assert_eq!((board.unplaced_units(), &board.load.memory[1..]), (vec![], [0, 0].as_slice()));
    });
}
