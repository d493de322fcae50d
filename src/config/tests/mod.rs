//! Tests how `pitlane.yaml` and the files that it names are read, and how their mistakes are reported.

mod addresses;
mod documented_values;
mod hand_edited;
mod names;
mod notices;
mod power_account;
mod restore_key;
mod restore_tests;
mod sections;
mod sign_in;
mod small_site;
mod tickets;
mod unused_entries;
mod update_schedules;

use std::sync::LazyLock;

use super::{ClusterConfig, Mistakes, load_cluster_config};

/// A self-signed certificate and its key.
pub(crate) static CERTIFICATE: LazyLock<(String, String)> = LazyLock::new(|| {
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).expect("made");
    (made.cert.pem(), made.signing_key.serialize_pem())
});

/// Just enough of an OpenSSH key without a passphrase to pass validation.
pub(crate) const SSH_KEY: &str =
    "-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaC1rZXktdjEAAAAABG5vbmU\n-----END OPENSSH PRIVATE KEY-----\n";

/// A part of a valid file, its replacement, and the message expected as a result.
pub(crate) type FileEdit = (&'static str, &'static str, &'static str);

/// Applies each edit to `valid_text`, and asserts that it causes the expected message and no other.
pub(crate) fn assert_each_edit_causes_one_mistake(
    valid_text: &str,
    edits: &[FileEdit],
    mistakes_in: impl Fn(&str) -> String,
) {
    let mut wrong = Vec::new();
    for (from, to, expected) in edits {
        assert!(valid_text.contains(from), "{from:?} is not in the good file");
        let said = mistakes_in(&valid_text.replacen(from, to, 1));
        if !said.contains(expected) || said.lines().count() != 1 {
            wrong.push(format!("{to:?}\n  said      {said}\n  expected  {expected}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Loads `config` from a temporary directory that also holds `files`.
pub(crate) fn load_config_with_files(config: &str, files: &[(&str, &str)]) -> Result<ClusterConfig, Mistakes> {
    let dir = tempfile::tempdir().expect("a directory");
    let (certificate, key) = &*CERTIFICATE;
    let common = [("pitlane.yaml", config), ("ca.pem", certificate), ("ca.key", key), ("ssh", SSH_KEY)];
    for (name, text) in files.iter().chain(&common) {
        std::fs::write(dir.path().join(name), text).expect("writable");
    }
    load_cluster_config(&dir.path().join("pitlane.yaml"))
}

/// Returns the notes for a configuration that is expected to load.
pub(crate) fn load_config_and_format_notes(config: &str, files: &[(&str, &str)]) -> String {
    match load_config_with_files(config, files) {
        Ok(config) => config.notes.iter().map(|note| format!("{note}\n")).collect(),
        Err(mistakes) => format!("refused\n{mistakes}"),
    }
}

/// Returns the mistakes of a configuration that is expected to be refused.
pub(crate) fn load_config_and_format_mistakes(config: &str, files: &[(&str, &str)]) -> String {
    match load_config_with_files(config, files) {
        Ok(_) => format!("nothing is wrong with\n{config}"),
        Err(mistakes) => mistakes.to_string(),
    }
}
