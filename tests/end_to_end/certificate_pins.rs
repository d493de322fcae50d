//! `doctor`, `status`, the log and the metrics warn about a pinned certificate that expires soon or was replaced, while
//! the cluster is still reachable. The loop itself never queries the affected members.

use std::sync::Arc;

use jiff::ToSpan as _;
use pitlane::model::ids::NodeName;
use pitlane::net::tls::{CertificateFingerprint, crypto_provider};
use rcgen::{CertificateParams, DnType, Issuer, KeyPair};
use rustls::ServerConfig;
use rustls::pki_types::PrivateKeyDer;
use serde_json::Value;
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

use super::site::{EVENT_TIMEOUT, TestSite, small_cluster};

/// A server that only completes TLS handshakes, with its own certificate.
pub struct TlsTestServer {
    pub url: String,
    pin: String,
    /// The certificate's expiry date, such as `2027-01-31`.
    expires_on: String,
}

pub async fn start_tls_server(days: i32, self_signed: bool) -> TlsTestServer {
    let day = jiff::Timestamp::now().to_zoned_datetime(jiff::tz::TimeZone::UTC).date() + days.days();
    let mut params = CertificateParams::new(["pve.example.org".to_owned()]).expect("a name");
    params.distinguished_name.push(DnType::CommonName, "pve.example.org");
    params.not_after = rcgen::date_time_ymd(day.year().into(), day.month().unsigned_abs(), day.day().unsigned_abs());
    let key = KeyPair::generate().expect("a key");
    let authority = Issuer::new(CertificateParams::default(), KeyPair::generate().expect("a key"));
    let certificate = if self_signed { params.self_signed(&key) } else { params.signed_by(&key, &authority) };
    let certificate = certificate.expect("it is signed").der().clone();
    let pin = CertificateFingerprint::from_certificate(&certificate).to_string();
    let key = PrivateKeyDer::Pkcs8(key.serialize_der().into());
    let config = ServerConfig::builder_with_provider(crypto_provider().into())
        .with_safe_default_protocol_versions()
        .expect("TLS versions")
        .with_no_client_auth()
        .with_single_cert(vec![certificate], key);
    let acceptor = TlsAcceptor::from(Arc::new(config.expect("the key fits")));
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("loopback has free ports");
    let url = format!("https://{}", listener.local_addr().expect("it is bound"));
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let _ = acceptor.accept(stream).await;
        }
    });
    TlsTestServer { url, pin, expires_on: day.to_string() }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn an_expiring_or_replaced_pin_is_reported_by_doctor_and_the_service() {
    let mut site = TestSite::new(small_cluster(1), 1.0).await;
    let soon = start_tls_server(40, false).await;
    let later = start_tls_server(60, false).await;
    let own = start_tls_server(10, true).await;
    let renewed = start_tls_server(90, false).await;
    let first = NodeName::from("pve1");
    let members = [
        ("pve1", &site.api.endpoints[&first], &site.api.fingerprints[&first]),
        ("soon", &soon.url, &soon.pin),
        ("later", &later.url, &later.pin),
        ("own", &own.url, &own.pin),
        ("renewed", &renewed.url, &soon.pin),
    ];
    let endpoints = members.map(|(node, url, _)| format!("{{node: {node}, url: \"{url}\"}}")).join(", ");
    let pins = members.map(|(node, _, pin)| format!("{node}: [\"{pin}\"]")).join(", ");
    site.write_config("mode: observe\nceph: {setup: none}\n");
    let pinned = format!("proxmox: {{token_file: pve, endpoints: [{endpoints}], fingerprints: {{{pins}}}}}\n");
    let config = std::fs::read_to_string(site.path("pitlane.yaml")).expect("it was written");
    site.write_file("pitlane.yaml", &config.replace(&site.proxmox_section(), &pinned));
    site.start_service().await;

    let expires = |name: &str, server: &TlsTestServer| format!("of {name} expires on {}", server.expires_on);
    let replaced = format!("renewed shows a certificate that is not pinned, SHA-256 {}", renewed.pin);
    let found: Value = serde_json::from_str(&site.run_cli("alice", &["--json", "doctor"]).await.out).expect("JSON");
    for (list, words) in [
        ("missing", expires("soon", &soon)),
        ("missing", replaced.clone()),
        ("expiring", expires("later", &later)),
        ("expiring", expires("own", &own)),
    ] {
        assert!(found[list].to_string().contains(&words), "{words} is not in {list}: {found}");
    }

    // The warnings appear only after the next turn, so trigger one with a request.
    let status = async || {
        site.run_cli("alice", &["resume"]).await;
        site.run_cli("bob", &["status"]).await.out
    };
    let said = site.wait_until("the status warns", EVENT_TIMEOUT, status, |said| said.contains(&replaced)).await;
    assert!(said.contains(&expires("soon", &soon)) && !said.contains("of later"), "{said}");
    let log = async || std::fs::read_to_string(site.path("log")).expect("it is written");
    site.wait_until("the log warns", EVENT_TIMEOUT, log, |log| log.contains(&expires("soon", &soon))).await;
    let metrics = site.api_get("/metrics").await.expect("an answer");
    let series = "pitlane_pinned_certificate_expiry_timestamp_seconds{node=\"renewed\"} 0";
    assert!(metrics.as_str().is_some_and(|text| text.contains(series)), "{metrics}");
}
