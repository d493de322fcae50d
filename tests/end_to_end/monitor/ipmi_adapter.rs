//! The IPMI adapter's readings and log pages, from OpenIPMI's simulator through FreeIPMI.

use std::sync::Arc;

use pitlane::adapters::bmc::{BmcAdapter, BmcConfig, IpmiConfig};
use pitlane::model::monitor::event_log::{LogPage, LogPosition};
use pitlane::model::monitor::reading::PartHealth::{self, Absent, Critical, Good, Unknown, Warning};
use pitlane::model::seen::PortError;
use pitlane::ports::BmcMonitorPort;

use super::ipmi::{set_fan_running, start_ipmi_lab, stop_fan_briefly};
use crate::end_to_end::alarm_chain::run_lab_checked;
use crate::end_to_end::lab::{LabEnvironment, RealClock};

fn new_adapter(lab: &LabEnvironment) -> BmcAdapter {
    let config = IpmiConfig {
        address: lab.get_fact("ipmi"),
        user: lab.get_fact("user"),
        password: lab.get_fact("password"),
        cipher_suite: None,
        workarounds: vec!["opensesspriv".to_owned()],
        programs: None,
    };
    let nodes = [("pve1".into(), BmcConfig::Ipmi(config))];
    BmcAdapter::new(nodes.into(), lab.work_dir().join("private"), Arc::new(RealClock)).expect("a good configuration")
}

async fn read_health<const N: usize>(adapter: &BmcAdapter, names: [&str; N]) -> [PartHealth; N] {
    let parts = adapter.read_summary(&"pve1".into()).await.expect("readings").parts;
    names.map(|name| parts.iter().find(|part| part.name == name).unwrap_or_else(|| panic!("{name}: {parts:?}")).health)
}

async fn read_log(adapter: &BmcAdapter, position: Option<&LogPosition>) -> Result<LogPage, PortError> {
    adapter.read_event_log(&"pve1".into(), position).await
}

fn list_events(page: &LogPage) -> Vec<(&str, PartHealth)> {
    page.events.iter().map(|event| (event.part.as_str(), event.health)).collect()
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_slow_fan_and_a_pulled_supply_are_seen_and_a_server_that_is_off_has_no_fan_fault() {
    let lab = start_ipmi_lab(&[]);
    let adapter = new_adapter(&lab);
    run_lab_checked(&lab, "psu", &["1", "absent"]);
    run_lab_checked(&lab, "fan", &["2", "1500"]);
    assert_eq!(read_health(&adapter, ["FAN1", "FAN2", "PS1 Status", "Drive 0"]).await, [Good, Warning, Absent, Good]);

    let before = read_log(&adapter, None).await.expect("a position");
    run_lab_checked(&lab, "power", &["off"]);
    set_fan_running(&lab, "FAN1", false);
    assert_eq!(read_health(&adapter, ["FAN1"]).await, [Unknown]);
    assert_eq!(list_events(&read_log(&adapter, Some(&before.position)).await.expect("a page")), []);
    run_lab_checked(&lab, "power", &["on"]);
    assert_eq!(read_health(&adapter, ["FAN1"]).await, [Unknown], "it may still be spinning up");
    assert_eq!(read_health(&adapter, ["FAN1"]).await, [Critical]);
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_full_log_is_read_and_then_reported_until_it_is_cleared() {
    // Four entries say that the parts are present, and a stop takes six.
    let lab = start_ipmi_lab(&["--log-size", "10"]);
    let adapter = new_adapter(&lab);
    let start = read_log(&adapter, None).await.expect("a position");
    assert_eq!(list_events(&start), []);
    stop_fan_briefly(&lab, "FAN3");
    let page = read_log(&adapter, Some(&start.position)).await.expect("a page");
    assert_eq!(list_events(&page), [("FAN3", Critical), ("FAN3", Good)]);
    let refusal = read_log(&adapter, Some(&page.position)).await.expect_err("the log is full");
    assert!(matches!(&refusal, PortError::Refused(why) if why.contains("event log is full")), "{refusal:?}");

    run_lab_checked(&lab, "clear-log", &[]);
    set_fan_running(&lab, "FAN1", false);
    let page = read_log(&adapter, Some(&page.position)).await.expect("a page");
    assert_eq!(list_events(&page), [("FAN1", Critical)]);
    let again = read_log(&adapter, Some(&page.position)).await.expect("a page");
    assert_eq!((list_events(&again), &again.position), (Vec::new(), &page.position));
}
