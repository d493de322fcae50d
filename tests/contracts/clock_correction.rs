//! Tests which time pitlane uses when its host's clock and the members' clocks differ.

use std::time::Duration;

use pitlane::model::clock::{ClockCheck, ClockCorrection};
use pitlane::model::time::Time;

const HOUR: i64 = 3600;

fn time_at(secs: i64) -> Time {
    Time::from_second(1_800_000_000 + secs).expect("an instant")
}

/// Returns a clock that ran for a minute in agreement with the members, after which the host's clock jumped by `step`
/// seconds.
fn clock_after_jump(step: i64) -> ClockCorrection {
    let mut clock = ClockCorrection::default();
    clock.record_reading(time_at(-60), Duration::ZERO);
    clock.correct_from_member_clocks(&[0, 0, 0], None);
    assert_eq!(clock.due_clock_comparison(), None);
    assert_eq!(
        clock.record_reading(time_at(step), Duration::from_secs(60)),
        time_at(0),
        "the step is taken out at once"
    );
    assert_eq!(clock.due_clock_comparison(), Some(ClockCheck::New));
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
        let mut clock = clock_after_jump(step);
        clock.correct_from_member_clocks(members, None);
        assert_eq!(clock.record_reading(time_at(step), Duration::from_secs(60)), time_at(expected), "{what}");
        assert_eq!(clock.status().machine_ahead, step - expected, "{what}");
    }
}

#[test]
fn at_the_start_the_earlier_time_counts_unless_the_store_has_a_later_one() {
    for (members, stored, expected) in
        [(-HOUR, None, -HOUR), (HOUR, None, 0), (HOUR, Some(-5), 0), (HOUR, Some(HOUR / 2), HOUR), (30, None, 0)]
    {
        let mut clock = ClockCorrection::default();
        clock.record_reading(time_at(0), Duration::ZERO);
        assert!(clock.status().unconfirmed);
        clock.correct_from_member_clocks(&[members; 3], stored.map(time_at));
        assert_eq!(clock.record_reading(time_at(0), Duration::ZERO), time_at(expected), "{members} {stored:?}");
        assert!(!clock.status().unconfirmed);
    }
}

#[test]
fn times_recorded_between_a_suspension_and_its_confirmation_are_moved_forward() {
    let mut clock = clock_after_jump(HOUR);
    clock.record_reading(time_at(HOUR + 2), Duration::from_secs(62));
    clock.correct_from_member_clocks(&[HOUR], None);
    let status = clock.status();
    assert_eq!(
        (status.corrected_time(time_at(-1)), status.corrected_time(time_at(1))),
        (time_at(-1), time_at(HOUR + 1))
    );
}

#[test]
fn the_members_are_asked_again_while_they_are_silent_and_while_a_correction_lasts() {
    let mut clock = clock_after_jump(HOUR);
    clock.correct_from_member_clocks(&[], None);
    assert_eq!(clock.due_clock_comparison(), Some(ClockCheck::Repeated));
    clock.correct_from_member_clocks(&[0], None);
    assert_eq!(clock.due_clock_comparison(), None);
    clock.record_reading(time_at(HOUR + 600), Duration::from_secs(660));
    assert_eq!(clock.due_clock_comparison(), Some(ClockCheck::Repeated));
}
