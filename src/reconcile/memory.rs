//! What was read of our own store, until the next write to it: a quiet turn reads nothing.
//!
//! The store counts all writes, and has one writer; a turn asks for that count before anything else, and reads
//! again when it is another one. A store that cannot count is read each time. Nothing here outlives the process.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use pitlane_model::alert::{Episode, Episodes};
use pitlane_model::seen::Trouble;
use pitlane_model::state::State;
use pitlane_model::time::Time;
use pitlane_ports::{Clock, Store};

use super::World;

/// What it asks.
#[derive(Clone, Copy)]
pub(super) struct Outside<'a> {
    pub(super) store: &'a dyn Store,
    pub(super) clock: &'a dyn Clock,
}

impl<'a> From<&'a World> for Outside<'a> {
    fn from(world: &'a World) -> Self {
        Self { store: world.store.as_ref(), clock: world.clock.as_ref() }
    }
}

/// What is forgotten with time alone (a case of thirty days ago, a measurement) may be forgotten so much later.
const KEPT_MAX: Duration = Duration::from_secs(600);

#[derive(Default)]
pub(super) struct Memory(Mutex<Cache>);

#[derive(Default)]
struct Cache {
    /// The count before it was read; `None`: nothing is kept.
    written: Option<u64>,
    /// When, by the clock that cannot be set.
    at: Duration,
    state: Option<Arc<State>>,
    /// With the instant from which on they are all there.
    episodes: Option<(Time, Episodes)>,
    /// How many episodes were last read.
    alerts: usize,
}

impl Memory {
    /// As [`pitlane_ports::Store::load`].
    pub(super) async fn state(&self, outside: impl Into<Outside<'_>>) -> Result<Arc<State>, Trouble> {
        let outside = outside.into();
        let written = self.follow(outside).await?;
        if let Some(state) = self.cache().state.clone() {
            return Ok(state);
        }
        let state = Arc::new(outside.store.load().await?);
        self.keep(written, |cache| cache.state = Some(state.clone()));
        Ok(state)
    }

    /// As [`pitlane_ports::Store::episodes`].
    pub(super) async fn episodes(
        &self,
        outside: impl Into<Outside<'_>>,
        since: Time,
    ) -> Result<Episodes, Trouble> {
        let outside = outside.into();
        let written = self.follow(outside).await?;
        if let Some((from, episodes)) = &self.cache().episodes
            && *from <= since
        {
            let wanted = |episode: &&Episode| episode.ends_at.is_none_or(|end| end > since);
            return Ok(match episodes.iter().all(|episode| wanted(&episode)) {
                true => episodes.clone(),
                false => episodes.iter().filter(wanted).cloned().collect::<Vec<_>>().into(),
            });
        }
        let episodes = outside.store.episodes(since).await?;
        self.cache().alerts = episodes.len();
        self.keep(written, |cache| cache.episodes = Some((since, episodes.clone())));
        Ok(episodes)
    }

    pub(super) fn alerts(&self) -> usize {
        self.cache().alerts
    }

    /// Forgets what is old, or was read before something else was written. The answer is the store's count.
    async fn follow(&self, outside: Outside<'_>) -> Result<Option<u64>, Trouble> {
        let written = outside.store.written().await?;
        let now = outside.clock.ran();
        let mut cache = self.cache();
        if written.is_none() || cache.written != written || now.saturating_sub(cache.at) >= KEPT_MAX {
            *cache = Cache { written, at: now, alerts: cache.alerts, ..Cache::default() };
        }
        Ok(written)
    }

    /// Only what was read after `written` was counted. What is written while it is read makes another count, and is read again.
    fn keep(&self, written: Option<u64>, put: impl FnOnce(&mut Cache)) {
        let mut cache = self.cache();
        if written.is_some() && cache.written == written {
            put(&mut cache);
        }
    }

    fn cache(&self) -> MutexGuard<'_, Cache> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests;
