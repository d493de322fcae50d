//! The log of changed episodes for SQLite. It is kept in memory, because only this process writes to the database.
//!
//! An episode's key is appended before the transaction commits, so a database snapshot never holds a change that the
//! log lacks. The key stays in the log even if the commit fails. That only causes an unchanged row to be read again,
//! which is harmless.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard};

use pitlane_model::alert::EpisodeKey;
use pitlane_model::locks::MutexExt;

use crate::store::episode_cache::{CHANGED_KEYS_MAX, ChangeCursor};

#[derive(Default)]
pub(super) struct EpisodeChangeLog(Mutex<LoggedKeys>);

#[derive(Default)]
struct LoggedKeys {
    keys: VecDeque<EpisodeKey>,
    /// The log position of the first entry in `keys`.
    first: u64,
    /// The keys before this position belong to transactions that have ended.
    settled: u64,
}

impl EpisodeChangeLog {
    pub(super) fn append_keys(&self, keys: Vec<EpisodeKey>) {
        let mut log = self.lock_keys();
        for key in keys {
            if log.keys.len() == CHANGED_KEYS_MAX {
                log.keys.pop_front();
                log.first += 1;
            }
            log.keys.push_back(key);
        }
    }

    /// Marks all logged keys as belonging to finished transactions. Call it after each write transaction has ended, and
    /// before its result is reported.
    pub(super) fn mark_transactions_ended(&self) {
        let mut log = self.lock_keys();
        log.settled = log.first + log.keys.len() as u64;
    }

    /// Returns the log position before which all transactions have ended. Any database snapshot that begins from now on
    /// holds their changes.
    pub(super) fn cursor_after_ended_transactions(&self) -> ChangeCursor {
        ChangeCursor { position: self.lock_keys().settled, history: String::new() }
    }

    /// Returns the keys from `cursor` on, or `None` if the log no longer holds all of them. Removes the keys before
    /// `cursor`, because they have already been read.
    pub(super) fn read_keys_from_cursor(&self, cursor: &ChangeCursor) -> Option<Vec<EpisodeKey>> {
        let mut log = self.lock_keys();
        let read = usize::try_from(cursor.position.checked_sub(log.first)?).ok()?;
        log.keys.drain(..read);
        log.first = cursor.position;
        Some(log.keys.iter().cloned().collect())
    }

    fn lock_keys(&self) -> MutexGuard<'_, LoggedKeys> {
        self.0.lock_ignoring_poison()
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::time::Time;

    use super::*;

    fn episode_key(name: &str) -> EpisodeKey {
        EpisodeKey { fingerprint: name.into(), starts_at: Time::UNIX_EPOCH }
    }

    #[test]
    fn a_key_is_listed_until_a_read_begins_after_its_transaction() {
        let log = EpisodeChangeLog::default();
        log.append_keys(vec![episode_key("a")]);
        let during = log.cursor_after_ended_transactions();
        assert_eq!(log.read_keys_from_cursor(&during), Some(vec![episode_key("a")]), "the snapshot may hold it");
        log.mark_transactions_ended();
        assert_eq!(log.read_keys_from_cursor(&during), Some(vec![episode_key("a")]), "the snapshot may have lacked it");
        assert_eq!(log.read_keys_from_cursor(&log.cursor_after_ended_transactions()), Some(Vec::new()));
        assert_eq!(log.read_keys_from_cursor(&during), None);
    }

    #[test]
    fn an_overflow_is_reported() {
        let log = EpisodeChangeLog::default();
        let before = log.cursor_after_ended_transactions();
        log.append_keys(vec![episode_key("a"); CHANGED_KEYS_MAX]);
        assert_eq!(log.read_keys_from_cursor(&before).map(|keys| keys.len()), Some(CHANGED_KEYS_MAX));
        log.append_keys(vec![episode_key("b")]);
        assert_eq!(log.read_keys_from_cursor(&before), None);
    }
}
