//! The order in which guests return to their home nodes, and whether one may start. The planner's order is computed
//! once and stored.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::ReturnEvent;
use pitlane_model::observed::{ClusterSnapshot, Guest};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::plan::{MoveMethod, PlannedMigration};
use pitlane_model::step::StepAction;
use pitlane_model::step_key::StepKey;
use pitlane_model::wait::{DrainWait, Wait};

use super::cpu_compatibility::why_home_node_is_incompatible;
use super::deadlocks::BlockedGuests;
use super::ha_failback::will_ha_bring_guest_home;
use super::starts::is_taken_back;
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::moves::guest::{give_up_return, is_guest_recorded_away_on, set_guest_location};
use crate::features::cases::effects::moves::slots::MigrationSlots;
use crate::rules::ha::is_failback_disabled;
use crate::rules::migratability::failback_method;
use crate::rules::planner_input::{GuestDeparture, PlacementRequest, place_guests, return_capacity_or_refusal};
use crate::view::Reading;

pub(crate) const MANUAL_MAINTENANCE: &str = "a person keeps its node in HA maintenance";

pub(crate) struct FailbackProgress {
    moves: Vec<PlannedMigration>,
    /// The home nodes that accept guests.
    pub open_homes: BTreeSet<NodeName>,
    /// Guests that cannot move yet for a reason of their own. No other guest waits for them.
    pub not_ready: BTreeSet<GuestId>,
    /// Maps each guest that has no room on its home node to the guests that have to leave that node first.
    pub blocked: BlockedGuests,
    /// The running migrations of this case only.
    pub slots: MigrationSlots,
}

impl FailbackProgress {
    /// Loads or makes the plan for the return.
    ///
    /// # Errors
    /// Something that the plan needs is not observed.
    pub(crate) fn from_turn(context: &mut CaseContext) -> Result<Self, Wait> {
        let homes: BTreeSet<NodeName> =
            context.case.owed.guests_to_return().map(|(_, debt)| debt.home.clone()).collect();
        let view = context.view;
        let held_by_others = view.nodes_held_by_other_cases(&context.case.node);
        let mut open_homes = BTreeSet::new();
        for home in homes {
            if !held_by_others.contains(&home) && return_capacity_or_refusal(&home, view)?.is_ok() {
                open_homes.insert(home);
            }
        }
        let moves = plan_failback(context, &open_homes)?;

        let ha = view.ha_status()?;
        let mut slots = MigrationSlots::default();
        for (_, debt) in context.case.owed.guests_to_return().filter(|(_, debt)| !debt.ha) {
            if let GuestLocation::Returning { from, .. } = &debt.at {
                slots.record_started_move(from, &debt.home);
            }
        }
        for (id, debt) in context.case.owed.guests_to_return().filter(|(_, debt)| debt.ha) {
            let (GuestLocation::Away { node: from } | GuestLocation::Returning { from, .. }) = &debt.at else {
                continue;
            };
            let is_brought_by_ha = view.ha_rules().is_known_and("no slot is kept for it", |rules| {
                !is_failback_disabled(id, rules) && will_ha_bring_guest_home(id, &debt.home, ha, rules)
            });
            if is_brought_by_ha {
                slots.count_move_by_ha(context, id, from, Some(&debt.home));
            }
        }
        Ok(Self { moves, open_homes, not_ready: BTreeSet::new(), blocked: BlockedGuests::new(), slots })
    }

    /// The guest's position in the plan's order. Guests that are not in the plan come last.
    pub(crate) fn position_in_plan(&self, id: GuestId) -> usize {
        self.moves.iter().position(|m| m.guest == id).unwrap_or(usize::MAX)
    }

    /// Whether a move that has to end before this guest's is running or about to start. If no move is running at all,
    /// no guest waits.
    pub(crate) fn must_wait_for_earlier_move(&self, context: &CaseContext, id: GuestId) -> bool {
        let Some(planned) = self.moves.iter().find(|m| m.guest == id).filter(|_| !self.slots.is_idle()) else {
            return false;
        };
        planned.after.iter().any(|other| match context.case.owed.guests.get(other).map(|debt| &debt.at) {
            Some(GuestLocation::Returning { .. }) => true,
            Some(GuestLocation::Away { .. }) => {
                !self.not_ready.contains(other) && self.position_in_plan(*other) != usize::MAX
            }
            _ => false,
        })
    }
}

/// Reuses the stored plan if it covers every guest that has to return, and otherwise makes a new one. A guest for which
/// there is no room stays, with a notice.
fn plan_failback(context: &mut CaseContext, open_homes: &BTreeSet<NodeName>) -> Result<Vec<PlannedMigration>, Wait> {
    let Phase::GivingBack { return_moves, .. } = &context.case.phase else { return Ok(Vec::new()) };
    let known_plan = return_moves.clone();
    let cluster = context.view.cluster()?;

    let mut request = PlacementRequest::default();
    let mut missing = false;
    for (id, debt) in context.case.owed.guests_to_return() {
        let Some(guest) = cluster.guests.get(&id) else { continue };
        let open = open_homes.contains(&debt.home);
        let there = guest.node != debt.home && is_guest_recorded_away_on(debt, &guest.node);
        if (debt.ha && guest.ha) || !open || !there || is_taken_back(context, id) {
            continue;
        }

        // If unknown, the guest is skipped, so that it does not hold up the others.
        let Ok(detail) = context.view.guest_detail(id) else { continue };
        // If unknown, or if its home node is incompatible, the guest is skipped.
        if !matches!(why_home_node_is_incompatible(context, id, guest, debt), Ok(None)) {
            continue;
        }
        // If unknown, or if it is tied to its node, the guest is skipped. Its own return reports why.
        let Ok(Ok(how)) = failback_method(id, guest, detail, &debt.home, &context.case.node, context.view) else {
            continue;
        };

        missing |= matches!(debt.at, GuestLocation::Away { .. }) && !known_plan.iter().any(|m| m.guest == id);
        request.going.insert(id, GuestDeparture::Ours(how));
        request.homes.insert(id, debt.home.clone());
    }

    if !missing {
        return Ok(known_plan);
    }

    let placement = match place_guests(&request, context.view) {
        Ok(placement) => placement,
        // A planner error never blocks the return: the guests then return one by one, in the order of their ids.
        Err(Wait::Drain(DrainWait::NoPlan { .. })) => return Ok(known_plan),
        Err(wait) => return Err(wait),
    };

    let debts: BTreeMap<GuestId, GuestDebt> = context.case.owed.guests.clone();
    for (id, blockers) in &placement.left {
        let (Some(debt), Some(guest)) = (debts.get(id), cluster.guests.get(id)) else { continue };
        // The lack of room is not final while another guest has yet to leave the home node.
        let at_once = guest.lock.is_none() && guests_yet_to_leave(context, &debt.home).is_empty();
        if matches!(debt.at, GuestLocation::Away { .. }) && at_once {
            let why =
                blockers.iter().find(|(node, _)| *node == debt.home).map_or("no room", |(_, refusal)| &refusal.why);
            give_up_return(context, *id, debt, &guest.node, why);
        }
    }

    let moves = placement.hops.into_iter().filter_map(|hop| {
        let guest = cluster.guests.get(&hop.guest)?;
        let Some(GuestDeparture::Ours(how)) = request.going.get(&hop.guest) else { return None };
        let name = guest.name.clone();
        let kind = guest.kind;
        let from = Some(guest.node.clone());
        Some(PlannedMigration {
            guest: hop.guest,
            name,
            kind,
            to: hop.to,
            how: *how,
            from,
            after: hop.after,
            expected: None,
        })
    });
    let mut moves: Vec<PlannedMigration> = moves.collect();
    put_smallest_vm_first(&mut moves, &context.case.node, cluster);

    // The planner leaves out running moves, whose method is needed to judge their arrival.
    let is_running = |id| debts.get(&id).is_some_and(|debt| matches!(debt.at, GuestLocation::Returning { .. }));
    moves.extend(known_plan.into_iter().filter(|known| is_running(known.guest)));

    if let Phase::GivingBack { return_moves, .. } = &mut context.case.phase {
        return_moves.clone_from(&moves);
    }
    Ok(moves)
}

/// The first VM returns to the case's node alone, so a large one would leave the other slots idle for long.
fn put_smallest_vm_first(moves: &mut [PlannedMigration], node: &NodeName, cluster: &ClusterSnapshot) {
    let sizes = moves.iter().enumerate().filter_map(|(position, planned)| {
        let may_go_first = planned.how == MoveMethod::Live && planned.to == *node && planned.after.is_empty();
        let memory = cluster.guests.get(&planned.guest)?.memory;
        may_go_first.then_some((memory, position))
    });
    if let Some((_, position)) = sizes.min() {
        moves[..=position].rotate_right(1);
    }
}

/// Adds the step that migrates the guest to its home node. Returns `true` if the migration starts in this turn.
pub(crate) fn try_start_return_migration(
    context: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
    method: MoveMethod,
    settle_time: Duration,
) -> bool {
    let action = StepAction::Migrate {
        guest: id,
        name: guest.name.clone(),
        kind: guest.kind,
        from: guest.node.clone(),
        to: debt.home.clone(),
        how: method,
    };
    let planned = context.plan_step_if_due(&StepKey::Return(id), action, settle_time);
    if !planned {
        return false;
    }
    context.record_event(ReturnEvent::GoesHome { guest: id, name: debt.name.clone(), how: method });
    let since = context.view.now;
    set_guest_location(context, id, GuestLocation::Returning { from: guest.node.clone(), since });
    true
}

/// The owed guests that are on `home` and will leave it, because their own home is another node. An example is an HA
/// guest for which room was made there. Until these guests have left, a lack of room on `home` is expected.
pub(crate) fn guests_yet_to_leave(context: &CaseContext, home: &NodeName) -> BTreeSet<GuestId> {
    // If unknown, no return is planned either.
    let Ok(cluster) = context.view.cluster() else { return BTreeSet::new() };
    let there = |id: &GuestId| cluster.guests.get(id).is_some_and(|guest| &guest.node == home);
    let others = context.case.owed.guests_to_return().filter(|(id, debt)| &debt.home != home && there(id));
    others.map(|(id, _)| id).collect()
}
