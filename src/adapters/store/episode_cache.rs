//! Keeps the alert episodes in memory, so that a turn reads only the rows that changed. An episode is one period during
//! which an alert fires.
//!
//! The cache is never updated from a write. Writes only log the keys that they touch, and those rows are read back. So
//! a failed or uncertain write cannot put anything into the cache that the database does not hold.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use pitlane_model::alert::{AlertEpisode, AlertEpisodes, EpisodeKey};
use pitlane_model::time::Time;
use tokio::sync::Mutex;

use super::episodes::{self, sort_key};
use super::error::StoreError;
use super::sql::{SqlDatabase, SqlTransaction, TransactionMode};

/// All rows are read again this often, to find what the change log misses: corruption, and edits by other programs.
const FULL_READ_INTERVAL: Duration = Duration::from_secs(600);

/// The maximum number of changed keys that a change log reports. With more changes, reading all rows is cheaper than
/// looking up each key.
pub(super) const CHANGED_KEYS_MAX: usize = 20_000;

/// A position in a database's log of changed alert rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ChangeCursor {
    pub(super) position: u64,
    /// Identifies the database history to which `position` belongs. The same position can occur again, for example
    /// after the database is restored.
    pub(super) history: String,
}

/// The alert rows that changed between an earlier transaction and this one.
#[derive(Default)]
pub(crate) struct EpisodeChanges {
    /// The keys of all rows that were inserted, updated or deleted, and possibly of other rows too. `None` if the
    /// change log cannot tell which rows changed.
    pub(super) keys: Option<Vec<EpisodeKey>>,
    /// The position at which the next read of the change log continues. `None` if there is no change log; the alerts
    /// must then not be cached.
    pub(super) cursor: Option<ChangeCursor>,
}

#[derive(Default)]
pub(super) struct EpisodeCache {
    /// Locked during a read, so that concurrent callers do not each read the same rows.
    cached: Mutex<Option<CachedEpisodes>>,
    rows_read: AtomicU64,
}

#[derive(Clone)]
struct CachedEpisodes {
    window: EpisodeWindow,
    cursor: ChangeCursor,
    /// When all rows were last read, by the monotonic clock.
    fully_read_at: Duration,
}

/// A list of all alerts that are firing or ended after `complete_after`, in the order of [`sort_key`].
#[derive(Clone)]
struct EpisodeWindow {
    episodes: AlertEpisodes,
    complete_after: Time,
}

/// The rows that one transaction read.
enum EpisodeRows {
    All(Vec<AlertEpisode>),
    /// The changed keys and their current rows, both sorted. A key that has no row was deleted.
    Changed {
        keys: Vec<EpisodeKey>,
        rows: Vec<AlertEpisode>,
    },
}

impl EpisodeCache {
    /// Returns the alerts that are firing or ended after `since`.
    pub(super) async fn load_episodes(
        &self,
        database: &dyn SqlDatabase,
        since: Time,
        monotonic_now: Duration,
    ) -> Result<AlertEpisodes, StoreError> {
        let mut cached = self.cached.lock().await;
        let known = cached.as_ref().map(|cached| cached.window.episodes.clone()).unwrap_or_default();
        let usable = cached.clone().filter(|cached| {
            cached.window.complete_after <= since
                && monotonic_now.saturating_sub(cached.fully_read_at) < FULL_READ_INTERVAL
        });
        let after = usable.as_ref().map(|cached| cached.cursor.clone());
        let (rows, cursor) = if after.as_ref().is_some_and(|cursor| database.is_latest_change(cursor)) {
            (EpisodeRows::Changed { keys: Vec::new(), rows: Vec::new() }, after)
        } else {
            let read =
                move |tx: &mut dyn SqlTransaction| read_episode_rows_and_cursor(tx, after.as_ref(), since, &known);
            database.run_transaction(TransactionMode::Read, "reading the episodes", read).await?
        };
        let (EpisodeRows::All(read) | EpisodeRows::Changed { rows: read, .. }) = &rows;
        self.rows_read.fetch_add(read.len() as u64, Ordering::Relaxed);
        let (window, fully_read_at) = match rows {
            EpisodeRows::All(all) => (EpisodeWindow { episodes: all.into(), complete_after: since }, monotonic_now),
            EpisodeRows::Changed { keys, rows } => {
                let before = usable.expect("changes are read only after a cached cursor");
                (before.window.with_changes(&keys, rows, since), before.fully_read_at)
            }
        };
        let episodes = window.episodes.clone();
        *cached = cursor.map(|cursor| CachedEpisodes { window, cursor, fully_read_at });
        Ok(episodes)
    }

    pub(super) fn rows_read_count(&self) -> u64 {
        self.rows_read.load(Ordering::Relaxed)
    }
}

/// Reads the change log and the alert rows from one database snapshot, so that no write is seen in part.
fn read_episode_rows_and_cursor(
    tx: &mut dyn SqlTransaction,
    after: Option<&ChangeCursor>,
    since: Time,
    cached_episodes: &[AlertEpisode],
) -> Result<(EpisodeRows, Option<ChangeCursor>), StoreError> {
    let EpisodeChanges { keys, cursor } = tx.list_episode_changes(after)?;
    let Some(mut keys) = keys.filter(|_| after.is_some()) else {
        return Ok((EpisodeRows::All(episodes::reload_episodes_since(tx, since, cached_episodes)?), cursor));
    };
    keys.sort_unstable_by(|one, other| (one.starts_at, &one.fingerprint).cmp(&(other.starts_at, &other.fingerprint)));
    keys.dedup();
    let rows = episodes::load_episodes_by_key(tx, &keys)?;
    Ok((EpisodeRows::Changed { keys, rows }, cursor))
}

impl EpisodeWindow {
    /// Replaces the alerts that have these `keys` with `rows`, and drops those that ended at or before `since`. The
    /// list is copied only if it changes, because the last turn's snapshot shares it.
    fn with_changes(self, keys: &[EpisodeKey], rows: Vec<AlertEpisode>, since: Time) -> Self {
        let expired_end = |episode: &AlertEpisode| episode.ends_at.filter(|end| *end <= since);
        let last_expired = self.episodes.iter().chain(&rows).filter_map(expired_end).max();
        if keys.is_empty() && last_expired.is_none() {
            return self;
        }
        let mut merged = Vec::with_capacity(self.episodes.len() + rows.len());
        let mut keys = keys.iter().map(|key| (key.starts_at, &key.fingerprint)).peekable();
        let mut rows = rows.into_iter().peekable();
        for old in &self.episodes {
            while let Some(row) = rows.next_if(|row| sort_key(row) <= sort_key(old)) {
                merged.push(row);
            }
            while keys.next_if(|key| *key < sort_key(old)).is_some() {}
            if keys.peek() != Some(&sort_key(old)) {
                merged.push(old.clone());
            }
        }
        merged.extend(rows);
        merged.retain(|episode| expired_end(episode).is_none());
        merged.shrink_to_fit();
        // Advance `complete_after` to the end of the last dropped alert, not to `since`. The cache can then still serve
        // a concurrent caller whose `since` is slightly earlier.
        let complete_after = last_expired.map_or(self.complete_after, |end| end.max(self.complete_after));
        Self { episodes: merged.into(), complete_after }
    }
}
