//! What single log entries mean, and which part of the readings they name. The entries are in
//! `tests/data/redfish/entries.json`.

use serde_json::{Value, json};

use super::MonitoredBmc;
use crate::contracts::redfish_server::ServedVendor;

#[tokio::test]
async fn each_entry_names_its_part_as_the_readings_do() {
    let cases: Value = serde_json::from_str(include_str!("../../data/redfish/entries.json")).expect("our own data");
    let mut mistakes = Vec::new();
    for vendor in ServedVendor::ALL {
        let mut bmc = MonitoredBmc::start(vendor).await;
        bmc.read_ended_faults().await;
        for case in cases[format!("{vendor:?}").to_lowercase()].as_array().expect("cases for each vendor") {
            bmc.server.lock_state().append_log_entry(case["entry"].clone());
            let events = bmc.try_read_log().await.expect("a page").events;
            let found: Value = events.iter().map(|event| json!([event.class, event.part, event.health])).collect();
            if found != case["events"] {
                mistakes.push(format!("{case}\n  gave {found}"));
            }
        }
    }
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}
