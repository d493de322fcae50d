//! What pitlane remembers, in one SQLite file beside the process, for one instance.
//!
//! One thread owns the one connection that writes ([`writer`]); reads go beside it ([`reader`]). What is acknowledged is on the disk.
//!
//! rusqlite, and not sqlx: the webhook answers only when a delivery is on the disk, and a driver that sends each row through a channel
//! costs more than SQLite itself.

mod backup;
mod copies;
mod copying;
mod inspect;
mod leaving;
mod mark;
mod memory;
mod open;
mod place;
mod places;
mod reader;
mod swap;
#[cfg(test)]
mod tests;
mod transaction;
mod writer;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

pub use backup::{backup, restore};
pub use copies::Copies;
pub use copying::{Copied, keep_copying};
pub use inspect::{inspect, inspect_state};
pub(super) use leaving::Leaving;
pub use leaving::nothing_left;
pub use memory::MemoryStore;
use pitlane_ports::Clock;
pub use place::fit;
pub use places::SqliteFleet;

use super::SqlStore;
use super::error::{self, StoreError};
use super::sql::{Access, Database, Transaction};

/// For one read, waiting for a free connection included.
const READ: Duration = Duration::from_secs(10);

/// A person waits longer: some millions of entries.
const READ_ALL: Duration = Duration::from_secs(300);

/// The store, with the right to write or for reading alone. The state directory is held until the last clone is gone.
pub type SqliteStore = SqlStore<File>;

pub struct File {
    /// `None`: opened for reading, beside a running service or without one.
    writer: Option<writer::Writer>,
    readers: reader::Readers,
}

/// Opens the state directory, making it where it is missing. Blocks for a moment: call it while starting.
///
/// # Errors
/// The directory is not ours to use, another pitlane holds it, or the file is damaged or of a newer version: each
/// with the file's name and what to do.
pub fn open(dir: &Path, clock: Arc<dyn Clock>) -> Result<SqliteStore, StoreError> {
    let writable = open::writable(dir)?;
    let readers = reader::Readers::open(dir)?;
    let writer = writer::Writer::start(writable).map_err(|e| StoreError::Directory {
        dir: dir.into(),
        why: format!("the store's thread does not start: {e}"),
    })?;
    Ok(SqlStore::new(File { writer: Some(writer), readers }, clock))
}

/// Opens a state directory that a service has used, for reading alone. The service need not be stopped. `whole`: looks at every
/// page first, for answers that a person acts on without the service.
///
/// # Errors
/// There is no database, or it is damaged, or of another version.
pub fn open_to_read(dir: &Path, clock: Arc<dyn Clock>, whole: bool) -> Result<SqliteStore, StoreError> {
    if whole {
        open::readable_whole(dir)?;
    }
    Ok(SqlStore::new(File { writer: None, readers: reader::Readers::open(dir)? }, clock))
}

impl Database for File {
    async fn run<T, F>(&self, access: Access, doing: &'static str, work: F) -> Result<T, StoreError>
    where
        T: Send + 'static,
        F: Fn(&mut dyn Transaction) -> Result<T, StoreError> + Send + 'static,
    {
        match (access, &self.writer) {
            (Access::Read, _) => self.readers.read(doing, READ, work).await,
            (Access::ReadAll, _) => self.readers.read(doing, READ_ALL, work).await,
            (_, Some(writer)) => writer.write(doing, work).await,
            (_, None) => Err(StoreError::Uncommitted(format!("{doing}: the store was opened for reading"))),
        }
    }

    async fn written(&self) -> Result<Option<u64>, StoreError> {
        match &self.writer {
            Some(writer) => writer.written().await.map(Some),
            None => Ok(None),
        }
    }
}
