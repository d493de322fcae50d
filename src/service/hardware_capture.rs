//! Implements `hardware --capture` and `hardware --from`. Both run the monitor once, with its own adapters and rules.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use pitlane_adapters::bmc::{BmcAdapter, BmcConfig, InBandAccess};
use pitlane_adapters::capture::{
    AnswerRecorder, CAPTURE_FORMAT, CapturedBmc, CapturedProtocol, HardwareCapture, PrivateValues,
};
use pitlane_adapters::pve::ProxmoxAdapter;
use pitlane_cli::{CapturedHardware, CliError};
use pitlane_config::ClusterConfig;
use pitlane_model::api::hardware::{AlertSenders, HardwareReport};
use pitlane_model::ids::NodeName;
use pitlane_model::monitor::rules::{BmcEndpoint, MonitorRules};
use pitlane_model::observed::{ClusterSnapshot, NodeStatus};
use pitlane_model::text::words::format_list;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_ports::{BmcMonitorPort, DiskMonitorPort, PvePort as _};
use pitlane_reconcile::{MonitorPorts, read_monitor_once};

use super::checks::TemporaryDir;
use super::{SystemClock, command_failed_error, usage_error, wiring};

/// Reads the node's disks and its BMC, whether or not the monitor is switched on.
pub(super) async fn capture_hardware(config: &ClusterConfig, node: &NodeName) -> Result<CapturedHardware, CliError> {
    let mut capture = HardwareCapture {
        pitlane_capture: CAPTURE_FORMAT,
        pitlane_version: env!("CARGO_PKG_VERSION").to_owned(),
        node: node.clone(),
        thresholds: config.rules.monitor.disks.clone(),
        proxmox: None,
        bmc: None,
    };
    let mut private = PrivateValues::default();
    let disk_answers = AnswerRecorder::default();
    let disks = connect_to_proxmox(config, node, disk_answers.clone(), &mut private).await?;
    let bmc_answers = AnswerRecorder::default();
    let directory = TemporaryDir::create().map_err(|why| command_failed_error("bmc", why))?;
    let mut bmc = None;
    if let Some(settings) = wiring::bmc_configs(&config.bmc.nodes)?.remove(node) {
        capture.bmc = Some(begin_bmc_capture(&settings, &mut private));
        let adapter =
            BmcAdapter::with_recorder(node, settings, directory.path(), bmc_answers.clone(), Arc::new(SystemClock));
        bmc = Some(adapter.map_err(|why| command_failed_error("bmc", why))?);
    }

    let is_in_band = config.rules.monitor.is_read_in_band(node);
    if let Some(access) = wiring::build_in_band_access(config, InBandAccess::FULL_READ_TIMEOUT).filter(|_| is_in_band) {
        private.names.extend(access.helper.members.iter().map(|member| member.address.clone()));
        bmc = BmcAdapter::with_in_band_recorder(node, access, bmc_answers.clone(), Arc::new(SystemClock));
        let captured = CapturedBmc { protocol: CapturedProtocol::Ipmi, system: None, answers: BTreeMap::new() };
        capture.bmc = bmc.is_some().then_some(captured);
    }

    // The file also gets the answers about the parts list and the firmware, or their failures.
    if let Some(adapter) = &bmc
        && adapter.read_inventory_now(node).await.last_value().is_some()
    {
        drop(adapter.read_firmware(node).await);
    }
    let live = run_monitor_once(&capture, disks.as_ref(), bmc.as_ref(), is_in_band).await;
    if live.nodes.iter().flat_map(|view| &view.not_watched).any(|gap| gap.in_band_obstacle.is_some()) {
        // The BMC was never asked, so it has given no answers.
        capture.bmc = None;
    }
    capture.proxmox = disks.is_some().then(|| disk_answers.take_answers());
    if let Some(bmc) = &mut capture.bmc {
        bmc.answers = bmc_answers.take_answers();
    }
    capture.anonymize(&private);
    let text = serde_json::to_string_pretty(&capture).map_err(|why| command_failed_error("the capture", why))?;
    Ok(CapturedHardware { text, live, replayed: replay_capture(&capture).await })
}

pub(super) async fn read_hardware_capture(file: &Path) -> Result<HardwareReport, CliError> {
    let capture = HardwareCapture::read_from_file(file)
        .map_err(|why| usage_error(format!("{} cannot be read: {why}", file.display())))?;
    Ok(replay_capture(&capture).await)
}

async fn connect_to_proxmox(
    config: &ClusterConfig,
    node: &NodeName,
    recorder: AnswerRecorder,
    private: &mut PrivateValues,
) -> Result<Option<ProxmoxAdapter>, CliError> {
    let Some(proxmox) = &config.proxmox else { return Ok(None) };
    let settings = wiring::proxmox_settings(proxmox)?;
    private.names.push(settings.token.id().to_owned());
    let adapter = ProxmoxAdapter::with_recorder(settings, node, recorder, Arc::new(SystemClock))
        .map_err(|why| command_failed_error("proxmox", why))?;
    let nobody = BTreeSet::new();
    let view = adapter.observe_cluster(&nobody, &BTreeSet::new(), &nobody).await;
    // The BMC can be captured while the cluster cannot be read.
    if let Some(cluster) = view.first.last_value() {
        let members: Vec<String> = cluster.nodes.keys().map(NodeName::to_string).collect();
        if !cluster.nodes.contains_key(node) {
            let members = format_list(members);
            return Err(usage_error(format!("there is no node {node} in this cluster; the nodes are {members}")));
        }
        private.names.extend(members);
    }
    Ok(Some(adapter))
}

fn begin_bmc_capture(settings: &BmcConfig, private: &mut PrivateValues) -> CapturedBmc {
    let answers = BTreeMap::new();
    match settings.clone() {
        BmcConfig::Redfish(redfish) => {
            private.names.extend(redfish.url.host_str().map(str::to_owned));
            private.names.push(redfish.user);
            private.secrets.push(redfish.password);
            CapturedBmc { protocol: CapturedProtocol::Redfish, system: redfish.system, answers }
        }
        BmcConfig::Ipmi(ipmi) => {
            private.names.extend(ipmi.address.split(':').next().map(str::to_owned));
            private.names.push(ipmi.user);
            private.secrets.push(ipmi.password);
            CapturedBmc { protocol: CapturedProtocol::Ipmi, system: None, answers }
        }
    }
}

async fn replay_capture(capture: &HardwareCapture) -> HardwareReport {
    let node = &capture.node;
    let disks =
        capture.proxmox.clone().map(|answers| ProxmoxAdapter::from_capture(node, answers, Arc::new(SystemClock)));
    let bmc = capture.bmc.clone().map(|bmc| BmcAdapter::from_capture(node, bmc, Arc::new(SystemClock)));
    run_monitor_once(capture, disks.as_ref(), bmc.as_ref(), false).await
}

async fn run_monitor_once(
    capture: &HardwareCapture,
    disks: Option<&ProxmoxAdapter>,
    bmc: Option<&BmcAdapter>,
    is_in_band: bool,
) -> HardwareReport {
    let node = &capture.node;
    let endpoint = capture.bmc.as_ref().filter(|_| !is_in_band).map(|bmc| match bmc.protocol {
        CapturedProtocol::Redfish => BmcEndpoint::Redfish("its address".to_owned()),
        CapturedProtocol::Ipmi => BmcEndpoint::Ipmi("its address".to_owned()),
    });
    let rules = MonitorRules {
        proxmox: disks.is_some(),
        bmc: true,
        bmc_in_band: is_in_band && bmc.is_some(),
        disks: capture.thresholds.clone(),
        bmc_endpoints: endpoint.into_iter().map(|endpoint| (node.clone(), endpoint)).collect(),
        ..MonitorRules::default()
    };
    let status =
        NodeStatus { online: true, address: None, capacity: None, architecture: None, storages: BTreeMap::new() };
    let nodes = [(node.clone(), status)].into();
    let members =
        ClusterSnapshot { member: node.clone(), cluster: None, quorate: true, nodes, guests: BTreeMap::new() };
    let ports = MonitorPorts {
        disks: disks.map(|disks| disks as &dyn DiskMonitorPort),
        bmcs: bmc.map(|bmc| bmc as &dyn BmcMonitorPort),
        clock: &SystemClock,
    };
    // The readings are dated at the start. The report is too, so that a slow BMC does not make them stale.
    let found = read_monitor_once(ports, &rules, &members).await;
    let mut snapshot = TurnSnapshot::before_first_turn();
    snapshot.observed.hardware = found.hardware;
    snapshot.hardware_report(&rules, AlertSenders::default(), Some(node), found.read_at)
}
