//! Answers that mean something else than they seem to: controllers, lists of temperatures, and conditions.

use pitlane::model::monitor::reading::PartClass::{self, Disk, StorageController, Temperature};
use pitlane::model::monitor::reading::PartHealth::{Critical, Warning};
use serde_json::json;

use super::{MonitoredBmc, find_part, list_faults, names_of_class, new_adapter_for_system};
use crate::contracts::redfish_server::PASSWORD;
use crate::contracts::redfish_server::ServedVendor::{Dell, Hpe, OpenBmc};

async fn read_faulty_classes(bmc: &MonitoredBmc) -> Vec<PartClass> {
    let parts = bmc.read_details().await.parts;
    parts.iter().filter(|part| matches!(part.health, Warning | Critical)).map(|part| part.class).collect()
}

#[tokio::test]
async fn the_fault_of_a_drives_own_controller_is_the_drives() {
    for (serial, class) in [("DISK-1", Disk), ("CTL-1", StorageController)] {
        let bmc = MonitoredBmc::start(Dell).await;
        bmc.server.lock_state().resource_mut("Systems", "/Storage/1")["StorageControllers"] =
            json!([{"Name": "NVMe", "SerialNumber": serial, "Status": {"Health": "Critical"}}]);
        assert_eq!(read_faulty_classes(&bmc).await, [class]);
    }
}

#[tokio::test]
async fn an_array_controller_is_rated_by_its_board_and_its_cache() {
    for (board, cache, drive, classes) in [
        (Some("OK"), "OK", "Critical", vec![Disk]),
        (Some("Warning"), "OK", "Critical", vec![Disk, StorageController]),
        (Some("OK"), "Warning", "OK", vec![StorageController]),
        (None, "OK", "Critical", vec![Disk]),
        (None, "OK", "OK", vec![StorageController]),
    ] {
        let bmc = MonitoredBmc::start(Hpe).await;
        {
            let mut state = bmc.server.lock_state();
            let controller = state.resource_mut("Systems", "/SmartStorage/ArrayControllers/0");
            controller["Status"]["Health"] = json!("Warning");
            controller["ControllerBoard"] = json!({"Status": {"Health": board}});
            controller["CacheModuleStatus"] = json!({"Health": cache});
            let disk = state.resource_mut("Systems", "/SmartStorage/ArrayControllers/0/DiskDrives/2");
            disk["Status"]["Health"] = json!(drive);
        }
        assert_eq!(read_faulty_classes(&bmc).await, classes, "{board:?}, {cache}, {drive}");
    }
}

#[tokio::test]
async fn the_temperatures_of_both_lists_are_read_once_under_their_own_names() {
    let bmc = MonitoredBmc::start(OpenBmc).await;
    {
        let mut state = bmc.server.lock_state();
        let metrics = state.resource_mut("Chassis", "/ThermalSubsystem/ThermalMetrics");
        metrics["TemperatureReadingsCelsius"][0]["DeviceName"] = json!("Internal");
        let path = OpenBmc.resource_path("Chassis", "/Thermal");
        state.resource_mut("Chassis", "")["Thermal"] = json!({"@odata.id": path});
        let inlet = json!({"Name": "inlet", "Status": {"Health": "Warning"}});
        let card = json!({"Name": "GPU2", "Status": {"Health": "Critical"}});
        state.tree.insert(path, json!({"Temperatures": [inlet, card]}));
    }
    let summary = bmc.read_summary().await;
    assert_eq!(names_of_class(&summary, Temperature), ["inlet", "GPU2"]);
    assert_eq!(list_faults(&summary), [("inlet", Warning), ("GPU2", Critical)]);
    assert_eq!(find_part(&summary, "inlet").identity.numbered_name.as_deref(), Some("Internal"));
}

#[tokio::test]
async fn a_bad_reading_has_the_reasons_that_the_bmc_gives() {
    let bmc = MonitoredBmc::start(Dell).await;
    let status = json!({"Health": "Critical", "Conditions": [
        {"Severity": "OK", "Message": "An update is staged."},
        {"Severity": "Warning", "MessageId": "Board.1.0.Mismatch"},
        {"Severity": "Critical", "Message": "A regulator has failed."},
    ]});
    for resource in ["", "/Memory/2"] {
        bmc.server.lock_state().resource_mut("Systems", resource)["Status"] = status.clone();
    }
    let text = "Critical; A regulator has failed; Board.1.0.Mismatch";
    assert_eq!(find_part(&bmc.read_summary().await, "System").text, text);
    assert_eq!(find_part(&bmc.read_details().await, "DIMM A2").text, text);
}

#[tokio::test]
async fn a_drives_reading_has_the_reason_that_smart_storage_gives() {
    let bmc = MonitoredBmc::start(Hpe).await;
    {
        let mut state = bmc.server.lock_state();
        let disk = state.resource_mut("Systems", "/SmartStorage/ArrayControllers/0/DiskDrives/2");
        disk["Status"]["Health"] = json!("Warning");
        disk["DiskDriveStatusReasons"] = json!(["NonAuthenticDrive"]);
    }
    let parts = bmc.read_details().await.parts;
    assert!(parts.iter().any(|part| part.text.ends_with("; NonAuthenticDrive")), "{parts:?}");
}

#[tokio::test]
async fn repeated_links_that_lead_to_an_error_are_no_drives() {
    let bmc = MonitoredBmc::start(Dell).await;
    {
        let mut state = bmc.server.lock_state();
        let path = Dell.resource_path("Systems", "/Storage/1/Drives/None");
        state.resource_mut("Systems", "/Storage/1")["Drives"] = json!([{"@odata.id": path}, {"@odata.id": path}]);
        state.tree.insert(path, json!({"error": {"message": "not found"}}));
    }
    let details = bmc.read_details().await;
    assert!(names_of_class(&details, Disk).is_empty());
    assert!(!details.unread.contains_key(&Disk));
}

#[tokio::test]
async fn an_entry_about_the_same_bay_of_another_controller_names_no_listed_drive() {
    let mut bmc = MonitoredBmc::start(Hpe).await;
    let details = bmc.read_details().await;
    bmc.append_harmless_entries(1);
    bmc.try_read_log().await.expect("the end of the log");
    for (slot, is_listed) in [(1, true), (3, false)] {
        let message = format!("Slot {slot}: Drive at Box 1 Bay 2 failed");
        bmc.server.lock_state().append_log_entry(json!({"Severity": "Critical", "Message": message}));
        let events = bmc.try_read_log().await.expect("a page").events;
        assert_eq!(names_of_class(&details, Disk).contains(&events[0].part.as_str()), is_listed, "{events:?}");
    }
}

#[tokio::test]
async fn a_neighbours_supply_counts_only_for_a_server_that_has_none() {
    for has_own_supplies in [true, false] {
        let mut bmc = MonitoredBmc::start(Dell).await;
        bmc.adapter = new_adapter_for_system(&bmc.server, PASSWORD, Some("System.Embedded.1"));
        {
            let mut state = bmc.server.lock_state();
            let power = "/redfish/v1/Chassis/Node2/Power";
            for collection in ["/redfish/v1/Systems", "/redfish/v1/Chassis"] {
                let path = format!("{collection}/Node2");
                let list = state.tree.get_mut(collection).expect("a collection");
                list["Members"].as_array_mut().expect("a list").push(json!({"@odata.id": path}));
                list["Members@odata.count"] = json!(2);
                let member = json!({"@odata.id": path, "Id": "Node2", "Power": {"@odata.id": power}});
                state.tree.insert(path, member);
            }
            let status = json!({"State": "Enabled", "Health": "Critical"});
            let supply = json!({"@odata.id": format!("{power}#/PowerSupplies/0"), "Name": "PS9", "Status": status});
            state.tree.insert(power.to_owned(), json!({"@odata.id": power, "PowerSupplies": [supply]}));
            if !has_own_supplies {
                state.resource_mut("Chassis", "/Power")["PowerSupplies"] = json!([]);
            }
        }
        let summary = bmc.read_summary().await;
        assert_eq!(find_part(&summary, "PS9").is_of_neighbour, has_own_supplies);
        assert!(summary.parts.iter().all(|part| part.name == "PS9" || !part.is_of_neighbour));
    }
}
