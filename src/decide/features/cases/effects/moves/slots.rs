//! Limits the number of parallel migrations from and to each node. They are counted afresh in each turn, before any
//! starts. HA obeys no such limit, so slots are kept free for the moves that it is about to begin.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::on_off::OnOff;
use pitlane_model::owed::GuestLocation;
use pitlane_model::plan::PlannedMigration;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::{Time, time_after};
use pitlane_model::wait::Wait;

use crate::features::case_context::CaseContext;
use crate::rules::ha::TWO_HA_CYCLES;
use crate::rules::migration_tasks::{are_migration_times_guessed, expected_migration_time, migration_tasks};
use crate::view::{ArrivalCause, ConversionResult, Reading};

/// The migrations that are running from and to each node.
#[derive(Default)]
pub(crate) struct MigrationSlots {
    out: BTreeMap<NodeName, u32>,
    into: BTreeMap<NodeName, u32>,
    begun_to: BTreeSet<NodeName>,
    /// The source of each move that HA has yet to begin, and the target once HA has chosen it.
    awaited_from_ha: Vec<(NodeName, Option<NodeName>)>,
}

impl MigrationSlots {
    /// Counts the running migrations. Every migration off a source node takes a slot, including HA's.
    pub(crate) fn from_running_migrations(context: &CaseContext, moves: &[PlannedMigration]) -> Result<Self, Wait> {
        let node = &context.case.node;
        let mut slots = Self::default();

        let others = context.view.state.cases.iter().filter(|case| case.id != context.case.id);
        // Use this turn's version of the case, so that a guest that has just arrived frees its slot.
        for debt in others.chain([&context.case]).flat_map(|case| case.owed.guests.values()) {
            let (from, to) = match &debt.at {
                GuestLocation::Leaving { to: Some(to), .. } => (&debt.home, to),
                GuestLocation::Returning { from, .. } => (from, &debt.home),
                _ => continue,
            };
            if !debt.ha {
                slots.occupy_slots(from, to);
            }
        }

        // A failback gives way to a drain, but finishes the migration that it has begun.
        for outage in &context.view.state.outages {
            if let Some(migration) = &outage.failback.current {
                slots.occupy_slots(&migration.job.node, &outage.node);
            }
        }

        // Add the moves that other cases started in this turn. This case's own are already in its debts.
        for (guest, arrival) in context.view.cleared_arrivals.borrow().iter() {
            if let ArrivalCause::Migration { from } = &arrival.cause
                && !context.case.owed.guests.contains_key(guest)
            {
                slots.occupy_slots(from, &arrival.to);
            }
        }

        slots.count_departures_by_ha(context)?;

        let sources: BTreeSet<&NodeName> = moves.iter().filter_map(|m| m.from.as_ref()).chain([node]).collect();
        for source in sources {
            let detail = match context.view.node_detail(source) {
                Ok(detail) => detail,
                Err(wait) if source == node => return Err(wait),
                // If unknown, the node's guests do not move; see `migration_tasks`.
                Err(_) => continue,
            };
            let running =
                detail.tasks.iter().filter(|t| t.is_running() && t.guest.is_some_and(|g| t.is_migration_of(g)));
            let running = u32::try_from(running.count()).or_fallback(u32::MAX);
            let counted = slots.out.entry(source.clone()).or_default();
            *counted = running.max(*counted);
        }

        slots.out.retain(|_, n| *n > 0);
        Ok(slots)
    }

    fn count_departures_by_ha(&mut self, context: &CaseContext) -> Result<(), Wait> {
        let node = &context.case.node;
        let Phase::Draining { clearance, .. } = &context.case.phase else { return Ok(()) };
        let ha = context.view.ha_status()?;
        if context.case.owed.maintenance.is_none() && !ha.is_maintenance_requested(node) {
            return Ok(());
        }

        let guests = context.view.cluster()?.guests_on(node);
        for (id, _) in guests.filter(|(id, _)| clearance.plan().ha.contains_key(id)) {
            self.count_move_by_ha(context, *id, node, ha.services.get(id).and_then(|service| service.target.as_ref()));
        }
        Ok(())
    }

    /// For a guest that HA moves or will move. Its task ends some seconds after the cluster lists it on its target.
    pub(crate) fn count_move_by_ha(
        &mut self,
        context: &CaseContext,
        id: GuestId,
        from: &NodeName,
        to: Option<&NodeName>,
    ) {
        let Some(guest) = context.view.listed_guest(id).if_known("nothing moves without the list") else { return };
        let tasks = migration_tasks(id, from, context.case.phase.since(), context.view);
        let is_running = tasks.is_known_and("its slot is kept free", |tasks| tasks.running.is_some());
        match to {
            Some(to) if is_running => self.occupy_slots(from, to),
            // HA cannot move a locked guest, and a backup may last for hours.
            _ if is_running || guest.node != *from || guest.lock.is_some() => {}
            _ => self.awaited_from_ha.push((from.clone(), to.cloned())),
        }
    }

    /// Whether no migration is running.
    pub(crate) fn is_idle(&self) -> bool {
        self.out.is_empty()
    }

    /// Whether a slot for this guest is free on both the source and the target.
    pub(crate) fn has_free_slot(&self, context: &CaseContext, id: GuestId, from: &NodeName, to: &NodeName) -> bool {
        let packing = &context.view.rules.packing;
        let node = &context.case.node;
        let slots_in = if to == node { packing.slots_into_drained_node() } else { packing.slots_into_target() };
        // One guest always moves, so that an HA that never begins stops nothing.
        let gives_way_to_ha = self.has_migration_to_or_from(node) && !may_start_before_ha_begins(context, id);
        let awaited = if gives_way_to_ha { self.awaited_from_ha.as_slice() } else { &[] };

        let free = |slots: u32, running: Option<&u32>| slots.saturating_sub(running.copied().unwrap_or(0)) as usize;
        let awaited_out = awaited.iter().filter(|(source, _)| source == from).count();
        let awaited_in = awaited.iter().filter(|(_, target)| target.as_ref() == Some(to)).count();
        free(packing.slots_out, self.out.get(from)) > awaited_out && free(slots_in, self.into.get(to)) > awaited_in
    }

    /// Whether a migration to or from the node is running.
    pub(crate) fn has_migration_to_or_from(&self, node: &NodeName) -> bool {
        self.into.contains_key(node) || self.out.contains_key(node)
    }

    /// Whether a move to the node started in this turn.
    pub(crate) fn has_new_move_to(&self, node: &NodeName) -> bool {
        self.begun_to.contains(node)
    }

    pub(crate) fn record_started_move(&mut self, from: &NodeName, to: &NodeName) {
        self.occupy_slots(from, to);
        self.begun_to.insert(to.clone());
    }

    fn occupy_slots(&mut self, from: &NodeName, to: &NodeName) {
        *self.out.entry(from.clone()).or_default() += 1;
        *self.into.entry(to.clone()).or_default() += 1;
    }
}

/// Moves that are known to be short will have ended by then. One long move may run on, because the drain would wait for
/// it in the end.
fn may_start_before_ha_begins(context: &CaseContext, id: GuestId) -> bool {
    let view = context.view;
    let state = if matches!(context.case.phase, Phase::Draining { .. }) { OnOff::On } else { OnOff::Off };
    let Some(switch) = context.last_attempt(&StepKey::Maintenance(state)) else { return false };
    let ha_begins = time_after(switch.at, TWO_HA_CYCLES);

    let is_short = |id: GuestId, since: Time| {
        let takes = expected_migration_time(id, &context.case.node, view.rules.packing.slots_out, view);
        !are_migration_times_guessed(view) && takes.is_some_and(|takes| time_after(since, takes) <= ha_begins)
    };
    let is_long_move_running = context.case.owed.guests.iter().any(|(other, debt)| match debt.at {
        GuestLocation::Leaving { since, .. } | GuestLocation::Returning { since, .. } => !is_short(*other, since),
        _ => false,
    });
    view.now < ha_begins && (is_short(id, view.now) || !is_long_move_running)
}
