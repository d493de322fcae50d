//! The one answer to "would pitlane notice that this node's fan has failed?": a source must have a current reading of
//! a fan, and the alert that would follow must become a fault of that node.

mod prometheus;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use pitlane_model::fan_watch::{
    BmcFans, ClusterWatch, FanReading, FanSource, FanWatch, OwnEvidence, PrometheusAlerting, WatchProblem,
};
use pitlane_model::ids::NodeName;
use pitlane_model::monitor::reading::{MonitorSource, PartClass};
use pitlane_model::monitor::record::{FindingSeverity, PartId};
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::rules::{AlarmsSetup, Rules};
use pitlane_model::seen::PortError;

use super::monitor::labels_of_alert;
use crate::view::{ResolverCluster, map_alert_to_fault};

pub struct WatchEvidence<'a> {
    pub members: &'a ClusterSnapshot,
    /// `None` if no service can be asked.
    pub own: Option<&'a OwnEvidence>,
    /// `None` until Prometheus has been asked.
    pub prometheus: Option<Result<&'a PrometheusAlerting, &'a PortError>>,
    /// Why the last poll of Alertmanager failed.
    pub alertmanager_failure: Option<&'a PortError>,
}

pub fn judge_fan_watch(evidence: &WatchEvidence, rules: &Rules) -> ClusterWatch {
    let has_prometheus_alerts = has_prometheus_alerts(evidence, rules);
    let mut by_prometheus = BTreeMap::new();
    let mut setup_problems = Vec::new();
    // If unknown, no node counts as watched by Prometheus.
    if has_prometheus_alerts && let Some(Ok(alerting)) = evidence.prometheus {
        setup_problems = prometheus::find_setup_problems(&alerting.setup, rules);
        by_prometheus = prometheus::judge_members(alerting, &setup_problems, evidence.members, rules);
    }

    let unread = explain_missing_reading(evidence, rules);
    let judge_node = |node: &NodeName| {
        let by_alerts = by_prometheus.remove(node).unwrap_or_else(|| FanWatch::without_reading(unread.clone()));
        let by_alerts = with_alertmanager_failure(by_alerts, evidence);
        let watch = match judge_by_monitor(node, evidence, rules) {
            Some(by_monitor) if rank_watch(&by_monitor) >= rank_watch(&by_alerts) => by_monitor,
            _ => by_alerts,
        };
        (node.clone(), watch)
    };
    let nodes = evidence.members.nodes.keys().map(judge_node).collect();
    ClusterWatch { nodes, has_prometheus_alerts, setup_problems }
}

/// Of two sources, the one that watches counts. Otherwise it is the one whose problem the operator can best act on. A
/// later variant takes precedence.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum WatchRank {
    NoSource,
    CertainGap,
    PossibleGap,
    Defect,
    MayBeWatched,
    Pending,
    Watched,
}

fn rank_watch(watch: &FanWatch) -> WatchRank {
    use WatchProblem::{MonitorElsewhere, NoAlertSource, NoDelivery, NoFanSource, Pending, RulesUnknown};
    match watch.problem() {
        None => WatchRank::Watched,
        Some(Pending) => WatchRank::Pending,
        Some(MonitorElsewhere | RulesUnknown(_)) => WatchRank::MayBeWatched,
        Some(problem) if problem.is_defect() => WatchRank::Defect,
        Some(NoAlertSource | NoFanSource | NoDelivery) => WatchRank::NoSource,
        Some(problem) if problem.is_certain() => WatchRank::CertainGap,
        Some(_) => WatchRank::PossibleGap,
    }
}

/// `None` if the monitor does not read the node's BMC.
fn judge_by_monitor(node: &NodeName, evidence: &WatchEvidence, rules: &Rules) -> Option<FanWatch> {
    if !rules.monitor.is_source_enabled(node, MonitorSource::BmcSummary) {
        return None;
    }

    let problem = match evidence.own.and_then(|own| own.bmcs.get(node)) {
        Some(BmcFans::Read { fans }) => return Some(judge_read_fans(node, fans, evidence.members, rules)),
        Some(BmcFans::Pending) => WatchProblem::Pending,
        Some(BmcFans::Silent { problem }) => WatchProblem::BmcSilent(problem.clone()),
        Some(BmcFans::Unavailable { problem }) => WatchProblem::BmcUnavailable(problem.clone()),
        None => WatchProblem::MonitorElsewhere,
    };
    Some(FanWatch::without_reading(problem))
}

fn judge_read_fans(node: &NodeName, fans: &[String], members: &ClusterSnapshot, rules: &Rules) -> FanWatch {
    let fan = PartId { class: PartClass::Fan, name: fans.first().cloned().unwrap_or_default() };
    let labels = labels_of_alert(node, &fan, FindingSeverity::Critical, None);
    let alert = match map_alert_to_fault(&labels, ResolverCluster { members, ceph: None }, rules) {
        Ok(_) => Ok(labels),
        Err(why) => Err(WatchProblem::Unmapped { alert_name: labels["alertname"].to_owned(), why }),
    };
    FanWatch { reading: Some(FanReading { source: FanSource::Bmc, fans: fans.to_vec() }), alert }
}

/// A site may use Prometheus only for sensors and Alertmanager only for silences, and Grafana may raise the alerts. So
/// Prometheus counts if the configuration leaves no doubt, or if it has a rule for fans whose alert can arrive.
fn has_prometheus_alerts(evidence: &WatchEvidence, rules: &Rules) -> bool {
    let sources = &rules.alert_sources;
    let is_polled = rules.alarms == AlarmsSetup::Polled;
    let has_other_source = rules.monitor.is_enabled() || rules.monitor.webhook;
    if is_polled && (sources.has_receiver || !has_other_source) {
        return true;
    }

    // If unknown, the answer for each node says that Prometheus cannot be read.
    let Some(Ok(PrometheusAlerting { setup, .. })) = evidence.prometheus else { return false };
    let can_arrive = is_polled || (sources.has_senders && setup.has_alertmanager == Some(true));
    can_arrive && setup.rules.iter().any(|rule| prometheus::is_rule_for_fan_policy(rule, rules))
}

/// The answer for a node whose fans neither the monitor nor the rules of Prometheus are known to read.
fn explain_missing_reading(evidence: &WatchEvidence, rules: &Rules) -> WatchProblem {
    let sources = &rules.alert_sources;
    if !rules.has_alert_source() {
        return WatchProblem::NoAlertSource;
    }
    if !rules.may_get_outside_alerts() {
        return WatchProblem::NoFanSource;
    }

    let has_delivered = evidence.own.is_some_and(|own| own.has_delivered_alerts);
    match evidence.prometheus {
        None if sources.has_prometheus => WatchProblem::Pending,
        Some(Err(why)) => WatchProblem::PrometheusUnread(why.clone()),
        None if rules.alarms == AlarmsSetup::Polled => WatchProblem::PrometheusUnset,
        None if !rules.monitor.webhook && !has_delivered => WatchProblem::NoDelivery,
        None | Some(Ok(_)) => WatchProblem::OtherSystem,
    }
}

/// While no Alertmanager answers, its alerts start no drain.
fn with_alertmanager_failure(watch: FanWatch, evidence: &WatchEvidence) -> FanWatch {
    match evidence.alertmanager_failure {
        Some(why) if watch.reading.is_some() && !watch.problem().is_some_and(WatchProblem::is_defect) => {
            FanWatch { alert: Err(WatchProblem::AlertmanagerUnread(why.clone())), ..watch }
        }
        _ => watch,
    }
}
