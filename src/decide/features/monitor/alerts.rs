//! Turns the findings about a node's parts into alert episodes. An alert fires while any source reports its part, so a
//! fault that several sources see is one episode.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::alert::AlertEpisode;
use pitlane_model::alert::labels::Labels;
use pitlane_model::ids::NodeName;
use pitlane_model::monitor::labels::{
    AlertOrigin, BMC_CONNECTION_PART, BMC_REFUSAL_LABEL, BMC_UNREACHABLE_ALERT, ORIGIN_LABEL,
};
use pitlane_model::monitor::reading::{MonitorSource, PartClass};
use pitlane_model::monitor::record::{FindingSeverity, PartId, TrackedAlert};
use pitlane_model::seen::PortError;
use pitlane_model::time::{Time, age_at, time_after};
use sha2::{Digest as _, Sha256};

use super::identity::name_of_unidentified_part;
use super::node::NodeMonitor;
use crate::view::ConversionResult;

/// How long the end of an alert is remembered, so that a log entry that arrives late is not dated before it.
const ENDED_KEPT: Duration = Duration::from_secs(24 * 3600);

impl NodeMonitor {
    /// Starts and ends alerts so that they match the findings. `at` is when the change happened.
    pub(super) fn update_alerts(&mut self, at: Time, now: Time) {
        self.drop_parts_without_history();
        let wanted = self.severity_by_alert();
        let node = &self.record.node;
        let bmc_failure =
            self.hardware.sources.get(&MonitorSource::BmcSummary).and_then(|status| status.failure.as_ref());
        let outbox = &mut self.record.outbox;

        for (_, alert) in self.record.alerts.iter_mut().filter(|(id, _)| !wanted.contains_key(*id)) {
            if !alert.firing.is_empty() {
                let end = advance_change_time(alert, at);
                alert.firing.drain(..).for_each(|episode| put_in_outbox(outbox, ended_episode(&episode, end)));
            }
        }

        for (id, severity) in wanted {
            let never_fired = || TrackedAlert { firing: Vec::new(), changed_at: Time::MIN };
            let alert = self.record.alerts.entry(id.clone()).or_insert_with(never_fired);
            let is_critical = |episode: &AlertEpisode| episode.labels.get("severity") == Some("critical");
            // An alert that fires gets a second episode only when a warning becomes critical.
            let is_escalation = !alert.firing.is_empty();
            if is_escalation && (severity == FindingSeverity::Warning || alert.firing.iter().any(is_critical)) {
                continue;
            }

            let episode = AlertEpisode {
                fingerprint: fingerprint_of_alert(node, &id, is_escalation).into(),
                labels: labels_of_alert(node, &id, severity, bmc_failure),
                starts_at: advance_change_time(alert, at),
                received_at: now,
                ends_at: None,
                annotations: Default::default(),
            };
            alert.firing.push(episode.clone());
            put_in_outbox(outbox, episode);
        }

        let is_watched = !self.hardware.sources.is_empty();
        let is_recent = |alert: &TrackedAlert| is_watched && age_at(now, alert.changed_at) < ENDED_KEPT;
        self.record.alerts.retain(|_, alert| !alert.firing.is_empty() || is_recent(alert));
    }

    fn severity_by_alert(&self) -> BTreeMap<PartId, FindingSeverity> {
        let mut wanted = BTreeMap::new();
        for (id, part) in &self.record.parts {
            if let Some(severity) = part.findings.values().max()
                && !self.is_ignored(id)
            {
                let worst = wanted.entry(self.alert_id_of_part(id)).or_insert(*severity);
                *worst = (*worst).max(*severity);
            }
        }
        if self.record.is_bmc_silent {
            let connection = PartId { class: PartClass::System, name: BMC_CONNECTION_PART.to_owned() };
            if !self.is_ignored(&connection) {
                wanted.insert(connection, FindingSeverity::Warning);
            }
        }
        wanted
    }

    pub(super) fn alert_id_of_part(&self, id: &PartId) -> PartId {
        let part = self.record.parts.get(id);
        let alias = part.and_then(|part| name_of_unidentified_part(id, part).or_else(|| part.alias.clone()));
        PartId { class: id.class, name: alias.unwrap_or_else(|| id.name.clone()) }
    }
}

/// The episode with this end, in whole milliseconds as the store expects of a reported end.
pub fn ended_episode(episode: &AlertEpisode, end: Time) -> AlertEpisode {
    AlertEpisode { ends_at: Some(in_whole_milliseconds(end).max(episode.starts_at)), ..episode.clone() }
}

fn advance_change_time(alert: &mut TrackedAlert, at: Time) -> Time {
    alert.changed_at = in_whole_milliseconds(at).max(time_after(alert.changed_at, Duration::from_millis(1)));
    alert.changed_at
}

fn in_whole_milliseconds(time: Time) -> Time {
    Time::from_millisecond(time.as_millisecond()).or_fallback(time)
}

fn put_in_outbox(outbox: &mut Vec<AlertEpisode>, episode: AlertEpisode) {
    outbox.retain(|waiting| waiting.starts_at != episode.starts_at || waiting.fingerprint != episode.fingerprint);
    outbox.push(episode);
}

/// Firings are counted by fingerprint. So every firing of a part begins under the same one, whatever its severity, and
/// the episode that is added when it becomes critical has another.
fn fingerprint_of_alert(node: &NodeName, id: &PartId, is_escalation: bool) -> String {
    let identity = format!("pitlane-monitor\n{node}\n{}\n{}\n{is_escalation}", id.class.alarm_class(), id.name);
    hex::encode(&Sha256::digest(identity)[..8])
}

pub(crate) fn labels_of_alert(
    node: &NodeName,
    id: &PartId,
    severity: FindingSeverity,
    bmc_failure: Option<&PortError>,
) -> Labels {
    let name = match id.class {
        PartClass::Fan => "FanUnhealthy",
        PartClass::PowerSupply => "PowerSupplyUnhealthy",
        PartClass::Temperature => "TemperatureOutOfRange",
        PartClass::Memory => "MemoryUnhealthy",
        PartClass::StorageController => "StorageControllerUnhealthy",
        PartClass::Disk => "DiskUnhealthy",
        PartClass::ZfsPool => "ZfsPoolUnhealthy",
        PartClass::System if id.name == BMC_CONNECTION_PART => BMC_UNREACHABLE_ALERT,
        PartClass::System => "SystemUnhealthy",
    };
    let severity = match severity {
        FindingSeverity::Warning => "warning",
        FindingSeverity::Critical => "critical",
    };

    let mut labels = vec![
        ("alarm_class", id.class.alarm_class()),
        ("alertname", name),
        ("component", id.name.as_str()),
        ("node", node.as_str()),
        (ORIGIN_LABEL, AlertOrigin::Monitor.label_value().unwrap_or_default()),
        ("severity", severity),
    ];
    if name == BMC_UNREACHABLE_ALERT
        && let Some(PortError::Refused(why)) = bmc_failure
    {
        labels.push((BMC_REFUSAL_LABEL, why.as_str()));
    }
    Labels::from_pairs(labels)
}
