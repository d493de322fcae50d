//! Removes the permissions that `pitlane init` grants, one at a time. `config check --send` must name each, and the
//! verdict must show its effect on a drain. Proxmox is simulated; the helpers are real and run behind real sshds.

use std::collections::BTreeSet;
use std::fs;

use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use serde_json::{Value, json};

use crate::end_to_end::helper_labs::{HelperLabs, set_up_simulated_ceph};
use crate::end_to_end::site::{CliOutput, TestSite};

/// Each privilege of the two roles, and the verdict's answer when it is missing. Only `warn` still lets a node leave.
const PRIVILEGES: [(&str, &str); 6] = [
    ("Sys.Audit", "unknown"),
    ("VM.Audit", "block"),
    ("VM.Migrate", "block"),
    ("VM.PowerMgmt", "warn"),
    ("Datastore.Audit", "warn"),
    ("SDN.Audit", "warn"),
];

async fn open_test_site() -> TestSite {
    let world = SimCluster::builder(3).with_vm(101, "pve1").with_vm(201, "pve2").with_vm(301, "pve3").with_ceph(2);
    TestSite::new(world.starting_at(Time::now()).build(), 1.0).await
}

fn parse_json_output(output: &CliOutput) -> Value {
    serde_json::from_str(&output.out).unwrap_or_else(|why| panic!("{why}: {output:?}"))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn each_privilege_that_the_token_lacks_is_named_and_only_needed_ones_stop_a_drain() {
    let site = open_test_site().await;
    site.write_config("mode: act\nceph: {setup: none}\n");
    let give = |all: &[&str]| {
        let all: BTreeSet<String> = all.iter().map(|&one| one.to_owned()).collect();
        site.world.lock().expect("unhurt").token = [("/".to_owned(), all)].into();
    };
    let roles: Vec<&str> = PRIVILEGES.iter().map(|(privilege, _)| *privilege).collect();
    give(&roles);
    let output = site.run_cli("alice", &["--json", "config", "check", "--send"]).await;
    assert_eq!(output.code, 0, "{output:?}");
    assert_eq!(parse_json_output(&output)["token"], json!({"lacks": [], "also_lacks": [], "too_much": []}));

    for (privilege, answer) in PRIVILEGES {
        give(&roles.iter().copied().filter(|one| *one != privilege).collect::<Vec<_>>());
        let output = site.run_cli("alice", &["config", "check", "--send"]).await;
        assert_eq!(output.code, i32::from(answer != "warn"), "{privilege}: {output:?}");
        assert!(output.out.contains(&format!("lacks {privilege} on /")), "{output:?}");

        let judged = parse_json_output(&site.run_cli("alice", &["--json", "check", "pve1"]).await);
        let text = judged.to_string();
        let checks = find_nested(&judged, "checks").unwrap_or_else(|| panic!("{text}"));
        let check = checks.as_array().into_iter().flatten().find(|check| check["name"] == "privileges");
        let check = check.unwrap_or_else(|| panic!("{text}"));
        assert_eq!(check["answer"], answer, "{privilege}: {check}");
        assert!(check["reasons"].to_string().contains(privilege), "{check}");
    }
}

/// The first value under this key, at any depth.
fn find_nested<'a>(value: &'a Value, key: &str) -> Option<&'a Value> {
    match value {
        Value::Object(map) => map.get(key).or_else(|| map.values().find_map(|inner| find_nested(inner, key))),
        Value::Array(all) => all.iter().find_map(|inner| find_nested(inner, key)),
        _ => None,
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_missing_outdated_or_inaccessible_helper_is_reported_with_its_member() {
    let site = open_test_site().await;
    let helpers = HelperLabs::start(&site, &["pve1", "pve2", "pve3"], None);
    site.write_config(&format!("mode: act\n{}{}", helpers.config_section(), set_up_simulated_ceph(&site, "pve3")));
    let check = async || site.run_cli("alice", &["--json", "config", "check", "--send"]).await;
    let helper =
        |node: &str, version: u64, old: bool| json!({"node": node, "version": version, "old": old, "error": null});

    let output = check().await;
    let found = parse_json_output(&output);
    assert_eq!(found["helpers"], json!([helper("pve1", 7, false), helper("pve2", 7, false), helper("pve3", 7, false)]));
    assert_eq!(found["ceph"]["lacks"], json!([]), "{found}");

    let old =
        fs::read_to_string("src/adapters/helper/pitlane-hand").expect("ours").replace("\nVERSION=7\n", "\nVERSION=1\n");
    crate::end_to_end::lab::write_script(&site.path("old-hand"), old.trim_start_matches("#!/bin/sh\n"));
    helpers.edit_authorized_key("pve1", |line| line.replace("src/adapters/helper/pitlane-hand", "nowhere"));
    helpers.edit_authorized_key("pve2", |_| String::new());
    let script = format!("{}/src/adapters/helper/pitlane-hand", env!("CARGO_MANIFEST_DIR"));
    helpers.edit_authorized_key("pve3", |line| line.replace(&script, &site.path("old-hand").display().to_string()));
    let found = parse_json_output(&check().await);
    let errors: Vec<&str> =
        found["helpers"].as_array().into_iter().flatten().filter_map(|one| one["error"].as_str()).collect();
    assert_eq!(
        errors,
        ["not configured: pitlane-hand is not installed on pve1", "refused: pve2 does not accept our key"]
    );
    assert_eq!(found["helpers"][2], helper("pve3", 1, true));
    let output = site.run_cli("alice", &["config", "check", "--send"]).await;
    for words in
        ["not installed on pve1", "pve2 does not accept our key", "pve3: version 1 is older than this pitlane's, 7"]
    {
        assert!(output.out.contains(words), "{words}: {output:?}");
    }
}
