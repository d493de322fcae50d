//! What `cluster stop` and `cluster start` do while no node answers.

use super::run_pitlane_with_env;
use super::test_service::{TestService, create_config_dir};

#[test]
fn a_deadline_that_no_stop_can_keep_is_refused_by_the_command_and_by_the_api() {
    let service = TestService::start("");
    for (within, reason) in [("1m", "too short"), ("2d", "too long"), ("8", "such as")] {
        let (code, _, error) = service.run_cli("operate", &["cluster", "stop", "--within", within]);
        assert!(code == 2 && error.contains(reason), "{within}: {error}");
    }

    let order = service.http_post("/api/v1/requests", "operate", r#"{"ask":"cluster","do":"stop","within":"1m"}"#);
    let plan = service.http_get("/api/v1/cluster-stop/plan?power_off=true&within=1m", "read");
    for answer in [order, plan] {
        assert!(answer.starts_with("HTTP/1.1 400") && answer.contains("too short"), "{answer}");
    }
}

#[test]
fn there_is_nothing_to_start_with_and_without_the_service() {
    let dir = create_config_dir("");
    let alone = run_pitlane_with_env(dir.path(), &[("PITLANE_CONFIG", "pitlane.yaml")], &["cluster", "start"]);
    let served = TestService::start("").run_cli("operate", &["cluster", "start"]);

    for (code, out, error) in [alone, served] {
        assert!(code == 0 && out.contains("nothing to start"), "{out}{error}");
    }
}

#[test]
fn no_stop_begins_while_the_cluster_cannot_be_read_or_for_a_reader() {
    let service = TestService::start("");
    let (code, _, error) = service.run_cli("operate", &["cluster", "stop", "--within", "8m"]);
    assert!(code == 3 && error.contains("cannot be stopped now"), "{error}");

    let (code, _, error) = service.run_cli("read", &["cluster", "stop", "--within", "8m"]);
    assert!(code == 3 && !error.contains("cannot be stopped now"), "{error}");
    assert!(service.http_get("/api/v1/cluster-stop", "read").contains(r#""stop":null"#));
}

#[test]
fn the_status_names_nobody_while_no_stop_is_in_force() {
    let dir = create_config_dir("");
    let words = ["cluster", "status", "--json"];
    let alone = run_pitlane_with_env(dir.path(), &[("PITLANE_CONFIG", "pitlane.yaml")], &words);
    let served = TestService::start("").run_cli("read", &words);

    for (code, out, error) in [alone, served] {
        let compact: String = out.split_whitespace().collect();
        assert!(code == 0 && compact.contains(r#""ordered_by":[]"#), "{out}{error}");
    }
}

#[test]
fn poweroff_needs_consent_and_names_the_nodes_that_it_did_not_reach() {
    let dir = create_config_dir("");
    let run = |words: &[&str]| run_pitlane_with_env(dir.path(), &[("PITLANE_CONFIG", "pitlane.yaml")], words);

    for (words, expected_code, reason) in [
        (&["cluster", "poweroff"][..], 3, "add --yes"),
        (&["cluster", "poweroff", "--yes", "--url", "http://127.0.0.1:1"], 2, "leave out --url"),
        (&["cluster", "poweroff", "--yes"], 4, "has not confirmed"),
    ] {
        let (code, _, error) = run(words);
        assert!(code == expected_code && error.contains(reason), "{words:?}: {error}");
    }
}
