//! What the webhook does for a drill: it keeps the drill's alert apart from real ones, and notes a refused token.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use async_trait::async_trait;
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use http::StatusCode;
use pitlane_model::alert::AlertEpisode;
use pitlane_model::alert::drill::{DRILL_ID_LABEL, is_drill_alert};
use pitlane_model::api::drill::ReceivedDrillAlert;
use pitlane_model::record::{Record, RecordFilter};
use pitlane_model::seen::PortError;
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::time::{Time, age_at};
use pitlane_ports::{AlertInbox, IngestCounts, RecordPort};

use crate::service::telemetry::DrillSignal;

/// The next drill removes received alerts that are older.
const ALERT_RETENTION: Duration = Duration::from_secs(3600);

/// Stores a drill's alert as a record, which no turn reads.
pub(crate) struct DrillFilter {
    pub inbox: Arc<dyn AlertInbox>,
    pub records: Arc<dyn RecordPort>,
}

#[async_trait]
impl AlertInbox for DrillFilter {
    async fn ingest_alerts(&self, mut episodes: Vec<AlertEpisode>) -> Result<IngestCounts, PortError> {
        let drills: Vec<AlertEpisode> = episodes.extract_if(.., |episode| is_drill_alert(&episode.labels)).collect();
        let counts = self.inbox.ingest_alerts(episodes).await?;
        let Some(at) = drills.first().map(|episode| episode.received_at) else { return Ok(counts) };

        let mut outdated: Vec<ReceivedDrillAlert> = self.records.read_records(RecordFilter::All).await?;
        outdated.retain(|alert| age_at(at, alert.at) > ALERT_RETENTION);
        let mut writes: Vec<_> = outdated.iter().map(Record::to_removal).collect();
        for AlertEpisode { labels, .. } in drills {
            let id = sanitize_name(labels.get(DRILL_ID_LABEL).unwrap_or_default());
            writes.push(ReceivedDrillAlert { id, at, labels }.to_write());
        }
        self.records.write_records(writes).await?;
        Ok(counts)
    }

    async fn save_unparsable_delivery(&self, body: &[u8], why: &str, at: Time) -> Result<(), PortError> {
        self.inbox.save_unparsable_delivery(body, why, at).await
    }
}

/// The body of a refused delivery is never read, so every cluster's drill learns of it.
pub(crate) async fn note_refused_token(
    State(signals): State<Arc<[DrillSignal]>>,
    request: Request,
    next: Next,
) -> Response {
    let is_delivery = request.method() == http::Method::POST && request.uri().path().ends_with("/alerts/alertmanager");
    let response = next.run(request).await;
    if is_delivery
        && matches!(response.status(), StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN | StatusCode::TOO_MANY_REQUESTS)
    {
        signals.iter().for_each(|signal| signal.was_token_refused.store(true, Ordering::SeqCst));
    }
    response
}
