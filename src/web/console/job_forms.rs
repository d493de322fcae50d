//! The handlers of the job sheet's forms. Each submission becomes a request about the sheet's own case, and can affect
//! no other.

use axum::Form;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Redirect, Response};
use maud::{Html, html};
use pitlane_model::api::views::{CaseView, RequestReceipt};
use pitlane_model::case::Phase;
use pitlane_model::conversation::{ConversationAction, ConversationSide, SHEET_USER};
use pitlane_model::ids::{CaseId, Person, RequestId};
use pitlane_model::request::{RequestKind, RequestReply};
use pitlane_model::roles::Role;

use super::job::{find_case_by_code, render_job_problem, render_job_unavailable};
use super::job_journal::{checklist_steps, completed_steps, locked_step, needs_serial_check};
use super::layout;
use super::login::require_same_site;
use crate::WebState;
use crate::auth::Caller;
use crate::error::HttpRefusal;
use crate::extract::Path;
use crate::requests::{submit_request, wait_for_reply};

pub(crate) async fn submit_job_form(
    State(web_state): State<WebState>,
    Path((code, action_name)): Path<(String, String)>,
    headers: HeaderMap,
    Form(fields): Form<Vec<(String, String)>>,
) -> Response {
    let said = async {
        require_same_site(&headers)?;
        process_job_form(&web_state, &code, &action_name, &JobFormFields(fields)).await
    };
    respond_to_submission(&web_state, &code, said.await)
}

/// Turns the result of a submission into a redirect to the sheet, a confirmation question or an error page.
pub(super) fn respond_to_submission(
    web_state: &WebState,
    code: &str,
    submission_result: Result<NextPage, HttpRefusal>,
) -> Response {
    let to_sheet = |query: &str| Redirect::to(&format!("{}/job/{code}?{query}", web_state.base_path())).into_response();
    match submission_result {
        Ok(NextPage::Sent) => to_sheet("said=sent"),
        Ok(NextPage::Refused(request)) => to_sheet(&format!("request={request}")),
        Ok(NextPage::ConfirmDone(question)) => {
            layout::render_sheet_layout(web_state, "Job", "", question).into_response()
        }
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
    /// The job sheet, with the reason why this request was refused.
    Refused(RequestId),
    /// A confirmation question, because some steps are not ticked.
    ConfirmDone(Html),
}

struct JobFormFields(Vec<(String, String)>);

impl JobFormFields {
    fn get(&self, name: &str) -> &str {
        self.0.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value.trim())
    }

    /// A tick carries the text of its step, because the list may have changed since the sheet was loaded. A tick
    /// without a text, which a browser sends as "on", counts by its position.
    fn is_ticked(&self, position: usize, step: &str) -> bool {
        let names_step = |(key, value): &(String, String)| key.starts_with("step") && value == step;
        self.0.iter().any(names_step) || self.get(&format!("step{position}")) == "on"
    }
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
        Some(RequestReply::Refused { .. }) => NextPage::Refused(receipt.request.clone()),
        _ => NextPage::Sent,
    }
}

async fn process_job_form(
    web_state: &WebState,
    code: &str,
    action_name: &str,
    fields: &JobFormFields,
) -> Result<NextPage, HttpRefusal> {
    let case_view = find_case_by_code(web_state, code).await?;
    let case = &case_view.case;
    let say = |report| ConversationAction::Say { text: fields.get("text").to_owned(), report, photos: Vec::new() };
    let action = match action_name {
        "save" | "done" => return process_checklist(web_state, code, &case_view, action_name == "done", fields).await,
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
    code: &str,
    case_view: &CaseView,
    is_done: bool,
    fields: &JobFormFields,
) -> Result<NextPage, HttpRefusal> {
    let case = &case_view.case;
    let key = fields.get("key");
    let text = fields.get("text");
    let steps = checklist_steps(web_state, case_view);
    let done = completed_steps(&case_view.story);
    let locked = locked_step(case, &steps);
    let open = steps.iter().enumerate().filter(|(_, step)| !done.contains(step.as_str()));
    let (ticked, left): (Vec<_>, Vec<_>) = open.partition(|(n, step)| locked != Some(*n) && fields.is_ticked(*n, step));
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
        let sheet_url = format!("{}/job/{code}", web_state.base_path());
        return Ok(NextPage::ConfirmDone(render_done_confirmation(&sheet_url, key, &left, text)));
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

/// Asks whether the work is done despite unticked steps. The typed text is kept in a hidden field.
fn render_done_confirmation(sheet_url: &str, form_key: &str, unticked_steps: &[(usize, &String)], text: &str) -> Html {
    html! {
        section.card { h1 { "Is the work done?" } p { "These steps are not ticked:" }
            ul.list { @for (_, step) in unticked_steps { li { (step) } } }
            form method="post" action={ (sheet_url) "/done" } {
                input type="hidden" name="key" value=(form_key);
                input type="hidden" name="sure" value="yes";
                input type="hidden" name="text" value=(text);
                button.btn.main.wide { "Yes, the work is done" }
            }
            p { a.btn.wide href=(sheet_url) { "No, back to the sheet" } }
        }
    }
}
