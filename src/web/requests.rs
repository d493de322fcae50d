//! Accepts users' requests. Each is stored durably and answered by the next turn; nothing is executed here.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::State;
use axum::extract::rejection::BytesRejection;
use axum::http::{HeaderMap, StatusCode};
use pitlane_model::api::views::{ActiveConfig, RequestReceipt, RequestStatus};
use pitlane_model::cluster_stop::ClusterRequest;
use pitlane_model::ids::{PlanHash, RequestId};
use pitlane_model::json::ToJson;
use pitlane_model::request::{OperatorRequest, RequestKind, RequestReply};
use pitlane_model::roles::AccessRight;
use pitlane_model::rounds::RoundRequest;
use pitlane_model::rules::rounds::schedule::validate_schedule_name;
use pitlane_model::rules::rounds::validate_round_name;
use pitlane_ports::{ConfigPort, random_hex};
use pitlane_readers::FromJson;
use serde_json::json;
use sha2::{Digest, Sha256};

use super::WebState;
use super::auth::Caller;
use super::error::HttpRefusal;
use super::extract::Path;
use crate::json::Json;

/// The most characters of a reason, a note or similar text. The console's forms have the same limit. Carriage returns,
/// which browsers add to line breaks, are not counted.
const TEXT_MAX: usize = 4_000;
const KEY_MAX: usize = 200;

/// How long a form's handler waits for the turn's reply to the request. The time is short, so that the page does not
/// seem to hang.
const REPLY_WITHIN: Duration = Duration::from_secs(5);
const REPLY_POLL_INTERVAL: Duration = Duration::from_millis(250);

pub(crate) async fn post_request(
    State(web_state): State<WebState>,
    caller: Caller,
    headers: HeaderMap,
    body: Result<Bytes, BytesRejection>,
) -> Result<(StatusCode, Json<RequestReceipt>), HttpRefusal> {
    let body = body?;
    let kind = RequestKind::from_json(&body).map_err(|error| {
        HttpRefusal::Malformed(format!(
            "this is not a valid request ({error}); write for example {{\"ask\": \"drain\", \"node\": \"pve1\", \"reason\": \
             \"fan\", \"yes\": false}}"
        ))
    })?;
    let key = parse_idempotency_key(&headers)?;
    let receipt = submit_request(&web_state, &caller, kind, key).await?;
    Ok((StatusCode::ACCEPTED, Json(receipt)))
}

pub(crate) fn parse_idempotency_key(headers: &HeaderMap) -> Result<Option<&str>, HttpRefusal> {
    match headers.get("idempotency-key").map(|key| key.to_str()) {
        None => Ok(None),
        Some(Ok(key)) if (1..=KEY_MAX).contains(&key.len()) => Ok(Some(key)),
        Some(_) => Err(HttpRefusal::Malformed("Idempotency-Key: write 1 to 200 plain characters".into())),
    }
}

/// Reloads the configuration. In a fleet, callers limited to some clusters are refused, because a reload affects all
/// clusters and reports the mistakes of all files.
pub(crate) async fn post_reload(
    State(web_state): State<WebState>,
    caller: Caller,
) -> Result<Json<ActiveConfig>, HttpRefusal> {
    if caller.clusters.is_some() {
        return Err(HttpRefusal::Closed);
    }
    reload_configuration(web_state.configuration.as_ref(), &caller).await
}

/// Reloads the configuration. If it has mistakes, they are returned and the active configuration stays in force.
pub(crate) async fn reload_configuration(
    configuration: Option<&Arc<dyn ConfigPort>>,
    caller: &Caller,
) -> Result<Json<ActiveConfig>, HttpRefusal> {
    let configuration =
        configuration.ok_or_else(|| HttpRefusal::Missing("configuration file to be read again".into()))?;
    tracing::info!(person = %caller.name, "{} asks for the configuration to be read again", caller.name);
    Ok(Json(configuration.reload_config().await))
}

/// Stores a request and wakes the loop. A repeat with the same caller, content and key is stored only once.
pub(crate) async fn submit_request(
    web_state: &WebState,
    caller: &Caller,
    kind: RequestKind,
    idempotency_key: Option<&str>,
) -> Result<RequestReceipt, HttpRefusal> {
    caller.require_right(AccessRight::required_for(&kind))?;
    validate_request(&kind)?;
    if let RequestKind::Conversation { case, action } = &kind {
        crate::conversation::api::ensure_photos_exist(web_state, *case, action)?;
    }
    let id = RequestId(match idempotency_key {
        Some(idempotency_key) => {
            let what = json!([caller.name, idempotency_key, kind.to_json_value()]).to_string();
            hex::encode(&Sha256::digest(what)[..16])
        }
        None => random_hex::<16>(),
    });
    let request = OperatorRequest {
        id: id.clone(),
        by: caller.name.clone(),
        at: web_state.clock.now(),
        ask: kind,
        revision: caller.revision.clone(),
    };
    web_state.store.submit_request(&request).await?;
    web_state.wake.notify_one();
    tracing::info!(request.id = %id, person = %caller.name, "{} asks; request {id} is stored", caller.name);
    Ok(RequestReceipt { request: id })
}

/// Waits briefly for the reply, so that the page after a form already shows the result. The request stays stored if no
/// reply arrives in time.
pub(crate) async fn wait_for_reply(web_state: &WebState, receipt: &RequestReceipt) -> Option<RequestReply> {
    let mut turns = web_state.last_turn.clone();
    turns.mark_unchanged();
    let asked = async {
        loop {
            if let Ok(Some(reply)) = web_state.store.find_reply(&receipt.request).await {
                return reply;
            }
            if let Ok(Err(_)) = tokio::time::timeout(REPLY_POLL_INTERVAL, turns.changed()).await {
                tokio::time::sleep(REPLY_POLL_INTERVAL).await; // The loop has stopped, so waiting for a turn returns at once. Sleep instead.
            }
        }
    };
    tokio::time::timeout(REPLY_WITHIN, asked).await.ok()
}

fn validate_request(kind: &RequestKind) -> Result<(), HttpRefusal> {
    let text: &str = match kind {
        RequestKind::Round(kind) => validate_names_and_return_free_text(kind)?,
        RequestKind::Recovery(kind) => &kind.user_texts().join(" "),
        RequestKind::Conversation { action, .. } => action.free_text(),
        RequestKind::Vendor { entry, .. } => &entry.to_string(),
        RequestKind::Drain { approved_plan: Some(hash), .. } if !is_whole_hash(hash) => {
            return Err(HttpRefusal::Malformed("approved_plan: write all 64 characters of the plan's hash".to_owned()));
        }
        RequestKind::Drain { node, reason, .. } | RequestKind::Schedule { node, reason, .. } => {
            super::api::parse_node_name(node.as_str())?;
            reason
        }
        RequestKind::Accept { part, reason, .. } => {
            if part.len() > TEXT_MAX {
                return Err(HttpRefusal::Malformed("the part's name is too long".to_owned()));
            }
            reason
        }
        RequestKind::Abort { reason, .. }
        | RequestKind::Retire { reason, .. }
        | RequestKind::Proceed { reason, .. }
        | RequestKind::Pause { reason } => reason,
        RequestKind::Done { note: text, .. } | RequestKind::Note { text, .. } => text,
        RequestKind::Approve { hash, .. } => {
            PlanHash::validate_prefix_length(&hash.0).map_err(HttpRefusal::Malformed)?;
            &hash.0
        }
        RequestKind::Cluster(ClusterRequest::Stop(options)) => {
            return options.validate().map_err(|why| HttpRefusal::Malformed(why.into()));
        }
        RequestKind::Cluster(ClusterRequest::Start { without }) => {
            return without.iter().try_for_each(|node| super::api::parse_node_name(node.as_str()).map(drop));
        }
        RequestKind::ApproveInPlace { .. }
        | RequestKind::Heal { .. }
        | RequestKind::Retry { .. }
        | RequestKind::Resume => return Ok(()),
    };
    if text.chars().filter(|c| *c != '\r').count() > TEXT_MAX {
        return Err(HttpRefusal::Malformed(format!("the text is longer than {TEXT_MAX} characters; write less")));
    }
    Ok(())
}

fn is_whole_hash(hash: &PlanHash) -> bool {
    hash.0.len() == 64 && hash.0.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Validates the names in a round request, and returns its free text. The turn validates the round's file.
fn validate_names_and_return_free_text(kind: &RoundRequest) -> Result<&str, HttpRefusal> {
    let (round, nodes, text): (_, Vec<_>, &str) = match kind {
        RoundRequest::Start { file, hash, .. } => {
            if hash.as_ref().is_some_and(|hash| !is_whole_hash(hash)) {
                return Err(HttpRefusal::Malformed("a plan's hash has 64 hexadecimal digits".to_owned()));
            }
            let nodes = file.listed_nodes().iter().chain(&file.except).chain(&file.order);
            (&file.round, nodes.collect(), file.when.as_ref().map_or("", |name| name.as_str()))
        }
        RoundRequest::Approve { round, hash, .. } => {
            PlanHash::validate_prefix_length(&hash.0).map_err(HttpRefusal::Malformed)?;
            (round, Vec::new(), &hash.0)
        }
        RoundRequest::Pause { round, reason }
        | RoundRequest::Resume { round, reason }
        | RoundRequest::Stop { round, reason } => (round, Vec::new(), reason),
        RoundRequest::Skip { round, node, reason } => (round, vec![node], reason),
        RoundRequest::Reschedule { round, .. } | RoundRequest::Replan { round } => (round, Vec::new(), ""),
        RoundRequest::SaveSchedule { schedule } => {
            validate_schedule_name(schedule.name()).map_err(HttpRefusal::Malformed)?;
            let file = &schedule.file;
            let nodes = file.listed_nodes().iter().chain(&file.except).chain(&file.order);
            (&file.round, nodes.collect(), file.when.as_ref().map_or("", |name| name.as_str()))
        }
        RoundRequest::RemoveSchedule { name } => {
            validate_schedule_name(name).map_err(HttpRefusal::Malformed)?;
            (name, Vec::new(), "")
        }
        RoundRequest::Again { round, node } => (round, vec![node], ""),
    };
    validate_round_name(round).map_err(HttpRefusal::Malformed)?;
    nodes.into_iter().try_for_each(|node| super::api::parse_node_name(node.as_str()).map(drop))?;
    Ok(text)
}

pub(crate) async fn get_request_reply(
    State(web_state): State<WebState>,
    Path(request): Path<String>,
) -> Result<Json<RequestStatus>, HttpRefusal> {
    let request = RequestId(request);
    let reply = web_state.store.find_reply(&request).await?;
    Ok(Json(RequestStatus { request, reply }))
}
