//! The same tables in memory: for stories and other tests, which need no disk.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use pitlane_ports::Clock;
use rusqlite::Connection;

use super::error::{StoreError, sql};
use super::open;
use super::transaction::OnFile;
use crate::store::SqlStore;
use crate::store::sql::{Access, Database, Transaction};

/// Everything is gone with its last clone.
pub type MemoryStore = SqlStore<InMemory>;

pub struct InMemory {
    conn: Mutex<Connection>,
    written: AtomicU64,
}

impl MemoryStore {
    /// # Panics
    /// SQLite cannot be had at all.
    pub fn in_memory(clock: Arc<dyn Clock>) -> Self {
        let conn = open::in_memory().expect("SQLite works in memory");
        Self::new(InMemory { conn: Mutex::new(conn), written: AtomicU64::new(0) }, clock)
    }
}

impl Database for InMemory {
    async fn run<T, F>(&self, access: Access, doing: &'static str, work: F) -> Result<T, StoreError>
    where
        T: Send + 'static,
        F: Fn(&mut dyn Transaction) -> Result<T, StoreError> + Send + 'static,
    {
        let conn = self.conn.lock().unwrap_or_else(PoisonError::into_inner);
        // Taken back where the work fails.
        let tx = conn.unchecked_transaction().map_err(sql(doing))?;
        let done = work(&mut OnFile::new(&tx, doing))?;
        tx.commit().map_err(sql(doing))?;
        if !matches!(access, Access::Read | Access::ReadAll) {
            self.written.fetch_add(1, Ordering::SeqCst);
        }
        Ok(done)
    }

    async fn written(&self) -> Result<Option<u64>, StoreError> {
        Ok(Some(self.written.load(Ordering::SeqCst)))
    }
}
