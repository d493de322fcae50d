//! The production transport. It has one HTTP client per endpoint, because each endpoint has its own pinned
//! certificates.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, RwLock};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use pitlane_model::locks::RwLockExt;
use pitlane_net::http::{self, HttpCallError, HttpClient};
use pitlane_net::tls::TlsTrust;

use super::endpoint::PveEndpoint;
use super::error::PveError;
use super::pins::PinMonitor;
use super::transport::{HttpTransport, TransportError};

/// The HTTP client's deadline. It is longer than any deadline in [`super::client`], so that those normally end a slow
/// call.
const DEADLINE: Duration = Duration::from_secs(130);
/// The server silently closes an idle connection after 5 s, so we drop ours earlier.
const IDLE_CONNECTION_MAX: Duration = Duration::from_secs(4);

/// Limits of a connection.
#[derive(Debug, Clone, Copy)]
pub struct PveConnectionLimits {
    /// The connect timeout. If a dead member does not respond at all, this is how long it takes until the next member
    /// is tried.
    pub connect: Duration,
    /// The largest body that is read. `/cluster/resources` takes about 450 bytes per guest, so 32 MiB allow 70,000
    /// guests.
    pub body_bytes_max: usize,
}

impl Default for PveConnectionLimits {
    fn default() -> PveConnectionLimits {
        PveConnectionLimits { connect: Duration::from_secs(3), body_bytes_max: 32 * 1024 * 1024 }
    }
}

/// An endpoint's HTTP client. For a discovered endpoint, it also holds the address and the certificates to trust.
struct EndpointClient {
    client: Arc<HttpClient>,
    discovered: Option<(SocketAddr, TlsTrust)>,
}

/// The HTTPS transport to the configured and discovered endpoints.
pub struct HttpsTransport {
    clients: RwLock<BTreeMap<String, EndpointClient>>,
    limits: PveConnectionLimits,
    pub(super) pins: PinMonitor,
}

impl HttpsTransport {
    /// # Errors
    /// [`PveError::Setup`] when an endpoint's trusted certificates cannot be loaded.
    pub fn new<'a>(
        endpoints: impl IntoIterator<Item = (&'a PveEndpoint, &'a TlsTrust)>,
        limits: PveConnectionLimits,
    ) -> Result<HttpsTransport, PveError> {
        let mut clients = BTreeMap::new();
        let pins = PinMonitor::default();
        for (endpoint, trust) in endpoints {
            pins.add_member(endpoint, None, trust);
            let client = build_client(endpoint, None, trust, limits)?;
            clients.insert(endpoint.base.clone(), EndpointClient { client, discovered: None });
        }
        Ok(HttpsTransport { clients: RwLock::new(clients), limits, pins })
    }

    /// Adds an endpoint that listens at `address`, so that its name is not resolved. Adding the same one again changes
    /// nothing.
    ///
    /// # Errors
    /// [`PveError::Setup`] when its trusted certificates cannot be loaded.
    pub(super) fn add_endpoint(
        &self,
        endpoint: &PveEndpoint,
        address: SocketAddr,
        trust: &TlsTrust,
    ) -> Result<(), PveError> {
        let known = |clients: &BTreeMap<String, EndpointClient>| {
            clients.get(&endpoint.base).is_some_and(|found| match &found.discovered {
                Some((there, trusted)) => *there == address && trusted == trust,
                None => true,
            })
        };
        if known(&self.clients.read_ignoring_poison()) {
            return Ok(());
        }
        let client = build_client(endpoint, Some(address), trust, self.limits)?;
        self.pins.add_member(endpoint, Some(address), trust);
        let mut clients = self.clients.write_ignoring_poison();
        clients.insert(endpoint.base.clone(), EndpointClient { client, discovered: Some((address, trust.clone())) });
        Ok(())
    }

    fn client_for_url(&self, base: &str) -> Option<Arc<HttpClient>> {
        let clients = self.clients.read_ignoring_poison();
        clients.get(base).map(|found| found.client.clone())
    }
}

fn build_client(
    endpoint: &PveEndpoint,
    address: Option<SocketAddr>,
    trust: &TlsTrust,
    limits: PveConnectionLimits,
) -> Result<Arc<HttpClient>, PveError> {
    let client = HttpClient::new(http::HttpClientSettings {
        trust: trust.clone(),
        deadline: DEADLINE,
        connect_timeout: limits.connect,
        body_max: limits.body_bytes_max,
        idle_timeout: IDLE_CONNECTION_MAX,
        dns_override: address.map(|address| (endpoint.node.clone(), address)),
        ..http::HttpClientSettings::default()
    });
    client.map(Arc::new).map_err(|e| PveError::Setup { what: format!("the client for {endpoint}"), source: e.into() })
}

#[async_trait]
impl HttpTransport for HttpsTransport {
    async fn send_request(
        &self,
        endpoint: &PveEndpoint,
        request: ::http::Request<Bytes>,
    ) -> Result<::http::Response<Bytes>, TransportError> {
        let failed = |failure| TransportError { node: endpoint.node.clone(), failure };
        let client = self.client_for_url(&endpoint.base);
        let client = client.ok_or_else(|| failed(HttpCallError::Broken("no client was built for it".into())))?;
        let (head, body) = request.into_parts();
        let url = format!("{}{}", endpoint.base, head.uri);
        let request = client.build_request(head.method, url).headers(head.headers).body(body);
        client.send(request).await.map_err(failed)
    }
}
