//! Turns a request into a response: authenticate, find the route, check privileges, find the executing node, validate
//! the parameters, and only then call the simulation.
//!
//! This is Proxmox's own order, so an unauthenticated client learns nothing, and a call to a dead node fails before its
//! parameters are checked.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use hyper::Method;
use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use serde_json::Value;
use tokio::sync::watch;

use super::call::SimApiCall;
use super::handlers::SimAccount;
use super::params::{self, CallParams};
use super::request::SimApiRequest;
use super::response::{ErrorTextPlacement, SimResponse};
use super::route::{RoutePrivileges, SimRoute};
use super::routes;
use super::tokens::{self, SimApiToken};
use crate::SimCluster;
use crate::world::SimRefusal;

/// Every 401 is delayed by this long, which slows down password guessing.
pub(super) const UNAUTHORISED_DELAY: Duration = Duration::from_secs(3);
/// How long the error "No route to host" is delayed. On a real cluster, it took 2 to 22 s.
const NO_ROUTE_DELAY: Duration = Duration::from_secs(3);
/// The reason phrase for a refused connection. A response with status 595 is delayed unless it has this phrase.
const CONNECTION_REFUSED: &str = "Connection refused";
/// How long a member waits for a call that it proxies to another node.
const PROXY_TIMEOUT: Duration = Duration::from_secs(30);

/// The simulated cluster behind a lock, with its panic message if it has panicked.
pub(super) struct SharedSimCluster {
    world: Arc<Mutex<SimCluster>>,
    pub speed: f64,
    panic_message: Mutex<Option<String>>,
    /// The ids of the API tokens that a running test has deleted.
    pub revoked_tokens: Mutex<BTreeSet<String>>,
    /// The user accounts, by `USER@REALM`.
    pub accounts: Mutex<BTreeMap<String, SimAccount>>,
}

impl SharedSimCluster {
    pub(super) fn new(world: Arc<Mutex<SimCluster>>, speed: f64) -> Self {
        let accounts = Mutex::new(BTreeMap::from([("root@pam".to_owned(), SimAccount::default())]));
        Self { world, speed, panic_message: Mutex::new(None), revoked_tokens: Mutex::default(), accounts }
    }

    fn is_token_revoked(&self, token_id: &str) -> bool {
        self.revoked_tokens.lock_ignoring_poison().contains(token_id)
    }

    /// Calls `reader` with read access to the simulated cluster.
    pub(crate) fn read_cluster<T>(&self, reader: impl FnOnce(&SimCluster) -> T) -> Result<T, SimStopped> {
        self.world.lock().map(|world| reader(&world)).map_err(|_| self.stopped_error())
    }

    /// Calls `change` with write access to the simulated cluster. If it panics on an unsafe action, the lock stays
    /// poisoned and every later call returns the panic message.
    pub(super) fn change_cluster<T>(&self, change: impl FnOnce(&mut SimCluster) -> T) -> Result<T, SimStopped> {
        let change_world = AssertUnwindSafe(|| self.world.lock().ok().map(|mut world| change(&mut world)));
        match catch_unwind(change_world) {
            Ok(done) => done.ok_or_else(|| self.stopped_error()),
            Err(panic) => {
                let text = panic.downcast_ref::<String>().cloned();
                let text = text.or_else(|| panic.downcast_ref::<&str>().map(|&text| text.to_owned()));
                let mut message = self.panic_message.lock_ignoring_poison();
                message.get_or_insert(text.unwrap_or_else(|| "a panic without words".to_owned()));
                drop(message);
                Err(self.stopped_error())
            }
        }
    }

    fn stopped_error(&self) -> SimStopped {
        let message = self.panic_message.lock_ignoring_poison();
        SimStopped(message.clone().unwrap_or_else(|| "something unsafe was done to it".to_owned()))
    }
}

/// The simulation has panicked with this message.
#[derive(Clone, Debug, thiserror::Error)]
#[error("the simulated world has stopped: {0}")]
pub(super) struct SimStopped(String);

/// The state of the simulated API, shared by all its listeners.
pub(super) struct SimApi {
    pub shared: Arc<SharedSimCluster>,
    pub tokens: Vec<SimApiToken>,
    pub error_text_placement: ErrorTextPlacement,
    /// The SHA-256 fingerprint of each member's certificate.
    pub fingerprints: BTreeMap<NodeName, String>,
    /// A counter that changes whenever the simulated time advances by a step.
    pub ticks: watch::Receiver<u64>,
}

impl SimApi {
    /// Converts a simulated duration to real time. Returns zero if the speed is 0.
    pub(crate) fn real_duration(&self, simulated_duration: Duration) -> Duration {
        if self.shared.speed > 0.0 { simulated_duration.div_f64(self.shared.speed) } else { Duration::ZERO }
    }

    /// Returns whether the member's port is open. Returns true after the simulation has panicked, so that clients can
    /// receive the panic message.
    pub(super) fn is_reachable(&self, member: &NodeName) -> bool {
        let is_open = |world: &SimCluster| {
            world.nodes.get(member).is_some_and(|node| node.is_reachable() && !node.is_api_port_closed(world.now))
        };
        self.shared.read_cluster(is_open).unwrap_or(true)
    }

    pub(crate) async fn wait_for_power_loss(&self, member: &NodeName) {
        let mut ticks = self.ticks.clone();
        while self.is_reachable(member) {
            if ticks.changed().await.is_err() {
                return std::future::pending().await;
            }
        }
    }

    /// Returns the response of `member` to the request.
    pub(super) fn handle_request(&self, member: &NodeName, request: &SimApiRequest) -> SimResponse {
        let found = routes::find_route_with_path_params(request.method.as_str(), &request.path);
        let is_open = found.as_ref().is_some_and(|(route, _)| matches!(route.privileges, RoutePrivileges::World));
        let anonymous = SimApiToken::new("", "", &[]);
        let token = match tokens::authenticate_token(&self.tokens, request.authorization.as_deref()) {
            _ if is_open => &anonymous,
            Ok(token) if !self.shared.is_token_revoked(&token.id) => token,
            // A revoked token gets the same response as an unknown one.
            Ok(_) => return SimResponse::without_body(401, "Authentication failed!", UNAUTHORISED_DELAY),
            Err(reason) => return SimResponse::without_body(401, reason, UNAUTHORISED_DELAY),
        };
        let Some((route, named)) = found else {
            let what = format!("Method '{} {}' not implemented", request.method, request.display_path());
            return SimResponse::from_error(501, what);
        };
        let params = match merge_params(&request.params, named) {
            Ok(params) => params,
            Err(answer) => return answer,
        };
        let done = self.shared.change_cluster(|world| self.execute_route(world, member, token, route, &params));
        if request.method != Method::GET {
            let method = &request.method;
            let path = request.display_path();
            tracing::debug!(node.name = %member, "simulated Proxmox was told {method} {path}");
        }
        done.unwrap_or_else(|stopped| SimResponse::from_error(500, stopped.to_string()))
    }

    fn execute_route(
        &self,
        world: &mut SimCluster,
        member: &NodeName,
        token: &SimApiToken,
        route: &SimRoute,
        params: &CallParams,
    ) -> SimResponse {
        // Both the contacted member and the executing node must know the route.
        let require_route_on = |world: &SimCluster, node: &NodeName| {
            if route.path == routes::MAINTENANCE_PATH {
                world.require_maintenance_call_on(node, &params.get_text("node").unwrap_or_default())
            } else {
                Ok(())
            }
        };
        if let Err(refusal) = require_route_on(world, member) {
            return refusal_response(refusal);
        }
        let token = token.with_current_rights(world);
        if let RoutePrivileges::On(path, privileges) = route.privileges {
            let path = fill_path_template(path, params);
            if !token.has_privilege(&path, privileges) {
                return SimResponse::permission_denied(&path, privileges);
            }
        }
        let at = match executing_node(world, member, route, params)
            .and_then(|at| require_route_on(world, &at).map(|()| at))
        {
            Ok(at) => at,
            Err(refusal) => return refusal_response(refusal),
        };
        let errors = params::validation_errors_by_param(params, route.all_params().iter());
        if !errors.is_empty() {
            return SimResponse::invalid_params(errors);
        }
        let fingerprints = &self.fingerprints;
        // A member without quorum answers reads from its outdated copy of the cluster state. Writes always use the
        // actual state.
        let mut stale = if route.method == "GET" { world.stale_view_of(&at) } else { None };
        let world = stale.as_mut().unwrap_or(world);
        let accounts = self.shared.accounts.lock_ignoring_poison();
        let mut call = SimApiCall {
            world,
            accounts: &accounts,
            token: &token,
            via: member,
            executing_node: &at,
            params,
            fingerprints,
        };
        (route.handler)(&mut call).unwrap_or_else(refusal_response)
    }
}

/// Converts an error with which the simulation refused a call into an HTTP response. Proxy errors (status 595 to 599)
/// have no body, and most are delayed.
pub(super) fn refusal_response(refusal: SimRefusal) -> SimResponse {
    match (refusal.status, refusal.parameter) {
        (595, _) if refusal.text == CONNECTION_REFUSED => {
            SimResponse::without_body(595, CONNECTION_REFUSED, Duration::ZERO)
        }
        (596, _) => SimResponse::without_body(596, &refusal.text, PROXY_TIMEOUT),
        (status @ 595..=599, _) => SimResponse::without_body(status, &refusal.text, NO_ROUTE_DELAY),
        (400, Some(name)) => SimResponse::invalid_param(name, &refusal.text),
        (status, _) => SimResponse::from_error(status, refusal.text),
    }
}

/// Returns the node that executes the call: the member that was called, or the node in the path, which must be
/// reachable from that member.
fn executing_node(
    world: &SimCluster,
    called_member: &NodeName,
    route: &SimRoute,
    params: &CallParams,
) -> Result<NodeName, SimRefusal> {
    world.require_reachable_member(called_member)?;
    if !route.runs_on_named_node() {
        return Ok(called_member.clone());
    }
    let node = NodeName::from(params.get_text("node").unwrap_or_default());
    if &node == called_member {
        return Ok(node);
    }
    match world.proxy_to_node(called_member, &node) {
        // A running machine whose daemon is down refuses the connection at once, whereas a dead machine causes a delay.
        Err(_) if is_machine_reachable(world, called_member, &node) => {
            Err(SimRefusal { status: 595, text: CONNECTION_REFUSED.to_owned(), parameter: None })
        }
        Err(refusal) => Err(refusal),
        Ok(_) => Ok(node),
    }
}

fn is_machine_reachable(world: &SimCluster, called_member: &NodeName, node: &NodeName) -> bool {
    world.nodes.get(node).is_some_and(|found| found.is_reachable()) && world.can_exchange_data(called_member, node)
}

/// Merges the path parameters with those of the query and body. A conflicting value for a path parameter is an error.
fn merge_params(
    request_params: &CallParams,
    path_params: Vec<(&'static str, String)>,
) -> Result<CallParams, SimResponse> {
    let mut all = request_params.0.clone();
    for (name, value) in path_params {
        let value = Value::from(value);
        if all.insert(name.to_owned(), value.clone()).is_some_and(|other| other != value) {
            let text = "duplicate parameter (already defined in URI) with conflicting values!";
            return Err(SimResponse::invalid_param(name, text));
        }
    }
    Ok(CallParams(all))
}

/// Replaces the placeholders in a path such as `/vms/{vmid}` with the parameters' values.
fn fill_path_template(path: &str, params: &CallParams) -> String {
    let part = |part: &str| match part.strip_prefix('{').and_then(|part| part.strip_suffix('}')) {
        Some(name) => params.get_text(name).unwrap_or_default(),
        None => part.to_owned(),
    };
    path.split('/').map(part).collect::<Vec<_>>().join("/")
}
