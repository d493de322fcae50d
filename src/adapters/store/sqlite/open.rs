//! Opens the state directory, after checking its permissions and lock, and the database's origin, integrity and schema
//! version.
//!
//! Every refusal names the file and says what to do. Nothing here repairs or replaces a database that it does not
//! understand, because the database records what is owed to the cluster.

use std::fs::{DirBuilder, File, OpenOptions, TryLockError};
use std::io::{Read, Seek, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::time::Duration;

use rusqlite::{Connection, OpenFlags};

use super::commit_mark::{self, CommitMark};
use super::error::StoreError;
use super::export::ensure_not_moved;

pub(super) const DATABASE_FILE: &str = "pitlane.db";
pub(super) const LOCK_FILE: &str = "pitlane.lock";

/// "PITL" in SQLite's header, which distinguishes pitlane's file from other databases.
const APPLICATION_ID: i64 = 0x5049_544c;

/// How long SQLite waits for a lock. The service is the only writer, so only a backup or a manual session can hold one.
const BUSY_TIMEOUT: Duration = Duration::from_secs(5);

/// How many prepared statements a connection caches; enough for nearly all of the store's statements.
const STATEMENT_CACHE_SIZE: usize = 64;

/// All migrations, in order. Never edit a released one; append a new one.
pub(super) const MIGRATIONS: [&str; 7] = [
    include_str!("schema/0001_begin.sql"),
    include_str!("schema/0002_notices.sql"),
    include_str!("schema/0003_measured.sql"),
    include_str!("schema/0004_seals.sql"),
    include_str!("schema/0005_arrivals.sql"),
    include_str!("schema/0006_keep.sql"),
    include_str!("schema/0007_records.sql"),
];

/// The first schema version that counts commits. A commit mark next to an older database belongs to a different file.
const FIRST_SCHEMA_COUNTING_COMMITS: i64 = 4;

/// The schema version that lacks only the table `records`. Read-only commands can use it without an upgrade.
const SCHEMA_WITHOUT_RECORDS: i64 = 6;

/// The only writing connection, and the lock that excludes other writers. The lock is released when the process ends,
/// even by a crash.
pub(super) struct WriteConnection {
    pub(super) conn: Connection,
    pub(super) mark: CommitMark,
    // A lock file is used because SQLite's exclusive mode would also block readers, and `pitlane owed --offline` and
    // `pitlane audit verify` must work while the service runs.
    _lock: File,
}

/// Opens the state directory for writing, creating what is missing.
pub(super) fn open_writable(dir: &Path) -> Result<WriteConnection, StoreError> {
    prepare_state_dir(dir)?;
    let lock = acquire_lock_file(&dir.join(LOCK_FILE))?;
    ensure_not_moved(dir)?;
    let file = dir.join(DATABASE_FILE);
    create_private_file(dir, &file)?;
    let mut conn = connect_with_flags(&file, OpenFlags::SQLITE_OPEN_READ_WRITE)?;
    reject_foreign_database(&conn, &file)?;
    check_integrity(&conn, &file)?;
    if (1..FIRST_SCHEMA_COUNTING_COMMITS).contains(&read_schema_version(&conn, &file)?) {
        // The mark is rewritten below. Remove it before the upgrade, so that a crash in between cannot leave a stale
        // mark next to an upgraded database.
        commit_mark::remove_mark(dir);
    }
    upgrade_to_latest_schema(&mut conn, &file)?;
    let mark = commit_mark::verify_and_open_mark(dir, &file, &conn)?;
    if commit_mark::read_commit_count(&conn)? == 0 {
        // Checkpoint before the first commit is marked; otherwise a truncated log could revert the file to its schema
        // before the upgrade.
        checkpoint_wal(&conn, &file)?;
    }
    Ok(WriteConnection { conn, mark, _lock: lock })
}

/// Creates the file with mode 0600 if it is missing. SQLite gives its `-wal` and `-shm` files the same mode.
pub(super) fn create_private_file(dir: &Path, file: &Path) -> Result<(), StoreError> {
    let made = OpenOptions::new().append(true).create(true).mode(0o600).open(file);
    made.map(drop).map_err(|e| StoreError::Directory { dir: dir.into(), why: format!("{}: {e}", file.display()) })
}

/// Creates an empty in-memory database with the current schema.
pub(super) fn open_in_memory() -> rusqlite::Result<Connection> {
    let conn = Connection::open_in_memory()?;
    conn.set_prepared_statement_cache_capacity(STATEMENT_CACHE_SIZE);
    conn.pragma_update(None, "foreign_keys", true)?;
    for migration in MIGRATIONS {
        conn.execute_batch(migration)?;
    }
    Ok(conn)
}

/// Opens an existing store for reading. Like the service, it refuses one that is moved, foreign or missing commits.
pub(super) fn open_readable(dir: &Path) -> Result<Connection, StoreError> {
    ensure_not_moved(dir)?;
    let file = dir.join(DATABASE_FILE);
    if !file.exists() {
        commit_mark::check_no_commits_lost(dir, &file, || Ok(0))?;
        let why = format!("there is no {DATABASE_FILE} in it; has the service run with this directory?");
        return Err(StoreError::Directory { dir: dir.into(), why });
    }
    let conn = match rustix::fs::access(dir, rustix::fs::Access::WRITE_OK) {
        Err(rustix::io::Errno::ROFS) => connect_unwritable(&file)?,
        _ => connect_shared(&file)?,
    };
    reject_foreign_database(&conn, &file)?;
    match read_schema_version(&conn, &file)? {
        0 => commit_mark::check_no_commits_lost(dir, &file, || Ok(0))?,
        // This schema does not count commits, so any mark belongs to a different file.
        1..FIRST_SCHEMA_COUNTING_COMMITS => {}
        _ => commit_mark::check_no_commits_lost(dir, &file, || commit_mark::read_commit_count(&conn))?,
    }
    ensure_readable_schema(&conn, &file)?;
    conn.pragma_update(None, "query_only", true).map_err(|e| classify_open_error(&file, e))?;
    Ok(conn)
}

/// Makes the checks of [`open_readable`] and also verifies every page. For commands that show what is owed.
pub(super) fn check_readable_and_intact(dir: &Path) -> Result<(), StoreError> {
    check_integrity(&open_readable(dir)?, &dir.join(DATABASE_FILE))
}

/// Opens a connection that can coexist with a running service. If SQLite cannot create the log's index, for example on
/// a full disk, no service can be running, so this falls back to reading without it.
fn connect_shared(file: &Path) -> Result<Connection, StoreError> {
    use rusqlite::ErrorCode::{CannotOpen, DiskFull, SystemIoFailure};
    let opened = connect_with_flags(file, OpenFlags::SQLITE_OPEN_READ_WRITE);
    let Err(StoreError::Open { source, .. }) = &opened else { return opened };
    if !matches!(source.sqlite_error_code(), Some(CannotOpen | DiskFull | SystemIoFailure)) {
        return opened;
    }
    let has_log = file.with_extension("db-wal").exists();
    (if has_log { connect_without_index(file) } else { connect_unwritable(file) }).or(opened)
}

/// Opens a database on a read-only mount. An existing write-ahead log is read; otherwise the file is opened as
/// immutable, because SQLite would try to create a log.
fn connect_unwritable(file: &Path) -> Result<Connection, StoreError> {
    match ["db-wal", "db-shm"].map(|side| file.with_extension(side).exists()) {
        [true, true] => return connect_read_only(file),
        [true, false] => return connect_without_index(file),
        [false, _] => {}
    }
    let path = file.to_string_lossy().replace('%', "%25").replace('?', "%3f").replace('#', "%23");
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX | OpenFlags::SQLITE_OPEN_URI;
    Connection::open_with_flags(format!("file:{path}?immutable=1"), flags).map_err(|e| classify_open_error(file, e))
}

/// Opens a database whose log index (`-shm`) is missing and cannot be created. In exclusive mode SQLite keeps the index
/// in memory, which is safe because no other connection can exist without the index file.
fn connect_without_index(file: &Path) -> Result<Connection, StoreError> {
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    // Use the VFS without locking, because an exclusive lock needs a writable file.
    let conn =
        Connection::open_with_flags_and_vfs(file, flags, c"unix-none").map_err(|e| classify_open_error(file, e))?;
    conn.pragma_update_and_check(None, "locking_mode", "EXCLUSIVE", |_| Ok(()))
        .map_err(|e| classify_open_error(file, e))?;
    Ok(conn)
}

/// Opens a standalone file such as a backup; also works on a read-only file system.
pub(super) fn connect_read_only(file: &Path) -> Result<Connection, StoreError> {
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    Connection::open_with_flags(file, flags).map_err(|e| classify_open_error(file, e))
}

/// Checks that the database is pitlane's and has a schema version that this build can read.
pub(super) fn ensure_readable_schema(conn: &Connection, file: &Path) -> Result<(), StoreError> {
    reject_foreign_database(conn, file)?;
    let file = PathBuf::from(file);
    let (found, known) = (read_schema_version(conn, &file)?, MIGRATIONS.len() as i64);
    if found == SCHEMA_WITHOUT_RECORDS {
        let empty = "CREATE TEMP TABLE IF NOT EXISTS records (kind, key, case_id, pending, doc, seal)";
        return conn.execute_batch(empty).map_err(|e| classify_open_error(&file, e));
    }
    if found < known {
        return Err(StoreError::SchemaTooOld { file, found, known });
    }
    if found > known {
        return Err(StoreError::SchemaTooNew { file, found, known });
    }
    Ok(())
}

pub(super) fn prepare_state_dir(dir: &Path) -> Result<(), StoreError> {
    let refuse = |why: String| StoreError::Directory { dir: dir.into(), why };
    if !dir.exists() {
        DirBuilder::new().recursive(true).mode(0o700).create(dir).map_err(|e| refuse(e.to_string()))?;
    }
    let metadata = std::fs::metadata(dir).map_err(|e| refuse(e.to_string()))?;
    if !metadata.is_dir() {
        return Err(refuse("it is a file; name a directory".into()));
    }
    if metadata.permissions().mode() & 0o002 != 0 {
        return Err(refuse(format!("everybody may write to it; run: chmod o-w '{}'", dir.display())));
    }
    Ok(())
}

pub(super) fn acquire_lock_file(path: &Path) -> Result<File, StoreError> {
    let failed = |e: std::io::Error| StoreError::Directory {
        dir: path.parent().unwrap_or(path).into(),
        why: format!("{}: {e}", path.display()),
    };
    let mut file = OpenOptions::new()
        .read(true)
        .write(true)
        .create(true)
        .truncate(false)
        .mode(0o600)
        .open(path)
        .map_err(failed)?;
    match file.try_lock() {
        Ok(()) => {}
        Err(TryLockError::WouldBlock) => {
            let mut pid = String::new();
            // Ignore errors: the process id is only for the error message.
            let _ = (&mut file).take(32).read_to_string(&mut pid);
            let holder = match pid.trim() {
                "" => String::new(),
                pid => format!(" (process {pid})"),
            };
            return Err(StoreError::Locked { file: path.into(), holder });
        }
        Err(TryLockError::Error(e)) => return Err(failed(e)),
    }
    file.set_len(0).and_then(|()| file.rewind()).map_err(failed)?;
    writeln!(file, "{}", std::process::id()).map_err(failed)?;
    Ok(file)
}

fn connect_with_flags(file: &Path, flags: OpenFlags) -> Result<Connection, StoreError> {
    let conn = Connection::open_with_flags(file, flags | OpenFlags::SQLITE_OPEN_NO_MUTEX)
        .map_err(|source| StoreError::Open { file: file.into(), source })?;
    let set = || -> rusqlite::Result<()> {
        conn.busy_timeout(BUSY_TIMEOUT)?;
        conn.set_prepared_statement_cache_capacity(STATEMENT_CACHE_SIZE);
        conn.pragma_update(None, "foreign_keys", true)?;
        // COMMIT must not return before the data is on disk, because senders do not repeat what was acknowledged.
        conn.pragma_update(None, "synchronous", "FULL")?;
        conn.pragma_update_and_check(None, "journal_mode", "WAL", |_| Ok(()))
    };
    set().map_err(|e| classify_open_error(file, e))?;
    Ok(conn)
}

/// Accepts pitlane's database or an empty file, and refuses any other program's database.
fn reject_foreign_database(conn: &Connection, file: &Path) -> Result<(), StoreError> {
    let ask =
        |what: &str| conn.query_row(what, [], |row| row.get::<_, i64>(0)).map_err(|e| classify_open_error(file, e));
    let application = ask("PRAGMA application_id")?;
    if application == APPLICATION_ID || (application == 0 && ask("SELECT count(*) FROM sqlite_schema")? == 0) {
        return Ok(());
    }
    Err(StoreError::Damaged { file: file.into(), why: "it is another program's database".into() })
}

pub(super) fn upgrade_to_latest_schema(conn: &mut Connection, file: &Path) -> Result<(), StoreError> {
    apply_migrations(conn, file, &MIGRATIONS)
}

/// Writes the whole write-ahead log back into the database file.
fn checkpoint_wal(conn: &Connection, file: &Path) -> Result<(), StoreError> {
    let busy: i64 = conn
        .query_row("PRAGMA wal_checkpoint(FULL)", [], |row| row.get(0))
        .map_err(|e| classify_open_error(file, e))?;
    match busy {
        0 => Ok(()),
        _ => {
            Err(StoreError::Locked { file: file.into(), holder: " or another program that reads the database".into() })
        }
    }
}

/// Applies all missing migrations in one transaction, so that the file is never at an intermediate version and only one
/// disk sync is needed.
pub(super) fn apply_migrations(conn: &mut Connection, file: &Path, migrations: &[&str]) -> Result<(), StoreError> {
    let (found, known) = (read_schema_version(conn, file)?, migrations.len() as i64);
    if found > known {
        return Err(StoreError::SchemaTooNew { file: file.into(), found, known });
    }
    if found == known {
        return Ok(());
    }
    let failed = |to| move |source| StoreError::Migrate { file: file.into(), to, source };
    let tx = conn.transaction().map_err(failed(known))?;
    for (migration, to) in migrations.iter().zip(1..).skip_while(|(_, to)| *to <= found) {
        tx.execute_batch(migration).map_err(failed(to))?;
    }
    let named = || -> rusqlite::Result<()> {
        tx.pragma_update(None, "application_id", APPLICATION_ID)?;
        tx.pragma_update(None, "user_version", known)
    };
    named().and_then(|()| tx.commit()).map_err(failed(known))
}

fn read_schema_version(conn: &Connection, file: &Path) -> Result<i64, StoreError> {
    conn.query_row("PRAGMA user_version", [], |row| row.get(0)).map_err(|e| classify_open_error(file, e))
}

/// Checks every page, and the indexes against their tables: an open case that is missing from an index would be
/// invisible. Takes about a second for a store that is years old (some tens of megabytes).
pub(super) fn check_integrity(conn: &Connection, file: &Path) -> Result<(), StoreError> {
    let answer: String =
        conn.query_row("PRAGMA integrity_check(1)", [], |row| row.get(0)).map_err(|e| classify_open_error(file, e))?;
    match answer.as_str() {
        "ok" => Ok(()),
        why => Err(StoreError::Damaged { file: file.into(), why: why.replace('\n', " ") }),
    }
}

pub(super) fn classify_open_error(file: &Path, source: rusqlite::Error) -> StoreError {
    use rusqlite::ErrorCode::{DatabaseBusy, DatabaseCorrupt, DatabaseLocked, NotADatabase};
    let file = PathBuf::from(file);
    match source.sqlite_error_code() {
        Some(NotADatabase | DatabaseCorrupt) => StoreError::Damaged { file, why: source.to_string() },
        Some(DatabaseBusy | DatabaseLocked) => {
            StoreError::Locked { file, holder: " or another program with a lock on the database".into() }
        }
        _ => StoreError::Open { file, source },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error_message<T>(result: Result<T, StoreError>) -> String {
        result.err().expect("must be refused").full_message()
    }

    #[test]
    fn a_missing_directory_is_made_for_its_owner_alone() {
        let above = tempfile::tempdir().expect("a directory");
        let dir = above.path().join("state");
        let _open = open_writable(&dir).expect("opens");
        let mode = |path: &Path| std::fs::metadata(path).expect("exists").permissions().mode() & 0o777;
        assert_eq!(mode(&dir), 0o700);
        assert_eq!(mode(&dir.join(DATABASE_FILE)), 0o600);
    }

    #[test]
    fn a_directory_that_everybody_may_write_is_refused() {
        let dir = tempfile::tempdir().expect("a directory");
        std::fs::set_permissions(dir.path(), PermissionsExt::from_mode(0o777)).expect("chmod");
        assert!(error_message(open_writable(dir.path())).contains("chmod o-w"));
    }

    #[test]
    fn a_second_pitlane_is_refused_with_the_process_id_of_the_first() {
        let dir = tempfile::tempdir().expect("a directory");
        let first = open_writable(dir.path()).expect("opens");
        let error = error_message(open_writable(dir.path()));
        assert!(error.contains(&format!("process {}", std::process::id())), "{error}");
        assert!(error.contains(LOCK_FILE), "{error}");
        drop(first);
        open_writable(dir.path()).expect("the lock went with its holder");
    }

    #[test]
    fn a_file_that_is_no_database_is_named_and_left_as_it_is() {
        let dir = tempfile::tempdir().expect("a directory");
        let file = dir.path().join(DATABASE_FILE);
        std::fs::write(&file, [7u8; 8192]).expect("writes");
        let error = error_message(open_writable(dir.path()));
        assert!(error.contains("damaged") && error.contains(DATABASE_FILE) && error.contains("backup"), "{error}");
        assert_eq!(std::fs::read(&file).expect("reads"), [7u8; 8192]);
    }

    #[test]
    fn a_torn_page_is_found_when_opening() {
        let dir = tempfile::tempdir().expect("a directory");
        drop(open_writable(dir.path()).expect("opens"));
        let file = dir.path().join(DATABASE_FILE);
        let mut bytes = std::fs::read(&file).expect("reads");
        let third = 2 * 4096..3 * 4096;
        assert!(bytes.len() > third.end, "the schema fills more than three pages");
        bytes[third].fill(0xff);
        std::fs::write(&file, bytes).expect("writes");
        assert!(error_message(open_writable(dir.path())).contains("damaged"));
    }

    #[test]
    fn the_database_of_another_program_is_not_touched() {
        let dir = tempfile::tempdir().expect("a directory");
        Connection::open(dir.path().join(DATABASE_FILE))
            .and_then(|conn| conn.execute_batch("CREATE TABLE theirs (x)"))
            .expect("another program's table");
        assert!(error_message(open_writable(dir.path())).contains("another program"));
    }

    #[test]
    fn a_newer_schema_is_refused() {
        let dir = tempfile::tempdir().expect("a directory");
        let open = open_writable(dir.path()).expect("opens");
        open.conn.pragma_update(None, "user_version", 99).expect("sets");
        drop(open);
        for error in [error_message(open_writable(dir.path())), error_message(open_readable(dir.path()))] {
            assert!(error.contains("newer pitlane (schema 99, this one knows 7)"), "{error}");
        }
    }

    #[test]
    fn a_database_without_its_log_is_refused_to_readers_as_to_the_service() {
        let dir = tempfile::tempdir().expect("a directory");
        let open = open_writable(dir.path()).expect("opens");
        open.conn.execute_batch("PRAGMA wal_autocheckpoint = 0").expect("the log stays");
        for _ in 0..3 {
            open.mark.record_commits(commit_mark::increment_commit_count(&open.conn).expect("counts"));
        }
        open_readable(dir.path()).expect("beside the service that writes");
        let copy = tempfile::tempdir().expect("a directory");
        for name in [DATABASE_FILE, commit_mark::MARK_FILE] {
            std::fs::copy(dir.path().join(name), copy.path().join(name)).expect("copies");
        }
        for error in [error_message(open_readable(copy.path())), error_message(open_writable(copy.path()))] {
            assert!(error.contains("knows 0 commits, and 3 were acknowledged"), "{error}");
            assert!(error.contains("-wal"), "{error}");
        }
        std::fs::remove_file(copy.path().join(DATABASE_FILE)).expect("ours");
        let error = error_message(open_readable(copy.path()));
        assert!(error.contains("3 were acknowledged"), "no database at all: {error}");
    }

    #[test]
    fn an_unwritable_database_is_read_with_or_without_its_log() {
        let dir = tempfile::tempdir().expect("a directory");
        let dir = dir.path().join("50% #1");
        let open = open_writable(&dir).expect("opens");
        commit_mark::increment_commit_count(&open.conn).expect("counts");
        let file = dir.join(DATABASE_FILE);
        let read = || commit_mark::read_commit_count(&connect_unwritable(&file).expect("opens")).expect("reads");
        assert_eq!(read(), 1, "with its log");
        let copy = tempfile::tempdir().expect("a directory");
        for name in [DATABASE_FILE, "pitlane.db-wal"] {
            std::fs::copy(dir.join(name), copy.path().join(name)).expect("copies");
        }
        let copied = connect_unwritable(&copy.path().join(DATABASE_FILE)).expect("opens");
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
        let (file, mark_file) = (dir.path().join(DATABASE_FILE), dir.path().join(commit_mark::MARK_FILE));
        let open = open_writable(dir.path()).expect("opens");
        open.mark.record_commits(7);
        drop(open);
        let sevenfold = std::fs::read(&mark_file).expect("reads");
        assert!(matches!(open_writable(dir.path()), Err(StoreError::CommitsLost { found: 0, known: 7, .. })));

        // Imitate an older pitlane that restored a backup from before the upgrade.
        std::fs::remove_file(&file).expect("ours");
        apply_migrations(&mut Connection::open(&file).expect("opens"), &file, &MIGRATIONS[..3]).expect("schema 3");
        drop(open_writable(dir.path()).expect("is upgraded"));
        assert_ne!(std::fs::read(&mark_file).expect("reads"), sevenfold);

        // A mark without any database is still refused.
        std::fs::write(&mark_file, sevenfold).expect("writes");
        std::fs::remove_file(&file).expect("ours");
        assert!(matches!(open_writable(dir.path()), Err(StoreError::CommitsLost { found: 0, known: 7, .. })));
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
}
