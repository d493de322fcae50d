//! Script events for a snapshot of pitlane's host. Unlike `pitlane store restore`, it leaves no mark in the store.
//!
//! - `at 1m store snapshot`: keeps a copy of the store.
//! - `at 5h store rolls back`: pitlane restarts with that copy. The history loses the journal entries in between.
//!
//! Such a story runs in memory whatever `PITLANE_STORE` says. A host's snapshot does not include PostgreSQL, and a
//! SQLite file has the same tables as the store in memory.

use std::collections::BTreeMap;
use std::sync::Arc;

use pitlane_model::ids::TicketRef;
use pitlane_model::locks::MutexExt;
use pitlane_model::step::StepId;
use pitlane_sim::world::SimTicketSystem;

use crate::harness::StoryRunner;
use crate::safety_facts::GivenApprovals;
use crate::script::StoryScript;
use crate::story_store::StoryStore;

pub(crate) struct StoreSnapshot {
    store: Arc<StoryStore>,
    /// The built-in ticket system keeps its work orders in the store.
    board: SimTicketSystem,
    opened_tickets: BTreeMap<StepId, TicketRef>,
    approvals: GivenApprovals,
    letter_count: usize,
}

pub(crate) fn has_store_snapshot(script: &StoryScript) -> bool {
    script.events.iter().any(|event| event.words == ["store", "snapshot"])
}

impl StoryRunner {
    pub(crate) fn take_store_snapshot(&mut self) -> Result<(), String> {
        let store = self.store.copy_if_in_memory(&self.ports).ok_or("only a store in memory can be copied")?;
        let board = self.ports.lock_cluster().board.clone();
        let opened_tickets = self.crashes.opened_tickets.lock_ignoring_poison().clone();
        let letter_count = self.customers.lock_mailboxes().received.len();

        self.store_snapshot =
            Some(StoreSnapshot { store, board, opened_tickets, approvals: self.approvals.clone(), letter_count });
        Ok(())
    }

    pub(crate) fn roll_store_back(&mut self) -> Result<(), String> {
        let snapshot = self.store_snapshot.take().ok_or("there is no snapshot; write: store snapshot")?;
        // People still know what they were told.
        snapshot.store.record_notices(&self.store.recorded_notices());

        self.store = snapshot.store;
        self.ports.lock_cluster().board = snapshot.board;
        *self.crashes.opened_tickets.lock_ignoring_poison() = snapshot.opened_tickets;
        self.approvals = snapshot.approvals;
        // The store cannot know of the later letters, so it may write them again, with a new date.
        self.customers.lock_mailboxes().received.truncate(snapshot.letter_count);

        self.remarks.push((self.now(), "(the store returns to its snapshot)".to_owned()));
        self.restart_process();
        Ok(())
    }
}
