//! Runs the real program while connections to all members hang, trickle, break or are refused, and while the members'
//! certificates are expired. pitlane must take no action on a cluster that it cannot observe.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use pitlane::sim::SimCluster;
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

use crate::end_to_end::host_failures::{
    assert_no_new_actions, cluster_with_members, finish_case_and_verify, probe_readiness, start_drain,
    twelve_guest_cluster, wait_until_not_ready, wait_until_ready,
};
use crate::end_to_end::proxy::{FAULTY_MODES, FaultProxy, ProxyMode};
use crate::end_to_end::site::{EVENT_TIMEOUT, TestSite};

/// A site that reaches each member through a separate proxy.
pub async fn site_behind_proxies(world: SimCluster) -> (TestSite, Vec<FaultProxy>) {
    let mut site = TestSite::new(world, 8.0).await;
    let mut proxies = Vec::new();
    for url in site.api.endpoints.values_mut() {
        let target: SocketAddr = url.trim_start_matches("https://").parse().expect("an address");
        let proxy = FaultProxy::in_front_of(target).await;
        *url = format!("https://{}", proxy.address);
        proxies.push(proxy);
    }
    (site, proxies)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_no_network_fault_makes_pitlane_act_unobserved() {
    let (mut site, proxies) = site_behind_proxies(twelve_guest_cluster()).await;
    start_drain(&mut site, "").await;
    for fault in FAULTY_MODES {
        proxies.iter().for_each(|proxy| proxy.set_mode(fault));
        wait_until_not_ready(&site, "the cluster cannot be read").await;
        let output = site.run_cli("bob", &["status"]).await;
        assert!(output.code == 4 && output.out.contains("BLIND"), "{fault:?}: {output:?}");
        assert_no_new_actions(&site, &format!("begun while the network {fault:?}")).await;
        proxies.iter().for_each(|proxy| proxy.set_mode(ProxyMode::Forward));
        wait_until_ready(&site).await;
        assert_eq!(site.api.safety_violation(), None, "{fault:?}\n{}", site.log_tail());
    }
    finish_case_and_verify(&site).await;
    site.kill_service().await;
}

/// The drain continues when the network to one member is faulty, because two others still answer. This needs four
/// members: with three, only one besides the drained node could confirm that it is empty, and pitlane would wait.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn one_member_behind_a_bad_network_holds_nothing_up() {
    let (mut site, proxies) = site_behind_proxies(cluster_with_members(4)).await;
    start_drain(&mut site, "").await;
    for fault in FAULTY_MODES {
        // Choose pve3, which is neither drained nor used by the Ceph client.
        proxies[2].set_mode(fault);
        let turned = async || probe_readiness(&site).await;
        site.wait_until("it is ready all the same", EVENT_TIMEOUT, turned, |(code, _)| *code == 200).await;
    }
    proxies[2].set_mode(ProxyMode::Blackhole);
    site.wait_for_phase(1, "handed-over", Duration::from_secs(240)).await;
    proxies[2].set_mode(ProxyMode::Forward);
    finish_case_and_verify(&site).await;
    site.kill_service().await;
}

/// A certificate authority and its PEM. The test needs its own, because the simulated cluster does not expose its CA
/// key.
struct TestAuthority(Issuer<'static, KeyPair>, String);

impl TestAuthority {
    fn new() -> Self {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().expect("a key");
        let pem = params.self_signed(&key).expect("an authority").pem();
        Self(Issuer::new(params, key), pem)
    }

    /// A TLS configuration whose certificate expires in `days` days; if negative, it has already expired.
    fn server_config(&self, days: i32) -> Arc<rustls::ServerConfig> {
        let mut params = CertificateParams::new(vec!["127.0.0.1".to_owned()]).expect("a name");
        let now = std::time::SystemTime::now();
        let day = Duration::from_secs(24 * 3600);
        params.not_before = (now - day * 400).into();
        params.not_after = match u32::try_from(days) {
            Ok(days) => (now + day * days).into(),
            Err(_) => (now - day * days.unsigned_abs()).into(),
        };
        let key = KeyPair::generate().expect("a key");
        let leaf: CertificateDer<'static> = params.signed_by(&key, &self.0).expect("a leaf").into();
        let secret = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(key.serialize_der()));
        let tls = rustls::ServerConfig::builder().with_no_client_auth().with_single_cert(vec![leaf], secret);
        Arc::new(tls.expect("a certificate"))
    }
}

/// Starts a proxy to `target` that presents whichever certificate `tls` currently holds. Returns its address.
async fn start_tls_proxy(
    tls: tokio::sync::watch::Receiver<Arc<rustls::ServerConfig>>,
    target: SocketAddr,
    ca: String,
) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("bound");
    let mut roots = rustls::RootCertStore::empty();
    for root in parse_pem_certificates(&ca) {
        roots.add(root).expect("an authority");
    }
    let client = rustls::ClientConfig::builder().with_root_certificates(roots).with_no_client_auth();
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

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn expired_certificates_are_reported_and_renewed_ones_accepted() {
    let mut site = TestSite::new(twelve_guest_cluster(), 8.0).await;
    let authority = TestAuthority::new();
    let good = authority.server_config(30);
    let expired = authority.server_config(-1);
    let (certificate, presented) = tokio::sync::watch::channel(good.clone());
    let ca = site.api.ca_pem.clone();
    for url in site.api.endpoints.values_mut() {
        let target: SocketAddr = url.trim_start_matches("https://").parse().expect("an address");
        *url = format!("https://{}", start_tls_proxy(presented.clone(), target, ca.clone()).await);
    }
    site.write_file("ca.pem", &format!("{ca}{}", authority.1));
    start_drain(&mut site, "").await;

    certificate.send_replace(expired);
    // Expiry affects only new connections, so restart pitlane to drop the open ones.
    site.kill_service().await;
    site.spawn_service();
    wait_until_not_ready(&site, "the cluster cannot be read").await;
    let output = site.run_cli("bob", &["status"]).await;
    assert!(output.code == 4 && output.out.to_lowercase().contains("expired"), "{output:?}");
    assert_no_new_actions(&site, "begun with members whose certificate has expired").await;
    certificate.send_replace(good);
    wait_until_ready(&site).await;
    finish_case_and_verify(&site).await;
    site.kill_service().await;
}
