//! The `requests` table: operators' requests and the loop's replies.

use std::collections::BTreeMap;

use pitlane_model::ids::RequestId;
use pitlane_model::request::{OperatorRequest, RequestReply};
use pitlane_model::time::Time;

use super::checksum::request_checksum;
use super::documents::{format_timestamp, from_json, to_json};
use super::error::StoreError;
use super::sql::{SqlQuery, SqlRow, SqlTransaction, query};
use super::work_orders;

/// The limit on unanswered requests. The loop answers within a turn, so a backlog this large means that it has stalled.
const WAITING_MAX: usize = 1000;

/// Stores a request. Repeating the same request with the same id and author has no effect.
pub(crate) fn save_request(tx: &mut dyn SqlTransaction, request: &OperatorRequest) -> Result<(), StoreError> {
    let what = format!("request {}", request.id);
    if let Some(row) =
        tx.query_first_row(query!("SELECT doc FROM requests WHERE cluster = ?1 AND id = ?2", &request.id.0))?
    {
        let known: OperatorRequest = from_json(&what, row.get_text(0)?)?;
        let same = known.by == request.by && known.ask == request.ask;
        return if same { Ok(()) } else { Err(StoreError::RequestIdReused(request.id.clone())) };
    }
    let waiting = tx.query_rows(query!(
        "SELECT id FROM requests WHERE cluster = ?1 AND replied_at IS NULL LIMIT ?2",
        WAITING_MAX,
    ))?;
    if waiting.len() >= WAITING_MAX {
        return Err(StoreError::TooManyRequests(waiting.len()));
    }
    let at = format_timestamp(request.at);
    let doc = to_json(&what, request)?;
    let seal = request_checksum(&request.id.0, &at, &doc);
    tx.request_decision_loop_wake();
    tx.execute(query!(
        "INSERT INTO requests (cluster, id, at, doc, seal) VALUES (?1, ?2, ?3, ?4, ?5)",
        &request.id.0,
        at,
        doc,
        seal,
    ))
}

pub(crate) fn load_reply(tx: &mut dyn SqlTransaction, id: &RequestId) -> Result<Option<RequestReply>, StoreError> {
    let row = tx.query_first_row(query!("SELECT reply FROM requests WHERE cluster = ?1 AND id = ?2", &id.0))?;
    let doc = row.as_ref().map(|row| row.get_optional_text(0)).transpose()?.flatten();
    doc.map(|doc| from_json(&format!("the reply to request {id}"), doc)).transpose()
}

pub(crate) fn unanswered_requests_query() -> SqlQuery {
    query!("SELECT id, at, doc, seal FROM requests WHERE cluster = ?1 AND replied_at IS NULL ORDER BY at, id")
}

/// Parses rows of the `requests` table. The columns are `id`, `at`, `doc` and the checksum `seal`.
pub(crate) fn parse_requests(rows: &[SqlRow]) -> Result<Vec<OperatorRequest>, StoreError> {
    let one = |row: &SqlRow| {
        let id = row.get_text(0)?;
        let at = row.get_text(1)?;
        let doc = row.get_text(2)?;
        let what = format!("request {id}");
        if row.get_optional_bytes(3)?.is_some_and(|seal| seal != request_checksum(id, at, doc)) {
            return Err(StoreError::corrupt_row(what));
        }
        from_json(&what, doc)
    };
    rows.iter().map(one).collect()
}

/// Stores the replies. Each request can be answered only once.
///
/// # Errors
/// [`StoreError::Conflict`] if a request is already answered or does not exist.
pub(crate) fn save_replies(
    tx: &mut dyn SqlTransaction,
    replies: &BTreeMap<RequestId, RequestReply>,
    replied_at: Time,
) -> Result<(), StoreError> {
    let find =
        |id: &RequestId| query!("SELECT doc FROM requests WHERE cluster = ?1 AND id = ?2 AND reply IS NULL", &id.0);
    let waiting = tx.query_batch(replies.keys().map(find).collect())?;
    for ((id, reply), found) in replies.iter().zip(waiting) {
        let request = found.first().ok_or(StoreError::Conflict)?;
        let request: OperatorRequest = from_json(&format!("request {id}"), request.get_text(0)?)?;
        tx.execute(query!(
            "UPDATE requests SET reply = ?3, replied_at = ?4, seal = NULL WHERE cluster = ?1 AND id = ?2",
            &id.0,
            to_json(&format!("the reply to request {id}"), reply)?,
            format_timestamp(replied_at),
        ))?;
        if matches!(reply, RequestReply::Accepted { .. }) {
            work_orders::update_work_order_on_done_request(tx, &request)?;
        }
    }
    Ok(())
}
