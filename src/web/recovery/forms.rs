//! The recovery forms and their handlers.

use crate::console::messages::format_with_dates;
use axum::Form;
use axum::extract::State;
use axum::response::Redirect;
use maud::{Html, html};
use pitlane_model::api::recovery::{
    GuestRestoreView, RecoveryAction, RecoveryInstruction, RecoveryPlan, RestoreTestPlan,
};
use pitlane_model::ids::{GuestId, NodeName, PlanHash};
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::{Outage, RecoveryRequest, power_state_name};
use pitlane_model::request::RequestKind;
use pitlane_model::revision::SubjectFacts;
use pitlane_model::rules::SiteFeatures;
use pitlane_model::text::words::format_count;
use pitlane_model::text::words::format_guest_ids;
use pitlane_model::time::Time;
use pitlane_model::typed_time::read_duration;
use serde::Deserialize;

use super::backup_choice::render_backup_choice_forms;
use super::power::{may_switch_power, render_power_form};
use crate::WebState;
use crate::api::parse_node_name;
use crate::console::commands::render_command_block;
use crate::console::forms::{render_decision_form, render_form_with_idempotency_key, submit_and_redirect};
use crate::console::login::FormSender;
use crate::error::HttpRefusal;
use crate::extract::Path;

/// Renders the forms of one node's recovery, each tied to the facts that its request depends on.
pub(crate) struct RecoveryForms<'a> {
    /// The address of the node's plan, to which each form adds its name.
    pub path: String,
    pub node: &'a NodeName,
    /// They must be read before the plan, so that no form vouches for a change that its page does not show.
    pub outages: &'a [Outage],
    pub blind_since: Option<Time>,
    pub cluster: Option<&'a ClusterSnapshot>,
}

impl RecoveryForms<'_> {
    pub(super) fn render_form(&self, name: &str, facts: &SubjectFacts, fields: Html) -> Html {
        render_decision_form(&format!("{}/{name}", self.path), facts, fields)
    }

    pub(super) fn render_confirmation_form(&self, fields: Html) -> Html {
        self.render_form("off", &Outage::facts_of_confirmation(self.node, self.outages, self.blind_since), fields)
    }

    /// For `begin` and `close`.
    pub(crate) fn render_outage_form(&self, name: &str, fields: Html) -> Html {
        self.render_form(name, &Outage::facts_of_node(self.node, self.outages), fields)
    }

    pub(super) fn is_on_offline_node(&self, guest: GuestId) -> bool {
        self.cluster
            .is_some_and(|cluster| cluster.guests.get(&guest).is_some_and(|listed| !cluster.is_online(&listed.node)))
    }

    /// A guest that has failed again has lines in two outages, and the job may be that of the other one.
    fn has_job_in_other_outage(&self, guest: GuestId) -> bool {
        let others = self.outages.iter().filter(|outage| &outage.node != self.node);
        others.filter_map(|outage| outage.find_restore(guest)).any(|restore| restore.execution.run.is_some())
    }

    pub(super) fn render_guest_form(&self, name: &str, guest: GuestId, fields: Html) -> Html {
        let fields = html! { input type="hidden" name="guest" value=(guest); (fields) };
        self.render_form(name, &Outage::facts_of_guests([guest], self.outages), fields)
    }
}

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
    /// The guests that a failback moves, in the same form.
    guests: String,
}

pub(crate) async fn submit_outage_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Path((node, kind)): Path<(String, String)>,
    Form(RecoveryForm { key, text, guest, even_if_online, stop_guests, guests, .. }): Form<RecoveryForm>,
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
        "failback" => RecoveryRequest::Failback { node, guests: parse_guest_ids(&guests)? },
        "stop" => RecoveryRequest::Stop { node },
        "done" => RecoveryRequest::Done { guest },
        "failed" => RecoveryRequest::Failed { guest, reason: text, source: None },
        "choose" => RecoveryRequest::Choose { guest, backup: text },
        "skip" => RecoveryRequest::Skip { guest, reason: text },
        "close" => RecoveryRequest::Close { node },
        other => return Err(HttpRefusal::Missing(format!("form {other:?}"))),
    };
    submit_and_redirect(&web_state, &caller, RequestKind::Recovery(kind), &key, &page).await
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

pub(crate) fn render_start_test_form(base_path: &str, guest: GuestId, label: &str) -> Html {
    render_form_with_idempotency_key(
        &format!("{base_path}/guests/{guest}/test"),
        html! { button.btn.whole { (label) } },
    )
}

pub(crate) fn render_restore_test_form(base_path: &str, test_plan: &RestoreTestPlan) -> Html {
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
/// stands in their place. `forms` is `None` for a caller who may not send any.
pub(crate) fn render_instruction(
    step: &RecoveryInstruction,
    plan: &RecoveryPlan,
    forms: Option<&RecoveryForms<'_>>,
) -> Html {
    let form = forms.zip(step.action.as_ref()).and_then(|(forms, action)| {
        let power_form = |to| may_switch_power(plan, to).then(|| render_power_form(forms, plan, to, "btn"));
        match action {
            RecoveryAction::Begin { node } if *node == plan.node => Some(render_begin_recovery_form(forms)),
            RecoveryAction::ConfirmPowerOff { node } if *node == plan.node => {
                Some(render_confirm_power_off_form(forms))
            }
            RecoveryAction::PowerOff { node } if *node == plan.node => power_form(OnOff::Off),
            RecoveryAction::PowerOn { node } if *node == plan.node => power_form(OnOff::On),
            RecoveryAction::Failback { node, guests } if *node == plan.node => {
                Some(render_failback_form(forms, guests))
            }
            RecoveryAction::Close { node } if *node == plan.node => Some(render_close_fold(forms, plan)),
            RecoveryAction::Stop { node } if *node == plan.node => Some(render_form_with_idempotency_key(
                &format!("{}/stop", forms.path),
                html! { button.btn { "Stop before the next guest" } },
            )),
            _ => None,
        }
    });
    match form {
        Some(form) => html! { div.advice { p.whole { (format_with_dates(&step.text)) } (form) } },
        None => render_command_block(&step.text, &step.commands),
    }
}

pub(crate) fn render_begin_recovery_form(forms: &RecoveryForms<'_>) -> Html {
    forms.render_outage_form("begin", html! { button.btn.main { "Begin the recovery" } })
}

/// The form names its guests, so that it does not move one that has become movable since.
fn render_failback_form(forms: &RecoveryForms<'_>, guests: &[GuestId]) -> Html {
    let guests: Vec<String> = guests.iter().map(ToString::to_string).collect();
    let fields = html! {
        input type="hidden" name="guests" value=(guests.join(","));
        button.btn.main { "Move them back now" }
    };
    forms.render_form("failback", &Outage::facts_of_failback(forms.node, forms.outages), fields)
}

pub(crate) fn render_confirm_power_off_form(forms: &RecoveryForms<'_>) -> Html {
    let fields = html! {
        label { "The serial number on the server" input name="text" maxlength="100" autocomplete="off" required; }
        button.btn { "I have seen that it is off" }
    };
    forms.render_confirmation_form(fields)
}

pub(crate) fn render_guest_restore_outcome_form(forms: &RecoveryForms<'_>, restore: &GuestRestoreView) -> Html {
    if forms.has_job_in_other_outage(restore.guest) {
        return html! {};
    }
    let has_copy = restore.way_back.as_ref().is_some_and(|way| way.attempt_id().is_some());
    let fields = html! {
        label { "Why, if it failed or is skipped" textarea name="text" rows="1" maxlength="400" {} }
        div.row {
            @if !forms.is_on_offline_node(restore.guest) { button.btn { "It is back" } }
            @if has_copy { button.btn formaction={ (forms.path) "/failed" } { "This copy failed" } }
            button.btn formaction={ (forms.path) "/skip" } { "Skip it" }
        }
    };
    html! { details.fold.screen { summary { "Mark " (restore.name) } (forms.render_guest_form("done", restore.guest, fields)) } }
}

/// The button is in a fold, below what is given up with it.
fn render_close_fold(forms: &RecoveryForms<'_>, plan: &RecoveryPlan) -> Html {
    let guests_down = plan.guests_that_ran().filter(|line| line.state.is_open()).count();
    let fields = html! {
        @if guests_down > 0 { p { b { "Still down: " (format_count(guests_down, "guest")) "." } " Nobody is reminded of that again." } }
        @if !plan.away.is_empty() { p {
            b { "On other nodes: " (format_guest_ids(&plan.away)) "." }
            @if plan.moving_back.is_empty() { " pitlane will not offer to move them back." } @else { " The running failback ends for good." }
        } }
        p { "The plan and its list of old volumes are no longer shown. " @if guests_down == 0 { "That cannot be taken back." } }
        button.btn.danger { "Close it now" }
    };
    html! { details.fold { summary { "Close the recovery" } (forms.render_outage_form("close", fields)) } }
}

/// Renders the folds for "More actions". A power switch is among them if no instruction of the plan offers it.
pub(crate) fn render_rare_recovery_forms(forms: &RecoveryForms<'_>, plan: &RecoveryPlan, site: SiteFeatures) -> Html {
    let node = || plan.node.clone();
    let is_instructed =
        |action: &RecoveryAction| plan.first.iter().chain(&plan.home).any(|step| step.action.as_ref() == Some(action));
    let switches = [
        (OnOff::Off, RecoveryAction::PowerOff { node: node() }),
        (OnOff::On, RecoveryAction::PowerOn { node: node() }),
    ];
    let would_switch =
        |to| may_switch_power(plan, to) && plan.power.as_ref().is_some_and(|power| power.state != Some(to));
    let are_people_waiting = plan.begun && plan.offline && plan.guests_that_ran().any(|line| line.state.is_open());
    let lost = html! {
        p { "Proxmox may list a dead storage as available. This " (site.describe_recovery_start()) "." }
        label { "Its name" input name="text" maxlength="400" required; }
        button.btn.danger { "Begin the recovery of its guests" }
    };
    html! {
        (render_backup_choice_forms(forms, plan))
        @for (to, action) in &switches { @if would_switch(*to) && !is_instructed(action) {
            details.fold { summary { "Switch the power " (power_state_name(*to)) } (render_power_form(forms, plan, *to, "btn danger")) }
        } }
        details.fold { summary { "A storage of this node is lost" } (forms.render_outage_form("begin", lost)) }
        @if plan.since.is_some() && !are_people_waiting && !is_instructed(&RecoveryAction::Close { node: node() }) { (render_close_fold(forms, plan)) }
    }
}
