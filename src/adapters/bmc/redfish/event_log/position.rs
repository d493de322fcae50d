//! Remembers how far a log was read, and finds the entries that are new since.
//!
//! An id alone is not enough, because a cleared log uses its ids again. The position therefore holds the fingerprints
//! of the last few entries that were read.

use std::collections::BTreeMap;

use pitlane_model::monitor::event_log::LogPosition;
use pitlane_model::monitor::reading::PartHealth;
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::entry::{EntryMeaning, LogEntry, Repetition};
use super::pages::{ListedEntry, LogListing, parse_sequence_number};
use crate::bmc::error::BmcError;
use crate::bmc::redfish::http::RequestBatch;

/// More than one, because some BMCs let an operator delete single entries.
const LAST_ENTRIES_MAX: usize = 4;
/// The most entries whose repetitions are watched. The newest are kept.
const WATCHED_MAX: usize = 100;
/// The most entries that one read takes, and the most of them that it may have to request one by one.
const NEW_ENTRIES_MAX: usize = 500;
const REQUESTED_ENTRIES_MAX: usize = 30;
/// The most repetitions of one entry that one read reports; every policy has acted long before.
const REPETITIONS_MAX: u64 = 20;

/// The content of [`LogPosition::mark`]. It is stored, so its keys must not change.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct LogMark {
    /// The path of the log's entries.
    pub log: String,
    /// The id and fingerprint of the last entries that were read, oldest first.
    last: Vec<(String, String)>,
    /// The fingerprint of the log's oldest entry. While that is there, the log was not cleared.
    first: Option<String>,
    /// The count of each entry that the BMC changes in place, and whether it is repaired, by id and fingerprint.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    watched: BTreeMap<String, (u64, bool)>,
}

/// An event whose part has no name yet.
pub(super) struct UnnamedEvent {
    pub id: String,
    pub created: Option<Time>,
    pub meaning: EntryMeaning,
}

pub(super) struct NewEntries {
    pub events: Vec<UnnamedEvent>,
    pub position: LogPosition,
    pub has_more: bool,
}

impl LogMark {
    /// Returns `None` if the position is not one of the log at `path`, for example after a change from IPMI to Redfish.
    pub(super) fn from_position(position: &LogPosition, path: &str) -> Option<Self> {
        if *position == LogPosition::default() {
            return Some(Self { log: path.to_owned(), ..Self::default() });
        }
        serde_json::from_str(&position.mark).ok().filter(|mark: &Self| mark.log == path)
    }

    /// Whether this is the entry that was read last.
    pub(super) fn ends_with(&self, listed: &ListedEntry) -> bool {
        self.last.last().is_some_and(|(id, fingerprint)| *id == listed.id && listed.fingerprint() == Some(fingerprint))
    }

    pub(super) fn has_watched_entries(&self) -> bool {
        !self.watched.is_empty()
    }

    /// Returns the index of the first entry that was not read yet.
    async fn find_first_new(
        &self,
        batch: &RequestBatch<'_>,
        listing: &mut LogListing,
        last_created: Option<Time>,
    ) -> Result<usize, BmcError> {
        let entries = &mut listing.entries;
        for (id, fingerprint) in self.last.iter().rev() {
            if let Some(index) = entries.iter().rposition(|listed| listed.id == *id)
                && entries[index].load(batch).await?.fingerprint == *fingerprint
            {
                return Ok(index + 1);
            }
            // Some BMCs number their entries again when the oldest is overwritten. Without a time, too many are alike.
            let is_renumbered = |listed: &ListedEntry| {
                listed.entry.as_ref().is_some_and(|entry| entry.created.is_some() && entry.fingerprint == *fingerprint)
            };
            if let Some(index) = entries.iter().rposition(is_renumbered) {
                return Ok(index + 1);
            }
        }
        // A new time zone or a firmware's new wording changes every fingerprint.
        if let Some((last_id, _)) = self.last.last()
            && let Some(index) = entries.iter().rposition(|listed| listed.id == *last_id)
            && let Some((before, after)) = last_created.zip(entries[index].load(batch).await?.created)
            && is_same_time_in_any_zone(before, after)
        {
            return Ok(index + 1);
        }
        let Some(oldest) = entries.first_mut() else { return Ok(0) };
        let oldest = oldest.load(batch).await?;
        if oldest.created.is_none() || self.first.as_ref() != Some(&oldest.fingerprint) {
            return Ok(0);
        }
        // The log was not cleared. Its last entries were deleted, or a starting BMC has not loaded them yet.
        let last_number = self.last.last().and_then(|(id, _)| parse_sequence_number(id));
        Ok(entries.iter().position(|listed| listed.sequence_number() > last_number).unwrap_or(entries.len()))
    }

    fn record_entry(&mut self, id: &str, entry: &LogEntry) {
        self.last.push((id.to_owned(), entry.fingerprint.clone()));
        if self.last.len() > LAST_ENTRIES_MAX {
            self.last.remove(0);
        }
    }

    /// Watches the newest of `read`. While there is room, entries that are not listed stay, since they may come back.
    fn watch_entries(&mut self, read: &[ListedEntry]) {
        let state_of = |listed: &ListedEntry| {
            let entry = listed.entry.as_ref()?;
            let repetition = entry.repetition?;
            Some((watch_key(&listed.id, entry), (repetition.count, repetition.is_repaired)))
        };
        let before = std::mem::take(&mut self.watched);
        for (key, state) in read.iter().rev().filter_map(state_of).chain(before) {
            if self.watched.len() < WATCHED_MAX {
                self.watched.entry(key).or_insert(state);
            }
        }
    }
}

/// Time zones differ by whole quarters of an hour, and by 26 hours at most.
fn is_same_time_in_any_zone(one: Time, other: Time) -> bool {
    let secs = one.as_second().abs_diff(other.as_second());
    secs.is_multiple_of(15 * 60) && secs <= 26 * 3600
}

fn watch_key(id: &str, entry: &LogEntry) -> String {
    format!("{id} {}", entry.fingerprint)
}

/// Returns the events after `known`, and the new position. Without `known`, everything in the log counts as old.
pub(super) async fn take_new_entries(
    batch: &RequestBatch<'_>,
    path: &str,
    mut listing: LogListing,
    known: Option<(&LogPosition, LogMark)>,
) -> Result<NewEntries, BmcError> {
    let is_first_read = known.is_none();
    let (mut position, mut mark, first_new) = match known {
        Some((position, mark)) => {
            let first_new = mark.find_first_new(batch, &mut listing, position.last_created).await?;
            (position.clone(), mark, first_new)
        }
        None => {
            let mark = LogMark { log: path.to_owned(), ..LogMark::default() };
            (LogPosition::default(), mark, listing.entries.len().saturating_sub(LAST_ENTRIES_MAX))
        }
    };
    let entries = &mut listing.entries;
    let mut events = events_of_changed_entries(batch, &mut entries[..first_new], &mark).await?;
    let mut end = first_new;
    let mut requested = 0;
    for listed in entries[first_new..].iter_mut().take(NEW_ENTRIES_MAX) {
        requested += usize::from(listed.entry.is_none());
        if requested > REQUESTED_ENTRIES_MAX {
            break;
        }
        let id = listed.id.clone();
        let entry = match listed.load(batch).await {
            Ok(entry) => entry,
            Err(why) if is_first_read || end == first_new => return Err(why),
            // What was read until here is delivered, and the next read begins with this entry.
            Err(_) => break,
        };
        if !is_first_read {
            events.extend(events_of_entry(&id, entry, (0, true)));
        }
        mark.record_entry(&id, entry);
        position.last_id = Some(id);
        position.last_created = entry.created;
        end += 1;
    }
    if listing.is_complete
        && end > first_new
        && let Ok(oldest) = entries[0].load(batch).await
    {
        mark.first = Some(oldest.fingerprint.clone());
    }
    mark.watch_entries(&entries[..end]);
    position.mark = serde_json::to_string(&mark).unwrap_or_default();
    Ok(NewEntries { events, position, has_more: end < entries.len() })
}

async fn events_of_changed_entries(
    batch: &RequestBatch<'_>,
    old_entries: &mut [ListedEntry],
    mark: &LogMark,
) -> Result<Vec<UnnamedEvent>, BmcError> {
    let mut events = Vec::new();
    if mark.watched.is_empty() {
        return Ok(events);
    }
    let mut requested = 0;
    for listed in old_entries.iter_mut().rev() {
        let id = listed.id.clone();
        let prefix = format!("{id} ");
        let is_watched = mark.watched.range(prefix.clone()..).next().is_some_and(|(key, _)| key.starts_with(&prefix));
        requested += usize::from(is_watched && listed.entry.is_none());
        if !is_watched || requested > REQUESTED_ENTRIES_MAX {
            continue;
        }
        let entry = listed.load(batch).await?;
        if let Some(before) = mark.watched.get(&watch_key(&id, entry)).filter(|_| entry.repetition.is_some()) {
            events.splice(..0, events_of_entry(&id, entry, *before));
        }
    }
    Ok(events)
}

/// Returns what happened since the entry had this count and was, or was not, repaired. HPE counts a fault that comes
/// back in the entry of the first one, so each step of the count is the end of one fault and the beginning of the next.
fn events_of_entry(id: &str, entry: &LogEntry, (count_before, was_repaired): (u64, bool)) -> Vec<UnnamedEvent> {
    let Some(meaning) = &entry.meaning else { return Vec::new() };
    let Some(Repetition { count, is_repaired, updated }) = entry.repetition else {
        return vec![UnnamedEvent { id: id.to_owned(), created: entry.created, meaning: meaning.clone() }];
    };
    let mut events = Vec::new();
    let mut add_event = |id: String, created: Option<Time>, health: PartHealth| {
        events.push(UnnamedEvent { id, created, meaning: EntryMeaning { health, ..meaning.clone() } });
    };
    let mut is_open = !was_repaired;
    for earlier in count_before.max(count.saturating_sub(REPETITIONS_MAX))..count {
        // Only the first and the last occurrence have a known time.
        let created = if earlier == 0 { entry.created } else { updated.or(entry.created) };
        if is_open {
            add_event(format!("{id}.{earlier}.end"), created, PartHealth::Good);
        }
        add_event(format!("{id}.{}", earlier + 1), created, meaning.health);
        is_open = true;
    }
    if is_open && is_repaired {
        add_event(format!("{id}.{count}.end"), updated.or(entry.created), PartHealth::Good);
    }
    events
}
