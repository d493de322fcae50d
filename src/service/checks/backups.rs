//! For `doctor`: lists the backups of every storage as the service would, and reads the privileges of the tokens for
//! Backup Servers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use pitlane_adapters::backup_server::BackupServers;
use pitlane_adapters::pve::{ProxmoxAdapter, ProxmoxOptions};
use pitlane_cli::BackupChecks;
use pitlane_config::ClusterConfig;
use pitlane_model::observed::{BackupDatastore, NodeSurvey};
use pitlane_model::seen::Seen;
use pitlane_ports::{BackupServerPort, Clock, HelperPort, PvePort as _};
use pitlane_reconcile::{BackupListLimit, BackupLister};

use crate::service::backup_servers::build_backup_servers;
use crate::service::wiring;

/// Much shorter than the service waits, because a person is waiting.
const LIST_TIMEOUT: Duration = Duration::from_secs(20);

/// All checks share one, because each list costs a node two seconds of processor time.
pub(super) fn build_backup_lister(config: &ClusterConfig, clock: Arc<dyn Clock>) -> BackupLister {
    let helper = wiring::build_ssh_helper(config, &clock).map(|helper| Arc::new(helper) as Arc<dyn HelperPort>);
    let servers = build_backup_servers(config).ok().flatten();
    BackupLister::new(helper, servers.map(|servers| Arc::new(servers) as Arc<dyn BackupServerPort>), clock)
}

/// Returns `None` if the cluster or its storages cannot be read, which another check reports.
pub(super) async fn probe_backup_storages(
    config: &ClusterConfig,
    lister: &BackupLister,
    clock: Arc<dyn Clock>,
) -> Option<BackupChecks> {
    let servers = build_backup_servers(config).ok()?;
    let options = wiring::proxmox_settings(config.proxmox.as_ref()?).ok()?;
    let options = ProxmoxOptions { has_other_backup_sources: config.helper.is_some() || servers.is_some(), ..options };
    let pve = ProxmoxAdapter::with_https(options, clock).ok()?;
    let nobody = BTreeSet::new();
    let view = pve.observe_cluster(&nobody, &BTreeSet::new(), &nobody).await;
    let node = view.first.last_value()?.member.clone();
    let privileges = view.privileges.last_value()?.clone();
    let mut survey = pve.survey_node(&node, &nobody).await;
    let excess_privileges = match &servers {
        Some(servers) => read_excess_privileges_by_server(servers, &survey).await,
        None => BTreeMap::new(),
    };
    let limit = BackupListLimit::AllUntil(tokio::time::Instant::now() + LIST_TIMEOUT);
    let failed_sources = lister.complete_survey(&mut survey, &node, &privileges, |_| false, limit).await;
    let Seen::Known { value: mut stores, .. } = survey.stores else { return None };
    stores.retain(|_, store| store.backups != Seen::NotAsked);
    Some(BackupChecks { node, privileges, stores, failed_sources, excess_privileges })
}

/// A server that does not answer has no entry; its storages report the failure.
async fn read_excess_privileges_by_server(
    servers: &BackupServers,
    survey: &NodeSurvey,
) -> BTreeMap<String, Vec<String>> {
    let mut datastores: BTreeMap<(&str, u16), &BackupDatastore> = BTreeMap::new();
    for store in survey.stores.last_value().into_iter().flat_map(BTreeMap::values) {
        datastores.extend(store.datastore.iter().map(|it| ((it.server.as_str(), it.port), it)));
    }
    let mut reads = Vec::new();
    for datastore in datastores.into_values() {
        reads.push(async move {
            let excess = servers.read_excess_privileges(datastore, LIST_TIMEOUT / 4).await.ok()?;
            Some((datastore.server.clone(), excess))
        });
    }
    join_all(reads).await.into_iter().flatten().collect()
}
