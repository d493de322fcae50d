//! Fuzzes the reader for holidays in iCalendar files, and the rules that it yields.
#![cfg_attr(not(test), no_main)]

#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::config::{Mistakes, parse_icalendar};

fuzz_target!(|bytes: &[u8]| {
    for event in parse_icalendar(bytes, &mut Mistakes::default()).unwrap_or_default() {
        assert!(event.begins.yesterday().is_ok_and(|day| !event.covers_day(day)), "{event:?}");
        let repetitions = [0, 2027, 9999].into_iter().filter_map(|year| event.repetition_in_year(year));
        for begins in repetitions.chain([event.begins]) {
            assert!(event.covers_day(begins) || event.except.contains(&begins), "{event:?}");
        }
    }
});
