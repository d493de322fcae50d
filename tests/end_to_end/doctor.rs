//! `pitlane doctor` reports what is missing and how to fix it, whichever system fails to answer.

use std::collections::BTreeSet;

use pitlane::model::time::Time;
use pitlane::sim::SimCluster;

use super::site::{EVENT_TIMEOUT, MANUAL_POLICY, TestSite, small_cluster};

const CUSTOMERS_CONFIG: &str = "\
public: {provider: Example Hosting, url: 'http://127.0.0.1:9691', listen: '127.0.0.1:9691', mail: help@example.org}
notify: {channels: {relay: {smtp: {host: 127.0.0.1, tls: none, from: help@example.org, to: [ops@example.org]}}}}
customers: {file: customers.csv, mail: [relay]}
";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_doctor_names_what_is_missing_what_is_too_much_and_what_could_be_added() {
    let mut site = TestSite::new(small_cluster(1), 1.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    let dead = "alertmanager: {urls: [\"http://127.0.0.9:9\"], receiver: pitlane}\n";
    site.write_config(&format!("mode: observe\nceph: {{setup: none}}\npolicies: policies\n{dead}"));
    let output = site.run_cli("alice", &["doctor"]).await;
    assert_eq!(output.code, 1, "{output:?}");
    for words in ["Missing:", "alertmanager: not reachable", "lacks policies that come with this version"] {
        assert!(output.out.contains(words), "{words} is not in {output:?}");
    }

    assert!(!output.out.contains("no service answers"), "none has ever run: {output:?}");
    let at_url = site.run_cli("alice", &["doctor", "--url", &site.url]).await;
    assert!(at_url.code == 1 && at_url.out.contains("no service answers"), "{at_url:?}");

    site.write_config("mode: observe\nceph: {setup: none}\npolicies: policies\n");
    site.start_service().await;
    let give = |all: &[&str]| {
        let all: BTreeSet<String> = all.iter().map(|&one| one.to_owned()).collect();
        site.world.lock().expect("unhurt").token = [("/".to_owned(), all)].into();
    };
    let roles =
        ["Sys.Audit", "VM.Audit", "Datastore.Audit", "Mapping.Audit", "SDN.Audit", "VM.Migrate", "VM.PowerMgmt"];
    give(&[&roles[..], &["Sys.Modify"]].concat());
    let output = site.run_cli("alice", &["doctor"]).await;
    assert!(output.code == 0 && output.out.contains("Nothing is missing"), "{output:?}");
    assert!(output.out.contains("May be taken away:") && output.out.contains("Sys.Modify on /"), "{output:?}");

    give(&roles[..5]);
    let output = site.run_cli("alice", &["--json", "doctor"]).await;
    let found: serde_json::Value = serde_json::from_str(&output.out).expect("JSON");
    assert!(output.code == 1 && found["missing"].to_string().contains("VM.Migrate on /vms"), "{found}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_node_that_the_cluster_does_not_have_is_missing() {
    let site = TestSite::new(small_cluster(1), 1.0).await;
    site.write_config("mode: observe\nceph: {setup: none}\njobs: {machines: {pve22: {place: cellar}}}\n");
    let output = site.run_cli("alice", &["--json", "doctor"]).await;
    let found: serde_json::Value = serde_json::from_str(&output.out).expect("JSON");
    assert!(found["missing"].to_string().contains("jobs.machines names pve22 (did you mean pve2?)"), "{found}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_privilege_is_missing_where_a_configured_feature_needs_it() {
    let site = TestSite::new(small_cluster(1), 1.0).await;
    site.write_file("customers.csv", "id,name,mail\ndora,Dora,dora@example.org\n");
    let all = "Sys.Audit VM.Audit Datastore.Audit SDN.Audit Pool.Audit VM.Migrate VM.PowerMgmt VM.Backup \
               Datastore.AllocateSpace";
    let backups = &["VM.Backup", "Datastore.AllocateSpace"][..];
    let required = "limits: {require_backup: true}\n";
    for (without, config, list) in [
        (&["Pool.Audit"][..], CUSTOMERS_CONFIG, "missing"),
        (&["Pool.Audit"], "", "could_be_added"),
        (&["SDN.Audit"], "", "missing"),
        (backups, required, "missing"),
        (backups, "", "could_be_added"),
        (&["VM.Backup"], "", "missing"),
    ] {
        site.write_config(&format!("mode: observe\nceph: {{setup: none}}\n{config}"));
        let granted = all.split(' ').filter(|one| !without.contains(one)).map(str::to_owned).collect();
        site.world.lock().expect("unhurt").token = [("/".to_owned(), granted)].into();
        let output = site.run_cli("alice", &["--json", "doctor"]).await;
        let found: serde_json::Value = serde_json::from_str(&output.out).expect("JSON");
        for privilege in without {
            assert!(found[list].to_string().contains(&format!("lacks {privilege} on")), "{without:?}: {found}");
        }
        let is_content = found["works"].to_string().contains("may do all that is needed");
        assert_eq!(is_content, list != "missing", "{without:?}: {found}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn accepting_the_backup_privileges_silences_only_their_warning() {
    let mut site = TestSite::new(small_cluster(1), 1.0).await;
    let granted = "Sys.Audit VM.Audit Datastore.Audit VM.Migrate VM.Backup Datastore.AllocateSpace Sys.Modify";
    site.world.lock().expect("unhurt").token =
        [("/".to_owned(), granted.split(' ').map(str::to_owned).collect())].into();
    let config = "mode: observe\nceph: {setup: none}\n";
    site.write_config(config);
    site.start_service().await;
    for is_accepted in [false, true] {
        site.write_config(&format!("{config}recovery: {{accept_backup_privileges: {is_accepted}}}\n"));
        let reloaded = site.run_cli("alice", &["reload"]).await;
        assert_eq!(reloaded.code, 0, "{reloaded:?}");
        for (command, warning) in
            [(&["--json", "status"][..], "VM.Backup on /"), (&["doctor"], "recovery.accept_backup_privileges")]
        {
            let run = || async { site.run_cli("alice", command).await.out };
            let is_expected = |out: &String| out.contains("Sys.Modify on /") && out.contains(warning) != is_accepted;
            site.wait_until("only what is not accepted is warned of", EVENT_TIMEOUT, run, is_expected).await;
        }
        let status = site.run_cli("alice", &["status"]).await.out;
        assert!(status.contains("could delete data; see pitlane doctor"), "{status}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_doctor_and_the_verdict_agree_about_two_nodes() {
    let world = SimCluster::builder(2).starting_at(Time::now()).with_vm(101, "pve1").build();
    let site = TestSite::new(world, 1.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_config("mode: observe\nceph: {setup: none}\npolicies: policies\n");
    let with_ca = std::fs::read_to_string(site.path("pitlane.yaml")).expect("readable");
    let pins: Vec<_> = site.api.fingerprints.iter().map(|(node, pin)| format!("{node}: [\"{pin}\"]")).collect();
    let ca_line = format!("ca_file: {}", site.path("ca.pem").display());
    site.write_file("pitlane.yaml", &with_ca.replace(&ca_line, &format!("fingerprints: {{{}}}", pins.join(", "))));
    let run_doctor = async || site.run_cli("alice", &["doctor"]).await.out;
    let check_config = async || site.run_cli("alice", &["config", "check", "--send"]).await.out;
    let may_pve1_leave = async || site.run_cli("alice", &["check", "pve1"]).await.code == 0;

    let out = run_doctor().await;
    assert!(out.contains("Blocks every drain") && out.contains("1 of 2 votes"), "{out}");
    assert!(check_config().await.contains("Blocks every drain: draining any node"));
    assert!(!may_pve1_leave().await);

    site.world.lock().expect("unhurt").qdevice = 1;
    let out = run_doctor().await;
    assert!(out.contains("By design") && !out.contains("Blocks every drain"), "{out}");
    assert!(!check_config().await.contains("Blocks every drain"));
    assert!(may_pve1_leave().await);

    site.world.lock().expect("unhurt").qdevice_stopped_on.insert("pve2".into());
    let out = run_doctor().await;
    assert!(out.contains("corosync-qdevice is stopped or not connected on pve2"), "{out}");
    assert!(out.contains("draining pve1: without the node") && !out.contains("Blocks every drain"), "{out}");
    assert!(!may_pve1_leave().await);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "part of the end-to-end tests: tests/run end_to_end.services"]
async fn osds_that_the_configuration_denies_are_named_by_doctor_and_check() {
    let world = pitlane::sim::SimCluster::builder(3).starting_at(pitlane::model::time::Time::now()).with_ceph(1);
    let site = TestSite::new(world.build(), 1.0).await;

    for setup in ["none", "external"] {
        site.write_config(&format!("mode: approve\nceph: {{setup: {setup}}}\n"));
        for (command, code) in [(&["doctor"][..], 1), (&["check", "pve3"], 3)] {
            let output = site.run_cli("alice", command).await;
            assert!(output.code == code && output.out.contains("Ceph does not match"), "{output:?}");
        }
    }
}
