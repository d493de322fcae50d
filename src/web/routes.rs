//! Builds a router and its access table together, so that no route can be added without saying who may use it.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::{DefaultBodyLimit, Request};
use axum::handler::Handler;
use axum::http::StatusCode;
use axum::middleware::{from_fn, from_fn_with_state};
use axum::response::Response;
use axum::routing::{get, post};
use futures::future::BoxFuture;
use tower_http::timeout::TimeoutLayer;

use super::access_table::{AccessEntry, AccessGate, RouteAccess, RouteGuard, enforce_access};
use super::api_errors::ensure_json_errors;
use super::json::choose_message_form;

/// Routes with the access that each requires. `S` is the state of their handlers.
pub(crate) struct Routes<S> {
    router: Router<S>,
    pub table: Vec<AccessEntry>,
}

impl<S: Clone + Send + Sync + 'static> Routes<S> {
    pub(crate) fn new() -> Self {
        Self { router: Router::new(), table: Vec::new() }
    }

    pub(crate) fn get<T: 'static>(
        mut self,
        path: &'static str,
        access: RouteAccess,
        handler: impl Handler<T, S, Future = ResponseFuture>,
    ) -> Self {
        self.router = self.router.route(path, get(BoxedHandler::new(handler)));
        self.table.push(AccessEntry { method: "GET", path, access });
        self
    }

    pub(crate) fn post<T: 'static>(
        mut self,
        path: &'static str,
        access: RouteAccess,
        handler: impl Handler<T, S, Future = ResponseFuture>,
    ) -> Self {
        self.router = self.router.route(path, post(BoxedHandler::new(handler)));
        self.table.push(AccessEntry { method: "POST", path, access });
        self
    }

    /// Adds a webhook's path to the access table. The route itself is part of the `webhooks` router that is passed to
    /// [`Self::into_guarded_router`].
    pub(crate) fn with_webhook_access_rule(mut self, path: &'static str, access: RouteAccess) -> Self {
        self.table.push(AccessEntry { method: "POST", path, access });
        self
    }

    pub(crate) fn paths(&self) -> Vec<&'static str> {
        self.table.iter().map(|entry| entry.path).collect()
    }

    pub(crate) fn merge(mut self, other: Self) -> Self {
        self.router = self.router.merge(other.router);
        self.table.extend(other.table);
        self
    }

    /// Limits the request size and the response time of the routes that were added so far.
    pub(crate) fn with_limits(self, max_body_bytes: usize, timeout: Duration) -> Self {
        let timeout = TimeoutLayer::with_status_code(StatusCode::GATEWAY_TIMEOUT, timeout);
        let errors = from_fn_with_state(max_body_bytes, ensure_json_errors);
        self.map_router(|router| router.layer(DefaultBodyLimit::max(max_body_bytes)).layer(timeout).layer(errors))
    }

    /// Changes the router, for example to add a fallback. A route that is added this way is not in the access table, so
    /// every request to it is refused.
    pub(crate) fn map_router(mut self, change: impl FnOnce(Router<S>) -> Router<S>) -> Self {
        self.router = change(self.router);
        self
    }

    /// For requests that the service makes up itself.
    pub(crate) fn to_unguarded_router(&self, state: S) -> Router {
        self.router.clone().with_state(state)
    }

    /// Returns one router with these routes and the routes of `webhooks`, all behind the access check. The adapters
    /// build the `webhooks` router.
    pub(crate) fn into_guarded_router(self, state: S, gate: AccessGate, webhooks: Router) -> Router {
        let guard = from_fn_with_state(RouteGuard { gate, table: self.table.into() }, enforce_access);
        self.router
            .layer(guard.clone())
            .with_state(state)
            .layer(from_fn(choose_message_form))
            .merge(webhooks.layer(guard))
    }
}

type ResponseFuture = BoxFuture<'static, Response>;

/// Gives all handlers one type. axum compiles a dozen functions for each type of handler, and for each of them the
/// compiler proves again that the whole model is `Send`.
#[derive(Clone)]
struct BoxedHandler<S>(Arc<dyn Fn(Request, S) -> ResponseFuture + Send + Sync>);

impl<S> BoxedHandler<S> {
    fn new<T>(handler: impl Handler<T, S, Future = ResponseFuture>) -> Self {
        Self(Arc::new(move |request, state| handler.clone().call(request, state)))
    }
}

impl<S: Clone + 'static> Handler<(), S> for BoxedHandler<S> {
    type Future = ResponseFuture;

    fn call(self, request: Request, state: S) -> ResponseFuture {
        (self.0)(request, state)
    }
}
