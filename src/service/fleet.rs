//! Builds the service's HTTP router. It serves either a single cluster, or a fleet of several clusters with the routes
//! of each.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use axum::Router;
use axum::middleware::from_fn_with_state;
use pitlane_adapters::alertmanager::{
    self, ClusterDirectory, ClusterInbox, FleetInbox, HasNode, IntakeOutcome, WebhookIntake, WebhookState,
};
use pitlane_cli::CliError;
use pitlane_config::{ClusterConfig, ServiceConfig};
use pitlane_model::alert::drill::is_drill_alert;
use pitlane_model::alert::matcher::Labels;
use pitlane_model::ids::ClusterName;
use pitlane_model::roles::Role;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_web::{AcceptedTokens, FleetMember, FleetWebContext};
use tokio::sync::Notify;

use super::cluster_service::ClusterService;
use super::drill::intake::note_refused_token;
use super::running::FleetParts;
use super::telemetry::DrillSignal;
use super::{count_alert_delivery, sessions, unavailable_clusters, usage_error};

/// Builds the complete router from this configuration. `ticket_webhooks` are in the same order as `cluster_services`.
///
/// # Errors
/// A running cluster is missing from the configuration.
pub(crate) fn build_service_router(
    service: &ServiceConfig,
    cluster_services: &Arc<Vec<ClusterService>>,
    ticket_webhooks: Vec<Router>,
    fleet_parts: Option<&FleetParts>,
) -> Result<Router, CliError> {
    let signals: Arc<[DrillSignal]> =
        cluster_services.iter().map(|cluster| cluster.context.metrics.drill.clone()).collect();
    let router = build_routes(service, cluster_services, ticket_webhooks, fleet_parts)?;
    Ok(router.layer(from_fn_with_state(signals, note_refused_token)))
}

fn build_routes(
    service: &ServiceConfig,
    cluster_services: &Arc<Vec<ClusterService>>,
    ticket_webhooks: Vec<Router>,
    fleet_parts: Option<&FleetParts>,
) -> Result<Router, CliError> {
    let Some(records) = sessions::session_store(cluster_services, fleet_parts) else { return Ok(Router::new()) };
    let sign_in = sessions::build_sign_in(service, records, fleet_clock(cluster_services))?;
    let own = |cluster_service: &ClusterService, hook: Router| -> Result<Router, CliError> {
        let config =
            service.find_cluster(cluster_service.name.as_ref().map(ClusterName::as_str)).map_err(usage_error)?;
        Ok(cluster_service.context.build_router(config, hook, &cluster_service.leadership, sign_in.clone()))
    };
    let Some(fleet_parts) = fleet_parts else {
        let alone = cluster_services.iter().zip(ticket_webhooks).next();
        return alone.map_or_else(|| Ok(Router::new()), |(cluster_service, hook)| own(cluster_service, hook));
    };
    let mut members = std::collections::BTreeMap::new();
    for (cluster_service, hook) in cluster_services.iter().zip(ticket_webhooks) {
        let Some(name) = cluster_service.name.clone() else { continue };
        let member = FleetMember {
            mode: service.find_cluster(Some(name.as_str())).map_err(usage_error)?.rules.mode,
            router: own(cluster_service, hook)?,
            last_turn: cluster_service.leadership.subscribe_snapshot(),
            registry: cluster_service.context.metrics.registry(),
        };
        members.insert(name, member);
    }
    for (name, why) in fleet_parts.broken.iter() {
        let mode = service.find_cluster(Some(name)).map(|config| config.rules.mode).unwrap_or_default();
        let name = ClusterName(name.clone());
        members.insert(name.clone(), unavailable_clusters::placeholder_for_unserved_cluster(&name, mode, why)?);
    }
    let config = service.process_wide_config();
    let any = cluster_services.first().map(|cluster_service| &cluster_service.context);
    let front = FleetWebContext {
        members: Arc::new(members),
        archive: fleet_parts.refused.archive.clone(),
        clock: fleet_clock(cluster_services),
        access: Arc::new(
            AcceptedTokens::new(config.tokens.clone(), config.http.is_reached_by_https())
                .with_public_url(config.http.public_url.as_deref()),
        ),
        sign_in,
        rate_limiter: any.map(|context| context.rate_limiter.clone()).unwrap_or_default(),
        configuration: any.and_then(|context| context.configuration.clone()),
        registry: fleet_parts.metrics.registry(),
    };
    Ok(pitlane_web::fleet_router(front, fleet_alert_router(service, config, cluster_services, fleet_parts)))
}

/// A clock for work that belongs to no single cluster. Any cluster's clock will do, since each compensates for jumps of
/// the system clock.
pub(super) fn fleet_clock(cluster_services: &[ClusterService]) -> Arc<dyn pitlane_ports::Clock> {
    match cluster_services.first() {
        Some(cluster_service) => cluster_service.context.clock.clone(),
        None => Arc::new(super::SystemClock),
    }
}

/// Builds the fleet's alert webhook, which routes each alert to its cluster. It accepts only tokens that are valid for
/// all clusters.
fn fleet_alert_router(
    service: &ServiceConfig,
    config: &ClusterConfig,
    cluster_services: &Arc<Vec<ClusterService>>,
    fleet_parts: &FleetParts,
) -> Router {
    let directory =
        cluster_services.first().map(|cluster_service| cluster_service.context.directory.clone()).unwrap_or_default();
    let current = build_alert_directory(service, config, cluster_services, fleet_parts);
    directory.replace_directory(current.clone());
    let sinks = cluster_services.iter().filter_map(|cluster_service| {
        let inbox = cluster_service.context.stored.inbox.clone();
        let wake = cluster_service.context.wake.clone();
        Some((cluster_service.name.clone()?, ClusterInbox { inbox, wake }))
    });
    let clock = fleet_clock(cluster_services);
    let sorter = FleetInbox {
        clusters: sinks.collect(),
        directory,
        refused: fleet_parts.refused.inbox.clone(),
        clock: clock.clone(),
    };
    let of_alerts = config.tokens.iter().filter(|t| t.role == Role::Alerts && t.clusters.is_none());
    let tokens = alertmanager::WebhookTokens::from_hashes(of_alerts.map(|token| token.sha256));
    let reports = super::webhook::fleet_report_router(service, cluster_services, fleet_parts, current, tokens.clone());
    let metrics = fleet_parts.metrics.clone();
    let all = cluster_services.clone();
    let on_outcome = Arc::new(move |answer: &IntakeOutcome| {
        count_alert_delivery(&metrics, answer);
        if matches!(answer, IntakeOutcome::Truncated { .. }) {
            // Alertmanager left alerts out of this delivery, and they could belong to any cluster. Make every cluster
            // poll Alertmanager.
            for cluster_service in all.iter() {
                cluster_service.context.alerts_missed.store(true, Ordering::SeqCst);
                cluster_service.context.wake.notify_one();
            }
        }
    });
    // This notifier is unused: the fleet's inbox itself wakes the loop of each alert's cluster.
    let unused = Arc::new(Notify::new());
    let intake = Arc::new(WebhookIntake::new(alertmanager::IntakeLimits::default(), Arc::default()));
    alertmanager::webhook_router(WebhookState {
        store: Arc::new(sorter),
        clock,
        wake: unused,
        intake,
        tokens,
        on_outcome,
    })
    .merge(reports)
}

/// Builds the directory that assigns alerts to clusters. A cluster that could not be started is listed without its
/// nodes, because they are unknown.
fn build_alert_directory(
    service: &ServiceConfig,
    config: &ClusterConfig,
    cluster_services: &[ClusterService],
    fleet_parts: &FleetParts,
) -> ClusterDirectory {
    let served = cluster_services.iter().filter_map(|cluster_service| {
        let name = cluster_service.name.clone()?;
        let rules = service.find_cluster(Some(name.as_str())).ok()?.rules.clone();
        let snapshot = cluster_service.leadership.subscribe_snapshot();
        let of_it: HasNode =
            Arc::new(move |labels: &Labels| has_node_named_in_labels(labels, &snapshot.borrow(), &rules));
        Some((name, of_it))
    });
    let unknown_nodes = |name: &String| (ClusterName(name.clone()), Arc::new(|_: &Labels| None) as HasNode);
    // A cluster that could not be started gets alerts only if it is in the configuration.
    let named = fleet_parts.broken.keys().filter(|name| service.find_cluster(Some(name)).is_ok());
    ClusterDirectory {
        clusters: served.chain(named.map(unknown_nodes)).collect(),
        labels: config.cluster_labels.clone(),
    }
}

/// Whether the cluster has the node that the labels name; `None` if its members have not been observed since startup.
fn has_node_named_in_labels(
    labels: &Labels,
    snapshot: &TurnSnapshot,
    rules: &pitlane_model::rules::Rules,
) -> Option<bool> {
    // The shipped rule gives a drill's alert a `name` by which it belongs to no node.
    let without_name = is_drill_alert(labels).then(|| labels.with_label("name", ""));
    let labels = without_name.as_ref().unwrap_or(labels);
    let members = snapshot.observed.pve.first.last_value()?;
    let cluster = pitlane_decide::ResolverCluster { members, ceph: snapshot.observed.ceph.last_value() };
    Some(pitlane_decide::resolve_node_with_explanation(labels, rules, cluster).1.is_ok())
}
