//! Reads what a stop or a start of the whole cluster needs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use pitlane_model::api::cluster_stop::StopPreview;
use pitlane_model::cluster_stop::StopOptions;
use pitlane_model::ids::NodeName;
use pitlane_model::observation::{Observed, ReadPlan, WholeClusterReads};
use pitlane_model::observed::{ClusterSnapshot, WholeClusterReadings};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::wait::{AccessWait, Wait};

use super::observe::observe_all;
use super::reader::{Reader, Reads, SOURCE_TIMEOUT, TimeLimit};
use super::storage_readings::read_layout_and_addresses;
use super::{Ports, Reconciler, TurnInputs};

/// A node that is off delays every turn by this time.
const READ_TIMEOUT: Duration = Duration::from_secs(8);
const SETUP_REREAD_AFTER: Duration = Duration::from_secs(60);
const GUESTS_AT_ONCE: usize = 16;
/// The first observation finds the members, and the guests of a large cluster take two more.
const OBSERVATIONS_PER_PREVIEW_MAX: usize = 3;

/// The members and guests to ask about are those of `previous`, so that this runs beside the other reads.
pub(super) async fn read_whole_cluster(
    ports: &Ports,
    read_plan: &ReadPlan,
    state: &StoredState,
    previous: &Observed,
) -> WholeClusterReadings {
    let Some(reads) = read_plan.whole_cluster else { return WholeClusterReadings::default() };
    let limit = TimeLimit::for_all_calls(READ_TIMEOUT);
    let reader = ports.reader_with(limit);
    // No battery runs out during a start, and no guest starts on a node that is not read.
    let activity_timeout = if reads.for_start { SOURCE_TIMEOUT } else { READ_TIMEOUT };
    let activity_reader = ports.reader_with(TimeLimit::for_all_calls(activity_timeout));
    let cluster = previous.pve.first.last_value();

    let mut nodes: BTreeSet<&NodeName> =
        state.stop_in_force().iter().flat_map(|stop| stop.scope.nodes.keys()).collect();
    if let Some(cluster) = cluster {
        // A member that corosync has lost may still run guests.
        nodes.extend(cluster.nodes.keys().filter(|node| reads.for_plan || cluster.is_online(node)));
    }

    let mut activities = Reads::all_at_once();
    let mut qemu_states = Reads::all_at_once();
    let mut storages = Reads::all_at_once();
    for node in nodes {
        activities.add(node.clone(), activity_reader.read(node.as_str(), ports.pve.read_node_activity(node)));
        if reads.for_plan {
            qemu_states.add(node.clone(), reader.read(node.as_str(), ports.pve.read_qemu_states(node)));
        }
        if reads.for_start {
            storages.add(node.clone(), read_storages_unless_they_hang(ports, reader, node, &previous.whole_cluster));
        }
    }

    let configuration = async {
        match cluster {
            Some(cluster) if reads.for_plan => read_configuration(ports, limit, cluster, &previous.whole_cluster).await,
            _ => WholeClusterReadings::default(),
        }
    };
    let (nodes, qemu_states, inactive_storages, configuration) =
        tokio::join!(activities.collect(), qemu_states.collect(), storages.collect(), configuration);
    WholeClusterReadings { nodes, qemu_states, inactive_storages, ..configuration }
}

/// The list probes each dead share for up to 10 s. Asking in every turn would occupy all workers of the node's API.
async fn read_storages_unless_they_hang(
    ports: &Ports,
    reader: Reader<'_>,
    node: &NodeName,
    previous: &WholeClusterReadings,
) -> Seen<BTreeSet<String>> {
    match previous.inactive_storages.get(node) {
        Some(late @ Seen::Unknown { why: PortError::TooSlow(_) }) if has_answered(node, previous) => late.clone(),
        _ => reader.read(node.as_str(), ports.pve.read_inactive_storages(node, &BTreeSet::new())).await,
    }
}

/// Guests that are not read before the deadline are read by the next observation.
async fn read_configuration(
    ports: &Ports,
    limit: TimeLimit,
    cluster: &ClusterSnapshot,
    previous: &WholeClusterReadings,
) -> WholeClusterReadings {
    let reader = ports.reader_with(limit);
    let nobody = BTreeSet::new();
    let mut setups = Reads::at_once(GUESTS_AT_ONCE);
    for (id, guest) in &cluster.guests {
        if (cluster.is_online(&guest.node) || has_answered(&guest.node, previous)) && !guest.template {
            let call = ports.pve.read_guest_setup(*id, guest, &nobody);
            setups
                .add(*id, reader.reuse_or_read(previous.setups.get(id), SETUP_REREAD_AFTER, guest.node.as_str(), call));
        }
    }

    let at = ports.clock.now();
    let layout = limit.wait_for("Proxmox", Box::pin(read_layout_and_addresses(ports, cluster, &nobody)));
    let (layout, setups) = tokio::join!(layout, setups.collect());
    let (layout, node_addresses) = match layout.flatten() {
        Ok((layout, addresses)) => (Seen::known(layout, at), addresses),
        Err(error) => (error.into(), BTreeMap::new()),
    };
    WholeClusterReadings { setups, layout, node_addresses, ..WholeClusterReadings::default() }
}

fn has_answered(node: &NodeName, readings: &WholeClusterReadings) -> bool {
    matches!(readings.nodes.get(node), Some(Seen::Known { .. }))
}

impl Reconciler {
    pub(crate) async fn observe_and_preview_stop(&self, options: StopOptions) -> Result<StopPreview, PortError> {
        let inputs = self.current_inputs();
        let TurnInputs { ports, rules } = &*inputs;
        // Leave Alertmanager out: a stop needs no alerts, and polling them would write to the store.
        let ports = &Ports { alarms: None, ..ports.for_reading() };
        let state = self.store_cache.load_state(ports).await?;
        let whole_cluster = Some(WholeClusterReads { for_plan: true, for_start: false });
        let read_plan = ReadPlan { whole_cluster, ..ReadPlan::default() };

        let last_turn = Arc::clone(&self.snapshot.borrow());
        let mut observed = observe_all(ports, rules, &read_plan, &state, &last_turn.observed).await?;
        for _ in 1..OBSERVATIONS_PER_PREVIEW_MAX {
            let preview = pitlane_decide::preview_cluster_stop(options, &state, &observed, rules);
            if !lacks_readings(&preview) {
                return Ok(preview);
            }
            observed = observe_all(ports, rules, &read_plan, &state, &observed).await?;
        }
        Ok(pitlane_decide::preview_cluster_stop(options, &state, &observed, rules))
    }
}

fn lacks_readings(preview: &StopPreview) -> bool {
    let StopPreview::Plan(plan) = preview else { return false };
    plan.obstacles.iter().any(|wait| matches!(wait, Wait::Access(AccessWait::CannotSee { .. })))
}
