//! Disks and memory modules that the BMC lists as offline or disabled.

use pitlane_model::monitor::reading::MonitorSource::BmcDetails;

use super::*;

fn take_offline(server: &mut TestServer, name: &str) {
    let part = server.part_mut(name);
    part.health = PartHealth::Unknown;
    part.is_offline = true;
}

#[test]
fn several_offline_disks_are_unknown_unless_another_has_a_health() {
    let names = ["Bay 1", "Bay 2", "Bay 3"];
    for (listed, offline, alerts) in [(1, 1, 1), (2, 2, 0), (3, 2, 2)] {
        let mut server = TestServer::unread();
        let disks = names.into_iter().take(listed).map(|name| good_part(PartClass::Disk, name));
        server.readings_mut(BmcDetails).parts = disks.collect();
        server.run_for(120);
        for name in names.into_iter().take(offline) {
            take_offline(&mut server, name);
        }
        server.run_for(HOUR);
        assert_eq!(server.alerts().len(), alerts, "{offline} of {listed}");
        assert_eq!(server.status_of(BmcDetails).readings.unread.contains_key(&PartClass::Disk), alerts == 0);
    }
}

#[test]
fn a_module_that_is_disabled_while_pitlane_is_stopped_is_faulty() {
    let mut server = TestServer::watched();
    take_offline(&mut server, "A2");
    server.restart_after(5);
    server.run_for(300);
    assert_eq!(server.alerts(), ["ecc A2 critical"]);
}

#[test]
fn a_disabled_slot_that_an_older_record_holds_as_good_is_no_fault() {
    for is_first_list_complete in [true, false] {
        let mut server = TestServer::watched();
        let mut record = server.monitor.record_of(&NODE.into()).expect("it is watched").clone();
        record.listed_classes.clear();
        server.monitor.restore_record(record, None);
        if !is_first_list_complete {
            server.part_mut("A2").health = PartHealth::Unknown;
            server.readings_mut(BmcDetails).unread.insert(PartClass::Memory, "the server is off".into());
            server.run_for(HOUR);
            server.readings_mut(BmcDetails).unread.clear();
        }
        take_offline(&mut server, "A2");
        server.run_for(HOUR);
        server.restart_after(5);
        server.run_for(300);
        server.assert_no_alert();
    }
}
