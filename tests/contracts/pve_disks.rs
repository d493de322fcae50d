//! Checks what the Proxmox adapter makes of disk lists, SMART data, ZFS pools and Ceph's device warnings.
//! `tests/data/pve/disks/README.md` says where the responses come from.

use std::collections::BTreeMap;
use std::sync::Arc;

use pitlane::adapters::pve::ProxmoxAdapter;
use pitlane::model::ids::{NodeName, OsdId};
use pitlane::model::monitor::reading::PartCounter::{LifeLeftPercent, MediaErrors, PendingSectors, ReallocatedSectors};
use pitlane::model::monitor::reading::PartHealth::{Critical, Good, Unknown, Warning};
use pitlane::model::monitor::reading::{PartClass, PartCounter, PartHealth, PartReading, PartReadings};
use pitlane::model::seen::PortError;
use pitlane::ports::DiskMonitorPort;
use serde_json::{Value, json};

use crate::contracts::pve_scripted::ScriptedReply::{self, Data};
use crate::contracts::pve_scripted::{ScriptedCluster, recorded_reply, scripted_adapter};
use crate::contracts::sim_world::data_folder;

const LIST: &str = "GET /nodes/pve2/disks/list?skipsmart=1";
const SMART: &str = "GET /nodes/pve2/disks/smart?disk=%2Fdev%2Fsdb";
const POOLS: &str = "GET /nodes/pve2/disks/zfs";
const POOL: &str = "GET /nodes/pve2/disks/zfs/tank";
const CEPH: &str = "GET /cluster/ceph/status";

pub(super) fn recorded_disk_data(name: &str) -> Value {
    let text = std::fs::read(data_folder().join(format!("disks/{name}.json"))).expect("a recording");
    serde_json::from_slice(&text).expect("JSON")
}

pub(super) fn disk_at_path(path: &str) -> PartReading {
    PartReading { device: Some(path.to_owned()), ..PartReading::new(PartClass::Disk, "S1", Unknown, "present") }
}

fn adapter_with_replies<const N: usize>(replies: [(&str, ScriptedReply); N]) -> ProxmoxAdapter {
    let add_reply = |script: ScriptedCluster, (call, reply)| script.with_reply(call, reply);
    scripted_adapter(&Arc::new(replies.into_iter().fold(ScriptedCluster::default(), add_reply)))
}

async fn list_rows(rows: Value) -> Result<Vec<PartReading>, PortError> {
    adapter_with_replies([(LIST, Data(rows))]).list_disks(&"pve2".into()).await.map(|readings| readings.parts)
}

async fn read_smart(data: Value) -> Result<PartReading, PortError> {
    adapter_with_replies([(SMART, Data(data))]).read_smart(&"pve2".into(), &disk_at_path("/dev/sdb")).await
}

async fn read_pool(listed_state: &str, status: ScriptedReply) -> PartReading {
    let pools = Data(json!([{"name": "tank", "health": listed_state}]));
    let disks = Data(json!([{"devpath": "/dev/nvme0n1", "serial": "N_1"}]));
    let adapter = adapter_with_replies([(POOLS, pools), (POOL, status), (LIST, disks)]);
    adapter.list_disks(&"pve2".into()).await.expect("a list");
    adapter.read_zfs_pools(&"pve2".into()).await.expect("the pools").parts.remove(0)
}

/// The warnings of a cluster whose pve2 lists the disk of the recordings under another path.
async fn read_ceph_warnings(status: ScriptedReply) -> Result<BTreeMap<NodeName, PartReadings>, PortError> {
    let disks =
        json!([{"devpath": "/dev/sda", "serial": "042"}, {"devpath": "/dev/sdb", "serial": "SER_0042", "osdid": 1}]);
    adapter_with_replies([(CEPH, status), (LIST, Data(disks))]).read_ceph_device_warnings().await
}

fn status_with_check(code: &str, lines: &[&str]) -> ScriptedReply {
    let detail: Vec<Value> = lines.iter().map(|line| json!({ "message": line })).collect();
    Data(json!({"health": {"checks": {code: {"detail": detail}}}}))
}

fn names_and_paths(disks: &[PartReading]) -> Vec<(&str, &str)> {
    disks.iter().map(|disk| (disk.name.as_str(), disk.device.as_deref().unwrap_or_default())).collect()
}

#[tokio::test(start_paused = true)]
async fn a_real_virtual_disk_is_listed_by_its_device_name() {
    let Data(rows) = recorded_reply("get-nodes-disks-list") else { unreachable!("a recorded success") };
    let disks = list_rows(rows).await.expect("a list");
    assert_eq!(names_and_paths(&disks)[0], ("vda", "/dev/vda"));
    assert_eq!((&disks[0].serial, disks[0].health), (&None, Unknown));
}

#[tokio::test(start_paused = true)]
async fn each_physical_disk_is_one_part() {
    let rows = json!([
        {"devpath": "/dev/nvme0n1", "serial": "N1", "wwn": "eui.01", "osdid": "1", "osdid-list": ["1", "2"]},
        {"devpath": "/dev/nvme0n2", "serial": "N1", "wwn": "eui.02", "osdid": 3},
        {"devpath": "/dev/sda", "serial": "SAS1", "wwn": "0x5000c5001", "used": "mpath_member", "osdid": -1},
        {"devpath": "/dev/sdb", "serial": "SAS1", "wwn": "0x5000c5001", "used": "mpath_member", "osdid-list": null},
        // A RAID controller gives its own serial number to each volume, and so does a cheap enclosure.
        {"devpath": "/dev/sdc", "serial": "CTRL", "wwn": "0x600508b1001c0001", "used": "LVM"},
        {"devpath": "/dev/sdd", "serial": "CTRL", "wwn": "0x600508b1001c0002"},
        {"devpath": "/dev/sde", "serial": 1234, "wwn": "unknown"},
        {"devpath": "/dev/sdf", "serial": 1234, "wwn": "unknown"},
        // Cheap SSDs of one batch have the same numbers.
        {"devpath": "/dev/sdg", "serial": "AA12", "wwn": "0x5000000000000001"},
        {"devpath": "/dev/sdh", "serial": "AA12", "wwn": "0x5000000000000001"},
        {"devpath": "/dev/sdi", "serial": "BB34", "wwn": "0x5000c5002", "vendor": "ATA     "},
        {"devpath": "/dev/sdj", "serial": "BB34", "wwn": "0x5000c5002", "vendor": "ATA     "},
        {"devpath": "/dev/sdk", "serial": "unknown", "wwn": "0x5000c5003"},
    ]);
    let disks = list_rows(rows).await.expect("a list");
    let expected = [
        ("N1", "/dev/nvme0n1"),
        ("SAS1", "/dev/sda"),
        ("CTRL (WWN 600508b1001c0001)", "/dev/sdc"),
        ("CTRL (WWN 600508b1001c0002)", "/dev/sdd"),
        ("1234 (sde)", "/dev/sde"),
        ("1234 (sdf)", "/dev/sdf"),
        ("AA12 (sdg)", "/dev/sdg"),
        ("AA12 (sdh)", "/dev/sdh"),
        ("BB34 (sdi)", "/dev/sdi"),
        ("BB34 (sdj)", "/dev/sdj"),
        ("WWN 5000c5003", "/dev/sdk"),
    ];
    assert_eq!(names_and_paths(&disks), expected);
    assert_eq!(disks[0].osds, [OsdId(1), OsdId(2), OsdId(3)].into());
    assert!(disks[1].osds.is_empty());
}

#[tokio::test(start_paused = true)]
async fn removable_and_remote_disks_are_left_out_unless_they_hold_an_osd() {
    let rows = json!([
        {"devpath": "/dev/nvme1n1", "serial": "A", "model": "NetApp ONTAP Controller"},
        {"devpath": "/dev/sda", "serial": "B", "type": "usb"},
        {"devpath": "/dev/sdb", "serial": "C", "type": "unknown", "vendor": "AMI     ", "model": "Virtual_HDisk0"},
        {"devpath": "/dev/sdc", "serial": "D", "vendor": "PURE    ", "model": "FlashArray"},
        {"devpath": "/dev/sdd", "serial": "E", "wwn": "0x6001405a", "used": "mpath_member"},
        {"devpath": "/dev/sde", "serial": "F", "type": "usb", "osdid": 7},
        {"devpath": "/dev/sdf", "serial": "G", "vendor": "NETAPP  ", "model": "X422_HCOBE600A10"},
    ]);
    assert_eq!(names_and_paths(&list_rows(rows).await.expect("a list")), [("F", "/dev/sde"), ("G", "/dev/sdf")]);
}

#[tokio::test(start_paused = true)]
async fn smart_data_gives_health_and_counters() {
    type Counters<'a> = &'a [(PartCounter, u64)];
    let cases: [(&str, PartHealth, Counters, &str); 10] = [
        (
            "ata-pending",
            Good,
            &[(PendingSectors, 16), (ReallocatedSectors, 8), (MediaErrors, 3)],
            "PASSED, 16 pending sectors, 8 reallocated sectors, 3 media errors",
        ),
        (
            "ata-failed",
            Critical,
            &[(PendingSectors, 0), (ReallocatedSectors, 4000)],
            "FAILED!, 4000 reallocated sectors, Reallocated_Sector_Ct is below its threshold",
        ),
        (
            "ata-ssd-worn",
            Good,
            &[(ReallocatedSectors, 0), (MediaErrors, 0), (LifeLeftPercent, 4)],
            "PASSED, 4 % of its life left",
        ),
        (
            "ata-ssd-pending-ecc",
            Good,
            &[(ReallocatedSectors, 0), (LifeLeftPercent, 91)],
            "PASSED, 91 % of its life left",
        ),
        ("ata-disabled", Unknown, &[], "SMART is switched off"),
        ("unreadable", Unknown, &[], "no SMART data"),
        ("nvme-good", Good, &[(MediaErrors, 0), (LifeLeftPercent, 97)], "PASSED, 97 % of its life left"),
        (
            "nvme-failed",
            Critical,
            &[(MediaErrors, 1234), (LifeLeftPercent, 0)],
            "FAILED!, 1234 media errors, 0 % of its life left, NVM subsystem reliability has been degraded",
        ),
        ("sas-ssd-good", Good, &[(ReallocatedSectors, 0), (LifeLeftPercent, 93)], "OK, 93 % of its life left"),
        ("sas-failing", Critical, &[(ReallocatedSectors, 24)], "HARDWARE IMPENDING FAILURE"),
    ];
    for (name, health, counters, text) in cases {
        let disk = read_smart(recorded_disk_data(&format!("smart-{name}"))).await.expect("a reading");
        assert_eq!((disk.name.as_str(), disk.health), ("S1", health), "{name}");
        assert_eq!(disk.counters.into_iter().collect::<Vec<_>>(), counters, "{name}");
        assert!(disk.text.starts_with(text), "{name}: {}", disk.text);
    }
}

#[tokio::test(start_paused = true)]
async fn a_wear_indicator_that_may_count_upwards_is_not_taken_for_the_life_left() {
    for (id, life_left) in [("230", None), ("233", Some(1))] {
        let wear = json!({"id": id, "name": "Media_Wearout_Indicator", "value": 1, "fail": "-", "raw": "0"});
        let disk = read_smart(json!({"health": "PASSED", "attributes": [wear]})).await.expect("a reading");
        assert_eq!(disk.counters.get(&LifeLeftPercent).copied(), life_left, "{id}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_reading_has_the_size_and_kind_of_the_disk_and_the_wear_by_its_model() {
    let rows = json!([{"devpath": "/dev/sdb", "serial": "S1", "model": "SK_hynix_SC311", "type": "ssd", "size": 0}]);
    let listed = list_rows(rows).await.expect("a list").remove(0);
    let wear = json!({"id": "233", "name": "Media_Wearout_Indicator", "value": 4, "raw": "97"});
    let adapter = adapter_with_replies([(SMART, Data(json!({"health": "PASSED", "attributes": [wear]})))]);
    let reading = adapter.read_smart(&"pve2".into(), &listed).await.expect("a reading");
    assert_eq!(reading.counters[&LifeLeftPercent], 97);
    assert_eq!((reading.disk.size_bytes, reading.disk.is_solid_state), (Some(0), true));
    assert!(read_smart(recorded_disk_data("smart-ata-disabled")).await.expect("a reading").disk.is_smart_off);
}

#[tokio::test(start_paused = true)]
async fn a_pool_names_its_faulty_member() {
    let cases = [
        ("online", Good, "ONLINE", None),
        ("checksum", Warning, "ONLINE: /srv/disk-b has checksum errors", Some("/srv/disk-b")),
        ("offline", Warning, "DEGRADED: /srv/disk-b is OFFLINE", Some("/srv/disk-b")),
        ("missing", Warning, "DEGRADED: /srv/disk-b is UNAVAIL", Some("/srv/disk-b")),
        ("spare-in-use", Warning, "DEGRADED: /srv/disk-b is UNAVAIL", Some("/srv/disk-b")),
    ];
    for (name, health, text, device) in cases {
        let pool = read_pool("ONLINE", Data(recorded_disk_data(&format!("zfs-{name}")))).await;
        assert_eq!((pool.health, pool.text.as_str(), pool.device.as_deref()), (health, text, device), "{name}");
        assert_eq!((pool.class, pool.name.as_str(), pool.is_rebuilding), (PartClass::ZfsPool, "tank", false));
    }
    assert_eq!(read_pool("SUSPENDED", Data(json!({"state": "SUSPENDED"}))).await.health, Critical);
}

#[tokio::test(start_paused = true)]
async fn caches_spares_and_rounded_counters_count_in_a_pool_that_is_online() {
    let pool = read_pool("ONLINE", Data(recorded_disk_data("zfs-written"))).await;
    let text = "ONLINE, resilver in progress: 2 data errors; nvme-LAB_NVMe_N_1-part1 is FAULTED with read and write \
                errors; /dev/sdf1 is UNAVAIL; ata-LAB_HDD_S1-part3 has checksum errors";
    assert_eq!((pool.health, pool.text.as_str(), pool.is_rebuilding), (Warning, text, true));
    assert_eq!(pool.device.as_deref(), Some("/dev/disk/by-id/nvme-LAB_NVMe_N_1-part1"));
    assert_eq!(pool.serial.as_deref(), Some("N_1"));
}

#[tokio::test(start_paused = true)]
async fn a_pool_whose_counters_cannot_be_read_is_not_called_good() {
    let failure = || ScriptedReply::Error(500, "command '/sbin/zpool status -P tank' failed: exit code 1");
    assert_eq!(read_pool("ONLINE", failure()).await.health, Unknown);
    assert_eq!(read_pool("DEGRADED", failure()).await.health, Warning);
    let bad_name = ScriptedReply::Error(400, "Parameter verification failed.");
    assert_eq!(read_pool("ONLINE", bad_name).await.health, Good, "its state is all that can ever be read");
}

#[tokio::test(start_paused = true)]
async fn only_what_is_not_installed_is_not_found() {
    let adapter = adapter_with_replies([
        (POOLS, ScriptedReply::Error(500, "zfsutils-linux not installed")),
        ("GET /nodes/pve3/disks/zfs", ScriptedReply::Error(500, "command '/sbin/zpool list' failed: exit code 1")),
        (CEPH, ScriptedReply::Error(500, "binary not installed: /usr/bin/ceph-mon")),
    ]);
    assert!(matches!(adapter.read_zfs_pools(&"pve2".into()).await, Err(PortError::NotFound(_))));
    assert!(matches!(adapter.read_zfs_pools(&"pve3".into()).await, Err(PortError::Refused(_))));
    assert!(matches!(adapter.read_ceph_device_warnings().await, Err(PortError::NotFound(_))));
    assert!(matches!(read_ceph_warnings(ScriptedReply::Error(500, "got timeout")).await, Err(PortError::Refused(_))));
}

#[tokio::test(start_paused = true)]
async fn a_ceph_warning_names_the_disk_as_the_list_does() {
    for name in ["ceph-too-many", "ceph-muted"] {
        let warnings = read_ceph_warnings(Data(recorded_disk_data(name))).await.expect("warnings");
        let disks = &warnings[&NodeName::from("pve2")].parts;
        assert_eq!((warnings.len(), names_and_paths(disks)), (1, vec![("SER_0042", "/dev/sdb")]), "{name}");
        assert_eq!((disks[0].health, disks[0].text.as_str()), (Warning, "Ceph expects it to fail by 2027-01-12"));
        assert_eq!(disks[0].osds, [OsdId(1)].into());
    }
}

#[tokio::test(start_paused = true)]
async fn a_disk_that_proxmox_does_not_list_is_named_by_cephs_id() {
    let line =
        "SEAGATE_ST4000_Z1Z2 (pve3.example.org:sdc,pve3.example.org:sdd); daemons mon.pve3,osd.5; life expectancy";
    let warnings = read_ceph_warnings(status_with_check("DEVICE_HEALTH", &[line])).await.expect("warnings");
    let disk = &warnings[&NodeName::from("pve3")].parts[0];
    assert_eq!((disk.name.as_str(), &disk.osds), ("Z1Z2", &[OsdId(5)].into()));
}

#[tokio::test(start_paused = true)]
async fn an_osd_that_still_holds_data_is_found_in_the_disk_list() {
    let status = status_with_check("DEVICE_HEALTH_IN_USE", &["osd.1 is marked out but still has 32 PG(s)"]);
    let disks = json!([{"devpath": "/dev/sdb", "serial": "S1", "osdid": 1}]);
    let adapter = adapter_with_replies([(CEPH, status), (LIST, Data(disks))]);
    adapter.list_disks(&"pve2".into()).await.expect("a list");
    let warnings = adapter.read_ceph_device_warnings().await.expect("warnings");
    assert_eq!(names_and_paths(&warnings[&NodeName::from("pve2")].parts), [("S1", "/dev/sdb")]);
}

#[tokio::test(start_paused = true)]
async fn ceph_has_no_warnings_only_if_it_says_so() {
    assert_eq!(read_ceph_warnings(status_with_check("OSD_DOWN", &["osd.1 is down"])).await, Ok(BTreeMap::new()));
    for status in [status_with_check("DEVICE_HEALTH", &[]), status_with_check("DEVICE_HEALTH", &["?"]), Data(json!({}))]
    {
        assert!(matches!(read_ceph_warnings(status).await, Err(PortError::BadResponse(_))));
    }
    // On the recorded cluster, the manager could not load its modules.
    let broken = read_ceph_warnings(recorded_reply("get-cluster-ceph-status-ok-muted")).await;
    assert!(matches!(&broken, Err(PortError::Refused(why)) if why.contains("devicehealth")), "{broken:?}");
}

#[tokio::test(start_paused = true)]
async fn huge_and_malformed_responses_are_refused_or_cut() {
    let too_many = list_rows(vec![json!({"devpath": "/dev/sda"}); 1025].into()).await;
    assert!(matches!(&too_many, Err(PortError::BadResponse(why)) if why.contains("1024")), "{too_many:?}");
    assert!(matches!(list_rows(Value::Null).await, Err(PortError::BadResponse(_))));
    for data in
        [json!({"health": "OK", "text": "x".repeat(3 << 20)}), json!({}), json!({"health": "OK", "attributes": 1})]
    {
        assert!(matches!(read_smart(data).await, Err(PortError::BadResponse(_))));
    }
    let disk = read_smart(json!({"health": "BAD\n\u{1b}[2J".repeat(1000)})).await.expect("a reading");
    assert!(disk.text.len() <= 200 && !disk.text.contains(char::is_control), "{:?}", disk.text);

    let pools: Vec<Value> = (0..1000).map(|n| json!({"name": format!("p{n}"), "health": "ONLINE"})).collect();
    let pools =
        adapter_with_replies([(POOLS, Data(pools.into()))]).read_zfs_pools(&"pve2".into()).await.expect("pools");
    assert_eq!((pools.parts.len(), pools.unread.contains_key(&PartClass::ZfsPool)), (32, true));
}

#[tokio::test(start_paused = true)]
async fn a_volume_that_smartctl_cannot_open_reads_the_same_on_every_release() {
    let read_refused = async |text: &'static str| {
        let adapter = adapter_with_replies([(SMART, ScriptedReply::Error(500, text))]);
        adapter.read_smart(&"pve2".into(), &disk_at_path("/dev/sdb")).await
    };
    let old = read_refused("Error getting S.M.A.R.T. data: Exit code: 2").await.expect("a reading");
    let new = read_smart(json!({"health": "UNKNOWN"})).await.expect("a reading");
    assert_eq!((old.health, old.text), (new.health, new.text));
    read_refused("hostname lookup 'pve2' failed").await.expect_err("it says nothing about the disk");
}
