//! The commit mark: a small file next to the database that records how many commits were acknowledged.
//!
//! SQLite silently treats corruption in the middle of the write-ahead log as its end, which loses the later commits and
//! any debts in them. Someone may also replace the database with an older copy. The mark detects both. It is written
//! after the commit is on disk and is not synced, so it may lag behind the database but is never ahead of it. An
//! unreadable mark is ignored.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::Path;

use rusqlite::Connection;

use super::error::StoreError;
use super::open::private_file_options;
use super::swap::chown_to_dir_owner;
use super::transaction::SqliteTransaction;
use crate::store::checksum::checksum_columns;
use crate::store::meta::MetaTable;

pub(super) const MARK_FILE: &str = "pitlane.mark";

/// The `meta` key of the commit count inside the database.
const COMMITS_KEY: &str = "commits";

/// The mark file, open for writing. `None` if it could not be created, which only disables the detection of lost
/// commits.
pub(super) struct CommitMark(Option<File>);

/// Increments the commit count within the open transaction, and returns the new value.
pub(super) fn increment_commit_count(conn: &Connection) -> Result<u64, StoreError> {
    let tx = &mut SqliteTransaction::new(conn, "counting the commits");
    let mut meta = MetaTable::load(tx)?;
    let next = parse_commit_count(&meta)? + 1;
    meta.set(COMMITS_KEY, Some(next.to_string()));
    meta.save_changes(tx)?;
    Ok(next)
}

/// The commit count that is stored in the database.
pub(super) fn read_commit_count(conn: &Connection) -> Result<u64, StoreError> {
    parse_commit_count(&MetaTable::load(&mut SqliteTransaction::new(conn, "reading the number of commits"))?)
}

fn parse_commit_count(meta: &MetaTable) -> Result<u64, StoreError> {
    match meta.get(COMMITS_KEY) {
        Some(text) => text.parse().map_err(|e| StoreError::invalid_document("the number of commits", e)),
        None => Ok(0),
    }
}

/// Removes the commit mark file of a database that is being replaced.
///
/// If the removal fails, the new store seems to have lost commits and is refused. An operator therefore notices the
/// failure.
pub(super) fn remove_commit_count_file(dir: &Path) {
    let _ = std::fs::remove_file(dir.join(MARK_FILE));
}

/// Checks that the database has every acknowledged commit. Safe while the service writes: the mark is read first, and
/// is never ahead of the database.
///
/// # Errors
/// [`StoreError::CommitsLost`] if commits are missing.
pub(super) fn fail_if_commits_lost(
    dir: &Path,
    database: &Path,
    found: impl FnOnce() -> Result<u64, StoreError>,
) -> Result<(), StoreError> {
    let Some(known) = read_acknowledged_commit_count(dir) else { return Ok(()) };
    let found = found()?;
    if known > found {
        return Err(StoreError::CommitsLost { file: database.into(), found, known });
    }
    Ok(())
}

fn read_acknowledged_commit_count(dir: &Path) -> Option<u64> {
    std::fs::read_to_string(dir.join(MARK_FILE)).ok().and_then(|text| parse_checksummed_commit_count(&text))
}

/// Checks the database against the mark, then opens the mark for writing and updates it.
///
/// # Errors
/// [`StoreError::CommitsLost`] if commits are missing.
pub(super) fn verify_and_open_commit_count_file(
    dir: &Path,
    database: &Path,
    conn: &Connection,
) -> Result<CommitMark, StoreError> {
    let path = dir.join(MARK_FILE);
    let found = read_commit_count(conn)?;
    fail_if_commits_lost(dir, database, || Ok(found))?;
    let file = private_file_options().open(&path);
    match &file {
        Ok(_) => chown_to_dir_owner(dir, &path)?,
        Err(why) => tracing::warn!("{} cannot be written ({why}): lost commits would not be noticed", path.display()),
    }
    let mark = CommitMark(file.ok());
    mark.write_commit_count(found);
    Ok(mark)
}

impl CommitMark {
    /// Updates the mark. Call it only once the commit is on disk.
    pub(super) fn write_commit_count(&self, commits: u64) {
        if let Some(file) = &self.0 {
            // Overwrite the line in place; it has a fixed length of less than one disk sector. The line contains a hash
            // of its contents, so a partly written line is detected.
            let _ = file.write_all_at(format_commit_count_with_checksum(commits).as_bytes(), 0);
        }
    }
}

fn format_commit_count_with_checksum(commits: u64) -> String {
    let digits = format!("{commits:020}");
    format!("{digits} {}\n", &hex::encode(checksum_columns(&[Some(&digits)]))[..16])
}

fn parse_checksummed_commit_count(text: &str) -> Option<u64> {
    let commits = text.get(..20)?.parse().ok()?;
    (format_commit_count_with_checksum(commits) == text).then_some(commits)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_torn_commit_mark_is_ignored() {
        assert_eq!(parse_checksummed_commit_count(&format_commit_count_with_checksum(41)), Some(41));
        let torn =
            format!("{}{}", &format_commit_count_with_checksum(42)[..20], &format_commit_count_with_checksum(41)[20..]);
        for corrupt in ["", "garbage", &format_commit_count_with_checksum(41)[..30], &torn] {
            assert_eq!(parse_checksummed_commit_count(corrupt), None, "{corrupt:?}");
        }
    }
}
