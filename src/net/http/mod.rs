//! The HTTP client for all external systems. It has one deadline for the whole call and a limit on the response size.
//! It follows no redirects, so a token is never sent to another server. It ignores proxy variables, because pitlane runs
//! next to the cluster. Its errors tell whether the server may have received the request.
//!
//! The client never retries. After a broken connection the caller must find out whether the call took effect.

mod failure;
mod proxy;
mod retry_after;

use std::collections::HashMap;
use std::net::SocketAddr;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
pub use failure::{HttpCallError, HttpSetupError};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
pub use proxy::HttpProxy;
use reqwest::header::{HeaderMap, HeaderValue};
use reqwest::{Method, RequestBuilder, Response};
use retry_after::HostBackoff;

use super::tls::{ClientCertificate, TlsTrust};

/// The credentials that are sent with every request.
#[derive(Clone, Default)]
pub enum HttpAuth {
    #[default]
    None,
    Bearer(String),
    Basic {
        user: String,
        password: String,
    },
}

impl HttpAuth {
    pub fn from_token(token: Option<String>) -> Self {
        token.map_or(Self::None, Self::Bearer)
    }
}

/// The client settings that differ between external systems.
#[derive(Clone)]
pub struct HttpClientSettings {
    pub trust: TlsTrust,
    pub login: HttpAuth,
    /// Sent with every request.
    pub headers: HashMap<String, String>,
    /// The client certificate, for a server that requires one in addition to the login.
    pub certificate: Option<ClientCertificate>,
    /// The timeout of a whole call, from connecting to the last byte.
    pub deadline: Duration,
    /// The timeout for connecting alone, after which the caller can try another host.
    pub connect_timeout: Duration,
    pub body_max: usize,
    /// How long an unused connection is kept open; zero disables reuse.
    pub idle_timeout: Duration,
    /// A host name and the address to use for it instead of a DNS lookup.
    pub dns_override: Option<(String, SocketAddr)>,
    pub proxy: Option<HttpProxy>,
}

impl Default for HttpClientSettings {
    fn default() -> Self {
        Self {
            trust: TlsTrust::System,
            login: HttpAuth::None,
            headers: HashMap::new(),
            certificate: None,
            deadline: Duration::from_secs(10),
            connect_timeout: Duration::from_secs(4),
            body_max: 1 << 20,
            idle_timeout: Duration::from_secs(30),
            dns_override: None,
            proxy: None,
        }
    }
}

/// For each host. One Proxmox member relays the concurrent calls for all others, and each connection beyond this number
/// would cost both sides a TLS handshake for a single call.
const IDLE_CONNECTIONS_MAX: usize = 64;

/// An HTTP client for one external system, which may have several hosts.
pub struct HttpClient {
    client: reqwest::Client,
    login: HttpAuth,
    pub deadline: Duration,
    body_max: usize,
    backoff: HostBackoff,
    proxy_address: Option<String>,
}

impl HttpClient {
    /// # Errors
    /// The certificates are invalid, or the token is not a valid header value.
    pub fn new(settings: HttpClientSettings) -> Result<Self, HttpSetupError> {
        // reqwest needs a process-wide default crypto provider for TLS, even if every client has its own.
        crate::tls::install_crypto_provider();
        if matches!(&settings.login, HttpAuth::Bearer(token) if HeaderValue::from_str(token).is_err()) {
            return Err(HttpSetupError::Token);
        }
        let headers = HeaderMap::try_from(&settings.headers).map_err(|why| HttpSetupError::Header(why.to_string()))?;
        let mut client = reqwest::Client::builder()
            .tls_backend_preconfigured(settings.trust.client_config(settings.certificate.as_ref())?)
            .http1_only()
            .no_proxy()
            .redirect(reqwest::redirect::Policy::none())
            .retry(reqwest::retry::never())
            .referer(false)
            .connect_timeout(settings.connect_timeout)
            .pool_idle_timeout(settings.idle_timeout)
            .pool_max_idle_per_host(if settings.idle_timeout.is_zero() { 0 } else { IDLE_CONNECTIONS_MAX })
            .tcp_nodelay(true)
            .user_agent(concat!("pitlane/", env!("CARGO_PKG_VERSION")))
            .default_headers(headers);
        if let Some((name, address)) = &settings.dns_override {
            client = client.resolve(name, *address);
        }
        if let Some(proxy) = &settings.proxy {
            client = client.proxy(proxy.route.clone());
        }
        Ok(Self {
            client: client.build().map_err(HttpSetupError::Client)?,
            login: settings.login,
            deadline: settings.deadline,
            body_max: settings.body_max,
            backoff: HostBackoff::default(),
            proxy_address: settings.proxy.map(|proxy| proxy.address),
        })
    }

    /// Starts building a request with the configured credentials.
    pub fn build_request(&self, method: Method, url: impl reqwest::IntoUrl) -> RequestBuilder {
        let request = self.client.request(method, url);
        match &self.login {
            HttpAuth::None => request,
            HttpAuth::Bearer(token) => request.bearer_auth(token),
            HttpAuth::Basic { user, password } => request.basic_auth(user, Some(password)),
        }
    }

    /// Sends the request and returns the complete response, whatever its status.
    ///
    /// # Errors
    /// No complete response arrived within the deadline, or its body is too large.
    pub async fn send(&self, request: RequestBuilder) -> Result<http::Response<Bytes>, HttpCallError> {
        self.send_within(request, self.deadline).await
    }

    /// Like [`Self::send`], with another deadline than the client's.
    ///
    /// # Errors
    /// As for [`Self::send`].
    pub async fn send_within(
        &self,
        request: RequestBuilder,
        deadline: Duration,
    ) -> Result<http::Response<Bytes>, HttpCallError> {
        let whole = async {
            let mut response = self.send_without_deadline(request).await?;
            let mut body = BytesMut::new();
            while let Some(chunk) = response.chunk().await.map_err(HttpCallError::from)? {
                if body.len() + chunk.len() > self.body_max {
                    return Err(HttpCallError::TooLarge(self.body_max));
                }
                body.extend_from_slice(&chunk);
            }
            // The conversion keeps the status, headers and extensions, which include the reason phrase. The body was
            // read above.
            let (head, _) = http::Response::<reqwest::Body>::from(response).into_parts();
            Ok(http::Response::from_parts(head, body.freeze()))
        };
        tokio::time::timeout(deadline, whole).await.unwrap_or(Err(HttpCallError::TooSlow(deadline)))
    }

    /// Sends the request and returns the response as soon as its headers arrive, whatever its status.
    ///
    /// # Errors
    /// The headers did not arrive within the deadline.
    pub async fn send_streaming(&self, request: RequestBuilder) -> Result<Response, HttpCallError> {
        let head = tokio::time::timeout(self.deadline, self.send_without_deadline(request));
        head.await.unwrap_or(Err(HttpCallError::TooSlow(self.deadline)))
    }

    /// Like [`Self::send_streaming`], but the caller must enforce a deadline.
    ///
    /// # Errors
    /// No response arrived.
    pub async fn send_without_deadline(&self, request: RequestBuilder) -> Result<Response, HttpCallError> {
        let request = request.build()?;
        self.backoff.fail_if_host_is_backing_off(request.url())?;
        let url = request.url().clone();
        let response = self.client.execute(request).await.map_err(|error| self.name_proxy_in_error(error.into()))?;
        self.backoff.record_response(&url, response.status(), response.headers());
        Ok(response)
    }

    /// Without the proxy's name, its refusal would read like one of the service.
    fn name_proxy_in_error(&self, error: HttpCallError) -> HttpCallError {
        match (error, &self.proxy_address) {
            (HttpCallError::NoConnection(why), Some(proxy)) => {
                HttpCallError::NoConnection(format!("{why}, through the proxy {proxy}"))
            }
            (other, _) => other,
        }
    }
}

/// Percent-encodes everything but unreserved characters, which suits path segments, queries and forms.
pub fn percent_encode(text: &str) -> String {
    const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
    utf8_percent_encode(text, ENCODED).to_string()
}
