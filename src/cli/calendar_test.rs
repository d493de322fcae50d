//! `policy test` for calendars: checks whether a calendar is open at given times, using the same code as the service.

use pitlane_config::calendar_test::{CalendarTestCase, parse_calendar_tests};
use pitlane_config::mistakes::{Mistakes, SourcePosition};
use pitlane_config::wall_time::WallTime;
use pitlane_model::calendar::Calendar;
use pitlane_model::time::Time;

use super::policy_test::PolicyTestOutcome;

/// Runs the tests in one calendar test file.
///
/// A missing calendar is reported only if `all_calendars_valid` is set. Otherwise the calendar may be missing because
/// its file is invalid, which was already reported.
pub(super) fn run_calendar_tests(
    file_name: &str,
    text: &str,
    calendars: &[Calendar],
    all_calendars_valid: bool,
    mistakes: &mut Mistakes,
) -> Vec<PolicyTestOutcome> {
    mistakes.switch_to_file(file_name);
    let Some(tests) = parse_calendar_tests(text, mistakes) else { return Vec::new() };
    let Some(calendar) = calendars.iter().find(|calendar| calendar.name == tests.calendar) else {
        if all_calendars_valid {
            mistakes.add_mistake(
                SourcePosition::START,
                format!("there is no calendar {} beside this test", tests.calendar),
            );
        }
        return Vec::new();
    };
    let outcome = |test: &CalendarTestCase| PolicyTestOutcome {
        file: file_name.to_owned(),
        test: test.name.clone(),
        wrong: describe_failed_calendar_expectations(test, calendar).unwrap_or_else(|why| vec![why]),
    };
    tests.tests.iter().map(outcome).collect()
}

/// # Errors
/// A time in the test does not exist in the calendar's zone, or is ambiguous.
fn describe_failed_calendar_expectations(test: &CalendarTestCase, calendar: &Calendar) -> Result<Vec<String>, String> {
    let now = test.at.to_instant(&calendar.zone)?;
    let open = calendar.is_open(now);
    let mut wrong = Vec::new();
    if test.expect.open.is_some_and(|expected| expected != open) {
        wrong.push(format!("open: expected {}, found {open}", !open));
    }
    // If the calendar is open now, `opens` is the time at which it opens again after it has closed.
    let span = calendar.find_open_span(now, |_| true);
    let closes = span.filter(|_| open).and_then(|span| span.closes);
    let opens =
        if open { closes.and_then(|closes| calendar.next_opening(closes)) } else { span.map(|span| span.opens) };
    report_time_mismatch("opens", test.expect.opens, opens, calendar, &mut wrong)?;
    report_time_mismatch("closes", test.expect.closes, closes, calendar, &mut wrong)?;
    Ok(wrong)
}

pub(super) fn report_time_mismatch(
    field_name: &str,
    expected: Option<WallTime>,
    actual: Option<Time>,
    calendar: &Calendar,
    mismatches: &mut Vec<String>,
) -> Result<(), String> {
    let Some(expected) = expected else { return Ok(()) };
    let expected = expected.to_instant(&calendar.zone)?;
    if actual != Some(expected) {
        let said = actual.map_or_else(|| "never".to_owned(), |at| calendar.local_moment(at).wall);
        mismatches.push(format!("{field_name}: expected {}, found {said}", calendar.local_moment(expected)));
    }
    Ok(())
}
