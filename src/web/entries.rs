//! Who may come in where: one table of every address, and the one place that holds requests against it.
//!
//! An address that is not in the table is closed. The table says what it takes to be heard at all; what a stored request
//! asks for needs a right of its own, which [`Right::for_asking`] tells.

use std::sync::Arc;

use axum::extract::{MatchedPath, Request, State};
use axum::http::{HeaderMap, Method};
use axum::middleware::Next;
use axum::response::{IntoResponse, Redirect, Response};
use pitlane_model::access::{KnownClient, Right};
use pitlane_model::ids::ClusterName;

use super::auth::{Access, Who, bearer, cookie};
use super::error::Refusal;
use super::pace::{Pace, Peer};

/// What it takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Entry {
    /// Nothing: it shows nothing of the cluster, or checks a secret of its own.
    Open,
    /// A bearer token or a known certificate.
    Api(Right),
    /// The console's cookie or a known certificate; whoever has neither is sent to log in.
    Page(Right),
}

use Entry::{Api, Open, Page};
use Right::{Approve, Deliver, Operate, See};

/// What it takes to hold a request against the table.
#[derive(Clone)]
pub(crate) struct Gate {
    pub access: Arc<Access>,
    pub pace: Arc<Pace>,
    /// The one of a fleet whose surface this is.
    pub cluster: Option<ClusterName>,
    pub table: &'static [(&'static str, &'static str, Entry)],
}

impl Gate {
    /// What every address of this surface begins with, as a browser sees it.
    pub fn base(&self) -> String {
        self.cluster.as_ref().map_or_else(String::new, |cluster| format!("/clusters/{cluster}"))
    }
}

/// Every address, as the router spells it.
pub const ENTRIES: [(&str, &str, Entry); 77] = [
    ("GET", "/livez", Open),
    ("GET", "/readyz", Open),
    ("POST", "/alerts/alertmanager", Api(Deliver)),
    ("GET", "/metrics", Api(See)),
    ("GET", "/api/v1/status", Api(See)),
    ("GET", "/api/v1/nodes", Api(See)),
    ("GET", "/api/v1/nodes/{node}/verdict", Api(See)),
    ("GET", "/api/v1/faults", Api(See)),
    ("GET", "/api/v1/cases", Api(See)),
    ("GET", "/api/v1/cases/{case}", Api(See)),
    ("GET", "/api/v1/cases/{case}/report", Api(See)),
    ("GET", "/api/v1/reports", Api(See)),
    ("GET", "/api/v1/journal", Api(See)),
    ("GET", "/api/v1/events", Api(See)),
    ("GET", "/api/v1/openapi.yaml", Open),
    ("GET", "/api/v1/owed", Api(See)),
    ("GET", "/api/v1/observed", Api(See)),
    ("GET", "/api/v1/alerts/unreadable", Api(See)),
    ("GET", "/api/v1/requests/{request}", Api(See)),
    // What is asked there needs its own right.
    ("POST", "/api/v1/requests", Api(See)),
    ("POST", "/api/v1/reload", Api(Operate)),
    ("GET", "/api/v1/news", Api(See)),
    ("POST", "/api/v1/news/posts", Api(Operate)),
    ("POST", "/api/v1/news/shifts", Api(Operate)),
    ("POST", "/api/v1/news/merge", Api(Operate)),
    ("GET", "/style.css", Open),
    ("GET", "/live.js", Open),
    ("GET", "/login", Open),
    ("POST", "/login", Open),
    ("POST", "/logout", Open),
    ("GET", "/", Page(See)),
    ("GET", "/nodes/{node}", Page(See)),
    ("GET", "/cases", Page(See)),
    ("GET", "/cases/{case}", Page(See)),
    ("GET", "/cases/{case}/report", Page(See)),
    ("GET", "/cases/{case}/photos/{photo}", Page(See)),
    ("GET", "/reports", Page(See)),
    ("POST", "/cases/{case}/{ask}", Page(See)),
    ("GET", "/verdict", Page(See)),
    ("POST", "/drain", Page(Operate)),
    ("POST", "/pause", Page(Operate)),
    ("POST", "/resume", Page(Operate)),
    ("POST", "/reload", Page(Operate)),
    ("GET", "/news", Page(See)),
    ("POST", "/news/post", Page(Operate)),
    ("POST", "/news/shift", Page(Operate)),
    ("GET", "/api/v1/rounds", Api(See)),
    ("GET", "/api/v1/rounds/{round}", Api(See)),
    ("GET", "/api/v1/rounds/{round}/report", Api(See)),
    // It changes nothing.
    ("POST", "/api/v1/round-plan", Api(See)),
    ("GET", "/rounds", Page(See)),
    ("POST", "/rounds", Page(Operate)),
    ("GET", "/rounds/{round}", Page(See)),
    ("POST", "/rounds/{round}/{ask}", Page(See)),
    ("GET", "/api/v1/recovery", Api(See)),
    ("GET", "/recovery", Page(See)),
    ("POST", "/recovery", Page(Operate)),
    ("GET", "/recovery/{node}", Page(See)),
    ("POST", "/recovery/{node}/{ask}", Page(Operate)),
    ("POST", "/cases/{case}/vendor", Page(Right::Report)),
    // Names and addresses of customers: for those who approve their letters.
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
    // Their secret is the way in; whoever answers there compares it.
    ("GET", "/job/{code}", Open),
    ("POST", "/job/{code}/{what}", Open),
    ("POST", "/job/{code}/photo", Open),
    ("POST", "/tickets/hook/{secret}", Open),
    ("POST", "/tickets/hook", Open),
];

/// The entry of an address, for this method or, where the method is not for it, for any: then it says so to those who may
/// know.
fn entry(table: &[(&str, &str, Entry)], method: &Method, path: &str) -> Option<Entry> {
    let method = if method == Method::HEAD { "GET" } else { method.as_str() };
    let here = || table.iter().filter(|(_, at, _)| *at == path);
    here().find(|(how, ..)| *how == method).or_else(|| here().next()).map(|(.., entry)| *entry)
}

/// Lets through who may, with who they are; answers everybody else.
pub async fn guard(State(gate): State<Gate>, mut request: Request, next: Next) -> Response {
    let Some(path) = request.extensions().get::<MatchedPath>().map(|path| path.as_str().to_owned()) else {
        // Nothing is there, which says nothing about anything.
        return next.run(request).await;
    };
    match admit(&gate, &request, &path) {
        Ok(Some(who)) => drop(request.extensions_mut().insert(who)),
        Ok(None) => {}
        Err(Stopped::Login) => return Redirect::to(&format!("{}/login", gate.base())).into_response(),
        Err(Stopped::Refused(refusal)) => return refusal.into_response(),
    }
    next.run(request).await
}

/// Why somebody does not come in.
enum Stopped {
    Login,
    Refused(Refusal),
}

impl From<Refusal> for Stopped {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

fn admit(gate: &Gate, request: &Request, path: &str) -> Result<Option<Who>, Stopped> {
    let (headers, method) = (request.headers(), request.method());
    let peer = request.extensions().get::<Peer>().copied().unwrap_or_default();
    let certificate = request.extensions().get::<KnownClient>();
    let entry = entry(gate.table, method, path).ok_or(Refusal::Closed)?;
    let (token, right) = match entry {
        Entry::Open => return Ok(None),
        Entry::Api(right) => (bearer(headers), right),
        Entry::Page(right) => (cookie(headers), right),
    };
    let who = match (token, certificate) {
        (Some(token), _) => match gate.pace.knock(peer, &gate.access, token) {
            Err(Refusal::WrongToken) if matches!(entry, Entry::Page(_)) => return Err(Stopped::Login),
            known => known?,
        },
        (None, Some(client)) => {
            // A browser shows its certificate whoever wrote the page.
            if !method.is_safe() {
                not_from_elsewhere(headers)?;
            }
            Who::shown(client)
        }
        (None, None) => {
            return Err(if matches!(entry, Entry::Page(_)) {
                Stopped::Login
            } else {
                Refusal::NoToken.into()
            });
        }
    };
    who.needs(right)?;
    if let Some(cluster) = gate.cluster.as_ref().filter(|cluster| !who.enters(cluster)) {
        return Err(Refusal::OtherCluster(cluster.clone()).into());
    }
    gate.pace.person(&who)?;
    Ok(Some(who))
}

/// Programs send neither of these; browsers send one of them with everything that changes something.
fn not_from_elsewhere(headers: &HeaderMap) -> Result<(), Refusal> {
    if headers.contains_key("sec-fetch-site") || headers.contains_key("origin") {
        return super::console::same_site(headers);
    }
    Ok(())
}
