//! Splits a typed time into day, clock time and zone, and recognises windows such as `22:00-23:00`.

use jiff::civil;

use super::TypedTimeError;
use super::zone::parse_offset;
use crate::calendar::CalendarDate;
use crate::time::Period;

const DAY_WORDS: [(&str, i8); 3] = [("yesterday", -1), ("today", 0), ("tomorrow", 1)];
const WEEKDAYS: [&str; 7] = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];
const SECONDS_PER_DAY: i64 = 24 * 3600;

#[derive(Clone, Copy)]
pub(super) enum WrittenDay {
    Date(civil::Date),
    DaysFromToday(i8),
    /// A weekday without a date, counted from 0 for Monday.
    Weekday(i8),
}

/// The parts of a text that has a clock time.
pub(super) struct WrittenTime<'a> {
    pub(super) text: &'a str,
    pub(super) day: Option<WrittenDay>,
    pub(super) clock: civil::Time,
    /// What follows the clock time: nothing, an offset, or a zone's name or abbreviation.
    pub(super) suffix: &'a str,
    /// The zone in square brackets at the end, as in RFC 9557.
    pub(super) bracketed_zone: Option<&'a str>,
}

impl<'a> WrittenTime<'a> {
    pub(super) fn parse(text: &'a str) -> Result<Self, TypedTimeError> {
        let (plain, bracketed_zone) = split_bracketed_zone(text).ok_or_else(|| no_time_error(text))?;
        let (day, after_day) = parse_day(plain, text)?;
        let (is_iso, from_clock) = match after_day.strip_prefix(['T', 't']) {
            Some(rest) => (true, rest),
            None => (false, skip_word_at(after_day)),
        };
        let (digits, after_clock) = split_while(from_clock, is_clock_char);
        if let Some((is_afternoon, suffix)) = split_am_or_pm(after_clock) {
            // A second time after it, as in `9am-11am`, is a window and no offset.
            let clock = parse_twelve_hour_clock(digits, is_afternoon).filter(|_| parse_window_end(suffix).is_none());
            return Ok(Self { text, day, clock: clock.ok_or_else(|| no_time_error(text))?, suffix, bracketed_zone });
        }
        let suffix = after_clock.trim();
        // ISO 8601 may leave the colons out. In any other text, `22` or `22.30` is too unclear to be a clock time.
        let has_offset = suffix.eq_ignore_ascii_case("Z") || suffix.starts_with(['+', '-']);
        let is_clear = digits.contains(':') || has_offset && matches!(day, Some(WrittenDay::Date(_)));
        let clock = parse_clock(digits).filter(|_| is_clear).ok_or_else(|| no_time_error(text))?;
        if let Some((end_text, end)) = parse_window_end(suffix) {
            let is_offset = parse_offset(suffix).is_some();
            // People write both ends of a window alike. Programs print `22:00:00-05:00` and `22:00 -0500`.
            let is_printed_offset = match digits.matches(':').count() {
                0 => false,
                1 => end_text.len() == 4 && !end_text.contains(':'),
                _ => end_text.len() <= 5,
            };
            if !(is_offset && (is_iso || is_printed_offset || bracketed_zone.is_some())) {
                let as_offset = is_offset.then(|| match day {
                    Some(WrittenDay::Date(date)) => format!("{date}T{digits}{suffix}"),
                    _ => format!("\"{} UTC{suffix}\"", &plain[..plain.len() - after_clock.len()]),
                });
                return Err(TypedTimeError::Window {
                    text: text.to_owned(),
                    start: plain[..plain.len() - after_clock.len()].to_owned(),
                    length: Period::secs(
                        end.duration_since(clock).as_secs().rem_euclid(SECONDS_PER_DAY).unsigned_abs(),
                    ),
                    as_offset,
                });
            }
        }
        Ok(Self { text, day, clock, suffix, bracketed_zone })
    }
}

fn no_time_error(text: &str) -> TypedTimeError {
    TypedTimeError::Invalid(format!(
        "{text:?} is no time; write 2027-01-12 22:00, 2027-01-12T21:00Z, 16:00, friday 10pm, or +4h for four hours from now"
    ))
}

/// Splits `[Europe/Berlin]` off the end, and drops optional tags such as `[u-ca=iso8601]`. Returns `None` if the
/// brackets are malformed.
fn split_bracketed_zone(text: &str) -> Option<(&str, Option<&str>)> {
    let Some((plain, brackets)) = text.split_once('[') else { return Some((text, None)) };
    let mut zones = brackets.strip_suffix(']')?.split("][").filter(|tag| tag.starts_with('!') || !tag.contains('='));
    let zone = zones.next().map(|name| name.strip_prefix('!').unwrap_or(name));
    zones.next().is_none().then_some((plain, zone))
}

/// Reads the day at the start of `plain`, if there is one, and returns the rest. `text` is quoted in errors.
fn parse_day<'a>(plain: &'a str, text: &str) -> Result<(Option<WrittenDay>, &'a str), TypedTimeError> {
    let (word, after_word) = split_while(plain, |c| c.is_ascii_alphabetic());
    if let Some((_, days)) = DAY_WORDS.iter().find(|(name, _)| name.eq_ignore_ascii_case(word)) {
        return Ok((Some(WrittenDay::DaysFromToday(*days)), after_word));
    }
    let from_date = if word.is_empty() { plain } else { after_word.trim_start_matches(',').trim_start() };
    let (digits, rest) = split_while(from_date, |c| c.is_ascii_digit() || matches!(c, '-' | '+'));
    let is_written = |weekday: &str| word.len() >= 3 && weekday.starts_with(&word.to_ascii_lowercase());
    let weekday = (0_i8..).zip(WEEKDAYS).find(|(_, name)| is_written(name)).map(|(index, _)| index);
    if rest.starts_with(':') || split_am_or_pm(rest).is_some() || skip_word_at(from_date) != from_date {
        return match weekday {
            Some(index) => Ok((Some(WrittenDay::Weekday(index)), from_date)),
            None if word.is_empty() || word.eq_ignore_ascii_case("at") => Ok((None, from_date)),
            None => Err(no_time_error(text)),
        };
    }
    let (iso_date, rest) = split_dotted_date(from_date).unwrap_or_else(|| (digits.to_owned(), rest));
    let date: civil::Date = iso_date.parse().map_err(|_| match iso_date.parse::<CalendarDate>() {
        Err(why) if iso_date.len() == "2027-01-12".len() => TypedTimeError::Invalid(why),
        _ => no_time_error(text),
    })?;
    match weekday {
        _ if word.is_empty() => {}
        Some(index) if index == date.weekday().to_monday_zero_offset() => {}
        Some(_) => {
            let weekday = date.strftime("%A");
            return Err(TypedTimeError::Invalid(format!("{date} is a {weekday}; correct the date or the weekday")));
        }
        None => return Err(no_time_error(text)),
    }
    Ok((Some(WrittenDay::Date(date)), rest))
}

/// Splits `12.01.2027` off the start, and returns it as `2027-01-12`. With dots the day always comes first. Slashes are
/// not read, because with them the order differs by country.
fn split_dotted_date(text: &str) -> Option<(String, &str)> {
    let (date, rest) = split_while(text, |c| c.is_ascii_digit() || c == '.');
    let [day, month, year] = date.split('.').collect::<Vec<_>>()[..] else { return None };
    let is_whole = year.len() == 4 && [day, month].iter().all(|part| matches!(part.len(), 1 | 2));
    is_whole.then(|| (format!("{year}-{month:0>2}-{day:0>2}"), rest.trim_start_matches(',')))
}

/// Skips spaces, and the `at` of `tomorrow at 22:00`.
fn skip_word_at(text: &str) -> &str {
    let text = text.trim_start();
    text.split_at_checked(3)
        .filter(|(word, _)| word.eq_ignore_ascii_case("at "))
        .map_or(text, |(_, rest)| rest.trim_start())
}

/// If `am` or `pm` follows a clock time, returns whether it is `pm`, and what comes after it.
fn split_am_or_pm(after_clock: &str) -> Option<(bool, &str)> {
    let (word, rest) = split_while(after_clock.trim_start(), |c| c.is_ascii_alphabetic());
    let is_afternoon = word.eq_ignore_ascii_case("pm");
    (is_afternoon || word.eq_ignore_ascii_case("am")).then(|| (is_afternoon, rest.trim()))
}

/// Reads the `9` of `9am` or the `10:30` of `10:30pm`. `12am` is the midnight that begins the day.
fn parse_twelve_hour_clock(digits: &str, is_afternoon: bool) -> Option<civil::Time> {
    let clock = parse_clock(digits).filter(|clock| (1..=12).contains(&clock.hour()))?;
    let hour = clock.hour() % 12 + if is_afternoon { 12 } else { 0 };
    (digits.len() <= 2 || digits.contains(':')).then(|| clock.with().hour(hour).build().ok()).flatten()
}

fn is_clock_char(c: char) -> bool {
    c.is_ascii_digit() || matches!(c, ':' | '.' | ',')
}

/// Reads `9:00`, `22:00:30.5`, or ISO 8601's `2200` and `22`.
fn parse_clock(digits: &str) -> Option<civil::Time> {
    let has_short_hour = digits.len() == 1 || digits.find(':') == Some(1);
    // The T keeps jiff from refusing `1214`, which could be a month and a day.
    format!("T{}{digits}", if has_short_hour { "0" } else { "" }).parse().ok()
}

/// If what follows a clock time could be the end of a window, returns that end as written and as read.
fn parse_window_end(suffix: &str) -> Option<(&str, civil::Time)> {
    let rest = suffix.strip_prefix(['-', '–', '—']).or_else(|| suffix.strip_prefix("to "))?;
    let (digits, _) = split_while(rest.trim_start(), is_clock_char);
    let end = if matches!(digits, "24:00" | "24") { civil::Time::midnight() } else { parse_clock(digits)? };
    Some((digits, end))
}

/// Splits `text` before the first character that does not match.
fn split_while(text: &str, matches: impl Fn(char) -> bool) -> (&str, &str) {
    text.split_at(text.find(|c: char| !matches(c)).unwrap_or(text.len()))
}
