//! Reads the days of one iCalendar event.

use jiff::civil::Date;
use pitlane_model::calendar::AllDayEvent;

use super::{RawEvent, rule};

const HAS_TIME_OF_DAY: &str = "it has a time of day; make it an all-day event";
const BAD_DATE: &str = "one of its dates is missing or does not exist";
/// The most dates that an event may add to or remove from its rule.
const LISTED_DATES_MAX: usize = 200;

/// Returns the event, and one more for each further date that it lists. `except` has the occurrences that other events
/// replace.
///
/// # Errors
/// Why the event cannot be read.
pub(super) fn read_event(raw: &RawEvent, mut except: Vec<Date>) -> Result<Vec<AllDayEvent>, &'static str> {
    let begins = parse_whole_day(raw.value("DTSTART").ok_or(BAD_DATE)?)?;
    let days = match (raw.value("DTEND"), raw.value("DURATION")) {
        // The end is the day after the last. Some programs write the same day for an event of one day.
        (Some(end), _) => (parse_whole_day(end)? - begins).get_days(),
        (None, Some(duration)) => parse_duration_in_days(duration).ok_or("its duration is not in days or weeks")?,
        (None, None) => 1,
    };
    if days < 0 {
        return Err("it ends before it begins");
    }
    let list_dates = |name: &'static str| {
        raw.values(name).flat_map(|dates| dates.split(',')).map(parse_whole_day).collect::<Result<Vec<Date>, _>>()
    };
    except.extend(list_dates("EXDATE")?);
    let further_dates = list_dates("RDATE")?;
    if except.len() + further_dates.len() > LISTED_DATES_MAX {
        return Err("it lists more than 200 dates");
    }
    let once = AllDayEvent { title: raw.title(), begins, days: days.max(1), repeats: None, except };
    let mut events: Vec<AllDayEvent> =
        further_dates.into_iter().map(|begins| AllDayEvent { begins, ..once.clone() }).collect();
    events.push(match raw.values("RRULE").collect::<Vec<_>>().as_slice() {
        _ if raw.value("EXRULE").is_some() => return Err(rule::NOT_YEARLY),
        [] => once,
        [text] if days <= 365 => rule::apply_yearly_rule(once, text).ok_or(rule::NOT_YEARLY)?,
        _ => return Err(rule::NOT_YEARLY),
    });
    Ok(events)
}

/// Parses the day of `20261224` or `20261224T120000Z`.
pub(super) fn parse_date(text: &str) -> Option<Date> {
    let digits = text.split('T').next().filter(|it| it.len() == 8 && it.bytes().all(|byte| byte.is_ascii_digit()))?;
    Date::new(digits[..4].parse().ok()?, digits[4..6].parse().ok()?, digits[6..].parse().ok()?).ok()
}

/// Outlook writes an all-day event as one from midnight to midnight, so that counts as a whole day too.
fn parse_whole_day(text: &str) -> Result<Date, &'static str> {
    match text.split_once('T') {
        Some((_, time)) if time.trim_end_matches('Z') != "000000" => Err(HAS_TIME_OF_DAY),
        _ => parse_date(text).ok_or(BAD_DATE),
    }
}

fn parse_duration_in_days(text: &str) -> Option<i32> {
    let text = text.trim_start_matches('+').strip_prefix('P')?;
    let count = |unit: char| text.strip_suffix(unit)?.parse::<u16>().ok().map(i32::from);
    count('D').or_else(|| Some(count('W')? * 7))
}
