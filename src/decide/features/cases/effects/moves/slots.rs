//! Limits the number of parallel migrations from and to each node. They are counted afresh in each turn, before any
//! starts.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::owed::GuestLocation;
use pitlane_model::plan::PlannedMigration;
use pitlane_model::wait::Wait;

use crate::features::case_context::CaseContext;
use crate::view::{ArrivalCause, ConversionResult};

/// The migrations that are running from and to each node.
#[derive(Default)]
pub(crate) struct MigrationSlots {
    out: BTreeMap<NodeName, u32>,
    into: BTreeMap<NodeName, u32>,
    begun_to: BTreeSet<NodeName>,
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

    /// Whether no migration is running.
    pub(crate) fn is_idle(&self) -> bool {
        self.out.is_empty()
    }

    /// Whether a slot is free on both the source and the target.
    pub(crate) fn has_free_slot(&self, context: &CaseContext, from: &NodeName, to: &NodeName) -> bool {
        let packing = &context.view.rules.packing;
        let taken = |all: &BTreeMap<NodeName, u32>, node: &NodeName| all.get(node).copied().unwrap_or(0);
        taken(&self.out, from) < packing.slots_out && taken(&self.into, to) < packing.slots_in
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
