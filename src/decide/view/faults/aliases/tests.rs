use pitlane_model::alert::AlertEpisode;
use pitlane_model::case::Phase;
use pitlane_model::ids::OsdId;
use pitlane_model::monitor::reading::{MonitorSource, PartHealth, PartReading};
use pitlane_model::rules::Rules;
use pitlane_model::state::StoredState;

use super::*;
use crate::fixture::{
    case_in_phase, disk_reading, observed_cluster, part_alert, rules_for_fans_and_disks, secs_after_noon,
    set_monitor_readings,
};
use crate::view::DecisionView;

/// Each fault's component with the number of its episodes, on a node whose disk `S1` is `sdb` and holds OSD 2.
fn derive_with_rules(episodes: Vec<AlertEpisode>, cases: Vec<Case>, rules: &Rules) -> String {
    let mut seen = observed_cluster();
    seen.episodes = episodes.into();
    let first = PartReading { osds: [OsdId(2)].into(), ..disk_reading("S1", "/dev/sdb", PartHealth::Unknown) };
    let others = [("S2", "/dev/nvme1n1"), ("S3", "/dev/nvme2n1"), ("S4", "/dev/nvme2n2")];
    let others = others.map(|(serial, device)| disk_reading(serial, device, PartHealth::Unknown));
    set_monitor_readings(&mut seen, MonitorSource::DiskList, 0, others.into_iter().chain([first]).collect());
    let bay = PartReading { name: "Bay 2".into(), device: None, ..disk_reading("S1", "", PartHealth::Good) };
    set_monitor_readings(&mut seen, MonitorSource::BmcDetails, 0, vec![bay]);
    let state = StoredState { cases, ..StoredState::default() };
    let view = DecisionView::new(&state, &seen, rules);
    let faults = view.derived.faults.iter().map(|fault| format!("{} {}", fault.key.component, fault.episodes.len()));
    faults.collect::<Vec<_>>().join(", ")
}

fn derive_from_alerts(alerts: &[(&str, &str, &str)], cases: Vec<Case>) -> String {
    let episodes = alerts.iter().zip(1..).map(|((origin, class, part), at)| part_alert(origin, class, part, at));
    derive_with_rules(episodes.collect(), cases, &rules_for_fans_and_disks())
}

fn fault_key(class: &str, component: &str) -> FaultKey {
    FaultKey { node: "pve2".into(), class: class.into(), component: component.into() }
}

fn case_with_faults(class: &str, components: &[&str]) -> Case {
    let faults = components.iter().map(|component| fault_key(class, component)).collect();
    Case { faults, ..case_in_phase(Phase::Confirming { since: secs_after_noon(0) }) }
}

#[test]
fn one_part_is_one_fault_under_the_name_that_came_first() {
    for (alerts, expected) in [
        (vec![("webhook", "fan", "Fan 3"), ("monitor", "fan", "FAN3"), ("", "fan", "fan_3")], "Fan 3 3"),
        (vec![("monitor", "fan", "FAN3"), ("webhook", "fan", "FAN4")], "FAN3 1, FAN4 1"),
        (vec![("", "fan", "FAN3"), ("", "fan", "Fan 3")], "FAN3 1, Fan 3 1"),
        (
            vec![("monitor", "disk", "S1"), ("", "disk", "/dev/sdb"), ("", "disk", "osd.2"), ("", "disk", "Bay 2")],
            "S1 4",
        ),
        (vec![("", "disk", "nvme1"), ("monitor", "disk", "S2")], "nvme1 2"),
        (vec![("", "disk", "nvme2"), ("monitor", "disk", "S3")], "S3 1, nvme2 1"),
        (vec![("monitor", "disk", "S2"), ("", "disk", "sdb")], "S2 1, sdb 1"),
        (vec![("monitor", "disk", "S1"), ("webhook", "fan", "sdb")], "S1 1, sdb 1"),
    ] {
        assert_eq!(derive_from_alerts(&alerts, Vec::new()), expected, "{alerts:?}");
    }
}

#[test]
fn the_keys_of_an_open_case_stay_as_they_are() {
    let alerts = [("monitor", "fan", "FAN3"), ("", "fan", "Fan 3")];
    assert_eq!(derive_from_alerts(&alerts, vec![case_with_faults("fan", &["Fan 3"])]), "Fan 3 2");
    assert_eq!(derive_from_alerts(&alerts, vec![case_with_faults("fan", &["Fan 3", "FAN3"])]), "FAN3 1, Fan 3 1");
}

#[test]
fn a_case_remembers_an_alias_for_as_long_as_it_has_the_fault() {
    let mut case = case_with_faults("disk", &["GONE"]);
    case.parts.aliases.insert(fault_key("disk", "sdq"), fault_key("disk", "GONE"));
    let alerts = [("monitor", "disk", "GONE"), ("", "disk", "sdq")];
    assert_eq!(derive_from_alerts(&alerts, vec![case.clone()]), "GONE 2");
    case.faults.clear();
    assert_eq!(derive_from_alerts(&alerts, vec![case]), "GONE 1, sdq 1");
}

#[test]
fn an_own_alert_finds_its_node_and_part_whatever_the_site_has_configured() {
    let mut rules = rules_for_fans_and_disks();
    rules.mapping.node_labels = vec!["hostname".to_owned()];
    rules.policies[0].component_labels = vec!["sensor".to_owned()];
    let derive =
        |origin, rules: &Rules| derive_with_rules(vec![part_alert(origin, "fan", "FAN3", 1)], Vec::new(), rules);
    assert_eq!([derive("monitor", &rules), derive("webhook", &rules), derive("", &rules)], ["FAN3 1", "FAN3 1", ""]);
    rules.mapping.map.insert("FAN3".to_owned(), "pve1".into());
    assert_eq!(derive("monitor", &rules), "FAN3 1");
}
