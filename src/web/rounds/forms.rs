//! The forms that approve and steer a rolling update, and their handler.

use axum::Form;
use axum::extract::State;
use axum::response::Redirect;
use maud::{Markup, html};
use pitlane_model::api::access::AccessRight;
use pitlane_model::ids::{NodeName, PlanHash};
use pitlane_model::request::RequestKind;
use pitlane_model::rounds::{NodeProgressState, RoundRequest, RoundView};
use serde::Deserialize;

use crate::WebState;
use crate::auth::Caller;
use crate::console::forms::{render_form_with_idempotency_key, submit_and_redirect};
use crate::console::login::FormSender;
use crate::error::HttpRefusal;
use crate::extract::Path;

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct RoundForm {
    key: String,
    plan: String,
    text: String,
    node: String,
}

pub(crate) async fn submit_round_action(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Path((round, kind)): Path<(String, String)>,
    Form(fields): Form<RoundForm>,
) -> Result<Redirect, HttpRefusal> {
    let page = format!("/rounds/{round}");
    let (reason, node) = (fields.text, NodeName::from(fields.node));
    let kind = match kind.as_str() {
        "approve" => RoundRequest::Approve { round, hash: PlanHash(fields.plan) },
        "pause" => RoundRequest::Pause { round, reason },
        "resume" => RoundRequest::Resume { round, reason },
        "stop" => RoundRequest::Stop { round, reason },
        "skip" => RoundRequest::Skip { round, node, reason },
        "again" => RoundRequest::Again { round, node },
        other => return Err(HttpRefusal::Missing(format!("form {other:?}"))),
    };
    submit_and_redirect(&web_state, &caller, RequestKind::Round(kind), &fields.key, &page).await
}

/// Renders the button that approves or resumes a waiting round.
pub(crate) fn render_continue_button(base_path: &str, caller: &Caller, round: &RoundView) -> Markup {
    let to = |ask: &str| format!("{base_path}/rounds/{}/{ask}", round.id);
    html! {
        @if let Some(hash) = round.to_approve.as_ref().filter(|_| caller.role.has_right(AccessRight::Approve)) {
            (render_form_with_idempotency_key(&to("approve"), html! { input type="hidden" name="plan" value=(hash); button.btn.main { "Approve the rolling update" } }))
        } @else if round.halted && caller.role.has_right(AccessRight::Operate) {
            (render_form_with_idempotency_key(&to("resume"), html! { button.btn.main { "Resume" } }))
        }
    }
}

pub(crate) fn render_round_controls(base_path: &str, round: &RoundView) -> Markup {
    let reason = html! { label { "Reason" input name="text" required maxlength="400"; } };
    let node = html! { label { "Node" select name="node" required { option value="" { "Choose one" }
    @for line in &round.nodes { option selected[line.state == NodeProgressState::Stuck] { (line.node) } } } } };
    let fold = |ask: &str, title: &str, about: &str, fields: Markup| {
        html! {
            details.fold { summary { (title) }
                (render_form_with_idempotency_key(&format!("{base_path}/rounds/{}/{ask}", round.id), html! { p { (about) } (fields) button.btn.wide { (title) } })) }
        }
    };
    html! {
        section.card { h2 { "Pause, skip or stop" }
            @if !round.halted { (fold("pause", "Pause the rolling update", "A node whose drain has begun is still updated. No other node is drained.", reason.clone())) }
            (fold("again", "Try a node again", "Its update starts again. Fix the cause first.", node.clone()))
            (fold("skip", "Skip a node", "A node that is already drained gets its guests back without the update.", html! { (node) (reason) }))
            (fold("stop", "Stop the rolling update", "An installation, script or reboot that has begun is finished first. A node that is being drained, or is only drained, gets its guests back without the update. To let it finish, pause instead.", reason.clone()))
        }
    }
}
