//! Deliveries of alerts that could not be read: kept for people, the beginning of the newest ones.

use pitlane_model::shown::{Unread, Unreadable};
use pitlane_model::time::Time;

use super::documents::{instant, stamp};
use super::error::StoreError;
use super::sql::{Row, Transaction, query};

/// Of one delivery so much is kept: enough to see what it was.
const BYTES_MAX: usize = 64 * 1024;

/// The newest of them are kept; together at most 64 MiB.
const ROWS_MAX: i64 = 1000;

/// How much of a body people are shown.
const SHOWN_BYTES_MAX: usize = 4 * 1024;

/// What is kept of a body.
pub fn beginning(body: &[u8]) -> &[u8] {
    &body[..body.len().min(BYTES_MAX)]
}

/// `size`: of the whole body.
pub fn keep(
    tx: &mut dyn Transaction,
    beginning: &[u8],
    size: usize,
    why: &str,
    at: Time,
) -> Result<(), StoreError> {
    let last = tx.row(query!("SELECT id FROM poison WHERE cluster = ?1 ORDER BY id DESC LIMIT 1"))?;
    // Two instances may want the same number: one of them runs again.
    let id = last.map_or(Ok(0), |row| row.number(0))?.saturating_add(1);
    tx.write(query!(
        "INSERT INTO poison (cluster, id, at, why, size, body) VALUES (?1, ?2, ?3, ?4, ?5, ?6)",
        id,
        stamp(at),
        why,
        size,
        beginning,
    ))?;
    tx.write(query!("DELETE FROM poison WHERE cluster = ?1 AND id <= ?2", id.saturating_sub(ROWS_MAX)))
}

/// How many there are, and the newest.
pub fn read(tx: &mut dyn Transaction, newest: usize) -> Result<Unreadable, StoreError> {
    let answers = tx.ask(vec![
        query!("SELECT count(*) FROM poison WHERE cluster = ?1"),
        query!("SELECT at, why, size, body FROM poison WHERE cluster = ?1 ORDER BY id DESC LIMIT ?2", newest),
    ])?;
    let one = |row: &Row| {
        let body = row.bytes(3)?;
        Ok(Unread {
            at: instant("an unreadable delivery", row.text(0)?)?,
            why: row.text(1)?.to_owned(),
            size: row.count(2)?,
            beginning: String::from_utf8_lossy(&body[..body.len().min(SHOWN_BYTES_MAX)]).into_owned(),
        })
    };
    Ok(Unreadable {
        count: answers[0].first().map_or(Ok(0), |row| row.count(0))?,
        newest: answers[1].iter().map(one).collect::<Result<_, StoreError>>()?,
    })
}
