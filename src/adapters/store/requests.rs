//! What people ask for, and the answers.

use std::collections::BTreeMap;

use pitlane_model::ids::RequestId;
use pitlane_model::request::{Reply, Request};
use pitlane_model::time::Time;

use super::documents::{from_json, stamp, to_json};
use super::error::StoreError;
use super::seal::of_request;
use super::sql::{Query, Row, Transaction, query};
use super::work_orders;

/// Requests without an answer. The loop answers within a turn; a thousand waiting mean that it stands still.
const WAITING_MAX: usize = 1000;

/// Stores a request, once. The same person may ask the same again under the same id.
pub fn ask(tx: &mut dyn Transaction, request: &Request) -> Result<(), StoreError> {
    let what = format!("request {}", request.id);
    if let Some(row) =
        tx.row(query!("SELECT doc FROM requests WHERE cluster = ?1 AND id = ?2", &request.id.0))?
    {
        let known: Request = from_json(&what, row.text(0)?)?;
        let same = known.by == request.by && known.ask == request.ask;
        return if same { Ok(()) } else { Err(StoreError::OtherRequest(request.id.clone())) };
    }
    let waiting = tx.rows(query!(
        "SELECT id FROM requests WHERE cluster = ?1 AND replied_at IS NULL LIMIT ?2",
        WAITING_MAX,
    ))?;
    if waiting.len() >= WAITING_MAX {
        return Err(StoreError::TooManyRequests(waiting.len()));
    }
    let (at, doc) = (stamp(request.at), to_json(&what, request)?);
    let seal = of_request(&request.id.0, &at, &doc);
    tx.wake();
    tx.write(query!(
        "INSERT INTO requests (cluster, id, at, doc, seal) VALUES (?1, ?2, ?3, ?4, ?5)",
        &request.id.0,
        at,
        doc,
        seal,
    ))
}

pub fn reply(tx: &mut dyn Transaction, id: &RequestId) -> Result<Option<Reply>, StoreError> {
    let row = tx.row(query!("SELECT reply FROM requests WHERE cluster = ?1 AND id = ?2", &id.0))?;
    let doc = row.as_ref().map(|row| row.maybe_text(0)).transpose()?.flatten();
    doc.map(|doc| from_json(&format!("the reply to request {id}"), doc)).transpose()
}

pub fn unanswered() -> Query {
    query!("SELECT id, at, doc, seal FROM requests WHERE cluster = ?1 AND replied_at IS NULL ORDER BY at, id")
}

/// From the columns id, at, doc and seal.
pub fn read(rows: &[Row]) -> Result<Vec<Request>, StoreError> {
    let one = |row: &Row| {
        let (id, at, doc) = (row.text(0)?, row.text(1)?, row.text(2)?);
        let what = format!("request {id}");
        if row.maybe_bytes(3)?.is_some_and(|seal| seal != of_request(id, at, doc)) {
            return Err(StoreError::spoilt(what));
        }
        from_json(&what, doc)
    };
    rows.iter().map(one).collect()
}

/// Answers requests, each once.
///
/// # Errors
/// [`StoreError::Conflict`]: one is answered already, or was never made.
pub fn answer(
    tx: &mut dyn Transaction,
    replies: &BTreeMap<RequestId, Reply>,
    at: Time,
) -> Result<(), StoreError> {
    let find = |id: &RequestId| {
        query!("SELECT doc FROM requests WHERE cluster = ?1 AND id = ?2 AND reply IS NULL", &id.0)
    };
    let waiting = tx.ask(replies.keys().map(find).collect())?;
    for ((id, reply), found) in replies.iter().zip(waiting) {
        let request = found.first().ok_or(StoreError::Conflict)?;
        let request: Request = from_json(&format!("request {id}"), request.text(0)?)?;
        tx.write(query!(
            "UPDATE requests SET reply = ?3, replied_at = ?4, seal = NULL WHERE cluster = ?1 AND id = ?2",
            &id.0,
            to_json(&format!("the reply to request {id}"), reply)?,
            stamp(at),
        ))?;
        if matches!(reply, Reply::Accepted { .. }) {
            work_orders::claim_done(tx, &request)?;
        }
    }
    Ok(())
}
