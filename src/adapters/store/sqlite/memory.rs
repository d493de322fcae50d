//! An in-memory SQLite store with the same tables, for commands that only look, and for tests that need no disk.

use std::any::Any;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::locks::MutexExt;
use pitlane_ports::Clock;
use rusqlite::Connection;
use rusqlite::backup::Backup;

use super::change_log::EpisodeChangeLog;
use super::error::{StoreError, map_sqlite_error};
use super::open::{DATABASE_FILE, open_database_for_reading};
use super::schema::upgrade_to_latest_schema;
use super::transaction::SqliteTransaction;
use super::{commit_mark, connect};
use crate::store::SqlStore;
use crate::store::episode_cache::ChangeCursor;
use crate::store::sql::{BoxedResult, BoxedWork, SqlDatabase, TransactionMode};

struct InMemoryDatabase {
    conn: Mutex<Connection>,
    write_count: AtomicU64,
    change_log: EpisodeChangeLog,
}

impl SqlStore {
    /// A store whose data is lost when its last clone is dropped.
    ///
    /// # Panics
    /// If SQLite cannot create an in-memory database.
    pub fn in_memory(clock: Arc<dyn Clock>) -> Self {
        Self::from_memory(connect::open_in_memory().expect("SQLite works in memory"), clock)
    }

    /// An independent copy. `None` if this store is not in memory, or SQLite cannot copy it.
    pub fn copy_if_in_memory(&self, clock: Arc<dyn Clock>) -> Option<Self> {
        let database: &dyn Any = self.database();
        let source = database.downcast_ref::<InMemoryDatabase>()?.conn.lock_ignoring_poison();
        Some(Self::from_memory(copy_database(&source).ok()?, clock))
    }

    fn from_memory(conn: Connection, clock: Arc<dyn Clock>) -> Self {
        Self::new(
            InMemoryDatabase {
                conn: Mutex::new(conn),
                write_count: Default::default(),
                change_log: Default::default(),
            },
            clock,
        )
    }
}

/// A copy of the store in `dir` whose changes are lost. It is empty if there is no store yet.
///
/// # Errors
/// The store cannot be read, is corrupt, or has an unknown schema.
pub fn copy_store_into_memory(dir: &Path, clock: Arc<dyn Clock>) -> Result<SqlStore, StoreError> {
    let file = dir.join(DATABASE_FILE);
    let size = match std::fs::metadata(&file) {
        Ok(about) => about.len(),
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => 0,
        Err(e) => return Err(StoreError::Directory { dir: dir.into(), why: e.to_string() }),
    };
    if size == 0 {
        commit_mark::fail_if_commits_lost(dir, &file, || Ok(0))?;
        return Ok(SqlStore::in_memory(clock));
    }
    let source = match open_database_for_reading(dir) {
        // The process that created the file ended before it wrote the tables.
        Err(StoreError::SchemaTooOld { found: 0, .. }) => return Ok(SqlStore::in_memory(clock)),
        source => source?,
    };
    let mut copy = copy_database(&source).map_err(|error| connect::classify_open_error(&file, error))?;
    upgrade_to_latest_schema(&mut copy, &file)?;
    Ok(SqlStore::from_memory(copy, clock))
}

fn copy_database(source: &Connection) -> rusqlite::Result<Connection> {
    let mut copy = connect::open_in_memory()?;
    // One step copies everything, and so sees one state of the store.
    Backup::new(source, &mut copy)?.run_to_completion(i32::MAX, Duration::from_millis(50), None)?;
    Ok(copy)
}

#[async_trait]
impl SqlDatabase for InMemoryDatabase {
    async fn run_boxed_work(&self, access: TransactionMode, doing: &'static str, work: BoxedWork) -> BoxedResult {
        let conn = self.conn.lock_ignoring_poison();
        // Dropping `tx` rolls it back if the work fails.
        let tx = conn.unchecked_transaction().map_err(map_sqlite_error(doing))?;
        let done = work(&mut SqliteTransaction::new(&tx, doing).with_change_log(Some(&self.change_log)))?;
        tx.commit().map_err(map_sqlite_error(doing))?;
        self.change_log.mark_transactions_ended();
        if !matches!(access, TransactionMode::Read | TransactionMode::ReadAll) {
            self.write_count.fetch_add(1, Ordering::SeqCst);
        }
        Ok(done)
    }

    async fn write_count(&self) -> Result<Option<u64>, StoreError> {
        Ok(Some(self.write_count.load(Ordering::SeqCst)))
    }

    /// It has no file.
    async fn erase_deleted_rows(&self) -> Result<(), StoreError> {
        Ok(())
    }

    fn is_latest_change(&self, cursor: &ChangeCursor) -> bool {
        self.change_log.cursor_after_ended_transactions() == *cursor
    }
}
