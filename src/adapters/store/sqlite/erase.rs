//! Erases deleted rows, which SQLite otherwise keeps in the free space of its file and in its write-ahead log.
//!
//! The pragma `secure_delete` would not do: it misses what was deleted or overwritten while it was off.

use rusqlite::Connection;

use super::error::{StoreError, map_sqlite_error};

pub(super) const ERASING: &str = "erasing deleted rows";

/// Rebuilds the file from its live rows, and empties the log. No transaction may be open on `conn`.
pub(super) fn erase_deleted_rows(conn: &Connection) -> Result<(), StoreError> {
    conn.execute_batch("VACUUM").map_err(map_sqlite_error(ERASING))?;

    let is_log_in_use: bool =
        conn.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |row| row.get(0)).map_err(map_sqlite_error(ERASING))?;
    if is_log_in_use {
        return Err(StoreError::Uncommitted(format!("{ERASING}: a backup or another long read is running; try again")));
    }
    Ok(())
}
