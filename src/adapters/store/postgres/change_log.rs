//! The log of changed episodes in PostgreSQL, to which every instance writes. Each cluster has a wake counter, which a
//! transaction increments when it changes alerts. The log has one entry for each value of that counter.
//!
//! The counter's row stays locked until the commit, so the entries become visible in order.
//!
//! A version of pitlane without this log still increments the counter for each new or resolved alert. That leaves a gap
//! in the log, which makes the reader load all episodes. If such a version only corrects the times of a known alert,
//! the reader sees that at its next full read, within ten minutes.

use pitlane_model::alert::EpisodeKey;
use pitlane_model::record::Record;
use pitlane_ports::random_hex;
use serde::{Deserialize, Serialize};

use super::wakes;
use crate::store::documents::from_json;
use crate::store::episode_cache::{CHANGED_KEYS_MAX, ChangeCursor, EpisodeChanges};
use crate::store::error::StoreError;
use crate::store::records;
use crate::store::sql::SqlTransaction;

/// How many entries of the change log are kept. This is more than the number of transactions that commit between two
/// turns.
const ENTRIES_KEPT: u64 = 2_000;

/// The keys of the alert rows that one transaction changed. That transaction also incremented the wake counter to
/// `position`.
#[derive(Serialize, Deserialize)]
struct ChangeLogEntry {
    position: u64,
    /// A random ID that tells apart entries at the same position. A database reuses positions after a restore, or after
    /// losing commits in a failover.
    id: String,
    /// The keys of the changed alert rows, or `None` if there were too many.
    keys: Option<Vec<EpisodeKey>>,
}

pitlane_readers::impl_from_json!(ChangeLogEntry);
pitlane_model::impl_to_json!(ChangeLogEntry);

impl Record for ChangeLogEntry {
    const KIND: &'static str = records::CHANGE_LOG_KIND;

    fn key(&self) -> String {
        change_log_entry_key(self.position)
    }
}

fn change_log_entry_key(position: u64) -> String {
    format!("{position:020}")
}

/// Increments the wake counter and logs `keys` under its new value. Call it last in a transaction, because other
/// writers wait from here until the commit.
pub(super) fn append_change_log_entry(tx: &mut dyn SqlTransaction, keys: Vec<EpisodeKey>) -> Result<(), StoreError> {
    let position = wakes::increment_wake_counter(tx)?;
    let keys = (keys.len() <= CHANGED_KEYS_MAX).then_some(keys);
    records::save_records(tx, &[ChangeLogEntry { position, id: random_hex::<8>(), keys }.to_write()])?;
    records::delete_records_up_to_key(
        tx,
        ChangeLogEntry::KIND,
        &change_log_entry_key(position.saturating_sub(ENTRIES_KEPT)),
    )
}

/// Lists the changes since the cursor `after`. A cursor is valid only within one `term` of the lease. The reason is
/// that an older pitlane may have held the lease in between, and changed alerts without incrementing the counter.
pub(super) fn list_changes(
    tx: &mut dyn SqlTransaction,
    term: u64,
    after: Option<&ChangeCursor>,
) -> Result<EpisodeChanges, StoreError> {
    let latest = wakes::read_wake_counter(tx)?;
    let after = after.filter(|after| latest.checked_sub(after.position).is_some_and(|behind| behind < ENTRIES_KEPT));
    let entries = match load_entries(tx, after.map_or(latest, |after| after.position), latest) {
        // The alerts can be read without the change log, so a corrupt log entry must not stop the loop.
        Err(StoreError::Document { .. }) => return Ok(EpisodeChanges::default()),
        other => other?,
    };
    let cursor_at = |position: u64| {
        let id = entries.iter().find(|entry| entry.position == position).map_or("", |entry| &entry.id);
        ChangeCursor { position, history: format!("{term}/{id}") }
    };
    let cursor = Some(cursor_at(latest));
    let keys = after.filter(|after| **after == cursor_at(after.position)).and_then(|after| {
        let later: Vec<_> = entries.iter().filter(|entry| entry.position > after.position).collect();
        if later.len() as u64 != latest - after.position {
            return None;
        }
        let lists: Vec<&[EpisodeKey]> = later.iter().map(|entry| entry.keys.as_deref()).collect::<Option<_>>()?;
        Some(lists.concat()).filter(|keys| keys.len() <= CHANGED_KEYS_MAX)
    });
    Ok(EpisodeChanges { keys, cursor })
}

fn load_entries(
    tx: &mut dyn SqlTransaction,
    first_position: u64,
    last_position: u64,
) -> Result<Vec<ChangeLogEntry>, StoreError> {
    let documents = records::load_documents_in_key_range(
        tx,
        ChangeLogEntry::KIND,
        &change_log_entry_key(first_position),
        &change_log_entry_key(last_position),
    )?;
    documents.iter().map(|doc| from_json("the log of changed episodes", doc)).collect()
}
