//! The webhook by which a ticket system signals a change. It only wakes the loop, which then reads the change through
//! the API.
//!
//! The body is ignored. The secret is sent in the path or in an `Authorization: Bearer` header, whichever the system
//! supports.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::routing::post;
use sha2::{Digest, Sha256};
use subtle::ConstantTimeEq;

/// The hash of the webhook's secret, and the callback that wakes the loop.
#[derive(Clone)]
pub struct TicketWebhook {
    sha256: [u8; 32],
    wake: Arc<dyn Fn() + Send + Sync>,
}

impl TicketWebhook {
    pub fn new(secret: &str, wake: Arc<dyn Fn() + Send + Sync>) -> Self {
        Self { sha256: Sha256::digest(secret).into(), wake }
    }

    fn verify_secret_and_wake_controller(&self, secret: Option<&str>) -> StatusCode {
        let given: [u8; 32] = Sha256::digest(secret.unwrap_or_default()).into();
        if secret.is_none() || !bool::from(given.ct_eq(&self.sha256)) {
            return StatusCode::UNAUTHORIZED;
        }
        (self.wake)();
        StatusCode::NO_CONTENT
    }
}

/// Routes `POST /tickets/hook/SECRET`, and `POST /tickets/hook` with the secret as a bearer token.
pub fn webhook_router(hook: TicketWebhook) -> Router {
    Router::new()
        .route("/tickets/hook/{secret}", post(handle_webhook_with_path_secret))
        .route("/tickets/hook", post(handle_webhook_with_bearer_secret))
        .with_state(hook)
}

async fn handle_webhook_with_path_secret(State(hook): State<TicketWebhook>, Path(secret): Path<String>) -> StatusCode {
    hook.verify_secret_and_wake_controller(Some(&secret))
}

async fn handle_webhook_with_bearer_secret(State(hook): State<TicketWebhook>, headers: HeaderMap) -> StatusCode {
    let bearer = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
    hook.verify_secret_and_wake_controller(bearer.and_then(|value| value.strip_prefix("Bearer ")))
}
