//! Tests how pitlane's HTTP client treats certificates as operators typically create them with `openssl`, served on
//! loopback.

use std::path::Path;
use std::process::Command;
use std::sync::Arc;

use pitlane::net::http::{HttpClient, HttpClientSettings};
use pitlane::net::tls::{CertificateFingerprint, ClientCertificate, TlsTrust, crypto_provider};
use reqwest::Method;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::{RootCertStore, ServerConfig};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

/// A certificate and its private key, both in PEM format.
pub struct TestCertificate {
    pub pem: Vec<u8>,
    key: Vec<u8>,
}

pub fn generate_certificate(arguments: &[&str]) -> TestCertificate {
    let dir = tempfile::tempdir().expect("a directory");
    let ran = Command::new("openssl")
        .args(["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "key.pem", "-out", "cert.pem"])
        .args(arguments)
        .current_dir(dir.path())
        .output()
        .expect("openssl is there");
    assert!(ran.status.success(), "{}", String::from_utf8_lossy(&ran.stderr));
    let read = |name: &str| std::fs::read(Path::new(dir.path()).join(name)).expect("it was made");
    TestCertificate { pem: read("cert.pem"), key: read("key.pem") }
}

/// Uses `rcgen`, because `openssl` cannot create an expired certificate.
fn expired_certificate() -> TestCertificate {
    let mut params = rcgen::CertificateParams::new(vec!["localhost".to_owned()]).expect("a name");
    params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    params.not_after = rcgen::date_time_ymd(2020, 1, 1);
    let key = rcgen::KeyPair::generate().expect("a key");
    let certificate = params.self_signed(&key).expect("it signs itself");
    TestCertificate { pem: certificate.pem().into_bytes(), key: key.serialize_pem().into_bytes() }
}

/// Starts an HTTPS server that answers every request with `{}`, and returns its URL. If `clients` is given, clients
/// must present a certificate that it signed.
async fn start_https_server(made: &TestCertificate, clients: Option<&TestCertificate>) -> String {
    let acceptor = tls_acceptor(made, clients);
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("bound");
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let acceptor = acceptor.clone();
            tokio::spawn(async move {
                let Ok(mut stream) = acceptor.accept(stream).await else { return };
                let mut asked = [0; 4096];
                if stream.read(&mut asked).await.is_ok() {
                    let _ = stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}").await;
                    let _ = stream.flush().await;
                }
            });
        }
    });
    format!("https://localhost:{}/", address.port())
}

/// A TLS acceptor that presents this certificate. If `clients` is given, clients must present a certificate that it
/// signed.
pub fn tls_acceptor(made: &TestCertificate, clients: Option<&TestCertificate>) -> TlsAcceptor {
    pitlane::net::tls::install_crypto_provider();
    let chain = CertificateDer::pem_slice_iter(&made.pem).collect::<Result<Vec<_>, _>>().expect("PEM");
    let key = PrivateKeyDer::from_pem_slice(&made.key).expect("PEM");
    let builder = ServerConfig::builder_with_provider(crypto_provider().into())
        .with_safe_default_protocol_versions()
        .expect("TLS versions");
    let builder = match clients {
        None => builder.with_no_client_auth(),
        Some(clients) => {
            let mut roots = RootCertStore::empty();
            roots.add(CertificateDer::from_pem_slice(&clients.pem).expect("PEM")).expect("a certificate");
            let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), crypto_provider().into())
                .build()
                .expect("it has a root");
            builder.with_client_cert_verifier(verifier)
        }
    };
    TlsAcceptor::from(Arc::new(builder.with_single_cert(chain, key).expect("they belong together")))
}

async fn try_get(url: &str, trust: TlsTrust, certificate: Option<ClientCertificate>) -> Result<(), String> {
    let client = HttpClient::new(HttpClientSettings { trust, certificate, ..HttpClientSettings::default() })
        .map_err(|e| e.to_string())?;
    client.send(client.build_request(Method::GET, url)).await.map(drop).map_err(|why| why.to_string())
}

pub fn certificate_fingerprint(made: &TestCertificate) -> String {
    CertificateFingerprint::from_certificate(&CertificateDer::from_pem_slice(&made.pem).expect("PEM")).to_string()
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn a_self_signed_certificate_is_trusted_if_configured() {
    for (what, made, refused) in [
        ("as most people make it", generate_certificate(&["-subj", "/CN=localhost"]), None),
        ("with a name", generate_certificate(&["-subj", "/CN=x", "-addext", "subjectAltName=DNS:localhost"]), None),
        (
            "no authority",
            generate_certificate(&["-subj", "/CN=x", "-addext", "basicConstraints=critical,CA:FALSE"]),
            None,
        ),
        (
            "another name",
            generate_certificate(&["-subj", "/CN=x", "-addext", "subjectAltName=DNS:desk.example.org"]),
            Some("only valid for"),
        ),
        ("its time is over", expired_certificate(), Some("expired")),
    ] {
        let url = start_https_server(&made, None).await;
        let result = try_get(&url, TlsTrust::Authorities(made.pem.clone()), None).await;
        match refused {
            None => assert_eq!(result, Ok(()), "{what}"),
            Some(words) => assert!(result.as_ref().is_err_and(|why| why.contains(words)), "{what}: {result:?}"),
        }
        // A pinned fingerprint is accepted regardless of name and expiry. The error for an untrusted certificate shows
        // its fingerprint.
        let pin = certificate_fingerprint(&made);
        let by_pin = TlsTrust::from_config(None, std::slice::from_ref(&pin)).expect("a fingerprint");
        assert_eq!(try_get(&url, by_pin, None).await, Ok(()), "{what}");
        let result = try_get(&url, TlsTrust::System, None).await.expect_err("nobody vouches for it");
        assert!(result.starts_with("TLS fails: ") && result.contains(&pin), "{result}");
    }
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn configuring_one_certificate_does_not_trust_another() {
    let named = generate_certificate(&["-subj", "/CN=localhost"]);
    let other = generate_certificate(&["-subj", "/CN=localhost"]);
    let url = start_https_server(&other, None).await;
    let result = try_get(&url, TlsTrust::Authorities(named.pem), None).await.expect_err("it is another one");
    assert!(result.starts_with("TLS fails: ") && result.contains(&certificate_fingerprint(&other)), "{result}");
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn errors_explain_a_missing_client_certificate_or_a_plain_http_port() {
    let server = generate_certificate(&["-subj", "/CN=localhost"]);
    let ours = generate_certificate(&["-subj", "/CN=pitlane", "-addext", "basicConstraints=critical,CA:FALSE"]);
    let url = start_https_server(&server, Some(&ours)).await;
    let trust = TlsTrust::Authorities(server.pem.clone());
    let result = try_get(&url, trust.clone(), None).await.expect_err("it wants one");
    assert!(result.contains("name it as cert_file"), "{result}");
    let certificate = ClientCertificate { chain: ours.pem, key: ours.key };
    assert_eq!(try_get(&url, trust.clone(), Some(certificate)).await, Ok(()));

    let plain = crate::contracts::webhook_server::serve_on_loopback(axum::Router::new()).await;
    let result = try_get(&format!("https://{plain}/"), trust, None).await.expect_err("it speaks HTTP");
    assert!(result.contains("does not speak TLS on this port"), "{result}");
}
