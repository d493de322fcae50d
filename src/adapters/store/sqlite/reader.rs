//! Read-only connections, so that a front end reading a long journal never delays a commit. Each read sees one
//! consistent snapshot.

use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use pitlane_model::locks::MutexExt;
use rusqlite::Connection;
use tokio::sync::Semaphore;

use super::change_log::EpisodeChangeLog;
use super::error::{StoreError, map_sqlite_error};
use super::open;
use super::transaction::SqliteTransaction;
use crate::store::sql::{BoxedResult, BoxedWork};

/// The number of concurrent readers: the loop and one front end. More would only compete for the same disk.
const READERS: usize = 2;

/// The size of a reader's page cache. It is small because SQLite empties it after every commit of the writer.
const PAGE_CACHE_KIB: i64 = 256;

/// A pool of read-only connections.
pub(super) struct ReaderPool {
    idle: Arc<Mutex<Vec<Connection>>>,
    free: Arc<Semaphore>,
    /// The log of changed alerts. `None` if another process may write to the database.
    pub(super) change_log: Option<Arc<EpisodeChangeLog>>,
}

impl ReaderPool {
    pub(super) fn open(dir: &Path, change_log: Option<Arc<EpisodeChangeLog>>) -> Result<Self, StoreError> {
        let idle = (0..READERS).map(|_| open::open_database_for_reading(dir)).collect::<Result<Vec<_>, _>>()?;
        for conn in &idle {
            conn.pragma_update(None, "cache_size", -PAGE_CACHE_KIB).map_err(map_sqlite_error("opening a reader"))?;
        }
        Ok(Self { idle: Arc::new(Mutex::new(idle)), free: Arc::new(Semaphore::new(READERS)), change_log })
    }

    /// Runs `work` on one snapshot, on a blocking thread. Fails with [`StoreError::Timeout`] after `limit`.
    pub(super) async fn run_read(&self, operation: &'static str, timeout: Duration, work: BoxedWork) -> BoxedResult {
        let idle = Arc::clone(&self.idle);
        let free = Arc::clone(&self.free);
        let change_log = self.change_log.clone();
        let read = async move {
            let permit = free.acquire_owned().await.map_err(|_| StoreError::ThreadEnded)?;
            let task = tokio::task::spawn_blocking(move || {
                // Hold the permit until the read ends, even if the caller has timed out.
                let _permit = permit;
                let conn = take_idle_connection(&idle).ok_or(StoreError::ThreadEnded)?;
                let answer = read_in_snapshot(&conn, change_log.as_deref(), operation, work);
                idle.lock_ignoring_poison().push(conn);
                answer
            });
            task.await.map_err(|_| StoreError::ThreadEnded)?
        };
        let late = StoreError::Timeout { doing: operation, secs: timeout.as_secs() };
        tokio::time::timeout(timeout, read).await.unwrap_or(Err(late))
    }
}

fn take_idle_connection(idle_connections: &Mutex<Vec<Connection>>) -> Option<Connection> {
    // Ignore poisoning: the list is only pushed to and popped from, so a panic leaves it valid.
    idle_connections.lock_ignoring_poison().pop()
}

fn read_in_snapshot(
    conn: &Connection,
    change_log: Option<&EpisodeChangeLog>,
    operation: &'static str,
    work: BoxedWork,
) -> BoxedResult {
    let tx = conn.unchecked_transaction().map_err(map_sqlite_error(operation))?;
    work(&mut SqliteTransaction::new(&tx, operation).with_change_log(change_log))
}
