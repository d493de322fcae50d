//! What a person reads before answering "Drain NODE?". It names everything that the approval covers.

use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::message::{Message, message};
use pitlane_model::rates::{DrainForecast, ForecastBasis, RoundedSeconds};
use pitlane_model::text::words::format_list;

use crate::next_steps;
use crate::plan_text::{self, PlanWarnings};
use crate::screen::{plain_table, render_table};

/// The lines above the question.
pub(crate) fn format_drain_preview(judged: &VerdictWithPlan) -> Message {
    let Some(plan) = &judged.plan else { return plan_text::format_plan(judged, PlanWarnings::Listed) };
    let node = &plan.node;
    let mut out = if judged.verdict.is_clear() {
        message!("{node} can be drained.{}\n", plan.forecast.map(describe_duration).unwrap_or_default())
    } else {
        message!("{node} cannot be drained now. This is the plan for later.\n")
    };
    let mut rows = plain_table();
    let format_target = |target: Option<String>| target.map(|target| format!("to {target}")).unwrap_or_default();
    for [guest, name, target, how] in plan_text::list_planned_guests(judged, plan, format_target) {
        rows.add_row([format!("  {guest}"), name, target, how]);
    }
    out.push(if rows.is_empty() { "It has no guests.\n".to_owned() } else { render_table(rows) });
    let flags = next_steps::list_flags(plan.noout.is_some(), plan.maintenance);
    if !flags.is_empty() {
        out.push(message!("pitlane also sets {} for {node}.\n", format_list(flags)));
    }
    // The rows name the guests that restart or are shut down.
    let warnings = plan.warnings.iter().filter(|warning| !warning.is_planned_downtime()).chain(&plan.design_limits);
    out.extend(warnings.map(|warning| message!("Warning: {warning}.\n")));
    out + plan_text::format_start_at_boot_warnings(plan) + plan_text::format_plan_blockers(judged)
}

/// In whole minutes. A guess is rounded up.
fn describe_duration(forecast: DrainForecast) -> String {
    let is_guess = forecast.basis == ForecastBasis::Default;
    let minutes = if is_guess { forecast.secs.div_ceil(60) } else { (forecast.secs + 30) / 60 };
    let duration = if minutes <= 1 { "1 min".to_owned() } else { RoundedSeconds(minutes * 60).to_string() };
    let basis = if is_guess { format!(" ({})", forecast.describe_guess()) } else { String::new() };
    format!(" It takes about {duration}{basis}.")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_first_estimate_says_what_it_assumes() {
        let text = |basis| describe_duration(DrainForecast { secs: 190, stream: 112 << 20, basis });
        assert_eq!(text(ForecastBasis::Default), " It takes about 4 min (a guess that assumes 1 Gbit/s).");
        assert_eq!(text(ForecastBasis::Measured { migrations: 9, days: 30 }), " It takes about 3 min.");
    }
}
