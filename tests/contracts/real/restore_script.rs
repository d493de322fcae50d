//! Tests the adapter of `pitlane-restore` against the real script, so that both agree on the JSON of jobs and reports.
//! A shell script stands in for ssh. What the steps do is tested by `tests/lab/restore-test`.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::Duration;

use pitlane::adapters::helper::{HelperConfig, HelperMember, SshRestoreScript};
use pitlane::adapters::pve::parse_backup_description;
use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::GuestKind;
use pitlane::model::recovery::{
    BackupSearch, DiskEntry, GuardSettings, MigrationMode, MovableDisks, RestoreJob, RestoreJobState, RestoreRefusal,
    RestoreStep, config_patterns,
};
use pitlane::model::seen::PortError;
use pitlane::ports::RestorePort;
use serde_json::json;

use crate::contracts::ceph_program::write_script;

/// Returns an adapter for pve1 and pve2, whose ssh is the shell script `body`.
fn adapter_with_ssh(dir: &Path, body: &str) -> SshRestoreScript {
    write_script(&dir.join("ssh"), body);
    let member = |node: &str| HelperMember { node: node.into(), address: "192.0.2.1".into(), port: 22 };
    SshRestoreScript::new(
        HelperConfig {
            ssh: dir.join("ssh"),
            key: dir.join("restore-key"),
            work_key: None,
            known_hosts: dir.join("known_hosts"),
            user: "root".into(),
            members: vec![member("pve1"), member("pve2")],
            call_timeout: Duration::from_secs(60),
            total_timeout: Duration::from_secs(60),
            connections: None,
        },
        parse_backup_description,
    )
}

/// Every address leads to the real script on pve1, a node without quorum. Its jobs end before the call returns.
fn adapter_with_real_script(dir: &Path) -> SshRestoreScript {
    for (path, text) in [("proc/sys/kernel/hostname", "pve1\n"), ("etc/pve/.members", r#"{"cluster":{"quorate":0}}"#)] {
        let path = dir.join(path);
        fs::create_dir_all(path.parent().expect("a parent")).expect("ours");
        fs::write(path, text).expect("ours");
    }
    write_script(&dir.join("systemd-run"), "while [ \"${1#-}\" != \"$1\" ]; do shift; done; exec \"$@\"");
    let root = dir.display();
    let source = env!("CARGO_MANIFEST_DIR");
    let ssh = format!(
        "all=\"$*\"; case \"$all\" in *' -n '*) exec </dev/null;; esac\n\
         PATH={root}:$PATH PITLANE_RESTORE_ROOT={root} SSH_ORIGINAL_COMMAND=\"${{all#* -- * }}\" \
         exec {source}/src/adapters/helper/pitlane-restore"
    );
    adapter_with_ssh(dir, &ssh)
}

fn job_on_pve1(id: &str, copy: Option<u32>, steps: Vec<RestoreStep>) -> RestoreJob {
    let copy = copy.map(GuestId);
    RestoreJob {
        id: id.into(),
        node: "pve1".into(),
        guest: GuestId(101),
        kind: GuestKind::Qemu,
        copy,
        steps,
        guards: None,
    }
}

fn every_recovery_step() -> Vec<RestoreStep> {
    let node = || NodeName::from("pve2");
    let storage = || "local-lvm".to_owned();
    let volume = || "local:101/vm-101-disk-0.qcow2".to_owned();
    let job = || "101-0".to_owned();
    let entry = |key: &str, volume: &str, options: Option<&str>| DiskEntry {
        key: key.into(),
        volume: volume.into(),
        options: options.map(Into::into),
    };
    let migrate =
        |how| RestoreStep::Migrate { to: node(), how, storages: BTreeMap::from([("tank".into(), storage())]) };
    vec![
        RestoreStep::AssertNodeOffline { node: node() },
        RestoreStep::AssertDiskUnchanged { node: node(), key: "scsi0".into(), volume: volume() },
        RestoreStep::FindBackup(BackupSearch {
            storage: "pbs".into(),
            volume: Some("pbs:backup/vm/101/2026-08-01T01:00:00Z".into()),
            identifiers: vec!["BC:24:11:00:00:01".into(), "6f1c2a9e-0d4b-4c58-9a57-0123456789ab".into()],
            not_before: Some("2026-07-01T12:00:00.25Z".parse().expect("a time")),
            avoided: Vec::new(),
        }),
        RestoreStep::AssertReplicaConsistent { job: job(), datasets: vec!["rpool/data/vm-101-disk-0".into()] },
        RestoreStep::Stop { node: node() },
        RestoreStep::AssertStopped { node: node() },
        RestoreStep::DisableReplication { job: job() },
        RestoreStep::ParkConfig { node: node(), suffix: "failed-202608010300-1".into() },
        RestoreStep::UnparkConfig { node: node(), suffix: "202608010300-0".into() },
        RestoreStep::MoveConfig { from: node(), to: "pve1".into() },
        RestoreStep::ClearCloudinit { storage: storage() },
        RestoreStep::FreeOldCloudinit { storage: storage() },
        RestoreStep::Restore { storage: storage() },
        RestoreStep::Unlock,
        RestoreStep::DetachDisks { keys: vec!["scsi1".into()], protected: true },
        RestoreStep::AttachDisks {
            disks: vec![entry("mp0", "tank:subvol-101-disk-1", Some("mp=/ä b"))],
            protected: false,
        },
        RestoreStep::ReplaceDrive {
            old_volume: volume(),
            new: entry("efidisk0", "tank:1", Some("efitype=4m,pre-enrolled-keys=1")),
        },
        RestoreStep::ReplaceDrive { old_volume: volume(), new: entry("ide2", "tank:cloudinit", None) },
        RestoreStep::ForgetVolume { volume: volume() },
        RestoreStep::EjectCd { key: "ide2".into() },
        RestoreStep::EjectImages { kept: vec!["nfs:iso/Windows Server (ü).iso".into()] },
        RestoreStep::ShowChanges { outage: "202608010300".into(), parked_on: Some(node()) },
        RestoreStep::Start,
        migrate(MigrationMode::Offline),
        migrate(MigrationMode::Online),
        migrate(MigrationMode::OnlineWithLocalDisks),
        migrate(MigrationMode::Restart),
    ]
}

fn every_test_step() -> Vec<RestoreStep> {
    vec![
        RestoreStep::RemoveCopy,
        RestoreStep::FindBackup(BackupSearch {
            storage: "pbs".into(),
            volume: None,
            identifiers: vec![],
            not_before: None,
            avoided: Vec::new(),
        }),
        RestoreStep::RestoreCopy { storage: "scratch".into() },
        RestoreStep::IsolateCopy,
        RestoreStep::EjectImages { kept: vec![] },
        RestoreStep::StartCopy,
        RestoreStep::AskAgent { seconds: 300 },
    ]
}

fn guarded_recovery_job() -> RestoreJob {
    let movable = MovableDisks { volumes: ["tank:vm-101-disk-0".into()].into(), storages: ["nas".into()].into() };
    let guards = GuardSettings {
        keep_free_space_mib: 20_480,
        memory_margin_mib: Some(-512),
        movable_disks: Some(movable),
        is_storage_overbooked: false,
    };
    RestoreJob { guards: Some(guards), ..job_on_pve1("recovery", None, every_recovery_step()) }
}

/// `PITLANE_BLESS=1` rewrites the tables.
#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn the_scripts_rules_are_those_of_the_printed_commands() {
    let mut lines = vec!["our %GUARDS_OF_STEP = (".to_owned()];
    for step in every_recovery_step().iter().chain(&every_test_step()).filter(|step| !step.guards().is_empty()) {
        lines.push(
            format!("    {} => {},", json!(step)["step"], json!(step.guards()))
                .replace("\",", "\", ")
                .replace('"', "'"),
        );
    }
    lines.push(");\nour %PATTERNS = (".to_owned());
    lines.extend(config_patterns::ALL_BY_NAME.map(|(name, pattern)| format!("    {name} => qr'{pattern}'a,")));
    lines.push(");\n\n1;\n".to_owned());
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/src/adapters/helper/PitlaneRestore/Rules.pm");
    let stored = fs::read_to_string(path).expect("the module");
    let (head, _) = stored.split_once(&lines[0]).expect("the first table");
    let generated = format!("{head}{}", lines.join("\n"));
    if std::env::var_os("PITLANE_BLESS").is_some() {
        fs::write(path, generated).expect("ours");
    } else {
        assert_eq!(stored, generated, "PITLANE_BLESS=1 rewrites {path}");
    }
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn a_job_is_sent_with_its_guard_settings() {
    let dir = tempfile::tempdir().expect("a directory");
    let received = dir.path().join("job");
    let ssh = format!("case \"$*\" in *restore-begin) cat >{};; *) exit 2;; esac", received.display());

    adapter_with_ssh(dir.path(), &ssh).begin_restore_job(&guarded_recovery_job()).await.expect("received");

    assert!(fs::read_to_string(received).expect("a job").contains("guards"));
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn only_a_script_that_knows_guard_settings_passes_the_check() {
    let node = NodeName::from("pve1");
    let dir = tempfile::tempdir().expect("a directory");
    assert_eq!(adapter_with_real_script(dir.path()).check_script(&node).await, Ok(()));

    let dir = tempfile::tempdir().expect("a directory");
    let report = r#"{"restore":1,"node":"pve1","jobs":{},"copies":{}}"#;
    let ssh = format!("case \"$*\" in *restore-look) echo '{report}';; *) exit 2;; esac");
    let why = adapter_with_ssh(dir.path(), &ssh).check_script(&node).await.expect_err("it lacks the request");
    assert!(matches!(&why, PortError::NotConfigured(text) if text.ends_with("run pitlane init again")), "{why}");
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn the_script_accepts_every_step_and_its_report_is_understood() {
    let dir = tempfile::tempdir().expect("a directory");
    let script = adapter_with_real_script(dir.path());
    let node = NodeName::from("pve1");
    script.cancel_restore_job(&node, "late").await.expect("the ID is used up");
    for job in [
        guarded_recovery_job(),
        job_on_pve1("test", Some(9_000_101), every_test_step()),
        job_on_pve1("invalid", None, vec![RestoreStep::Restore { storage: "--force".into() }]),
        job_on_pve1("late", None, vec![RestoreStep::Start]),
    ] {
        script.begin_restore_job(&job).await.expect("the job is received");
    }
    let report = script.read_restore_jobs(&node).await.expect("a report");
    let results: Vec<_> = report.jobs.iter().map(|(id, job)| (id.as_str(), job.state, job.refusal)).collect();
    // A job gets as far as the check for quorum only if all its steps are valid.
    let expected = [
        ("invalid", RestoreJobState::Failed, Some(RestoreRefusal::NotAllowed)),
        ("late", RestoreJobState::Cancelled, None),
        ("recovery", RestoreJobState::Failed, Some(RestoreRefusal::NoQuorum)),
        ("test", RestoreJobState::Failed, Some(RestoreRefusal::NoQuorum)),
    ];
    assert_eq!(results, expected, "{report:?}");
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn mixed_up_addresses_are_noticed() {
    let dir = tempfile::tempdir().expect("a directory");
    let script = adapter_with_real_script(dir.path());
    let node = NodeName::from("pve2");
    let error = script.read_restore_jobs(&node).await.expect_err("pve1 answers");
    assert!(error.message().contains("it calls itself pve1"), "{error}");
    let job = RestoreJob { node, ..job_on_pve1("astray", None, vec![RestoreStep::Start]) };
    let error = script.begin_restore_job(&job).await.expect_err("pve1 rejects it");
    assert!(error.message().contains("job astray is not for this node, pve1"), "{error}");
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn a_missing_script_or_node_is_a_matter_of_configuration() {
    for (ssh, node, words) in [
        ("exit 127", "pve1", "pitlane-restore is not installed on pve1"),
        ("exit 2", "pve1", "is not this version's pitlane-restore"),
        ("exit 0", "pve3", "hand.members lacks pve3"),
    ] {
        let dir = tempfile::tempdir().expect("a directory");
        let error = adapter_with_ssh(dir.path(), ssh).read_restore_jobs(&node.into()).await.expect_err("no report");
        assert!(matches!(&error, PortError::NotConfigured(text) if text.contains(words)), "{error}");
    }
}
