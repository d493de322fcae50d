//! Which adapter serves which port.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use pitlane_adapters::alertmanager::{self, Alertmanagers, AlertmanagersConfig};
use pitlane_adapters::bmc::{BmcConfig, Bmcs, IpmiConfig, RedfishConfig};
use pitlane_adapters::ceph::{self, CephClient, CephProgram};
use pitlane_adapters::helper::{self, HelperConfig, SshHelper};
use pitlane_adapters::pve::{self, ApiToken, Proxmox, Trust, TrustOthers};
use pitlane_adapters::sensors::{Prometheus, PrometheusConfig};
use pitlane_adapters::tickets::{Linked, TeamTickets};
use pitlane_cli::Stop;
use pitlane_config::{BmcNode, Config, HelperMember, Pem, ProxmoxSettings, Secret};
use pitlane_model::ids::NodeName;
use pitlane_model::jobs::Jobs;
use pitlane_net::http::Login;
use pitlane_net::tls::OwnCertificate;
use pitlane_ports::{Alarms, Bmc, Ceph, Clock, Helper, Mailing, Sensors};
use pitlane_reconcile::World;

use super::stored::Stored;
use super::tickets::{self, TicketSetup};
use super::{ClusterContext, failed, usage};

/// One call to one member's helper; a healthy one answers in two seconds.
const HELPER_CALL: Duration = Duration::from_secs(20);
/// One request, all the members that it took together; below the loop's own deadline for an effect.
const HELPER_WHOLE: Duration = Duration::from_secs(60);

/// Everything outside, as long as this configuration counts: the same for every loop of the cluster.
pub struct Outside {
    /// With the store in its read-only form.
    world: World,
    tickets: TicketSetup,
    jobs: Jobs,
}

impl Outside {
    /// The world of a loop that decides by the right that `stored` has.
    pub fn world(&self, stored: &Stored) -> World {
        World {
            tickets: Arc::new(Linked {
                tickets: self.tickets.over(stored.board.clone()),
                jobs: self.jobs.clone(),
            }),
            store: stored.store.clone(),
            fleet: stored.fleet.clone(),
            lease: stored.lease.clone(),
            ..self.world.clone()
        }
    }

    pub fn mailing(&self) -> Option<Arc<Mailing>> {
        self.world.mailing.clone()
    }

    /// The ticket system's way to wake the loop; empty where none is configured.
    pub fn hook(&self) -> axum::Router {
        self.tickets.hook.clone()
    }

    /// The ticket system, where it can be asked what it lacks.
    pub fn ticket_system(&self) -> Option<Arc<TeamTickets>> {
        self.tickets.ticket_system.clone()
    }
}

/// # Errors
/// A matter of configuration. Whether the outside systems answer does not matter here.
pub fn outside(config: &Config, context: &ClusterContext) -> Result<Outside, Stop> {
    let (stored, clock) = (&context.stored, context.clock.clone());
    let board = stored.board.clone();
    let tickets = tickets::tickets(config, board.clone(), clock.clone(), context.wake.clone())?;
    let proxmox = config.proxmox.as_ref().ok_or_else(|| {
        usage(
            "there is no cluster to look at; add proxmox: {endpoints: …, token_file: …} to the configuration",
        )
    })?;
    let pve =
        Proxmox::connect(proxmox_settings(proxmox)?, clock.clone()).map_err(|e| failed("proxmox", e))?;
    let world = World {
        pve: Arc::new(pve),
        helper: helper(config, &clock).map(|helper| Arc::new(helper) as Arc<dyn Helper>),
        ceph: ceph(config, &clock).map(|ceph| Arc::new(ceph) as Arc<dyn Ceph>),
        sensors: sensors(config, &clock)?,
        alarms: alarms(config, clock.clone())?.map(|all| alarms_of_cluster(all, context)),
        alerts_missed: context.alerts_missed.clone(),
        lease: stored.lease.clone(),
        bmc: bmc(config, &clock)?,
        tickets: tickets.over(board),
        store: stored.store.clone(),
        clock,
        meter: context.meter.clone(),
        fleet: stored.fleet.clone(),
        records: stored.records.clone(),
        mailing: super::customers::mailing(config, stored.records.clone())?,
        kill_files: config.kill_files.clone(),
    };
    Ok(Outside { world, tickets, jobs: super::jobs(config, context.cluster.as_ref()) })
}

/// Several clusters of a fleet may share an Alertmanager.
fn alarms_of_cluster(all: Arc<dyn Alarms>, context: &ClusterContext) -> Arc<dyn Alarms> {
    let Some(me) = context.cluster.clone() else { return all };
    Arc::new(alertmanager::ClusterAlarms { me, all, directory: context.directory.clone() })
}

pub(super) fn helper(config: &Config, clock: &Arc<dyn Clock>) -> Option<SshHelper> {
    let settings = config.helper.as_ref()?;
    let member =
        |m: &HelperMember| helper::Member { node: m.node.clone(), address: m.address.clone(), port: m.port };
    let settings = HelperConfig {
        ssh: "/usr/bin/ssh".into(),
        key: settings.key.clone(),
        work_key: settings.work_key.clone(),
        known_hosts: settings.known_hosts.clone(),
        user: settings.user.clone(),
        members: settings.members.iter().map(member).collect(),
        call: HELPER_CALL,
        whole: HELPER_WHOLE,
    };
    Some(SshHelper::new(settings, clock.clone()))
}

pub(super) fn ceph(config: &Config, clock: &Arc<dyn Clock>) -> Option<CephClient> {
    let client = config.ceph.client.as_ref()?;
    let program = CephProgram {
        program: client.program.clone(),
        conf: client.conf.clone(),
        keyring: client.keyring.clone(),
        name: client.name.clone(),
    };
    Some(CephClient::new(Arc::new(program), clock.clone(), ceph::Limits::default()))
}

fn sensors(config: &Config, clock: &Arc<dyn Clock>) -> Result<Option<Arc<dyn Sensors>>, Stop> {
    Ok(prometheus(config, clock)?.map(|prometheus| Arc::new(prometheus) as Arc<dyn Sensors>))
}

pub(super) fn prometheus(config: &Config, clock: &Arc<dyn Clock>) -> Result<Option<Prometheus>, Stop> {
    let Some(settings) = config.prometheus.clone() else { return Ok(None) };
    let url = settings.url.parse().map_err(|e| usage(format!("prometheus.url: {e}")))?;
    let settings = PrometheusConfig {
        url,
        login: login(settings.token, settings.user, settings.password),
        headers: settings.headers,
        trust: trust("prometheus", settings.ca_pem, settings.fingerprint.as_slice())?,
        certificate: own_certificate(settings.cert, settings.key),
    };
    let prometheus = Prometheus::new(settings, clock.clone()).map_err(|e| failed("prometheus", e))?;
    Ok(Some(prometheus.named_as(&config.rules.mapping)))
}

fn bmc(config: &Config, clock: &Arc<dyn Clock>) -> Result<Option<Arc<dyn Bmc>>, Stop> {
    let nodes = bmcs(config)?;
    if nodes.is_empty() {
        return Ok(None);
    }
    let bmcs = Bmcs::new(nodes, config.state.join("bmc"), clock.clone()).map_err(|e| failed("bmc", e))?;
    Ok(Some(Arc::new(bmcs)))
}

fn login(token: Option<Secret>, user: Option<String>, password: Option<Secret>) -> Login {
    match (token, user.zip(password)) {
        (Some(token), _) => Login::Bearer(token.0),
        (None, Some((user, password))) => Login::Basic { user, password: password.0 },
        (None, None) => Login::None,
    }
}

/// Whom to believe at the other end, as this section says.
pub(super) fn trust(section: &str, ca: Option<Pem>, fingerprints: &[String]) -> Result<Trust, Stop> {
    Trust::chosen(ca.map(Into::into), fingerprints).map_err(|e| usage(format!("{section}: {e}")))
}

/// Our certificate for a server, where both of its files are configured.
pub(super) fn own_certificate(cert: Option<Pem>, key: Option<Secret>) -> Option<OwnCertificate> {
    cert.zip(key).map(|(cert, key)| OwnCertificate { chain: cert.into(), key: key.0.into_bytes() })
}

/// Those who are asked what fires.
pub(super) fn alarms(config: &Config, clock: Arc<dyn Clock>) -> Result<Option<Arc<dyn Alarms>>, Stop> {
    let Some(settings) = config.alertmanager.clone() else { return Ok(None) };
    let urls = settings.urls.iter().map(|url| url.parse());
    let urls = urls.collect::<Result<_, _>>().map_err(|e| usage(format!("alertmanager.urls: {e}")))?;
    let policies = config.rules.policies.clone();
    let settings = AlertmanagersConfig {
        urls,
        receiver: settings.receiver,
        login: login(settings.token, settings.user, settings.password),
        trust: trust("alertmanager", settings.ca_pem, &settings.fingerprints)?,
        certificate: own_certificate(settings.cert, settings.key),
        wanted: Arc::new(move |labels| policies.iter().any(|policy| policy.wants(labels))),
    };
    let alertmanagers = Alertmanagers::new(settings, clock).map_err(|e| failed("alertmanager", e))?;
    Ok(Some(Arc::new(alertmanagers)))
}

pub(super) fn bmcs(config: &Config) -> Result<BTreeMap<NodeName, BmcConfig>, Stop> {
    let mut nodes = BTreeMap::new();
    for (node, settings) in &config.bmc.nodes {
        let BmcNode { redfish, ipmi, user, password, ca_pem, fingerprint, system, workarounds, cipher_suite } =
            settings.clone();
        let password = password.0;
        let config = if let Some(address) = ipmi {
            BmcConfig::Ipmi(IpmiConfig { address, user, password, cipher_suite, workarounds, programs: None })
        } else {
            let wrong =
                |key: &str, why: &dyn std::fmt::Display| usage(format!("bmc.nodes.{node}.{key}: {why}"));
            let url = redfish.unwrap_or_default().parse().map_err(|e| wrong("redfish", &e))?;
            let trust = trust(&format!("bmc.nodes.{node}"), ca_pem, fingerprint.as_slice())?;
            BmcConfig::Redfish(RedfishConfig { url, user, password, trust, system })
        };
        nodes.insert(node.clone(), config);
    }
    Ok(nodes)
}

pub(super) fn proxmox_settings(proxmox: &ProxmoxSettings) -> Result<pve::Settings, Stop> {
    let mut members = Vec::new();
    for endpoint in &proxmox.endpoints {
        let trust = match (&proxmox.ca_file, proxmox.fingerprints.get(&endpoint.node)) {
            (Some(file), _) => Trust::File(file.clone()),
            (None, Some(pins)) => {
                let pins: Result<Vec<pve::Fingerprint>, _> = pins.iter().map(|pin| pin.parse()).collect();
                Trust::Pinned(pins.map_err(|e| usage(format!("proxmox.fingerprints: {e}")))?)
            }
            (None, None) => Trust::System,
        };
        members.push(pve::Member { node: endpoint.node.clone(), url: endpoint.url.clone(), trust });
    }
    let (id, secret) =
        proxmox.token().split_once('=').ok_or_else(|| usage("the API token must be USER@REALM!NAME=UUID"))?;
    let mut settings = pve::Settings::new(members, ApiToken::new(id, secret));
    settings.others = others(proxmox)?;
    Ok(settings)
}

/// Members that are found are believed as the configured ones are; by the system's authorities no new one is, because
/// they do not say that a machine belongs to this cluster.
fn others(proxmox: &ProxmoxSettings) -> Result<TrustOthers, Stop> {
    if let Some(file) = &proxmox.ca_file {
        return Ok(TrustOthers::CaFile(file.clone()));
    }
    let mut pinned = std::collections::BTreeMap::new();
    for (node, pins) in &proxmox.fingerprints {
        let pins: Result<Vec<pve::Fingerprint>, _> = pins.iter().map(|pin| pin.parse()).collect();
        pinned.insert(node.clone(), pins.map_err(|e| usage(format!("proxmox.fingerprints: {e}")))?);
    }
    Ok(if pinned.is_empty() { TrustOthers::Nobody } else { TrustOthers::Pinned(pinned) })
}
