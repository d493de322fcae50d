//! Caches the stored state in memory until the next write to the store, so that the turns of an idle cluster need not
//! load it.
//!
//! The store counts its writes. Each access first fetches that counter and reloads the state if it has changed. A store
//! without a counter is read every time. The alert history is not cached here, because the store has its own cache for
//! it.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use pitlane_model::case::schedule::put_overtaken_cases_last;
use pitlane_model::locks::MutexExt;
use pitlane_model::seen::PortError;
use pitlane_model::state::StoredState;
use pitlane_ports::{Clock, StorePort};

use super::Ports;

/// The ports that the cache uses.
#[derive(Clone, Copy)]
pub(super) struct CachePorts<'a> {
    pub(super) store: &'a dyn StorePort,
    pub(super) clock: &'a dyn Clock,
}

impl<'a> From<&'a Ports> for CachePorts<'a> {
    fn from(world: &'a Ports) -> Self {
        Self { store: world.store.as_ref(), clock: world.clock.as_ref() }
    }
}

/// The maximum age of the cache. Some data expires without a write, such as a thirty-day-old case. It may stay in the
/// cache for this long after it expires.
const KEPT_MAX: Duration = Duration::from_secs(600);

#[derive(Default)]
pub(super) struct StoreCache(Mutex<CachedData>);

#[derive(Default)]
struct CachedData {
    /// The store's write counter before the data was read; `None` if nothing is cached.
    written: Option<u64>,
    /// When the cache was last reset, by the monotonic clock.
    at: Duration,
    state: Option<Arc<StoredState>>,
}

impl StoreCache {
    /// A cached [`pitlane_ports::StorePort::load_state`].
    pub(super) async fn load_state(&self, ports: impl Into<CachePorts<'_>>) -> Result<Arc<StoredState>, PortError> {
        let ports = ports.into();
        let written = self.clear_if_stale_returning_write_count(ports).await?;
        if let Some(state) = self.lock_cache().state.clone() {
            return Ok(state);
        }
        let mut state = ports.store.load_state().await?;
        put_overtaken_cases_last(&mut state.cases);
        let state = Arc::new(state);
        self.cache_if_current(written, &state);
        Ok(state)
    }

    /// Clears the cache if it is too old or the store was written since. Returns the store's write counter.
    async fn clear_if_stale_returning_write_count(&self, ports: CachePorts<'_>) -> Result<Option<u64>, PortError> {
        let written = ports.store.read_change_counter().await?;
        let now = ports.clock.monotonic_elapsed();
        let mut cache = self.lock_cache();
        if written.is_none() || cache.written != written || now.saturating_sub(cache.at) >= KEPT_MAX {
            *cache = CachedData { written, at: now, state: None };
        }
        Ok(written)
    }

    /// Caches `state`, which was read when the store's write counter was `write_count`. Nothing is cached if the
    /// counter has moved on. A write during the read changes the counter and causes a reload.
    fn cache_if_current(&self, write_count: Option<u64>, state: &Arc<StoredState>) {
        let mut cache = self.lock_cache();
        if write_count.is_some() && cache.written == write_count {
            cache.state = Some(Arc::clone(state));
        }
    }

    fn lock_cache(&self) -> MutexGuard<'_, CachedData> {
        self.0.lock_ignoring_poison()
    }
}

#[cfg(test)]
mod tests;
