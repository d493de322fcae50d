//! Sends a [`PveCall`] to a suitable member of the cluster, and decodes the response.
//!
//! The client goes through the endpoints that the route allows, in order; an avoided node is never one of them. A node
//! executes at most two of pitlane's calls at once, so the client first waits for one of these two call slots. It then
//! makes one attempt, and tries the next endpoint only if the request was certainly not sent. Every call ends within
//! its deadline.
//!
//! A request that changes something is therefore sent at most once. If it fails after it may have been sent, the error
//! is [`PveError::OutcomeUnknown`], and the caller must check whether it took effect.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex},
    time::Duration,
};

use bytes::Bytes;
use futures::future::BoxFuture;
use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::observed::votes::CONFIRMING_MEMBERS;
use pitlane_net::http::HttpCallError;
use serde::de::DeserializeOwned;
use tokio::{
    sync::Semaphore,
    time::{Instant, timeout_at},
};

use super::{
    classify::error_from_response,
    endpoint::PveEndpoint,
    error::PveError,
    queued_reads::QueuedReads,
    request::{ApiToken, PveCall, UntypedCall},
    transport::{HttpTransport, TransportError},
    wire::ResponseEnvelope,
};

/// The limits that apply to every call.
#[derive(Debug, Clone, Copy)]
pub struct PveCallLimits {
    /// The deadline for all attempts of one call. The contacted member gives up on the executing node after 30 s and
    /// answers 596. That answer says more than a timeout, so this deadline is longer.
    pub deadline: Duration,
    /// The most concurrent calls that one node executes for us. A node has three blocking workers, and operators use
    /// its web interface at the same time.
    pub calls_per_node: usize,
    /// An endpoint that refused a connection is tried last for this long.
    pub unreachable_for: Duration,
}

impl Default for PveCallLimits {
    fn default() -> PveCallLimits {
        PveCallLimits { deadline: Duration::from_secs(35), calls_per_node: 2, unreachable_for: Duration::from_secs(30) }
    }
}

/// Restricts which members a call may be sent to.
#[derive(Debug, Clone, Default)]
pub struct MemberRoute {
    /// The nodes under maintenance, which must not be asked about the cluster.
    pub avoid: BTreeSet<String>,
    /// If set, only this member is asked. That is used to get a second member's snapshot, and to take all readings of
    /// one observation from one member.
    pub only: Option<String>,
    /// This member is tried first, even if it has recently refused a connection.
    pub preferred: Option<String>,
}

impl MemberRoute {
    /// Allows every member except these nodes.
    pub(crate) fn excluding_nodes<'a>(nodes: impl IntoIterator<Item = &'a NodeName>) -> MemberRoute {
        MemberRoute { avoid: nodes.into_iter().map(NodeName::to_string).collect(), ..MemberRoute::default() }
    }

    /// Tries the node's own address, and then every other member. Members that are being switched off cannot forward.
    pub(crate) fn preferring_node(node: &NodeName) -> MemberRoute {
        MemberRoute { preferred: Some(node.to_string()), ..MemberRoute::default() }
    }

    /// Returns a copy of the route that allows only this member.
    pub(crate) fn restricted_to_node(&self, node: &str) -> MemberRoute {
        MemberRoute { only: Some(node.to_owned()), ..self.clone() }
    }

    pub(crate) fn allows_endpoint(&self, endpoint: &PveEndpoint) -> bool {
        !self.avoid.contains(&endpoint.node) && self.only.as_ref().is_none_or(|only| *only == endpoint.node)
    }
}

/// A decoded response, and the member that gave it.
#[derive(Debug, Clone)]
pub struct PveResponse<T> {
    pub value: T,
    /// The total number of rows, if the response was limited.
    pub total: Option<u64>,
    /// The staged changes of a node's network, as a unified diff.
    pub changes: Option<String>,
    /// The member that was asked. The response can be trusted only if that member has quorum.
    pub via: String,
}

/// A client for one cluster's API.
pub struct PveClient {
    configured: Vec<PveEndpoint>,
    /// The configured endpoints, followed by the discovered ones.
    endpoints: Mutex<Arc<[PveEndpoint]>>,
    transport: Arc<dyn HttpTransport>,
    token: ApiToken,
    limits: PveCallLimits,
    call_slots: Mutex<BTreeMap<String, Arc<Semaphore>>>,
    queued_reads: QueuedReads,
    unreachable: Mutex<BTreeMap<String, Instant>>,
    /// The member that answered for the cluster in the latest observation.
    observed_member: Mutex<Option<String>>,
}

impl PveClient {
    /// Creates a client that tries `endpoints` in the given order.
    pub fn new(
        endpoints: Vec<PveEndpoint>,
        transport: Arc<dyn HttpTransport>,
        token: ApiToken,
        limits: PveCallLimits,
    ) -> PveClient {
        PveClient {
            endpoints: Mutex::new(endpoints.clone().into()),
            configured: endpoints,
            transport,
            token,
            limits,
            call_slots: Mutex::default(),
            queued_reads: QueuedReads::default(),
            unreachable: Mutex::default(),
            observed_member: Mutex::default(),
        }
    }

    /// Returns the configured endpoints in their order, followed by the discovered ones.
    pub fn endpoints(&self) -> Arc<[PveEndpoint]> {
        self.endpoints.lock_ignoring_poison().clone()
    }

    /// A discovered endpoint may be in a network that this host is not meant to reach. So it counts as needed only if
    /// the configured ones are too few to judge each other.
    pub(super) fn find_needed_endpoint(&self, node: &NodeName) -> Option<PveEndpoint> {
        let all = self.endpoints();
        let needed = if self.configured.len() > CONFIRMING_MEMBERS { &self.configured[..] } else { &all[..] };
        needed.iter().find(|endpoint| endpoint.node == node.as_str()).cloned()
    }

    /// Replaces the discovered endpoints, which are used in addition to the configured ones.
    pub(super) fn set_discovered_endpoints(&self, discovered: Vec<PveEndpoint>) {
        let all: Vec<PveEndpoint> = self.configured.iter().cloned().chain(discovered).collect();
        *self.endpoints.lock_ignoring_poison() = all.into();
    }

    /// Sends the call and decodes its response.
    ///
    /// # Errors
    /// See [`PveError`]. A changing request returns [`PveError::OutcomeUnknown`] whenever it may have been accepted
    /// without a response that says so.
    pub async fn send_call<T: DeserializeOwned>(
        &self,
        call: &PveCall<T>,
        route: &MemberRoute,
    ) -> Result<PveResponse<T>, PveError> {
        let call = &call.to_untyped();
        let (via, response) = self.fetch_response(call, route).await?;
        let body = ResponseEnvelope::<T>::from_body(response.body())
            .map_err(|what| wrap_if_outcome_unknown(call, PveError::BadResponse { call: call.to_string(), what }))?;
        Ok(PveResponse { value: body.data, total: body.total, changes: body.changes, via })
    }

    /// Returns the member that answered, and its successful response. The future is boxed, so that it does not become
    /// a part of every caller's type, which is slow to compile.
    fn fetch_response<'a>(
        &'a self,
        call: &'a UntypedCall,
        route: &'a MemberRoute,
    ) -> BoxFuture<'a, Result<(String, http::Response<Bytes>), PveError>> {
        Box::pin(async move {
            let (via, response) =
                self.send_with_failover(call, route).await.map_err(|e| wrap_if_outcome_unknown(call, e))?;
            if !response.status().is_success() {
                return Err(wrap_if_outcome_unknown(call, error_from_response(&call.to_string(), &response)));
            }
            Ok((via, response))
        })
    }

    /// Sends a read that may hang. It takes no call slot, so the caller must limit such reads itself, and its failure
    /// is not held against the member. It goes to the member that answered the latest observation, which neither hangs
    /// nor is under maintenance.
    pub(super) async fn send_background_read<T: DeserializeOwned>(
        &self,
        call: &PveCall<T>,
        route: &MemberRoute,
        body_bytes_max: usize,
    ) -> Result<T, PveError> {
        let call = &call.to_untyped();
        let until = Instant::now() + self.deadline_of_call(call);
        let request = call.to_http(&self.token)?;
        let mut endpoints = self.ordered_endpoints(route);
        let preferred = self.observed_member.lock_ignoring_poison().clone();
        endpoints.sort_by_key(|endpoint| Some(&endpoint.node) != preferred.as_ref());
        let mut attempts = Vec::new();
        for endpoint in &endpoints {
            let response = match self.send_request_until(call, &request, endpoint, until).await? {
                Ok(response) => response,
                Err(e) if e.failure.was_certainly_not_sent() => {
                    attempts.push(e);
                    continue;
                }
                Err(e) => return Err(connection_error(call, e)),
            };
            let call = call.to_string();
            if response.body().len() > body_bytes_max {
                return Err(PveError::TooLarge { call, limit: body_bytes_max });
            }
            if !response.status().is_success() {
                return Err(error_from_response(&call, &response));
            }
            let body = ResponseEnvelope::<T>::from_body(response.body());
            return body.map(|body| body.data).map_err(|what| PveError::BadResponse { call, what });
        }
        let call = call.to_string();
        Err(if attempts.is_empty() { self.no_endpoint_error(call) } else { PveError::Unreachable { call, attempts } })
    }

    pub(super) fn set_observed_member(&self, member: &NodeName) {
        *self.observed_member.lock_ignoring_poison() = Some(member.to_string());
    }

    async fn send_with_failover(
        &self,
        call: &UntypedCall,
        route: &MemberRoute,
    ) -> Result<(String, http::Response<Bytes>), PveError> {
        let until = Instant::now() + self.deadline_of_call(call);
        let request = call.to_http(&self.token)?;
        let mut attempts = Vec::new();
        for endpoint in &self.ordered_endpoints(route) {
            match self.send_call_to_endpoint(call, &request, endpoint, until).await? {
                Ok(response) => {
                    self.set_unreachable_until(endpoint, None);
                    return Ok((endpoint.node.clone(), response));
                }
                Err(e) if e.failure.was_certainly_not_sent() => {
                    self.demote_unresponsive_endpoint(endpoint);
                    attempts.push(e);
                }
                Err(e) => return Err(connection_error(call, e)),
            }
        }
        let call = call.to_string();
        Err(if attempts.is_empty() { self.no_endpoint_error(call) } else { PveError::Unreachable { call, attempts } })
    }

    fn deadline_of_call(&self, call: &UntypedCall) -> Duration {
        call.deadline.unwrap_or(self.limits.deadline)
    }

    fn too_slow_error(&self, call: &UntypedCall) -> PveError {
        PveError::TooSlow { call: call.to_string(), deadline: self.deadline_of_call(call) }
    }

    /// Tries one endpoint. The outer error is final; the inner one is a transport error, after which another endpoint
    /// may be tried.
    async fn send_call_to_endpoint(
        &self,
        call: &UntypedCall,
        request: &http::Request<Bytes>,
        endpoint: &PveEndpoint,
        until: Instant,
    ) -> Result<Result<http::Response<Bytes>, TransportError>, PveError> {
        if !call.is_read() || !request.headers().contains_key(http::header::AUTHORIZATION) {
            return self.send_in_call_slot(call, request, endpoint, until).await;
        }

        // A failure is not shared: the next caller makes its own attempt.
        let shared = self.queued_reads.join_or_add(&format_url(endpoint, request));
        let read = shared.get_or_try_init(|| async {
            match self.send_in_call_slot(call, request, endpoint, until).await {
                Ok(Ok(response)) => Ok(response),
                failure => Err(Box::new(failure)),
            }
        });
        match timeout_at(until, read).await {
            Ok(Ok(response)) => Ok(Ok(response.clone())),
            Ok(Err(failure)) => *failure,
            Err(_) => Err(self.too_slow_error(call)),
        }
    }

    async fn send_in_call_slot(
        &self,
        call: &UntypedCall,
        request: &http::Request<Bytes>,
        endpoint: &PveEndpoint,
        until: Instant,
    ) -> Result<Result<http::Response<Bytes>, TransportError>, PveError> {
        let slots = self.call_semaphore_for_node(call.executes_on.as_ref().unwrap_or(&endpoint.node));
        // The slot is acquired before anything is sent, so a busy node never causes an unknown outcome.
        let Ok(slot) = timeout_at(until, slots.acquire()).await else {
            let failure = HttpCallError::NoConnection("too many calls to it were in progress".into());
            let why = TransportError { node: endpoint.node.clone(), failure };
            return Err(PveError::Unreachable { call: call.to_string(), attempts: vec![why] });
        };
        let _place = slot.map_err(|_| self.too_slow_error(call))?; // the semaphore is never closed
        self.queued_reads.record_as_sent(&format_url(endpoint, request));
        self.send_request_until(call, request, endpoint, until).await
    }

    async fn send_request_until(
        &self,
        call: &UntypedCall,
        request: &http::Request<Bytes>,
        endpoint: &PveEndpoint,
        until: Instant,
    ) -> Result<Result<http::Response<Bytes>, TransportError>, PveError> {
        let send = || timeout_at(until, self.transport.send_request(endpoint, request.clone()));
        let first = send().await.map_err(|_| self.too_slow_error(call))?;
        // Repeat a read once if the connection was closed, because the server closes idle connections without warning.
        // Reads are safe to repeat.
        if call.is_read() && matches!(first, Err(TransportError { failure: HttpCallError::Closed(_), .. })) {
            return send().await.map_err(|_| self.too_slow_error(call));
        }
        Ok(first)
    }

    /// Returns the allowed endpoints, the preferred one first. Others that recently refused a connection come last, but
    /// are not excluded.
    pub(super) fn ordered_endpoints(&self, route: &MemberRoute) -> Vec<PveEndpoint> {
        let now = Instant::now();
        let mut endpoints: Vec<PveEndpoint> =
            self.endpoints().iter().filter(|e| route.allows_endpoint(e)).cloned().collect();
        let unreachable = self.unreachable.lock_ignoring_poison();
        endpoints.sort_by_key(|e| unreachable.get(&e.base).is_some_and(|until| *until > now));
        endpoints.sort_by_key(|e| route.preferred.as_ref() != Some(&e.node));
        endpoints
    }

    pub(super) fn no_endpoint_error(&self, call: String) -> PveError {
        PveError::NoEndpoint { call, members: self.endpoints().iter().map(|e| e.node.clone()).collect() }
    }

    /// Moves an unresponsive endpoint to the end of the order for a while.
    pub(super) fn demote_unresponsive_endpoint(&self, endpoint: &PveEndpoint) {
        self.set_unreachable_until(endpoint, Some(Instant::now() + self.limits.unreachable_for));
    }

    fn set_unreachable_until(&self, endpoint: &PveEndpoint, unreachable_until: Option<Instant>) {
        let mut unreachable = self.unreachable.lock_ignoring_poison();
        match unreachable_until {
            Some(until) => unreachable.insert(endpoint.base.clone(), until),
            None => unreachable.remove(&endpoint.base),
        };
    }

    fn call_semaphore_for_node(&self, node: &str) -> Arc<Semaphore> {
        let mut slots = self.call_slots.lock_ignoring_poison();
        let new = || Arc::new(Semaphore::new(self.limits.calls_per_node));
        slots.entry(node.to_owned()).or_insert_with(new).clone()
    }
}

fn format_url(endpoint: &PveEndpoint, request: &http::Request<Bytes>) -> String {
    format!("{}{}", endpoint.base, request.uri())
}

fn connection_error(call: &UntypedCall, error: TransportError) -> PveError {
    let call = call.to_string();
    match error {
        TransportError { failure: HttpCallError::TooLarge(limit), .. } => PveError::TooLarge { call, limit },
        source => PveError::Connection { call, source },
    }
}

/// Wraps an error in [`PveError::OutcomeUnknown`] if the call changes something and may have been accepted.
fn wrap_if_outcome_unknown(call: &UntypedCall, error: PveError) -> PveError {
    let may_have_been_taken = matches!(
        error,
        PveError::TooSlow { .. }
            | PveError::Connection { .. }
            | PveError::TooLarge { .. }
            | PveError::BadResponse { .. }
            | PveError::Proxy { .. }
    );
    if call.is_read() || !may_have_been_taken {
        return error;
    }
    PveError::OutcomeUnknown { call: call.to_string(), because: Box::new(error) }
}
