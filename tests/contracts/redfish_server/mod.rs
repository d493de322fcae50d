//! A Redfish BMC on loopback, over TLS, with sessions and an event log. Tests change its state and count its requests.
//!
//! The trees in `tests/data/redfish` are written for these tests, after the vendors' documented ways; none is a
//! recording. A server is one task and a few kilobytes, and the module needs no other test code, so that a benchmark
//! can include it and start hundreds.

mod power;
mod requests;
mod vendors;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::{Arc, LazyLock, Mutex, MutexGuard};

use pitlane::net::tls::{CertificateFingerprint, crypto_provider};
pub use power::{POWER_PASSWORD, POWER_USER};
use rustls::ServerConfig;
use rustls::pki_types::PrivateKeyDer;
use serde_json::Value;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
pub use vendors::ServedVendor;

pub const USER: &str = "pitlane";
pub const PASSWORD: &str = "secret";
pub const SESSIONS: &str = "/redfish/v1/SessionService/Sessions";

/// One self-signed certificate for all servers.
static CERTIFICATE: LazyLock<(TlsAcceptor, CertificateFingerprint)> = LazyLock::new(|| {
    pitlane::net::tls::install_crypto_provider();
    let key = rcgen::KeyPair::generate().expect("a key");
    let params = rcgen::CertificateParams::new(vec!["localhost".to_owned()]).expect("a name");
    let certificate = params.self_signed(&key).expect("it signs itself").der().clone();
    let fingerprint = CertificateFingerprint::from_certificate(&certificate);
    let key = PrivateKeyDer::try_from(key.serialize_der()).expect("PKCS #8");
    let config = ServerConfig::builder_with_provider(crypto_provider().into())
        .with_safe_default_protocol_versions()
        .expect("TLS versions")
        .with_no_client_auth()
        .with_single_cert(vec![certificate], key);
    (TlsAcceptor::from(Arc::new(config.expect("they belong together"))), fingerprint)
});

/// What a path answers instead of its resource.
#[derive(Clone)]
pub enum BrokenAnswer {
    Status(u16, String),
    /// A body that never ends, as fast as the client takes it.
    Flood,
    /// A body that never ends, a byte a second.
    Drip,
    /// A page of entries whose next page is always a new one.
    EndlessPages,
}

pub struct ServedBmc {
    pub vendor: ServedVendor,
    pub tree: BTreeMap<String, Value>,
    /// The hardware log, oldest first.
    pub log: Vec<Value>,
    /// When the log has this many entries, a new one replaces the oldest.
    pub log_capacity: usize,
    pub log_page_size: usize,
    /// The log's collection has only links to its entries, as iLO 4's has.
    pub lists_only_links: bool,
    /// By path, with or without the query.
    pub broken: BTreeMap<String, BrokenAnswer>,
    /// Requests are accepted and never answered.
    pub hangs: bool,
    pub password: String,
    pub session_slots: usize,
    pub open_sessions: BTreeSet<usize>,
    pub logins: usize,
    /// The requests that carried a wrong password; a real BMC locks the account after a few.
    pub wrong_passwords: usize,
    /// The requests that carried the right password in place of a token.
    pub basic_requests: usize,
    /// The method and target of each request.
    pub requests: Vec<String>,
    pub power: power::ServedPower,
    next_entry_id: usize,
    /// The BMC's clock, in seconds after a day long ago. Each log entry advances it.
    clock: i64,
}

/// Dropping it closes the port.
pub struct RedfishServer {
    pub address: SocketAddr,
    state: Arc<Mutex<ServedBmc>>,
    task: JoinHandle<()>,
}

impl RedfishServer {
    pub async fn start(vendor: ServedVendor) -> Self {
        let state = Arc::new(Mutex::new(ServedBmc {
            vendor,
            tree: serde_json::from_str(vendor.tree_json()).expect("our own data"),
            log: Vec::new(),
            log_capacity: 4096,
            log_page_size: if vendor == ServedVendor::Dell { 50 } else { usize::MAX },
            lists_only_links: false,
            broken: BTreeMap::new(),
            hangs: false,
            password: PASSWORD.to_owned(),
            session_slots: 4,
            open_sessions: BTreeSet::new(),
            logins: 0,
            wrong_passwords: 0,
            basic_requests: 0,
            requests: Vec::new(),
            power: power::ServedPower::default(),
            next_entry_id: 1,
            clock: 0,
        }));
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let address = listener.local_addr().expect("it is bound");
        let router = axum::Router::new().fallback(requests::handle_request).with_state(Arc::clone(&state));
        let task = tokio::spawn(async move {
            let _ = axum::serve(TlsListener(listener), router).await;
        });
        Self { address, state, task }
    }

    pub fn lock_state(&self) -> MutexGuard<'_, ServedBmc> {
        self.state.lock().expect("no panic while held")
    }

    pub fn url(&self) -> String {
        format!("https://{}", self.address)
    }

    pub fn fingerprint(&self) -> CertificateFingerprint {
        served_fingerprint()
    }

    /// This BMC's entry in `bmc.nodes`. The file must hold [`PASSWORD`].
    pub fn format_config(&self, password_file: &str) -> String {
        let url = self.url();
        let fingerprint = self.fingerprint();
        format!("{{redfish: \"{url}\", user: {USER}, password_file: {password_file}, fingerprint: \"{fingerprint}\"}}")
    }

    /// Returns the requests since the last call.
    pub fn take_requests(&self) -> Vec<String> {
        std::mem::take(&mut self.lock_state().requests)
    }
}

impl Drop for RedfishServer {
    fn drop(&mut self) {
        self.task.abort();
    }
}

pub fn served_fingerprint() -> CertificateFingerprint {
    CERTIFICATE.1
}

/// Serves with the certificate of [`served_fingerprint`].
pub struct TlsListener(pub TcpListener);

impl axum::serve::Listener for TlsListener {
    type Io = TlsStream<TcpStream>;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (Self::Io, Self::Addr) {
        loop {
            if let Ok((stream, peer)) = self.0.accept().await
                && stream.set_nodelay(true).is_ok()
                && let Ok(stream) = CERTIFICATE.0.accept(stream).await
            {
                return (stream, peer);
            }
        }
    }

    fn local_addr(&self) -> std::io::Result<Self::Addr> {
        self.0.local_addr()
    }
}
