use super::TimeDirection::{Future, Past};
use super::*;

/// A Tuesday, 15:00 in Berlin.
const NOW: &str = "2027-01-05T14:00:00.5Z";

fn read_in_berlin(text: &str, now: &str, direction: TimeDirection) -> Result<String, String> {
    let zone = TimeZone::get("Europe/Berlin").expect("a zone");
    let now = now.parse().expect("a time");
    read_time(text, &zone, now, direction).map(|at| at.to_string()).map_err(|why| why.to_string())
}

#[test]
fn the_usual_ways_to_write_a_time_are_read() {
    for text in [
        "2027-01-12 22:00",
        " 2027-01-12T22:00 ",
        "2027-01-12  22:00:00",
        "2027-01-12T21:00Z",
        "2027-01-12t21:00z",
        "2027-01-12 21:00:00Z",
        "20270112T2100Z",
        "2027-01-12T21Z",
        "2027-01-12 21:00 UTC",
        "2027-01-12 22:00+01:00",
        "2027-01-12 22:00 +01:00",
        "2027-01-12 22:00 UTC+1",
        "2027-01-12 16:00 UTC-05:00",
        "2027-01-12T16:00-05:00",
        "2027-01-12 16:00:00-05:00",
        "2027-01-12 16:00 -0500",
        "2027-01-13 2:30+05:30",
        "2027-01-12 22:00 Europe/Berlin",
        "2027-01-12 16:00 America/New_York",
        "2027-01-12 16:00[America/New_York]",
        "2027-01-12 16:00-05:00[America/New_York]",
        "2027-01-12T21:00Z[Europe/Berlin]",
        "2027-01-12T22:00+01:00[!Europe/Berlin][u-ca=iso8601]",
        "Tue 2027-01-12 22:00 CET",
        "Tuesday, 2027-01-12 22:00",
        "12.01.2027 22:00",
        "Tue, 12.1.2027, 22:00",
        "2027-01-12 at 22:00",
        "2027-01-12 10:00 pm",
        "2027-01-12 9PM UTC",
        "+7d7h",
        "1 week 7 hours",
        "in 175h",
    ] {
        assert_eq!(read_in_berlin(text, NOW, Future).as_deref(), Ok("2027-01-12T21:00:00Z"), "{text}");
    }
}

#[test]
fn a_time_without_a_date_is_the_nearest_in_its_direction() {
    for (text, direction, expected) in [
        ("16:00", Future, "2027-01-05T15:00:00Z"),
        ("16:00 UTC", Future, "2027-01-05T16:00:00Z"),
        ("9:00", Future, "2027-01-06T08:00:00Z"),
        ("tomorrow 14:00", Future, "2027-01-06T13:00:00Z"),
        ("tomorrow at 22:00", Future, "2027-01-06T21:00:00Z"),
        ("at 16:00", Future, "2027-01-05T15:00:00Z"),
        ("9am", Future, "2027-01-06T08:00:00Z"),
        ("10:30 pm", Future, "2027-01-05T21:30:00Z"),
        ("tomorrow 12am", Future, "2027-01-05T23:00:00Z"),
        ("tomorrow 12pm", Future, "2027-01-06T11:00:00Z"),
        ("friday 22:00", Future, "2027-01-08T21:00:00Z"),
        ("Mon at 9am", Future, "2027-01-11T08:00:00Z"),
        ("Tue 22:00", Future, "2027-01-05T21:00:00Z"),
        ("Tue 9:00", Future, "2027-01-12T08:00:00Z"),
        ("friday 22:00", Past, "2027-01-01T21:00:00Z"),
        ("Tue 9:00", Past, "2027-01-05T08:00:00Z"),
        ("Tue 22:00", Past, "2026-12-29T21:00:00Z"),
        ("4h", Future, "2027-01-05T18:00:00Z"),
        ("+30m", Future, "2027-01-05T14:30:00Z"),
        ("9:00", Past, "2027-01-05T08:00:00Z"),
        ("23:00", Past, "2027-01-04T22:00:00Z"),
        ("yesterday 16:00", Past, "2027-01-04T15:00:00Z"),
        ("90min ago", Past, "2027-01-05T12:30:00Z"),
        ("+1h", Past, "2027-01-05T15:00:00Z"),
        ("now", Past, "2027-01-05T14:00:00Z"),
    ] {
        assert_eq!(read_in_berlin(text, NOW, direction).as_deref(), Ok(expected), "{text}");
    }
    let late_today = read_in_berlin("23:00", "2027-01-05T00:00:00Z", Future);
    assert_eq!(late_today.as_deref(), Ok("2027-01-05T22:00:00Z"));
}

#[test]
fn a_window_is_never_taken_for_an_offset() {
    for (text, expected_start, minutes) in [
        ("2027-01-12 22:00-23:00", "2027-01-12 22:00", 60),
        ("2027-01-12T22:00-23:00", "2027-01-12T22:00", 60),
        ("2027-01-12 02:00-04:00", "2027-01-12 02:00", 120),
        ("2026-12-28 08:00-17:00", "2026-12-28 08:00", 540),
        ("2027-01-12 22:00-02:00", "2027-01-12 22:00", 240),
        ("2027-01-12 22:00-00:00", "2027-01-12 22:00", 120),
        ("2027-01-12 22:00-24:00", "2027-01-12 22:00", 120),
        ("2027-01-12 9:00-11", "2027-01-12 9:00", 120),
        ("2027-01-12 2200-0200", "2027-01-12 2200", 240),
        ("2027-01-12 02:00:00-04:00:00", "2027-01-12 02:00:00", 120),
        ("2027-01-12 02:00 - 04:00", "2027-01-12 02:00", 120),
        ("2027-01-12 02:00–04:00 UTC", "2027-01-12 02:00", 120),
        ("2027-01-12 22:00-23:00[Europe/Berlin]", "2027-01-12 22:00", 60),
        ("tomorrow 2:00 to 4:30", "tomorrow 2:00", 150),
        ("02:00-04:00", "02:00", 120),
    ] {
        let read = read_time(text, &TimeZone::UTC, NOW.parse().expect("a time"), Future);
        let Err(TypedTimeError::Window { start, length, .. }) = read else { panic!("{text}: {read:?}") };
        assert_eq!((start.as_str(), length), (expected_start, Period::mins(minutes)), "{text}");
    }
}

#[test]
fn an_unclear_time_is_refused_with_what_to_write() {
    for (text, expected) in [
        ("", "is no time; write 2027-01-12 22:00"),
        ("0", "is no time"),
        ("2027-01-12", "is no time"),
        ("2027-01-12 22", "is no time"),
        ("2027-01-12 22.30", "is no time"),
        ("2027-01-12 25:00", "is no time"),
        ("12/01/2027 22:00", "is no time"),
        ("12.01.27 22:00", "is no time"),
        ("30.02.2027 22:00", "that month has 28 days"),
        ("friday", "is no time"),
        ("someday 22:00", "is no time"),
        ("13pm", "is no time"),
        ("0am", "is no time"),
        ("9am-11", "is no time"),
        ("2027-01-12 22:00[Europe/Berlin", "is no time"),
        ("2027-02-30 22:00", "that month has 28 days"),
        ("Wed 2027-01-12 22:00", "2027-01-12 is a Tuesday"),
        ("2027-01-12 22:00[Europe/Bonn]", "\"Europe/Bonn\" is no time zone"),
        ("2027-01-12 22:00+23:00", "no time zone has the offset \"+23:00\""),
        ("2027-01-12 22:00+01:30", "no time zone has the offset"),
        ("2027-01-12 02:00-04:00", "or 2027-01-12T02:00-04:00 if you mean an offset"),
        ("2027-05-12 22:00+01:00[Europe/Berlin]", "offset and zone disagree"),
        ("2027-01-12 02:00-04:00[Europe/Berlin]", "offset and zone disagree"),
        ("2027-05-12 22:00 CET", "Europe/Berlin has CEST"),
        ("2027-01-12 10:00 EST", "\"EST\" is no time zone here"),
        ("14:30", "has passed in Europe/Berlin; for the next day write \"tomorrow 14:30\""),
    ] {
        let why = read_in_berlin(text, NOW, Future).expect_err(text);
        assert!(why.contains(expected), "{text}: {why}");
    }
    for (text, expected) in [("2h", "write \"2h ago\""), ("15:30", "write \"yesterday 15:30\"")] {
        let why = read_in_berlin(text, NOW, Past).expect_err(text);
        assert!(why.contains(expected), "{text}: {why}");
    }
}

#[test]
fn times_that_summer_time_skips_or_repeats_are_not_guessed() {
    for (text, now, expected) in [
        ("2027-03-28 02:30", NOW, "skip 2027-03-28 02:30"),
        ("2027-03-28 02:30+01:00[Europe/Berlin]", NOW, "skip 2027-03-28 02:30"),
        ("02:30", "2027-03-27T22:00:00Z", "skip 2027-03-28 02:30"),
        ("2027-10-31 02:30", NOW, "write 2027-10-31T02:30+02:00 or 2027-10-31T02:30+01:00"),
    ] {
        let why = read_in_berlin(text, now, Future).expect_err(text);
        assert!(why.contains(expected), "{text}: {why}");
    }
    for (text, now, expected) in [
        ("2027-10-31 02:30 CEST", NOW, "2027-10-31T00:30:00Z"),
        ("2027-10-31 02:30+01:00[Europe/Berlin]", NOW, "2027-10-31T01:30:00Z"),
        // A time of day is the next moment at which clocks show it.
        ("02:30", "2027-10-31T00:10:00Z", "2027-10-31T00:30:00Z"),
        ("02:30", "2027-10-31T00:40:00Z", "2027-10-31T01:30:00Z"),
        ("02:30", "2027-03-28T12:00:00Z", "2027-03-29T00:30:00Z"),
    ] {
        assert_eq!(read_in_berlin(text, now, Future).as_deref(), Ok(expected), "{text} at {now}");
    }
}

#[test]
fn the_usual_ways_to_write_a_duration_are_read() {
    for text in ["90m", "90min", "1h30m", "1h 30m", " +1h30m ", "1 hour 30 minutes", "1.5h", "1,5 h"] {
        assert_eq!(read_duration(text), Ok(Period::mins(90)), "{text}");
    }
    for (text, secs) in [
        ("0", 0),
        ("2 weeks", 1_209_600),
        ("1y", 31_536_000),
        ("14 days", 1_209_600),
        ("0m2.202s", 3),
        ("75m0.000s", 4500),
    ] {
        assert_eq!(read_duration(text), Ok(Period::secs(secs)), "{text}");
    }
    for text in ["", "+", "90", "1h30", "1:30", "1M", "30m 1h", "1h 1h", "-5m", ".5h", "1.h", "1.5h 3m", "99999999999y"]
    {
        assert!(read_duration(text).expect_err(text).contains("such as 30d"), "{text}");
    }
}

#[test]
fn a_time_of_day_a_negative_span_and_an_unclear_unit_are_no_durations() {
    for text in
        ["22:00:00", "1d 22:00:00", "5m ago", "-0.5s", "1mo", "1 month", "1 year", "1H 30MIN", "2W", "1.5d", "PT1H"]
    {
        assert!(read_duration(text).expect_err(text).contains("such as 30d"), "{text}");
    }
}
