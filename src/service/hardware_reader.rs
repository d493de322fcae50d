//! Reads the hardware monitor's sources for a command, because only the service runs the monitor itself.

use std::collections::BTreeSet;
use std::io::Write as _;
use std::sync::Arc;
use std::time::{Duration, Instant};

use pitlane_adapters::pve::{ProxmoxAdapter, ProxmoxOptions};
use pitlane_adapters::store::SqlStore;
use pitlane_cli::{CliError, CliExit};
use pitlane_config::ClusterConfig;
use pitlane_model::alert::AlertEpisode;
use pitlane_model::ids::NodeName;
use pitlane_model::message::message;
use pitlane_model::text::sanitize::{join_into_one_line, sanitize_for_terminal};
use pitlane_ports::Clock;
use pitlane_reconcile::{Ports, read_monitor_once};
use tokio::sync::Mutex;

use super::checks::{TemporaryDir, build_temporary_adapter};
use super::standalone::build_standalone_ports;
use super::store_handles::StoreHandles;
use super::{SystemClock, command_failed_error, wiring};

/// Reading the BMCs is slow, so a reading serves for this long. A command that works longer reads again.
pub(super) const READING_VALID_FOR: Duration = Duration::from_secs(60);

/// A verdict does not wait for a node's first list of sensors, which can take minutes. The node finishes it anyway,
/// so a later command finds it.
const IN_BAND_READ_TIMEOUT: Duration = Duration::from_secs(15);

pub(super) struct HardwareReader {
    config: ClusterConfig,
    state: Mutex<ReaderState>,
}

#[derive(Default)]
struct ReaderState {
    /// Kept from one reading to the next, because a BMC has few sessions.
    ports: Option<(Ports, TemporaryDir)>,
    read_at: Option<Instant>,
    alerts: Vec<AlertEpisode>,
    reported_unread: BTreeSet<NodeName>,
}

impl HardwareReader {
    pub(super) fn new(config: ClusterConfig) -> Self {
        Self { config, state: Mutex::default() }
    }

    /// The alerts that fire; none if the monitor is not configured. It warns once of each node that it cannot read.
    ///
    /// # Errors
    /// The configuration is invalid, or the cluster's members cannot be read.
    pub(super) async fn read_unless_recent(&self) -> Result<Vec<AlertEpisode>, CliError> {
        let rules = &self.config.rules.monitor;
        let state = &mut *self.state.lock().await;
        let is_recent = state.read_at.is_some_and(|at| at.elapsed() < READING_VALID_FOR);
        let Some(proxmox) = self.config.proxmox.as_ref().filter(|_| rules.is_enabled() && !is_recent) else {
            return Ok(state.alerts.clone());
        };
        let (ports, _) = match &mut state.ports {
            Some(ports) => ports,
            none => none.insert(build_monitor_ports(&self.config, wiring::proxmox_settings(proxmox)?)?),
        };
        let nobody = Default::default();
        let view = ports.pve.observe_cluster(&nobody, &Default::default(), &nobody).await;
        let unseen =
            || CliError::new(CliExit::Unseen, message!("the cluster cannot be read; [pitlane doctor] says why"));
        let found = read_monitor_once(ports.for_monitor(), rules, view.first.last_value().ok_or_else(unseen)?).await;
        for (node, why) in found.unread_nodes.iter().filter(|(node, _)| state.reported_unread.insert((*node).clone())) {
            let warning = format!("Warning: {node} may have a fault, because its hardware cannot be read: {why}.");
            // Ignore write errors: the reader may have closed the pipe.
            let _ = writeln!(std::io::stderr(), "{}", sanitize_for_terminal(&join_into_one_line(&warning)));
        }
        state.alerts = merge_readings(std::mem::take(&mut state.alerts), found.alerts, found.unread_nodes.is_empty());
        state.read_at = Some(Instant::now());
        Ok(state.alerts.clone())
    }
}

/// An alert that still fires keeps its start. One that is missing has ended only if every source could be read.
fn merge_readings(mut earlier: Vec<AlertEpisode>, found: Vec<AlertEpisode>, is_complete: bool) -> Vec<AlertEpisode> {
    let is_among =
        |alert: &AlertEpisode, all: &[AlertEpisode]| all.iter().any(|other| other.fingerprint == alert.fingerprint);
    earlier.retain(|alert| !is_complete || is_among(alert, &found));
    let new: Vec<AlertEpisode> = found.into_iter().filter(|alert| !is_among(alert, &earlier)).collect();
    earlier.extend(new);
    earlier
}

fn build_monitor_ports(config: &ClusterConfig, proxmox: ProxmoxOptions) -> Result<(Ports, TemporaryDir), CliError> {
    let clock: Arc<dyn Clock> = Arc::new(SystemClock);
    let pve = ProxmoxAdapter::with_https(proxmox, clock.clone()).map_err(|e| command_failed_error("proxmox", e))?;
    let pve = Arc::new(pve);
    let (mut bmcs, directory) =
        build_temporary_adapter(&config.bmc.nodes, &config.rules.recovery.machines, clock.clone())
            .map_err(|e| command_failed_error("bmc", e))?;
    if config.rules.monitor.bmc_in_band {
        bmcs = bmcs.with_in_band_reads(wiring::build_in_band_access(config, IN_BAND_READ_TIMEOUT));
    }
    let memory = StoreHandles::from_sqlite(&SqlStore::in_memory(clock), None);
    let ports = Ports {
        pve: pve.clone(),
        disk_monitor: Some(pve),
        bmc_monitor: Some(Arc::new(bmcs)),
        ..build_standalone_ports(config, memory)?
    };
    Ok((ports, directory))
}
