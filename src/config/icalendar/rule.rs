//! Reads the recurrence rules (`RRULE`) that name one day a year, which is how holidays repeat.

use std::collections::BTreeMap;

use pitlane_model::calendar::{AllDayEvent, Day, DayOfMonth, YearlyRule};

use super::event::parse_date;

pub(super) const NOT_YEARLY: &str = "its rule does not name one day a year; export single events";

const KNOWN_PARTS: [&str; 9] =
    ["FREQ", "INTERVAL", "UNTIL", "COUNT", "BYMONTH", "BYMONTHDAY", "BYDAY", "BYSETPOS", "WKST"];
const WEEKDAYS: [(&str, Day); 7] = [
    ("MO", Day::Mon),
    ("TU", Day::Tue),
    ("WE", Day::Wed),
    ("TH", Day::Thu),
    ("FR", Day::Fri),
    ("SA", Day::Sat),
    ("SU", Day::Sun),
];
/// How many years are searched for the last of a counted number of occurrences.
const COUNTED_YEARS_MAX: usize = 400;

/// Returns the event with the rule, or `None` if the rule is of another kind.
pub(super) fn apply_yearly_rule(mut event: AllDayEvent, text: &str) -> Option<AllDayEvent> {
    let text = text.to_ascii_uppercase();
    let parts = text.split(';').filter(|part| !part.is_empty()).map(|part| part.split_once('='));
    let parts: BTreeMap<&str, &str> = parts.collect::<Option<_>>()?;
    let part = |name: &str| parts.get(name).copied();
    if part("FREQ") != Some("YEARLY") || parts.keys().any(|name| !KNOWN_PARTS.contains(name)) {
        return None;
    }
    let month = match part("BYMONTH") {
        Some(month) => month.parse::<i8>().ok().filter(|month| (1..=12).contains(month))?,
        // Without a month, these parts select days in the whole year.
        None if part("BYDAY").is_some() || part("BYMONTHDAY").is_some() => return None,
        None => event.begins.month(),
    };
    let day = match (part("BYDAY"), part("BYMONTHDAY"), part("BYSETPOS")) {
        (None, None, None) => DayOfMonth::Fixed(event.begins.day()),
        (None, Some(day), None) => DayOfMonth::Fixed(parse_day_of_month(day)?),
        (Some(weekday), None, Some(nth)) => DayOfMonth::NthWeekday(parse_ordinal(nth)?, parse_weekday(weekday)?),
        (Some(weekday), None, None) => {
            let (nth, weekday) = weekday.split_at_checked(weekday.len().checked_sub(2)?)?;
            DayOfMonth::NthWeekday(parse_ordinal(nth)?, parse_weekday(weekday)?)
        }
        (Some(weekday), Some(days), None) => {
            DayOfMonth::WeekdayFrom(first_of_seven_days(days)?, parse_weekday(weekday)?)
        }
        _ => return None,
    };
    let interval = part("INTERVAL").unwrap_or("1").parse::<i16>().ok().filter(|interval| *interval > 0)?;
    let until = match part("UNTIL") {
        Some(until) => Some(parse_date(until)?),
        None => None,
    };
    let rule = YearlyRule { month, day, interval, until };
    event.repeats = Some(rule);
    if let Some(count) = part("COUNT") {
        let years = (event.begins.year()..).take(COUNTED_YEARS_MAX);
        let mut occurrences = [event.begins].into_iter().chain(years.filter_map(|year| event.repetition_in_year(year)));
        let last = occurrences.nth(count.parse::<usize>().ok()?.checked_sub(1)?);
        event.repeats = Some(YearlyRule { until: last.or(until), ..rule });
    }
    Some(event)
}

fn parse_weekday(text: &str) -> Option<Day> {
    WEEKDAYS.iter().find(|(name, _)| *name == text).map(|(_, day)| *day)
}

fn parse_ordinal(text: &str) -> Option<i8> {
    text.parse::<i8>().ok().filter(|nth| *nth != 0 && (-5..=5).contains(nth))
}

fn parse_day_of_month(text: &str) -> Option<i8> {
    text.parse::<i8>().ok().filter(|day| (1..=31).contains(day))
}

/// Seven days in a row contain each weekday once. That is how "the Wednesday before 23 November" is written.
fn first_of_seven_days(list: &str) -> Option<i8> {
    let days: Vec<i8> = list.split(',').map(parse_day_of_month).collect::<Option<_>>()?;
    let first = *days.first()?;
    days.iter().copied().eq(first..first + 7).then_some(first)
}
