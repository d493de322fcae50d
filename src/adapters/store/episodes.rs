//! The `episodes` table: at most one row for each time that an alert's label set fires. [`firings`] decides how
//! incoming alerts change the rows.

use std::collections::BTreeMap;

use pitlane_model::alert::annotations::AlertAnnotations;
use pitlane_model::alert::firings::{self, EpisodeChange};
use pitlane_model::alert::{AlertEpisode, EpisodeKey, ListedAlert};
use pitlane_model::ids::Fingerprint;
use pitlane_model::time::Time;
use pitlane_ports::IngestCounts;

use super::checksum::episode_checksum;
use super::documents::{format_timestamp, from_json, parse_timestamp, to_json};
use super::error::StoreError;
use super::sql::{SqlQuery, SqlRow, SqlTransaction, query};

/// Stores the alerts of one webhook delivery, and wakes the loop if any is new or resolved.
pub(super) fn ingest_alerts(tx: &mut dyn SqlTransaction, alerts: &[AlertEpisode]) -> Result<IngestCounts, StoreError> {
    let mut stored = EpisodeBatch::load_for_update(tx, alerts.iter().map(AlertEpisode::key))?;
    let mut count = IngestCounts::default();
    for alert in alerts {
        stored.apply_merge(
            firings::merge_delivered_episode(&stored.episodes_with_fingerprint(&alert.fingerprint), alert),
            &mut count,
        );
    }
    if count.new + count.resolved > 0 {
        tx.request_decision_loop_wake();
    }
    stored.save_changes(tx)?;
    Ok(count)
}

/// Stores the alerts that Alertmanager lists, and ends those in `unlisted_keys`. Only this function can make an ended
/// alert fire again.
pub(super) fn sync_active_alerts(
    tx: &mut dyn SqlTransaction,
    listed: &[ListedAlert],
    unlisted_keys: &[EpisodeKey],
    polled_at: Time,
) -> Result<IngestCounts, StoreError> {
    let keys = listed.iter().map(|listed| listed.episode.key()).chain(unlisted_keys.iter().cloned());
    let mut stored = EpisodeBatch::load_for_update(tx, keys)?;
    let mut count = IngestCounts::default();
    for listed in listed {
        stored.apply_merge(
            firings::merge_listed_alert_into_episodes(
                &stored.episodes_with_fingerprint(&listed.episode.fingerprint),
                listed,
            ),
            &mut count,
        );
    }
    for key in unlisted_keys {
        let known = stored.0.get(&(key.fingerprint.clone(), key.starts_at)).map(|(known, _)| known);
        if let Some(known) = known.filter(|known| known.is_firing()) {
            let ended = AlertEpisode { ends_at: Some(polled_at.max(known.starts_at)), ..known.clone() };
            stored.apply_merge(
                firings::MergedEpisodes { change: EpisodeChange::Resolved, changed: vec![ended] },
                &mut count,
            );
        }
    }
    stored.save_changes(tx)?;
    Ok(count)
}

/// Stores these episodes as they are, including their labels, and wakes the loop if that changes any.
pub(super) fn replace_episodes(tx: &mut dyn SqlTransaction, mut changed: Vec<AlertEpisode>) -> Result<(), StoreError> {
    if changed.is_empty() {
        return Ok(());
    }
    let mut stored = EpisodeBatch::load_for_update(tx, changed.iter().map(AlertEpisode::key))?;
    changed.retain(|episode| !stored.episodes_with_fingerprint(&episode.fingerprint).contains(&episode));
    if !changed.is_empty() {
        tx.request_decision_loop_wake();
    }
    stored.apply_merge(firings::MergedEpisodes { change: EpisodeChange::Known, changed }, &mut IngestCounts::default());
    stored.save_changes(tx)
}

/// Loads the alerts that are still firing or ended after `since`, ordered by start.
pub(crate) fn load_episodes_since(tx: &mut dyn SqlTransaction, since: Time) -> Result<Vec<AlertEpisode>, StoreError> {
    reload_episodes_since(tx, since, &[])
}

/// Loads the alerts that are still firing or ended after `since`. An alert that is unchanged in the sorted list
/// `cached_episodes` shares its memory with that entry.
pub(super) fn reload_episodes_since(
    tx: &mut dyn SqlTransaction,
    since: Time,
    cached_episodes: &[AlertEpisode],
) -> Result<Vec<AlertEpisode>, StoreError> {
    let found = query!(
        "SELECT fingerprint, starts_at, ends_at, received_at, labels, seal FROM episodes
         WHERE cluster = ?1 AND (ends_at IS NULL OR ends_at > ?2)",
        format_timestamp(since),
    );
    let mut all = Vec::with_capacity(cached_episodes.len());
    tx.for_each_row(found, &mut |row| {
        let episode = parse_episode(row)?;
        all.push(match cached_episodes.binary_search_by_key(&sort_key(&episode), sort_key) {
            Ok(index) if cached_episodes[index] == episode => cached_episodes[index].clone(),
            _ => episode,
        });
        Ok(())
    })?;
    all.sort_unstable_by(|one, other| sort_key(one).cmp(&sort_key(other)));
    all.shrink_to_fit();
    Ok(all)
}

/// Loads the stored alerts with these keys, in the order of `keys`. A key without a row is skipped.
pub(super) fn load_episodes_by_key(
    tx: &mut dyn SqlTransaction,
    keys: &[EpisodeKey],
) -> Result<Vec<AlertEpisode>, StoreError> {
    /// How many keys are looked up at once. This limits the number of unparsed rows in memory.
    const KEYS_PER_BATCH: usize = 256;
    let find = |key: &EpisodeKey| {
        query!(
            "SELECT fingerprint, starts_at, ends_at, received_at, labels, seal FROM episodes
             WHERE cluster = ?1 AND fingerprint = ?2 AND starts_at = ?3",
            key.fingerprint.as_str(),
            format_timestamp(key.starts_at),
        )
    };
    let mut found = Vec::with_capacity(keys.len());
    for batch in keys.chunks(KEYS_PER_BATCH) {
        for row in tx.query_batch(batch.iter().map(find).collect())?.iter().flatten() {
            found.push(parse_episode(row)?);
        }
    }
    Ok(found)
}

/// Returns the key by which loaded alerts are ordered: the start time, then the fingerprint.
pub(super) fn sort_key(episode: &AlertEpisode) -> (Time, &Fingerprint) {
    (episode.starts_at, &episode.fingerprint)
}

/// Runs a DELETE statement that returns fingerprint and starts_at, and adds the deleted keys to the change log.
pub(super) fn delete_episodes(tx: &mut dyn SqlTransaction, delete_query: SqlQuery) -> Result<(), StoreError> {
    // A row with an unreadable key was never loaded, so its deletion needs no entry in the change log.
    let key = |row: &SqlRow| {
        Some(EpisodeKey { fingerprint: row.get_text(0).ok()?.into(), starts_at: row.get_text(1).ok()?.parse().ok()? })
    };
    let deleted = tx.query_rows(delete_query)?.iter().filter_map(key).collect();
    tx.log_episode_changes(deleted);
    Ok(())
}

/// The stored alert rows that incoming alerts may affect, with their pending changes.
struct EpisodeBatch(BTreeMap<(Fingerprint, Time), (AlertEpisode, PendingChange)>);

#[derive(Clone, Copy, PartialEq, Eq)]
enum PendingChange {
    None,
    New,
    Changed,
}

impl EpisodeBatch {
    /// Loads and locks the stored rows that incoming alerts may affect. For each fingerprint in `keys`, it finds the
    /// earliest start time, and loads the rows that had not ended before that time. Rows are locked in fingerprint
    /// order, so that two instances cannot deadlock.
    fn load_for_update(
        tx: &mut dyn SqlTransaction,
        keys: impl Iterator<Item = EpisodeKey>,
    ) -> Result<Self, StoreError> {
        let mut first: BTreeMap<Fingerprint, Time> = BTreeMap::new();
        for key in keys {
            let earliest = first.entry(key.fingerprint).or_insert(key.starts_at);
            *earliest = key.starts_at.min(*earliest);
        }
        let find = |(fingerprint, start): (&Fingerprint, &Time)| {
            query!(
                "SELECT fingerprint, starts_at, ends_at, received_at, labels, seal FROM episodes
                 WHERE cluster = ?1 AND fingerprint = ?2 AND (starts_at >= ?3 OR ends_at IS NULL OR ends_at >= ?3)",
                fingerprint.as_str(),
                format_timestamp(*start),
            )
            .with_row_lock()
        };
        let mut stored = BTreeMap::new();
        for row in tx.query_batch(first.iter().map(find).collect())?.iter().flatten() {
            let episode = parse_episode(row)?;
            stored.insert((episode.fingerprint.clone(), episode.starts_at), (episode, PendingChange::None));
        }
        Ok(Self(stored))
    }

    fn episodes_with_fingerprint(&self, fingerprint: &Fingerprint) -> Vec<&AlertEpisode> {
        let at = |start| (fingerprint.clone(), start);
        self.0.range(at(Time::MIN)..=at(Time::MAX)).map(|(_, (episode, _))| episode).collect()
    }

    fn apply_merge(&mut self, merged: firings::MergedEpisodes, count: &mut IngestCounts) {
        match merged.change {
            EpisodeChange::New => count.new += 1,
            EpisodeChange::Resolved => count.resolved += 1,
            EpisodeChange::Known => count.known += 1,
        }
        for episode in merged.changed {
            let key = (episode.fingerprint.clone(), episode.starts_at);
            let change = match self.0.get(&key) {
                None | Some((_, PendingChange::New)) => PendingChange::New,
                Some(_) => PendingChange::Changed,
            };
            self.0.insert(key, (episode, change));
        }
    }

    fn save_changes(&self, tx: &mut dyn SqlTransaction) -> Result<(), StoreError> {
        let changed = self.0.values().filter(|(_, change)| *change != PendingChange::None);
        tx.log_episode_changes(changed.map(|(episode, _)| episode.key()).collect());
        for (episode, change) in self.0.values() {
            match change {
                PendingChange::None => {}
                // This INSERT deliberately fails if another instance has just inserted the row. The transaction is then
                // retried, so each alert counts as new only once.
                PendingChange::New => tx.execute(query_with_episode_parameters(
                    "INSERT INTO episodes (cluster, fingerprint, starts_at, ends_at, received_at, labels, seal)
                     VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
                    episode,
                )?)?,
                PendingChange::Changed => tx.execute(query_with_episode_parameters(
                    "UPDATE episodes SET ends_at = ?4, received_at = ?5, labels = ?6, seal = ?7
                     WHERE cluster = ?1 AND fingerprint = ?2 AND starts_at = ?3",
                    episode,
                )?)?,
            }
        }
        Ok(())
    }
}

fn query_with_episode_parameters(sql: &'static str, episode: &AlertEpisode) -> Result<SqlQuery, StoreError> {
    let starts_at = format_timestamp(episode.starts_at);
    let ends_at = episode.ends_at.map(format_timestamp);
    let received_at = format_timestamp(episode.received_at);
    let labels = to_json("an alert's labels", &episode.annotations.join_with_labels(&episode.labels))?;
    let seal = episode_checksum(episode.fingerprint.as_str(), &starts_at, ends_at.as_deref(), &received_at, &labels);
    Ok(query!(sql, episode.fingerprint.as_str(), starts_at, ends_at, received_at, labels, seal))
}

/// Parses a row with the columns fingerprint, starts_at, ends_at, received_at, labels and seal.
pub(crate) fn parse_episode(row: &SqlRow) -> Result<AlertEpisode, StoreError> {
    let fingerprint = row.get_text(0)?;
    let starts_at = row.get_text(1)?;
    let ends_at = row.get_optional_text(2)?;
    let received_at = row.get_text(3)?;
    let labels = row.get_text(4)?;
    let read = || {
        let what = "an episode";
        let (annotations, labels) = AlertAnnotations::split_from_labels(from_json(what, labels)?);
        Ok(AlertEpisode {
            starts_at: parse_timestamp(what, starts_at)?,
            ends_at: ends_at.map(|text| parse_timestamp(what, text)).transpose()?,
            received_at: parse_timestamp(what, received_at)?,
            labels,
            annotations,
            fingerprint: fingerprint.into(),
        })
    };
    let written = episode_checksum(fingerprint, starts_at, ends_at, received_at, labels);
    let read = match row.get_optional_bytes(5)? {
        Some(seal) if seal != written => Err(StoreError::corrupt_row("it")),
        _ => read(),
    };
    // Format the alert's description only on error, because there may be a hundred thousand rows.
    read.map_err(|error| match error {
        StoreError::Document { why, .. } => {
            StoreError::invalid_document(format!("the episode of alert {fingerprint} from {starts_at}"), why)
        }
        other => other,
    })
}
