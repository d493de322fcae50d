use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

use async_trait::async_trait;
use pitlane_model::alert::{AlertEpisode, AlertEpisodes, EpisodeKey, ListedAlert};
use pitlane_model::ids::RequestId;
use pitlane_model::rates::MeasuredMigration;
use pitlane_model::request::{OperatorRequest, RequestReply};
use pitlane_model::state::TurnDecision;
use pitlane_model::step::{StepId, StepOutcome};
use pitlane_model::time::Time;
use pitlane_ports::{CommitError, IngestCounts};

use super::*;

/// A store that counts its reads, and reports its number of writes as `next_case`.
#[derive(Default)]
struct CountingStore {
    counts: bool,
    written: AtomicU64,
    loads: AtomicU64,
    ran: AtomicU64,
}

fn unsupported_in_test<T>() -> Result<T, PortError> {
    Err(PortError::NotFound("not in this test".to_owned()))
}

#[async_trait]
impl StorePort for CountingStore {
    async fn load_state(&self) -> Result<StoredState, PortError> {
        self.loads.fetch_add(1, SeqCst);
        Ok(StoredState { next_case: self.written.load(SeqCst), ..StoredState::default() })
    }
    async fn read_change_counter(&self) -> Result<Option<u64>, PortError> {
        Ok(self.counts.then(|| self.written.load(SeqCst)))
    }
    async fn load_alert_episodes(&self, _: Time) -> Result<AlertEpisodes, PortError> {
        unsupported_in_test()
    }
    async fn commit_decision(&self, _: &TurnDecision, _: Time) -> Result<(), CommitError> {
        unsupported_in_test().map_err(CommitError::Store)
    }
    async fn record_step_outcome(&self, _: &StepId, _: Time, _: &StepOutcome) -> Result<(), PortError> {
        unsupported_in_test()
    }
    async fn ingest_alerts(&self, _: Vec<AlertEpisode>) -> Result<IngestCounts, PortError> {
        unsupported_in_test()
    }
    async fn sync_active_alerts(
        &self,
        _: Vec<ListedAlert>,
        _: Vec<EpisodeKey>,
        _: Time,
    ) -> Result<IngestCounts, PortError> {
        unsupported_in_test()
    }
    async fn save_unreadable_alert_delivery(&self, _: &[u8], _: &str, _: Time) -> Result<(), PortError> {
        unsupported_in_test()
    }
    async fn save_measurements(&self, _: Vec<MeasuredMigration>) -> Result<(), PortError> {
        unsupported_in_test()
    }
    async fn load_measurements(&self) -> Result<Vec<MeasuredMigration>, PortError> {
        unsupported_in_test()
    }
    async fn submit_request(&self, _: &OperatorRequest) -> Result<(), PortError> {
        unsupported_in_test()
    }
    async fn find_reply(&self, _: &RequestId) -> Result<Option<RequestReply>, PortError> {
        unsupported_in_test()
    }
}

impl Clock for CountingStore {
    fn now(&self) -> Time {
        Time::UNIX_EPOCH
    }
    fn monotonic_elapsed(&self) -> Duration {
        Duration::from_secs(self.ran.load(SeqCst))
    }
}

impl<'a> From<&'a CountingStore> for CachePorts<'a> {
    fn from(both: &'a CountingStore) -> Self {
        Self { store: both, clock: both }
    }
}

#[tokio::test]
async fn an_unchanged_store_is_read_once_and_again_after_a_write() {
    let cache = StoreCache::default();
    let store = CountingStore { counts: true, ..CountingStore::default() };
    for _ in 0..3 {
        assert_eq!(cache.load_state(&store).await.expect("a state").next_case, 0);
    }
    assert_eq!(store.loads.load(SeqCst), 1);
    store.written.fetch_add(1, SeqCst);
    assert_eq!(cache.load_state(&store).await.expect("a state").next_case, 1);
    // The cache also expires with time, so that old data is eventually pruned.
    store.ran.fetch_add(KEPT_MAX.as_secs(), SeqCst);
    cache.load_state(&store).await.expect("a state");
    assert_eq!(store.loads.load(SeqCst), 3);
}

#[tokio::test]
async fn a_store_that_does_not_count_is_read_each_time() {
    let cache = StoreCache::default();
    let store = CountingStore::default();
    for _ in 0..3 {
        cache.load_state(&store).await.expect("a state");
    }
    assert_eq!(store.loads.load(SeqCst), 3);
}
