//! Adds to a recovery plan what an operator can do about the node's power, and how the last order stands.

use pitlane_model::api::recovery::{PowerControl, PowerOffer, RecoveryAction, RecoveryInstruction, RecoveryPlan};
use pitlane_model::message::message;
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::{Outage, PowerOrderState, format_power_command};
use pitlane_model::text::words::format_guest_ids;

use super::conditions::PowerConditions;
use crate::features::recovery::plan::RecoveryFacts;
use crate::rules::node_off::{may_run_taken_guests, verified_power_state_or_reason};
use crate::view::Reading;

/// Leaves the plan as it is unless the node has an outage and a power account.
pub(crate) fn add_power_control(mut plan: RecoveryPlan, facts: &RecoveryFacts) -> RecoveryPlan {
    let outage = facts.view.state.outages.iter().rfind(|outage| outage.node == plan.node);
    let Some(outage) = outage.filter(|outage| facts.rules.power_nodes.contains(&outage.node)) else { return plan };
    let control = build_power_control(outage, facts);

    // The BMC is the quicker way, so it comes before the walk to the server.
    let walk = Some(RecoveryAction::ConfirmPowerOff { node: outage.node.clone() });
    let place = plan.first.iter().position(|instruction| instruction.action == walk);

    let mut first = Vec::from_iter(order_instruction(&control));
    if !outage.has_running_power_order() {
        let may_guests_hang = !plan.offline && plan.begun && outage.guests_still_down().next().is_some();
        let is_starting = outage.is_node_starting(facts.view.now);
        let may_run_guests = plan.offline && !is_starting && may_run_taken_guests(&outage.node, facts.view);
        first.extend(
            (place.is_some() || may_guests_hang || may_run_guests).then(|| power_off_instruction(outage, &control.off)),
        );
        if control.state == Some(OnOff::Off) && control.on.refusal.is_none() {
            plan.home.push(power_on_instruction(outage, &control.on));
        }
    }

    let rest = plan.first.split_off(place.unwrap_or(plan.first.len()));
    plan.first.extend(first.into_iter().chain(rest));
    RecoveryPlan { power: Some(control), ..plan }
}

fn build_power_control(outage: &Outage, facts: &RecoveryFacts) -> PowerControl {
    let conditions = PowerConditions::new(&outage.node, Some(outage), facts);
    let is_online = facts
        .view
        .cluster()
        .is_known_and("every power order is refused without the cluster", |cluster| conditions.is_node_online(cluster));
    let may_stop = is_online.then(|| conditions.healthy_guests_that_would_stop());

    let refusal = |to| {
        conditions.ensure_no_order_is_running().and_then(|()| conditions.ensure_allowed(to, may_stop.as_ref())).err()
    };

    let is_outcome_of_interest = outage.is_cause_present() && !outage.response.is_closed();

    PowerControl {
        state: verified_power_state_or_reason(&outage.node, facts.view).for_display(),
        off: PowerOffer {
            refusal: refusal(OnOff::Off),
            guests: may_stop.iter().flatten().copied().collect(),
            even_if_online: is_online,
        },
        on: PowerOffer {
            refusal: refusal(OnOff::On),
            guests: conditions.guests_started_at_boot(),
            even_if_online: false,
        },
        order: outage.power_order.clone().filter(|order| !order.has_ended() || is_outcome_of_interest),
    }
}

/// Reports an order that has not ended, or that has failed and whose aim is still not reached.
fn order_instruction(control: &PowerControl) -> Option<RecoveryInstruction> {
    let order = control.order.as_ref()?;
    let is_shown = match order.state {
        PowerOrderState::Confirmed { .. } => false,
        PowerOrderState::Failed { .. } => control.state != Some(order.to) && !control.off.even_if_online,
        _ => true,
    };
    is_shown.then(|| RecoveryInstruction::new(message!("{order}."), []))
}

fn power_off_instruction(outage: &Outage, offer: &PowerOffer) -> RecoveryInstruction {
    let node = &outage.node;
    if let Some(why) = &offer.refusal {
        return RecoveryInstruction::new(message!("pitlane cannot switch {node} off: {why}."), []);
    }
    let text = match (offer.even_if_online, &offer.guests[..]) {
        (false, _) => format!("To make sure that {node} is off, cut its power through its BMC:"),
        (true, []) => format!("Only if a guest does not stop, cut the power of {node} through its BMC:"),
        (true, healthy) => format!(
            "Only if a guest does not stop, cut the power of {node} through its BMC. That also stops the healthy {}:",
            format_guest_ids(healthy)
        ),
    };
    let may_stop = offer.even_if_online.then(|| offer.guests.iter().copied().collect());
    RecoveryInstruction::suggesting(text, [format_power_command(node, OnOff::Off, may_stop.as_ref())])
        .with_action(RecoveryAction::PowerOff { node: node.clone() })
}

fn power_on_instruction(outage: &Outage, offer: &PowerOffer) -> RecoveryInstruction {
    let node = &outage.node;
    let starts = if offer.guests.is_empty() { "no guest".to_owned() } else { format_guest_ids(&offer.guests) };
    let text = format!("When {node} should run again, switch it on through its BMC. It then starts {starts}:");
    RecoveryInstruction::suggesting(text, [format_power_command(node, OnOff::On, None)])
        .with_action(RecoveryAction::PowerOn { node: node.clone() })
}
