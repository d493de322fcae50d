//! The service starts without single entries that have mistakes.

use crate::{ClusterConfig, Mistakes, load_service_config, load_usable_service_config};

const MAIL: &str = "{smtp: {host: mail.example.org, from: a@example.org, to: [b@example.org]}}";

/// Loads a configuration that `config check` refuses.
fn load_with_mistakes(yaml: &str, files: &[(&str, &str)]) -> Result<ClusterConfig, Mistakes> {
    let dir = tempfile::tempdir().expect("a directory");
    std::fs::create_dir(dir.path().join("policies")).expect("writable");
    let common = [("pitlane.yaml", yaml), ("short", "secret"), ("long", "correct-horse-battery-staple")];
    for (name, text) in files.iter().chain(&common) {
        std::fs::write(dir.path().join(name), text).expect("writable");
    }
    let path = dir.path().join("pitlane.yaml");
    assert!(load_service_config(&path).is_err());
    load_usable_service_config(&path).map(|service| service.clusters()[0].clone())
}

#[test]
fn a_bmc_with_a_mistake_is_left_out_and_the_others_stay() {
    for (second, left_out) in [
        ("ipmi: 192.0.2.22, password_file: long", vec!["pve2"]),
        ("redfish: 'https://192.0.2.022', password_file: short", vec!["pve2"]),
        ("redfish: 'https://10.000.002.001:8443', password_file: short", vec!["pve2"]),
        ("ipmi: '192.0.2.21:623', password_file: short", vec!["pve1", "pve2"]),
    ] {
        let first = "ipmi: 192.0.2.21, password_file: short";
        let yaml = format!("bmc: {{nodes: {{pve1: {{user: a, {first}}}, pve2: {{user: a, {second}}}}}}}");
        let config = load_with_mistakes(&yaml, &[]).expect("the service can start");
        assert_eq!(config.bmc.nodes.len(), 2 - left_out.len(), "{second}");
        assert_eq!(config.rules.unused_entries.len(), left_out.len(), "{second}");
        for (message, node) in config.rules.unused_entries.iter().zip(left_out) {
            assert!(message.starts_with(&format!("bmc.nodes.{node} is not used: ")), "{message}");
        }
    }
}

#[test]
fn a_channel_with_a_mistake_may_still_be_named() {
    let yaml = format!("notify: {{page: [a, b], channels: {{a: {MAIL}, b: {{webhook: 'https://10.1.2/x'}}}}}}");
    let config = load_with_mistakes(&yaml, &[]).expect("the service can start");
    assert_eq!(config.notify.channels.len(), 1);
    assert!(config.rules.unused_entries[0].starts_with("notify.channels.b is not used: "));
}

#[test]
fn a_calendar_whose_file_cannot_be_read_is_closed() {
    let calendar = "calendar: a\nzone: UTC\nopen: [{days: [wed], from: 00:00, to: 24:00}]\nclosed: [{file: a.ics}]\n";
    let manual = crate::shipped::POLICIES.iter().find(|(name, _)| name.ends_with("manual.yaml")).expect("shipped").1;
    let files = [
        ("policies/manual.yaml", manual),
        ("policies/a.calendar.yaml", calendar),
        ("policies/a.ics", "BEGIN:VCALENDAR"),
    ];
    let config = load_with_mistakes("policies: policies", &files).expect("the service can start");
    assert_eq!(config.calendars[0].next_opening("2027-03-17T12:00:00Z".parse().expect("a time")), None);
    assert!(config.rules.unused_entries[0].contains("a.ics is closed: "));
}

#[test]
fn another_mistake_keeps_the_service_from_starting_and_all_are_named() {
    let yaml = "mode: sometimes\nbmc: {nodes: {pve1: {user: a, ipmi: 192.0.2.21, password_file: long}}}";
    assert_eq!(load_with_mistakes(yaml, &[]).expect_err("no such mode").as_slice().len(), 2);
}
