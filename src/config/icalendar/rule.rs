//! Reads a repeat rule (`RRULE`).

use jiff::ToSpan as _;
use jiff::civil::Date;
use pitlane_model::calendar::{Day, RepeatFrequency, RepeatRule};

pub(super) const INVALID_RULE: &str = "its rule is not one of RFC 5545; export single events";
const WEEKDAYS: [(&str, Day); 7] = [
    ("MO", Day::Mon),
    ("TU", Day::Tue),
    ("WE", Day::Wed),
    ("TH", Day::Thu),
    ("FR", Day::Fri),
    ("SA", Day::Sat),
    ("SU", Day::Sun),
];
/// A counted rule that lasts longer than a century has no end that matters.
const COUNTED_DAYS_MAX: usize = 36_525;

/// Returns the rule, and the text of its `UNTIL`, whose day depends on the event's time zone.
pub(super) fn parse_repeat_rule(text: &str, first: Date) -> Option<(RepeatRule, Option<String>)> {
    let text = text.to_ascii_uppercase();
    let parts = text.split(';').filter(|part| !part.is_empty()).map(|part| part.split_once('='));
    let parts: Vec<(&str, &str)> = parts.collect::<Option<_>>()?;
    let frequency = match parts.iter().find(|(name, _)| *name == "FREQ")?.1 {
        // What repeats within a day is taken to touch every day.
        "SECONDLY" | "MINUTELY" | "HOURLY" => None,
        "DAILY" => Some(RepeatFrequency::Daily),
        "WEEKLY" => Some(RepeatFrequency::Weekly),
        "MONTHLY" => Some(RepeatFrequency::Monthly),
        "YEARLY" => Some(RepeatFrequency::Yearly),
        _ => return None,
    };
    let mut rule = RepeatRule::new(first, frequency.unwrap_or(RepeatFrequency::Daily));
    let mut until = None;
    let mut count = None;
    for (name, value) in parts {
        match name {
            "INTERVAL" if frequency.is_some() => rule.interval = value.parse().ok().filter(|interval| *interval > 0)?,
            "UNTIL" => until = Some(value.to_owned()),
            // Some programs write -1 for a series without an end.
            "COUNT" if value == "-1" => {}
            "COUNT" => count = Some(value.parse::<usize>().ok()?),
            "WKST" => rule.week_start = parse_weekday(value)?,
            "BYMONTH" => rule.months = parse_numbers(value, 12)?,
            "BYWEEKNO" => rule.weeks_of_year = parse_numbers(value, 53)?,
            "BYYEARDAY" => rule.days_of_year = parse_numbers(value, 366)?,
            "BYMONTHDAY" => rule.days_of_month = parse_numbers(value, 31)?,
            "BYSETPOS" => rule.positions = parse_numbers(value, 366)?,
            "BYDAY" => rule.weekdays = value.split(',').map(parse_numbered_weekday).collect::<Option<_>>()?,
            "FREQ" | "INTERVAL" | "BYHOUR" | "BYMINUTE" | "BYSECOND" => {}
            _ if name.starts_with("X-") => {}
            _ => return None,
        }
    }
    take_missing_parts_from_first_day(&mut rule);
    if let Some(count) = count {
        let mut days = first.series(1.day()).take(COUNTED_DAYS_MAX).filter(|day| rule.includes(*day));
        rule.until = days.nth(count.checked_sub(1)?);
    }
    Some((rule, until))
}

/// Whether occurrences may begin at another time of day than the first one.
pub(super) fn may_repeat_within_a_day(text: &str) -> bool {
    text.to_ascii_uppercase().split(';').any(|part| {
        matches!(part, "FREQ=SECONDLY" | "FREQ=MINUTELY" | "FREQ=HOURLY")
            || (part.starts_with("BYHOUR=") && part.contains(','))
    })
}

fn take_missing_parts_from_first_day(rule: &mut RepeatRule) {
    let names_days = !rule.weekdays.is_empty() || !rule.days_of_month.is_empty() || !rule.days_of_year.is_empty();
    if names_days || rule.frequency == RepeatFrequency::Daily {
        return;
    }
    if rule.frequency == RepeatFrequency::Weekly || !rule.weeks_of_year.is_empty() {
        rule.weekdays.push((0, Day::from_date(rule.first)));
        return;
    }
    rule.days_of_month.push(rule.first.day().into());
    if rule.frequency == RepeatFrequency::Yearly && rule.months.is_empty() {
        rule.months.push(rule.first.month().into());
    }
}

fn parse_weekday(text: &str) -> Option<Day> {
    WEEKDAYS.iter().find(|(name, _)| *name == text).map(|(_, day)| *day)
}

/// Reads `FR` or `-1FR`.
fn parse_numbered_weekday(text: &str) -> Option<(i16, Day)> {
    let text = text.trim();
    let (number, weekday) = text.split_at_checked(text.len().checked_sub(2)?)?;
    Some((if number.is_empty() { 0 } else { parse_number(number, 53)? }, parse_weekday(weekday)?))
}

fn parse_numbers(list: &str, max: u16) -> Option<Vec<i16>> {
    list.split(',').map(|text| parse_number(text, max)).collect()
}

fn parse_number(text: &str, max: u16) -> Option<i16> {
    text.trim().parse::<i16>().ok().filter(|number| (1..=max).contains(&number.unsigned_abs()))
}
