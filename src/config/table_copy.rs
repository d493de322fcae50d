//! The last good copy of a table, kept in the state directory so that it outlasts a reload and a restart.

use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, SystemTime};

use crate::table::read_table_file;

/// Held while a copy is written. After a reload, the readers of the old and the new configuration overlap briefly.
static WRITING: Mutex<()> = Mutex::new(());

#[derive(Clone, Debug)]
pub struct TableCopy {
    path: PathBuf,
}

impl TableCopy {
    pub fn of_customers(state_dir: &Path) -> Self {
        Self { path: state_dir.join("tables/customers") }
    }

    pub fn of_machines(state_dir: &Path) -> Self {
        Self { path: state_dir.join("tables/machines") }
    }

    /// Returns the copy, and how long ago the table was last read with this content.
    pub fn load(&self) -> Option<(Vec<u8>, Duration)> {
        let confirmed_at = fs::metadata(&self.path).and_then(|about| about.modified()).ok()?;
        Some((read_table_file(&self.path).ok()?, confirmed_at.elapsed().unwrap_or_default()))
    }

    /// Replaces the copy atomically. If the content is the same, only its time is renewed.
    ///
    /// # Errors
    /// Any I/O error; the previous copy is then unchanged.
    pub fn save(&self, bytes: &[u8]) -> io::Result<()> {
        let _writing = WRITING.lock().unwrap_or_else(PoisonError::into_inner);
        if read_table_file(&self.path).is_ok_and(|saved| saved == bytes) {
            return File::open(&self.path)?.set_modified(SystemTime::now());
        }
        if let Some(dir) = self.path.parent() {
            DirBuilder::new().recursive(true).mode(0o700).create(dir)?;
        }
        let partial = self.path.with_extension("new");
        let mut file = File::options().write(true).create(true).truncate(true).mode(0o600).open(&partial)?;
        let saved =
            file.write_all(bytes).and_then(|()| file.sync_all()).and_then(|()| fs::rename(&partial, &self.path));
        if saved.is_err() {
            // A partial file would take space on a disk that may be full.
            let _ = fs::remove_file(&partial);
        }
        saved
    }

    /// # Errors
    /// There is a copy, and it cannot be deleted.
    pub fn delete(&self) -> io::Result<()> {
        fs::remove_file(&self.path).or_else(|why| if why.kind() == ErrorKind::NotFound { Ok(()) } else { Err(why) })
    }
}
