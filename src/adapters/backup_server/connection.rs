//! Sends calls to one Backup Server within one deadline, and classifies its failures.

use std::time::Duration;

use pitlane_model::observed::BackupDatastore;
use pitlane_model::seen::PortError;
use pitlane_net::http::{HttpClient, HttpClientSettings};
use pitlane_net::tls::TlsTrust;
use reqwest::header::{AUTHORIZATION, HeaderValue};
use reqwest::{Method, StatusCode};
use serde::de::DeserializeOwned;
use tokio::time::{Instant, timeout_at};

use super::{BackupServerCall, BackupServerConfig, wire};
use crate::text::sanitize_line;

/// How much of the server's own error message is shown.
const MESSAGE_CHARS_MAX: usize = 200;

pub(super) struct ServerConnection {
    client: HttpClient,
    base_url: String,
    authorization: HeaderValue,
    server: String,
    pub until: Instant,
}

impl ServerConnection {
    /// Nothing is sent yet. A connection serves one listing, because the storage entry's fingerprint may change.
    pub(super) fn new(
        config: &BackupServerConfig,
        datastore: &BackupDatastore,
        until: Instant,
    ) -> Result<Self, PortError> {
        let server = config.server.clone();
        let unusable =
            |why: &dyn std::fmt::Display| PortError::NotConfigured(format!("the Backup Server {server}: {why}"));
        let trust = match &config.trust {
            Some(trust) => trust.clone(),
            None => TlsTrust::from_config(None, datastore.fingerprint.as_slice()).map_err(|why| unusable(&why))?,
        };
        let mut authorization = HeaderValue::from_str(&format!("PBSAPIToken={}", config.token))
            .map_err(|_| unusable(&"its token is not a valid HTTP header value"))?;
        authorization.set_sensitive(true);
        // The calls share `until`. The client's own deadline lies behind it, so that a time-out has one message.
        let deadline = until.saturating_duration_since(Instant::now()) + Duration::from_secs(1);
        let settings =
            HttpClientSettings { trust, deadline, body_max: config.answer_bytes_max, ..HttpClientSettings::default() };
        let client = HttpClient::new(settings).map_err(|why| unusable(&why))?;
        Ok(Self { client, base_url: config.url.clone(), authorization, server, until })
    }

    pub(super) async fn get_data<T: DeserializeOwned>(&self, call: BackupServerCall<'_>) -> Result<T, PortError> {
        let url = format!("{}{}", self.base_url, call.path_and_query());
        let request = self.client.build_request(Method::GET, url).header(AUTHORIZATION, self.authorization.clone());
        let response = timeout_at(self.until, self.client.send(request))
            .await
            .map_err(|_| PortError::TooSlow(format!("the Backup Server {}", self.server)))?
            .map_err(|error| error.to_port_error_for_read(self.describe_failure(&error.to_string())))?;
        let status = response.status();
        let body = response.body();
        if status == StatusCode::OK {
            return wire::parse_data(body).map_err(|why| self.bad_response_error(&why.to_string()));
        }
        let message = String::from_utf8_lossy(&body[..body.len().min(4 * MESSAGE_CHARS_MAX)]);
        let message = format!("{status}: {}", sanitize_line(&message, MESSAGE_CHARS_MAX));
        Err(match status {
            StatusCode::UNAUTHORIZED => PortError::Refused(
                self.describe_failure("it does not accept the token, which may be wrong, disabled or expired"),
            ),
            StatusCode::FORBIDDEN => PortError::Refused(self.describe_failure(&message)),
            // The server answers 400 for every other failure, such as a datastore that is offline for maintenance.
            _ => PortError::Unreachable(self.describe_failure(&message)),
        })
    }

    pub(super) fn bad_response_error(&self, why: &str) -> PortError {
        PortError::BadResponse(self.describe_failure(&sanitize_line(why, MESSAGE_CHARS_MAX)))
    }

    fn describe_failure(&self, why: &str) -> String {
        format!("the Backup Server {}: {why}", self.server)
    }
}
