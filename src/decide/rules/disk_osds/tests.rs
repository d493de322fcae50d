//! Which OSDs a fault leads to on a node whose OSDs share a flash drive.

use pitlane_model::monitor::reading::PartHealth;
use pitlane_model::observed::{CephView, NodeInventories, Osd, PartKey, PartKind};
use pitlane_model::rules::{CephSetup, Rules};
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;

use super::*;
use crate::fixture::{NOW, disk_reading, observed_cluster, secs_after_noon, set_monitor_readings, test_rules};
use crate::rules::disks::find_faulty_disk;

#[derive(Default)]
struct TestNode {
    ceph: CephView,
    listed: PartInventory,
    vanished: Vec<PartReading>,
}

impl TestNode {
    /// The drive `FAST` holds OSD 1 and the database of OSD 0.
    fn with_shared_drive() -> Self {
        let mut node = Self::default();
        node.ceph.quorum.insert("a".into());
        node.ceph.monitors.insert("a".into());
        node.ceph.hosts.insert("pve2".into(), "pve2".into());
        for (id, name, serial) in [(0, "sdb", "SLOW"), (1, "nvme0n1", "FAST"), (2, "nvme1n1", "OTHER")] {
            let disk = node.disk(serial);
            disk.serial = Some(serial.into());
            disk.path = Some(format!("/dev/{name}"));
            disk.osds.insert(OsdId(id));
            node.devices(id).push(OsdDevice { name: name.into(), id: Some(format!("M_{serial}")), has_data: true });
            node.ceph.osds.insert(
                OsdId(id),
                Osd { host: "pve2".into(), up: true, r#in: true, version: None, class: None, up_from: None },
            );
        }
        node.devices(0).push(OsdDevice { name: "nvme0n1".into(), id: Some("M_FAST".into()), has_data: false });
        node.disk("FAST").osd_databases_and_logs = Some(1);
        node
    }

    fn disk(&mut self, serial: &str) -> &mut HardwarePart {
        self.listed.parts.entry(PartKey::new(PartKind::Disk, serial)).or_default()
    }

    fn devices(&mut self, osd: u32) -> &mut Vec<OsdDevice> {
        self.ceph.osd_devices.entry(OsdId(osd)).or_default()
    }

    fn stop_osd(&mut self, osd: u32) {
        self.ceph.osds.get_mut(&OsdId(osd)).expect("it exists").up = false;
    }

    fn find_osds(&self, component: &str) -> Result<Vec<u32>, Wait> {
        let at = secs_after_noon(NOW);
        let mut seen = observed_cluster();
        seen.ceph = Seen::known(self.ceph.clone(), at);
        let proxmox = Seen::known(self.listed.clone(), at);
        seen.inventory.insert("pve2".into(), NodeInventories { asked_at: at, proxmox, bmc: Seen::NotAsked });
        set_monitor_readings(&mut seen, MonitorSource::DiskList, 0, self.vanished.clone());

        let state = StoredState::default();
        let rules = Rules { ceph: CephSetup::Hyperconverged, ..test_rules() };
        let key = FaultKey { node: "pve2".into(), class: "disk".into(), component: component.into() };
        let disk = find_faulty_disk(&key, &DecisionView::new(&state, &seen, &rules))?;
        Ok(disk.osds.iter().map(|id| id.0).collect())
    }
}

#[test]
fn a_disk_leads_to_the_osds_of_its_databases_under_every_name() {
    let node = TestNode::with_shared_drive();
    for name in ["FAST", "nvme0", "/dev/nvme0n1", "osd.1"] {
        assert_eq!(node.find_osds(name), Ok(vec![0, 1]), "{name}");
    }
    for name in ["SLOW", "osd.0"] {
        assert_eq!(node.find_osds(name), Ok(vec![0]), "{name}");
    }
}

#[test]
fn a_disk_with_only_a_database_has_an_osd() {
    let mut node = TestNode::with_shared_drive();
    node.ceph.osds.remove(&OsdId(1));
    node.disk("FAST").osds.clear();
    assert_eq!(node.find_osds("FAST"), Ok(vec![0]));
}

#[test]
fn the_namespaces_of_a_drive_are_pulled_together() {
    let mut node = TestNode::with_shared_drive();
    node.disk("OTHER").serial = Some("FAST".into());
    assert_eq!(node.find_osds("nvme0n1"), Ok(vec![0, 1, 2]));
}

#[test]
fn a_stopped_osd_is_found_on_a_disk_that_was_renamed() {
    let mut node = TestNode::with_shared_drive();
    node.stop_osd(0);
    node.devices(0)[1].name = "nvme1n1".into();
    assert_eq!(node.find_osds("FAST"), Ok(vec![0, 1]));
    assert_eq!(node.find_osds("OTHER"), Ok(vec![2]));
}

#[test]
fn a_device_name_counts_only_while_its_osd_runs() {
    let mut node = TestNode::with_shared_drive();
    node.devices(0)[1].id = Some("M_ANOTHERFORM".into());
    assert_eq!(node.find_osds("FAST"), Ok(vec![0, 1]));
    node.stop_osd(0);
    assert!(matches!(node.find_osds("FAST"), Err(Wait::Disk(DiskWait::DiskOsdsUnknown { .. }))));
}

#[test]
fn a_vanished_disk_keeps_all_its_osds() {
    let mut node = TestNode::with_shared_drive();
    node.listed.parts.remove(&PartKey::new(PartKind::Disk, "FAST"));
    node.vanished.push(disk_reading("FAST", "/dev/nvme0n1", PartHealth::Critical));
    for name in ["FAST", "osd.1"] {
        assert_eq!(node.find_osds(name), Ok(vec![0, 1]), "{name}");
    }
}

#[test]
fn without_metadata_only_a_disk_with_databases_is_refused() {
    let mut node = TestNode::with_shared_drive();
    node.ceph.osd_devices.clear();
    for name in ["FAST", "osd.1"] {
        assert!(matches!(node.find_osds(name), Err(Wait::Disk(DiskWait::DiskOsdsUnknown { .. }))), "{name}");
    }
    assert_eq!(node.find_osds("SLOW"), Ok(vec![0]));
}

#[test]
fn the_database_of_a_destroyed_osd_refuses_nothing() {
    let mut node = TestNode::with_shared_drive();
    node.disk("FAST").osd_databases_and_logs = Some(2);
    assert_eq!(node.find_osds("FAST"), Ok(vec![0, 1]));
}
