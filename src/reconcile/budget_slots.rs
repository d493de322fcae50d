//! Slots in the budgets that several clusters share. They are read in every turn, claimed before a drain is saved, and
//! released when its case ends.
//!
//! If the process ends between claiming a slot and saving the drain, the next turn releases the unused slot. A failure
//! to record a slot is logged and never delays restoring the cluster.

use pitlane_decide::{CommandScope, DecidedTurn};
use pitlane_model::case::Case;
use pitlane_model::observation::Observed;
use pitlane_model::rules::Rules;
use pitlane_model::rules::shared_budget::BudgetSlot;
use pitlane_model::seen::Seen;
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_ports::SlotClaimResult;
use tracing::{info, warn};

use super::{Ports, TurnError, lease};

/// The maximum number of attempts to decide in one turn. The decision is made again whenever another cluster claims a
/// needed slot first.
const DECISIONS_MAX: usize = 4;

/// Reads which clusters hold slots. Nothing is read if this cluster takes part in no shared budget.
pub(super) async fn read_budget_slots(ports: &Ports, rules: &Rules) -> Seen<Vec<BudgetSlot>> {
    let (Some(fleet), Some(_)) = (&ports.fleet, &rules.shared) else { return Seen::NotAsked };
    ports.reader().read("the record of shared budgets", fleet.list_slots()).await
}

/// Makes the turn's decision and claims the budget slots that it needs.
///
/// # Errors
/// [`TurnError::Conflict`] if other clusters claimed the slots first in every attempt.
pub(super) async fn decide_and_claim_slots(
    ports: &Ports,
    rules: &Rules,
    state: &StoredState,
    observed: &mut Observed,
    command: Option<&CommandScope>,
) -> Result<DecidedTurn, TurnError> {
    for _ in 0..DECISIONS_MAX {
        let turn = match command {
            Some(scope) => pitlane_decide::decide_for_command(scope, state, observed, rules),
            None => pitlane_decide::decide(state, observed, rules),
        };
        match claim_slots_or_return_current(ports, rules, state, observed, &turn.decision).await {
            None => return Ok(turn),
            Some(now) => observed.places = now,
        }
    }
    Err(TurnError::Conflict)
}

/// Claims the slots that the decision needs and does not hold yet. If a claim fails, returns the current state of the
/// slots.
async fn claim_slots_or_return_current(
    ports: &Ports,
    rules: &Rules,
    state: &StoredState,
    observed: &Observed,
    decision: &TurnDecision,
) -> Option<Seen<Vec<BudgetSlot>>> {
    let fleet = ports.fleet.as_ref()?;
    let places = observed.places.last_value().map(Vec::as_slice).unwrap_or_default();
    for slot in decision.places.iter().filter(|slot| !places.contains(slot)) {
        let begins = is_for_new_drain(slot, state);
        let max = if begins { slot_limit(slot, rules) } else { u32::MAX };
        match fleet.claim_slot(slot, max).await {
            Ok(SlotClaimResult::Granted) => {}
            Ok(SlotClaimResult::Full) => return Some(read_budget_slots(ports, rules).await),
            Err(why) if begins => return Some(why.into()),
            Err(why) => {
                warn!(
                    node.name = %slot.node,
                    "that {} is out could not be recorded in budget {}: {why}", slot.node, slot.budget
                );
            }
        }
    }
    None
}

/// Whether the slot is for a drain that starts with this decision. Only such a drain is subject to the budget's limit.
/// A drain that is already running always gets its slot.
fn is_for_new_drain(slot: &BudgetSlot, state: &StoredState) -> bool {
    let held_before = |case: &&Case| Some(case.id) == slot.case && case.is_holding_node();
    slot.case.is_some() && !state.cases.iter().any(|case| held_before(&case))
}

fn slot_limit(slot: &BudgetSlot, rules: &Rules) -> u32 {
    let budgets = rules.shared.iter().flat_map(|shared| &shared.budgets);
    budgets.filter(|budget| budget.name == slot.budget).map(|budget| budget.nodes_out_max).min().unwrap_or(0)
}

/// Releases this cluster's slots that the committed decision does not need.
pub(super) async fn release_unused_slots(ports: &Ports, rules: &Rules, observed: &Observed, decision: &TurnDecision) {
    let (Some(fleet), Some(shared)) = (&ports.fleet, &rules.shared) else { return };
    let places = observed.places.last_value().into_iter().flatten();
    let own = places.filter(|slot| slot.cluster == shared.cluster);
    for slot in own.filter(|slot| !decision.places.iter().any(|wanted| wanted.is_same_slot(slot))) {
        if !lease::may_start_action(&*ports.lease) {
            // Without the lease, leave the slot to the instance that leads the cluster.
            return;
        }
        match fleet.release_slot(slot).await {
            Ok(()) => {
                info!(node.name = %slot.node, "{} releases its slot in budget {}", slot.node, slot.budget)
            }
            Err(why) => warn!(
                node.name = %slot.node,
                "the slot of {} in budget {} could not be released yet: {why}", slot.node, slot.budget
            ),
        }
    }
}
