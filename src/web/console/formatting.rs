//! Formats times and sizes for the console. Times use the zone of pitlane's machine, which each `<time>` element names
//! in its tooltip.

use std::sync::LazyLock;

use jiff::tz::TimeZone;
use maud::{Html, html};
use pitlane_model::rates::RoundedSeconds;
use pitlane_model::time::{Period, Time, age_at};

const DAY_AND_TIME: &str = "%-d %b %H:%M";

static ZONE: LazyLock<TimeZone> = LazyLock::new(TimeZone::system);

/// Formats the local time zone, such as `Europe/Berlin (UTC+01:00)`.
pub(crate) fn format_local_time_zone(now: Time) -> String {
    let offset = now.to_zoned_datetime(ZONE.clone()).strftime("%:z").to_string();
    let offset = if offset == "+00:00" { "UTC".to_owned() } else { format!("UTC{offset}") };
    match ZONE.iana_name() {
        Some(name) if name != "UTC" && name != "Etc/UTC" => format!("{name} ({offset})"),
        _ => offset,
    }
}

/// Renders a time such as `14:05`, with the date if it is not today.
pub(crate) fn render_time(now: Time, at: Time) -> Html {
    render_time_element(now, at, &format_time(now, at))
}

pub(super) fn is_same_day(one: Time, other: Time) -> bool {
    one.to_zoned_datetime(ZONE.clone()).date() == other.to_zoned_datetime(ZONE.clone()).date()
}

/// Formats a time such as `18 Dec 14:05`.
pub(super) fn format_day_and_time(at: Time) -> String {
    at.to_zoned_datetime(ZONE.clone()).strftime(DAY_AND_TIME).to_string()
}

pub(super) fn format_time(now: Time, at: Time) -> String {
    if is_same_day(now, at) { format_time_of_day(at) } else { format_day_and_time(at) }
}

/// Renders a time such as `14:05:31`.
pub(crate) fn render_time_with_seconds(now: Time, at: Time) -> Html {
    render_time_element(now, at, &at.to_zoned_datetime(ZONE.clone()).strftime("%H:%M:%S").to_string())
}

/// Formats a time such as `14:00`, never with a date.
pub(crate) fn format_time_of_day(at: Time) -> String {
    at.to_zoned_datetime(ZONE.clone()).strftime("%H:%M").to_string()
}

/// Renders a date such as `9 Dec`.
pub(crate) fn render_short_date(now: Time, at: Time) -> Html {
    render_time_element(now, at, &at.to_zoned_datetime(ZONE.clone()).strftime("%-d %b").to_string())
}

/// Renders a time and its age, such as `14:05, 12 min ago`.
pub(crate) fn render_time_and_age(now: Time, at: Time) -> Html {
    html! { (render_time(now, at)) ", " (format_time_ago(now, at)) }
}

/// Formats an age such as `12 min ago`.
pub(crate) fn format_time_ago(now: Time, at: Time) -> String {
    format!("{} ago", format_rough_duration(age_at(now, at).as_secs()))
}

/// Formats a date such as `Friday 18 December 2026`.
pub(crate) fn format_long_date(at: Time) -> String {
    at.to_zoned_datetime(ZONE.clone()).strftime("%A %-d %B %Y").to_string()
}

/// Formats a day such as `12 January`.
pub(super) fn format_day_and_month(at: Time) -> String {
    at.to_zoned_datetime(ZONE.clone()).strftime("%-d\u{a0}%B").to_string()
}

/// Formats a day such as `Tuesday 12 January`.
pub(crate) fn format_weekday_and_date(at: Time) -> String {
    at.to_zoned_datetime(ZONE.clone()).strftime("%A %-d\u{a0}%B").to_string()
}

/// Formats a time such as `18 Dec 2026, 14:05`, for a document that is read on another day.
pub(crate) fn format_date_and_time(at: Time) -> String {
    at.to_zoned_datetime(ZONE.clone()).strftime("%-d %b %Y, %H:%M").to_string()
}

/// What follows the duration of a phase, such as `, of which 7 min paused`.
pub(crate) fn describe_paused_part(paused: Period) -> String {
    if paused.0.is_zero() {
        String::new()
    } else {
        format!(", of which {} paused", format_duration(paused.0.as_secs()))
    }
}

/// Formats a day such as `12 Jan 2027`.
pub(crate) fn format_date_with_year(at: Time) -> String {
    at.to_zoned_datetime(ZONE.clone()).strftime("%-d %b %Y").to_string()
}

/// Like [`format_duration`], but never rounded down to days, because it is compared with a promise.
pub(crate) fn format_period(period: Period) -> String {
    let days = period.0.as_secs() / 86_400;
    let rest = period.0.as_secs() % 86_400;
    let words = if days >= 2 && rest > 0 {
        format!("{days}\u{a0}days {}", format_duration(rest))
    } else {
        format_duration(period.0.as_secs())
    };
    words.trim_end_matches("\u{a0}0\u{a0}min").to_owned()
}

fn render_time_element(now: Time, at: Time, label: &str) -> Html {
    let whole = at.to_zoned_datetime(ZONE.clone()).strftime("%A %-d %B %Y, %H:%M:%S").to_string();
    html! { time datetime=(at.strftime("%Y-%m-%dT%H:%M:%SZ")) title={ (whole) ", " (format_local_time_zone(now)) } { (label) } }
}

/// Formats a duration such as `40 s`, `1 min 43 s`, `3 h 20 min` or `9 days`. A no-break space keeps number and unit
/// together.
pub(crate) fn format_duration(secs: u64) -> String {
    match (secs / 60, secs % 60) {
        (minutes @ 1..10, 0) => format!("{minutes}\u{a0}min"),
        (minutes @ 1..10, secs) => format!("{minutes}\u{a0}min {secs}\u{a0}s"),
        _ => format_rough_duration(secs),
    }
}

/// Like [`format_duration`], but rounded to minutes from two minutes on.
pub(crate) fn format_rough_duration(secs: u64) -> String {
    const DAY: u64 = 24 * 3600;
    let words = if secs >= 2 * DAY { format!("{} days", secs / DAY) } else { RoundedSeconds(secs).to_string() };
    words.replace(' ', "\u{a0}")
}

/// Formats two byte counts, such as `42 of 128 GiB`.
pub(crate) fn format_memory_usage(used_bytes: u64, total_bytes: u64) -> String {
    format!("{} of {}\u{a0}GiB", round_to_gib(used_bytes), round_to_gib(total_bytes))
}

pub(crate) fn round_to_gib(bytes: u64) -> u64 {
    (bytes + (1 << 29)) >> 30
}

/// Formats a fraction as a percentage for SVG positions and widths.
pub(crate) fn format_percent(part: u64, whole: u64) -> String {
    format!("{:.1}%", 100.0 * part as f64 / whole.max(1) as f64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_and_sizes_are_formatted_for_people() {
        let said = [40, 60, 103, 720, 12_000, 800_000].map(|secs| format_duration(secs).replace('\u{a0}', " "));
        assert_eq!(said, ["40 s", "1 min", "1 min 43 s", "12 min", "3 h 20 min", "9 days"]);
        assert_eq!(format_memory_usage(42 << 30, 128 << 30), "42 of 128\u{a0}GiB");
        let periods =
            [60, 24 * 60, 26 * 60 + 10, 71 * 60].map(|mins| format_period(Period::mins(mins)).replace('\u{a0}', " "));
        assert_eq!(periods, ["60 min", "24 h", "26 h 10 min", "2 days 23 h"]);
        assert_eq!(format_percent(1, 3), "33.3%");
    }
}
