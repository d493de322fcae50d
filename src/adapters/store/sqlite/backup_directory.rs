//! The directory of automatic backups, which the service makes in the same way as `pitlane store backup`. Files are
//! named by timestamp, a fixed number is kept, and no backup starts if disk space is short.
//!
//! Only files with such names are ever removed. These functions block: call them on their own thread, with a deadline.

use std::fs::{self, DirBuilder};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use pitlane_model::time::{Time, age_at};

use super::backup::create_backup;
use super::error::StoreError;
use super::open;
use crate::store::inspect::InspectionReport;

const NAME_AFFIXES: (&str, &str) = ("pitlane-", ".db");
const TIMESTAMP_FORMAT: &str = "%Y%m%dT%H%M%SZ";
/// A backup needs free space of twice the store's size plus this margin. The margin is needed because the copy is
/// upgraded in place and the store keeps growing.
const SPARE_BYTES: u64 = 64 << 20;
/// A partial backup older than this was left behind by a crashed process.
const PARTIAL_AGE_MAX: Duration = Duration::from_secs(24 * 3600);

/// Where automatic backups are written, and how many are kept.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackupDirectory {
    pub dir: PathBuf,
    pub keep: usize,
}

impl BackupDirectory {
    /// When the newest backup was made. Backups dated in the future, from before the clock was set back, are ignored.
    ///
    /// # Errors
    /// The directory cannot be read. A missing directory counts as empty.
    pub(crate) fn newest_backup_time(&self, now: Time) -> Result<Option<Time>, StoreError> {
        Ok(self.list_backup_times_and_paths()?.into_iter().map(|(at, _)| at).filter(|at| *at <= now).max())
    }

    /// Makes a backup, then removes the oldest ones beyond `keep`. A failed removal is retried with the next backup.
    ///
    /// # Errors
    /// There is not enough space, the store is corrupt, or the file cannot be written. No backup was removed in that
    /// case.
    pub(crate) fn back_up_and_rotate(
        &self,
        state_dir: &Path,
        now: Time,
    ) -> Result<(PathBuf, InspectionReport), StoreError> {
        if !self.dir.exists() {
            let made = DirBuilder::new().mode(0o700).create(&self.dir);
            made.map_err(|e| self.directory_error(format!("it cannot be made: {e}")))?;
        }
        // Remove the leftovers of crashed runs first, since their space may be needed.
        self.remove_stale_partial_backups(now);
        self.fail_unless_backup_fits(state_dir)?;
        let to = self.dir.join(format!("{}{}{}", NAME_AFFIXES.0, now.strftime(TIMESTAMP_FORMAT), NAME_AFFIXES.1));
        let found = create_backup(state_dir, &to)?;
        self.remove_old_backups(&to, now);
        Ok((to, found))
    }

    fn fail_unless_backup_fits(&self, state_dir: &Path) -> Result<(), StoreError> {
        let size = |file: &Path| fs::metadata(file).map_or(0, |metadata| metadata.len());
        let database = state_dir.join(open::DATABASE_FILE);
        let mut log = database.clone().into_os_string();
        log.push("-wal");
        let needs = (size(&database) + size(Path::new(&log))).saturating_mul(2).saturating_add(SPARE_BYTES);
        let disk = rustix::fs::statvfs(&self.dir)
            .map_err(|e| self.directory_error(format!("its free space cannot be determined: {e}")))?;
        let free = disk.f_bavail.saturating_mul(disk.f_frsize);
        if free < needs {
            return Err(self.directory_error(format!(
                "{} MiB are free and a copy wants {} MiB, so none was begun; make room, or keep fewer",
                free >> 20,
                needs.div_ceil(1 << 20)
            )));
        }
        Ok(())
    }

    /// Removes the oldest backups beyond `keep`, but never `new_backup`. Backups dated in the future were made with a
    /// wrong clock and are removed first.
    fn remove_old_backups(&self, new_backup: &Path, now: Time) {
        let Ok(mut all) = self.list_backup_times_and_paths() else { return };
        all.retain(|(_, file)| file != new_backup);
        all.sort_by_key(|(at, _)| (*at <= now, *at));
        let excess = (all.len() + 1).saturating_sub(self.keep.max(1));
        for (_, file) in all.into_iter().take(excess) {
            let _ = fs::remove_file(file);
        }
    }

    fn remove_stale_partial_backups(&self, now: Time) {
        let Ok(names) = self.list_file_names() else { return };
        for name in names {
            let part = name.split_once(".part-").and_then(|(of, _)| time_from_backup_name(of));
            if part.is_some_and(|at| age_at(now, at) > PARTIAL_AGE_MAX) {
                let _ = fs::remove_file(self.dir.join(name));
            }
        }
    }

    fn list_backup_times_and_paths(&self) -> Result<Vec<(Time, PathBuf)>, StoreError> {
        let named = |name: String| Some((time_from_backup_name(&name)?, self.dir.join(name)));
        Ok(self.list_file_names()?.into_iter().filter_map(named).collect())
    }

    fn list_file_names(&self) -> Result<Vec<String>, StoreError> {
        let entries = match fs::read_dir(&self.dir) {
            Ok(entries) => entries,
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
            Err(e) => return Err(self.directory_error(e.to_string())),
        };
        Ok(entries.flatten().filter_map(|entry| entry.file_name().into_string().ok()).collect())
    }

    fn directory_error(&self, why: String) -> StoreError {
        StoreError::File { file: self.dir.clone(), why }
    }
}

/// The timestamp in a backup's file name, or `None` for any other file.
fn time_from_backup_name(name: &str) -> Option<Time> {
    let stamp = name.strip_prefix(NAME_AFFIXES.0)?.strip_suffix(NAME_AFFIXES.1)?;
    let at = DateTime::strptime(TIMESTAMP_FORMAT, stamp).ok()?.to_zoned_datetime(TimeZone::UTC).ok()?.timestamp();
    // Accept only the exact format that pitlane writes.
    (at.strftime(TIMESTAMP_FORMAT).to_string() == stamp).then_some(at)
}
