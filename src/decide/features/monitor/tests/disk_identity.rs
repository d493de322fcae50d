//! One disk, as Proxmox and the BMC name it while it moves, fails and leaves.

use pitlane_model::monitor::reading::MonitorSource::{BmcDetails, DiskList};
use pitlane_model::monitor::reading::PartHealth::{Critical, Warning};
use pitlane_model::observation::Observed;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::*;
use crate::rules::part_places::{find_part_place, record_part_places};

fn numbered_bmc_drive(number: usize) -> PartReading {
    let mut drive = PartReading { serial: Some(format!("ZA1B2C3{number}")), ..good_part(PartClass::Disk, "") };
    drive.identity.wwn = Some(format!("5000c500a1b2c3d{number}"));
    drive
}

fn put_in_bays(server: &mut TestServer, bays: &[Option<PartReading>]) {
    let occupied = bays.iter().enumerate().filter_map(|(bay, drive)| {
        let mut drive = drive.clone()?;
        drive.name = format!("SSD in bay {bay}");
        drive.identity.bay = Some(format!("bay {bay}"));
        Some(drive)
    });
    server.readings_mut(BmcDetails).parts = occupied.collect();
}

fn list_in_bays(server: &mut TestServer, bays: &[Option<PartReading>]) {
    put_in_bays(server, bays);
    // After a restart, every source is read at once.
    server.run_for(0);
    server.restart_after(5);
    server.run_for(300);
}

fn disk_in_any_form(number: usize, rng: &mut StdRng) -> PartReading {
    let device = format!("/dev/nvme{number}n1");
    match rng.random_range(0..4) {
        0 => good_disk(&format!("ZA1B2C3{number}"), &device),
        1 => good_disk(&format!("WD-ZA1B2C3{number}"), &device),
        2 => good_disk(&format!("ZA1B2C3{number}0000C8451ABC"), &device),
        _ => PartReading {
            identity: numbered_bmc_drive(number).identity,
            ..good_disk(&format!("OTHER{number}"), &device)
        },
    }
}

fn observe_monitored_cluster(server: &TestServer) -> Observed {
    let mut seen = observed_cluster();
    seen.hardware = server.monitor.hardware_of_members(&server.rules, server.members.nodes.keys());
    seen
}

#[test]
fn one_alert_and_the_place_in_the_case_follow_the_faulty_disk() {
    for seed in 0..100 {
        let mut rng = StdRng::seed_from_u64(seed);
        let mut server = TestServer::unread();
        let disks: Vec<_> = (0..3).map(|number| disk_in_any_form(number, &mut rng)).collect();
        let name = disks[0].name.clone();
        server.readings_mut(DiskList).parts = disks;
        let mut bays = [Some(numbered_bmc_drive(0)), Some(numbered_bmc_drive(1)), Some(numbered_bmc_drive(2)), None];
        list_in_bays(&mut server, &bays);
        bays[0] = Some(PartReading { health: Warning, ..numbered_bmc_drive(0) });
        list_in_bays(&mut server, &bays);
        if rng.random_bool(0.5) {
            server.hand_over(Handover::Halfway);
        }
        let fault = FaultKey { node: NODE.into(), class: "disk".into(), component: name.clone() };
        let mut case = case_in_phase(Phase::Confirming { since: server.time().now });
        case.faults = [fault.clone()].into();
        for step in 0..4 {
            if step < 3 {
                bays.swap(rng.random_range(0..4_usize), rng.random_range(0..4_usize));
            } else if let Some(faulty) = bays.iter_mut().flatten().find(|drive| drive.health == Warning) {
                faulty.serial = rng.random_bool(0.5).then(|| "N/A".to_owned());
            }
            list_in_bays(&mut server, &bays);
            assert_eq!(server.alerts(), [format!("disk {name} warning")], "seed {seed}, step {step}");
            record_part_places(&mut case, &observe_monitored_cluster(&server));
            let bay = bays.iter().position(|drive| drive.as_ref().is_some_and(|drive| drive.health == Warning));
            assert_eq!(case.parts.place_of(&fault).bay, bay.map(|bay| format!("bay {bay}")), "seed {seed}");
        }
    }
}

#[test]
fn only_a_new_disk_in_its_bay_ends_the_alert_of_a_lost_disk() {
    for seed in 0..60 {
        let mut rng = StdRng::seed_from_u64(seed);
        let mut server = TestServer::unread();
        let disks: Vec<_> = (0..5).map(|number| disk_in_any_form(number, &mut rng)).collect();
        let name = &disks[0].name;
        let mut bays = [Some(numbered_bmc_drive(0)), Some(numbered_bmc_drive(1)), Some(numbered_bmc_drive(2))];
        server.readings_mut(DiskList).parts = disks[..2].to_vec();
        list_in_bays(&mut server, &bays);
        server.unlist_part(name);
        server.run_for(rng.random_range(0..200));
        if rng.random_bool(0.5) {
            // The wrong disk is exchanged.
            server.readings_mut(DiskList).parts = vec![disks[3].clone()];
            bays[1] = Some(numbered_bmc_drive(3));
        } else {
            // A guest gives a disk back.
            server.readings_mut(DiskList).parts.push(disks[2].clone());
        }
        put_in_bays(&mut server, &bays);
        server.run_for(300);
        assert_eq!(server.alerts(), [format!("disk {name} critical")], "seed {seed}");
        server.readings_mut(DiskList).parts.push(disks[4].clone());
        bays[0] = Some(numbered_bmc_drive(4));
        put_in_bays(&mut server, &bays);
        server.run_for(300);
        assert_eq!(server.alerts(), [format!("disk {name} critical ended")], "seed {seed}");
    }
}

#[test]
fn disks_that_exchange_devices_keep_their_health_and_have_their_bays_read() {
    for delay in (0..60).step_by(5) {
        let mut server = TestServer::unread();
        server.rules.smart_every.0 = Duration::from_secs(30);
        server.part_mut("S2").health = Critical;
        server.run_for(120 + delay);
        server.reads.clear();
        server.part_mut("S1").device = Some("/dev/sdb".into());
        server.part_mut("S2").device = Some("/dev/sda".into());
        server.run_for(120);
        assert_eq!(server.alerts(), ["disk S2 critical"], "after {delay} s");
        assert!(!server.read_times(BmcDetails).is_empty(), "after {delay} s");
    }
}

#[test]
fn a_missing_raid_drive_is_replaced_only_in_its_bay() {
    let mut server = TestServer::unread();
    list_in_bays(&mut server, &[Some(numbered_bmc_drive(0)), Some(numbered_bmc_drive(1))]);
    list_in_bays(&mut server, &[None, Some(numbered_bmc_drive(1))]);
    list_in_bays(&mut server, &[None, Some(numbered_bmc_drive(1)), Some(numbered_bmc_drive(2))]);
    assert_eq!(server.alerts(), ["disk SSD in bay 0 critical"]);
    list_in_bays(&mut server, &[Some(numbered_bmc_drive(3)), Some(numbered_bmc_drive(1)), Some(numbered_bmc_drive(2))]);
    assert_eq!(server.alerts(), ["disk SSD in bay 0 critical ended"]);
}

#[test]
fn a_disk_that_loses_its_serial_number_is_known_by_its_wwn() {
    let mut server = TestServer::unread();
    server.part_mut("S2").identity = numbered_bmc_drive(2).identity;
    server.run_for(120);
    server.part_mut("S2").serial = None;
    server.part_mut("S2").name = "WWN 5000c500a1b2c3d2".to_owned();
    server.run_for(300);
    server.assert_no_alert();
    assert!(server.shown_health(DiskList, "S2").is_some());
}

#[test]
fn a_failed_disk_without_any_number_is_missed() {
    let mut server = TestServer::unread();
    let failed = PartReading { serial: None, health: Critical, ..good_disk("sdc", "/dev/sdc") };
    server.readings_mut(DiskList).parts.push(failed);
    server.run_for(120);
    server.unlist_part("sdc");
    server.run_for(300);
    assert_eq!(server.alerts(), ["disk sdc critical"]);
}

#[test]
fn a_failed_disk_is_missed_although_another_takes_its_device() {
    let disk = |name: &str| PartReading { serial: None, ..good_disk(name, &format!("/dev/{name}")) };
    let failed = || PartReading { health: Critical, ..disk("sdc") };
    for (later, is_missed) in [(vec![disk("sdc")], true), (vec![failed(), disk("sde")], false)] {
        let mut server = TestServer::unread();
        server.readings_mut(DiskList).parts = vec![failed(), disk("sdd")];
        server.run_for(120);
        server.readings_mut(DiskList).parts = later;
        server.run_for(HOUR);
        assert_eq!(server.alerts().iter().any(|alert| alert == "disk sdd critical"), is_missed);
    }
}

#[test]
fn a_drive_with_the_same_label_in_another_bay_is_no_replacement() {
    for (bay, alert) in [("bay 0", "disk SSD critical ended"), ("bay 1", "disk SSD critical")] {
        let mut server = TestServer::unread();
        for (mut listed, bay) in
            [(PartReading { health: Critical, ..numbered_bmc_drive(0) }, "bay 0"), (numbered_bmc_drive(1), bay)]
        {
            listed.name = "SSD".to_owned();
            listed.identity.bay = Some(bay.to_owned());
            server.readings_mut(BmcDetails).parts = vec![listed];
            server.run_for(HOUR);
        }
        assert_eq!(server.alerts(), [alert]);
    }
}

#[test]
fn a_drive_whose_bay_only_gains_a_prefix_keeps_its_alert() {
    let mut server = TestServer::unread();
    list_in_bays(
        &mut server,
        &[Some(PartReading { health: Warning, ..numbered_bmc_drive(0) }), Some(numbered_bmc_drive(1))],
    );
    for (number, listed) in server.readings_mut(BmcDetails).parts.iter_mut().enumerate() {
        listed.name = format!("SSD in controller A bay {number}");
        listed.identity.bay = Some(format!("controller A bay {number}"));
    }
    server.restart_after(5);
    server.run_for(300);
    assert_eq!(server.alerts(), ["disk SSD in bay 0 warning"]);
}

#[test]
fn a_bay_is_unconfirmed_from_a_change_of_the_disk_list_until_the_bmc_answers() {
    let fault = FaultKey { node: NODE.into(), class: "disk".into(), component: "ZA1B2C30".into() };
    let shown = |server: &TestServer| {
        find_part_place(&fault, None, &observe_monitored_cluster(server)).describe_part("ZA1B2C30")
    };
    let mut server = TestServer::unread();
    server.readings_mut(DiskList).parts = vec![good_disk("ZA1B2C30", "/dev/sda")];
    list_in_bays(&mut server, &[Some(numbered_bmc_drive(0))]);
    assert_eq!(shown(&server), "ZA1B2C30 (bay 0)");
    server.failing.insert(BmcDetails, PortError::Unreachable("no answer".into()));
    server.part_mut("ZA1B2C30").device = Some("/dev/sdb".into());
    put_in_bays(&mut server, &[None, Some(numbered_bmc_drive(0))]);
    server.run_for(300);
    assert_eq!(shown(&server), "ZA1B2C30 (probably bay 0)");
    assert_eq!(find_part_place(&fault, None, &observe_monitored_cluster(&server)).bay.as_deref(), Some("bay 0"));
    server.failing.clear();
    server.run_for(HOUR);
    assert_eq!(shown(&server), "ZA1B2C30 (bay 1)");
}
