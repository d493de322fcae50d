//! The summary and the details.

use pitlane::model::monitor::reading::PartHealth::{Absent, Critical, Good, Unknown, Warning};
use pitlane::model::monitor::reading::{PartClass, PartCounter};
use pitlane::model::observed::PartKind;
use serde_json::json;

use super::{MonitoredBmc, find_part, list_faults, monitored_node, names_of_class};
use crate::contracts::redfish_server::BrokenAnswer;
use crate::contracts::redfish_server::ServedVendor::{self, Dell, Hpe, Lenovo, OpenBmc, Supermicro};

#[tokio::test]
async fn a_healthy_server_has_the_parts_of_its_parts_list_and_no_fault() {
    for vendor in ServedVendor::ALL {
        let bmc = MonitoredBmc::start(vendor).await;
        let summary = bmc.read_summary().await;
        let details = bmc.read_details().await;
        assert!(summary.unread.is_empty() && details.unread.is_empty(), "{vendor:?}: {summary:?} {details:?}");
        let parts: Vec<_> = summary.parts.iter().chain(&details.parts).filter(|part| part.health != Absent).collect();
        assert!(parts.iter().all(|part| part.health == Good), "{vendor:?}: {parts:?}");
        let inventory = bmc.adapter.read_inventory_now(&monitored_node()).await;
        let inventory = inventory.last_value().expect("a parts list");
        for (kind, class, count) in [
            (PartKind::Fan, PartClass::Fan, 4),
            (PartKind::PowerSupply, PartClass::PowerSupply, 2),
            (PartKind::Sensor, PartClass::Temperature, 1),
            (PartKind::Memory, PartClass::Memory, 2),
            (PartKind::Disk, PartClass::Disk, 2),
        ] {
            let listed: Vec<_> = inventory.parts.keys().filter(|key| key.kind == kind).map(|key| &key.slot).collect();
            let read = parts.iter().filter(|part| part.class == class && !part.name.ends_with("redundancy"));
            assert_eq!(read.map(|part| &part.name).collect::<Vec<_>>(), listed, "{vendor:?}");
            assert_eq!(listed.len(), count, "{vendor:?}: {kind:?}");
        }
        assert_eq!(names_of_class(&details, PartClass::StorageController), ["RAID controller"], "{vendor:?}");
    }
}

#[tokio::test]
async fn a_repeated_summary_takes_few_requests_and_shows_a_stopped_fan() {
    for (vendor, request_count) in [(Dell, 3), (Hpe, 3), (Lenovo, 3), (Supermicro, 3), (OpenBmc, 7)] {
        let bmc = MonitoredBmc::start(vendor).await;
        bmc.read_summary().await;
        bmc.server.take_requests();
        bmc.read_summary().await;
        let requests = bmc.server.take_requests();
        assert_eq!(requests.len(), request_count, "{requests:?}");
        bmc.server.lock_state().set_fan_running(3, false);
        assert_eq!(
            list_faults(&bmc.read_summary().await),
            [(vendor.fan_name(3).as_str(), Critical), ("System", Critical)]
        );
    }
}

#[tokio::test]
async fn expand_is_used_only_where_it_works() {
    for vendor in ServedVendor::ALL {
        let bmc = MonitoredBmc::start(vendor).await;
        bmc.read_details().await;
        let requests = bmc.server.take_requests();
        let has_request = |part: &str| requests.iter().any(|request| request.contains(part));
        let is_expected = !matches!(vendor, Dell | Supermicro);
        assert_eq!((has_request("$expand"), has_request("/Memory/1")), (is_expected, !is_expected), "{requests:?}");
    }
    let bmc = MonitoredBmc::start(Hpe).await;
    bmc.break_path("/redfish/v1/Systems/1/Memory?$expand=.", BrokenAnswer::Status(500, String::new()));
    assert_eq!(names_of_class(&bmc.read_details().await, PartClass::Memory).len(), 3);
    bmc.server.take_requests();
    bmc.read_details().await;
    assert!(!bmc.server.take_requests().iter().any(|request| request.contains("$expand")), "it is not tried again");
}

#[tokio::test]
async fn lost_redundancy_a_pulled_supply_and_a_slow_fan_that_claims_to_be_well_are_seen() {
    let bmc = MonitoredBmc::start(Dell).await;
    {
        let mut state = bmc.server.lock_state();
        let power = state.resource_mut("Chassis", "/Power");
        power["PowerSupplies"][0]["Status"] = json!({"State": "Absent"});
        power["Redundancy"][0]["Status"]["Health"] = json!("Critical");
        state.resource_mut("Chassis", "/Thermal")["Fans"][1]["Reading"] = json!(120);
        state.resource_mut("Systems", "")["Status"]["HealthRollUp"] = json!("Warning");
    }
    let summary = bmc.read_summary().await;
    let expected = [("System Board Fan2A", Critical), ("Power supply redundancy", Critical), ("System", Warning)];
    assert_eq!(list_faults(&summary), expected);
    assert_eq!(find_part(&summary, "PS1 Status").health, Absent);
    assert_eq!(find_part(&summary, "System Board Fan2A").text, "OK, 120 rpm, below its critical threshold");

    bmc.server.lock_state().resource_mut("Chassis", "/Power")["Redundancy"][0]["Status"]["State"] = json!("Disabled");
    assert_eq!(find_part(&bmc.read_summary().await, "Power supply redundancy").health, Unknown);
}

#[tokio::test]
async fn the_newer_schema_gets_the_health_of_a_temperature_from_its_sensor() {
    let bmc = MonitoredBmc::start(OpenBmc).await;
    bmc.server.lock_state().resource_mut("Chassis", "/Sensors/inlet")["Status"]["Health"] = json!("Warning");
    assert_eq!(list_faults(&bmc.read_summary().await), [("inlet", Warning)]);

    // iLO 6 names no sensor there, but still has the older resource.
    let bmc = MonitoredBmc::start(OpenBmc).await;
    {
        let mut state = bmc.server.lock_state();
        let path = OpenBmc.resource_path("Chassis", "/Thermal");
        state.resource_mut("Chassis", "/ThermalSubsystem/ThermalMetrics")["TemperatureReadingsCelsius"] =
            json!([{"DeviceName": "inlet"}]);
        state.resource_mut("Chassis", "")["Thermal"] = json!({"@odata.id": path});
        state.tree.insert(path, json!({"Temperatures": [{"Name": "inlet", "Status": {"Health": "Critical"}}]}));
    }
    assert_eq!(list_faults(&bmc.read_summary().await), [("inlet", Critical)]);
}

#[tokio::test]
async fn the_stopped_fans_of_a_server_that_is_off_are_no_fault() {
    for vendor in ServedVendor::ALL {
        let mut bmc = MonitoredBmc::start(vendor).await;
        bmc.read_ended_faults().await;
        bmc.stop_fan_briefly(2, 1);
        bmc.server.lock_state().resource_mut("Systems", "")["PowerState"] = json!("Off");
        bmc.server.lock_state().set_fan_running(1, false);
        let summary = bmc.read_summary().await;
        assert_eq!(list_faults(&summary), [], "{vendor:?}");
        assert_eq!(find_part(&summary, &vendor.fan_name(1)).health, Unknown);
        assert!(summary.unread[&PartClass::Fan].contains("powered off"));
        assert!(bmc.read_details().await.unread.contains_key(&PartClass::Disk), "an unlisted disk is not gone");
        assert_eq!(bmc.read_ended_faults().await, [vendor.fan_name(2)], "the stop before it was switched off counts");
    }
}

#[tokio::test]
async fn resources_that_moved_are_unlisted_once_and_then_found() {
    let bmc = MonitoredBmc::start(Lenovo).await;
    bmc.read_summary().await;
    {
        let mut state = bmc.server.lock_state();
        let thermal = state.tree.remove("/redfish/v1/Chassis/1/Thermal").expect("listed");
        state.tree.insert("/redfish/v1/Chassis/1/Cooling".to_owned(), thermal);
        state.resource_mut("Chassis", "")["Thermal"]["@odata.id"] = json!("/redfish/v1/Chassis/1/Cooling");
    }
    assert!(names_of_class(&bmc.read_summary().await, PartClass::Fan).is_empty());
    assert_eq!(names_of_class(&bmc.read_summary().await, PartClass::Fan).len(), 5);
}

#[tokio::test]
async fn a_predicted_failure_wear_a_bad_cache_and_bad_memory_are_seen() {
    let bmc = MonitoredBmc::start(Dell).await;
    {
        let mut state = bmc.server.lock_state();
        state.resource_mut("Systems", "/Storage/1/Drives/1")["FailurePredicted"] = json!(true);
        state.resource_mut("Systems", "/Storage/1/Drives/1")["PredictedMediaLifeLeftPercent"] = json!(4);
        let spinning = state.resource_mut("Systems", "/Storage/1/Drives/2");
        spinning["MediaType"] = json!("HDD");
        spinning["PredictedMediaLifeLeftPercent"] = json!(0);
        state.resource_mut("Systems", "/Storage/1")["StorageControllers"][0]["CacheSummary"]["Status"]["Health"] =
            json!("Warning");
        state.resource_mut("Systems", "/Memory/2")["Status"]["Health"] = json!("Critical");
    }
    let details = bmc.read_details().await;
    assert_eq!(
        list_faults(&details),
        [("Solid State Disk 0:1:1", Warning), ("DIMM A2", Critical), ("RAID controller", Warning)]
    );
    let worn = find_part(&details, "Solid State Disk 0:1:1");
    assert_eq!((worn.serial.as_deref(), worn.counters[&PartCounter::LifeLeftPercent]), (Some("DISK-1"), 4));
    assert!(find_part(&details, "Solid State Disk 0:1:2").counters.is_empty(), "a spinning disk does not wear out");
}

#[tokio::test]
async fn hpes_own_storage_tree_is_read_and_a_disk_that_is_in_both_is_one() {
    let bmc = MonitoredBmc::start(Hpe).await;
    bmc.server.lock_state().resource_mut("Systems", "/SmartStorage/ArrayControllers/0/DiskDrives/2")["Status"]["Health"] =
        json!("Critical");
    assert_eq!(list_faults(&bmc.read_details().await), [("960GB SATA SSD in box 1 bay 2", Critical)]);

    // iLO 4 has no standard tree, and another name for its own properties.
    {
        let mut state = bmc.server.lock_state();
        let system = state.resource_mut("Systems", "");
        system["Storage"].take();
        system["Oem"] = json!({"Hp": system["Oem"]["Hpe"]});
    }
    let details = bmc.read_details().await;
    assert_eq!(list_faults(&details), [("Drive 1I:1:2", Critical)]);
    assert_eq!(find_part(&details, "Drive 1I:1:1").counters[&PartCounter::LifeLeftPercent], 97);
    assert_eq!(names_of_class(&details, PartClass::StorageController), ["RAID-8 in Slot 1"]);
}

#[tokio::test]
async fn the_answer_of_a_sled_without_fans_and_storage_is_complete() {
    let bmc = MonitoredBmc::start(Dell).await;
    bmc.server.lock_state().resource_mut("Chassis", "/Thermal")["Fans"] = json!([]);
    bmc.server.lock_state().resource_mut("Systems", "/Storage")["Members"] = json!([]);
    for readings in [bmc.read_summary().await, bmc.read_details().await] {
        assert!(readings.unread.is_empty(), "{readings:?}");
    }
}

#[tokio::test]
async fn what_supermicro_hides_without_a_licence_is_unread() {
    let bmc = MonitoredBmc::start(Supermicro).await;
    let refusal = json!({"error": {"message": "Not licensed to perform this request."}});
    bmc.break_path("/redfish/v1/Systems/1/Storage", BrokenAnswer::Status(403, refusal.to_string()));
    let details = bmc.read_details().await;
    assert_eq!(details.unread.keys().collect::<Vec<_>>(), [&PartClass::StorageController, &PartClass::Disk]);
    assert!(details.unread.values().all(|why| why.contains("wants a licence")), "{details:?}");
    assert_eq!(find_part(&details, "P1-DIMMA1").health, Good);
}

#[tokio::test]
async fn lenovos_active_log_is_a_reading_and_no_history() {
    let mut bmc = MonitoredBmc::start(Lenovo).await;
    bmc.read_ended_faults().await;
    let entry = json!({"Id": "1", "Severity": "Warning", "Message": "Memory Logging Limit Reached for DIMM 2."});
    bmc.server.lock_state().resource_mut("Systems", "/LogServices/ActiveLog/Entries")["Members"] = json!([entry]);
    assert_eq!(list_faults(&bmc.read_details().await), [("DIMM 2", Warning)]);
    assert_eq!(bmc.try_read_log().await.expect("a page").events, []);
    // A failure must not end the fault. An account that may never read this log still sees the parts' own health.
    for (status, health) in [(503, Unknown), (403, Good)] {
        let path = Lenovo.resource_path("Systems", "/LogServices/ActiveLog/Entries");
        bmc.break_path(&path, BrokenAnswer::Status(status, String::new()));
        assert_eq!(find_part(&bmc.read_details().await, "DIMM 2").health, health, "{status}");
    }
}

#[tokio::test]
async fn a_part_that_does_not_work_is_not_good_although_the_bmc_rates_it_ok() {
    let bmc = MonitoredBmc::start(Dell).await;
    {
        let mut state = bmc.server.lock_state();
        let fan = &mut state.resource_mut("Chassis", "/Thermal")["Fans"][0];
        fan["Reading"] = json!(0);
        fan["LowerThresholdCritical"] = json!(null);
        state.resource_mut("Chassis", "/Power")["PowerSupplies"][1]["Status"]["State"] = json!("UnavailableOffline");
    }
    let summary = bmc.read_summary().await;
    assert_eq!(["System Board Fan1A", "PS2 Status"].map(|name| find_part(&summary, name).health), [Unknown; 2]);
    assert!(find_part(&summary, "PS2 Status").is_offline);
}

#[tokio::test]
async fn no_life_left_counts_only_for_an_ssd_that_is_rated_bad() {
    let bmc = MonitoredBmc::start(Dell).await;
    for (media, health, life_left) in [
        (json!("SSD"), "Warning", Some(0)),
        (json!("SSD"), "OK", None),
        (json!("SMR"), "Warning", None),
        (json!(null), "OK", None),
    ] {
        {
            let mut state = bmc.server.lock_state();
            let drive = state.resource_mut("Systems", "/Storage/1/Drives/1");
            drive["MediaType"] = media.clone();
            drive["PredictedMediaLifeLeftPercent"] = json!(0);
            drive["Status"]["Health"] = json!(health);
        }
        let details = bmc.read_details().await;
        let counters = &find_part(&details, "Solid State Disk 0:1:1").counters;
        assert_eq!(counters.get(&PartCounter::LifeLeftPercent).copied(), life_left, "{media} {health}");
    }
}

#[tokio::test]
async fn memory_of_ilo_4_has_its_health_in_a_property_of_its_own() {
    let bmc = MonitoredBmc::start(Hpe).await;
    for (id, status) in [("1", "GoodInUse"), ("2", "Degraded")] {
        let path = Hpe.resource_path("Systems", &format!("/Memory/{id}"));
        let module = json!({"@odata.id": path, "Id": id, "DIMMStatus": status});
        bmc.server.lock_state().tree.insert(path, module);
    }
    let details = bmc.read_details().await;
    assert_eq!(["1", "2"].map(|name| find_part(&details, name).health), [Good, Warning]);
}
