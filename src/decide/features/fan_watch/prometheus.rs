//! Follows each real series of a fan through the rules that read it. The alert that a rule would raise is resolved as a
//! real one is.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::alert::drill::is_drill_alert;
use pitlane_model::alert::labels::Labels;
use pitlane_model::alert::site::CLUSTER_LABEL;
use pitlane_model::fan_watch::{
    AlertRule, AlertingSetup, FanReading, FanSeries, FanSource, FanWatch, PrometheusAlerting, WatchProblem,
};
use pitlane_model::fault::UnmappedReason;
use pitlane_model::ids::NodeName;
use pitlane_model::monitor::reading::PartClass;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::rules::Rules;
use pitlane_model::text::sanitize::sanitize_name;

use crate::view::{Reading, ResolverCluster, map_alert_to_fault, resolve_node};

/// The labels in which the exporters name a fan.
const FAN_NAME_LABELS: [&str; 3] = ["name", "sensor", "fan"];

type AlertOutcome = Result<Labels, WatchProblem>;

pub(super) fn find_setup_problems(setup: &AlertingSetup, rules: &Rules) -> Vec<WatchProblem> {
    // A rule with `alarm_class` counts in any case, because its other labels may come from the series.
    let is_hardware_rule = |AlertRule { labels, .. }: &AlertRule| {
        (labels.get("alarm_class").is_some() && !is_drill_alert(labels))
            || rules.policies.iter().any(|policy| policy.matches_alert(labels))
    };

    let mut problems = Vec::new();
    if setup.why_incomplete.is_none() && !setup.rules.iter().any(is_hardware_rule) {
        problems.push(WatchProblem::NoRule);
    }
    if setup.has_alertmanager == Some(false) {
        problems.push(WatchProblem::NoAlertmanager);
    }
    problems
}

pub(super) fn is_rule_for_fan_policy(rule: &AlertRule, rules: &Rules) -> bool {
    let mut fan_policies = rules.policies.iter().filter(|policy| policy.class == PartClass::Fan.alarm_class());
    fan_policies.any(|policy| policy.matches_alert(&rule.labels))
}

pub(super) fn judge_members(
    PrometheusAlerting { fans, setup }: &PrometheusAlerting,
    setup_problems: &[WatchProblem],
    members: &ClusterSnapshot,
    rules: &Rules,
) -> BTreeMap<NodeName, FanWatch> {
    let tracer = SeriesTracer {
        fan_rules: setup.rules.iter().filter(|rule| !rule.fan_selectors.is_empty()).collect(),
        setup,
        cluster: ResolverCluster { members, ceph: None },
        rules,
    };
    let mut by_node: BTreeMap<NodeName, Vec<(&FanSeries, AlertOutcome)>> = BTreeMap::new();
    let mut unmapped = Vec::new();
    for series in fans {
        match tracer.trace_series(series) {
            Some((node, outcome)) => by_node.entry(node).or_default().push((series, outcome)),
            None => unmapped.push(series),
        }
    }

    let doubt = tracer.find_rule_that_cannot_be_followed(&unmapped).map(WatchProblem::RulesUnknown);
    let targets: BTreeSet<&str> = unmapped.iter().filter_map(|series| series.labels.get("instance")).collect();
    let no_series = WatchProblem::NoSeries { unmapped_targets: targets.into_iter().map(str::to_owned).collect() };

    let judge_node = |node: &NodeName| {
        let traced = by_node.remove(node).unwrap_or_default();
        let mut watch = summarize_series(traced).unwrap_or_else(|| FanWatch::without_reading(no_series.clone()));

        let has_reading = watch.reading.is_some();
        let unknown_rules = if has_reading { setup.why_incomplete.clone() } else { None };
        let doubt = doubt.clone().or(unknown_rules.map(WatchProblem::RulesUnknown));
        let lacks_rule_or_series =
            matches!(watch.problem(), Some(WatchProblem::NoRule | WatchProblem::NoSeries { .. }));
        if lacks_rule_or_series && let Some(doubt) = doubt {
            watch.alert = Err(doubt);
        }
        if has_reading && let Some(problem) = setup_problems.first() {
            watch.alert = Err(problem.clone());
        }
        (node.clone(), watch)
    };
    members.nodes.keys().map(judge_node).collect()
}

/// How far the alert of a series would get, from the shortest way to the longest.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum AlertProgress {
    Misrouted,
    NotRaised,
    Raised,
    BecomesFault,
}

/// A node may have several exporters, and a shared Prometheus the fans of another cluster's node of the same name. The
/// series whose alerts get furthest count.
fn summarize_series(traced: Vec<(&FanSeries, AlertOutcome)>) -> Option<FanWatch> {
    let rank = |outcome: &AlertOutcome| match outcome.as_ref().err() {
        None => AlertProgress::BecomesFault,
        Some(WatchProblem::NoRule) => AlertProgress::NotRaised,
        Some(WatchProblem::Misrouted(_)) => AlertProgress::Misrouted,
        Some(_) => AlertProgress::Raised,
    };
    let best = traced.iter().map(|(_, outcome)| rank(outcome)).max()?;
    let (series, mut outcomes): (Vec<_>, Vec<_>) = traced.into_iter().filter(|(_, one)| rank(one) == best).unzip();

    let name_of =
        |series: &FanSeries| FAN_NAME_LABELS.iter().find_map(|label| series.labels.get(label)).map(sanitize_name);
    let fans: BTreeSet<String> = series.into_iter().filter_map(name_of).collect();
    let reading = FanReading { source: FanSource::Prometheus, fans: fans.into_iter().collect() };
    Some(FanWatch { reading: Some(reading), alert: outcomes.swap_remove(0) })
}

struct SeriesTracer<'a> {
    fan_rules: Vec<&'a AlertRule>,
    setup: &'a AlertingSetup,
    cluster: ResolverCluster<'a>,
    rules: &'a Rules,
}

impl SeriesTracer<'_> {
    /// The member whose fan this is, and what would become of its failure. `None` if the series names no member.
    fn trace_series(&self, series: &FanSeries) -> Option<(NodeName, AlertOutcome)> {
        if let Some(why) = &series.misrouted {
            return Some((self.find_named_member(&series.labels)?, Err(WatchProblem::Misrouted(why.clone()))));
        }

        let mut refusal: Option<(Labels, UnmappedReason)> = None;
        for rule in self.fan_rules.iter().filter(|rule| rule.reads_state_of(series)) {
            let alert = build_alert_labels(series, rule, &self.setup.external_labels);
            match map_alert_to_fault(&alert, self.cluster, self.rules) {
                Ok((fault, _)) => return Some((fault.node, Ok(alert))),
                // The site's other rules for this fan are no mistake while one is meant for pitlane.
                Err(UnmappedReason::NoPolicy) if refusal.is_some() => {}
                Err(why) => refusal = Some((alert, why)),
            }
        }

        let Some((alert, why)) = refusal else {
            return Some((self.find_named_member(&series.labels)?, Err(WatchProblem::NoRule)));
        };
        let problem = WatchProblem::Unmapped { alert_name: alert["alertname"].to_owned(), why };
        Some((self.find_named_member(&alert)?, Err(problem)))
    }

    /// Leaves the label `cluster` aside, because a wrong one is what the operator must be told about this node.
    fn find_named_member(&self, labels: &Labels) -> Option<NodeName> {
        let node = resolve_node(&labels.with_label(CLUSTER_LABEL, ""), self.rules, self.cluster);
        node.if_known("the series is listed as unmapped")
    }

    /// Says why a rule of the site's own may cover fans that seem uncovered.
    fn find_rule_that_cannot_be_followed(&self, unmapped: &[&FanSeries]) -> Option<String> {
        for rule in self.setup.rules.iter().filter(|rule| is_rule_for_fan_policy(rule, self.rules)) {
            let name = sanitize_name(rule.name());
            if rule.fan_selectors.is_empty() {
                return Some(format!("the rule {name} reads metrics that pitlane does not know"));
            }
            if rule.may_add_labels && unmapped.iter().any(|series| rule.reads_state_of(series)) {
                return Some(format!("the alert {name} gets its labels in a way that pitlane cannot follow"));
            }
        }
        None
    }
}

/// As in Prometheus, the rule's labels replace those of the series, and an external label only fills a gap.
fn build_alert_labels(series: &FanSeries, rule: &AlertRule, external_labels: &Labels) -> Labels {
    let of_rule = rule.labels.iter().filter_map(|(name, value)| Some((name, expand_label(value, &series.labels)?)));
    external_labels.iter().chain(series.labels.iter()).chain(of_rule).collect()
}

/// Understands a fixed value, and `{{ $labels.NAME }}`.
fn expand_label<'a>(value: &'a str, series_labels: &'a Labels) -> Option<&'a str> {
    if !value.contains("{{") {
        return Some(value);
    }
    let name = value.strip_prefix("{{")?.strip_suffix("}}")?.trim().strip_prefix("$labels.")?;
    series_labels.get(name)
}
