//! Fuzzes the UPID parser. A parsed UPID must survive being printed and parsed again.
#![cfg_attr(not(test), no_main)]

#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::adapters::pve::ParsedUpid;

fuzz_target!(|text: &str| {
    let Ok(task) = text.parse::<ParsedUpid>() else { return };
    let again: ParsedUpid = task.to_string().parse().expect("what was written can be read");
    assert_eq!(again, task);
    // UPIDs are used in URL paths.
    assert!(!task.to_string().contains(char::is_whitespace));
});
