use pitlane_model::monitor::reading::PartHealth::{Absent, Critical, Good, Unknown, Warning};
use pitlane_model::state::StoredState;

use super::*;
use crate::fixture::{observed_cluster, set_monitor_readings, test_rules};

/// The name of the wait for pulling the first part, or `free`. A name with `*` in front is a signal.
fn judge(kind: InPlaceKind, parts: &[(&str, PartHealth)], age_secs: u64) -> &'static str {
    let to_reading = |(name, health): &(&str, PartHealth)| {
        let class = if name.contains("Temp") { PartClass::Temperature } else { class_of(kind) };
        let reading = PartReading::new(class, name.trim_start_matches('*'), *health, "");
        PartReading { is_signal: name.starts_with('*'), ..reading }
    };
    let mut seen = observed_cluster();
    set_monitor_readings(&mut seen, MonitorSource::BmcSummary, age_secs, parts.iter().map(to_reading).collect());

    let state = StoredState::default();
    let rules = test_rules();
    let view = DecisionView::new(&state, &seen, &rules);
    ensure_others_carry_server(&"pve2".into(), kind, parts[0].0, &view).map_or_else(|wait| wait.name(), |_| "free")
}

#[test]
fn a_supply_is_free_only_if_another_one_is_seen_to_work() {
    for (parts, expected) in [
        (&[("PS2 Status", Critical), ("PS1 Status", Good)][..], "free"),
        (&[("PS2 Status", Critical), ("PS1 Status", Good), ("PS3 Status", Absent), ("*PSU2 Fault", Warning)], "free"),
        (&[("PS2 Status", Critical), ("PS1 Status", Good), ("*PS Redundancy", Critical)], "free"),
        (&[("PS2 Status", Warning), ("PS1 Status", Good), ("*PS Redundancy", Good)], "free"),
        (&[("PS2 Status", Warning), ("PS1 Status", Good), ("*PS Redundancy", Unknown)], "part-needed"),
        (&[("PS2 Status", Warning), ("PS1 Status", Absent), ("*Power Unit", Good)], "part-needed"),
        (&[("PS2 Status", Warning), ("PSU 2", Good)], "part-needed"),
        (&[("PS2 Status", Critical), ("PS1 Status", Warning)], "part-needed"),
        (&[("PS2 Status", Critical), ("PS1 Status", Good), ("*PS1 Fault", Warning)], "part-needed"),
        (&[("PS2 Status", Critical), ("PS1 Status", Unknown)], "spares-unread"),
    ] {
        assert_eq!(judge(InPlaceKind::PowerSupply, parts, 0), expected, "{parts:?}");
    }
}

#[test]
fn a_fan_is_free_only_while_the_others_turn_and_nothing_is_hot() {
    for (parts, expected) in [
        (&[("Fan1A", Critical), ("Fan1B", Critical), ("Fan2A", Good), ("CPU Temp", Good)][..], "free"),
        (&[("Fan1A", Critical), ("Fan1B", Good)], "part-needed"),
        (&[("FAN1", Critical), ("FAN2", Good), ("FAN11", Critical)], "part-needed"),
        (&[("CPU_FAN1", Critical), ("SYS_FAN1", Critical), ("SYS_FAN2", Good)], "part-needed"),
        (&[("FAN1", Critical), ("FAN2", Good), ("CPU Temp", Warning)], "part-needed"),
    ] {
        assert_eq!(judge(InPlaceKind::Fan, parts, 0), expected, "{parts:?}");
    }
}

#[test]
fn an_old_reading_frees_nothing() {
    assert_ne!(judge(InPlaceKind::PowerSupply, &[("PS2", Critical), ("PS1", Good)], 900), "free");
}
