//! Malformed, huge and endless answers are refused with a reason, and hide no other fault.

use pitlane::model::monitor::reading::PartClass;
use pitlane::model::monitor::reading::PartHealth::Critical;
use pitlane::model::seen::PortError;
use pitlane::ports::BmcMonitorPort;
use serde_json::json;

use super::{MonitoredBmc, find_part, list_faults, monitored_node};
use crate::contracts::redfish_server::BrokenAnswer;
use crate::contracts::redfish_server::ServedVendor::{Dell, Supermicro};

fn successful_answer(body: impl ToString) -> BrokenAnswer {
    BrokenAnswer::Status(200, body.to_string())
}

fn repeat_in_list(name: &str, member: &str, count: usize) -> BrokenAnswer {
    successful_answer(format!("{{\"{name}\": [{}]}}", vec![member; count].join(",")))
}

async fn assert_bad_thermal_hides_no_supply(answer: BrokenAnswer, reason: &str) {
    let bmc = MonitoredBmc::start(Dell).await;
    bmc.server.lock_state().resource_mut("Chassis", "/Power")["PowerSupplies"][1]["Status"]["Health"] =
        json!("Critical");
    bmc.break_path(&Dell.resource_path("Chassis", "/Thermal"), answer);
    let summary = bmc.read_summary().await;
    assert!(summary.unread[&PartClass::Fan].contains(reason), "{reason}: {:?}", summary.unread);
    assert!(summary.parts.iter().all(|part| part.class != PartClass::Fan), "{reason}: a refused fan is listed");
    assert_eq!(list_faults(&summary), [("PS2 Status", Critical)]);
}

#[tokio::test]
async fn a_bad_answer_about_the_fans_hides_no_failed_supply() {
    for (answer, reason) in [
        (successful_answer("<html>"), "is no JSON"),
        (successful_answer("[]"), "is no resource"),
        (successful_answer("{\"Fans\":".repeat(10_000)), "recursion limit"),
        (successful_answer(json!({"Fans": "none"})), "is malformed"),
        (repeat_in_list("Fans", "{}", 100_000), "more than 256 members"),
        (successful_answer(" ".repeat(2 << 20)), "more than 1048576 bytes"),
        (BrokenAnswer::Flood, "more than 8388608 bytes"),
    ] {
        assert_bad_thermal_hides_no_supply(answer, reason).await;
    }
}

#[tokio::test]
#[ignore = "long: tests/run long_end_to_end"]
async fn an_answer_that_drips_is_given_up_and_hides_no_failed_supply() {
    assert_bad_thermal_hides_no_supply(BrokenAnswer::Drip, "no answer within 30s").await;
}

#[tokio::test]
async fn a_malformed_fan_or_chassis_hides_no_other() {
    let bmc = MonitoredBmc::start(Dell).await;
    {
        let mut state = bmc.server.lock_state();
        state.set_fan_running(4, false);
        let fans = &mut state.resource_mut("Chassis", "/Thermal")["Fans"];
        fans[0] = json!(7);
        fans[1] = json!({"Name": "Fan\u{1b}[2J\nX", "Status": [], "Reading": "fast"});
        let chassis = state.tree.get_mut("/redfish/v1/Chassis").expect("listed");
        chassis["Members"].as_array_mut().expect("a list").insert(0, json!({"@odata.id": 5}));
    }
    let summary = bmc.read_summary().await;
    assert_eq!(list_faults(&summary), [("System Board Fan4A", Critical), ("System", Critical)]);
    assert!(summary.unread.contains_key(&PartClass::Fan));
    find_part(&summary, "Fan [2J X");
}

#[tokio::test]
async fn a_huge_or_endless_collection_is_refused_before_its_members_are_read() {
    let link = json!({"@odata.id": "/x"}).to_string();
    for (answer, reason) in [
        (repeat_in_list("Members", &link, 100_000), "more than 1048576 bytes"),
        (repeat_in_list("Members", &link, 257), "more than 256 members"),
        (BrokenAnswer::EndlessPages, "more than 16 pages"),
    ] {
        let bmc = MonitoredBmc::start(Dell).await;
        bmc.server.lock_state().resource_mut("Systems", "/Memory/1")["Status"]["Health"] = json!("Critical");
        bmc.break_path(&Dell.resource_path("Systems", "/Storage"), answer);
        let details = bmc.read_details().await;
        assert!(details.unread[&PartClass::Disk].contains(reason), "{reason}: {:?}", details.unread);
        assert_eq!(list_faults(&details), [("DIMM A1", Critical)]);
        assert!(bmc.server.take_requests().len() < 40);
    }
}

#[tokio::test]
async fn a_bad_log_is_refused_and_its_entries_are_read_once_it_is_well() {
    let mut bmc = MonitoredBmc::start(Supermicro).await;
    let path = Supermicro.log_path();
    bmc.read_ended_faults().await;
    bmc.stop_fan_briefly(1, 1);
    let circle =
        json!({"Members": [{"Id": "1", "Message": ""}], "Members@odata.count": 9, "Members@odata.nextLink": path});
    for (answer, reason) in [
        (successful_answer("{\"Members\": [{"), "no list of log entries"),
        (successful_answer("{}"), "no list of log entries"),
        (successful_answer(circle), "repeat"),
        (repeat_in_list("Members", "{}", 100_000), "more than 10000 entries"),
        (BrokenAnswer::EndlessPages, "more than 128 pages"),
        (BrokenAnswer::Flood, "more than 8388608 bytes"),
    ] {
        bmc.break_path(path, answer);
        let error = bmc.try_read_log().await.expect_err(reason);
        assert!(matches!(&error, PortError::BadResponse(why) if why.contains(reason)), "{reason}: {error:?}");
    }
    bmc.server.lock_state().broken.clear();
    assert_eq!(bmc.read_ended_faults().await, ["FAN1"]);
}

#[tokio::test]
async fn a_malformed_entry_hides_no_other() {
    let mut bmc = MonitoredBmc::start(Supermicro).await;
    bmc.read_ended_faults().await;
    bmc.stop_fan_briefly(1, 1);
    let entries: Vec<String> = bmc.server.lock_state().log.iter().map(ToString::to_string).collect();
    let deep = format!("{{\"Id\": \"7\", \"Oem\": {}{}}}", "[".repeat(5_000), "]".repeat(5_000));
    let odd = json!({"Id": "1_1", "Created": 5, "Message": ["fan"], "Severity": {}, "Oem": {"Supermicro": {"RawEventData": {}}}});
    let body = format!("{{\"Members\": [null, 7, {deep}, {}, {odd}, {}, {{}}]}}", entries[0], entries[1]);
    bmc.break_path(Supermicro.log_path(), successful_answer(body));
    assert_eq!(bmc.read_ended_faults().await, ["FAN1"]);
}

#[tokio::test]
async fn a_bmc_that_hangs_delays_no_other() {
    let hanging = MonitoredBmc::start(Dell).await;
    let well = MonitoredBmc::start(Dell).await;
    let node = monitored_node();
    hanging.server.lock_state().hangs = true;
    tokio::select! {
        biased;
        answer = hanging.adapter.read_summary(&node) => panic!("{answer:?}"),
        summary = well.read_summary() => assert!(summary.unread.is_empty()),
    }
}

#[tokio::test]
async fn a_missing_page_or_an_overlong_link_makes_no_part_vanish() {
    let bmc = MonitoredBmc::start(Dell).await;
    for (count, next, reason) in [
        (3, "/gone".to_owned(), None),
        (4, "/gone".to_owned(), Some("is not there")),
        (4, "/x".repeat(300), Some("a link has more than 512 bytes")),
    ] {
        {
            let mut state = bmc.server.lock_state();
            let memory = state.resource_mut("Systems", "/Memory");
            memory["Members@odata.count"] = json!(count);
            memory["Members@odata.nextLink"] = json!(next);
        }
        let why = bmc.read_details().await.unread.remove(&PartClass::Memory);
        assert_eq!(why.is_some(), reason.is_some(), "{why:?}");
        assert!(why.as_ref().zip(reason).is_none_or(|(why, reason)| why.contains(reason)), "{why:?}");
    }
}

#[tokio::test]
async fn many_large_resources_are_not_all_kept_in_memory() {
    let bmc = MonitoredBmc::start(Dell).await;
    bmc.break_path("/large", successful_answer(json!({"Id": "1", "Description": "x".repeat(1_000_000)})));
    let members = repeat_in_list("Members", r#"{"@odata.id": "/large"}"#, 200);
    bmc.break_path(&Dell.resource_path("Systems", "/Memory"), members);
    assert!(bmc.read_details().await.unread[&PartClass::Memory].contains("more than 8388608 bytes"));
    assert_eq!(bmc.server.take_requests().iter().filter(|request| request.ends_with("/large")).count(), 9);
}

#[tokio::test]
async fn a_log_with_a_missing_page_is_not_taken_for_a_short_one() {
    let mut bmc = MonitoredBmc::start(Supermicro).await;
    bmc.server.lock_state().log_page_size = 5;
    bmc.append_harmless_entries(5);
    bmc.stop_fan_briefly(1, 1);
    bmc.break_path(&format!("{}?$skip=5", Supermicro.log_path()), BrokenAnswer::Status(404, String::new()));
    assert!(matches!(bmc.try_read_log().await, Err(PortError::BadResponse(_))));
    bmc.server.lock_state().broken.clear();
    assert!(bmc.read_ended_faults().await.is_empty(), "the stop is older than the first read");
}
