//! Logging in and out.

use std::time::Duration;

use pitlane::model::monitor::reading::PartClass;
use pitlane::model::seen::PortError;
use pitlane::ports::BmcMonitorPort;
use serde_json::json;

use super::{MonitoredBmc, monitored_node, new_adapter};
use crate::contracts::redfish_server::ServedVendor::{self, Dell, Hpe};
use crate::contracts::redfish_server::{BrokenAnswer, PASSWORD, RedfishServer};

async fn wait_for_logout(server: &RedfishServer) {
    let all_closed = async {
        while !server.lock_state().open_sessions.is_empty() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(20), all_closed).await.expect("the session is ended");
}

#[tokio::test]
async fn all_reads_share_one_session_which_outlasts_a_reload_and_ends_with_the_last_adapter() {
    for vendor in ServedVendor::ALL {
        let mut bmc = MonitoredBmc::start(vendor).await;
        let node = monitored_node();
        let (_, _, status, parts) = tokio::join!(
            bmc.read_summary(),
            bmc.read_details(),
            bmc.adapter.read_status_now(&node),
            bmc.adapter.read_inventory_now(&node)
        );
        assert!(status.last_value().is_some() && parts.last_value().is_some());
        bmc.restart_adapter();
        bmc.read_ended_faults().await;
        let MonitoredBmc { adapter, server, .. } = bmc;
        drop(adapter);
        wait_for_logout(&server).await;
        let state = server.lock_state();
        assert_eq!((state.logins, state.basic_requests), (1, 0), "{vendor:?}");
    }
}

#[tokio::test]
async fn an_expired_session_is_replaced_but_not_without_end() {
    let bmc = MonitoredBmc::start(Dell).await;
    for expected_logins in [1, 2, 3, 4, 4, 4] {
        assert!(bmc.read_summary().await.unread.is_empty());
        let mut state = bmc.server.lock_state();
        assert_eq!(state.logins, expected_logins);
        state.open_sessions.clear();
    }
}

#[tokio::test]
async fn a_resource_that_answers_401_causes_no_login() {
    let bmc = MonitoredBmc::start(Dell).await;
    bmc.break_path(&Dell.resource_path("Systems", "/Storage"), BrokenAnswer::Status(401, String::new()));
    let details = bmc.read_details().await;
    assert!(
        details.unread[&PartClass::Disk].contains("lacks the right")
            && !details.unread.contains_key(&PartClass::Memory)
    );
    assert_eq!(bmc.server.lock_state().logins, 1);
}

#[tokio::test]
async fn a_wrong_password_is_sent_once_and_again_only_after_a_reload() {
    for vendor in [Dell, Hpe] {
        let mut bmc = MonitoredBmc::start(vendor).await;
        let node = monitored_node();
        bmc.server.lock_state().password = "changed".to_owned();
        for _ in 0..5 {
            let (summary, log) = tokio::join!(bmc.adapter.read_summary(&node), bmc.adapter.read_event_log(&node, None));
            for error in [summary.expect_err("refused"), log.expect_err("refused")] {
                let is_clear =
                    |why: &str| why.contains("password_file") && why.contains("2m") && !why.contains(PASSWORD);
                assert!(matches!(&error, PortError::Refused(why) if is_clear(why)), "{error:?}");
            }
        }
        assert_eq!(bmc.server.lock_state().wrong_passwords, 1, "{vendor:?}");

        bmc.restart_adapter();
        let error = bmc.adapter.read_summary(&node).await.expect_err("refused");
        assert!(error.message().contains("15m"), "{error:?}");
        assert_eq!(bmc.server.lock_state().wrong_passwords, 2, "{vendor:?}");

        bmc.adapter = new_adapter(&bmc.server, "changed");
        bmc.read_summary().await;
    }
}

#[tokio::test]
async fn without_a_session_service_or_a_free_slot_each_request_carries_the_password() {
    for has_service in [false, true] {
        let bmc = MonitoredBmc::start(Dell).await;
        {
            let mut state = bmc.server.lock_state();
            state.session_slots = 0;
            let root = state.tree.get_mut("/redfish/v1/").expect("the root");
            if !has_service {
                root["Links"].take();
                root["SessionService"].take();
            }
        }
        bmc.read_summary().await;
        bmc.read_summary().await;
        let logins = bmc.server.take_requests().into_iter().filter(|request| request.starts_with("POST"));
        assert_eq!(logins.count(), usize::from(has_service));
        assert!(bmc.server.lock_state().basic_requests > 0);
    }
}

#[tokio::test]
async fn neither_token_nor_password_goes_where_a_link_leads() {
    let bmc = MonitoredBmc::start(Dell).await;
    let other = RedfishServer::start(Dell).await;
    let address = other.address;
    let thermal = Dell.resource_path("Chassis", "/Thermal");
    let reset = Dell.resource_path("Systems", "/Actions/ComputerSystem.Reset");
    bmc.server.lock_state().tree.get_mut("/redfish/v1/").expect("the root")["Links"]["Sessions"] =
        json!({"@odata.id": reset});
    for prefix in ["https://", "//", "/\\", "/\t/"] {
        bmc.server.lock_state().resource_mut("Chassis", "")["Thermal"] =
            json!({"@odata.id": format!("{prefix}{address}{thermal}")});
        let summary = new_adapter(&bmc.server, PASSWORD).read_summary(&monitored_node()).await.expect("a summary");
        assert!(summary.unread[&PartClass::Fan].contains("not on this BMC"), "{prefix:?}: {summary:?}");
    }
    assert_eq!(other.take_requests(), [""; 0]);
    assert!(!bmc.server.take_requests().iter().any(|request| request.contains("Reset")));
}
