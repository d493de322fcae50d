//! The plan for a dead node can be read with a full disk, and without the service.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value;

use super::released::unpack_released_states;
use super::run_pitlane;
use super::test_service::{TestService, create_config_dir, wait_until};

/// Part of the command that restores the guest that is down in the fixture `recovery-begun`.
const RESTORE_SOURCE: &str = "pbs:backup/vm/20";

/// Creates a configuration directory for an unreachable cluster, with the named store fixture of the released version.
fn config_dir_with_state(name: &str) -> tempfile::TempDir {
    let released = unpack_released_states();
    let dir = create_config_dir("");
    fs::rename(released.path().join(name).join("state"), dir.path().join("state")).expect("one file system");
    dir
}

/// A command that runs pitlane with files limited to `kib` KiB. SIGXFSZ is ignored, because a really full disk sends no
/// signal.
fn command_with_file_limit(kib: &str) -> Command {
    let mut shell = Command::new("bash");
    shell.args(["-c", &format!("trap '' XFSZ; ulimit -S -f {kib}; exec \"$0\" \"$@\"")]);
    shell.arg(assert_cmd::cargo::cargo_bin("pitlane"));
    shell
}

fn run_offline_recovery(dir: &Path, args: &[&str]) -> (i32, String, String) {
    run_pitlane(dir, &[&["--config", "pitlane.yaml", "recovery"], args, &["--offline"]].concat())
}

fn assert_plan_of_the_outage(dir: &Path) {
    let (code, out, err) = run_offline_recovery(dir, &["plan", "pve2"]);
    assert!(code == 0 && out.starts_with("pve2 is offline: 1 guest down"), "{code} {out} {err}");
    assert!(out.contains("without the service"), "{out}");
    let restore = out.lines().find(|line| line.contains("qmrestore"));
    assert!(restore.is_some_and(|line| line.trim().starts_with('#')), "a comment, without quorum: {out}");
}

#[test]
fn the_service_shows_plans_and_cards_while_its_disk_is_full() {
    let service =
        TestService::start_with_command(config_dir_with_state("recovery-begun"), command_with_file_limit("unlimited"));
    service.set_resource_limit("--fsize=1:");
    wait_until("the turns fail", || {
        service.run_cli("operate", &["pause"]).0 == 4
            && service.run_cli("read", &["status"]).1.contains("The last poll failed")
    });
    for args in [&["recovery", "plan", "pve2"][..], &["recovery", "pve2"]] {
        let (code, out, err) = service.run_cli("read", args);
        assert!(code == 0 && out.contains(RESTORE_SOURCE), "{args:?}: {code} {out} {err}");
    }
    let (code, out, err) = service.run_cli("read", &["recovery"]);
    assert!(code == 0 && out.contains("scratch"), "{code} {out} {err}");
    let (_, out, err) = service.run_cli("read", &["check", "pve1"]);
    assert!(out.starts_with("NO, pve1 may not leave now"), "{out} {err}");
}

#[test]
fn the_plan_is_read_without_the_service() {
    let dir = config_dir_with_state("recovery-begun");
    assert_plan_of_the_outage(dir.path());
    let (code, out, err) = run_offline_recovery(dir.path(), &["--json"]);
    let cards: Value = serde_json::from_str(&out).unwrap_or_else(|_| panic!("{code} {out} {err}"));
    assert_eq!(cards["cards"].as_array().map(Vec::len), Some(12));
    let (code, _, err) = run_offline_recovery(dir.path(), &["plan", "pve9"]);
    assert!(code == 1 && err.contains("no node pve9"), "{code} {err}");
    let (code, _, err) = run_pitlane(dir.path(), &["recovery", "--offline", "begin", "pve2"]);
    assert!(code == 2 && err.contains("needs the service"), "{code} {err}");

    // This must also work on a laptop that lacks the API token, or has nothing but a copy of the store.
    fs::remove_file(dir.path().join("pve")).expect("it was there");
    assert_plan_of_the_outage(dir.path());
    fs::write(dir.path().join("pitlane.yaml"), "state: state\n").expect("writable");
    assert_plan_of_the_outage(dir.path());
}

#[test]
fn a_store_that_was_closed_is_read_on_a_full_disk() {
    let dir = config_dir_with_state("planned-work-with-answers");
    for (args, expected) in [
        (&["recovery", "plan", "pve2", "--offline"][..], RESTORE_SOURCE),
        (&["owed", "--offline"], "no changes to undo"),
        (&["audit", "verify"], "intact"),
    ] {
        let mut command = command_with_file_limit("0");
        let output = command.args(["--config", "pitlane.yaml"]).args(args).current_dir(&dir).output();
        let output = output.expect("it starts");
        assert!(String::from_utf8_lossy(&output.stdout).contains(expected), "{args:?}: {output:?}");
    }
}

mod real {
    use super::*;
    use crate::frontends::released::restore_dump;

    #[tokio::test]
    #[ignore = "needs root or other programs: tests/run real_modules"]
    async fn the_plan_is_read_from_a_database_without_the_service() {
        let restored = restore_dump("recovery-begun.sql").await;
        let dir = tempfile::tempdir().expect("a directory");
        let config = format!("name: lab\nstate: state\nstore: {{postgres: {{url: \"{}\"}}}}\n", restored.url);
        fs::write(dir.path().join("pitlane.yaml"), config).expect("writable");
        assert_plan_of_the_outage(dir.path());
    }
}
