//! How a failed node looks in the console: its red banner, its strip above the lane, and the link to its next step.

use maud::{Html, html};
use pitlane_model::node_state::{FailureCause, NodeFailure, NodeSituation, RecoveryStep};
use pitlane_model::recovery::AutomaticRecoveryStage;
use pitlane_model::time::Time;

use super::formatting;
use super::marks::StatusMark;

/// The word on the node's tag.
pub(crate) fn failure_label(failure: &NodeFailure) -> &'static str {
    match failure.cause {
        FailureCause::Offline => "Failed",
        FailureCause::StorageLost => "Storage lost",
        FailureCause::Gone => "Guests down",
    }
}

fn step_label(step: RecoveryStep) -> &'static str {
    match step {
        RecoveryStep::ProveOff => "Confirm it is off",
        RecoveryStep::Begin => "Begin the recovery",
        RecoveryStep::RestoreGuests => "Bring the guests back",
        RecoveryStep::Repair => "Repair it",
    }
}

fn next_step_label(failure: &NodeFailure) -> &'static str {
    match failure.automatic {
        Some(AutomaticRecoveryStage::AwaitsApproval) => "Approve the plan",
        Some(AutomaticRecoveryStage::AtWork) => "pitlane brings the guests back",
        Some(AutomaticRecoveryStage::HeldBack) => "pitlane is held back",
        Some(AutomaticRecoveryStage::NeedsOperator) => "Guests need you",
        None => step_label(failure.next_step),
    }
}

/// The address of the page on which the next step is taken, and the words for a link to it.
fn next_step_page(base_path: &str, situation: &NodeSituation) -> (String, &'static str) {
    match situation.case_with_next_step() {
        Some(case) => (format!("{base_path}/cases/{case}"), "Open its case"),
        None => (format!("{base_path}/recovery/{}", situation.node), "Open the recovery plan"),
    }
}

/// Renders since when the node has failed, and what to do next.
pub(crate) fn render_failure_text(failure: &NodeFailure, now: Time) -> Html {
    html! { "Since " (formatting::render_time_and_age(now, failure.since)) ". " (failure.describe_next_step()) "." }
}

/// Renders the red banner; nothing if the node has not failed. `is_page_heading` makes its title the page's `h1`.
pub(crate) fn render_failure_banner(
    base_path: &str,
    situation: &NodeSituation,
    now: Time,
    is_page_heading: bool,
) -> Html {
    let Some(failure) = &situation.failure else { return html! {} };
    let title = failure.headline(&situation.node);
    let (address, link_text) = next_step_page(base_path, situation);
    html! {
        section.call.no {
            (StatusMark::Stop.render_icon())
            div { @if is_page_heading { h1 { (title) } } @else { h2 { (title) } } p { (render_failure_text(failure, now)) } }
            div.row { a.btn.main href=(address) { (link_text) } }
        }
    }
}

/// Renders the next step as a link, for the node's tile.
pub(crate) fn render_next_step_link(base_path: &str, situation: &NodeSituation, failure: &NodeFailure) -> Html {
    let mark = if situation.needs_operator() { StatusMark::ActionNeeded } else { StatusMark::Working };
    let (address, _) = next_step_page(base_path, situation);
    html! { span class={ "say " (mark.css_class()) } { (mark.render_icon()) a href=(address) { (next_step_label(failure)) } } }
}

/// Renders the steps of the recovery as a strip; nothing if the node has not failed.
pub(crate) fn render_failure_strip(base_path: &str, situation: &NodeSituation, now: Time) -> Html {
    let Some(failure) = &situation.failure else { return html! {} };
    let (address, _) = next_step_page(base_path, situation);
    // Steps that were not needed are left out, so that none is shown as done although nobody did it.
    let steps = [
        (RecoveryStep::ProveOff, failure.proved_off, failure.awaits_power_off()),
        (RecoveryStep::Begin, failure.begun, failure.next_step <= RecoveryStep::Begin),
        (RecoveryStep::RestoreGuests, failure.only_repair_remains(), true),
        (RecoveryStep::Repair, false, failure.cause != FailureCause::Gone),
    ];
    html! {
        div.failed.no {
            a.car.down href=(address) { (situation.node) }
            ol.five {
                li.no { (failure_label(failure)) " " small { (formatting::render_time(now, failure.since)) } }
                @for (step, is_done, is_needed) in steps {
                    @if step == failure.next_step { li.here.you aria-current="step" { (next_step_label(failure)) " " small { "now" } } }
                    @else if is_done { li.past { (step_label(step)) } }
                    @else if is_needed { li { (step_label(step)) } }
                }
            }
        }
    }
}
