//! The recovery forms and their handlers.

use axum::Form;
use axum::extract::State;
use axum::response::Redirect;
use maud::{Markup, html};
use pitlane_model::ids::GuestId;
use pitlane_model::recovery::{GuestRestoreView, RecoveryRequest, RestoreTestPlan};
use pitlane_model::request::RequestKind;
use pitlane_model::typed_time::read_duration;
use serde::Deserialize;

use crate::WebState;
use crate::api::parse_node_name;
use crate::console::forms::{render_form_with_idempotency_key, submit_and_redirect};
use crate::console::login::FormSender;
use crate::error::HttpRefusal;
use crate::extract::Path;

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct RecoveryForm {
    key: String,
    text: String,
    guest: u32,
    from: String,
    to: String,
    failed: Option<String>,
}

pub(crate) async fn submit_outage_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Path((node, kind)): Path<(String, String)>,
    Form(RecoveryForm { key, text, guest, .. }): Form<RecoveryForm>,
) -> Result<Redirect, HttpRefusal> {
    let (node, guest) = (parse_node_name(&node)?, GuestId(guest));
    let page = format!("/recovery/{node}");
    let kind = match kind.as_str() {
        "begin" => RecoveryRequest::Begin {
            node,
            storages: text.split([',', ' ']).filter(|name| !name.is_empty()).map(str::to_owned).collect(),
        },
        "off" => RecoveryRequest::Off { node, serial: text },
        "done" => RecoveryRequest::Done { guest },
        "failed" => RecoveryRequest::Failed { guest, reason: text },
        "skip" => RecoveryRequest::Skip { guest, reason: text },
        "close" => RecoveryRequest::Close { node },
        other => return Err(HttpRefusal::Missing(format!("form {other:?}"))),
    };
    submit_and_redirect(&web_state, &caller, RequestKind::Recovery(kind), &key, &page).await
}

pub(crate) async fn submit_restore_test_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Form(fields): Form<RecoveryForm>,
) -> Result<Redirect, HttpRefusal> {
    let RecoveryForm { key, text, guest, from, to, failed } = fields;
    let took = failed.is_none().then(|| read_duration(&text)).transpose().map_err(HttpRefusal::Malformed)?;
    submit_and_redirect(
        &web_state,
        &caller,
        RequestKind::Recovery(RecoveryRequest::Tried { guest: GuestId(guest), from, to, took }),
        &key,
        "/recovery",
    )
    .await
}

pub(crate) fn render_restore_test_form(base_path: &str, test_plan: &RestoreTestPlan) -> Markup {
    render_form_with_idempotency_key(
        &format!("{base_path}/recovery"),
        html! {
            input type="hidden" name="guest" value=(test_plan.guest);
            input type="hidden" name="from" value=(test_plan.from);
            input type="hidden" name="to" value=(test_plan.to);
            label { "How long did the restore take? " small { "Such as 12m30s" } input name="text" maxlength="20" required; }
            div.row { button.btn.main { "It worked" } button.btn name="failed" value="yes" formnovalidate { "It failed" } }
        },
    )
}

pub(crate) fn render_begin_recovery_form(recovery_path: &str) -> Markup {
    render_form_with_idempotency_key(
        &format!("{recovery_path}/begin"),
        html! { button.btn.main { "Begin the recovery" } },
    )
}

pub(crate) fn render_close_recovery_form(recovery_path: &str) -> Markup {
    render_form_with_idempotency_key(
        &format!("{recovery_path}/close"),
        html! { button.btn { "Close the recovery now" } },
    )
}

pub(crate) fn render_confirm_power_off_form(recovery_path: &str) -> Markup {
    render_form_with_idempotency_key(
        &format!("{recovery_path}/off"),
        html! {
            label { "The serial number on the server" input name="text" maxlength="100" autocomplete="off" required; }
            button.btn { "I have seen that it is off" }
        },
    )
}

pub(crate) fn render_guest_restore_outcome_form(recovery_path: &str, restore: &GuestRestoreView) -> Markup {
    let fields = html! {
        input type="hidden" name="guest" value=(restore.guest);
        label { "Why, if it failed or is skipped" textarea name="text" rows="1" maxlength="400" {} }
        div.row {
            button.btn { "It is back" }
            button.btn formaction={ (recovery_path) "/failed" } { "This copy failed" }
            button.btn formaction={ (recovery_path) "/skip" } { "Skip it" }
        }
    };
    html! { details.fold.screen { summary { "Mark " (restore.name) } (render_form_with_idempotency_key(&format!("{recovery_path}/done"), fields)) } }
}

pub(crate) fn render_other_recovery_forms(recovery_path: &str, in_outage: bool) -> Markup {
    let lost = html! {
        p { "Proxmox may list a dead storage as available. This opens the case, and tells customers and the status page." }
        label { "Its name" input name="text" maxlength="400" required; }
        button.btn.danger { "Begin the recovery of its guests" }
    };
    let close = html! { p { "The plan and its failback steps are no longer shown." } button.btn { "Close it now" } };
    html! { details.fold.card.actions.screen { summary { "More actions" }
        details.fold { summary { "A storage of this node is lost" } (render_form_with_idempotency_key(&format!("{recovery_path}/begin"), lost)) }
        @if in_outage { details.fold { summary { "Close the recovery" } (render_form_with_idempotency_key(&format!("{recovery_path}/close"), close)) } }
    } }
}
