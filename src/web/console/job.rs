//! The technician's job sheet: which machine, what is wrong, what to do, and whether it may be switched off. Its link
//! is a secret that gives access to one case only, and expires when that case closes.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use maud::{Markup, html};
use pitlane_model::api::job_sheet::MachineDetails;
use pitlane_model::api::views::CaseView;
use pitlane_model::case::{CaseOrigin, Phase};
use pitlane_model::job_note::JobNote;
use pitlane_model::journal::JournalEvent;
use pitlane_model::time::Time;
use serde::Deserialize;

use super::job_journal::{TECHNICIAN, checklist_steps, completed_steps, is_technician_at_right_machine};
use super::marks::StatusMark;
use super::{formatting, job_board, job_paper, layout, request_result, words};
use crate::WebState;
use crate::api::load_case_view;
use crate::error::HttpRefusal;
use crate::extract::{Path, Query};
use crate::photos;

const NOTES_SHOWN: usize = 20;

#[derive(Default, Deserialize)]
pub(crate) struct JobSheetQuery {
    /// The value `sent` makes the sheet confirm that the technician's input was stored.
    #[serde(default)]
    said: String,
    /// The ID of a refused request, whose reason is shown.
    request: Option<String>,
}

/// Finds the open case for the secret code in a job sheet's link. A closed case gets the same error as an unknown code.
pub(crate) async fn find_case_by_code(web_state: &WebState, code: &str) -> Result<CaseView, HttpRefusal> {
    let ended = || HttpRefusal::Missing("such job, or it is over".to_owned());
    let id = web_state.jobs.case_for_code(code).ok_or_else(ended)?;
    let seen = load_case_view(web_state, id).await.map_err(|refusal| match refusal {
        HttpRefusal::Missing(_) => ended(),
        other => other,
    })?;
    if seen.case.is_open() && seen.case.owed.work_order.is_some() { Ok(seen) } else { Err(ended()) }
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

/// Renders an error page that links back to the job sheet of `code`.
pub(crate) fn render_job_refusal(web_state: &WebState, code: &str, refusal: &HttpRefusal) -> Response {
    let main = html! {
        section.card { h1 { "That did not work" } p { (words::to_sentence(&refusal.to_string(), 600)) "." }
            p { a.btn.main href={ (web_state.base_path()) "/job/" (code) } { "Back to the sheet" } } }
    };
    let markup = layout::render_sheet_layout(web_state, "Job", "", main);
    (refusal.status_code(), markup).into_response()
}

pub(crate) fn render_job_unavailable(web_state: &WebState, refusal: &HttpRefusal) -> Response {
    let main = html! {
        section.card {
            @if refusal.status_code() == StatusCode::NOT_FOUND {
                h1 { "This job is over" }
                p { "Thank you. There is nothing more to do here. If you still stand at the machine, leave it as it is, and call the operator." }
            } @else { h1 { "No answer just now" } p { (refusal) ". Touch nothing, and try again." } }
        }
    };
    let markup = layout::render_sheet_layout(web_state, "Job", "ended", main);
    (refusal.status_code(), markup).into_response()
}

/// The data from which the sections of one job sheet are rendered.
struct JobSheet<'a> {
    /// The URL prefix to which the job sheet's forms are posted.
    address: String,
    seen: &'a CaseView,
    machine: MachineDetails,
    steps_done: BTreeSet<&'a str>,
    /// Whether the technician is at the right machine; `None` if not yet reported.
    right_machine: Option<bool>,
    /// The machine is handed over, and the technician has not yet reported the work as done.
    work_in_progress: bool,
    now: Time,
}

async fn render_job_sheet(web_state: &WebState, code: &str, case_view: &CaseView, query: JobSheetQuery) -> Markup {
    let case = &case_view.case;
    let work_in_progress = matches!(case.phase, Phase::HandedOver { claim: None, .. });
    let sheet = JobSheet {
        address: format!("{}/job/{code}", web_state.base_path()),
        seen: case_view,
        machine: web_state.jobs.machines.get(&case.node).cloned().unwrap_or_default(),
        steps_done: completed_steps(&case_view.story),
        right_machine: is_technician_at_right_machine(&case_view.story),
        work_in_progress,
        now: web_state.clock.now(),
    };
    let title = case.owed.work_order.as_ref().and_then(|order| order.ticket.as_ref());
    let title =
        title.map_or_else(|| format!("Job {}", case.id), |ticket| words::truncate_line(&format!("Job {ticket}"), 44));
    if let Some(failed) = super::job_failed_node::FailedNodeSheet::for_case(web_state, code, case_view) {
        let result = request_result::render_request_result(web_state, query.request).await.unwrap_or_default();
        let main = html! { (result) (failed.render_board()) (failed.render_machine_and_steps(true)) (sheet.render_earlier_notes()) (sheet.render_problem_forms()) };
        return layout::render_sheet_layout(web_state, &title, &format!("failed {:?}", failed.task), main);
    }
    let cancelled = matches!(case.phase, Phase::HandedOver { cancelled: Some(_), claim: None, .. });
    if work_in_progress && !cancelled && sheet.right_machine == Some(false) {
        return layout::render_sheet_layout(web_state, &title, "wrong", sheet.render_wrong_machine_warning());
    }
    let cluster = web_state.last_turn.borrow().clone();
    let around = job_board::BannerContext {
        place: &sheet.machine.place,
        cluster: cluster.observed.pve.first.last_value(),
        led_by: cluster.led_by.as_deref(),
    };
    let board = job_board::choose_job_banner(case_view, &around);
    let steps = checklist_steps(web_state, case_view);
    let photos = photos::list_case_photos(web_state, case.id).len();
    let main = html! {
        (request_result::render_request_result(web_state, query.request).await.unwrap_or_default())
        @if query.said == "sent" { p.say.ok role="status" { (StatusMark::Good.render_icon()) "Stored. The operator sees it." } }
        (board.render_banner(sheet.now))
        @if cancelled { (sheet.render_technician_has_left_form()) }
        (job_paper::render_print_warning(web_state, case.id))
        @if case.pending_cancellation().is_none() { (job_board::render_proof_checks(&case_view.proof)) }
        (sheet.render_machine_card())
        (sheet.render_work_reason_card())
        (crate::recovery::vendor::render_vendor_deadlines(web_state, case.id))
        @if !work_in_progress { (sheet.render_nothing_to_do_card()) } @else if !cancelled { (sheet.render_checklist_form(&steps)) }
        @if work_in_progress && web_state.jobs.photos.is_some() { (sheet.render_photo_form(photos)) }
        (sheet.render_earlier_notes())
        (sheet.render_problem_forms())
    };
    let shape = format!("job {} {work_in_progress} {cancelled} {:?}", case.phase.name(), sheet.right_machine);
    layout::render_sheet_layout(web_state, &title, &shape, main)
}

impl JobSheet<'_> {
    fn render_form(&self, action_name: &str, fields: Markup) -> Markup {
        html! {
            form method="post" action={ (self.address) "/" (action_name) } {
                input type="hidden" name="key" value=(pitlane_ports::random_hex::<16>());
                (fields)
            }
        }
    }

    /// Renders the "wrong machine" warning. It replaces the whole job sheet, so that no green "safe" sign shows until
    /// the technician is at the right machine.
    fn render_wrong_machine_warning(&self) -> Markup {
        let known = self.machine.split_serial_into_shown_and_hidden().is_some();
        html! {
            section.board.no role="alert" { (StatusMark::Stop.render_icon()) h1 { "WRONG MACHINE" }
                p { "Touch nothing at this one, and look for " (self.seen.case.node) "." } }
            section.card { h2 { "Which machine" } (self.render_machine_location())
                @if known { (self.render_serial_form("It is this one")) }
                @else { (self.render_form("serial", html! { button.btn.main.wide { "I stand at " (self.seen.case.node) " now" } })) } }
            (self.render_problem_forms())
        }
    }

    fn render_machine_location(&self) -> Markup {
        html! {
            p.big { (self.seen.case.node) }
            @if !self.machine.place.is_empty() { p { b { (self.machine.place) } } }
            @if let Some((known, _)) = self.machine.split_serial_into_shown_and_hidden() { p { "Serial " span.code { (known) "····" } } }
        }
    }

    fn render_serial_form(&self, button_label: &str) -> Markup {
        self.render_form("serial", html! {
            label for="serial" { "Read the serial on the machine. What are its last 4 characters?" }
            div.row { input #serial.code name="serial" maxlength="20" autocomplete="off" autocapitalize="characters" required; button.btn.main { (button_label) } }
        })
    }

    fn render_machine_card(&self) -> Markup {
        let case = &self.seen.case;
        let known = self.machine.split_serial_into_shown_and_hidden().is_some();
        html! {
            section.card {
                div.head { h2 { "Which machine" } @if !case.owed.locate.is_empty() { (StatusMark::Working.render_tag("its light blinks")) } }
                (self.render_machine_location())
                @if known && self.right_machine == Some(true) { p { (StatusMark::Good.render_inline("It is the right machine.")) } }
                @else if known && self.work_in_progress { (self.render_serial_form("It is this one")) }
                @else if let (false, Some(serial)) = (known, case.parts.machine_serial()) {
                    p { "Serial, as its own controller tells it: " span.code { (words::truncate_line(serial, 60)) } }
                }
            }
        }
    }

    fn render_work_reason_card(&self) -> Markup {
        let case = &self.seen.case;
        let text = words::to_sentence(&words::describe_case_reason(case), 400);
        html! {
            section.card {
                @if matches!(case.origin, CaseOrigin::Person { .. }) { h2 { "What it is about" } p { (text) } }
                @else { h2 { "What is wrong" } ul.list.why { li.you { (StatusMark::Warning.render_icon()) div { b { (text) } } } } }
            }
        }
    }

    fn render_checklist_form(&self, steps: &[String]) -> Markup {
        let fields = html! {
            fieldset { legend.hide { "Steps" } @for (n, step) in steps.iter().enumerate() {
                label.pick { input type="checkbox" name={ "step" (n) } checked[self.steps_done.contains(step.as_str())]; span { (step) } }
            } }
            label { "What did you do? " small.dim { "New part? Write both numbers." } textarea name="text" rows="3" maxlength="2000" {} }
            button.btn.wide formaction={ (self.address) "/save" } { "Save, I am not done yet" }
            button.btn.main.wide { "The work is done" }
        };
        html! { section.card { h2 { "What to do" } (self.render_form("done", fields)) } }
    }

    /// Renders the form with which the technician confirms having left the machine. It replaces the checklist once the
    /// work is called off.
    fn render_technician_has_left_form(&self) -> Markup {
        let fields = html! {
            label { "Is it on or off, and is anything open? " textarea name="text" rows="2" maxlength="2000" {} }
            button.btn.main.wide { "I have left the machine" }
        };
        html! { section.card { (self.render_form("done", fields)) } }
    }

    /// Tells the technician what is happening while there is nothing to do at the machine.
    fn render_nothing_to_do_card(&self) -> Markup {
        html! {
            @match self.seen.case.phase {
                Phase::Proving { good_since: Some(_), .. } | Phase::GivingBack { .. } => {
                    section.card { h2 { "Before you go" } p { "Is the rack closed, and are your tools with you?" } }
                }
                Phase::Preparing { .. } | Phase::Draining { .. } => {
                    section.card { h2 { "What happens now" }
                        p { "pitlane moves the servers away. You need not do anything. When it is done, this page turns green." } }
                }
                _ => {}
            }
        }
    }

    fn render_photo_form(&self, stored_count: usize) -> Markup {
        html! {
            section.card.screen { div.head { h2 { "Photos" } @if stored_count > 0 { small { (stored_count) " stored" } } }
                form method="post" enctype="multipart/form-data" action={ (self.address) "/photo" } {
                    label for="photo" { "Labels, cables, what is broken " small.dim { "at most " (photos::SIZE_MAX >> 20) " MB each" } }
                    input #photo type="file" name="photo" accept="image/*" multiple required;
                    button.btn.wide { "Send" }
                }
            }
        }
    }

    /// Lists the technician's earlier notes, so that nothing is written twice.
    fn render_earlier_notes(&self) -> Markup {
        let ours = self.seen.story.iter().rev().filter_map(|line| match &line.note.what {
            JournalEvent::Remark { by, text } | JournalEvent::HelpRequested { by, text }
                if by.as_str() == TECHNICIAN =>
            {
                (!JobNote::from_stored(text).is_checklist_tick()).then_some((line.at, text))
            }
            JournalEvent::ClaimedDone { by, note } if by.as_str() == TECHNICIAN && !note.is_empty() => {
                Some((line.at, note))
            }
            _ => None,
        });
        let lines: Vec<_> = ours.take(NOTES_SHOWN).collect();
        html! {
            @if !lines.is_empty() { section.card { h2 { "What you wrote" }
                ul.list { @for (at, text) in lines { li { (words::truncate_line(text, 2000)) " " small { (formatting::render_time(self.now, at)) } } } } } }
        }
    }

    fn render_problem_forms(&self) -> Markup {
        let at_the_machine = matches!(self.seen.case.phase, Phase::HandedOver { .. } | Phase::Stranded { .. });
        let ways = [
            ("wrong-machine", "This is the wrong machine", "What does its label say?"),
            ("cannot-finish", "I cannot finish", "What is missing?"),
            ("more-damage", "I found more damage", "What did you see?"),
        ];
        let note = |fields: Markup| self.render_form("note", fields);
        html! {
            section.card.screen { h2 { @if at_the_machine { "Something else?" } @else { "Anything to add?" } }
                @if at_the_machine { @for (what, summary, question) in ways {
                    details.fold { summary { (summary) } (self.render_form(what, html! {
                        label { (question) textarea name="text" rows="2" required maxlength="2000" {} }
                        button.btn.wide { "Tell the operator now" }
                    })) }
                } }
                details.fold { summary { "Add a note" } (note(html! {
                    label { "For everybody who reads this job" textarea name="text" rows="2" required maxlength="2000" {} }
                    button.btn.wide { "Add the note" }
                })) }
            }
        }
    }
}
