//! For `doctor`: judges every online node as a drain would, and keeps the readings that other findings need.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use pitlane_adapters::store::SqlStore;
use pitlane_cli::JudgedCluster;
use pitlane_config::ClusterConfig;
use pitlane_decide::cluster_needs::ClusterDesign;
use pitlane_model::ids::NodeName;
use pitlane_model::observation::Observed;
use pitlane_model::seen::PortError;
use pitlane_model::state::StoredState;
use pitlane_ports::{Clock, PvePort};
use pitlane_reconcile::{BackupLister, Reconciler};

use super::node_readings::describe_skipped_checks;
use crate::service::standalone::build_standalone_ports;
use crate::service::store_handles::StoreHandles;

const SURVEY_TIMEOUT: Duration = Duration::from_secs(10);
/// Every survey has all members, and those that run together ask them once.
const SURVEYS_AT_ONCE: usize = 8;

/// Open cases are left out: they decide whether a node may leave, but not whether it can be judged.
pub(super) async fn judge_online_nodes(
    config: &ClusterConfig,
    lister: &BackupLister,
    clock: Arc<dyn Clock>,
) -> JudgedCluster {
    let mut judged = JudgedCluster::default();
    if config.proxmox.is_some() {
        judged.failure = add_verdicts_and_readings(&mut judged, config, lister, clock).await.err();
    }
    judged
}

async fn add_verdicts_and_readings(
    judged: &mut JudgedCluster,
    config: &ClusterConfig,
    lister: &BackupLister,
    clock: Arc<dyn Clock>,
) -> Result<(), PortError> {
    let memory = StoreHandles::from_sqlite(&SqlStore::in_memory(clock.clone()), None);
    let mut ports = build_standalone_ports(config, memory).map_err(|why| PortError::NotConfigured(why.to_string()))?;
    ports.shared_links = Some(Arc::default());
    let pve = ports.pve.clone();
    let reconciler = Reconciler::new(ports, config.rules.clone(), Arc::default());

    let nobody = BTreeSet::new();
    let no_guests = BTreeSet::new();
    let view = pve.observe_cluster(&nobody, &no_guests, &nobody).await;
    judged.privileges = view.privileges.last_value().cloned();
    let overview = Observed { pve: view, ..Observed::empty_at(clock.now()) };
    if let Some(why) = overview.cluster_read_error() {
        return Err(why);
    }
    let Some(cluster) = overview.pve.first.last_value() else { return Ok(()) };

    let (online, offline) = cluster.nodes.keys().cloned().partition(|node| cluster.is_online(node));
    judged.offline_nodes = offline;
    judged.endpoint_failures = find_endpoint_failures(&*pve, &online).await;

    let state = StoredState::default();
    let mut ceph = None;
    let mut machines = BTreeMap::new();
    for batch in Vec::from_iter(&online).chunks(SURVEYS_AT_ONCE) {
        // If a storage hangs, the verdict reads its own survey without waiting for it.
        let surveys = batch.iter().map(|node| reconciler.prefetch_survey(node, lister, judged.privileges.as_ref()));
        let _ = tokio::time::timeout(SURVEY_TIMEOUT, join_all(surveys)).await;

        // One node at a time: Ceph's client runs one command at once, and sshd drops too many simultaneous logins.
        for node in batch.iter().copied() {
            let (observed, assessed) = reconciler.observe_and_assess_node(node, &no_guests, &state).await?;
            judged.verdicts.push(assessed.verdict);
            ceph = ceph.or_else(|| observed.ceph.last_value().cloned());
            let machine = observed.surveys.get(node).and_then(|survey| survey.machines.get(node));
            machines.extend(machine.map(|machine| (node.clone(), machine.clone())));
        }
    }

    judged.skipped_checks = describe_skipped_checks(&machines);
    let layout = pve.read_cluster_layout(&nobody).await.ok();
    judged.design = layout.map(|layout| ClusterDesign { cluster: cluster.clone(), layout, ceph });
    Ok(())
}

/// In a large cluster the verdicts ask only the first few endpoints.
async fn find_endpoint_failures(pve: &dyn PvePort, nodes: &BTreeSet<NodeName>) -> BTreeMap<NodeName, PortError> {
    let mut tests = Vec::new();
    for node in nodes {
        tests.push(async move { Some((node.clone(), pve.find_endpoint_failure(node).await?)) });
    }
    join_all(tests).await.into_iter().flatten().collect()
}
