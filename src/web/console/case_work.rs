//! The cards of a case page about the technician's work: the checklist, whether the machine may be switched off, and
//! the time left.

use maud::{Html, html};
use pitlane_model::api::views::CaseView;
use pitlane_model::case::time_box::TimeBox;
use pitlane_model::case::{Case, ClaimSource, DoneClaim, Phase, Worker};
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::message::Message;
use pitlane_model::observed::GuestKind;
use pitlane_model::roles::AccessRight;
use pitlane_model::time::{Time, age_at};

use super::case_actions::{render_case_decision_form, render_case_form};
use super::job_journal::{checklist_steps, work_order_title};
use super::job_journal::{completed_steps, is_technician_at_right_machine};
use super::job_paper::render_qr_code;
use super::marks::StatusMark;
use super::messages;
use super::{formatting, words};
use crate::WebState;
use crate::auth::Caller;

pub(crate) fn render_technician_card(web_state: &WebState, caller: &Caller, case_view: &CaseView, now: Time) -> Html {
    let case = &case_view.case;
    let claim = match &case.phase {
        Phase::HandedOver { claim, .. } => claim.as_ref(),
        Phase::Proving { claim, .. } => Some(claim),
        _ => None,
    };
    let with_technician =
        matches!(case.phase, Phase::HandedOver { .. } | Phase::Proving { .. } | Phase::Stranded { .. });
    let ordered = case.is_open() && case.owed.work_order.is_some();
    let title = work_order_title(web_state, case_view).filter(|_| ordered);
    let reports = caller.role.has_right(AccessRight::Report);
    html! {
        @if let Worker::Helper(work) = case.worker() { section.card {
            h2 { a href={ (web_state.base_path()) "/rounds/" (work.round) } { "Rolling update " (work.round) } }
            @if case.is_updated_in_place() { p { "The node is updated in place: its guests stay on it. Do not switch it off." } }
            p { "The node's helper does the work. Kernel before: " (work.old_kernel) "." }
            (crate::rounds::cards::render_job_output(&work.result.lines))
        } }
        @if (with_technician && case.worker() == Worker::Technician) || ordered { section.card {
            h2 { (title.as_deref().unwrap_or("The work")) }
            @if matches!(case.phase, Phase::HandedOver { .. }) { div.parts { (render_power_off_status(case_view, now)) } }
            @if let Some(claim) = claim { (render_done_claim(claim, now)) }
            @else if matches!(case.phase, Phase::Stranded { .. }) { p { "The repair begins when no guest is down any more." } }
            @else if ordered && !matches!(case.phase, Phase::GivingBack { .. }) { (render_progress_of_work(web_state, case_view)) }
            @if ordered && reports && case_view.site.technicians { (render_job_sheet_link(web_state, caller, case)) }
            @if matches!(case.phase, Phase::HandedOver { claim: None, .. }) && with_technician && reports && (case.conversation.hold().is_none() || case.pending_cancellation().is_some()) {
                details.fold { summary { @if case_view.site.technicians { "The technician told you that it is done?" } @else { "The work is done?" } }
                    (render_case_decision_form(&web_state.base_path(), case, "done", "", html! {
                        label { "What was done" input name="text" maxlength="400"; }
                        @if case.pending_cancellation().is_some() { label.pick { input type="checkbox" name="hands_off" value="yes"; span { "Nobody works on the server any more" } } }
                        @if caller.role.has_right(AccessRight::Operate) && case.in_place.is_none() { (render_choices_to_leave_guests(case)) }
                        button.btn.main.wide { "It is done" }
                    }))
                }
            }
        } }
    }
}

/// What the technician has ticked, and whether the serial number was right.
fn render_progress_of_work(web_state: &WebState, case_view: &CaseView) -> Html {
    let done = completed_steps(&case_view.story);
    html! {
        @match is_technician_at_right_machine(&case_view.story) {
            Some(true) => p { (StatusMark::Good.render_inline("The technician is at the right server.")) },
            Some(false) => p { (StatusMark::Stop.render_inline("The technician was last at the wrong server.")) },
            None => {}
        }
        ol.list { @for step in checklist_steps(web_state, case_view) {
            li { (step) @if done.contains(&step) { " " (StatusMark::Good.render_inline("done")) } }
        } }
    }
}

fn render_choices_to_leave_guests(case: &Case) -> Html {
    let choice = |field: &str, words: &str, kind| {
        html! { label.pick { input type="checkbox" name=(field) value="yes"; span {
            (words)
            @if let Some(by_ha) = case.describe_guests_that_ha_returns(kind) { br; small.dim { (by_ha.to_string()) } }
        } } }
    };
    html! {
        (choice("leave_guests", "Leave the moved guests where they are", None))
        @if !case.guest_choices.moved_containers.is_empty() {
            (choice("leave_containers", "Leave only the containers, so that they do not restart again", Some(GuestKind::Lxc)))
        }
    }
}

fn render_done_claim(claim: &DoneClaim, now: Time) -> Html {
    if claim.source == ClaimSource::Sensor {
        return html! { p { "The part works again since " (formatting::render_time(now, claim.at)) "." } };
    }
    html! {
        p { b { (claim.by) } " said “done” at " (formatting::render_time(now, claim.at))
            @if !claim.note.is_empty() { ": “" (words::truncate_line(&claim.note, 600)) "”" } "." }
    }
}

fn render_job_sheet_link(web_state: &WebState, caller: &Caller, case: &Case) -> Html {
    html! {
        p { a.btn href={ (web_state.base_path()) "/job/" (web_state.jobs.current_access_code(case)) } { "Open the job sheet" } }
        @if let Some(link) = web_state.jobs.sheet_url(case) {
            details.fold { summary { "Its link, to be sent or scanned" } (render_qr_code(&link)) p { code.whole { (link) } } }
        }
        p { small { "Whoever has its link can read the conversation, write in it, tick steps, say “done”, and confirm that a failed server is off." } }
        @if caller.role.has_right(AccessRight::Operate) {
            details.fold { summary { "The wrong person has the link?" }
                (render_case_form(&web_state.base_path(), case.id, "new-link", "", html! {
                    p { "The link ends at once, also in the work order and on paper. Send the new one to the technician." }
                    button.btn { "Make a new link" }
                }))
            }
        }
    }
}

/// Renders whether the machine may be switched off. It shows "safe" only if the check is recent at render time. It
/// includes the time of the check, because the page may stay open.
fn render_power_off_status(case_view: &CaseView, now: Time) -> Html {
    let line = |judged: &Result<Time, String>, yes: &str, no: &str| match judged {
        Ok(at) => {
            html! { p { (StatusMark::Good.render_inline(yes)) br; small { "checked at " (formatting::render_time_with_seconds(now, *at)) ". Check again just before you do it." } } }
        }
        Err(why) => {
            html! { p { (StatusMark::Stop.render_inline(no)) br; small { (messages::format_sentence(&Message::from_stored(why), None, now)) } } }
        }
    };
    html! {
        @let kind = case_view.case.in_place_kind().unwrap_or(InPlaceKind::Other);
        @if let Some(pull) = &case_view.safe_to_pull { (line(pull, &format!("The {kind} may be taken out"), &format!("Do not take the {kind} out"))) }
        (line(&case_view.safe_to_power_off, "Safe to power off", "Do not power it off"))
    }
}

/// Renders how much of the case's time limit is left, with the latest times for finishing the work and for calling it
/// off.
pub(crate) fn render_time_left(case: &Case, time_box: &TimeBox, now: Time) -> Html {
    if time_box.is_suspended() {
        return html! { h2 { "Time limit" } p { "The work is reported as done. The limit applies again if a health check fails." } };
    }

    let is_for_return = time_box.back_by().is_some();
    let all = time_box.within.0.as_secs().max(1);
    let used = age_at(now, time_box.since).as_secs().min(all);
    let x = |at: Time| formatting::format_percent(age_at(at, time_box.since).as_secs().min(all), all);
    html! {
        div.head { h2 { "Time left" } small { @if time_box.is_exceeded(now) { "overrun" } @else { (formatting::format_duration(all - used)) } } }
        ul.gantt.box { li { svg role="img" aria-label={ (formatting::format_duration(used)) " of " (formatting::format_duration(all)) " are used" } {
            rect.left y="6" width="100%" height="12" rx="3" {}
            rect class=(if time_box.is_past_safe_abort(now) { "late" } else { "run" }) y="6" width=(formatting::format_percent(used, all)) height="12" rx="3" {}
            rect.now x=(x(time_box.abort_by)) y="0" width="2" height="24" {}
        } } }
        dl.facts {
            @if let Some(at) = time_box.done_by && is_for_return { dt { (formatting::render_time(now, at)) } dd { "latest “done” that leaves time for the health checks" } }
            @if case.pending_cancellation().is_none() { dt { (formatting::render_time(now, time_box.abort_by)) } dd { "latest time to cancel, at the current pace" } }
            dt { (formatting::render_time(now, time_box.ends)) } dd { @if is_for_return { (case.node) " has to be back in service." } @else { "The work has to be done." } " If it is late, pitlane notifies you." }
        }
    }
}
