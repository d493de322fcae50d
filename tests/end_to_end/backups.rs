//! The real program sees backups with the default token: through the real helper, and with a Backup Server's token.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use serde_json::{Value, json};

use super::helper_labs::HelperLabs;
use super::site::{EVENT_TIMEOUT, TestSite};
use crate::contracts::backup_server::served::{ServedBackupServer, TOKEN, build_snapshot};
use crate::contracts::redfish_server::served_fingerprint;

const CONFIG: &str = "mode: observe\nceph: {setup: external}\nlimits: {require_backup: true}\n";

/// Guest 101 runs on pve1, and the storage `pbs` is on the server 10.99.9.1.
async fn start_site_with_default_token() -> TestSite {
    let mut world = SimCluster::builder(3).starting_at(Time::now()).with_vm(101, "pve1").build();
    world.token.values_mut().for_each(|all| all.retain(|one| one != "VM.Backup" && one != "Datastore.AllocateSpace"));
    TestSite::new(world, 1.0).await
}

fn an_hour_ago() -> i64 {
    Time::now().as_second() - 3600
}

async fn read_doctor_list(site: &TestSite, list: &str) -> String {
    let output = site.run_cli("alice", &["--json", "doctor"]).await;
    serde_json::from_str::<Value>(&output.out).expect("JSON")[list].to_string()
}

async fn check_pve1(site: &TestSite) -> String {
    site.run_cli("alice", &["--json", "check", "pve1"]).await.out
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_helper_alone_finds_a_good_backup_whose_content_is_a_guess() {
    let mut site = start_site_with_default_token().await;
    let helpers = HelperLabs::start(&site, &["pve2"], None);
    let rows = json!([{"volid": "pbs:backup/vm/101/x", "vmid": 101, "ctime": an_hour_ago(), "size": 1 << 30}]);
    site.write_file(
        "bin/pvesh",
        &format!("#!/bin/sh\n[ \"$2\" = /nodes/pve2/storage/pbs/content ] && echo >>$0.calls && echo '{rows}'\n"),
    );
    fs::set_permissions(site.path("bin/pvesh"), PermissionsExt::from_mode(0o755)).expect("ours");
    site.write_config(&format!("{CONFIG}{}", helpers.config_section()));
    let works = read_doctor_list(&site, "works").await;
    assert!(works.contains("the backups on storage pbs are listed through the helper"), "{works}");
    assert!(works.contains("the token may do all that is needed"), "{works}");
    let calls = fs::read_to_string(site.path("bin/pvesh.calls")).expect("it was asked");
    assert_eq!(calls.lines().count(), 1, "all verdicts share one list");

    site.start_service().await;
    let is_only_a_guess = |view: &Option<Value>| {
        view.as_ref().is_some_and(|view| view["cards"][0]["findings"][0]["kind"] == "backup-content-guessed")
    };
    site.wait_until(
        "the backup is known",
        EVENT_TIMEOUT,
        async || site.api_get("/api/v1/recovery").await,
        is_only_a_guess,
    )
    .await;
    let verdict = site.run_cli("alice", &["--json", "check", "pve1"]).await.out;
    assert!(verdict.contains("1 of 1 guest with a good backup"), "{verdict}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_backup_servers_token_satisfies_require_backup_and_its_failure_is_unknown() {
    let site = start_site_with_default_token().await;
    let server = ServedBackupServer::start(vec![build_snapshot("vm", "101", an_hour_ago())]).await;
    site.write_config(CONFIG);
    let missing = read_doctor_list(&site, "missing").await;
    assert!(missing.contains("add an audit-only token for 10.99.9.1 to backup_servers"), "{missing}");

    site.write_file("pbs-token", TOKEN);
    let entry = format!(
        "server: 10.99.9.1, url: '{}', token_file: pbs-token, fingerprint: '{}'",
        server.url(),
        served_fingerprint()
    );
    site.write_config(&format!("{CONFIG}backup_servers: [{{{entry}}}]\n"));
    let verdict = check_pve1(&site).await;
    assert!(verdict.contains("1 of 1 guest with a good backup") && !verdict.contains("backups-unseen"), "{verdict}");

    server.lock_state().ownerless.insert("101".to_owned());
    let verdict = check_pve1(&site).await;
    assert!(verdict.contains("leaves out backup groups") && !verdict.contains("no-good-backup"), "{verdict}");

    server.lock_state().granted = [("/datastore".to_owned(), vec!["Datastore.Backup"])].into();
    let verdict = check_pve1(&site).await;
    assert!(verdict.contains("backups-unseen") && !verdict.contains("no-good-backup"), "{verdict}");
    let found = site.run_cli("alice", &["--json", "doctor"]).await.out;
    let found: Value = serde_json::from_str(&found).expect("JSON");
    assert!(found["missing"].to_string().contains("lacks Datastore.Audit on /datastore/pbs"), "{found}");
    assert!(found["too_much"].to_string().contains("it has Datastore.Backup on /datastore"), "{found}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn mistakes_in_backup_servers_are_named_without_showing_the_token() {
    let site = start_site_with_default_token().await;
    site.write_file("good", TOKEN);
    site.write_file("bad", "only-the-secret");
    let entries = "{server: a, token_file: bad}, {server: A, token_file: good}, {server: 'b:8007', token_file: good}, \
                   {server: c, token_file: good, url: 'http://192.0.2.50:8007'}";
    site.write_config(&format!("{CONFIG}backup_servers: [{entries}]\n"));
    let output = site.run_cli("alice", &["config", "check"]).await;
    let text = format!("{}{}", output.out, output.err);
    for words in ["USER@REALM!NAME:SECRET", "A is listed twice", "its port as port", "write https://"] {
        assert!(output.code != 0 && text.contains(words) && !text.contains("only-the-secret"), "{words}: {output:?}");
    }
}
