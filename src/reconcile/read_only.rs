//! The world as commands that only read see it. A turn refuses to read a store that takes no writes, because it could not save its
//! decision. A verdict or a recovery plan saves nothing, and is needed most on such a day.

use std::sync::Arc;

use async_trait::async_trait;
use pitlane_model::alert::{Episode, EpisodeKey, Episodes, Listed};
use pitlane_model::ids::RequestId;
use pitlane_model::rates::Measured;
use pitlane_model::request::{Reply, Request};
use pitlane_model::seen::Trouble;
use pitlane_model::state::{Decision, State};
use pitlane_model::step::{Outcome, StepId};
use pitlane_model::time::Time;
use pitlane_ports::{Ingested, Store, Uncommitted};

use super::{NoMeter, World};

impl World {
    /// For a look on a person's request.
    pub(super) fn for_reading(&self) -> Self {
        let store = Arc::new(ReadableStore(self.store.clone()));
        Self { store, meter: Arc::new(NoMeter), ..self.clone() }
    }
}

/// Its reads succeed while writes fail.
struct ReadableStore(Arc<dyn Store>);

#[async_trait]
impl Store for ReadableStore {
    async fn load(&self) -> Result<State, Trouble> {
        self.0.snapshot().await
    }

    /// Without a count nothing is cached.
    async fn written(&self) -> Result<Option<u64>, Trouble> {
        Ok(self.0.written().await.unwrap_or(None))
    }

    async fn episodes(&self, since: Time) -> Result<Episodes, Trouble> {
        self.0.episodes(since).await
    }

    async fn commit(&self, decision: &Decision, at: Time) -> Result<(), Uncommitted> {
        self.0.commit(decision, at).await
    }

    async fn record(&self, step: &StepId, at: Time, outcome: &Outcome) -> Result<(), Trouble> {
        self.0.record(step, at, outcome).await
    }

    async fn ingest(&self, episodes: Vec<Episode>) -> Result<Ingested, Trouble> {
        self.0.ingest(episodes).await
    }

    /// Its failure stays one: a verdict must not overlook an alert that could not be stored.
    async fn level(&self, listed: Vec<Listed>, gone: Vec<EpisodeKey>, at: Time) -> Result<Ingested, Trouble> {
        self.0.level(listed, gone, at).await
    }

    async fn poison(&self, body: &[u8], why: &str, at: Time) -> Result<(), Trouble> {
        self.0.poison(body, why, at).await
    }

    async fn learn(&self, measured: Vec<Measured>) -> Result<(), Trouble> {
        self.0.learn(measured).await
    }

    async fn learned(&self) -> Result<Vec<Measured>, Trouble> {
        self.0.learned().await
    }

    async fn request(&self, request: &Request) -> Result<(), Trouble> {
        self.0.request(request).await
    }

    async fn reply(&self, id: &RequestId) -> Result<Option<Reply>, Trouble> {
        self.0.reply(id).await
    }
}
