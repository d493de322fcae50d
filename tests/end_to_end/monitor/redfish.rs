//! The monitor in front of a served Redfish tree of each vendor, with an account that may only read.

use std::process::Command;
use std::time::Duration;

use pitlane::model::time::Time;

use super::MonitoredSite;
use super::fan_story::{run_intermittent_fan_story, run_short_fan_story};
use crate::contracts::redfish_server::{PASSWORD, RedfishServer, ServedVendor};
use crate::end_to_end::site::{EVENT_TIMEOUT, TestSite};

pub(super) fn describe_bmc(site: &TestSite, server: &RedfishServer) -> String {
    site.write_file("bmc-password", PASSWORD);
    server.format_config("bmc-password")
}

/// The log already has stops of the same fan, which must not count.
async fn start_bmc_with_old_stops(vendor: ServedVendor) -> RedfishServer {
    let server = RedfishServer::start(vendor).await;
    for is_running in [false, true].repeat(3) {
        server.lock_state().set_fan_running(3, is_running);
    }
    server
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_fan_that_stops_between_two_polls_leads_to_drain_repair_and_return_with_each_vendor() {
    let run_story = async |vendor: ServedVendor| {
        let server = start_bmc_with_old_stops(vendor).await;
        let set_fan = |is_running| server.lock_state().set_fan_running(3, is_running);
        run_intermittent_fan_story(|site| describe_bmc(site, &server), &vendor.fan_name(3), set_fan).await;
        let bmc = server.lock_state();
        assert_eq!((bmc.logins, bmc.basic_requests), (1, 0), "{vendor:?}: one login for the whole story");
    };
    // The stories mostly wait, so they run side by side.
    futures::future::join_all(ServedVendor::ALL.map(|vendor| Box::pin(run_story(vendor)))).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn stops_that_hpe_counts_in_an_old_entry_while_pitlane_is_down_are_counted() {
    let server = start_bmc_with_old_stops(ServedVendor::Hpe).await;
    let set_fan = |is_running| server.lock_state().set_fan_running(3, is_running);
    run_short_fan_story(|site| describe_bmc(site, &server), "Fan 3", set_fan).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_session_outlasts_a_reload_and_ends_with_the_service() {
    let server = RedfishServer::start(ServedVendor::Dell).await;
    let monitored = MonitoredSite::start(Duration::from_secs(1), |site| describe_bmc(site, &server)).await;
    let reload = monitored.site.run_cli("alice", &["reload"]).await;
    assert_eq!(reload.code, 0, "{reload:?}");
    monitored.wait_for_poll_after(Time::now()).await;
    assert_eq!(server.lock_state().logins, 1);

    let pid = monitored.site.service_pid().to_string();
    assert!(Command::new("kill").args(["-TERM", &pid]).status().expect("kill is there").success());
    let open_sessions = async || server.lock_state().open_sessions.len();
    monitored.site.wait_until("pitlane logs out", EVENT_TIMEOUT, open_sessions, |count| *count == 0).await;
}
