//! Turns an outage into instructions for an operator: what to do first, and the single next action for each guest.
//!
//! In: a real or hypothetical outage. Out: the plan that the front ends show. It changes nothing, and may use every
//! other module of the recovery.

mod first_steps;
mod guest_line;
mod ha_guests;
mod next_action;

use first_steps::no_quorum_advice;
use pitlane_model::api::recovery::{RecoveryApprovalView, RecoveryInstruction, RecoveryPlan};
use pitlane_model::ids::NodeName;
use pitlane_model::recovery::Outage;
use pitlane_model::text::words::format_count;

use super::execution::{add_execution_to_lines, build_approval_view};
use super::failback::{advice_to_report_repair, failback_advice, guests_not_moved_back, list_staying_guests};
use super::outage::{lost_quorum_advice, quorum_advice_if_node_died, recovery_forecast_for_customers};
use super::plan::{RecoveryCapacity, RecoveryFacts, RecoveryForecast, hypothetical_outage, unowned_guests};
use super::readiness::node_loss_advice;
use crate::rules::node_off::{collect_power_off_evidence, may_run_recovery_commands};
use crate::view::{DecisionView, Reading};

/// Returns the recovery plan for the node's open outage or, if there is none, the plan for a hypothetical failure of
/// the node.
pub(crate) fn build_recovery_plan(node: &NodeName, facts: &RecoveryFacts) -> Option<RecoveryPlan> {
    let view = facts.view;
    let outages = &facts.view.state.outages;
    let is_offline = facts.nodes.get(node).is_some_and(|listed| !listed.online);

    let index = outages.iter().rposition(|outage| {
        // If the node is offline again after an outage that only awaits its failback, that is a new failure. The old
        // outage's plan does not apply to it.
        let has_failed_again = is_offline && outage.only_failback_remains();
        &outage.node == node && !outage.response.is_closed() && !has_failed_again
    });
    let Some(index) = index else {
        return facts.nodes.contains_key(node).then(|| plan_for_hypothetical_outage(node, is_offline, facts));
    };
    let outage = &outages[index];
    let earlier_outages = &outages[..index];

    let approval = build_approval_view(outage, earlier_outages, facts);
    let builder = InstructionBuilder {
        approval: approval.as_ref(),
        outage,
        facts,
        may_run_commands: may_run_recovery_commands(outage, view),
        forecast: recovery_forecast_for_customers(outage, earlier_outages, facts),
    };
    let mut lines: Vec<_> = outage.lines.iter().map(|restore| builder.guest_instructions(restore)).collect();
    if approval.is_some() {
        add_execution_to_lines(&mut lines, index, facts);
    }

    let has_open_guest = outage.lines.iter().any(|restore| restore.progress.is_open());
    let needs_power_off_evidence = has_open_guest && outage.is_node_offline();
    let cluster = view.cluster().for_display();
    Some(RecoveryPlan {
        node: node.clone(),
        at: view.now,
        headline: describe_outage(outage, view),
        since: Some(outage.since),
        offline: outage.is_node_offline(),
        case: outage.case,
        begun: outage.response.was_begun(),
        approval: approval.clone(),
        // `power::add_power_control` fills this in afterwards.
        power: None,
        unowned: unowned_guests(outage, view),
        first: if has_open_guest { builder.initial_instructions() } else { Vec::from_iter(lost_quorum_advice(facts)) },
        witnesses: if needs_power_off_evidence { collect_power_off_evidence(outage, view) } else { Vec::new() },
        lines,
        home: failback_instructions(outage, facts),
        moving_back: outage.failback.ordered_guests().collect(),
        staying: cluster.map(|cluster| list_staying_guests(outage, cluster, facts)).unwrap_or_default(),
        away: cluster.map(|cluster| guests_not_moved_back(outage, cluster)).unwrap_or_default(),
    })
}

/// How the guests return to the outage's node, including those of its other outages that are not closed.
fn failback_instructions(outage: &Outage, facts: &RecoveryFacts) -> Vec<RecoveryInstruction> {
    let mut instructions = Vec::from_iter(advice_to_report_repair(outage, facts));
    let Some(cluster) = facts.view.cluster().for_display() else { return instructions };

    for other in &facts.view.state.outages {
        if other.node == outage.node && !other.response.is_closed() {
            instructions.extend(failback_advice(other, cluster, facts));
        }
    }
    instructions
}

fn describe_outage(outage: &Outage, view: &DecisionView) -> String {
    let node = &outage.node;
    let is_cut_off = outage.is_node_offline() && view.seen.answering_nodes.contains_key(node);
    // That guests may run twice is the more urgent fact.
    let has_lost_guests = view.state.takeovers.iter().any(|takeover| takeover.node == *node);
    if is_cut_off && !has_lost_guests {
        return format!("{node} is cut off from the cluster, and its guests may still run");
    }
    view.state.outage_headline(outage)
}

fn plan_for_hypothetical_outage(node: &NodeName, is_offline: bool, facts: &RecoveryFacts) -> RecoveryPlan {
    let outage = hypothetical_outage(node, &RecoveryCapacity::new(facts), facts);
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
            .chain(quorum_advice_if_node_died(node, facts))
            .chain(node_loss_advice(&facts.loss_in_outage(&outage), facts))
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
