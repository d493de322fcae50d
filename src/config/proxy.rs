//! The optional proxy of a notification channel or ticket system. No message quotes its URL, which may hold a password.

use pitlane_model::text::address::ensure_unambiguous_host;
use schemars::JsonSchema;
use serde::Deserialize;

use super::files::Secret;
use super::formats::is_unencrypted_remote;
use super::section::SectionChecker;

pub(super) const PROXY_KEYS: [&str; 2] = ["proxy", "proxy_file"];

/// The proxy through which a hosted service is reached.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
pub struct ProxySettings {
    /// The HTTP proxy for this service alone, as `http://HOST:PORT`. Proxy variables are ignored.
    #[schemars(extend("examples" = ["http://proxy.example.org:3128"]))]
    proxy: Option<String>,
    /// A file with `http://USER:PASSWORD@HOST:PORT`, instead of `proxy`. Percent-encode special characters.
    proxy_file: Option<Secret>,
}

impl ProxySettings {
    pub fn url(&self) -> Option<&str> {
        self.proxy.as_deref().or(self.proxy_file.as_ref().map(|secret| secret.0.as_str()))
    }
}

/// Checks the keys of [`ProxySettings`]. One of `url_keys` holds the service's address.
pub(super) fn report_proxy_mistakes(section: &mut SectionChecker, url_keys: &[&str]) {
    section.report_if_both_keys_set("proxy", "proxy_file");

    // Secrets may go to such an address without TLS, because they do not leave this machine.
    let is_plain_loopback = |url: &str| url.to_ascii_lowercase().starts_with("http://") && !is_unencrypted_remote(url);
    let is_local_service = url_keys.iter().filter_map(|key| section.get_str(key)).any(is_plain_loopback);

    for key in PROXY_KEYS {
        let Some(url) = section.get_str(key) else { continue };
        if key == "proxy" && url.contains('@') {
            section.report_mistake(key, "secrets belong in files; put this URL into one, and name it in proxy_file");
        } else if let Err(why) = validate_proxy_url(url) {
            section.report_mistake(key, why);
        } else if is_local_service && is_unencrypted_remote(url) {
            section
                .report_mistake(key, "the service is on loopback, which that proxy cannot reach; take the proxy out");
        }
    }
}

fn validate_proxy_url(text: &str) -> Result<(), String> {
    let wrong = || {
        let login = if text.contains('@') { ", and percent-encode special characters in its login" } else { "" };
        format!("this is not the URL of an HTTP proxy; write for example http://proxy.example.org:3128{login}")
    };
    let url: http::Uri = text.parse().map_err(|_| wrong())?;
    let host = url.host().filter(|host| !host.is_empty()).ok_or_else(wrong)?;

    // A password with one of these characters would be read as the proxy's address, and shown.
    let has_more_than_address = url.path() != "/" || text.contains(['?', '#']);
    let has_invalid_port = url.port().is_none() && !text.trim_end_matches('/').ends_with(host);
    if url.scheme_str() != Some("http") || has_more_than_address || has_invalid_port {
        return Err(wrong());
    }
    ensure_unambiguous_host(host)
}
