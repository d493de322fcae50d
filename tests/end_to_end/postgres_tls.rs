//! Connects to a real PostgreSQL that requires a client certificate, configured both by libpq's URL parameters and by
//! pitlane's own settings.

use pitlane::adapters::store::{LEASE_DURATION, PostgresFleet, PostgresOptions};
use pitlane::net::tls::{CertificateFingerprint, ClientCertificate, TlsTrust};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;

use crate::end_to_end::lab::LabEnvironment;

async fn try_connect(settings: &PostgresOptions) -> Result<(), String> {
    PostgresFleet::connect(settings).await.map(drop).map_err(|why| why.to_string())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_database_that_wants_certificates_gets_them() {
    let lab = tokio::task::spawn_blocking(|| LabEnvironment::start("postgres-lab", &["--fast", "--tls"])).await;
    let lab = lab.expect("PostgreSQL is up");
    let port = lab.get_fact("port");
    let ca = lab.get_fact("ca");
    let cert = lab.get_fact("cert");
    let key = lab.get_fact("key");
    let settings = |host: &str, words: &str| PostgresOptions {
        url: format!("postgres://pitlane@{host}:{port}/pitlane{words}"),
        password: None,
        trust: None,
        certificate: None,
        holder: "test".into(),
        lease: LEASE_DURATION,
    };
    let ours = format!("sslcert={cert}&sslkey={key}");
    // The server's certificate is for localhost.
    for (host, mode, refused) in [
        ("localhost", "verify-full", None),
        ("127.0.0.1", "verify-full", Some("only valid for")),
        ("127.0.0.1", "verify-ca", None),
        ("127.0.0.1", "require", None),
    ] {
        let result = try_connect(&settings(host, &format!("?sslmode={mode}&sslrootcert={ca}&{ours}"))).await;
        match refused {
            None => assert_eq!(result, Ok(()), "{host} {mode}"),
            Some(words) => {
                assert!(result.as_ref().is_err_and(|why| why.contains(words)), "{host} {mode}: {result:?}");
            }
        }
    }
    let result = try_connect(&settings("localhost", &format!("?sslmode=verify-full&sslrootcert={ca}"))).await;
    assert!(result.as_ref().is_err_and(|why| why.contains("certificate")), "{result:?}");

    let read = |path: &str| std::fs::read(path).expect("the lab wrote it");
    let certificate = Some(ClientCertificate { chain: read(&cert), key: read(&key) });
    let server = read(&ca.replace("ca.pem", "server.pem"));
    let pin = CertificateFingerprint::from_certificate(&CertificateDer::from_pem_slice(&server).expect("PEM"));
    for trust in [TlsTrust::Authorities(read(&ca)), TlsTrust::Pinned(vec![pin])] {
        let by_keys =
            PostgresOptions { trust: Some(trust), certificate: certificate.clone(), ..settings("localhost", "") };
        assert_eq!(try_connect(&by_keys).await, Ok(()));
    }
}
