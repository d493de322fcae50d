//! An in-memory SQLite store with the same tables, for stories and other tests that need no disk.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use pitlane_model::locks::MutexExt;
use pitlane_ports::Clock;
use rusqlite::Connection;

use super::change_log::EpisodeChangeLog;
use super::connect;
use super::error::{StoreError, map_sqlite_error};
use super::transaction::SqliteTransaction;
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
        let conn = connect::open_in_memory().expect("SQLite works in memory");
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

    fn is_latest_change(&self, cursor: &ChangeCursor) -> bool {
        self.change_log.cursor_after_ended_transactions() == *cursor
    }
}
