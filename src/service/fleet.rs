//! The surface of what runs: of the one cluster, or of a fleet with all of its clusters behind it.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use axum::Router;
use pitlane_adapters::alertmanager::{self, Answer, Directory, HasNode, Intake, Receiver, Sink, Sorter};
use pitlane_cli::Stop;
use pitlane_config::{Config, Service};
use pitlane_model::access::Role;
use pitlane_model::ids::ClusterName;
use pitlane_model::matcher::Labels;
use pitlane_model::shown::Shown;
use pitlane_web::{Access, Front, Member};
use tokio::sync::Notify;

use super::running::FleetParts;
use super::unit::Unit;
use super::{counted, unserved, usage};

/// The router of everything, as this configuration wants it. `hooks`: of the units' ticket systems, in their order.
///
/// # Errors
/// The configuration has not the clusters that run.
pub fn surface(
    service: &Service,
    units: &Arc<Vec<Unit>>,
    hooks: Vec<Router>,
    fleet_parts: Option<&FleetParts>,
) -> Result<Router, Stop> {
    let own = |unit: &Unit, hook: Router| -> Result<Router, Stop> {
        let config = service.cluster(unit.name.as_ref().map(ClusterName::as_str)).map_err(usage)?;
        Ok(unit.context.surface(config, hook, &unit.leadership))
    };
    let Some(fleet_parts) = fleet_parts else {
        let alone = units.iter().zip(hooks).next();
        return alone.map_or_else(|| Ok(Router::new()), |(unit, hook)| own(unit, hook));
    };
    let mut members = std::collections::BTreeMap::new();
    for (unit, hook) in units.iter().zip(hooks) {
        let Some(name) = unit.name.clone() else { continue };
        let member = Member {
            mode: service.cluster(Some(name.as_str())).map_err(usage)?.rules.mode,
            surface: own(unit, hook)?,
            shown: unit.leadership.shown(),
            registry: unit.context.metrics.registry(),
        };
        members.insert(name, member);
    }
    for (name, why) in fleet_parts.broken.iter() {
        let mode = service.cluster(Some(name)).map(|config| config.rules.mode).unwrap_or_default();
        let name = ClusterName(name.clone());
        members.insert(name.clone(), unserved::member(&name, mode, why)?);
    }
    let config = service.front();
    let any = units.first().map(|unit| &unit.context);
    let front = Front {
        members: Arc::new(members),
        archive: fleet_parts.refused.archive.clone(),
        clock: clock_of(units),
        access: Arc::new(Access::new(config.tokens.clone(), config.http.tls.is_some())),
        pace: any.map(|context| context.pace.clone()).unwrap_or_default(),
        configuration: any.and_then(|context| context.configuration.clone()),
        registry: fleet_parts.metrics.registry(),
    };
    Ok(pitlane_web::front(front, alerts(service, config, units, fleet_parts)))
}

/// For what belongs to no single cluster: any cluster's clock is free of the machine's steps.
fn clock_of(units: &[Unit]) -> Arc<dyn pitlane_ports::Clock> {
    match units.first() {
        Some(unit) => unit.context.clock.clone(),
        None => Arc::new(super::SystemClock),
    }
}

/// The receiver for alerts of all clusters: each alert goes to its own cluster. For tokens that are valid for all clusters.
fn alerts(service: &Service, config: &Config, units: &Arc<Vec<Unit>>, fleet_parts: &FleetParts) -> Router {
    let directory = units.first().map(|unit| unit.context.directory.clone()).unwrap_or_default();
    directory.put(directory_of(service, config, units, fleet_parts));
    let sinks = units.iter().filter_map(|unit| {
        let (inbox, wake) = (unit.context.stored.inbox.clone(), unit.context.wake.clone());
        Some((unit.name.clone()?, Sink { inbox, wake }))
    });
    let clock = clock_of(units);
    let sorter = Sorter {
        clusters: sinks.collect(),
        directory,
        refused: fleet_parts.refused.inbox.clone(),
        clock: clock.clone(),
    };
    let of_alerts = config.tokens.iter().filter(|t| t.role == Role::Alerts && t.clusters.is_none());
    let tokens = alertmanager::Tokens::of_hashes(of_alerts.map(|token| token.sha256));
    let (metrics, all) = (fleet_parts.metrics.clone(), units.clone());
    let on_answer = Arc::new(move |answer: &Answer| {
        counted(&metrics, answer);
        if matches!(answer, Answer::Cut { .. }) {
            // It is unknown whose alerts were left out.
            for unit in all.iter() {
                unit.context.alerts_missed.store(true, Ordering::SeqCst);
                unit.context.wake.notify_one();
            }
        }
    });
    // The sorter itself wakes the loop of each cluster that an alert belongs to.
    let unused = Arc::new(Notify::new());
    let intake = Arc::new(Intake::new(alertmanager::Limits::default(), Arc::default()));
    alertmanager::router(Receiver { store: Arc::new(sorter), clock, wake: unused, intake, tokens, on_answer })
}

/// Whose alerts are whose. The nodes of a cluster that is not served are unknown.
fn directory_of(service: &Service, config: &Config, units: &[Unit], fleet_parts: &FleetParts) -> Directory {
    let served = units.iter().filter_map(|unit| {
        let name = unit.name.clone()?;
        let rules = service.cluster(Some(name.as_str())).ok()?.rules.clone();
        let shown = unit.leadership.shown();
        let of_it: HasNode = Arc::new(move |labels: &Labels| has(labels, &shown.borrow(), &rules));
        Some((name, of_it))
    });
    let unknown_nodes = |name: &String| (ClusterName(name.clone()), Arc::new(|_: &Labels| None) as HasNode);
    // A cluster that no file names receives no alerts.
    let named = fleet_parts.broken.keys().filter(|name| service.cluster(Some(name)).is_ok());
    Directory {
        clusters: served.chain(named.map(unknown_nodes)).collect(),
        labels: config.cluster_labels.clone(),
    }
}

/// Does this cluster have the node that the labels name? `None`: its members were not seen since the start.
fn has(labels: &Labels, shown: &Shown, rules: &pitlane_model::rules::Rules) -> Option<bool> {
    let members = shown.observed.pve.first.any_age()?;
    let cluster = pitlane_decide::Cluster { members, ceph: shown.observed.ceph.any_age() };
    Some(pitlane_decide::explain_alert(labels, rules, cluster).1.is_ok())
}
