//! A loopback TLS server that sends exactly the bytes it is given, because proxies and old Perl code send things that
//! no well-behaved library would.

use std::sync::{
    Arc, Mutex,
    atomic::{AtomicUsize, Ordering::SeqCst},
};

use pitlane::adapters::pve::CertificateFingerprint;
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use rustls::{
    ServerConfig,
    pki_types::{CertificateDer, PrivateKeyDer},
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    sync::Semaphore,
    task::JoinHandle,
};
use tokio_rustls::{TlsAcceptor, server::TlsStream};

/// What the server does with one request.
#[derive(Clone)]
pub enum RawServerAction {
    /// Sends these bytes and keeps the connection open.
    Respond(String),
    /// Sends these bytes and closes the connection.
    RespondAndClose(String),
    Close,
    /// Sends nothing, and waits until the client disconnects.
    Hang,
    /// Sends these headers, followed by an endless body.
    Flood(String),
    /// Waits for a permit of [`RawTlsServer::gate`], then responds.
    Gated(String),
}

type RawServerScript = dyn Fn(&RawRequest) -> RawServerAction + Send + Sync;

/// One request that the server received.
#[derive(Clone, Debug)]
pub struct RawRequest {
    /// The request line and the headers.
    pub head: String,
    /// The index of the request's connection, from 0.
    pub connection: usize,
    /// The index of the request on its connection, from 0.
    pub number: usize,
}

pub struct RawTlsServer {
    pub url: String,
    pub fingerprint: CertificateFingerprint,
    /// PEM of the authority that signed the server's certificate.
    pub authority: String,
    pub gate: Arc<Semaphore>,
    state: Arc<RawServerState>,
    accepting: JoinHandle<()>,
}

struct RawServerState {
    script: Box<RawServerScript>,
    requests: Mutex<Vec<RawRequest>>,
    in_flight: AtomicUsize,
    in_flight_peak: AtomicUsize,
    flooded_bytes: AtomicUsize,
    gate: Arc<Semaphore>,
}

impl Drop for RawTlsServer {
    fn drop(&mut self) {
        self.accepting.abort();
    }
}

impl RawTlsServer {
    pub async fn start_scripted(
        script: impl Fn(&RawRequest) -> RawServerAction + Send + Sync + 'static,
    ) -> RawTlsServer {
        RawTlsServer::start_at("127.0.0.1:0", "127.0.0.1", script).await.expect("a free port")
    }

    /// Starts a server at `address` with a certificate for `name`. This fails if the port is in use.
    pub async fn start_at(
        address: &str,
        name: &str,
        script: impl Fn(&RawRequest) -> RawServerAction + Send + Sync + 'static,
    ) -> std::io::Result<RawTlsServer> {
        let (authority, leaf, key) = generate_certificates(name);
        let fingerprint = CertificateFingerprint::from_certificate(&leaf);
        let config = ServerConfig::builder_with_provider(Arc::new(pitlane::net::tls::crypto_provider()))
            .with_safe_default_protocol_versions()
            .expect("ring speaks TLS 1.2 and 1.3")
            .with_no_client_auth()
            .with_single_cert(vec![leaf], key)
            .expect("the key fits its certificate");
        let listener = TcpListener::bind(address).await?;
        let url = format!("https://{}", listener.local_addr().expect("bound"));
        let gate = Arc::new(Semaphore::new(0));
        let state = Arc::new(RawServerState {
            script: Box::new(script),
            requests: Mutex::default(),
            in_flight: AtomicUsize::new(0),
            in_flight_peak: AtomicUsize::new(0),
            flooded_bytes: AtomicUsize::new(0),
            gate: gate.clone(),
        });
        let accepting = tokio::spawn(accept_connections(listener, TlsAcceptor::from(Arc::new(config)), state.clone()));
        Ok(RawTlsServer { url, fingerprint, authority, gate, state, accepting })
    }

    /// Starts a server that responds to every request with these bytes.
    pub async fn start_responding(bytes: &str) -> RawTlsServer {
        let action = RawServerAction::Respond(bytes.to_owned());
        RawTlsServer::start_scripted(move |_| action.clone()).await
    }

    /// Stops the server. The port is closed when this returns.
    pub async fn stop(&mut self) {
        self.accepting.abort();
        let _ = (&mut self.accepting).await;
    }

    pub fn received_requests(&self) -> Vec<RawRequest> {
        self.state.requests.lock().expect("no panic while held").clone()
    }

    /// Returns the number of requests in progress, and the highest it has been.
    pub fn in_flight(&self) -> (usize, usize) {
        (self.state.in_flight.load(SeqCst), self.state.in_flight_peak.load(SeqCst))
    }

    /// Returns how many bytes of an endless body the client has accepted.
    pub fn flooded_bytes(&self) -> usize {
        self.state.flooded_bytes.load(SeqCst)
    }
}

/// Formats a response as pveproxy writes it.
pub fn pveproxy_response(status: u16, reason: &str, body: &str) -> String {
    format!("HTTP/1.1 {status} {reason}\r\nServer: pve-api-daemon/3.0\r\nContent-Length: {}\r\n\r\n{body}", body.len())
}

fn generate_certificates(name: &str) -> (String, CertificateDer<'static>, PrivateKeyDer<'static>) {
    let authority_key = KeyPair::generate().expect("a key");
    let mut authority = CertificateParams::new(Vec::new()).expect("no names");
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let pem = authority.self_signed(&authority_key).expect("signed").pem();
    let key = KeyPair::generate().expect("a key");
    let leaf = CertificateParams::new(vec![name.to_owned()]).expect("a name or an address");
    let leaf = leaf.signed_by(&key, &Issuer::new(authority, authority_key)).expect("signed");
    (pem, leaf.der().clone(), PrivateKeyDer::try_from(key.serialize_der()).expect("a key in PKCS 8"))
}

async fn accept_connections(listener: TcpListener, tls: TlsAcceptor, state: Arc<RawServerState>) {
    for connection in 0.. {
        let Ok((stream, _)) = listener.accept().await else { return };
        tokio::spawn(serve_connection(stream, tls.clone(), state.clone(), connection));
    }
}

/// Serves one connection until the client disconnects or the script closes it. Errors are ignored.
async fn serve_connection(
    stream: TcpStream,
    tls: TlsAcceptor,
    state: Arc<RawServerState>,
    connection: usize,
) -> Option<()> {
    let mut stream = tls.accept(stream).await.ok()?;
    for number in 0.. {
        let head = read_request(&mut stream).await?;
        let seen = RawRequest { head, connection, number };
        let action = (state.script)(&seen);
        state.requests.lock().expect("no panic while held").push(seen);
        state.in_flight_peak.fetch_max(state.in_flight.fetch_add(1, SeqCst) + 1, SeqCst);
        let stays_open = perform_action(&mut stream, &action, &state).await;
        state.in_flight.fetch_sub(1, SeqCst);
        if !stays_open {
            // Close without a TLS close_notify, as a crashed worker would.
            return None;
        }
    }
    None
}

async fn perform_action(stream: &mut TlsStream<TcpStream>, action: &RawServerAction, state: &RawServerState) -> bool {
    match action {
        RawServerAction::Respond(bytes) => {
            stream.write_all(bytes.as_bytes()).await.is_ok() && stream.flush().await.is_ok()
        }
        RawServerAction::RespondAndClose(bytes) => {
            let _ = stream.write_all(bytes.as_bytes()).await;
            let _ = stream.flush().await;
            false
        }
        RawServerAction::Close => false,
        RawServerAction::Hang => {
            let _ = stream.read_u8().await;
            false
        }
        RawServerAction::Flood(head) => {
            let mut open = stream.write_all(head.as_bytes()).await.is_ok();
            while open {
                open = stream.write_all(&[b' '; 4096]).await.is_ok();
                state.flooded_bytes.fetch_add(4096, SeqCst);
            }
            false
        }
        RawServerAction::Gated(bytes) => {
            let permit = state.gate.acquire().await.expect("never closed");
            permit.forget();
            stream.write_all(bytes.as_bytes()).await.is_ok() && stream.flush().await.is_ok()
        }
    }
}

/// Returns the request line and headers. A body of known length is read and discarded.
async fn read_request(stream: &mut TlsStream<TcpStream>) -> Option<String> {
    let mut bytes = Vec::new();
    while !bytes.ends_with(b"\r\n\r\n") {
        bytes.push(stream.read_u8().await.ok()?);
    }
    let head = String::from_utf8(bytes).ok()?;
    let length = head.lines().find_map(|line| line.to_lowercase().strip_prefix("content-length:")?.trim().parse().ok());
    let mut body = vec![0; length.unwrap_or(0)];
    stream.read_exact(&mut body).await.ok()?;
    Some(head)
}
