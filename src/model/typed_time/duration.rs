//! Reads durations as people type them, and as a shell prints them.

use std::time::Duration;

use jiff::SpanRelativeTo;
use jiff::fmt::friendly::SpanParser;

use crate::time::Period;

/// Reads a duration: `90m`, `1h 30m`, `90min`, `2 hours` or `+4h`. The last number may have a fraction if its unit is
/// hours or less, as in `1.5h` or bash's `0m2.202s`; the result is then rounded up to seconds.
///
/// # Errors
/// The text is no duration. The message says what to write.
pub fn read_duration(text: &str) -> Result<Period, String> {
    let trimmed = text.trim();
    // Forms and messages show the notation of files, which has years of 365 days. It must be possible to type it back.
    trimmed.parse().ok().or_else(|| parse_span(trimmed)).ok_or_else(|| {
        format!(
            "{text:?} is not a duration; write whole numbers with units in lower case, largest first, such as 30d, \
             90min or 1h 30m"
        )
    })
}

fn parse_span(text: &str) -> Option<Period> {
    // jiff would read the time of day `22:00:00` as 22 hours.
    if text.contains(':') {
        return None;
    }

    let span = SpanParser::new().parse_span(text).ok()?;
    let signed = span.to_duration(SpanRelativeTo::days_are_24_hours()).ok()?;
    // This refuses a negative span, such as `-5m` or `5m ago`.
    let duration = Duration::try_from(signed).ok()?;
    Some(Period::secs(duration.as_secs() + u64::from(duration.subsec_nanos() > 0)))
}
