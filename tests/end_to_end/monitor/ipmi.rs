//! The monitor in front of OpenIPMI's simulator, which it reads through FreeIPMI with an account of the level USER.

use std::time::Duration;

use pitlane::model::time::Time;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::MonitoredSite;
use super::fan_story::{run_intermittent_fan_story, run_short_fan_story};
use crate::end_to_end::alarm_chain::run_lab_checked;
use crate::end_to_end::lab::LabEnvironment;
use crate::end_to_end::site::TestSite;

const FANS: [&str; 4] = ["FAN1", "FAN2", "FAN3", "FAN4"];
const QUICK_POLL: Duration = Duration::from_secs(1);
/// How long a process lives before it is killed: some die while starting, most after a poll or two.
const LIFETIME_MS: std::ops::Range<u64> = 50..2_500;
/// How long a fan stands still or runs before the next change. A poll sees some stops, and only the log has the others.
const FAN_STATE_MS: std::ops::Range<u64> = 0..1_500;

pub(super) fn start_ipmi_lab(more: &[&str]) -> LabEnvironment {
    LabEnvironment::start("bmc-lab", &[&["--only", "ipmi", "--power", "on"], more].concat())
}

pub(super) fn set_fan_running(lab: &LabEnvironment, fan: &str, is_running: bool) {
    run_lab_checked(lab, "fan", &[fan.trim_start_matches("FAN"), if is_running { "8000" } else { "0" }]);
}

pub(super) fn stop_fan_briefly(lab: &LabEnvironment, fan: &str) {
    set_fan_running(lab, fan, false);
    set_fan_running(lab, fan, true);
}

pub(super) fn describe_bmc(site: &TestSite, lab: &LabEnvironment) -> String {
    site.write_file("bmc-password", &lab.get_fact("password"));
    let address = lab.get_fact("ipmi");
    let user = lab.get_fact("user");
    format!("{{ipmi: \"{address}\", user: {user}, password_file: bmc-password, workarounds: [opensesspriv]}}")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_fan_that_stops_between_two_polls_leads_to_drain_repair_and_return() {
    let lab = start_ipmi_lab(&[]);
    let set_fan = |is_running| set_fan_running(&lab, "FAN3", is_running);
    run_intermittent_fan_story(|site| describe_bmc(site, &lab), "FAN3", set_fan).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn stops_while_pitlane_is_down_are_counted() {
    let lab = start_ipmi_lab(&[]);
    let set_fan = |is_running| set_fan_running(&lab, "FAN3", is_running);
    run_short_fan_story(|site| describe_bmc(site, &lab), "FAN3", set_fan).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn old_entries_an_empty_slot_and_a_cleared_log_raise_nothing() {
    let lab = start_ipmi_lab(&[]);
    // The two kinds of empty slot: one reads as nominal, the other as critical.
    run_lab_checked(&lab, "psu", &["2", "absent"]);
    set_fan_running(&lab, "FAN4", false);
    stop_fan_briefly(&lab, "FAN1");
    let monitored = MonitoredSite::start(QUICK_POLL, |site| describe_bmc(site, &lab)).await;
    run_lab_checked(&lab, "clear-log", &[]);
    monitored.wait_for_poll_after(Time::now()).await;
    // A new stop shows that the monitor has been watching, and still is.
    stop_fan_briefly(&lab, "FAN2");
    monitored.assert_stored_stops(&["FAN2"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_few_kills_neither_double_nor_lose_a_stop() {
    stop_fans_during_kills(1, 2).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_many_kills_neither_double_nor_lose_a_stop() {
    stop_fans_during_kills(2, 60).await;
}

/// Stops random fans while pitlane is killed and restarted at random moments.
async fn stop_fans_during_kills(seed: u64, stop_count: usize) {
    let lab = start_ipmi_lab(&[]);
    let mut monitored = MonitoredSite::start(QUICK_POLL, |site| describe_bmc(site, &lab)).await;
    let mut rng = StdRng::seed_from_u64(seed);
    let stops: Vec<&str> = (0..stop_count).map(|_| FANS[rng.random_range(0..FANS.len())]).collect();
    let fans = stops.clone();
    let mut fan_rng = StdRng::seed_from_u64(rng.random());
    let stopping = tokio::task::spawn_blocking(move || {
        for (fan, is_running) in fans.iter().flat_map(|fan| [(fan, false), (fan, true)]) {
            set_fan_running(&lab, fan, is_running);
            std::thread::sleep(Duration::from_millis(fan_rng.random_range(FAN_STATE_MS)));
        }
        lab
    });
    let mut kills = 0;
    while !stopping.is_finished() {
        tokio::time::sleep(Duration::from_millis(rng.random_range(LIFETIME_MS))).await;
        monitored.site.kill_service().await;
        monitored.site.spawn_service();
        kills += 1;
    }
    let _lab = stopping.await.expect("the lab stops its fans");
    println!("{kills} kills during {stop_count} stops");
    monitored.assert_stored_stops(&stops).await;
}
