//! A plan is an order: no guest waits beside a free slot without a reason.

use super::super::instance::{PlanKind, PlannerInstance, PlannerNodeRole};
use super::super::{PlannerOptions, plan_moves};
use super::{live_guest, quick_options, test_instance};

/// One stream fills the network, so parallel moves gain little in the forecast.
fn twelve_guests_on_slow_network() -> PlannerInstance {
    let guests = (0..12).map(|index| live_guest(&format!("g{index:02}"), 0, 2_000 + 700 * index));
    let mut inst = test_instance(3, guests.collect());
    inst.nodes.iter_mut().for_each(|node| node.nic = 1000.0);
    inst.params.slots_out = 3;
    inst.params.slots_in = 2;
    inst
}

fn assert_slots_are_filled(inst: &PlannerInstance, slots: usize) {
    let plan = plan_moves(inst, &quick_options()).expect("a plan");
    assert_eq!(plan.moves.len(), 12);
    assert!(plan.moves.iter().all(|planned| planned.after.is_empty()), "{:?}", plan.moves);
    assert_eq!(plan.moves.iter().filter(|planned| planned.starts == 0.0).count(), slots);
}

#[test]
fn no_guest_of_a_drain_waits_for_a_named_other() {
    assert_slots_are_filled(&twelve_guests_on_slow_network(), 3);
}

#[test]
fn no_guest_of_a_return_waits_for_a_named_other() {
    let mut inst = twelve_guests_on_slow_network();
    inst.kind = PlanKind::Return;
    inst.nodes[0].role = PlannerNodeRole::Open;
    for (index, guest) in inst.guests.iter_mut().enumerate() {
        guest.node = 1 + index % 2;
        guest.home = Some(0);
    }
    assert_slots_are_filled(&inst, 2);
}

#[test]
fn a_guest_that_writes_much_does_not_make_the_others_wait_for_each_other() {
    let mut inst = twelve_guests_on_slow_network();
    inst.guests[5].dirty = 500.0;
    let plan = plan_moves(&inst, &quick_options()).expect("a plan");

    assert_eq!(plan.forecast.throttled, 0.0);
    assert!(plan.moves.iter().any(|planned| !planned.after.is_empty()));
    for planned in plan.moves.iter().filter(|planned| planned.guest != 5) {
        assert!(planned.after.iter().all(|other| *other == 5), "{planned:?}");
    }
}

#[test]
fn on_a_guessed_network_the_largest_guests_go_first() {
    let mut inst = twelve_guests_on_slow_network();
    inst.params.slots_in = 3;
    inst.params.setup = 60.0;
    let is_largest_first = |is_network_guessed| {
        let plan = plan_moves(&inst, &PlannerOptions { is_network_guessed, ..quick_options() }).expect("a plan");
        plan.moves.iter().map(|planned| planned.guest).eq((0..12).rev())
    };
    assert_eq!([true, false].map(is_largest_first), [true, false]);
}
