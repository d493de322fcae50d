//! A notice as one letter. Its `Message-ID` is made from the notice's id and the time when it was written, so that a
//! second sending is the same letter, and a case 1 after the state was lost is another than the case 1 before.

use async_trait::async_trait;
use pitlane_model::customers::{Message, RouteOutcome};
use pitlane_model::notice::{Notice, Urgency};
use pitlane_model::seen::Trouble;
use pitlane_ports::{CustomerChannel, Notifier};

use crate::smtp::{Letter, Missed, Post, PostConfig, SmtpError};

/// One channel of mailboxes.
pub struct MailChannel {
    post: Post,
    cluster: String,
}

impl MailChannel {
    /// `cluster`: its name, for the subject; may be empty.
    ///
    /// # Errors
    /// A matter of configuration.
    pub fn new(config: PostConfig, cluster: &str) -> Result<Self, SmtpError> {
        Ok(Self { post: Post::new(config)?, cluster: cluster.to_owned() })
    }

    async fn letter(&self, notice: &Notice) -> Result<Vec<Missed>, SmtpError> {
        let Self { post, cluster } = self;
        let key = format!("{cluster}\n{}\n{}", notice.at, notice.id);
        let thread = notice.case.map(|case| format!("{cluster}\ncase-{case}/notices"));
        let mark = format!("[pitlane {cluster}").trim_end().to_owned();
        let letter = Letter {
            key: &key,
            thread: thread.as_deref(),
            subject: &format!("{mark}] {}", notice.title),
            body: &notice.body,
            at: notice.at,
            important: notice.urgency == Urgency::Page,
        };
        post.send(&letter).await
    }
}

#[async_trait]
impl Notifier for MailChannel {
    async fn send(&self, notice: &Notice) -> Result<(), Trouble> {
        for Missed { who, why } in self.letter(notice).await? {
            // The others have it, so it is delivered; asking this mailbox for ever would only get us blocked.
            tracing::error!(notice.id = %notice.id, "{who} did not take notice {}, others did: {why}", notice.id);
        }
        Ok(())
    }

    async fn try_out(&self, notice: &Notice) -> Result<(), Trouble> {
        let missed = self.letter(notice).await?;
        let all: Vec<String> = missed.iter().map(|Missed { who, why }| format!("{who}: {why}")).collect();
        match all.is_empty() {
            true => Ok(()),
            false => Err(Trouble::Refused(format!("some took it, these did not: {}", all.join("; ")))),
        }
    }
}

#[async_trait]
impl CustomerChannel for MailChannel {
    async fn send_to(&self, address: &str, message: &Message) -> RouteOutcome {
        let Message { id, thread, at, reply_to, subject, body, calendar, .. } = message;
        let letter = Letter { key: id, thread: Some(thread), subject, body, at: *at, important: false };
        match self.post.send_with_calendar(&letter, address, reply_to, calendar).await {
            Err(SmtpError::Nobody(why)) if !refuses_us(&why.replace(address, "")) => {
                RouteOutcome::Bounced(why)
            }
            sent => sent.into(),
        }
    }
}

/// A server that does not relay for us says so for each recipient. Then the address is good, and another server may take it.
fn refuses_us(why: &str) -> bool {
    let why = why.to_lowercase();
    !why.contains("5.1.1")
        && ["5.7.", "5.1.8", "relay", "authenticat", "sender"].iter().any(|sign| why.contains(sign))
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_relay_that_refuses_us_does_not_make_an_address_dead() {
        for (why, us) in [
            ("554 5.7.1 Relay access denied", true),
            ("550 relay not permitted", true),
            ("530 Authentication required", true),
            ("550 5.1.1 User unknown in relay recipient table", false),
            ("550 Unrouteable address", false),
        ] {
            assert_eq!(super::refuses_us(why), us, "{why}");
        }
    }
}
