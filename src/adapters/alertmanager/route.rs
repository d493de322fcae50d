//! `POST /alerts/alertmanager`, for those who bring the token or a certificate that the listener
//! knows.

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use pitlane_model::access::{KnownClient, KnownToken, Role};
use pitlane_ports::{Clock, Inbox};
use sha2::{Digest, Sha256};
use subtle::{Choice, ConstantTimeEq};
use tokio::sync::Notify;

use super::intake::{Answer, Intake};

/// Seconds after which a sender that was told "not now" may come again.
const RETRY_AFTER: HeaderValue = HeaderValue::from_static("2");

/// What the route needs.
#[derive(Clone)]
pub struct Receiver {
    pub store: Arc<dyn Inbox>,
    pub clock: Arc<dyn Clock>,
    /// Notified after something new is stored.
    pub wake: Arc<Notify>,
    pub intake: Arc<Intake>,
    pub tokens: Tokens,
    /// Hears of every answer: for metrics.
    pub on_answer: Arc<dyn Fn(&Answer) + Send + Sync>,
}

/// Who may deliver: tokens of the role `alerts`. With none of them nobody may.
#[derive(Clone, Debug, Default)]
pub struct Tokens(Arc<[[u8; 32]]>);

impl Tokens {
    pub fn of(known: &[KnownToken]) -> Self {
        Self(known.iter().filter(|token| token.role == Role::Alerts).map(|token| token.sha256).collect())
    }

    /// For those who know their tokens by SHA-256 alone.
    pub fn of_hashes(hashes: impl IntoIterator<Item = [u8; 32]>) -> Self {
        Self(hashes.into_iter().collect())
    }

    /// Hashes are compared, all of them and to the end: the time taken tells nothing about any token.
    fn know(&self, headers: &HeaderMap) -> bool {
        let Some(token) = bearer(headers) else { return false };
        let ingested: [u8; 32] = Sha256::digest(token).into();
        let known = self.0.iter().fold(Choice::from(0), |known, one| known | one.ct_eq(&ingested));
        known.into()
    }
}

/// The webhook alone, to be merged into the operators' listener.
pub fn router(receiver: Receiver) -> Router {
    Router::new().route("/alerts/alertmanager", post(deliver)).with_state(receiver)
}

async fn deliver(State(receiver): State<Receiver>, request: Request) -> Response {
    let by_certificate =
        request.extensions().get::<KnownClient>().is_some_and(|known| known.role == Role::Alerts);
    if !by_certificate && !receiver.tokens.know(request.headers()) {
        // Before a byte of the body is read: strangers do not fill our memory.
        let challenge = [(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"))];
        return (StatusCode::UNAUTHORIZED, challenge, "a bearer token is needed\n").into_response();
    }
    let declared = request
        .headers()
        .get(header::CONTENT_LENGTH)
        .and_then(|value| value.to_str().ok())
        .and_then(|text| text.parse().ok());
    let body = Body::into_data_stream(request.into_body());
    let Receiver { store, clock, wake, intake, on_answer, .. } = &receiver;
    let answer = intake.take(store.as_ref(), wake, clock.now(), declared, body).await;
    on_answer(&answer);
    say(answer)
}

fn say(answer: Answer) -> Response {
    let again = |text: String| {
        (StatusCode::SERVICE_UNAVAILABLE, [(header::RETRY_AFTER, RETRY_AFTER)], text).into_response()
    };
    match answer {
        Answer::Stored(ingested) => {
            format!("{} new, {} resolved, {} known\n", ingested.new, ingested.resolved, ingested.known)
                .into_response()
        }
        Answer::Cut { ingested, left_out } => format!(
            "{} new, {} resolved, {} known; {left_out} left out by max_alerts\n",
            ingested.new, ingested.resolved, ingested.known
        )
        .into_response(),
        Answer::Poison => "it could not be read; it is kept for people\n".into_response(),
        Answer::TooLarge => (StatusCode::PAYLOAD_TOO_LARGE, "the body is too large\n").into_response(),
        Answer::NotNow(why) => again(format!("{why}\n")),
        // The reason is in our log; the sender learns only what to do.
        Answer::NotStored(_) => again("it could not be stored; send it again\n".into()),
    }
}

fn bearer(headers: &HeaderMap) -> Option<&str> {
    let (scheme, token) = headers.get(header::AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim()).filter(|token| !token.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_token_delivers_nothing_whatever_the_file_says() {
        let tokens = Tokens::of_hashes([Sha256::digest("").into(), Sha256::digest("am").into()]);
        for (sent, known) in [("Bearer ", false), ("Bearer", false), ("bearer am", true)] {
            let mut headers = HeaderMap::new();
            headers.insert(header::AUTHORIZATION, HeaderValue::from_static(sent));
            assert_eq!(tokens.know(&headers), known, "{sent:?}");
        }
    }
}
