//! Work orders by mail, for teams that work from a mailbox. The built-in board holds the status, and technicians report
//! there. Replies are deliberately not read, because a "done" by mail is easy to forge.
//!
//! A case's first mail starts a thread and later ones reply to it, so that a help desk that turns mail into tickets
//! keeps one ticket per case. A sent mail is never assumed to have been read.

use std::sync::Arc;

use async_trait::async_trait;
use jiff::tz::TimeZone;
use pitlane_model::ids::{CaseId, TicketRef};
use pitlane_model::local_time::localize_stored_text;
use pitlane_model::observed::WorkOrderView;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::step::{StepId, WorkOrder};
use pitlane_model::step_key::StepKey;
use pitlane_model::text::words::capitalize_first;
use pitlane_ports::{ArchivePort, Clock, TicketPort};

use super::ids::TicketIds;
use crate::smtp::{OutgoingMail, RefusedRecipient, SHORT_SUBJECT_MAX, SmtpClient, SmtpConfig, SmtpError};
use crate::text::shorten_line;

const NO_REPLIES: &str = "Nobody reads answers to this mail.";

/// A ticket port that writes to the built-in board and sends a mail for every change.
pub struct MailTickets {
    board: Arc<dyn TicketPort>,
    smtp: Arc<SmtpClient>,
    ids: TicketIds,
    clock: Arc<dyn Clock>,
    /// The zone of the times in mails. The board keeps UTC.
    zone: TimeZone,
}

impl MailTickets {
    /// Creates the port. `cluster` must be valid within a correlation id, which the configuration ensures.
    ///
    /// # Errors
    /// The mail settings are invalid.
    pub fn new(
        board: Arc<dyn TicketPort>,
        config: SmtpConfig,
        cluster: &str,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, SmtpError> {
        Ok(Self {
            board,
            smtp: Arc::new(SmtpClient::new(config)?),
            ids: TicketIds::new(cluster),
            clock,
            zone: TimeZone::UTC,
        })
    }

    /// Returns a clone of this port that writes its work orders to `board`.
    pub fn with_board(&self, board: Arc<dyn TicketPort>) -> Self {
        Self {
            board,
            smtp: self.smtp.clone(),
            ids: self.ids.clone(),
            clock: self.clock.clone(),
            zone: self.zone.clone(),
        }
    }

    /// Reads each case from `archive`, so that cases with the same number get different ids.
    pub fn with_archive(mut self, archive: Arc<dyn ArchivePort>) -> Self {
        self.ids.archive = Some(archive);
        self
    }

    pub fn with_time_zone(self, zone: TimeZone) -> Self {
        Self { zone, ..self }
    }

    /// Sends a mail that follows the first. Its subject names the node, for a technician who has several tickets.
    async fn send_follow_up(&self, key: &StepId, case: CaseId, title: &str, text: &str) -> Result<(), PortError> {
        let stored = self.ids.read_case(case).await?;
        let title = stored.map_or_else(|| capitalize_first(title), |stored| format!("{}: {title}", stored.node));
        self.send_mail(key, case, &title, text).await
    }

    async fn send_mail(&self, key: &StepId, case: CaseId, title: &str, text: &str) -> Result<(), PortError> {
        let id = self.ids.correlation_id(case).await?;
        let mail_key = self.ids.mail_key(case, key).await?;
        let thread_key = self.ids.mail_key(case, &StepId::new(case, &StepKey::OPEN_WORK_ORDER)).await?;

        // The id is never cut, because help desks find their ticket by it. A title that is cut stands whole in the text.
        let short_title = shorten_line(title, SHORT_SUBJECT_MAX);
        let text = if short_title == title { text.to_owned() } else { format!("{title}\n\n{text}") };
        let text = localize_stored_text(&text, &self.zone);
        let sender = format!("pitlane {}", self.ids.cluster);
        let mail = OutgoingMail {
            key: &mail_key,
            // Every mail of a case replies to the mail that opened the work order. This key must therefore match the id
            // of the opening step.
            thread: Some(&thread_key),
            sender: &sender,
            subject: &format!("{short_title} [{id}]"),
            body: &format!("{}\n\n{id}\n", text.trim_end()),
            at: self.clock.now(),
            important: false,
            // No mail loop can form, because pitlane reads no replies.
            is_marked_automatic: false,
        };
        let missed = self.smtp.send(&mail).await?;
        if missed.is_empty() {
            return Ok(());
        }
        // Some recipients were refused, but the others got the mail. List the refused ones in a comment on the work
        // order.
        let all: Vec<String> = missed.iter().map(|RefusedRecipient { who, why }| format!("{who} ({why})")).collect();
        let text = format!("Mail did not reach {}. The others have it.", all.join(", "));
        tracing::error!(case = %case, "case {case}: {text}");
        self.board.add_comment(&StepId(format!("{key}/not-reached")), case, &text).await
    }
}

#[async_trait]
impl TicketPort for MailTickets {
    async fn open_work_order(&self, key: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, PortError> {
        let ticket = self.board.open_work_order(key, case, order).await?;
        let hint = format!("The operator knows this work order as {ticket}. {NO_REPLIES}");
        self.send_mail(key, case, &order.title, &order.to_text(Some(&hint))).await?;
        Ok(ticket)
    }

    async fn reopen_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.board.reopen_work_order(key, case, text).await?;
        let text =
            format!("{}\n\n{NO_REPLIES} When the work is done, report it as the first mail says.", text.trim_end());
        self.send_follow_up(key, case, "the work is not done; go back to the server", &text).await
    }

    async fn add_comment(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.board.add_comment(key, case, text).await?;
        // A locked phone shows only the subject, and the comment may be one that stops the work.
        let first_sentence = text.lines().flat_map(|line| line.split(". ")).next().unwrap_or_default();
        self.send_follow_up(
            key,
            case,
            first_sentence.trim_end_matches('.'),
            &format!("{}\n\n{NO_REPLIES}", text.trim_end()),
        )
        .await
    }

    async fn close_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.board.close_work_order(key, case, text).await?;
        self.send_follow_up(key, case, "there is nothing left to do", text).await
    }

    async fn observe_work_order(&self, case: CaseId) -> Seen<WorkOrderView> {
        self.board.observe_work_order(case).await
    }
}
