//! Tests against real BMC software: OpenIPMI's simulator queried by FreeIPMI, and sushy-static serving DMTF's Redfish
//! data. Covers the inventory, a removed power supply, fans, the power state, the locator LED and a hanging BMC.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use pitlane::adapters::bmc::{BmcAdapter, BmcConfig, IpmiConfig, RedfishConfig};
use pitlane::model::observed::{LocateTarget, PartInventory, PartKey, PartKind};
use pitlane::model::on_off::OnOff;
use pitlane::model::seen::{PortError, Seen};
use pitlane::net::tls::TlsTrust;
use pitlane::ports::BmcPort;

use crate::end_to_end::lab::{LabEnvironment, RealClock, poll_until};

const WAIT_TIMEOUT: Duration = Duration::from_secs(20);

/// `pve1` uses IPMI and `pve2` uses Redfish; both refer to the lab's single machine.
fn new_bmc_adapter(lab: &LabEnvironment, private: PathBuf) -> BmcAdapter {
    let user = lab.get_fact("user");
    let password = lab.get_fact("password");
    let ipmi = IpmiConfig {
        address: lab.get_fact("ipmi"),
        user: user.clone(),
        password: password.clone(),
        cipher_suite: None,
        workarounds: vec!["opensesspriv".to_owned()],
        programs: None,
    };
    let redfish = RedfishConfig {
        url: lab.get_fact("redfish").parse().expect("an address"),
        user,
        password,
        trust: TlsTrust::System,
        system: None,
    };
    let nodes = [("pve1".into(), BmcConfig::Ipmi(ipmi)), ("pve2".into(), BmcConfig::Redfish(redfish))];
    BmcAdapter::new(nodes.into(), private, Arc::new(RealClock)).expect("a good configuration")
}

fn part_health(seen: &Seen<PartInventory>, kind: PartKind, slot: &str) -> Option<Option<bool>> {
    seen.last_value()?.parts.get(&PartKey::new(kind, slot)).map(|part| part.good)
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn ipmi_lists_what_is_there_and_a_supply_that_was_pulled_out_is_not() {
    let lab = LabEnvironment::start("bmc-lab", &[]);
    let private = tempfile::tempdir().expect("a directory");
    let bmcs = new_bmc_adapter(&lab, private.path().to_owned());
    let node = "pve1".into();
    let whole = bmcs.read_inventory_now(&node).await;
    for (kind, slot) in [(PartKind::Fan, "FAN4"), (PartKind::PowerSupply, "PS2 Status"), (PartKind::Disk, "Drive 1")] {
        assert_eq!(part_health(&whole, kind, slot), Some(Some(true)), "{slot}: {whole:?}");
    }
    let board = PartKey::new(PartKind::Board, "Default FRU Device");
    let serial = whole.last_value().and_then(|parts| parts.parts[&board].serial.as_deref());
    assert_eq!(serial, Some("SER-BOARD-1"));

    // The sensor of a removed power supply is still listed, in state Nominal, and must not count as a part.
    assert!(lab.run_command("psu", &["1", "absent"]).status.success());
    let out = poll_until(
        "PS1 is gone",
        WAIT_TIMEOUT,
        || bmcs.read_inventory_now(&node),
        |seen| seen.last_value().is_some() && part_health(seen, PartKind::PowerSupply, "PS1 Status").is_none(),
    );
    assert_eq!(part_health(&out.await, PartKind::PowerSupply, "PS2 Status"), Some(Some(true)));
    assert!(lab.run_command("psu", &["1", "failed"]).status.success());
    let bad = |seen: &Seen<PartInventory>| part_health(seen, PartKind::PowerSupply, "PS1 Status") == Some(Some(false));
    poll_until("PS1 is there and bad", WAIT_TIMEOUT, || bmcs.read_inventory_now(&node), bad).await;
    assert!(lab.run_command("fan", &["3", "0"]).status.success());
    let still = |seen: &Seen<PartInventory>| part_health(seen, PartKind::Fan, "FAN3") == Some(Some(false));
    poll_until("FAN3 stands still", WAIT_TIMEOUT, || bmcs.read_inventory_now(&node), still).await;
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn ipmi_reports_power_and_refuses_an_led_that_it_cannot_read_back() {
    let lab = LabEnvironment::start("bmc-lab", &[]);
    let private = tempfile::tempdir().expect("a directory");
    let bmcs = new_bmc_adapter(&lab, private.path().to_owned());
    let view = bmcs.read_status_now(&"pve1".into()).await;
    let view = view.last_value().unwrap_or_else(|| panic!("not seen: {view:?}"));
    // The simulated chassis was never switched on, and its BMC does not support the identify command.
    assert_eq!((view.power, view.lit.len()), (Some(OnOff::Off), 0));
    let lit = bmcs.set_locate_led(&"pve1".into(), &LocateTarget::Chassis, OnOff::On).await;
    assert!(matches!(lit, Err(PortError::Refused(_))), "{lit:?}");
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn redfish_lists_the_same_machine_in_both_shapes() {
    for shape in ["new", "old"] {
        let lab = LabEnvironment::start("bmc-lab", &["--shape", shape]);
        let private = tempfile::tempdir().expect("a directory");
        let bmcs = new_bmc_adapter(&lab, private.path().to_owned());
        let node = "pve2".into();
        let whole = bmcs.read_inventory_now(&node).await;
        for (kind, slot) in [(PartKind::Fan, "FAN4"), (PartKind::PowerSupply, "PS1"), (PartKind::Disk, "Bay 1")] {
            assert_eq!(part_health(&whole, kind, slot), Some(Some(true)), "{shape}, {slot}: {whole:?}");
        }
        let view = bmcs.read_status_now(&node).await;
        let view = view.last_value().unwrap_or_else(|| panic!("not seen: {view:?}"));
        assert_eq!(view.power, Some(OnOff::On));
        assert_eq!(view.lit.get(&LocateTarget::Chassis), Some(&OnOff::Off), "{shape}");
        assert!(lab.run_command("psu", &["1", "absent"]).status.success());
        let gone = bmcs.read_inventory_now(&node).await;
        assert_eq!(part_health(&gone, PartKind::PowerSupply, "PS1"), None, "{shape}: {gone:?}");
        assert_eq!(part_health(&gone, PartKind::PowerSupply, "PS2"), Some(Some(true)), "{shape}");
        // sushy-static accepts every change but applies none. Such BMCs are why pitlane reads the LED state back.
        bmcs.set_locate_led(&node, &LocateTarget::Chassis, OnOff::On).await.expect("it says yes");
        let dark = bmcs.read_status_now(&node).await;
        let lit = dark.last_value().and_then(|view| view.lit.get(&LocateTarget::Chassis));
        assert_eq!(lit, Some(&OnOff::Off), "{shape}: {dark:?}");
    }
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_controller_that_hangs_is_unknown_and_answers_again() {
    let lab = LabEnvironment::start("bmc-lab", &[]);
    let private = tempfile::tempdir().expect("a directory");
    let bmcs = new_bmc_adapter(&lab, private.path().to_owned());
    assert!(lab.run_command("hang", &[]).status.success());
    for node in ["pve1".into(), "pve2".into()] {
        let seen = bmcs.read_inventory_now(&node).await;
        assert!(matches!(&seen, Seen::Unknown { why: PortError::TooSlow(_) }), "{node}: {seen:?}");
    }
    assert!(lab.run_command("wake", &[]).status.success());
    for node in ["pve1".into(), "pve2".into()] {
        poll_until(
            "it answers again",
            WAIT_TIMEOUT,
            || bmcs.read_inventory_now(&node),
            |seen| seen.last_value().is_some(),
        )
        .await;
    }
}
