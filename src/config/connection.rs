//! The connection settings that several sections share, and their checks.
//!
//! `ca_file` and `fingerprint` are not shared but declared in each section, because the published schema describes them
//! differently in each. serde cannot reject unknown keys in a section that uses `flatten` to include shared settings,
//! so the section's schema rejects them.

use schemars::JsonSchema;
use serde::Deserialize;

use super::files::{Pem, Secret};
use super::pem;
use super::section::SectionChecker;

/// A bearer token, or a user with a password.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
pub struct LoginSettings {
    /// A file with a bearer token on one line. Needs HTTPS, except on loopback.
    #[serde(rename = "token_file")]
    pub token: Option<Secret>,
    /// The user name for basic authentication, instead of `token_file`.
    pub user: Option<String>,
    /// A file with the password of `user` on one line.
    #[serde(rename = "password_file")]
    pub password: Option<Secret>,
}

/// The client certificate, for a server that requires one.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
pub struct ClientCertificateSettings {
    /// A PEM file with pitlane's client certificate, if the server requires one.
    #[serde(rename = "cert_file")]
    pub cert: Option<Pem>,
    /// A PEM file with the private key of `cert_file`.
    #[serde(rename = "key_file")]
    #[schemars(extend("format" = "key-file"))]
    pub key: Option<Secret>,
}

/// Checks the keys of [`LoginSettings`]. The key `url_key` holds the server's address, or a list of them.
pub(super) fn report_login_setting_mistakes(section: &mut SectionChecker, url_key: &str) {
    section.report_secrets_sent_without_https(url_key, &["token_file", "password_file"]);
    section.report_if_only_one_key_set("user", "password_file");
    section.report_if_both_keys_set("user", "token_file");
}

/// Checks that `cert_file` and `key_file` are set together and match. Also checks that `ca_file` and the fingerprint
/// are not both set.
pub(super) fn report_tls_setting_mistakes(section: &mut SectionChecker, fingerprint_key: &str) {
    section.report_if_only_one_key_set("cert_file", "key_file");
    if let (Some(cert), Some(key)) = (section.get_str("cert_file"), section.get_str("key_file"))
        && let Err(why) = pem::validate_key_pair(cert, key)
    {
        section.report_mistake("key_file", why);
    }
    section.report_if_both_keys_set("ca_file", fingerprint_key);
}
