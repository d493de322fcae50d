//! Replaces the database with a new one, in an order that survives a crash after any step.
//!
//! After each step the directory holds the old store, the new one, or one that is refused with
//! [`StoreError::CommitsLost`](super::StoreError::CommitsLost). A database is never paired with another one's log, and
//! the old files are never deleted.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{MetadataExt, lchown};
use std::path::{Path, PathBuf};

use pitlane_model::time::Time;

use super::error::StoreError;
use super::{commit_mark, open};

/// Moves `new_database` into the database's place, and returns the old database's new path if there was one.
/// `on_change` is called after each change to the directory.
///
/// # Errors
/// The directory is not writable. The old store is then intact, although some of its files may have been renamed.
pub(super) fn replace_database_returning_old_path(
    dir: &Path,
    new_database: &Path,
    now: Time,
    on_change: &mut dyn FnMut(),
) -> Result<Option<PathBuf>, StoreError> {
    let refuse = |why: String| StoreError::Directory { dir: dir.into(), why };
    let stamp = now.to_string().replace([':', '-'], "");
    let aside = |name: &str, end: &str| dir.join(format!("{name}.before-restore-{stamp}{end}"));
    let database = dir.join(open::DATABASE_FILE);
    // The old log files get the same new name as the old database, because SQLite finds a log by its database's name.
    let old = aside(open::DATABASE_FILE, "");
    let logs = ["-wal", "-shm"]
        .map(|end| (dir.join(format!("{}{end}", open::DATABASE_FILE)), aside(open::DATABASE_FILE, end)));
    let mark_paths = (dir.join(commit_mark::MARK_FILE), aside(commit_mark::MARK_FILE, ""));
    for taken in [&old, &logs[0].1, &logs[1].1, &mark_paths.1] {
        if path_exists(taken) {
            return Err(refuse(format!("{} is there already", taken.display())));
        }
    }
    let old_store = path_exists(&database).then_some(old);
    if let Some(old) = &old_store {
        // Link instead of renaming, so that a database exists under the original name at all times.
        let link = fs::hard_link(&database, old).or_else(|_| copy_and_sync(&database, old));
        link.map_err(|e| refuse(format!("{} cannot be put aside: {e}", open::DATABASE_FILE)))?;
        on_change();
    }
    // Without its write-ahead log, the old database has fewer commits than the commit mark file records. A crash here
    // therefore leaves a store that is refused.
    for (here, aside) in &logs {
        rename_if_exists(here, aside).map_err(refuse)?;
        on_change();
    }
    // Sync the directory before the new database gets its name. Otherwise a power loss could undo the rename of the old
    // log, and SQLite would apply that log to the new database.
    sync_directory(dir).map_err(|e| refuse(e.to_string()))?;
    fs::rename(new_database, &database).map_err(|e| refuse(format!("the copy cannot be given its name: {e}")))?;
    on_change();
    sync_directory(dir).map_err(|e| refuse(e.to_string()))?;
    // Move the commit mark file last. Until now it was needed to prevent the use of the old database without its log.
    rename_if_exists(&mark_paths.0, &mark_paths.1).map_err(refuse)?;
    on_change();
    sync_directory(dir).map_err(|e| refuse(e.to_string()))?;
    Ok(old_store)
}

/// Whether anything has this name, including a dangling symlink.
pub(super) fn path_exists(path: &Path) -> bool {
    !matches!(fs::symlink_metadata(path), Err(why) if why.kind() == ErrorKind::NotFound)
}

/// If root owns the file, changes its owner to the directory's owner, so that the service can open it. Other users'
/// files are left alone.
///
/// # Errors
/// The file belongs to root and its owner cannot be changed.
pub(super) fn chown_to_dir_owner(dir: &Path, path: &Path) -> Result<(), StoreError> {
    let give = || -> io::Result<()> {
        let owner = fs::metadata(dir)?;
        let made = fs::symlink_metadata(path)?;
        if made.uid() != 0 || (owner.uid(), owner.gid()) == (made.uid(), made.gid()) {
            return Ok(());
        }
        // Do not follow symlinks: the directory's owner could have planted one.
        lchown(path, Some(owner.uid()), Some(owner.gid()))
    };
    give().map_err(|e| StoreError::Directory {
        dir: dir.into(),
        why: format!("{} cannot be given to its owner: {e}", path.display()),
    })
}

/// Copies a file and flushes the copy to disk. Used on file systems without hard links.
fn copy_and_sync(from: &Path, to: &Path) -> io::Result<()> {
    let copied = fs::copy(from, to).and_then(|_| File::open(to)?.sync_all());
    if copied.is_err() {
        // Remove a partial copy, which could be mistaken for the old store.
        let _ = fs::remove_file(to);
    }
    copied
}

fn rename_if_exists(from: &Path, to: &Path) -> Result<(), String> {
    match fs::rename(from, to) {
        Err(why) if why.kind() != ErrorKind::NotFound => Err(format!("{} cannot be put aside: {why}", from.display())),
        _ => Ok(()),
    }
}

/// Flushes the directory's entries to disk.
pub(super) fn sync_directory(dir: &Path) -> io::Result<()> {
    File::open(dir)?.sync_all()
}
