//! Tests that a deleted record can be found in no file.

use std::fs;

use pitlane_model::record::{RecordFilter, RecordWrite};
use pitlane_ports::RecordPort;

use super::*;

const ADDRESS: &str = "it@former.example";

fn letter(key: &str, doc: Option<String>) -> RecordWrite {
    RecordWrite { kind: "letter".into(), key: key.into(), case: None, pending: false, doc }
}

/// The address is in the free space of the database file, and in the log.
async fn store_with_deleted_letters() -> StoreFixture {
    let fixture = StoreFixture::new();
    let write = async |key, doc| fixture.store().write_records(vec![letter(key, doc)]).await.expect("writes");

    write("kept", Some("{}".into())).await;
    write("long", Some(ADDRESS.repeat(2000))).await;
    write("long", None).await;
    fixture.execute_raw_sql("PRAGMA wal_checkpoint(TRUNCATE)");
    write("short", Some(ADDRESS.into())).await;
    write("short", None).await;

    assert_eq!(files_with_address(fixture.dir.path()), ["pitlane.db", "pitlane.db-wal"]);
    fixture
}

/// It closes files that SQLite has open, and so drops this process's locks on them. No other process uses them.
fn files_with_address(dir: &Path) -> Vec<String> {
    let files = fs::read_dir(dir).expect("reads").map(|entry| entry.expect("one"));
    let mut found: Vec<String> = files
        .filter(|file| String::from_utf8_lossy(&fs::read(file.path()).expect("reads")).contains(ADDRESS))
        .map(|file| file.file_name().to_string_lossy().into_owned())
        .collect();
    found.sort();
    found
}

#[tokio::test]
async fn erased_records_are_in_no_file_of_the_store() {
    let mut fixture = store_with_deleted_letters().await;

    fixture.store().erase_deleted_records().await.expect("erases");

    assert_eq!(files_with_address(fixture.dir.path()), [""; 0]);
    fixture.reopen_store();
    assert_eq!(fixture.store().read_records_as_json("letter", RecordFilter::All).await.expect("reads"), ["{}"]);
}

#[tokio::test]
async fn a_backup_has_no_deleted_record_even_if_it_was_never_erased() {
    let fixture = store_with_deleted_letters().await;
    let backup_dir = tempfile::tempdir().expect("a directory");

    create_backup(fixture.dir.path(), &backup_dir.path().join("later.db")).expect("copies");

    assert_eq!(files_with_address(backup_dir.path()), [""; 0]);
}

#[tokio::test]
async fn erasing_fails_while_a_reader_keeps_the_old_pages() {
    let fixture = store_with_deleted_letters().await;
    let reader = Connection::open(fixture.dir.path().join(open::DATABASE_FILE)).expect("opens");
    reader.execute_batch("BEGIN; SELECT count(*) FROM records").expect("reads");

    fixture.store().erase_deleted_records().await.expect_err("the log is in use");

    drop(reader);
    fixture.store().erase_deleted_records().await.expect("erases");
    assert_eq!(files_with_address(fixture.dir.path()), [""; 0]);
}
