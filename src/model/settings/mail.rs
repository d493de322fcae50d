//! Mail transport settings, shared by the configuration and the mail adapter.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::time::Time;

/// How the connection to a mail server is encrypted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum MailTls {
    /// Upgraded with STARTTLS before anything is sent.
    #[default]
    Starttls,
    /// Encrypted from the first byte.
    Tls,
    /// Unencrypted, to a server on this host only.
    None,
    /// Unencrypted, to a relay on another host, and never with a login; anyone on the network path can read and change
    /// the mail.
    Unencrypted,
}

/// How pitlane logs in to a mail server.
#[derive(Clone)]
pub enum MailLogin {
    Password {
        user: String,
        password: String,
    },
    /// Login by XOAUTH2. The access token expires within hours, and another program renews it in this file.
    TokenFile {
        user: String,
        file: PathBuf,
    },
}

/// How far a test of a mail server goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MailTest {
    /// Connects, and logs in if there is a login.
    Connection,
    /// Also names the sender.
    Sender,
    /// Also names each recipient.
    Recipients,
    /// Sends them a mail.
    Delivery,
}

/// What is wrong with the settings of a mail server. Each text is for people.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MailTestFailure {
    #[error("{0}")]
    Server(String),
    #[error("the mail server offers no STARTTLS")]
    NoStartTls,
    /// `expires_at` is `None` if the next connection has shown another certificate.
    #[error("the mail server's certificate is not trusted")]
    UntrustedCertificate { fingerprint: String, expires_at: Option<Time> },
    /// The login is refused, or the server takes no mail without one.
    #[error("{0}")]
    Login(String),
    #[error("{0}")]
    Sender(String),
    #[error("{0}")]
    Recipient(String),
    /// The server asks for another attempt, and blames no setting. Greylisting looks like this.
    #[error("{0}")]
    Deferred(String),
}

impl MailTls {
    pub fn default_port(self) -> u16 {
        match self {
            Self::Starttls => 587,
            Self::Tls => 465,
            Self::None | Self::Unencrypted => 25,
        }
    }

    /// Whether `host` is `localhost`, `::1` or an address 127.x.y.z. A host name that merely begins with `127` does not
    /// count.
    pub fn is_loopback_host(host: &str) -> bool {
        let parts: Vec<&str> = host.split('.').collect();
        let address = parts.len() == 4 && parts.iter().all(|part| part.parse::<u8>().is_ok());
        matches!(host, "localhost" | "::1") || (address && parts[0] == "127")
    }
}

/// Whether `name` is a host's name with its domain, as mail servers expect in a greeting (RFC 5321, 2.3.5).
pub fn is_fully_qualified_name(name: &str) -> bool {
    let is_label = |label: &str| {
        (1..=63).contains(&label.len())
            && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
            && !label.starts_with('-')
            && !label.ends_with('-')
    };
    let Some((_, top)) = name.rsplit_once('.') else { return false };
    name.len() <= 253 && name.split('.').all(is_label) && !top.bytes().all(|byte| byte.is_ascii_digit())
}
