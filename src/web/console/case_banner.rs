//! The banner at the top of a case page, which says who must act and how.

use maud::{Html, html};
use pitlane_model::api::views::CaseView;
use pitlane_model::assessment::{Concern, ConcernKind};
use pitlane_model::case::{Case, CaseEnding, Phase};
use pitlane_model::node_state::{NodeSituation, OperatorNeed};
use pitlane_model::plan::Plan;
use pitlane_model::roles::AccessRight;
use pitlane_model::text::words::format_count;
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::{ApprovalWait, Wait};

use super::case_actions::{may_cancel_case, render_cancel_case_form, render_case_decision_form, render_shutdown_offer};
use super::cases::{case_duration_secs, case_ending_mark_and_label};
use super::marks::StatusMark;
use super::messages;
use super::overview_banner::mark_of_concern;
use super::{date, failed_node, formatting, planned_work, words};
use crate::auth::Caller;

pub(crate) fn render_case_banner(
    base_path: &str,
    caller: &Caller,
    case_view: &CaseView,
    plan: Option<&Plan>,
    snapshot: &TurnSnapshot,
    now: Time,
) -> Html {
    let case = &case_view.case;
    let concern = find_overriding_concern(case, snapshot);
    let (mark, title, text) = match concern {
        Some(concern) => {
            let remedy = case.wait.as_ref().filter(|_| concern.kind == ConcernKind::DownDuringUpdate);
            let text = html! {
                (messages::format_sentence(&concern.detail, None, now))
                @if let Some(wait) = remedy { " " (words::describe_remedy(wait, Some(case))) }
                @if concern.kind == ConcernKind::LostQuorum { " " a href={ (base_path) "/" } { "See what to do" } }
            };
            (mark_of_concern(concern), concern.headline.clone(), text)
        }
        None => banner_mark_title_and_text(caller, case_view, plan, now),
    };
    let situation = case_view.situation.as_ref();
    // Offer approval only if the plan is shown on this page.
    let possible = case.approvable_plan().filter(|_| plan.is_some() && approval_can_start_work(case));
    let approves = possible.filter(|_| caller.role.has_right(AccessRight::Approve));
    html! {
        section class={ "call " (mark.css_class()) @if !case.is_open() { " calm" } } {
            (mark.render_icon())
            div { h2 { (title) } p { (text) }
                @if mark == StatusMark::ActionNeeded && case.is_open() {
                    (super::roles::render_who_must_act(caller, if case.needs_approval() { AccessRight::Approve } else { AccessRight::Operate }))
                }
                @if let Some(need) = situation.and_then(NodeSituation::customer_need) {
                    (planned_work::render_objections(need, &case_view.objections, now))
                    @if caller.role.has_right(AccessRight::Approve) { p { a href={ (base_path) "/cases/" (case.id) "/customers" } { "Call them, and write down their answer" } } }
                }
                @if situation.and_then(|situation| situation.failure.as_ref()).is_some_and(|failure| failure.has_plan) {
                    p { a.btn.main href={ (base_path) "/recovery/" (case.node) } { "Open the recovery plan" } }
                }
            }
            @if let Some(concern) = concern.filter(|concern| concern.kind == ConcernKind::FaultBeforeDate) {
                (date::render_fault_choices(base_path, caller, concern, case, snapshot))
            } @else if let Some(hash) = approves {
                (render_case_decision_form(base_path, case, "approve", "row", html! {
                    input type="hidden" name="plan" value=(hash);
                    button.btn.main { @if case.schedule.pending_date().is_some() { @if case_view.site.has_audience() { "Approve and announce it" } @else { "Approve it for that date" } } @else if case.needs_approval() { "Approve and begin now" } @else { "Approve; it begins when the checks pass" } }
                }))
            } @else if case.pending_cancellation().is_some() && case.active_helper_work().is_none() && caller.role.has_right(AccessRight::Report) {
                @if matches!(case.phase, Phase::HandedOver { claim: None, .. }) {
                    (render_case_decision_form(base_path, case, "done", "row", html! {
                        input type="hidden" name="hands_off" value="yes";
                        button.btn.main { "Nobody works on it any more" }
                    }))
                }
            } @else if case.approvable_plan().is_none() && may_cancel_case(caller, case) {
                (render_shutdown_offer(base_path, caller, case))
                details.kill { summary.btn { "Cancel the case" } (render_cancel_case_form(base_path, case, "card")) }
            }
        }
    }
}

/// The worst concern about the case's node, if the case's phase and wait do not tell of it.
fn find_overriding_concern<'a>(case: &'a Case, snapshot: &'a TurnSnapshot) -> Option<&'a Concern> {
    use ConcernKind::{Alert, DownDuringUpdate, FaultBeforeDate, LostQuorum, Overdue};
    let worst = snapshot.display.assessment.concerns_of_node(&case.node).next()?;
    let is_untold = match worst.kind {
        LostQuorum | DownDuringUpdate | Overdue | Alert => true,
        // Just after a choice, the stored case is newer than the assessment.
        FaultBeforeDate => case.schedule.pending_date().is_some() && !case.schedule.undecided_faults.is_empty(),
        _ => false,
    };
    (case.is_open() && worst.needs_operator() && is_untold).then_some(worst)
}

/// Returns whether an approval could start the work. It cannot in mode `observe`. An approval given in that mode would
/// do nothing at first, and would start the work unexpectedly after the mode changes.
pub(crate) fn approval_can_start_work(case: &Case) -> bool {
    !matches!(case.wait, Some(Wait::Approval(ApprovalWait::ObserveOnly)))
}

/// Returns the question that the operator is asked before approving the case.
pub(crate) fn approval_question(case: &Case, plan: Option<&Plan>) -> String {
    let node = &case.node;
    if let Some(part) = case.name_part_in_place() {
        return format!("May {part} of {node} be replaced while the node stays in service?");
    }
    match plan.map_or(0, |plan| plan.moves.len() + plan.ha.len()) {
        0 => format!("May pitlane drain {node}?"),
        guests => format!("May pitlane move {} away from {node}?", format_count(guests, "guest")),
    }
}

/// Describes what is happening while no operator has to act.
pub(crate) fn describe_current_work(case: &Case) -> String {
    format!("{}. Nothing for you to do.", case.describe_current_work())
}

/// Addresses the user only if their role allows them to act.
pub(crate) fn needs_whom(caller: &Caller) -> &'static str {
    if caller.role.has_right(AccessRight::Operate) { "needs you" } else { "needs an operator" }
}

pub(crate) fn banner_mark_title_and_text(
    caller: &Caller,
    case_view: &CaseView,
    plan: Option<&Plan>,
    now: Time,
) -> (StatusMark, String, Html) {
    let case = &case_view.case;
    let node = &case.node;
    // Skip routine waits, which are shown elsewhere or pass within a minute.
    let waits = case.wait.as_ref().filter(|wait| !wait.is_omitted_from_journal());
    let wait = html! { @if let Some(wait) = waits {
        (messages::format_sentence(&wait.message(), None, now)) ". " (words::describe_remedy(wait, Some(case)))
    } };
    // Before the drain begins, every wait is worth showing.
    let why = html! { (planned_work::render_date_and_letters(case, case_view.letters_on_approval)) @if let Some(wait) = &case.wait { (messages::format_sentence(&wait.message(), None, now)) ". " (words::describe_remedy(wait, Some(case))) } };
    let situation = case_view.situation.as_ref();
    let need = situation.and_then(NodeSituation::most_urgent_need);
    let failure = situation.and_then(|situation| situation.failure.as_ref());
    match &case.phase {
        Phase::Closed { ending, at, .. } => {
            let (mark, word) = case_ending_mark_and_label(ending);
            let text = html! {
                @if let CaseEnding::Aborted { by, reason } | CaseEnding::Retired { by, reason } = ending {
                    "By " (by) @if !reason.is_empty() { ": “" (words::truncate_line(reason, 400)) "”" } ". "
                }
                @if case.is_updated_in_place() || *ending == CaseEnding::RepairedInPlace { "No guest was moved. " } @else { "All changes were undone. " } "It took " (formatting::format_duration(case_duration_secs(case, now))) ", until " (formatting::render_time(now, *at)) "."
            };
            (mark, word.to_owned(), text)
        }
        _ if let Some(need @ OperatorNeed::Reboot) = need => {
            let text = html! { (words::to_sentence(&need.to_string(), 200)) "." };
            (StatusMark::ActionNeeded, format!("{node} must be rebooted"), text)
        }
        _ if let Some(failure) =
            failure.filter(|_| matches!(need, None | Some(OperatorNeed::Recovery | OperatorNeed::Answer))) =>
        {
            let text = html! { (failed_node::render_failure_text(failure, now)) @if !failure.has_plan || need.is_none() { " " (wait) } };
            (StatusMark::Stop, failure.headline(node), text)
        }
        _ if situation.is_some_and(|situation| situation.needs.contains(&OperatorNeed::Approval)) => {
            let second = matches!(case.wait, Some(Wait::Approval(ApprovalWait::SecondPerson { .. })));
            let forecast = plan.and_then(|plan| plan.forecast.as_ref());
            let text = html! {
                (planned_work::render_date_and_letters(case, case_view.letters_on_approval))
                @if let Some(forecast) = forecast { "It takes about " (formatting::format_rough_duration(forecast.secs)) "; then the work on it can begin. " }
                "Asked at " (formatting::render_time_and_age(now, case.phase.since())) ". " @if second { (wait) }
            };
            (StatusMark::ActionNeeded, approval_question(case, plan), text)
        }
        Phase::HandedOver { cancelled: Some(off), claim: None, .. } if case.active_helper_work().is_none() => {
            let text = html! {
                (off.by) " cancelled it" @if !off.reason.is_empty() { ": “" (words::truncate_line(&off.reason, 400)) "”" }
                ". All changes are undone as soon as nobody works on the server."
            };
            (StatusMark::ActionNeeded, format!("Does somebody still work on {node}?"), text)
        }
        _ if let Some(need @ (OperatorNeed::GuestDown { .. } | OperatorNeed::FaultBeforeDate)) = need => {
            let text = html! { (words::to_sentence(&need.to_string(), 200)) ". " (why) };
            (StatusMark::ActionNeeded, format!("{node} {}", needs_whom(caller)), text)
        }
        _ if need.is_some() => {
            let text = html! { (planned_work::render_date_and_letters(case, case_view.letters_on_approval)) (wait) };
            (StatusMark::ActionNeeded, format!("{node} {}", needs_whom(caller)), text)
        }
        _ if case.active_helper_work().is_some() => (StatusMark::Working, describe_current_work(case), wait),
        Phase::Confirming { .. } => {
            (StatusMark::Idle, "pitlane confirms the alert first. Nothing for you to do.".to_owned(), why)
        }
        Phase::Preparing { .. } if case.schedule.pending_date().is_some() => {
            (StatusMark::Idle, format!("{node} waits for its date"), why)
        }
        Phase::Preparing { .. } if case.is_updated_in_place() => {
            (StatusMark::Idle, format!("{node} waits until it can be updated in place"), why)
        }
        Phase::Preparing { .. } if let Some(kind) = case.in_place_kind() => {
            (StatusMark::Idle, format!("{node} waits until its {kind} can be replaced"), why)
        }
        Phase::Preparing { .. } => (StatusMark::Idle, format!("{node} waits until it can be drained"), why),
        phase => {
            let text = html! {
                @match (phase, case_view.progress) {
                    (Phase::Draining { .. }, Some(progress)) if progress.all > 0 => { b { (progress.done) " of " (progress.all) } " guests have left. " }
                    (Phase::GivingBack { .. }, Some(progress)) if progress.all > 0 => { b { (progress.done) " of " (progress.all) } " guests are back. " }
                    (Phase::HandedOver { .. }, _) if case.in_place.is_some() => "The node stays in service. ",
                    (Phase::HandedOver { claim: None, .. }, _) => "When the work is reported as done, pitlane verifies the repair and returns the node to service. ",
                    _ => "",
                }
                @if let Some(empty) = case_view.time_box.and_then(|time_box| time_box.empty) { (node) " is empty at about " (formatting::render_time(now, empty)) ". " }
                (wait)
            };
            (StatusMark::Working, describe_current_work(case), text)
        }
    }
}
