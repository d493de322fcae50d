//! Tests a real service whose cluster is unreachable: what cannot be observed is unknown, and unknown means refusal.

use std::time::{Duration, Instant};

use crate::frontends::run_pitlane;
use crate::frontends::test_service::{TestService, wait_until};

#[test]
#[ignore = "needs an idle machine: tests/run timed"]
fn an_unreachable_cluster_is_refused_within_fifteen_seconds() {
    let service = TestService::start("");
    let began = Instant::now();
    let (code, out, _) = service.run_cli("read", &["check", "pve1"]);
    assert!(began.elapsed() < Duration::from_secs(15));
    assert_eq!(code, 4, "{out}");
    assert!(out.contains("quorum") && out.contains("unknown means no") && out.contains("n/a"), "{out}");
    assert!(out.starts_with("NO, pve1 may not leave now"), "the answer comes first: {out}");
    assert!(out.contains("cannot read the cluster") && out.matches("no other node").count() == 1, "{out}");
    let (_, all, _) = service.run_cli("read", &["check", "pve1", "--all"]);
    assert!(all.starts_with("NO, ") && all.matches("no other node").count() > 5, "each check is there: {all}");
    let (code, out, _) = service.run_cli("read", &["--json", "check", "pve1"]);
    let judged: serde_json::Value = serde_json::from_str(&out).expect("JSON");
    assert_eq!((code, &judged["verdict"]["node"]), (4, &serde_json::json!("pve1")));
    let (code, out, err) = service.run_cli("operate", &["--drain", "pve1"]);
    assert_eq!(code, 4, "{out}");
    assert!(err.contains("was not drained"), "{err}");
    // Membership of the node cannot be observed, so the exit code is 4 rather than a refusal, and the command ends by
    // its timeout.
    let began = Instant::now();
    let words = ["drain", "pve1", "--when-clear", "--wait", "--timeout", "30s"];
    let (code, _, err) = service.run_cli("operate", &words);
    assert_eq!(code, 4, "{err}");
    assert!(began.elapsed() < Duration::from_secs(35), "{:?}", began.elapsed());
}

#[test]
#[ignore = "needs an idle machine: tests/run timed"]
fn an_alert_for_an_unreachable_cluster_is_listed_as_unplaced() {
    let service = TestService::start("");
    let alert = serde_json::json!({"version": "4", "receiver": "pitlane", "status": "firing", "alerts": [{
        "status": "firing", "startsAt": "2026-01-01T12:00:00Z", "endsAt": "0001-01-01T00:00:00Z",
        "labels": {"alertname": "FanFailed", "instance": "192.0.2.1:9290", "node": "pve1"}, "annotations": {},
    }]});
    let stored = service.http_post("/alerts/alertmanager", "alerts", &alert.to_string());
    assert!(stored.starts_with("HTTP/1.1 200"), "{stored}");
    let mut last = (0, String::new(), String::new());
    wait_until("the alert is shown", || {
        last = service.run_cli("read", &["alerts"]);
        last.1.contains("FanFailed")
    });
    let (code, out, _) = last;
    assert_eq!(code, 4, "{out}");
    assert!(out.contains("Not all alerts are known: cannot read the cluster"), "{out}");
    assert!(out.contains("Alert FanFailed of 192.0.2.1:9290 cannot be matched to a node yet"), "{out}");
    let (code, out, _) = service.run_cli("read", &["--json", "alerts"]);
    let json: serde_json::Value = serde_json::from_str(&out).expect("JSON");
    assert_eq!((code, json["unplaced"][0]["why"]["misfit"].as_str()), (4, Some("cluster-unseen")), "{out}");
}

#[test]
#[ignore = "needs an idle machine: tests/run timed"]
fn requests_are_answered_and_debts_are_listed_without_the_service() {
    let mut service = TestService::start("");
    let (code, _, err) = service.run_cli("wrong", &["check", "pve1"]);
    assert!(code == 2 && err.contains("not known here"), "a wrong token is no verdict: {code} {err}");
    let (code, _, err) = service.run_cli("read", &["pause"]);
    assert!(code == 3 && err.contains("needs the role operate"), "{code} {err}");
    assert_eq!(service.run_cli("operate", &["pause", "--reason", "storm"]).0, 0);
    let (code, out, _) = service.run_cli("read", &["status"]);
    assert!(out.contains("Paused by alice") && out.contains("storm"), "{code} {out}");
    assert!(code == 4 && out.contains("BLIND, the cluster cannot be read"), "{code} {out}");
    assert_eq!(service.run_cli("operate", &["resume"]).0, 0);
    let (code, _, err) = service.run_cli("operate", &["heal", "99"]);
    assert!(code == 3 && err.contains("refused"), "{code} {err}");
    assert_eq!(service.run_cli("read", &["show", "99"]).0, 1);

    // A second process must refuse to use the same state directory.
    let (code, _, err) = run_pitlane(service.dir.path(), &["run", "--config", "pitlane.yaml"]);
    assert_eq!(code, 1, "{err}");

    assert_eq!(service.terminate(), 0, "a graceful end");
    let (code, out, err) = service.run_cli("read", &["owed"]);
    assert!(code == 0 && out.contains("There are no changes to undo"), "{code} {out} {err}");
    let (code, out, _) = service.run_cli("read", &["audit", "verify"]);
    assert!(code == 0 && out.contains("intact"), "{code} {out}");
}

#[test]
#[ignore = "needs an idle machine: tests/run timed"]
fn the_service_uses_configured_tls_and_the_cli_verifies_it() {
    let mut service = TestService::start(", tls: {cert: cert.pem, key: key.pem}");
    service.url = service.url.replace("http://127.0.0.1", "https://localhost");
    let (code, _, err) = service.run_cli("read", &["cases", "--ca-file", "cert.pem"]);
    assert_eq!(code, 0, "{err}");
    // The command line trusts the certificate that the configuration names. Without the configuration it must reject
    // it.
    std::fs::rename(service.dir.path().join("pitlane.yaml"), service.dir.path().join("moved.yaml")).expect("ours");
    let (code, _, err) = service.run_cli("read", &["cases"]);
    assert_eq!(code, 4, "{err}");
    assert!(err.contains("certificate") || err.contains("UnknownIssuer"), "{err}");
    assert_eq!(service.terminate(), 0, "a graceful end");
}
