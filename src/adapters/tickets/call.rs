//! Makes one HTTP call to a ticket system, and detects the errors that can be recognised from the status code alone.

use std::time::Duration;

use pitlane_net::http::{HttpClient, HttpClientSettings, HttpProxy};
use pitlane_net::tls::{ClientCertificate, TlsTrust};
use reqwest::header::{ETAG, HeaderMap};
use reqwest::{Method, StatusCode, Url};
use serde_json::Value;

use super::error::{TicketError, sanitize_message};
use crate::sent_secrets::SentSecrets;

/// The timeout of a whole call. Request Tracker takes up to a second, and the loop allows 11 s for a read.
const CALL_TIMEOUT: Duration = Duration::from_secs(9);

pub(crate) struct TicketHttpClient {
    client: HttpClient,
    secrets: SentSecrets,
    pub system: String,
}

/// A ticket system's response, with any status.
pub(crate) struct TicketResponse {
    pub status: StatusCode,
    pub etag: Option<String>,
    /// `Some(Null)` if the body was empty; `None` if it was not JSON.
    pub json: Option<Value>,
    secrets: SentSecrets,
}

impl TicketHttpClient {
    /// Creates a client for the ticket system named `system`. `certificate` is the TLS client certificate.
    ///
    /// # Errors
    /// The certificates cannot be read.
    pub(crate) fn new(
        system: &str,
        secrets: SentSecrets,
        trust: TlsTrust,
        certificate: Option<ClientCertificate>,
        proxy: Option<HttpProxy>,
    ) -> Result<Self, TicketError> {
        let client = HttpClient::new(HttpClientSettings {
            trust,
            certificate,
            proxy,
            deadline: CALL_TIMEOUT,
            ..HttpClientSettings::default()
        });
        let client = client.map_err(|why| TicketError::Setup(format!("{system}: {why}")))?;
        Ok(Self { client, secrets, system: system.to_owned() })
    }

    /// # Errors
    /// There was no response, or its status is 401, 429 or 5xx. Every other response is returned as `Ok`.
    pub(crate) async fn send_request(
        &self,
        operation: &'static str,
        method: Method,
        url: Url,
        headers: HeaderMap,
        body: Option<String>,
    ) -> Result<TicketResponse, TicketError> {
        let secrets = self.secrets.clone().with_keys_in_headers(&headers);
        let mut request = self.client.build_request(method, url).headers(headers);
        if let Some(body) = body {
            request = request.body(body);
        }
        let answer = self.client.send(request).await.map_err(|failure| {
            let system = self.system.clone();
            TicketError::Call { system, doing: operation, failure }
        })?;
        let etag = answer.headers().get(ETAG).and_then(|tag| tag.to_str().ok()).map(str::to_owned);
        let json = match answer.body() {
            body if body.is_empty() => Some(Value::Null),
            body => serde_json::from_slice(body).ok(),
        };
        let answer = TicketResponse { status: answer.status(), etag, json, secrets };
        let system = self.system.clone();
        let status = answer.status;
        match status {
            StatusCode::UNAUTHORIZED => Err(TicketError::Unauthorised { system, status }),
            StatusCode::TOO_MANY_REQUESTS => Err(TicketError::Unavailable { system, doing: operation, status }),
            _ if status.is_server_error() => Err(TicketError::Unavailable { system, doing: operation, status }),
            _ => Ok(answer),
        }
    }

    pub(crate) fn bad_response_error(&self, why: impl Into<String>) -> TicketError {
        TicketError::BadResponse { system: self.system.clone(), why: why.into() }
    }
}

impl TicketResponse {
    /// Makes a text of this response fit to be shown and kept.
    pub(crate) fn quote(&self, text: &str) -> String {
        sanitize_message(&self.secrets.blank_in(text))
    }

    /// Returns the JSON body of a successful response.
    ///
    /// # Errors
    /// The status is not 2xx, or the body is not JSON. `extract_reason` picks the displayable reason out of an error
    /// body.
    pub(crate) fn into_success_body(
        self,
        client: &TicketHttpClient,
        operation: &'static str,
        extract_reason: impl FnOnce(&Value) -> Option<String>,
    ) -> Result<Value, TicketError> {
        if !self.status.is_success() {
            let why = self.json.as_ref().and_then(extract_reason).map(|text| self.quote(&text)).unwrap_or_default();
            return Err(TicketError::Refused {
                system: client.system.clone(),
                doing: operation,
                status: self.status,
                why,
            });
        }
        self.json.ok_or_else(|| client.bad_response_error(format!("the answer to {operation} is not JSON")))
    }
}
