use super::*;
use crate::alert::AlertEpisode;
use crate::alert::labels::Labels;
use crate::api::doctor::DoctorFindings;
use crate::fault::{Fault, FaultKey};
use crate::monitor::reading::MonitorSource::{BmcDetails, BmcEventLog, BmcSummary, DiskList, Smart, ZfsPools};
use crate::monitor::reading::PartClass::{Disk, Fan, Memory, PowerSupply, StorageController, Temperature};
use crate::monitor::reading::PartHealth::{Critical, Good, Unknown, Warning};
use crate::monitor::reading::{MonitorSource, PartClass, PartReading, PartReadings};
use crate::monitor::rules::{BmcEndpoint, IgnoredParts, MonitorRules};
use crate::monitor::status::SourceStatus;
use crate::seen::PortError;
use crate::time::Period;

fn seconds(second: i64) -> Time {
    Time::from_second(second).expect("in range")
}

/// One node whose sources were all read 10 s ago, with one good part of each class.
struct TestNode {
    hardware: NodeHardware,
    monitor: MonitorRules,
    faults: Vec<Fault>,
}

impl TestNode {
    fn healthy() -> Self {
        let status = |parts: &[(PartClass, &str, PartHealth)]| {
            let reading = |(class, name, health): &(PartClass, &str, PartHealth)| PartReading {
                serial: (*class == Disk).then(|| "S1".to_owned()),
                device: (*name == "S1").then(|| "/dev/sda".to_owned()),
                ..PartReading::new(*class, *name, *health, "")
            };
            let readings = PartReadings { parts: parts.iter().map(reading).collect(), unread: [].into() };
            SourceStatus { readings, read_at: Some(seconds(990)), max_age: Period::mins(3), failure: None }
        };
        let sources = MonitorSource::ALL.map(|source| match source {
            DiskList => (source, status(&[(Disk, "S1", Unknown)])),
            Smart => (source, status(&[(Disk, "S1", Good)])),
            BmcSummary => {
                (source, status(&[(Fan, "FAN1", Good), (PowerSupply, "PS1", Good), (Temperature, "CPU", Good)]))
            }
            BmcDetails => {
                (source, status(&[(Disk, "Bay 1", Good), (Memory, "A1", Good), (StorageController, "RAID", Good)]))
            }
            _ => (source, status(&[])),
        });
        let monitor = MonitorRules {
            proxmox: true,
            bmc: true,
            bmc_endpoints: [("pve1".into(), BmcEndpoint::Redfish("https://192.0.2.21".into()))].into(),
            ..Default::default()
        };
        Self { hardware: NodeHardware { sources: sources.into(), ..Default::default() }, monitor, faults: Vec::new() }
    }

    fn source_mut(&mut self, source: MonitorSource) -> &mut SourceStatus {
        self.hardware.sources.get_mut(&source).expect("every source")
    }

    fn fire_alert(&mut self, class: &str, component: &str) {
        let episode = AlertEpisode {
            fingerprint: "1".into(),
            labels: Labels::from([("alertname", "Broken"), ("severity", "critical")]),
            starts_at: seconds(900),
            received_at: seconds(900),
            ends_at: None,
            annotations: Default::default(),
        };
        let key = FaultKey { node: "pve1".into(), class: class.to_owned(), component: component.to_owned() };
        self.faults.push(Fault { key, policy: "any".into(), episodes: vec![episode], place: Default::default() });
    }

    fn build_report(&self) -> HardwareReport {
        let mut snapshot = TurnSnapshot::before_first_turn();
        snapshot.observed.hardware.insert("pve1".into(), self.hardware.clone().into());
        snapshot.display.faults = self.faults.clone();
        snapshot.hardware_report(&self.monitor, AlertSenders::default(), None, seconds(1_000))
    }

    fn build_view(&self) -> NodeHardwareView {
        self.build_report().nodes.remove(0)
    }

    fn find_part(&self, name: &str) -> WatchedPart {
        self.build_view().groups.into_iter().flat_map(|group| group.parts).find(|part| part.name == name).expect(name)
    }
}

#[test]
fn a_logged_disk_without_a_name_and_its_alert_are_one_part() {
    let mut node = TestNode::healthy();
    node.source_mut(BmcEventLog).readings.parts.push(PartReading::new(Disk, "", Critical, "a drive has failed"));
    node.fire_alert("disk", "");
    assert_eq!(node.build_view().bad_parts().count(), 1);
    assert!(node.find_part("").alert_since.is_some());
}

#[test]
fn an_old_reading_or_no_answer_is_never_good() {
    assert_eq!(TestNode::healthy().build_view().health, Good);
    let silent = || Some(PortError::TooSlow("no answer".into()));
    for (read_at, failure, health, expected) in [
        (819, None, Good, Unknown),
        (1_181, None, Good, Unknown),
        (990, silent(), Good, Unknown),
        (990, silent(), Critical, Critical),
        (819, silent(), Critical, Unknown),
        (820, None, Good, Good),
    ] {
        let mut node = TestNode::healthy();
        let summary = node.source_mut(BmcSummary);
        summary.read_at = Some(seconds(read_at));
        summary.failure = failure;
        summary.readings.parts[0].health = health;
        assert_eq!(
            (node.find_part("FAN1").health, node.build_view().health),
            (expected, expected),
            "{read_at} {health:?}"
        );
    }
}

#[test]
fn the_event_log_makes_a_part_bad_but_never_good() {
    let mut node = TestNode::healthy();
    node.source_mut(BmcEventLog).readings.parts =
        vec![PartReading::new(Fan, "FAN1", Critical, "stopped"), PartReading::new(Fan, "FAN9", Good, "runs again")];
    assert_eq!((node.find_part("FAN1").health, node.find_part("FAN9").health), (Critical, Unknown));
}

#[test]
fn sources_that_disagree_are_both_shown_and_the_worse_counts() {
    let mut node = TestNode::healthy();
    node.source_mut(BmcDetails).readings.parts[0].health = Warning;
    let said =
        |part: WatchedPart| -> Vec<_> { part.findings.iter().map(|one| (one.source.label(), one.health)).collect() };
    assert_eq!(said(node.find_part("S1")), [("BMC details", Warning), ("SMART", Good)]);
    assert_eq!((node.build_view().groups[0].class, node.build_view().groups[0].parts.len()), (Some(Disk), 1));

    node.fire_alert("disk", "sda");
    node.fire_alert("nic", "eno1");
    assert_eq!(said(node.find_part("S1"))[0], ("Alertmanager", Critical));
    assert_eq!((node.find_part("S1").health, node.find_part("nic eno1").health), (Critical, Critical));
    let report = node.build_report();
    assert_eq!(serde_json::from_str(&serde_json::to_string(&report).expect("JSON")).ok(), Some(report));
}

#[test]
fn each_cause_of_a_gap_is_reported_as_its_kind() {
    use WatchGapKind::*;
    fn not_found() -> Option<PortError> {
        Some(PortError::NotFound("none".into()))
    }
    type Change = fn(&mut TestNode);
    let cases: [(Change, &[WatchGapKind]); 13] = [
        (|_| {}, &[]),
        (|node| node.source_mut(ZfsPools).failure = not_found(), &[]),
        (|node| node.monitor = MonitorRules::default(), &[MonitorOff, NoBmc]),
        (|node| node.monitor.bmc = false, &[MonitorOff]),
        (|node| node.monitor.bmc_endpoints.clear(), &[NoBmc]),
        (|node| node.hardware.sources.clear(), &[NoAnswer, NoAnswer]),
        (|node| node.source_mut(BmcSummary).failure = Some(PortError::Refused("401".into())), &[NoAnswer]),
        (|node| node.source_mut(BmcDetails).readings.parts.clear(), &[NotOffered, BehindController]),
        (|node| node.source_mut(BmcDetails).readings.unread = [(Memory, "licence".into())].into(), &[Incomplete]),
        (|node| node.source_mut(BmcEventLog).failure = not_found(), &[NoEventLog]),
        (|node| node.source_mut(Smart).readings.parts[0].health = Unknown, &[NoSmart]),
        (|node| node.source_mut(Smart).readings.parts[0].disk.is_solid_state = true, &[NoWear]),
        (|node| node.monitor.ignore = vec![IgnoredParts { class: Some(Fan), ..Default::default() }], &[Ignored]),
    ];
    for (index, (change, expected)) in cases.into_iter().enumerate() {
        let mut node = TestNode::healthy();
        change(&mut node);
        let kinds: Vec<WatchGapKind> = node.build_view().not_watched.iter().map(|gap| gap.kind).collect();
        let mut expected = [expected, &[NeverWatched]].concat();
        expected.sort_by_key(|kind| *kind == NoWear);
        assert_eq!(kinds, expected, "case {index}");
    }
}

#[test]
fn a_bad_overall_health_is_named_only_if_no_part_explains_it() {
    let mut node = TestNode::healthy();
    node.source_mut(BmcSummary).readings.parts.push(PartReading::new(PartClass::System, "System", Critical, ""));
    let named = |view: NodeHardwareView| -> Vec<_> { view.bad_parts().map(|(_, part)| part.name.clone()).collect() };
    assert_eq!(named(node.build_view()), ["System"]);
    node.source_mut(BmcSummary).readings.parts[0].health = Warning;
    assert_eq!(named(node.build_view()), ["System", "FAN1"]);
    node.source_mut(BmcSummary).readings.parts[3].is_explained = true;
    assert_eq!(named(node.build_view()), ["FAN1"]);
}

#[test]
fn guesses_and_parts_without_a_health_are_listed_on_a_good_node() {
    let mut node = TestNode::healthy();
    let parts = &mut node.source_mut(BmcSummary).readings.parts;
    parts[1].health = Unknown;
    parts.push(PartReading { is_redundancy: true, ..PartReading::new(PowerSupply, "Redundancy", Good, "") });
    parts.push(PartReading { is_assumed_empty: true, ..PartReading::new(Fan, "FAN2", PartHealth::Absent, "") });
    parts.push(PartReading::new(Temperature, "Inlet", Unknown, ""));
    let view = node.build_view();
    let subjects: Vec<&str> = view.not_watched.iter().take(3).map(|gap| gap.what.as_str()).collect();
    assert_eq!(subjects, ["FAN2", "power supplies", "some of the temperatures (Inlet)"]);
    assert_eq!(view.health, Good);
    assert_eq!(node.find_part("FAN2").describe_health(), "assumed empty");
    let mut findings = DoctorFindings::default();
    findings.add_hardware_coverage(&node.build_report());
    assert!(findings.not_watched[0].starts_with("on pve1, FAN2: pitlane guesses an empty slot"));
}

#[test]
fn an_ignored_part_does_not_make_its_node_faulty() {
    let mut node = TestNode::healthy();
    node.source_mut(BmcSummary).readings.parts[0].health = Critical;
    node.monitor.ignore = vec![IgnoredParts { part: Some("fan1".into()), ..Default::default() }];
    assert!(node.find_part("FAN1").ignored && node.build_view().health == Good);
}

#[test]
fn doctor_names_what_is_watched_and_what_is_not() {
    let mut node = TestNode::healthy();
    node.source_mut(BmcSummary).failure = Some(PortError::Refused("401".into()));
    // It still counts as faulty, and nothing watches it.
    node.source_mut(BmcSummary).readings.parts[0].health = Critical;
    let mut findings = DoctorFindings::default();
    findings.add_hardware_coverage(&node.build_report());
    assert_eq!(findings.works, ["the monitor watches on pve1: disks, memory and storage controllers"]);
    assert!(
        findings.not_watched[0].starts_with("on pve1, fans, power supplies and temperatures: the BMC cannot be read")
    );
}

#[test]
fn a_node_is_not_good_while_a_source_is_partly_read() {
    for source in MonitorSource::ALL {
        let mut node = TestNode::healthy();
        node.source_mut(source).readings.unread = [(Disk, "S2: not read yet".into())].into();
        let view = node.build_view();
        assert_eq!((view.health, view.is_completely_read()), (Unknown, false), "{source:?}");
    }
}

#[test]
fn an_ignore_entry_is_shown_as_effective_only_if_it_matches() {
    for (node_name, part, warning) in [
        (Some("pve1"), "s9", None),
        (None, "FAN1", None),
        (None, "connection", None),
        (Some("pve1"), "sda", Some("write its serial number, S1")),
        (None, "/dev/sda", Some("write its serial number, S1")),
        (Some("pve1"), "NOPE", Some("{node: pve1, part: NOPE} matches no part")),
        (Some("pve33"), "FAN1", Some("pve33 is not a node of this cluster")),
    ] {
        let mut node = TestNode::healthy();
        let left_out = crate::monitor::record::PartId { class: Disk, name: "S9".into() };
        node.hardware.ignored.insert(DiskList, [left_out].into());
        node.monitor.ignore =
            vec![IgnoredParts { node: node_name.map(Into::into), class: None, part: Some(part.into()) }];
        let report = node.build_report();
        let mut findings = DoctorFindings::default();
        findings.add_hardware_coverage(&report);
        let is_listed = report.nodes[0].not_watched.iter().any(|gap| gap.kind == WatchGapKind::Ignored);
        assert_eq!((is_listed, findings.could_be_added.is_empty()), (warning.is_none(), warning.is_none()), "{part}");
        assert!(
            findings
                .could_be_added
                .iter()
                .map(|line| line.as_str())
                .collect::<String>()
                .contains(warning.unwrap_or_default()),
            "{:?}",
            findings.could_be_added
        );
    }
}

#[test]
fn fans_that_an_ignore_entry_hides_are_not_blamed_on_the_bmc() {
    let mut node = TestNode::healthy();
    node.monitor.ignore = vec![IgnoredParts { class: Some(Fan), ..Default::default() }];

    let fans = fans::describe_bmc_fans(&"pve1".into(), &node.hardware, &node.monitor, seconds(1_000));

    assert!(
        matches!(&fans, crate::fan_watch::BmcFans::Unavailable { problem } if problem.contains("monitor.ignore")),
        "{fans:?}"
    );
}
