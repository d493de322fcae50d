//! The ports for commands that only read. They can read the store even while it rejects writes.
//!
//! A turn stops in that situation, because it could not save its decision. A verdict or a recovery plan saves nothing,
//! and is needed most during such a failure.

use std::sync::Arc;

use async_trait::async_trait;
use pitlane_model::alert::{AlertEpisode, AlertEpisodes, EpisodeKey, ListedAlert};
use pitlane_model::ids::RequestId;
use pitlane_model::rates::MeasuredMigration;
use pitlane_model::request::{OperatorRequest, RequestReply};
use pitlane_model::seen::PortError;
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::step::{StepId, StepOutcome};
use pitlane_model::time::Time;
use pitlane_ports::{CommitError, IngestCounts, StorePort};

use super::{NoMetrics, Ports};

impl Ports {
    /// The ports for a query by a person: the store stays readable while writes fail, and no metrics are recorded.
    pub(super) fn for_reading(&self) -> Self {
        let store = Arc::new(ReadableStore(self.store.clone()));
        Self { store, meter: Arc::new(NoMetrics), ..self.clone() }
    }
}

/// A store whose reads succeed even while writes fail.
struct ReadableStore(Arc<dyn StorePort>);

#[async_trait]
impl StorePort for ReadableStore {
    async fn load_state(&self) -> Result<StoredState, PortError> {
        self.0.load_state_read_only().await
    }

    /// Returns `None` if the store's counter cannot be read. That turns caching off.
    async fn read_change_counter(&self) -> Result<Option<u64>, PortError> {
        Ok(self.0.read_change_counter().await.unwrap_or(None))
    }

    async fn load_alert_episodes(&self, since: Time) -> Result<AlertEpisodes, PortError> {
        self.0.load_alert_episodes(since).await
    }

    async fn commit_decision(&self, decision: &TurnDecision, at: Time) -> Result<(), CommitError> {
        self.0.commit_decision(decision, at).await
    }

    async fn record_step_outcome(&self, step: &StepId, at: Time, outcome: &StepOutcome) -> Result<(), PortError> {
        self.0.record_step_outcome(step, at, outcome).await
    }

    async fn ingest_alerts(&self, episodes: Vec<AlertEpisode>) -> Result<IngestCounts, PortError> {
        self.0.ingest_alerts(episodes).await
    }

    /// Errors are passed on: a verdict must not overlook an alert that could not be stored.
    async fn sync_active_alerts(
        &self,
        listed: Vec<ListedAlert>,
        gone: Vec<EpisodeKey>,
        at: Time,
    ) -> Result<IngestCounts, PortError> {
        self.0.sync_active_alerts(listed, gone, at).await
    }

    async fn save_unreadable_alert_delivery(&self, body: &[u8], why: &str, at: Time) -> Result<(), PortError> {
        self.0.save_unreadable_alert_delivery(body, why, at).await
    }

    async fn save_measurements(&self, measured: Vec<MeasuredMigration>) -> Result<(), PortError> {
        self.0.save_measurements(measured).await
    }

    async fn load_measurements(&self) -> Result<Vec<MeasuredMigration>, PortError> {
        self.0.load_measurements().await
    }

    async fn submit_request(&self, request: &OperatorRequest) -> Result<(), PortError> {
        self.0.submit_request(request).await
    }

    async fn find_reply(&self, id: &RequestId) -> Result<Option<RequestReply>, PortError> {
        self.0.find_reply(id).await
    }
}
