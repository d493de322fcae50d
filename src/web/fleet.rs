//! The HTTP interface of a fleet: the list of clusters with their status, and each cluster's own complete interface
//! under `/clusters/NAME`.
//!
//! The fleet's pages use only each cluster's last turn and never query a cluster, so a cluster that hangs delays only
//! its own routes.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::Router;
use axum::extract::{FromRef, Request, State};
use axum::http::uri::PathAndQuery;
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use maud::{Html, html};
use pitlane_model::api::views::{ActiveConfig, ClusterSummary, UnreadableDeliveries};
use pitlane_model::ids::ClusterName;
use pitlane_model::roles::AccessRight::{DeliverAlerts, Operate, View};
use pitlane_model::rules::AutomationMode;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_ports::{ArchivePort, Clock, ConfigPort};
use prometheus::proto::MetricFamily;
use tokio::sync::watch;
use tower::ServiceExt;

use super::access_table::AccessGate;
use super::auth::{AcceptedTokens, Caller};
use super::console::{self, ConsoleUser, StatusMark};
use super::error::{self, HttpRefusal};
use super::requests::reload_configuration;
use super::{BODY_MAX, RESPONSE_TIMEOUT, RateLimiter, add_response_layers, add_security_headers, health};
use crate::access_table::RouteAccess::{Api, Open, Page};
use crate::json::Json;
use crate::routes::Routes;
use crate::sign_in::session_list::render_session_list;
use crate::sign_in::{SignInService, sign_in_routes};

/// The error text for a request that calls one cluster's API route without naming the cluster.
const CLUSTER_MISSING: &str =
    "such address of the fleet; name a cluster: pitlane --cluster NAME, or /clusters/NAME before the address";

/// How many unreadable requests to the alert webhook one response lists at most.
const UNREADABLE_MAX: usize = 100;

/// The router and state of one cluster in the fleet.
#[derive(Clone)]
pub struct FleetMember {
    pub mode: AutomationMode,
    pub router: Router,
    pub last_turn: watch::Receiver<Arc<TurnSnapshot>>,
    pub registry: prometheus::Registry,
}

/// Everything that the fleet's pages and API responses are built from.
#[derive(Clone)]
pub struct FleetWebContext {
    pub members: Arc<BTreeMap<ClusterName, FleetMember>>,
    /// Holds the alerts that belong to no cluster.
    pub archive: Arc<dyn ArchivePort>,
    pub clock: Arc<dyn Clock>,
    pub access: Arc<AcceptedTokens>,
    pub sign_in: Arc<SignInService>,
    pub rate_limiter: Arc<RateLimiter>,
    pub configuration: Option<Arc<dyn ConfigPort>>,
    /// The metrics of the process itself.
    pub registry: prometheus::Registry,
}

impl FromRef<FleetWebContext> for AccessGate {
    fn from_ref(fleet_context: &FleetWebContext) -> Self {
        let FleetWebContext { access, sign_in, rate_limiter, .. } = fleet_context;
        AccessGate {
            access: access.clone(),
            sign_in: sign_in.clone(),
            rate_limiter: rate_limiter.clone(),
            cluster: None,
        }
    }
}

/// Builds the fleet's router. `alerts` receives the alerts for all clusters.
pub fn fleet_router(fleet_context: FleetWebContext, alerts: Router) -> Router {
    let routes = Routes::new()
        .get("/livez", Open, health::get_liveness)
        .get("/readyz", Open, get_fleet_readiness)
        .get("/metrics", Api(View), get_fleet_metrics)
        .get("/api/v1/clusters", Api(View), get_clusters)
        .get("/api/v1/alerts/unreadable", Api(View), get_unrouted_deliveries)
        .post("/api/v1/reload", Api(Operate), post_fleet_reload)
        .get("/", Page(View), show_fleet_page)
        .get("/style.css", Open, console::serve_stylesheet)
        .get("/live.js", Open, console::serve_live_script)
        .merge(sign_in_routes())
        .get("/sessions", Page(View), show_fleet_session_page)
        .with_webhook_access_rule("/alerts/alertmanager", Api(DeliverAlerts))
        .with_webhook_access_rule("/alerts/webhook", Api(DeliverAlerts))
        .map_router(|router| router.method_not_allowed_fallback(error::method_not_allowed))
        .with_limits(BODY_MAX, RESPONSE_TIMEOUT);
    let paths = [routes.paths(), vec!["/clusters/{*rest}"]].concat();
    let own = routes.into_guarded_router(fleet_context.clone(), AccessGate::from_ref(&fleet_context), alerts);
    let own = add_response_layers(own, AccessGate::from_ref(&fleet_context));
    // Each cluster's router does its own access checks and adds its own security headers.
    let members = fleet_context.members.clone();
    let router = own.fallback(move |request: Request| forward_to_cluster(members.clone(), request));
    fleet_context.access.public_address.accept_proxied_requests(router, paths)
}

/// Forwards a request to the cluster named in its path.
async fn forward_to_cluster(members: Arc<BTreeMap<ClusterName, FleetMember>>, mut request: Request) -> Response {
    let target = split_cluster_uri(request.uri()).and_then(|(name, rest)| Some((members.get(&name)?, rest)));
    let Some((member, rest)) = target else {
        let refused = if request.uri().path().starts_with("/api/v1/") {
            HttpRefusal::Missing(CLUSTER_MISSING.to_owned())
        } else if request.uri().path().starts_with("/clusters/") {
            HttpRefusal::Missing("such cluster here; pitlane clusters lists those that there are".to_owned())
        } else {
            error::route_not_found(request.uri().clone()).await
        };
        return add_security_headers(refused.into_response()).await;
    };
    *request.uri_mut() = rest;
    match member.router.clone().oneshot(request).await {
        Ok(response) => response,
        Err(never) => match never {},
    }
}

/// Splits `/clusters/NAME/cases?a=b` into `NAME` and `/cases?a=b`.
fn split_cluster_uri(uri: &Uri) -> Option<(ClusterName, Uri)> {
    let below = uri.path().strip_prefix("/clusters/")?;
    let (name, rest) = below.split_once('/').unwrap_or((below, ""));
    let query = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
    let rest: PathAndQuery = format!("/{rest}{query}").parse().ok()?;
    Some((ClusterName::from(name), Uri::from(rest)))
}

/// One status line for each cluster that the caller may see.
fn visible_cluster_summaries(fleet_context: &FleetWebContext, caller: &Caller) -> Vec<ClusterSummary> {
    let now = fleet_context.clock.now();
    let open = fleet_context.members.iter().filter(|(name, _)| caller.may_access_cluster(name));
    open.map(|(name, member)| ClusterSummary::from_snapshot(name.clone(), member.mode, &member.last_turn.borrow(), now))
        .collect()
}

async fn get_clusters(State(fleet_context): State<FleetWebContext>, caller: Caller) -> Json<Vec<ClusterSummary>> {
    Json(visible_cluster_summaries(&fleet_context, &caller))
}

/// Reports ready while at least one cluster is healthy. If all had to be healthy, an outage of one cluster would take
/// the process out of service for the others too. `/api/v1/clusters` and each cluster's own `/readyz` give the details.
async fn get_fleet_readiness(State(fleet_context): State<FleetWebContext>) -> (StatusCode, String) {
    let now = fleet_context.clock.now();
    let all = fleet_context.members.len();
    let ready = fleet_context.members.values().filter(|member| member.last_turn.borrow().is_healthy(now)).count();
    let status = if ready > 0 { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    (status, format!("{ready} of {all} clusters are managed\n"))
}

/// Merges the metrics of the process and of the clusters that the caller may see, each labelled with its cluster.
async fn get_fleet_metrics(State(fleet_context): State<FleetWebContext>, caller: Caller) -> impl IntoResponse {
    let mut families: BTreeMap<String, MetricFamily> = BTreeMap::new();
    let members = fleet_context
        .members
        .iter()
        .filter(|(name, _)| caller.may_access_cluster(name))
        .map(|(_, member)| &member.registry);
    for registry in members.chain([&fleet_context.registry]) {
        for mut family in registry.gather() {
            match families.get_mut(family.name()) {
                Some(known) => {
                    let mut all = known.take_metric();
                    all.extend(family.take_metric());
                    known.set_metric(all);
                }
                None => drop(families.insert(family.name().to_owned(), family)),
            }
        }
    }
    health::encode_metrics(&families.into_values().collect::<Vec<_>>())
}

/// Lists the alert webhook requests that belong to no cluster. Callers limited to some clusters are refused, because
/// these requests could concern any cluster.
async fn get_unrouted_deliveries(
    State(fleet_context): State<FleetWebContext>,
    caller: Caller,
) -> Result<Json<UnreadableDeliveries>, HttpRefusal> {
    if caller.clusters.is_some() {
        return Err(HttpRefusal::Closed);
    }
    Ok(Json(fleet_context.archive.list_unreadable_deliveries(UNREADABLE_MAX).await?))
}

/// Reloads the fleet's configuration. Callers limited to some clusters are refused, because a reload affects all
/// clusters and reports the mistakes of all files.
async fn post_fleet_reload(
    State(fleet_context): State<FleetWebContext>,
    caller: Caller,
) -> Result<Json<ActiveConfig>, HttpRefusal> {
    if caller.clusters.is_some() {
        return Err(HttpRefusal::Closed);
    }
    reload_configuration(fleet_context.configuration.as_ref(), &caller).await
}

async fn show_fleet_session_page(
    State(gate): State<AccessGate>,
    caller: Caller,
    headers: HeaderMap,
) -> Result<Html, HttpRefusal> {
    let main = render_session_list(&gate, &caller, &headers).await?;
    Ok(console::render_fleet_layout(&gate.base_path(), "Sessions", &caller, main))
}

async fn show_fleet_page(State(fleet_context): State<FleetWebContext>, ConsoleUser(caller): ConsoleUser) -> Html {
    let base = AccessGate::from_ref(&fleet_context).base_path();
    let lines = visible_cluster_summaries(&fleet_context, &caller);
    let unreadable = match caller.clusters {
        None => fleet_context.archive.list_unreadable_deliveries(0).await.map(|all| all.count).unwrap_or(0),
        Some(_) => 0,
    };
    let unhealthy = lines.iter().filter(|line| !line.well || !line.person_needed.is_empty()).count();
    let (mark, title) = match unhealthy {
        0 => (StatusMark::Good, format!("All {} clusters are managed", lines.len())),
        _ => (StatusMark::ActionNeeded, format!("{} of {} clusters need you", unhealthy, lines.len())),
    };
    let main = html! {
        section class={ "call " (mark.css_class()) @if unhealthy == 0 { " calm" } } { (mark.render_icon()) div { h1 { (title) } } }
        section.card { table.stack {
            thead { tr { th scope="col" { "Cluster" } th scope="col" { "State" } th scope="col" { "Open cases" } th scope="col" { "Mode" } } }
            tbody { @for line in &lines {
                @let mark = if line.well { StatusMark::Good } else { StatusMark::ActionNeeded };
                tr { th scope="row" { a href={ (base) "/clusters/" (line.name) "/" } { (line.name) } } td { (mark.render_inline(&line.text)) }
                    td { (line.cases) @for node in &line.person_needed { " " (StatusMark::ActionNeeded.render_tag(&format!("{node} needs you"))) } }
                    td { (line.mode) } }
            } }
        } }
        @if unreadable > 0 {
            p { "Deliveries with alerts that lead to no cluster, or that could not be read: " (unreadable) "; see "
                code { "pitlane alerts --unreadable" } "." }
        }
    };
    console::render_fleet_layout(&base, "Clusters", &caller, main)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_uri_is_split_into_cluster_and_rest() {
        let of = |text: &'static str| {
            split_cluster_uri(&Uri::from_static(text)).map(|(name, rest)| (name.to_string(), rest.to_string()))
        };
        let told = |name: &str, rest: &str| Some((name.to_owned(), rest.to_owned()));
        assert_eq!(of("/clusters/berlin/cases/3?request=x"), told("berlin", "/cases/3?request=x"));
        assert_eq!(of("/clusters/berlin"), told("berlin", "/"));
        assert_eq!(of("/clusters/berlin/"), told("berlin", "/"));
        assert_eq!(of("/clusters//cases"), told("", "/cases"));
        assert_eq!(of("/cases"), None);
    }
}
