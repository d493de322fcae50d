//! Mixed-up addresses, systems and serial numbers never make pitlane read, light or switch another server.

use std::os::unix::fs::PermissionsExt;
use std::sync::Arc;
use std::time::Duration;

use pitlane::adapters::bmc::{BmcAdapter, BmcConfig, IdentitySettings, IpmiConfig, PowerLogin, RedfishConfig};
use pitlane::model::ids::NodeName;
use pitlane::model::machines::{MachineDetails, MachineDirectory};
use pitlane::model::observed::LocateTarget;
use pitlane::model::on_off::OnOff;
use pitlane::model::recovery::{PowerCallOutcome, PowerReading};
use pitlane::model::seen::{PortError, Seen};
use pitlane::model::server_identity::ExpectedServer;
use pitlane::net::tls::TlsTrust;
use pitlane::ports::{BmcMonitorPort, BmcPort};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::json;

use super::redfish_server::{PASSWORD, POWER_PASSWORD, POWER_USER, RedfishServer, ServedVendor, USER};
use super::webhook_server::TestWallClock;

const PLACEHOLDER: &str = "0123456789";
/// The number of the chassis in every served tree.
const ENCLOSURE: &str = "CH-1";

/// Serves one system for each number, with the IDs 1, 2 and so on.
async fn serve_systems(serials: &[&str], chassis_type: &str) -> RedfishServer {
    let server = RedfishServer::start(ServedVendor::Supermicro).await;
    let mut bmc = server.lock_state();
    bmc.resource_mut("Chassis", "")["ChassisType"] = chassis_type.into();
    let mut members = Vec::new();
    for (index, serial) in serials.iter().enumerate() {
        let id = (index + 1).to_string();
        let path = format!("/redfish/v1/Systems/{id}");
        bmc.tree.insert(path.clone(), json!({"@odata.id": path, "Id": id, "SerialNumber": serial, "PowerState": "On"}));
        bmc.offer_reset(&path, &["ForceOff"]);
        members.push(json!({"@odata.id": path}));
    }
    bmc.tree.insert("/redfish/v1/Systems".to_owned(), json!({"Members": members}));
    drop(bmc);
    server
}

fn machines_with_serials(pve1: &str, pve2: &str) -> MachineDirectory {
    let machine = |serial: &str| MachineDetails { serial: Some(serial.to_owned()), ..MachineDetails::default() };
    [("pve1".into(), machine(pve1)), ("pve2".into(), machine(pve2))].into()
}

fn redfish_config(server: &RedfishServer, system: Option<&str>) -> BmcConfig {
    BmcConfig::Redfish(RedfishConfig {
        url: server.url().parse().expect("an address"),
        user: USER.to_owned(),
        password: PASSWORD.to_owned(),
        trust: TlsTrust::Pinned(vec![server.fingerprint()]),
        system: system.map(str::to_owned),
    })
}

fn adapter_for_pve1(server: &RedfishServer, system: Option<&str>, machines: &MachineDirectory) -> BmcAdapter {
    adapter_for_nodes(vec![redfish_config(server, system)], machines)
}

fn settings_for_machines(machines: &MachineDirectory) -> IdentitySettings {
    IdentitySettings { machines: machines.clone(), ..IdentitySettings::default() }
}

fn adapter_for_nodes(bmcs: Vec<BmcConfig>, machines: &MachineDirectory) -> BmcAdapter {
    adapter_with_settings(bmcs, settings_for_machines(machines))
}

/// The BMCs are those of pve1, pve2 and pve3. Only pve1 has a power account.
fn adapter_with_settings(bmcs: Vec<BmcConfig>, settings: IdentitySettings) -> BmcAdapter {
    let nodes = ["pve1", "pve2", "pve3"].into_iter().map(NodeName::from).zip(bmcs).collect();
    let logins = [("pve1".into(), PowerLogin { user: POWER_USER.into(), password: POWER_PASSWORD.into() })].into();
    let adapter = BmcAdapter::with_power_logins(nodes, logins, "/nowhere".into(), Arc::new(TestWallClock));
    adapter.expect("a good configuration").with_identity_checks(settings)
}

/// Whether the power state would count as evidence, with a power account or without one.
async fn is_power_state_trusted(adapter: &BmcAdapter, expected: ExpectedServer<'_>) -> bool {
    let inventory = adapter.read_inventory_now(expected.node).await;
    if inventory.last_value().is_some_and(|parts| expected.prove(&parts.server_serials()).is_ok()) {
        return true;
    }
    has_proven_power_reading(adapter, expected.node, expected.serial).await
}

async fn has_proven_power_reading(adapter: &BmcAdapter, node: &NodeName, serial: &str) -> bool {
    loop {
        match adapter.observe_power(node, serial).await {
            Seen::Unknown { why: PortError::NotYet(_) } => tokio::time::sleep(Duration::from_millis(2)).await,
            reading => return matches!(reading.last_value(), Some(PowerReading::Known(_))),
        }
    }
}

fn pick<T: Copy>(rng: &mut StdRng, choices: &[T]) -> T {
    choices[rng.random_range(0..choices.len())]
}

/// There are three servers: the failed pve1, pve2, and a spare that the configuration does not know.
#[tokio::test]
async fn no_mix_up_switches_another_server_or_counts_it_as_off() {
    let node = NodeName::from("pve1");
    let mut switched = 0;
    for seed in 0..200 {
        let rng = &mut StdRng::seed_from_u64(seed);
        let has_one_bmc = pick(rng, &[true, false]);
        let common = if has_one_bmc { pick(rng, &["BLADE-7", PLACEHOLDER]) } else { PLACEHOLDER };
        let serials = ["SYS-1", "SYS-2", "SYS-3"].map(|own| pick(rng, &[own, own, common]));
        let configured = pick(rng, &[serials[0], serials[0], serials[1], ENCLOSURE, PLACEHOLDER]);
        let machines = machines_with_serials(configured, serials[1]);
        let reached: usize = pick(rng, &[0, 1, 2]);
        let systems = if has_one_bmc { &serials[..] } else { &serials[reached..=reached] };
        let system = if has_one_bmc { Some(["1", "2", "3"][reached]) } else { None };
        let chassis_type = if serials[reached] == PLACEHOLDER { "Enclosure" } else { "RackMount" };
        let server = serve_systems(systems, chassis_type).await;
        let adapter = adapter_for_pve1(&server, system, &machines);

        let is_trusted = is_power_state_trusted(&adapter, ExpectedServer::of_node(&node, &machines)).await;
        let outcome = adapter.switch_power(&node, configured, OnOff::Off).await;
        let commands = server.lock_state().power.commands.clone();
        if reached != 0 {
            assert!(!is_trusted && commands.is_empty(), "seed {seed}: {configured} in {serials:?}: {commands:?}");
        } else if configured == "SYS-1" {
            assert!(is_trusted && outcome == PowerCallOutcome::Accepted, "seed {seed}: {outcome:?}");
            assert_eq!(commands, [("1".to_owned(), "ForceOff".to_owned())], "seed {seed}");
            switched += 1;
        }
    }
    assert!(switched > 0, "no seed has a correct configuration");
}

/// Each server has its own BMC, and any of them may have a common number. `jobs.machines` may lack that of pve2.
#[tokio::test]
async fn no_mix_up_among_several_bmcs_switches_another_server_or_counts_it_as_off() {
    let node = NodeName::from("pve1");
    let mut switched = 0;
    for seed in 0..120 {
        let rng = &mut StdRng::seed_from_u64(seed);
        let placeholder = pick(rng, &["SYS-1234567890", "System Serial#", "TBD by OEM"]);
        // A real number that an unknown spare has too cannot be found out, so then every BMC is configured.
        let (common, bmc_count): (&str, usize) = pick(rng, &[("TWIN-7", 3), (placeholder, 1)]);
        let serials = ["SYS-1", "SYS-2", "SYS-3"].map(|own| pick(rng, &[own, common]));
        let machines = machines_with_serials(serials[0], pick(rng, &[serials[1], ""]));
        let reached: usize = pick(rng, &[0, 1, 2]);
        let mut servers = Vec::new();
        for offset in 0..bmc_count {
            servers.push(serve_systems(&[serials[(reached + offset) % 3]], "RackMount").await);
        }
        let bmcs: Vec<BmcConfig> = servers.iter().map(|server| redfish_config(server, None)).collect();

        // Separate adapters, so that the command cannot rely on what the readings found.
        let reader = adapter_for_nodes(bmcs.clone(), &machines);
        let is_trusted = is_power_state_trusted(&reader, ExpectedServer::of_node(&node, &machines)).await;
        let outcome = adapter_for_nodes(bmcs, &machines).switch_power(&node, serials[0], OnOff::Off).await;
        let is_switched = !servers[0].lock_state().power.commands.is_empty();
        let is_right = reached == 0 && serials[0] != placeholder && !serials[1..].contains(&serials[0]);
        assert_eq!((is_trusted, is_switched), (is_right, is_right), "seed {seed}: {serials:?}: {outcome:?}");
        switched += usize::from(is_switched);
    }
    assert!(switched > 0, "no seed has a correct configuration");
}

#[tokio::test]
async fn a_number_that_a_second_bmc_has_just_begun_to_report_is_refused_for_both() {
    let node = NodeName::from("pve1");
    let first = serve_systems(&["SYS-1"], "RackMount").await;
    let second = serve_systems(&["SYS-2"], "RackMount").await;
    let bmcs = vec![redfish_config(&first, None), redfish_config(&second, None)];
    let machines = machines_with_serials("SYS-1", "");
    let adapter = adapter_for_nodes(bmcs.clone(), &machines);
    adapter.check_power_account(&node, "SYS-1").await.expect("the number is unique");

    second.lock_state().tree.get_mut("/redfish/v1/Systems/1").expect("a system")["SerialNumber"] = "SYS-1".into();
    assert!(matches!(adapter.switch_power(&node, "SYS-1", OnOff::Off).await, PowerCallOutcome::Rejected { .. }));
    for (result, other) in [
        (adapter.read_summary(&node).await.map(drop), "pve2"),
        (adapter.read_serials(&node).await.map(drop), "pve2"),
        (adapter.read_summary(&"pve2".into()).await.map(drop), "pve1"),
    ] {
        let why = result.expect_err("it is refused").to_string();
        assert!(why.contains(other), "{why}");
    }

    second.lock_state().tree.insert("/redfish/v1/Systems".to_owned(), json!({"Members": []}));
    let mut reloaded = adapter_for_nodes(bmcs, &machines_with_serials("SYS-1", "SYS-2"));
    reloaded.check_power_account(&node, "SYS-1").await.expect("an unreadable BMC alone prevents nothing");
    reloaded.keep_readings_of(&adapter);
    reloaded.check_power_account(&node, "SYS-1").await.expect_err("its last answer counts");
}

#[tokio::test]
async fn a_bmc_that_is_silent_since_the_start_counts_by_its_saved_answer_or_the_configured_number() {
    let node = NodeName::from("pve1");
    for (earlier_answer, configured, has_new_address, is_proven) in [
        (Some("SYS-1"), "SYS-2", false, false),
        (Some("SYS-2"), "", false, true),
        (Some("SYS-2"), "", true, false),
        (None, "SYS-2", false, true),
        (None, "", false, false),
        (None, PLACEHOLDER, false, false),
    ] {
        let row = format!("{earlier_answer:?}, {configured}, {has_new_address}");
        let dir = tempfile::tempdir().expect("a directory");
        let first = serve_systems(&["SYS-1"], "RackMount").await;
        let second = serve_systems(earlier_answer.as_slice(), "RackMount").await;
        let machines = machines_with_serials("SYS-1", configured);
        let start_adapter = |system: Option<&str>| {
            let serials_dir = Some(dir.path().join("bmc"));
            let bmcs = vec![redfish_config(&first, None), redfish_config(&second, system)];
            adapter_with_settings(bmcs, IdentitySettings { serials_dir, ..settings_for_machines(&machines) })
        };
        // Whatever it concludes, this read asks the other BMC.
        drop(start_adapter(None).read_serials(&node).await);
        second.lock_state().tree.insert("/redfish/v1/Systems".to_owned(), json!({"Members": []}));

        let restarted = start_adapter(has_new_address.then_some("2"));
        let outcome = restarted.switch_power(&node, "SYS-1", OnOff::Off).await;
        assert_eq!(!first.lock_state().power.commands.is_empty(), is_proven, "{row}: {outcome:?}");
        first.lock_state().tree.get_mut("/redfish/v1/Systems/1").expect("a system")["PowerState"] = "Off".into();
        let status = restarted.read_status_now(&node).await;
        let counts_as_off = status.last_value().is_some_and(|status| status.possible_twin.is_none());
        assert_eq!(counts_as_off, is_proven, "{row}: {status:?}");
        assert_eq!(has_proven_power_reading(&restarted, &node, "SYS-1").await, is_proven, "{row}");
    }
}

/// The same three servers are the sleds of one enclosure. Scripts stand in for FreeIPMI.
#[tokio::test]
async fn no_mix_up_over_ipmi_switches_another_server_or_counts_it_as_off() {
    let node = NodeName::from("pve1");
    let dir = tempfile::tempdir().expect("a directory");
    for (name, script) in [
        ("ipmi-fru", r#"/bin/cat "$0.record""#),
        ("ipmi-sensors", "true"),
        ("ipmi-chassis", r#"case "$*" in *POWER-DOWN*) : > "$0.off";; esac; echo 'System Power : on'"#),
    ] {
        let file = dir.path().join(name);
        std::fs::write(&file, format!("#!/bin/sh\n{script}\n")).expect("writable");
        std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o755)).expect("ours");
    }
    let config = BmcConfig::Ipmi(IpmiConfig {
        address: "127.0.0.1".into(),
        user: USER.into(),
        password: "reading".into(),
        cipher_suite: None,
        workarounds: Vec::new(),
        programs: Some(dir.path().to_owned()),
    });
    let mut switched = 0;
    for seed in 0..100 {
        let rng = &mut StdRng::seed_from_u64(seed);
        let serials = ["SYS-1", "SYS-2", "SYS-3"].map(|own| pick(rng, &[own, own, ENCLOSURE, PLACEHOLDER]));
        let configured = pick(rng, &[serials[0], serials[0], "BOARD-0", serials[1], ENCLOSURE]);
        let machines = machines_with_serials(configured, serials[1]);
        let reached: usize = pick(rng, &[0, 1, 2]);
        let product = serials[reached];
        let record = format!(
            "FRU Inventory Device: Default FRU Device (ID 00h)\n FRU Chassis Type: Multi-system Chassis\n\
             FRU Chassis Serial Number: {ENCLOSURE}\n FRU Board Serial Number: BOARD-{reached}\n\
             FRU Product Serial Number: {product}\n"
        );
        std::fs::write(dir.path().join("ipmi-fru.record"), record).expect("writable");
        let nodes = [(node.clone(), config.clone())].into();
        let logins = [(node.clone(), PowerLogin { user: POWER_USER.into(), password: "switching".into() })].into();
        let adapter =
            BmcAdapter::with_power_logins(nodes, logins, dir.path().join(seed.to_string()), Arc::new(TestWallClock));
        let adapter = adapter.expect("a good configuration").with_identity_checks(settings_for_machines(&machines));

        let is_trusted = is_power_state_trusted(&adapter, ExpectedServer::of_node(&node, &machines)).await;
        let outcome = adapter.switch_power(&node, configured, OnOff::Off).await;
        let is_switched = std::fs::remove_file(dir.path().join("ipmi-chassis.off")).is_ok();
        let is_right = reached == 0 && matches!(configured, "SYS-1" | "BOARD-0");
        assert_eq!((is_trusted, is_switched), (is_right, is_right), "seed {seed}: {outcome:?}");
        switched += usize::from(is_switched);
    }
    assert!(switched > 0, "no seed has a correct configuration");
}

#[tokio::test]
async fn the_bmc_of_another_node_is_neither_read_nor_lit_and_its_owner_is_named() {
    let node = NodeName::from("pve1");
    let server = RedfishServer::start(ServedVendor::Dell).await;
    let adapter = adapter_for_pve1(&server, None, &machines_with_serials("SYS-2", "sys-1"));
    for result in [
        adapter.read_summary(&node).await.map(drop),
        adapter.read_details(&node).await.map(drop),
        adapter.read_event_log(&node, None).await.map(drop),
        adapter.set_locate_led(&node, &LocateTarget::Chassis, OnOff::On).await,
    ] {
        let why = result.expect_err("it is refused").to_string();
        assert!(why.contains("the serial number of pve2"), "{why}");
    }
}

#[tokio::test]
async fn an_unproven_bmc_is_still_monitored() {
    for serial in ["", PLACEHOLDER, ENCLOSURE] {
        let server = RedfishServer::start(ServedVendor::Dell).await;
        let adapter = adapter_for_pve1(&server, None, &machines_with_serials(serial, "SYS-2"));
        adapter.read_summary(&"pve1".into()).await.expect(serial);
    }
}

#[tokio::test]
async fn a_fault_is_not_taken_from_a_server_that_has_just_got_the_address() {
    let server = RedfishServer::start(ServedVendor::Dell).await;
    let adapter = adapter_for_pve1(&server, None, &machines_with_serials("SYS-1", "SYS-2"));
    adapter.read_summary(&"pve1".into()).await.expect("its own BMC");
    server.lock_state().resource_mut("Systems", "")["SerialNumber"] = "SYS-9".into();
    server.lock_state().set_fan_running(4, false);
    let why = adapter.read_summary(&"pve1".into()).await.expect_err("another server");
    assert!(why.to_string().contains("SYS-9"), "{why}");
}

#[tokio::test]
async fn a_sled_that_repeats_the_number_of_its_enclosure_is_not_proven() {
    let node = NodeName::from("pve1");
    let machines = machines_with_serials(ENCLOSURE, "SYS-2");
    for (inner_type, is_proven) in [("Sled", false), ("Card", true)] {
        let server = serve_systems(&[ENCLOSURE], "Enclosure").await;
        {
            let mut bmc = server.lock_state();
            let outer = ServedVendor::Supermicro.resource_path("Chassis", "");
            let inner = "/redfish/v1/Chassis/Inner";
            bmc.tree.insert(
                inner.to_owned(),
                json!({"@odata.id": inner, "Id": "Inner", "ChassisType": inner_type, "SerialNumber": ENCLOSURE}),
            );
            bmc.tree.insert(
                "/redfish/v1/Chassis".to_owned(),
                json!({"Members": [{"@odata.id": outer}, {"@odata.id": inner}]}),
            );
        }
        let adapter = adapter_for_pve1(&server, None, &machines);
        assert_eq!(is_power_state_trusted(&adapter, ExpectedServer::of_node(&node, &machines)).await, is_proven);
        let outcome = adapter.switch_power(&node, ENCLOSURE, OnOff::Off).await;
        assert_eq!(outcome == PowerCallOutcome::Accepted, is_proven, "{outcome:?}");
    }
}
