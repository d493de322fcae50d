//! `doctor` and `status` name an access that a drain needs and that fails, and nothing that merely forbids a drain.

use pitlane::model::ids::{GuestId, NodeName};

use super::certificate_pins::start_tls_server;
use super::helper_labs::HelperLabs;
use super::site::{EVENT_TIMEOUT, TestSite, small_cluster};

const CONFIG: &str = "mode: approve\nceph: {setup: none}\nlimits: {turn_busy: 1s, turn_quiet: 2s}\n";

async fn assert_doctor_says(site: &TestSite, code: i32, phrases: &[&str]) {
    let output = site.run_cli("alice", &["--json", "doctor"]).await;
    assert_eq!(output.code, code, "{output:?}");
    for phrase in phrases {
        assert!(output.out.contains(phrase), "{phrase} is not in {output:?}");
    }
}

async fn wait_for_status(site: &TestSite, is_expected: impl Fn(&String) -> bool) -> String {
    let status = async || site.run_cli("alice", &["status"]).await.out;
    site.wait_until("the status changes", EVENT_TIMEOUT, status, is_expected).await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "part of the end-to-end tests: tests/run end_to_end.services"]
async fn a_certificate_of_another_authority_is_named_until_it_is_fixed() {
    let mut site = TestSite::new(small_cluster(1), 1.0).await;
    site.write_config(CONFIG);
    let config = std::fs::read_to_string(site.path("pitlane.yaml")).expect("it was written");
    let foreign = start_tls_server(90, false).await;
    site.write_file("pitlane.yaml", &config.replace(&site.api.endpoints[&NodeName::from("pve3")], &foreign.url));

    assert_doctor_says(&site, 1, &["the API of pve3 cannot be used", "pve1 and pve2 cannot be judged"]).await;
    site.start_service().await;
    let status = wait_for_status(&site, |status| status.contains("ACCESS: the API of pve3")).await;
    assert!(status.contains("SHA-256") && status.contains("init root@NODE"), "{status}");

    site.write_config(CONFIG);
    assert_eq!(site.run_cli("alice", &["reload"]).await.code, 0);
    wait_for_status(&site, |status| status.contains("pve3") && !status.contains("ACCESS")).await;
    assert_doctor_says(&site, 0, &["a drain can be judged for pve1, pve2 and pve3"]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "part of the end-to-end tests: tests/run end_to_end.services"]
async fn a_guest_that_the_token_cannot_see_is_missing_and_one_that_cannot_move_is_not() {
    let site = TestSite::new(small_cluster(1), 1.0).await;
    site.write_config(CONFIG);

    site.world.lock().expect("unhurt").guests.get_mut(&GuestId(101)).expect("it exists").lock = Some("backup".into());
    assert_eq!(site.run_cli("alice", &["check", "pve1"]).await.code, 3);
    assert_doctor_says(&site, 0, &["a drain can be judged for pve1, pve2 and pve3"]).await;

    site.world.lock().expect("unhurt").token.insert("/vms/102".to_owned(), ["VM.Migrate".to_owned()].into());
    assert_doctor_says(&site, 1, &["cannot be judged: the API token lacks VM.Audit on /vms/102"]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_helper_with_an_unknown_host_key_is_named_unless_its_node_is_off() {
    let mut site = TestSite::new(small_cluster(1), 1.0).await;
    let helpers = HelperLabs::start(&site, &["pve1", "pve2", "pve3"], None);
    site.write_config(&format!("{CONFIG}{}", helpers.config_section()));
    let known_hosts = std::fs::read_to_string(site.path("known_hosts")).expect("it was written");
    site.write_file("known_hosts", &known_hosts.split_inclusive('\n').take(2).collect::<String>());

    assert_doctor_says(&site, 1, &["the helper on pve3 cannot be used", "if it was reinstalled, run pitlane init"])
        .await;
    site.start_service().await;
    wait_for_status(&site, |status| status.contains("ACCESS: the helper on pve3")).await;

    site.world.lock().expect("unhurt").node_dies(&"pve3".into());
    site.api.advance_secs(10).expect("nothing is unsafe");
    wait_for_status(&site, |status| status.contains("pve3") && !status.contains("ACCESS")).await;
    assert_doctor_says(&site, 0, &["pve3 is offline", "a drain can be judged for pve1 and pve2"]).await;
}
