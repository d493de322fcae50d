//! Gives a simulated member another certificate, which a test can replace at any time.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use pitlane::net::tls::crypto_provider;
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

/// A certificate authority and its PEM. The test needs its own, because the simulated cluster does not expose its CA
/// key.
pub struct TestAuthority {
    issuer: Issuer<'static, KeyPair>,
    pub pem: String,
}

pub struct TestCertificate {
    pub tls: Arc<rustls::ServerConfig>,
    pub pem: String,
}

impl TestAuthority {
    pub fn new(name: &str) -> Self {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, name);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().expect("a key");
        let pem = params.self_signed(&key).expect("an authority").pem();
        Self { issuer: Issuer::new(params, key), pem }
    }

    /// A certificate that expires in `days` days; if negative, it has already expired.
    pub fn issue(&self, name: &str, days: i32) -> TestCertificate {
        let mut params = CertificateParams::new(vec![name.to_owned()]).expect("a name");
        let now = std::time::SystemTime::now();
        let day = Duration::from_secs(24 * 3600);
        params.not_before = (now - day * 400).into();
        params.not_after = match u32::try_from(days) {
            Ok(days) => (now + day * days).into(),
            Err(_) => (now - day * days.unsigned_abs()).into(),
        };
        let key = KeyPair::generate().expect("a key");
        let leaf = params.signed_by(&key, &self.issuer).expect("a leaf");
        let secret = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(key.serialize_der()));
        let tls = rustls::ServerConfig::builder_with_provider(crypto_provider().into())
            .with_safe_default_protocol_versions()
            .expect("TLS versions")
            .with_no_client_auth()
            .with_single_cert(vec![leaf.der().clone()], secret);
        TestCertificate { tls: Arc::new(tls.expect("a certificate")), pem: leaf.pem() }
    }
}

/// Starts a proxy to `target` that presents whichever certificate `tls` currently holds. Returns its address.
pub async fn start_tls_proxy(
    listen_address: &str,
    tls: tokio::sync::watch::Receiver<Arc<rustls::ServerConfig>>,
    target: SocketAddr,
    ca: String,
) -> SocketAddr {
    let listener = TcpListener::bind(listen_address).await.expect("a free port");
    let address = listener.local_addr().expect("bound");
    let mut roots = rustls::RootCertStore::empty();
    for root in parse_pem_certificates(&ca) {
        roots.add(root).expect("an authority");
    }
    let client = rustls::ClientConfig::builder_with_provider(crypto_provider().into())
        .with_safe_default_protocol_versions()
        .expect("TLS versions")
        .with_root_certificates(roots)
        .with_no_client_auth();
    let client = tokio_rustls::TlsConnector::from(Arc::new(client));
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let acceptor = TlsAcceptor::from(tls.borrow().clone());
            let client = client.clone();
            tokio::spawn(async move {
                let Ok(mut outer) = acceptor.accept(stream).await else { return };
                let Ok(inner) = TcpStream::connect(target).await else { return };
                let name = rustls::pki_types::ServerName::try_from("127.0.0.1").expect("a name");
                let Ok(mut inner) = client.connect(name, inner).await else { return };
                let _ = tokio::io::copy_bidirectional(&mut outer, &mut inner).await;
            });
        }
    });
    address
}

fn parse_pem_certificates(pem: &str) -> Vec<CertificateDer<'static>> {
    use rustls::pki_types::pem::PemObject;
    CertificateDer::pem_slice_iter(pem.as_bytes()).map(|one| one.expect("a certificate")).collect()
}
