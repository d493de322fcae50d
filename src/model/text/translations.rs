//! The texts that customers read, by language and key, with `{name}` placeholders.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::civil::Date;
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};

use crate::time::Time;

/// The prefix of the keys that translate the status page's service names. The operator may add any such key.
pub const SERVICE_NAME_PREFIX: &str = "status.name.";

/// The texts of all languages. Every language has every key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Translations {
    default: LanguageTexts,
    others: Vec<LanguageTexts>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LanguageTexts {
    /// The language code in lower case: `de`, `pt-br`.
    pub code: String,
    pub texts: BTreeMap<String, String>,
}

impl Translations {
    pub fn new(default: LanguageTexts, others: Vec<LanguageTexts>) -> Self {
        Self { default, others }
    }

    /// All languages, starting with the default one.
    pub fn languages(&self) -> impl Iterator<Item = &LanguageTexts> {
        [&self.default].into_iter().chain(&self.others)
    }

    /// Finds a language by code, falling back from region to language: `de_CH` finds `de-ch`, or else `de`.
    pub fn find_language(&self, code: &str) -> Option<&LanguageTexts> {
        let code = code.trim().to_ascii_lowercase().replace('_', "-");
        let exact = |code: &str| self.languages().find(|language| language.code == code);
        exact(&code).or_else(|| exact(code.split('-').next()?))
    }

    pub fn language_or_default(&self, code: &str) -> &LanguageTexts {
        self.find_language(code).unwrap_or(&self.default)
    }
}

impl LanguageTexts {
    pub fn language_code(&self) -> &str {
        &self.code
    }

    /// Returns a copy without the texts of letters, which are not published.
    pub fn status_page_subset(&self) -> Self {
        let mut language = self.clone();
        language.texts.retain(|key, _| key.starts_with("status.") || key.starts_with("time."));
        language
    }

    /// The text for `key`, with unfilled placeholders. An unknown key is a bug and is returned as it is.
    pub fn template_for_key<'a>(&'a self, key: &'a str) -> &'a str {
        debug_assert!(self.texts.contains_key(key), "there is no text {key}");
        self.texts.get(key).map_or(key, String::as_str)
    }

    /// The text for `key`, with its placeholders filled. Placeholders inside the values are not expanded.
    pub fn render_text(&self, key: &str, values: &[(&str, &str)]) -> String {
        let mut rendered = String::new();
        let mut rest = self.template_for_key(key);
        while let Some((before, name, after)) = split_into_before_placeholder_after(rest) {
            rendered.push_str(before);
            match values.iter().find(|(known, _)| *known == name) {
                Some((_, value)) => rendered.push_str(value),
                None => rendered.extend(["{", name, "}"]),
            }
            rest = after;
        }
        rendered + rest
    }

    /// Formats a time like `Tuesday 22 December 2026, 22:00 CET`.
    pub fn format_date_time(&self, time: Time, zone: &TimeZone) -> String {
        let date = self.format_date(zone.to_datetime(time).date());
        self.render_text("time.moment", &[("date", &date), ("time", &format_time_of_day(time, zone))])
    }

    /// Formats a range like `Tuesday 22 December 2026, 22:00 to 23:00 CET`.
    pub fn format_time_range(&self, start: Time, end: Time, zone: &TimeZone) -> String {
        let from = zone.to_datetime(start);
        let to = zone.to_datetime(end);
        if from.date() != to.date() || zone.to_offset(start) != zone.to_offset(end) {
            let from = self.format_date_time(start, zone);
            let to = self.format_date_time(end, zone);
            return self.render_text("time.over_days", &[("from", &from), ("to", &to)]);
        }
        let date = self.format_date(from.date());
        let from = from.strftime("%H:%M").to_string();
        self.render_text(
            "time.within_a_day",
            &[("date", &date), ("from", &from), ("to", &format_time_of_day(end, zone))],
        )
    }

    /// Formats a date like `Tuesday 22 December 2026`.
    pub fn format_date(&self, date: Date) -> String {
        self.render_date_text("time.date", date)
    }

    /// Formats the month of a date like `December 2026`.
    pub fn format_month(&self, date: Date) -> String {
        self.render_date_text("time.month", date)
    }

    /// Formats a date like `22 December`. Only letters have this text; the status page's subset lacks it.
    pub(crate) fn format_day_and_month(&self, date: Date) -> String {
        self.render_date_text("letter.day", date)
    }

    fn render_date_text(&self, key: &str, date: Date) -> String {
        let nth = |list, n: i8| self.template_for_key(list).split(',').nth(n as usize).unwrap_or_default().trim();
        let weekday = nth("time.weekdays", date.weekday().to_monday_zero_offset());
        let month = nth("time.months", date.month() - 1);
        let day = date.day().to_string();
        let year = date.year().to_string();
        self.render_text(key, &[("weekday", weekday), ("day", &day), ("month", month), ("year", &year)])
    }

    /// Formats a duration like `30 s`, `1 h 14 min` or `3 days 2 h`.
    pub fn format_duration(&self, span: Duration) -> String {
        let unit = |(key, n): (&str, u64)| self.render_text(key, &[("n", &n.to_string())]);
        if span.as_secs() < 60 {
            return unit(("time.seconds", span.as_secs()));
        }
        let minutes = span.as_secs().saturating_add(30) / 60;
        let parts = match minutes / 60 {
            hours @ ..48 => [("time.hours", hours), ("time.minutes", minutes % 60)],
            hours => [("time.days", hours / 24), ("time.hours", hours % 24)],
        };
        parts.into_iter().filter(|(_, n)| *n > 0).map(unit).collect::<Vec<_>>().join(" ")
    }
}

/// Formats a time as `22:00 CET`, or as `22:00 UTC+04` in a zone without an abbreviation.
pub fn format_time_of_day(time: Time, zone: &TimeZone) -> String {
    let info = zone.to_offset_info(time);
    let utc = if info.abbreviation().starts_with(['+', '-']) { "UTC" } else { "" };
    format!("{} {utc}{}", zone.to_datetime(time).strftime("%H:%M"), info.abbreviation())
}

/// The names of the placeholders in a text.
pub fn placeholder_names(text: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(split_into_before_placeholder_after(text), |(.., after)| {
        split_into_before_placeholder_after(after)
    })
    .map(|(_, name, _)| name)
}

/// The text before the first placeholder, its name, and the text after it.
fn split_into_before_placeholder_after(text: &str) -> Option<(&str, &str, &str)> {
    let (before, rest) = text.split_once('{')?;
    let (name, after) = rest.split_once('}')?;
    Some((before, name, after))
}

/// Whether `code` looks like `de` or `pt-br`. It must be validated because it becomes part of paths.
pub fn is_language_code(code: &str) -> bool {
    let (language, region) = code.split_once('-').unwrap_or((code, "xx"));
    let fits = |part: &str, max| {
        (2..=max).contains(&part.len()) && part.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit())
    };
    fits(language, 3) && fits(region, 8)
}
