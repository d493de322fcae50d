//! The ports to and from Alertmanager: polls, silences and delivered alerts.

use async_trait::async_trait;
use pitlane_model::alert::AlertEpisode;
use pitlane_model::alert::silence::{DesiredSilence, SilenceMark, SilencesView};
use pitlane_model::observed::AlarmsView;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::Time;

use crate::StorePort;

/// Alertmanager's API for current alerts and silences.
#[async_trait]
pub trait AlarmPort: Send + Sync {
    /// Lists the alerts of all Alertmanager instances, including silenced and inhibited ones, and the instances that
    /// did not answer. The loop compares successive polls. The result is unknown only if no instance answered.
    async fn poll_alerts(&self) -> Seen<AlarmsView>;

    /// Lists the silences that pitlane created, for all clusters. One answering Alertmanager suffices, because they
    /// share their silences.
    async fn list_silences(&self) -> Seen<SilencesView>;

    /// Makes pitlane's silence end at `until`, creating it if needed. An existing one is looked up first, so the call
    /// is idempotent.
    ///
    /// # Errors
    /// After [`PortError::TooSlow`], the silence may have been set anyway.
    async fn set_silence(&self, silence: &DesiredSilence, until: Time) -> Result<(), PortError>;

    /// Ends those of pitlane's silences that match `selector`. A silence that a person edited is left alone.
    async fn end_silence(&self, selector: &SilenceSelector) -> Result<(), PortError>;
}

/// Selects which of pitlane's silences to end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SilenceSelector {
    Mark(SilenceMark),
    Id(String),
}

/// Receives alert deliveries. It is implemented by a cluster's store, and by the router for several clusters.
#[async_trait]
pub trait AlertInbox: Send + Sync {
    /// Stores delivered alerts durably; see [`StorePort::ingest_alerts`].
    async fn ingest_alerts(&self, episodes: Vec<AlertEpisode>) -> Result<IngestCounts, PortError>;

    /// Stores a delivery that could not be parsed; see [`StorePort::save_unreadable_alert_delivery`].
    async fn save_unparsable_delivery(&self, body: &[u8], why: &str, at: Time) -> Result<(), PortError>;
}

#[async_trait]
impl<S: StorePort + ?Sized> AlertInbox for S {
    async fn ingest_alerts(&self, episodes: Vec<AlertEpisode>) -> Result<IngestCounts, PortError> {
        StorePort::ingest_alerts(self, episodes).await
    }

    async fn save_unparsable_delivery(&self, body: &[u8], why: &str, at: Time) -> Result<(), PortError> {
        StorePort::save_unreadable_alert_delivery(self, body, why, at).await
    }
}

/// How many alerts of a delivery were new, resolved or already known.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct IngestCounts {
    pub new: usize,
    pub resolved: usize,
    pub known: usize,
}
