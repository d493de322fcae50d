//! Backup and restore of the SQLite store.
//!
//! A backup can be made while the service runs: SQLite copies one snapshot, and the copy is verified before it gets its
//! final name. It never overwrites a file.
//!
//! A restored store knows nothing of what happened after its backup. It starts paused, because a case that was draining
//! at the time of the backup would otherwise continue to drain. It skips case numbers, because ticket systems recognise
//! repeated work orders by the number. The file that it replaces is kept.

use std::fs::{self, File, OpenOptions};
use std::io::ErrorKind;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use pitlane_model::attendance::Attendance;
use pitlane_model::ids::Person;
use pitlane_model::journal::{JournalEntry, JournalEvent, PersonEvent};
use pitlane_model::pause::OperatorPause;
use pitlane_model::record::Record as _;
use pitlane_model::state::TurnDecision;
use pitlane_model::time::Time;
use rusqlite::Connection;
use rusqlite::backup::{Backup, StepResult};
use rusqlite::config::DbConfig;

use super::erase::erase_deleted_rows;
use super::error::{StoreError, map_sqlite_error};
use super::inspect::{inspect_file, inspect_open_database};
use super::swap::{chown_to_dir_owner, path_exists, replace_database_returning_old_path, sync_directory};
use super::transaction::SqliteTransaction;
use super::{commit_mark, connect, open, schema};
use crate::store::inspect::InspectionReport;
use crate::store::meta::MetaTable;
use crate::store::state;

/// How many case numbers a restore skips. Cases may have been opened since the backup, and external systems use their
/// numbers as keys.
const CASE_NUMBERS_SKIPPED: u64 = 1_000;

/// A restore writes a journal entry and pauses the service. This name is recorded as the author of both.
const RESTORE_AUTHOR: &str = "store restore";

/// Copies the store in `dir` to the new file `backup_file`, readable only by its owner (mode 0600).
///
/// # Errors
/// The store is unreadable or corrupt, or the file already exists or cannot be created.
pub fn create_backup(dir: &Path, backup_file: &Path) -> Result<InspectionReport, StoreError> {
    let refuse = |why: String| StoreError::File { file: backup_file.into(), why };
    let taken = || refuse("it is there already, and is not overwritten; name another file".into());
    if path_exists(backup_file) {
        return Err(taken());
    }
    let source = open::open_database_for_reading(dir)?;
    let part = PartialCopy::create_next_to(backup_file)?;
    let found = part.copy_from(&source)?;
    // Use a hard link: unlike a rename, it fails if the name was taken in the meantime.
    let named = fs::hard_link(&part.0, backup_file).or_else(|_| {
        // Without hard links, fall back to a rename. It would overwrite, so check once more first.
        if path_exists(backup_file) { Err(ErrorKind::AlreadyExists.into()) } else { fs::rename(&part.0, backup_file) }
    });
    let beside = backup_file.parent().filter(|p| !p.as_os_str().is_empty()).unwrap_or(Path::new("."));
    match named.and_then(|()| sync_directory(beside)) {
        Ok(()) => Ok(found),
        Err(why) if why.kind() == ErrorKind::AlreadyExists => Err(taken()),
        Err(why) => Err(refuse(format!("the copy cannot be given its name: {why}"))),
    }
}

/// Replaces the store with a backup, which may be of an older version. The service must be stopped, and will start
/// paused.
///
/// Returns a summary of the contents, and the path to which the previous store was moved, if there was one.
///
/// # Errors
/// The backup is corrupt, pitlane is running, or the directory is not writable. Nothing changes until the new file is
/// complete. A later error leaves the old store, the new one, or one that is refused with [`StoreError::CommitsLost`],
/// plus any files that were moved aside; run the restore again.
pub fn restore_backup_moving_old_store_aside(
    dir: &Path,
    backup_file: &Path,
    now: Time,
) -> Result<(InspectionReport, Option<PathBuf>), StoreError> {
    restore_backup_with_hook(dir, backup_file, now, &mut || ())
}

/// Like [`restore_backup_moving_old_store_aside`], but calls `on_change` after each change to the directory.
pub(super) fn restore_backup_with_hook(
    dir: &Path,
    backup_file: &Path,
    now: Time,
    on_directory_change: &mut dyn FnMut(),
) -> Result<(InspectionReport, Option<PathBuf>), StoreError> {
    match inspect_file(backup_file) {
        // Accept a backup with an older schema: its copy is upgraded and verified later. Version 0 is an empty database
        // and is still refused.
        Err(StoreError::SchemaTooOld { found: 1.., .. }) => {}
        inspected_backup => drop(inspected_backup?),
    }
    open::prepare_state_dir(dir)?;
    let _lock = open::acquire_lock_file(&dir.join(open::LOCK_FILE))?;
    let database = dir.join(open::DATABASE_FILE);
    let source = connect::connect_read_only(backup_file)?;
    let part = PartialCopy::create_next_to(&database)?;
    part.copy_from(&source)?;
    let found = part.pause_and_skip_case_numbers(read_next_case_number(&database), now)?;
    chown_to_dir_owner(dir, &part.0)?;
    let old_store = replace_database_returning_old_path(dir, &part.0, now, on_directory_change)?;
    Ok((found, old_store))
}

/// The next case number of the store that is being replaced, or 1 if it is unreadable or corrupt.
fn read_next_case_number(database: &Path) -> u64 {
    let read = || -> Option<u64> {
        let conn = connect::connect_read_only(database).ok()?;
        // Disable the checkpoint on close, so that reading leaves the old store unchanged.
        conn.set_db_config(DbConfig::SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, true).ok()?;
        MetaTable::load(&mut SqliteTransaction::new(&conn, "reading the next case's number"))
            .ok()?
            .next_case_number()
            .ok()
    };
    read().unwrap_or(1)
}

/// A database copy under a temporary name, which is removed on drop. A finished copy has its final name by then.
struct PartialCopy(PathBuf);

impl Drop for PartialCopy {
    fn drop(&mut self) {
        // Ignore errors: the file may have been renamed, and a leftover is recognisable by its name.
        let _ = fs::remove_file(&self.0);
    }
}

impl PartialCopy {
    fn create_next_to(file: &Path) -> Result<Self, StoreError> {
        let mut name = file.as_os_str().to_owned();
        // Add the time: in a container every run has the same process id, and a killed one leaves its file behind.
        let time = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos();
        name.push(format!(".part-{}-{time}", std::process::id()));
        let part = PathBuf::from(name);
        OpenOptions::new()
            .write(true)
            .create_new(true)
            .mode(0o600)
            .open(&part)
            .map_err(|e| StoreError::File { file: file.into(), why: format!("{}: {e}", part.display()) })?;
        Ok(Self(part))
    }

    /// Copies a snapshot of `source`, without its deleted rows, upgrades it, verifies it and syncs it to disk.
    fn copy_from(&self, source: &Connection) -> Result<InspectionReport, StoreError> {
        let mut conn = self.open_connection()?;
        // Copy all pages in one step, so that concurrent writes neither wait nor restart the copy.
        let copied = Backup::new(source, &mut conn)
            .and_then(|copy| copy.step(-1))
            .map_err(map_sqlite_error("copying the database"))?;
        if !matches!(copied, StepResult::Done) {
            let why = "the database could not be copied: another program holds a lock on it; try again";
            return Err(StoreError::File { file: self.0.clone(), why: why.into() });
        }
        // Turn off WAL mode, so that the copy is a single file that can be read on a read-only file system.
        conn.pragma_update_and_check(None, "journal_mode", "DELETE", |_| Ok(()))
            .map_err(map_sqlite_error("closing the copy"))?;
        schema::upgrade_to_latest_schema(&mut conn, &self.0)?;
        // Check the pages before they are rebuilt, which could hide that the source is damaged.
        open::check_integrity(&conn, &self.0)?;
        erase_deleted_rows(&conn)?;
        let found = inspect_open_database(&conn, &self.0)?;
        drop(conn);
        self.sync_to_disk()?;
        Ok(found)
    }

    /// Pauses the restored store, marks its approvals as old, and advances its next case number.
    ///
    /// `replaced_next_case` is the next case number of the store that is being replaced. The new number is
    /// `CASE_NUMBERS_SKIPPED` above the higher of the two stores' numbers.
    fn pause_and_skip_case_numbers(&self, replaced_next_case: u64, now: Time) -> Result<InspectionReport, StoreError> {
        let mut conn = self.open_connection()?;
        let changing = "changing the copy";
        let tx = conn.transaction().map_err(map_sqlite_error(changing))?;
        let copy = &mut SqliteTransaction::new(&tx, changing);
        let mut meta = MetaTable::load(copy)?;
        let next = meta.next_case_number()?.max(replaced_next_case).saturating_add(CASE_NUMBERS_SKIPPED);
        meta.set_next_case_number(next);
        meta.save_changes(copy)?;
        let reason =
            "restored from a backup; compare the cluster's state with `pitlane owed`, cancel cases that are over, then \
             resume"
                .to_owned();
        let what = JournalEvent::Person(PersonEvent::Remark {
            plain: true,
            by: Person::from(RESTORE_AUTHOR),
            text: format!("{reason}. The next case is {next}"),
        });

        let (restored, _) = state::load_state(copy, now, &Default::default())?;
        let attendance = Attendance::of_restored_store(restored.cases.iter().map(|case| case.id));
        let decision = TurnDecision {
            notes: vec![JournalEntry { at: now, case: None, what }],
            records: vec![attendance.to_write()],
            pause: Some(Some(OperatorPause::new(Person::from(RESTORE_AUTHOR), now, reason))),
            ..TurnDecision::default()
        };
        state::save_decision(copy, &decision, now, &Default::default())?;
        commit_mark::increment_commit_count(&tx)?;
        tx.commit().map_err(map_sqlite_error(changing))?;
        let found = inspect_open_database(&conn, &self.0)?;
        drop(conn);
        self.sync_to_disk()?;
        Ok(found)
    }

    fn open_connection(&self) -> Result<Connection, StoreError> {
        Connection::open(&self.0).map_err(|source| StoreError::Open { file: self.0.clone(), source })
    }

    fn sync_to_disk(&self) -> Result<(), StoreError> {
        let synced = File::open(&self.0).and_then(|file| file.sync_all());
        synced.map_err(|e| StoreError::File { file: self.0.clone(), why: e.to_string() })
    }
}
