use pitlane_model::case::parts::AcceptedDifference;
use pitlane_model::ids::CaseId;
use pitlane_model::monitor::reading::MonitorSource::{BmcDetails, BmcSummary};
use pitlane_model::monitor::reading::PartHealth::{Absent, Critical, Good, Unknown, Warning};
use pitlane_model::monitor::rules::IgnoredParts;
use pitlane_model::observed::{PartKey, PartKind};
use pitlane_model::state::ClosedCase;

use super::*;

type ServerChange = fn(&mut TestServer);

#[test]
fn a_temperature_that_takes_its_sensors_name_keeps_its_alert() {
    let mut server = TestServer::watched();
    server.part_mut("CPU1").health = Warning;
    server.run_for(120);
    let sensor = server.part_mut("CPU1");
    sensor.identity.numbered_name = Some("CPU1".into());
    sensor.name = "Processor Temp".into();
    let mut twin = good_part(PartClass::Temperature, "Board Temp");
    twin.identity.numbered_name = Some("CPU1 #2".into());
    server.readings_mut(MonitorSource::BmcSummary).parts.push(twin);
    server.restart_after(10);
    server.run_for(600);
    assert_eq!(server.alerts(), ["temperature CPU1 warning"]);
}

#[test]
fn a_lasting_fault_is_an_alert_within_90_seconds_and_ends_with_a_good_reading() {
    for (part, health, alert) in [
        ("FAN1", Critical, "fan FAN1 critical"),
        ("PS2", Warning, "psu PS2 warning"),
        ("PS2", Absent, "psu PS2 critical"),
        ("CPU1", Critical, "temperature CPU1 critical"),
        ("rpool", Warning, "zfs rpool warning"),
    ] {
        let mut server = TestServer::watched();
        server.part_mut(part).health = health;
        server.run_for(90);
        assert_eq!(server.alerts(), [alert]);
        server.restart_after(5);
        server.run_for(300);
        server.part_mut(part).health = Good;
        server.run_for(60);
        assert_eq!(server.alerts(), [format!("{alert} ended")]);
    }
}

#[test]
fn what_is_unknown_neither_raises_nor_ends_an_alert() {
    let changes: [ServerChange; 4] = [
        |server| ["FAN1", "FAN2"].into_iter().for_each(|fan| server.part_mut(fan).health = Unknown),
        |server| drop(server.failing.insert(BmcSummary, PortError::TooSlow("hangs".into()))),
        |server| server.readings_mut(BmcSummary).parts.clear(),
        |server| {
            server.unlist_part("FAN1");
            server.readings_mut(BmcSummary).unread.insert(PartClass::Fan, "403".into());
        },
    ];
    for (index, change) in changes.into_iter().enumerate() {
        for (health, alerts) in [(Good, &[][..]), (Warning, &["fan FAN1 warning"])] {
            let mut server = TestServer::watched();
            server.part_mut("FAN1").health = health;
            server.run_for(60);
            change(&mut server);
            server.run_for(240);
            assert_eq!(server.alerts(), alerts, "change {index}");
            let is_failed = server.status_of(BmcSummary).failure.is_some();
            assert!(is_failed || server.shown_health(BmcSummary, "FAN1") == Some(Unknown), "change {index}");
        }
    }
}

#[test]
fn a_change_of_severity_is_no_second_firing() {
    let mut server = TestServer::watched();
    for health in [Warning, Critical, Warning, Critical] {
        server.part_mut("FAN1").health = health;
        server.run_for(60);
    }
    assert_eq!(server.alerts(), ["fan FAN1 warning", "fan FAN1 critical"]);
    assert_eq!(server.firings_in_last_hour(), 1);
    for health in [Good, Critical, Good, Warning] {
        server.part_mut("FAN1").health = health;
        server.run_for(60);
    }
    assert_eq!(server.firings_in_last_hour(), 3, "each firing counts, whatever its severity");
}

#[test]
fn an_empty_slot_and_a_single_miss_raise_nothing() {
    let mut server = TestServer::unread();
    server.part_mut("PS2").health = Absent;
    server.run_for(300);
    server.part_mut("FAN1").health = Absent;
    server.run_through_next_poll();
    assert_eq!(server.shown_health(BmcSummary, "FAN1"), Some(Unknown));
    server.part_mut("FAN1").health = Good;
    server.unlist_part("CPU1");
    server.run_for(300);
    server.assert_no_alert();
}

#[test]
fn a_fan_that_is_critical_from_the_start_is_an_empty_slot_only_over_ipmi() {
    let mut redfish = TestServer::unread();
    redfish.part_mut("FAN1").health = Critical;
    redfish.run_for(60);
    assert_eq!(redfish.alerts(), ["fan FAN1 critical"]);

    let mut ipmi = TestServer::unread();
    ipmi.rules.bmc_endpoints.insert(NODE.into(), BmcEndpoint::Ipmi("192.0.2.21".into()));
    ipmi.part_mut("FAN1").health = Critical;
    *ipmi.part_mut("PS1") = PartReading { health: Critical, is_slot_occupied: true, ..ipmi.part_mut("PS1").clone() };
    ipmi.run_for(120);
    ipmi.set_health_and_log_it("FAN1", Critical);
    ipmi.run_for(120);
    assert_eq!(ipmi.alerts(), ["psu PS1 critical"], "a part that is present is no empty slot");
    assert_eq!(ipmi.shown_health(BmcSummary, "FAN1"), Some(Absent));
    assert!(ipmi.status_of(BmcSummary).readings.parts[0].is_assumed_empty);
    for health in [Good, Critical] {
        ipmi.part_mut("FAN1").health = health;
        ipmi.run_for(60);
    }
    assert_eq!(ipmi.alerts(), ["psu PS1 critical", "fan FAN1 critical"]);
}

#[test]
fn a_memory_slot_that_stops_showing_its_module_has_lost_it() {
    let mut server = TestServer::unread();
    for (name, is_slot_occupied) in [("Slot A", true), ("Slot B", true), ("Slot C", false)] {
        let slot = PartReading { is_slot_occupied, ..good_part(PartClass::Memory, name) };
        server.readings_mut(BmcSummary).parts.push(slot);
    }
    server.run_for(120);
    server.part_mut("Slot A").is_slot_occupied = false;
    server.part_mut("Slot B").is_slot_occupied = false;
    server.run_for(180);
    server.assert_no_alert();
    server.part_mut("Slot B").is_slot_occupied = true;
    server.run_for(180);
    assert_eq!(server.shown_health(BmcSummary, "Slot A"), Some(Critical));
    assert_eq!(server.shown_health(BmcSummary, "Slot C"), Some(Good));
}

#[test]
fn the_alert_of_a_missing_part_ends_when_somebody_has_dealt_with_it() {
    let endings: [ServerChange; 7] = [
        |server| {
            server.report_work_done();
            let accepted = AcceptedDifference { by: "alice".into(), at: server.time().now, reason: "sold".into() };
            server.state.cases[0]
                .parts
                .accepted
                .insert(PartKey { kind: PartKind::PowerSupply, slot: "PS2".into() }, accepted);
        },
        |server| {
            let faults = [FaultKey { node: NODE.into(), class: "psu".into(), component: "PS2".into() }].into();
            let node = NODE.into();
            let closed_at = server.time().now;
            server.state.past = vec![ClosedCase {
                case: CaseId(1),
                node,
                faults,
                closed_at,
                drained_at: None,
                out_since: None,
                called_off: true,
            }];
        },
        |server| server.rules.ignore = vec![IgnoredParts { part: Some("ps2".into()), ..IgnoredParts::default() }],
        |server| server.rules.bmc = false,
        |server| server.members.nodes.clear(),
        |server| drop(server.rules.bmc_endpoints.insert(NODE.into(), BmcEndpoint::Ipmi("192.0.2.21".into()))),
        |server| server.readings_mut(BmcSummary).parts.push(good_part(PartClass::PowerSupply, "PSU 2")),
    ];
    for (index, end) in endings.into_iter().enumerate() {
        let mut server = TestServer::watched();
        server.unlist_part("PS2");
        server.run_for(90);
        assert_eq!(server.shown_health(BmcSummary, "PS2"), Some(Critical));
        end(&mut server);
        server.run_for(300);
        assert_eq!(server.alerts(), ["psu PS2 critical ended"], "ending {index}");
    }
}

#[test]
fn nothing_is_left_of_a_monitor_that_is_switched_off() {
    let mut server = TestServer::watched();
    server.set_health_and_log_it("FAN1", Critical);
    server.part_mut("rpool").health = Critical;
    server.run_for(60);
    server.restart_after(5);
    (server.rules, server.reads) = Default::default();
    server.run_for(120);
    assert!(server.episodes.len() == 2 && !server.episodes.values().any(AlertEpisode::is_firing));
    server.monitor.forget_node_if_unwatched(&NODE.into());
    assert!(server.monitor.is_idle() && server.reads.is_empty());
}

#[test]
fn an_ignored_class_raises_nothing_on_its_node_only() {
    for (node, alerts) in [(NODE, &[][..]), ("pve1", &["fan FAN1 critical"])] {
        let mut server = TestServer::watched();
        server.rules.ignore = vec![IgnoredParts { node: Some(node.into()), class: Some(PartClass::Fan), part: None }];
        server.set_health_and_log_it("FAN1", Critical);
        server.part_mut("System").health = Critical;
        server.run_for(300);
        assert_eq!(server.alerts(), alerts);
    }
}

#[test]
fn the_work_of_a_technician_raises_nothing_but_what_it_leaves_broken_does() {
    let mut server = TestServer::watched();
    server.hand_over(Handover::Halfway);
    server.set_health_and_log_it("PS2", Absent);
    server.set_health_and_log_it("FAN2", Critical);
    server.run_for(300);
    server.failing.insert(BmcSummary, PortError::Unreachable("no power".into()));
    server.run_for(900);
    server.failing.clear();
    server.set_health_and_log_it("FAN2", Good);
    server.run_through_next_poll();
    server.stop_fan_briefly();
    server.restart_after(5);
    server.assert_no_alert();
    server.report_work_done();
    server.run_for(30);
    assert_eq!(server.alerts(), ["psu PS2 critical"]);
}

#[test]
fn work_on_disks_excuses_no_fan() {
    let mut server = TestServer::watched();
    server.hand_over(Handover::InPlace { osds: BTreeSet::new(), host_osds_at_handover: BTreeSet::new() });
    server.unlist_part("S2");
    server.part_mut("rpool").health = Warning;
    server.part_mut("FAN1").health = Critical;
    server.run_for(300);
    assert_eq!(server.alerts(), ["fan FAN1 critical"]);
}

#[test]
fn the_fans_of_a_server_that_is_switched_off_leave_no_alert_firing() {
    let mut server = TestServer::watched();
    server.set_health_and_log_it("FAN1", Critical);
    server.run_for(60);
    server.set_online(false);
    server.set_health_and_log_it("FAN2", Critical);
    server.run_for(900);
    assert_eq!(server.alerts(), ["fan FAN1 critical ended"]);
    server.set_health_and_log_it("FAN1", Good);
    server.set_online(true);
    server.run_for(5);
    assert_eq!(server.alerts(), ["fan FAN1 critical ended", "fan FAN2 critical"]);
}

#[test]
fn a_bmc_that_stays_silent_raises_its_own_alert() {
    let mut server = TestServer::watched();
    server.failing.insert(BmcSummary, PortError::Unreachable("no route".into()));
    server.run_for(300);
    server.assert_no_alert();
    server.run_for(120);
    server.restart_after(5);
    server.run_for(60);
    assert_eq!(server.alerts(), ["bmc connection warning"]);
    server.failing.clear();
    server.run_for(60);
    assert_eq!(server.alerts(), ["bmc connection warning ended"]);
}

#[test]
fn bad_overall_health_is_an_alert_only_if_no_part_explains_it() {
    for (memory, alert) in [(Critical, "ecc A1 critical"), (Good, "bmc System critical")] {
        let mut server = TestServer::watched();
        server.part_mut("System").health = Critical;
        server.part_mut("A1").health = memory;
        server.run_for(120);
        assert_eq!(server.alerts(), [alert]);
    }
}

#[test]
fn a_huge_answer_is_cut_and_marked_as_incomplete() {
    let mut server = TestServer::unread();
    let module =
        |index| PartReading::new(PartClass::Memory, format!("{index}\n{}", "x".repeat(300)), Good, "y".repeat(300));
    server.readings_mut(BmcDetails).parts = (0..1100).map(module).collect();
    server.run_for(1);
    let readings = server.status_of(BmcDetails).readings;
    assert_eq!((readings.parts.len(), readings.unread.contains_key(&PartClass::Memory)), (1000, true));
    assert!(readings.parts.iter().all(|part| part.name.len().max(part.text.len()) <= 200 && !part.name.contains('\n')));
}

#[test]
fn a_healthy_server_does_not_change_its_record() {
    let mut server = TestServer::watched();
    let before = server.monitor.record_of(&NODE.into()).cloned();
    server.part_mut("FAN1").text = "5500 rpm".into();
    server.run_for(2 * HOUR);
    assert_eq!(server.monitor.record_of(&NODE.into()).cloned(), before);
}

#[test]
fn a_removal_that_was_accepted_during_the_work_never_fires() {
    let mut server = TestServer::watched();
    server.hand_over(Handover::Halfway);
    server.part_mut("PS2").health = Absent;
    server.run_for(120);
    server.report_work_done();
    let accepted = AcceptedDifference { by: "alice".into(), at: server.time().now, reason: "sold".into() };
    server.state.cases[0].parts.accepted.insert(PartKey { kind: PartKind::PowerSupply, slot: "PS2".into() }, accepted);
    server.run_for(120);
    server.assert_no_alert();
}

#[test]
fn a_pool_that_resilvers_after_the_work_is_no_new_fault() {
    let mut server = TestServer::watched();
    server.hand_over(Handover::Halfway);
    server.part_mut("rpool").health = Warning;
    server.part_mut("rpool").is_rebuilding = true;
    server.report_work_done();
    server.run_for(120);
    server.assert_no_alert();
    server.part_mut("rpool").is_rebuilding = false;
    server.run_for(60);
    assert_eq!(server.alerts(), ["zfs rpool warning"]);
}

#[test]
fn a_late_answer_of_the_bmc_from_before_a_reload_is_dropped() {
    let mut server = TestServer::watched();
    server.hanging.insert(BmcSummary);
    server.run_for(60);
    server.rules.bmc_endpoints.insert(NODE.into(), BmcEndpoint::Redfish("https://192.0.2.22".into()));
    server.run_for(1);
    let parts = vec![PartReading::new(PartClass::Fan, "of another server", Critical, "0 rpm")];
    let answer = ReadAnswer::Parts(PartReadings { parts, unread: BTreeMap::new() });
    let read = server.unanswered.remove(0);
    let time = server.time();
    server.monitor.finish_read(read, Ok(answer), time);
    server.run_for(1);
    server.assert_no_alert();
}

#[test]
fn the_alert_about_a_refused_bmc_has_the_reason() {
    let mut server = TestServer::watched();
    server.failing.insert(BmcSummary, PortError::Refused("it is that of pve3".into()));
    server.run_for(900);
    let reasons: Vec<_> = server.episodes.values().map(|episode| episode.labels.get("refusal")).collect();
    assert_eq!(reasons, [Some("it is that of pve3")]);
}

#[test]
fn an_offline_part_is_faulty_if_it_was_rated_and_others_still_are() {
    for (mut server, offline, alerts) in [
        (TestServer::watched(), vec!["PS1"], vec!["psu PS1 critical"]),
        (TestServer::watched(), vec!["PS1", "PS2"], vec![]),
        (TestServer::unread(), vec!["PS1"], vec![]),
    ] {
        for name in offline {
            server.part_mut(name).health = Unknown;
            server.part_mut(name).is_offline = true;
        }
        server.run_for(120);
        assert_eq!(server.alerts(), alerts);
    }
}

#[test]
fn a_remembered_part_of_a_neighbour_is_neither_faulty_nor_missing() {
    let mut server = TestServer::watched();
    server.part_mut("PS2").health = Critical;
    server.part_mut("PS2").is_of_neighbour = true;
    server.run_for(300);
    server.assert_no_alert();
}
