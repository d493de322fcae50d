//! Fuzzes the parsers for the lists of backups from a Backup Server and from the helper. Volume IDs become arguments of
//! restore commands.
#![cfg_attr(not(test), no_main)]

#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::adapters::backup_server::wire::{SnapshotRow, backups_from_snapshots, parse_data};
use pitlane::adapters::helper::parse_helper_backup_list;

fuzz_target!(|text: &str| {
    let from_helper = parse_helper_backup_list(&"pve1".into(), text).unwrap_or_default();
    let rows: Vec<SnapshotRow> = parse_data(text.as_bytes()).unwrap_or_default();
    let from_server = backups_from_snapshots("pbs", &rows).unwrap_or_default();
    for backup in &from_server {
        assert!(backup.volume.chars().all(|c| c.is_ascii_alphanumeric() || ":/-".contains(c)), "{}", backup.volume);
    }
    for notes in from_helper.iter().chain(&from_server).filter_map(|backup| backup.notes.as_ref()) {
        assert!(!notes.contains(char::is_control), "{notes:?}");
    }
});
