//! Sends a notice as one email. Its `Message-ID` comes from the notice's ID and creation time, so a resent notice is
//! the same email. The time keeps notices apart if pitlane loses its state and numbers cases from 1 again.

use async_trait::async_trait;
use pitlane_model::customers::{LetterMessage, RouteOutcome};
use pitlane_model::notice::{Notice, NoticeUrgency};
use pitlane_model::seen::PortError;
use pitlane_ports::{CustomerChannel, Notifier};

use crate::smtp::{OutgoingMail, RefusedRecipient, SmtpClient, SmtpConfig, SmtpError};

/// A channel that sends notices to a list of mailboxes.
pub struct MailChannel {
    mailer: SmtpClient,
    cluster: String,
}

impl MailChannel {
    /// `cluster` is the cluster's name for the subject, and may be empty.
    ///
    /// # Errors
    /// The mail settings are configured wrongly.
    pub fn new(config: SmtpConfig, cluster: &str) -> Result<Self, SmtpError> {
        Ok(Self { mailer: SmtpClient::new(config)?, cluster: cluster.to_owned() })
    }

    async fn send_notice_mail(&self, notice: &Notice) -> Result<Vec<RefusedRecipient>, SmtpError> {
        let Self { mailer, cluster } = self;
        let key = format!("{cluster}\n{}\n{}", notice.at, notice.id);
        let thread = notice.case.map(|case| format!("{cluster}\ncase-{case}/notices"));
        let mark = format!("[pitlane {cluster}").trim_end().to_owned();
        let mail = OutgoingMail {
            key: &key,
            thread: thread.as_deref(),
            subject: &format!("{mark}] {}", notice.title),
            body: &notice.body,
            at: notice.at,
            important: notice.urgency == NoticeUrgency::Page,
        };
        mailer.send(&mail).await
    }
}

#[async_trait]
impl Notifier for MailChannel {
    async fn send_notice(&self, notice: &Notice) -> Result<(), PortError> {
        for RefusedRecipient { who, why } in self.send_notice_mail(notice).await? {
            // The other recipients have the notice, so it counts as delivered. Retrying the refused mailbox forever
            // would only make the mail server block pitlane.
            tracing::error!(notice.id = %notice.id, "{who} did not take notice {}, others did: {why}", notice.id);
        }
        Ok(())
    }

    async fn send_test_notice(&self, notice: &Notice) -> Result<(), PortError> {
        let missed = self.send_notice_mail(notice).await?;
        let all: Vec<String> = missed.iter().map(|RefusedRecipient { who, why }| format!("{who}: {why}")).collect();
        match all.is_empty() {
            true => Ok(()),
            false => Err(PortError::Refused(format!("some took it, these did not: {}", all.join("; ")))),
        }
    }
}

#[async_trait]
impl CustomerChannel for MailChannel {
    async fn send_to_address(&self, address: &str, message: &LetterMessage) -> RouteOutcome {
        let LetterMessage { id, thread, at, reply_to, subject, body, calendar, .. } = message;
        let letter = OutgoingMail { key: id, thread: Some(thread), subject, body, at: *at, important: false };
        match self.mailer.send_with_calendar(&letter, address, reply_to, calendar).await {
            Err(SmtpError::AllRefused(why)) if !is_sender_refused(&why.replace(address, "")) => {
                RouteOutcome::Bounced(why)
            }
            sent => sent.into(),
        }
    }
}

/// Whether the reply rejects pitlane as a sender, rather than the recipient's address. A server that refuses to relay
/// reports that as an error for each recipient. The address is then valid, and another server may accept it.
fn is_sender_refused(server_reply: &str) -> bool {
    let server_reply = server_reply.to_lowercase();
    !server_reply.contains("5.1.1")
        && ["5.7.", "5.1.8", "relay", "authenticat", "sender"].iter().any(|sign| server_reply.contains(sign))
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_relay_refusal_does_not_count_as_a_bounce() {
        for (why, us) in [
            ("554 5.7.1 Relay access denied", true),
            ("550 relay not permitted", true),
            ("530 Authentication required", true),
            ("550 5.1.1 User unknown in relay recipient table", false),
            ("550 Unrouteable address", false),
        ] {
            assert_eq!(super::is_sender_refused(why), us, "{why}");
        }
    }
}
