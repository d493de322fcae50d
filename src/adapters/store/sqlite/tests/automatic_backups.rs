//! Tests of the service's automatic backups: they are intact, their number is limited, and other files are left alone.

use tokio_util::sync::CancellationToken;

use super::super::backup_directory::BackupDirectory;
use super::super::backup_schedule::{BackupStatus, run_periodic_backups};
use super::*;

fn sorted_file_names(dir: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(dir).expect("a directory");
    let mut names: Vec<String> =
        entries.map(|entry| entry.expect("an entry").file_name().into_string().expect("text")).collect();
    names.sort();
    names
}

fn temp_backup_directory(backups_to_keep: usize) -> (TempDir, BackupDirectory) {
    let dir = tempfile::tempdir().expect("a directory");
    let backups = BackupDirectory { dir: dir.path().join("copies"), keep: backups_to_keep };
    (dir, backups)
}

#[tokio::test]
async fn the_configured_number_is_kept_and_other_files_are_untouched() {
    let fixture = StoreFixture::new();
    let (_dir, backups) = temp_backup_directory(2);
    assert_eq!(backups.newest_backup_time(test_time_after_secs(0)).expect("nothing is there yet"), None);
    for days in 0..4 {
        let now = test_time_after_secs(days * DAY);
        let (file, _) = backups.back_up_and_rotate(fixture.dir.path(), now).expect("a copy");
        inspect_file(&file).expect("it is whole");
        assert_eq!(backups.newest_backup_time(now).expect("it can be read"), Some(now));
        if days == 0 {
            for foreign in ["pitlane-monday.db", "notes.txt", "pitlane-20250101T000000Z.db.txt"] {
                std::fs::write(backups.dir.join(foreign), "mine").expect("a file");
            }
            for left in ["pitlane-20250101T000000Z.db.part-7-1", "pitlane-20260303T095900Z.db.part-7-2"] {
                std::fs::write(backups.dir.join(left), "half").expect("a file");
            }
        }
    }
    let left = [
        "notes.txt",
        "pitlane-20250101T000000Z.db.txt",
        "pitlane-20260303T100000Z.db",
        "pitlane-20260304T100000Z.db",
        "pitlane-monday.db",
    ];
    assert_eq!(sorted_file_names(&backups.dir), left, "what processes left behind that died is gone as well");
}

#[tokio::test]
async fn a_backup_dated_in_the_future_does_not_prevent_new_ones() {
    let fixture = StoreFixture::new();
    let (_dir, backups) = temp_backup_directory(1);
    let ahead = test_time_after_secs(365 * DAY);
    backups.back_up_and_rotate(fixture.dir.path(), ahead).expect("the clock was wrong");
    assert_eq!(backups.newest_backup_time(test_time_after_secs(0)).expect("it can be read"), None);
    backups.back_up_and_rotate(fixture.dir.path(), test_time_after_secs(0)).expect("and was set right");
    assert_eq!(sorted_file_names(&backups.dir), ["pitlane-20260301T100000Z.db"]);
}

#[tokio::test]
async fn without_free_space_no_backup_is_made_or_removed() {
    let fixture = StoreFixture::new();
    let (_dir, backups) = temp_backup_directory(1);
    backups.back_up_and_rotate(fixture.dir.path(), test_time_after_secs(0)).expect("a copy");
    // Make the log a 4 TiB sparse file, so that no disk has room for twice the store's size.
    let log = std::fs::OpenOptions::new()
        .write(true)
        .create(true)
        .truncate(false)
        .open(fixture.dir.path().join("pitlane.db-wal"));
    let log = log.expect("the log");
    let before = log.metadata().expect("its size").len();
    log.set_len(1 << 42).expect("a sparse file");
    let refused = backups.back_up_and_rotate(fixture.dir.path(), test_time_after_secs(DAY));
    log.set_len(before).expect("as it was");
    let error = refused.expect_err("there is no room").to_string();
    assert!(error.contains("MiB are free") && error.contains("none was begun"), "{error}");
    assert_eq!(sorted_file_names(&backups.dir), ["pitlane-20260301T100000Z.db"]);
}

#[tokio::test]
async fn a_directory_that_cannot_be_created_is_an_error() {
    let fixture = StoreFixture::new();
    let (dir, _) = temp_backup_directory(1);
    let backups = BackupDirectory { dir: dir.path().join("nowhere/copies"), keep: 1 };
    let error = backups
        .back_up_and_rotate(fixture.dir.path(), test_time_after_secs(0))
        .expect_err("its parent is not there")
        .to_string();
    assert!(error.contains("nowhere/copies") && error.contains("cannot be made"), "{error}");
}

/// Runs the backup loop with the clock fixed at `now`, and returns its first result.
async fn first_backup_result(
    fixture: &StoreFixture,
    backups: &BackupDirectory,
    now: Time,
) -> Result<BackupStatus, String> {
    fixture.set_clock(now);
    let (sender, mut receiver) = tokio::sync::mpsc::unbounded_channel();
    let on_result = move |result| drop(sender.send(result));
    let state = fixture.dir.path().into();
    let every = Duration::from_secs(DAY);
    let stop = CancellationToken::new();
    let loops = tokio::spawn(run_periodic_backups(
        backups.clone(),
        every,
        state,
        fixture.clock.clone(),
        on_result,
        stop.clone(),
    ));
    let result = tokio::time::timeout(Duration::from_secs(60), receiver.recv()).await.expect("in time");
    stop.cancel();
    loops.await.expect("it ends when it is told to");
    result.expect("one word")
}

#[tokio::test]
async fn a_backup_is_made_when_due_and_not_before() {
    let fixture = StoreFixture::new();
    let (_dir, backups) = temp_backup_directory(5);
    let made = first_backup_result(&fixture, &backups, test_time_after_secs(0)).await.expect("a copy");
    assert_eq!((made.newest, made.file.is_some()), (test_time_after_secs(0), true));
    let early = first_backup_result(&fixture, &backups, test_time_after_secs(DAY - 1)).await.expect("nothing to do");
    assert_eq!(early, BackupStatus { newest: test_time_after_secs(0), file: None });
    let due = first_backup_result(&fixture, &backups, test_time_after_secs(DAY)).await.expect("a copy");
    assert_eq!((due.newest, sorted_file_names(&backups.dir).len()), (test_time_after_secs(DAY), 2));
    std::fs::remove_dir_all(&backups.dir).expect("gone");
    std::fs::write(&backups.dir, "no directory").expect("a file");
    let error =
        first_backup_result(&fixture, &backups, test_time_after_secs(2 * DAY)).await.expect_err("it cannot be written");
    assert!(error.contains("copies"), "{error}");
}
