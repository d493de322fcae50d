//! Turns an outage into instructions for an operator: what to do first, and the single next action for each guest.

mod first_steps;
mod guest_line;
mod ha_guests;
mod next_action;

use first_steps::no_quorum_advice;
use pitlane_model::api::recovery::{RecoveryApprovalView, RecoveryInstruction, RecoveryPlan};
use pitlane_model::ids::NodeName;
use pitlane_model::recovery::Outage;
use pitlane_model::text::words::format_count;

use super::capacity::RecoveryCapacity;
use super::execution::view as execution_view;
use super::facts::RecoveryFacts;
use super::forecast::RecoveryForecast;
use super::{announcements, failback, lost_quorum, node_loss_texts, owners, plan, power_off_evidence};
use crate::reading::Reading;

/// Returns the recovery plan for the node's open outage or, if there is none, the plan for a hypothetical failure of
/// the node.
pub(crate) fn build_recovery_plan(node: &NodeName, facts: &RecoveryFacts) -> Option<RecoveryPlan> {
    let view = facts.view;
    let outages = &facts.view.state.outages;
    let offline = facts.nodes.get(node).is_some_and(|row| !row.online);
    let Some(at) = outages.iter().rposition(|outage| {
        &outage.node == node && !outage.response.is_closed() && !(offline && outage.only_failback_remains())
    }) else {
        return facts.nodes.contains_key(node).then(|| plan_for_hypothetical_outage(node, offline, facts));
    };
    let outage = &outages[at];
    let approval = execution_view::build_approval_view(outage, &outages[..at], facts);
    let builder = InstructionBuilder {
        approval: approval.as_ref(),
        outage,
        facts,
        may_run_commands: power_off_evidence::may_run_recovery_commands(outage, view),
        forecast: announcements::recovery_forecast_for_customers(outage, &outages[..at], facts),
    };
    let of_node = outages.iter().filter(|outage| &outage.node == node && !outage.response.is_closed());
    let open = outage.lines.iter().any(|restore| restore.progress.is_open());
    let mut lines: Vec<_> = outage.lines.iter().map(|restore| builder.guest_instructions(restore)).collect();
    if approval.is_some() {
        execution_view::add_execution_to_lines(&mut lines, at, facts);
    }
    Some(RecoveryPlan {
        node: node.clone(),
        at: view.now,
        headline: view.state.outage_headline(outage),
        since: Some(outage.since),
        offline: outage.is_node_offline(),
        case: outage.case,
        begun: outage.response.was_begun(),
        approval: approval.clone(),
        power: None,
        unowned: owners::unowned_guests(outage, view),
        first: if open {
            builder.initial_instructions()
        } else {
            Vec::from_iter(lost_quorum::lost_quorum_advice(facts))
        },
        witnesses: if open && outage.is_node_offline() {
            power_off_evidence::collect_power_off_evidence(outage, view)
        } else {
            Vec::new()
        },
        lines,
        home: failback::advice_to_report_repair(outage, facts)
            .into_iter()
            .chain(
                of_node
                    .filter_map(|outage| Some(failback::failback_advice(outage, view.cluster().for_display()?, facts)))
                    .flatten(),
            )
            .collect(),
        moving_back: outage.failback.ordered_guests().collect(),
        staying: view
            .cluster()
            .for_display()
            .map(|cluster| failback::offer::list_staying_guests(outage, cluster, facts))
            .unwrap_or_default(),
        away: view
            .cluster()
            .for_display()
            .map(|cluster| failback::guests_not_moved_back(outage, cluster))
            .unwrap_or_default(),
    })
}

fn plan_for_hypothetical_outage(node: &NodeName, is_offline: bool, facts: &RecoveryFacts) -> RecoveryPlan {
    let outage = plan::hypothetical_outage(node, &RecoveryCapacity::new(facts), facts);
    let reader = InstructionBuilder {
        approval: None,
        outage: &outage,
        facts,
        may_run_commands: false,
        forecast: RecoveryForecast::new(),
    };
    let rule = format!(
        "The commands are comments. Remove the # only when the cluster has quorum and you have seen that {node} is off: a node that is \
         only cut off goes on writing."
    );
    RecoveryPlan {
        node: node.clone(),
        at: outage.since,
        headline: if is_offline {
            outage.describe_cause()
        } else {
            format!("If {node} dies: the plan for {}", format_count(outage.lines.len(), "guest"))
        },
        since: None,
        offline: is_offline,
        case: None,
        begun: false,
        approval: None,
        power: None,
        unowned: Vec::new(),
        first: no_quorum_advice(facts)
            .into_iter()
            .chain(lost_quorum::quorum_advice_if_node_died(node, facts))
            .chain(node_loss_texts::node_loss_advice(&facts.loss_in_outage(&outage), facts))
            .chain([RecoveryInstruction::new(rule, [])])
            .collect(),
        witnesses: Vec::new(),
        lines: outage.lines.iter().map(|restore| reader.guest_instructions(restore)).collect(),
        home: Vec::new(),
        away: Vec::new(),
        moving_back: Vec::new(),
        staying: Vec::new(),
    }
}

struct InstructionBuilder<'a> {
    outage: &'a Outage,
    facts: &'a RecoveryFacts<'a>,
    /// Set if pitlane can run the recovery itself.
    approval: Option<&'a RecoveryApprovalView>,
    may_run_commands: bool,
    forecast: RecoveryForecast,
}
