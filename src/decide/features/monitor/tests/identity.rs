use pitlane_model::ids::OsdId;
use pitlane_model::monitor::reading::MonitorSource::{BmcSummary, CephDevices, DiskList};
use pitlane_model::monitor::reading::PartHealth::{Absent, Critical, Good, Warning};
use pitlane_model::monitor::rules::IgnoredParts;
use pitlane_model::part_identity::{LabelledPart, name_parts};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::*;
use crate::fixture::disk_with_shared_serial;

#[derive(Clone, Debug)]
struct Supply {
    id: usize,
    bay: Option<String>,
    serial: Option<String>,
    health: PartHealth,
}

/// Makes the BMC list these supplies under one label, and returns their names.
fn list_supplies(server: &mut TestServer, supplies: &[Supply]) -> Vec<String> {
    let labelled = supplies.iter().map(|supply| LabelledPart {
        label: "PSU",
        is_present: supply.health != Absent,
        bay: supply.bay.clone(),
        serial: supply.serial.clone(),
        id: Some(supply.id.to_string()),
        scoped_id: None,
    });
    let named = name_parts(&labelled.collect::<Vec<_>>());
    let readings = named.iter().zip(supplies).map(|((name, identity), supply)| PartReading {
        serial: supply.serial.clone(),
        identity: identity.clone(),
        ..PartReading::new(PartClass::PowerSupply, name.as_str(), supply.health, "")
    });
    server.readings_mut(BmcSummary).parts = readings.collect();
    named.into_iter().map(|(name, _)| name).collect()
}

fn generate_supplies(rng: &mut StdRng) -> Vec<Supply> {
    let has_bays = rng.random_bool(0.3);
    let count = rng.random_range(2..6_usize);
    let generate = |id: usize| {
        let serial = match rng.random_range(0..4) {
            0 => None,
            1 => Some("SAME".to_owned()),
            _ => Some(format!("P{id}")),
        };
        Supply { id, bay: has_bays.then(|| format!("bay {}", id + 1)), serial, health: Good }
    };
    (0..count).map(generate).collect()
}

fn renumber(supplies: &mut [Supply]) {
    for (id, supply) in supplies.iter_mut().enumerate() {
        supply.id = id;
    }
}

#[test]
fn the_accused_part_is_the_one_that_failed_or_none_is_named() {
    for seed in 0..400 {
        let mut rng = StdRng::seed_from_u64(seed);
        let mut supplies = generate_supplies(&mut rng);
        let mut server = TestServer::unread();
        list_supplies(&mut server, &supplies);
        server.run_for(90);
        let victim = rng.random_range(0..supplies.len());
        let shift = rng.random_range(0..supplies.len());
        supplies.rotate_left(shift);
        let does_renumber = rng.random_bool(0.5);
        if does_renumber {
            renumber(&mut supplies);
        }
        let mut accused = list_supplies(&mut server, &supplies).swap_remove(victim);
        server.run_for(300);
        assert_eq!(server.alerts(), [""; 0], "seed {seed}: only the order has changed");

        let event = ["leaves", "is pulled", "fails", "loses its serial", "is replaced"][rng.random_range(0..5_usize)];
        let old = supplies.remove(victim);
        match event {
            "leaves" => {}
            "is pulled" => supplies.insert(victim, Supply { serial: None, health: Absent, ..old }),
            "fails" => supplies.insert(victim, Supply { health: Critical, ..old }),
            "loses its serial" => supplies.insert(victim, Supply { serial: None, health: Critical, ..old }),
            _ => supplies.insert(victim, Supply { serial: Some("NEW".to_owned()), ..old }),
        }
        if does_renumber {
            renumber(&mut supplies);
        }
        list_supplies(&mut server, &supplies);
        server.restart_after(5);
        server.run_for(300);
        if matches!(event, "leaves" | "is pulled") && accused.contains("Redfish ID") {
            accused = "PSU (one of several that cannot be told apart)".to_owned();
        }
        let expected = (event != "is replaced").then(|| format!("psu {accused} critical"));
        assert_eq!(server.alerts(), expected.as_slice(), "seed {seed}: number {victim} {event}: {supplies:?}");
    }
}

#[test]
fn numbered_names_stay_with_their_parts_while_an_alert_or_an_ignore_entry_uses_them() {
    let mut server = TestServer::unread();
    server.rules.ignore = vec![IgnoredParts { part: Some("PSU #3".into()), ..IgnoredParts::default() }];
    server.readings_mut(BmcSummary).parts.clear();
    let mut supplies = Vec::new();
    for (id, (name, health)) in [("PSU", Good), ("PSU #2", Warning), ("PSU #3", Critical)].into_iter().enumerate() {
        let serial = Some(format!("P{id}"));
        let numbered = PartReading { serial: serial.clone(), health, ..good_part(PartClass::PowerSupply, name) };
        server.readings_mut(BmcSummary).parts.push(numbered);
        supplies.insert(0, Supply { id, bay: Some(format!("bay {id}")), serial, health });
    }
    server.run_for(120);
    server.restart_after(5);
    list_supplies(&mut server, &supplies);
    server.run_for(300);
    server.log_entry_at(server.secs, PartClass::PowerSupply, "PSU in bay 1", Warning);
    server.run_for(120);
    assert_eq!(server.alerts(), ["psu PSU #2 warning"]);
    assert_eq!(server.shown_health(BmcSummary, "PSU in bay 0"), Some(Good));
}

#[test]
fn of_two_disks_with_one_serial_number_only_the_one_that_left_is_accused() {
    let mut server = TestServer::unread();
    server.readings_mut(DiskList).parts = vec![disk_with_shared_serial("a", 0), disk_with_shared_serial("b", 1)];
    server.run_for(120);
    let mut survivor = PartReading { osds: [OsdId(1)].into(), ..good_disk("SAME", "/dev/sda") };
    survivor.identity.wwn = Some("b".to_owned());
    server.readings_mut(DiskList).parts = vec![survivor];
    server.run_for(300);
    let warning = PartReading { osds: [OsdId(0)].into(), ..PartReading::new(PartClass::Disk, "SAME", Warning, "soon") };
    server.readings_mut(CephDevices).parts.push(warning);
    server.run_for(300);
    assert_eq!(server.alerts(), ["disk SAME (WWN a) critical"]);
}

#[test]
fn a_part_that_fails_and_reports_only_its_id_keeps_its_name() {
    let mut server = TestServer::unread();
    let supply =
        |id: usize| Supply { id, bay: Some(format!("bay {id}")), serial: Some(format!("P{id}")), health: Good };
    list_supplies(&mut server, &[supply(1), supply(2)]);
    server.run_for(120);
    list_supplies(&mut server, &[supply(2)]);
    let mut dead = PartReading::new(PartClass::PowerSupply, "7", Critical, "");
    dead.identity.has_failed_without_label = true;
    server.readings_mut(BmcSummary).parts.push(dead);
    server.run_for(300);
    assert_eq!(server.alerts(), ["psu PSU in bay 1 critical"]);
}

#[test]
fn a_failed_part_is_shown_with_the_serial_number_that_it_had() {
    let mut server = TestServer::unread();
    for (serial, health) in [(Some("P1".to_owned()), Good), (None, Critical)] {
        list_supplies(&mut server, &[Supply { id: 0, bay: None, serial, health }]);
        server.run_for(120);
        assert_eq!(server.status_of(BmcSummary).readings.parts[0].serial.as_deref(), Some("P1"));
    }
}
