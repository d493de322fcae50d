//! The HTTP interface for operators: an API, a small console, metrics and health checks.
//!
//! It stores requests and displays state; it never acts, decides or calls Proxmox. It shows a copy of the last turn and
//! of the archive, with their age. Only a verdict is computed on demand, and it is requested from the loop.

mod access_table;
mod api;
mod api_errors;
mod auth;
mod client_certificates;
mod cluster_stop;
mod console;
mod conversation;
mod customers;
mod demo;
mod error;
mod events;
mod extract;
mod fleet;
mod hardware;
mod health;
mod json;
mod patches;
mod photos;
pub mod public;
mod public_address;
mod rate_limit;
mod recent_verdicts;
mod recovery;
mod replaceable_router;
mod reports;
mod requests;
mod revisions;
mod rounds;
mod routes;
mod serve;
mod sign_in;
pub mod status_page;
mod system;
mod verdicts;

use std::sync::Arc;
use std::time::Duration;

use access_table::AccessGate;
use access_table::RouteAccess::{Api, Open};
pub use auth::{AcceptedTokens, Caller};
use axum::Router;
use axum::extract::FromRef;
use axum::http::{HeaderValue, header};
use axum::middleware::{from_fn, from_fn_with_state, map_response};
use axum::response::Response;
pub use client_certificates::CertificateClients;
use console::kept_form::FormPages;
pub use fleet::{FleetMember, FleetWebContext, fleet_router};
use pitlane_model::api::job_sheet::JobSheetSettings;
use pitlane_model::assessment::Concern;
use pitlane_model::case::Case;
use pitlane_model::ids::ClusterName;
use pitlane_model::roles::AccessRight::{Approve, DeliverAlerts, Operate, View};
use pitlane_model::rules::Rules;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_ports::{
    ArchivePort, Clock, ConfigPort, DemoPort, DoctorPort, LetterPorts, LiveQueries, RecordPort, StorePort,
};
pub use rate_limit::RateLimiter;
pub use replaceable_router::{RouterReplacer, replaceable_router};
use routes::Routes;
pub use serve::{BoundListener, ConnectionLimits, TlsRenewer, load_tls_config, serve_http, serve_with_limits};
pub use sign_in::SignInService;
use tokio::sync::{Notify, watch};
use tower_http::catch_panic::CatchPanicLayer;

/// The size limit for request bodies, which are only a few lines of JSON.
const BODY_MAX: usize = 64 << 10;

/// The time limit for a response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(20);

/// Everything that the pages and API responses of one cluster are built from.
#[derive(Clone)]
pub struct WebContext {
    /// The cluster's name within a fleet; `None` if the service has only one cluster.
    pub cluster: Option<ClusterName>,
    pub store: Arc<dyn StorePort>,
    pub archive: Arc<dyn ArchivePort>,
    pub records: Arc<dyn RecordPort>,
    /// The ports for sending letters to customers. Holds `None` if no customers are configured.
    pub mailing: watch::Receiver<Option<Arc<LetterPorts>>>,
    pub last_turn: watch::Receiver<Arc<TurnSnapshot>>,
    pub live_queries: Arc<dyn LiveQueries>,
    /// The checks of `pitlane doctor`, or `None` if there is no configuration file.
    pub doctor: Option<Arc<dyn DoctorPort>>,
    pub clock: Arc<dyn Clock>,
    pub rules: Arc<Rules>,
    /// Notified when a request was stored. It only wakes the loop, which then reads everything itself.
    pub wake: Arc<Notify>,
    pub registry: prometheus::Registry,
    pub access: Arc<AcceptedTokens>,
    pub sign_in: Arc<SignInService>,
    /// The rate limiter. It is kept across configuration reloads, so that a reload does not reset the limits on wrong
    /// tokens and live queries.
    pub rate_limiter: Arc<RateLimiter>,
    /// The port through which the configuration is reloaded, or `None` if there is no configuration file.
    pub configuration: Option<Arc<dyn ConfigPort>>,
    /// The settings for the technicians' job sheets.
    pub jobs: Arc<JobSheetSettings>,
    pub status_page: Arc<status_page::StatusPageState>,
    /// The Proxmox privileges, each with its path, that the checks of the verdict need.
    pub needed_rights: &'static [(&'static str, &'static str)],
    /// `decide`'s assessment of one case. A stored case may be newer than the last turn's assessment.
    pub assess_case: fn(&TurnSnapshot, &Case) -> Option<Concern>,
}

/// The axum state that all handlers share.
#[derive(Clone)]
pub(crate) struct WebState {
    app: WebContext,
    recent_verdicts: Arc<recent_verdicts::RecentVerdicts>,
    /// Set only in `pitlane demo`.
    demo: Option<Arc<dyn DemoPort>>,
}

impl FromRef<WebState> for AccessGate {
    fn from_ref(web_state: &WebState) -> Self {
        web_state.access_gate()
    }
}

impl WebState {
    fn access_gate(&self) -> AccessGate {
        let WebContext { access, sign_in, rate_limiter, cluster, .. } = &self.app;
        AccessGate {
            access: access.clone(),
            sign_in: sign_in.clone(),
            rate_limiter: rate_limiter.clone(),
            cluster: cluster.clone(),
        }
    }

    /// The path prefix of all links on this cluster's pages.
    pub(crate) fn base_path(&self) -> String {
        self.access_gate().base_path()
    }
}

impl std::ops::Deref for WebState {
    type Target = WebContext;

    fn deref(&self) -> &WebContext {
        &self.app
    }
}

/// Builds the router of one cluster. `extra_routes` (the alert receiver and the ticket system's callback) read their
/// own bodies with their own limits. One access table governs all routes, including these.
pub fn cluster_router(app: WebContext, extra_routes: Router) -> Router {
    build_router(WebState { app, recent_verdicts: Arc::default(), demo: None }, cluster_routes(), extra_routes)
}

/// The path of each route of a cluster that answers a GET, with its placeholders.
pub fn list_readable_paths() -> Vec<&'static str> {
    cluster_routes().table.iter().filter(|entry| entry.method == "GET").map(|entry| entry.path).collect()
}

/// Builds the router of `pitlane demo`: that of a cluster, and the routes that start scenarios.
pub fn demo_router(app: WebContext, extra_routes: Router, demo: Arc<dyn DemoPort>) -> Router {
    let web_state = WebState { app, recent_verdicts: Arc::default(), demo: Some(demo) };
    build_router(web_state, cluster_routes().merge(demo::demo_routes()), extra_routes)
}

fn build_router(web_state: WebState, routes: Routes<WebState>, extra_routes: Router) -> Router {
    let pages = FormPages { web_state: web_state.clone(), router: routes.to_unguarded_router(web_state.clone()) };
    let explain_refusals = from_fn_with_state(pages, console::kept_form::explain_refusals);
    let paths = routes.paths();
    let router = routes
        .map_router(|router| router.layer(from_fn(revisions::attach_revision)).layer(explain_refusals))
        .into_guarded_router(web_state.clone(), web_state.access_gate(), extra_routes);
    let router = add_response_layers(router, web_state.access_gate());
    if web_state.cluster.is_some() {
        // The fleet's router stands in front of this one.
        return router;
    }
    web_state.access.public_address.accept_proxied_requests(router, paths)
}

fn cluster_routes() -> Routes<WebState> {
    Routes::new()
        .get("/api/v1/status", Api(View), api::get_status)
        .get("/api/v1/nodes", Api(View), api::get_nodes)
        .get("/api/v1/nodes/{node}/hardware", Api(View), hardware::get_node_hardware)
        .get("/api/v1/hardware", Api(View), hardware::get_hardware)
        .get("/api/v1/nodes/{node}/patches", Api(View), patches::get_node_patches)
        .get("/api/v1/patches", Api(View), patches::get_patches)
        .get("/api/v1/faults", Api(View), api::get_part_histories)
        .get("/api/v1/cases", Api(View), api::get_cases)
        .get("/api/v1/cases/{case}", Api(View), api::get_case)
        .get("/api/v1/cases/{case}/report", Api(View), reports::get_case_report)
        .get("/api/v1/recovery", Api(View), recovery::api::get_recovery)
        .get("/api/v1/recovery/guests.csv", Api(View), recovery::api::get_guests_as_csv)
        .get("/api/v1/recovery/report", Api(Approve), recovery::monthly_report::get_monthly_report)
        .get("/api/v1/reports", Api(View), reports::get_reports)
        .get("/api/v1/journal", Api(View), api::get_journal)
        .get("/api/v1/events", Api(View), events::stream_journal_events)
        .get("/api/v1/openapi.yaml", Open, api::get_openapi_spec)
        .get("/api/v1/owed", Api(View), api::get_debts)
        .get("/api/v1/observed", Api(View), api::get_last_recorded_turn)
        .get("/api/v1/alerts/unreadable", Api(View), api::get_unreadable_deliveries)
        .get("/api/v1/alerts/webhook", Api(View), system::webhook_alerts::get_webhook_alerts)
        .post("/api/v1/alerts/resolve", Api(Operate), system::webhook_alerts::post_alert_resolution)
        .get("/api/v1/news", Api(View), status_page::api::get_status_page)
        .post("/api/v1/news/posts", Api(Operate), status_page::api::post_status_update)
        .post("/api/v1/news/preview", Api(Operate), status_page::api::preview_status_update)
        .post("/api/v1/news/withdrawals", Api(Operate), status_page::api::post_withdrawal)
        .post("/api/v1/news/shifts", Api(Operate), status_page::api::post_shift_change)
        .post("/api/v1/news/merge", Api(Operate), status_page::api::import_posts_from_static_copy)
        .post("/api/v1/reload", Api(Operate), requests::post_reload)
        // The right to view is enough to reach this handler. The handler then checks the right that the submitted
        // request needs.
        .post("/api/v1/requests", Api(View), requests::post_request)
        .get("/api/v1/requests/{request}", Api(View), requests::get_request_reply)
        .get("/metrics", Api(View), health::get_metrics)
        .get("/livez", Open, health::get_liveness)
        .get("/readyz", Open, health::get_readiness)
        .merge(customers::api::customer_api_routes())
        .merge(console::console_routes())
        .map_router(|router| router.fallback(error::route_not_found).method_not_allowed_fallback(error::method_not_allowed))
        .with_limits(BODY_MAX, RESPONSE_TIMEOUT)
        // The following routes have their own size and time limits.
        .merge(cluster_stop::cluster_stop_routes())
        .merge(console::upload_routes())
        .merge(conversation::api::conversation_api_routes())
        .merge(rounds::api::round_api_routes())
        .merge(rounds::pages::round_plan_page_routes())
        .merge(status_page::transfer::transfer_routes())
        .merge(system::system_page_routes())
        .merge(verdicts::verdict_routes())
        .with_webhook_access_rule("/alerts/alertmanager", Api(DeliverAlerts))
        .with_webhook_access_rule("/alerts/webhook", Api(DeliverAlerts))
        // The ticket system's webhook checks a secret of its own.
        .with_webhook_access_rule("/tickets/hook/{secret}", Open)
        .with_webhook_access_rule("/tickets/hook", Open)
}

/// What every response passes through, outermost first. One call of `layer` boxes each route once instead of three times.
fn add_response_layers(router: Router, gate: AccessGate) -> Router {
    router.layer((
        map_response(add_security_headers),
        CatchPanicLayer::custom(error::panic_response),
        from_fn_with_state(gate, console::refusals_to_html),
    ))
}

/// Adds the headers that forbid caching, framing, content sniffing and loading from other origins.
async fn add_security_headers<B>(mut response: Response<B>) -> Response<B> {
    const HEADERS: [(header::HeaderName, &str); 5] = [
        (
            header::CONTENT_SECURITY_POLICY,
            "default-src 'none'; style-src 'self'; img-src 'self'; script-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
        ),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::X_FRAME_OPTIONS, "DENY"),
        (header::REFERRER_POLICY, "same-origin"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    for (name, value) in HEADERS {
        // A self-contained page sets a policy of its own, which names the hash of its style.
        if name != header::CONTENT_SECURITY_POLICY || !response.headers().contains_key(&name) {
            response.headers_mut().insert(name, HeaderValue::from_static(value));
        }
    }
    response
}

#[cfg(test)]
mod tests;
#[cfg(test)]
mod tests_access;
#[cfg(test)]
mod tests_job;
#[cfg(test)]
mod tests_pages;
#[cfg(test)]
mod tests_status_page;
#[cfg(test)]
mod tests_typed_times;
