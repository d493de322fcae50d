//! Properties of the reader, on inputs from a fixed seed.

use jiff::SignedDuration;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

/// Zones on both sides of UTC, with partial hours, and with clock changes of half an hour or at midnight.
const ZONES: [&str; 8] = [
    "UTC",
    "Europe/Berlin",
    "America/New_York",
    "America/St_Johns",
    "America/Havana",
    "Asia/Kathmandu",
    "Australia/Lord_Howe",
    "Pacific/Chatham",
];

/// A zone and a whole minute in the years 2026 to 2029. Every second one is within two hours of a clock change.
fn zoned_minute() -> impl Strategy<Value = jiff::ZonedDateTime> {
    (0..ZONES.len(), 29_453_760_i64..31_500_000, any::<bool>(), -120_i64..120).prop_map(
        |(zone, minute, is_near_change, shift)| {
            let zone = TimeZone::get(ZONES[zone]).expect("a zone");
            let at = Time::from_second(minute * 60).expect("a time");
            // Some databases list a change at the end of 32-bit time, which is no whole minute.
            let next_change = zone.following(at).next().map(|change| change.timestamp());
            let change = next_change.filter(|change| is_near_change && change.as_second() % 60 == 0);
            change.map_or(at, |change| change + SignedDuration::from_mins(shift)).to_zoned_datetime(zone)
        },
    )
}

fn read_ahead(text: &str, zone: &TimeZone, now: Time) -> Result<Time, TypedTimeError> {
    read_time(text, zone, now, TimeDirection::Future)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 512, rng_seed: RngSeed::Fixed(38), ..ProptestConfig::default() })]

    #[test]
    fn a_time_with_its_offset_is_read_back_in_any_zone(at in zoned_minute(), elsewhere in zoned_minute()) {
        let patterns = ["%Y-%m-%dT%H:%M%:z", "%F %T%:z", "%F %-H:%M %z", "%F %H:%M UTC%:z", "%F %H:%M%:z[%Q]"];
        for text in patterns.map(|pattern| at.strftime(pattern).to_string()) {
            let read = read_ahead(&text, elsewhere.time_zone(), elsewhere.timestamp());
            prop_assert_eq!(read, Ok(at.timestamp()), "{}", text);
        }
    }

    #[test]
    fn a_local_time_is_read_back_unless_it_is_repeated(at in zoned_minute()) {
        let text = at.strftime("%a %F %-H:%M").to_string();
        let zone = at.time_zone();
        let is_repeated = zone.to_ambiguous_timestamp(at.datetime()).is_ambiguous();
        let read = read_ahead(&text, zone, Time::UNIX_EPOCH).ok();
        prop_assert_eq!(read, (!is_repeated).then_some(at.timestamp()), "{}", text);
    }

    #[test]
    fn a_time_of_day_is_the_next_moment_that_shows_it(at in zoned_minute(), minutes_before in 1_i64..19 * 60) {
        let now = at.timestamp() - SignedDuration::from_mins(minutes_before);
        let read = read_ahead(&at.strftime("%H:%M").to_string(), at.time_zone(), now).expect("it comes within 19 h");
        prop_assert!(now < read && read <= at.timestamp());
        prop_assert_eq!(at.time_zone().to_datetime(read).time(), at.time());
    }

    #[test]
    fn two_clock_times_are_always_a_window(at in zoned_minute(), end in zoned_minute(), dash in " ?- ?") {
        for pattern in ["%F %H:%M", "%H:%M"] {
            let text = format!("{}{dash}{}", at.strftime(pattern), end.strftime("%H:%M"));
            let is_window = matches!(read_ahead(&text, at.time_zone(), at.timestamp()), Err(TypedTimeError::Window { .. }));
            prop_assert!(is_window, "{}", text);
        }
    }

    #[test]
    fn a_duration_of_the_configuration_means_the_same_when_typed(millis in 0_u64..100_000_000_000) {
        let period = Period(Duration::from_millis(millis));
        prop_assert_eq!(read_duration(&period.to_string()), Ok(period));
    }

    #[test]
    fn no_text_makes_the_reader_panic(
        text in "(2027-01-12|9999-12-31|-009999-01-01|tomorrow|in)?[ T]?[0-9]{0,2}:?[0-9]{0,2}[-+–é 0-9:.hmZ/\\[\\]]{0,9}( ago)?",
        at in zoned_minute(),
    ) {
        for direction in [TimeDirection::Future, TimeDirection::Past] {
            let _ = read_time(&text, at.time_zone(), at.timestamp(), direction);
        }
    }
}
