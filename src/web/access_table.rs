//! Access control: the one middleware that checks requests against the table that `Routes` builds.
//!
//! A route that is not in the table is refused. The table gives the right needed to reach a route. To submit a request
//! for the next turn, the caller also needs the right that [`AccessRight::required_for`] returns for that request.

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
pub(crate) enum RouteAccess {
    /// The route needs no credentials. Either it shows nothing about the cluster, or its handler checks a secret
    /// itself.
    Open,
    /// A bearer token or a known certificate.
    Api(AccessRight),
    /// The console's cookie or a known certificate. A client with neither is redirected to the login.
    Page(AccessRight),
}

/// One route in the access table, with its path exactly as in the router.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AccessEntry {
    pub method: &'static str,
    pub path: &'static str,
    pub access: RouteAccess,
}

/// The state of the [`enforce_access`] middleware.
#[derive(Clone)]
pub(crate) struct RouteGuard {
    pub gate: AccessGate,
    pub table: Arc<[AccessEntry]>,
}

/// What is needed to authenticate a caller.
#[derive(Clone)]
pub(crate) struct AccessGate {
    pub access: Arc<AcceptedTokens>,
    pub rate_limiter: Arc<RateLimiter>,
    /// The cluster of a fleet that these routes belong to, if any.
    pub cluster: Option<ClusterName>,
}

impl AccessGate {
    /// The path prefix of these routes, as a browser sees it.
    pub(crate) fn base_path(&self) -> String {
        self.cluster.as_ref().map_or_else(String::new, |cluster| format!("/clusters/{cluster}"))
    }
}

/// Returns the access that a route requires. If the path has no entry for `method`, its entry for another method is
/// used. That way, only authorized callers get the 405 (Method Not Allowed) response.
fn find_route_access(table: &[AccessEntry], method: &Method, path: &str) -> Option<RouteAccess> {
    let method = if method == Method::HEAD { "GET" } else { method.as_str() };
    let here = || table.iter().filter(|entry| entry.path == path);
    here().find(|entry| entry.method == method).or_else(|| here().next()).map(|entry| entry.access)
}

/// Middleware that attaches the authenticated caller to the request, or else refuses it.
pub(crate) async fn enforce_access(
    State(RouteGuard { gate, table }): State<RouteGuard>,
    mut request: Request,
    next: Next,
) -> Response {
    let Some(path) = request.extensions().get::<MatchedPath>().map(|path| path.as_str().to_owned()) else {
        // No route matched. The 404 response reveals nothing, so it needs no access check.
        return next.run(request).await;
    };
    match authorize_request(&gate, &table, &request, &path) {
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

fn authorize_request(
    gate: &AccessGate,
    table: &[AccessEntry],
    request: &Request,
    path: &str,
) -> Result<Option<Caller>, AccessDenied> {
    let (headers, method) = (request.headers(), request.method());
    let peer = request.extensions().get::<PeerAddress>().copied().unwrap_or_default();
    let certificate = request.extensions().get::<KnownClient>();
    let entry = find_route_access(table, method, path).ok_or(HttpRefusal::Closed)?;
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
    gate.rate_limiter.enforce_caller_rate_limit(&who)?;
    Ok(Some(who))
}

/// Refuses a browser request that comes from another site. Browsers send `Sec-Fetch-Site` or `Origin` with every
/// request that changes state. Programs send neither header and are let through.
fn reject_cross_site(headers: &HeaderMap) -> Result<(), HttpRefusal> {
    if headers.contains_key("sec-fetch-site") || headers.contains_key("origin") {
        return super::console::require_same_site(headers);
    }
    Ok(())
}
