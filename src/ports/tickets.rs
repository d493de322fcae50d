//! The port to a ticket system.

use async_trait::async_trait;
use pitlane_model::ids::{CaseId, TicketRef};
use pitlane_model::observed::WorkOrderView;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::step::{StepId, WorkOrder};

/// A ticket system. Every change carries its step's ID, which makes it idempotent.
#[async_trait]
pub trait TicketPort: Send + Sync {
    async fn open_work_order(&self, step_id: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, PortError>;
    async fn reopen_work_order(&self, step_id: &StepId, case: CaseId, comment: &str) -> Result<(), PortError>;
    async fn add_comment(&self, step_id: &StepId, case: CaseId, text: &str) -> Result<(), PortError>;
    /// Closes the case's work order. This succeeds if none was ever created.
    async fn close_work_order(&self, step_id: &StepId, case: CaseId, comment: &str) -> Result<(), PortError>;
    /// Tells the adapter that this ticket was opened for the case, perhaps by an earlier process. It is called before
    /// each observation. The adapter can then tell a ticket that has disappeared from one that was never created.
    async fn register_known_ticket(&self, _case: CaseId, _ticket: &TicketRef) {}
    async fn observe_work_order(&self, case: CaseId) -> Seen<WorkOrderView>;
}
