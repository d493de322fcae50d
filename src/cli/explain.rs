//! `pitlane explain`: repeats the decision of a recorded turn locally, with the same pure code. The recording serves as
//! a bug report.

use std::collections::BTreeSet;
use std::path::Path;

use pitlane_decide::{decide, verdict_and_plan_for_node};
use pitlane_model::api::views::{RecordedTurn, VerdictWithPlan};
use pitlane_model::ids::NodeName;
use pitlane_model::json::ToJson;
use pitlane_model::message::{Message, message};
use pitlane_model::on_off::OnOff;
use pitlane_model::plan::Plan;
use pitlane_model::state::TurnDecision;
use pitlane_model::step::{Step, StepAction};
use serde_json::json;

use super::exit::{CliError, CliExit, CliResult};
use super::plan_text::{self, PlanWarnings};
use super::{Printer, input, verdict};

pub(crate) fn run_explain_command(recorded_turn_file: &Path, node: Option<&str>, printer: Printer) -> CliResult {
    let want = "it must be {\"state\": …, \"observed\": …, \"rules\": …}, as GET /api/v1/observed gives it";
    let recorded: RecordedTurn = input::read_json(recorded_turn_file, want)?;
    let decision = decide(&recorded.state, &recorded.observed, &recorded.rules).decision;
    let nodes: BTreeSet<NodeName> = match node {
        Some(node) => [super::parse_node_name(node)?].into(),
        None => recorded.state.cases.iter().map(|case| case.node.clone()).collect(),
    };
    let mut judged = Vec::new();
    for node in &nodes {
        match verdict_and_plan_for_node(node, &BTreeSet::new(), &recorded.state, &recorded.observed, &recorded.rules) {
            Ok(one) => judged.push(one),
            Err(why) => return Err(CliError::new(CliExit::Unseen, format!("{node} cannot be checked: {why}"))),
        }
    }
    for node in nodes.iter().filter(|node| !recorded.observed.pve.nodes.contains_key(*node)) {
        // The recording has no details of this node, so some checks say "unknown". Explain that, or it would look like
        // a problem of the cluster.
        printer.print_hint(format!(
            "The recording holds no poll of {node} itself, so the checks that need one are unknown; ask for a verdict of \
             it, or record while a case of it is open."
        ));
    }
    let value = json!({"decision": decision.to_json_value(), "judged": judged.to_json_value()});
    printer.print_result(&value, || render_decision(&recorded, &decision, &judged));
    Ok(CliExit::Done)
}

fn render_decision(recorded: &RecordedTurn, decision: &TurnDecision, verdicts: &[VerdictWithPlan]) -> Message {
    let mut out = message!("Decided as of {}.\n", recorded.observed.at);
    for one in verdicts {
        out.push(verdict::format_full_verdict(&one.verdict));
        if one.plan.as_ref().is_some_and(|plan: &Plan| !plan.moves.is_empty() || !plan.ha.is_empty()) {
            out.push(plan_text::format_plan(one, PlanWarnings::Listed));
        }
    }
    for case in &decision.cases {
        let wait = case.wait.as_ref().map_or_else(Message::new, |wait| message!(", waits: {wait}"));
        out.push(message!("Case {} of {}: {}{wait}\n", case.id, case.node, case.phase_label()));
    }
    if !decision.notes.is_empty() {
        out.push("Journal:\n");
    }
    for entry in &decision.notes {
        out.push(message!("  {}\n", entry.what));
    }
    out.push(if decision.steps.is_empty() { "No steps.\n" } else { "Steps:\n" });
    for step in &decision.steps {
        out.push(message!("  {}\n", describe_step(step)));
    }
    for alert in &decision.display.unplaced {
        out.push(message!("{alert}.\n"));
    }
    out
}

fn describe_step(step: &Step) -> String {
    let switch = |to: &OnOff| match to {
        OnOff::On => "on",
        OnOff::Off => "off",
    };
    match &step.action {
        StepAction::Maintenance { node, to, .. } => format!("HA maintenance of {node} {}", switch(to)),
        StepAction::Noout { host, to } => format!("noout on {host} {}", switch(to)),
        StepAction::FailMgr { mgr } => format!("Ceph's manager {mgr} hands over"),
        StepAction::Migrate { guest, name, from, to, how, .. } => {
            format!("guest {guest} ({name}) from {from} to {to}, {how}")
        }
        StepAction::CancelTask { guest, on, .. } => format!("cancel the move of guest {guest} on {on}"),
        StepAction::Start { guest, on, .. } => format!("start guest {guest} on {on}"),
        StepAction::Shutdown { guest, on, .. } => format!("shut guest {guest} down on {on}"),
        other => format!("{} (case {})", other.name().replace('_', " "), step.case),
    }
}
