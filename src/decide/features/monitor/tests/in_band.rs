//! A BMC that is read through its node's root helper.

use pitlane_model::api::hardware::{AlertSenders, NodeHardwareView, SourceState, WatchGapKind};
use pitlane_model::in_band::InBandObstacle;
use pitlane_model::monitor::reading::MonitorSource::{BmcDetails, BmcEventLog, BmcSummary};
use pitlane_model::monitor::reading::PartHealth::{Absent, Critical};
use pitlane_model::turn_snapshot::TurnSnapshot;

use super::*;

impl TestServer {
    fn unread_in_band() -> Self {
        let mut server = Self::unread();
        server.rules = MonitorRules { bmc_in_band: true, ..MonitorRules::default() };
        server.failing.insert(BmcDetails, PortError::NotFound("IPMI has none".into()));
        server
    }

    fn watched_in_band() -> Self {
        let mut server = Self::unread_in_band();
        server.run_for(120);
        server.run_through_next_poll();
        server
    }

    fn fail_bmc_reads(&mut self, why: impl Into<PortError>) {
        let why = why.into();
        self.failing.extend([(BmcSummary, why.clone()), (BmcEventLog, why)]);
    }

    fn answer_bmc_reads(&mut self) {
        self.failing.retain(|source, _| *source == BmcDetails);
    }

    fn build_view(&self) -> NodeHardwareView {
        let mut snapshot = TurnSnapshot::before_first_turn();
        snapshot.observed.hardware = self.monitor.hardware_of_members(&self.rules, self.members.nodes.keys());
        snapshot.hardware_report(&self.rules, AlertSenders::default(), None, self.time().now).nodes.remove(0)
    }

    fn shown_obstacle(&self) -> Option<InBandObstacle> {
        self.build_view().not_watched.iter().find_map(|gap| gap.in_band_obstacle)
    }
}

#[test]
fn an_offline_node_is_not_asked_and_is_read_as_soon_as_it_is_back() {
    let mut server = TestServer::watched_in_band();
    server.fail_bmc_reads(InBandObstacle::HelperSilent);
    server.run_for(60);
    server.set_online(false);
    let reads = server.reads.len();
    server.run_for(HOUR);
    assert_eq!((server.reads.len(), server.shown_obstacle()), (reads, Some(InBandObstacle::NodeOffline)));

    server.set_online(true);
    server.run_for(0);
    assert_eq!(server.shown_obstacle(), Some(InBandObstacle::NodeStarting));
    assert_eq!(server.build_view().health, PartHealth::Unknown);

    server.answer_bmc_reads();
    server.run_for(1);
    assert_eq!((server.shown_obstacle(), server.build_view().health), (None, PartHealth::Good));
    server.assert_no_alert();
}

#[test]
fn a_read_that_ends_after_its_node_went_offline_is_no_silence() {
    let mut server = TestServer::watched_in_band();
    server.hanging.insert(BmcSummary);
    server.run_for(400);
    server.set_online(false);
    server.run_for(10);
    let read = server.unanswered.pop().expect("the summary hangs");
    server.monitor.finish_read(read, Err(PortError::TooSlow("no answer".into())), server.time());
    assert_eq!(server.shown_obstacle(), Some(InBandObstacle::NodeOffline));
    server.run_for(1);
    server.assert_no_alert();
}

#[test]
fn a_bmc_that_cannot_be_asked_is_one_gap_with_its_reason_and_no_fault() {
    use InBandObstacle::*;
    for obstacle in [NoDevice, NoPackage, Watchdog, NoHelper, OldHelper, AccessRefused, HelperSilent] {
        let mut server = TestServer::unread_in_band();
        server.fail_bmc_reads(obstacle);
        server.run_for(HOUR);
        server.assert_no_alert();

        let view = server.build_view();
        let kind = if obstacle == NoDevice { WatchGapKind::NoBmc } else { WatchGapKind::NoAnswer };
        let kinds: Vec<WatchGapKind> = view.not_watched.iter().map(|gap| gap.kind).collect();
        assert_eq!(kinds, [WatchGapKind::MonitorOff, kind, WatchGapKind::NeverWatched], "{obstacle:?}");
        let gap = &view.not_watched[1];
        assert!(gap.what.starts_with("fans") && gap.why.starts_with(obstacle.reason()), "{gap:?}");
        assert_eq!((gap.in_band_obstacle, &gap.remedy), (Some(obstacle), &obstacle.remedy().to_string()));
        assert_eq!(view.sources[0].state == SourceState::Absent, obstacle == NoDevice, "{obstacle:?}");

        server.answer_bmc_reads();
        server.run_for(if matches!(obstacle, OldHelper | AccessRefused) { 600 } else { 61 });
        assert!(server.build_view().is_completely_read(), "{obstacle:?}: {:?}", server.build_view());
    }
}

#[test]
fn a_lost_connection_is_not_blamed_on_the_log_that_meets_it_first() {
    let mut server = TestServer::watched_in_band();
    server.hanging.insert(BmcSummary);
    server.fail_bmc_reads(InBandObstacle::HelperSilent);
    server.run_for(60);

    assert_eq!(server.shown_obstacle(), Some(InBandObstacle::HelperSilent));
    assert!(!server.build_view().not_watched.iter().any(|gap| gap.remedy.contains("ipmi-sel")));
}

#[test]
fn an_old_helper_is_asked_rarely() {
    let mut server = TestServer::unread_in_band();
    server.fail_bmc_reads(InBandObstacle::OldHelper);
    server.run_for(HOUR);
    assert!(server.read_times(BmcSummary).len() + server.read_times(BmcEventLog).len() <= 14, "{:?}", server.reads);
}

#[test]
fn a_bmc_that_has_answered_is_unknown_without_its_device_and_keeps_its_fault() {
    let mut server = TestServer::watched_in_band();
    server.part_mut("FAN1").health = Critical;
    server.run_for(60);
    server.set_online(false);
    server.run_for(60);
    server.fail_bmc_reads(InBandObstacle::NoDevice);
    server.set_online(true);
    server.restart_after(60);
    server.run_for(HOUR);
    assert_eq!(server.alerts(), ["fan FAN1 critical"]);
    assert_eq!(server.build_view().sources[0].state, SourceState::Failed);
}

#[test]
fn a_bmc_that_stops_answering_on_a_running_node_is_silent() {
    let mut server = TestServer::watched_in_band();
    server.fail_bmc_reads(PortError::TooSlow("ipmi-sensors: driver timeout".into()));
    server.run_for(420);
    assert_eq!(server.alerts(), ["bmc connection warning"]);
    let gaps = server.build_view().not_watched;
    assert!(gaps[1].remedy.contains("on the node") && gaps[1].in_band_obstacle.is_none(), "{gaps:?}");

    server.answer_bmc_reads();
    server.run_for(60);
    assert_eq!(server.alerts(), ["bmc connection warning ended"]);
}

#[test]
fn a_first_list_of_150_seconds_is_read_and_a_dead_fan_is_then_an_alert_within_90() {
    let mut server = TestServer::unread_in_band();
    server.hanging.insert(BmcSummary);
    server.run_for(150);
    server.hanging.clear();
    let read = server.unanswered.pop().expect("the summary hangs");
    let answer = server.answer_read(&read.target);
    server.monitor.finish_read(read, answer, server.time());
    assert!(server.unanswered.is_empty() && server.build_view().is_completely_read());

    server.run_through_next_poll();
    server.part_mut("FAN1").health = Critical;
    server.run_for(90);
    assert_eq!(server.alerts(), ["fan FAN1 critical"]);
}

#[test]
fn a_fan_that_is_critical_from_the_start_is_an_empty_slot() {
    let mut server = TestServer::unread_in_band();
    server.part_mut("FAN1").health = Critical;
    server.run_for(120);
    server.assert_no_alert();
    assert_eq!(server.shown_health(BmcSummary, "FAN1"), Some(Absent));
}

#[test]
fn an_address_takes_over_and_is_read_while_the_node_is_offline() {
    let mut server = TestServer::watched_in_band();
    let stored = serde_json::to_value(server.monitor.record_of(&NODE.into())).expect("JSON");
    assert!(stored["bmc"].is_null(), "a release without in-band reads must be able to read the record: {stored}");

    server.hanging.insert(BmcSummary);
    server.run_for(60);
    server.hanging.clear();
    server.set_online(false);
    server.rules.bmc_endpoints.insert(NODE.into(), BmcEndpoint::Redfish("https://192.0.2.21".into()));
    server.run_for(1);
    let read = server.unanswered.pop().expect("the in-band read hangs");
    let parts = vec![good_part(PartClass::Fan, "In-band name")];
    server.monitor.finish_read(read, Ok(ReadAnswer::Parts(PartReadings { parts, unread: [].into() })), server.time());
    assert_eq!(server.shown_health(BmcSummary, "In-band name"), None);

    server.run_for(60);
    assert_eq!((server.shown_obstacle(), server.build_view().health), (None, PartHealth::Good));
}
