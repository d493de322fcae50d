//! Tests of backups: they are made while the service runs, verified before use, and restored only while it is stopped.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::path::PathBuf;

use super::*;
use crate::store::sqlite::schema;

async fn store_with_one_case() -> StoreFixture {
    let fixture = StoreFixture::new();
    let decision = TurnDecision {
        cases: vec![case_with_fan_fault(1, confirming_phase())],
        notes: vec![journal_entry(1, remark_event("first"))],
        steps: vec![comment_step(1, "comment/1")],
        ..TurnDecision::default()
    };
    fixture.commit(decision).await.expect("commits");
    fixture
}

#[tokio::test]
async fn a_backup_of_a_running_service_is_one_intact_private_file() {
    let fixture = store_with_one_case().await;
    let backup_dir = tempfile::tempdir().expect("a directory");
    let file = backup_dir.path().join("monday.db");
    let found = create_backup(fixture.dir.path(), &file).expect("copies");
    assert_eq!((found.cases, found.steps, found.journal.seq), (1, 1, 1));
    assert_eq!(inspect_file(&file).expect("whole"), found);
    let mode = fs::metadata(&file).expect("there").permissions().mode() & 0o777;
    assert_eq!(mode, 0o600);
    let names: Vec<_> = fs::read_dir(backup_dir.path()).expect("reads").map(|e| e.expect("one").file_name()).collect();
    assert_eq!(names, ["monday.db"], "nothing else is left");

    let before = fs::read(&file).expect("reads");
    let why = create_backup(fixture.dir.path(), &file).expect_err("never overwrites").full_message();
    assert!(why.contains("there already"), "{why}");
    assert_eq!(fs::read(&file).expect("reads"), before);
    // The service can still write afterwards.
    fixture.store().ingest_alerts(vec![alert_episode(1, 0, None)]).await.expect("writes");
}

#[tokio::test]
async fn backups_during_writes_are_consistent_snapshots() {
    let fixture = store_with_one_case().await;
    let backup_dir = tempfile::tempdir().expect("a directory");
    let dir = fixture.dir.path().to_owned();
    let to = backup_dir.path().to_owned();
    let copies = tokio::task::spawn_blocking(move || {
        (0..10)
            .map(|n| create_backup(&dir, &to.join(format!("{n}.db"))).map(|found| found.episodes))
            .collect::<Vec<_>>()
    });
    let mut written = 0;
    while !copies.is_finished() {
        fixture.store().ingest_alerts(vec![alert_episode(written, written, None)]).await.expect("writes");
        written += 1;
    }
    let copies: Vec<usize> = copies.await.expect("ends").into_iter().map(|found| found.expect("whole")).collect();
    assert!(copies.is_sorted() && copies[9] <= usize::try_from(written).expect("few"), "{copies:?}");
}

#[tokio::test]
async fn a_restored_store_is_paused_uses_new_numbers_and_keeps_what_was_there() {
    let mut fixture = store_with_one_case().await;
    let backup_dir = tempfile::tempdir().expect("a directory");
    let file = backup_dir.path().join("monday.db");
    create_backup(fixture.dir.path(), &file).expect("copies");
    let error = restore_backup_moving_old_store_aside(fixture.dir.path(), &file, test_time_after_secs(50))
        .expect_err("a pitlane runs")
        .full_message();
    assert!(error.contains("holds"), "{error}");

    // Another case is opened after the backup, and then the file is destroyed.
    fixture
        .commit(TurnDecision { cases: vec![case_with_fan_fault(2, confirming_phase())], ..TurnDecision::default() })
        .await
        .expect("commits");
    fixture.store = None;
    fs::write(fixture.dir.path().join(open::DATABASE_FILE), [7; 9000]).expect("writes");
    let (found, old_store) =
        restore_backup_moving_old_store_aside(fixture.dir.path(), &file, test_time_after_secs(50)).expect("restores");
    assert_eq!((found.cases, found.journal.seq), (1, 2));
    assert_eq!(fs::read(old_store.expect("kept")).expect("reads"), [7; 9000]);

    fixture.reopen_store();
    let state = fixture.store().load_state().await.expect("loads");
    assert_eq!(state.cases.len(), 1);
    assert_eq!(state.next_case, 1002, "case 2 is somebody's key already");
    let pause = state.paused.expect("it begins paused");
    assert!(pause.reason.contains("restored"), "{}", pause.reason);
    assert_eq!(fixture.store().verify_journal().await.expect("whole").seq, 2);
    // The restored store can be reopened like any other.
    fixture.reopen_store();
}

#[tokio::test]
async fn a_corrupt_backup_is_not_restored_and_nothing_is_changed() {
    let mut fixture = store_with_one_case().await;
    let backup_dir = tempfile::tempdir().expect("a directory");
    let file = backup_dir.path().join("monday.db");
    create_backup(fixture.dir.path(), &file).expect("copies");
    fixture.store = None;
    let now = fs::read(fixture.dir.path().join(open::DATABASE_FILE)).expect("reads");
    let good = fs::read(&file).expect("reads");
    let corrupt_copy = |name: &str, statement: &str| {
        let corrupt_file = backup_dir.path().join(name);
        fs::write(&corrupt_file, &good).expect("writes");
        let conn = Connection::open(&corrupt_file).expect("opens");
        conn.execute_batch(statement).expect(statement);
        corrupt_file
    };
    let torn = backup_dir.path().join("torn.db");
    fs::write(&torn, &good[..good.len() / 2]).expect("writes");
    let empty = backup_dir.path().join("empty.db");
    fs::write(&empty, "").expect("writes");
    let trigger = "DROP TRIGGER journal_is_not_changed; DROP TRIGGER journal_is_not_cut;";
    for (corrupt_file, expected) in [
        (torn, "damaged"),
        (empty, "empty"),
        (backup_dir.path().join("missing.db"), "No such file"),
        (corrupt_copy("a.db", "UPDATE cases SET node = 'pve2'"), "checksum does not match"),
        (corrupt_copy("b.db", "UPDATE steps SET tries = 7"), "checksum does not match"),
        (corrupt_copy("c.db", "DELETE FROM meta WHERE key = 'next_case'"), "checksum does not match"),
        (
            corrupt_copy("d.db", &format!("{trigger} UPDATE journal SET doc = replace(doc, 'first', 'other')")),
            "journal",
        ),
        (corrupt_copy("e.db", &format!("{trigger} DELETE FROM journal")), "journal"),
        (corrupt_copy("f.db", "PRAGMA foreign_keys = OFF; DELETE FROM cases"), "names another one that is not there"),
        (corrupt_copy("g.db", "PRAGMA user_version = 99"), "newer pitlane"),
        (corrupt_copy("h.db", "PRAGMA application_id = 1"), "another program"),
    ] {
        let why = inspect_file(&corrupt_file).expect_err("not whole").full_message();
        assert!(why.contains(expected), "{}: {why}", corrupt_file.display());
        restore_backup_moving_old_store_aside(fixture.dir.path(), &corrupt_file, test_time_after_secs(50))
            .expect_err("is not taken");
        assert_eq!(fs::read(fixture.dir.path().join(open::DATABASE_FILE)).expect("reads"), now, "{expected}");
    }
    fixture.reopen_store();
}

/// Imitates a crash after each step of a restore, by copying the directory then and opening the copy.
#[tokio::test]
async fn a_restore_that_ends_anywhere_leaves_the_old_store_the_new_one_or_one_that_is_refused() {
    let fixture = store_with_one_case().await;
    let backup_dir = tempfile::tempdir().expect("a directory");
    let file = backup_dir.path().join("monday.db");
    create_backup(fixture.dir.path(), &file).expect("copies");
    fixture.execute_raw_sql("PRAGMA wal_checkpoint(TRUNCATE)");
    for id in 2..=9 {
        let cases = vec![case_with_fan_fault(id, confirming_phase())];
        fixture.commit(TurnDecision { cases, ..TurnDecision::default() }).await.expect("commits");
    }
    // As after kill -9, most of the data is only in the write-ahead log.
    let killed = tempfile::tempdir().expect("a directory");
    copy_all_files(fixture.dir.path(), killed.path());
    let mut moments: Vec<tempfile::TempDir> = Vec::new();
    let mut keep = || {
        let moment = tempfile::tempdir().expect("a directory");
        copy_all_files(killed.path(), moment.path());
        moments.push(moment);
    };
    let (_, old_store) =
        backup::restore_backup_with_hook(killed.path(), &file, test_time_after_secs(50), &mut keep).expect("restores");
    let mut seen = Vec::new();
    for moment in &moments {
        let store = super::open_store(moment.path(), fixture.clock.clone());
        seen.push(match store {
            Err(why @ StoreError::CommitsLost { .. }) => {
                let why = why.full_message();
                assert!(why.contains("`pitlane store restore` was interrupted: then run it again"), "{why}");
                // Restoring again must fix the store, as the error message advises.
                restore_backup_moving_old_store_aside(moment.path(), &file, test_time_after_secs(60))
                    .expect("restores");
                super::open_store(moment.path(), fixture.clock.clone())
                    .expect("opens")
                    .load_state()
                    .await
                    .expect("loads");
                "behind"
            }
            Err(why) => panic!("{}", why.full_message()),
            Ok(store) => {
                let state = store.load_state().await.expect("loads");
                match (state.cases.len(), state.paused.is_some(), state.next_case) {
                    (9, false, 10) => "old",
                    (1, true, 1010) => "new",
                    other => panic!("neither: {other:?}"),
                }
            }
        });
    }
    // There is one result for each step of a restore: link the old database, move its log, move the log's index, rename
    // the new file, move the commit mark file.
    assert_eq!(seen, ["old", "behind", "behind", "behind", "new"]);

    // The files that were moved aside form a complete store, including its log.
    let again = tempfile::tempdir().expect("a directory");
    let old_store = old_store.expect("kept");
    for end in ["", "-wal"] {
        let from = PathBuf::from(format!("{}{end}", old_store.display()));
        fs::copy(from, again.path().join(format!("{}{end}", open::DATABASE_FILE))).expect("copies");
    }
    let old = super::open_store(again.path(), fixture.clock.clone()).expect("opens").load_state().await.expect("loads");
    assert_eq!(old.cases.len(), 9);
}

fn copy_all_files(from: &Path, to: &Path) {
    for entry in fs::read_dir(from).expect("reads") {
        let entry = entry.expect("one");
        fs::copy(entry.path(), to.join(entry.file_name())).expect("copies");
    }
}

#[tokio::test]
async fn a_backup_that_is_restored_twice_begins_with_other_numbers() {
    let mut fixture = store_with_one_case().await;
    let backup_dir = tempfile::tempdir().expect("a directory");
    let file = backup_dir.path().join("monday.db");
    create_backup(fixture.dir.path(), &file).expect("copies");
    fixture.store = None;
    let mut begun = BTreeSet::new();
    for turn in 0..3 {
        restore_backup_moving_old_store_aside(fixture.dir.path(), &file, test_time_after_secs(50 + turn))
            .expect("restores");
        fixture.reopen_store();
        begun.insert(fixture.store().load_state().await.expect("loads").next_case);
        fixture.store = None;
    }
    assert_eq!(begun, BTreeSet::from([1002, 2002, 3002]));
}

#[test]
fn a_backup_of_an_older_version_is_upgraded_when_it_is_restored() {
    let backup_dir = tempfile::tempdir().expect("a directory");
    let file = backup_dir.path().join("old.db");
    let nothing = backup_dir.path().join("nothing.db");
    let mut conn = Connection::open(&file).expect("opens");
    schema::apply_migrations(&mut conn, &file, &schema::MIGRATIONS[..3]).expect("schema 3");
    drop(conn);
    let before = fs::read(&file).expect("reads");
    let why = inspect_file(&file).expect_err("is older").full_message();
    assert!(why.contains("upgraded when it is restored"), "{why}");
    let state = tempfile::tempdir().expect("a directory");
    let (found, old_store) =
        restore_backup_moving_old_store_aside(state.path(), &file, test_time_after_secs(50)).expect("restores");
    assert_eq!((found.cases, found.commits, old_store), (0, Some(1), None));
    assert_eq!(fs::read(&file).expect("reads"), before, "the backup is only read");
    super::open_store(state.path(), Arc::new(ManualClock(Mutex::new(test_time_after_secs(60))))).expect("opens");

    Connection::open(&nothing).and_then(|conn| conn.execute_batch("VACUUM")).expect("a database of nothing");
    restore_backup_moving_old_store_aside(state.path(), &nothing, test_time_after_secs(51)).expect_err("is no store");
}

#[tokio::test]
async fn what_root_restores_belongs_to_the_owner_of_the_directory() {
    let fixture = store_with_one_case().await;
    let file = fixture.dir.path().join("monday.db");
    create_backup(fixture.dir.path(), &file).expect("copies");
    let state = tempfile::tempdir().expect("a directory");
    // Only root can chown; for other users the test runs on a directory of their own.
    let _ = chown(state.path(), Some(12345), Some(12346));
    restore_backup_moving_old_store_aside(state.path(), &file, test_time_after_secs(50)).expect("restores");
    let owner = |path: &Path| fs::metadata(path).map(|about| about.uid()).expect("there");
    for name in [open::DATABASE_FILE, open::LOCK_FILE] {
        assert_eq!(owner(&state.path().join(name)), owner(state.path()), "{name}");
    }
}
