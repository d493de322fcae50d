//! Recognises pitlane's database and its schema version, and applies the migrations.

use std::path::{Path, PathBuf};

use rusqlite::Connection;

use super::connect::classify_open_error;
use super::error::StoreError;

/// The application ID in SQLite's file header, "PITL" in ASCII. It distinguishes pitlane's file from other databases.
const APPLICATION_ID: i64 = 0x5049_544c;

/// All migrations, in order. Never edit a released one; append a new one.
pub(super) const MIGRATIONS: [&str; 12] = [
    include_str!("schema/0001_begin.sql"),
    include_str!("schema/0002_notices.sql"),
    include_str!("schema/0003_measured.sql"),
    include_str!("schema/0004_seals.sql"),
    include_str!("schema/0005_arrivals.sql"),
    include_str!("schema/0006_keep.sql"),
    include_str!("schema/0007_records.sql"),
    include_str!("schema/0008_takeovers.sql"),
    include_str!("schema/0009_guest_choices.sql"),
    include_str!("schema/0010_newer_waits.sql"),
    include_str!("schema/0011_guest_watch.sql"),
    include_str!("schema/0012_cases_by_node.sql"),
];

/// The schema version that lacks only the table `records`. Read-only commands can use it without an upgrade.
const SCHEMA_WITHOUT_RECORDS: i64 = 6;
/// The first schema version with today's tables. Later ones add an index, or keep older programs from misreading.
const SCHEMA_WITH_ALL_TABLES: i64 = 7;

/// Checks that the database is pitlane's and has a schema version that this build can read.
pub(super) fn ensure_readable_schema(conn: &Connection, file: &Path) -> Result<(), StoreError> {
    reject_foreign_database(conn, file)?;
    let file = PathBuf::from(file);
    let found = read_schema_version(conn, &file)?;
    let known = MIGRATIONS.len() as i64;
    if found == SCHEMA_WITHOUT_RECORDS {
        let empty = "CREATE TEMP TABLE IF NOT EXISTS records (kind, key, case_id, pending, doc, seal)";
        return conn.execute_batch(empty).map_err(|e| classify_open_error(&file, e));
    }
    if found < SCHEMA_WITH_ALL_TABLES {
        return Err(StoreError::SchemaTooOld { file, found, known });
    }
    if found > known {
        return Err(StoreError::SchemaTooNew { file, found, known });
    }
    Ok(())
}

/// Accepts pitlane's database or an empty file, and refuses any other program's database.
pub(super) fn reject_foreign_database(conn: &Connection, file: &Path) -> Result<(), StoreError> {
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

/// Applies all missing migrations in one transaction, so that the file is never at an intermediate version and only one
/// disk sync is needed.
pub(super) fn apply_migrations(conn: &mut Connection, file: &Path, migrations: &[&str]) -> Result<(), StoreError> {
    let found = read_schema_version(conn, file)?;
    let known = migrations.len() as i64;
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

pub(super) fn read_schema_version(conn: &Connection, file: &Path) -> Result<i64, StoreError> {
    conn.query_row("PRAGMA user_version", [], |row| row.get(0)).map_err(|e| classify_open_error(file, e))
}
