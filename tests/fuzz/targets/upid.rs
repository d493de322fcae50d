//! Fuzzes the UPID parser. A parsed UPID must survive being printed and parsed again.
#![no_main]

use libfuzzer_sys::fuzz_target;
use pitlane::adapters::pve::Upid;

fuzz_target!(|text: &str| {
    let Ok(task) = text.parse::<Upid>() else { return };
    let again: Upid = task.to_string().parse().expect("what was written can be read");
    assert_eq!(again, task);
    // UPIDs are used in URL paths.
    assert!(!task.to_string().contains(char::is_whitespace));
});
