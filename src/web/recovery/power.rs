//! The buttons that switch a failed node's power through its BMC, and the state of the last order.

use maud::{Html, html};
use pitlane_model::api::recovery::{RecoveryAction, RecoveryPlan};
use pitlane_model::message::message;
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::{Outage, PowerOrderState, power_state_name};
use pitlane_model::text::words::format_guest_ids;
use pitlane_model::time::Time;

use super::forms::RecoveryForms;
use crate::console::forms::render_form_with_idempotency_key;
use crate::console::marks::StatusMark;
use crate::console::messages;

pub(super) fn may_switch_power(plan: &RecoveryPlan, to: OnOff) -> bool {
    plan.power.as_ref().is_some_and(|power| match to {
        OnOff::Off => power.off.refusal.is_none(),
        OnOff::On => power.on.refusal.is_none(),
    })
}

/// Renders nothing if the order would be refused. The form of an online node carries the guests that it names, so that
/// the order does not stop a guest that has arrived since.
pub(super) fn render_power_form(forms: &RecoveryForms<'_>, plan: &RecoveryPlan, to: OnOff, button_class: &str) -> Html {
    let Some(power) = plan.power.as_ref().filter(|_| may_switch_power(plan, to)) else { return html! {} };
    let node = &plan.node;
    let state = power_state_name(to);
    let stopped: Vec<String> = power.off.guests.iter().map(ToString::to_string).collect();
    // An instruction to switch the node on names the guests itself.
    let mut actions = plan.first.iter().chain(&plan.home).filter_map(|step| step.action.as_ref());
    let is_explained = actions.any(|action| matches!(action, RecoveryAction::PowerOn { .. }));
    let fields = html! {
        @if to == OnOff::Off && power.off.even_if_online {
            input type="hidden" name="stop_guests" value=(stopped.join(","));
            label.pick { input type="checkbox" name="even_if_online" required; span {
                (node) " is online. Cut its power anyway"
                @if !stopped.is_empty() { ", which stops " (format_guest_ids(&power.off.guests)) }
            } }
        }
        @if to == OnOff::On && !is_explained && !power.on.guests.is_empty() { p { "It will start " (format_guest_ids(&power.on.guests)) "." } }
        div { button class=(button_class) { "Switch " (node) " " (state) " through its BMC" } }
    };
    match to {
        OnOff::Off => render_form_with_idempotency_key(&format!("{}/power-off", forms.path), fields),
        OnOff::On => render_power_on_form(forms, fields),
    }
}

/// For a place that says itself which guests the node starts.
pub(super) fn render_power_on_button(forms: &RecoveryForms<'_>, button_class: &str) -> Html {
    render_power_on_form(forms, html! { button class=(button_class) { "Switch " (forms.node) " on through its BMC" } })
}

fn render_power_on_form(forms: &RecoveryForms<'_>, fields: Html) -> Html {
    forms.render_form("power-on", &Outage::facts_of_power_on(forms.node, forms.outages), fields)
}

pub(super) fn render_power_order(plan: &RecoveryPlan, now: Time) -> Html {
    let Some(order) = plan.power.as_ref().and_then(|power| power.order.as_ref()) else { return html! {} };
    let mark = match order.state {
        PowerOrderState::NeedsSecondPerson => StatusMark::ActionNeeded,
        PowerOrderState::Accepted | PowerOrderState::Sent { .. } => StatusMark::Working,
        PowerOrderState::Confirmed { .. } => StatusMark::Good,
        PowerOrderState::Failed { .. } => StatusMark::Stop,
    };
    html! { p.whole { (mark.render_inline(&messages::format_phrase(now, &message!("{order}.")))) } }
}
