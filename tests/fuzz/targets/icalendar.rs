//! Fuzzes the reader for holidays in iCalendar files, and the rules that it yields.
#![cfg_attr(not(test), no_main)]

#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::config::{EventUse, Mistakes, parse_icalendar};
use pitlane::model::calendar::NamedTimeZone;

fuzz_target!(|bytes: &[u8]| {
    let zone = NamedTimeZone::utc();
    let read = |usage| parse_icalendar(bytes, usage, &mut Mistakes::default()).unwrap_or_default();
    for event in [EventUse::Holidays, EventUse::ClosedDays(zone.time_zone())].into_iter().flat_map(read) {
        assert!(event.begins.yesterday().is_ok_and(|day| !event.covers_day(day)), "{event:?}");
        assert!(event.covers_day(event.begins) || !event.except.is_empty(), "{event:?}");
        if let Some(after) = event.last_day().and_then(|last| last.tomorrow().ok()) {
            assert!(!event.covers_day(after), "{event:?}");
        }
    }
});
