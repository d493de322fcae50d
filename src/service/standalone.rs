//! `check --standalone`: one look at the cluster and one judgement for each node, in this process. It needs no running service,
//! only reads, and leaves nothing behind. Where a service's store can be read, its cases count as they do for the service.

use std::sync::Arc;
use std::time::Duration;

use futures::stream::{self, StreamExt as _, TryStreamExt as _};
use pitlane_adapters::pve::{CephFound, Proxmox};
use pitlane_adapters::store::{self, MemoryStore};
use pitlane_cli::{Exit, Stop};
use pitlane_config::{Config, Whereabouts};
use pitlane_model::ids::NodeName;
use pitlane_model::rules::CephSetup;
use pitlane_model::seen::Seen;
use pitlane_model::shown::Judged;
use pitlane_model::state::State;
use pitlane_model::words::list;
use pitlane_ports::{Clock, Store};
use pitlane_reconcile::{Reconciler, World};

use super::stored::{self, Stored};
use super::telemetry::Metrics;
use super::{ClusterContext, SystemClock, failed, outside, systemd};

/// Nodes that are judged at the same time: most of it is waiting, and members have other work.
const AT_ONCE: usize = 4;
/// This command is also for the day on which the database does not answer.
const STORE_WITHIN: Duration = Duration::from_secs(3);

/// `only`: this node; otherwise every member.
///
/// # Errors
/// A matter of configuration, or a cluster that cannot be seen.
pub async fn judge(
    config: &Config,
    state: Option<&Whereabouts>,
    only: Option<&NodeName>,
) -> Result<Vec<Judged>, Stop> {
    let mut config = config.clone();
    let clock: Arc<dyn Clock> = Arc::new(SystemClock);
    if config.ceph.client.is_none() && config.rules.ceph == CephSetup::Hyperconverged {
        config.rules.ceph = ceph_there(&config, clock.clone()).await;
    }
    let memory = Stored::memory(&MemoryStore::in_memory(clock));
    let world = world(&config, memory.clone())?;
    let pve = world.pve.clone();
    let looker = Reconciler::new(world, config.rules.clone(), Arc::default());
    let unseen = |why: &dyn std::fmt::Display| Stop::new(Exit::Unseen, why.to_string());
    let nobody = Default::default();
    let view = pve.look(&nobody, &Default::default(), &nobody).await;
    let members = view.first.any_age().map(|seen| seen.nodes.keys().cloned().collect::<Vec<NodeName>>());
    let nodes = match (only, members) {
        (Some(node), Some(members)) if !members.contains(node) => {
            let text = format!("there is no node {node} in this cluster; members are {}", list(members));
            return Err(Stop::new(Exit::Usage, text));
        }
        // What cannot be seen is part of the verdict.
        (Some(node), _) => vec![node.clone()],
        (None, Some(members)) => members,
        (None, None) => {
            let why = match &view.first {
                Seen::Unknown { why } => format!("the cluster cannot be seen: {why}"),
                _ => "the cluster cannot be seen".to_owned(),
            };
            return Err(unseen(&why));
        }
    };
    let stored = tokio::time::timeout(STORE_WITHIN, read_store(state, &memory)).await;
    let state = &stored.ok().flatten().unwrap_or_default();
    let (looker, is_seen) = (&looker, view.first.any_age().is_some());
    let mut looks = Vec::new();
    for node in &nodes {
        looks.push(async move {
            if is_seen {
                looker.survey_patiently(node).await;
            }
            looker.judge_with(node, state).await
        });
    }
    let judged: Vec<Judged> =
        stream::iter(looks).buffered(AT_ONCE).try_collect().await.map_err(|why| unseen(&why))?;
    // Alertmanager is not asked here, so an alarm's case cannot be judged.
    Ok(judged.iter().map(|one| Judged { in_place: None, ..one.of_manual_drain().clone() }).collect())
}

/// The service's state; its alerts are copied into `memory`. `None`: there is no store, or this user may not read it.
async fn read_store(state: Option<&Whereabouts>, memory: &Stored) -> Option<State> {
    let store: Box<dyn Store> = match state? {
        Whereabouts::Dir(dir) => Box::new(store::open_to_read(dir, Arc::new(SystemClock), false).ok()?),
        Whereabouts::Database { database, cluster, .. } => {
            Box::new(stored::reader(database, cluster).await.ok()?)
        }
    };
    let firing = store.episodes(SystemClock.now()).await.ok()?;
    memory.inbox.ingest(firing.iter().cloned().collect()).await.ok()?;
    store.load().await.ok()
}

/// What a single look in this process needs.
///
/// # Errors
/// A matter of configuration.
pub(super) fn world(config: &Config, stored: Stored) -> Result<World, Stop> {
    let mut config = config.clone();
    // A verdict rests on Proxmox, Ceph and the helper alone.
    let file = &mut config.file;
    (file.alertmanager, file.prometheus, file.tickets) = (None, None, None);
    (file.bmc, file.notify) = Default::default();
    let metrics = Arc::new(Metrics::new().map_err(|e| failed("metrics", e))?);
    let (meter, _) = systemd::watched(metrics.clone());
    let context = ClusterContext {
        cluster: None,
        stored,
        directory: Default::default(),
        clock: Arc::new(SystemClock),
        metrics,
        meter,
        wake: Arc::default(),
        alerts_missed: Arc::default(),
        status_page: Arc::default(),
        pace: Arc::default(),
        configuration: None,
    };
    Ok(outside::outside(&config, &context)?.world(&context.stored))
}

/// A short configuration does not say whether there is Ceph, so Proxmox is asked. What it cannot tell stays unknown.
async fn ceph_there(config: &Config, clock: Arc<dyn Clock>) -> CephSetup {
    let settings = config.proxmox.as_ref().and_then(|proxmox| outside::proxmox_settings(proxmox).ok());
    let Some(pve) = settings.and_then(|settings| Proxmox::connect(settings, clock).ok()) else {
        return CephSetup::Hyperconverged;
    };
    match pve.ceph_found().await {
        CephFound::None => CephSetup::None,
        CephFound::External { .. } => CephSetup::External,
        CephFound::Hyperconverged { .. } | CephFound::Unclear { .. } => CephSetup::Hyperconverged,
    }
}
