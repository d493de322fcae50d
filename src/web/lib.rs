//! The operators' surface over HTTP: an API, a small console, metrics, health.
//!
//! It writes requests and shows; it never acts, never decides, never calls Proxmox. What it shows is a copy of the
//! last turn and of the archive, with its age. The one fresh thing, a verdict, is asked of the loop.

mod api;
mod auth;
mod clients;
mod console;
mod customers;
mod entries;
mod error;
mod events;
mod extract;
mod fleet;
mod health;
mod judgements;
mod news;
mod pace;
mod patient;
mod photos;
pub mod public;
mod recovery;
mod reports;
mod requests;
mod rounds;
mod serve;
mod swap;

use std::sync::Arc;
use std::time::Duration;

pub use auth::{Access, Who};
use axum::Router;
use axum::extract::{DefaultBodyLimit, FromRef};
use axum::http::{HeaderValue, StatusCode, header};
use axum::middleware::{from_fn_with_state, map_response};
use axum::response::Response;
use axum::routing::{get, post};
pub use clients::Clients;
use entries::Gate;
pub use entries::{ENTRIES, Entry};
pub use fleet::{FLEET_ENTRIES, Front, Member, front};
pub use pace::Pace;
use pitlane_model::ids::ClusterName;
use pitlane_model::jobs::Jobs;
use pitlane_model::rules::Rules;
use pitlane_model::shown::Shown;
use pitlane_ports::{Archive, Clock, Configuration, Looker, Mailing, Records, Store};
pub use serve::{Bounds, Listening, Renewal, serve, serve_within, tls_config};
pub use swap::{Replace, replaceable};
use tokio::sync::{Notify, watch};
use tower_http::catch_panic::CatchPanicLayer;
use tower_http::timeout::TimeoutLayer;

/// Bodies of our own API are a few lines of JSON.
const BODY_MAX: usize = 64 << 10;

/// Above the 15 s that a fresh verdict may take.
const ANSWER_WITHIN: Duration = Duration::from_secs(20);

/// What the pages and answers are made of.
#[derive(Clone)]
pub struct App {
    /// Which cluster of a fleet it is; `None`: there is but one.
    pub cluster: Option<ClusterName>,
    pub store: Arc<dyn Store>,
    pub archive: Arc<dyn Archive>,
    pub records: Arc<dyn Records>,
    /// `None`: no customers are configured.
    pub mailing: watch::Receiver<Option<Arc<Mailing>>>,
    pub shown: watch::Receiver<Arc<Shown>>,
    pub looker: Arc<dyn Looker>,
    pub clock: Arc<dyn Clock>,
    pub rules: Arc<Rules>,
    /// Rung when a request was stored. It carries no orders: the loop looks at everything.
    pub wake: Arc<Notify>,
    pub registry: prometheus::Registry,
    pub access: Arc<Access>,
    /// Stays the same when the configuration is read again: wrong tokens stay dear, and fresh looks few.
    pub pace: Arc<Pace>,
    /// `None` where there is no configuration file to be read again.
    pub configuration: Option<Arc<dyn Configuration>>,
    /// The technicians' sheets.
    pub jobs: Arc<Jobs>,
    pub status_page: Arc<public::StatusPage>,
    /// Privilege and path of what the checks of the verdict need at Proxmox.
    pub needed_rights: &'static [(&'static str, &'static str)],
}

/// What handlers share.
#[derive(Clone)]
pub(crate) struct Shared {
    app: App,
    judgements: Arc<judgements::Judgements>,
}

impl FromRef<Shared> for Gate {
    fn from_ref(shared: &Shared) -> Self {
        shared.gate()
    }
}

impl Shared {
    fn gate(&self) -> Gate {
        let App { access, pace, cluster, .. } = &self.app;
        Gate { access: access.clone(), pace: pace.clone(), cluster: cluster.clone(), table: &ENTRIES }
    }

    /// What the links of our pages begin with.
    pub(crate) fn base(&self) -> String {
        self.gate().base()
    }
}

impl std::ops::Deref for Shared {
    type Target = App;

    fn deref(&self) -> &App {
        &self.app
    }
}

/// Everything under one roof. `brought`: routers that bring their own body limits and read their own bodies, the receiver
/// of alerts and the ticket system's callback. Who may come in where stands in one table, for them as for everybody.
pub fn router(app: App, brought: Router) -> Router {
    let shared = Shared { app, judgements: Arc::default() };
    let guard = || from_fn_with_state(shared.gate(), entries::guard);
    let own = Router::new()
        .route("/api/v1/status", get(api::status))
        .route("/api/v1/nodes", get(api::nodes))
        .route("/api/v1/nodes/{node}/verdict", get(api::verdict))
        .route("/api/v1/faults", get(api::faults))
        .route("/api/v1/cases", get(api::cases))
        .route("/api/v1/cases/{case}", get(api::case))
        .route("/api/v1/cases/{case}/report", get(reports::report))
        .route("/api/v1/recovery", get(recovery::show))
        .route("/api/v1/reports", get(reports::reports))
        .route("/api/v1/journal", get(api::journal))
        .route("/api/v1/events", get(events::events))
        .route("/api/v1/openapi.yaml", get(api::description))
        .route("/api/v1/owed", get(api::owed))
        .route("/api/v1/observed", get(api::observed))
        .route("/api/v1/alerts/unreadable", get(api::unreadable))
        .route("/api/v1/news", get(news::news))
        .route("/api/v1/news/posts", post(news::post))
        .route("/api/v1/news/shifts", post(news::shift))
        .route("/api/v1/news/merge", post(news::merge))
        .route("/api/v1/reload", post(requests::reload))
        .route("/api/v1/requests", post(requests::ask))
        .route("/api/v1/requests/{request}", get(requests::answered))
        .route("/metrics", get(health::metrics))
        .route("/livez", get(health::livez))
        .route("/readyz", get(health::readyz))
        .merge(customers::routes())
        .merge(console::routes());
    own.fallback(error::nothing_here)
        .method_not_allowed_fallback(error::not_this_way)
        .layer(DefaultBodyLimit::max(BODY_MAX))
        .layer(TimeoutLayer::with_status_code(StatusCode::GATEWAY_TIMEOUT, ANSWER_WITHIN))
        .merge(console::uploads())
        .merge(rounds::routes())
        .layer(guard())
        .with_state(shared.clone())
        .merge(brought.layer(guard()))
        .layer(from_fn_with_state(shared.gate(), console::as_page))
        .layer(CatchPanicLayer::custom(error::broken))
        .layer(map_response(harden))
}

/// Headers that every answer carries: nothing is cached, framed, sniffed or fetched from elsewhere.
async fn harden(mut response: Response) -> Response {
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
mod tests_entries;
#[cfg(test)]
mod tests_job;
#[cfg(test)]
mod tests_news;
#[cfg(test)]
mod tests_words;
