//! Notifications to systemd: ready, watchdog, reloading and stopping. Without systemd they do nothing.
//!
//! Only the loop feeds the watchdog: after each read, after each step, and while it waits for its next turn. A hung
//! loop therefore triggers the watchdog even if the rest of the process still responds.

use std::sync::Arc;
use std::time::Duration;

use pitlane_model::seen::PortError;
use pitlane_model::step::StepOutcome;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::ReadingSource;
use pitlane_ports::LoopMetrics;
use sd_notify::NotifyState;
use tokio::sync::watch;

use crate::service::telemetry::ServiceMetrics;

/// Records the loop's metrics, and feeds systemd's watchdog each time.
pub(crate) struct WatchdogMetrics {
    metrics: Arc<ServiceMetrics>,
    begun: watch::Sender<bool>,
}

/// Wraps the metrics. The returned receiver becomes `true` when the first turn has begun.
pub(crate) fn watchdog_metrics_and_first_turn_signal(
    metrics: Arc<ServiceMetrics>,
) -> (Arc<WatchdogMetrics>, watch::Receiver<bool>) {
    let (begun, receiver) = watch::channel(false);
    (Arc::new(WatchdogMetrics { metrics, begun }), receiver)
}

impl LoopMetrics for WatchdogMetrics {
    fn record_turn_start(&self) {
        self.begun.send_replace(true);
        notify_systemd(&[NotifyState::Watchdog]);
    }

    fn record_idle_tick(&self) {
        notify_systemd(&[NotifyState::Watchdog]);
    }

    fn record_turn(&self, took: Duration, snapshot: &TurnSnapshot) {
        self.metrics.record_turn(took, snapshot);
        notify_systemd(&[NotifyState::Watchdog, NotifyState::Status(&systemd_status_line(snapshot))]);
    }

    fn record_read(&self, source: ReadingSource, outcome: Result<(), &PortError>) {
        self.metrics.record_read(source, outcome);
        notify_systemd(&[NotifyState::Watchdog]);
    }

    fn record_step(&self, action_name: &str, outcome: &StepOutcome) {
        self.metrics.record_step(action_name, outcome);
        notify_systemd(&[NotifyState::Watchdog]);
    }
}

/// The status line that `systemctl status` shows.
fn systemd_status_line(snapshot: &TurnSnapshot) -> String {
    if let Some(stop) = snapshot.display.assessment.find_cluster_stop() {
        return stop.headline.clone();
    }
    match (snapshot.cluster_read_error(), snapshot.state.cases.len()) {
        (Some(why), _) => format!("the cluster cannot be read: {}", why.metric_label()),
        (None, 1) => "1 open case".to_owned(),
        (None, n) => format!("{n} open cases"),
    }
}

/// Tells systemd that the listener is up and the first turn has begun, or that a reload has finished.
pub(crate) fn notify_ready() {
    notify_systemd(&[NotifyState::Ready]);
}

pub(crate) fn notify_stopping() {
    notify_systemd(&[NotifyState::Stopping]);
}

/// Tells systemd that a reload has begun; [`notify_ready`] ends it.
pub(crate) fn notify_reloading() {
    match NotifyState::monotonic_usec_now() {
        Ok(now) => notify_systemd(&[NotifyState::Reloading, now]),
        // Without a timestamp, skip the reload notification, because systemd requires one in it.
        Err(error) => tracing::warn!(error = %error, "the clock for systemd cannot be read: {error}"),
    }
}

fn notify_systemd(states: &[NotifyState]) {
    // Only log a failure: the service works without systemd.
    if let Err(error) = sd_notify::notify(states) {
        tracing::debug!(error = %error, "the service manager was not told: {error}");
    }
}
