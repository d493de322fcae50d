//! The HTTP interface for operators: an API, a small console, metrics and health checks.
//!
//! It stores requests and displays state; it never acts, decides or calls Proxmox. It shows a copy of the last turn and
//! of the archive, with their age. Only a verdict is computed on demand, and it is requested from the loop.

mod access_table;
mod api;
mod auth;
mod client_certificates;
mod console;
mod customers;
mod error;
mod events;
mod extract;
mod fleet;
mod health;
mod json;
mod photos;
pub mod public;
mod rate_limit;
mod recent_verdicts;
mod recovery;
mod replaceable_router;
mod reports;
mod requests;
mod rounds;
mod serve;
pub mod status_page;
mod write_timeout;

use std::sync::Arc;
use std::time::Duration;

use access_table::AccessGate;
pub use access_table::{ROUTE_ACCESS, RouteAccess};
pub use auth::{AcceptedTokens, Caller};
use axum::Router;
use axum::extract::{DefaultBodyLimit, FromRef};
use axum::http::{HeaderValue, StatusCode, header};
use axum::middleware::{from_fn_with_state, map_response};
use axum::response::Response;
use axum::routing::{get, post};
pub use client_certificates::CertificateClients;
pub use fleet::{FLEET_ROUTE_ACCESS, FleetMember, FleetWebContext, fleet_router};
use pitlane_model::api::job_sheet::JobSheetSettings;
use pitlane_model::api::views::TurnSnapshot;
use pitlane_model::ids::ClusterName;
use pitlane_model::rules::Rules;
use pitlane_ports::{ArchivePort, Clock, ConfigPort, LetterPorts, LiveQueries, RecordPort, StorePort};
pub use rate_limit::RateLimiter;
pub use replaceable_router::{RouterReplacer, replaceable_router};
pub use serve::{BoundListener, ConnectionLimits, TlsRenewer, load_tls_config, serve_http, serve_with_limits};
use tokio::sync::{Notify, watch};
use tower_http::catch_panic::CatchPanicLayer;
use tower_http::timeout::TimeoutLayer;

/// The size limit for request bodies, which are only a few lines of JSON.
const BODY_MAX: usize = 64 << 10;

/// Longer than the 15 s that a fresh verdict may take.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(20);

/// Everything that the pages and API responses of one cluster are built from.
#[derive(Clone)]
pub struct WebContext {
    /// The cluster's name within a fleet; `None` if the service has only one cluster.
    pub cluster: Option<ClusterName>,
    pub store: Arc<dyn StorePort>,
    pub archive: Arc<dyn ArchivePort>,
    pub records: Arc<dyn RecordPort>,
    /// Holds `None` if no customers are configured.
    pub mailing: watch::Receiver<Option<Arc<LetterPorts>>>,
    pub last_turn: watch::Receiver<Arc<TurnSnapshot>>,
    pub live_queries: Arc<dyn LiveQueries>,
    pub clock: Arc<dyn Clock>,
    pub rules: Arc<Rules>,
    /// Notified when a request was stored. It only wakes the loop, which then reads everything itself.
    pub wake: Arc<Notify>,
    pub registry: prometheus::Registry,
    pub access: Arc<AcceptedTokens>,
    /// Survives a configuration reload, so that a reload does not reset the limits on wrong tokens and live queries.
    pub rate_limiter: Arc<RateLimiter>,
    /// `None` if there is no configuration file to reload.
    pub configuration: Option<Arc<dyn ConfigPort>>,
    /// The settings for the technicians' job sheets.
    pub jobs: Arc<JobSheetSettings>,
    pub status_page: Arc<status_page::StatusPageState>,
    /// The Proxmox privileges, each with its path, that the checks of the verdict need.
    pub needed_rights: &'static [(&'static str, &'static str)],
}

/// The axum state that all handlers share.
#[derive(Clone)]
pub(crate) struct WebState {
    app: WebContext,
    recent_verdicts: Arc<recent_verdicts::RecentVerdicts>,
}

impl FromRef<WebState> for AccessGate {
    fn from_ref(shared: &WebState) -> Self {
        shared.access_gate()
    }
}

impl WebState {
    fn access_gate(&self) -> AccessGate {
        let WebContext { access, rate_limiter, cluster, .. } = &self.app;
        AccessGate {
            access: access.clone(),
            rate_limiter: rate_limiter.clone(),
            cluster: cluster.clone(),
            table: &ROUTE_ACCESS,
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
    let shared = WebState { app, recent_verdicts: Arc::default() };
    let guard = || from_fn_with_state(shared.access_gate(), access_table::enforce_access);
    let own = Router::new()
        .route("/api/v1/status", get(api::get_status))
        .route("/api/v1/nodes", get(api::get_nodes))
        .route("/api/v1/nodes/{node}/verdict", get(api::get_verdict))
        .route("/api/v1/faults", get(api::get_faults))
        .route("/api/v1/cases", get(api::get_cases))
        .route("/api/v1/cases/{case}", get(api::get_case))
        .route("/api/v1/cases/{case}/report", get(reports::get_case_report))
        .route("/api/v1/recovery", get(recovery::api::get_recovery))
        .route("/api/v1/reports", get(reports::get_reports))
        .route("/api/v1/journal", get(api::get_journal))
        .route("/api/v1/events", get(events::stream_journal_events))
        .route("/api/v1/openapi.yaml", get(api::get_openapi_spec))
        .route("/api/v1/owed", get(api::get_owed))
        .route("/api/v1/observed", get(api::get_observed))
        .route("/api/v1/alerts/unreadable", get(api::get_unreadable_deliveries))
        .route("/api/v1/news", get(status_page::api::get_status_page))
        .route("/api/v1/news/posts", post(status_page::api::post_status_update))
        .route("/api/v1/news/shifts", post(status_page::api::post_shift))
        .route("/api/v1/news/merge", post(status_page::api::post_merged_posts))
        .route("/api/v1/reload", post(requests::post_reload))
        .route("/api/v1/requests", post(requests::post_request))
        .route("/api/v1/requests/{request}", get(requests::get_request_reply))
        .route("/metrics", get(health::get_metrics))
        .route("/livez", get(health::get_liveness))
        .route("/readyz", get(health::get_readiness))
        .merge(customers::api::customer_api_routes())
        .merge(console::console_routes());
    own.fallback(error::route_not_found)
        .method_not_allowed_fallback(error::method_not_allowed)
        .layer(DefaultBodyLimit::max(BODY_MAX))
        .layer(TimeoutLayer::with_status_code(StatusCode::GATEWAY_TIMEOUT, RESPONSE_TIMEOUT))
        .merge(console::upload_routes())
        .merge(rounds::api::round_api_routes())
        .layer(guard())
        .with_state(shared.clone())
        .merge(extra_routes.layer(guard()))
        .layer(from_fn_with_state(shared.access_gate(), console::refusals_to_html))
        .layer(CatchPanicLayer::custom(error::panic_response))
        .layer(map_response(add_security_headers))
}

/// Adds the headers that forbid caching, framing, content sniffing and loading from other origins.
async fn add_security_headers(mut response: Response) -> Response {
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
        response.headers_mut().insert(name, HeaderValue::from_static(value));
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
