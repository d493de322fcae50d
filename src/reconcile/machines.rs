//! Reads the machines' hardware: parts, locate LEDs and power.
//!
//! Listing parts is slow, so it is done at most once a minute; in between, the last list is reused with its original
//! time. A BMC may take minutes, and so may the SMART data of many disks. Both are read in the background and picked up
//! when they are ready.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::observed::{BmcView, NodeInventories, PartInventory};
use pitlane_model::request::RequestKind;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::time::{Time, age_at};

use super::Ports;
use super::reader::{Reads, observe_one};

/// The minimum time between inventories. More frequent requests can overload a BMC.
pub(crate) const INVENTORY_INTERVAL_MIN: Duration = Duration::from_secs(60);

/// Reads the parts of the nodes in the read plan, from Proxmox and from the BMC.
pub(super) async fn read_inventories(
    ports: &Ports,
    read_plan: &ReadPlan,
    state: &StoredState,
    previous: &Observed,
) -> BTreeMap<NodeName, NodeInventories> {
    let now = ports.clock.now();
    // In reverse, so that each node keeps its first case.
    let cases: &BTreeMap<&NodeName, &Case> = &state.cases.iter().rev().map(|case| (&case.node, case)).collect();
    let answers = read_plan.inventory.iter().map(|node| async move {
        let row = previous.pve.first.last_value().and_then(|snapshot| snapshot.nodes.get(node));
        let since = cases.get(node).and_then(|case| work_reported_done_at(case, state));
        let off = row.is_some_and(|row| !row.online);
        let was_off = previous.inventory.get(node).is_some_and(|seen| seen.proxmox == Seen::NotAsked);
        if let Some(bmc) = ports.bmc.as_ref().filter(|_| was_off && !off) {
            bmc.forget_in_band_inventory(node);
        }

        // Reuse the previous inventory only if it is recent and not older than the technician's "done". If it was read
        // while the node was off, do not reuse it once the node is back.
        let known = previous.inventory.get(node).filter(|seen| {
            age_at(now, seen.asked_at) < INVENTORY_INTERVAL_MIN
                && since.is_none_or(|at| at <= seen.asked_at)
                && (off || seen.proxmox != Seen::NotAsked)
        });
        let mut seen = match known {
            Some(seen) if !is_read_pending(&seen.bmc, seen.asked_at) => seen.clone(),
            Some(seen) => NodeInventories { bmc: read_bmc_inventory(ports, node).await, ..seen.clone() },
            None => read_node_inventories(ports, node, &read_plan.avoided_members, off, now).await,
        };
        if !off && known.is_some_and(|known| is_read_pending(&known.proxmox, known.asked_at)) {
            seen.proxmox = observe_one("Proxmox", ports.pve.read_inventory(node, &read_plan.avoided_members)).await;
        }
        if let Some(previous) = previous.inventory.get(node) {
            keep_list_until_next_is_read(&mut seen.proxmox, &previous.proxmox);
            keep_list_until_next_is_read(&mut seen.bmc, &previous.bmc);
        }
        (node.clone(), seen)
    });
    join_all(answers).await.into_iter().collect()
}

/// An adapter has no list while it reads SMART data, or after a configuration reload. The previous list is used as long
/// as it is fresh.
fn keep_list_until_next_is_read(list: &mut Seen<PartInventory>, previous: &Seen<PartInventory>) {
    if matches!((&*list, previous), (Seen::Unknown { why: PortError::NotYet(_) }, Seen::Known { .. })) {
        *list = previous.clone();
    }
}

/// Whether a list of parts is still being read. That is so if there is no list yet, or if the list is older than the
/// request for it.
fn is_read_pending(list: &Seen<PartInventory>, asked_at: Time) -> bool {
    match list {
        Seen::Known { at, .. } => *at < asked_at,
        Seen::Unknown { why } => matches!(why, PortError::NotYet(_)),
        Seen::NotAsked => false,
    }
}

/// When the technician reported the work as done, including a request that this turn has yet to answer.
fn work_reported_done_at(case: &Case, state: &StoredState) -> Option<Time> {
    let claimed = match &case.phase {
        Phase::HandedOver { claim: Some(claim), .. } | Phase::Proving { claim, .. } => Some(claim.at),
        _ => None,
    };
    let nodes = state
        .requests
        .iter()
        .filter(|request| matches!(&request.ask, RequestKind::Done { case: id, .. } if *id == case.id));
    nodes.map(|request| request.at).chain(claimed).max()
}

async fn read_node_inventories(
    ports: &Ports,
    node: &NodeName,
    avoided_nodes: &BTreeSet<NodeName>,
    is_offline: bool,
    now: Time,
) -> NodeInventories {
    let proxmox = async {
        // Skip a node that is off, because the request would only time out and delay the whole observation.
        if is_offline {
            Seen::<PartInventory>::NotAsked
        } else {
            observe_one("Proxmox", ports.pve.read_inventory(node, avoided_nodes)).await
        }
    };
    let (proxmox, bmc) = tokio::join!(proxmox, read_bmc_inventory(ports, node));
    NodeInventories { asked_at: now, proxmox, bmc }
}

async fn read_bmc_inventory(ports: &Ports, node: &NodeName) -> Seen<PartInventory> {
    match &ports.bmc {
        None => bmc_not_configured_reading(),
        Some(bmc) => observe_one("the BMC", bmc.read_inventory(node)).await,
    }
}

/// Reads the LEDs and power state of the nodes in the read plan.
pub(super) async fn read_bmc_views(
    ports: &Ports,
    read_plan: &ReadPlan,
    state: &StoredState,
    case_needs_bmc: impl Fn(&Case) -> bool,
) -> BTreeMap<NodeName, Seen<BmcView>> {
    let Some(bmc) = &ports.bmc else { return BTreeMap::new() };
    let asks = |node: &&NodeName| {
        state.cases.iter().any(|case| &case.node == *node && case_needs_bmc(case))
            || state.outages.iter().any(|outage| &outage.node == *node)
    };
    let mut reads = Reads::all_at_once();
    for node in read_plan.bmc.iter().filter(asks) {
        reads.add(node.clone(), observe_one("the BMC", bmc.observe_bmc(node)));
    }
    reads.collect().await
}

fn bmc_not_configured_reading<T>() -> Seen<T> {
    PortError::NotConfigured("no BMC is configured; write bmc: {nodes: …}".to_owned()).into()
}
