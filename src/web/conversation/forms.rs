//! The handlers of the operators' forms: answering the technician, and replacing the job sheet's link.

use axum::Form;
use axum::extract::State;
use axum::response::Redirect;
use pitlane_model::conversation::{ConversationAction, ConversationSide, WorkDecision};
use pitlane_model::ids::CaseId;
use pitlane_model::request::RequestKind;
use pitlane_model::roles::AccessRight::Operate;
use serde::Deserialize;

use crate::WebState;
use crate::access_table::RouteAccess::Page;
use crate::auth::Caller;
use crate::console::forms::submit_and_redirect;
use crate::console::login::FormSender;
use crate::error::HttpRefusal;
use crate::extract::Path;
use crate::routes::Routes;

pub(crate) fn conversation_form_routes() -> Routes<WebState> {
    Routes::new()
        .post("/cases/{case}/answer", Page(Operate), submit_answer_form)
        .post("/cases/{case}/read", Page(Operate), submit_read_form)
        .post("/cases/{case}/new-link", Page(Operate), submit_new_link_form)
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ConversationForm {
    key: String,
    text: String,
    /// The value of the button that was pressed; absent if that button decides nothing.
    then: Option<WorkDecision>,
    /// The number of the newest message on the page.
    seen: Option<u32>,
}

async fn submit_answer_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Path(case): Path<u64>,
    Form(ConversationForm { key, text, then, seen }): Form<ConversationForm>,
) -> Result<Redirect, HttpRefusal> {
    submit_action(&web_state, &caller, CaseId(case), ConversationAction::Answer { text, then, seen }, &key).await
}

async fn submit_read_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Path(case): Path<u64>,
    Form(fields): Form<ConversationForm>,
) -> Result<Redirect, HttpRefusal> {
    let action = ConversationAction::Read { side: ConversationSide::Operator, up_to: fields.seen.unwrap_or(0) };
    submit_action(&web_state, &caller, CaseId(case), action, &fields.key).await
}

async fn submit_new_link_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Path(case): Path<u64>,
    Form(fields): Form<ConversationForm>,
) -> Result<Redirect, HttpRefusal> {
    submit_action(&web_state, &caller, CaseId(case), ConversationAction::NewLink, &fields.key).await
}

async fn submit_action(
    web_state: &WebState,
    caller: &Caller,
    case: CaseId,
    action: ConversationAction,
    form_key: &str,
) -> Result<Redirect, HttpRefusal> {
    let request = RequestKind::Conversation { case, action };
    submit_and_redirect(web_state, caller, request, form_key, &format!("/cases/{case}")).await
}
