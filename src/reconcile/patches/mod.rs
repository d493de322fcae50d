//! Keeps the nodes' patch state up to date in the background of the leader's loop. Reading a node runs apt on it and
//! takes seconds, and a BMC may take minutes, so no turn waits for either.

mod schedule;
mod storage;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use futures::future::BoxFuture;
use pitlane_decide::patches::SoftwareReading;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::patches::{FirmwareVersions, PatchSource};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;
use schedule::ReadSchedule;
use storage::NodeReading;
use tokio::sync::Mutex;

use crate::reader::TimeLimit;
use crate::{Ports, Reconciler, TurnInputs, lease};

/// How many nodes are asked at a time over SSH, or BMCs. Proxmox is asked about one, so that a turn finds a free
/// connection to each member.
const READS_AT_ONCE: usize = 4;
const NODES_PER_WRITE: usize = 16;
/// These limits are longer than the adapters' own.
const SOFTWARE_LIMIT: TimeLimit = TimeLimit::EachCall(Duration::from_secs(120));
const FIRMWARE_LIMIT: TimeLimit = TimeLimit::EachCall(Duration::from_secs(480));
/// A BMC's failure is not retried early, because wrong passwords lock its account.
const SOFTWARE_RETRY_AFTER: Duration = Duration::from_secs(300);

/// A turn takes none of these locks.
#[derive(Default)]
pub(super) struct PatchTracker {
    software: Mutex<ReadSchedule>,
    firmware: Mutex<ReadSchedule>,
    /// The time of each node's last reading that was taken over from a turn.
    adopted: Mutex<BTreeMap<NodeName, Time>>,
    /// Locked while the records are changed.
    writing: Mutex<()>,
}

#[derive(Clone, Copy)]
pub(crate) enum PatchTask {
    AdoptTurnReadings,
    ReadSoftware,
    ReadFirmware,
}

impl Reconciler {
    /// Reads and stores the patch state that is due by the cluster's clock. It serves simulated time, in which no
    /// background task runs.
    pub fn refresh_patch_state(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            for task in [PatchTask::AdoptTurnReadings, PatchTask::ReadSoftware, PatchTask::ReadFirmware] {
                self.run_patch_task(task).await;
            }
        })
    }

    pub(crate) fn run_patch_task(&self, task: PatchTask) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let inputs = self.current_inputs();
            let snapshot = Arc::clone(&self.snapshot.borrow());
            let Some(cluster) = snapshot.observed.pve.first.last_value().filter(|cluster| cluster.quorate) else {
                return;
            };
            if snapshot.failing.is_some() || !lease::may_start_action(&*inputs.ports.lease) {
                return;
            }
            let stored = match task {
                PatchTask::AdoptTurnReadings => self.adopt_turn_readings(&inputs.ports, &snapshot, cluster).await,
                PatchTask::ReadSoftware => self.read_due_software(&inputs, &snapshot, cluster).await,
                PatchTask::ReadFirmware => self.read_due_firmware(&inputs, &snapshot, cluster).await,
            };
            if let Err(error) = stored {
                tracing::warn!("the nodes' patch state cannot be stored: {error}");
            }
        })
    }

    /// Uses what the last turn read for a round, so that the round's work shows at once. It also forgets the nodes that
    /// have left the cluster.
    async fn adopt_turn_readings(
        &self,
        ports: &Ports,
        snapshot: &TurnSnapshot,
        cluster: &ClusterSnapshot,
    ) -> Result<(), PortError> {
        let mut adopted = self.patches.adopted.lock().await;
        let mut readings = Vec::new();
        for (node, seen) in &snapshot.observed.software {
            if let Seen::Known { value, at } = seen
                && adopted.insert(node.clone(), *at) != Some(*at)
            {
                readings.push((
                    node.clone(),
                    *at,
                    NodeReading::OfTurn(SoftwareReading::Helper(Box::new(value.clone()))),
                ));
            }
        }
        if readings.is_empty() && snapshot.state.patches.nodes.keys().all(|node| cluster.nodes.contains_key(node)) {
            return Ok(());
        }
        self.store_patch_readings(ports, cluster, readings).await
    }

    async fn read_due_software(
        &self,
        inputs: &Arc<TurnInputs>,
        snapshot: &TurnSnapshot,
        cluster: &ClusterSnapshot,
    ) -> Result<(), PortError> {
        let ports = &inputs.ports;
        let has_key = inputs.rules.rounds.allowed && ports.helper.is_some();
        let (source, at_once) =
            if has_key { (PatchSource::Helper, READS_AT_ONCE) } else { (PatchSource::ProxmoxApi, 1) };
        let mut schedule = self.patches.software.lock().await;
        let mut due = schedule.list_due_nodes(inputs, snapshot, cluster, |stored| {
            let is_usable = stored.software.value.as_ref().is_some_and(|software| software.source == source);
            stored.software.read_at.filter(|_| is_usable && stored.software.failure.is_none())
        });
        // A node that goes down is unknown at once: another cluster may be about to rely on it.
        let known = snapshot.state.patches.nodes.iter().filter(|(_, stored)| stored.software.failure.is_none());
        let offline =
            known.map(|(node, _)| node).filter(|node| cluster.nodes.get(*node).is_some_and(|row| !row.online));
        due.extend(offline.cloned());
        due.sort();
        due.dedup();
        let held = snapshot.state.cases.iter().filter(|case| case.is_holding_node());
        let avoid = held.map(|case| case.node.clone()).filter(|node| *node != cluster.member).collect();
        for nodes in due.chunks(NODES_PER_WRITE) {
            let reads: Vec<_> = nodes.iter().map(|node| read_software(ports, cluster, source, &avoid, node)).collect();
            let readings: Vec<_> = futures::stream::iter(reads).buffer_unordered(at_once).collect().await;
            let outcomes: Vec<_> =
                readings.iter().map(|(node, at, reading)| (node.clone(), *at, reading.is_complete())).collect();
            let stored = self.store_patch_readings(ports, cluster, readings).await;
            for (node, at, is_complete) in outcomes {
                schedule.record_attempt(node, at, (!is_complete || stored.is_err()).then_some(SOFTWARE_RETRY_AFTER));
            }
            stored?;
        }
        Ok(())
    }

    async fn read_due_firmware(
        &self,
        inputs: &Arc<TurnInputs>,
        snapshot: &TurnSnapshot,
        cluster: &ClusterSnapshot,
    ) -> Result<(), PortError> {
        let mut schedule = self.patches.firmware.lock().await;
        let mut due = schedule.list_due_nodes(inputs, snapshot, cluster, |stored| {
            stored.firmware.read_at.filter(|_| stored.firmware.failure.is_none())
        });
        // A BMC answers one request at a time, and a case needs it for power, LEDs and parts.
        due.retain(|node| !snapshot.state.cases.iter().any(|case| case.node == *node && case.is_holding_node()));
        for nodes in due.chunks(NODES_PER_WRITE) {
            let reads: Vec<_> = nodes.iter().map(|node| read_firmware(&inputs.ports, node)).collect();
            let readings: Vec<_> = futures::stream::iter(reads).buffer_unordered(READS_AT_ONCE).collect().await;
            for (node, at, _) in &readings {
                schedule.record_attempt(node.clone(), *at, None);
            }
            self.store_patch_readings(&inputs.ports, cluster, readings).await?;
        }
        Ok(())
    }
}

async fn read_software(
    ports: &Ports,
    cluster: &ClusterSnapshot,
    source: PatchSource,
    avoided_nodes: &BTreeSet<NodeName>,
    node: &NodeName,
) -> (NodeName, Time, NodeReading) {
    let at = ports.clock.now();
    let answer = match (&ports.helper, source) {
        _ if !cluster.is_online(node) => Err("the node is offline".to_owned()),
        (Some(helper), PatchSource::Helper) => SOFTWARE_LIMIT
            .wait_for(node.as_str(), helper.read_software(node))
            .await
            .flatten()
            .map(|software| SoftwareReading::Helper(Box::new(software)))
            .map_err(|why| format!("pitlane-work: {why}")),
        _ => SOFTWARE_LIMIT
            .wait_for(node.as_str(), ports.pve.read_package_versions(node, avoided_nodes))
            .await
            .flatten()
            .map(SoftwareReading::ProxmoxApi)
            .map_err(|why| format!("hand.work_key is not configured, and Proxmox's API fails: {why}")),
    };
    (node.clone(), at, NodeReading::Software(answer))
}

async fn read_firmware(ports: &Ports, node: &NodeName) -> (NodeName, Time, NodeReading) {
    let at = ports.clock.now();
    let answer: Option<Result<FirmwareVersions, PortError>> = match &ports.bmc_monitor {
        Some(bmcs) => Some(FIRMWARE_LIMIT.wait_for("the BMC", bmcs.read_firmware(node)).await.flatten()),
        None => None,
    };
    let answer = match answer {
        None | Some(Err(PortError::NotConfigured(_))) => {
            Err("no BMC is configured; see docs/reference/hardware-monitoring.md#connect-a-bmc".to_owned())
        }
        Some(answer) => answer.map_err(|why| format!("BMC: {why}")),
    };
    (node.clone(), at, NodeReading::Firmware(answer))
}
