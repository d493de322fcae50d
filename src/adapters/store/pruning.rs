//! Deletes data that no decision needs, once an hour and a few thousand rows at a time.
//!
//! Closed cases and the journal are kept forever unless a retention period is configured. Pruning never deletes
//! anything that a decision reads or that is still pending.

use std::time::Duration;

use pitlane_model::record::Record as _;
use pitlane_model::recovery::PastRestoreTest;
use pitlane_model::state::ARCHIVED_AGE_MAX;
use pitlane_model::time::{Time, time_after};

use super::clock_jump_guard::ClockJumpGuard;
use super::documents::{DECISION_HISTORY, format_timestamp, timestamp_before};
use super::error::StoreError;
use super::meta::MetaTable;
use super::sql::{SqlQuery, SqlTransaction, query};
use super::{episodes, journal, notices, records, webhook_alerts};

const PRUNE_INTERVAL: Duration = Duration::from_secs(3600);

/// How many rows of one kind are deleted per pass; few enough not to delay other users of the database.
const ROWS_PER_PASS: usize = 5_000;

/// How many cases are deleted per pass, each with its steps and work orders.
const CASES_PER_PASS: usize = 100;

const PRUNED_AT: &str = "pruned_at";

/// How long closed cases and journal entries are kept; `None` means forever. They are always kept for at least as long
/// as decisions look back.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RetentionPeriods {
    pub closed_cases: Option<Duration>,
    pub journal: Option<Duration>,
}

/// Whether the last pruning was at least an hour ago. If the clock is set back, the next pruning is merely delayed.
pub(crate) fn is_pruning_due(meta: &MetaTable, now: Time) -> bool {
    let last = meta.get(PRUNED_AT).and_then(|text| text.parse::<Time>().ok());
    last.is_none_or(|last| now >= time_after(last, PRUNE_INTERVAL))
}

/// Builds two statements for a table's expired rows: one counts them, the other deletes them and returns
/// their keys.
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
                " LIMIT ?3) RETURNING ",
                $key
            ),
        )
    };
}

const EXPIRED_EPISODES: [(&str, &str); 2] = [
    old!("episodes", "fingerprint, starts_at", "episodes WHERE cluster = ?1 AND ends_at < ?2"),
    // Also expire alerts whose end was never delivered. Two alerts with the same labels cannot fire at the same time. A
    // later row with the same labels therefore proves that the earlier alert has ended.
    old!(
        "episodes",
        "fingerprint, starts_at",
        "episodes AS it WHERE cluster = ?1 AND ends_at IS NULL AND received_at < ?2 AND EXISTS
            (SELECT 1 FROM episodes AS next WHERE next.cluster = ?1
             AND next.fingerprint = it.fingerprint AND next.starts_at > it.starts_at)"
    ),
];

const EXPIRED_REQUESTS: (&str, &str) = old!("requests", "id", "requests WHERE cluster = ?1 AND replied_at < ?2");

/// Deletes one batch of expired rows. If more remain, pruning stays due and the next turn continues.
pub(crate) fn prune_expired(
    tx: &mut dyn SqlTransaction,
    retention_periods: RetentionPeriods,
    now: Time,
) -> Result<(), StoreError> {
    let mut meta = MetaTable::load(tx)?;
    let horizon = timestamp_before(now, DECISION_HISTORY);
    let mut more = false;
    let tables = EXPIRED_EPISODES.iter().chain([&EXPIRED_REQUESTS]);
    for found in tx.query_batch(tables.map(|(count, _)| query!(count, &horizon, ROWS_PER_PASS)).collect())? {
        more |= found.first().map_or(Ok(0), |row| row.get_u64(0))? >= ROWS_PER_PASS as u64;
    }
    for (_, delete) in EXPIRED_EPISODES {
        episodes::delete_episodes(tx, query!(delete, &horizon, ROWS_PER_PASS))?;
    }
    webhook_alerts::prune_resolved_alerts(tx, now, ROWS_PER_PASS)?;
    let mut deletions = vec![query!(EXPIRED_REQUESTS.1, &horizon, ROWS_PER_PASS)];
    deletions.extend(notices::notice_pruning_queries(&horizon, ROWS_PER_PASS));
    if update_jump_guard_returning_may_delete(&mut meta, now) {
        deletions.push(records::record_pruning_query(&timestamp_before(now, ARCHIVED_AGE_MAX.0)));
        deletions.extend(records::round_announcement_pruning_queries(tx, ARCHIVED_AGE_MAX.0, now)?);
        let oldest_test = timestamp_before(now, PastRestoreTest::KEPT_FOR.0);
        deletions.push(records::deletion_up_to_key_query(PastRestoreTest::KIND, &oldest_test));
        more |= queue_history_deletions_returning_has_more(tx, &mut meta, retention_periods, now, &mut deletions)?;
    }
    if !more {
        meta.set(PRUNED_AT, Some(format_timestamp(now)));
    }
    // Write `meta` before deleting. It records where the journal now begins, and an SQLite trigger allows deleting only
    // the entries before that point.
    meta.save_changes(tx)?;
    deletions.into_iter().try_for_each(|delete| tx.execute(delete))
}

/// Checks whether the clock has jumped, and stores the state for the next check. Returns whether long-term data may be
/// deleted at `now`.
fn update_jump_guard_returning_may_delete(meta: &mut MetaTable, now: Time) -> bool {
    let time = |meta: &MetaTable, key| meta.get(key).and_then(|text| text.parse().ok());
    let [asked, rests] = ClockJumpGuard::KEYS;
    let (may_delete, next) = ClockJumpGuard { checked_at: time(meta, asked), paused_until: time(meta, rests) }
        .may_delete_and_next_state(now);
    for (key, value) in [(asked, next.checked_at), (rests, next.paused_until)] {
        meta.set(key, value.map(format_timestamp));
    }
    may_delete
}

/// Appends the statements that delete expired closed cases and journal entries. Returns whether more remain after this
/// batch.
fn queue_history_deletions_returning_has_more(
    tx: &mut dyn SqlTransaction,
    meta: &mut MetaTable,
    retention_periods: RetentionPeriods,
    now: Time,
    deletions: &mut Vec<SqlQuery>,
) -> Result<bool, StoreError> {
    let horizon = |retention: Duration| timestamp_before(now, retention.max(ARCHIVED_AGE_MAX.0));
    let mut more = false;
    if let Some(retention) = retention_periods.closed_cases {
        let old = find_expired_case_ids(tx, &horizon(retention))?;
        more |= old.len() >= CASES_PER_PASS;
        deletions.extend(old.into_iter().flat_map(case_deletion_queries));
    }
    if let Some(retention) = retention_periods.journal {
        match journal::mark_expired_returning_last_seq_and_count(tx, meta, &horizon(retention), ROWS_PER_PASS) {
            Ok(None) => {}
            Ok(Some((last, expired_count))) => {
                more |= expired_count >= ROWS_PER_PASS;
                deletions.push(query!("DELETE FROM journal WHERE cluster = ?1 AND seq <= ?2", last));
            }
            // Corrupt entries are kept as evidence; the rest of the pruning continues.
            Err(error @ StoreError::Journal { .. }) => {
                tracing::error!("old journal entries are not pruned: {error}");
            }
            Err(error) => return Err(error),
        }
    }
    Ok(more)
}

/// Returns the IDs of deletable cases that were closed before `cutoff`. A case is kept if it has an open work order or
/// an undelivered notice. The case with the newest work order is also kept, so that the order's number is not reused.
fn find_expired_case_ids(tx: &mut dyn SqlTransaction, cutoff: &str) -> Result<Vec<u64>, StoreError> {
    let rows = tx.query_rows(query!(
        "SELECT id FROM cases WHERE cluster = ?1 AND closed_at < ?2
         AND NOT EXISTS (SELECT 1 FROM work_orders AS it WHERE it.cluster = ?1 AND it.case_id = cases.id
            AND (it.status = 'open' OR it.number = (SELECT max(number) FROM work_orders WHERE cluster = ?1)))
         AND NOT EXISTS (SELECT 1 FROM deliveries AS owed
                         JOIN notices AS it ON it.cluster = owed.cluster AND it.id = owed.notice
                         WHERE owed.cluster = ?1 AND it.case_id = cases.id AND owed.done = FALSE)
         ORDER BY closed_at LIMIT ?3",
        cutoff,
        CASES_PER_PASS,
    ))?;
    rows.iter().map(|row| row.get_u64(0)).collect()
}

/// The statements that delete a case with its work orders, their comments and its steps.
fn case_deletion_queries(case: u64) -> [SqlQuery; 4] {
    [
        "DELETE FROM comments WHERE cluster = ?1 AND number IN
         (SELECT number FROM work_orders WHERE cluster = ?1 AND case_id = ?2)",
        "DELETE FROM work_orders WHERE cluster = ?1 AND case_id = ?2",
        "DELETE FROM steps WHERE cluster = ?1 AND case_id = ?2",
        "DELETE FROM cases WHERE cluster = ?1 AND id = ?2",
    ]
    .map(|delete| query!(delete, case))
}
