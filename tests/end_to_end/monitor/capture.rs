//! Saves captures with the real program, and reads them without the machines.

use std::fs;

use pitlane::model::api::hardware::HardwareReport;
use pitlane::model::time::Time;
use pitlane::sim::SimCluster;

use super::{ipmi, redfish};
use crate::contracts::redfish_server::{PASSWORD, RedfishServer, ServedVendor};
use crate::end_to_end::alarm_chain::run_lab_checked;
use crate::end_to_end::site::TestSite;

const DISK_SERIAL: &str = "QX7731KP";

async fn site_with_failed_disk() -> TestSite {
    let mut world = SimCluster::builder(3).starting_at(Time::now()).build();
    world.add_disk(&"pve1".into(), DISK_SERIAL, "/dev/sdx");
    world.add_zfs_mirror(&"pve1".into(), "rpool", &["sda", "sdx"]).expect("both disks exist");
    world.change_smart_data(&"pve1".into(), "sdx", |smart| smart.has_failed = true).expect("a disk");
    TestSite::new(world, 1.0).await
}

fn list_verdicts(json: &str) -> Vec<String> {
    let view = serde_json::from_str::<HardwareReport>(json).expect("a report").nodes.remove(0);
    let mut verdicts: Vec<String> =
        view.sources.iter().map(|one| format!("{:?} {:?}", one.source, one.state)).collect();
    for group in &view.groups {
        verdicts.extend(
            group.parts.iter().map(|part| format!("{:?} is bad: {}, {:?}", group.class, part.is_bad(), part.health)),
        );
    }
    verdicts.sort();
    verdicts
}

async fn assert_round_trip(bmc_verdicts: &[&str], describe_bmc: impl FnOnce(&TestSite) -> String) {
    let site = site_with_failed_disk().await;
    site.write_config(&format!("ceph: {{setup: none}}\nbmc:\n  nodes:\n    pve1: {}\n", describe_bmc(&site)));
    let saving = ["hardware", "pve1", "--capture", "capture.json", "--json"];
    let live = site.run_cli("alice", &saving).await;
    assert!(live.out.contains(DISK_SERIAL) && !live.err.contains("Warning"), "{live:?}");
    assert_eq!(site.run_cli("alice", &saving).await.code, 2, "the file is not overwritten");
    let saved = fs::read_to_string(site.path("capture.json")).expect("it was saved");
    for private in [DISK_SERIAL, PASSWORD, "pve1", "127.0.0.1"] {
        assert!(!saved.contains(private), "{private} is in {saved}");
    }

    fs::remove_file(site.path("pitlane.yaml")).expect("the configuration");
    let replayed = site.run_cli("nobody", &["hardware", "--from", "capture.json", "--json"]).await;
    assert_eq!(replayed.code, live.code, "{replayed:?}");
    let verdicts = list_verdicts(&replayed.out);
    assert_eq!(verdicts, list_verdicts(&live.out));
    for &expected in bmc_verdicts.iter().chain(&["Some(Disk) is bad: true"]) {
        assert!(verdicts.iter().any(|verdict| verdict.starts_with(expected)), "{verdicts:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_capture_of_each_vendor_gives_the_live_verdict() {
    for vendor in ServedVendor::ALL {
        let server = RedfishServer::start(vendor).await;
        server.lock_state().set_fan_running(3, false);
        assert_round_trip(&["Some(Fan) is bad: true"], |site| redfish::describe_bmc(site, &server)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_capture_over_ipmi_gives_the_live_verdict() {
    let lab = ipmi::start_ipmi_lab(&[]);
    run_lab_checked(&lab, "psu", &["2", "failed"]);
    // A fan that stands still at the first reading looks like an empty slot.
    ipmi::set_fan_running(&lab, "FAN3", false);
    let expected = ["Some(PowerSupply) is bad: true", "Some(Fan) is bad: false, Absent"];
    assert_round_trip(&expected, |site| ipmi::describe_bmc(site, &lab)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_bad_file_is_refused_with_the_reason() {
    let site = site_with_failed_disk().await;
    for (text, reason) in [
        (r#"{"pitlane_capture": 1, "no"#, "not complete JSON"),
        ("[]", "not written by"),
        (r#"{"pitlane_capture": 2}"#, "format 2"),
        (r#"{"pitlane_capture": 1}"#, "damaged"),
        (r#"{"pitlane_capture": 1, "node": "a\nb"}"#, "`node`"),
    ] {
        site.write_file("bad.json", text);
        let refused = site.run_cli("nobody", &["hardware", "--from", "bad.json"]).await;
        assert!(refused.code == 2 && refused.err.contains(reason), "{refused:?}");
    }
}
