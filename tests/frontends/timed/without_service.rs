//! Commands without the service start only what they name, and know the faults that the monitor finds.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;

use pitlane::model::ids::NodeName;

use super::piped::interrupt_once_printed;
use crate::end_to_end::site::{EVENT_TIMEOUT, MANUAL_POLICY, QUICK_CONFIG, TestSite, small_cluster};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn a_trial_leaves_no_case_for_a_later_command_to_start() {
    let site = TestSite::new(small_cluster(1), 1.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_config(&format!("mode: observe\n{QUICK_CONFIG}ceph: {{setup: none}}\n"));
    let trial = site.run_cli("alice", &["drain", "pve2", "--wait", "--yes"]).await;
    assert!(trial.err.contains("--yes approves nothing") && trial.err.contains("is cancelled"), "{trial:?}");

    site.write_config(&format!("mode: approve\n{QUICK_CONFIG}ceph: {{setup: none}}\n"));
    let later = interrupt_once_printed(&site, &["drain", "pve1", "--wait"], "a person has to approve").await;
    assert!(!later.err.contains("is open too"), "{later:?}");
    assert!(site.displaced_guests().is_empty());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn a_fault_is_named_without_the_service_and_after_its_case_is_cancelled() {
    let mut world = small_cluster(1);
    let faulty = NodeName::from("pve3");
    world.add_disk(&faulty, "WORN", "/dev/sdy");
    world.change_smart_data(&faulty, "sdy", |smart| smart.has_failed = true).expect("a disk");
    let mut site = TestSite::new(world, 1.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_file("policies/disk.yaml", include_str!("../../../policies/disk.yaml"));
    site.write_config(&format!("mode: approve\n{QUICK_CONFIG}ceph: {{setup: none}}\nmonitor: {{proxmox: true}}\n"));
    let verdict = site.run_cli("alice", &["check", "pve2"]).await;
    assert!(verdict.out.contains("pve3 has a fault"), "{verdict:?}");

    site.start_service().await;
    site.wait_for_phase(1, "confirming", EVENT_TIMEOUT).await;
    let is_listed = |text: &String| text.contains("WORN");
    site.wait_until(
        "the fault is listed",
        EVENT_TIMEOUT,
        async || site.run_cli("alice", &["alerts"]).await.out,
        is_listed,
    )
    .await;
    let cancelled = site.run_cli("alice", &["cancel", "pve3"]).await;
    assert!(cancelled.code == 0 && is_listed(&cancelled.err), "{cancelled:?}");
    for command in ["alerts", "status"] {
        let output = site.run_cli("alice", &[command]).await;
        assert!(is_listed(&output.out), "{output:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn hardware_that_cannot_be_read_is_named_without_the_service() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("an address");
    // This BMC closes every connection.
    tokio::spawn(async move { while listener.accept().await.is_ok() {} });
    let site = TestSite::new(small_cluster(1), 1.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_file("bmc-password", "read-only");
    site.write_config(&format!(
        "mode: approve\n{QUICK_CONFIG}ceph: {{setup: none}}\nmonitor: {{bmc: true}}\n\
         bmc: {{nodes: {{pve3: {{redfish: 'https://{address}', user: pitlane, password_file: bmc-password}}}}}}\n"
    ));
    let verdict = site.run_cli("alice", &["check", "pve2"]).await;
    assert!(verdict.err.contains("pve3 may have a fault") && !verdict.err.contains("pve1 may"), "{verdict:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn the_checks_of_several_nodes_do_not_make_a_slow_ceph_client_time_out() {
    let site = TestSite::new(small_cluster(1), 1.0).await;
    let program = site.path("slow-ceph");
    site.write_file("slow-ceph", "#!/bin/sh\nsleep 4\necho 'the answer of Ceph' >&2\nexit 5\n");
    std::fs::set_permissions(&program, Permissions::from_mode(0o755)).expect("our own file");
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_file("keyring", "[client.pitlane]\n");
    let client = format!("{{program: '{}', conf: /dev/null, keyring: keyring}}", program.display());
    site.write_config(&format!("mode: approve\n{QUICK_CONFIG}ceph: {{client: {client}}}\n"));

    let verdicts = site.run_cli("alice", &["check"]).await;
    assert!(verdicts.out.contains("the answer of Ceph") && !verdicts.out.contains("did not answer"), "{verdicts:?}");
}
