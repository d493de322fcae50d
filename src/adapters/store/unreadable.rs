//! Alert deliveries that could not be parsed. The beginnings of the newest ones are kept for operators to inspect.

use pitlane_model::api::views::{UnreadableDeliveries, UnreadableDelivery};
use pitlane_model::time::Time;

use super::documents::{format_timestamp, parse_timestamp};
use super::error::StoreError;
use super::sql::{SqlRow, SqlTransaction, query};

/// How many bytes of an unreadable alert delivery are stored; enough to recognise what it was.
const BYTES_MAX: usize = 64 * 1024;

/// How many of the newest deliveries are kept; at most 64 MiB in total.
const ROWS_MAX: i64 = 1000;

/// How many bytes of an unreadable delivery's body are displayed.
const SHOWN_BYTES_MAX: usize = 4 * 1024;

/// Cuts a delivery's body to the length that is stored.
pub(crate) fn truncate_body_to_stored_length(body: &[u8]) -> &[u8] {
    &body[..body.len().min(BYTES_MAX)]
}

/// Stores the beginning of a delivery. `size` is the length of the whole body.
pub(super) fn save_unreadable_delivery(
    tx: &mut dyn SqlTransaction,
    body_prefix: &[u8],
    full_body_bytes: usize,
    parse_error: &str,
    received_at: Time,
) -> Result<(), StoreError> {
    let last = tx.query_first_row(query!("SELECT id FROM poison WHERE cluster = ?1 ORDER BY id DESC LIMIT 1"))?;
    // If two instances pick the same id, one transaction conflicts and is retried.
    let id = last.map_or(Ok(0), |row| row.get_i64(0))?.saturating_add(1);
    tx.execute(query!(
        "INSERT INTO poison (cluster, id, at, why, size, body) VALUES (?1, ?2, ?3, ?4, ?5, ?6)",
        id,
        format_timestamp(received_at),
        parse_error,
        full_body_bytes,
        body_prefix,
    ))?;
    tx.execute(query!("DELETE FROM poison WHERE cluster = ?1 AND id <= ?2", id.saturating_sub(ROWS_MAX)))
}

/// Loads the number of stored unreadable alert deliveries, and up to `limit` of the most recent ones.
pub(crate) fn load_unreadable_deliveries(
    tx: &mut dyn SqlTransaction,
    limit: usize,
) -> Result<UnreadableDeliveries, StoreError> {
    let answers = tx.query_batch(vec![
        query!("SELECT count(*) FROM poison WHERE cluster = ?1"),
        query!("SELECT at, why, size, body FROM poison WHERE cluster = ?1 ORDER BY id DESC LIMIT ?2", limit),
    ])?;
    let one = |row: &SqlRow| {
        let body = row.get_bytes(3)?;
        Ok(UnreadableDelivery {
            at: parse_timestamp("an unreadable delivery", row.get_text(0)?)?,
            why: row.get_text(1)?.to_owned(),
            size: row.get_u64(2)?,
            beginning: String::from_utf8_lossy(&body[..body.len().min(SHOWN_BYTES_MAX)]).into_owned(),
        })
    };
    Ok(UnreadableDeliveries {
        count: answers[0].first().map_or(Ok(0), |row| row.get_u64(0))?,
        newest: answers[1].iter().map(one).collect::<Result<_, StoreError>>()?,
    })
}
