//! Says what would happen today if the drill's alert were that of a real fan.

use std::collections::BTreeSet;

use pitlane_decide::{ResolverCluster, map_alert_to_fault, preview_drain_by_policy};
use pitlane_model::alert::drill::to_fan_alert;
use pitlane_model::alert::labels::Labels;
use pitlane_model::api::coverage::SensorCoverage;
use pitlane_model::api::drill::DrillResult;
use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::rules::{AutomationMode, ContainerPolicy, FaultResponse, Policy};
use pitlane_model::seen::PortError;
use pitlane_model::text::words::format_count;
use pitlane_model::wait::{GuestWait, Wait};

use super::Drill;
use crate::service::checks::alerting::needs_prometheus_alerts;
use crate::service::checks::read_cluster_snapshot;
use crate::service::checks::sensors::query_sensor_coverage;

impl Drill {
    pub(super) async fn preview_policy(&self) -> Result<DrillResult, PortError> {
        if let Some(problem) = self.describe_foreign_cluster_label().await {
            return Ok(DrillResult::Failed(problem));
        }

        let node = &self.request.node;
        let rules = &self.config.rules;
        let labels = match self.find_received_alert().await? {
            Some(alert) => alert.labels,
            None => Labels::from([("alarm_class", "fan"), ("severity", "warning")]),
        };
        // The site's exporters may name the node in another label than the shipped rule does.
        let node_label = rules.mapping.node_labels.first().map_or("node", String::as_str);
        let labels = to_fan_alert(&labels).with_label(node_label, node.as_str());

        let members = read_cluster_snapshot(&self.config, self.context.clock.clone()).await;
        let members = members.ok_or_else(|| PortError::Unreachable("the cluster cannot be read".into()))?;
        let policy = match map_alert_to_fault(&labels, ResolverCluster { members: &members, ceph: None }, rules) {
            Ok((_, policy)) => policy,
            Err(why) => {
                return Ok(DrillResult::Failed(format!("{why}; check the fan's policy, and mapping in pitlane.yaml")));
            }
        };

        let coverage = self.find_sensor_gaps(policy).await;
        let gaps = coverage.describe_gaps().join(". ");
        if coverage.gaps.iter().any(|gap| !gap.unmapped_targets.is_empty()) {
            return Ok(DrillResult::Failed(gaps));
        }
        // The site's own rules may use metrics that pitlane does not know.
        let warning = if gaps.is_empty() { gaps } else { format!(". Warning: Prometheus has {gaps}") };

        let snapshot = self.leadership.subscribe_snapshot().borrow().clone();
        let mode = rules.effective_mode(policy);
        let response = match policy.respond.action {
            _ if mode == AutomationMode::Observe => "only log the fault, because the mode is observe".to_owned(),
            FaultResponse::Record => "only record the fault".to_owned(),
            FaultResponse::Page => "only notify you".to_owned(),
            FaultResponse::Drain | FaultResponse::InPlace => {
                let reconciler = self.leadership.reconciler_for_queries();
                let (observed, _) = reconciler.observe_and_assess_node(node, &BTreeSet::new(), &snapshot.state).await?;
                let (judged, needs_approval) = preview_drain_by_policy(node, policy, &snapshot.state, &observed, rules);
                describe_drain(policy, needs_approval, &judged)
            }
        };

        let is_paused = snapshot.state.paused.is_some() || snapshot.observed.kill_file;
        let pause = if is_paused { ". No work starts until the pause is ended" } else { "" };
        let delay = policy.confirm.steady_for;
        Ok(DrillResult::Passed(format!("after {delay}, the policy {} would {response}{pause}{warning}", policy.name)))
    }

    /// The drill's alert always names its node. A real one does so only if the exporter's target is labelled.
    async fn find_sensor_gaps(&self, policy: &Policy) -> SensorCoverage {
        if !needs_prometheus_alerts(&self.config) {
            return SensorCoverage::default();
        }

        // The first link reports a Prometheus that does not answer.
        let mut coverage = query_sensor_coverage(&self.config, self.context.clock.clone())
            .await
            .and_then(Result::ok)
            .unwrap_or_default();
        coverage.gaps.retain_mut(|gap| {
            gap.policies.retain(|name| name == policy.name.as_str());
            !gap.policies.is_empty() && gap.nodes.contains(&self.request.node)
        });
        coverage
    }
}

fn describe_drain(policy: &Policy, needs_approval: bool, judged: &VerdictWithPlan) -> String {
    let node = &judged.verdict.node;
    if let Some(reason) = judged.verdict.shown_reasons().first() {
        return format!(
            "wait, because {node} cannot be drained today: {}; pitlane check {node} says what helps",
            judged.verdict.describe_reason(reason)
        );
    }
    let Some(plan) = &judged.plan else { return format!("wait, because there is no plan for {node} today") };

    let approval = if needs_approval { "after your approval" } else { "without asking" };
    let window = if policy.respond.when.is_some() { ", within its calendar" } else { "" };
    let guests = format_count(plan.moves.len() + plan.ha.len() + plan.stops.len(), "guest");
    let restart =
        judged.verdict.planned_downtime().find(|note| matches!(note, Wait::Guest(GuestWait::ContainerRestarts { .. })));
    let cause = match restart {
        Some(restart) if policy.respond.containers == ContainerPolicy::Ask => {
            format!("; {restart}, and respond.containers is ask")
        }
        _ => String::new(),
    };
    format!("drain {node} ({guests}) {approval}{window}{cause}")
}
