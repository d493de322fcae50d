//! Sends one mail to several recipients by SMTP. Shared by notices and work orders.
//!
//! A recipient who is refused permanently does not block the others, and the mail counts as delivered if anyone
//! accepted it. Otherwise it would be resent forever, and mail servers block senders who do that.
//!
//! A mail that may have arrived is resent with the same `Message-ID`. Recipients who already accepted it are skipped
//! for as long as this process runs. Connections to hosts other than loopback are encrypted, unless the configuration
//! turns that off. Text from an alert's labels can never inject a header.

mod connection;
mod probe;
mod refusal;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Mutex;
use std::time::{Duration, SystemTime};

use connection::SmtpServer;
use lettre::Message;
use lettre::address::Address;
use lettre::message::header::{ContentType, HeaderName, HeaderValue, MIME_VERSION_1_0};
use lettre::message::{Attachment, Mailbox, MessageBuilder, MultiPart, SinglePart};
use lettre::transport::smtp::authentication::{Credentials, Mechanism};
use lettre::transport::smtp::client::AsyncSmtpConnection;
use lettre::transport::smtp::commands::{Auth, Data, Mail, Rcpt};
use pitlane_model::locks::MutexExt;
use pitlane_model::seen::PortError;
use pitlane_model::settings::mail::{MailLogin, MailTls};
use pitlane_model::time::Time;
use pitlane_net::format_error_chain;
use pitlane_net::tls::TlsTrust;
pub use probe::{fetch_relay_pin_state, probe_mail_server, test_mail_settings};
use refusal::{describe_refused_login, is_address_refused};
use sha2::{Digest, Sha256};

use crate::text::{sanitize_line, sanitize_multiline};

/// The timeout for sending one mail, from connecting to the last reply. It is shorter than the deadlines for delivering
/// a notice and for a step of the main loop.
const SEND_TIMEOUT: Duration = Duration::from_secs(45);
/// The timeout for `QUIT`. It is short because the result does not affect delivery.
const QUIT_TIMEOUT: Duration = Duration::from_secs(1);
/// How many partly delivered mails are tracked. Beyond that the oldest is dropped, and its retry goes to all recipients
/// again.
const PARTLY_DELIVERED_MAX: usize = 1000;
/// What error messages call the stages of a session.
const LOGIN_STAGE: &str = "the login";
const SENDER_STAGE: &str = "the sender";
/// The maximum length of a subject, in characters.
const SUBJECT_MAX: usize = 200;
/// The length to which titles are shortened for a subject, in characters. Mail programs show no more in their lists.
pub(crate) const SHORT_SUBJECT_MAX: usize = 78;

/// The mail server, the sender and the recipients.
#[derive(Clone)]
pub struct SmtpConfig {
    pub host: String,
    pub port: u16,
    pub tls: MailTls,
    pub login: Option<MailLogin>,
    /// Which server certificates to trust, if TLS is used.
    pub trust: TlsTrust,
    pub from: String,
    /// Replaces the sender's name of every mail.
    pub from_name: Option<String>,
    /// The name or IP address for the greeting; `None` means this machine's.
    pub helo_name: Option<String>,
    pub to: Vec<String>,
    /// Lets tests override the default timeout of 45 s.
    pub limit: Option<Duration>,
}

/// A mail to send. Its fields may contain untrusted text; they are sanitised when it is sent.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OutgoingMail<'a> {
    /// Determines the `Message-ID`: mails with the same key are the same mail.
    pub key: &'a str,
    /// The key of the first mail in this mail's thread. That mail need not exist.
    pub thread: Option<&'a str>,
    /// The sender's name, unless one is configured.
    pub sender: &'a str,
    pub subject: &'a str,
    pub body: &'a str,
    pub at: Time,
    pub important: bool,
    /// Whether the mail tells auto-responders not to reply (RFC 3834). Help desks make no ticket of such a mail.
    pub is_marked_automatic: bool,
}

/// A recipient whom the server refused permanently.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RefusedRecipient {
    pub who: String,
    /// The server's reply.
    pub why: String,
}

#[derive(Debug, thiserror::Error)]
pub enum SmtpError {
    #[error("{0}")]
    Setup(String),
    #[error("no connection to the mail server: {0}")]
    NoConnection(String),
    #[error("no connection to the mail server: TLS fails: {why}")]
    UntrustedCertificate { why: String, fingerprint: String },
    #[error("the mail server offers no STARTTLS; nothing was sent unencrypted")]
    NoStartTls,
    #[error("the mail server offers no login that we know ({0})")]
    NoLogin(&'static str),
    #[error("the mail server put off {doing}: {why}")]
    TemporaryFailure { doing: &'static str, why: String },
    #[error("the mail server refused {doing}: {why}")]
    Refused { doing: &'static str, why: String },
    #[error("the mail server closed the connection at {0}")]
    BrokenOff(&'static str),
    #[error("the mail server closed the connection after the text; it may have arrived")]
    BrokenAfterText,
    #[error("the mail server did not finish within {0:?}; it may have arrived")]
    TooSlow(Duration),
    #[error("no recipient accepts it: {0}")]
    AllRefused(String),
    #[error("the mail server accepts no mail from pitlane; check helo_name, from and the login: {0}")]
    NotRelayed(String),
    #[error("not every recipient has accepted it yet: {0}")]
    SomeDeferred(String),
}

impl From<SmtpError> for PortError {
    fn from(error: SmtpError) -> Self {
        let text = error.to_string();
        match error {
            SmtpError::Setup(_) => Self::NotConfigured(text),
            SmtpError::NoConnection(_)
            | SmtpError::UntrustedCertificate { .. }
            | SmtpError::TemporaryFailure { .. }
            | SmtpError::BrokenOff(_) => Self::Unreachable(text),
            SmtpError::BrokenAfterText | SmtpError::TooSlow(_) => Self::TooSlow(text),
            // `SomeDeferred` must not map to `Unreachable`. That error holds up all other mail, so one full mailbox
            // would block everything.
            SmtpError::SomeDeferred(_)
            | SmtpError::NoStartTls
            | SmtpError::NoLogin(_)
            | SmtpError::Refused { .. }
            | SmtpError::NotRelayed(_)
            | SmtpError::AllRefused(_) => Self::Refused(text),
        }
    }
}

/// Sends mail through one server to the configured recipients.
pub(crate) struct SmtpClient {
    server: SmtpServer,
    login: Option<MailLogin>,
    from: Mailbox,
    from_name: Option<String>,
    to: Vec<Mailbox>,
    limit: Duration,
    /// For each partly delivered mail, its `Message-ID` and the recipients who accepted it.
    partly_delivered: Mutex<Vec<(String, BTreeSet<Address>)>>,
}

/// How the server replied for each recipient in one SMTP session.
#[derive(Default)]
struct RecipientReplies {
    accepted: Vec<Address>,
    refused: BTreeMap<Address, String>,
    deferred: BTreeMap<Address, String>,
}

impl SmtpClient {
    /// # Errors
    /// An address or the certificates are invalid, or the configuration lacks TLS for a host other than loopback.
    pub(crate) fn new(config: SmtpConfig) -> Result<Self, SmtpError> {
        if config.tls == MailTls::None && !MailTls::is_loopback_host(&config.host) {
            let text = format!("mail to {} would be sent unencrypted; use starttls or tls", config.host);
            return Err(SmtpError::Setup(text));
        }
        if config.tls == MailTls::Unencrypted && config.login.is_some() && !MailTls::is_loopback_host(&config.host) {
            let text = format!("the login at {} would be sent unencrypted; use starttls or tls", config.host);
            return Err(SmtpError::Setup(text));
        }
        let to = config.to.iter().map(|to| parse_mailbox(to)).collect::<Result<Vec<Mailbox>, _>>()?;
        if to.is_empty() {
            return Err(SmtpError::Setup("there is nobody to send mail to".to_owned()));
        }
        Ok(Self {
            server: SmtpServer::new(&config)?,
            from: parse_mailbox(&config.from)?,
            from_name: config.from_name,
            to,
            login: config.login,
            limit: config.limit.unwrap_or(SEND_TIMEOUT),
            partly_delivered: Mutex::default(),
        })
    }

    /// Sends the mail to the recipients who have not accepted it yet. On success everyone has it, except the returned
    /// recipients, who were refused permanently.
    ///
    /// # Errors
    /// [`SmtpError::AllRefused`] if every recipient's address was refused. After any other error, retry with the same key.
    pub(crate) async fn send(&self, mail: &OutgoingMail<'_>) -> Result<Vec<RefusedRecipient>, SmtpError> {
        let id = self.message_id(mail.key);
        let text = self.format_message(mail, &id)?;
        self.deliver_message(id, &self.to, text).await
    }

    /// Sends the mail with a calendar attachment to `to` instead of the configured recipients.
    ///
    /// # Errors
    /// As for [`Self::send`].
    pub(crate) async fn send_with_calendar(
        &self,
        mail: &OutgoingMail<'_>,
        recipient: &str,
        reply_to: &str,
        calendar: &str,
    ) -> Result<(), SmtpError> {
        let id = self.message_id(mail.key);
        let recipient = [parse_mailbox(recipient)?];
        let kind = ContentType::parse("text/calendar; charset=utf-8").map_err(message_build_error)?;
        let file = Attachment::new("maintenance.ics".to_owned()).body(calendar.to_owned(), kind);
        let parts = MultiPart::mixed().singlepart(SinglePart::plain(sanitize_multiline(mail.body))).singlepart(file);
        let message = self.build_headers(mail, &id, &recipient).reply_to(parse_mailbox(reply_to)?).multipart(parts);
        self.deliver_message(id, &recipient, message.map_err(message_build_error)?.formatted()).await.map(drop)
    }

    async fn deliver_message(
        &self,
        message_id: String,
        to: &[Mailbox],
        raw_message: Vec<u8>,
    ) -> Result<Vec<RefusedRecipient>, SmtpError> {
        let mut reached = self.recipients_who_accepted(&message_id);
        let recipients: Vec<Address> =
            to.iter().map(|to| to.email.clone()).filter(|to| !reached.contains(to)).collect();
        let (mut connection, answers) =
            tokio::time::timeout(self.limit, self.run_smtp_session(&recipients, &raw_message))
                .await
                .map_err(|_| SmtpError::TooSlow(self.limit))??;
        let _ = tokio::time::timeout(QUIT_TIMEOUT, connection.quit()).await;
        reached.extend(answers.accepted);
        let reasons = |all: &BTreeMap<Address, String>| {
            all.iter().map(|(who, why)| format!("{who}: {why}")).collect::<Vec<_>>().join("; ")
        };
        if !answers.deferred.is_empty() {
            self.save_partial_delivery(message_id, reached);
            return Err(SmtpError::SomeDeferred(reasons(&answers.deferred)));
        }
        if reached.is_empty() {
            let why = reasons(&answers.refused);
            let bounced = answers.refused.iter().all(|(who, reply)| is_address_refused(who.as_ref(), reply));
            return Err(if bounced { SmtpError::AllRefused(why) } else { SmtpError::NotRelayed(why) });
        }
        self.clear_partial_delivery(&message_id);
        let missed = answers.refused.into_iter().map(|(who, why)| RefusedRecipient { who: who.to_string(), why });
        Ok(missed.collect())
    }

    /// Builds the `Message-ID` from the sender's domain and a hash of the key, which may contain arbitrary text from
    /// labels.
    fn message_id(&self, key: &str) -> String {
        let hash = Sha256::digest(key.as_bytes());
        let hex = hex::encode(&hash[..16]);
        format!("<pitlane.{hex}@{}>", self.from.email.domain())
    }

    fn format_message(&self, mail: &OutgoingMail<'_>, id: &str) -> Result<Vec<u8>, SmtpError> {
        let message = self.build_headers(mail, id, &self.to).header(MIME_VERSION_1_0).header(ContentType::TEXT_PLAIN);
        Ok(message.body(sanitize_multiline(mail.body)).map_err(message_build_error)?.formatted())
    }

    fn build_headers(&self, mail: &OutgoingMail<'_>, id: &str, to: &[Mailbox]) -> MessageBuilder {
        let mut message = Message::builder()
            .from(self.named_sender(mail.sender))
            .message_id(Some(id.to_owned()))
            .date(SystemTime::UNIX_EPOCH + Duration::try_from(mail.at.as_duration()).unwrap_or_default())
            .subject(sanitize_line(mail.subject, SUBJECT_MAX));
        if mail.is_marked_automatic {
            message = message.raw_header(raw_header("Auto-Submitted", "auto-generated"));
        }
        for to in to {
            message = message.to(to.clone());
        }
        if let Some(thread) = mail.thread.filter(|thread| *thread != mail.key) {
            let root = self.message_id(thread);
            message = message.in_reply_to(root.clone()).references(root);
        }
        if mail.important {
            message = message.raw_header(raw_header("Importance", "high"));
        }
        message
    }

    fn named_sender(&self, default_name: &str) -> Mailbox {
        let name = sanitize_line(self.from_name.as_deref().unwrap_or(default_name), SUBJECT_MAX);
        let named = Mailbox::new(Some(name).filter(|name| !name.is_empty()), self.from.email.clone());
        // The library parses the header again, and builds no mail if it cannot. Then the name is left out.
        if named.to_string().parse::<Mailbox>().is_ok() { named } else { self.from.clone() }
    }

    async fn run_smtp_session(
        &self,
        recipients: &[Address],
        raw_message: &[u8],
    ) -> Result<(AsyncSmtpConnection, RecipientReplies), SmtpError> {
        let mut connection = self.connect_and_log_in().await?;
        let mail = Mail::new(Some(self.from.email.clone()), vec![]);
        connection.command(mail).await.map_err(|e| command_error(&e, SENDER_STAGE))?;
        let mut answers = RecipientReplies::default();
        for to in recipients {
            match connection.command(Rcpt::new(to.clone(), vec![])).await {
                Ok(_) => answers.accepted.push(to.clone()),
                Err(e) if e.is_permanent() => _ = answers.refused.insert(to.clone(), describe_error(&e)),
                Err(e) if e.is_transient() => _ = answers.deferred.insert(to.clone(), describe_error(&e)),
                Err(e) => return Err(command_error(&e, "a recipient")),
            }
        }
        if answers.accepted.is_empty() {
            return Ok((connection, answers));
        }
        connection.command(Data).await.map_err(|e| command_error(&e, "the text"))?;
        match connection.message(raw_message).await {
            Ok(_) => Ok((connection, answers)),
            Err(e) if e.status().is_some() => Err(command_error(&e, "the text")),
            Err(_) => Err(SmtpError::BrokenAfterText),
        }
    }

    async fn connect_and_log_in(&self) -> Result<AsyncSmtpConnection, SmtpError> {
        let mut connection = self.server.connect(self.limit / 3).await?;
        if let Some(login) = &self.login {
            log_in(&mut connection, login).await?;
        }
        Ok(connection)
    }

    fn lock_accepted_recipients_by_message(&self) -> std::sync::MutexGuard<'_, Vec<(String, BTreeSet<Address>)>> {
        self.partly_delivered.lock_ignoring_poison()
    }

    fn recipients_who_accepted(&self, message_id: &str) -> BTreeSet<Address> {
        self.lock_accepted_recipients_by_message()
            .iter()
            .find(|(known, _)| known == message_id)
            .map(|(_, reached)| reached.clone())
            .unwrap_or_default()
    }

    fn save_partial_delivery(&self, message_id: String, accepted_recipients: BTreeSet<Address>) {
        let mut partly = self.lock_accepted_recipients_by_message();
        partly.retain(|(known, _)| *known != message_id);
        if !accepted_recipients.is_empty() {
            partly.push((message_id, accepted_recipients));
        }
        if partly.len() > PARTLY_DELIVERED_MAX {
            partly.remove(0);
        }
    }

    fn clear_partial_delivery(&self, message_id: &str) {
        self.lock_accepted_recipients_by_message().retain(|(known, _)| known != message_id);
    }
}

fn parse_mailbox(text: &str) -> Result<Mailbox, SmtpError> {
    text.parse().map_err(|e| SmtpError::Setup(format!("{text:?} is not a valid email address: {e}")))
}

fn message_build_error(why: impl std::fmt::Display) -> SmtpError {
    SmtpError::Setup(format!("the email cannot be built: {why}"))
}

async fn log_in(connection: &mut AsyncSmtpConnection, login: &MailLogin) -> Result<(), SmtpError> {
    let offers = |mechanism: &Mechanism| connection.server_info().supports_auth_mechanism(*mechanism);
    match login {
        MailLogin::Password { user, password } => {
            let mechanisms = [Mechanism::Plain, Mechanism::Login];
            if !mechanisms.iter().any(offers) {
                return Err(SmtpError::NoLogin("PLAIN, LOGIN"));
            }
            let login = Credentials::new(user.clone(), password.clone());
            connection.auth(&mechanisms, &login).await.map_err(|e| redacted_login_error(&e, password))?;
        }
        MailLogin::TokenFile { user, file } => {
            if !offers(&Mechanism::Xoauth2) {
                return Err(SmtpError::NoLogin("XOAUTH2"));
            }
            let token = read_token_file(file).await?;
            let login = Credentials::new(user.clone(), token.clone());
            let auth = Auth::new(Mechanism::Xoauth2, login, None).map_err(|e| redacted_login_error(&e, &token))?;
            let answer = connection.command(auth).await.map_err(|e| redacted_login_error(&e, &token))?;
            // XOAUTH2 reports a rejected token as a challenge (334), to which there is no useful reply.
            if answer.has_code(334) {
                let why = format!("is the token in {} renewed?", file.display());
                return Err(SmtpError::Refused { doing: LOGIN_STAGE, why });
            }
        }
    }
    Ok(())
}

/// Reads the token from its file on each call, because it is renewed externally.
async fn read_token_file(file: &Path) -> Result<String, SmtpError> {
    let wrong = |why: String| SmtpError::Setup(format!("the token for the mail server in {}: {why}", file.display()));
    let path = file.to_owned();
    let task = tokio::task::spawn_blocking(move || pitlane_files::read_text(&path));
    let read = task.await.map_err(|e| wrong(e.to_string()))?;
    let text = read.map_err(|e| wrong(e.to_string()))?;
    match text.trim() {
        token if !token.is_empty() && token.chars().all(|c| c.is_ascii_graphic()) => Ok(token.to_owned()),
        _ => Err(wrong("it must be one line without spaces".to_owned())),
    }
}

type TransportError = lettre::transport::smtp::Error;

fn connection_error(error: &TransportError) -> SmtpError {
    if error.status().is_some() {
        return command_error(error, "our greeting");
    }
    SmtpError::NoConnection(describe_error(error))
}

fn command_error(error: &TransportError, stage: &'static str) -> SmtpError {
    match error.status() {
        None => SmtpError::BrokenOff(stage),
        Some(_) if error.is_permanent() => SmtpError::Refused { doing: stage, why: describe_error(error) },
        Some(_) => SmtpError::TemporaryFailure { doing: stage, why: describe_error(error) },
    }
}

/// Like `command_error`, but without what could be `secret`: some servers echo the command.
fn redacted_login_error(error: &TransportError, secret: &str) -> SmtpError {
    let code = error.status().map(|code| code.to_string()).unwrap_or_default();
    let reply = std::error::Error::source(error).map(ToString::to_string).unwrap_or_default();
    let why = sanitize_line(&describe_refused_login(&code, &reply, secret), 2 * SUBJECT_MAX);
    match command_error(error, LOGIN_STAGE) {
        SmtpError::Refused { doing, .. } => SmtpError::Refused { doing, why },
        SmtpError::TemporaryFailure { doing, .. } => SmtpError::TemporaryFailure { doing, why },
        other => other,
    }
}

/// The error as one line of limited length, because it contains the server's untrusted text.
fn describe_error(error: &TransportError) -> String {
    sanitize_line(&format_error_chain(error), SUBJECT_MAX)
}

fn raw_header(name: &'static str, value: &str) -> HeaderValue {
    HeaderValue::new(HeaderName::new_from_ascii_str(name), value.to_owned())
}

#[cfg(test)]
mod tests;
