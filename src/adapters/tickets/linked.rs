//! Adds a link to the technician's job sheet to work orders.

use std::sync::Arc;

use async_trait::async_trait;
use pitlane_model::api::job_sheet::JobSheetSettings;
use pitlane_model::ids::{CaseId, TicketRef};
use pitlane_model::observed::WorkOrderView;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::step::{StepId, WorkOrder};
use pitlane_ports::{ArchivePort, TicketPort};

const LINK_LABEL: &str = "Your job sheet, with what is safe now: ";

/// The link that [`JobLinkTickets`] has put into the work order. Templates repeat it where it can be clicked.
pub(super) fn find_sheet_link(order: &WorkOrder) -> Option<&str> {
    order.body.lines().find_map(|line| line.strip_prefix(LINK_LABEL))
}

/// A ticket port that puts the job sheet's link into each new work order and each later message. Without a configured URL for the web pages it
/// adds nothing.
pub struct JobLinkTickets {
    pub tickets: Arc<dyn TicketPort>,
    pub jobs: JobSheetSettings,
    /// The store from which the case is read, because the link depends on it.
    pub archive: Arc<dyn ArchivePort>,
}

impl JobLinkTickets {
    async fn find_link(&self, case: CaseId) -> Result<Option<String>, PortError> {
        Ok(self.archive.find_case(case).await?.and_then(|stored| self.jobs.sheet_url(&stored)))
    }

    async fn append_link(&self, case: CaseId, text: &str) -> Result<String, PortError> {
        let link = self.find_link(case).await?.map(|link| format!("\n\n{LINK_LABEL}{link}"));
        Ok(text.to_owned() + &link.unwrap_or_default())
    }
}

#[async_trait]
impl TicketPort for JobLinkTickets {
    async fn open_work_order(&self, key: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, PortError> {
        let Some(link) = self.find_link(case).await? else {
            return self.tickets.open_work_order(key, case, order).await;
        };
        // The first paragraph says which server is meant, and the next one refers to the sheet.
        let (server, precautions) = order.body.split_once("\n\n").unwrap_or((&order.body, ""));
        let body = format!("{server}\n\n{LINK_LABEL}{link}\n\n{precautions}");
        self.tickets.open_work_order(key, case, &WorkOrder { body, ..order.clone() }).await
    }

    async fn reopen_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.tickets.reopen_work_order(key, case, &self.append_link(case, text).await?).await
    }

    async fn add_comment(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.tickets.add_comment(key, case, &self.append_link(case, text).await?).await
    }

    async fn close_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.tickets.close_work_order(key, case, text).await
    }

    async fn register_known_ticket(&self, case: CaseId, ticket: &TicketRef) {
        self.tickets.register_known_ticket(case, ticket).await;
    }

    async fn observe_work_order(&self, case: CaseId) -> Seen<WorkOrderView> {
        self.tickets.observe_work_order(case).await
    }
}
