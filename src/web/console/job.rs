//! The technician's job sheet: which machine, what is wrong, what to do, and whether it may be switched off. Its link
//! is a secret that gives access to one case only. It ends when that case closes, or when an operator makes a new one.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use maud::{Html, html};
use pitlane_model::api::job_sheet::JobSheetSettings;
use pitlane_model::api::views::CaseView;
use pitlane_model::case::{CaseOrigin, Phase};
use pitlane_model::machines::MachineDetails;
use serde::Deserialize;

use super::job_failed_node::FailedNodeSheet;
use super::job_journal::{
    checklist_steps, completed_steps, is_technician_at_right_machine, locked_step, needs_serial_check,
};
use super::kept_form::TypedFields;
use super::marks::StatusMark;
use super::refill::refill_form;
use super::{job_board, job_paper, layout, request_result, words};
use crate::WebState;
use crate::api::load_case_view;
use crate::console::forms::render_idempotency_key_field;
use crate::conversation::sheet::SheetConversation;
use crate::conversation::{build_conversation, has_job_sheet};
use crate::error::{DeadLink, HttpRefusal};
use crate::extract::{Path, Query};

#[derive(Default, Deserialize)]
pub(crate) struct JobSheetQuery {
    /// The value `sent` makes the sheet confirm that the technician's input was stored.
    #[serde(default)]
    said: String,
    /// The ID of a refused request, whose reason is shown.
    request: Option<String>,
}

/// Finds the open case for the secret code in a job sheet's link. Only a valid code learns anything about its case.
pub(crate) async fn find_case_by_code(web_state: &WebState, code: &str) -> Result<CaseView, HttpRefusal> {
    let id = JobSheetSettings::case_named_by_code(code).ok_or(HttpRefusal::SheetLink(DeadLink::Incomplete))?;
    let case = web_state.archive.find_case(id).await?.filter(|case| web_state.jobs.is_code_valid(code, case));
    match case {
        None => Err(HttpRefusal::SheetLink(DeadLink::Invalid)),
        Some(case) if !has_job_sheet(&case) => Err(HttpRefusal::SheetLink(DeadLink::JobOver)),
        Some(_) => load_case_view(web_state, id).await,
    }
}

pub(crate) async fn show_job_sheet(
    State(web_state): State<WebState>,
    Path(code): Path<String>,
    Query(query): Query<JobSheetQuery>,
) -> Response {
    match find_case_by_code(&web_state, &code).await {
        Ok(seen) => render_job_sheet(&web_state, &code, &seen, query).await.into_response(),
        Err(refusal) => render_job_unavailable(&web_state, &refusal),
    }
}

/// Renders the sheet with `reply` on top of the form that was sent to `action_name`, and with what was typed into it.
/// `None` if the sheet has no such form any more.
pub(super) async fn render_sheet_with_reply(
    web_state: &WebState,
    code: &str,
    action_name: &str,
    typed: &TypedFields,
    reply: &Html,
) -> Option<Html> {
    let case_view = find_case_by_code(web_state, code).await.ok()?;
    let sheet = render_job_sheet(web_state, code, &case_view, JobSheetQuery::default()).await;
    let action = format!("{}/job/{code}/{action_name}", web_state.base_path());
    refill_form(&sheet.into_string(), &action, typed, &layout::render_reply(reply))
}

/// Renders a page that says why a form did not work, and links back to the job sheet of `code`. `what_was_sent` says
/// which part of the form has arrived nevertheless.
pub(crate) fn render_job_problem(
    web_state: &WebState,
    code: &str,
    refusal: &HttpRefusal,
    what_was_sent: &str,
) -> Response {
    let main = html! {
        section.card { h1 { "That did not work" } p { (words::to_sentence(&refusal.to_string(), 600)) ". " (what_was_sent) }
            p { a.btn.main href={ (web_state.base_path()) "/job/" (code) } { "Back to the sheet" } } }
    };
    let markup = layout::render_sheet_layout(web_state, "Job", main);
    (refusal.status_code(), markup).into_response()
}

pub(crate) fn render_job_unavailable(web_state: &WebState, refusal: &HttpRefusal) -> Response {
    let main = html! {
        section.card { @match refusal {
            HttpRefusal::SheetLink(DeadLink::JobOver) => {
                h1 { "This job is over" }
                p { "Thank you. There is nothing more to do here. If you still stand at the server, leave it as it is, and call the operator." }
            }
            HttpRefusal::SheetLink(DeadLink::Incomplete) => {
                h1 { "This link is incomplete" }
                p { "A character is missing or too many. Copy the whole link from the work order, or ask the operator for it. Touch nothing until the sheet opens." }
            }
            HttpRefusal::SheetLink(DeadLink::Invalid) => {
                h1 { "This link is not valid" }
                p { "It is mistyped, or the operator has replaced it. Ask the operator for the current link. Touch nothing until the sheet opens." }
            }
            other => { h1 { "No answer just now" } p { (words::to_sentence(&other.to_string(), 600)) ". Touch nothing, and try again." } }
        } }
    };
    let markup = layout::render_sheet_layout(web_state, "Job", main);
    (refusal.status_code(), markup).into_response()
}

/// The data from which the sections of one job sheet are rendered.
struct JobSheet<'a> {
    /// The URL prefix to which the job sheet's forms are posted.
    address: String,
    seen: &'a CaseView,
    machine: MachineDetails,
    steps_done: BTreeSet<String>,
    /// Whether the technician is at the right machine; `None` if not yet reported.
    right_machine: Option<bool>,
    /// The machine is handed over, and the technician has not yet reported the work as done.
    work_in_progress: bool,
    /// The machine has a known serial number, and the technician has not typed its end yet.
    lacks_serial: bool,
    /// Whether the printed sheet has the whole serial number. It has not while that number is the proof that a failed
    /// node is off.
    prints_serial: bool,
}

async fn render_job_sheet(web_state: &WebState, code: &str, case_view: &CaseView, query: JobSheetQuery) -> Html {
    let case = &case_view.case;
    let work_in_progress = matches!(case.phase, Phase::HandedOver { claim: None, .. });
    let sheet = JobSheet {
        address: format!("{}/job/{code}", web_state.base_path()),
        seen: case_view,
        machine: web_state.jobs.machines.get(&case.node).cloned().unwrap_or_default(),
        steps_done: completed_steps(&case_view.story),
        right_machine: is_technician_at_right_machine(&case_view.story),
        work_in_progress,
        lacks_serial: work_in_progress && needs_serial_check(web_state, case_view),
        prints_serial: !case_view
            .situation
            .iter()
            .flat_map(|node| &node.failure)
            .any(|failure| failure.awaits_power_off()),
    };
    let now = web_state.clock.now();
    let conversation = SheetConversation {
        address: &sheet.address,
        case,
        view: build_conversation(web_state, case_view),
        takes_photos: web_state.jobs.photos.is_some(),
        now,
    };
    let title = case.owed.work_order.as_ref().and_then(|order| order.ticket.as_ref());
    let title =
        title.map_or_else(|| format!("Job {}", case.id), |ticket| words::truncate_line(&format!("Job {ticket}"), 44));
    let result = html! {
        (request_result::render_request_result(web_state, query.request).await.unwrap_or_default())
        @if query.said == "sent" { p.say.ok role="status" { (StatusMark::Good.render_icon()) "Stored. The operator sees it." } }
    };
    let cluster = web_state.last_turn.borrow().clone();
    let around = job_board::BannerContext {
        place: &sheet.machine.place,
        cluster: cluster.observed.pve.first.last_value(),
        led_by: cluster.led_by.as_deref(),
    };
    let cancelled = matches!(case.phase, Phase::HandedOver { cancelled: Some(_), claim: None, .. });
    let is_wrong_machine = work_in_progress && !cancelled && sheet.right_machine == Some(false);
    // A part that is swapped while the node runs ends the work by itself, before the technician has written anything down.
    let is_seen_as_repaired = case.is_changing_part_without_flags() && matches!(case.phase, Phase::Proving { .. });
    let is_held = conversation.is_work_held();
    let quotes = conversation.render_board_quotes();
    let board = if is_wrong_machine {
        job_board::wrong_machine_banner(&case.node)
    } else {
        job_board::choose_job_banner(case_view, &around)
    };
    let board =
        board.with_open_conditions(case, &sheet.machine.place, conversation.board_while_held(), sheet.lacks_serial);
    let board = if is_wrong_machine { board } else { board.with_failed_repair(case) };
    let board = board.render_banner(&sheet.address, now, &quotes);
    let failed = FailedNodeSheet::for_case(web_state, code, case_view);
    let content = match &failed {
        Some(failed) => html! {
            @if is_held { (board) (conversation.render_card()) } @else { (failed.render_board(&quotes)) }
            (failed.render_machine_and_steps(!is_held))
        },
        None if is_wrong_machine => html! {
            (board) @if is_held { (conversation.render_card()) } (sheet.render_find_machine_card())
        },
        None => html! {
            (board)
            @if cancelled { (sheet.render_technician_has_left_form()) }
            @if is_held { (conversation.render_card()) }
            (job_paper::render_print_warning(web_state, case))
            @if case.pending_cancellation().is_none() { (job_board::render_proof_checks(&case_view.proof)) }
            (sheet.render_machine_card())
            (sheet.render_work_reason_card())
            (crate::recovery::vendor::render_vendor_deadlines(web_state, case.id))
            @if (work_in_progress && !cancelled) || is_seen_as_repaired { (sheet.render_checklist_form(&checklist_steps(web_state, case_view))) }
            @else if !work_in_progress && !is_held { (sheet.render_nothing_to_do_card()) }
        },
    };
    let main = html! {
        (result) (content) @if !is_held { (conversation.render_card()) } (conversation.render_report_forms())
    };
    layout::render_sheet_layout(web_state, &title, main)
}

impl JobSheet<'_> {
    fn render_form(&self, action_name: &str, fields: Html) -> Html {
        html! {
            form method="post" action={ (self.address) "/" (action_name) } {
                (render_idempotency_key_field())
                (fields)
            }
        }
    }

    /// Renders the only card that the sheet has while the technician is at another machine.
    fn render_find_machine_card(&self) -> Html {
        let known = self.machine.split_serial_into_shown_and_hidden().is_some();
        html! {
            section.card { h2 { "Which server" } (self.render_machine_location())
                @if known { (self.render_serial_form("It is this one")) }
                @else { (self.render_form("serial", html! { button.btn.main.wide { "I stand at " (self.seen.case.node) " now" } })) } }
        }
    }

    fn render_machine_location(&self) -> Html {
        html! {
            p.big { (self.seen.case.node) }
            @if !self.machine.place.is_empty() { p { b { (self.machine.place) } } }
            @if let Some(model) = self.seen.case.parts.machine_model() { p { (model) } }
            @if let Some((shown, hidden)) = self.machine.split_serial_into_shown_and_hidden() {
                p.screen[self.prints_serial] { "Serial " span.code { (shown) "····" } }
                @if self.prints_serial { p.paper { "Serial " span.code { (shown) (hidden) } } }
            }
        }
    }

    fn render_serial_form(&self, button_label: &str) -> Html {
        self.render_form("serial", html! {
            label for="serial" { "Read the serial on the server. What are its last 4 characters?" }
            div.row { input #serial.code name="serial" maxlength="20" autocomplete="off" autocapitalize="characters" required; button.btn.main { (button_label) } }
        })
    }

    fn render_machine_card(&self) -> Html {
        let case = &self.seen.case;
        let known = self.machine.split_serial_into_shown_and_hidden().is_some();
        html! {
            section.card {
                div.head { h2 { "Which server" } @if !case.owed.locate.is_empty() { (StatusMark::Working.render_tag("its light blinks")) } }
                (self.render_machine_location())
                @if known && self.right_machine == Some(true) { p { (StatusMark::Good.render_inline("It is the right server.")) } }
                @else if known && self.work_in_progress { (self.render_serial_form("It is this one")) }
                @else if let Some(serial) = case.serial_to_compare(Some(&self.machine)) {
                    p { "Serial, as its BMC reports it: " span.code { (words::truncate_line(serial, 60)) } }
                }
            }
        }
    }

    fn render_work_reason_card(&self) -> Html {
        let case = &self.seen.case;
        let text = words::to_sentence(&words::describe_case_reason(case), 400);
        let has_own_reason = matches!(&case.origin, CaseOrigin::Person { reason, .. } if !reason.trim().is_empty());
        html! {
            section.card {
                @if matches!(case.origin, CaseOrigin::Person { .. }) {
                    h2 { "What it is about" } p { (text) }
                    @if has_own_reason && !case.faults.is_empty() { p { "Faulty: " (case.describe_faults()) } }
                }
                @else { h2 { "What is wrong" } ul.list.why { li.you { (StatusMark::Warning.render_icon()) div { b { (text) } } } } }
            }
        }
    }

    fn render_checklist_form(&self, steps: &[String]) -> Html {
        let is_held = self.seen.case.conversation.hold().is_some();
        let locked = locked_step(&self.seen.case, steps);
        let may_finish = self.work_in_progress && !is_held && !self.lacks_serial;
        let fields = html! {
            fieldset { legend.hide { "Steps" } @for (n, step) in steps.iter().enumerate() {
                label.pick {
                    @let is_saved = self.steps_done.contains(step.as_str());
                    input type="checkbox" name={ "step" (n) } checked[is_saved] disabled[is_saved || locked == Some(n)] value=(step);
                    @if locked == Some(n) { span { s.dim { (step) } br; (StatusMark::Stop.render_inline("Not until the operator allows it")) } }
                    @else { span { (step) @if is_saved { " " small { "saved" } } } }
                }
            } }
            label { "What did you do? " small.dim { "New part? Write both numbers." } textarea name="text" rows="3" maxlength="2000" {} }
            button.btn.wide formaction={ (self.address) "/save" } { "Save" @if self.work_in_progress { ", I am not done yet" } }
            @if may_finish { button.btn.main.wide { "The work is done" } }
        };
        html! {
            section.card { h2 { "What to do" } (self.render_form("done", fields))
                @if is_held { p.dim.screen { "You can say “done” once the operator lets the work go on." } }
                @else if self.lacks_serial { p.dim.screen { "You can say “done” once you have checked the serial number." } } }
        }
    }

    /// Renders the form with which the technician confirms having left the machine. It replaces the checklist once the
    /// work is called off.
    fn render_technician_has_left_form(&self) -> Html {
        let fields = html! {
            label { "Is it on or off, and is anything open? " textarea name="text" rows="2" maxlength="2000" {} }
            button.btn.main.wide { "I have left the server" }
        };
        html! { section.card { (self.render_form("done", fields)) } }
    }

    /// Tells the technician what is happening while there is nothing to do at the machine.
    fn render_nothing_to_do_card(&self) -> Html {
        html! {
            @match self.seen.case.phase {
                Phase::Proving { soaking_since: Some(_), .. } | Phase::GivingBack { .. } => {
                    section.card { h2 { "Before you go" } p { "Is the rack closed, and are your tools with you?" } }
                }
                Phase::Preparing { .. } | Phase::Draining { .. } => {
                    section.card { h2 { "What happens now" }
                        p { "pitlane moves the guests away. You need not do anything. When it is done, this page turns green." } }
                }
                _ => {}
            }
        }
    }
}
