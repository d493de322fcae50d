//! Reads the list of customers from another system's URL, such as a billing system's.

use std::time::Duration;

use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
use pitlane_model::seen::PortError;
use pitlane_net::http::{HttpAuth, HttpClient, HttpClientSettings, HttpSetupError};
use pitlane_net::tls::TlsTrust;
use reqwest::Method;

/// The deadline for fetching the customer list. It is shorter than the deadline of an observation.
const DEADLINE: Duration = Duration::from_secs(8);

pub struct CustomerListClient {
    client: HttpClient,
    url: String,
}

impl CustomerListClient {
    /// # Errors
    /// The token or the certificates are configured wrongly.
    pub fn new(url: String, token: Option<String>, trust: TlsTrust, body_max: usize) -> Result<Self, HttpSetupError> {
        let settings = HttpClientSettings {
            trust,
            login: HttpAuth::from_token(token),
            deadline: DEADLINE,
            body_max,
            ..HttpClientSettings::default()
        };
        Ok(Self { client: HttpClient::new(settings)?, url })
    }

    /// # Errors
    /// The server does not answer, or returns an error.
    pub async fn fetch_customer_list(&self) -> Result<Vec<u8>, PortError> {
        let answer = self.client.send(self.client.build_request(Method::GET, &self.url)).await;
        let answer = answer.map_err(|failure| PortError::Unreachable(format!("customers.url: {failure}")))?;
        if !answer.status().is_success() {
            return Err(PortError::Refused(format!("customers.url answered {}", answer.status())));
        }
        Ok(answer.into_body().into())
    }
}

pub fn list_possible_customer_list_calls() -> Vec<ExternalCall> {
    vec![ExternalCall::new(
        ExternalSystem::CustomerList,
        Method::GET,
        "customers.url",
        CallEffect::Read,
        "its token, if it has one",
    )]
}
