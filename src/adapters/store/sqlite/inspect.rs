//! Looking at a whole file: is every page in order, does every row name rows that are there, and is everything what was written?

use std::path::Path;

use rusqlite::Connection;

use super::error::StoreError;
use super::transaction::OnFile;
use super::{mark, open};
use crate::store::inspect::{self, Inspected};

/// Inspects a file that no service uses: a backup, or what is left of a store.
///
/// # Errors
/// The first thing that is wrong.
pub fn inspect(file: &Path) -> Result<Inspected, StoreError> {
    let refuse = |why: &str| StoreError::File { file: file.into(), why: why.into() };
    let about = std::fs::metadata(file).map_err(|e| refuse(&e.to_string()))?;
    if !about.is_file() {
        return Err(refuse("it is no file; name a backup, or nothing for the store of the configuration"));
    }
    if about.len() == 0 {
        return Err(refuse("it is empty; a backup that was interrupted leaves no file at all"));
    }
    inspected(&open::connect_read_only(file)?, file)
}

/// Inspects the store of a state directory, beside a running service or without one.
///
/// # Errors
/// The first thing that is wrong.
pub fn inspect_state(dir: &Path) -> Result<Inspected, StoreError> {
    inspected(&open::readable(dir)?, &dir.join(open::DATABASE))
}

pub(super) fn inspected(conn: &Connection, file: &Path) -> Result<Inspected, StoreError> {
    open::current(conn, file)?;
    // One snapshot, so that the counts belong together while a service writes on.
    let tx = conn.unchecked_transaction().map_err(|e| open::explain(file, e))?;
    open::whole(&tx, file)?;
    references(&tx, file)?;
    let found = inspect::inspect(&mut OnFile::new(&tx, "inspecting the store"))?;
    Ok(Inspected { commits: Some(mark::commits(&tx)?), ..found })
}

/// Rows that name a row which is not there.
fn references(conn: &Connection, file: &Path) -> Result<(), StoreError> {
    let lost: Option<String> = conn
        .prepare("PRAGMA foreign_key_check")
        .and_then(|mut ask| ask.query_map([], |row| row.get(0))?.next().transpose())
        .map_err(|e| open::explain(file, e))?;
    match lost {
        None => Ok(()),
        Some(table) => {
            let why = format!("a row of the table {table} names another one that is not there");
            Err(StoreError::Damaged { file: file.into(), why })
        }
    }
}
