//! Fuzzes the parsers of FreeIPMI's output. Names must be printable and unique, a log must be read to its end, and its
//! position must be usable after it was saved.
//!
//! The input has four parts, separated by form feeds: sensor definitions, sensor readings, the log's overview and its records.
#![cfg_attr(not(test), no_main)]

use std::collections::BTreeSet;

#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::adapters::bmc::ipmi_parsers::{SelCursor, SensorDirectory, parse_hex_dump, parse_overview};
use pitlane::model::text::sanitize::is_deceptive_char;

fuzz_target!(|text: &str| {
    let mut parts = text.split('\x0c');
    let [definitions, readings, overview, dump] = [(); 4].map(|()| parts.next().unwrap_or_default());
    let sensors = SensorDirectory::from_verbose_output(definitions).unwrap_or_default();
    let mut names = BTreeSet::new();
    for part in sensors.parse_readings(readings).unwrap_or_default() {
        assert!(!part.name.contains(is_deceptive_char) && !part.text.contains(is_deceptive_char), "{part:?}");
        assert!(names.insert((part.class, part.name)));
    }
    let (Ok(log), Ok(records)) = (parse_overview(overview), parse_hex_dump(dump)) else { return };
    let mut cursor = SelCursor::default();
    for length in [records.len() / 2, records.len()] {
        let new = cursor.select_new_records(records[..length].to_vec());
        let page = cursor.read_page(&log, &new, &sensors);
        assert!(page.events.len() <= 2 * new.len());
        cursor = SelCursor::from_position(&page.position).expect("a position can be read back");
        if !page.has_more && !new.is_empty() {
            assert_eq!(cursor.last, new.last().copied());
        }
    }
});
