//! What the released version stored opens whole: as it is for commands that only read, and after its migration.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use pitlane::adapters::store::{self, PostgresFleet, PostgresSettings};
use pitlane::model::record::{RecordWrite, Select};
use pitlane::ports::Records;

use crate::end_to_end::lab::Now;
use crate::faces::said;
use crate::postgres::{Database, LONG, database, leading, new_cluster};

pub fn data(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/released").join(name)
}

fn run(command: &mut Command) {
    let output = command.output().expect("it starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

/// All state directories, each in a folder of its name.
pub fn unpack() -> tempfile::TempDir {
    let all = tempfile::tempdir().expect("a directory");
    for archive in ["states.tar.xz", "states-with-records.tar.xz"] {
        run(Command::new("tar").arg("-xf").arg(data(archive)).current_dir(&all));
    }
    all
}

/// A dump in a database of its own, migrated.
pub struct RestoredDump {
    pub fleet: PostgresFleet,
    pub url: String,
    _server: Arc<Database>,
}

pub async fn restore_dump(file: &str) -> RestoredDump {
    let (server, name) = (database(), new_cluster());
    let mut url: reqwest::Url = server.url().parse().expect("an address");
    url.set_path(name.as_str());
    run(Command::new("psql").args([server.url(), "-c", &format!("CREATE DATABASE \"{name}\"")]));
    run(Command::new("psql").args([url.as_str(), "-v", "ON_ERROR_STOP=1", "-f"]).arg(data(file)));
    let settings = PostgresSettings { url: url.to_string(), ..server.settings(LONG) };
    let fleet = PostgresFleet::connect(&settings).await.expect("migrates");
    RestoredDump { fleet, url: url.into(), _server: server }
}

/// The table that the migration adds.
async fn keeps_records(store: &dyn Records) {
    let write = |key: &str, pending, doc: Option<&str>| RecordWrite {
        kind: "test".into(),
        key: key.into(),
        case: None,
        pending,
        doc: doc.map(str::to_owned),
    };
    let first = ["a/2", "a/1", "a-b/1", "b/1"].map(|key| write(key, true, Some(key)));
    store.write(first.into()).await.expect("written");
    store.write(vec![write("a/1", false, Some("changed")), write("b/1", true, None)]).await.expect("written");
    for (select, expected) in [
        (Select::All, &["a-b/1", "changed", "a/2"][..]),
        (Select::Prefix("a/".into()), &["changed", "a/2"]),
        (Select::Pending, &["a-b/1", "a/2"]),
        (Select::Key("b/1".into()), &[]),
    ] {
        assert_eq!(store.documents("test", select).await.expect("read"), expected);
    }
}

#[tokio::test]
async fn its_state_directories_say_the_same_before_and_after_the_migration() {
    let all = unpack();
    for name in [
        "mid-drain",
        "handed-over",
        "giving-back",
        "closed-cases",
        "paused-with-notices",
        "round-halfway",
        "planned-work-with-answers",
        "recovery-begun",
    ] {
        let dir = all.path().join(name);
        fs::write(dir.join("pitlane.yaml"), "state: state\n").expect("written");
        let read = |words: [&str; 2]| {
            let (code, out, err) = said(&dir, &[words[0], words[1], "--config", "pitlane.yaml"]);
            assert_eq!(code, 0, "{name}: {err}");
            out
        };
        let contents = || {
            read(["store", "verify"]);
            (read(["audit", "export"]), read(["owed", "--offline"]))
        };
        let before = contents();
        assert_eq!(before.0, fs::read_to_string(dir.join("journal")).expect("unpacked"), "{name}");
        keeps_records(&store::open(&dir.join("state"), Arc::new(Now)).expect(name)).await;
        assert_eq!(contents(), before, "{name}");
    }
}

#[tokio::test]
async fn its_database_is_migrated() {
    let restored = restore_dump("handed-over.sql").await;
    let (store, _lease) = leading(&restored.fleet, &"lab".into(), Arc::new(Now)).await;
    keeps_records(&store).await;
    let found = store.inspect().await.expect("is whole");
    assert_eq!((found.owing, found.notices, found.journal.entries()), (1, 2, 27));
}
