//! The `smtp` settings, wherever they appear in `pitlane.yaml`: a mail server and its recipients.

use std::net::IpAddr;
use std::path::PathBuf;

use pitlane_model::settings::mail::{MailLogin, MailTls, is_fully_qualified_name};
use schemars::JsonSchema;
use serde::Deserialize;

use super::files::{Pem, Secret};
use super::formats::{MailAddress, Sha256};
use super::section::SectionChecker;

/// An SMTP server and the recipients.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MailSettings {
    /// The mail server's host name or IP address.
    #[schemars(extend("format" = "host", "examples" = ["mail.example.org"]))]
    pub host: String,
    /// The SMTP port. Default: 587 for `starttls`, 465 for `tls`, otherwise 25.
    port: Option<u16>,
    /// How the connection is encrypted.
    #[serde(default)]
    pub tls: MailTls,
    /// The user name. Without it, pitlane does not log in.
    user: Option<String>,
    /// A file with the password on one line.
    #[serde(rename = "password_file")]
    #[schemars(extend("format" = "password-file"))]
    password: Option<Secret>,
    /// A file with an OAuth 2.0 access token on one line, instead of a password. It is read for each email, so another
    /// program can renew it.
    #[schemars(extend("format" = "private-file"))]
    oauth_token_file: Option<PathBuf>,
    /// A PEM file with the CA certificates to trust instead of the system's.
    #[serde(rename = "ca_file")]
    #[schemars(extend("format" = "authorities-file"))]
    pub ca_pem: Option<Pem>,
    /// The SHA-256 fingerprint of the only server certificate to accept, instead of a CA.
    #[schemars(with = "Option<Sha256>")]
    pub fingerprint: Option<String>,
    /// The sender address. Its domain is used in every Message-ID.
    #[schemars(with = "MailAddress")]
    pub from: String,
    /// The sender's display name. Default: `public.provider` in customer emails, otherwise pitlane and the cluster's
    /// name.
    #[schemars(length(min = 1, max = 80), extend("examples" = ["Example Hosting"]))]
    pub from_name: Option<String>,
    /// The name or IP address that pitlane sends in EHLO. Default: the host name if it is fully qualified, otherwise
    /// the host's address.
    #[schemars(extend("format" = "helo-name", "examples" = ["pitlane.example.org"]))]
    pub helo_name: Option<String>,
    /// The recipients. For more people, use a mailing list.
    #[schemars(with = "Vec<MailAddress>", length(min = 1, max = 50))]
    pub to: Vec<String>,
}

impl MailSettings {
    pub fn port(&self) -> u16 {
        self.port.unwrap_or(self.tls.default_port())
    }

    pub fn to_login(&self) -> Option<MailLogin> {
        let user = self.user.clone()?;
        match (&self.password, &self.oauth_token_file) {
            (Some(password), _) => Some(MailLogin::Password { user, password: password.0.clone() }),
            (None, Some(file)) => Some(MailLogin::TokenFile { user, file: file.clone() }),
            (None, None) => None,
        }
    }
}

/// Returns a mail address in ASCII, with an international domain converted (IDNA), so that every server takes it. Only
/// a plain address is accepted, so that the SMTP envelope and the mail header are the same.
///
/// # Errors
/// It is no such address; the message says what to write.
pub fn parse_mail_address(text: &str) -> Result<String, String> {
    let wrong = || format!("{text:?} is not a valid email address; write name@example.org");
    let (user, domain) = text.rsplit_once('@').ok_or_else(wrong)?;
    if !user.is_ascii() {
        return Err(format!(
            "{text:?} is not a valid email address that every server takes; write one with only ASCII before the @"
        ));
    }
    let address = if domain.is_ascii() {
        text.to_owned()
    } else {
        format!("{user}@{}", idna::domain_to_ascii_strict(domain).map_err(|_| wrong())?)
    };
    if address.parse::<lettre::Address>().is_ok() { Ok(address) } else { Err(wrong()) }
}

/// Returns the value of `helo_name` as a name in ASCII, or as an IP address without brackets.
///
/// # Errors
/// A strict server would refuse it; the message says what to write.
pub(crate) fn parse_helo_name(text: &str) -> Result<String, String> {
    if let Ok(address) = text.trim_matches(['[', ']']).trim_start_matches("IPv6:").parse::<IpAddr>() {
        return Ok(address.to_string());
    }
    idna::domain_to_ascii_strict(text).ok().filter(|name| is_fully_qualified_name(name)).ok_or_else(|| {
        format!(
            "{text:?} is not a fully qualified domain name; write one like pitlane.example.org, or this host's IP \
                 address"
        )
    })
}

/// Checks the rules that span several keys of `smtp`.
pub(crate) fn check_smtp_section(smtp: &mut SectionChecker) {
    smtp.report_if_both_keys_set("password_file", "oauth_token_file");
    let secret = if smtp.is_key_in_file("oauth_token_file") { "oauth_token_file" } else { "password_file" };
    smtp.report_if_only_one_key_set("user", secret);
    smtp.report_if_both_keys_set("ca_file", "fingerprint");
    if smtp.has_valid_value("fingerprint") && matches!(smtp.get_str("tls"), Some("none" | "unencrypted")) {
        smtp.report_mistake("fingerprint", "without TLS the server shows no certificate; write tls: starttls or tls");
    }
    if MailTls::is_loopback_host(smtp.get_str("host").unwrap_or("localhost")) {
        return;
    }
    match smtp.get_str("tls") {
        Some("none") => smtp.report_mistake(
            "tls",
            "none is for a server on this host; write starttls or tls, or unencrypted for a relay of your own that \
             has neither",
        ),
        Some("unencrypted") if smtp.has_valid_value(secret) => {
            smtp.report_mistake(secret, "it would be sent unencrypted; write tls: starttls, or leave out the login");
        }
        _ => {}
    }
}
