//! The built-in board and the team's ticket system together. The board is the floor: it has the work order even while the
//! team's system is down, and then the loop keeps trying, because a step is done only when both said so.

use std::sync::Arc;

use async_trait::async_trait;
use pitlane_model::ids::{CaseId, TicketRef};
use pitlane_model::observed::WorkOrderView;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::step::{StepId, WorkOrder};
use pitlane_ports::Tickets;

/// Both, as one.
pub struct Both {
    pub board: Arc<dyn Tickets>,
    pub team: Arc<dyn Tickets>,
}

#[async_trait]
impl Tickets for Both {
    async fn open(&self, key: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, Trouble> {
        self.board.open(key, case, order).await?;
        // What the team calls it is what the journal calls it.
        self.team.open(key, case, order).await
    }

    async fn reopen(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        self.board.reopen(key, case, text).await?;
        self.team.reopen(key, case, text).await
    }

    async fn comment(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        self.board.comment(key, case, text).await?;
        self.team.comment(key, case, text).await
    }

    async fn close(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        self.board.close(key, case, text).await?;
        self.team.close(key, case, text).await
    }

    async fn remember(&self, case: CaseId, ticket: &TicketRef) {
        // Opened while there was no team's system: it never had this one. The board is asked only about what may be its own.
        let of_the_board = ticket.0.starts_with("WO-")
            && matches!(self.board.look(case).await, Seen::Known { value, .. } if value.ticket == *ticket);
        if !of_the_board {
            self.team.remember(case, ticket).await;
        }
    }

    /// The team's word alone. What is said on the board comes as a request, so nothing is lost; and a board that knows
    /// nothing of the team's "done" would look like a ticket that somebody reopened.
    async fn look(&self, case: CaseId) -> Seen<WorkOrderView> {
        self.team.look(case).await
    }
}
