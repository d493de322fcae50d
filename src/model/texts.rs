//! What customers read, in their language: texts by key, with `{name}` placeholders.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::civil::Date;
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};

use super::time::Time;

/// Keys that begin so translate a service of the status page. The operator may add any.
pub const SERVICE_NAME: &str = "status.name.";

/// All languages. Each has every key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Texts {
    default: Language,
    others: Vec<Language>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Language {
    /// In small letters: `de`, `pt-br`.
    pub code: String,
    pub texts: BTreeMap<String, String>,
}

impl Texts {
    pub fn new(default: Language, others: Vec<Language>) -> Self {
        Self { default, others }
    }

    /// The default language first.
    pub fn languages(&self) -> impl Iterator<Item = &Language> {
        [&self.default].into_iter().chain(&self.others)
    }

    /// `de_CH` finds `de-ch`, or else `de`.
    pub fn find(&self, code: &str) -> Option<&Language> {
        let code = code.trim().to_ascii_lowercase().replace('_', "-");
        let exact = |code: &str| self.languages().find(|language| language.code == code);
        exact(&code).or_else(|| exact(code.split('-').next()?))
    }

    /// That language, or else the default one.
    pub fn language(&self, code: &str) -> &Language {
        self.find(code).unwrap_or(&self.default)
    }
}

impl Language {
    pub fn code(&self) -> &str {
        &self.code
    }

    /// Without the texts of letters, which are not published.
    pub fn of_the_status_page(&self) -> Self {
        let mut language = self.clone();
        language.texts.retain(|key, _| key.starts_with("status.") || key.starts_with("time."));
        language
    }

    /// A text as it is written. An unknown key is a mistake in this program, and is shown as it is.
    pub fn text<'a>(&'a self, key: &'a str) -> &'a str {
        debug_assert!(self.texts.contains_key(key), "there is no text {key}");
        self.texts.get(key).map_or(key, String::as_str)
    }

    /// The text with its placeholders filled. A placeholder within a value stays as it is.
    pub fn say(&self, key: &str, values: &[(&str, &str)]) -> String {
        let (mut said, mut rest) = (String::new(), self.text(key));
        while let Some((before, name, after)) = placeholder(rest) {
            said.push_str(before);
            match values.iter().find(|(known, _)| *known == name) {
                Some((_, value)) => said.push_str(value),
                None => said.extend(["{", name, "}"]),
            }
            rest = after;
        }
        said + rest
    }

    /// `Tuesday 22 December 2026, 22:00 CET`.
    pub fn moment(&self, at: Time, zone: &TimeZone) -> String {
        let date = self.date(zone.to_datetime(at).date());
        self.say("time.moment", &[("date", &date), ("time", &clock(at, zone))])
    }

    /// `Tuesday 22 December 2026, 22:00 to 23:00 CET`.
    pub fn window(&self, begins: Time, ends: Time, zone: &TimeZone) -> String {
        let (from, to) = (zone.to_datetime(begins), zone.to_datetime(ends));
        if from.date() != to.date() || zone.to_offset(begins) != zone.to_offset(ends) {
            let (from, to) = (self.moment(begins, zone), self.moment(ends, zone));
            return self.say("time.over_days", &[("from", &from), ("to", &to)]);
        }
        let (date, from) = (self.date(from.date()), from.strftime("%H:%M").to_string());
        self.say("time.within_a_day", &[("date", &date), ("from", &from), ("to", &clock(ends, zone))])
    }

    /// `Tuesday 22 December 2026`.
    pub fn date(&self, date: Date) -> String {
        self.say_date("time.date", date)
    }

    /// `December 2026`.
    pub fn month(&self, date: Date) -> String {
        self.say_date("time.month", date)
    }

    fn say_date(&self, key: &str, date: Date) -> String {
        let nth = |list, n: i8| self.text(list).split(',').nth(n as usize).unwrap_or_default().trim();
        let weekday = nth("time.weekdays", date.weekday().to_monday_zero_offset());
        let month = nth("time.months", date.month() - 1);
        let (day, year) = (date.day().to_string(), date.year().to_string());
        self.say(key, &[("weekday", weekday), ("day", &day), ("month", month), ("year", &year)])
    }

    /// `30 s`, `1 h 14 min`, `3 days 2 h`.
    pub fn duration(&self, span: Duration) -> String {
        let unit = |(key, n): (&str, u64)| self.say(key, &[("n", &n.to_string())]);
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

/// `22:00 CET`; `22:00 UTC+04` in a zone without an abbreviation.
pub fn clock(at: Time, zone: &TimeZone) -> String {
    let info = zone.to_offset_info(at);
    let utc = if info.abbreviation().starts_with(['+', '-']) { "UTC" } else { "" };
    format!("{} {utc}{}", zone.to_datetime(at).strftime("%H:%M"), info.abbreviation())
}

/// The names of the placeholders in a text.
pub fn placeholders(text: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(placeholder(text), |(.., after)| placeholder(after)).map(|(_, name, _)| name)
}

/// The text before the first placeholder, its name, and the text after it.
fn placeholder(text: &str) -> Option<(&str, &str, &str)> {
    let (before, rest) = text.split_once('{')?;
    let (name, after) = rest.split_once('}')?;
    Some((before, name, after))
}

/// Is it a code such as `de` or `pt-br`? It becomes part of paths.
pub fn is_language_code(code: &str) -> bool {
    let (language, region) = code.split_once('-').unwrap_or((code, "xx"));
    let fits = |part: &str, max| {
        (2..=max).contains(&part.len()) && part.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit())
    };
    fits(language, 3) && fits(region, 8)
}
