//! The days on which a schedule runs, written in words: `Tuesday`, `second Tuesday`, `last Friday of March and June`.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use jiff::civil::{Date, Weekday};

use crate::as_text::serialize_as_text;
use crate::text::words::format_list;
use crate::time::Period;

const WEEKDAYS: [&str; 7] = ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"];
const MONTHS: [&str; 12] = [
    "January",
    "February",
    "March",
    "April",
    "May",
    "June",
    "July",
    "August",
    "September",
    "October",
    "November",
    "December",
];
const SHORTEST_MONTH_LENGTHS: [u64; 12] = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];
/// Each position in a month: its word, its short form, and its number as jiff counts it.
const POSITIONS: [(&str, &str, i8); 5] =
    [("first", "1st", 1), ("second", "2nd", 2), ("third", "3rd", 3), ("fourth", "4th", 4), ("last", "last", -1)];
/// Only steps that divide a year, so that every year has the same months.
const MONTH_STEPS: [(&str, &str, usize); 4] =
    [("second", "2nd", 2), ("third", "3rd", 3), ("fourth", "4th", 4), ("sixth", "6th", 6)];
const EXAMPLES: &str = "write for example \"second Tuesday\" (monthly), \"Tuesday\" (weekly), \"last Friday\" or \
                        \"first Saturday of every third month\"";
const TEXT_MAX: usize = 200;

/// A weekday of every week, or one of its occurrences in certain months.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DayRule {
    weekday: Weekday,
    /// `None` means every week.
    monthly: Option<PlaceInMonths>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct PlaceInMonths {
    /// An index into [`POSITIONS`].
    position: usize,
    /// Indexes into [`MONTHS`]; never empty.
    months: BTreeSet<usize>,
}

impl PlaceInMonths {
    fn fewest_weeks_between_days(&self) -> u64 {
        // The last weekday is counted from the end of its month, and the others from the beginning.
        let own_month = usize::from(is_last_position(self.position));
        let day_of_year = |month: &usize| SHORTEST_MONTH_LENGTHS[..month + own_month].iter().sum::<u64>();
        let mut days: Vec<u64> = self.months.iter().map(day_of_year).collect();
        days.push(days[0] + 365);
        days.windows(2).map(|pair| (pair[1] - pair[0]) / 7).min().unwrap_or_default()
    }
}

fn is_last_position(position: usize) -> bool {
    POSITIONS[position].2 < 0
}

impl DayRule {
    pub fn is_weekly(&self) -> bool {
        self.monthly.is_none()
    }

    pub fn weekday_name(&self) -> &'static str {
        WEEKDAYS[usize::from(self.weekday.to_monday_zero_offset().unsigned_abs())]
    }

    pub(super) fn weekday(&self) -> Weekday {
        self.weekday
    }

    /// Two of the rule's days are never closer than this.
    pub(super) fn shortest_interval(&self) -> Period {
        let weeks = self.monthly.as_ref().map_or(1, PlaceInMonths::fewest_weeks_between_days);
        Period::hours(weeks * 7 * 24)
    }

    pub fn includes_day(&self, day: Date) -> bool {
        day.weekday() == self.weekday
            && self.monthly.as_ref().is_none_or(|PlaceInMonths { position, months }| {
                months.contains(&usize::from(day.month().unsigned_abs() - 1))
                    && day.nth_weekday_of_month(POSITIONS[*position].2, self.weekday).is_ok_and(|nth| nth == day)
            })
    }

    /// The rule's days in order, beginning with `first_day` if that is one.
    pub fn days_from(&self, first_day: Date) -> impl Iterator<Item = Date> + use<'_> {
        let first = if first_day.weekday() == self.weekday {
            Some(first_day)
        } else {
            first_day.nth_weekday(1, self.weekday).ok()
        };
        std::iter::successors(first, |day| day.nth_weekday(1, self.weekday).ok()).filter(|day| self.includes_day(*day))
    }

    /// The rule without room for doubt, such as `on the first Saturday of January and July`.
    pub fn describe_days(&self) -> String {
        let weekday = self.weekday_name();
        let Some(PlaceInMonths { position, months }) = &self.monthly else { return format!("every {weekday}") };
        let months = match months.len() {
            12 => "every month".to_owned(),
            // `format_list` would only count the last of so many.
            9.. => join_months(months),
            _ => format_list(months.iter().map(|month| MONTHS[*month])),
        };
        format!("on the {} {weekday} of {months}", POSITIONS[*position].0)
    }
}

fn join_months(months: &BTreeSet<usize>) -> String {
    months.iter().map(|month| MONTHS[*month]).collect::<Vec<_>>().join(", ")
}

/// Every `step`th month, counted from January.
fn months_in_steps(step: usize) -> BTreeSet<usize> {
    (0..MONTHS.len()).step_by(step).collect()
}

/// The form that is stored, and that [`FromStr`] reads back.
impl fmt::Display for DayRule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(PlaceInMonths { position, months }) = &self.monthly else { return f.write_str(self.weekday_name()) };
        write!(f, "{} {}", POSITIONS[*position].0, self.weekday_name())?;
        match MONTH_STEPS.iter().find(|(.., step)| months_in_steps(*step) == *months) {
            Some((word, ..)) => write!(f, " of every {word} month"),
            None if months.len() == MONTHS.len() => Ok(()),
            None => write!(f, " of {}", join_months(months)),
        }
    }
}

impl FromStr for DayRule {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text.len() > TEXT_MAX {
            return Err(format!("the text is too long; {EXAMPLES}"));
        }
        if text.contains(['*', '@']) || text.split_whitespace().filter(|word| word.parse::<u8>().is_ok()).count() > 2 {
            return Err(format!(
                "{text:?} is in the syntax of cron or systemd, and pitlane takes the day in words and the hours from \
                 the calendar in when; {EXAMPLES}"
            ));
        }
        let lower = text.to_lowercase();
        let words = lower.split(|c: char| c.is_whitespace() || c == ',');
        let words: Vec<&str> = words.filter(|word| !["", "the", "on", "and"].contains(word)).collect();
        parse_words(words.strip_prefix(&["every"]).unwrap_or(&words))
            .map_err(|why| format!("{text:?} {why}; {EXAMPLES}"))
    }
}

fn parse_words(words: &[&str]) -> Result<DayRule, String> {
    let is_time = |word: &&str| word.contains(':') || ["at", "night", "evening", "morning", "am", "pm"].contains(word);
    if words.iter().any(is_time) {
        return Err("has a time of day, but the hours come from the calendar in when".to_owned());
    }
    if words.iter().filter(|word| find_name(&WEEKDAYS, word).is_some()).count() > 1 {
        return Err("has several days, and each needs a schedule of its own".to_owned());
    }
    let position =
        POSITIONS.iter().position(|(word, short, _)| matches!(words, [first, ..] if first == word || first == short));
    match (position, words) {
        (_, ["fifth" | "5th", ..]) => Err("does not exist in most months".to_owned()),
        (_, ["other", ..]) => Err("does not say in which weeks".to_owned()),
        (Some(position), [_, weekday, months @ ..]) => {
            let weekday = parse_weekday(weekday)?;
            Ok(DayRule { weekday, monthly: Some(PlaceInMonths { position, months: parse_months(months, position)? }) })
        }
        (None, [weekday] | [weekday, "of", "every", "week"] | ["week", weekday]) => {
            Ok(DayRule { weekday: parse_weekday(weekday)?, monthly: None })
        }
        (None, [first, second, ..]) if find_name(&WEEKDAYS, second).is_some() => {
            Err(format!("begins with {first:?}, which is not first, second, third, fourth or last"))
        }
        (None, [first, ..]) if find_name(&WEEKDAYS, first).is_some() => {
            Err("does not say whether it is the first, second, third, fourth or last of the month".to_owned())
        }
        _ => Err("names no day of the week".to_owned()),
    }
}

fn parse_weekday(word: &str) -> Result<Weekday, String> {
    let weekday = find_name(&WEEKDAYS, word).and_then(|index| Weekday::Monday.cycle_forward().nth(index));
    weekday.ok_or_else(|| format!("has {word:?} in place of a day of the week"))
}

fn parse_months(words: &[&str], position: usize) -> Result<BTreeSet<usize>, String> {
    let rest = match words {
        [] => return Ok(months_in_steps(1)),
        ["of" | "in", "every" | "each", rest @ ..] | ["of" | "in", rest @ ..] if !rest.is_empty() => rest,
        _ => return Err("must end after the day, or go on with \"of\" and the months".to_owned()),
    };
    match rest {
        ["month"] => Ok(months_in_steps(1)),
        ["other", "month"] => Ok(months_in_steps(2)),
        ["quarter"] if is_last_position(position) => Ok(months_in_steps(3).iter().map(|first| first + 2).collect()),
        ["quarter"] => Ok(months_in_steps(3)),
        [step, "month"] => {
            let step = MONTH_STEPS.iter().find(|(word, short, _)| step == word || step == short);
            step.map(|(.., step)| months_in_steps(*step))
                .ok_or_else(|| "needs every second, third, fourth or sixth month, or the months by name".to_owned())
        }
        names => names
            .iter()
            .map(|name| find_name(&MONTHS, name).ok_or_else(|| format!("has {name:?} in place of a month")))
            .collect(),
    }
}

/// Finds a name that is written in full, in the plural, or as its first three letters. `word` is in lower case.
fn find_name(names: &[&str], word: &str) -> Option<usize> {
    let is_named = |name: &&str| {
        [word, word.strip_suffix('s').unwrap_or(word)]
            .iter()
            .any(|word| name.eq_ignore_ascii_case(word) || name[..3].eq_ignore_ascii_case(word))
    };
    names.iter().position(is_named)
}

serialize_as_text!(DayRule);

crate::text_format!(DayRule, "DayRule", "day-rule", "second Tuesday");
