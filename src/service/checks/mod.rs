//! The checks of outside systems that the commands `doctor` and `config check --send` run. The checks run concurrently.
//! They change nothing, except that `config check --send` sends test notices.

mod backups;
mod bmc;
mod design;
mod fan_watch;
mod inspection;
mod names;
mod node_readings;
mod proxmox_api;
mod reachability;
mod restore_script;
mod sensors;
mod update_script;
mod verdicts;

use std::collections::BTreeSet;
use std::sync::Arc;

pub(crate) use bmc::{TemporaryDir, build_temporary_adapter, test_bmc_logins};
pub(crate) use inspection::{probe_pin_states_by_server, read_cluster_snapshot};
use pitlane_adapters::pve::ProxmoxAdapter;
use pitlane_cli::{ConnectionTestResults, Diagnosis, SystemChecks, TicketCheckResult};
use pitlane_config::ClusterConfig;
use pitlane_decide::REQUIRED_PRIVILEGES;
use pitlane_model::api::rights::{CephRights, TokenRights};
use pitlane_model::ids::NodeName;
use pitlane_model::observed::HelperVersion;
use pitlane_model::rules::CephSetup;
use pitlane_model::seen::{PortError, Seen};
use pitlane_ports::{CephPort as _, Clock};
pub(crate) use reachability::test_monitoring_servers;

use super::{notify, tickets, wiring};

pub(crate) async fn test_connections(config: &ClusterConfig, clock: Arc<dyn Clock>) -> ConnectionTestResults {
    let (channels, mut systems, ceph_through_helper, alertmanager, design) = tokio::join!(
        notify::send_test_notices(config),
        probe_outside_systems(config, clock.clone()),
        probe_ceph_through_helper(config, clock.clone()),
        reachability::probe_alertmanagers_if_configured(config, clock.clone()),
        design::read_cluster_design(config, clock.clone()),
    );
    systems.ceph_rights = systems.ceph_rights.or(ceph_through_helper);
    ConnectionTestResults { systems, channels, alertmanager, design }
}

pub(crate) async fn diagnose_systems(config: &ClusterConfig, clock: Arc<dyn Clock>) -> Diagnosis {
    let lister = backups::build_backup_lister(config, clock.clone());
    let (
        systems,
        reachability,
        proxmox_api,
        session_hint,
        pins,
        relay_pins,
        unrouted_alerts,
        backups,
        customer_list,
        mut names,
        restore_scripts,
        update_scripts,
    ) = tokio::join!(
        probe_outside_systems(config, clock.clone()),
        reachability::probe_reachability_of_systems(config, clock.clone()),
        proxmox_api::probe_proxmox_api(config, clock.clone()),
        super::identity_providers::suggest_offline_access(config),
        probe_pin_states_by_server(config, clock.clone()),
        inspection::probe_relay_pin_states(config),
        inspection::find_unrouted_alert_names(config, clock.clone()),
        backups::probe_backup_storages(config, &lister, clock.clone()),
        reachability::probe_customer_list_url(config),
        names::fetch_proxmox_names(config, clock.clone()),
        restore_script::probe_restore_scripts(config),
        update_script::probe_update_scripts(config, clock.clone()),
    );
    // A verdict's readings have only seconds, so they must not compete with the other checks for the nodes' processors.
    let judged = verdicts::judge_online_nodes(config, &lister, clock).await;

    let (customer_list, customers) = customer_list.map(|(table, notes, names)| ((table, notes), names)).unzip();
    names.customers = customers.flatten();
    Diagnosis {
        systems,
        reachability,
        judged,
        proxmox_api,
        session_hint,
        pins,
        relay_pins,
        unrouted_alerts,
        backups,
        customer_list,
        names,
        restore_scripts,
        update_scripts,
    }
}

async fn probe_outside_systems(config: &ClusterConfig, clock: Arc<dyn Clock>) -> SystemChecks {
    let (token_rights, ceph_rights, helpers, sensors, fan_watch, tickets) = tokio::join!(
        fetch_proxmox_token_rights(config, clock.clone()),
        probe_ceph_key(config, clock.clone()),
        fetch_helper_versions(config, clock.clone()),
        sensors::query_sensor_coverage(config, clock.clone()),
        fan_watch::read_fan_watch(config, clock.clone()),
        tickets::probe_ticket_system_setup(config, clock.clone()),
    );
    let tickets = tickets.map(|report| TicketCheckResult { saw: report.confirmed, lacks: report.problems });
    SystemChecks { token_rights, ceph_rights, helpers, sensors, fan_watch, tickets }
}

/// Queries the token's privileges. Returns `None` if no Proxmox cluster is configured.
async fn fetch_proxmox_token_rights(
    config: &ClusterConfig,
    clock: Arc<dyn Clock>,
) -> Option<Result<TokenRights, PortError>> {
    let proxmox = config.proxmox.as_ref()?;
    let request = async {
        let unfit = |why: String| PortError::NotConfigured(why);
        let settings = wiring::proxmox_settings(proxmox).map_err(|stop| unfit(stop.to_string()))?;
        let pve = ProxmoxAdapter::with_https(settings, clock).map_err(|e| unfit(e.to_string()))?;
        let mut rights = TokenRights::from_privileges(&pve.fetch_privileges().await?, &REQUIRED_PRIVILEGES);
        if config.rules.are_backup_privileges_accepted() {
            rights.allow_backup_privileges();
        }
        if config.rules.maintenance_api {
            rights.allow_maintenance_privilege();
        }
        Ok(rights)
    };
    Some(request.await)
}

/// Tests the key of `ceph.client` without changing anything. Returns `None` if pitlane uses none in this cluster.
async fn probe_ceph_key(config: &ClusterConfig, clock: Arc<dyn Clock>) -> Option<Result<CephRights, PortError>> {
    let client = config.ceph.client.as_ref().filter(|_| config.rules.ceph == CephSetup::Hyperconverged)?;
    let ceph = wiring::build_ceph_client(config, &clock)?;
    Some(ceph.probe_capabilities().await.map(|found| CephRights { key: client.name.clone(), ..found }))
}

async fn probe_ceph_through_helper(
    config: &ClusterConfig,
    clock: Arc<dyn Clock>,
) -> Option<Result<CephRights, PortError>> {
    if !config.rules.ceph_through_helper {
        return None;
    }
    Some(match wiring::build_ceph_client(config, &clock)?.observe_ceph(&BTreeSet::new()).await {
        Seen::Unknown { why } => Err(why),
        _ => Ok(CephRights { key: "client.admin".to_owned(), through_helper: true, ..CephRights::default() }),
    })
}

/// Asks every member for the version of its helper. The loop uses the first helper that responds, so a missing one
/// would otherwise go unnoticed until it is needed.
async fn fetch_helper_versions(
    config: &ClusterConfig,
    clock: Arc<dyn Clock>,
) -> Vec<(NodeName, Result<HelperVersion, PortError>)> {
    match wiring::build_ssh_helper(config, &clock) {
        Some(helper) => helper.installed_versions().await,
        None => Vec::new(),
    }
}
