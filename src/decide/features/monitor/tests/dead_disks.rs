use pitlane_model::monitor::reading::MonitorSource::{DiskList, Smart};
use pitlane_model::monitor::reading::PartHealth::{Critical, Good, Unknown};

use super::*;

const FULL_SIZE: u64 = 960 << 30;

fn server_with_disk(health: PartHealth) -> TestServer {
    let mut server = TestServer::unread();
    server.part_mut("S2").health = health;
    server.part_mut("S2").disk.size_bytes = Some(FULL_SIZE);
    server.run_for(120);
    server
}

fn swap_disk(server: &mut TestServer, old: &str, new: &str, health: PartHealth, size: u64) {
    server.unlist_part(old);
    server.readings_mut(DiskList).parts.push(PartReading { health, ..good_disk(new, "/dev/sdb") });
    server.part_mut(new).disk.size_bytes = Some(size);
    server.run_for(300);
}

#[test]
fn a_disk_that_stops_answering_is_a_fault_until_it_answers_again() {
    let mut server = server_with_disk(Good);
    server.part_mut("S2").health = Unknown;
    server.restart_after(5);
    server.run_for(30);
    server.assert_no_alert();
    server.run_for(120);
    assert_eq!(server.shown_health(Smart, "S2"), Some(Critical));
    server.part_mut("S2").health = Good;
    server.run_for(600);
    assert_eq!(server.alerts(), ["disk S2 critical ended"]);
}

#[test]
fn smart_data_that_never_existed_or_was_switched_off_is_no_fault() {
    for (first_health, is_smart_off) in [(Unknown, false), (Good, true)] {
        let mut server = server_with_disk(first_health);
        server.part_mut("S2").health = Unknown;
        server.part_mut("S2").disk.is_smart_off = is_smart_off;
        server.run_for(HOUR);
        server.assert_no_alert();
    }
}

#[test]
fn a_disk_that_loses_its_capacity_is_a_fault_although_it_passes() {
    let mut server = server_with_disk(Good);
    server.part_mut("S2").disk.size_bytes = Some(8 << 20);
    server.run_for(200);
    server.restart_after(5);
    server.run_for(30);
    assert_eq!(server.alerts(), ["disk S2 critical"]);
}

#[test]
fn a_disk_under_another_model_name_is_read_at_once_under_that_name() {
    let mut server = server_with_disk(Good);
    server.part_mut("S2").model = Some("SATAFIRM_S11".to_owned());
    server.part_mut("S2").health = Critical;
    server.run_for(200);
    assert_eq!(server.shown_health(Smart, "S2"), Some(Critical));
    assert!(server.status_of(Smart).readings.parts.iter().any(|disk| disk.model.as_deref() == Some("SATAFIRM_S11")));
}

#[test]
fn a_dead_disk_under_another_serial_number_replaces_nothing_and_is_not_missed() {
    for (health, size) in [(Unknown, 8 << 20), (Good, 8 << 20), (Unknown, FULL_SIZE)] {
        let mut server = server_with_disk(Good);
        swap_disk(&mut server, "S2", "BAD_CTX", health, size);
        assert_eq!(server.alerts(), ["disk S2 critical"], "{health:?} {size}");
        swap_disk(&mut server, "BAD_CTX", "S3", Good, FULL_SIZE);
        assert_eq!(server.alerts(), ["disk S2 critical ended"], "{health:?} {size}");
    }
}

#[test]
fn a_good_disk_replaces_the_old_one_and_the_spares_that_failed() {
    let mut server = server_with_disk(Good);
    swap_disk(&mut server, "S2", "S3", Critical, FULL_SIZE);
    swap_disk(&mut server, "S3", "S4", Critical, FULL_SIZE);
    swap_disk(&mut server, "S4", "S5", Good, FULL_SIZE);
    let mut alerts = server.alerts();
    alerts.sort();
    assert_eq!(alerts, ["disk S2 critical ended", "disk S3 critical ended", "disk S4 critical ended"]);
}

#[test]
fn a_replacement_must_be_like_the_old_disk() {
    for (health, size, alerts) in [(Good, FULL_SIZE / 2, 0), (Good, FULL_SIZE / 8, 1), (Unknown, FULL_SIZE, 0)] {
        let mut server = server_with_disk(health);
        swap_disk(&mut server, "S2", "S3", health, size);
        assert_eq!(server.alerts().len(), alerts, "{health:?} {size}");
    }
}

#[test]
fn failing_calls_accuse_a_disk_only_if_the_others_answer() {
    let mut server = server_with_disk(Good);
    server.failing.insert(Smart, PortError::TooSlow("the node is busy".into()));
    server.run_for(HOUR);
    server.assert_no_alert();
    // The old list stays in force, and only the call for S2 is refused.
    server.failing = [(DiskList, PortError::TooSlow("a disk hangs".into()))].into();
    server.unlist_part("S2");
    server.run_for(HOUR);
    assert_eq!(server.alerts(), ["disk S2 critical"]);
}

#[test]
fn a_broken_smartctl_accuses_no_disk_and_leaves_them_unread() {
    let mut server = server_with_disk(Good);
    server.part_mut("S1").health = Unknown;
    server.part_mut("S2").health = Unknown;
    server.run_for(HOUR);
    server.assert_no_alert();
    assert!(server.status_of(Smart).readings.unread.contains_key(&PartClass::Disk));
    server.part_mut("S1").health = Good;
    server.run_for(2 * HOUR);
    assert_eq!(server.alerts(), ["disk S2 critical"]);
}
