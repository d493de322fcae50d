//! The shell tests that come before every printed command that destroys a test copy.

use super::config_patterns::DISK_VOLUME;
use crate::ids::GuestId;
use crate::text::sanitize::quote_for_shell;

pub const COPY_TAG: &str = "pitlane-restore-test";

/// All succeed only for a test copy that has no network card, and no disks but its own on `storage`.
pub fn copy_removal_guards(quoted_file: &str, id: GuestId, storage: &str) -> [String; 3] {
    let own_volume = quote_for_shell(&format!("^{storage}:.*-{id}-"));
    [
        format!("grep -qx 'tags: {COPY_TAG}' {quoted_file}"),
        format!(r#"test -z "$(grep -P '^(net|unused)\d+:' {quoted_file})""#),
        format!(r#"test -z "$(grep -oP '{DISK_VOLUME}' {quoted_file} | grep -v {own_volume})""#),
    ]
}
