use pitlane_model::case::parts::InventoryBaseline;
use pitlane_model::case::{DoneClaim, Handover, Phase};
use pitlane_model::monitor::reading::MonitorSource::{
    BmcDetails, BmcEventLog, BmcSummary, CephDevices, DiskList, Smart,
};
use pitlane_model::monitor::reading::PartHealth::{Absent, Critical, Good, Unknown, Warning};
use pitlane_model::observed::HardwarePart;
use pitlane_model::state::StoredState;

use super::*;
use crate::fixture::{
    self, NOW, disk_reading, observed_cluster, part_alert, rules_for_fans_and_disks, secs_after_noon,
    set_monitor_readings,
};
use crate::rules::part_health::has_no_sensor;

const DONE_SECS_AGO: u64 = 100;

/// A source, the age of its readings in seconds, and the readings.
type SourceRead = (MonitorSource, u64, Vec<PartReading>);

/// Judges a part during the health checks. Before the work, the node had the disks `OLD` (`sdb`) and `OTHER`.
fn judge_part(origin: &str, class: &str, component: &str, reads: Vec<SourceRead>) -> &'static str {
    let mut seen = observed_cluster();
    seen.episodes = vec![part_alert(origin, class, component, 1)].into();
    for (source, age_secs, parts) in reads {
        set_monitor_readings(&mut seen, source, age_secs, parts);
    }
    let since = secs_after_noon(NOW - DONE_SECS_AGO);
    let claim = DoneClaim { by: "bob".into(), at: since, note: String::new(), source: Default::default() };
    let phase = Phase::Proving { since, handover: Handover::Halfway, claim, soaking_since: None, cancelled: None };
    let fault = FaultKey { node: "pve2".into(), class: class.into(), component: component.into() };
    let mut case = Case { faults: [fault.clone()].into(), ..fixture::case_in_phase(phase) };
    let disks = [("OLD", "/dev/sdb"), ("OTHER", "/dev/sdc")].map(|(serial, path)| {
        let disk = HardwarePart { serial: Some(serial.into()), path: Some(path.into()), ..HardwarePart::default() };
        (PartKey::new(PartKind::Disk, serial), disk)
    });
    let inventory = PartInventory { parts: disks.into(), ..PartInventory::default() };
    case.parts.baseline.insert(PartSource::Proxmox, InventoryBaseline { at: secs_after_noon(0), inventory });
    let state = StoredState::default();
    let rules = rules_for_fans_and_disks();
    let query = SensorQuery { promql: Vec::new(), bmc: true };
    let view = DecisionView::new(&state, &seen, &rules);
    let search = PartSearch::for_fault(&fault, &query, &case, &view).expect("it is monitored");
    match search.read_part() {
        Ok(reading) if reading.good => "good",
        Ok(_) => "bad",
        Err(wait) if has_no_sensor(&wait) => "no sensor",
        Err(_) => "unknown",
    }
}

fn fan_reading(name: &str, health: PartHealth) -> Vec<PartReading> {
    vec![PartReading::new(PartClass::Fan, name, health, "")]
}

fn disk_readings(disks: &[(&str, PartHealth)]) -> Vec<PartReading> {
    disks.iter().map(|(serial, health)| disk_reading(serial, "/dev/sdb", *health)).collect()
}

#[test]
fn a_reading_counts_only_if_it_is_fresh_and_from_after_the_work() {
    for (age_secs, health, expected) in [
        (10, Good, "good"),
        (DONE_SECS_AGO, Good, "good"),
        (DONE_SECS_AGO + 1, Good, "unknown"),
        (DONE_SECS_AGO + 1, Critical, "unknown"),
        (301, Good, "unknown"),
        (10, Warning, "bad"),
        (10, Absent, "bad"),
        (10, Unknown, "no sensor"),
    ] {
        let reads = vec![(BmcSummary, age_secs, fan_reading("Fan 3", health))];
        assert_eq!(judge_part("monitor", "fan", "FAN3", reads), expected, "{health:?}, {age_secs} s old");
    }
}

#[test]
fn the_event_log_can_refute_a_repair_but_verifies_only_what_it_alone_reported() {
    let log = |health| (BmcEventLog, 10, fan_reading("FAN3", health));
    let sensor = |name, age_secs, health| (BmcSummary, age_secs, fan_reading(name, health));
    for (origin, reads, expected) in [
        ("monitor", vec![sensor("FAN3", 10, Good), log(Critical)], "bad"),
        ("monitor", vec![sensor("FAN3", 10, Good), log(Good)], "good"),
        ("monitor", vec![sensor("FAN3", 10, Unknown), log(Good)], "no sensor"),
        ("monitor", vec![sensor("FAN1", 10, Good), log(Good)], "good"),
        ("monitor", vec![sensor("FAN1", 301, Good), log(Good)], "unknown"),
        ("webhook", vec![sensor("FAN1", 10, Good), log(Good)], "no sensor"),
    ] {
        assert_eq!(judge_part(origin, "fan", "FAN3", reads.clone()), expected, "{origin}: {reads:?}");
    }
}

#[test]
fn a_pool_is_not_good_while_it_resilvers() {
    for (is_rebuilding, expected) in [(false, "good"), (true, "bad")] {
        let pool = PartReading { is_rebuilding, ..PartReading::new(PartClass::ZfsPool, "rpool", Good, "ONLINE") };
        assert_eq!(judge_part("monitor", "disk", "rpool", vec![(MonitorSource::ZfsPools, 10, vec![pool])]), expected);
    }
}

#[test]
fn of_the_sources_that_list_a_disk_the_worst_counts() {
    let healthy =
        || vec![(DiskList, 10, disk_readings(&[("OLD", Unknown)])), (Smart, 10, disk_readings(&[("OLD", Good)]))];
    let bay = |health| vec![PartReading { name: "Bay 2".into(), ..disk_reading("OLD", "", health) }];
    for (third, expected) in [
        ((CephDevices, 10, Vec::new()), "good"),
        ((CephDevices, 10, disk_readings(&[("OLD", Warning)])), "bad"),
        ((BmcDetails, 10, bay(Warning)), "bad"),
        ((BmcDetails, 301, bay(Good)), "unknown"),
    ] {
        let reads = healthy().into_iter().chain([third.clone()]).collect();
        assert_eq!(judge_part("monitor", "disk", "OLD", reads), expected, "{third:?}");
    }
}

#[test]
fn a_disk_that_is_gone_is_judged_by_the_disks_that_are_new() {
    for (origin, component, disks, expected) in [
        ("monitor", "OLD", vec![("OTHER", Good), ("NEW", Good)], "good"),
        ("", "sdb", vec![("OTHER", Good), ("NEW", Good)], "good"),
        ("monitor", "VANISHED-EARLIER", vec![("OLD", Good), ("OTHER", Good), ("NEW", Good)], "good"),
        ("monitor", "OLD", vec![("OTHER", Good)], "bad"),
        ("monitor", "OLD", vec![("OTHER", Good), ("NEW", Critical)], "bad"),
        ("monitor", "OLD", vec![("OTHER", Good), ("NEW", Unknown), ("NEWER", Good)], "no sensor"),
        ("monitor", "VANISHED-EARLIER", vec![("OLD", Good), ("OTHER", Good)], "no sensor"),
        ("webhook", "md0", vec![("OLD", Good), ("OTHER", Good), ("NEW", Good)], "no sensor"),
    ] {
        let listed: Vec<_> = disks.iter().map(|(serial, _)| (*serial, Unknown)).collect();
        let reads = vec![(DiskList, 10, disk_readings(&listed)), (Smart, 10, disk_readings(&disks))];
        assert_eq!(judge_part(origin, "disk", component, reads), expected, "{component}: {disks:?}");
    }
}

#[test]
fn the_presence_of_an_unrated_part_verifies_only_what_the_monitor_reported() {
    for (origin, expected) in [("monitor", "good"), ("webhook", "no sensor")] {
        let fan = PartReading { is_present_unrated: true, ..PartReading::new(PartClass::Fan, "FAN3", Unknown, "") };
        assert_eq!(judge_part(origin, "fan", "FAN3", vec![(BmcSummary, 10, vec![fan])]), expected);
    }
}
