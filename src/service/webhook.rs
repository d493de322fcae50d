//! Connects the plain webhook for other monitoring systems to one cluster, or to the clusters of a fleet.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::Router;
use axum::extract::Request;
use pitlane_adapters::alertmanager::{ClusterDirectory, NoCluster, WebhookTokens};
use pitlane_adapters::webhook::{ParsedReport, ReportInbox, ReportOutcome, ReportRouting, ReportState, report_router};
use pitlane_config::{ClusterConfig, ServiceConfig};
use pitlane_model::alert::labels::Labels;
use pitlane_model::ids::ClusterName;
use pitlane_model::webhook::ReportedState;
use pitlane_ports::{AlertInbox, Clock};

use super::ClusterContext;
use super::cluster_service::ClusterService;
use super::running::FleetParts;
use super::telemetry::ServiceMetrics;

/// The webhook of one cluster. The address names the cluster, so a report's field `cluster` must not name another.
pub(super) fn cluster_report_router(config: &ClusterConfig, context: &ClusterContext, tokens: WebhookTokens) -> Router {
    let inbox = report_inbox(context);
    let mut site = config.rules.mapping.site.clone();
    site.clusters.extend(context.cluster.iter().map(ClusterName::to_string));
    let route = move |parsed: &ParsedReport| {
        let labels: Labels = parsed.cluster.iter().map(|name| ("cluster", name)).collect();
        match site.foreign_cluster_name(&labels) {
            Some(named) => ReportRouting::NoCluster(format!("cluster is {named:?}, which is not this cluster")),
            None => ReportRouting::Store(vec![inbox.clone()]),
        }
    };
    let refused = context.stored.inbox.clone();
    let clock = context.clock.clone();
    let metrics = context.metrics.clone();
    build_report_router(tokens, config.rules.monitor.webhook, route, refused, clock, metrics)
}

/// The webhook of a fleet, which finds the cluster of each report.
pub(super) fn fleet_report_router(
    service: &ServiceConfig,
    cluster_services: &[ClusterService],
    fleet_parts: &FleetParts,
    directory: ClusterDirectory,
    tokens: WebhookTokens,
) -> Router {
    let is_enabled = |name: &&ClusterName| {
        service.find_cluster(Some(name.as_str())).is_ok_and(|config| config.rules.monitor.webhook)
    };
    let inbox = |name: &ClusterName| {
        let served = cluster_services.iter().find(|served| served.name.as_ref() == Some(name));
        (name.clone(), served.map(|served| report_inbox(&served.context)))
    };
    let inboxes = directory.clusters.keys().filter(is_enabled).map(inbox).collect();
    let fleet = FleetInboxes { directory, inboxes };
    let is_any_enabled = !fleet.inboxes.is_empty();
    let clock = super::fleet::fleet_clock(cluster_services);
    let refused = fleet_parts.refused.inbox.clone();
    let metrics = fleet_parts.metrics.clone();
    let route = move |parsed: &ParsedReport| fleet.route_report(parsed);
    build_report_router(tokens, is_any_enabled, route, refused, clock, metrics)
}

fn report_inbox(context: &ClusterContext) -> ReportInbox {
    ReportInbox { store: context.stored.store.clone(), wake: context.wake.clone() }
}

fn build_report_router(
    tokens: WebhookTokens,
    is_enabled: bool,
    route_report: impl Fn(&ParsedReport) -> ReportRouting + Send + Sync + 'static,
    refused: Arc<dyn AlertInbox>,
    clock: Arc<dyn Clock>,
    metrics: Arc<ServiceMetrics>,
) -> Router {
    report_router(ReportState {
        is_authorized: Arc::new(move |request: &Request| tokens.is_request_authorized(request)),
        is_enabled,
        route_report: Arc::new(route_report),
        refused,
        clock,
        on_outcome: Arc::new(move |outcome: &ReportOutcome| metrics.count_webhook_report(outcome.name())),
    })
}

struct FleetInboxes {
    directory: ClusterDirectory,
    /// The clusters that accept reports; `None` for one that could not be started.
    inboxes: BTreeMap<ClusterName, Option<ReportInbox>>,
}

impl FleetInboxes {
    fn route_report(&self, ParsedReport { report, cluster }: &ParsedReport) -> ReportRouting {
        let found = match (cluster, &report.state) {
            (Some(named), _) => {
                let known = self.directory.clusters.keys().find(|name| name.as_str() == named);
                known.ok_or_else(|| NoCluster::Refused(format!("there is no cluster {named:?}")))
            }
            (None, ReportedState::Bad(problem)) => self.directory.cluster_for_alert(&problem.to_labels(&report.id)),
            // Such a report needs no host, so only the cluster that has its key can recognize it.
            (None, _) => return self.route_to_clusters(|_| true),
        };
        match found {
            Ok(cluster) if !self.inboxes.contains_key(cluster) => ReportRouting::SwitchedOff,
            Ok(cluster) => self.route_to_clusters(|name| name == cluster),
            Err(NoCluster::Later(why)) => ReportRouting::Later { inboxes: Vec::new(), why },
            Err(NoCluster::Refused(why)) => ReportRouting::NoCluster(format!(
                "{why}. Write the cluster's name in the field cluster, or send to /clusters/NAME/alerts/webhook"
            )),
        }
    }

    fn route_to_clusters(&self, is_meant: impl Fn(&ClusterName) -> bool) -> ReportRouting {
        let meant = || self.inboxes.iter().filter(|(name, _)| is_meant(name));
        let inboxes = meant().filter_map(|(_, inbox)| inbox.clone()).collect();
        match meant().find(|(_, inbox)| inbox.is_none()) {
            Some((name, _)) => {
                ReportRouting::Later { inboxes, why: format!("cluster {name} is not served at the moment") }
            }
            None => ReportRouting::Store(inboxes),
        }
    }
}
