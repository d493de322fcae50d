//! The handlers of the console's forms. Each stores one request and redirects back to a page.

use axum::Form;
use axum::extract::State;
use axum::response::Redirect;
use jiff::tz::TimeZone;
use maud::{Html, html};
use pitlane_model::ids::{CaseId, GuestId, PlanHash};
use pitlane_model::request::{RequestKind, RequestReply};
use pitlane_model::revision::{REVISION_FIELD, SubjectFacts};
use pitlane_model::typed_time::{TimeDirection, read_duration, read_time};
use pitlane_ports::random_hex;
use serde::Deserialize;

use super::login::FormSender;
use crate::WebState;
use crate::api::{parse_guest_list, parse_node_name};
use crate::auth::Caller;
use crate::error::HttpRefusal;
use crate::extract::Path;
use crate::requests::{self, submit_request, wait_for_reply};

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct RequestForm {
    /// An idempotency key that is generated with the page, so that sending the form twice stores one request.
    key: String,
    plan: String,
    text: String,
    node: String,
    part: String,
    /// The number of the guest to retry; empty for all.
    guest: String,
    /// The guests to shut down instead of moving them.
    shut_down: String,
    leave_guests: Option<String>,
    leave_containers: Option<String>,
    hands_off: Option<String>,
    call: Option<String>,
    emergency: Option<String>,
    at: String,
    lasts: String,
}

pub(crate) async fn submit_case_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Path((case, kind)): Path<(u64, String)>,
    Form(fields): Form<RequestForm>,
) -> Result<Redirect, HttpRefusal> {
    let case = CaseId(case);
    let text = fields.text;
    let kind = match kind.as_str() {
        "approve" => RequestKind::Approve { case, hash: PlanHash(fields.plan) },
        "approve-in-place" => RequestKind::ApproveInPlace { case },
        "abort" => RequestKind::Abort { case, reason: text },
        "done" => RequestKind::Done {
            case,
            note: text,
            hands_off: fields.hands_off.is_some(),
            leave_guests: fields.leave_guests.is_some(),
            leave_containers: fields.leave_containers.is_some(),
        },
        "note" => RequestKind::Note { case, text, call: fields.call.is_some() },
        "accept" => RequestKind::Accept { case, part: fields.part, reason: text },
        "retire" => RequestKind::Retire { case, reason: text, hands_off: fields.hands_off.is_some() },
        "proceed" => RequestKind::Proceed { case, reason: text, emergency: fields.emergency.is_some() },
        "heal" => RequestKind::Heal { case },
        "retry" => RequestKind::Retry { case, guest: parse_optional_guest(&fields.guest)? },
        other => return Err(HttpRefusal::Missing(format!("form {other:?}"))),
    };
    submit_and_redirect(&web_state, &caller, kind, &fields.key, &format!("/cases/{case}")).await
}

fn parse_optional_guest(text: &str) -> Result<Option<GuestId>, HttpRefusal> {
    let guest = (!text.is_empty()).then(|| text.parse().map(GuestId)).transpose();
    guest.map_err(|_| HttpRefusal::Malformed(format!("{text:?} is not a guest ID; write its number, such as 101")))
}

pub(crate) async fn submit_drain_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Form(fields): Form<RequestForm>,
) -> Result<Redirect, HttpRefusal> {
    let node = parse_node_name(&fields.node)?;
    let reason = fields.text;
    let yes = false;
    let shut_down = parse_guest_list(&fields.shut_down)?;
    let kind = match (fields.at.as_str(), fields.lasts.trim()) {
        ("", "") => RequestKind::Drain { node, reason, yes, shut_down, no_ticket: false, approved_plan: None },
        (at, lasts) => {
            let at = read_time(at, &TimeZone::system(), web_state.clock.now(), TimeDirection::Future);
            match (at, (!lasts.is_empty()).then(|| read_duration(lasts)).transpose()) {
                (Ok(at), Ok(lasts)) => RequestKind::Schedule { node, reason, yes, at, lasts, shut_down },
                (at, lasts) => {
                    let at = at.err().map(|why| format!("It begins at: {why}"));
                    let mistakes: Vec<_> =
                        at.into_iter().chain(lasts.err().map(|why| format!("It lasts: {why}"))).collect();
                    return Err(HttpRefusal::Malformed(mistakes.join("\n")));
                }
            }
        }
    };
    let receipt = submit_request(&web_state, &caller, kind, non_empty_idempotency_key(&fields.key)).await?;
    let case = match wait_for_reply(&web_state, &receipt).await {
        Some(RequestReply::Accepted { case: Some(case) }) => format!("/{case}"),
        _ => String::new(),
    };
    Ok(Redirect::to(&format!("{}/cases{case}?request={}", web_state.base_path(), receipt.request)))
}

pub(crate) async fn submit_pause_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Form(fields): Form<RequestForm>,
) -> Result<Redirect, HttpRefusal> {
    // No key: sent again after a colleague has resumed, the form must pause again. A repeated pause changes nothing.
    submit_and_redirect(&web_state, &caller, RequestKind::Pause { reason: fields.text }, "", "/").await
}

pub(crate) async fn submit_resume_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Form(fields): Form<RequestForm>,
) -> Result<Redirect, HttpRefusal> {
    submit_and_redirect(&web_state, &caller, RequestKind::Resume, &fields.key, "/").await
}

/// Reloads the configuration and redirects to the overview, which shows the result.
pub(crate) async fn submit_reload_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
) -> Result<Redirect, HttpRefusal> {
    let _ = requests::post_reload(State(web_state.clone()), caller).await?;
    Ok(Redirect::to(&format!("{}/", web_state.base_path())))
}

/// Stores the request and redirects to `page`, which shows the reply.
pub(crate) async fn submit_and_redirect(
    web_state: &WebState,
    caller: &Caller,
    kind: RequestKind,
    form_key: &str,
    page: &str,
) -> Result<Redirect, HttpRefusal> {
    let receipt = submit_request(web_state, caller, kind, non_empty_idempotency_key(form_key)).await?;
    wait_for_reply(web_state, &receipt).await;
    Ok(Redirect::to(&format!("{}{page}?request={}", web_state.base_path(), receipt.request)))
}

pub(crate) fn non_empty_idempotency_key(text: &str) -> Option<&str> {
    (!text.is_empty()).then_some(text)
}

/// Renders a form with a fresh idempotency key, so that sending it twice stores one request.
pub(crate) fn render_form_with_idempotency_key(action: &str, fields: Html) -> Html {
    html! { form method="post" action=(action) { (render_idempotency_key_field()) (fields) } }
}

/// For a form that needs attributes of its own.
pub(crate) fn render_idempotency_key_field() -> Html {
    html! { input type="hidden" name="key" value=(random_hex::<16>()); }
}

/// Renders a form that is refused if `facts` have changed by the time it arrives.
pub(crate) fn render_decision_form(action: &str, facts: &SubjectFacts, fields: Html) -> Html {
    render_form_with_idempotency_key(action, html! { (render_revision_field(facts)) (fields) })
}

/// Ties a form to what its page shows. `crate::revisions` hands the field to the handler.
pub(crate) fn render_revision_field(facts: &SubjectFacts) -> Html {
    html! { input type="hidden" name=(REVISION_FIELD) value=(facts.revision()); }
}
