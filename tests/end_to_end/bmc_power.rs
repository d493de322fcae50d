//! Switches the power of OpenIPMI's simulator through FreeIPMI.

use std::sync::Arc;
use std::time::Duration;

use pitlane::adapters::bmc::{BmcAdapter, BmcConfig, IpmiConfig, PowerLogin};
use pitlane::model::ids::NodeName;
use pitlane::model::on_off::OnOff;
use pitlane::model::recovery::{PowerCallOutcome, PowerReading};
use pitlane::model::seen::Seen;
use pitlane::ports::BmcPort;

use crate::end_to_end::lab::{LabEnvironment, RealClock, poll_until};

const SERIAL: &str = "SER-BOARD-1";

fn new_adapter(lab: &LabEnvironment) -> BmcAdapter {
    let config = IpmiConfig {
        address: lab.get_fact("ipmi"),
        user: lab.get_fact("user"),
        password: lab.get_fact("password"),
        cipher_suite: None,
        workarounds: vec!["opensesspriv".to_owned()],
        programs: None,
    };
    let login = PowerLogin { user: lab.get_fact("power_user"), password: lab.get_fact("password") };
    let nodes = [("pve1".into(), BmcConfig::Ipmi(config))];
    let logins = [("pve1".into(), login)];
    BmcAdapter::with_power_logins(nodes.into(), logins.into(), lab.work_dir().join("private"), Arc::new(RealClock))
        .expect("a good configuration")
}

async fn await_reading(bmcs: &BmcAdapter, serial: &str) -> Option<PowerReading> {
    let node = NodeName::from("pve1");
    let poll = || async {
        // The adapter reads on another task, which needs a chance to run.
        tokio::time::sleep(Duration::from_millis(10)).await;
        bmcs.observe_power(&node, serial).await
    };
    let is_known = |seen: &Seen<PowerReading>| seen.last_value().is_some();
    poll_until("the BMC answers", Duration::from_secs(20), poll, is_known).await.last_value().copied()
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn ipmi_switches_only_the_right_server_off_and_on() {
    let lab = LabEnvironment::start("bmc-lab", &["--only", "ipmi", "--power", "on"]);
    let bmcs = new_adapter(&lab);
    let node = NodeName::from("pve1");
    bmcs.check_power_account(&node, SERIAL).await.expect("a good account");

    let outcome = bmcs.switch_power(&node, "SER-BOARD-2", OnOff::Off).await;
    assert!(matches!(&outcome, PowerCallOutcome::Rejected { why } if why.contains("serial number")), "{outcome:?}");
    assert_eq!(await_reading(&bmcs, "SER-BOARD-2").await, Some(PowerReading::OtherMachine));

    let reading = await_reading(&new_adapter(&lab), SERIAL).await;
    assert_eq!(reading, Some(PowerReading::Known(OnOff::On)), "nothing was switched");

    for state in [OnOff::Off, OnOff::Off, OnOff::On] {
        assert_eq!(bmcs.switch_power(&node, SERIAL, state).await, PowerCallOutcome::Accepted);
        assert_eq!(await_reading(&bmcs, SERIAL).await, Some(PowerReading::Known(state)));
    }
}
