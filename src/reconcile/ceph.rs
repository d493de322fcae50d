//! Reads Ceph, and checks a configuration which declares that the nodes run none.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_decide::ReadShortcuts;
use pitlane_model::ids::{HostName, NodeName, OsdId};
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::observed::{CephView, OkToStop};
use pitlane_model::rules::{CephSetup, Rules};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::time::Time;
use pitlane_ports::CephPort;

use super::Ports;
use super::observe::{SOURCE_TIMEOUT, timed_out_reading};

/// Nodes rarely gain OSDs, and the remains of a removed Ceph take five seconds to fail.
const DETECTION_REUSED_FOR: Duration = Duration::from_secs(60);
/// How old a reading of Ceph may be in a turn that only continues migrations.
const VIEW_REUSED_FOR: Duration = Duration::from_secs(7);

pub(super) fn require_ceph(ports: &Ports) -> Result<&dyn CephPort, PortError> {
    ports.ceph.as_deref().ok_or_else(no_access_error)
}

fn no_access_error() -> PortError {
    let why = "it needs ceph: {setup: hyperconverged} and the root helper, which pitlane init sets up";
    PortError::NotConfigured(why.to_owned())
}

/// The state of Ceph, and its answers on which OSDs may stop.
pub(super) struct CephReadings {
    pub ceph: Seen<CephView>,
    pub ok_to_stop: BTreeMap<HostName, Seen<OkToStop>>,
    pub may_stop: BTreeMap<NodeName, Seen<OkToStop>>,
}

pub(super) fn find_recent_view(previous: &Observed, needed_at: Time) -> Option<&Seen<CephView>> {
    Some(&previous.ceph).filter(|view| view.fresh_value(needed_at, VIEW_REUSED_FOR).is_ok())
}

pub(super) async fn observe_ceph(
    ports: &Ports,
    rules: &Rules,
    read_plan: &ReadPlan,
    state: &StoredState,
    shortcuts: &ReadShortcuts,
    recent_view: Option<&Seen<CephView>>,
) -> CephReadings {
    let (Some(ceph), CephSetup::Hyperconverged) = (&ports.ceph, rules.ceph) else {
        let ceph = no_access_error().into();
        return CephReadings { ceph, ok_to_stop: BTreeMap::new(), may_stop: BTreeMap::new() };
    };

    let avoid = &read_plan.avoided_members;
    let deadline = tokio::time::Instant::now() + SOURCE_TIMEOUT;
    let view = match recent_view.filter(|_| shortcuts.may_reuse_ceph) {
        Some(view) => view.clone(),
        None => tokio::time::timeout_at(deadline, ceph.observe_ceph(avoid))
            .await
            .unwrap_or_else(|_| timed_out_reading("Ceph")),
    };

    let mut ok_to_stop = BTreeMap::new();
    let mut may_stop = BTreeMap::new();
    if let Some(seen) = view.last_value() {
        let judged = &read_plan.nodes - &shortcuts.unjudged_nodes;
        for (node, host) in judged.iter().filter_map(|node| Some((node, seen.hosts.get(node)?))) {
            let mut osds = osds_of_other_cases(state, node, seen);
            let check = async {
                if osds.is_empty() {
                    return ceph.check_host_ok_to_stop(host, seen, avoid).await;
                }
                osds.extend(seen.osds_on_host(host).map(|(id, _)| *id));
                ceph.check_osds_ok_to_stop(&osds, seen, avoid).await
            };
            // `ok-to-stop` hangs if Ceph has no manager. Give it a separate timeout, so that the state already read
            // from the monitors is kept.
            let answer = match tokio::time::timeout_at(deadline, check).await {
                Ok(answer) => answer,
                Err(_) => timed_out_reading("Ceph's manager"),
            };
            ok_to_stop.insert(host.clone(), answer);
        }
        for (node, osds) in &read_plan.osds {
            let osds = osds.union(&osds_of_other_cases(state, node, seen)).copied().collect();
            let answer = match tokio::time::timeout_at(deadline, ceph.check_osds_ok_to_stop(&osds, seen, avoid)).await {
                Ok(answer) => answer,
                Err(_) => timed_out_reading("Ceph's manager"),
            };
            may_stop.insert(node.clone(), answer);
        }
    }
    CephReadings { ceph: view, ok_to_stop, may_stop }
}

/// Returns the OSDs on nodes that other cases have handed over or are about to hand over. These OSDs are still up, but
/// may stop right after Ceph has answered `ok-to-stop`.
fn osds_of_other_cases(state: &StoredState, node: &NodeName, ceph: &CephView) -> BTreeSet<OsdId> {
    let others = state.cases.iter().filter(|case| &case.node != node && case.is_holding_node());
    let taken = others.flat_map(|case| match (&case.in_place, ceph.hosts.get(&case.node)) {
        (Some(parts), _) => parts.osds.iter().copied().filter(|id| ceph.osds.contains_key(id)).collect(),
        (None, Some(host)) => ceph.osds_on_host(host).map(|(id, _)| *id).collect::<Vec<OsdId>>(),
        (None, None) => Vec::new(),
    });
    taken.collect()
}

/// Whether Ceph needs the nodes that are being judged, although the configuration says that they run none.
pub(super) async fn detect_undeclared_ceph(
    ports: &Ports,
    rules: &Rules,
    read_plan: &ReadPlan,
    previous: &Observed,
) -> BTreeMap<NodeName, Seen<bool>> {
    if rules.ceph == CephSetup::Hyperconverged {
        return BTreeMap::new();
    }

    let mut nodes = read_plan.nodes.clone();
    if read_plan.whole_cluster.is_some_and(|reads| reads.for_plan) {
        nodes.extend(previous.pve.first.last_value().iter().flat_map(|cluster| cluster.nodes.keys().cloned()));
    }

    let now = ports.clock.now();
    let mut readings = previous.runs_ceph.clone();
    readings.retain(|node, seen| nodes.contains(node) && seen.fresh_value(now, DETECTION_REUSED_FOR).is_ok());
    nodes.retain(|node| !readings.contains_key(node));
    if nodes.is_empty() {
        return readings;
    }

    let detection = ports.pve.detect_ceph_on_nodes(&nodes, &read_plan.avoided_members);
    let Ok(mut answers) = tokio::time::timeout(SOURCE_TIMEOUT, detection).await else {
        readings.extend(nodes.into_iter().map(|node| (node, timed_out_reading("Proxmox"))));
        return readings;
    };
    for node in nodes {
        let seen = match answers.remove(&node) {
            Some(Ok(runs_ceph)) => Seen::known(runs_ceph, now),
            Some(Err(error)) => error.into(),
            None => Seen::NotAsked,
        };
        readings.insert(node, seen);
    }
    readings
}
