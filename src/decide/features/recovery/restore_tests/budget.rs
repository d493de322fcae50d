//! When the calendar and the daily budget allow a test. The day is any 24 hours, so that a night has one budget.

use std::time::Duration;

use pitlane_model::calendar::Calendar;
use pitlane_model::recovery::{RestoreTestLedger, SpentTest};
use pitlane_model::rules::Rules;
use pitlane_model::rules::recovery::RestoreTestRules;
use pitlane_model::text::words::format_count;
use pitlane_model::time::{Period, Time, age_at, time_after};

pub(super) const DAY: Duration = Duration::from_secs(24 * 3600);
/// Refused tests cost nothing and have a budget of their own, so that a cluster that refuses every ID does not use up
/// the whole range.
const REFUSALS_PER_DAY_MAX: usize = 10;

/// Why a test cannot start at present.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct StartDelay {
    pub reason: String,
    /// `None` if the test can never start.
    pub until: Option<Time>,
    /// The budget is spent, as opposed to a closed calendar.
    pub is_for_budget: bool,
}

/// Checks that a test of the `expected` duration may start at `now`, and returns when the calendar closes.
///
/// # Errors
/// Why the test has to wait, and for how long.
pub(super) fn earliest_start(
    expected: Duration,
    ledger: &RestoreTestLedger,
    tests: &RestoreTestRules,
    rules: &Rules,
    now: Time,
) -> Result<Option<Time>, StartDelay> {
    let never = |reason| StartDelay { reason, until: None, is_for_budget: false };
    let about = Period::rounded_up_to_minutes(expected);
    if expected > tests.time_per_day.0 {
        let budget = tests.time_per_day;
        return Err(never(format!("its test takes about {about}, and recovery.tests.time_per_day is {budget}")));
    }

    let shortage = budget_shortage(expected, ledger, tests, now);
    let expiries = ledger.recent.iter().map(|spent| time_after(spent.started_at, DAY)).filter(|at| *at > now);
    let mut times = std::iter::once(now).chain(expiries);
    let affordable = times.find(|at| budget_shortage(expected, ledger, tests, *at).is_none()).unwrap_or(now);
    let wait_for_budget =
        |until| shortage.clone().map(|reason| StartDelay { reason, until: Some(until), is_for_budget: true });

    let Some(name) = &tests.when else { return wait_for_budget(affordable).map_or(Ok(None), Err) };
    let calendar: &Calendar = (rules.rounds.calendars.iter().find(|calendar| calendar.name == *name))
        .ok_or_else(|| never(format!("there is no calendar {name}")))?;
    let span = calendar.find_open_span(affordable, |span| span.duration() >= expected).ok_or_else(|| {
        never(if expected.is_zero() {
            format!("the calendar {name} does not open")
        } else {
            format!("its test takes about {about}, and the calendar {name} is never open for so long")
        })
    })?;

    match wait_for_budget(span.opens) {
        Some(delay) => Err(delay),
        None if span.opens <= now => Ok(span.closes),
        None => {
            let state = if calendar.is_open(now) { "closes too soon" } else { "is closed" };
            let reason = format!("the calendar {name} {state}; it opens {}", calendar.local_moment(span.opens));
            Err(StartDelay { reason, until: Some(span.opens), is_for_budget: false })
        }
    }
}

fn budget_shortage(
    expected: Duration,
    ledger: &RestoreTestLedger,
    tests: &RestoreTestRules,
    at: Time,
) -> Option<String> {
    let counted = || ledger.recent.iter().filter(|spent| counts_at(spent, at));
    let durations = || counted().filter_map(|spent| spent.took).map(|took| took.0);
    let ran = durations().count();
    let spent = durations().sum::<Duration>();
    if counted().count() - ran >= REFUSALS_PER_DAY_MAX {
        Some(format!("{REFUSALS_PER_DAY_MAX} tests were refused in 24 hours"))
    } else if ran >= tests.per_day as usize {
        Some(format!("the budget of {} in 24 hours is spent", format_count(tests.per_day as usize, "test")))
    } else {
        let is_short = spent >= tests.time_per_day.0 || spent.saturating_add(expected) > tests.time_per_day.0;
        is_short.then(|| format!("too little is left of the budget of {} in 24 hours", tests.time_per_day))
    }
}

pub(super) fn counts_at(spent: &SpentTest, at: Time) -> bool {
    // A time in the future dates from before the clock was set back, and must not block tests until then.
    spent.started_at <= at && age_at(at, spent.started_at) < DAY
}
