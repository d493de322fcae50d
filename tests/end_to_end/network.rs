//! Runs the real program while connections to all members hang, trickle, break or are refused, and while the members'
//! certificates are expired. pitlane must take no action on a cluster that it cannot observe.

use std::net::SocketAddr;
use std::time::Duration;

use pitlane::sim::SimCluster;

use crate::end_to_end::host_failures::{
    assert_no_new_actions, cluster_with_members, finish_case_and_verify, probe_readiness, start_drain,
    twelve_guest_cluster, wait_until_not_ready, wait_until_ready,
};
use crate::end_to_end::proxy::{FAULTY_MODES, FaultProxy, ProxyMode};
use crate::end_to_end::site::{EVENT_TIMEOUT, TestSite};
use crate::end_to_end::tls_proxy::{TestAuthority, start_tls_proxy};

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

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn expired_certificates_are_reported_and_renewed_ones_accepted() {
    let mut site = TestSite::new(twelve_guest_cluster(), 8.0).await;
    let authority = TestAuthority::new("test");
    let good = authority.issue("127.0.0.1", 30).tls;
    let expired = authority.issue("127.0.0.1", -1).tls;
    let (certificate, presented) = tokio::sync::watch::channel(good.clone());
    let ca = site.api.ca_pem.clone();
    for url in site.api.endpoints.values_mut() {
        let target: SocketAddr = url.trim_start_matches("https://").parse().expect("an address");
        *url = format!("https://{}", start_tls_proxy("127.0.0.1:0", presented.clone(), target, ca.clone()).await);
    }
    site.write_file("ca.pem", &format!("{ca}{}", authority.pem));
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
