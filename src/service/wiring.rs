//! Builds the adapter for each port from the configuration.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use pitlane_adapters::alertmanager::{self, AlertFilter, Alertmanagers, AlertmanagersConfig, SharedDirectory};
use pitlane_adapters::bmc::{
    BmcAdapter, BmcConfig, IdentitySettings, InBandAccess, IpmiConfig, PowerLogin, RedfishConfig,
};
use pitlane_adapters::ceph::{self, CephClient, CephProgram, CephRunner, CephThroughHelper};
use pitlane_adapters::helper::{self, HelperConfig, SharedConnections, SshHelper, SshRestoreScript};
use pitlane_adapters::pve::{self, ApiToken, DiscoveryTrust, ProxmoxAdapter, TlsTrust};
use pitlane_adapters::sensors::{PrometheusClient, PrometheusConfig};
use pitlane_adapters::tickets::{JobLinkTickets, TeamTickets};
use pitlane_cli::CliError;
use pitlane_config::{BmcNode, ClusterConfig, HelperMemberSettings, ProxmoxSettings};
use pitlane_model::api::job_sheet::JobSheetSettings;
use pitlane_model::ids::{ClusterName, NodeName};
use pitlane_net::tls::NodeTrust;
use pitlane_ports::{
    AlarmPort, BackupServerPort, BmcMonitorPort, BmcPort, CephPort, Clock, DiskMonitorPort, HelperPort, LetterPorts,
    RestorePort, SensorPort,
};
use pitlane_reconcile::Ports;

use super::connection::{build_client_certificate, build_http_auth, build_tls_trust};
use super::store_handles::StoreHandles;
use super::tickets::{self, TicketSetup};
use super::{ClusterContext, command_failed_error, usage_error};

pub(super) const SSH_PROGRAM: &str = "/usr/bin/ssh";
/// The timeout of one call to a member's helper; a healthy one responds within two seconds.
pub(super) const HELPER_CALL_TIMEOUT: Duration = Duration::from_secs(20);
/// The timeout of one helper request across all members that it tries. Shorter than the loop's deadline for a step.
const HELPER_REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// The adapters for all external systems. They last until the configuration is reloaded, and are shared by the
/// cluster's successive loops.
pub(crate) struct Adapters {
    /// The ports to all outside systems. Their store handles work without the lease.
    ports: Ports,
    tickets: TicketSetup,
    jobs: JobSheetSettings,
    pub bmcs: Option<Arc<BmcAdapter>>,
}

impl Adapters {
    /// The ports for a loop that writes through `store_handles` and under their lease.
    pub(crate) fn ports_with_store(&self, store_handles: &StoreHandles) -> Ports {
        Ports {
            tickets: Arc::new(JobLinkTickets {
                tickets: self.tickets.build_ticket_port(store_handles.board.clone()),
                jobs: self.jobs.clone(),
                archive: store_handles.archive.clone(),
            }),
            store: store_handles.store.clone(),
            fleet: store_handles.fleet.clone(),
            lease: store_handles.lease.clone(),
            ..self.ports.clone()
        }
    }

    pub(crate) fn letter_ports(&self) -> Option<Arc<LetterPorts>> {
        self.ports.mailing.clone()
    }

    /// The router of the ticket system's webhook; empty if none is configured.
    pub(crate) fn ticket_webhook_router(&self) -> axum::Router {
        self.tickets.hook.clone()
    }

    /// The external ticket system, if it is one whose configuration can be checked.
    pub(crate) fn ticket_system(&self) -> Option<Arc<TeamTickets>> {
        self.tickets.ticket_system.clone()
    }
}

/// `previous_bmcs` is the adapter that a reload replaces.
///
/// # Errors
/// The configuration is invalid. The external systems need not be reachable.
pub(crate) fn build_adapters(
    config: &ClusterConfig,
    context: &ClusterContext,
    previous_bmcs: Option<&BmcAdapter>,
) -> Result<Adapters, CliError> {
    let stored = &context.stored;
    let clock = context.clock.clone();
    let board = stored.board.clone();
    let tickets = tickets::build_ticket_setup(
        config,
        board.clone(),
        stored.archive.clone(),
        clock.clone(),
        context.wake.clone(),
    )?;
    let proxmox = config.proxmox.as_ref().ok_or_else(|| {
        usage_error("no cluster is configured; add proxmox: {endpoints: …, token_file: …} to the configuration")
    })?;
    let backup_servers = super::backup_servers::build_backup_servers(config)?;
    let has_other_backup_sources = config.helper.is_some() || backup_servers.is_some();
    let options = pve::ProxmoxOptions { has_other_backup_sources, ..proxmox_settings(proxmox)? };
    let pve = ProxmoxAdapter::with_https(options, clock.clone()).map_err(|e| command_failed_error("proxmox", e))?;
    // One adapter serves both ports of a system, so that a BMC has one session.
    let pve = Arc::new(pve);
    // Only the service monitors. A command would leave alerts behind that nothing ends.
    let is_service = context.is_long_running();
    let helper_config = build_helper_config(config)
        .map(|helper| HelperConfig { connections: choose_shared_connections(config, context), ..helper });
    let bmcs = build_bmc_adapter(config, &clock, helper_config.clone(), previous_bmcs)?;
    let helper = helper_config.clone().map(|helper| SshHelper::new(helper, clock.clone()));
    let helper = helper.map(|helper| helper.with_shared_access_tests(config.monitor.bmc_in_band));
    let ceph = connect_to_ceph(config, &clock, helper_config.clone());
    let restore = helper_config.and_then(|helper| connect_to_restore_script(config, helper));
    let ports = Ports {
        pve: pve.clone(),
        helper: helper.map(|helper| Arc::new(helper) as Arc<dyn HelperPort>),
        backup_server: backup_servers.map(|servers| Arc::new(servers) as Arc<dyn BackupServerPort>),
        ceph: ceph.map(|ceph| Arc::new(ceph) as Arc<dyn CephPort>),
        sensors: build_sensor_port(config, context)?,
        alarms: build_alarm_port(config, clock.clone())?.map(|all| filter_alarms_by_cluster(all, context)),
        alerts_missed: context.alerts_missed.clone(),
        shared_links: None,
        lease: stored.lease.clone(),
        bmc: bmcs.clone().map(|bmcs| bmcs as Arc<dyn BmcPort>),
        restore: restore.map(|script| Arc::new(script) as Arc<dyn RestorePort>),
        disk_monitor: is_service.then_some(pve as Arc<dyn DiskMonitorPort>),
        bmc_monitor: bmcs.clone().filter(|_| is_service).map(|bmcs| bmcs as Arc<dyn BmcMonitorPort>),
        tickets: tickets.build_ticket_port(board),
        store: stored.store.clone(),
        clock,
        meter: context.loop_metrics.clone(),
        fleet: stored.fleet.clone(),
        records: stored.records.clone(),
        mailing: super::customers::build_letter_ports(config, context)?,
        kill_files: config.kill_files.clone(),
    };
    if is_service {
        super::table_copies::log_tables_and_keep_copies(config);
    }
    Ok(Adapters { ports, tickets, bmcs, jobs: super::job_sheet_settings(config, context.cluster.as_ref()) })
}

/// In a fleet, filters the alerts down to this cluster's, because clusters may share an Alertmanager.
fn filter_alarms_by_cluster(unfiltered: Arc<dyn AlarmPort>, context: &ClusterContext) -> Arc<dyn AlarmPort> {
    let Some(cluster) = context.cluster.clone() else { return unfiltered };
    Arc::new(alertmanager::ClusterAlarms { cluster, unfiltered, directory: context.directory.clone() })
}

pub(super) fn build_ssh_helper(config: &ClusterConfig, clock: &Arc<dyn Clock>) -> Option<SshHelper> {
    Some(SshHelper::new(build_helper_config(config)?, clock.clone()))
}

pub(super) fn build_restore_script(config: &ClusterConfig) -> Option<SshRestoreScript> {
    connect_to_restore_script(config, build_helper_config(config)?)
}

fn connect_to_restore_script(config: &ClusterConfig, helper: HelperConfig) -> Option<SshRestoreScript> {
    let key = config.helper.as_ref()?.restore_key.clone()?;
    Some(SshRestoreScript::new(HelperConfig { key, ..helper }, pve::parse_backup_description))
}

fn build_helper_config(config: &ClusterConfig) -> Option<HelperConfig> {
    let settings = config.helper.as_ref()?;
    let member = |m: &HelperMemberSettings| helper::HelperMember {
        node: m.node.clone(),
        address: m.address.clone(),
        port: m.port,
    };
    Some(HelperConfig {
        ssh: SSH_PROGRAM.into(),
        key: settings.key.clone(),
        work_key: settings.work_key.clone(),
        known_hosts: settings.known_hosts.clone(),
        user: settings.user.clone(),
        members: settings.members.iter().map(member).collect(),
        call_timeout: HELPER_CALL_TIMEOUT,
        total_timeout: HELPER_REQUEST_TIMEOUT,
        connections: None,
    })
}

pub(super) fn build_ceph_client(config: &ClusterConfig, clock: &Arc<dyn Clock>) -> Option<CephClient> {
    connect_to_ceph(config, clock, build_helper_config(config))
}

fn connect_to_ceph(config: &ClusterConfig, clock: &Arc<dyn Clock>, helper: Option<HelperConfig>) -> Option<CephClient> {
    let runner: Arc<dyn CephRunner> = match &config.ceph.client {
        Some(client) => Arc::new(CephProgram {
            program: client.program.clone(),
            conf: client.conf.clone(),
            keyring: client.keyring.clone(),
            name: client.name.clone(),
        }),
        None if config.rules.ceph_through_helper => Arc::new(CephThroughHelper::new(helper?)),
        None => return None,
    };
    Some(CephClient::new(runner, clock.clone(), ceph::CephTimeouts::default()))
}

/// `None` if each read has to log in.
fn choose_shared_connections(config: &ClusterConfig, context: &ClusterContext) -> Option<SharedConnections> {
    // A command must not create the service's directory, which it may do as another user.
    let has_directory = context.is_long_running() || (context.command.is_some() && config.state.is_dir());
    // A shared connection is a daemon, which nothing would reap if pitlane is the first process of a container.
    if !has_directory || std::process::id() == 1 {
        return None;
    }

    // A connection outlasts the pause between two quiet turns, and that between two polls of a BMC behind it.
    let mut pause = config.rules.limits.turn_quiet.0;
    if config.monitor.bmc_in_band {
        pause = pause.max(config.monitor.poll_every.0);
    }
    Some(SharedConnections {
        directory: pitlane_adapters::store::private_subdirectory(&config.state, "ssh"),
        idle_time: pause.saturating_mul(2),
    })
}

fn build_sensor_port(
    config: &ClusterConfig,
    context: &ClusterContext,
) -> Result<Option<Arc<dyn SensorPort>>, CliError> {
    let Some(prometheus) = build_prometheus_client(config, &context.clock)? else { return Ok(None) };
    Ok(Some(Arc::new(match context.cluster.clone() {
        Some(cluster) => restrict_fans_to_cluster(prometheus, cluster, context.directory.clone()),
        None => prometheus,
    })))
}

/// The clusters of a fleet may share a Prometheus, and the names of their nodes.
pub(super) fn restrict_fans_to_cluster(
    prometheus: PrometheusClient,
    cluster: ClusterName,
    directory: SharedDirectory,
) -> PrometheusClient {
    prometheus.with_fleet_routing(Box::new(move |labels| directory.ensure_alert_reaches(&cluster, labels)))
}

pub(super) fn build_prometheus_client(
    config: &ClusterConfig,
    clock: &Arc<dyn Clock>,
) -> Result<Option<PrometheusClient>, CliError> {
    let Some(settings) = config.prometheus.clone() else { return Ok(None) };
    let url = settings.url.parse().map_err(|e| usage_error(format!("prometheus.url: {e}")))?;
    let settings = PrometheusConfig {
        url,
        login: build_http_auth(settings.login),
        headers: settings.headers,
        trust: build_tls_trust("prometheus", settings.ca_pem, settings.fingerprint.as_slice())?,
        certificate: build_client_certificate(settings.client_certificate),
    };
    let prometheus =
        PrometheusClient::new(settings, clock.clone()).map_err(|e| command_failed_error("prometheus", e))?;
    Ok(Some(prometheus.with_node_mapping(&config.rules.mapping)))
}

/// Returns `None` if the root helper is not configured.
pub(super) fn build_in_band_access(config: &ClusterConfig, read_timeout: Duration) -> Option<InBandAccess> {
    Some(InBandAccess { helper: build_helper_config(config)?, read_timeout })
}

fn build_bmc_adapter(
    config: &ClusterConfig,
    clock: &Arc<dyn Clock>,
    helper: Option<HelperConfig>,
    previous: Option<&BmcAdapter>,
) -> Result<Option<Arc<BmcAdapter>>, CliError> {
    let nodes = bmc_configs(&config.bmc.nodes)?;
    if nodes.is_empty() && !config.monitor.bmc_in_band {
        return Ok(None);
    }
    let private_dir = pitlane_adapters::store::private_subdirectory(&config.state, "bmc");
    let mut bmcs =
        BmcAdapter::with_power_logins(nodes, bmc_power_logins(&config.bmc.nodes), private_dir.clone(), clock.clone())
            .map_err(|e| command_failed_error("bmc", e))?
            .with_identity_checks(IdentitySettings {
                machines: config.rules.recovery.machines.clone(),
                serials_dir: Some(private_dir),
            });
    if config.monitor.bmc_in_band {
        let read_timeout = InBandAccess::FULL_READ_TIMEOUT;
        bmcs = bmcs.with_in_band_reads(helper.map(|helper| InBandAccess { helper, read_timeout }));
    }
    if let Some(previous) = previous {
        bmcs.keep_readings_of(previous);
    }
    Ok(Some(Arc::new(bmcs)))
}

/// Builds the client that polls Alertmanager for firing alerts; `None` if it is not configured.
pub(super) fn build_alarm_port(
    config: &ClusterConfig,
    clock: Arc<dyn Clock>,
) -> Result<Option<Arc<dyn AlarmPort>>, CliError> {
    let policies = config.rules.policies.clone();
    let filter: AlertFilter = Arc::new(move |labels| policies.iter().any(|policy| policy.matches_alert(labels)));
    Ok(build_alertmanagers(config, clock, filter)?.map(|all| Arc::new(all) as Arc<dyn AlarmPort>))
}

pub(super) fn build_alertmanagers(
    config: &ClusterConfig,
    clock: Arc<dyn Clock>,
    filter: AlertFilter,
) -> Result<Option<Alertmanagers>, CliError> {
    let Some(settings) = config.alertmanager.clone() else { return Ok(None) };
    let urls = settings.urls.iter().map(|url| url.parse());
    let urls = urls.collect::<Result<_, _>>().map_err(|e| usage_error(format!("alertmanager.urls: {e}")))?;
    let settings = AlertmanagersConfig {
        urls,
        receiver: settings.receiver,
        headers: settings.headers,
        login: build_http_auth(settings.login),
        trust: build_tls_trust("alertmanager", settings.ca_pem, &settings.fingerprints)?,
        certificate: build_client_certificate(settings.client_certificate),
        filter,
    };
    let alertmanagers = Alertmanagers::new(settings, clock).map_err(|e| command_failed_error("alertmanager", e))?;
    Ok(Some(alertmanagers))
}

pub(super) fn bmc_power_logins(bmcs: &BTreeMap<NodeName, BmcNode>) -> BTreeMap<NodeName, PowerLogin> {
    let accounts = bmcs.iter().filter_map(|(node, bmc)| Some((node.clone(), bmc.power.clone()?)));
    accounts.map(|(node, account)| (node, PowerLogin { user: account.user, password: account.password.0 })).collect()
}

pub(super) fn bmc_configs(bmcs: &BTreeMap<NodeName, BmcNode>) -> Result<BTreeMap<NodeName, BmcConfig>, CliError> {
    let mut nodes = BTreeMap::new();
    for (node, settings) in bmcs {
        let BmcNode { redfish, ipmi, user, password, ca_pem, fingerprint, system, workarounds, cipher_suite, power: _ } =
            settings.clone();
        let password = password.0;
        let config = if let Some(address) = ipmi {
            BmcConfig::Ipmi(IpmiConfig { address, user, password, cipher_suite, workarounds, programs: None })
        } else {
            let wrong = |key: &str, why: &dyn std::fmt::Display| usage_error(format!("bmc.nodes.{node}.{key}: {why}"));
            let url = redfish.unwrap_or_default().parse().map_err(|e| wrong("redfish", &e))?;
            let trust = build_tls_trust(&format!("bmc.nodes.{node}"), ca_pem, fingerprint.as_slice())?;
            BmcConfig::Redfish(RedfishConfig { url, user, password, trust, system })
        };
        nodes.insert(node.clone(), config);
    }
    Ok(nodes)
}

pub(super) fn proxmox_settings(proxmox: &ProxmoxSettings) -> Result<pve::ProxmoxOptions, CliError> {
    let mut members = Vec::new();
    for endpoint in &proxmox.endpoints {
        let trust = match proxmox.fingerprints.get(&endpoint.node) {
            Some(pins) => TlsTrust::Pinned(parse_member_pins(pins)?),
            None => TlsTrust::Node(NodeTrust {
                node: endpoint.node.to_string(),
                ca_file: proxmox.ca_file.clone(),
                certificate_name: endpoint.certificate_name.clone(),
                remedy: pve::NODE_CERTIFICATE_REMEDY,
            }),
        };
        members.push(pve::ProxmoxMember { node: endpoint.node.clone(), url: endpoint.url.clone(), trust });
    }
    let (id, secret) =
        proxmox.api_token().split_once('=').ok_or_else(|| usage_error("the API token must be USER@REALM!NAME=UUID"))?;
    let mut settings = pve::ProxmoxOptions::new(members, ApiToken::new(id, secret));
    settings.discovery_trust = trust_for_discovered_members(proxmox)?;
    Ok(settings)
}

/// Returns how to verify the certificates of members that are discovered at runtime: by the configured CA file or by
/// pinned fingerprints. The system's authorities are never enough, because they do not prove that a machine belongs to
/// this cluster.
fn trust_for_discovered_members(proxmox: &ProxmoxSettings) -> Result<DiscoveryTrust, CliError> {
    let mut pinned = BTreeMap::new();
    for (node, pins) in &proxmox.fingerprints {
        pinned.insert(node.clone(), parse_member_pins(pins)?);
    }
    Ok(DiscoveryTrust { ca_file: proxmox.ca_file.clone(), pins: pinned })
}

fn parse_member_pins(pins: &[String]) -> Result<Vec<pve::CertificateFingerprint>, CliError> {
    pins.iter().map(|pin| pin.parse().map_err(|e| usage_error(format!("proxmox.fingerprints: {e}")))).collect()
}
