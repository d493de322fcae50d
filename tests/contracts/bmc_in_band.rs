//! Tests the reads of a node's own BMC, with a script in place of ssh that replays FreeIPMI's recorded output. The real
//! sshd and helper are tested in `tests/end_to_end/monitor/in_band.rs`.

use std::fs;
use std::sync::Arc;

use pitlane::adapters::bmc::{BmcAdapter, BmcConfig, IdentitySettings, InBandAccess, IpmiConfig};
use pitlane::adapters::helper::{HelperConfig, SharedConnections};
use pitlane::model::in_band::InBandObstacle;
use pitlane::model::machines::{MachineDetails, MachineDirectory};
use pitlane::model::monitor::event_log::LogPosition;
use pitlane::model::monitor::reading::PartHealth;
use pitlane::model::observed::{LocateTarget, PartInventory};
use pitlane::model::on_off::OnOff;
use pitlane::model::recovery::{PowerCallOutcome, PowerReading};
use pitlane::model::seen::{PortError, Seen};
use pitlane::ports::{BmcMonitorPort, BmcPort};

use crate::contracts::ceph_replay::FrozenClock;
use crate::contracts::helper_ssh::scripted_config;
use crate::end_to_end::lab::write_script;
use crate::end_to_end::site::EVENT_TIMEOUT;

const RECORDINGS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/ipmi");
/// It runs the file `instead` first, if there is one.
const REPLAY_SCRIPT: &str = r#"case "$verb" in
*readings) cat sensor-readings.txt ;;
*definitions) cat sensor-definitions.txt ;;
*slots) cat sensor-states.txt ;;
*parts) cat own-record.txt; echo 'ipmi-fru: FRU read error' >&2; exit 1 ;;
*server) cat own-record.txt ;;
*device) cat device-info.txt ;;
*system) echo 'System Firmware Version : 2.19' ;;
*overview*) cat log-overview.txt ;;
*log) cat log-records.txt ;;
*) exit 2 ;;
esac"#;

struct ScriptedNodes {
    dir: tempfile::TempDir,
    adapter: BmcAdapter,
}

impl ScriptedNodes {
    /// pve1 has an address and a serial number. pve2 and pve3 are read through their helpers.
    fn new() -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        let instead = dir.path().join("instead").display().to_string();
        let script = format!("[ ! -e {instead} ] || . {instead}\ncd '{RECORDINGS}'\n{REPLAY_SCRIPT}");
        let connections = SharedConnections { directory: dir.path().join("sockets"), idle_time: EVENT_TIMEOUT };
        let access = InBandAccess {
            helper: HelperConfig { connections: Some(connections), ..scripted_config(dir.path(), &script) },
            read_timeout: InBandAccess::FULL_READ_TIMEOUT,
        };

        write_script(&dir.path().join("ipmi-fru"), &format!("cat '{RECORDINGS}/own-record.txt'"));
        write_script(&dir.path().join("ipmi-chassis"), "echo 'System Power : off'");
        let lan = IpmiConfig {
            address: dir.path().display().to_string(),
            user: "pitlane".to_owned(),
            password: "secret".to_owned(),
            programs: Some(dir.path().to_owned()),
            ..IpmiConfig::default()
        };
        let machine = MachineDetails { serial: Some("SER-BOARD-1".to_owned()), ..MachineDetails::default() };
        let machines = MachineDirectory([("pve1".into(), machine)].into());

        let nodes = [("pve1".into(), BmcConfig::Ipmi(lan))].into();
        let adapter = BmcAdapter::new(nodes, dir.path().join("private"), Arc::new(FrozenClock))
            .expect("a good account")
            .with_in_band_reads(Some(access))
            .with_identity_checks(IdentitySettings { machines, serials_dir: None });
        Self { dir, adapter }
    }

    fn run_instead(&self, script: &str) {
        fs::write(self.dir.path().join("instead"), script).expect("our own directory");
    }

    /// Returns the address and the request of each call since the last time.
    fn take_calls(&self) -> Vec<String> {
        let path = self.dir.path().join("log");
        let calls = fs::read_to_string(&path).unwrap_or_default();
        fs::write(path, "").expect("our own directory");
        calls.lines().map(str::to_owned).collect()
    }

    async fn await_inventory(&self) -> Seen<PartInventory> {
        await_first_answer(async || self.adapter.read_inventory(&"pve2".into()).await).await
    }
}

async fn await_first_answer<T>(read: impl AsyncFn() -> Seen<T>) -> Seen<T> {
    loop {
        match read().await {
            Seen::Unknown { why: PortError::NotYet(_) } => tokio::task::yield_now().await,
            answer => return answer,
        }
    }
}

#[tokio::test]
async fn every_read_goes_by_its_name_to_the_node_itself_over_a_shared_connection() {
    let nodes = ScriptedNodes::new();
    let node = "pve2".into();

    let readings = nodes.adapter.read_summary(&node).await.expect("readings");
    assert!(readings.parts.iter().any(|part| part.name == "FAN2" && part.health == PartHealth::Warning));
    let page = nodes.adapter.read_event_log(&node, Some(&LogPosition::default())).await.expect("a page");
    assert!(page.events.iter().any(|event| event.part == "FAN3"), "{page:?}");
    nodes.adapter.read_event_log(&node, Some(&page.position)).await.expect("a page");
    assert_eq!(nodes.adapter.read_firmware(&node).await.expect("versions").bios.as_deref(), Some("2.19"));

    // ipmi-fru exits with 1, and its output counts all the same.
    let inventory = nodes.await_inventory().await.last_value().cloned().expect("a list");
    assert_eq!(inventory.system_model.as_deref(), Some("Lab Board"));
    assert_eq!(Vec::from_iter(inventory.system_serials), ["SER-BOARD-1"]);

    let names =
        ["readings", "definitions", "overview", "log", "overview 17", "device", "server", "system", "slots", "parts"];
    assert_eq!(nodes.take_calls(), names.map(|name| format!("192.0.2.2: ipmi-read pve2 {name}")));
    let options = fs::read_to_string(nodes.dir.path().join("log.all")).expect("ssh was run");
    assert!(options.lines().all(|line| line.contains("ControlMaster=auto")), "{options}");
}

#[tokio::test]
async fn only_an_answer_of_freeipmi_or_its_time_limit_is_a_failure_of_the_bmc() {
    use InBandObstacle::*;
    let nodes = ScriptedNodes::new();
    for (script, expected) in [
        ("echo 'ipmi-sensors: driver timeout' >&2; exit 1", None),
        ("exit 2", Some(OldHelper)),
        ("echo 'pitlane-hand: refused: this member is not pve2' >&2; exit 3", Some(AccessRefused)),
        ("exit 4", None),
        ("exit 5", Some(NoDevice)),
        ("exit 6", Some(NoPackage)),
        ("exit 7", Some(Watchdog)),
        ("exit 64", None),
        ("exit 127", Some(NoHelper)),
        ("echo 'Permission denied (publickey).' >&2; exit 255", Some(AccessRefused)),
        ("echo 'No route to host' >&2; exit 255", Some(HelperSilent)),
        ("head -c 1100000 /dev/zero; exit 0", None),
    ] {
        nodes.run_instead(script);
        let why = nodes.adapter.read_summary(&"pve2".into()).await.expect_err(script);
        let obstacle = if let PortError::InBand(obstacle, _) = why { Some(obstacle) } else { None };
        assert_eq!(obstacle, expected, "{script}: {why}");
        assert_eq!(why.message().ends_with("run pitlane init again"), matches!(expected, Some(OldHelper | NoHelper)));
        assert_eq!(nodes.take_calls(), ["192.0.2.2: ipmi-read pve2 readings"], "no other member is asked");
    }

    assert_eq!(nodes.adapter.read_summary(&"pve4".into()).await, Err(NoHelper.into()));
}

/// The monitor would give the waiting read up, and count that as silence of the BMC.
#[tokio::test]
async fn a_call_that_hangs_holds_up_no_other_read_of_the_node() {
    let nodes = ScriptedNodes::new();
    let node = "pve2".into();
    let began = nodes.dir.path().join("began");
    nodes.run_instead(&format!("case $verb in *device) touch {}; exec sleep 1000 ;; esac", began.display()));

    let later_read = async {
        while !began.exists() {
            tokio::task::yield_now().await;
        }
        nodes.adapter.read_summary(&node).await
    };
    tokio::select! {
        ended = nodes.adapter.read_firmware(&node) => panic!("the call that hangs has ended first: {ended:?}"),
        readings = later_read => assert!(readings.is_ok(), "{readings:?}"),
    }
}

#[tokio::test]
async fn a_node_that_lacks_the_package_has_no_list_of_parts_like_one_without_a_bmc() {
    let nodes = ScriptedNodes::new();
    nodes.run_instead("exit 6");
    assert!(matches!(nodes.await_inventory().await, Seen::Unknown { why: PortError::NotConfigured(_) }));
}

#[tokio::test]
async fn a_list_that_failed_while_the_node_was_off_is_forgotten_when_it_is_back() {
    let nodes = ScriptedNodes::new();
    nodes.run_instead("exit 255");
    assert!(matches!(nodes.await_inventory().await, Seen::Unknown { why: PortError::Unreachable(_) }));

    nodes.run_instead("");
    nodes.adapter.forget_in_band_inventory(&"pve2".into());
    assert!(nodes.await_inventory().await.last_value().is_some());
}

#[tokio::test]
async fn power_and_leds_need_an_address_and_in_band_nodes_hold_up_no_proof_of_power() {
    let nodes = ScriptedNodes::new();
    let adapter = &nodes.adapter;
    let node = "pve2".into();
    assert!(matches!(adapter.observe_bmc(&node).await, Seen::Unknown { why: PortError::NotConfigured(_) }));
    assert!(matches!(adapter.observe_power(&node, "S").await, Seen::Unknown { why: PortError::NotConfigured(_) }));
    assert!(matches!(adapter.switch_power(&node, "S", OnOff::Off).await, PowerCallOutcome::Rejected { .. }));
    assert!(adapter.set_locate_led(&node, &LocateTarget::Chassis, OnOff::On).await.is_err());

    let addressed = "pve1".into();
    let power = await_first_answer(async || adapter.observe_power(&addressed, "SER-BOARD-1").await).await;
    assert_eq!(power.last_value(), Some(&PowerReading::Known(OnOff::Off)));
    let status = adapter.read_status_now(&addressed).await;
    assert_eq!(status.last_value().map(|status| &status.possible_twin), Some(&None));

    drop(adapter.read_summary(&addressed).await);
    assert_eq!(nodes.take_calls(), [""; 0], "an address wins");
}

#[tokio::test]
async fn a_slow_bmc_delays_no_other_node() {
    let nodes = ScriptedNodes::new();
    let release = nodes.dir.path().join("release");
    nodes.run_instead(&format!("[ $host != 192.0.2.2 ] || until [ -e {} ]; do sleep 0.05; done", release.display()));

    let slow_node = "pve2".into();
    let quick = async {
        let readings = nodes.adapter.read_summary(&"pve3".into()).await;
        fs::write(&release, "").expect("our own directory");
        readings
    };
    let (slow, quick) = tokio::join!(biased; nodes.adapter.read_summary(&slow_node), quick);
    assert_eq!(slow.expect("it is read in the end"), quick.expect("readings"));
}
