//! Tests the discovery of unconfigured members over real TLS, and `config discover` against the simulated cluster's
//! API.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use pitlane::adapters::pve::{ApiToken, DiscoveryTrust, ProxmoxAdapter, ProxmoxMember, ProxmoxOptions, TlsTrust};
use pitlane::model::ids::NodeName;
use pitlane::model::seen::Seen;
use pitlane::ports::PvePort;

use super::webhook_server::TestWallClock;
use crate::contracts::pve_server::{RawRequest, RawServerAction, RawTlsServer, pveproxy_response};
use crate::contracts::sim_world::{ApiLab, SECRET, recorded_cluster};

/// Returns the server script for member `name` of a two-node cluster.
fn member_script(name: &'static str) -> impl Fn(&RawRequest) -> RawServerAction + Send + Sync + 'static {
    move |asked| {
        let local = |node: &str| u8::from(node == name);
        let row = |node: &str, ip: &str| {
            format!(r#"{{"type":"node","name":"{node}","online":1,"ip":"{ip}","local":{}}}"#, local(node))
        };
        let one = row("pve1", "127.0.0.1");
        let two = row("pve2", "127.0.0.2");
        let body = if asked.head.contains("/cluster/status") {
            format!(r#"{{"data":[{{"type":"cluster","name":"c","quorate":1,"nodes":2}},{one},{two}]}}"#)
        } else {
            r#"{"data":[]}"#.to_owned()
        };
        RawServerAction::Respond(pveproxy_response(200, "OK", &body))
    }
}

/// Starts two members: `pve1`, which is configured, and `pve2` on the same port of another address, with a certificate
/// for `name`.
async fn start_two_members(name: &str) -> (RawTlsServer, RawTlsServer) {
    for _ in 0..20 {
        let one = RawTlsServer::start_scripted(member_script("pve1")).await;
        let port = one.url.rsplit(':').next().expect("a port").to_owned();
        if let Ok(two) = RawTlsServer::start_at(&format!("127.0.0.2:{port}"), name, member_script("pve2")).await {
            return (one, two);
        }
    }
    panic!("no port is free on both addresses");
}

fn adapter_for(one: &RawTlsServer, others: DiscoveryTrust) -> ProxmoxAdapter {
    let trust = TlsTrust::Pinned(vec![one.fingerprint]);
    let member = ProxmoxMember { node: "pve1".into(), url: one.url.clone(), trust };
    let mut settings = ProxmoxOptions::new(vec![member], ApiToken::new("pitlane@pve!ctl", "secret"));
    settings.discovery_trust = others;
    ProxmoxAdapter::with_https(settings, Arc::new(TestWallClock)).expect("the settings are good")
}

/// Polls once through any member and then avoiding `pve1`. Returns the member that answered the second poll.
async fn poll_avoiding_pve1(pve: &ProxmoxAdapter) -> Option<NodeName> {
    let none = BTreeSet::new();
    let first = BTreeSet::from([NodeName::from("pve1")]);
    let view = pve.observe_cluster(&BTreeSet::new(), &BTreeSet::new(), &none).await;
    assert!(matches!(view.first, Seen::Known { .. }), "{:?}", view.first);
    match pve.observe_cluster(&BTreeSet::new(), &BTreeSet::new(), &first).await.first {
        Seen::Known { value, .. } => Some(value.member),
        _ => None,
    }
}

#[tokio::test]
async fn a_found_member_with_a_pin_of_its_own_answers_while_the_first_is_out() {
    let (one, two) = start_two_members("pve2").await;
    let pinned = DiscoveryTrust { ca_file: None, pins: [("pve2".into(), vec![two.fingerprint])].into() };
    let pve = adapter_for(&one, pinned);
    assert_eq!(poll_avoiding_pve1(&pve).await, Some("pve2".into()));
    assert!(pve.skip_reasons_by_member().is_empty());
}

#[tokio::test]
async fn the_clusters_authority_vouches_for_the_nodes_name_and_for_no_other() {
    for (name, answers) in [("pve2", true), ("pve9", false)] {
        let (one, two) = start_two_members(name).await;
        let dir = tempfile::tempdir().expect("a directory");
        let file = dir.path().join("ca.pem");
        std::fs::write(&file, format!("{}{}", one.authority, two.authority)).expect("writable");
        let pve = adapter_for(&one, DiscoveryTrust { ca_file: Some(file), ..DiscoveryTrust::default() });
        assert_eq!(poll_avoiding_pve1(&pve).await, answers.then(|| "pve2".into()), "{name}");
        assert_eq!(two.received_requests().is_empty(), !answers, "the token travels to nobody who is not believed");
    }
}

#[tokio::test]
async fn an_untrusted_member_is_reported_and_never_called() {
    let (one, two) = start_two_members("pve2").await;
    let pve = adapter_for(&one, DiscoveryTrust::default());
    assert_eq!(poll_avoiding_pve1(&pve).await, None);
    assert!(two.received_requests().is_empty());
    let skipped = pve.skip_reasons_by_member();
    assert!(skipped[&NodeName::from("pve2")].contains("cannot be verified"), "{skipped:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn discover_prints_what_config_check_accepts() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    let dir = tempfile::tempdir().expect("a directory");
    let write = |name: &str, text: &str| std::fs::write(dir.path().join(name), text).expect("writable");
    write("proxmox", &format!("pitlane@pve!ctl={SECRET}\n"));
    write("ca.pem", &lab.api.ca_pem);
    let endpoint = lab.api.endpoints[&NodeName::from("pve2")].clone();
    let pin = lab.api.fingerprints[&NodeName::from("pve2")].clone();
    for trust in [["--api-ca-file", "ca.pem"], ["--fingerprint", &pin]] {
        let args = ["config", "discover", "--endpoint", &endpoint, "--api-token-file", "proxmox"];
        let (code, out, err) = run_pitlane(dir.path(), &[&args[..], &trust].concat()).await;
        assert_eq!(code, Some(0), "{out}{err}");
        for found in ["through pve2", "3 nodes, 11 guests", "HA manages 3", "setup: hyperconverged", "{node: pve3"] {
            assert!(out.contains(found), "{found} is not in\n{out}");
        }
        write("found.yaml", &out);
        let (code, out, err) = run_pitlane(dir.path(), &["config", "check", "--config", "found.yaml"]).await;
        assert_eq!(code, Some(0), "{out}{err}");
    }
    let args = ["config", "discover", "--endpoint", &endpoint, "--api-token-file", "proxmox"];
    let (code, _, err) = run_pitlane(dir.path(), &[&args[..], &["--fingerprint", &"AA".repeat(32)]].concat()).await;
    assert_eq!(code, Some(4), "a stranger is not believed: {err}");
    write("empty", "");
    let args = ["config", "discover", "--endpoint", &endpoint, "--api-token-file", "empty"];
    let (code, _, err) = run_pitlane(dir.path(), &args).await;
    assert!(code == Some(2) && err.contains("USER@REALM!NAME=UUID"), "{err}");
}

async fn run_pitlane(dir: &Path, args: &[&str]) -> (Option<i32>, String, String) {
    let program = env!("CARGO_BIN_EXE_pitlane");
    let output = tokio::process::Command::new(program).args(args).current_dir(dir).output().await.expect("it starts");
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("text");
    (output.status.code(), text(output.stdout), text(output.stderr))
}
