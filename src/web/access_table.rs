//! Access control: one table of all routes, and the one middleware that checks requests against it.
//!
//! A route that is not in the table is refused. The table gives the right needed to reach a route; a stored request
//! also needs the right that [`AccessRight::required_for`] returns for it.

use std::sync::Arc;

use axum::extract::{MatchedPath, Request, State};
use axum::http::{HeaderMap, Method};
use axum::middleware::Next;
use axum::response::{IntoResponse, Redirect, Response};
use pitlane_model::api::access::{AccessRight, KnownClient};
use pitlane_model::ids::ClusterName;

use super::auth::{AcceptedTokens, Caller, bearer_token, cookie_token};
use super::error::HttpRefusal;
use super::rate_limit::{PeerAddress, RateLimiter};

/// The credentials and the right that a route requires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RouteAccess {
    /// No credentials: the route shows nothing about the cluster, or checks a secret of its own.
    Open,
    /// A bearer token or a known certificate.
    Api(AccessRight),
    /// The console's cookie or a known certificate. A client with neither is redirected to the login.
    Page(AccessRight),
}

use AccessRight::{Approve, DeliverAlerts, Operate, View};
use RouteAccess::{Api, Open, Page};

/// The state that the access check needs.
#[derive(Clone)]
pub(crate) struct AccessGate {
    pub access: Arc<AcceptedTokens>,
    pub rate_limiter: Arc<RateLimiter>,
    /// The cluster of a fleet that these routes belong to, if any.
    pub cluster: Option<ClusterName>,
    pub table: &'static [(&'static str, &'static str, RouteAccess)],
}

impl AccessGate {
    /// The path prefix of these routes, as a browser sees it.
    pub fn base_path(&self) -> String {
        self.cluster.as_ref().map_or_else(String::new, |cluster| format!("/clusters/{cluster}"))
    }
}

/// Every route, with its path exactly as in the router.
pub const ROUTE_ACCESS: [(&str, &str, RouteAccess); 77] = [
    ("GET", "/livez", Open),
    ("GET", "/readyz", Open),
    ("POST", "/alerts/alertmanager", Api(DeliverAlerts)),
    ("GET", "/metrics", Api(View)),
    ("GET", "/api/v1/status", Api(View)),
    ("GET", "/api/v1/nodes", Api(View)),
    ("GET", "/api/v1/nodes/{node}/verdict", Api(View)),
    ("GET", "/api/v1/faults", Api(View)),
    ("GET", "/api/v1/cases", Api(View)),
    ("GET", "/api/v1/cases/{case}", Api(View)),
    ("GET", "/api/v1/cases/{case}/report", Api(View)),
    ("GET", "/api/v1/reports", Api(View)),
    ("GET", "/api/v1/journal", Api(View)),
    ("GET", "/api/v1/events", Api(View)),
    ("GET", "/api/v1/openapi.yaml", Open),
    ("GET", "/api/v1/owed", Api(View)),
    ("GET", "/api/v1/observed", Api(View)),
    ("GET", "/api/v1/alerts/unreadable", Api(View)),
    ("GET", "/api/v1/requests/{request}", Api(View)),
    // Each kind of request is checked for its own right when it is submitted.
    ("POST", "/api/v1/requests", Api(View)),
    ("POST", "/api/v1/reload", Api(Operate)),
    ("GET", "/api/v1/news", Api(View)),
    ("POST", "/api/v1/news/posts", Api(Operate)),
    ("POST", "/api/v1/news/shifts", Api(Operate)),
    ("POST", "/api/v1/news/merge", Api(Operate)),
    ("GET", "/style.css", Open),
    ("GET", "/live.js", Open),
    ("GET", "/login", Open),
    ("POST", "/login", Open),
    ("POST", "/logout", Open),
    ("GET", "/", Page(View)),
    ("GET", "/nodes/{node}", Page(View)),
    ("GET", "/cases", Page(View)),
    ("GET", "/cases/{case}", Page(View)),
    ("GET", "/cases/{case}/report", Page(View)),
    ("GET", "/cases/{case}/photos/{photo}", Page(View)),
    ("GET", "/reports", Page(View)),
    ("POST", "/cases/{case}/{ask}", Page(View)),
    ("GET", "/verdict", Page(View)),
    ("POST", "/drain", Page(Operate)),
    ("POST", "/pause", Page(Operate)),
    ("POST", "/resume", Page(Operate)),
    ("POST", "/reload", Page(Operate)),
    ("GET", "/news", Page(View)),
    ("POST", "/news/post", Page(Operate)),
    ("POST", "/news/shift", Page(Operate)),
    ("GET", "/api/v1/rounds", Api(View)),
    ("GET", "/api/v1/rounds/{round}", Api(View)),
    ("GET", "/api/v1/rounds/{round}/report", Api(View)),
    // A POST, but it only computes a plan and changes nothing.
    ("POST", "/api/v1/round-plan", Api(View)),
    ("GET", "/rounds", Page(View)),
    ("POST", "/rounds", Page(Operate)),
    ("GET", "/rounds/{round}", Page(View)),
    ("POST", "/rounds/{round}/{ask}", Page(View)),
    ("GET", "/api/v1/recovery", Api(View)),
    ("GET", "/recovery", Page(View)),
    ("POST", "/recovery", Page(Operate)),
    ("GET", "/recovery/{node}", Page(View)),
    ("POST", "/recovery/{node}/{ask}", Page(Operate)),
    ("POST", "/cases/{case}/vendor", Page(AccessRight::Report)),
    // These routes reveal customers' names and addresses, so they need at least the right to approve letters.
    ("GET", "/api/v1/cases/{case}/customers", Api(Approve)),
    ("GET", "/api/v1/cases/{case}/customers/{customer}/preview", Api(Approve)),
    ("POST", "/api/v1/cases/{case}/customers/{customer}/test", Api(Approve)),
    ("POST", "/api/v1/cases/{case}/customers/{customer}/answer", Api(Operate)),
    ("GET", "/api/v1/customers/{customer}", Api(Operate)),
    ("POST", "/api/v1/customers/{customer}/forget", Api(Operate)),
    ("GET", "/cases/{case}/customers", Page(Approve)),
    ("GET", "/cases/{case}/customers/{customer}", Page(Approve)),
    ("POST", "/cases/{case}/customers/{customer}/test", Page(Approve)),
    ("POST", "/cases/{case}/customers/{customer}/answer", Page(Operate)),
    ("GET", "/customers/{customer}", Page(Operate)),
    ("POST", "/customers/{customer}/forget", Page(Operate)),
    // These routes are protected by their own secret, which their handlers check.
    ("GET", "/job/{code}", Open),
    ("POST", "/job/{code}/{what}", Open),
    ("POST", "/job/{code}/photo", Open),
    ("POST", "/tickets/hook/{secret}", Open),
    ("POST", "/tickets/hook", Open),
];

/// Looks up a route. For an unsupported method it uses another method's entry, so that only authorized callers get the
/// 405 response.
fn find_route_access(table: &[(&str, &str, RouteAccess)], method: &Method, path: &str) -> Option<RouteAccess> {
    let method = if method == Method::HEAD { "GET" } else { method.as_str() };
    let here = || table.iter().filter(|(_, at, _)| *at == path);
    here().find(|(how, ..)| *how == method).or_else(|| here().next()).map(|(.., entry)| *entry)
}

/// Middleware that attaches the authenticated caller to the request, or else refuses it.
pub async fn enforce_access(State(gate): State<AccessGate>, mut request: Request, next: Next) -> Response {
    let Some(path) = request.extensions().get::<MatchedPath>().map(|path| path.as_str().to_owned()) else {
        // No route matched, and the 404 response reveals nothing.
        return next.run(request).await;
    };
    match authorize_request(&gate, &request, &path) {
        Ok(Some(who)) => drop(request.extensions_mut().insert(who)),
        Ok(None) => {}
        Err(AccessDenied::NeedsLogin) => return Redirect::to(&format!("{}/login", gate.base_path())).into_response(),
        Err(AccessDenied::Refused(refusal)) => return refusal.into_response(),
    }
    next.run(request).await
}

enum AccessDenied {
    NeedsLogin,
    Refused(HttpRefusal),
}

impl From<HttpRefusal> for AccessDenied {
    fn from(refusal: HttpRefusal) -> Self {
        Self::Refused(refusal)
    }
}

fn authorize_request(gate: &AccessGate, request: &Request, path: &str) -> Result<Option<Caller>, AccessDenied> {
    let (headers, method) = (request.headers(), request.method());
    let peer = request.extensions().get::<PeerAddress>().copied().unwrap_or_default();
    let certificate = request.extensions().get::<KnownClient>();
    let entry = find_route_access(gate.table, method, path).ok_or(HttpRefusal::Closed)?;
    let (token, right) = match entry {
        RouteAccess::Open => return Ok(None),
        RouteAccess::Api(right) => (bearer_token(headers), right),
        RouteAccess::Page(right) => (cookie_token(headers), right),
    };
    let who = match (token, certificate) {
        (Some(token), _) => match gate.rate_limiter.authenticate(peer, &gate.access, token) {
            Err(HttpRefusal::WrongToken) if matches!(entry, RouteAccess::Page(_)) => {
                return Err(AccessDenied::NeedsLogin);
            }
            known => known?,
        },
        (None, Some(client)) => {
            // A browser sends its certificate even with requests from other sites, so check the origin.
            if !method.is_safe() {
                reject_cross_site(headers)?;
            }
            Caller::from_client_certificate(client)
        }
        (None, None) => {
            return Err(if matches!(entry, RouteAccess::Page(_)) {
                AccessDenied::NeedsLogin
            } else {
                HttpRefusal::NoToken.into()
            });
        }
    };
    who.require_right(right)?;
    if let Some(cluster) = gate.cluster.as_ref().filter(|cluster| !who.may_access_cluster(cluster)) {
        return Err(HttpRefusal::OtherCluster(cluster.clone()).into());
    }
    gate.rate_limiter.count_request(&who)?;
    Ok(Some(who))
}

/// Checks the origin of browser requests. Programs send neither header; browsers send at least one with every request
/// that changes state.
fn reject_cross_site(headers: &HeaderMap) -> Result<(), HttpRefusal> {
    if headers.contains_key("sec-fetch-site") || headers.contains_key("origin") {
        return super::console::require_same_site(headers);
    }
    Ok(())
}
