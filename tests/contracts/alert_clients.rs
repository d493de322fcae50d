//! Tests client certificates in place of a token, over real TLS with pitlane's own HTTP client: which clients may
//! deliver alerts, and which are refused.

use std::path::Path;
use std::sync::Arc;

use pitlane::adapters::alertmanager::{IntakeLimits, WebhookIntake, WebhookState, WebhookTokens, webhook_router};
use pitlane::adapters::store;
use pitlane::model::api::access::KnownClient;
use pitlane::model::roles::Role;
use pitlane::net::http::{HttpClient, HttpClientSettings};
use pitlane::net::tls::{ClientCertificate, TlsTrust};
use pitlane::web::{BoundListener, CertificateClients, load_tls_config, serve_http};
use rcgen::{BasicConstraints, CertificateParams, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose};
use reqwest::Method;
use tokio_util::sync::CancellationToken;

use super::webhook_server::TestWallClock;

struct TestCertAuthority {
    issuer: Issuer<'static, KeyPair>,
    pem: String,
}

fn new_authority() -> TestCertAuthority {
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    let key = KeyPair::generate().expect("a key");
    let pem = params.self_signed(&key).expect("an authority").pem();
    TestCertAuthority { issuer: Issuer::new(params, key), pem }
}

/// Returns a certificate and its key, both in PEM.
fn issue_leaf(authority: &TestCertAuthority, name: &str, purpose: ExtendedKeyUsagePurpose) -> (String, String) {
    let mut params = CertificateParams::new(vec![name.to_owned()]).expect("a name");
    params.extended_key_usages = vec![purpose];
    let key = KeyPair::generate().expect("a key");
    let leaf = params.signed_by(&key, &authority.issuer).expect("a leaf");
    (leaf.pem(), key.serialize_pem())
}

fn write_file(dir: &Path, name: &str, text: &str) -> std::path::PathBuf {
    let path = dir.join(name);
    std::fs::write(&path, text).expect("writable");
    path
}

#[tokio::test(flavor = "multi_thread")]
async fn without_a_token_only_a_known_certificate_may_deliver_alerts() {
    pitlane::net::tls::install_crypto_provider();
    let dir = tempfile::tempdir().expect("a directory");
    let ours = new_authority();
    let theirs = new_authority();
    let (cert, key) = issue_leaf(&ours, "localhost", ExtendedKeyUsagePurpose::ServerAuth);
    let tls = load_tls_config(
        &write_file(dir.path(), "cert.pem", &cert),
        &write_file(dir.path(), "key.pem", &key),
        Some(&write_file(dir.path(), "clients.pem", &ours.pem)),
    )
    .expect("a good configuration");
    let known = |name: &str, role| (name.to_owned(), KnownClient { name: name.to_owned(), role });
    let clients = CertificateClients::from_names(vec![
        known("am1.example.org", Role::Alerts),
        known("192.0.2.7", Role::Alerts),
        known("alice.example.org", Role::Operate),
    ])
    .expect("names");
    let listening = BoundListener::bind(([127, 0, 0, 1], 0).into(), Some((tls, clients))).await.expect("binds");
    let port = listening.address.port();
    let store = store::open_store(&dir.path().join("state"), Arc::new(TestWallClock)).expect("opens");
    let receiver = WebhookState {
        store: Arc::new(store),
        clock: Arc::new(TestWallClock),
        wake: Arc::default(),
        intake: Arc::new(WebhookIntake::new(IntakeLimits::default(), Arc::default())),
        tokens: WebhookTokens::default(),
        on_outcome: Arc::new(|_| {}),
    };
    let stop = CancellationToken::new();
    let serving = tokio::spawn(serve_http(listening, webhook_router(receiver), stop.clone()));

    let client = ExtendedKeyUsagePurpose::ClientAuth;
    let server = ExtendedKeyUsagePurpose::ServerAuth;
    for (shown, expected) in [
        (Some(issue_leaf(&ours, "am1.example.org", client.clone())), Some(200)),
        (Some(issue_leaf(&ours, "AM1.example.org", client.clone())), Some(200)),
        (Some(issue_leaf(&ours, "192.0.2.7", client.clone())), Some(200)),
        // A known client whose role may not deliver alerts.
        (Some(issue_leaf(&ours, "alice.example.org", client.clone())), Some(401)),
        // Signed by the trusted authority, but not known clients.
        (Some(issue_leaf(&ours, "am2.example.org", client.clone())), Some(401)),
        (Some(issue_leaf(&ours, "am1.example.org.evil.example", client.clone())), Some(401)),
        (Some(issue_leaf(&ours, "192.0.2.8", client.clone())), Some(401)),
        (None, Some(401)),
        // Not a client certificate, or signed by another authority: the TLS handshake fails.
        (Some(issue_leaf(&ours, "am1.example.org", server)), None),
        (Some(issue_leaf(&theirs, "am1.example.org", client)), None),
    ] {
        let shows = shown.is_some();
        let own = |(cert, key): (String, String)| ClientCertificate { chain: cert.into(), key: key.into() };
        let trust = TlsTrust::Authorities(ours.pem.clone().into());
        let settings = HttpClientSettings { trust, certificate: shown.map(own), ..HttpClientSettings::default() };
        let client = HttpClient::new(settings).expect("a client");
        let request = client.build_request(Method::POST, format!("https://localhost:{port}/alerts/alertmanager"));
        let answer = client.send(request.body(r#"{"version":"4","alerts":[]}"#)).await;
        assert_eq!(answer.ok().map(|a| a.status().as_u16()), expected, "shows a certificate: {shows}");
    }
    stop.cancel();
    serving.await.expect("ends");
}

#[test]
fn a_certificate_with_the_key_of_another_is_refused() {
    let ours = new_authority();
    let (cert, _) = issue_leaf(&ours, "pitlane.example.org", ExtendedKeyUsagePurpose::ClientAuth);
    let (_, key) = issue_leaf(&ours, "pitlane.example.org", ExtendedKeyUsagePurpose::ClientAuth);
    let certificate = Some(ClientCertificate { chain: cert.into(), key: key.into() });
    let refused = HttpClient::new(HttpClientSettings { certificate, ..HttpClientSettings::default() });
    let why = refused.err().expect("the key is not the certificate's").to_string();
    assert!(why.starts_with("the client certificate cannot be used: "), "{why}");
}

#[test]
fn an_unusable_ca_file_or_client_name_is_refused() {
    let dir = tempfile::tempdir().expect("a directory");
    let ours = new_authority();
    let (cert, key) = issue_leaf(&ours, "localhost", ExtendedKeyUsagePurpose::ServerAuth);
    let cert = write_file(dir.path(), "cert.pem", &cert);
    let key = write_file(dir.path(), "key.pem", &key);
    let empty = write_file(dir.path(), "empty.pem", "");
    let error = load_tls_config(&cert, &key, Some(&empty)).expect_err("no authority");
    assert!(error.to_string().contains("empty.pem"), "{error}");
    let nobody = KnownClient { name: "x".to_owned(), role: Role::Read };
    assert!(CertificateClients::from_names(vec![("not a name".to_owned(), nobody)]).is_err());
}
