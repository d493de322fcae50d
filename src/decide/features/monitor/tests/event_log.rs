use pitlane_model::monitor::reading::MonitorSource::{BmcEventLog, BmcSummary};
use pitlane_model::monitor::reading::PartClass::{Fan, Memory, StorageController};
use pitlane_model::monitor::reading::PartHealth::{Critical, Good, Warning};

use super::*;

const ENDED_STOP: &str = "fan FAN1 critical ended";

fn log_three_stops_from(server: &mut TestServer, secs: u64) {
    for (offset, health) in [0, 5, 10, 15, 20, 25].into_iter().zip([Critical, Good].into_iter().cycle()) {
        server.log_entry_at(secs + offset, Fan, "FAN1", health);
    }
}

#[test]
fn three_stops_are_three_episodes_wherever_a_poll_falls() {
    for delay in (30..60).step_by(3) {
        let mut server = TestServer::watched();
        server.run_for(delay);
        (0..3).for_each(|_| server.stop_fan_briefly());
        server.run_for(180);
        assert_eq!(server.alerts(), [ENDED_STOP; 3], "{delay} s after a poll");
        assert_eq!(server.firings_in_last_hour(), 3);
    }
}

#[test]
fn entries_with_one_time_or_none_are_separate_episodes() {
    for created in [None, Some(Time::MAX)] {
        let mut server = TestServer::watched();
        log_three_stops_from(&mut server, 0);
        server.log.iter_mut().for_each(|entry| entry.created = created);
        server.run_for(60);
        assert_eq!(server.firings_in_last_hour(), 3);
    }
}

#[test]
fn entries_from_before_the_first_read_raise_nothing() {
    let mut server = TestServer::unread();
    log_three_stops_from(&mut server, 0);
    server.run_for(300);
    server.assert_no_alert();
}

#[test]
fn a_fault_in_the_log_and_in_lagging_readings_is_one_episode() {
    let mut server = TestServer::watched();
    for health in [Critical, Good] {
        server.log_entry_at(server.secs, Fan, "FAN1", health);
        server.run_through_next_poll();
        server.part_mut("FAN1").health = health;
        server.run_for(600);
    }
    assert_eq!(server.alerts(), [ENDED_STOP]);
}

#[test]
fn stops_that_readings_counted_while_the_log_was_unreadable_are_not_counted_again() {
    let mut server = TestServer::watched();
    server.failing.insert(BmcEventLog, PortError::TooSlow("busy".into()));
    for health in [Critical, Good, Critical] {
        server.set_health_and_log_it("FAN1", health);
        server.run_for(60);
    }
    server.restart_after(5);
    server.failing.clear();
    server.run_for(120);
    assert_eq!(server.alerts(), [ENDED_STOP, "fan FAN1 critical"]);
}

#[test]
fn entries_from_an_outage_count_only_if_they_are_recent() {
    let noon = secs_after_noon(0);
    for (bmc_epoch, outage, stops_ago, counted) in [
        (Time::UNIX_EPOCH, 120, 60, 3),
        (Time::UNIX_EPOCH, 48 * HOUR, 24 * HOUR, 0),
        (noon, 48 * HOUR, 24 * HOUR, 0),
        (noon, 48 * HOUR, 600, 3),
    ] {
        let mut server = TestServer::watched();
        server.bmc_epoch = bmc_epoch;
        server.restart_after(outage);
        let first_stop = server.secs - stops_ago;
        log_three_stops_from(&mut server, first_stop);
        server.run_for(5);
        assert_eq!(server.alerts(), [ENDED_STOP; 3], "they are all in the history");
        assert_eq!(server.firings_in_last_hour(), counted, "{bmc_epoch}, {outage} s, {stops_ago} s ago");
    }
}

#[test]
fn an_old_entry_without_an_end_is_no_steady_fault() {
    let mut server = TestServer::watched();
    server.log_entry_at(server.secs, Fan, "FAN1", Critical);
    server.restart_after(5 * HOUR);
    let restarted_at = server.time().now;
    server.run_for(120);
    assert_eq!(server.alerts(), [ENDED_STOP]);
    assert!(server.episodes.values().all(|episode| episode.starts_at >= restarted_at));
}

#[test]
fn an_entry_without_an_end_ends_by_a_reading_or_by_time() {
    for (class, part, health, still_after, ended_after) in [
        (Fan, "FAN1", Critical, 0, 60),
        (Fan, "", Critical, 0, 60),
        (Memory, "A1", Warning, 500, 200),
        (Memory, "A1", Critical, 23 * HOUR, 2 * HOUR),
        (StorageController, "RAID 1", Warning, 23 * HOUR, 2 * HOUR),
    ] {
        let mut server = TestServer::watched();
        server.log_entry_at(server.secs, class, part, health);
        server.run_for(60);
        let mut firing_after = |secs| {
            server.secs += secs;
            server.run_for(1);
            server.episodes.values().map(AlertEpisode::is_firing).collect::<Vec<_>>()
        };
        assert_eq!([firing_after(still_after), firing_after(ended_after)], [[true], [false]], "{class:?} {part}");
    }
}

#[test]
fn a_burst_of_memory_errors_is_one_episode() {
    let mut server = TestServer::watched();
    for health in [Warning, Good].into_iter().cycle().take(50) {
        server.log_entry_at(server.secs, Memory, "A1", health);
        server.run_for(30);
    }
    assert_eq!(server.alerts(), ["ecc A1 warning"]);
}

#[test]
fn the_memory_error_that_crashed_a_node_counts_until_the_work_is_done() {
    let mut server = TestServer::watched();
    server.set_online(false);
    server.log_entry_at(server.secs, Memory, "A1", Critical);
    server.stop_fan_briefly();
    server.set_online(true);
    server.run_for(300);
    server.hand_over(Handover::Halfway);
    assert_eq!(server.alerts(), ["ecc A1 critical"]);
    server.report_work_done();
    server.run_for(1);
    assert_eq!(server.alerts(), ["ecc A1 critical ended"]);
    server.stop_fan_briefly();
    server.run_for(60);
    assert_eq!(server.alerts(), ["ecc A1 critical ended", ENDED_STOP], "a stop after the work counts");
}

#[test]
fn a_flood_of_entries_is_read_in_portions_and_names_a_limited_number_of_parts() {
    let mut server = TestServer::watched();
    (0..300).for_each(|index| server.log_entry_at(0, Memory, &format!("DIMM {index}"), Warning));
    server.reads.clear();
    server.run_through_next_poll();
    assert_eq!((server.read_times(BmcEventLog).len(), server.read_times(BmcSummary).len()), (10, 1));
    server.run_for(120);
    assert_eq!(server.alerts().len(), 100);
}

#[test]
fn entries_from_before_the_bmcs_clock_was_set_are_recent_too() {
    let mut server = TestServer::watched();
    server.log_entry_at(0, Memory, "A1", Critical);
    log_three_stops_from(&mut server, 0);
    server.bmc_epoch = secs_after_noon(0);
    server.log_entry_at(server.secs, Fan, "FAN2", Good);
    server.run_for(60);
    assert_eq!(server.firings_in_last_hour(), 3);
    assert!(server.alerts().contains(&"ecc A1 critical".to_owned()), "{:?}", server.alerts());
}

#[test]
fn faults_are_noticed_after_pitlanes_clock_was_set_back() {
    for is_logged in [true, false] {
        let mut server = TestServer::watched();
        server.secs += 10 * HOUR;
        server.run_through_next_poll();
        server.stop_fan_briefly();
        server.run_for(60);
        // The test's two clocks are one, so only a restart can set it back.
        server.restart_after(0);
        server.secs -= 5 * HOUR;
        if is_logged {
            server.stop_fan_briefly();
        } else {
            server.part_mut("FAN1").health = Critical;
        }
        server.run_for(180);
        assert_eq!(server.alerts().len(), 2, "is logged: {is_logged}");
    }
}

#[test]
fn a_correctable_memory_error_of_a_booting_node_raises_nothing() {
    let mut server = TestServer::watched();
    server.set_online(false);
    server.log_entry_at(server.secs, Memory, "A1", Warning);
    server.run_for(120);
    server.assert_no_alert();
}

#[test]
fn a_new_part_does_not_inherit_a_fault_from_the_log() {
    for (serial, alert) in
        [("36B7F210", "ecc A1 critical ended"), ("36A4C9E1", "ecc A1 critical"), ("N/A", "ecc A1 critical")]
    {
        let mut server = TestServer::unread();
        server.part_mut("A1").serial = Some("36A4C9E1".into());
        server.run_for(120);
        server.log_entry_at(server.secs, Memory, "A1", Critical);
        server.run_for(120);
        server.part_mut("A1").serial = Some(serial.into());
        server.run_for(HOUR);
        assert_eq!(server.alerts(), [alert], "{serial}");
    }
}
