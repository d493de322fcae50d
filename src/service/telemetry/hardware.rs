//! Metrics of the hardware monitor. They are computed at each scrape, so a site without Prometheus pays nothing for
//! them. While the monitor is off there are none.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use pitlane_model::api::hardware::{SourceState, collect_part_groups};
use pitlane_model::ids::NodeName;
use pitlane_model::monitor::reading::{MonitorSource, PartHealth};
use pitlane_model::monitor::status::{NodeHardware, SharedNodeHardware};
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;
use prometheus::core::{Collector, Desc};
use prometheus::proto::MetricFamily;
use prometheus::{IntGaugeVec, Opts, Registry};

use super::MetricResult;

#[derive(Clone, Debug)]
pub(crate) struct HardwareMetrics {
    last_turn: Arc<Mutex<(Time, BTreeMap<NodeName, SharedNodeHardware>)>>,
    source_up: IntGaugeVec,
    read_at: IntGaugeVec,
    parts: IntGaugeVec,
}

impl HardwareMetrics {
    pub(crate) fn new(registry: &Registry) -> MetricResult<Self> {
        let gauges = |name: &str, help: &str, label: &str| IntGaugeVec::new(Opts::new(name, help), &["node", label]);
        let metrics = Self {
            last_turn: Arc::new(Mutex::new((Time::MIN, BTreeMap::new()))),
            source_up: gauges(
                "pitlane_monitor_source_up",
                "1 while this source of the hardware monitor has a current reading of the node.",
                "source",
            )?,
            read_at: gauges(
                "pitlane_monitor_reading_timestamp_seconds",
                "When the oldest reading of this source was taken, seconds since 1970.",
                "source",
            )?,
            parts: gauges("pitlane_monitor_parts", "The node's parts by health, as the monitor reads them.", "health")?,
        };
        registry.register(Box::new(metrics.clone()))?;
        Ok(metrics)
    }

    pub(crate) fn update_from_snapshot(&self, snapshot: &TurnSnapshot) {
        let readings = (snapshot.turn_at, snapshot.observed.hardware.clone());
        *self.last_turn.lock().unwrap_or_else(PoisonError::into_inner) = readings;
    }

    fn set_node_gauges(&self, node: &str, hardware: &NodeHardware, now: Time) {
        for (source, status) in &hardware.sources {
            let state = SourceState::from_status(status, now);
            if state == SourceState::Absent {
                continue;
            }
            let labels = [node, source_label(*source)];
            self.source_up.with_label_values(&labels).set(i64::from(state == SourceState::Current));
            if let Some(at) = status.read_at {
                self.read_at.with_label_values(&labels).set(at.as_second());
            }
        }
        let groups = collect_part_groups(hardware, std::iter::empty(), |_, _| false, now);
        for (health, label) in [
            (PartHealth::Good, "good"),
            (PartHealth::Warning, "warning"),
            (PartHealth::Critical, "critical"),
            (PartHealth::Unknown, "unknown"),
        ] {
            let count: usize = groups.iter().map(|group| group.count_parts(health)).sum();
            self.parts.with_label_values(&[node, label]).set(i64::try_from(count).unwrap_or(i64::MAX));
        }
    }

    fn all_gauges(&self) -> [&IntGaugeVec; 3] {
        [&self.source_up, &self.read_at, &self.parts]
    }
}

impl Collector for HardwareMetrics {
    fn desc(&self) -> Vec<&Desc> {
        self.all_gauges().into_iter().flat_map(Collector::desc).collect()
    }

    fn collect(&self) -> Vec<MetricFamily> {
        // The lock is held throughout, so that two scrapes do not reset each other's series.
        let last_turn = self.last_turn.lock().unwrap_or_else(PoisonError::into_inner);
        let (turn_at, nodes) = &*last_turn;
        self.all_gauges().into_iter().for_each(IntGaugeVec::reset);
        for (node, hardware) in nodes {
            self.set_node_gauges(node.as_str(), hardware, *turn_at);
        }
        self.all_gauges().into_iter().flat_map(Collector::collect).collect()
    }
}

fn source_label(source: MonitorSource) -> &'static str {
    match source {
        MonitorSource::DiskList => "disk-list",
        MonitorSource::Smart => "smart",
        MonitorSource::ZfsPools => "zfs-pools",
        MonitorSource::CephDevices => "ceph-devices",
        MonitorSource::BmcSummary => "bmc-summary",
        MonitorSource::BmcDetails => "bmc-details",
        MonitorSource::BmcEventLog => "bmc-event-log",
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::monitor::reading::{PartClass, PartReading, PartReadings};
    use pitlane_model::monitor::status::SourceStatus;
    use pitlane_model::seen::PortError;
    use pitlane_model::time::Period;

    use super::super::ServiceMetrics;
    use super::*;

    #[test]
    fn the_monitors_series_exist_only_while_the_leader_has_readings() {
        let metrics = ServiceMetrics::new().expect("distinct names");
        let mut snapshot = TurnSnapshot::before_first_turn();
        snapshot.turn_at = Time::from_second(1_000).expect("in range");
        metrics.update_gauges(&snapshot);
        assert!(!metrics.encode_text().contains("pitlane_monitor_"));

        let status = |class, health, read_at, failure| SourceStatus {
            readings: PartReadings { parts: vec![PartReading::new(class, "part", health, "")], unread: [].into() },
            read_at: Time::from_second(read_at).ok(),
            max_age: Period::mins(3),
            failure,
        };
        let no_zfs = status(PartClass::ZfsPool, PartHealth::Good, 990, Some(PortError::NotFound("no ZFS".into())));
        let sources = [
            (MonitorSource::BmcSummary, status(PartClass::Fan, PartHealth::Critical, 990, None)),
            (MonitorSource::Smart, status(PartClass::Disk, PartHealth::Good, 100, None)),
            (MonitorSource::ZfsPools, SourceStatus { readings: PartReadings::default(), ..no_zfs }),
        ];
        snapshot
            .observed
            .hardware
            .insert("pve1".into(), NodeHardware { sources: sources.into(), ..Default::default() }.into());
        metrics.update_gauges(&snapshot);
        let text = metrics.encode_text();
        for line in [
            r#"pitlane_monitor_source_up{node="pve1",source="bmc-summary"} 1"#,
            r#"pitlane_monitor_source_up{node="pve1",source="smart"} 0"#,
            r#"pitlane_monitor_reading_timestamp_seconds{node="pve1",source="smart"} 100"#,
            r#"pitlane_monitor_parts{health="critical",node="pve1"} 1"#,
            r#"pitlane_monitor_parts{health="good",node="pve1"} 0"#,
            r#"pitlane_monitor_parts{health="unknown",node="pve1"} 1"#,
        ] {
            assert!(text.contains(line), "{line} is not in\n{text}");
        }
        assert!(!text.contains("zfs-pools"), "{text}");

        metrics.set_leading(false);
        assert!(!metrics.encode_text().contains("pitlane_monitor_"));
    }
}
