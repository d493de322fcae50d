//! The route `POST /alerts/webhook`: receives one report within its limits, and stores it before it answers.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use futures::StreamExt;
use futures::future::join_all;
use pitlane_model::webhook::{ReportEffect, WebhookReport};
use pitlane_ports::{AlertInbox, Clock, StorePort};
use serde_json::json;
use tokio::sync::Notify;

use super::parse::{ParsedReport, REPORT_BYTES_MAX, parse_report};

const BODY_TIMEOUT: Duration = Duration::from_secs(5);
/// How much of a body that is too large is read and dropped. A sender that is cut off while it writes misses the
/// response.
const DISCARDED_BYTES_MAX: usize = 16 * REPORT_BYTES_MAX;

/// The store of a cluster, and the signal that starts its next turn.
#[derive(Clone)]
pub struct ReportInbox {
    pub store: Arc<dyn StorePort>,
    pub wake: Arc<Notify>,
}

/// Where a report goes.
pub enum ReportRouting {
    Store(Vec<ReportInbox>),
    /// It may also concern a cluster that cannot take it at present. It is stored in `inboxes`, and the sender must
    /// repeat it.
    Later {
        inboxes: Vec<ReportInbox>,
        why: String,
    },
    NoCluster(String),
    SwitchedOff,
}

#[derive(Clone)]
pub struct ReportState {
    /// Whether the request has a token or certificate that may deliver alerts here.
    pub is_authorized: Arc<dyn Fn(&Request) -> bool + Send + Sync>,
    /// Whether any cluster behind this route accepts reports.
    pub is_enabled: bool,
    pub route_report: Arc<dyn Fn(&ParsedReport) -> ReportRouting + Send + Sync>,
    /// Keeps refused bodies for operators to inspect.
    pub refused: Arc<dyn AlertInbox>,
    pub clock: Arc<dyn Clock>,
    /// Called with the outcome of every authorized request, for metrics.
    pub on_outcome: Arc<dyn Fn(&ReportOutcome) + Send + Sync>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReportOutcome {
    Stored(ReportEffect),
    Malformed(Vec<String>),
    TooLarge,
    /// The body did not arrive in time, or the sender broke off.
    Incomplete,
    NoCluster(String),
    SwitchedOff,
    NotStored(String),
}

impl ReportOutcome {
    /// The name in the response and in the metrics.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Stored(effect) => effect.name(),
            Self::Malformed(_) => "malformed",
            Self::TooLarge => "too_large",
            Self::Incomplete => "incomplete",
            Self::NoCluster(_) => "no_cluster",
            Self::SwitchedOff => "switched_off",
            Self::NotStored(_) => "not_stored",
        }
    }

    /// The status and the reason of a refusal; `None` if the report is stored.
    fn describe_refusal(&self) -> Option<(StatusCode, String)> {
        Some(match self {
            Self::Stored(_) => return None,
            Self::Malformed(mistakes) => (StatusCode::BAD_REQUEST, mistakes.join(". ")),
            Self::TooLarge => (
                StatusCode::PAYLOAD_TOO_LARGE,
                format!("the body is larger than {} KiB; shorten its text", REPORT_BYTES_MAX / 1024),
            ),
            Self::Incomplete => (
                StatusCode::REQUEST_TIMEOUT,
                format!("the body did not arrive completely within {} s; send it again", BODY_TIMEOUT.as_secs()),
            ),
            Self::NoCluster(why) => (StatusCode::UNPROCESSABLE_ENTITY, why.clone()),
            Self::SwitchedOff => (
                StatusCode::NOT_FOUND,
                "this webhook is switched off; write monitor: {webhook: true} in the cluster's configuration"
                    .to_owned(),
            ),
            Self::NotStored(why) => (StatusCode::SERVICE_UNAVAILABLE, format!("{why}; send it again")),
        })
    }
}

/// Returns a router with only this webhook, to be merged into the operators' listener.
pub fn report_router(state: ReportState) -> Router {
    Router::new().route("/alerts/webhook", post(handle_report)).with_state(state)
}

async fn handle_report(State(state): State<ReportState>, request: Request) -> Response {
    if !(state.is_authorized)(&request) {
        let challenge = [(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"))];
        let error = json!({"error": "this needs a token with the role alerts that is valid for every cluster here"});
        return (StatusCode::UNAUTHORIZED, challenge, axum::Json(error)).into_response();
    }
    let mut body = Vec::new();
    let reading = tokio::time::timeout(BODY_TIMEOUT, read_body_into(&mut body, request.into_body())).await;
    let mut warning = None;
    let outcome = match reading {
        _ if !state.is_enabled => ReportOutcome::SwitchedOff,
        _ if body.len() > REPORT_BYTES_MAX => ReportOutcome::TooLarge,
        Err(_) | Ok(Err(_)) => ReportOutcome::Incomplete,
        Ok(Ok(())) => match parse_report(&body) {
            Ok(parsed) => {
                warning = parsed.describe_warning();
                deliver_report(&state, &parsed).await
            }
            Err(mistakes) => ReportOutcome::Malformed(mistakes),
        },
    };
    (state.on_outcome)(&outcome);
    let Some((status, why)) = outcome.describe_refusal() else {
        let mut answer = json!({"outcome": outcome.name()});
        if let Some(warning) = warning {
            answer["warning"] = json!(warning);
        }
        return axum::Json(answer).into_response();
    };
    tracing::warn!("a report to /alerts/webhook was refused: {why}");
    if state.is_enabled {
        let reason = format!("/alerts/webhook: {why}");
        if let Err(error) = state.refused.save_unparsable_delivery(&body, &reason, state.clock.now()).await {
            tracing::error!("the refused report could not be kept: {error}");
        }
    }
    let mut answer = json!({"outcome": outcome.name(), "error": why});
    if let ReportOutcome::Malformed(mistakes) = &outcome {
        answer["mistakes"] = json!(mistakes);
    }
    let mut response = (status, axum::Json(answer)).into_response();
    if status == StatusCode::SERVICE_UNAVAILABLE {
        response.headers_mut().insert(header::RETRY_AFTER, HeaderValue::from_static("2"));
    }
    response
}

/// Keeps at most one byte more than a report may have, which shows that the body is too large.
async fn read_body_into(kept: &mut Vec<u8>, body: Body) -> Result<(), axum::Error> {
    let mut chunks = body.into_data_stream();
    let mut received = 0;
    while received <= DISCARDED_BYTES_MAX
        && let Some(chunk) = chunks.next().await
    {
        let chunk = chunk?;
        received += chunk.len();
        kept.extend_from_slice(&chunk[..chunk.len().min(REPORT_BYTES_MAX + 1 - kept.len())]);
    }
    Ok(())
}

async fn deliver_report(state: &ReportState, parsed: &ParsedReport) -> ReportOutcome {
    match (state.route_report)(parsed) {
        ReportRouting::Store(inboxes) => store_in_inboxes(state, &inboxes, &parsed.report).await,
        ReportRouting::Later { inboxes, why } => {
            store_in_inboxes(state, &inboxes, &parsed.report).await;
            ReportOutcome::NotStored(why)
        }
        ReportRouting::NoCluster(why) => ReportOutcome::NoCluster(why),
        ReportRouting::SwitchedOff => ReportOutcome::SwitchedOff,
    }
}

/// Of several clusters, the one that knows the alert determines the outcome.
async fn store_in_inboxes(state: &ReportState, inboxes: &[ReportInbox], report: &WebhookReport) -> ReportOutcome {
    let now = state.clock.now();
    let results = join_all(inboxes.iter().map(|inbox| inbox.store.apply_webhook_report(report.clone(), now))).await;
    let mut effect = ReportEffect::NotFiring;
    let mut has_failed = false;
    for (inbox, result) in inboxes.iter().zip(results) {
        match result {
            Ok(ReportEffect::NotFiring) => {}
            Ok(other) => {
                effect = other;
                if matches!(effect, ReportEffect::Fired | ReportEffect::Resolved) {
                    inbox.wake.notify_one();
                }
            }
            Err(error) => {
                tracing::error!("the report {} could not be stored: {error}", report.id);
                has_failed = true;
            }
        }
    }
    if has_failed {
        ReportOutcome::NotStored("it could not be stored".to_owned())
    } else {
        ReportOutcome::Stored(effect)
    }
}
