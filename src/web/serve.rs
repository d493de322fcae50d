//! The HTTP listener, with optional TLS, hard limits on connections, and graceful shutdown.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::path::Path;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use hyper::Request;
use hyper::body::Incoming;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use pitlane_model::api::access::KnownClient;
use pitlane_model::locks::MutexExt;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio_io_timeout::TimeoutWriter;
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tower::ServiceExt;

use super::client_certificates::CertificateClients;
use super::rate_limit::PeerAddress;

#[derive(Clone, Copy, Debug)]
pub struct ConnectionLimits {
    /// The most concurrent connections; further ones wait in the kernel's queue.
    pub connections_max: usize,
    /// The most connections from one address. Further ones are closed at once, so that one machine cannot lock out all
    /// others.
    pub per_address_max: usize,
    /// The timeout for the TLS handshake, for the request headers, and for idle time between two requests.
    pub headers_within: Duration,
    /// A connection is closed if the client reads nothing of its response for this long.
    pub write_timeout: Duration,
}

impl Default for ConnectionLimits {
    fn default() -> Self {
        Self {
            connections_max: 512,
            per_address_max: 256,
            headers_within: Duration::from_secs(10),
            write_timeout: Duration::from_secs(30),
        }
    }
}

/// The size limit for all headers of a request; far more than cookies and tokens need.
const HEADERS_MAX_BYTES: usize = 32 << 10;
const HEADERS_MAX: usize = 64;
/// How long responses in progress may take to finish at shutdown.
const STOP_WITHIN: Duration = Duration::from_secs(5);
/// The pause after a failed accept (such as when out of file descriptors), so that the loop does not spin.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// A listener that is bound but not serving yet, so that its address is known before the first client connects.
pub struct BoundListener {
    listener: TcpListener,
    tls_state: watch::Sender<Option<TlsState>>,
    pub address: SocketAddr,
}

/// A listener's TLS configuration, and the clients that it recognizes by certificate.
#[derive(Clone)]
struct TlsState {
    tls: TlsAcceptor,
    clients: CertificateClients,
}

/// Replaces the certificates of a TLS listener. Open connections keep the previous ones.
#[derive(Clone)]
pub struct TlsRenewer(watch::Sender<Option<TlsState>>);

impl TlsRenewer {
    /// Replaces the listener's TLS configuration and known clients. Does nothing for a listener without TLS; whether it
    /// uses TLS is fixed when it is bound.
    pub fn replace_tls(&self, tls: Arc<rustls::ServerConfig>, clients: CertificateClients) {
        self.0.send_if_modified(|now| match now {
            Some(tls_state) => {
                *tls_state = TlsState { tls: TlsAcceptor::from(tls), clients };
                true
            }
            None => false,
        });
    }
}

impl BoundListener {
    /// Moves the listener from the runtime that bound it to the current one.
    pub(super) fn move_to_current_runtime(self) -> std::io::Result<Self> {
        Ok(Self { listener: TcpListener::from_std(self.listener.into_std()?)?, ..self })
    }

    pub fn tls_renewer(&self) -> TlsRenewer {
        TlsRenewer(self.tls_state.clone())
    }

    /// Binds a listener to `address`. `tls` holds the TLS configuration and the clients that may authenticate by
    /// certificate.
    ///
    /// # Errors
    /// The address is in use or does not belong to this machine.
    pub async fn bind(
        address: SocketAddr,
        tls: Option<(Arc<rustls::ServerConfig>, CertificateClients)>,
    ) -> std::io::Result<Self> {
        let listener = TcpListener::bind(address).await?;
        let address = listener.local_addr()?;
        let tls_state = tls.map(|(tls, clients)| TlsState { tls: TlsAcceptor::from(tls), clients });
        Ok(Self { listener, tls_state: watch::Sender::new(tls_state), address })
    }
}

/// Why the TLS configuration cannot be built.
#[derive(Debug, thiserror::Error)]
pub enum ServerTlsError {
    #[error("reading {0}")]
    Read(String, #[source] rustls::pki_types::pem::Error),
    #[error("opening {0}")]
    Open(String, #[source] std::io::Error),
    #[error("{0} holds no certificate; it must be PEM")]
    NoCertificate(String),
    #[error("{0} does not serve as the authority of clients: {1}")]
    ClientCa(String, String),
    #[error("{0:?} is not a host name")]
    ClientName(String),
    #[error("certificate and key do not fit together")]
    KeyMismatch(#[source] rustls::Error),
}

fn read_tls_file(path: &Path) -> Result<Vec<u8>, ServerTlsError> {
    pitlane_files::read_pem(path).map_err(|e| ServerTlsError::Open(path.display().to_string(), e))
}

/// Reads all certificates of a PEM file, and fails if there is none.
pub(super) fn read_certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, ServerTlsError> {
    let all: Vec<CertificateDer<'static>> = CertificateDer::pem_slice_iter(&read_tls_file(path)?)
        .collect::<Result<_, _>>()
        .map_err(|e| ServerTlsError::Read(path.display().to_string(), e))?;
    if all.is_empty() { Err(ServerTlsError::NoCertificate(path.display().to_string())) } else { Ok(all) }
}

/// Loads the certificate chain and key from PEM files. `client_ca` is the authority for client certificates.
///
/// # Errors
/// A file is unreadable or invalid, or the key does not match the certificate.
pub fn load_tls_config(
    cert: &Path,
    key: &Path,
    client_ca: Option<&Path>,
) -> Result<Arc<rustls::ServerConfig>, ServerTlsError> {
    let chain = read_certificates(cert)?;
    let key = PrivateKeyDer::from_pem_slice(&read_tls_file(key)?)
        .map_err(|e| ServerTlsError::Read(key.display().to_string(), e))?;
    let clients = match client_ca {
        Some(ca) => super::client_certificates::optional_client_verifier(ca)?,
        None => rustls::server::WebPkiClientVerifier::no_client_auth(),
    };
    #[expect(deprecated, reason = "deny.toml says why the provider is ring")]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let mut config = rustls::ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .and_then(|builder| builder.with_client_cert_verifier(clients).with_single_cert(chain, key))
        .map_err(ServerTlsError::KeyMismatch)?;
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    Ok(Arc::new(config))
}

/// Serves until `stop` is cancelled, then gives responses in progress a few seconds to finish.
pub async fn serve_http(listener: BoundListener, router: Router, stop: CancellationToken) {
    serve_with_limits(ConnectionLimits::default(), listener, router, stop).await;
}

/// Like [`serve_http`], with custom limits for the public listener and for tests.
pub async fn serve_with_limits(
    limits: ConnectionLimits,
    listener: BoundListener,
    router: Router,
    stop: CancellationToken,
) {
    let slots = Arc::new(Semaphore::new(limits.connections_max));
    let counts = ConnectionCounts::default();
    let open = TaskTracker::new();
    loop {
        let accepted = tokio::select! {
            () = stop.cancelled() => break,
            accepted = accept_connection(&listener.listener, &slots) => accepted,
        };
        let Some((stream, peer, slot)) = accepted else {
            tokio::time::sleep(ACCEPT_PAUSE).await;
            continue;
        };
        let Some(peer_slot) = counts.try_acquire_slot(peer, limits.per_address_max) else { continue };
        let tls_state = listener.tls_state.borrow().clone();
        let stop = stop.clone();
        let router = router.clone();
        open.spawn(async move {
            let _held = (slot, peer_slot);
            match tls_state {
                None => serve_connection(limits, stream, router, peer, None, stop).await,
                Some(TlsState { tls, clients }) => {
                    let handshake = tokio::time::timeout(limits.headers_within, tls.accept(stream)).await;
                    if let Ok(Ok(stream)) = handshake {
                        let client = clients.identify_client(stream.get_ref().1.peer_certificates());
                        serve_connection(limits, stream, router, peer, client, stop).await;
                    }
                }
            }
        });
    }
    drop(listener);
    open.close();
    let _ = tokio::time::timeout(STOP_WITHIN, open.wait()).await;
}

/// The number of open connections per address. It never has more entries than there are connections.
#[derive(Clone, Default)]
struct ConnectionCounts(Arc<Mutex<HashMap<PeerAddress, usize>>>);

/// One counted connection; dropping it decrements the count.
struct ConnectionSlot {
    counts: ConnectionCounts,
    peer: PeerAddress,
}

impl ConnectionCounts {
    fn try_acquire_slot(&self, peer: PeerAddress, max_connections: usize) -> Option<ConnectionSlot> {
        let mut taken = self.0.lock_ignoring_poison();
        let here = taken.entry(peer).or_default();
        if *here >= max_connections {
            return None;
        }
        *here += 1;
        Some(ConnectionSlot { counts: self.clone(), peer })
    }
}

impl Drop for ConnectionSlot {
    fn drop(&mut self) {
        let mut taken = self.counts.0.lock_ignoring_poison();
        match taken.get_mut(&self.peer) {
            Some(here) if *here > 1 => *here -= 1,
            _ => drop(taken.remove(&self.peer)),
        }
    }
}

async fn accept_connection(
    listener: &TcpListener,
    slots: &Arc<Semaphore>,
) -> Option<(TcpStream, PeerAddress, OwnedSemaphorePermit)> {
    let slot = slots.clone().acquire_owned().await.ok()?;
    match listener.accept().await {
        Ok((stream, from)) => {
            let _ = stream.set_nodelay(true);
            Some((stream, PeerAddress::from_ip(from.ip()), slot))
        }
        Err(error) => {
            tracing::warn!(error = %error, "accepting a connection: {error}");
            None
        }
    }
}

/// Serves one connection. Errors are not logged, because clients disconnect at will. At shutdown the current response
/// is finished.
async fn serve_connection<S>(
    limits: ConnectionLimits,
    stream: S,
    router: Router,
    peer: PeerAddress,
    client: Option<KnownClient>,
    stop: CancellationToken,
) where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    // `Router::layer` would copy every route for each connection.
    let service = router.map_request(move |mut request: Request<Incoming>| {
        request.extensions_mut().insert(peer);
        if let Some(client) = &client {
            request.extensions_mut().insert(client.clone());
        }
        request
    });

    // Without a timeout, the response to a client that never reads would stay in memory indefinitely.
    let mut stream = TimeoutWriter::new(stream);
    stream.set_timeout(Some(limits.write_timeout));

    let connection = hyper::server::conn::http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(limits.headers_within)
        .max_headers(HEADERS_MAX)
        .max_buf_size(HEADERS_MAX_BYTES)
        .serve_connection(TokioIo::new(Box::pin(stream)), TowerToHyperService::new(service));
    let mut connection = pin!(connection);
    tokio::select! {
        _ = connection.as_mut() => return,
        () = stop.cancelled() => connection.as_mut().graceful_shutdown(),
    }
    let _ = connection.await;
}
