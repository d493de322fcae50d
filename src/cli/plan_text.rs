//! Formats the plan of a drain or of a repair in place.

use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::ids::GuestId;
use pitlane_model::message::{JoinMessages, Message, message};
use pitlane_model::plan::Plan;
use pitlane_model::rates::{DrainForecast, ForecastBasis};
use pitlane_model::text::words::format_guest_ids;
use pitlane_model::verdict::{CheckAnswer, CheckName, Verdict};
use pitlane_model::wait::GuestWait;

use super::screen::{render_table, table_with_header};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum PlanWarnings {
    Listed,
    /// The verdict above the plan has them.
    LeftToVerdict,
}

pub(crate) fn format_plan(assessment: &VerdictWithPlan, warnings: PlanWarnings) -> Message {
    if let Some(disks) = &assessment.in_place {
        // The case is waiting to replace a part without a drain, so show that plan first. The plan for a full drain
        // follows as an alternative.
        return message!(
            "The node's case replaces a part while the node runs.\n{}\nTo drain the whole node instead ([pitlane drain {}]):\n{}",
            format_plan(disks, PlanWarnings::Listed),
            assessment.verdict.node,
            format_drain_plan(assessment, warnings)
        );
    }
    format_drain_plan(assessment, warnings)
}

/// Lists why the plan cannot begin. A plan is shown even when the verdict is no; without this list, a reader could
/// think that the node may leave.
pub(crate) fn format_plan_blockers(assessment: &VerdictWithPlan) -> Message {
    let VerdictWithPlan { verdict, plan, .. } = assessment.in_place.as_deref().unwrap_or(assessment);
    if plan.is_none() || verdict.is_clear() {
        return Message::new();
    }
    let reasons: Message = verdict.shown_reasons().iter().map(|reason| message!("- {reason}\n")).collect();
    message!("It cannot begin now ([pitlane check {}] says what helps):\n{reasons}", verdict.node)
}

fn format_drain_plan(assessment: &VerdictWithPlan, warnings: PlanWarnings) -> Message {
    let Some(plan) = &assessment.plan else {
        let why: Vec<_> = assessment.verdict.shown_reasons().iter().map(Message::from).collect();
        return message!("There is no plan for {}: {}.\n", assessment.verdict.node, why.iter().join_messages("; "));
    };
    let mut out = message!("Plan {} for {}:\n", plan.approval_hash().short_form(), plan.node);
    out.push(format_plan_effects(plan));
    if plan.is_in_place() {
        plan.warnings.iter().for_each(|warning| out.push(message!("Warning: {warning}.\n")));
        return out;
    }
    out.extend(plan.forecast.map(format_forecast));
    out.push(format_work_window(&assessment.verdict));
    let mut rows = table_with_header(["guest", "name", "goes to", "how"]);
    rows.add_rows(list_planned_guests(assessment, plan, |target| target.unwrap_or_else(|| "nowhere".to_owned())));
    out.push(render_table(rows));
    if warnings == PlanWarnings::Listed {
        out.extend(plan.warnings.iter().map(|warning| message!("{}: {warning}.\n", warning.label_in_plan())));
    }
    out + format_start_at_boot_warnings(plan)
}

/// A guess is given in whole minutes.
fn format_forecast(mut forecast: DrainForecast) -> String {
    if forecast.basis == ForecastBasis::Default {
        forecast.secs = forecast.secs.div_ceil(60).saturating_mul(60);
    }
    format!("Takes {forecast}.\n")
}

/// One row for each guest: its ID, its name, its target as `format_target` writes it, and what happens to it.
pub(crate) fn list_planned_guests(
    assessment: &VerdictWithPlan,
    plan: &Plan,
    format_target: impl Fn(Option<String>) -> String,
) -> Vec<[String; 4]> {
    let mut rows = Vec::new();
    for step in &plan.moves {
        rows.push([
            step.guest.to_string(),
            step.name.clone(),
            format_target(Some(step.to.to_string())),
            plan.describe_move(step),
        ]);
    }
    let name_of = |guest: &GuestId| {
        let affected = assessment.effect.as_ref().and_then(|effect| effect.guests.get(guest));
        affected.map(|affected| affected.name.clone()).unwrap_or_default()
    };
    for (guest, nodes) in &plan.ha {
        let nodes: Vec<String> = nodes.iter().map(ToString::to_string).collect();
        let restarts = plan.warnings.contains(&GuestWait::ContainerRestarts { guest: *guest }.into());
        let how = if restarts { "HA moves it, with a restart" } else { "HA moves it" };
        rows.push([guest.to_string(), name_of(guest), format_target(Some(nodes.join(" or "))), how.into()]);
    }
    for (guest, why) in &plan.stops {
        rows.push([guest.to_string(), name_of(guest), format_target(None), format!("is shut down: {why}")]);
    }
    for (guest, why) in &plan.stays {
        rows.push([guest.to_string(), name_of(guest), format_target(None), format!("stays: {why}")]);
    }
    rows
}

pub(crate) fn format_start_at_boot_warnings(plan: &Plan) -> String {
    let guests: Vec<GuestId> = plan.starts_at_boot.iter().copied().collect();
    if guests.is_empty() {
        return String::new();
    }
    format!(
        "Turn \"Start at boot\" off for {} until the work is done. Otherwise {} runs guests whenever it boots.\n",
        format_guest_ids(&guests),
        plan.node
    )
}

/// Says when the calendar allows the work to begin; empty if no calendar applies.
fn format_work_window(verdict: &Verdict) -> Message {
    let window = verdict.checks.iter().find(|check| check.name == CheckName::Window);
    let told = window.filter(|check| check.answer != CheckAnswer::NotApplicable).map(|check| {
        let why: Vec<_> = check.reasons.iter().map(Message::from).collect();
        if why.is_empty() { check.reading.clone() } else { why.iter().join_messages("; ") }
    });
    told.map_or_else(Message::new, |told| message!("When: {told}.\n"))
}

fn format_plan_effects(plan: &Plan) -> String {
    let mut out = String::new();
    if plan.maintenance {
        out.push_str("- HA maintenance mode is turned on\n");
    }
    if let Some(host) = &plan.noout {
        out.push_str(&format!("- noout is set on {host}, so that Ceph does not rebalance\n"));
    }
    for osd in &plan.in_place {
        out.push_str(&format!("- OSD {osd} is replaced while the node runs; no guest moves\n"));
    }
    if let Some(part) = &plan.part_in_place {
        out.push_str(&format!("- {part} is replaced while the node runs; no guest moves, and no flag is set\n"));
    }
    for disk in &plan.disks {
        out.push_str(&format!("- to be replaced: {disk}\n"));
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_guess_is_called_one() {
        let text = format_forecast(DrainForecast { secs: 97, stream: 112 << 20, basis: ForecastBasis::Default });
        assert_eq!(text, "Takes about 2 min (a guess that assumes 1 Gbit/s).\n");
    }
}
