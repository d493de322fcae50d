//! A notice as one POST of JSON, for whatever pages people: a gateway, a chat, a script.
//!
//! The notice's id travels as `Idempotency-Key`, so that the receiver can tell a repeated notice. A redirect is not followed:
//! a token does not go where an answer points to.

use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::customers::{Message, RouteOutcome};
use pitlane_model::hex;
use pitlane_model::notice::Notice;
use pitlane_model::seen::Trouble;
use pitlane_net::http::{Client, Failure, Login, Settings, Setup};
use pitlane_net::tls::{OwnCertificate, Trust};
use pitlane_ports::{CustomerChannel, Notifier};
use reqwest::{Method, StatusCode, Url};
use serde_json::json;
use sha2::{Digest, Sha256};

use super::service::not_now;

const LIMIT: Duration = Duration::from_secs(15);

/// Where to post.
#[derive(Clone, Debug)]
pub struct WebhookConfig {
    pub url: Url,
    pub bearer: Option<String>,
    pub trust: Trust,
    /// Shown to a server that asks for a certificate.
    pub certificate: Option<OwnCertificate>,
    /// For tests; `None`: 15 s.
    pub limit: Option<Duration>,
}

/// One address that takes notices.
pub struct Webhook {
    client: Client,
    url: Url,
}

#[derive(Debug, thiserror::Error)]
pub enum WebhookError {
    #[error("the webhook: {0}")]
    Setup(#[from] Setup),
    #[error("the webhook: {0}")]
    Call(#[from] Failure),
    #[error("the webhook answered {0}")]
    Answered(StatusCode),
}

impl From<WebhookError> for Trouble {
    fn from(error: WebhookError) -> Self {
        let text = error.to_string();
        match error {
            WebhookError::Setup(_) => Self::NotConfigured(text),
            // The notice may have arrived; it is sent again under the same id.
            WebhookError::Call(failure) => failure.trouble_of_order(text),
            WebhookError::Answered(status) if not_now(status) => Self::Unreachable(text),
            WebhookError::Answered(_) => Self::Refused(text),
        }
    }
}

impl Webhook {
    /// # Errors
    /// A matter of configuration: the token or the certificates.
    pub fn new(config: WebhookConfig) -> Result<Self, WebhookError> {
        Ok(Self { client: client(&config)?, url: config.url })
    }

    async fn post(&self, id: &str, body: serde_json::Value) -> Result<(), WebhookError> {
        let request = self.client.request(Method::POST, self.url.clone());
        let request = request.header("Idempotency-Key", key(id)).json(&body);
        // What it says beside the number is not read: it may be any page of any size.
        let status = self.client.head(request).await?.status();
        if status.is_success() { Ok(()) } else { Err(WebhookError::Answered(status)) }
    }
}

/// Speaks to the server of one channel.
///
/// # Errors
/// A matter of configuration: the token or the certificates.
pub fn client(config: &WebhookConfig) -> Result<Client, WebhookError> {
    let deadline = config.limit.unwrap_or(LIMIT);
    Ok(Client::new(Settings {
        trust: config.trust.clone(),
        certificate: config.certificate.clone(),
        login: Login::of(config.bearer.clone()),
        deadline,
        connect: deadline / 2,
        // Notices are rare: a kept connection is a dead one by the next night.
        idle: Duration::ZERO,
        ..Settings::default()
    })?)
}

/// The id as a header's value: itself, or its hash where a label brought something that no header may hold.
pub fn key(id: &str) -> String {
    let plain = |c: char| c.is_ascii_graphic() && c != '"';
    if id.len() <= 200 && id.chars().all(plain) {
        return id.to_owned();
    }
    hex::encode(Sha256::digest(id.as_bytes()))
}

#[async_trait]
impl Notifier for Webhook {
    async fn send(&self, notice: &Notice) -> Result<(), Trouble> {
        let body = json!({
            "id": notice.id,
            "at": notice.at,
            "urgency": notice.urgency,
            "title": notice.title,
            "body": notice.body,
            "node": notice.node,
            "case": notice.case,
        });
        self.post(&notice.id.0, body).await.map_err(Trouble::from)
    }
}

#[async_trait]
impl CustomerChannel for Webhook {
    async fn send_to(&self, address: &str, message: &Message) -> RouteOutcome {
        let Message { id, at, subject, body, link, calendar, .. } = message;
        let body = json!({"id": id, "at": at, "to": address, "title": subject, "body": body, "link": link, "calendar": calendar});
        self.post(id, body).await.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_with_a_hostile_label_is_hashed() {
        assert_eq!(key("case-7/died"), "case-7/died");
        let hostile = key("fault/pve2/fan/FAN 3\r\nX-Evil: 1");
        assert_eq!(hostile.len(), 64);
        assert!(hostile.chars().all(|c| c.is_ascii_hexdigit()));
        assert_eq!(key(&"x".repeat(5000)).len(), 64);
    }
}
