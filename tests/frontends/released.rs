//! Stores written by the released version must open without loss: unchanged for read-only commands, and after their
//! migration.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use pitlane::adapters::store::{self, PostgresFleet, PostgresOptions};
use pitlane::model::record::{RecordFilter, RecordWrite};
use pitlane::ports::RecordPort;

use super::run_pitlane;
use crate::end_to_end::lab::RealClock;
use pitlane_stories::postgres::{LONG_LEASE, TestDatabase, open_store_as_leader, shared_database, unique_cluster_name};

const STATE_ARCHIVES: [&str; 5] = [
    "states.tar.gz",
    "states-with-records.tar.gz",
    "states-with-mocks.tar.gz",
    "states-with-descriptions.tar.gz",
    "states-of-version-1.tar.gz",
];

pub fn released_data_path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/released").join(name)
}

pub fn run_checked(command: &mut Command) {
    let output = command.output().expect("it starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

/// Unpacks all state fixtures into a temporary directory, each into a folder of its name.
pub fn unpack_released_states() -> tempfile::TempDir {
    let all = tempfile::tempdir().expect("a directory");
    for archive in STATE_ARCHIVES {
        run_checked(Command::new("tar").arg("-xf").arg(released_data_path(archive)).current_dir(&all));
    }
    all
}

/// A dump of the released version, restored into a new database and migrated.
pub struct RestoredDump {
    pub fleet: PostgresFleet,
    pub url: String,
    _server: Arc<TestDatabase>,
}

pub async fn restore_dump(file: &str) -> RestoredDump {
    let server = shared_database();
    let name = unique_cluster_name();
    let mut url: reqwest::Url = server.url().parse().expect("an address");
    url.set_path(name.as_str());
    run_checked(Command::new("psql").args([server.url(), "-c", &format!("CREATE DATABASE \"{name}\"")]));
    run_checked(Command::new("psql").args([url.as_str(), "-v", "ON_ERROR_STOP=1", "-f"]).arg(released_data_path(file)));
    let settings = PostgresOptions { url: url.to_string(), ..server.instance_settings(LONG_LEASE) };
    let fleet = PostgresFleet::connect(&settings).await.expect("migrates");
    RestoredDump { fleet, url: url.into(), _server: server }
}

/// Checks that the records table, which the migration adds, can be written and queried.
async fn check_records_table(store: &dyn RecordPort) {
    let write = |key: &str, pending, doc: Option<&str>| RecordWrite {
        kind: "test".into(),
        key: key.into(),
        case: None,
        pending,
        doc: doc.map(str::to_owned),
    };
    let first = ["a/2", "a/1", "a-b/1", "b/1"].map(|key| write(key, true, Some(key)));
    store.write_records(first.into()).await.expect("written");
    store.write_records(vec![write("a/1", false, Some("changed")), write("b/1", true, None)]).await.expect("written");
    for (select, expected) in [
        (RecordFilter::All, &["a-b/1", "changed", "a/2"][..]),
        (RecordFilter::Prefix("a/".into()), &["changed", "a/2"]),
        (RecordFilter::Pending, &["a-b/1", "a/2"]),
        (RecordFilter::Key("b/1".into()), &[]),
    ] {
        assert_eq!(store.read_records_as_json("test", select).await.expect("read"), expected);
    }
}

#[tokio::test]
async fn released_state_directories_read_the_same_after_the_migration() {
    let all = unpack_released_states();
    for name in [
        "mid-drain",
        "handed-over",
        "giving-back",
        "closed-cases",
        "paused-with-notices",
        "round-halfway",
        "planned-work-with-answers",
        "recovery-begun",
        "monitor-and-schedule",
        "restore-tests-and-recovery",
        "sessions-and-conversation",
        "drain-with-description",
        "chosen-backup",
        "without-the-service",
        "halts-and-deferred-warnings",
        "cluster-stopped",
        "shut-down-and-paged",
    ] {
        let dir = all.path().join(name);
        fs::write(dir.join("pitlane.yaml"), "state: state\n").expect("written");
        let read = |words: [&str; 2]| {
            let (code, out, err) = run_pitlane(&dir, &[words[0], words[1], "--config", "pitlane.yaml"]);
            assert_eq!(code, 0, "{name}: {err}");
            out
        };
        let contents = || {
            read(["store", "verify"]);
            (read(["audit", "export"]), read(["owed", "--offline"]))
        };
        let before = contents();
        assert_eq!(before.0, fs::read_to_string(dir.join("journal")).expect("unpacked"), "{name}");
        check_records_table(&store::open_store(&dir.join("state"), Arc::new(RealClock)).expect(name)).await;
        assert_eq!(contents(), before, "{name}");
    }
}

#[test]
fn a_drain_that_the_released_demo_began_goes_on_to_its_end() {
    let dir = tempfile::tempdir().expect("a directory");
    run_checked(Command::new("tar").arg("-xf").arg(released_data_path("mid-drain.tar.gz")).current_dir(&dir));
    let (code, out, err) = run_pitlane(dir.path(), &["demo", "--dir", "demo"]);
    assert_eq!(code, 0, "{out}{err}");
    // That version saved no description of the node.
    let comparison = "The health checks compare pve2 with the other nodes, because no description of it was saved";
    let (_, after_comparison) = out.split_once(comparison).expect(&out);
    assert!(after_comparison.contains("Verified: all health checks passed"), "{out}");
    assert!(out.contains("No changes are left to undo."), "{out}");
}

mod real {
    use super::*;

    #[tokio::test]
    #[ignore = "needs root or other programs: tests/run real_modules"]
    async fn a_released_database_is_migrated() {
        let restored = restore_dump("handed-over.sql").await;
        let (store, _lease) = open_store_as_leader(&restored.fleet, &"lab".into(), Arc::new(RealClock)).await;
        check_records_table(&store).await;
        let found = store.inspect_contents().await.expect("is whole");
        assert_eq!((found.owing, found.notices, found.journal.entry_count()), (1, 2, 27));
    }
}
