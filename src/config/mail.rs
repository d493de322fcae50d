//! The `smtp` settings, wherever they appear in `pitlane.yaml`: a mail server and its recipients.

use std::path::PathBuf;

use pitlane_model::settings::mail::{MailLogin, MailTls};
use schemars::JsonSchema;
use serde::Deserialize;

use super::files::{Pem, Secret};
use super::formats::{MailAddress, Sha256};
use super::section::SectionChecker;

/// A mail server and the mailboxes behind it.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MailSettings {
    #[schemars(extend("format" = "host", "examples" = ["mail.example.org"]))]
    pub host: String,
    /// 587 for starttls, 465 for tls, 25 for none, if not given.
    port: Option<u16>,
    /// How the way there is kept private.
    #[serde(default)]
    pub tls: MailTls,
    /// Whom to log in as. Nobody logs in if not given.
    user: Option<String>,
    /// A file with the password, in one line.
    #[serde(rename = "password_file")]
    #[schemars(extend("format" = "password-file"))]
    password: Option<Secret>,
    /// In place of a password: a file with an access token (OAuth 2.0), in one line. It is read anew for each letter, because
    /// another program renews it.
    #[schemars(extend("format" = "private-file"))]
    oauth_token_file: Option<PathBuf>,
    /// Certificates (PEM) to believe, instead of those of the machine.
    #[serde(rename = "ca_file")]
    #[schemars(extend("format" = "authorities-file"))]
    pub ca_pem: Option<Pem>,
    /// The SHA-256 of the one certificate that the server may show, in place of authorities.
    #[schemars(with = "Option<Sha256>")]
    pub fingerprint: Option<String>,
    /// The sender. Its domain stands in every Message-ID.
    #[schemars(with = "MailAddress")]
    pub from: String,
    /// The mailboxes. More people than these belong behind one address.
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
            "none is for a server on this machine; write starttls or tls, or unencrypted for a relay of your own that has neither",
        ),
        Some("unencrypted") if smtp.has_valid_value(secret) => {
            smtp.report_mistake(secret, "it would travel in the clear; write tls: starttls, or leave out the login");
        }
        _ => {}
    }
}
