//! Times and sizes as people read them. The zone is that of pitlane's machine; every time says it to who asks for it.

use std::sync::LazyLock;

use jiff::tz::TimeZone;
use maud::{Markup, html};
use pitlane_model::rates::Span;
use pitlane_model::time::{Period, Time, age};

static ZONE: LazyLock<TimeZone> = LazyLock::new(TimeZone::system);

/// `Europe/Berlin (UTC+1)`.
pub fn zone(now: Time) -> String {
    let offset = now.to_zoned(ZONE.clone()).strftime("%:z").to_string();
    let offset = if offset == "+00:00" { "UTC".to_owned() } else { format!("UTC{offset}") };
    match ZONE.iana_name() {
        Some(name) if name != "UTC" && name != "Etc/UTC" => format!("{name} ({offset})"),
        _ => offset,
    }
}

/// `14:05`, and the day where it is another one.
pub fn clock(now: Time, at: Time) -> Markup {
    shown(now, at, &clock_text(now, at))
}

fn clock_text(now: Time, at: Time) -> String {
    let (here, today) = (at.to_zoned(ZONE.clone()), now.to_zoned(ZONE.clone()).date());
    let pattern = if here.date() == today { "%H:%M" } else { "%-d %b %H:%M" };
    here.strftime(pattern).to_string()
}

/// `14:05:31`: for stories.
pub fn second(now: Time, at: Time) -> Markup {
    shown(now, at, &at.to_zoned(ZONE.clone()).strftime("%H:%M:%S").to_string())
}

/// `14:00`, without its day.
pub fn hour(at: Time) -> String {
    at.to_zoned(ZONE.clone()).strftime("%H:%M").to_string()
}

/// `9 Dec`.
pub fn day(now: Time, at: Time) -> Markup {
    shown(now, at, &at.to_zoned(ZONE.clone()).strftime("%-d %b").to_string())
}

/// `14:05, 12 min ago`.
pub fn since(now: Time, at: Time) -> Markup {
    html! { (clock(now, at)) ", " (ago(now, at)) }
}

/// `12 min ago`.
pub fn ago(now: Time, at: Time) -> String {
    format!("{} ago", rough(age(now, at).as_secs()))
}

/// `Friday 18 December 2026`.
pub fn date(at: Time) -> String {
    at.to_zoned(ZONE.clone()).strftime("%A %-d %B %Y").to_string()
}

/// A journal's text with its instants and spans as people read them: `2026-12-18T14:05:31Z` is `14:05`, `5m21s` is `5 min 21 s`.
pub fn in_text(now: Time, text: &str) -> String {
    let said = |word: &str| {
        if let Ok(at) = word.parse::<Time>() {
            return Some(clock_text(now, at));
        }
        let span = word.starts_with(|c: char| c.is_ascii_digit()) && word.ends_with(['s', 'm', 'h', 'd']);
        let period = word.parse::<Period>().ok().filter(|_| span)?;
        (period.0.subsec_nanos() == 0).then(|| self::span(period.0.as_secs()))
    };
    let one = |word: &str| {
        let bare = word.trim_matches(|c: char| !c.is_ascii_alphanumeric());
        said(bare).map_or_else(|| word.to_owned(), |said| word.replacen(bare, &said, 1))
    };
    text.split(' ').map(one).collect::<Vec<_>>().join(" ")
}

fn shown(now: Time, at: Time, words: &str) -> Markup {
    let whole = at.to_zoned(ZONE.clone()).strftime("%A %-d %B %Y, %H:%M:%S").to_string();
    html! { time datetime=(at.strftime("%Y-%m-%dT%H:%M:%SZ")) title={ (whole) ", " (zone(now)) } { (words) } }
}

/// `40 s`, `1 min 43 s`, `12 min`, `3 h 20 min`, `9 days`. Number and unit stay on one line.
pub fn span(secs: u64) -> String {
    match (secs / 60, secs % 60) {
        (minutes @ 1..10, 0) => format!("{minutes}\u{a0}min"),
        (minutes @ 1..10, secs) => format!("{minutes}\u{a0}min {secs}\u{a0}s"),
        _ => rough(secs),
    }
}

/// The same for what is no more exact than its largest unit.
pub fn rough(secs: u64) -> String {
    const DAY: u64 = 24 * 3600;
    let words = if secs >= 2 * DAY { format!("{} days", secs / DAY) } else { Span(secs).to_string() };
    words.replace(' ', "\u{a0}")
}

/// `42 of 128 GiB`.
pub fn of_memory(used: u64, all: u64) -> String {
    format!("{} of {}\u{a0}GiB", gib(used), gib(all))
}

pub fn gib(bytes: u64) -> u64 {
    (bytes + (1 << 29)) >> 30
}

/// A share in per cent, for widths.
pub fn percent(part: u64, whole: u64) -> String {
    format!("{:.1}%", 100.0 * part as f64 / whole.max(1) as f64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spans_are_said_as_people_say_them() {
        let said = [40, 60, 103, 720, 12_000, 800_000].map(|secs| span(secs).replace('\u{a0}', " "));
        assert_eq!(said, ["40 s", "1 min", "1 min 43 s", "12 min", "3 h 20 min", "9 days"]);
        assert_eq!(of_memory(42 << 30, 128 << 30), "42 of 128\u{a0}GiB");
        assert_eq!(percent(1, 3), "33.3%");
    }

    #[test]
    fn instants_and_spans_within_a_text_are_said_the_same_way() {
        let now: Time = "2026-01-01T12:00:00Z".parse().expect("a valid instant");
        let at = hour(now);
        let text = in_text(now, "held since 2026-01-01T12:00:00Z (5m21s), by vm5s of 10.0.0.5, 300 guests");
        assert_eq!(
            text.replace('\u{a0}', " "),
            format!("held since {at} (5 min 21 s), by vm5s of 10.0.0.5, 300 guests")
        );
    }
}
