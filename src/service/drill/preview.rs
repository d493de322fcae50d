//! Says what would happen today if a fan of the node failed.

use std::collections::BTreeSet;

use pitlane_decide::{ResolverCluster, map_alert_to_fault, preview_drain_by_policy};
use pitlane_model::alert::labels::Labels;
use pitlane_model::api::drill::DrillResult;
use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::fan_watch::WatchProblem;
use pitlane_model::rules::{AutomationMode, ContainerPolicy, FaultResponse, Policy};
use pitlane_model::seen::PortError;
use pitlane_model::text::words::format_count;
use pitlane_model::wait::{GuestWait, Wait};

use super::Drill;

impl Drill {
    pub(super) async fn preview_policy(&self) -> Result<DrillResult, PortError> {
        let node = &self.request.node;
        let rules = &self.config.rules;
        let fresh = self.read_fan_watch().await?;
        let labels = match &self.find_own_watch(&fresh)?.alert {
            Ok(labels) => labels.clone(),
            Err(problem @ (WatchProblem::Unmapped { .. } | WatchProblem::Misrouted(_))) => {
                return Ok(DrillResult::Failed(problem.to_string()));
            }
            // An earlier link has reported the problem.
            Err(_) => self.assume_fan_alert(),
        };

        let policy = match map_alert_to_fault(&labels, ResolverCluster { members: &fresh.members, ceph: None }, rules) {
            Ok((_, policy)) => policy,
            Err(why) => {
                return Ok(DrillResult::Failed(format!("{why}; check the fan's policy, and mapping in pitlane.yaml")));
            }
        };

        let snapshot = self.leadership.subscribe_snapshot().borrow().clone();
        let mode = rules.effective_mode(policy);
        let mut to_result: fn(String) -> DrillResult = DrillResult::Passed;
        let response = match policy.respond.action {
            _ if mode == AutomationMode::Observe => "only log the fault, because the mode is observe".to_owned(),
            FaultResponse::Record => "only record the fault".to_owned(),
            FaultResponse::Page => "only notify you".to_owned(),
            FaultResponse::InPlace => {
                let asks = if mode == AutomationMode::Act { "" } else { "ask for approval, and then " };
                format!("{asks}have the part replaced while {node} runs")
            }
            FaultResponse::Drain => {
                let reconciler = self.leadership.reconciler_for_queries();
                let (observed, _) = reconciler.observe_and_assess_node(node, &BTreeSet::new(), &snapshot.state).await?;
                let (judged, needs_approval) = preview_drain_by_policy(node, policy, &snapshot.state, &observed, rules);
                if !judged.verdict.is_clear() || judged.plan.is_none() {
                    to_result = DrillResult::WouldWait;
                }
                describe_drain(policy, needs_approval, &judged)
            }
        };

        let is_paused = snapshot.state.paused.is_some() || snapshot.observed.kill_file;
        let pause = if is_paused { ". No work starts until the pause is ended" } else { "" };
        let delay = policy.confirm.steady_for;
        Ok(to_result(format!("after {delay}, the policy {} would {response}{pause}", policy.name)))
    }

    /// Stands in for the alert of a real fan, where pitlane cannot see what that would be.
    pub(super) fn assume_fan_alert(&self) -> Labels {
        let node_label = self.config.rules.mapping.node_labels.first().map_or("node", String::as_str);
        let labels = Labels::from([("alertname", "FanFailed"), ("alarm_class", "fan"), ("severity", "warning")]);
        labels.with_label(node_label, self.request.node.as_str())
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
