//! One letter to some mailboxes, by SMTP: what notices and work orders share.
//!
//! A refused mailbox counts as delivered if another one took the letter. Otherwise the letter would be sent again for
//! ever, and mail servers block such senders.
//!
//! A mailbox that refuses loses nobody else theirs. What may have arrived is sent again under the same `Message-ID`,
//! and mailboxes that have a letter do not get it again while this process lives. It must never send anything in the
//! clear beyond loopback, and never let a label of somebody's alert write a header.

mod connection;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, SystemTime};

use connection::Server;
use lettre::Message;
use lettre::address::Address;
use lettre::message::header::{ContentType, HeaderName, HeaderValue};
use lettre::message::{Attachment, Mailbox, MessageBuilder, MultiPart, SinglePart};
use lettre::transport::smtp::authentication::{Credentials, Mechanism};
use lettre::transport::smtp::client::AsyncSmtpConnection;
use lettre::transport::smtp::commands::{Auth, Data, Mail, Rcpt};
use pitlane_model::hex;
use pitlane_model::mail::{MailLogin, MailTls};
use pitlane_model::seen::Trouble;
use pitlane_model::time::Time;
use pitlane_net::in_full;
use pitlane_net::tls::Trust;
use sha2::{Digest, Sha256};

use crate::text::{one_line, plain};

/// One letter, from the first packet to the last answer; below the delivery's own deadline and the loop's.
const LIMIT: Duration = Duration::from_secs(45);
/// Saying goodbye changes nothing any more.
const GOODBYE: Duration = Duration::from_secs(1);
/// Letters that some mailboxes have and others do not yet; the oldest is forgotten first, and then sent to all again.
const PARTLY_MAX: usize = 1000;
/// What a subject may hold, in characters.
const SUBJECT_MAX: usize = 200;

/// The server, and between whom.
#[derive(Clone)]
pub struct PostConfig {
    pub host: String,
    pub port: u16,
    pub tls: MailTls,
    pub login: Option<MailLogin>,
    /// Counts where TLS is spoken.
    pub trust: Trust,
    pub from: String,
    pub to: Vec<String>,
    /// For tests; `None`: 45 s.
    pub limit: Option<Duration>,
}

/// What is sent. Nothing in it need be clean.
#[derive(Clone, Copy, Debug)]
pub struct Letter<'a> {
    /// Becomes the `Message-ID`: the same key is the same letter.
    pub key: &'a str,
    /// The key of the letter that this one belongs under; it need not exist.
    pub thread: Option<&'a str>,
    pub subject: &'a str,
    pub body: &'a str,
    pub at: Time,
    pub important: bool,
}

/// A mailbox that does not want a letter, and never will.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Missed {
    pub who: String,
    /// The server's words.
    pub why: String,
}

#[derive(Debug, thiserror::Error)]
pub enum SmtpError {
    #[error("{0}")]
    Setup(String),
    #[error("no connection to the mail server: {0}")]
    NoConnection(String),
    #[error("the mail server offers no STARTTLS; nothing was sent in the clear")]
    NoStartTls,
    #[error("the mail server offers no login that we know ({0})")]
    NoLogin(&'static str),
    #[error("the mail server said {why} to {doing}")]
    NotNow { doing: &'static str, why: String },
    #[error("the mail server refused {doing}: {why}")]
    Refused { doing: &'static str, why: String },
    #[error("the mail server broke off at {0}")]
    BrokenOff(&'static str),
    #[error("the mail server broke off after the text; it may have arrived")]
    BrokenAfterText,
    #[error("the mail server did not come to an end within {0:?}; it may have arrived")]
    TooSlow(Duration),
    #[error("no mailbox takes it: {0}")]
    Nobody(String),
    #[error("not every mailbox took it yet: {0}")]
    SomeLater(String),
}

impl From<SmtpError> for Trouble {
    fn from(error: SmtpError) -> Self {
        let text = error.to_string();
        match error {
            SmtpError::Setup(_) => Self::NotConfigured(text),
            SmtpError::NoConnection(_) | SmtpError::NotNow { .. } | SmtpError::BrokenOff(_) => {
                Self::Unreachable(text)
            }
            SmtpError::BrokenAfterText | SmtpError::TooSlow(_) => Self::TooSlow(text),
            // One full mailbox holds up no other letter: that is for servers that are not there.
            SmtpError::SomeLater(_)
            | SmtpError::NoStartTls
            | SmtpError::NoLogin(_)
            | SmtpError::Refused { .. }
            | SmtpError::Nobody(_) => Self::Refused(text),
        }
    }
}

/// A mail server and the mailboxes behind it.
pub struct Post {
    server: Server,
    login: Option<MailLogin>,
    from: Mailbox,
    to: Vec<Mailbox>,
    limit: Duration,
    /// Message-ID → who has it, for letters that are not yet with everybody.
    partly: Mutex<Vec<(String, BTreeSet<Address>)>>,
}

/// How the mailboxes of one dialogue answered.
#[derive(Default)]
struct Answers {
    took: Vec<Address>,
    refused: BTreeMap<Address, String>,
    later: BTreeMap<Address, String>,
}

impl Post {
    /// # Errors
    /// A matter of configuration: addresses, certificates, or no TLS beyond loopback.
    pub fn new(config: PostConfig) -> Result<Self, SmtpError> {
        if config.tls == MailTls::None && !MailTls::may_be_none(&config.host) {
            let text = format!("mail to {} would travel in the clear; use starttls or tls", config.host);
            return Err(SmtpError::Setup(text));
        }
        if config.tls == MailTls::Unencrypted && config.login.is_some() && !MailTls::may_be_none(&config.host)
        {
            let text = format!("the login at {} would travel in the clear; use starttls or tls", config.host);
            return Err(SmtpError::Setup(text));
        }
        let to = config.to.iter().map(|to| mailbox(to)).collect::<Result<Vec<Mailbox>, _>>()?;
        if to.is_empty() {
            return Err(SmtpError::Setup("there is nobody to send mail to".to_owned()));
        }
        Ok(Self {
            server: Server::new(&config)?,
            from: mailbox(&config.from)?,
            to,
            login: config.login,
            limit: config.limit.unwrap_or(LIMIT),
            partly: Mutex::default(),
        })
    }

    /// Sends it to the recipients who do not have it yet. `Ok`: all have it, except those who refused it for good.
    ///
    /// # Errors
    /// Somebody may still get it: try again with the same key. [`SmtpError::Nobody`]: all of them refused.
    pub async fn send(&self, letter: &Letter<'_>) -> Result<Vec<Missed>, SmtpError> {
        let id = self.message_id(letter.key);
        let text = self.written(letter, &id)?;
        self.deliver(id, &self.to, text).await
    }

    /// To one other mailbox, with a calendar file after the text.
    ///
    /// # Errors
    /// As [`Self::send`].
    pub async fn send_with_calendar(
        &self,
        letter: &Letter<'_>,
        to: &str,
        reply_to: &str,
        calendar: &str,
    ) -> Result<(), SmtpError> {
        let (id, to) = (self.message_id(letter.key), [mailbox(to)?]);
        let kind = ContentType::parse("text/calendar; charset=utf-8").map_err(unwritable)?;
        let file = Attachment::new("maintenance.ics".to_owned()).body(calendar.to_owned(), kind);
        let parts = MultiPart::mixed().singlepart(SinglePart::plain(plain(letter.body))).singlepart(file);
        let message = self.headers(letter, &id, &to).reply_to(mailbox(reply_to)?).multipart(parts);
        self.deliver(id, &to, message.map_err(unwritable)?.formatted()).await.map(drop)
    }

    async fn deliver(&self, id: String, to: &[Mailbox], text: Vec<u8>) -> Result<Vec<Missed>, SmtpError> {
        let mut have = self.have(&id);
        let recipients: Vec<Address> =
            to.iter().map(|to| to.email.clone()).filter(|to| !have.contains(to)).collect();
        let (mut connection, answers) = tokio::time::timeout(self.limit, self.dialogue(&recipients, &text))
            .await
            .map_err(|_| SmtpError::TooSlow(self.limit))??;
        let _ = tokio::time::timeout(GOODBYE, connection.quit()).await;
        have.extend(answers.took);
        let reasons = |all: &BTreeMap<Address, String>| {
            all.iter().map(|(who, why)| format!("{who}: {why}")).collect::<Vec<_>>().join("; ")
        };
        if !answers.later.is_empty() {
            self.keep(id, have);
            return Err(SmtpError::SomeLater(reasons(&answers.later)));
        }
        if have.is_empty() {
            return Err(SmtpError::Nobody(reasons(&answers.refused)));
        }
        self.forget(&id);
        let missed = answers.refused.into_iter().map(|(who, why)| Missed { who: who.to_string(), why });
        Ok(missed.collect())
    }

    /// The key as `Message-ID`: a hash, since a label may bring anything, below the sender's own domain.
    fn message_id(&self, key: &str) -> String {
        let hash = Sha256::digest(key.as_bytes());
        let hex = hex::encode(&hash[..16]);
        format!("<pitlane.{hex}@{}>", self.from.email.domain())
    }

    fn written(&self, letter: &Letter<'_>, id: &str) -> Result<Vec<u8>, SmtpError> {
        let message = self.headers(letter, id, &self.to).header(ContentType::TEXT_PLAIN);
        Ok(message.body(plain(letter.body)).map_err(unwritable)?.formatted())
    }

    fn headers(&self, letter: &Letter<'_>, id: &str, to: &[Mailbox]) -> MessageBuilder {
        // Robots that answer mail (out of office, ticket systems) know by it that nobody is there: RFC 3834.
        let automatic = raw("Auto-Submitted", "auto-generated");
        let mut message = Message::builder()
            .from(self.from.clone())
            .message_id(Some(id.to_owned()))
            .date(SystemTime::from(letter.at).max(SystemTime::UNIX_EPOCH))
            .subject(one_line(letter.subject, SUBJECT_MAX))
            .raw_header(automatic);
        for to in to {
            message = message.to(to.clone());
        }
        if let Some(thread) = letter.thread.filter(|thread| *thread != letter.key) {
            let root = self.message_id(thread);
            message = message.in_reply_to(root.clone()).references(root);
        }
        if letter.important {
            message = message.raw_header(raw("Importance", "high"));
        }
        message
    }

    async fn dialogue(
        &self,
        recipients: &[Address],
        text: &[u8],
    ) -> Result<(AsyncSmtpConnection, Answers), SmtpError> {
        let mut connection = self.connected().await?;
        let mail = Mail::new(Some(self.from.email.clone()), vec![]);
        connection.command(mail).await.map_err(|e| refusal(&e, "the sender"))?;
        let mut answers = Answers::default();
        for to in recipients {
            match connection.command(Rcpt::new(to.clone(), vec![])).await {
                Ok(_) => answers.took.push(to.clone()),
                Err(e) if e.is_permanent() => _ = answers.refused.insert(to.clone(), words(&e)),
                Err(e) if e.is_transient() => _ = answers.later.insert(to.clone(), words(&e)),
                Err(e) => return Err(refusal(&e, "a recipient")),
            }
        }
        if answers.took.is_empty() {
            return Ok((connection, answers));
        }
        connection.command(Data).await.map_err(|e| refusal(&e, "the text"))?;
        match connection.message(text).await {
            Ok(_) => Ok((connection, answers)),
            Err(e) if e.status().is_some() => Err(refusal(&e, "the text")),
            Err(_) => Err(SmtpError::BrokenAfterText),
        }
    }

    async fn connected(&self) -> Result<AsyncSmtpConnection, SmtpError> {
        let mut connection = self.server.connect(self.limit / 3).await?;
        if let Some(login) = &self.login {
            log_in(&mut connection, login).await?;
        }
        Ok(connection)
    }

    fn shared(&self) -> std::sync::MutexGuard<'_, Vec<(String, BTreeSet<Address>)>> {
        // A panic elsewhere does not make a list of addresses wrong.
        self.partly.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn have(&self, id: &str) -> BTreeSet<Address> {
        self.shared().iter().find(|(known, _)| known == id).map(|(_, have)| have.clone()).unwrap_or_default()
    }

    fn keep(&self, id: String, have: BTreeSet<Address>) {
        let mut partly = self.shared();
        partly.retain(|(known, _)| *known != id);
        if !have.is_empty() {
            partly.push((id, have));
        }
        if partly.len() > PARTLY_MAX {
            partly.remove(0);
        }
    }

    fn forget(&self, id: &str) {
        self.shared().retain(|(known, _)| known != id);
    }
}

fn mailbox(text: &str) -> Result<Mailbox, SmtpError> {
    text.parse().map_err(|e| SmtpError::Setup(format!("{text:?} is no mail address: {e}")))
}

fn unwritable(why: impl std::fmt::Display) -> SmtpError {
    SmtpError::Setup(format!("the letter cannot be written: {why}"))
}

async fn log_in(connection: &mut AsyncSmtpConnection, login: &MailLogin) -> Result<(), SmtpError> {
    const DOING: &str = "the login";
    let offers = |way: &Mechanism| connection.server_info().supports_auth_mechanism(*way);
    match login {
        MailLogin::Password { user, password } => {
            let ways = [Mechanism::Plain, Mechanism::Login];
            if !ways.iter().any(offers) {
                return Err(SmtpError::NoLogin("PLAIN, LOGIN"));
            }
            let login = Credentials::new(user.clone(), password.clone());
            connection.auth(&ways, &login).await.map_err(|e| without_words(&e, DOING))?;
        }
        MailLogin::TokenFile { user, file } => {
            if !offers(&Mechanism::Xoauth2) {
                return Err(SmtpError::NoLogin("XOAUTH2"));
            }
            let login = Credentials::new(user.clone(), token(file).await?);
            let auth = Auth::new(Mechanism::Xoauth2, login, None).map_err(|e| without_words(&e, DOING))?;
            let answer = connection.command(auth).await.map_err(|e| without_words(&e, DOING))?;
            // A no may come as a question, which has no other answer than to give up.
            if answer.has_code(334) {
                let why = format!("is the token in {} renewed?", file.display());
                return Err(SmtpError::Refused { doing: DOING, why });
            }
        }
    }
    Ok(())
}

/// The token as it is at this moment.
async fn token(file: &Path) -> Result<String, SmtpError> {
    let wrong =
        |why: String| SmtpError::Setup(format!("the token for the mail server in {}: {why}", file.display()));
    let text = tokio::fs::read_to_string(file).await.map_err(|e| wrong(e.to_string()))?;
    match text.trim() {
        token if !token.is_empty() && token.chars().all(|c| c.is_ascii_graphic()) => Ok(token.to_owned()),
        _ => Err(wrong("it must be one line without spaces".to_owned())),
    }
}

type Wire = lettre::transport::smtp::Error;

fn not_there(error: &Wire) -> SmtpError {
    if error.status().is_some() {
        return refusal(error, "our greeting");
    }
    SmtpError::NoConnection(words(error))
}

fn refusal(error: &Wire, doing: &'static str) -> SmtpError {
    match error.status() {
        None => SmtpError::BrokenOff(doing),
        Some(_) if error.is_permanent() => SmtpError::Refused { doing, why: words(error) },
        Some(_) => SmtpError::NotNow { doing, why: words(error) },
    }
}

/// The same without the server's words: some repeat what they were told, and here that is the password.
fn without_words(error: &Wire, doing: &'static str) -> SmtpError {
    let why = error.status().map(|code| code.to_string()).unwrap_or_default();
    match refusal(error, doing) {
        SmtpError::Refused { .. } => SmtpError::Refused { doing, why },
        SmtpError::NotNow { .. } => SmtpError::NotNow { doing, why },
        other => other,
    }
}

/// A stranger's words for a status line: one line, and not too long.
fn words(error: &Wire) -> String {
    one_line(&in_full(error), SUBJECT_MAX)
}

fn raw(name: &'static str, value: &str) -> HeaderValue {
    HeaderValue::new(HeaderName::new_from_ascii_str(name), value.to_owned())
}

#[cfg(test)]
mod tests;
