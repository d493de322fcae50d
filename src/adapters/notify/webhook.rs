//! Sends a notice as one JSON POST, to a paging gateway, a chat or a script.
//!
//! The notice's ID is sent as `Idempotency-Key`, so that the receiver can recognise a repeat. Redirects are not
//! followed, so the token never goes to another address.

use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::customers::{LetterMessage, RouteOutcome};
use pitlane_model::notice::Notice;
use pitlane_model::seen::PortError;
use pitlane_net::http::{HttpAuth, HttpCallError, HttpClient, HttpClientSettings, HttpProxy, HttpSetupError};
use pitlane_net::tls::{ClientCertificate, TlsTrust};
use pitlane_ports::{CustomerChannel, Notifier};
use reqwest::{Method, StatusCode, Url};
use serde_json::json;
use sha2::{Digest, Sha256};

use super::service::is_temporary_failure;

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(15);

/// The address and credentials of a webhook.
#[derive(Clone, Debug)]
pub struct WebhookConfig {
    pub url: Url,
    pub bearer: Option<String>,
    pub trust: TlsTrust,
    /// The client certificate, for a server that asks for one.
    pub certificate: Option<ClientCertificate>,
    pub proxy: Option<HttpProxy>,
    /// The request deadline, for tests; `None` means 15 s.
    pub limit: Option<Duration>,
}

/// A channel that posts notices to one URL.
pub struct WebhookChannel {
    client: HttpClient,
    url: Url,
    pages_url: Option<String>,
}

#[derive(Debug, thiserror::Error)]
pub enum WebhookError {
    #[error("the webhook: {0}")]
    Setup(#[from] HttpSetupError),
    #[error("the webhook: {0}")]
    Call(#[from] HttpCallError),
    #[error("the webhook answered {0}")]
    ErrorStatus(StatusCode),
}

impl From<WebhookError> for PortError {
    fn from(error: WebhookError) -> Self {
        let text = error.to_string();
        match error {
            WebhookError::Setup(_) => Self::NotConfigured(text),
            // The notice may have arrived; it is sent again under the same ID.
            WebhookError::Call(failure) => failure.to_port_error_for_write(text),
            WebhookError::ErrorStatus(status) if is_temporary_failure(status) => Self::Unreachable(text),
            WebhookError::ErrorStatus(_) => Self::Refused(text),
        }
    }
}

impl WebhookChannel {
    /// # Errors
    /// The token or the certificates are configured wrongly.
    pub fn new(config: WebhookConfig) -> Result<Self, WebhookError> {
        Ok(Self { client: webhook_client(&config)?, url: config.url, pages_url: None })
    }

    /// Sets the address of the cluster's pages, to which notices link.
    pub fn with_pages_url(self, pages_url: Option<String>) -> Self {
        Self { pages_url, ..self }
    }

    async fn post_json(&self, id: &str, body: serde_json::Value) -> Result<(), WebhookError> {
        let request = self.client.build_request(Method::POST, self.url.clone());
        let request = request.header("Idempotency-Key", idempotency_key(id)).json(&body);
        // Only the status is read, because the body may be any page of any size.
        let status = self.client.send_streaming(request).await?.status();
        if status.is_success() { Ok(()) } else { Err(WebhookError::ErrorStatus(status)) }
    }
}

/// Creates the HTTP client for one channel.
///
/// # Errors
/// The token or the certificates are configured wrongly.
pub(crate) fn webhook_client(config: &WebhookConfig) -> Result<HttpClient, WebhookError> {
    let deadline = config.limit.unwrap_or(DEFAULT_TIMEOUT);
    Ok(HttpClient::new(HttpClientSettings {
        trust: config.trust.clone(),
        certificate: config.certificate.clone(),
        proxy: config.proxy.clone(),
        login: HttpAuth::from_token(config.bearer.clone()),
        deadline,
        connect_timeout: deadline / 2,
        // Keep no idle connections: notices are rare, so a kept one would be dead by the next use.
        idle_timeout: Duration::ZERO,
        ..HttpClientSettings::default()
    })?)
}

/// Returns the ID as a header value: unchanged, or hashed if it is too long or has characters that a header may not
/// contain.
pub(super) fn idempotency_key(id: &str) -> String {
    let plain = |c: char| c.is_ascii_graphic() && c != '"';
    if id.len() <= 200 && id.chars().all(plain) {
        return id.to_owned();
    }
    hex::encode(Sha256::digest(id.as_bytes()))
}

#[async_trait]
impl Notifier for WebhookChannel {
    async fn send_notice(&self, notice: &Notice) -> Result<(), PortError> {
        let body = json!({
            "id": notice.id,
            "at": notice.at,
            "urgency": notice.urgency,
            "title": notice.title,
            "body": notice.body,
            "node": notice.node,
            "case": notice.case,
            "link": notice.link(self.pages_url.as_deref()),
        });
        self.post_json(&notice.id.0, body).await.map_err(PortError::from)
    }
}

#[async_trait]
impl CustomerChannel for WebhookChannel {
    async fn send_to_address(&self, address: &str, message: &LetterMessage) -> RouteOutcome {
        let LetterMessage { id, at, summary, body, link, calendar, .. } = message;
        let body = json!({"id": id, "at": at, "to": address, "title": summary, "body": body, "link": link, "calendar": calendar});
        self.post_json(id, body).await.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_with_a_hostile_label_is_hashed() {
        assert_eq!(idempotency_key("case-7/died"), "case-7/died");
        let hostile = idempotency_key("fault/pve2/fan/FAN 3\r\nX-Evil: 1");
        assert_eq!(hostile.len(), 64);
        assert!(hostile.chars().all(|c| c.is_ascii_hexdigit()));
        assert_eq!(idempotency_key(&"x".repeat(5000)).len(), 64);
    }
}
