//! Tracks a drain's plan while it is carried out: which guest moves next, and which moves may start. The planner sets
//! the order, and a free slot takes the first guest that may go. Before each move starts, its target is checked again.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::Guest;
use pitlane_model::owed::GuestLocation;
use pitlane_model::plan::{MoveMethod, Plan, PlannedMigration};
use pitlane_model::wait::Wait;

use crate::features::case_context::CaseContext;
use crate::features::cases::effects::moves::slots::MigrationSlots;
use crate::gate::find_shortage_for_evacuation;
use crate::rules::capacity::targets_of_moving_guests;
use crate::rules::planner_input::{ClosedNodes, find_closed_targets};
use crate::view::DecisionView;

/// The state of a drain's moves during one turn.
pub(crate) struct DrainProgress {
    /// The approved plan.
    pub plan: Plan,
    /// The current moves: the approved ones, or the result of the last replanning.
    pub moves: Vec<PlannedMigration>,
    /// Nodes that take no guests, and why.
    pub closed: ClosedNodes,
    pub slots: MigrationSlots,
    /// Guests that cannot move yet for a reason of their own. No other guest waits for them.
    pub not_ready: BTreeSet<GuestId>,
    /// Guests that need a new target because the planned one refuses them, with the reason.
    pub lost_targets: BTreeMap<GuestId, String>,
    /// For each guest, the targets at which its moves have failed.
    pub failed_at: BTreeMap<GuestId, BTreeSet<NodeName>>,
    /// Guests whose planned target has already failed. Another target is sought before they start.
    pub seek_other_target: BTreeSet<GuestId>,
    /// Guests for which no other target is available in this turn.
    pub no_other_target: BTreeSet<GuestId>,
    moves_under_way: BTreeMap<GuestId, NodeName>,
}

impl DrainProgress {
    /// `None` if the case is not in the draining phase.
    pub(crate) fn from_turn(context: &CaseContext) -> Result<Option<Self>, Wait> {
        let Phase::Draining { clearance, replanned_moves, failed_at, .. } = &context.case.phase else {
            return Ok(None);
        };
        let plan = clearance.plan().clone();
        let moves = if replanned_moves.is_empty() { plan.moves.clone() } else { replanned_moves.clone() };

        let view = context.view;
        let closed = find_closed_targets(&context.case.node, view)?;
        let slots = MigrationSlots::from_running_migrations(context, &moves)?;

        Ok(Some(Self {
            plan,
            moves,
            closed,
            slots,
            not_ready: BTreeSet::new(),
            lost_targets: BTreeMap::new(),
            failed_at: failed_at.clone(),
            seek_other_target: BTreeSet::new(),
            no_other_target: BTreeSet::new(),
            moves_under_way: targets_of_moving_guests(view),
        }))
    }

    pub(crate) fn planned_move(&self, id: GuestId) -> Option<&PlannedMigration> {
        self.moves.iter().find(|m| m.guest == id)
    }

    /// The node on which the plan expects the guest before its move.
    pub(crate) fn home_node(&self, id: GuestId) -> &NodeName {
        self.planned_move(id).and_then(|m| m.from.as_ref()).unwrap_or(&self.plan.node)
    }

    /// The guests that have not moved yet, in the order of the moves. Guests that are not in the plan come last.
    pub(crate) fn remaining_guests(&self, context: &CaseContext) -> Result<Vec<(GuestId, Guest)>, Wait> {
        let cluster = context.view.cluster()?;
        let making_room = self.moves.iter().filter(|planned| planned.from.is_some());
        let all: BTreeMap<&GuestId, &Guest> = making_room
            .filter_map(|planned| cluster.guests.get_key_value(&planned.guest))
            .chain(cluster.guests_on(&self.plan.node))
            .filter(|(id, guest)| &guest.node == self.home_node(**id))
            .collect();
        let mut all: Vec<(GuestId, Guest)> = all.into_iter().map(|(id, guest)| (*id, guest.clone())).collect();

        let place = |id: &GuestId| self.moves.iter().position(|m| m.guest == *id).unwrap_or(usize::MAX);
        all.sort_by_cached_key(|(id, _)| (place(id), *id));
        Ok(all)
    }

    /// Whether the guest moves before HA maintenance begins. That applies to the trial guest (canary) and to guests
    /// that make room. They must go first, because in maintenance HA moves its guests without waiting for other moves.
    pub(crate) fn must_move_before_ha_maintenance(&self, id: GuestId) -> bool {
        // Only a guest that makes room has a `from`, because it leaves another node than the case's.
        self.plan.canary == Some(id) || self.planned_move(id).is_some_and(|m| m.from.is_some())
    }

    /// Whether a move that has to end before this guest's is running or about to start. If no move is running at all,
    /// no guest waits, because the plan's forecast may be wrong.
    pub(crate) fn must_wait_for_earlier_move(&self, context: &CaseContext, id: GuestId) -> bool {
        let Some(planned) = self.planned_move(id) else { return false };
        if self.slots.is_idle() {
            return false;
        }
        planned.after.iter().any(|other| match context.case.owed.guests.get(other).map(|debt| &debt.at) {
            Some(GuestLocation::Leaving { .. }) => true,
            Some(GuestLocation::OnNode) => !self.not_ready.contains(other),
            _ => false,
        })
    }

    /// Why the target does not accept a guest. The refusal is temporary while a migration to that target is running.
    pub(crate) fn target_refusal(
        &self,
        id: GuestId,
        target_node: &NodeName,
        method: MoveMethod,
        view: &DecisionView,
    ) -> Result<Option<MoveRefusal>, Wait> {
        let refusal = match self.closed.get(target_node) {
            Some(why) => Some(why.clone()),
            None => find_shortage_for_evacuation(id, target_node, method, view)?,
        };
        let Some(why) = refusal else { return Ok(None) };
        let busy = self.moves_under_way.values().any(|target| target == target_node)
            || self.slots.has_new_move_to(target_node);
        Ok(Some(if busy { MoveRefusal::Temporary } else { MoveRefusal::Permanent(why) }))
    }

    /// Whether the guest's move to its target has failed and the approved plan has an untried target. The trial guest
    /// (canary) keeps its target, because it tests the path that the other guests will take.
    pub(crate) fn may_try_other_target(&self, id: GuestId) -> bool {
        let (Some(failed), Some(planned)) = (self.failed_at.get(&id), self.planned_move(id)) else { return false };
        let untried = self.plan.target_nodes().into_iter().any(|node| !failed.contains(node));
        let canary = self.plan.canary == Some(id);
        failed.contains(&planned.to) && untried && !canary && !self.no_other_target.contains(&id)
    }
}

pub(crate) enum MoveRefusal {
    /// A move to the target is running, so its free capacity may still change.
    Temporary,
    Permanent(String),
}
