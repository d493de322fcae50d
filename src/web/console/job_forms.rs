//! The handlers of the job sheet's forms. Each submission becomes a request about the sheet's own case, and can affect
//! no other.

use axum::Form;
use axum::extract::{Multipart, State};
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Redirect, Response};
use maud::{Markup, html};
use pitlane_model::api::access::Role;
use pitlane_model::api::views::RequestReceipt;
use pitlane_model::case::Phase;
use pitlane_model::ids::{CaseId, Person};
use pitlane_model::job_note::JobNote;
use pitlane_model::request::{RequestKind, RequestReply};

use super::job::{find_case_by_code, render_job_refusal, render_job_unavailable};
use super::job_journal::{TECHNICIAN, checklist_steps, completed_steps};
use super::layout;
use super::login::require_same_site;
use crate::auth::Caller;
use crate::error::HttpRefusal;
use crate::extract::Path;
use crate::requests::{submit_request, wait_for_reply};
use crate::{WebState, photos};

const SENT_QUERY: &str = "?said=sent";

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

pub(crate) async fn upload_job_photos(
    State(web_state): State<WebState>,
    Path(code): Path<String>,
    headers: HeaderMap,
    files: Multipart,
) -> Response {
    let said = async {
        require_same_site(&headers)?;
        let case = find_case_by_code(&web_state, &code).await?.case.id;
        let (names, failed) = photos::store_photos_returning_names_and_error(&web_state, case, files).await;
        let mut said = NextPage::Sheet(SENT_QUERY.to_owned());
        if !names.is_empty() {
            let note = JobNote::Photos { names: &names.join(", ") }.to_string();
            said = submit_request_and_await_next_page(&web_state, build_note_request(case, note, false), "").await?;
        }
        failed.map_or(Ok(said), Err)
    };
    respond_to_submission(&web_state, &code, said.await)
}

/// Turns the result of a submission into a redirect to the sheet, a confirmation question or an error page.
fn respond_to_submission(
    web_state: &WebState,
    code: &str,
    submission_result: Result<NextPage, HttpRefusal>,
) -> Response {
    match submission_result {
        Ok(NextPage::Sheet(submission_result)) => {
            Redirect::to(&format!("{}/job/{code}{submission_result}", web_state.base_path())).into_response()
        }
        Ok(NextPage::ConfirmDone(question)) => {
            layout::render_sheet_layout(web_state, "Job", "", question).into_response()
        }
        Err(refusal @ (HttpRefusal::Malformed(_) | HttpRefusal::TooLarge(_))) => {
            render_job_refusal(web_state, code, &refusal)
        }
        Err(refusal) => render_job_unavailable(web_state, &refusal),
    }
}

/// What the technician sees after a submission.
enum NextPage {
    /// The job sheet, with the query string that selects its top message.
    Sheet(String),
    /// A confirmation question, because some steps are not ticked.
    ConfirmDone(Markup),
}

struct JobFormFields(Vec<(String, String)>);

impl JobFormFields {
    fn get(&self, name: &str) -> &str {
        self.0.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value.trim())
    }
}

fn build_note_request(case: CaseId, text: String, call_operators: bool) -> RequestKind {
    RequestKind::Note { case, text, call: call_operators }
}

async fn submit_as_technician(
    web_state: &WebState,
    kind: RequestKind,
    form_key: &str,
) -> Result<RequestReceipt, HttpRefusal> {
    let who = Caller { name: Person::from(TECHNICIAN), role: Role::Technician, clusters: None };
    submit_request(web_state, &who, kind, (!form_key.is_empty()).then_some(form_key)).await
}

/// Submits a request, waits for its reply, and returns the page to show next.
async fn submit_request_and_await_next_page(
    web_state: &WebState,
    kind: RequestKind,
    form_key: &str,
) -> Result<NextPage, HttpRefusal> {
    let receipt = submit_as_technician(web_state, kind, form_key).await?;
    Ok(await_next_page(web_state, &receipt).await)
}

async fn await_next_page(web_state: &WebState, receipt: &RequestReceipt) -> NextPage {
    NextPage::Sheet(match wait_for_reply(web_state, receipt).await {
        Some(RequestReply::Refused { .. }) => format!("?request={}", receipt.request),
        _ => SENT_QUERY.to_owned(),
    })
}

async fn process_job_form(
    web_state: &WebState,
    code: &str,
    action_name: &str,
    fields: &JobFormFields,
) -> Result<NextPage, HttpRefusal> {
    let seen = find_case_by_code(web_state, code).await?;
    let case = &seen.case;
    let (key, text) = (fields.get("key"), fields.get("text").to_owned());
    let call_text = match action_name {
        "serial" => {
            let machine = web_state.jobs.machines.get(&case.node);
            let typed = fields.get("serial");
            let said = match machine.and_then(|machine| machine.matches_serial(typed)) {
                Some(false) => {
                    JobNote::WrongMachine { details: &format!("its serial ends with {typed:?}") }.to_string()
                }
                _ => JobNote::RightMachine.to_string(),
            };
            return submit_request_and_await_next_page(web_state, build_note_request(case.id, said, false), key).await;
        }
        "note" => {
            return submit_request_and_await_next_page(web_state, build_note_request(case.id, text, false), key).await;
        }
        "save" | "done" => {
            let done = completed_steps(&seen.story);
            let steps = checklist_steps(web_state, &seen);
            let open = steps.iter().enumerate().filter(|(_, step)| !done.contains(step.as_str()));
            let (ticked, left): (Vec<_>, Vec<_>) = open.partition(|(n, _)| !fields.get(&format!("step{n}")).is_empty());
            let mut last = None;
            for (n, step) in ticked {
                let ticked = build_note_request(case.id, JobNote::StepDone { step }.to_string(), false);
                last = Some(submit_as_technician(web_state, ticked, &format!("{key}-{n}")).await?);
            }
            if action_name == "done" {
                let hands_off = matches!(case.phase, Phase::HandedOver { cancelled: Some(_), .. });
                if hands_off && !text.is_empty() {
                    // The job was called off. In that state a "done" request records no text, so store the technician's
                    // text as a separate note.
                    submit_as_technician(
                        web_state,
                        build_note_request(case.id, text.clone(), false),
                        &format!("{key}-text"),
                    )
                    .await?;
                }
                if !hands_off && !left.is_empty() && fields.get("sure").is_empty() {
                    return Ok(NextPage::ConfirmDone(render_done_confirmation(
                        &format!("{}/job/{code}", web_state.base_path()),
                        key,
                        &left,
                        &text,
                    )));
                }
                return submit_request_and_await_next_page(
                    web_state,
                    RequestKind::Done { case: case.id, note: text, hands_off },
                    key,
                )
                .await;
            }
            return match last {
                _ if !text.is_empty() => {
                    submit_request_and_await_next_page(web_state, build_note_request(case.id, text, false), key).await
                }
                Some(last) => Ok(await_next_page(web_state, &last).await),
                None => Ok(NextPage::Sheet(SENT_QUERY.to_owned())),
            };
        }
        "wrong-machine" => JobNote::WrongMachine { details: &text }.to_string(),
        "cannot-finish" => format!("Cannot finish: {text}"),
        "more-damage" => format!("More damage: {text}"),
        other => return Err(HttpRefusal::Missing(format!("form {other:?}"))),
    };
    submit_request_and_await_next_page(web_state, build_note_request(case.id, call_text, true), key).await
}

/// Asks whether the work is done despite unticked steps. The typed text is kept in a hidden field.
fn render_done_confirmation(
    sheet_url: &str,
    form_key: &str,
    unticked_steps: &[(usize, &String)],
    text: &str,
) -> Markup {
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
