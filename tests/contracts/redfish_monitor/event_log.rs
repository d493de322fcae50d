//! Following a log: each stop of a fan is counted once, whatever happens to the log or to pitlane.

use pitlane::model::monitor::event_log::LogPosition;
use pitlane::model::monitor::reading::PartHealth::{Critical, Good};
use pitlane::model::seen::PortError;
use serde_json::{Value, json};

use super::MonitoredBmc;
use crate::contracts::redfish_server::BrokenAnswer;
use crate::contracts::redfish_server::ServedVendor::{self, Dell, Hpe, Lenovo, Supermicro};

const NONE: [&str; 0] = [];

/// The log has old faults among `harmless_count` other entries, and is read to its end.
async fn start_with_old_entries(vendor: ServedVendor, harmless_count: usize) -> MonitoredBmc {
    let mut bmc = MonitoredBmc::start(vendor).await;
    bmc.stop_fan_briefly(1, 2);
    bmc.append_harmless_entries(harmless_count);
    bmc.stop_fan_briefly(3, 1);
    assert_eq!(bmc.read_ended_faults().await, NONE, "{vendor:?}: old entries raise nothing");
    bmc
}

#[tokio::test]
async fn stops_between_two_reads_are_counted_once_and_also_after_a_restart() {
    for vendor in ServedVendor::ALL {
        // With these the ids pass 100, where their order as text differs from that as numbers.
        let mut bmc = start_with_old_entries(vendor, 90).await;
        for is_restarted in [false, true] {
            bmc.stop_fan_briefly(3, 3);
            if is_restarted {
                bmc.restart_adapter();
            }
            assert_eq!(bmc.read_ended_faults().await, vec![vendor.fan_name(3); 3], "{vendor:?}");
            assert_eq!(bmc.read_ended_faults().await, NONE, "{vendor:?}");
        }
    }
}

#[tokio::test]
async fn a_log_without_news_takes_one_request_and_keeps_its_position() {
    for (vendor, query) in [(Dell, ""), (Hpe, ""), (Lenovo, "?$skip=125"), (Supermicro, "?$skip=125")] {
        let mut bmc = start_with_old_entries(vendor, 120).await;
        let before = bmc.position.clone();
        bmc.server.take_requests();
        assert_eq!(bmc.read_ended_faults().await, NONE);
        assert_eq!(bmc.server.take_requests(), [format!("GET {}{query}", vendor.log_path())]);
        assert_eq!(bmc.position, before, "{vendor:?}");
    }
}

#[tokio::test]
async fn many_new_entries_are_read_across_pages_and_in_portions() {
    for (vendor, lists_only_links, stops) in [(Dell, false, 200), (Supermicro, false, 300), (Lenovo, true, 20)] {
        let mut bmc = MonitoredBmc::start(vendor).await;
        {
            let mut state = bmc.server.lock_state();
            state.log_page_size = 50;
            state.lists_only_links = lists_only_links;
        }
        bmc.append_harmless_entries(60);
        assert_eq!(bmc.read_ended_faults().await, NONE);
        bmc.stop_fan_briefly(2, stops);
        let before = bmc.position.clone();
        assert!(bmc.try_read_log().await.expect("a page").has_more, "{vendor:?}");
        bmc.position = before;
        assert_eq!(bmc.read_ended_faults().await.len(), stops, "{vendor:?}");
    }
}

#[tokio::test]
async fn a_cleared_log_raises_nothing_and_its_new_entries_count_although_their_ids_are_old() {
    for vendor in ServedVendor::ALL {
        let mut bmc = start_with_old_entries(vendor, 0).await;
        // The log has the same ids and messages as before.
        bmc.server.lock_state().clear_log();
        bmc.stop_fan_briefly(1, 2);
        bmc.stop_fan_briefly(3, 1);
        assert_eq!(bmc.read_ended_faults().await, [1, 1, 3].map(|number| vendor.fan_name(number)), "{vendor:?}");
        bmc.server.lock_state().clear_log();
        assert_eq!(bmc.read_ended_faults().await, NONE);
        bmc.stop_fan_briefly(4, 1);
        assert_eq!(bmc.read_ended_faults().await, [vendor.fan_name(4)]);
    }
}

#[tokio::test]
async fn a_log_that_is_empty_or_short_for_a_while_does_not_repeat_its_entries() {
    for vendor in ServedVendor::ALL {
        for kept in [0, 1] {
            let mut bmc = start_with_old_entries(vendor, 10).await;
            let hidden = bmc.server.lock_state().log.split_off(kept);
            assert_eq!(bmc.try_read_log().await.expect("a page").events, [], "{vendor:?}");
            bmc.server.lock_state().log.extend(hidden);
            bmc.stop_fan_briefly(3, 1);
            assert_eq!(bmc.read_ended_faults().await, [vendor.fan_name(3)], "{vendor:?}, {kept}");
        }
    }
}

#[tokio::test]
async fn old_entries_stay_old_in_another_time_zone_and_in_other_words() {
    for shift_mins in [0, 60, -330] {
        let mut bmc = start_with_old_entries(Dell, 10).await;
        for entry in &mut bmc.server.lock_state().log {
            let created: jiff::Timestamp = entry["Created"].as_str().expect("a time").parse().expect("a time");
            entry["Created"] = (created + jiff::SignedDuration::from_mins(shift_mins)).to_string().into();
            entry["Message"] = format!("{} ", entry["Message"].as_str().expect("a text")).replacen(' ', "  ", 1).into();
        }
        assert_eq!(bmc.read_ended_faults().await, NONE, "{shift_mins}");
        bmc.stop_fan_briefly(3, 1);
        assert_eq!(bmc.read_ended_faults().await, [Dell.fan_name(3)], "{shift_mins}");
    }
}

#[tokio::test]
async fn a_wrapped_log_is_followed_even_if_its_entries_are_numbered_again() {
    for (vendor, is_renumbered) in [(Dell, false), (Lenovo, false), (Supermicro, true)] {
        let mut bmc = start_with_old_entries(vendor, 10).await;
        let length = bmc.server.lock_state().log.len();
        bmc.server.lock_state().log_capacity = length;
        for stops in [1, 2] {
            bmc.stop_fan_briefly(2, stops);
            if is_renumbered {
                let mut state = bmc.server.lock_state();
                state
                    .log
                    .iter_mut()
                    .zip(1..)
                    .for_each(|(entry, id): (&mut Value, u32)| entry["Id"] = id.to_string().into());
            }
            assert_eq!(bmc.read_ended_faults().await.len(), stops, "{vendor:?}");
        }
        // More than the log holds: what is left of them counts.
        bmc.append_harmless_entries(length);
        bmc.stop_fan_briefly(4, 1);
        assert_eq!(bmc.read_ended_faults().await, [vendor.fan_name(4)]);
    }
}

#[tokio::test]
async fn hpes_entries_change_in_place_and_may_have_no_time() {
    let mut bmc = MonitoredBmc::start(Hpe).await;
    bmc.stop_fan_briefly(2, 1);
    bmc.server.lock_state().log[0]["Created"] = json!("0000-00-00T00:00:00Z");
    bmc.append_harmless_entries(5);
    assert_eq!(bmc.read_ended_faults().await, NONE);
    for (is_running, expected) in [(false, Critical), (true, Good)] {
        bmc.server.lock_state().set_fan_running(2, is_running);
        let events = bmc.try_read_log().await.expect("a page").events;
        assert_eq!(
            events.iter().map(|event| (event.part.as_str(), event.health)).collect::<Vec<_>>(),
            [("Fan 2", expected)]
        );
    }
}

#[tokio::test]
async fn a_stop_that_crosses_two_thresholds_is_one_critical_fault() {
    let mut bmc = start_with_old_entries(Dell, 0).await;
    bmc.stop_fan_briefly(2, 2);
    let events = bmc.try_read_log().await.expect("a page").events;
    assert_eq!(events.iter().map(|event| event.health).collect::<Vec<_>>(), [Critical, Good, Critical, Good]);
}

#[tokio::test]
async fn a_fault_that_is_logged_again_without_its_end_counts_again() {
    let mut bmc = start_with_old_entries(Supermicro, 0).await;
    for is_running in [false, false, false, true] {
        bmc.server.lock_state().set_fan_running(2, is_running);
    }
    assert_eq!(bmc.read_ended_faults().await, ["FAN2"; 3]);
}

#[tokio::test]
async fn a_position_in_another_log_begins_at_the_end() {
    let mut bmc = start_with_old_entries(Dell, 0).await;
    bmc.position =
        Some(LogPosition { last_id: Some("1".to_owned()), mark: "from IPMI".to_owned(), last_created: None });
    assert_eq!(bmc.read_ended_faults().await, NONE);
}

#[tokio::test]
async fn a_full_or_missing_log_is_reported() {
    let mut bmc = MonitoredBmc::start(Supermicro).await;
    {
        let mut state = bmc.server.lock_state();
        let service = state.resource_mut("Systems", "/LogServices/Log1");
        service["OverWritePolicy"] = json!("NeverOverWrites");
        service["MaxNumberOfRecords"] = json!(2);
    }
    bmc.read_ended_faults().await;
    bmc.stop_fan_briefly(1, 1);
    assert_eq!(bmc.read_ended_faults().await, ["FAN1"]);
    assert!(matches!(bmc.try_read_log().await, Err(PortError::Refused(why)) if why.contains("is full")));

    bmc.server.lock_state().resource_mut("Systems", "")["LogServices"].take();
    bmc.restart_adapter();
    assert!(matches!(bmc.try_read_log().await, Err(PortError::NotFound(_))), "the manager's Log1 is about logins");
}

#[tokio::test]
async fn the_pages_of_ilo_4_are_followed_by_their_numbers() {
    let mut bmc = MonitoredBmc::start(Hpe).await;
    let path = Hpe.log_path();
    bmc.append_harmless_entries(2);
    bmc.read_ended_faults().await;
    bmc.stop_fan_briefly(2, 1);
    let log = bmc.server.lock_state().log.clone();
    let first = json!({"Members": log[..2], "Members@odata.count": 2, "Total": 3, "links": {"NextPage": {"page": 2}}});
    let second = json!({"Members": log[2..], "Members@odata.count": 1, "Total": 3});
    bmc.break_path(path, BrokenAnswer::Status(200, first.to_string()));
    bmc.break_path(&format!("{path}?page=2"), BrokenAnswer::Status(200, second.to_string()));
    assert_eq!(bmc.read_ended_faults().await, ["Fan 2"]);
    assert_eq!(bmc.read_ended_faults().await, NONE);
}
