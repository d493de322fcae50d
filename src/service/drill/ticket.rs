//! Opens and closes a drill's test ticket, and closes one that an interrupted drill has left open.

use std::sync::Arc;
use std::time::Duration;

use pitlane_model::api::drill::{DrillResult, OwedDrillTicket};
use pitlane_model::record::{Record, RecordFilter};
use pitlane_model::seen::PortError;
use pitlane_model::step::WorkOrder;
use pitlane_model::time::{Time, age_at};

use super::{Drill, configuration_error};
use crate::service::ClusterContext;
use crate::service::leadership::Leadership;
use crate::service::notify::build_smtp_config;

/// Also the time that a drill gets to close its ticket itself.
const CLEANUP_INTERVAL: Duration = Duration::from_secs(60);
/// A ticket that no search shows after this time was never created. Search indexes lag by minutes.
const SEARCH_PATIENCE: Duration = Duration::from_secs(3600);

impl Drill {
    pub(super) async fn test_ticket(&self) -> Result<DrillResult, PortError> {
        let id = &self.request.id;
        let node = &self.request.node;
        let at = self.context.clock.now();
        let order = WorkOrder {
            node: node.clone(),
            title: format!("TEST: a drill for {node}, nothing to do"),
            body: format!(
                "This ticket is a test. Nothing is wrong with {node}, and it is in service. Do not touch it."
            ),
            checklist: Vec::new(),
        };

        if let Some(mail) = self.config.tickets.as_ref().and_then(|tickets| tickets.smtp.as_ref()) {
            let smtp = build_smtp_config(mail, "tickets.smtp").map_err(configuration_error)?;
            let cluster = self.config.cluster.as_deref().unwrap_or_default();
            pitlane_adapters::tickets::mail_test_ticket(smtp, cluster, id, &order, at).await?;
            let recipients = mail.to.join(", ");
            let done = match &self.config.http.public_url {
                Some(url) => format!("\"done\" will come from the job sheet at {url}"),
                None => {
                    "\"done\" must come from pitlane done, because nobody reads replies. To give tickets a job sheet, \
                         run pitlane init again"
                        .to_owned()
                }
            };
            return Ok(DrillResult::Passed(format!(
                "a test ticket was opened and closed by mail to {recipients}; {done}"
            )));
        }
        let Some(system) = self.leadership.ticket_system() else {
            return Ok(DrillResult::Skipped("a ticket system is not configured".into()));
        };

        let owed = OwedDrillTicket { id: id.clone(), at };
        self.context.stored.records.write_records(vec![owed.to_write()]).await?;
        let name = system.open_and_close_test_ticket(id, &order).await?;
        self.context.stored.records.write_records(vec![owed.to_removal()]).await?;

        let sheet = self.config.http.public_url.as_ref().map(|url| format!(", or from the job sheet at {url}"));
        Ok(DrillResult::Passed(format!(
            "the test ticket {name} was opened and closed; \"done\" will come from its status{}",
            sheet.unwrap_or_default()
        )))
    }
}

/// Runs until it is dropped.
pub(crate) async fn keep_closing_left_tickets(context: ClusterContext, leadership: Arc<Leadership>) {
    let started_at = context.clock.now();
    loop {
        if let Err(why) = close_left_tickets(&context, &leadership, started_at).await {
            tracing::warn!("the test ticket of a drill may still be open: {why}");
        }
        tokio::time::sleep(CLEANUP_INTERVAL).await;
    }
}

async fn close_left_tickets(
    context: &ClusterContext,
    leadership: &Leadership,
    started_at: Time,
) -> Result<(), PortError> {
    let Some(system) = leadership.ticket_system().filter(|_| leadership.leader_store().is_some()) else {
        return Ok(());
    };
    // The loop reports a store that fails, and the next round reads it again.
    let left: Vec<OwedDrillTicket> = context.stored.records.read_records(RecordFilter::All).await.unwrap_or_default();

    for owed in left {
        let age = age_at(context.clock.now(), owed.at);
        if owed.at >= started_at && age < CLEANUP_INTERVAL {
            continue;
        }
        if system.close_test_tickets(&owed.id).await? > 0 || age > SEARCH_PATIENCE {
            context.stored.records.write_records(vec![owed.to_removal()]).await?;
        }
    }
    Ok(())
}
