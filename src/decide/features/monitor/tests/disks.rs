use pitlane_model::ids::OsdId;
use pitlane_model::monitor::reading::MonitorSource::{CephDevices, DiskList, Smart};
use pitlane_model::monitor::reading::PartCounter::{LifeLeftPercent, MediaErrors, PendingSectors, ReallocatedSectors};
use pitlane_model::monitor::reading::PartHealth::{Critical, Good, Unknown, Warning};
use pitlane_model::monitor::rules::IgnoredParts;
use pitlane_model::time::Period;

use super::*;

#[test]
fn a_stored_controller_is_not_missed_if_it_is_a_drives_own() {
    for (serial, alerts) in [("S1", vec![]), ("C1", vec!["storage-controller NVMe critical"])] {
        let mut server = TestServer::unread();
        let controller = PartReading { serial: Some(serial.into()), ..good_part(PartClass::StorageController, "NVMe") };
        let raid = good_part(PartClass::StorageController, "RAID");
        server.readings_mut(MonitorSource::BmcDetails).parts.extend([controller, raid]);
        server.run_for(HOUR);
        server.unlist_part("NVMe");
        server.restart_after(10);
        server.run_for(2 * HOUR);
        assert_eq!(server.alerts(), alerts);
    }
}

#[test]
fn counters_raise_an_alert_by_their_value_or_their_growth() {
    for (counter, first, later, is_alert) in [
        (PendingSectors, 0, 0, false),
        (PendingSectors, 0, 1, true),
        (ReallocatedSectors, 40, 40, false),
        (ReallocatedSectors, 40, 49, false),
        (ReallocatedSectors, 40, 50, true),
        (ReallocatedSectors, 499, 499, false),
        (ReallocatedSectors, 500, 500, true),
        (MediaErrors, 7, 7, false),
        (MediaErrors, 7, 8, true),
        (MediaErrors, 7, 0, false),
        (LifeLeftPercent, 100, 11, false),
        (LifeLeftPercent, 100, 10, true),
    ] {
        let mut server = TestServer::unread();
        for value in [first, later] {
            server.part_mut("S2").counters.insert(counter, value);
            server.run_for(5);
            server.restart_after(5);
        }
        let expected = if is_alert { &["disk S2 warning"][..] } else { &[] };
        assert_eq!(server.alerts(), expected, "{counter:?} from {first} to {later}");
    }
}

#[test]
fn growth_is_forgotten_when_the_counter_has_been_stable() {
    let mut server = TestServer::unread();
    server.rules.disks.stable_after = Period::hours(1);
    for (value, secs, alert) in
        [(0, 5, None), (3, HOUR, Some("disk S2 warning")), (3, HOUR, Some("disk S2 warning ended"))]
    {
        server.part_mut("S2").counters.insert(MediaErrors, value);
        server.run_for(secs);
        assert_eq!(server.alerts(), alert.as_slice());
    }
}

#[test]
fn a_threshold_of_zero_is_off() {
    let mut server = TestServer::unread();
    server.rules.disks.pending_sectors = 0;
    server.rules.disks.life_left_percent = 0;
    server.part_mut("S2").counters.extend([(PendingSectors, 8), (LifeLeftPercent, 0)]);
    server.run_for(5);
    assert_eq!(server.shown_health(Smart, "S2"), Some(Good));
}

#[test]
fn a_disk_that_vanished_is_remembered_until_another_takes_its_place() {
    let mut server = TestServer::unread();
    server.part_mut("S2").osds = [OsdId(4)].into();
    server.run_for(120);
    server.unlist_part("S2");
    server.run_for(90);
    server.restart_after(5);
    server.readings_mut(DiskList).parts.push(PartReading { serial: None, ..good_disk("sdb", "/dev/sdb") });
    server.run_for(120);
    assert_eq!(server.alerts(), ["disk S2 critical"], "a disk without a serial number may be the dying one");
    let shown = server.status_of(DiskList).readings.parts.into_iter().find(|disk| disk.name == "S2").expect("listed");
    assert_eq!((shown.health, shown.device.as_deref(), shown.osds), (Critical, Some("/dev/sdb"), [OsdId(4)].into()));
    server.unlist_part("sdb");
    server.run_for(120);
    server.readings_mut(DiskList).parts.push(good_disk("S3", "/dev/sdc"));
    server.run_for(60);
    assert_eq!(server.alerts(), ["disk S2 critical ended"]);
    assert_eq!(server.shown_health(Smart, "S3"), Some(Good), "a new disk is read at once");
}

#[test]
fn only_a_disk_that_comes_after_the_fault_is_a_replacement() {
    for (is_added_first, alert) in [(true, "disk S2 critical"), (false, "disk S2 critical ended")] {
        let mut server = TestServer::watched();
        for is_adding in [is_added_first, !is_added_first] {
            if is_adding {
                server.readings_mut(DiskList).parts.push(good_disk("S3", "/dev/sdc"));
            } else {
                server.part_mut("S2").health = Critical;
            }
            server.run_for(HOUR / 2);
        }
        assert_eq!(server.alerts(), ["disk S2 critical"]);
        server.unlist_part("S2");
        server.run_for(120);
        assert_eq!(server.alerts(), [alert]);
    }
}

#[test]
fn one_disk_that_four_sources_report_is_one_alert() {
    let mut server = TestServer::unread();
    server.part_mut("S1").osds = [OsdId(4)].into();
    server.run_for(120);
    server.part_mut("S1").counters.insert(PendingSectors, 8);
    server.set_health_and_log_it("Bay 1", Warning);
    let warning =
        PartReading { osds: [OsdId(4)].into(), ..PartReading::new(PartClass::Disk, "osd.4", Warning, "soon") };
    server.readings_mut(CephDevices).parts.push(warning);
    server.run_for(120);
    assert_eq!(server.shown_health(Smart, "S1"), Some(Warning), "a suspect disk is read at once");
    assert_eq!(server.alerts(), ["disk S1 warning"]);
    server.unlist_part("osd.4");
    server.unlist_part("S1");
    server.readings_mut(DiskList).parts.push(good_disk("S3", "/dev/sda"));
    *server.part_mut("Bay 1") = PartReading { serial: Some("S3".into()), ..good_part(PartClass::Disk, "Bay 1") };
    server.run_for(900);
    assert_eq!(server.alerts(), ["disk S1 warning ended"]);
}

#[test]
fn a_disk_whose_smart_data_cannot_be_read_keeps_its_alert() {
    let mut server = TestServer::unread();
    server.part_mut("S2").health = Critical;
    server.run_for(5);
    server.failing.insert(Smart, PortError::TooSlow("hangs".into()));
    server.run_for(HOUR);
    assert_eq!((server.alerts(), server.shown_health(Smart, "S2")), (vec!["disk S2 critical".into()], Some(Unknown)));
}

#[test]
fn an_ignored_disk_is_not_woken_and_replaces_no_other() {
    let mut server = TestServer::unread();
    server.rules.ignore = vec![IgnoredParts { part: Some("S3".into()), ..IgnoredParts::default() }];
    server.run_for(5);
    server.unlist_part("S2");
    server.run_for(90);
    server.readings_mut(DiskList).parts.push(good_disk("S3", "/dev/sdc"));
    server.run_for(300);
    assert_eq!(server.alerts(), ["disk S2 critical"]);
    let is_read_of_s3 =
        |target: &ReadTarget| matches!(target, ReadTarget::Node(_, NodeRead::Smart(disk)) if disk.name == "S3");
    assert!(!server.reads.iter().any(|(_, target)| is_read_of_s3(target)));
    let hardware = server.monitor.hardware_of_members(&server.rules, server.members.nodes.keys());
    let ignored = hardware.values().flat_map(|node| node.ignored.values().flatten());
    assert_eq!(ignored.map(|id| id.name.as_str()).collect::<Vec<_>>(), ["S3"]);
}

#[test]
fn a_disk_that_recovered_beside_a_new_one_is_missed_when_it_vanishes() {
    let mut server = TestServer::unread();
    server.part_mut("S2").health = Warning;
    server.run_for(5);
    server.readings_mut(DiskList).parts.push(good_disk("S3", "/dev/sdc"));
    server.run_for(60);
    server.part_mut("S2").health = Good;
    server.run_for(600);
    server.unlist_part("S2");
    server.run_for(120);
    assert_eq!(server.alerts(), ["disk S2 warning ended", "disk S2 critical"]);
}

#[test]
fn the_disks_of_the_first_list_do_not_replace_one_that_ceph_reported_before() {
    let mut server = TestServer::unread();
    server.readings_mut(CephDevices).parts.push(PartReading { health: Warning, ..good_disk("S2", "/dev/sdb") });
    server.run_for(5);
    server.unlist_part("S2");
    server.run_for(120);
    assert_eq!(server.shown_health(DiskList, "S2"), Some(Critical));
}

#[test]
fn a_good_answer_ends_a_fault_only_when_a_later_list_confirms_the_device() {
    for (is_device_taken, alert) in [(true, "disk S2 critical"), (false, "disk S2 critical ended")] {
        let mut server = TestServer::unread();
        server.part_mut("S2").health = Critical;
        server.run_for(120);
        server.failing.insert(DiskList, PortError::TooSlow("a disk hangs".into()));
        if is_device_taken {
            server.unlist_part("S2");
            server.part_mut("S1").device = Some("/dev/sdb".into());
        } else {
            server.part_mut("S2").health = Good;
        }
        server.run_for(600);
        assert_eq!(server.alerts(), ["disk S2 critical"]);
        server.failing.clear();
        server.run_for(120);
        assert_eq!(server.alerts(), [alert]);
    }
}

#[test]
fn a_wear_alert_outlasts_its_figure_until_the_disk_is_replaced() {
    for (name, alert) in [("Bay 1", "disk S1 warning"), ("S2", "disk S2 warning")] {
        let mut server = TestServer::unread();
        server.part_mut(name).counters.insert(LifeLeftPercent, 2);
        server.run_for(HOUR);
        server.part_mut(name).counters.clear();
        server.restart_after(5);
        server.run_for(HOUR);
        assert_eq!(server.alerts(), [alert]);

        if name == "Bay 1" {
            server.part_mut(name).serial = Some("S3".into());
            *server.part_mut("S1") = good_disk("S3", "/dev/sda");
        } else {
            *server.part_mut(name) = good_disk("S3", "/dev/sdb");
        }
        server.run_for(HOUR);
        assert_eq!(server.alerts(), [format!("{alert} ended")]);
    }
}

#[test]
fn a_disk_that_was_not_worn_may_lose_its_figure() {
    let mut server = TestServer::unread();
    for figure in [Some(2), Some(90), None] {
        server.part_mut("Bay 1").counters = figure.map(|left| (LifeLeftPercent, left)).into_iter().collect();
        server.run_for(HOUR);
    }
    assert_eq!(server.alerts(), ["disk S1 warning ended"]);
}
