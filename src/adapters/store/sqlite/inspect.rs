//! Verifies a whole SQLite file: its pages, its foreign keys and the checksums of its rows.

use std::path::Path;

use rusqlite::Connection;

use super::error::StoreError;
use super::transaction::SqliteTransaction;
use super::{commit_mark, connect, open, schema};
use crate::store::inspect::{self, InspectionReport};

/// Inspects a file that no service uses, such as a backup or a damaged store.
///
/// # Errors
/// The first problem found.
pub fn inspect_file(file: &Path) -> Result<InspectionReport, StoreError> {
    let refuse = |why: &str| StoreError::File { file: file.into(), why: why.into() };
    let metadata = std::fs::metadata(file).map_err(|e| refuse(&e.to_string()))?;
    if !metadata.is_file() {
        return Err(refuse("it is not a file; name a backup, or nothing for the store of the configuration"));
    }
    if metadata.len() == 0 {
        return Err(refuse("it is empty; a backup that was interrupted leaves no file at all"));
    }
    inspect_open_database(&connect::connect_read_only(file)?, file)
}

/// Inspects the store in a state directory; the service may keep running.
///
/// # Errors
/// The first problem found.
pub fn inspect_state_dir(dir: &Path) -> Result<InspectionReport, StoreError> {
    inspect_open_database(&open::open_database_for_reading(dir)?, &dir.join(open::DATABASE_FILE))
}

pub(super) fn inspect_open_database(conn: &Connection, file: &Path) -> Result<InspectionReport, StoreError> {
    schema::ensure_readable_schema(conn, file)?;
    // Read one snapshot, so that the counts are consistent while the service writes.
    let tx = conn.unchecked_transaction().map_err(|e| connect::classify_open_error(file, e))?;
    open::check_integrity(&tx, file)?;
    fail_on_foreign_key_violation(&tx, file)?;
    let found = inspect::inspect_store(&mut SqliteTransaction::new(&tx, "inspecting the store"))?;
    Ok(InspectionReport { commits: Some(commit_mark::read_commit_count(&tx)?), ..found })
}

fn fail_on_foreign_key_violation(conn: &Connection, file: &Path) -> Result<(), StoreError> {
    let table_with_orphan: Option<String> = conn
        .prepare("PRAGMA foreign_key_check")
        .and_then(|mut ask| ask.query_map([], |row| row.get(0))?.next().transpose())
        .map_err(|e| connect::classify_open_error(file, e))?;
    match table_with_orphan {
        None => Ok(()),
        Some(table) => {
            let why = format!("a row of the table {table} names another one that is not there");
            Err(StoreError::Damaged { file: file.into(), why })
        }
    }
}
