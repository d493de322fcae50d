//! Reads durations as people type them, and as a shell prints them.

use std::time::Duration;

use crate::time::Period;

/// The names of each unit and its length in milliseconds, largest first.
const UNITS: [(&[&str], u64); 7] = [
    (&["y", "year", "years"], 31_536_000_000),
    (&["w", "week", "weeks"], 604_800_000),
    (&["d", "day", "days"], 86_400_000),
    (&["h", "hr", "hrs", "hour", "hours"], 3_600_000),
    (&["m", "min", "mins", "minute", "minutes"], 60_000),
    (&["s", "sec", "secs", "second", "seconds"], 1_000),
    (&["ms"], 1),
];

/// Further digits of a fraction are ignored.
const FRACTION_DIGITS_MAX: usize = 12;

/// Reads a duration: `90m`, `1h 30m`, `90min`, `2 hours` or `+4h`. The last number may have a fraction, as in `1.5h` or
/// bash's `0m2.202s`; the result is then rounded up to seconds.
///
/// # Errors
/// The text is no duration. The message says what to write.
pub fn read_duration(text: &str) -> Result<Period, String> {
    let trimmed = text.trim();
    let millis = sum_millis(trimmed.strip_prefix('+').unwrap_or(trimmed).trim_start());
    millis.map(|millis| Period(Duration::from_millis(millis))).ok_or_else(|| {
        format!("{text:?} is not a duration; write numbers with units, largest first, such as 30d, 90min or 1h 30m")
    })
}

fn sum_millis(text: &str) -> Option<u64> {
    if text == "0" {
        return Some(0);
    }
    let mut rest = text;
    let mut total = 0_u64;
    let mut previous_unit = u64::MAX;
    loop {
        let (whole, after_whole) = split_while(rest, |c| c.is_ascii_digit());
        let (fraction, after_number) = match after_whole.strip_prefix(['.', ',']) {
            Some(digits) => {
                Some(split_while(digits, |c| c.is_ascii_digit())).filter(|(digits, _)| !digits.is_empty())?
            }
            None => ("", after_whole),
        };
        let (name, after_unit) = split_while(after_number.trim_start(), |c| c.is_ascii_alphabetic());
        let unit = unit_millis(name).filter(|unit| *unit < previous_unit)?;
        total = total.checked_add(whole.parse::<u64>().ok()?.checked_mul(unit)?)?;
        rest = after_unit.trim_start();
        previous_unit = unit;
        match (rest.is_empty(), fraction.is_empty()) {
            (true, true) => return Some(total),
            (true, false) => {
                return total.checked_add(fraction_millis(fraction, unit)?)?.checked_next_multiple_of(1000);
            }
            (false, true) => {}
            (false, false) => return None,
        }
    }
}

fn unit_millis(name: &str) -> Option<u64> {
    // Many programs read a capital M as months.
    let found = UNITS.iter().find(|(names, _)| name != "M" && names.iter().any(|one| one.eq_ignore_ascii_case(name)));
    found.map(|(_, millis)| *millis)
}

/// The part of a unit that the digits after the decimal point stand for, rounded up.
fn fraction_millis(digits: &str, unit_millis: u64) -> Option<u64> {
    let digits = &digits[..digits.len().min(FRACTION_DIGITS_MAX)];
    let scaled = digits.parse::<u128>().ok()? * u128::from(unit_millis);
    u64::try_from(scaled.div_ceil(10_u128.pow(u32::try_from(digits.len()).ok()?))).ok()
}

/// Splits `text` before the first character that does not match.
pub(super) fn split_while(text: &str, matches: impl Fn(char) -> bool) -> (&str, &str) {
    text.split_at(text.find(|c: char| !matches(c)).unwrap_or(text.len()))
}
