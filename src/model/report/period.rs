//! The period of a report, as people type its two ends.

use std::ops::Range;

use jiff::civil::Date;
use jiff::tz::TimeZone;

use crate::api::recovery::ReportMonth;
use crate::time::{Time, time_before};
use crate::typed_time::{TimeDirection, read_duration, read_time};

/// A case counts in the period in which it ended, so that the reports of two months never have the same one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReportPeriod {
    pub since: Time,
    /// The first instant after the period. `None` if it lasts until now, and so has the open cases too.
    pub until: Option<Time>,
}

impl ReportPeriod {
    /// Each end is a span before now, a day or a month. The day or month of `until` belongs to the period.
    ///
    /// # Errors
    /// An end cannot be read, or the period is empty or still to come.
    pub fn read(since: &str, until: Option<&str>, zone: &TimeZone, now: Time) -> Result<Self, String> {
        let read_end =
            |name, text| read_time_range(text, zone, now).ok_or_else(|| format!("{name}: {}", describe_bad_end(text)));
        let begins = read_end("since", since)?.start;
        let ends = until.map(|until| read_end("until", until)).transpose()?.map(|range| range.end);

        if begins > now {
            return Err(format!("{since} has not begun; write an earlier day or month"));
        }
        if ends.is_some_and(|ends| ends <= begins) {
            return Err(format!(
                "the period would end ({}) before it begins ({since}); write a later end",
                until.unwrap_or_default()
            ));
        }
        Ok(Self { since: begins, until: ends.filter(|ends| *ends < now) })
    }

    /// For a command, which sends the text on to the service.
    ///
    /// # Errors
    /// The text is no end of a period at any time.
    pub fn check_end(text: &str) -> Result<String, String> {
        read_time_range(text, &TimeZone::UTC, Time::UNIX_EPOCH)
            .map(|_| text.to_owned())
            .ok_or_else(|| describe_bad_end(text))
    }
}

fn describe_bad_end(text: &str) -> String {
    format!("{text:?} is no span, day or month; write one such as 30d, 2027-01-15 or 2027-01")
}

fn read_time_range(text: &str, zone: &TimeZone, now: Time) -> Option<Range<Time>> {
    let text = text.trim();
    let start_of = |day: Date| day.to_zoned_datetime(zone.clone()).ok().map(|start| start.timestamp());
    let days = |first: Date, last: Date| Some(start_of(first)?..start_of(last.tomorrow().ok()?)?);

    if let Some(first) = ReportMonth::parse_first_day(text) {
        return days(first, first.last_of_month());
    }
    if let Ok(span) = read_duration(text) {
        let at = time_before(now, span.0);
        return Some(at..at);
    }
    if text.is_empty() {
        return None;
    }
    // Noon exists once on every day, unlike midnight.
    let day = zone.to_datetime(read_time(&format!("{text} 12:00"), zone, now, TimeDirection::Past).ok()?).date();
    days(day, day)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_in_berlin(since: &str, until: Option<&str>) -> Result<ReportPeriod, String> {
        let zone = TimeZone::get("Europe/Berlin").expect("a zone");
        ReportPeriod::read(since, until, &zone, "2027-01-10T09:00:00Z".parse().expect("a time"))
    }

    #[test]
    fn days_and_months_are_whole_and_local() {
        for (since, until, begins, ends) in [
            ("30d", None, "2026-12-11T09:00:00Z", None),
            ("2026-12", None, "2026-11-30T23:00:00Z", None),
            ("2026-10", Some("2026-10"), "2026-09-30T22:00:00Z", Some("2026-10-31T23:00:00Z")),
            ("2026-12-24", Some("26.12.2026"), "2026-12-23T23:00:00Z", Some("2026-12-26T23:00:00Z")),
            ("2027-01", Some("2027-01"), "2026-12-31T23:00:00Z", None),
            ("yesterday", Some("yesterday"), "2027-01-08T23:00:00Z", Some("2027-01-09T23:00:00Z")),
            ("2w", Some("1w"), "2026-12-27T09:00:00Z", Some("2027-01-03T09:00:00Z")),
        ] {
            let period = read_in_berlin(since, until).expect(since);
            assert_eq!(period.since.to_string(), begins);
            assert_eq!(period.until.map(|until| until.to_string()).as_deref(), ends, "{since}");
        }
    }

    #[test]
    fn a_wrong_end_is_named() {
        for (since, until, start_of_error) in [
            ("soon", None, "since: \"soon\" is no span"),
            ("", None, "since: \"\" is no span"),
            ("2026-13", None, "since: \"2026-13\" is no span"),
            ("2026-02", Some("2026-02-30"), "until: \"2026-02-30\" is no span"),
            ("2027-02", None, "2027-02 has not begun"),
            ("2026-12", Some("2026-11"), "the period would end (2026-11) before it begins (2026-12)"),
        ] {
            let error = read_in_berlin(since, until).expect_err(since);
            assert!(error.starts_with(start_of_error), "{error}");
        }
    }
}
