//! Tests what a capture hides, and what it keeps.

use serde_json::{Value, json};

use super::{HardwareCapture, PrivateValues};

fn anonymize_answers(bmc_answer: Value, proxmox_body: Value) -> Value {
    let capture = json!({
        "pitlane_capture": 1, "pitlane_version": "", "node": "walnut", "thresholds": {},
        "proxmox": {"/": {"http": {"status": 200, "body": proxmox_body}}},
        "bmc": {"protocol": "redfish", "answers": {"/": bmc_answer}},
    });
    let mut capture: HardwareCapture = serde_json::from_value(capture).expect("a capture");
    capture.anonymize(&PrivateValues { names: vec!["watcher".into()], secrets: vec!["opensesame".into()] });
    serde_json::to_value(capture).expect("JSON")
}

fn anonymize_resource(body: Value) -> Value {
    let capture = anonymize_answers(json!({"http": {"status": 200, "body": body}}), Value::Null);
    capture["bmc"]["answers"]["/"]["http"]["body"].clone()
}

fn assert_hidden(saved: &Value, planted: &str) {
    let saved = saved.to_string().to_lowercase();
    for value in planted.split(' ') {
        assert!(!saved.contains(value), "{value} is in {saved}");
    }
}

#[test]
fn nothing_that_is_planted_in_a_resource_is_saved() {
    let saved = anonymize_resource(json!({
        "@odata.id": "https://oob.hazelnut.example/redfish/v1/Systems/QX7731KP",
        "SerialNumber": "QX7731KP",
        "Name": "walnut of watcher, opensesame",
        "Oem": {"Owner": "Chestnut Ltd", "License": {"Id": "pistachio"}, "QX7731KP": {"Serial": 884_213_977}},
        "Message": "Fan 3 failed; peanut at 192.0.2.77, 2001:db8::77 and 02:11:22:33:44:55 removed ZZ9914TT",
    }));
    assert_hidden(&saved, "hazelnut qx7731kp walnut watcher opensesame chestnut pistachio 884213977 peanut");
    assert_hidden(&saved, "192.0.2.77 2001:db8::77 22:33:44:55 zz9914tt");
    assert!(saved["Message"].as_str().expect("a text").starts_with("Fan 3 failed; "));
}

#[test]
fn fru_records_and_disks_that_only_zfs_or_ceph_name_are_hidden() {
    let stdout = "  FRU Board Serial Number: QX7731KP\n  FRU Board Custom Info: chestnut\nSystem Name : hazelnut\n";
    let disks = json!([
        {"msg": "was /dev/disk/by-id/ata-MODEL_WD-ZZ9914TT-part3"},
        {"name": "/dev/disk/by-id/wwn-0x5002538e40a1b2c3"},
        {"message": "MAKER_MODEL_YY5521RR (peanut:sdb); daemons osd.3,mon.cashew; life expectancy"},
    ]);
    let saved = anonymize_answers(json!({"program": {"exit_code": 0, "stdout": stdout, "stderr": ""}}), disks);
    assert_hidden(&saved, "qx7731kp chestnut hazelnut zz9914tt 538e40a1b2c3 yy5521rr peanut cashew");
}

#[test]
fn an_identifier_stays_the_same_in_every_spelling() {
    let saved = anonymize_resource(json!({
        "SerialNumber": "ZZ9914TT", "serial": "WD-ZZ9914TT", "@odata.id": "/Drives/zz9914tt",
        "DurableName": "5002538E40A1B2C3", "wwn": "0x5002538e40a1b2c3",
    }));
    let text = |name: &str| saved[name].as_str().expect("a text").to_lowercase();
    assert_eq!(text("serial"), format!("wd-{}", text("SerialNumber")));
    assert_eq!(text("@odata.id"), format!("/drives/{}", text("SerialNumber")));
    assert_eq!(text("wwn"), format!("0x{}", text("DurableName")));
    assert!(text("wwn").starts_with("0x5"));
}

#[test]
fn placeholders_versions_and_counters_are_kept() {
    let resource = json!({
        "SerialNumber": ["To be filled by O.E.M.", "0123456789", "N/A", "unknown", "00000000", ""],
        "FirmwareVersion": "6.10.30.20", "raw": "281474976710655", "HostName": "storage", "Name": "Storage 1",
        "SensorType": [{"Member": "Power Supply"}],
    });
    assert_eq!(anonymize_resource(resource.clone()), resource);
}

#[test]
fn an_identifier_that_only_resembles_a_placeholder_is_hidden() {
    let saved =
        anonymize_resource(json!({"SerialNumber": "12345678QX7731", "HostName": "default-pecan", "AssetTag": "орех"}));
    assert_hidden(&saved, "qx7731 pecan орех");
}

#[test]
fn only_the_names_of_parts_are_kept() {
    for (path, is_kept) in
        [("Chassis/1", false), ("Systems/1/Storage/1/Volumes/1", false), ("Chassis/1/Drives/1", true)]
    {
        let path = format!("/redfish/v1/{path}");
        let saved = anonymize_resource(json!({"@odata.id": path, "Name": "Chestnut", "Location": {"Info": "Pecan"}}));
        assert_eq!(saved["Name"] == "Chestnut", is_kept, "{saved}");
        assert_eq!(saved["Location"]["Info"] == "Pecan", is_kept, "{saved}");
    }
}

#[test]
fn a_mac_address_of_digits_is_hidden() {
    let saved = anonymize_resource(json!({"Message": "from 12:34:56:78:90:12 and 0250.5611.2233"}));
    assert_hidden(&saved, "34:56:78:90 5611.2233");
}

#[test]
fn errors_of_proxmox_and_zfs_keep_only_what_the_adapter_reads() {
    let failure = |message: &str| json!({"http": {"status": 500, "body": {"message": message}}});
    let capture = json!({
        "pitlane_capture": 1, "pitlane_version": "", "node": "walnut", "thresholds": {},
        "proxmox": {
            "/a": failure("hostname lookup 'peanut.hazelnut.example' failed"),
            "/b": failure("binary not installed: /usr/bin/ceph-mon"),
            "/c": failure("zfsutils-linux not installed"),
            "/d": {"http": {"status": 200, "body": {"errors": "2 data errors, /tank/chestnut"}}},
        },
    });
    let mut capture: HardwareCapture = serde_json::from_value(capture).expect("a capture");
    capture.anonymize(&PrivateValues::default());
    let saved = serde_json::to_value(capture).expect("JSON");
    assert_hidden(&saved, "peanut hazelnut chestnut");
    for kept in ["binary not installed: /usr/bin/ceph", "zfsutils-linux not installed", "2 data errors,"] {
        assert!(saved.to_string().contains(kept), "{saved}");
    }
}
