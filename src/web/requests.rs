//! What people ask: stored durably, answered by the next turn. Nothing is done here.

use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use axum::body::Bytes;
use axum::extract::State;
use axum::extract::rejection::BytesRejection;
use axum::http::{HeaderMap, StatusCode};
use pitlane_model::access::Right;
use pitlane_model::hex;
use pitlane_model::ids::{PlanHash, RequestId};
use pitlane_model::request::{Ask, Reply, Request};
use pitlane_model::round::{RoundAsk, check_name};
use pitlane_model::shown::{Answered, InForce, Receipt};
use pitlane_ports::{Configuration, random_hex};
use sha2::{Digest, Sha256};

use super::Shared;
use super::auth::Who;
use super::error::Refusal;
use super::extract::Path;

/// Characters of reasons, notes and the like. Forms allow as many, and browsers send two for the end of a line.
const TEXT_MAX: usize = 4_000;
const KEY_MAX: usize = 200;

/// As long as somebody who sent a form waits for the next page without wondering.
const REPLY_WITHIN: Duration = Duration::from_secs(5);
const LOOK_AGAIN: Duration = Duration::from_millis(250);

pub async fn ask(
    State(shared): State<Shared>,
    who: Who,
    headers: HeaderMap,
    body: Result<Bytes, BytesRejection>,
) -> Result<(StatusCode, Json<Receipt>), Refusal> {
    let body = body?;
    let ask: Ask = serde_json::from_slice(&body).map_err(|error| {
        Refusal::Malformed(format!(
            "this is no request ({error}); write for example {{\"ask\": \"drain\", \"node\": \"pve1\", \"reason\": \
             \"fan\", \"yes\": false}}"
        ))
    })?;
    let key = idempotency_key(&headers)?;
    let receipt = submit(&shared, &who, ask, key).await?;
    Ok((StatusCode::ACCEPTED, Json(receipt)))
}

pub fn idempotency_key(headers: &HeaderMap) -> Result<Option<&str>, Refusal> {
    match headers.get("idempotency-key").map(|key| key.to_str()) {
        None => Ok(None),
        Some(Ok(key)) if (1..=KEY_MAX).contains(&key.len()) => Ok(Some(key)),
        Some(_) => Err(Refusal::Malformed("Idempotency-Key: write 1 to 200 plain characters".into())),
    }
}

/// In a fleet not for those who may see some clusters only: it counts for all, and tells the mistakes of all files.
pub async fn reload(State(shared): State<Shared>, who: Who) -> Result<Json<InForce>, Refusal> {
    if who.clusters.is_some() {
        return Err(Refusal::Closed);
    }
    read_again(shared.configuration.as_ref(), &who).await
}

/// Reads the configuration again. What is wrong in it is in the answer, and changes nothing.
pub async fn read_again(
    configuration: Option<&Arc<dyn Configuration>>,
    who: &Who,
) -> Result<Json<InForce>, Refusal> {
    let configuration =
        configuration.ok_or_else(|| Refusal::Missing("configuration file to be read again".into()))?;
    tracing::info!(person = %who.name, "{} asks for the configuration to be read again", who.name);
    Ok(Json(configuration.reload().await))
}

/// Stores a request and wakes the loop. The same person asking the same thing with the same key asks once.
pub async fn submit(shared: &Shared, who: &Who, ask: Ask, key: Option<&str>) -> Result<Receipt, Refusal> {
    who.needs(Right::for_asking(&ask))?;
    sane(&ask)?;
    let id = RequestId(match key {
        Some(key) => {
            let what = serde_json::to_vec(&(&who.name, key, &ask)).unwrap_or_default();
            hex::encode(&Sha256::digest(what)[..16])
        }
        None => random_hex::<16>(),
    });
    let request = Request { id: id.clone(), by: who.name.clone(), at: shared.clock.now(), ask };
    shared.store.request(&request).await?;
    shared.wake.notify_one();
    tracing::info!(request.id = %id, person = %who.name, "{} asks; request {id} is stored", who.name);
    Ok(Receipt { request: id })
}

/// The reply, where the next turn gives it soon: what a page shows after a form is then true already. It is stored either way.
pub async fn settled(shared: &Shared, receipt: &Receipt) -> Option<Reply> {
    let mut turns = shared.shown.clone();
    turns.mark_unchanged();
    let asked = async {
        loop {
            if let Ok(Some(reply)) = shared.store.reply(&receipt.request).await {
                return reply;
            }
            if let Ok(Err(_)) = tokio::time::timeout(LOOK_AGAIN, turns.changed()).await {
                tokio::time::sleep(LOOK_AGAIN).await; // nobody turns any more
            }
        }
    };
    tokio::time::timeout(REPLY_WITHIN, asked).await.ok()
}

fn sane(ask: &Ask) -> Result<(), Refusal> {
    let text: &str = match ask {
        Ask::Round(ask) => text_of(ask)?,
        Ask::Recovery(ask) => &ask.texts().join(" "),
        Ask::Vendor { entry, .. } => &entry.to_string(),
        Ask::Drain { node, reason, .. } | Ask::Schedule { node, reason, .. } => {
            super::api::node_name(node.as_str())?;
            reason
        }
        Ask::Accept { part, reason, .. } => {
            if part.len() > TEXT_MAX {
                return Err(Refusal::Malformed("the part's name is too long".to_owned()));
            }
            reason
        }
        Ask::Abort { reason, .. }
        | Ask::Retire { reason, .. }
        | Ask::Proceed { reason, .. }
        | Ask::Pause { reason } => reason,
        Ask::Done { note: text, .. } | Ask::Note { text, .. } => text,
        Ask::Approve { hash, .. } => {
            PlanHash::long_enough(&hash.0).map_err(Refusal::Malformed)?;
            &hash.0
        }
        Ask::Heal { .. } | Ask::Retry { .. } | Ask::Resume => return Ok(()),
    };
    if text.chars().filter(|c| *c != '\r').count() > TEXT_MAX {
        return Err(Refusal::Malformed(format!("the text is longer than {TEXT_MAX} characters; write less")));
    }
    Ok(())
}

/// Its free text, if its names are names. The turn checks a round's file.
fn text_of(ask: &RoundAsk) -> Result<&str, Refusal> {
    let (round, nodes, text): (_, Vec<_>, &str) = match ask {
        RoundAsk::Start { file, .. } => {
            let nodes = file.listed().iter().chain(&file.except).chain(&file.order);
            (&file.round, nodes.collect(), file.when.as_ref().map_or("", |name| name.as_str()))
        }
        RoundAsk::Approve { round, hash } => {
            PlanHash::long_enough(&hash.0).map_err(Refusal::Malformed)?;
            (round, Vec::new(), &hash.0)
        }
        RoundAsk::Pause { round, reason }
        | RoundAsk::Resume { round, reason }
        | RoundAsk::Stop { round, reason } => (round, Vec::new(), reason),
        RoundAsk::Skip { round, node, reason } => (round, vec![node], reason),
        RoundAsk::Again { round, node } => (round, vec![node], ""),
    };
    check_name(round).map_err(Refusal::Malformed)?;
    nodes.into_iter().try_for_each(|node| super::api::node_name(node.as_str()).map(drop))?;
    Ok(text)
}

pub async fn answered(
    State(shared): State<Shared>,
    Path(request): Path<String>,
) -> Result<Json<Answered>, Refusal> {
    let request = RequestId(request);
    let reply = shared.store.reply(&request).await?;
    Ok(Json(Answered { request, reply }))
}
