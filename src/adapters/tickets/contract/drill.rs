//! The test ticket of a drill. Its correlation id is new and belongs to no case, so it needs no search before it is created.

use pitlane_model::ids::CaseId;
use pitlane_model::seen::PortError;
use pitlane_model::step::{StepId, WorkOrder};
use pitlane_model::time::Time;

use super::{ExternalTicket, NewTicket, SearchScope, TargetStatus, TeamTickets};
use crate::smtp::{OutgoingMail, SmtpClient, SmtpConfig};

const CLOSING_TEXT: &str = "The test is over, and this ticket is closed. There is nothing to do.";

fn drill_correlation_id(cluster: &str, drill: &str) -> String {
    format!("pitlane:{cluster}:drill-{drill}")
}

impl TeamTickets {
    /// Returns the ticket's name. After an error, the ticket may be open.
    pub async fn open_and_close_test_ticket(&self, drill: &str, order: &WorkOrder) -> Result<String, PortError> {
        let id = drill_correlation_id(&self.ids.cluster, drill);
        let title = format!("{} [{id}]", order.title);
        let body = format!("{}\n\n{id}\n", order.body);
        let number = self.api.create_ticket(&NewTicket { id: &id, case: CaseId(0), title, body, order }).await?;

        let ticket = self.api.read_ticket(&number, &id).await?;
        self.close_test_ticket(&ticket, &id).await?;
        Ok(ticket.name)
    }

    /// Closes the drill's tickets that a search shows, and returns how many it showed.
    pub async fn close_test_tickets(&self, drill: &str) -> Result<usize, PortError> {
        let id = drill_correlation_id(&self.ids.cluster, drill);
        self.api.check_authentication().await?;
        let found = self.api.find_tickets(&id, SearchScope::FieldAndTitle).await?;
        for ticket in &found {
            self.close_test_ticket(&self.refresh_ticket(ticket, &id).await?, &id).await?;
        }
        Ok(found.len())
    }

    async fn close_test_ticket(&self, ticket: &ExternalTicket, id: &str) -> Result<(), PortError> {
        if ticket.status.is_finished() {
            return Ok(());
        }
        self.comment_once(&ticket.number, &StepId("drill/close".to_owned()), CLOSING_TEXT).await?;
        Ok(self.set_status_and_verify(&ticket.number, id, TargetStatus::Closed, CLOSING_TEXT).await?)
    }
}

/// Sends the ticket, and the reply that closes it. Fails if any recipient is refused.
pub async fn mail_test_ticket(
    config: SmtpConfig,
    cluster: &str,
    drill: &str,
    order: &WorkOrder,
    at: Time,
) -> Result<(), PortError> {
    let smtp = SmtpClient::new(config)?;
    let id = drill_correlation_id(cluster, drill);
    let mut refused = Vec::new();
    for (key, body) in [(id.clone(), order.body.as_str()), (format!("{id}/close"), CLOSING_TEXT)] {
        let mail = OutgoingMail {
            key: &key,
            thread: Some(&id),
            sender: &format!("pitlane {cluster}"),
            subject: &format!("{} [{id}]", order.title),
            body,
            at,
            important: false,
            is_marked_automatic: false,
        };
        refused.extend(smtp.send(&mail).await?);
    }
    refused.first().map_or(Ok(()), |first| Err(PortError::Refused(format!("{}: {}", first.who, first.why))))
}
