//! Fuzzes the configuration file, in a directory with the files that it may refer to. Loading must yield either a
//! configuration or errors with line and column.
#![cfg_attr(not(test), no_main)]

use std::cell::RefCell;
use std::fs;

#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::config::{Mistakes, config_hints_for_cluster, load_cluster_config, parse_tokens_file};

thread_local! {
    static DIR: RefCell<Option<tempfile::TempDir>> = const { RefCell::new(None) };
}

fn create_config_dir() -> tempfile::TempDir {
    let dir = tempfile::tempdir().expect("a temporary directory");
    for name in ["pve", "ca.pem", "key", "known_hosts", "keyring", "password"] {
        fs::write(dir.path().join(name), "pitlane@pve!ctl=00000000-0000-0000-0000-000000000000\n").expect("writable");
    }
    fs::create_dir(dir.path().join("policies")).expect("writable");
    fs::write(dir.path().join("policies/manual.yaml"), include_str!("../../../policies/manual.yaml"))
        .expect("writable");
    let hash = "0".repeat(64);
    let tokens = format!("tokens:\n  - {{name: alice, role: operate, sha256: {hash}}}\n");
    fs::write(dir.path().join("tokens.yaml"), tokens).expect("writable");
    dir
}

fuzz_target!(|text: &str| {
    // Skip inputs that name special files, because reading some of them never ends.
    if text.contains("/dev") || text.contains("/proc") || text.contains("/sys") {
        return;
    }
    DIR.with_borrow_mut(|slot| {
        let dir = slot.get_or_insert_with(create_config_dir);
        let file = dir.path().join("pitlane.yaml");
        fs::write(&file, text).expect("writable");
        match load_cluster_config(&file) {
            Ok(config) => drop(config_hints_for_cluster(&config)),
            Err(mistakes) => {
                assert!(!mistakes.is_empty(), "refused without a reason");
                for mistake in mistakes.as_slice() {
                    assert!(mistake.place.line >= 1 && mistake.place.column >= 1, "{mistake}");
                    assert!(!mistake.text.is_empty());
                }
            }
        }
    });
    let mut mistakes = Mistakes::for_file("tokens.yaml");
    let tokens = parse_tokens_file(text, &mut mistakes);
    assert!(mistakes.is_empty() || tokens.len() <= text.len());
});
