//! Carries the OpenID Connect library's requests over pitlane's HTTP client, with its deadline, size limit and trust.

use std::time::Duration;

use futures::future::BoxFuture;
use http::{Method, header};
use openidconnect::{AsyncHttpClient, HttpRequest, HttpResponse};
use pitlane_net::http::{HttpCallError, HttpClient, HttpClientSettings, HttpSetupError};
use pitlane_net::tls::TlsTrust;

/// A page waits for up to four calls in a row.
const DEADLINE: Duration = Duration::from_secs(5);

pub(super) struct ProviderTransport {
    client: HttpClient,
    /// The issuer's origin with a final slash, if it uses plain HTTP. The configuration allows that on loopback only.
    plain_origin: Option<String>,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum ProviderCallError {
    #[error(transparent)]
    Call(#[from] HttpCallError),
    #[error("it answered with status {0}")]
    Status(u16),
    #[error("the provider names an endpoint without https")]
    NotEncrypted,
}

impl ProviderTransport {
    pub(super) fn new(issuer: &str, trust: TlsTrust) -> Result<Self, HttpSetupError> {
        // No connection is reused: the provider might just have closed it, and a code can be sent only once.
        let settings =
            HttpClientSettings { trust, deadline: DEADLINE, idle_timeout: Duration::ZERO, ..Default::default() };
        let authority = issuer.strip_prefix("http://").and_then(|rest| rest.split('/').next());
        Ok(Self { client: HttpClient::new(settings)?, plain_origin: authority.map(|at| format!("http://{at}/")) })
    }

    pub(super) async fn get_with_token(&self, url: &str, access_token: &str) -> Result<Vec<u8>, ProviderCallError> {
        self.require_encryption(url)?;
        let request = self.client.build_request(Method::GET, url).header(header::ACCEPT, "application/json");
        let response = self.client.send(request.bearer_auth(access_token)).await?;
        match response.status().as_u16() {
            200 => Ok(response.body().to_vec()),
            status => Err(ProviderCallError::Status(status)),
        }
    }

    async fn send_request(&self, request: HttpRequest) -> Result<HttpResponse, ProviderCallError> {
        let (head, body) = request.into_parts();
        let url = head.uri.to_string();
        self.require_encryption(&url)?;
        let response =
            self.client.send(self.client.build_request(head.method, url).headers(head.headers).body(body)).await?;
        // The library ignores the status of a failure, and reads only an OAuth error in its body.
        let status = response.status().as_u16();
        let is_oauth_error = matches!(status, 400 | 401 | 403) && response.body().trim_ascii_start().starts_with(b"{");
        if status != 200 && !is_oauth_error {
            return Err(ProviderCallError::Status(status));
        }
        Ok(response.map(|body| body.to_vec()))
    }

    fn require_encryption(&self, url: &str) -> Result<(), ProviderCallError> {
        let is_issuer = self.plain_origin.as_deref().is_some_and(|origin| url.starts_with(origin));
        if url.starts_with("https://") || is_issuer { Ok(()) } else { Err(ProviderCallError::NotEncrypted) }
    }
}

impl<'c> AsyncHttpClient<'c> for ProviderTransport {
    type Error = ProviderCallError;
    type Future = BoxFuture<'c, Result<HttpResponse, ProviderCallError>>;

    fn call(&'c self, request: HttpRequest) -> Self::Future {
        Box::pin(self.send_request(request))
    }
}
