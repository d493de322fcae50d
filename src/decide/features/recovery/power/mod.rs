//! Switches a failed node's power through its BMC. That happens only on an operator's order.
//!
//! One turn stores the order. A later turn checks it again, stores it as sent, and only then sends the command. So a
//! restart before that turn loses nothing, and a restart after it repeats nothing.
//!
//! In: the order and the BMC's readings. Out: a power command for the gate. It may use `plan` and `notices`.

mod conditions;
mod instructions;
mod progress;

use std::collections::{BTreeMap, BTreeSet};

use conditions::PowerConditions;
pub(super) use instructions::add_power_control;
use pitlane_model::ids::{CaseId, GuestId, NodeName, Person};
use pitlane_model::journal::{JournalEvent, RecoveryEvent};
use pitlane_model::message::{Message, message};
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::{Outage, PowerOrder, PowerOrderState, power_state_name};
use pitlane_model::rules::Rules;
use pitlane_model::server_identity::ExpectedServer;
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::time::{Period, time_after};
pub(super) use progress::advance_power_order;

use super::notices::record_outage_event;
use super::plan::RecoveryFacts;
use crate::rules::approval::{ApprovalRule, Approvers, SECOND_PERSON_WITHIN};
use crate::view::{DecisionView, Reading};

/// How long after an order its command may still be sent. That is enough for a restart or a takeover. Later, somebody
/// may have dealt with the server in another way.
const SEND_WITHIN: Period = Period::mins(3);

/// An operator's request to switch a node.
pub(super) struct PowerRequest<'r> {
    pub node: &'r NodeName,
    pub to: OnOff,
    pub by: &'r Person,
    /// The healthy guests that may be stopped, if the operator allows that the node is online.
    pub may_stop: Option<BTreeSet<GuestId>>,
}

/// Returns the nodes whose power state a turn has to read, each with the serial number that its BMC must report.
pub fn plan_power_reads<'a>(state: &'a StoredState, rules: &'a Rules) -> BTreeMap<&'a NodeName, &'a str> {
    let matters = |outage: &&Outage| {
        // A node that was switched off while it was online is listed as offline only some seconds later.
        let may_be_off = outage.is_node_offline() || (outage.is_cause_present() && outage.power_order.is_some());
        outage.has_running_power_order() || (may_be_off && !outage.response.is_closed())
    };
    let nodes = state.outages.iter().filter(matters).map(|outage| &outage.node);
    nodes
        .filter(|node| rules.recovery.power_nodes.contains(*node))
        .filter_map(|node| Some((node, configured_serial(node, rules)?)))
        .collect()
}

/// Returns the node's serial number, if it can prove which server a BMC belongs to.
fn configured_serial<'a>(node: &'a NodeName, rules: &'a Rules) -> Option<&'a str> {
    ExpectedServer::of_node(node, &rules.recovery.machines)
        .identifying_serial()
        .if_known("without a serial number, power is neither read nor switched")
}

/// Stores the order in the node's outage, and returns the outage's case.
///
/// # Errors
/// The order is refused for the given reason.
pub(super) fn accept_power_request(
    request: &PowerRequest,
    outages: &mut [Outage],
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) -> Result<Option<CaseId>, Message> {
    let view = facts.view;
    let node = request.node;
    let outage = outages.iter_mut().rfind(|outage| &outage.node == node);
    let conditions = PowerConditions::new(node, outage.as_deref(), facts);
    conditions.ensure_no_order_is_running()?;
    let may_stop = conditions.ensure_allowed(request.to, request.may_stop.as_ref())?;
    let outage = outage.ok_or_else(|| conditions::describe_missing_outage(node))?;

    // Requests are answered oldest first, so the first one without a reply is this one.
    let waiting = view.state.requests.iter().find(|stored| !decision.replies.contains_key(&stored.id));
    let at = waiting.map_or(view.now, |stored| stored.at.min(view.now));
    let mut order = PowerOrder {
        node: node.clone(),
        to: request.to,
        by: request.by.clone(),
        second: None,
        at,
        deadline: time_after(at, SEND_WITHIN.0),
        may_stop,
        state: PowerOrderState::Accepted,
    };
    if view.now >= order.deadline {
        return Err(message!(
            "the order to switch {node} {} has waited for more than {SEND_WITHIN}; give it again if it still applies",
            power_state_name(request.to)
        ));
    }
    apply_approval_rule(&mut order, outage.power_order.as_ref(), view)?;
    // An unreported outage is dropped when its cause ends, and the order would vanish with it.
    outage.response.mark_reported();
    store_and_journal_order(order, outage, view, decision);
    Ok(outage.case)
}

/// If two people are required, makes `order` either the first, or the second to a matching `earlier` one.
fn apply_approval_rule(
    order: &mut PowerOrder,
    earlier: Option<&PowerOrder>,
    view: &DecisionView,
) -> Result<(), Message> {
    let is_first_of_two = |earlier: &&PowerOrder| {
        earlier.state == PowerOrderState::NeedsSecondPerson
            && (earlier.to, &earlier.may_stop) == (order.to, &order.may_stop)
            && view.now < earlier.deadline
    };
    let first = earlier.filter(is_first_of_two).map(|first| &first.by);
    let rule = ApprovalRule::for_order(&order.node, view);
    match rule.approve(first, &order.by).map_err(|why| why.to_string())? {
        Approvers::FirstOfTwo(_) => {
            order.state = PowerOrderState::NeedsSecondPerson;
            order.deadline = time_after(order.at, SECOND_PERSON_WITHIN.0);
        }
        Approvers::Complete { by, second } => {
            order.by = by;
            order.second = second;
        }
    }
    Ok(())
}

fn store_and_journal_order(order: PowerOrder, outage: &mut Outage, view: &DecisionView, decision: &mut TurnDecision) {
    outage.power_order = Some(order.clone());
    record_outage_event(
        outage,
        JournalEvent::Recovery(RecoveryEvent::PowerOrderChanged { order: Box::new(order) }),
        view,
        decision,
    );
}
