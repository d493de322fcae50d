//! Exports the state for a move to PostgreSQL: reads it under an exclusive lock, then marks the directory as moved so
//! that it is never used again.

use std::fs::{self, File, OpenOptions};
use std::io::{ErrorKind, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use super::error::StoreError;
use super::inspect::inspect_open_database;
use super::open::{self, WriteConnection};
use super::transaction::SqliteTransaction;
use crate::store::inspect::InspectionReport;
use crate::store::sql::{SqlQuery, SqlRow, SqlTransaction as _};

/// The marker file next to the database, which says where the state was moved.
const MOVED_MARKER: &str = "pitlane.moved";

/// A state directory that this process has locked, and the data read from it.
pub(in crate::store) struct StateExport {
    _held: Mutex<WriteConnection>,
    dir: PathBuf,
    pub(in crate::store) contents: InspectionReport,
    /// The result rows of each query. They fit in memory: even a store that is years old has only some tens of
    /// megabytes.
    pub(in crate::store) results: Vec<Vec<SqlRow>>,
}

impl StateExport {
    /// # Errors
    /// The store is missing, locked by another process, or corrupt.
    pub(in crate::store) fn lock_store_and_run_queries(dir: &Path, queries: Vec<SqlQuery>) -> Result<Self, StoreError> {
        if !dir.join(open::DATABASE_FILE).exists() {
            let why = format!("there is no {} in it, so there is nothing to move", open::DATABASE_FILE);
            return Err(StoreError::Directory { dir: dir.into(), why });
        }
        let open = open::open_database_for_writing(dir)?;
        let contents = inspect_open_database(&open.conn, &dir.join(open::DATABASE_FILE))?;
        let results = SqliteTransaction::new(&open.conn, "reading what is to be moved").query_batch(queries)?;
        Ok(Self { _held: Mutex::new(open), dir: dir.into(), contents, results })
    }

    /// Marks the directory as moved. Call it before the destination commits, so that the two stores are never both
    /// valid.
    pub(in crate::store) fn mark_store_as_moved(&self, destination: &str) -> Result<(), StoreError> {
        let path = self.dir.join(MOVED_MARKER);
        let write = || {
            let mut file = OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(&path)?;
            writeln!(file, "{destination}")?;
            file.sync_all()?;
            File::open(&self.dir)?.sync_all()
        };
        write().map_err(|e| StoreError::Directory {
            dir: self.dir.clone(),
            why: format!("{} cannot be written: {e}", path.display()),
        })
    }

    /// Removes the marker. Call it only if the destination certainly did not commit.
    pub(in crate::store) fn remove_moved_marker(&self) {
        match fs::remove_file(self.dir.join(MOVED_MARKER)) {
            Err(why) if why.kind() != ErrorKind::NotFound => {
                tracing::warn!(
                    "{MOVED_MARKER} in {} cannot be removed: {why}; do that before the next start",
                    self.dir.display()
                );
            }
            _ => {}
        }
    }
}

/// # Errors
/// [`StoreError::Moved`] if the directory is marked as moved.
pub(super) fn fail_if_store_moved_to_postgres(dir: &Path) -> Result<(), StoreError> {
    match fs::read_to_string(dir.join(MOVED_MARKER)) {
        Err(why) if why.kind() == ErrorKind::NotFound => Ok(()),
        Ok(to) => Err(StoreError::Moved { dir: dir.into(), to: to.trim().to_owned() }),
        Err(why) => Err(StoreError::Directory { dir: dir.into(), why: format!("{MOVED_MARKER}: {why}") }),
    }
}

/// For a service that uses PostgreSQL: checks that any SQLite store in `dir` has been moved there.
///
/// # Errors
/// The directory holds a store whose state and debts would be ignored. The message says what to do.
pub fn fail_if_unmigrated_sqlite_store_exists(dir: &Path) -> Result<(), StoreError> {
    if !dir.join(open::DATABASE_FILE).exists() || dir.join(MOVED_MARKER).exists() {
        return Ok(());
    }
    let why = format!(
        "its {} was never moved to PostgreSQL, and its cases and changes to undo would be lost; run pitlane store \
         migrate, or take the file away if it does not count any more",
        open::DATABASE_FILE
    );
    Err(StoreError::Directory { dir: dir.into(), why })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moved_directory_is_refused_until_the_marker_is_removed() {
        let dir = tempfile::tempdir().expect("a directory");
        assert!(
            matches!(StateExport::lock_store_and_run_queries(dir.path(), vec![]), Err(StoreError::Directory { .. })),
            "nothing to move"
        );
        fail_if_unmigrated_sqlite_store_exists(dir.path()).expect("nothing was ever here");
        drop(open::open_database_for_writing(dir.path()).expect("opens"));
        let forgotten =
            fail_if_unmigrated_sqlite_store_exists(dir.path()).expect_err("it would be forgotten").to_string();
        assert!(forgotten.contains("pitlane store migrate"), "{forgotten}");
        let export = StateExport::lock_store_and_run_queries(dir.path(), vec![]).expect("holds it");
        assert!(matches!(StateExport::lock_store_and_run_queries(dir.path(), vec![]), Err(StoreError::Locked { .. })));
        export.mark_store_as_moved("cluster lab at db").expect("writes");
        drop(export);
        fail_if_unmigrated_sqlite_store_exists(dir.path()).expect("it was moved");
        for refused in [
            open::open_database_for_writing(dir.path()).map(drop),
            open::open_database_for_reading(dir.path()).map(drop),
        ] {
            let error = refused.expect_err("was moved").to_string();
            assert!(
                error.contains("moved to PostgreSQL (cluster lab at db)") && error.contains(MOVED_MARKER),
                "{error}"
            );
        }
        fs::remove_file(dir.path().join(MOVED_MARKER)).expect("ours");
        StateExport::lock_store_and_run_queries(dir.path(), vec![]).expect("again").remove_moved_marker();
        open::open_database_for_writing(dir.path()).expect("opens");
    }
}
