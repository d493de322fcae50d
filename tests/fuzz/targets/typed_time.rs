//! Fuzzes the reader of typed times and durations. What it accepts must survive being printed and read again.
#![cfg_attr(not(test), no_main)]

#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::model::calendar::NamedTimeZone;
use pitlane::model::time::Time;
use pitlane::model::typed_time::{TimeDirection, read_duration, read_time};

fuzz_target!(|text: &str| {
    let zone: NamedTimeZone = "Europe/Berlin".parse().expect("a zone");
    // Half an hour before the clocks in Berlin are set back.
    let now: Time = "2027-10-31T00:30:00Z".parse().expect("a time");
    for direction in [TimeDirection::Future, TimeDirection::Past] {
        if let Ok(at) = read_time(text, zone.time_zone(), now, direction) {
            assert_eq!(read_time(&at.to_string(), zone.time_zone(), now, direction), Ok(at));
        }
    }
    if let Ok(period) = read_duration(text) {
        assert_eq!(read_duration(&period.to_string()), Ok(period));
    }
});
