//! Advances a stored power order: sends its command once, and ends it by the state that the BMC reports afterwards.

use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::{
    Outage, PowerCall, PowerCallOutcome, PowerOrder, PowerOrderState, PowerReading, power_state_name,
};
use pitlane_model::seen::Seen;
use pitlane_model::state::TurnDecision;
use pitlane_model::time::{Period, Time, time_after};

use super::conditions::{PowerConditions, describe_other_machine, describe_shared_serial};
use super::{configured_serial, store_and_journal_order};
use crate::features::recovery::plan::RecoveryFacts;
use crate::gate::ClearedActions;
use crate::rules::node_off::fresh_power_reading;
use crate::view::DecisionView;

/// How long after the decision the call may begin. The node may return at any moment, so the decision ages quickly.
const CALL_WITHIN: Period = Period::secs(20);
/// How long the BMC has to report the new state. A call takes up to a minute, and fence agents allow 20 s more.
const CONFIRM_WITHIN: Period = Period::mins(2);

/// `facts` is `None` if the recovery catalog was not read in this turn. The order then waits, until its deadline.
pub(crate) fn advance_power_order(
    outage: &mut Outage,
    actions: &mut ClearedActions,
    facts: Option<&RecoveryFacts>,
    view: &DecisionView,
    decision: &mut TurnDecision,
) {
    let Some(mut order) = outage.power_order.clone() else { return };
    let next = match order.state {
        PowerOrderState::NeedsSecondPerson if is_overdue(&order, view) => {
            Err("no second person gave the same order in time, so nothing was sent".to_owned())
        }
        PowerOrderState::NeedsSecondPerson if has_node_come_back(&order, outage) => {
            Err("the node came back before a second person gave the order, so nothing was sent".to_owned())
        }
        PowerOrderState::Accepted => {
            send_command_if_allowed(&order, outage, facts, view, actions).map_err(|why| why + "; nothing was sent")
        }
        PowerOrderState::Sent { sent_at } => state_after_sending(&order, sent_at, view),
        _ => return,
    };

    order.state = match next {
        Ok(Some(state)) => state,
        Ok(None) => return,
        Err(why) => PowerOrderState::Failed { ended_at: view.now, why },
    };

    if let PowerOrderState::Sent { sent_at } = order.state {
        order.deadline = time_after(sent_at, CONFIRM_WITHIN.0);
        if order.to == OnOff::On {
            // What a person saw, or the watchdog did, says nothing about a server that boots again.
            outage.availability.restart_offline_period(view.now);
        }
    }

    store_and_journal_order(order, outage, view, decision);
}

/// An order is about the failure that its operator saw, and not about the next one.
fn has_node_come_back(order: &PowerOrder, outage: &Outage) -> bool {
    let requires_offline_node = order.to == OnOff::Off && order.may_stop.is_none();
    if requires_offline_node { !outage.is_node_offline() } else { !outage.is_cause_present() }
}

/// An order from the future was given before the clock was set back, so its age is unknown.
fn is_overdue(order: &PowerOrder, view: &DecisionView) -> bool {
    view.now >= order.deadline || view.now < order.at
}

/// Returns `Sent` if the command is sent in this turn, and `None` while the order waits.
fn send_command_if_allowed(
    order: &PowerOrder,
    outage: &Outage,
    facts: Option<&RecoveryFacts>,
    view: &DecisionView,
    actions: &mut ClearedActions,
) -> Result<Option<PowerOrderState>, String> {
    // One member alone may have lost sight of a node that the others still see.
    let cluster = view.second_member_snapshot(&order.node);
    let reading = fresh_power_reading(&order.node, view);

    if is_overdue(order, view) {
        return Err(match (cluster, reading) {
            (Err(wait), _) => wait.to_string(),
            (_, Err(why)) if !why.is_first_read_pending() => format!("its BMC cannot be read: {why}"),
            _ => "the order is too old".to_owned(),
        });
    }

    let is_stored = view.state.outages.iter().any(|stored| stored.power_order.as_ref() == Some(order));
    if !is_stored || cluster.is_err() {
        // The command is sent only after its order is stored, and after a fresh look at the cluster.
        return Ok(None);
    }

    let Some(facts) = facts else { return Ok(None) };
    let conditions = PowerConditions::new(&order.node, Some(outage), facts);
    conditions.ensure_allowed(order.to, order.may_stop.as_ref())?;
    // The command is sent only once, so it is not spent on a BMC that does not answer.
    if reading.is_err() {
        return Ok(None);
    }

    let call = PowerCall {
        node: order.node.clone(),
        to: order.to,
        // `ensure_allowed` has refused a node without a serial number, so the default is never used.
        serial: configured_serial(&order.node, view.rules).unwrap_or_default().to_owned(),
        sent_at: view.now,
        not_after: time_after(view.now, CALL_WITHIN.0),
    };
    actions.switch_power(call, order, view).map_err(|refusal| refusal.to_string())?;
    Ok(Some(PowerOrderState::Sent { sent_at: view.now }))
}

fn state_after_sending(
    order: &PowerOrder,
    sent_at: Time,
    view: &DecisionView,
) -> Result<Option<PowerOrderState>, String> {
    let node = &order.node;
    let is_newer = view.seen.power.get(node).and_then(Seen::observed_at).is_some_and(|at| at >= sent_at);
    let reading = fresh_power_reading(node, view).map_err(|why| why.to_string()).and_then(|reading| {
        is_newer.then_some(reading).ok_or_else(|| "it has not answered since the command".to_owned())
    });
    if reading == Ok(PowerReading::Known(order.to)) {
        return Ok(Some(PowerOrderState::Confirmed { ended_at: view.now }));
    }

    let report = view.seen.power_calls.get(node).filter(|report| report.sent_at == sent_at);
    let call = match report.map(|report| &report.outcome) {
        Some(PowerCallOutcome::Rejected { why }) => return Err(why.clone()),
        _ if !is_overdue(order, view) => return Ok(None),
        Some(PowerCallOutcome::Accepted) => "the command was accepted",
        Some(PowerCallOutcome::Doubtful { why }) => why.as_str(),
        None => "pitlane was restarted, may not have sent the command, and does not repeat it",
    };

    let state = match reading {
        Ok(PowerReading::Known(state)) => format!("the power is {}", power_state_name(state)),
        Ok(PowerReading::Undetermined) => "the BMC does not report the power state".to_owned(),
        Ok(PowerReading::OtherMachine) => return Err(describe_other_machine(node).into()),
        Ok(PowerReading::SharedSerial) => return Err(describe_shared_serial(node).into()),
        Err(why) => format!("the BMC cannot be read: {why}"),
    };
    Err(format!("{state}; {call}"))
}
