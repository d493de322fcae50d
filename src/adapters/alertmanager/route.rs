//! The route `POST /alerts/alertmanager`, for senders with a known token or client certificate.

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use pitlane_model::api::access::{KnownClient, KnownToken};
use pitlane_model::roles::Role;
use pitlane_ports::{AlertInbox, Clock};
use sha2::{Digest, Sha256};
use subtle::{Choice, ConstantTimeEq};
use tokio::sync::Notify;

use super::intake::{IntakeOutcome, WebhookIntake};

/// The seconds after which a sender that got a 503 may retry.
const RETRY_AFTER: HeaderValue = HeaderValue::from_static("2");

/// The shared state of the webhook route.
#[derive(Clone)]
pub struct WebhookState {
    pub store: Arc<dyn AlertInbox>,
    pub clock: Arc<dyn Clock>,
    /// Notified after something new is stored.
    pub wake: Arc<Notify>,
    pub intake: Arc<WebhookIntake>,
    pub tokens: WebhookTokens,
    /// Called with the outcome of every delivery, for metrics.
    pub on_outcome: Arc<dyn Fn(&IntakeOutcome) + Send + Sync>,
}

/// The hashes of the tokens with the role `alerts`. If there are none, no token is accepted.
#[derive(Clone, Debug, Default)]
pub struct WebhookTokens(Arc<[[u8; 32]]>);

impl WebhookTokens {
    pub fn from_known_tokens(tokens: &[KnownToken]) -> Self {
        Self(tokens.iter().filter(|token| token.role == Role::Alerts).map(|token| token.sha256).collect())
    }

    /// Creates the set from SHA-256 hashes of tokens.
    pub fn from_hashes(hashes: impl IntoIterator<Item = [u8; 32]>) -> Self {
        Self(hashes.into_iter().collect())
    }

    /// Whether the request comes with one of these tokens, or with a client certificate of the role `alerts`.
    pub fn is_request_authorized(&self, request: &Request) -> bool {
        request.extensions().get::<KnownClient>().is_some_and(|known| known.role == Role::Alerts)
            || self.has_valid_bearer(request.headers())
    }

    /// Compares against all hashes in constant time, so that timing reveals nothing about any token.
    fn has_valid_bearer(&self, headers: &HeaderMap) -> bool {
        let Some(token) = bearer_token(headers) else { return false };
        let hash: [u8; 32] = Sha256::digest(token).into();
        let known = self.0.iter().fold(Choice::from(0), |known, one| known | one.ct_eq(&hash));
        known.into()
    }
}

/// Returns a router with only the webhook, to be merged into the operators' listener.
pub fn webhook_router(state: WebhookState) -> Router {
    Router::new().route("/alerts/alertmanager", post(handle_delivery)).with_state(state)
}

async fn handle_delivery(State(receiver): State<WebhookState>, request: Request) -> Response {
    if !receiver.tokens.is_request_authorized(&request) {
        // Refuse before reading the body, so that unauthenticated senders cannot fill our memory.
        let challenge = [(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"))];
        return (StatusCode::UNAUTHORIZED, challenge, "a bearer token is needed\n").into_response();
    }
    let declared = request
        .headers()
        .get(header::CONTENT_LENGTH)
        .and_then(|value| value.to_str().ok())
        .and_then(|text| text.parse().ok());
    let body = Body::into_data_stream(request.into_body());
    let WebhookState { store, clock, wake, intake, on_outcome, .. } = &receiver;
    let answer = intake.receive_delivery(store.as_ref(), wake, clock.now(), declared, body).await;
    on_outcome(&answer);
    outcome_response(answer)
}

fn outcome_response(outcome: IntakeOutcome) -> Response {
    let again =
        |text: String| (StatusCode::SERVICE_UNAVAILABLE, [(header::RETRY_AFTER, RETRY_AFTER)], text).into_response();
    match outcome {
        IntakeOutcome::Stored(counts) => {
            format!("{} new, {} resolved, {} known\n", counts.new, counts.resolved, counts.known).into_response()
        }
        IntakeOutcome::Truncated { ingested: counts, left_out } => format!(
            "{} new, {} resolved, {} known; {left_out} left out by max_alerts\n",
            counts.new, counts.resolved, counts.known
        )
        .into_response(),
        IntakeOutcome::Unreadable => "it could not be read; it is kept for inspection\n".into_response(),
        IntakeOutcome::TooLarge => (StatusCode::PAYLOAD_TOO_LARGE, "the body is too large\n").into_response(),
        IntakeOutcome::NotNow(why) => again(format!("{why}\n")),
        // The reason is in our log; the sender is only told to retry.
        IntakeOutcome::NotStored(_) => again("it could not be stored; send it again\n".into()),
    }
}

fn bearer_token(headers: &HeaderMap) -> Option<&str> {
    let (scheme, token) = headers.get(header::AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim()).filter(|token| !token.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_token_is_refused_even_if_its_hash_is_configured() {
        let tokens = WebhookTokens::from_hashes([Sha256::digest("").into(), Sha256::digest("am").into()]);
        for (sent, known) in [("Bearer ", false), ("Bearer", false), ("bearer am", true)] {
            let mut headers = HeaderMap::new();
            headers.insert(header::AUTHORIZATION, HeaderValue::from_static(sent));
            assert_eq!(tokens.has_valid_bearer(&headers), known, "{sent:?}");
        }
    }
}
