//! Tests the real Proxmox transport against a real socket: TLS, pinning, reason phrases, broken connections and limits.

use std::{io::Write, sync::Arc, time::Duration};

use pitlane::adapters::pve::{
    ApiToken, CertificateFingerprint, HttpsTransport, MemberRoute, PveCallLimits, PveClient, PveConnectionLimits,
    PveEndpoint, PveError, PveRefusal, TlsTrust, TransportError,
    calls::{self, QemuMigrationOptions},
    error::{CredentialsProblem, ProxyFailure},
};
use pitlane::net::http::HttpCallError;

use crate::contracts::pve_server::{RawServerAction, RawTlsServer, pveproxy_response};

/// For calls that must end before it, even on a busy machine.
const GENEROUS_TIMEOUT: Duration = Duration::from_secs(60);
const VERSION_BODY: &str = r#"{"data":{"version":"9.2.11","release":"9.2"}}"#;
const TASK_BODY: &str = r#"{"data":"UPID:pve1:0000012B:00043B30:6B02228B:qmigrate:100:pitlane@pve!ctl:"}"#;

fn version_response() -> String {
    pveproxy_response(200, "OK", VERSION_BODY)
}

fn client_for(servers: &[(&RawTlsServer, TlsTrust)]) -> PveClient {
    let limits = PveCallLimits { deadline: GENEROUS_TIMEOUT, ..PveCallLimits::default() };
    let connection = PveConnectionLimits { connect: GENEROUS_TIMEOUT, body_bytes_max: 64 * 1024 };
    let number = |(i, (server, trust)): (usize, &(&RawTlsServer, TlsTrust))| {
        (PveEndpoint::new(format!("pve{}", i + 1), server.url.as_str()), trust.clone())
    };
    let endpoints: Vec<(PveEndpoint, TlsTrust)> = servers.iter().enumerate().map(number).collect();
    let https = HttpsTransport::new(endpoints.iter().map(|(e, t)| (e, t)), connection).expect("the trust is good");
    let endpoints = endpoints.into_iter().map(|(endpoint, _)| endpoint).collect();
    PveClient::new(endpoints, Arc::new(https), ApiToken::new("pitlane@pve!ctl", "a%b"), limits)
}

fn pinned_trust(server: &RawTlsServer) -> TlsTrust {
    TlsTrust::Pinned(vec![server.fingerprint])
}

async fn get_version(client: &PveClient) -> Result<String, PveError> {
    client.send_call(&calls::api_version(), &MemberRoute::default()).await.map(|answer| answer.value.version.0)
}

async fn request_migration(client: &PveClient) -> Result<String, PveError> {
    let call =
        calls::migrate_qemu("pve1", 100, &QemuMigrationOptions { target: "pve2", ..QemuMigrationOptions::default() });
    client.send_call(&call, &MemberRoute::default()).await.map(|answer| answer.value.0)
}

#[tokio::test]
async fn a_pinned_certificate_is_trusted_and_the_token_is_sent() {
    let server = RawTlsServer::start_responding(&version_response()).await;
    let other: CertificateFingerprint = "AA".repeat(32).parse().expect("64 digits");
    let trust = TlsTrust::Pinned(vec![other, server.fingerprint]);
    assert_eq!(get_version(&client_for(&[(&server, trust)])).await.expect("answered"), "9.2.11");
    let head = &server.received_requests()[0].head.to_lowercase();
    assert!(head.starts_with("get /api2/json/version http/1.1\r\n"), "{head}");
    assert!(head.contains("authorization: pveapitoken=pitlane@pve!ctl=a%25b\r\n"), "{head}");
}

#[tokio::test]
async fn another_certificate_is_refused_by_name_and_nothing_is_sent() {
    let server = RawTlsServer::start_responding(&version_response()).await;
    let wrong: CertificateFingerprint = "AA".repeat(32).parse().expect("64 digits");
    let error = get_version(&client_for(&[(&server, TlsTrust::Pinned(vec![wrong]))])).await.expect_err("not pinned");
    assert!(error.to_string().contains(&server.fingerprint.to_string()), "{error}");
    let PveError::Unreachable { attempts, .. } = error else { panic!("not sent: {error:?}") };
    assert!(matches!(&attempts[..], [TransportError { failure: HttpCallError::NotPinned(_), .. }]), "{attempts:?}");
    assert_eq!(server.received_requests().len(), 0);
}

#[tokio::test]
async fn an_authority_from_a_file_is_trusted_and_a_foreign_one_is_not() {
    let server = RawTlsServer::start_responding(&version_response()).await;
    let stranger = RawTlsServer::start_responding(&version_response()).await;
    for (pem, good) in [(&server.authority, true), (&stranger.authority, false)] {
        let mut file = tempfile::NamedTempFile::new().expect("a file");
        file.write_all(pem.as_bytes()).expect("written");
        let client = client_for(&[(&server, TlsTrust::File(file.path().to_owned()))]);
        let answer = get_version(&client).await;
        match answer {
            Ok(version) => assert!(good && version == "9.2.11"),
            Err(error) => assert!(!good && error.to_string().contains("certificate"), "{error}"),
        }
    }
    let by_system = get_version(&client_for(&[(&server, TlsTrust::System)])).await;
    assert!(by_system.is_err(), "signed by no public authority");
}

#[tokio::test]
async fn the_text_of_an_error_is_found_in_the_reason_phrase() {
    let missing = RawTlsServer::start_responding(&pveproxy_response(401, "No ticket", "")).await;
    let error = get_version(&client_for(&[(&missing, pinned_trust(&missing))])).await.expect_err("401");
    assert!(matches!(error, PveError::NotAuthenticated { credentials: CredentialsProblem::Missing, .. }), "{error:?}");

    let wrong = RawTlsServer::start_responding(&pveproxy_response(401, "Authentication failed!", "")).await;
    let error = get_version(&client_for(&[(&wrong, pinned_trust(&wrong))])).await.expect_err("401");
    assert!(matches!(error, PveError::NotAuthenticated { credentials: CredentialsProblem::NotAccepted, .. }));

    let locked =
        RawTlsServer::start_responding(&pveproxy_response(500, "VM is locked (backup)", "{\"data\":null}")).await;
    let error = request_migration(&client_for(&[(&locked, pinned_trust(&locked))])).await.expect_err("500");
    assert_eq!(error.refusal_reason(), Some(PveRefusal::Locked));
}

#[tokio::test]
async fn a_595_leaves_the_outcome_of_a_write_unknown_and_it_is_sent_once() {
    let server = RawTlsServer::start_responding(&pveproxy_response(595, "Connection refused", "")).await;
    let client = client_for(&[(&server, pinned_trust(&server))]);
    let error = get_version(&client).await.expect_err("595");
    assert!(matches!(error, PveError::Proxy { failure: ProxyFailure::NotConnected, .. }), "{error:?}");
    let error = request_migration(&client).await.expect_err("595");
    assert!(error.is_outcome_unknown(), "{error:?}");
    assert_eq!(server.received_requests().iter().filter(|seen| seen.head.starts_with("POST")).count(), 1);
}

/// Starts a server that closes its first connection on the second request, as if that connection had been idle too
/// long.
async fn start_closing_server() -> RawTlsServer {
    RawTlsServer::start_scripted(|seen| match (seen.connection, seen.number) {
        (0, 1) => RawServerAction::Close,
        _ if seen.head.starts_with("POST") => RawServerAction::Respond(pveproxy_response(200, "OK", TASK_BODY)),
        _ => RawServerAction::Respond(version_response()),
    })
    .await
}

#[tokio::test]
async fn a_read_survives_a_connection_that_was_closed_meanwhile() {
    let server = start_closing_server().await;
    let client = client_for(&[(&server, pinned_trust(&server))]);
    for _ in 0..2 {
        assert_eq!(get_version(&client).await.expect("answered"), "9.2.11");
    }
    let connections: Vec<usize> = server.received_requests().iter().map(|seen| seen.connection).collect();
    assert_eq!(connections, [0, 0, 1]);
}

#[tokio::test]
async fn a_write_on_a_closed_connection_is_unknown_and_not_repeated() {
    let server = start_closing_server().await;
    let client = client_for(&[(&server, pinned_trust(&server))]);
    get_version(&client).await.expect("answered");
    let error = request_migration(&client).await.expect_err("closed");
    assert!(error.is_outcome_unknown(), "{error:?}");
    assert_eq!(server.received_requests().len(), 2);
}

#[tokio::test]
async fn an_endpoint_that_refuses_connections_is_skipped_even_for_a_write() {
    let server = RawTlsServer::start_responding(&pveproxy_response(200, "OK", TASK_BODY)).await;
    let mut gone = RawTlsServer::start_responding(&version_response()).await;
    let client = client_for(&[(&gone, pinned_trust(&gone)), (&server, pinned_trust(&server))]);
    gone.stop().await;
    let alone = self::client_for(&[(&gone, pinned_trust(&gone))]);
    let error = get_version(&alone).await.expect_err("nobody listens");
    assert!(error.to_string().contains("refused") && !error.to_string().contains("127.0.0.1"), "{error}");
    assert!(request_migration(&client).await.expect("taken by the second").starts_with("UPID:pve1:"));
}

#[tokio::test]
async fn a_body_beyond_the_limit_is_not_read_to_its_end() {
    let announced = "HTTP/1.1 200 OK\r\nContent-Length: 100000000\r\n\r\n";
    let endless = "HTTP/1.1 200 OK\r\n\r\n";
    for head in [announced, endless] {
        let server = RawTlsServer::start_scripted(move |_| RawServerAction::Flood(head.to_owned())).await;
        let error = get_version(&client_for(&[(&server, pinned_trust(&server))])).await.expect_err("too large");
        assert!(matches!(error, PveError::TooLarge { limit: 65536, .. }), "{error:?}");
        // Allow for the kernel's socket buffers. 100 MB would mean that the client kept reading.
        assert!(server.flooded_bytes() < 20_000_000, "{}", server.flooded_bytes());
    }
}

#[tokio::test]
async fn a_response_that_is_not_from_proxmox_is_an_error() {
    let login_page = pveproxy_response(200, "OK", "<html>please log in</html>");
    let elsewhere = "HTTP/1.1 301 Moved\r\nLocation: https://127.0.0.1:1/\r\nContent-Length: 0\r\n\r\n".to_owned();
    for bytes in [login_page, elsewhere] {
        let server = RawTlsServer::start_responding(&bytes).await;
        let error = get_version(&client_for(&[(&server, pinned_trust(&server))])).await.expect_err("nonsense");
        assert!(matches!(error, PveError::BadResponse { .. }), "{error:?}");
        assert_eq!(server.received_requests().len(), 1, "redirects are not followed");
    }
    let server =
        RawTlsServer::start_scripted(|_| RawServerAction::RespondAndClose("220 mail.example ESMTP\r\n".to_owned()))
            .await;
    let error = get_version(&client_for(&[(&server, pinned_trust(&server))])).await.expect_err("not HTTP");
    assert!(matches!(error, PveError::Connection { .. }), "{error:?}");
}

#[tokio::test]
async fn one_node_never_has_more_than_two_calls_to_execute() {
    let server =
        RawTlsServer::start_scripted(|_| RawServerAction::Gated(pveproxy_response(200, "OK", VERSION_BODY))).await;
    let client = Arc::new(client_for(&[(&server, pinned_trust(&server))]));
    let calls: Vec<_> = (0..6)
        .map(|_| {
            let client = client.clone();
            tokio::spawn(async move {
                client.send_call(&calls::node_version("pve9"), &MemberRoute::default()).await.is_ok()
            })
        })
        .collect();
    let full = async {
        while server.in_flight().0 < 2 {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(GENEROUS_TIMEOUT, full).await.expect("two calls arrive");
    server.gate.add_permits(6);
    for call in calls {
        assert!(call.await.expect("no panic"));
    }
    assert_eq!(server.in_flight().1, 2);
}

mod timed {
    use super::*;

    #[tokio::test]
    #[ignore = "needs an idle machine: tests/run timed"]
    async fn a_silent_server_costs_the_deadline_and_no_more() {
        let server = RawTlsServer::start_scripted(|_| RawServerAction::Hang).await;
        let endpoint = PveEndpoint::new("pve1", server.url.as_str());
        let trust = pinned_trust(&server);
        let https = HttpsTransport::new([(&endpoint, &trust)], PveConnectionLimits::default()).expect("good");
        let limits = PveCallLimits { deadline: Duration::from_millis(300), ..PveCallLimits::default() };
        let client = PveClient::new(vec![endpoint], Arc::new(https), ApiToken::new("a@b!c", "d"), limits);
        let started = std::time::Instant::now();
        let error = get_version(&client).await.expect_err("silence");
        assert!(matches!(error, PveError::TooSlow { .. }), "{error:?}");
        assert!(request_migration(&client).await.expect_err("silence").is_outcome_unknown());
        assert!(started.elapsed() < Duration::from_secs(3), "{:?}", started.elapsed());
    }
}
