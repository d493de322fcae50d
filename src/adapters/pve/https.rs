//! The production transport. One client per endpoint, because each endpoint has its own list of pins.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use pitlane_net::http::{self, Client, Failure};
use pitlane_net::tls::Trust;

use super::endpoint::Endpoint;
use super::error::PveError;
use super::pins::PinWatch;
use super::transport::{HttpTransport, TransportError};

/// Above the longest deadline of [`super::client`], which drops the call.
const DEADLINE: Duration = Duration::from_secs(130);
/// The server closes an idle connection silently after 5 s; ours must be gone before.
const IDLE_CONNECTION_MAX: Duration = Duration::from_secs(4);

/// Limits of a connection.
#[derive(Debug, Clone, Copy)]
pub struct ConnectionLimits {
    /// A dead member refuses or is silent; the next one in the order is only asked after this.
    pub connect: Duration,
    /// Largest body that is read. `/cluster/resources` has about 450 bytes for each guest, so 32 MiB are 70,000 guests.
    pub body_bytes_max: usize,
}

impl Default for ConnectionLimits {
    fn default() -> ConnectionLimits {
        ConnectionLimits { connect: Duration::from_secs(3), body_bytes_max: 32 * 1024 * 1024 }
    }
}

/// A client, and where it goes when that was found rather than configured.
struct Found {
    client: Arc<Client>,
    at: Option<(SocketAddr, Trust)>,
}

/// HTTPS to the endpoints it was built for.
pub struct Https {
    clients: RwLock<BTreeMap<String, Found>>,
    limits: ConnectionLimits,
    pub(super) pins: PinWatch,
}

impl Https {
    /// # Errors
    /// [`PveError::Setup`] when the trust of an endpoint cannot be loaded.
    pub fn new<'a>(
        endpoints: impl IntoIterator<Item = (&'a Endpoint, &'a Trust)>,
        limits: ConnectionLimits,
    ) -> Result<Https, PveError> {
        let mut clients = BTreeMap::new();
        let pins = PinWatch::default();
        for (endpoint, trust) in endpoints {
            pins.add(endpoint, None, trust);
            let client = built(endpoint, None, trust, limits)?;
            clients.insert(endpoint.base.clone(), Found { client, at: None });
        }
        Ok(Https { clients: RwLock::new(clients), limits, pins })
    }

    /// One more endpoint, whose name is not looked up: it listens at `at`. The same one again changes nothing.
    ///
    /// # Errors
    /// [`PveError::Setup`] when its trust cannot be loaded.
    pub(super) fn add(&self, endpoint: &Endpoint, at: SocketAddr, trust: &Trust) -> Result<(), PveError> {
        let known = |clients: &BTreeMap<String, Found>| {
            clients.get(&endpoint.base).is_some_and(|found| match &found.at {
                Some((there, trusted)) => *there == at && trusted == trust,
                None => true,
            })
        };
        if known(&self.clients.read().unwrap_or_else(PoisonError::into_inner)) {
            return Ok(());
        }
        let client = built(endpoint, Some(at), trust, self.limits)?;
        self.pins.add(endpoint, Some(at), trust);
        let mut clients = self.clients.write().unwrap_or_else(PoisonError::into_inner);
        clients.insert(endpoint.base.clone(), Found { client, at: Some((at, trust.clone())) });
        Ok(())
    }

    fn client(&self, base: &str) -> Option<Arc<Client>> {
        let clients = self.clients.read().unwrap_or_else(PoisonError::into_inner);
        clients.get(base).map(|found| found.client.clone())
    }
}

fn built(
    endpoint: &Endpoint,
    at: Option<SocketAddr>,
    trust: &Trust,
    limits: ConnectionLimits,
) -> Result<Arc<Client>, PveError> {
    let client = Client::new(http::Settings {
        trust: trust.clone(),
        deadline: DEADLINE,
        connect: limits.connect,
        body_max: limits.body_bytes_max,
        idle: IDLE_CONNECTION_MAX,
        at: at.map(|at| (endpoint.node.clone(), at)),
        ..http::Settings::default()
    });
    client
        .map(Arc::new)
        .map_err(|e| PveError::Setup { what: format!("the client for {endpoint}"), source: e.into() })
}

#[async_trait]
impl HttpTransport for Https {
    async fn call(
        &self,
        endpoint: &Endpoint,
        request: ::http::Request<Bytes>,
    ) -> Result<::http::Response<Bytes>, TransportError> {
        let failed = |failure| TransportError { node: endpoint.node.clone(), failure };
        let client = self.client(&endpoint.base);
        let client = client.ok_or_else(|| failed(Failure::Broken("no client was built for it".into())))?;
        let (head, body) = request.into_parts();
        let url = format!("{}{}", endpoint.base, head.uri);
        let request = client.request(head.method, url).headers(head.headers).body(body);
        client.send(request).await.map_err(failed)
    }
}
