//! Tests of opening a state directory, and of each reason to refuse one.

use super::super::schema::{MIGRATIONS, apply_migrations};
use super::*;

fn error_message<T>(result: Result<T, StoreError>) -> String {
    result.err().expect("must be refused").full_message()
}

#[test]
fn a_missing_directory_is_made_for_its_owner_alone() {
    let above = tempfile::tempdir().expect("a directory");
    let dir = above.path().join("state");
    let _open = open_database_for_writing(&dir).expect("opens");
    let mode = |path: &Path| std::fs::metadata(path).expect("exists").permissions().mode() & 0o777;
    assert_eq!(mode(&dir), 0o700);
    assert_eq!(mode(&dir.join(DATABASE_FILE)), 0o600);
}

#[test]
fn a_directory_that_everybody_may_write_is_refused() {
    let dir = tempfile::tempdir().expect("a directory");
    std::fs::set_permissions(dir.path(), PermissionsExt::from_mode(0o777)).expect("chmod");
    assert!(error_message(open_database_for_writing(dir.path())).contains("chmod o-w"));
}

#[test]
fn a_second_pitlane_is_refused_with_the_process_id_of_the_first() {
    let dir = tempfile::tempdir().expect("a directory");
    let first = open_database_for_writing(dir.path()).expect("opens");
    let error = error_message(open_database_for_writing(dir.path()));
    assert!(error.contains(&format!("process {}", std::process::id())), "{error}");
    assert!(error.contains(LOCK_FILE), "{error}");
    drop(first);
    open_database_for_writing(dir.path()).expect("the lock went with its holder");
}

#[test]
fn a_file_that_is_no_database_is_named_and_left_as_it_is() {
    let dir = tempfile::tempdir().expect("a directory");
    let file = dir.path().join(DATABASE_FILE);
    std::fs::write(&file, [7u8; 8192]).expect("writes");
    let error = error_message(open_database_for_writing(dir.path()));
    assert!(error.contains("damaged") && error.contains(DATABASE_FILE) && error.contains("backup"), "{error}");
    assert_eq!(std::fs::read(&file).expect("reads"), [7u8; 8192]);
}

#[test]
fn a_torn_page_is_found_when_opening() {
    let dir = tempfile::tempdir().expect("a directory");
    drop(open_database_for_writing(dir.path()).expect("opens"));
    let file = dir.path().join(DATABASE_FILE);
    let mut bytes = std::fs::read(&file).expect("reads");
    let third = 2 * 4096..3 * 4096;
    assert!(bytes.len() > third.end, "the schema fills more than three pages");
    bytes[third].fill(0xff);
    std::fs::write(&file, bytes).expect("writes");
    assert!(error_message(open_database_for_writing(dir.path())).contains("damaged"));
}

#[test]
fn the_database_of_another_program_is_not_touched() {
    let dir = tempfile::tempdir().expect("a directory");
    Connection::open(dir.path().join(DATABASE_FILE))
        .and_then(|conn| conn.execute_batch("CREATE TABLE theirs (x)"))
        .expect("another program's table");
    assert!(error_message(open_database_for_writing(dir.path())).contains("another program"));
}

#[test]
fn a_newer_schema_is_refused() {
    let dir = tempfile::tempdir().expect("a directory");
    let open = open_database_for_writing(dir.path()).expect("opens");
    open.conn.pragma_update(None, "user_version", 99).expect("sets");
    drop(open);
    for error in
        [error_message(open_database_for_writing(dir.path())), error_message(open_database_for_reading(dir.path()))]
    {
        assert!(error.contains("newer pitlane (schema 99, this one knows 12)"), "{error}");
    }
}

#[test]
fn a_database_without_its_log_is_refused_to_readers_as_to_the_service() {
    let dir = tempfile::tempdir().expect("a directory");
    let open = open_database_for_writing(dir.path()).expect("opens");
    open.conn.execute_batch("PRAGMA wal_autocheckpoint = 0").expect("the log stays");
    for _ in 0..3 {
        open.mark.write_commit_count(commit_mark::increment_commit_count(&open.conn).expect("counts"));
    }
    open_database_for_reading(dir.path()).expect("beside the service that writes");
    let copy = tempfile::tempdir().expect("a directory");
    for name in [DATABASE_FILE, commit_mark::MARK_FILE] {
        std::fs::copy(dir.path().join(name), copy.path().join(name)).expect("copies");
    }
    for error in
        [error_message(open_database_for_reading(copy.path())), error_message(open_database_for_writing(copy.path()))]
    {
        assert!(error.contains("knows 0 commits, and 3 were acknowledged"), "{error}");
        assert!(error.contains("-wal"), "{error}");
    }
    std::fs::remove_file(copy.path().join(DATABASE_FILE)).expect("ours");
    let error = error_message(open_database_for_reading(copy.path()));
    assert!(error.contains("3 were acknowledged"), "no database at all: {error}");
}

#[test]
fn an_unwritable_database_is_read_with_or_without_its_log() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path().join("50% #1");
    let open = open_database_for_writing(&dir).expect("opens");
    commit_mark::increment_commit_count(&open.conn).expect("counts");
    let file = dir.join(DATABASE_FILE);
    let read = || commit_mark::read_commit_count(&connect_on_read_only_mount(&file).expect("opens")).expect("reads");
    assert_eq!(read(), 1, "with its log");
    let copy = tempfile::tempdir().expect("a directory");
    for name in [DATABASE_FILE, "pitlane.db-wal"] {
        std::fs::copy(dir.join(name), copy.path().join(name)).expect("copies");
    }
    let copied = connect_on_read_only_mount(&copy.path().join(DATABASE_FILE)).expect("opens");
    assert_eq!(commit_mark::read_commit_count(&copied).expect("reads"), 1, "with a log and without its index");
    assert!(!copy.path().join("pitlane.db-shm").exists(), "and none is made");
    drop(open);
    assert!(!dir.join("pitlane.db-wal").exists(), "the last one to leave takes the log along");
    assert_eq!(read(), 1, "without one");
    assert!(!dir.join("pitlane.db-wal").exists(), "and none is made");
}

#[test]
fn a_commit_mark_next_to_a_schema_without_commit_count_is_overwritten() {
    let dir = tempfile::tempdir().expect("a directory");
    let file = dir.path().join(DATABASE_FILE);
    let mark_file = dir.path().join(commit_mark::MARK_FILE);
    let open = open_database_for_writing(dir.path()).expect("opens");
    open.mark.write_commit_count(7);
    drop(open);
    let sevenfold = std::fs::read(&mark_file).expect("reads");
    assert!(matches!(open_database_for_writing(dir.path()), Err(StoreError::CommitsLost { found: 0, known: 7, .. })));

    // Imitate an older version of pitlane restoring a backup: the database has an old schema, but the commit mark file
    // stays.
    std::fs::remove_file(&file).expect("ours");
    apply_migrations(&mut Connection::open(&file).expect("opens"), &file, &MIGRATIONS[..3]).expect("schema 3");
    drop(open_database_for_writing(dir.path()).expect("is upgraded"));
    assert_ne!(std::fs::read(&mark_file).expect("reads"), sevenfold);

    // The directory is still refused if it has a commit mark file but no database.
    std::fs::write(&mark_file, sevenfold).expect("writes");
    std::fs::remove_file(&file).expect("ours");
    assert!(matches!(open_database_for_writing(dir.path()), Err(StoreError::CommitsLost { found: 0, known: 7, .. })));
}

#[test]
fn a_migration_that_fails_leaves_the_version_that_was_there() {
    let mut conn = Connection::open_in_memory().expect("opens");
    let file = Path::new("x.db");
    apply_migrations(&mut conn, file, &["CREATE TABLE a (x)"]).expect("schema 1");
    let history = ["CREATE TABLE a (x)", "CREATE TABLE b (x)", "CREATE TABLE c (x); CREATE TABLE a (y)"];
    let error = error_message(apply_migrations(&mut conn, file, &history));
    assert!(error.contains("upgrading x.db to schema 3; it is unchanged"), "{error}");
    assert_eq!(read_schema_version(&conn, file).expect("reads"), 1);
    for table in ["b", "c"] {
        assert!(conn.prepare(&format!("SELECT * FROM {table}")).is_err(), "half an upgrade must not stay");
    }
    apply_migrations(&mut conn, file, &["CREATE TABLE a (x)", "CREATE TABLE b (x)"]).expect("goes on from there");
    assert_eq!(read_schema_version(&conn, file).expect("reads"), 2);
}
