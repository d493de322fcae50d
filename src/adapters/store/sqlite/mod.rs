//! The SQLite store: one local file, for a single instance.
//!
//! One thread owns the only writing connection ([`writer`]); reads use separate connections ([`reader`]). An
//! acknowledged write is on disk.
//!
//! It uses rusqlite instead of sqlx: the webhook replies only once a delivery is on disk, and a driver that passes each
//! row through a channel costs more than SQLite itself.

mod backup;
mod backup_directory;
mod backup_schedule;
mod budget_slots;
mod change_log;
mod claims;
mod commit_mark;
mod connect;
mod erase;
mod export;
mod inspect;
mod last_configuration;
mod memory;
mod open;
mod reader;
mod schema;
mod state_dir;
mod swap;
#[cfg(test)]
mod tests;
mod transaction;
mod writer;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
pub use backup::{create_backup, restore_backup_moving_old_store_aside};
pub use backup_directory::BackupDirectory;
pub use backup_schedule::{BackupStatus, run_periodic_backups};
pub use budget_slots::SqliteFleet;
pub use claims::{
    CommandClaim, LoopHolder, RunningCommand, ServiceClaim, claim_for_command, claim_for_service, find_loop_holder,
    is_service_expected, is_service_running, private_subdirectory,
};
pub(super) use export::StateExport;
pub use export::fail_if_unmigrated_sqlite_store_exists;
pub use inspect::{inspect_file, inspect_state_dir};
pub use last_configuration::{read_last_configuration, record_last_configuration};
pub use memory::copy_store_into_memory;
use pitlane_ports::Clock;
pub use state_dir::validate_state_dir;

use super::SqlStore;
use super::episode_cache::ChangeCursor;
use super::error::{self, StoreError};
use super::sql::{BoxedResult, BoxedWork, SqlDatabase, TransactionMode};

/// The timeout of one read, including the wait for a free connection.
const READ_TIMEOUT: Duration = Duration::from_secs(10);

/// The timeout of operator commands that read everything, which may be millions of entries.
const BULK_READ_TIMEOUT: Duration = Duration::from_secs(300);

struct SqliteDatabase {
    /// The handle to the writing thread; `None` if the store was opened read-only. A store can be opened read-only
    /// while the service runs.
    writer: Option<writer::WriterHandle>,
    readers: reader::ReaderPool,
}

/// Opens the store in the state directory for writing, and creates both if necessary. Blocks briefly, so call it during
/// startup. The directory stays locked until the last clone of the store is dropped.
///
/// # Errors
/// The directory is unusable or locked by another pitlane, or the file is corrupt or has a newer schema. The message
/// names the file and says what to do.
pub fn open_store(dir: &Path, clock: Arc<dyn Clock>) -> Result<SqlStore, StoreError> {
    let writable = open::open_database_for_writing(dir)?;
    let change_log = Arc::new(change_log::EpisodeChangeLog::default());
    let readers = reader::ReaderPool::open(dir, Some(Arc::clone(&change_log)))?;
    let writer = writer::WriterHandle::spawn_thread(writable, change_log).map_err(|e| StoreError::Directory {
        dir: dir.into(),
        why: format!("the store's thread does not start: {e}"),
    })?;
    Ok(SqlStore::new(SqliteDatabase { writer: Some(writer), readers }, clock))
}

/// Opens an existing store read-only; the service may keep running.
///
/// If `check_integrity` is set, every database page is checked first. Set it when an operator will act on the result
/// without the service.
///
/// # Errors
/// The database is missing or corrupt, or has another schema version.
pub fn open_store_read_only(dir: &Path, clock: Arc<dyn Clock>, check_integrity: bool) -> Result<SqlStore, StoreError> {
    if check_integrity {
        open::check_store_readable_and_intact(dir)?;
    }
    Ok(SqlStore::new(SqliteDatabase { writer: None, readers: reader::ReaderPool::open(dir, None)? }, clock))
}

#[async_trait]
impl SqlDatabase for SqliteDatabase {
    async fn run_boxed_work(&self, access: TransactionMode, doing: &'static str, work: BoxedWork) -> BoxedResult {
        match (access, &self.writer) {
            (TransactionMode::Read, _) => self.readers.run_read(doing, READ_TIMEOUT, work).await,
            (TransactionMode::ReadAll, _) => self.readers.run_read(doing, BULK_READ_TIMEOUT, work).await,
            (_, Some(writer)) => writer.run_write(doing, work).await,
            (_, None) => Err(StoreError::Uncommitted(format!("{doing}: the store was opened for reading"))),
        }
    }

    async fn write_count(&self) -> Result<Option<u64>, StoreError> {
        match &self.writer {
            Some(writer) => writer.commit_count_if_writable().await.map(Some),
            None => Ok(None),
        }
    }

    async fn erase_deleted_rows(&self) -> Result<(), StoreError> {
        match &self.writer {
            Some(writer) => writer.erase_deleted_rows().await,
            None => Err(StoreError::Uncommitted("erasing deleted rows: the store was opened for reading".into())),
        }
    }

    fn is_latest_change(&self, cursor: &ChangeCursor) -> bool {
        self.readers.change_log.as_ref().is_some_and(|log| log.cursor_after_ended_transactions() == *cursor)
    }
}
