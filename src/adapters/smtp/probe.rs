//! Tests the settings of a mail server.

use std::time::Duration;

use lettre::transport::smtp::commands::{Mail, Rcpt};
use pitlane_model::certificate_pin::PinState;
use pitlane_model::settings::mail::{MailTest, MailTestFailure};
use pitlane_model::time::Time;
use pitlane_net::tls::TlsTrust;

use super::connection::SmtpServer;
use super::refusal::is_address_refused;
use super::{LOGIN_STAGE, OutgoingMail, QUIT_TIMEOUT, SENDER_STAGE, SmtpClient, SmtpConfig, SmtpError, command_error};

/// A person waits for the result.
const TEST_TIMEOUT: Duration = Duration::from_secs(15);
const RECIPIENT_STAGE: &str = "a recipient";
/// Postfix's temporary reply for a recipient whose domain does not exist.
const UNKNOWN_DOMAIN_CODE: &str = "4.1.2 ";

/// Connects and logs in.
pub async fn probe_mail_server(config: SmtpConfig) -> Result<(), SmtpError> {
    SmtpClient::new(config)?.run_test_in_time(MailTest::Connection).await
}

/// `None` if the server's certificate is not pinned, or the server does not answer.
pub async fn fetch_relay_pin_state(config: &SmtpConfig) -> Option<PinState> {
    let server = SmtpServer::new(config).ok().filter(|_| matches!(config.trust, TlsTrust::Pinned(_)))?;
    tokio::time::timeout(TEST_TIMEOUT, server.fetch_pin_state(TEST_TIMEOUT / 3)).await.ok()?
}

/// # Errors
/// Which of the settings the server objects to.
pub async fn test_mail_settings(config: SmtpConfig, test: MailTest) -> Result<(), MailTestFailure> {
    let client = SmtpClient::new(SmtpConfig { limit: Some(TEST_TIMEOUT), ..config.clone() }).map_err(blame_setting)?;
    match client.run_test_in_time(test).await {
        Err(SmtpError::UntrustedCertificate { fingerprint, .. }) => {
            let expires_at = fetch_certificate_expiry(config, &fingerprint).await;
            Err(MailTestFailure::UntrustedCertificate { fingerprint, expires_at })
        }
        result => result.map_err(blame_setting),
    }
}

async fn fetch_certificate_expiry(config: SmtpConfig, fingerprint: &str) -> Option<Time> {
    let trust = TlsTrust::from_config(None, &[fingerprint.to_owned()]).ok()?;
    match fetch_relay_pin_state(&SmtpConfig { trust, ..config }).await? {
        PinState::Matches { expires_at, .. } => Some(expires_at),
        PinState::Replaced { .. } => None,
    }
}

impl SmtpClient {
    async fn run_test_in_time(&self, test: MailTest) -> Result<(), SmtpError> {
        if test == MailTest::Delivery {
            return self.send_test_mail().await;
        }
        let result = tokio::time::timeout(self.limit, self.run_test(test)).await;
        result.map_err(|_| SmtpError::NoConnection("it does not answer".to_owned()))?
    }

    async fn send_test_mail(&self) -> Result<(), SmtpError> {
        let at = Time::now();
        let mail = OutgoingMail {
            key: &format!("setup/{at}"),
            thread: None,
            sender: "pitlane",
            subject: "pitlane: a test of the mail relay",
            body: "Somebody is setting pitlane up. Its mail will reach you in this way. There is nothing to do.\n",
            at,
            important: false,
            is_marked_automatic: true,
        };
        self.send(&mail).await.map(drop)
    }

    async fn run_test(&self, test: MailTest) -> Result<(), SmtpError> {
        let mut connection = self.connect_and_log_in().await?;
        if test != MailTest::Connection {
            let mail = Mail::new(Some(self.from.email.clone()), vec![]);
            connection.command(mail).await.map_err(|error| command_error(&error, SENDER_STAGE))?;
        }

        let mut deferral = None;
        for to in self.to.iter().filter(|_| test == MailTest::Recipients) {
            let Err(error) = connection.command(Rcpt::new(to.email.clone(), vec![])).await else { continue };
            let refuse_address = |why| SmtpError::AllRefused(format!("the mail server refused {}: {why}", to.email));
            match command_error(&error, RECIPIENT_STAGE) {
                SmtpError::TemporaryFailure { why, .. } if why.contains(UNKNOWN_DOMAIN_CODE) => {
                    return Err(refuse_address(why));
                }
                error @ SmtpError::TemporaryFailure { .. } => deferral = Some(error),
                SmtpError::Refused { why, .. } if is_address_refused(to.email.as_ref(), &why) => {
                    return Err(refuse_address(why));
                }
                other => return Err(other),
            }
        }

        let _ = tokio::time::timeout(QUIT_TIMEOUT, connection.quit()).await;
        deferral.map_or(Ok(()), Err)
    }
}

/// Postfix reports a bad sender or a missing login only for the first recipient, and Debian's does so with a temporary
/// code. So the reply's words have to decide.
fn blame_setting(error: SmtpError) -> MailTestFailure {
    let text = error.to_string();
    let is_deferral = matches!(error, SmtpError::TemporaryFailure { doing: RECIPIENT_STAGE, .. });
    match error {
        SmtpError::NoStartTls => MailTestFailure::NoStartTls,
        SmtpError::AllRefused(why) => MailTestFailure::Recipient(why),
        SmtpError::SomeDeferred(why) => MailTestFailure::Deferred(why),
        SmtpError::NoLogin(_) | SmtpError::Refused { doing: LOGIN_STAGE, .. } => MailTestFailure::Login(text),
        SmtpError::Refused { why, doing } | SmtpError::TemporaryFailure { why, doing } => {
            let words: Vec<String> =
                why.split(' ').filter(|word| !word.contains(['@', '/'])).map(str::to_lowercase).collect();
            let mentions = |part| words.iter().any(|word| word.starts_with(part));
            if mentions("starttls") {
                MailTestFailure::Server(text)
            } else if is_deferral && (mentions("greylist") || mentions("graylist")) {
                MailTestFailure::Deferred(text)
            } else if mentions("authenticat") || mentions("relay") {
                MailTestFailure::Login(text)
            } else if doing == SENDER_STAGE || mentions("sender") {
                MailTestFailure::Sender(text)
            } else if is_deferral && !mentions("client") && !mentions("helo") {
                MailTestFailure::Deferred(text)
            } else {
                MailTestFailure::Server(text)
            }
        }
        _ => MailTestFailure::Server(text),
    }
}

#[cfg(test)]
mod tests {
    use std::mem::discriminant;

    use super::*;

    #[test]
    fn a_temporary_reply_is_a_deferral_only_if_it_blames_no_setting() {
        for (why, expected) in [
            ("454 4.7.1 <ops@example.org>: Relay access denied", MailTestFailure::Login as fn(String) -> _),
            ("450 4.1.8 <pitlane@example.invalid>: Sender address rejected: Domain not found", MailTestFailure::Sender),
            ("450 4.7.25 Client host rejected: cannot find your hostname", MailTestFailure::Server),
            ("450 4.2.0 <ops@relay.example.org>: Recipient address rejected: Greylisted", MailTestFailure::Deferred),
            ("451 4.7.1 Try again later", MailTestFailure::Deferred),
        ] {
            let failure = blame_setting(SmtpError::TemporaryFailure { doing: RECIPIENT_STAGE, why: why.to_owned() });
            assert_eq!(discriminant(&failure), discriminant(&expected(String::new())), "{why}: {failure:?}");
        }
    }

    #[test]
    fn a_refusal_is_blamed_on_the_setting_that_can_end_it() {
        for (doing, why, expected) in [
            (SENDER_STAGE, "530 5.7.0 Authentication required", MailTestFailure::Login as fn(String) -> _),
            ("a recipient", "554 5.7.1 <ops@example.org>: Relay access denied", MailTestFailure::Login),
            (LOGIN_STAGE, "535", MailTestFailure::Login),
            (SENDER_STAGE, "553 5.1.8 Domain not found", MailTestFailure::Sender),
            ("a recipient", "550 5.1.0 Sender address rejected: User unknown", MailTestFailure::Sender),
            ("our greeting", "554 Service unavailable", MailTestFailure::Server),
        ] {
            let failure = blame_setting(SmtpError::Refused { doing, why: why.to_owned() });
            assert_eq!(discriminant(&failure), discriminant(&expected(String::new())), "{why}: {failure:?}");
        }
    }
}
