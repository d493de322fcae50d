//! Disk faults. A disk that carries an OSD is replaced while its node keeps running. A degraded mirror and a disk
//! without an OSD wait for a person and cause no drain.

use pitlane::model::ids::{HostName, NodeName, OsdId};
use pitlane::sim::SimCluster;
use serde_json::Value;

use super::{AlarmChain, count_guests_on};
use crate::end_to_end::helper_labs::set_up_simulated_ceph;
use crate::end_to_end::site::EVENT_TIMEOUT;

fn test_cluster() -> SimCluster {
    SimCluster::builder(3)
        .starting_at(pitlane::model::time::Time::now())
        .with_vm(101, "pve1")
        .with_vm(201, "pve2")
        .with_vm(202, "pve2")
        .with_vm(301, "pve3")
        .with_ceph(2)
        .build()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_an_osds_disk_is_changed_in_place_and_a_mirror_waits_for_a_person() {
    // Query Ceph through pve3, which is not the node whose OSD disk is replaced.
    let chain = AlarmChain::start(test_cluster(), &[], |site, _| set_up_simulated_ceph(site, "pve3")).await;
    let osd = osd_on_disk(&chain, "pve2", "/dev/sdb");
    chain.run_lab_command("smart", &["pve2", "/dev/sdb", "fail"]);
    let two = chain.wait_for_case("pve2").await;
    let view = chain.site.wait_for_phase(two, "handed-over", EVENT_TIMEOUT).await;
    assert_eq!(count_guests_on(&chain.site, "pve2"), 2, "nobody had to leave");
    assert!(has_noout(&chain, "pve2") && !has_noout(&chain, "pve1"), "one host's noout");
    assert!(view["safe_to_power_off"]["Ok"].is_null(), "its guests are aboard: {view}");
    let order = work_order_text(&chain, two).await;
    assert!(order.contains("/dev/sdb") && order.contains(&osd.to_string()), "{order}");

    // Meanwhile a mirror on another node loses a member. It carries no OSD, so pitlane may do nothing about it.
    chain.run_lab_command("raid", &["pve1", "degraded"]);
    let one = chain.wait_for_case("pve1").await;
    let waits = chain.await_wait_reason(one, "disk-unknown").await;
    assert_eq!(waits["phase"]["phase"], "preparing", "{waits}");
    chain.run_lab_command("smart", &["pve3", "/dev/sda", "fail"]);
    let three = chain.wait_for_case("pve3").await;
    let waits = chain.await_wait_reason(three, "no-osd-on").await;
    assert_eq!(waits["phase"]["phase"], "preparing", "{waits}");

    // Pull the disk only when Ceph does not need it; the simulated cluster panics otherwise.
    chain.site.world.lock().expect("unhurt").set_osd_failed(osd, true);
    let pull =
        async || chain.site.api_get(&format!("/api/v1/cases/{two}")).await.map(|view| view["safe_to_pull"].clone());
    let yes = |pull: &Option<Value>| pull.as_ref().is_some_and(|pull| !pull["Ok"].is_null());
    chain.site.wait_until("the disk may be taken out", EVENT_TIMEOUT, pull, yes).await;
    chain.site.world.lock().expect("unhurt").technician_pulls_disk(osd);
    chain.run_lab_command("smart", &["pve2", "/dev/sdb", "ok"]);
    chain.report_done(two, "new disk").await;
    chain.await_wait_reason(two, "osds_up").await;
    assert!(has_noout(&chain, "pve2"), "still held");
    // Inserting the new disk brings the OSD back.
    chain.site.world.lock().expect("unhurt").technician_inserts_disk(&HostName::from("pve2"), osd, osd);
    chain.site.wait_for_phase(two, "closed", EVENT_TIMEOUT * 2).await;
    assert!(!has_noout(&chain, "pve2"));
    assert!(chain.site.displaced_guests().is_empty(), "nobody was moved at all");

    // The other two alarms clear, but pitlane cannot verify these repairs, so an operator must cancel the cases.
    chain.run_lab_command("raid", &["pve1", "ok"]);
    chain.run_lab_command("smart", &["pve3", "/dev/sda", "ok"]);
    let quiet = async || chain.count_firing("disk").await;
    chain.site.wait_until("no disk fails", EVENT_TIMEOUT, quiet, |alerts| *alerts == Some(0)).await;
    for case in [one, three] {
        let said = chain.site.run_cli("alice", &["cancel", &case.to_string(), "--reason", "the mirror is whole"]).await;
        assert_eq!(said.code, 0, "{said:?}");
        chain.site.wait_for_phase(case, "closed", EVENT_TIMEOUT).await;
    }
    chain.assert_all_restored().await;
}

fn osd_on_disk(chain: &AlarmChain, node: &str, path: &str) -> OsdId {
    let world = chain.site.world.lock().expect("unhurt");
    let mut parts = world.machines[&NodeName::from(node)].os_inventory.parts.values();
    let disk = parts.find(|part| part.path.as_deref() == Some(path)).expect("such a disk");
    *disk.osds.first().expect("it carries an OSD")
}

fn has_noout(chain: &AlarmChain, node: &str) -> bool {
    let world = chain.site.world.lock().expect("unhurt");
    world.ceph.as_ref().expect("there is Ceph").host_noout.contains_key(&HostName::from(node))
}

/// The case as JSON text, which includes the work order that the technician reads.
async fn work_order_text(chain: &AlarmChain, case: u64) -> String {
    let view: Value = chain.site.api_get(&format!("/api/v1/cases/{case}")).await.expect("an answer");
    view.to_string()
}
