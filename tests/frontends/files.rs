//! Commands that need no service.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use pitlane::config::policy;

use super::{isolated_command, run_pitlane};

#[test]
fn a_wrong_command_line_is_usage_and_says_what_to_write() {
    let dir = tempfile::tempdir().expect("a directory");
    for (words, expected) in [
        (&["chekc", "pve1"][..], "check"),
        (&["drain"], "<NODE>"),
        (&["check"], "pitlane init root@NODE"),
        (&["drain", "pve1", "--timeout", "90"], "such as 30d, 90min"),
        (&["approve"], "<CASE|NODE>"),
        (&["approve", "1", "--plan", "abc", "--url", "http://127.0.0.1:1", "--token-file", "t"], "first 12 characters"),
        (&["--url", "http://127.0.0.1:1", "check", "pve1"], "--token-file FILE"),
        (&["check", "pve1"], "--url URL"),
        (&["check", "pve1", "--url", "", "--token-file", "t"], "PITLANE_URL, is empty"),
        (&["check", "pve 1", "--url", "http://127.0.0.1:1", "--token-file", "t"], "is no node's name"),
        (&["run", "--config", "nowhere.yaml"], "nowhere.yaml:1:1: cannot read "),
        (&["owed", "--offline"], "--config FILE"),
    ] {
        fs::write(dir.path().join("t"), "token\n").expect("writable");
        let (code, _, err) = run_pitlane(dir.path(), words);
        assert_eq!(code, 2, "{words:?}: {err}");
        assert!(err.contains(expected), "{words:?}: {err}");
    }
}

#[test]
fn help_tells_the_exit_codes() {
    let dir = tempfile::tempdir().expect("a directory");
    let (code, out, _) = run_pitlane(dir.path(), &["help", "--all"]);
    assert_eq!(code, 0);
    for words in ["Exit codes:", "4    unknown", "--drain <NODE>"] {
        assert!(out.contains(words), "{words} is not in\n{out}");
    }
}

#[test]
fn an_unreachable_service_gives_exit_code_4() {
    let dir = tempfile::tempdir().expect("a directory");
    fs::write(dir.path().join("t"), "token\n").expect("writable");
    let at = ["--url", "http://127.0.0.1:1", "--token-file", "t"];
    for command in [&["check", "pve1"][..], &["status"], &["--drain", "pve1"], &["pause"]] {
        let words: Vec<&str> = at.iter().chain(command).copied().collect();
        let (code, _, err) = run_pitlane(dir.path(), &words);
        assert_eq!(code, 4, "{words:?}: {err}");
        assert!(err.contains("does not answer"), "{err}");
    }
    let (code, out, _) =
        run_pitlane(dir.path(), &["--json", "status", "--url", "http://127.0.0.1:1", "--token-file", "t"]);
    let json: serde_json::Value = serde_json::from_str(&out).expect("JSON");
    assert_eq!((code, &json["exit"]), (4, &serde_json::json!(4)));
}

#[test]
fn all_mistakes_of_a_configuration_come_in_one_run() {
    let dir = tempfile::tempdir().expect("a directory");
    fs::create_dir(dir.path().join("policies")).expect("writable");
    fs::write(dir.path().join("policies/fan.yaml"), "policy: fan\nmatch: ['x']\n").expect("writable");
    fs::write(dir.path().join("c.yaml"), "mdoe: act\npolicies: policies\nhttp: {listen: here}\n").expect("writable");
    let (code, out, _) = run_pitlane(dir.path(), &["config", "check", "--config", "c.yaml"]);
    assert_eq!(code, 2);
    for line in ["c.yaml:1:1: mdoe", "c.yaml:3:16: http.listen", "policies/fan.yaml:2:9: match.0", "confirm is missing"]
    {
        assert!(out.contains(line), "{line} is not in\n{out}");
    }
    let (code, out, _) = run_pitlane(dir.path(), &["config", "check", "--config", "c.yaml", "--json"]);
    let json: serde_json::Value = serde_json::from_str(&out).expect("JSON");
    assert_eq!((code, &json["mistakes"][0]["line"]), (2, &serde_json::json!(1)));
}

#[test]
fn policies_are_listed_tested_and_described() {
    let dir = tempfile::tempdir().expect("a directory");
    let (code, out, _) = run_pitlane(dir.path(), &["policy", "test"]);
    assert_eq!(code, 0, "{out}");
    assert!(out.contains("of 9 tests passed") || out.contains("tests passed."), "{out}");
    let (code, out, _) = run_pitlane(dir.path(), &["policy", "list"]);
    assert!(code == 0 && out.contains("fan") && out.contains("manual"), "{out}");
    for words in [&["policy", "schema"][..], &["policy", "schema", "--tests"], &["config", "schema"]] {
        let (code, out, _) = run_pitlane(dir.path(), words);
        let schema: serde_json::Value = serde_json::from_str(&out).expect("JSON");
        assert!(code == 0 && schema["properties"].is_object(), "{words:?}");
    }
    fs::write(dir.path().join("a.test.yaml"), "policy: a\n").expect("writable");
    let (code, out, _) = run_pitlane(dir.path(), &["policy", "test", "a.test.yaml"]);
    assert!(code == 2 && out.contains("a.test.yaml:1:1: "), "{code} {out}");
}

#[test]
fn a_failing_policy_test_fails() {
    let dir = tempfile::tempdir().expect("a directory");
    let shipped = |name: &str| format!("{}/policies/{name}", env!("CARGO_MANIFEST_DIR"));
    fs::copy(shipped("fan.yaml"), dir.path().join("fan.yaml")).expect("writable");
    let tests = fs::read_to_string(shipped("fan.test.yaml")).expect("shipped");
    fs::write(dir.path().join("fan.test.yaml"), tests.replace("component: FAN5", "component: FAN6")).expect("writable");
    let (code, out, _) = run_pitlane(dir.path(), &["policy", "test", "."]);
    assert_eq!(code, 1, "{out}");
    assert!(out.contains("expected \"FAN6\", found \"FAN5\""), "{out}");
}

#[test]
fn a_recorded_turn_is_decided_again() {
    let dir = tempfile::tempdir().expect("a directory");
    fs::write(dir.path().join("bad.json"), "{\"state\": 1}").expect("writable");
    let (code, _, err) = run_pitlane(dir.path(), &["explain", "--observed", "bad.json"]);
    assert!(code == 2 && err.contains("bad.json:1:") && err.contains("GET /api/v1/observed"), "{code} {err}");
    let mistakes = &mut pitlane::config::Mistakes::default();
    let rules = policy::minimal_rules(policy::load_policies(None, mistakes));
    let at = "2026-01-01T12:00:00Z".parse().expect("a valid instant");
    let observed = pitlane::model::observation::Observed::empty_at(at);
    let recorded = pitlane::model::api::views::RecordedTurn { state: Default::default(), observed, rules };
    fs::write(dir.path().join("turn.json"), serde_json::to_vec(&recorded).expect("JSON")).expect("writable");
    let (code, out, err) = run_pitlane(dir.path(), &["explain", "--observed", "turn.json", "--node", "pve1"]);
    assert!(code == 0 && out.contains("Decided as of 2026-01-01 12:00 UTC"), "{code} {out} {err}");
    assert!(out.contains("NO, pve1 may not leave now") && out.contains("No steps."), "{out}");
    let (code, _, err) = run_pitlane(dir.path(), &["explain", "--observed", "nowhere.json"]);
    assert!(code == 2 && err.contains("cannot be read"), "{code} {err}");
}

#[test]
fn pages_and_completions_are_written() {
    let dir = tempfile::tempdir().expect("a directory");
    isolated_command(dir.path()).args(["man", "pages"]).assert().success();
    let page = fs::read_to_string(dir.path().join("pages/pitlane-drain.1")).expect("a page for drain");
    assert!(page.contains("when\\-clear"), "{page}");
    for shell in ["bash", "zsh", "fish"] {
        let (code, out, _) = run_pitlane(dir.path(), &["completions", shell]);
        assert!(code == 0 && out.contains("drain"), "{shell}");
    }
}

#[test]
fn a_closed_stdout_is_not_an_error() {
    let dir = tempfile::tempdir().expect("a directory");
    let mut child = std::process::Command::new(assert_cmd::cargo::cargo_bin("pitlane"))
        .args(["completions", "bash"])
        .stdout(std::process::Stdio::piped())
        .stderr(std::process::Stdio::piped())
        .current_dir(dir.path())
        .spawn()
        .expect("it starts");
    drop(child.stdout.take());
    let output = child.wait_with_output().expect("it ends");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn mismatched_node_names_and_world_readable_secrets_are_reported() {
    let dir = tempfile::tempdir().expect("a directory");
    let put = |name: &str, text: &str, mode: u32| {
        fs::write(dir.path().join(name), text).expect("writable");
        fs::set_permissions(dir.path().join(name), PermissionsExt::from_mode(mode)).expect("ours");
    };
    put("pve", "pitlane@pve!main=00000000-0000-0000-0000-000000000000\n", 0o644);
    put("key", super::SSH_KEY, 0o600);
    put("hosts", "", 0o644);
    put(
        "c.yaml",
        "mode: act\nkill_file: nowhere/stop\nproxmox:\n  endpoints:\n    - {node: pve1, url: \"https://192.0.2.11:8006\"}\n    - \
         {node: pve2, url: \"https://192.0.2.12:8006\"}\n    - {node: pve3, url: \"https://192.0.2.13:8006\"}\n  token_file: pve\nhand:\n  key: key\n  known_hosts: hosts\n  \
         members:\n    - {node: pve1, address: 192.0.2.11}\nmapping: {map: {\"198.51.100.11\": pve-1}}\nbudgets: \
         {domains: {pve9: feed-a}}\n",
        0o644,
    );
    let (code, out, err) = run_pitlane(dir.path(), &["config", "check", "--config", "c.yaml"]);
    assert_eq!(code, 0, "{out}{err}");
    for words in [
        "mapping.map names pve-1",
        "did you mean pve1?",
        "budgets.domains names pve9",
        "hand.members lacks pve2",
        "proxmox.token_file: every user of this host can access",
        "kill_file: the emergency stop file cannot be created",
        "c.yaml:1:7: mode act needs to know where pitlane itself runs",
    ] {
        assert!(out.contains(words), "{words} is not in\n{out}");
    }
    assert!(!out.contains("hand.key:"), "{out}");
    let text = fs::read_to_string(dir.path().join("c.yaml")).expect("just written");
    put("c.yaml", &format!("{text}self: {{node: pve1}}\n"), 0o644);
    let (code, out, _) = run_pitlane(dir.path(), &["config", "check", "--config", "c.yaml"]);
    assert!(code == 0 && !out.contains("mode act needs"), "{out}");
}

#[test]
fn doctor_says_who_may_read_a_protected_configuration() {
    let dir = tempfile::tempdir().expect("a directory");
    let config = dir.path().join("pitlane.yaml");
    let secrets = dir.path().join("secrets");
    fs::write(&config, "proxmox: {token_file: secrets/proxmox}\n").expect("writable");
    fs::create_dir(&secrets).expect("writable");
    for protected in [&secrets, &config] {
        fs::set_permissions(protected, fs::Permissions::from_mode(0o000)).expect("ours");
        // Root reads everything unless it gives up its capabilities.
        let is_root = fs::File::open(protected).is_ok();
        let mut command = std::process::Command::new("setpriv");
        command.args(is_root.then_some("--bounding-set=-dac_override,-dac_read_search"));
        command.arg(assert_cmd::cargo::cargo_bin("pitlane")).arg("doctor").arg("--config").arg(&config);
        let output = command.output().expect("setpriv");
        fs::set_permissions(protected, fs::Permissions::from_mode(0o700)).expect("ours");
        let err = String::from_utf8_lossy(&output.stderr);
        assert!(err.contains("as root or as the user pitlane") && !err.contains("pitlane init"), "{err}");
    }
}

#[test]
fn health_codes_are_listed_only_on_request() {
    let dir = tempfile::tempdir().expect("a directory");
    let token = dir.path().join("token");
    fs::write(&token, "pitlane@pve!ctl=00000000-0000-0000-0000-000000000000\n").expect("writable");
    fs::set_permissions(&token, fs::Permissions::from_mode(0o600)).expect("ours");
    let config = "proxmox: {endpoints: [{node: pve1, url: 'https://127.0.0.1:8006'}], token_file: token}\n\
                  ceph: {setup: hyperconverged}\n";
    fs::write(dir.path().join("c.yaml"), config).expect("writable");
    let (code, out, err) = run_pitlane(dir.path(), &["config", "check", "--config", "c.yaml"]);
    assert!(code == 0 && !out.contains("OSD_DOWN"), "{out}{err}");
    let (code, out, err) = run_pitlane(dir.path(), &["config", "check", "--health-codes", "--config", "c.yaml"]);
    assert!(code == 0 && out.contains("OSD_DOWN"), "{out}{err}");
}

#[test]
fn a_policy_test_may_quote_the_words_of_the_first_release() {
    let dir = tempfile::tempdir().expect("a directory");
    let tests = include_str!("../../policies/fan.test.yaml");
    fs::write(dir.path().join("fan.yaml"), include_str!("../../policies/fan.yaml")).expect("writable");
    for (quoted, expected_code) in [("names a member of", 0), ("names a guest of", 1)] {
        fs::write(dir.path().join("fan.test.yaml"), tests.replace("names a node of", quoted)).expect("writable");
        let (code, out, err) = run_pitlane(dir.path(), &["policy", "test", "."]);
        assert_eq!(code, expected_code, "{out}{err}");
    }
}
