//! Tests the real program from outside: its commands, exit codes and messages.

mod channels;
mod cluster_stop;
mod configuration_keys;
mod demo;
mod documents;
mod drill;
mod embedded_files;
mod files;
mod fingerprints;
mod generated_pages;
mod host_behaviour;
mod hostile_labels;
mod how_to_pages;
mod metrics_page;
mod node_state;
mod offline_recovery;
mod outgoing_proxy;
mod paging_table;
mod planner;
mod played_demo;
mod printed_commands;
mod released;
mod released_records;
mod released_service;
mod reload;
mod reverse_proxy;
mod roles_page;
mod screens;
mod secrets;
mod serving_demo;
pub mod sign_in;
mod store;
mod stored_request;
mod tables;
mod test_service;
mod timed;
mod version;

use std::path::Path;

use assert_cmd::Command;

/// The start of an OpenSSH private key without a passphrase. It passes format checks but cannot be used.
pub const SSH_KEY: &str =
    "-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaC1rZXktdjEAAAAABG5vbmU\n-----END OPENSSH PRIVATE KEY-----\n";

/// A command that runs pitlane, for tests that interact with the running process.
pub fn interactive_command() -> std::process::Command {
    let mut command = std::process::Command::new(assert_cmd::cargo::cargo_bin("pitlane"));
    command.env_remove("COLUMNS");
    command
}

/// A command that runs pitlane in `dir`, without this machine's `PITLANE_*` settings and the token in the user's home.
pub fn isolated_command(dir: &Path) -> Command {
    let mut command = Command::cargo_bin("pitlane").expect("the program is built");
    for name in
        ["PITLANE_URL", "PITLANE_TOKEN_FILE", "PITLANE_CONFIG", "PITLANE_CA_FILE", "PITLANE_LOG", "PITLANE_LOG_FORMAT"]
    {
        command.env_remove(name);
    }
    command.env("HOME", dir);
    // Text output depends on the zone and the width.
    command.env("TZ", "UTC").env_remove("COLUMNS");
    // Longer than a command's own timeout, so that the command itself reports what it was waiting for.
    command.current_dir(dir).timeout(std::time::Duration::from_secs(120));
    command
}

/// Runs pitlane in `dir` and returns its exit code, standard output and standard error.
pub fn run_pitlane(dir: &Path, args: &[&str]) -> (i32, String, String) {
    run_pitlane_with_env(dir, &[], args)
}

/// Like [`run_pitlane`], with variables. Unlike options, they are not repeated in the commands that an answer suggests.
pub fn run_pitlane_with_env(dir: &Path, variables: &[(&str, &str)], args: &[&str]) -> (i32, String, String) {
    let output = isolated_command(dir).envs(variables.iter().copied()).args(args).output().expect("it starts");
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("text");
    (output.status.code().expect("no signal"), text(output.stdout), text(output.stderr))
}
