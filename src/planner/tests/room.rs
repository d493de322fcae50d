//! Which guests make room for others, and which stay if not all can move.

use super::super::instance::{PlannerGuest, PlannerNPlusOne};
use super::super::{PlannerResult, UnplacedReason, plan_moves};
use super::{live_guest, quick_options, test_instance};

fn plan_with_quick_search(inst: &super::PlannerInstance) -> PlannerResult {
    plan_moves(inst, &quick_options()).expect("the check agrees")
}

/// A guest that may move only to the `allowed` nodes.
fn guest_restricted_to(id: &str, node: usize, memory: i64, allowed: &[usize]) -> PlannerGuest {
    PlannerGuest { allowed: Some(allowed.to_vec()), ..live_guest(id, node, memory) }
}

fn unplaced_guests(plan: &PlannerResult) -> Vec<usize> {
    plan.left.iter().map(|left| left.guest).collect()
}

#[test]
fn several_residents_make_room_for_one() {
    let large = guest_restricted_to("x", 0, 90_000, &[1]);
    let plan =
        plan_with_quick_search(&test_instance(3, vec![large, live_guest("a", 1, 40_000), live_guest("b", 1, 40_000)]));
    assert_eq!((unplaced_guests(&plan), plan.forecast.made_room), (vec![], 2));
}

#[test]
fn a_resident_makes_room_for_the_one_that_makes_room() {
    let all = vec![
        guest_restricted_to("x", 0, 60_000, &[1]),
        guest_restricted_to("a", 1, 60_000, &[1, 2]),
        guest_restricted_to("b", 2, 60_000, &[2, 3]),
    ];
    let plan = plan_with_quick_search(&test_instance(4, all));
    assert_eq!((unplaced_guests(&plan), plan.forecast.made_room), (vec![], 2));
}

/// If the node of guest `r` or `s` failed, its guest could not restart elsewhere. After guest `p` has moved to another
/// node, the loss of any node is survivable.
#[test]
fn a_resident_moves_where_a_loss_could_not_be_absorbed_otherwise() {
    let residents = [("p", 1, 40_000), ("q", 1, 40_000), ("r", 2, 55_000), ("s", 3, 50_000)];
    let mut all: Vec<PlannerGuest> = residents.map(|(id, node, memory)| live_guest(id, node, memory)).to_vec();
    all.push(PlannerGuest { ha: false, ..live_guest("x", 0, 1000) });
    let mut inst = test_instance(4, all);
    inst.params.n_plus_one = PlannerNPlusOne::Required;
    let plan = plan_with_quick_search(&inst);
    assert_eq!((unplaced_guests(&plan), plan.fragile.len(), plan.forecast.made_room), (vec![], 0, 1));
    inst.params.n_plus_one = PlannerNPlusOne::Preferred;
    let plan = plan_with_quick_search(&inst);
    assert_eq!((plan.fragile.len(), plan.forecast.made_room), (2, 0), "nobody moves for a wish");
}

/// For N+1, each of the two remaining nodes must have room for all moved guests. One node has room for the two smaller
/// guests together, or for the large guest alone.
#[test]
fn as_many_go_as_the_loss_of_a_node_allows() {
    let all = vec![live_guest("a", 0, 50_000), live_guest("b", 0, 40_000), live_guest("large", 0, 90_000)];
    let mut inst = test_instance(3, all);
    inst.params.n_plus_one = PlannerNPlusOne::Required;
    let plan = plan_with_quick_search(&inst);
    assert_eq!((unplaced_guests(&plan), plan.fragile.len()), (vec![2], 0));
}

#[test]
fn a_local_disk_takes_room_from_the_next() {
    let mut inst = test_instance(2, vec![live_guest("x", 0, 1000), live_guest("y", 0, 1000)]);
    inst.guests.iter_mut().for_each(|guest| guest.disks = vec![(1, 60_000)]);
    let plan = plan_with_quick_search(&inst);
    assert_eq!((plan.moves.len(), plan.left[0].why), (1, UnplacedReason::Storage));
}
