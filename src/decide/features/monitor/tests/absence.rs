//! What a BMC does not list, does not rate, or does not explain.

use pitlane_model::monitor::reading::MonitorSource::{BmcDetails, BmcSummary};
use pitlane_model::monitor::reading::PartHealth::{Critical, Good, Unknown, Warning};
use pitlane_model::monitor::reading::{FaultySubsystem, PartCounter};
use pitlane_model::monitor::rules::IgnoredParts;

use super::*;

#[test]
fn only_a_list_that_became_empty_is_unknown_also_after_a_restart() {
    for (source, class) in
        [(BmcSummary, PartClass::PowerSupply), (BmcSummary, PartClass::Temperature), (BmcDetails, PartClass::Disk)]
    {
        for (mut server, was_listed) in [(TestServer::unread(), false), (TestServer::watched(), true)] {
            server.readings_mut(source).parts.retain(|part| part.class != class);
            let redundancy = PartReading { is_redundancy: true, ..good_part(PartClass::PowerSupply, "Redundancy") };
            server.readings_mut(BmcSummary).parts.push(redundancy);
            server.run_for(120);
            server.restart_after(5);
            server.run_for(120);
            assert_eq!(server.status_of(source).readings.unread.contains_key(&class), was_listed, "{class:?}");
            for ignore in [vec![IgnoredParts { class: Some(class), ..IgnoredParts::default() }], Vec::new()] {
                server.rules.ignore = ignore;
                server.run_for(120);
                assert!(server.status_of(source).readings.unread.is_empty(), "{class:?} was removed for good");
            }
            server.assert_no_alert();
        }
    }
}

#[test]
fn a_redundancy_that_is_taken_off_the_list_is_no_lost_part() {
    let mut server = TestServer::watched();
    let redundancy = PartReading { is_redundancy: true, ..good_part(PartClass::PowerSupply, "Redundancy") };
    server.readings_mut(BmcSummary).parts.push(redundancy);
    server.run_for(120);
    server.unlist_part("Redundancy");
    server.run_for(300);
    server.assert_no_alert();
}

#[test]
fn a_part_without_a_health_is_missed_if_it_has_a_serial_number() {
    for (first_health, serial, alerts) in [
        (Unknown, "PSU77A", &["psu PS2 critical ended"][..]),
        (Unknown, "Not Specified", &[]),
        // A part that had a health must read good again.
        (Good, "PSU77A", &["psu PS2 critical"]),
    ] {
        let mut server = TestServer::unread();
        server.part_mut("PS2").health = first_health;
        server.part_mut("PS2").serial = Some(serial.into());
        let returned = PartReading { health: Unknown, ..server.part_mut("PS2").clone() };
        server.run_for(120);
        server.restart_after(5);
        server.unlist_part("PS2");
        server.run_for(90);
        server.readings_mut(BmcSummary).parts.push(returned);
        server.run_for(90);
        assert_eq!(server.alerts(), alerts, "{first_health:?} {serial}");
    }
}

#[test]
fn a_worn_disk_explains_only_what_the_bmc_blames_on_it() {
    let storage = || FaultySubsystem { classes: vec![PartClass::Disk], health: Critical };
    let processors = || FaultySubsystem { classes: Vec::new(), health: Critical };
    let cases = [
        (Good, Warning, vec![], true),
        (Warning, Warning, vec![], false),
        (Warning, Critical, vec![], true),
        (Warning, Critical, vec![storage()], true),
        (Critical, Critical, vec![storage()], false),
        (Critical, Critical, vec![storage(), processors()], true),
    ];
    for (index, (disk, overall, subsystems, has_own_alert)) in cases.into_iter().enumerate() {
        let mut server = TestServer::unread();
        server.part_mut("Bay 1").health = disk;
        server.part_mut("Bay 1").counters.insert(PartCounter::LifeLeftPercent, 8);
        server.run_for(120);
        server.part_mut("System").health = overall;
        server.part_mut("System").faulty_subsystems = subsystems;
        server.run_for(180);
        assert_eq!(server.alerts().iter().any(|alert| alert.starts_with("bmc System")), has_own_alert, "case {index}");
    }
}

#[test]
fn a_part_that_fails_later_does_not_end_the_alert_of_the_overall_health() {
    let mut server = TestServer::watched();
    for name in ["System", "FAN1"] {
        server.part_mut(name).health = Critical;
        server.run_for(180);
    }
    assert_eq!(server.alerts(), ["bmc System critical", "fan FAN1 critical"]);
}

#[test]
fn a_part_that_is_rated_only_while_it_fails_is_repaired_by_a_spare() {
    let mut server = TestServer::unread();
    for (health, serial, passes) in
        [(Unknown, "PSU77A", true), (Critical, "PSU77A", false), (Unknown, "PSU77A", false), (Unknown, "PSU78B", true)]
    {
        server.part_mut("PS2").health = health;
        server.part_mut("PS2").serial = Some(serial.into());
        server.run_for(120);
        let parts = server.status_of(BmcSummary).readings.parts;
        assert_eq!(parts.iter().any(|part| part.is_present_unrated), passes, "{health:?} {serial}");
    }
    assert_eq!(server.alerts(), ["psu PS2 critical ended"]);
}

#[test]
fn only_a_faulty_pool_that_leaves_the_list_is_missing() {
    let mut server = TestServer::watched();
    server.part_mut("rpool").health = Critical;
    server.run_for(120);
    server.unlist_part("rpool");
    server.run_for(120);
    server.restart_after(5);
    server.run_for(120);
    assert_eq!(server.alerts(), ["zfs rpool critical"]);
    assert_eq!(server.shown_health(MonitorSource::ZfsPools, "rpool"), Some(Critical));
    server.readings_mut(MonitorSource::ZfsPools).parts.push(good_part(PartClass::ZfsPool, "rpool"));
    server.run_for(120);
    server.unlist_part("rpool");
    server.run_for(120);
    assert_eq!(server.alerts(), ["zfs rpool critical ended"]);
}
