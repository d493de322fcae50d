//! Which time counts when the machine's clock and the members' clocks differ.

use std::time::Duration;

use pitlane::model::clock::{ClockCheck, ClockCorrection};
use pitlane::model::time::Time;

const HOUR: i64 = 3600;

fn at(secs: i64) -> Time {
    Time::from_second(1_800_000_000 + secs).expect("an instant")
}

/// Has run for a minute with the members' consent; then the machine's clock is set by `step`.
fn after_a_step(step: i64) -> ClockCorrection {
    let mut clock = ClockCorrection::default();
    clock.read(at(-60), Duration::ZERO);
    clock.compare(&[0, 0, 0], None);
    assert_eq!(clock.due_check(), None);
    assert_eq!(clock.read(at(step), Duration::from_secs(60)), at(0), "the step is taken out at once");
    assert_eq!(clock.due_check(), Some(ClockCheck::New));
    clock
}

#[test]
fn a_step_counts_only_as_far_as_the_members_confirm_it() {
    for (what, step, members, expected) in [
        ("a wrong step forward", HOUR, &[0, 1, 0][..], 0),
        ("a wrong step back", -HOUR, &[0, 1, 0], 0),
        ("a suspension", HOUR, &[HOUR, HOUR - 1, HOUR], HOUR),
        ("a suspension, and one member is wrong", HOUR, &[0, HOUR, HOUR], HOUR),
        ("one member shares the wrong step", HOUR, &[0, 0, HOUR], 0),
        ("a suspension, and too large a step", 5 * HOUR, &[HOUR, HOUR, HOUR], HOUR),
        ("nobody answers", HOUR, &[], 0),
        ("the members disagree", HOUR, &[-HOUR, 2 * HOUR, 4 * HOUR], 0),
    ] {
        let mut clock = after_a_step(step);
        clock.compare(members, None);
        assert_eq!(clock.read(at(step), Duration::from_secs(60)), at(expected), "{what}");
        assert_eq!(clock.status().machine_ahead, step - expected, "{what}");
    }
}

#[test]
fn at_the_start_the_earlier_time_counts_unless_the_store_has_a_later_one() {
    for (members, stored, expected) in [
        (-HOUR, None, -HOUR),
        (HOUR, None, 0),
        (HOUR, Some(-5), 0),
        (HOUR, Some(HOUR / 2), HOUR),
        (30, None, 0),
    ] {
        let mut clock = ClockCorrection::default();
        clock.read(at(0), Duration::ZERO);
        assert!(clock.status().unconfirmed);
        clock.compare(&[members; 3], stored.map(at));
        assert_eq!(clock.read(at(0), Duration::ZERO), at(expected), "{members} {stored:?}");
        assert!(!clock.status().unconfirmed);
    }
}

#[test]
fn what_is_dated_between_a_suspension_and_its_confirmation_is_new() {
    let mut clock = after_a_step(HOUR);
    clock.read(at(HOUR + 2), Duration::from_secs(62));
    clock.compare(&[HOUR], None);
    let status = clock.status();
    assert_eq!((status.true_time(at(-1)), status.true_time(at(1))), (at(-1), at(HOUR + 1)));
}

#[test]
fn the_members_are_asked_again_while_they_are_silent_and_while_a_correction_lasts() {
    let mut clock = after_a_step(HOUR);
    clock.compare(&[], None);
    assert_eq!(clock.due_check(), Some(ClockCheck::Repeated));
    clock.compare(&[0], None);
    assert_eq!(clock.due_check(), None);
    clock.read(at(HOUR + 600), Duration::from_secs(660));
    assert_eq!(clock.due_check(), Some(ClockCheck::Repeated));
}
