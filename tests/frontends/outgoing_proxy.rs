//! A channel or ticket system uses its proxy, nothing else does, and no output has the proxy's password.

use std::fs;
use std::path::Path;
use std::sync::{Arc, Mutex};

use pitlane::model::time::Time;
use pitlane::net::tls::crypto_provider;
use pitlane::sim::SimCluster;
use rustls::pki_types::PrivateKeyDer;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

use super::run_pitlane;
use crate::contracts::notify_services::start_fake_service;
use crate::end_to_end::site::TestSite;

const LOGIN: &str = "alice:s3cret%40";
const LOGIN_IN_BASE64: &str = "YWxpY2U6czNjcmV0QA==";
/// Nothing listens there, so only the proxy can answer for it.
const SERVICE: &str = "127.0.0.1:1";

/// A proxy that needs [`LOGIN`]. It also plays the HTTPS service at the end of the tunnel.
struct TunnelProxy {
    address: String,
    service_certificate: String,
    tunnelled_requests: Arc<Mutex<Vec<String>>>,
}

#[tokio::test(flavor = "multi_thread")]
async fn a_notice_is_tunnelled_and_the_certificate_of_the_service_is_checked() {
    let proxy = start_tunnel_proxy().await;
    let dir = tempfile::tempdir().expect("a directory");
    fs::write(dir.path().join("ca.pem"), &proxy.service_certificate).expect("writable");
    fs::write(dir.path().join("proxy"), format!("http://{LOGIN}@{}\n", proxy.address)).expect("writable");
    fs::write(dir.path().join("old"), format!("http://alice:s3cret@{}\n", proxy.address)).expect("writable");
    let send = |keys: &str| send_test_notice(dir.path(), &format!("webhook: 'https://{SERVICE}/hook', {keys}"));

    for template in ["", ", template: slack"] {
        let (code, text) = send(&format!("proxy_file: proxy, ca_file: ca.pem{template}"));
        assert_eq!(code, 0, "{text}");
    }

    let (code, text) = send("proxy_file: old, ca_file: ca.pem");
    assert!(code == 1 && text.contains(&format!("required, through the proxy {}", proxy.address)), "{text}");
    let (code, text) = send(&format!("proxy_file: proxy, fingerprint: {}", "ab".repeat(32)));
    assert!(code == 1 && text.contains("certificate"), "{text}");

    let requests = proxy.tunnelled_requests.lock().expect("not poisoned");
    assert_eq!(requests.len(), 2);
    assert!(requests.iter().all(|it| it.starts_with("POST /hook") && !it.contains(LOGIN_IN_BASE64)), "{requests:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ticket_system_uses_its_proxy_and_the_cluster_does_not() {
    let site = TestSite::new(SimCluster::builder(3).starting_at(Time::now()).build(), 1.0).await;
    site.write_file("desk.token", "abc");

    for system in [
        "kind: rt, queue: Hardware, token_file: desk.token",
        "kind: http, template: gitlab, values: {project: '1'}, secret_files: {token: desk.token}",
    ] {
        let (proxy, arrived) = start_fake_service(|_| (403, None, String::new())).await;
        let tickets = format!("{system}, url: 'https://{SERVICE}', proxy: '{proxy}'");
        site.write_config(&format!("name: lab\nceph: {{setup: none}}\ntickets: {{{tickets}}}\n"));

        let doctor = site.run_cli("alice", &["doctor"]).await;
        assert!(doctor.out.contains("through the proxy"), "{doctor:?}");
        let check = site.run_cli("alice", &["check", "pve1"]).await;
        assert_eq!(check.code, 0, "{check:?}");

        let arrived = arrived.lock().expect("not poisoned");
        assert!(!arrived.is_empty() && arrived.iter().all(|request| request.path == SERVICE), "{arrived:?}");
    }
}

#[test]
fn a_wrong_proxy_is_reported_without_its_password() {
    let dir = tempfile::tempdir().expect("a directory");
    let assert_mistake = |channel: &str, expected: &str| {
        let (code, text) = check_channel(dir.path(), channel, &[]);
        assert!(code != 0 && text.contains("pitlane.yaml:1:") && text.contains(expected), "{channel}: {text}");
    };
    let webhook = "webhook: 'https://chat.example'";

    for url in [
        "alice:s3cret@proxy.example:3128",
        "socks5://alice:s3cret@proxy.example:1080",
        "http://alice:s3cret@proxy.example:99999",
        "http://s3cret:12/3@proxy.example",
        "http://s3cret:12#3@proxy.example",
        "http://alice:s3cret",
    ] {
        fs::write(dir.path().join("proxy"), url).expect("writable");
        assert_mistake(&format!("{webhook}, proxy_file: proxy"), "not the URL of an HTTP proxy");
    }

    assert_mistake(&format!("{webhook}, proxy: 'http://{LOGIN}@proxy.example'"), "name it in proxy_file");
    assert_mistake(&format!("{webhook}, proxy_file: 'http://{LOGIN}@proxy.example'"), "proxy_file");
    assert_mistake("webhook: 'http://localhost/hook', proxy: 'http://proxy.example'", "on loopback");
    let smtp = "smtp: {host: mail.example, from: a@example.org, to: [b@example.org]}";
    assert_mistake(&format!("{smtp}, proxy: 'http://proxy.example'"), "mail does not go through");
}

fn send_test_notice(dir: &Path, channel: &str) -> (i32, String) {
    tokio::task::block_in_place(|| check_channel(dir, channel, &["--send"]))
}

/// Returns the exit code and the output of `config check`, and fails if that has the password.
fn check_channel(dir: &Path, channel: &str, options: &[&str]) -> (i32, String) {
    fs::write(dir.join("pitlane.yaml"), format!("notify: {{channels: {{chat: {{{channel}}}}}}}\n")).expect("writable");
    let (code, out, err) = run_pitlane(dir, &[&["config", "check", "--config", "pitlane.yaml"], options].concat());

    let text = out + &err;
    assert!(!text.contains("s3cret") && !text.contains(LOGIN_IN_BASE64), "{text}");
    (code, text)
}

async fn start_tunnel_proxy() -> TunnelProxy {
    pitlane::net::tls::install_crypto_provider();
    let issued = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).expect("a certificate");
    let key = PrivateKeyDer::Pkcs8(issued.signing_key.serialize_der().into());
    let tls = rustls::ServerConfig::builder_with_provider(crypto_provider().into())
        .with_safe_default_protocol_versions()
        .expect("TLS versions")
        .with_no_client_auth()
        .with_single_cert(vec![issued.cert.der().clone()], key);
    let acceptor = TlsAcceptor::from(Arc::new(tls.expect("the key fits")));

    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("bound").to_string();
    let requests: Arc<Mutex<Vec<String>>> = Arc::default();
    let proxy = TunnelProxy { address, service_certificate: issued.cert.pem(), tunnelled_requests: requests.clone() };

    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let head = read_request_head(&mut stream).await;
            assert!(head.starts_with(&format!("CONNECT {SERVICE} ")), "{head}");
            if !head.contains(LOGIN_IN_BASE64) {
                stream.write_all(b"HTTP/1.1 407 Proxy Authentication Required\r\n\r\n").await.expect("open");
                continue;
            }
            stream.write_all(b"HTTP/1.1 200 Connection established\r\n\r\n").await.expect("open");

            let Ok(mut tunnel) = acceptor.accept(stream).await else { continue };
            let request = read_request_head(&mut tunnel).await;
            requests.lock().expect("not poisoned").push(request);
            tunnel.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok").await.expect("open");
            // Closing with an unread body would reset the connection.
            let _ = tunnel.read_to_end(&mut Vec::new()).await;
        }
    });
    proxy
}

async fn read_request_head(stream: &mut (impl AsyncRead + Unpin)) -> String {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        head.push(stream.read_u8().await.expect("a whole request").into());
    }
    head
}
