//! The handlers of the job sheet's forms. Each submission becomes a request about the sheet's own case, and can affect
//! no other.

use axum::Form;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Redirect, Response};
use maud::{Html, html};
use pitlane_model::api::views::{CaseView, RequestReceipt};
use pitlane_model::case::Phase;
use pitlane_model::conversation::{ConversationAction, ConversationSide, SHEET_USER};
use pitlane_model::ids::{CaseId, Person, RequestId};
use pitlane_model::message::Message;
use pitlane_model::request::{RequestKind, RequestReply};
use pitlane_model::roles::Role;

use super::error_page::render_sentences;
use super::job::{find_case_by_code, render_job_problem, render_job_unavailable, render_sheet_with_reply};
use super::job_journal::{checklist_steps, completed_steps, locked_step, needs_serial_check};
use super::kept_form::TypedFields;
use super::login::require_same_site;
use super::messages::format_phrase;
use crate::WebState;
use crate::auth::Caller;
use crate::error::HttpRefusal;
use crate::extract::Path;
use crate::requests::{submit_request, wait_for_reply};

pub(crate) async fn submit_job_form(
    State(web_state): State<WebState>,
    Path((code, action_name)): Path<(String, String)>,
    headers: HeaderMap,
    Form(fields): Form<TypedFields>,
) -> Response {
    if let Err(refusal) = require_same_site(&headers) {
        return render_job_unavailable(&web_state, &refusal);
    }
    let result = process_job_form(&web_state, &code, &action_name, &fields).await;
    respond_to_submission(&web_state, &code, &action_name, fields, result).await
}

/// Redirects to the sheet, or shows the form again with the reason for its refusal or with a question.
pub(super) async fn respond_to_submission(
    web_state: &WebState,
    code: &str,
    action_name: &str,
    mut typed: TypedFields,
    result: Result<NextPage, HttpRefusal>,
) -> Response {
    let to_sheet = |query: &str| Redirect::to(&format!("{}/job/{code}?{query}", web_state.base_path())).into_response();
    let render_cause = |why: &str| html! { b { "That was not accepted" } (render_sentences(why)) };
    let (status, reply) = match &result {
        Ok(NextPage::Sent) => return to_sheet("said=sent"),
        Ok(NextPage::Refused { why, .. }) => {
            (StatusCode::CONFLICT, render_cause(&format_phrase(web_state.clock.now(), why)))
        }
        Ok(NextPage::ConfirmDone(question)) => (StatusCode::OK, question.clone()),
        Err(refusal) => (refusal.status_code(), render_cause(&refusal.to_string())),
    };

    // The key of a refused request would get the same refusal again.
    typed.0.retain(|(name, _)| name != "sure" && (name != "key" || result.is_err()));
    if let Some(sheet) = render_sheet_with_reply(web_state, code, action_name, &typed, &reply).await {
        return (status, sheet).into_response();
    }
    match result {
        Ok(NextPage::Refused { request, .. }) => to_sheet(&format!("request={request}")),
        Ok(_) => to_sheet(""),
        Err(refusal @ (HttpRefusal::Malformed(_) | HttpRefusal::TooLarge(_))) => {
            render_job_problem(web_state, code, &refusal, "")
        }
        Err(refusal) => render_job_unavailable(web_state, &refusal),
    }
}

/// What the technician sees after a submission.
pub(super) enum NextPage {
    /// The job sheet, with the confirmation that the input is stored.
    Sent,
    Refused {
        request: RequestId,
        why: Message,
    },
    /// A question, because some steps are not ticked.
    ConfirmDone(Html),
}

/// A tick carries the text of its step, because the list may have changed since the sheet was loaded. A tick without a
/// text, which a browser sends as "on", counts by its position.
fn is_ticked(fields: &TypedFields, position: usize, step: &str) -> bool {
    let names_step = |(key, value): &(String, String)| key.starts_with("step") && value == step;
    fields.0.iter().any(names_step) || fields.get(&format!("step{position}")) == "on"
}

pub(super) async fn submit_as_technician(
    web_state: &WebState,
    kind: RequestKind,
    form_key: &str,
) -> Result<RequestReceipt, HttpRefusal> {
    let who = Caller { name: Person::from(SHEET_USER), role: Role::Technician, clusters: None, revision: None };
    submit_request(web_state, &who, kind, (!form_key.is_empty()).then_some(form_key)).await
}

/// Submits an action, waits for its reply, and returns the page to show next.
pub(super) async fn submit_action_and_await_next_page(
    web_state: &WebState,
    case: CaseId,
    action: ConversationAction,
    form_key: &str,
) -> Result<NextPage, HttpRefusal> {
    let receipt = submit_as_technician(web_state, RequestKind::Conversation { case, action }, form_key).await?;
    Ok(await_next_page(web_state, &receipt).await)
}

pub(super) async fn await_next_page(web_state: &WebState, receipt: &RequestReceipt) -> NextPage {
    match wait_for_reply(web_state, receipt).await {
        Some(RequestReply::Refused { why, .. }) => NextPage::Refused { request: receipt.request.clone(), why },
        _ => NextPage::Sent,
    }
}

async fn process_job_form(
    web_state: &WebState,
    code: &str,
    action_name: &str,
    fields: &TypedFields,
) -> Result<NextPage, HttpRefusal> {
    let case_view = find_case_by_code(web_state, code).await?;
    let case = &case_view.case;
    let say = |report| ConversationAction::Say { text: fields.get("text").to_owned(), report, photos: Vec::new() };
    let action = match action_name {
        "save" | "done" => return process_checklist(web_state, &case_view, action_name == "done", fields).await,
        "serial" => {
            let typed = fields.get("serial");
            let matches = web_state.jobs.machines.get(&case.node).and_then(|machine| machine.matches_serial(typed));
            let right = matches != Some(false);
            ConversationAction::CheckSerial { right, typed: if right { String::new() } else { typed.to_owned() } }
        }
        "read" => {
            let up_to = fields.get("up_to").parse().unwrap_or(0);
            ConversationAction::Read { side: ConversationSide::Technician, up_to }
        }
        "note" => say(None),
        other => say(Some(other.parse().map_err(|_| HttpRefusal::Missing(format!("form {other:?}")))?)),
    };
    submit_action_and_await_next_page(web_state, case.id, action, fields.get("key")).await
}

/// Stores the new ticks and the text. With `is_done`, it also reports the work as done, if that is allowed.
async fn process_checklist(
    web_state: &WebState,
    case_view: &CaseView,
    is_done: bool,
    fields: &TypedFields,
) -> Result<NextPage, HttpRefusal> {
    let case = &case_view.case;
    let key = fields.get("key");
    let text = fields.get("text");
    let steps = checklist_steps(web_state, case_view);
    let done = completed_steps(&case_view.story);
    let locked = locked_step(case, &steps);
    let open = steps.iter().enumerate().filter(|(_, step)| !done.contains(step.as_str()));
    let (ticked, left): (Vec<_>, Vec<_>) =
        open.partition(|(n, step)| locked != Some(*n) && is_ticked(fields, *n, step));
    let hands_off = matches!(case.phase, Phase::HandedOver { cancelled: Some(_), .. });
    let lacks_serial = !hands_off && needs_serial_check(web_state, case_view);
    // Only an accepted "done" records its own text, so the text is stored separately in every other situation.
    let ends_work = is_done && !hands_off && !lacks_serial && case.conversation.hold().is_none();
    let mut actions: Vec<_> =
        ticked.into_iter().map(|(_, step)| ConversationAction::Tick { step: step.clone() }).collect();
    if !ends_work && !text.is_empty() {
        actions.push(ConversationAction::LogWork { text: text.to_owned() });
    }
    let mut last = None;
    for action in actions {
        last = Some(submit_as_technician(web_state, RequestKind::Conversation { case: case.id, action }, key).await?);
    }
    if is_done && lacks_serial {
        return Err(HttpRefusal::Malformed("check the server's serial number before you say “done”".to_owned()));
    }
    if ends_work && !left.is_empty() && fields.get("sure").is_empty() {
        // The sheet that comes back must show the new ticks as saved.
        if let Some(receipt) = &last {
            wait_for_reply(web_state, receipt).await;
        }
        return Ok(NextPage::ConfirmDone(render_done_question(&left)));
    }
    if is_done {
        let request = RequestKind::Done {
            case: case.id,
            note: text.to_owned(),
            hands_off,
            leave_guests: false,
            leave_containers: false,
        };
        last = Some(submit_as_technician(web_state, request, key).await?);
    }
    match last {
        Some(receipt) => Ok(await_next_page(web_state, &receipt).await),
        None => Ok(NextPage::Sent),
    }
}

fn render_done_question(unticked_steps: &[(usize, &String)]) -> Html {
    html! {
        b { "Is the work done? These steps are not ticked:" }
        ul.list { @for (_, step) in unticked_steps { li { (step) } } }
        button.btn.main.wide name="sure" value="yes" { "Yes, the work is done" }
        p { "If it is not, go on below." }
    }
}
