//! Fuzzes the reader for tables with arbitrary bytes, through the table of machines.
#![cfg_attr(not(test), no_main)]

#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::config::{Mistakes, parse_machine_table};

fuzz_target!(|bytes: &[u8]| {
    let mut mistakes = Mistakes::default();
    if let Ok((machines, summary)) = parse_machine_table(bytes, &["pve2".to_owned()].into(), &mut mistakes) {
        assert!(summary.entries > 0 && summary.entries == machines.len());
        assert!(!summary.to_string().contains(char::is_control));
        assert!(machines.values().all(|machine| !machine.place.contains(char::is_control)));
    }
    assert!(mistakes.notes().len() < 50, "each kind of note appears once");
    assert!(mistakes.notes().iter().all(|note| !note.text.contains(char::is_control)));
});
