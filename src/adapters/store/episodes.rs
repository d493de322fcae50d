//! Episodes of alerts: at most one row for each firing of a label set. What a delivery changes is said by
//! [`firings`].

use std::cmp::Ordering;
use std::collections::BTreeMap;

use pitlane_model::alert::firings::{self, News};
use pitlane_model::alert::{Episode, EpisodeKey, Listed};
use pitlane_model::ids::Fingerprint;
use pitlane_model::time::Time;
use pitlane_ports::Ingested;

use super::documents::{from_json, instant, stamp, to_json};
use super::error::StoreError;
use super::seal::of_episode;
use super::sql::{Query, Row, Transaction, query};

/// A delivery of alerts.
pub fn deliver(tx: &mut dyn Transaction, alerts: &[Episode]) -> Result<Ingested, StoreError> {
    let mut stored = Stored::around(tx, alerts.iter().map(Episode::key))?;
    let mut count = Ingested::default();
    for alert in alerts {
        stored.take(firings::deliver(&stored.of(&alert.fingerprint), alert), &mut count);
    }
    if count.new + count.resolved > 0 {
        tx.wake();
    }
    stored.write(tx)?;
    Ok(count)
}

/// What Alertmanager lists, and what it no longer lists: the one way in which an ended episode fires again.
pub fn level(
    tx: &mut dyn Transaction,
    listed: &[Listed],
    gone: &[EpisodeKey],
    at: Time,
) -> Result<Ingested, StoreError> {
    let keys = listed.iter().map(|listed| listed.episode.key()).chain(gone.iter().cloned());
    let mut stored = Stored::around(tx, keys)?;
    let mut count = Ingested::default();
    for listed in listed {
        stored.take(firings::list(&stored.of(&listed.episode.fingerprint), listed), &mut count);
    }
    for key in gone {
        let known = stored.0.get(&(key.fingerprint.clone(), key.starts_at)).map(|(known, _)| known);
        if let Some(known) = known.filter(|known| known.fires()) {
            let ended = Episode { ends_at: Some(at.max(known.starts_at)), ..known.clone() };
            stored.take(firings::Merged { news: News::Resolved, changed: vec![ended] }, &mut count);
        }
    }
    stored.write(tx)?;
    Ok(count)
}

/// Those that fire, and those that ended after `since`; by their start.
pub fn since(tx: &mut dyn Transaction, since: Time) -> Result<Vec<Episode>, StoreError> {
    let found = query!(
        "SELECT fingerprint, starts_at, ends_at, received_at, labels, seal FROM episodes
         WHERE cluster = ?1 AND (ends_at IS NULL OR ends_at > ?2)",
        stamp(since),
    );
    let mut all = Vec::new();
    tx.each(found, &mut |row| {
        all.push(read(row)?);
        Ok(())
    })?;
    all.sort_unstable_by(by_start);
    all.shrink_to_fit();
    Ok(all)
}

fn by_start(one: &Episode, other: &Episode) -> Ordering {
    one.starts_at.cmp(&other.starts_at).then_with(|| one.fingerprint.cmp(&other.fingerprint))
}

/// Episodes that a delivery may touch.
struct Stored(BTreeMap<(Fingerprint, Time), (Episode, Change)>);

#[derive(Clone, Copy, PartialEq, Eq)]
enum Change {
    None,
    New,
    Changed,
}

impl Stored {
    /// Of each label set what [`firings::deliver`] has to know of the earliest of these. In the order of their fingerprints, so
    /// that two instances that hold the same rows wait for each other, and not each for what the other one has.
    fn around(tx: &mut dyn Transaction, keys: impl Iterator<Item = EpisodeKey>) -> Result<Self, StoreError> {
        let mut first: BTreeMap<Fingerprint, Time> = BTreeMap::new();
        for key in keys {
            let earliest = first.entry(key.fingerprint).or_insert(key.starts_at);
            *earliest = key.starts_at.min(*earliest);
        }
        let find = |(fingerprint, start): (&Fingerprint, &Time)| {
            query!(
                "SELECT fingerprint, starts_at, ends_at, received_at, labels, seal FROM episodes
                 WHERE cluster = ?1 AND fingerprint = ?2 AND (starts_at >= ?3 OR ends_at IS NULL OR ends_at >= ?3)",
                &fingerprint.0,
                stamp(*start),
            )
            .for_update()
        };
        let mut stored = BTreeMap::new();
        for row in tx.ask(first.iter().map(find).collect())?.iter().flatten() {
            let episode = read(row)?;
            stored.insert((episode.fingerprint.clone(), episode.starts_at), (episode, Change::None));
        }
        Ok(Self(stored))
    }

    fn of(&self, fingerprint: &Fingerprint) -> Vec<&Episode> {
        let at = |start| (fingerprint.clone(), start);
        self.0.range(at(Time::MIN)..=at(Time::MAX)).map(|(_, (episode, _))| episode).collect()
    }

    fn take(&mut self, merged: firings::Merged, count: &mut Ingested) {
        match merged.news {
            News::New => count.new += 1,
            News::Resolved => count.resolved += 1,
            News::Known => count.known += 1,
        }
        for episode in merged.changed {
            let key = (episode.fingerprint.clone(), episode.starts_at);
            let change = match self.0.get(&key) {
                None | Some((_, Change::New)) => Change::New,
                Some(_) => Change::Changed,
            };
            self.0.insert(key, (episode, change));
        }
    }

    fn write(&self, tx: &mut dyn Transaction) -> Result<(), StoreError> {
        for (episode, change) in self.0.values() {
            match change {
                Change::None => {}
                // An instance that has just made the same row makes this one run again, so that each alert is new once.
                Change::New => tx.write(put(
                    "INSERT INTO episodes (cluster, fingerprint, starts_at, ends_at, received_at, labels, seal)
                     VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
                    episode,
                )?)?,
                Change::Changed => tx.write(put(
                    "UPDATE episodes SET ends_at = ?4, received_at = ?5, labels = ?6, seal = ?7
                     WHERE cluster = ?1 AND fingerprint = ?2 AND starts_at = ?3",
                    episode,
                )?)?,
            }
        }
        Ok(())
    }
}

fn put(text: &'static str, episode: &Episode) -> Result<Query, StoreError> {
    let (starts_at, ends_at) = (stamp(episode.starts_at), episode.ends_at.map(stamp));
    let (received_at, labels) = (stamp(episode.received_at), to_json("an alert's labels", &episode.labels)?);
    let seal = of_episode(&episode.fingerprint.0, &starts_at, ends_at.as_deref(), &received_at, &labels);
    Ok(query!(text, &episode.fingerprint.0, starts_at, ends_at, received_at, labels, seal))
}

/// From the columns fingerprint, starts_at, ends_at, received_at, labels and seal.
pub fn read(row: &Row) -> Result<Episode, StoreError> {
    let (fingerprint, starts_at, ends_at) = (row.text(0)?, row.text(1)?, row.maybe_text(2)?);
    let (received_at, labels) = (row.text(3)?, row.text(4)?);
    let read = || {
        let what = "an episode";
        Ok(Episode {
            starts_at: instant(what, starts_at)?,
            ends_at: ends_at.map(|text| instant(what, text)).transpose()?,
            received_at: instant(what, received_at)?,
            labels: from_json(what, labels)?,
            fingerprint: Fingerprint(fingerprint.to_owned()),
        })
    };
    let written = of_episode(fingerprint, starts_at, ends_at, received_at, labels);
    let read = match row.maybe_bytes(5)? {
        Some(seal) if seal != written => Err(StoreError::spoilt("it")),
        _ => read(),
    };
    // The name is made only for an error: there may be a hundred thousand of them.
    read.map_err(|error| match error {
        StoreError::Document { why, .. } => {
            StoreError::document(format!("the episode of alert {fingerprint} from {starts_at}"), why)
        }
        other => other,
    })
}
