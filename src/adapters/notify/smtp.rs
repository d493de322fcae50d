//! Sends a notice as one email. Its `Message-ID` comes from the notice's ID and creation time, so a resent notice is
//! the same email. The time keeps notices apart if pitlane loses its state and numbers cases from 1 again.

use async_trait::async_trait;
use pitlane_model::customers::{LetterMessage, RouteOutcome};
use pitlane_model::notice::{Notice, NoticeUrgency};
use pitlane_model::seen::PortError;
use pitlane_ports::{CustomerChannel, Notifier};

use crate::smtp::{OutgoingMail, RefusedRecipient, SHORT_SUBJECT_MAX, SmtpClient, SmtpConfig, SmtpError};
use crate::text::shorten_line;

/// A channel that sends notices to a list of mailboxes.
pub struct MailChannel {
    mailer: SmtpClient,
    cluster: String,
    pages_url: Option<String>,
}

impl MailChannel {
    /// `cluster` is the cluster's name for the subject, and may be empty.
    ///
    /// # Errors
    /// The mail settings are configured wrongly.
    pub fn new(config: SmtpConfig, cluster: &str) -> Result<Self, SmtpError> {
        Ok(Self { mailer: SmtpClient::new(config)?, cluster: cluster.to_owned(), pages_url: None })
    }

    /// Sets the address of the cluster's pages, to which notices link.
    pub fn with_pages_url(self, pages_url: Option<String>) -> Self {
        Self { pages_url, ..self }
    }

    async fn send_notice_mail(&self, notice: &Notice) -> Result<Vec<RefusedRecipient>, SmtpError> {
        let Self { mailer, cluster, pages_url } = self;
        let key = format!("{cluster}\n{}\n{}", notice.at, notice.id);
        let thread = notice.case.map(|case| format!("{cluster}\ncase-{case}/notices"));
        let sender = format!("pitlane {cluster}").trim_end().to_owned();
        let whole_subject = format!("[{sender}] {}", notice.title);
        let subject = shorten_line(&whole_subject, SHORT_SUBJECT_MAX);
        let mail = OutgoingMail {
            key: &key,
            thread: thread.as_deref(),
            sender: &sender,
            subject: &subject,
            body: &render_mail_body(notice, subject != whole_subject, pages_url.as_deref()),
            at: notice.at,
            important: notice.urgency == NoticeUrgency::Page,
            is_marked_automatic: true,
        };
        mailer.send(&mail).await
    }
}

/// The link follows what to do, where a phone shows it without scrolling. The title is repeated only if the subject
/// is cut.
fn render_mail_body(notice: &Notice, is_subject_cut: bool, pages_url: Option<&str>) -> String {
    let rest = notice.body.strip_prefix(&format!("{}\n\n", notice.title)).unwrap_or(&notice.body);
    let (action, reasons) = rest.split_once("\n\n").unwrap_or((rest.trim_end(), ""));
    let title = if is_subject_cut { format!("{}\n\n", notice.title) } else { String::new() };
    let link = notice.link(pages_url).map(|link| format!("{link}\n")).unwrap_or_default();
    format!("{title}{action}\n{link}\n{reasons}")
}

#[async_trait]
impl Notifier for MailChannel {
    async fn send_notice(&self, notice: &Notice) -> Result<(), PortError> {
        for RefusedRecipient { who, why } in self.send_notice_mail(notice).await? {
            // The other recipients have the notice, so it counts as delivered. Retrying the refused mailbox forever
            // would only make the mail server block pitlane.
            tracing::error!(notice.id = %notice.id, "{who} rejected notification {}, other recipients accepted it: {why}", notice.id);
        }
        Ok(())
    }

    async fn send_test_notice(&self, notice: &Notice) -> Result<(), PortError> {
        let missed = self.send_notice_mail(notice).await?;
        let all: Vec<String> = missed.iter().map(|RefusedRecipient { who, why }| format!("{who}: {why}")).collect();
        if all.is_empty() {
            Ok(())
        } else {
            Err(PortError::Refused(format!("some recipients accepted it, these did not: {}", all.join("; "))))
        }
    }
}

#[async_trait]
impl CustomerChannel for MailChannel {
    async fn send_to_address(&self, address: &str, message: &LetterMessage) -> RouteOutcome {
        let LetterMessage { id, thread, at, reply_to, sender, subject, body, calendar, .. } = message;
        let letter = OutgoingMail {
            key: id,
            thread: Some(thread),
            sender,
            subject,
            body,
            at: *at,
            important: false,
            is_marked_automatic: true,
        };
        match self.mailer.send_with_calendar(&letter, address, reply_to, calendar).await {
            Err(SmtpError::AllRefused(why)) => RouteOutcome::Bounced(why),
            Err(
                refusal @ (SmtpError::NotRelayed(_)
                | SmtpError::Refused { .. }
                | SmtpError::NoStartTls
                | SmtpError::NoLogin(_)),
            ) => RouteOutcome::Refused(refusal.to_string()),
            sent => sent.into(),
        }
    }
}
