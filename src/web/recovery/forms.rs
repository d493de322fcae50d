//! The recovery forms and their handlers.

use axum::Form;
use axum::extract::State;
use axum::response::Redirect;
use maud::{Markup, html};
use pitlane_model::api::recovery::{
    GuestRestoreView, RecoveryAction, RecoveryInstruction, RecoveryPlan, RestoreTestPlan,
};
use pitlane_model::ids::{GuestId, PlanHash};
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::{RecoveryRequest, power_state_name};
use pitlane_model::request::RequestKind;
use pitlane_model::typed_time::read_duration;
use serde::Deserialize;

use super::backup_choice::render_backup_choice_forms;
use super::power::{may_switch_power, render_power_form};
use crate::WebState;
use crate::api::parse_node_name;
use crate::console::commands::render_command_block;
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
    plan: String,
    even_if_online: Option<String>,
    /// Guest IDs, separated by commas.
    stop_guests: String,
    /// The backups and replicas that the page showed, as `GUEST=ID|GUEST=ID`.
    sources: String,
}

pub(crate) async fn submit_outage_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Path((node, kind)): Path<(String, String)>,
    Form(RecoveryForm { key, text, guest, even_if_online, stop_guests, sources, .. }): Form<RecoveryForm>,
) -> Result<Redirect, HttpRefusal> {
    let node = parse_node_name(&node)?;
    let guest = GuestId(guest);
    let page = format!("/recovery/{node}");
    let kind = match kind.as_str() {
        "begin" => RecoveryRequest::Begin {
            node,
            storages: text.split([',', ' ']).filter(|name| !name.is_empty()).map(str::to_owned).collect(),
        },
        "off" => RecoveryRequest::Off { node, serial: text },
        "power-off" => RecoveryRequest::PowerOff {
            node,
            even_if_online: even_if_online.is_some(),
            stop_guests: parse_guest_ids(&stop_guests)?,
        },
        "power-on" => RecoveryRequest::PowerOn { node },
        "retry" => RecoveryRequest::Retry { guest },
        "failback" => RecoveryRequest::Failback { node, guests: Vec::new() },
        "stop" => RecoveryRequest::Stop { node },
        "done" => RecoveryRequest::Done { guest },
        "failed" => RecoveryRequest::Failed { guest, reason: text, source: find_shown_source(&sources, guest) },
        "choose" => RecoveryRequest::Choose { guest, backup: text },
        "skip" => RecoveryRequest::Skip { guest, reason: text },
        "close" => RecoveryRequest::Close { node },
        other => return Err(HttpRefusal::Missing(format!("form {other:?}"))),
    };
    submit_and_redirect(&web_state, &caller, RequestKind::Recovery(kind), &key, &page).await
}

fn find_shown_source(sources: &str, guest: GuestId) -> Option<String> {
    let prefix = format!("{guest}=");
    sources.split('|').find_map(|entry| entry.strip_prefix(prefix.as_str())).map(str::to_owned)
}

/// Ties a report of failure to the plans that the page shows.
pub(crate) fn render_shown_sources<'a>(lines: impl IntoIterator<Item = &'a GuestRestoreView>) -> Markup {
    let to_entry = |line: &GuestRestoreView| Some(format!("{}={}", line.guest, line.way_back.as_ref()?.attempt_id()?));
    let entries: Vec<String> = lines.into_iter().filter_map(to_entry).collect();
    html! { input type="hidden" name="sources" value=(entries.join("|")); }
}

fn parse_guest_ids(list: &str) -> Result<Vec<GuestId>, HttpRefusal> {
    let ids: Result<_, _> = list.split(',').filter(|id| !id.is_empty()).map(|id| id.parse().map(GuestId)).collect();
    ids.map_err(|_| HttpRefusal::Malformed(format!("{list:?} is not a list of guest IDs, such as 101,102")))
}

/// The approval has a route of its own, because the role approve may send no other form of a recovery.
pub(crate) async fn submit_approval_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Path(node): Path<String>,
    Form(fields): Form<RecoveryForm>,
) -> Result<Redirect, HttpRefusal> {
    let node = parse_node_name(&node)?;
    let page = format!("/recovery/{node}");
    let request = RequestKind::Recovery(RecoveryRequest::Approve { node, plan: PlanHash(fields.plan) });
    submit_and_redirect(&web_state, &caller, request, &fields.key, &page).await
}

pub(crate) async fn submit_restore_test_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Form(fields): Form<RecoveryForm>,
) -> Result<Redirect, HttpRefusal> {
    let RecoveryForm { key, text, guest, from, to, failed, .. } = fields;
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

pub(crate) async fn submit_start_test_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Path(guest): Path<u32>,
    Form(fields): Form<RecoveryForm>,
) -> Result<Redirect, HttpRefusal> {
    let request = RequestKind::Recovery(RecoveryRequest::Test { guest: GuestId(guest) });
    submit_and_redirect(&web_state, &caller, request, &fields.key, &format!("/guests/{guest}")).await
}

pub(crate) fn render_start_test_form(base_path: &str, guest: GuestId, label: &str) -> Markup {
    render_form_with_idempotency_key(
        &format!("{base_path}/guests/{guest}/test"),
        html! { button.btn.whole { (label) } },
    )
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

/// Renders an instruction of a plan. If its commands only ask pitlane for something about the plan's own node, a form
/// stands in their place. `recovery_path` is `None` for a caller who may not send forms.
pub(crate) fn render_instruction(
    step: &RecoveryInstruction,
    plan: &RecoveryPlan,
    recovery_path: Option<&str>,
) -> Markup {
    let form = recovery_path.zip(step.action.as_ref()).and_then(|(path, action)| {
        let power_form = |to| may_switch_power(plan, to).then(|| render_power_form(path, plan, to, "btn"));
        match action {
            RecoveryAction::Begin { node } if *node == plan.node => Some(render_begin_recovery_form(path)),
            RecoveryAction::ConfirmPowerOff { node } if *node == plan.node => Some(render_confirm_power_off_form(path)),
            RecoveryAction::PowerOff { node } if *node == plan.node => power_form(OnOff::Off),
            RecoveryAction::PowerOn { node } if *node == plan.node => power_form(OnOff::On),
            RecoveryAction::Failback { node } if *node == plan.node => Some(render_failback_form(path)),
            RecoveryAction::Close { node } if *node == plan.node => Some(render_close_recovery_form(path)),
            _ => None,
        }
    });
    match form {
        Some(form) => html! { div.advice { p.whole { (step.text) } (form) } },
        None => render_command_block(&step.text, &step.commands),
    }
}

pub(crate) fn render_begin_recovery_form(recovery_path: &str) -> Markup {
    render_form_with_idempotency_key(
        &format!("{recovery_path}/begin"),
        html! { button.btn.main { "Begin the recovery" } },
    )
}

fn render_failback_form(recovery_path: &str) -> Markup {
    render_form_with_idempotency_key(
        &format!("{recovery_path}/failback"),
        html! { button.btn.main { "Move them back now" } },
    )
}

fn render_close_recovery_form(recovery_path: &str) -> Markup {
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
        (render_shown_sources([restore]))
        label { "Why, if it failed or is skipped" textarea name="text" rows="1" maxlength="400" {} }
        div.row {
            button.btn { "It is back" }
            button.btn formaction={ (recovery_path) "/failed" } { "This copy failed" }
            button.btn formaction={ (recovery_path) "/skip" } { "Skip it" }
        }
    };
    html! { details.fold.screen { summary { "Mark " (restore.name) } (render_form_with_idempotency_key(&format!("{recovery_path}/done"), fields)) } }
}

/// Renders the folds for "More actions". A power switch is among them if no instruction of the plan offers it.
pub(crate) fn render_rare_recovery_forms(recovery_path: &str, plan: &RecoveryPlan) -> Markup {
    let node = || plan.node.clone();
    let is_instructed =
        |action: &RecoveryAction| plan.first.iter().chain(&plan.home).any(|step| step.action.as_ref() == Some(action));
    let switches = [
        (OnOff::Off, RecoveryAction::PowerOff { node: node() }),
        (OnOff::On, RecoveryAction::PowerOn { node: node() }),
    ];
    let lost = html! {
        p { "Proxmox may list a dead storage as available. This opens the case, and tells customers and the status page." }
        label { "Its name" input name="text" maxlength="400" required; }
        button.btn.danger { "Begin the recovery of its guests" }
    };
    let close = html! { p { "The plan and its failback steps are no longer shown." } button.btn { "Close it now" } };
    html! {
        (render_backup_choice_forms(recovery_path, plan))
        @for (to, action) in &switches { @if may_switch_power(plan, *to) && !is_instructed(action) {
            details.fold { summary { "Switch the power " (power_state_name(*to)) } (render_power_form(recovery_path, plan, *to, "btn danger")) }
        } }
        details.fold { summary { "A storage of this node is lost" } (render_form_with_idempotency_key(&format!("{recovery_path}/begin"), lost)) }
        @if plan.since.is_some() { details.fold { summary { "Close the recovery" } (render_form_with_idempotency_key(&format!("{recovery_path}/close"), close)) } }
    }
}
