//! The job sheet of a node that failed with guests on it. Its guests may be started elsewhere only once the machine is
//! known to be off, so the sheet asks the technician for exactly that: read the serial number, switch it off, say so.

use axum::Form;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Redirect, Response};
use maud::{Html, html};
use pitlane_model::api::views::CaseView;
use pitlane_model::conversation::SHEET_USER;
use pitlane_model::ids::{NodeName, Person};
use pitlane_model::machines::MachineDetails;
use pitlane_model::node_state::{FailureCause, NodeFailure};
use pitlane_model::recovery::RecoveryRequest;
use pitlane_model::request::{RequestKind, RequestReply};
use pitlane_model::roles::Role;
use pitlane_model::text::words::format_count;
use serde::Deserialize;

use super::forms::{non_empty_idempotency_key, render_form_with_idempotency_key};
use super::job::{find_case_by_code, render_job_unavailable};
use super::layout;
use super::login::require_same_site;
use super::marks::StatusMark;
use crate::WebState;
use crate::auth::Caller;
use crate::error::HttpRefusal;
use crate::extract::{Path, Query};
use crate::requests::{submit_request, wait_for_reply};

/// What the technician can do at a failed machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FailedNodeTask {
    /// Read the serial number, switch the machine off, and say so on the sheet.
    SwitchOff,
    /// An operator takes the statement, because sheets may not, or because no serial number is configured to compare.
    CallOperator,
    LeaveOff,
    /// This instance has no fresh reading that the node is still offline.
    Unknown,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct PowerOffForm {
    key: String,
    serial: String,
}

/// The sections that take the place of the usual sheet's banner, machine and checklist.
pub(crate) struct FailedNodeSheet<'a> {
    pub task: FailedNodeTask,
    address: String,
    node: &'a NodeName,
    failure: &'a NodeFailure,
    machine: MachineDetails,
    model: Option<&'a str>,
}

impl<'a> FailedNodeSheet<'a> {
    /// Returns `None` unless the case's node is offline and its guests wait for their recovery plan.
    pub(crate) fn for_case(web_state: &WebState, code: &str, case_view: &'a CaseView) -> Option<Self> {
        let node = &case_view.case.node;
        let failure = case_view.situation.as_ref()?.failure.as_ref()?;
        if failure.cause != FailureCause::Offline || !failure.has_plan || failure.guests_down == 0 {
            return None;
        }
        let snapshot = web_state.last_turn.borrow().clone();
        let is_offline = snapshot.observed.pve.first.last_value().is_some_and(|cluster| !cluster.is_online(node));
        let machine = web_state.jobs.machines.get(node).cloned().unwrap_or_default();
        let task = if !failure.awaits_power_off() {
            FailedNodeTask::LeaveOff
        } else if !is_offline || !snapshot.is_healthy(case_view.now) {
            FailedNodeTask::Unknown
        } else if web_state.jobs.may_confirm_power_off && machine.split_serial_into_shown_and_hidden().is_some() {
            FailedNodeTask::SwitchOff
        } else {
            FailedNodeTask::CallOperator
        };
        let model = case_view.case.parts.machine_model();
        Some(Self { task, address: format!("{}/job/{code}", web_state.base_path()), node, failure, machine, model })
    }

    /// `quotes` are the operator's unread messages.
    pub(crate) fn render_board(&self, quotes: &Html) -> Html {
        let node = self.node;
        let render_board = |mark, title: &str, text: &Html| render_board_with_quotes(mark, title, text, quotes);
        let why = html! { b { (node) " has failed and has to be switched off." } " Until then, " (format_count(self.failure.guests_down, "guest")) " cannot come back." };
        match self.task {
            FailedNodeTask::SwitchOff => render_board(StatusMark::Working, "READ THE SERIAL FIRST", &why),
            FailedNodeTask::CallOperator => render_board(StatusMark::Working, "CALL THE OPERATOR FIRST", &why),
            FailedNodeTask::LeaveOff => {
                let text = html! { b { (node) " has failed." } " Its guests are being recovered on other nodes. This page says when its repair can begin." };
                render_board(StatusMark::Working, "DO NOT SWITCH IT ON", &text)
            }
            FailedNodeTask::Unknown => {
                let text = html! { b { (node) " has failed," } " but its state is unknown at the moment. Call the operator before you touch anything." };
                render_board(StatusMark::Stop, "DO NOT TOUCH", &text)
            }
        }
    }

    /// Renders which machine it is, and the steps. `may_work` is false while the operator has stopped the work.
    pub(crate) fn render_machine_and_steps(&self, may_work: bool) -> Html {
        let power_button = ("Hold its power button", "Until the fans stop.");
        let leave_off = ("Leave it off", "Until this sheet says otherwise.");
        let steps = match self.task {
            _ if !may_work => Vec::new(),
            FailedNodeTask::SwitchOff => {
                vec![
                    power_button,
                    ("Say here that it is off", "The button appears once the serial is right."),
                    leave_off,
                ]
            }
            FailedNodeTask::CallOperator => vec![
                ("Read its serial to the operator", "They make sure that it is the right server."),
                power_button,
                ("Tell the operator that it is off", "They record it in the recovery plan."),
                leave_off,
            ],
            FailedNodeTask::LeaveOff | FailedNodeTask::Unknown => Vec::new(),
        };
        html! {
            (self.render_machine_card(may_work && self.task == FailedNodeTask::SwitchOff))
            @if !steps.is_empty() { section.card { h2 { "Then" } ul.list.why { @for (step, detail) in steps {
                li.idle { (StatusMark::NotStarted.render_icon()) div { b { (step) } p { (detail) } } }
            } } } }
        }
    }

    fn render_machine_card(&self, asks_for_serial: bool) -> Html {
        html! {
            section.card {
                h2 { "Which server" }
                p.big { (self.node) }
                @if !self.machine.place.is_empty() { p { b { (self.machine.place) } } }
                @if let Some(model) = self.model { p { (model) } }
                @if let Some((shown, _)) = self.machine.split_serial_into_shown_and_hidden() { p { "Serial " span.code { (shown) "····" } } }
                @if asks_for_serial { form method="get" action={ (self.address) "/off" } {
                    label for="serial" { "Read the serial on the server. What are its last 4 characters?" }
                    div.row { input #serial.code name="serial" maxlength="20" autocomplete="off" autocapitalize="characters" required; button.btn.main { "It is this one" } }
                } }
            }
        }
    }

    fn render_serial_result(&self, typed_serial: &str) -> Html {
        let node = self.node;
        let off_form =
            html! { input type="hidden" name="serial" value=(typed_serial); button.btn.main.wide { "It is off" } };
        html! {
            @if self.machine.matches_serial(typed_serial) == Some(true) {
                (render_board(StatusMark::Good, "SWITCH IT OFF", &html! { b { "It is the right server: " (node) "." } " Hold its power button until the fans stop." }))
                section.card { h2 { "Have its fans stopped?" }
                    p { "Its guests are started on other nodes once you say so. If it still runs then, their data is damaged." }
                    (render_form_with_idempotency_key(&format!("{}/off", self.address), off_form)) }
            } @else {
                (render_board(StatusMark::Stop, "WRONG SERVER", &html! { "That is not the serial of " (node) ". Touch nothing at this one, and look for " (node) "." }))
                (self.render_machine_card(true))
            }
            p { a.btn.wide href=(self.address) { "Back to the sheet" } }
        }
    }
}

fn render_board(mark: StatusMark, title: &str, text: &Html) -> Html {
    render_board_with_quotes(mark, title, text, &html! {})
}

fn render_board_with_quotes(mark: StatusMark, title: &str, text: &Html, quotes: &Html) -> Html {
    html! {
        section class={ "board screen " (mark.css_class()) } {
            (mark.render_icon()) h1 { (title) } p { (text) } (quotes)
            a.btn.wide href="" data-check { "Check again now" }
        }
        // live.js reveals this section after a minute without a response from the service.
        section.board.old role="status" {
            (StatusMark::Idle.render_icon()) h2.big { "CHECK AGAIN FIRST" }
            p { b { "Touch nothing before you have checked again." } }
            a.btn.wide href="" data-check { "Check again now" }
        }
    }
}

/// The sheet, if it currently asks the technician to switch the machine off.
fn sheet_asking_for_power_off<'a>(
    web_state: &WebState,
    code: &str,
    case_view: &'a CaseView,
) -> Option<FailedNodeSheet<'a>> {
    let may_work = case_view.case.conversation.hold().is_none();
    FailedNodeSheet::for_case(web_state, code, case_view)
        .filter(|sheet| may_work && sheet.task == FailedNodeTask::SwitchOff)
}

/// Compares the typed serial number. This is a GET request, so that the page keeps checking that the machine still has
/// to be switched off; once it does not, the technician is sent back to the sheet.
pub(crate) async fn show_power_off_page(
    State(web_state): State<WebState>,
    Path(code): Path<String>,
    Query(form): Query<PowerOffForm>,
) -> Response {
    let case_view = match find_case_by_code(&web_state, &code).await {
        Ok(case_view) => case_view,
        Err(refusal) => return render_job_unavailable(&web_state, &refusal),
    };
    let Some(sheet) = sheet_asking_for_power_off(&web_state, &code, &case_view) else {
        return Redirect::to(&format!("{}/job/{code}", web_state.base_path())).into_response();
    };
    let main = sheet.render_serial_result(form.serial.trim());
    layout::render_sheet_layout(&web_state, &format!("Job {}", case_view.case.id), main).into_response()
}

pub(crate) async fn submit_power_off_form(
    State(web_state): State<WebState>,
    Path(code): Path<String>,
    headers: HeaderMap,
    Form(form): Form<PowerOffForm>,
) -> Response {
    match confirm_power_off(&web_state, &code, &headers, &form).await {
        Ok(rest) => Redirect::to(&format!("{}/job/{code}{rest}", web_state.base_path())).into_response(),
        Err(refusal) => render_job_unavailable(&web_state, &refusal),
    }
}

/// Stores the technician's statement, and returns what to append to the sheet's address for the next page.
async fn confirm_power_off(
    web_state: &WebState,
    code: &str,
    headers: &HeaderMap,
    form: &PowerOffForm,
) -> Result<String, HttpRefusal> {
    require_same_site(headers)?;
    let case_view = find_case_by_code(web_state, code).await?;
    let Some(sheet) = sheet_asking_for_power_off(web_state, code, &case_view) else { return Ok(String::new()) };
    if sheet.machine.matches_serial(&form.serial) != Some(true) {
        return Ok("/off".to_owned());
    }
    // The request needs an operator's right. The sheet has it only here: for its own node, with the right serial number.
    let technician = Caller { name: Person::from(SHEET_USER), role: Role::Operate, clusters: None, revision: None };
    let request = RequestKind::Recovery(RecoveryRequest::Off { node: sheet.node.clone(), serial: form.serial.clone() });
    let receipt = submit_request(web_state, &technician, request, non_empty_idempotency_key(&form.key)).await?;
    Ok(match wait_for_reply(web_state, &receipt).await {
        Some(RequestReply::Accepted { .. }) => "?said=sent".to_owned(),
        _ => format!("?request={}", receipt.request),
    })
}
