//! Mirrors work orders to the built-in board and the team's ticket system. The board is written first, so it has the
//! work order even while the team's system is down. A step succeeds only when both have accepted it, so the loop keeps
//! retrying.

use std::sync::Arc;

use async_trait::async_trait;
use pitlane_model::ids::{CaseId, TicketRef};
use pitlane_model::observed::WorkOrderView;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::step::{StepId, WorkOrder};
use pitlane_ports::TicketPort;

/// A ticket port that writes to both the built-in board and the team's ticket system.
pub struct MirroredTickets {
    pub board: Arc<dyn TicketPort>,
    pub team: Arc<dyn TicketPort>,
}

#[async_trait]
impl TicketPort for MirroredTickets {
    async fn open_work_order(&self, key: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, PortError> {
        self.board.open_work_order(key, case, order).await?;
        // Return the team's ticket reference, which is the one that the journal records.
        self.team.open_work_order(key, case, order).await
    }

    async fn reopen_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.board.reopen_work_order(key, case, text).await?;
        self.team.reopen_work_order(key, case, text).await
    }

    async fn add_comment(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.board.add_comment(key, case, text).await?;
        self.team.add_comment(key, case, text).await
    }

    async fn close_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.board.close_work_order(key, case, text).await?;
        self.team.close_work_order(key, case, text).await
    }

    async fn register_known_ticket(&self, case: CaseId, ticket: &TicketRef) {
        // A ticket that was opened before the team's system was configured exists only on the board, so do not register
        // it with the team's system. Ask the board only if the reference has the board's format.
        let of_the_board = ticket.has_board_format()
            && matches!(self.board.observe_work_order(case).await, Seen::Known { value, .. } if value.ticket == *ticket);
        if !of_the_board {
            self.team.register_known_ticket(case, ticket).await;
        }
    }

    /// Reads only the team's ticket system.
    ///
    /// The board does not learn when a ticket is marked "done" in the team's system, so reading the board would make
    /// the work order look reopened. A technician's "done" on the board is not lost, because it reaches the loop as a
    /// request.
    async fn observe_work_order(&self, case: CaseId) -> Seen<WorkOrderView> {
        self.team.observe_work_order(case).await
    }
}
