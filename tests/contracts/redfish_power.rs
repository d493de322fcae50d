//! Tests switching power over Redfish, against a served BMC.

use std::sync::Arc;
use std::time::Duration;

use pitlane::adapters::bmc::{BmcAdapter, BmcConfig, BmcError, PowerLogin, RedfishConfig};
use pitlane::model::ids::NodeName;
use pitlane::model::on_off::OnOff;
use pitlane::model::recovery::{PowerCallOutcome, PowerReading};
use pitlane::model::seen::{PortError, Seen};
use pitlane::net::tls::TlsTrust;
use pitlane::ports::BmcPort;
use serde_json::json;

use super::redfish_server::{BrokenAnswer, PASSWORD, POWER_PASSWORD, POWER_USER, RedfishServer, ServedVendor, USER};
use super::webhook_server::TestWallClock;

const SERIAL: &str = "sys-1";
const SYSTEM: &str = "/redfish/v1/Systems/1";
const RESET_TYPES: [&str; 5] = ["On", "GracefulShutdown", "ForceOff", "PowerCycle", "PushPowerButton"];

struct SwitchedBmc {
    adapter: BmcAdapter,
    server: RedfishServer,
    node: NodeName,
}

fn new_adapter(server: &RedfishServer, power_login: Option<(&str, &str)>) -> Result<BmcAdapter, BmcError> {
    let config = RedfishConfig {
        url: server.url().parse().expect("an address"),
        user: USER.to_owned(),
        password: PASSWORD.to_owned(),
        trust: TlsTrust::Pinned(vec![server.fingerprint()]),
        system: None,
    };
    let login = power_login.map(|(user, password)| PowerLogin { user: user.into(), password: password.into() });
    let logins = login.map(|login| ("pve1".into(), login)).into_iter().collect();
    let nodes = [("pve1".into(), BmcConfig::Redfish(config))].into();
    BmcAdapter::with_power_logins(nodes, logins, "/nowhere".into(), Arc::new(TestWallClock))
}

async fn wait_until(what: &str, condition: impl Fn() -> bool) {
    let waiting = async {
        while !condition() {
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(20), waiting).await.expect(what);
}

impl SwitchedBmc {
    async fn start(vendor: ServedVendor) -> Self {
        let server = RedfishServer::start(vendor).await;
        server.lock_state().offer_reset(&vendor.resource_path("Systems", ""), &RESET_TYPES);
        let adapter = new_adapter(&server, Some((POWER_USER, POWER_PASSWORD))).expect("a good configuration");
        Self { adapter, server, node: "pve1".into() }
    }

    async fn switch_to(&self, state: OnOff) -> PowerCallOutcome {
        self.adapter.switch_power(&self.node, SERIAL, state).await
    }

    async fn await_reading(&self) -> PowerReading {
        loop {
            match self.adapter.observe_power(&self.node, SERIAL).await {
                Seen::Known { value, .. } => return value,
                Seen::Unknown { why: PortError::NotYet(_) } => tokio::time::sleep(Duration::from_millis(2)).await,
                other => panic!("not read: {other:?}"),
            }
        }
    }

    fn sent_reset_types(&self) -> Vec<String> {
        self.server.lock_state().power.commands.iter().map(|(_, reset_type)| reset_type.clone()).collect()
    }

    /// Asserts that neither an order nor `doctor` gets as far as a command, and that both say why.
    async fn assert_nothing_is_sent(&self, reason: &str) {
        let outcome = self.switch_to(OnOff::Off).await;
        assert!(matches!(&outcome, PowerCallOutcome::Rejected { why } if why.contains(reason)), "{outcome:?}");
        let why = self.adapter.check_power_account(&self.node, SERIAL).await.expect_err("the check fails too");
        assert!(why.to_string().contains(reason), "{why}");
        assert_eq!(self.sent_reset_types(), [""; 0]);
    }

    fn add_system(&self, id: &str, serial: &str) {
        let mut bmc = self.server.lock_state();
        let path = format!("/redfish/v1/Systems/{id}");
        bmc.tree.insert(path.clone(), json!({"Id": id, "SerialNumber": serial, "PowerState": "On"}));
        bmc.offer_reset(&path, &RESET_TYPES);
        let systems = bmc.tree.get_mut("/redfish/v1/Systems").expect("a collection");
        systems["Members"].as_array_mut().expect("a list").push(json!({"@odata.id": path}));
    }
}

#[tokio::test]
async fn a_reload_keeps_the_reading_of_the_same_bmc_and_serial_number() {
    let bmc = SwitchedBmc::start(ServedVendor::Lenovo).await;
    let other = RedfishServer::start(ServedVendor::Lenovo).await;
    bmc.await_reading().await;
    for (server, serial, is_kept) in
        [(&other, SERIAL, false), (&bmc.server, SERIAL, true), (&bmc.server, "sys-2", false)]
    {
        let mut reloaded = new_adapter(server, None).expect("a good configuration");
        reloaded.keep_readings_of(&bmc.adapter);
        assert_eq!(reloaded.observe_power(&bmc.node, serial).await.last_value().is_some(), is_kept);
    }
}

#[tokio::test]
async fn each_vendor_is_switched_off_and_on_and_no_power_session_stays_open() {
    for vendor in ServedVendor::ALL {
        let bmc = SwitchedBmc::start(vendor).await;
        bmc.adapter.check_power_account(&bmc.node, SERIAL).await.expect("a good account");
        assert_eq!(bmc.await_reading().await, PowerReading::Known(OnOff::On), "the check switches nothing");
        for state in [OnOff::Off, OnOff::On] {
            assert_eq!(bmc.switch_to(state).await, PowerCallOutcome::Accepted, "{vendor:?}");
            assert_eq!(
                bmc.await_reading().await,
                PowerReading::Known(state),
                "{vendor:?}: an older reading is dropped"
            );
        }
        assert_eq!(bmc.sent_reset_types(), ["ForceOff", "On"]);
        wait_until("only the reading session is left", || bmc.server.lock_state().open_sessions.len() == 1).await;
    }
}

#[tokio::test]
async fn an_error_for_a_server_that_is_off_leaves_the_reading_to_decide() {
    for (vendor, status) in [(ServedVendor::Dell, "409"), (ServedVendor::Hpe, "400")] {
        let bmc = SwitchedBmc::start(vendor).await;
        bmc.server.lock_state().resource_mut("Systems", "")["PowerState"] = "Off".into();
        let outcome = bmc.switch_to(OnOff::Off).await;
        assert!(matches!(&outcome, PowerCallOutcome::Doubtful { why } if why.contains(status)), "{outcome:?}");
        assert_eq!(bmc.await_reading().await, PowerReading::Known(OnOff::Off));
    }
}

#[tokio::test]
async fn an_accepted_command_does_not_make_the_reading_say_off() {
    for (reported, reading) in [("On", PowerReading::Known(OnOff::On)), ("PoweringOff", PowerReading::Undetermined)] {
        let bmc = SwitchedBmc::start(ServedVendor::Lenovo).await;
        bmc.server.lock_state().power.is_stuck = true;
        bmc.server.lock_state().resource_mut("Systems", "")["PowerState"] = reported.into();
        assert_eq!(bmc.switch_to(OnOff::Off).await, PowerCallOutcome::Accepted);
        assert_eq!(bmc.await_reading().await, reading);
    }
}

#[tokio::test]
async fn the_serial_number_is_compared_again_in_the_call_that_switches() {
    let bmc = SwitchedBmc::start(ServedVendor::Supermicro).await;
    assert_eq!(bmc.await_reading().await, PowerReading::Known(OnOff::On));
    bmc.server.lock_state().resource_mut("Systems", "")["SerialNumber"] = "SYS-11".into();
    bmc.assert_nothing_is_sent("serial number").await;
    assert_eq!(bmc.await_reading().await, PowerReading::OtherMachine);
}

#[tokio::test]
async fn of_several_systems_only_the_one_with_the_serial_number_is_switched() {
    let bmc = SwitchedBmc::start(ServedVendor::Supermicro).await;
    bmc.server.lock_state().resource_mut("Systems", "")["SerialNumber"] = "SYS-0".into();
    bmc.add_system("2", "SYS-1");
    bmc.add_system("3", "SYS-3");
    assert_eq!(bmc.switch_to(OnOff::Off).await, PowerCallOutcome::Accepted);
    assert_eq!(bmc.server.lock_state().power.commands, [("2".to_owned(), "ForceOff".to_owned())]);
    assert_eq!(bmc.await_reading().await, PowerReading::Known(OnOff::Off));
}

#[tokio::test]
async fn a_serial_number_that_several_systems_share_names_none() {
    let twins = SwitchedBmc::start(ServedVendor::Supermicro).await;
    twins.add_system("2", "SYS-1");
    twins.assert_nothing_is_sent("2 systems").await;

    let enclosure = SwitchedBmc::start(ServedVendor::Supermicro).await;
    enclosure.server.lock_state().resource_mut("Systems", "")["SerialNumber"] = "SYS-0".into();
    enclosure.server.lock_state().resource_mut("Chassis", "")["SerialNumber"] = "SYS-1".into();
    enclosure.assert_nothing_is_sent("not the server's own").await;
    enclosure.server.lock_state().resource_mut("Systems", "")["SerialNumber"] = "Default string".into();
    enclosure.adapter.check_power_account(&enclosure.node, SERIAL).await.expect("the only system of its chassis");
    enclosure.add_system("2", "SYS-2");
    enclosure.assert_nothing_is_sent("2 systems").await;
}

#[tokio::test]
async fn nothing_else_is_sent_in_place_of_force_off() {
    let bmc = SwitchedBmc::start(ServedVendor::Supermicro).await;
    bmc.server.lock_state().offer_reset(SYSTEM, &["On", "GracefulShutdown", "PowerCycle", "PushPowerButton"]);
    bmc.assert_nothing_is_sent("no reset type ForceOff").await;

    let info = json!({"Parameters": [{"Name": "ResetType", "AllowableValues": ["On", "ForceRestart"]}]});
    bmc.server.lock_state().tree.insert("/redfish/v1/info".to_owned(), info);
    bmc.server.lock_state().offer_reset(SYSTEM, &[]);
    bmc.server.lock_state().resource_mut("Systems", "")["Actions"]["#ComputerSystem.Reset"]["@Redfish.ActionInfo"] =
        "/redfish/v1/info".into();
    bmc.assert_nothing_is_sent("no reset type ForceOff").await;

    bmc.server.lock_state().resource_mut("Systems", "")["Actions"] = json!({});
    bmc.assert_nothing_is_sent("no action to switch power").await;
}

#[tokio::test]
async fn a_missing_privilege_and_a_wrong_password_are_named() {
    let mut bmc = SwitchedBmc::start(ServedVendor::Dell).await;
    bmc.server.lock_state().power.lacks_privilege = true;
    let outcome = bmc.switch_to(OnOff::Off).await;
    assert!(matches!(&outcome, PowerCallOutcome::Rejected { why } if why.contains("may not switch")), "{outcome:?}");

    bmc.server.lock_state().power.commands.clear();
    bmc.adapter = new_adapter(&bmc.server, Some((POWER_USER, "wrong"))).expect("a good configuration");
    bmc.assert_nothing_is_sent("does not accept the power account; check its user and password_file; a blank space")
        .await;
    assert_eq!(bmc.server.lock_state().wrong_passwords, 2, "one attempt each, so that the account is not locked");
    assert_eq!(bmc.await_reading().await, PowerReading::Known(OnOff::On), "the reading account still works");
}

#[tokio::test]
async fn the_reading_account_never_switches() {
    let mut bmc = SwitchedBmc::start(ServedVendor::Dell).await;
    assert!(new_adapter(&bmc.server, Some((USER, PASSWORD))).is_err());
    bmc.adapter = new_adapter(&bmc.server, None).expect("a good configuration");
    bmc.assert_nothing_is_sent("no account for switching power").await;
    assert_eq!(bmc.server.take_requests(), [""; 0]);
}

#[tokio::test]
#[ignore = "long: tests/run long_end_to_end"]
async fn a_command_without_an_answer_is_not_repeated() {
    let bmc = SwitchedBmc::start(ServedVendor::Dell).await;
    bmc.server.lock_state().power.hangs = true;
    let outcome = bmc.switch_to(OnOff::Off).await;
    assert!(matches!(&outcome, PowerCallOutcome::Doubtful { why } if why.contains("no answer")), "{outcome:?}");
    assert_eq!(bmc.await_reading().await, PowerReading::Known(OnOff::Off));
    assert_eq!(bmc.sent_reset_types(), ["ForceOff"]);
}

#[tokio::test]
async fn a_command_does_not_wait_for_a_slow_list_of_parts() {
    let bmc = SwitchedBmc::start(ServedVendor::Supermicro).await;
    bmc.server.lock_state().broken.insert("/redfish/v1/Chassis".to_owned(), BrokenAnswer::Drip);
    let listing = || bmc.server.lock_state().requests.iter().any(|request| request.ends_with("/Chassis"));
    BmcPort::read_inventory(&bmc.adapter, &bmc.node).await;
    wait_until("the list is being read", listing).await;
    assert_eq!(bmc.switch_to(OnOff::Off).await, PowerCallOutcome::Accepted);
    let parts = BmcPort::read_inventory(&bmc.adapter, &bmc.node).await;
    assert!(matches!(parts, Seen::Unknown { why: PortError::NotYet(_) }), "{parts:?}");
}
