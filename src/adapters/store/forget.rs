//! Forgetting what no decision needs any more, once an hour and a few thousand rows at a time.
//!
//! Closed cases and the journal are kept for ever, unless the configuration says for how long. It must never take what a decision
//! reads, nor anything that is still waited for.

use std::time::Duration;

use pitlane_model::state::EARLIER_MAX;
use pitlane_model::time::{Time, after};

use super::documents::{MEMORY, before, stamp};
use super::error::StoreError;
use super::meta::Meta;
use super::patience::Patience;
use super::sql::{Query, Transaction, query};
use super::{journal, notices, records};

/// Between two times.
const EVERY: Duration = Duration::from_secs(3600);

/// Rows of one kind in one go: what else waits for the database shall not notice.
const AT_ONCE: usize = 5_000;

/// Cases in one go, each with its steps and work orders.
const CASES_AT_ONCE: usize = 100;

const PRUNED_AT: &str = "pruned_at";

/// How long what is over is kept; `None`: for ever. Less than decisions look back does not count.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Keep {
    pub closed_cases: Option<Duration>,
    pub journal: Option<Duration>,
}

/// True where the last time is an hour ago. A clock that was set back only makes it later.
pub fn due(meta: &Meta, now: Time) -> bool {
    let last = meta.get(PRUNED_AT).and_then(|text| text.parse::<Time>().ok());
    last.is_none_or(|last| now >= after(last, EVERY))
}

/// What is old: how much of it there is, and its deletion.
macro_rules! old {
    ($table:literal, $key:literal, $which:literal) => {
        (
            concat!("SELECT count(*) FROM (SELECT 1 AS one FROM ", $which, " LIMIT ?3) AS old"),
            concat!(
                "DELETE FROM ",
                $table,
                " WHERE cluster = ?1 AND (",
                $key,
                ") IN (SELECT ",
                $key,
                " FROM ",
                $which,
                " LIMIT ?3)"
            ),
        )
    };
}

const OLD: [(&str, &str); 3] = [
    old!("episodes", "fingerprint, starts_at", "episodes WHERE cluster = ?1 AND ends_at < ?2"),
    // Its end was never delivered. But one label set has one alert at a time: where it fired again, this one is over.
    old!(
        "episodes",
        "fingerprint, starts_at",
        "episodes AS it WHERE cluster = ?1 AND ends_at IS NULL AND received_at < ?2 AND EXISTS
            (SELECT 1 FROM episodes AS next WHERE next.cluster = ?1
             AND next.fingerprint = it.fingerprint AND next.starts_at > it.starts_at)"
    ),
    old!("requests", "id", "requests WHERE cluster = ?1 AND replied_at < ?2"),
];

/// Where more is due than goes at once, the next turn goes on.
pub fn forget(tx: &mut dyn Transaction, keep: Keep, now: Time) -> Result<(), StoreError> {
    let mut meta = Meta::of(tx)?;
    let horizon = before(now, MEMORY);
    let mut more = false;
    for found in tx.ask(OLD.iter().map(|(count, _)| query!(count, &horizon, AT_ONCE)).collect())? {
        more |= found.first().map_or(Ok(0), |row| row.count(0))? >= AT_ONCE as u64;
    }
    let mut gone: Vec<Query> = OLD.iter().map(|(_, delete)| query!(delete, &horizon, AT_ONCE)).collect();
    gone.extend(notices::forget(&horizon, AT_ONCE));
    if patient(&mut meta, now) {
        gone.push(records::forget(&before(now, EARLIER_MAX.0)));
        more |= let_go(tx, &mut meta, keep, now, &mut gone)?;
    }
    if !more {
        meta.set(PRUNED_AT, Some(stamp(now)));
    }
    // First: SQLite lets no entry of the journal go that is not before its noted beginning.
    meta.write(tx)?;
    gone.into_iter().try_for_each(|delete| tx.write(delete))
}

/// May what is kept for long go by this clock?
fn patient(meta: &mut Meta, now: Time) -> bool {
    let time = |meta: &Meta, key| meta.get(key).and_then(|text| text.parse().ok());
    let [asked, rests] = Patience::KEYS;
    let (goes, next) = Patience { asked_at: time(meta, asked), rests_until: time(meta, rests) }.check(now);
    for (key, value) in [(asked, next.asked_at), (rests, next.rests_until)] {
        meta.set(key, value.map(stamp));
    }
    goes
}

/// Adds the deletions of closed cases and of the journal's oldest entries. The answer: whether more of them are due.
fn let_go(
    tx: &mut dyn Transaction,
    meta: &mut Meta,
    keep: Keep,
    now: Time,
    gone: &mut Vec<Query>,
) -> Result<bool, StoreError> {
    let horizon = |retention: Duration| before(now, retention.max(EARLIER_MAX.0));
    let mut more = false;
    if let Some(retention) = keep.closed_cases {
        let old = old_cases(tx, &horizon(retention))?;
        more |= old.len() >= CASES_AT_ONCE;
        gone.extend(old.into_iter().flat_map(without));
    }
    if let Some(retention) = keep.journal {
        match journal::old(tx, meta, &horizon(retention), AT_ONCE) {
            Ok(None) => {}
            Ok(Some((last, went))) => {
                more |= went >= AT_ONCE;
                gone.push(query!("DELETE FROM journal WHERE cluster = ?1 AND seq <= ?2", last));
            }
            // What is spoilt is evidence and stays; the rest goes on.
            Err(error @ StoreError::Journal { .. }) => {
                tracing::error!("old entries of the journal are not let go: {error}");
            }
            Err(error) => return Err(error),
        }
    }
    Ok(more)
}

/// An open work order or a notice that is not delivered holds its case. So does the newest work order, because its number is
/// not given again.
fn old_cases(tx: &mut dyn Transaction, horizon: &str) -> Result<Vec<u64>, StoreError> {
    let rows = tx.rows(query!(
        "SELECT id FROM cases WHERE cluster = ?1 AND closed_at < ?2
         AND NOT EXISTS (SELECT 1 FROM work_orders AS it WHERE it.cluster = ?1 AND it.case_id = cases.id
            AND (it.status = 'open' OR it.number = (SELECT max(number) FROM work_orders WHERE cluster = ?1)))
         AND NOT EXISTS (SELECT 1 FROM deliveries AS owed
                         JOIN notices AS it ON it.cluster = owed.cluster AND it.id = owed.notice
                         WHERE owed.cluster = ?1 AND it.case_id = cases.id AND owed.done = FALSE)
         ORDER BY closed_at LIMIT ?3",
        horizon,
        CASES_AT_ONCE,
    ))?;
    rows.iter().map(|row| row.count(0)).collect()
}

/// With everything that belongs to the case alone.
fn without(case: u64) -> [Query; 4] {
    [
        "DELETE FROM comments WHERE cluster = ?1 AND number IN
         (SELECT number FROM work_orders WHERE cluster = ?1 AND case_id = ?2)",
        "DELETE FROM work_orders WHERE cluster = ?1 AND case_id = ?2",
        "DELETE FROM steps WHERE cluster = ?1 AND case_id = ?2",
        "DELETE FROM cases WHERE cluster = ?1 AND id = ?2",
    ]
    .map(|delete| query!(delete, case))
}
