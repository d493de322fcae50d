//! Tests the planner's own check with hand-made plans.

use super::super::instance::{MBIT_PER_MIB, PlannerInstance};
use super::super::{MoveAdmission, PlannedMove, PlannerResult, check_plan};
use super::{live_guest, test_instance};

/// A plan that moves all guests to the second node at once.
fn plan_all_at_once(inst: &PlannerInstance) -> PlannerResult {
    let go = |guest| PlannedMove { guest, to: 1, after: Vec::new(), running: false, wave: 0, starts: 0.0, ends: 0.0 };
    PlannerResult { moves: (0..inst.guests.len()).map(go).collect(), ..PlannerResult::default() }
}

/// Returns a cluster with two guests that each rewrite their memory at `dirty_rate` Mbit/s.
fn instance_with_two_writing_guests(dirty_rate: f64) -> PlannerInstance {
    let mut inst = test_instance(2, vec![live_guest("x", 0, 10_000), live_guest("y", 0, 10_000)]);
    inst.guests.iter_mut().for_each(|guest| guest.dirty = dirty_rate);
    inst
}

#[test]
fn every_second_for_which_a_guest_is_slowed_down_is_counted_for_each_guest() {
    let inst = instance_with_two_writing_guests(4500.0);
    let done = check_plan(&inst, &plan_all_at_once(&inst), MoveAdmission::Guarded);
    assert_eq!(done.violations, []);
    // Each guest gets 5000 Mbit/s, and progresses at a fifth of that while it is throttled.
    let sending = 10_000.0 * MBIT_PER_MIB / 1000.0;
    assert!((done.throttled - 2.0 * sending).abs() < 0.01, "{done:?}");
    assert!((done.makespan - (3.0 + sending)).abs() < 0.01, "{done:?}");
}

/// Each guest rewrites its memory at 4500 Mbit/s. Two parallel moves get 5000 Mbit/s each, so they would throttle any
/// guest that writes more than 4000 Mbit/s.
#[test]
fn a_start_that_would_throttle_a_guest_waits_if_the_plan_says_so() {
    let inst = instance_with_two_writing_guests(4500.0);
    let plan = PlannerResult { guard_dirty: true, ..plan_all_at_once(&inst) };
    let done = check_plan(&inst, &plan, MoveAdmission::Guarded);
    let alone = 3.0 + 10_000.0 * MBIT_PER_MIB / 3500.0;
    assert_eq!((done.violations.as_slice(), done.throttled), ([].as_slice(), 0.0));
    assert!((done.makespan - 2.0 * alone).abs() < 0.01, "one after the other: {done:?}");
}
