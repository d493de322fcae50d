//! The metric that raises a drill's alert. It lives only in memory and only while the drill keeps asking, so the alert
//! ends by itself if the command or the service is killed.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use prometheus::{IntGaugeVec, Opts, Registry};

use super::MetricResult;

/// Longer than the slowest test of a link, which waits for several answers of ten seconds at most.
const SERIES_LIFETIME: Duration = Duration::from_secs(45);

#[derive(Clone, Debug)]
pub(crate) struct DrillSignal {
    pub(super) requests: IntGaugeVec,
    /// Whether the webhook has refused a sender's token since the latest drill began.
    pub was_token_refused: Arc<AtomicBool>,
}

impl DrillSignal {
    pub(crate) fn new(registry: &Registry) -> MetricResult<Self> {
        let options = Opts::new("pitlane_drill", "Above 0 while a drill waits for its alert.");
        // Prometheus would rename a label `node` if the scrape target has one too.
        let requests = IntGaugeVec::new(options, &["drill", "drill_node"])?;
        registry.register(Box::new(requests.clone()))?;
        Ok(Self { requests, was_token_refused: Arc::default() })
    }

    pub(crate) fn raise_or_renew(&self, id: String, node: String) {
        let series = self.requests.with_label_values(&[id.as_str(), node.as_str()]);
        if series.get() == 0 {
            self.was_token_refused.store(false, Ordering::SeqCst);
        }
        series.inc();

        let requests = self.requests.clone();
        tokio::spawn(async move {
            tokio::time::sleep(SERIES_LIFETIME).await;
            series.dec();
            if series.get() == 0 {
                // This fails only if the series is gone already.
                let _ = requests.remove_label_values(&[id.as_str(), node.as_str()]);
            }
        });
    }
}
