//! Metrics of the store's automatic backups. They are registered only if backups are configured. Otherwise the time of
//! the last backup would never advance, and an alert on it would fire forever.

use pitlane_model::time::Time;
use prometheus::{Gauge, IntCounterVec, Opts, Registry};

use super::MetricResult;

pub(crate) struct BackupMetrics {
    outcomes: IntCounterVec,
    newest: Gauge,
}

impl BackupMetrics {
    /// # Errors
    /// The metrics are already registered in `registry`.
    pub(crate) fn new(registry: &Registry) -> MetricResult<Self> {
        let help = "Copies of the store by outcome.";
        let outcomes = IntCounterVec::new(Opts::new("pitlane_store_backups_total", help), &["outcome"])?;
        let newest = Gauge::new(
            "pitlane_store_last_backup_timestamp_seconds",
            "When the newest copy of the store was made, seconds since 1970; 0: there is none.",
        )?;
        registry.register(Box::new(outcomes.clone()))?;
        registry.register(Box::new(newest.clone()))?;
        // Create both series now, so that they are exported as 0 before the first backup.
        for outcome in ["made", "failed"] {
            outcomes.with_label_values(&[outcome]);
        }
        Ok(Self { outcomes, newest })
    }

    pub(crate) fn count_success(&self) {
        self.outcomes.with_label_values(&["made"]).inc();
    }

    pub(crate) fn count_failure(&self) {
        self.outcomes.with_label_values(&["failed"]).inc();
    }

    pub(crate) fn set_newest_backup_time(&self, at: Time) {
        self.newest.set(at.as_second() as f64);
    }
}
