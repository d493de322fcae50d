//! Tests reloading the configuration while the service runs.

use std::fs;
use std::process::Command;

use super::test_service::{TestService, create_config_dir, sha256_hex, wait_until};

#[test]
fn an_invalid_configuration_changes_nothing_and_is_reported_everywhere() {
    let service = TestService::start("");
    let good = service.read_file("pitlane.yaml");
    service.write_file("pitlane.yaml", &good.replace("mode: approve", "mode: atc\nmdoe: act"));
    let (code, out, err) = service.run_cli("operate", &["reload"]);
    assert_eq!(code, 2, "{out}{err}");
    for words in ["has errors", "pitlane.yaml:1:7: mode cannot be \"atc\"", "pitlane.yaml:2:1: mdoe"] {
        assert!(out.contains(words), "{words} is not in\n{out}");
    }
    let (_, out, _) = service.run_cli("read", &["status"]);
    assert!(out.contains("mode approve") && out.contains("2:1: mdoe"), "the old one counts: {out}");
    wait_until("the log tells the mistakes", || service.log_text().contains("mdoe"));
    let (code, out, _) = service.run_cli("operate", &["--json", "reload"]);
    let json: serde_json::Value = serde_json::from_str(&out).expect("JSON");
    assert_eq!((code, json["refused"]["mistakes"].as_array().map(Vec::len)), (2, Some(2)), "{out}");
    let (code, _, err) = service.run_cli("read", &["reload"]);
    assert!(code == 3 && err.contains("needs the role operate"), "{code} {err}");

    service.write_file("pitlane.yaml", &good.replace("mode: approve", "mode: observe"));
    let (code, out, err) = service.run_cli("operate", &["reload"]);
    assert!(code == 0 && out.contains("takes effect with the next poll"), "{code} {out}{err}");
    let (_, out, _) = service.run_cli("read", &["status"]);
    assert!(out.contains("mode observe") && !out.contains("mdoe"), "{out}");
}

#[test]
fn a_hangup_reads_tokens_and_policies_again_and_says_what_needs_a_restart() {
    let service = TestService::start("");
    let policies = service.dir.path().join("policies");
    fs::create_dir(&policies).expect("writable");
    for name in ["fan.yaml", "manual.yaml"] {
        let shipped = format!("{}/policies/{name}", env!("CARGO_MANIFEST_DIR"));
        fs::copy(shipped, policies.join(name)).expect("shipped");
    }
    // Revoke bob's token and add one for carol. Also change the address and the state directory, which need a restart.
    service.write_file("carol", "carol\n");
    let carol = format!("  - {{name: carol, role: read, sha256: {}}}\n", sha256_hex("carol"));
    service.write_file(
        "tokens.yaml",
        &service.read_file("tokens.yaml").replace(
            &format!(", role: read, sha256: {}}}", sha256_hex("read")),
            &format!(", role: read, sha256: {}}}", sha256_hex("gone")),
        ),
    );
    let tokens = service.read_file("tokens.yaml");
    service.write_file("tokens.yaml", &(tokens + &carol));
    let config = service.read_file("pitlane.yaml");
    let config =
        config.replace("state: state", "state: elsewhere\npolicies: policies").replace("127.0.0.1:0", "127.0.0.1:1");
    service.write_file("pitlane.yaml", &config);
    assert_eq!(service.run_cli("carol", &["cases"]).0, 2, "not yet known");
    service.send_signal("HUP");
    wait_until("carol is known", || service.run_cli("carol", &["cases"]).0 == 0);
    assert_eq!(service.run_cli("read", &["cases"]).0, 2, "bob's token is no good any more");
    let (_, out, _) = service.run_cli("carol", &["status"]);
    assert!(out.contains("Takes effect only after a restart: http.listen, state."), "{out}");
    assert!(!service.dir.path().join("elsewhere").exists(), "the state stays where it is");
    let (_, out, _) = service.run_cli("carol", &["--json", "status"]);
    let json: serde_json::Value = serde_json::from_str(&out).expect("JSON");
    assert_eq!(json["config"]["refused"], serde_json::Value::Null, "{out}");
}

/// Stores an open case for each of these nodes, as if an earlier process had left it.
pub fn store_open_cases(dir: &std::path::Path, nodes: &[&str]) {
    use pitlane::model::case::{Case, CaseOrigin, Phase};
    use pitlane::model::state::TurnDecision;
    use pitlane::model::time::Time;
    use pitlane::ports::{Clock, StorePort};

    struct RealClock;
    impl Clock for RealClock {
        fn now(&self) -> Time {
            Time::now()
        }
    }
    let at = Time::now();
    let case = |(n, node): (u64, &&str)| {
        let origin = CaseOrigin::Person { by: "alice".into(), reason: "new firmware".into(), yes: false };
        let phase = Phase::new_preparing(at);
        Case::new(pitlane::model::ids::CaseId(n), (*node).into(), "manual".into(), origin, phase, at)
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    runtime.block_on(async {
        let store =
            pitlane::adapters::store::open_store(&dir.join("state"), std::sync::Arc::new(RealClock)).expect("a store");
        let decision = TurnDecision { cases: (1..).zip(nodes).map(case).collect(), ..TurnDecision::default() };
        store.commit_decision(&decision, at).await.expect("it is written");
    });
}

#[test]
fn another_cluster_is_refused_while_a_case_is_open() {
    let dir = create_config_dir("");
    let file = dir.path().join("pitlane.yaml");
    let plain = fs::read_to_string(&file).expect("readable");
    fs::write(&file, format!("name: lab\n{plain}")).expect("writable");
    store_open_cases(dir.path(), &["pve1"]);
    let service = TestService::start_with_command(dir, Command::new(assert_cmd::cargo::cargo_bin("pitlane")));
    for (other, words) in [
        (format!("name: shop\n{plain}"), "name: the running configuration is of cluster lab, this one of shop"),
        (plain.clone(), "here is no name"),
        (
            format!("name: lab\n{plain}").replace("pve1", "web1").replace("pve2", "web2"),
            "asks pve1 and pve2, this one web1 and web2",
        ),
    ] {
        service.write_file("pitlane.yaml", &other);
        let (code, out, err) = service.run_cli("operate", &["reload"]);
        assert_eq!(code, 2, "{out}{err}");
        assert!(out.contains(words) && out.contains("Case 1 of pve1 is open"), "{words} is not in\n{out}");
        let (_, out, _) = service.run_cli("read", &["status"]);
        assert!(out.contains(words), "status tells it, too: {out}");
        wait_until("the log tells it", || service.log_text().contains(words));
    }
    // A configuration with one member fewer still describes the same cluster.
    let fewer: String = format!("name: lab\n{plain}")
        .lines()
        .filter(|line| !line.contains("pve2"))
        .map(|line| format!("{line}\n"))
        .collect();
    service.write_file("pitlane.yaml", &fewer);
    let (code, out, err) = service.run_cli("operate", &["reload"]);
    assert_eq!(code, 0, "{out}{err}");
}

#[test]
fn another_cluster_is_accepted_without_an_open_case() {
    let dir = create_config_dir("");
    let file = dir.path().join("pitlane.yaml");
    let plain = fs::read_to_string(&file).expect("readable");
    fs::write(&file, format!("name: lab\n{plain}")).expect("writable");
    let service = TestService::start_with_command(dir, Command::new(assert_cmd::cargo::cargo_bin("pitlane")));
    service.write_file("pitlane.yaml", &format!("name: shop\n{plain}"));
    let (code, out, err) = service.run_cli("operate", &["reload"]);
    assert_eq!(code, 0, "{out}{err}");
}

#[test]
fn a_reload_prints_only_the_notes_that_are_new() {
    let service = TestService::start("");
    let plain = service.read_file("pitlane.yaml");
    service.write_file("pitlane.yaml", &format!("{plain}limits: {{backup_max_age: 2m}}\n"));
    let (_, out, err) = service.run_cli("operate", &["reload"]);
    assert!(out.contains("limits.backup_max_age: "), "{out}{err}");
    let (code, out, err) = service.run_cli("operate", &["reload"]);
    assert!(code == 0 && !out.contains("Note:"), "{out}{err}");
}

#[test]
fn ticket_system_problems_are_reported_like_configuration_mistakes() {
    let service = TestService::start("");
    let plain = service.read_file("pitlane.yaml");
    // Nobody listens on port 1 of loopback.
    service.write_file("robot", "1-2-3\n");
    let tickets = "tickets: {kind: rt, url: \"http://127.0.0.1:1/\", token_file: robot, queue: Hardware}\n";
    service.write_file("pitlane.yaml", &format!("name: lab\n{plain}{tickets}"));
    let words = "tickets: Request Tracker, while asking for its version: no connection: Connection refused \
                 (os error 111)";
    let (code, out, err) = service.run_cli("operate", &["reload"]);
    assert!(code == 0 && out.contains(words), "it counts, and lacks something: {code} {out}{err}");
    let (_, out, _) = service.run_cli("operate", &["--json", "reload"]);
    let json: serde_json::Value = serde_json::from_str(&out).expect("JSON");
    assert_eq!(json["tickets_lack"][0], words, "{out}");
    let (_, out, _) = service.run_cli("read", &["status"]);
    assert!(out.contains(words), "{out}");
    assert!(service.log_text().contains(words), "{}", service.log_text());
    service.write_file("pitlane.yaml", &plain);
    let (_, out, _) = service.run_cli("operate", &["reload"]);
    assert!(!out.contains("tickets:"), "the board lacks nothing: {out}");
}

#[test]
fn calendars_and_policies_are_reloaded_together_or_not_at_all() {
    let service = TestService::start("");
    let policies = service.dir.path().join("policies");
    fs::create_dir(&policies).expect("writable");
    let shipped_text =
        |name: &str| fs::read_to_string(format!("{}/policies/{name}", env!("CARGO_MANIFEST_DIR"))).expect("shipped");
    let fan = shipped_text("fan.yaml").replace("mode: approve", "mode: approve, when: staffed-hours");
    fs::write(policies.join("fan.yaml"), fan).expect("writable");
    fs::write(policies.join("manual.yaml"), shipped_text("manual.yaml")).expect("writable");
    let config = service.read_file("pitlane.yaml").replace("state: state", "state: state\npolicies: policies");
    service.write_file("pitlane.yaml", &config);

    let (code, out, _) = service.run_cli("operate", &["reload"]);
    assert!(code == 2 && out.contains("fan.yaml:7:47: respond.when: there is no calendar staffed-hours"), "{out}");

    let calendar = policies.join("staffed-hours.calendar.yaml");
    let text = shipped_text("staffed-hours.calendar.yaml");
    fs::write(&calendar, text.replace("to: 17:00", "to: 07:00")).expect("writable");
    let (code, out, _) = service.run_cli("operate", &["reload"]);
    assert!(code == 2 && out.contains("a window from 07:00 to 07:00 has no length"), "{out}");
    let (_, out, _) = service.run_cli("read", &["status"]);
    assert!(out.contains("has no length"), "status tells it: {out}");

    fs::write(&calendar, text).expect("writable");
    let (code, out, err) = service.run_cli("operate", &["reload"]);
    assert!(code == 0 && out.contains("takes effect with the next poll"), "{code} {out}{err}");
    let file = service.dir.path().join("pitlane.yaml");
    let check = Command::new(assert_cmd::cargo::cargo_bin("pitlane"))
        .args(["config", "check", "--config"])
        .arg(&file)
        .output()
        .expect("it runs");
    let out = String::from_utf8_lossy(&check.stdout);
    assert!(out.contains("Calendar staffed-hours: ") && out.contains("named by fan."), "{out}");
}
