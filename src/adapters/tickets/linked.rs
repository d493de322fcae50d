//! Work orders that lead to the technician's job sheet.

use std::sync::Arc;

use async_trait::async_trait;
use pitlane_model::ids::{CaseId, TicketRef};
use pitlane_model::jobs::Jobs;
use pitlane_model::observed::WorkOrderView;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::step::{StepId, WorkOrder};
use pitlane_ports::Tickets;

/// Writes the link into each order that is opened. Where nobody said how people reach the pages, there is none.
pub struct Linked {
    pub tickets: Arc<dyn Tickets>,
    pub jobs: Jobs,
}

#[async_trait]
impl Tickets for Linked {
    async fn open(&self, key: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, Trouble> {
        let Some(link) = self.jobs.link(case) else { return self.tickets.open(key, case, order).await };
        let body = format!("Your job sheet, with what is safe now: {link}\n\n{}", order.body);
        self.tickets.open(key, case, &WorkOrder { body, ..order.clone() }).await
    }

    async fn reopen(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        self.tickets.reopen(key, case, text).await
    }

    async fn comment(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        self.tickets.comment(key, case, text).await
    }

    async fn close(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        self.tickets.close(key, case, text).await
    }

    async fn remember(&self, case: CaseId, ticket: &TicketRef) {
        self.tickets.remember(case, ticket).await;
    }

    async fn look(&self, case: CaseId) -> Seen<WorkOrderView> {
        self.tickets.look(case).await
    }
}
