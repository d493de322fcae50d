//! pitlane's own telemetry: log lines on stderr, and metrics for Prometheus. Logs, metrics and the journal are
//! independent of each other.
//!
//! The values of metric labels come from enums, except for the label `node`. That label lets operators use
//! `pitlane_node_maintenance` to inhibit their own alerts about a node in maintenance.

mod backups;
mod drill;
mod hardware;
mod logging;
mod patches;
mod pins;
mod recovery;
mod schedules;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

pub(crate) use backups::BackupMetrics;
pub(crate) use drill::DrillSignal;
pub(crate) use logging::{LogLineFormat, init_logging};
use pitlane_model::api::views::ActiveConfig;
use pitlane_model::case::PhaseName;
use pitlane_model::observed::GuestKind;
use pitlane_model::seen::PortError;
use pitlane_model::step::StepOutcome;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::ReadingSource;
use pitlane_ports::{IngestCounts, LoopMetrics};
use prometheus::{
    Gauge, GaugeVec, Histogram, HistogramOpts, HistogramVec, IntCounter, IntCounterVec, IntGauge, IntGaugeVec, Opts,
    Registry,
};

/// The outcome of an alert webhook delivery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AlertDeliveryOutcome {
    Stored,
    /// Stored, but Alertmanager had truncated the list of alerts.
    Truncated,
    /// The body could not be parsed; it is kept for operators to inspect.
    Unreadable,
    TooLarge,
    /// Rejected because of overload; the sender must retry.
    Overloaded,
    /// The store failed; the sender must retry.
    NotStored,
}

/// The service's Prometheus metrics. The loop updates them and `/metrics` exports them.
#[derive(Clone, Debug)]
pub struct ServiceMetrics {
    registry: Registry,
    turns: IntCounter,
    turn_seconds: Histogram,
    pause_seconds: HistogramVec,
    last_turn: Gauge,
    leads: IntGauge,
    blind: IntGauge,
    cluster_stopped: IntGauge,
    looks: IntCounterVec,
    readings: GaugeVec,
    steps: IntCounterVec,
    cases: IntGaugeVec,
    waits: IntGaugeVec,
    person_needed: IntGaugeVec,
    concerns: IntGaugeVec,
    conditions: IntGaugeVec,
    owed: IntGaugeVec,
    overdue: IntGauge,
    unplaced: IntGaugeVec,
    deliveries: IntCounterVec,
    webhook_reports: IntCounterVec,
    episodes: IntCounterVec,
    notices: IntCounterVec,
    silent: IntGauge,
    maintenance: IntGaugeVec,
    paused: IntGauge,
    config_good: IntGauge,
    config_read: Gauge,
    config_restart: IntGauge,
    pub(crate) drill: DrillSignal,
    hardware: hardware::HardwareMetrics,
    patches: patches::PatchMetrics,
    pins: pins::PinMetrics,
    recovery: recovery::RecoveryMetrics,
    schedules: schedules::ScheduleMetrics,
}

/// Creating a metric fails only for a duplicate name, which is a bug.
type MetricResult<T> = Result<T, prometheus::Error>;

impl ServiceMetrics {
    /// # Errors
    /// Only because of a bug: the metric names are fixed and distinct.
    pub fn new() -> MetricResult<Self> {
        Self::for_cluster(None)
    }

    /// Creates the metrics for a process that serves a fleet. They omit the gauges of the loop, because each cluster
    /// exports its own.
    ///
    /// # Errors
    /// As for [`ServiceMetrics::new`].
    pub(crate) fn for_fleet() -> MetricResult<Self> {
        let metrics = Self::new()?;
        metrics.registry.unregister(Box::new(metrics.last_turn.clone()))?;
        metrics.registry.unregister(Box::new(metrics.leads.clone()))?;
        metrics.registry.unregister(Box::new(metrics.blind.clone()))?;
        metrics.registry.unregister(Box::new(metrics.cluster_stopped.clone()))?;
        Ok(metrics)
    }

    /// Creates the metrics. If `cluster` is given, every series carries it as a label.
    ///
    /// # Errors
    /// As for [`ServiceMetrics::new`].
    pub(crate) fn for_cluster(cluster: Option<&str>) -> MetricResult<Self> {
        let labels = cluster.map(|name| [("cluster".to_owned(), name.to_owned())].into());
        let registry = Registry::new_custom(None, labels)?;
        let counter = |name: &str, help: &str| -> MetricResult<IntCounter> {
            let metric = IntCounter::new(name, help)?;
            registry.register(Box::new(metric.clone()))?;
            Ok(metric)
        };
        let counters = |name: &str, help: &str, labels: &[&str]| -> MetricResult<IntCounterVec> {
            let metric = IntCounterVec::new(Opts::new(name, help), labels)?;
            registry.register(Box::new(metric.clone()))?;
            Ok(metric)
        };
        let gauge = |name: &str, help: &str| -> MetricResult<IntGauge> {
            let metric = IntGauge::new(name, help)?;
            registry.register(Box::new(metric.clone()))?;
            Ok(metric)
        };
        let gauges = |name: &str, help: &str, labels: &[&str]| -> MetricResult<IntGaugeVec> {
            let metric = IntGaugeVec::new(Opts::new(name, help), labels)?;
            registry.register(Box::new(metric.clone()))?;
            Ok(metric)
        };
        let readings = GaugeVec::new(
            Opts::new("pitlane_last_reading_timestamp_seconds", "When each source was read last, seconds since 1970."),
            &["source"],
        )?;
        registry.register(Box::new(readings.clone()))?;
        let turn_seconds = Histogram::with_opts(
            HistogramOpts::new(
                "pitlane_turn_seconds",
                "Duration of a poll cycle, from reading the cluster to the last step.",
            )
            .buckets(vec![0.01, 0.05, 0.1, 0.5, 1.0, 2.5, 5.0, 10.0, 20.0, 60.0]),
        )?;
        registry.register(Box::new(turn_seconds.clone()))?;
        let pause_seconds = HistogramVec::new(
            HistogramOpts::new(
                "pitlane_guest_pause_seconds",
                "How long a move stopped a container, or at least paused a VM, by the task's log.",
            )
            .buckets(vec![0.01, 0.03, 0.1, 0.3, 1.0, 3.0, 10.0, 30.0, 100.0, 300.0]),
            &["kind"],
        )?;
        registry.register(Box::new(pause_seconds.clone()))?;
        let last_turn =
            Gauge::new("pitlane_last_turn_timestamp_seconds", "When the last poll cycle ended, seconds since 1970.")?;
        registry.register(Box::new(last_turn.clone()))?;
        let config_read = Gauge::new(
            "pitlane_config_last_reload_success_timestamp_seconds",
            "When the active configuration was loaded, seconds since 1970.",
        )?;
        registry.register(Box::new(config_read.clone()))?;
        let metrics = Self {
            turns: counter("pitlane_turns_total", "Poll cycles of the control loop.")?,
            turn_seconds,
            pause_seconds,
            last_turn,
            leads: gauge(
                "pitlane_leads",
                "1 while this instance is the leader for the cluster, 0 while it is on standby.",
            )?,
            blind: gauge("pitlane_blind", "1 while the cluster cannot be read, unless it is stopped.")?,
            cluster_stopped: gauge(
                "pitlane_cluster_stopped",
                "1 from the order to stop the whole cluster until it is started.",
            )?,
            readings,
            looks: counters("pitlane_looks_total", "Polls of each source by outcome.", &["source", "outcome"])?,
            steps: counters("pitlane_steps_total", "Steps taken by outcome.", &["action", "outcome"])?,
            cases: gauges("pitlane_cases", "Open cases in each phase.", &["phase"])?,
            waits: gauges("pitlane_waits", "Open cases by the reason they are waiting.", &["wait"])?,
            person_needed: gauges("pitlane_person_needed", "1 while an operator has to act for this node.", &["node"])?,
            concerns: gauges("pitlane_concerns", "Concerns of the assessment by kind.", &["kind"])?,
            conditions: gauges(
                "pitlane_node_condition",
                "1 for the condition that this node is in.",
                &["node", "condition"],
            )?,
            owed: gauges("pitlane_owed", "Changes to the cluster that pitlane has yet to undo.", &["what"])?,
            overdue: gauge("pitlane_owed_overdue", "Flags held for longer than was promised.")?,
            unplaced: gauges("pitlane_unplaced_alerts", "Alerts that lead to no fault.", &["why"])?,
            deliveries: counters("pitlane_deliveries_total", "Deliveries of alerts by outcome.", &["outcome"])?,
            webhook_reports: counters(
                "pitlane_webhook_reports_total",
                "Reports of other monitoring systems by outcome.",
                &["outcome"],
            )?,
            episodes: counters("pitlane_episodes_total", "Alert firings reported to pitlane.", &["outcome"])?,
            notices: counters("pitlane_notices_total", "Notification delivery attempts by outcome.", &["outcome"])?,
            silent: gauge("pitlane_channels_silent", "Channels that notifications do not reach.")?,
            maintenance: gauges(
                "pitlane_node_maintenance",
                "1 while pitlane has this node out; inhibit your own alerts by it.",
                &["node"],
            )?,
            paused: gauge("pitlane_paused", "1 while the kill switch is pulled.")?,
            config_good: gauge(
                "pitlane_config_last_reload_successful",
                "0 while the configuration on disk is invalid and the previous one is in effect.",
            )?,
            hardware: hardware::HardwareMetrics::new(&registry)?,
            patches: patches::PatchMetrics::new(&registry)?,
            drill: DrillSignal::new(&registry)?,
            pins: pins::PinMetrics::new(&registry)?,
            recovery: recovery::RecoveryMetrics::new(&registry)?,
            schedules: schedules::ScheduleMetrics::new(&registry)?,
            config_read,
            config_restart: gauge(
                "pitlane_config_needs_restart",
                "Keys of the configuration on disk that take effect only after a restart.",
            )?,
            registry,
        };
        if cluster.is_some() {
            // In a fleet, the configuration metrics are exported once by the process, which reloads all clusters.
            // Remove them from this cluster's registry.
            metrics.registry.unregister(Box::new(metrics.config_good.clone()))?;
            metrics.registry.unregister(Box::new(metrics.config_read.clone()))?;
            metrics.registry.unregister(Box::new(metrics.config_restart.clone()))?;
        }
        for phase in PhaseName::ALL.iter().filter(|phase| **phase != PhaseName::Closed) {
            metrics.cases.with_label_values(&[&phase.to_string()]).set(0);
        }
        Ok(metrics)
    }

    /// All metrics in Prometheus's text format.
    #[cfg(test)]
    pub(crate) fn encode_text(&self) -> String {
        prometheus::TextEncoder::new().encode_to_string(&self.registry.gather()).unwrap_or_default()
    }

    /// Records whether this instance leads the cluster. If it does not, the cluster's gauges are reset, because nothing
    /// would update them. A stale gauge that shows a node in maintenance would inhibit that node's alerts forever.
    pub(crate) fn set_leading(&self, is_leader: bool) {
        self.leads.set(i64::from(is_leader));
        if !is_leader {
            self.update_gauges(&TurnSnapshot::before_first_turn());
            self.readings.reset();
        }
    }

    /// The registry, for code that exports the metrics or adds its own.
    pub fn registry(&self) -> Registry {
        self.registry.clone()
    }

    fn update_gauges(&self, snapshot: &TurnSnapshot) {
        let mut phases: BTreeMap<PhaseName, i64> = BTreeMap::new();
        let mut waits: BTreeMap<&str, i64> = BTreeMap::new();
        let mut owed = [("maintenance", 0), ("noout", 0), ("guest", 0), ("work_order", 0), ("silence", 0)];
        let mut overdue = 0;
        let mut out = BTreeSet::new();
        for case in &snapshot.state.cases {
            *phases.entry(case.phase.name()).or_default() += 1;
            if let Some(wait) = &case.wait {
                *waits.entry(wait.name()).or_default() += 1;
            }
            owed[0].1 += i64::from(case.owed.maintenance.is_some());
            owed[1].1 += i64::from(case.owed.noout.is_some());
            owed[2].1 += case.owed.guests_to_return().count() as i64;
            owed[3].1 += i64::from(case.owed.work_order.is_some());
            owed[4].1 += i64::from(case.owed.silence.as_ref().is_some_and(|silence| !silence.left));
            let debts = case.owed.maintenance.iter().chain(case.owed.noout.iter().map(|(_, debt)| debt));
            if !snapshot.display.time_boxes.get(&case.id).is_some_and(|limit| limit.is_suspended()) {
                overdue += debts.filter(|debt| debt.alarm_at <= snapshot.turn_at).count() as i64;
            }
            if case.is_holding_node() {
                out.insert(case.node.as_str());
            }
        }
        let stop = snapshot.state.stop_in_force();
        if let Some(stop) = stop {
            owed[1].1 += stop.owed_noout.len() as i64;
            owed[2].1 += stop.scope.owed_guests().count() as i64;
            out.extend(stop.scope.nodes.keys().map(|node| node.as_str()));
        }
        self.cluster_stopped.set(i64::from(stop.is_some()));
        for phase in PhaseName::ALL.iter().filter(|phase| **phase != PhaseName::Closed) {
            let count = phases.get(phase).copied().unwrap_or(0);
            self.cases.with_label_values(&[&phase.to_string()]).set(count);
        }
        replace_series(&self.waits, waits.iter().map(|(wait, n)| (*wait, *n)));
        replace_series(&self.owed, owed);
        self.overdue.set(overdue);
        self.hardware.update_from_snapshot(snapshot);
        self.patches.update_from_snapshot(snapshot);
        self.pins.update_from_snapshot(snapshot);
        self.recovery.update_from_state(&snapshot.state);
        self.schedules.update_from_ledger(&snapshot.state.schedules);
        let mut unplaced = [("no_policy", 0), ("no_node", 0), ("conflict", 0), ("unseen", 0)];
        for (kind, count) in &mut unplaced {
            let listed =
                snapshot.display.unplaced.iter().filter(|alert| alert.why.metric_category_label() == *kind).count();
            let more = snapshot.display.unplaced_more.get(*kind).copied().unwrap_or_default();
            *count = i64::try_from(listed + more).unwrap_or(i64::MAX);
        }
        replace_series(&self.unplaced, unplaced);
        replace_series(&self.maintenance, out.into_iter().map(|node| (node, 1)));
        let situations = snapshot.node_situations();
        let assessment = snapshot.assessment_at(snapshot.turn_at);
        replace_series(&self.person_needed, assessment.nodes_needing_operator().iter().map(|node| (node.as_str(), 1)));
        self.concerns.reset();
        for concern in &assessment.concerns {
            let kind = serde_json::json!(concern.kind);
            self.concerns.with_label_values(&[kind.as_str().unwrap_or_default()]).inc();
        }
        self.conditions.reset();
        for situation in &situations {
            self.conditions.with_label_values(&[situation.node.as_str(), situation.condition.name()]).set(1);
        }
        self.blind.set(i64::from(snapshot.unexpected_read_error().is_some()));
        let seen = &snapshot.observed;
        for (source, at) in [
            (ReadingSource::Cluster, seen.pve.first.observed_at()),
            (ReadingSource::Ha, seen.pve.ha.observed_at()),
            (ReadingSource::Ceph, seen.ceph.observed_at()),
            (ReadingSource::Helper, seen.helper.observed_at()),
            (ReadingSource::Alarms, seen.alarms.observed_at()),
        ] {
            // A source that cannot be read keeps the time of its last successful reading.
            if let Some(at) = at {
                self.readings.with_label_values(&[&source_label(&source)]).set(at.as_millisecond() as f64 / 1000.0);
            }
        }
        self.silent.set(i64::try_from(snapshot.state.silent.len()).unwrap_or(i64::MAX));
        self.paused.set(i64::from(snapshot.state.paused.is_some() || snapshot.observed.kill_file));
    }

    /// Counts one attempt to deliver a notice.
    pub(crate) fn count_notice_attempt(&self, result: &Result<(), PortError>) {
        self.notices.with_label_values(&[result.as_ref().err().map_or("done", PortError::metric_label)]).inc();
    }

    pub(crate) fn count_alert_delivery(&self, outcome: AlertDeliveryOutcome) {
        let outcome = match outcome {
            AlertDeliveryOutcome::Stored => "stored",
            AlertDeliveryOutcome::Truncated => "truncated",
            AlertDeliveryOutcome::Unreadable => "unreadable",
            AlertDeliveryOutcome::TooLarge => "too_large",
            AlertDeliveryOutcome::Overloaded => "not_now",
            AlertDeliveryOutcome::NotStored => "not_stored",
        };
        self.deliveries.with_label_values(&[outcome]).inc();
    }

    pub(crate) fn count_webhook_report(&self, outcome: &str) {
        self.webhook_reports.with_label_values(&[outcome]).inc();
    }

    /// Records the result of loading the configuration, at startup or on a reload.
    pub(crate) fn record_config_status(&self, config: &ActiveConfig) {
        self.config_good.set(i64::from(config.refused.is_none()));
        self.config_read.set(config.since.as_millisecond() as f64 / 1000.0);
        self.config_restart.set(config.needs_restart.len() as i64);
    }

    /// Counts the new, resolved and already known alerts of a stored delivery.
    pub(crate) fn count_ingested_alerts(&self, counts: &IngestCounts) {
        for (outcome, n) in [("new", counts.new), ("resolved", counts.resolved), ("known", counts.known)] {
            self.episodes.with_label_values(&[outcome]).inc_by(n as u64);
        }
    }
}

impl LoopMetrics for ServiceMetrics {
    /// Records the turn's duration, and updates every gauge from its snapshot.
    fn record_turn(&self, took: Duration, snapshot: &TurnSnapshot) {
        self.turns.inc();
        self.turn_seconds.observe(took.as_secs_f64());
        self.last_turn.set(snapshot.turn_at.as_millisecond() as f64 / 1000.0);
        self.update_gauges(snapshot);

        for (kind, millis) in &snapshot.display.new_pauses {
            let label = if *kind == GuestKind::Qemu { "vm" } else { "container" };
            self.pause_seconds.with_label_values(&[label]).observe(*millis as f64 / 1000.0);
        }
    }

    fn record_read(&self, source: ReadingSource, outcome: Result<(), &PortError>) {
        self.looks
            .with_label_values(&[source_label(&source).as_str(), outcome.err().map_or("ok", PortError::metric_label)])
            .inc();
    }

    fn record_step(&self, action_name: &str, outcome: &StepOutcome) {
        let outcome = match outcome {
            StepOutcome::Owed => "owed",
            StepOutcome::Done { .. } => "done",
            StepOutcome::Failed { trouble: error } => error.metric_label(),
            StepOutcome::Expired => "expired",
        };
        self.steps.with_label_values(&[action_name, outcome]).inc();
    }
}

/// Replaces all series of the gauge with these labels and values.
fn replace_series<'a>(gauge: &IntGaugeVec, values_by_label: impl IntoIterator<Item = (&'a str, i64)>) {
    gauge.reset();
    for (label, value) in values_by_label {
        gauge.with_label_values(&[label]).set(value);
    }
}

/// The source's serialised name, for use as a label value.
fn source_label(source: &ReadingSource) -> String {
    serde_json::to_value(source).ok().and_then(|v| v.as_str().map(str::to_owned)).unwrap_or_default()
}
