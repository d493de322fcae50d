//! Tests the settings of a mail server without sending a mail.

use std::time::Duration;

use lettre::transport::smtp::commands::{Mail, Rcpt};
use pitlane_model::settings::mail::{MailTest, MailTestFailure};

use super::refusal::is_address_refused;
use super::{LOGIN_STAGE, QUIT_TIMEOUT, SENDER_STAGE, SmtpClient, SmtpConfig, SmtpError, command_error};

/// A person waits for the result.
const TEST_TIMEOUT: Duration = Duration::from_secs(15);

/// Connects and logs in.
pub async fn probe_mail_server(config: SmtpConfig) -> Result<(), SmtpError> {
    SmtpClient::new(config)?.run_test_in_time(MailTest::Connection).await
}

/// # Errors
/// Which of the settings the server objects to.
pub async fn test_mail_settings(config: SmtpConfig, test: MailTest) -> Result<(), MailTestFailure> {
    let client = SmtpClient::new(SmtpConfig { limit: Some(TEST_TIMEOUT), ..config }).map_err(blame_setting)?;
    client.run_test_in_time(test).await.map_err(blame_setting)
}

impl SmtpClient {
    async fn run_test_in_time(&self, test: MailTest) -> Result<(), SmtpError> {
        let result = tokio::time::timeout(self.limit, self.run_test(test)).await;
        result.map_err(|_| SmtpError::NoConnection("it does not answer".to_owned()))?
    }

    async fn run_test(&self, test: MailTest) -> Result<(), SmtpError> {
        let mut connection = self.connect_and_log_in().await?;
        if test != MailTest::Connection {
            let mail = Mail::new(Some(self.from.email.clone()), vec![]);
            connection.command(mail).await.map_err(|error| command_error(&error, SENDER_STAGE))?;
        }

        for to in self.to.iter().filter(|_| test == MailTest::Recipients) {
            let Err(error) = connection.command(Rcpt::new(to.email.clone(), vec![])).await else { continue };
            match command_error(&error, "a recipient") {
                // Greylisting ends by itself.
                SmtpError::TemporaryFailure { .. } => {}
                SmtpError::Refused { why, .. } if is_address_refused(to.email.as_ref(), &why) => {
                    return Err(SmtpError::AllRefused(format!("the mail server refused {}: {why}", to.email)));
                }
                other => return Err(other),
            }
        }

        let _ = tokio::time::timeout(QUIT_TIMEOUT, connection.quit()).await;
        Ok(())
    }
}

/// Postfix reports a bad sender or a missing login only for the first recipient, so the reply's words have to decide.
fn blame_setting(error: SmtpError) -> MailTestFailure {
    let text = error.to_string();
    match error {
        SmtpError::NoStartTls => MailTestFailure::NoStartTls,
        SmtpError::UntrustedCertificate { fingerprint, .. } => MailTestFailure::UntrustedCertificate(fingerprint),
        SmtpError::AllRefused(why) => MailTestFailure::Recipient(why),
        SmtpError::NoLogin(_) | SmtpError::Refused { doing: LOGIN_STAGE, .. } => MailTestFailure::Login(text),
        SmtpError::Refused { why, doing } => {
            let mentions = |word| why.to_lowercase().contains(word);
            if mentions("starttls") {
                MailTestFailure::Server(text)
            } else if mentions("authenticat") || mentions("relay") {
                MailTestFailure::Login(text)
            } else if doing == SENDER_STAGE || mentions("sender") {
                MailTestFailure::Sender(text)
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
