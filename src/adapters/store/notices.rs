//! The outbox: the notices that were decided, and their delivery state on each channel.
//!
//! Each id is written only once, so a decision that is repeated after a crash sends nothing twice. An undelivered
//! notice is never deleted.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::notice::{ChannelName, FAILING_AFTER_ATTEMPTS, FailingChannel, Notice, NoticeId, UndeliveredNotice};
use pitlane_model::seen::PortError;
use pitlane_model::step::StepOutcome;
use pitlane_model::time::Time;

use super::documents::{format_timestamp, from_json, parse_timestamp, to_json};
use super::error::StoreError;
use super::sql::{SqlQuery, SqlRow, SqlTransaction, query};

/// How many undelivered notices are read per channel; the rest are read in a later pass.
const READ_MAX: usize = 1_000;

pub(crate) fn save_notices(tx: &mut dyn SqlTransaction, notices: &[Notice]) -> Result<(), StoreError> {
    if notices.is_empty() {
        return Ok(());
    }
    let find = |notice: &Notice| query!("SELECT id FROM notices WHERE cluster = ?1 AND id = ?2", &notice.id.0);
    let last = query!("SELECT seq FROM notices WHERE cluster = ?1 ORDER BY seq DESC LIMIT 1");
    let answers = tx.query_batch(notices.iter().map(find).chain([last]).collect())?;
    let mut seq = answers[notices.len()].first().map_or(Ok(0), |row| row.get_i64(0))?;
    let mut written = BTreeSet::new();
    for (notice, known) in notices.iter().zip(&answers) {
        if !known.is_empty() || !written.insert(&notice.id) {
            continue;
        }
        seq += 1;
        tx.execute(query!(
            "INSERT INTO notices (cluster, id, seq, case_id, at, doc) VALUES (?1, ?2, ?3, ?4, ?5, ?6)",
            &notice.id.0,
            seq,
            notice.case.map(|case| case.0),
            format_timestamp(notice.at),
            to_json(&format!("notification {}", notice.id), notice)?,
        ))?;
        for channel in notice.to.iter().collect::<BTreeSet<_>>() {
            tx.execute(query!(
                "INSERT INTO deliveries (cluster, notice, channel, tries, at, outcome, done)
                 VALUES (?1, ?2, ?3, 0, ?4, ?5, FALSE)",
                &notice.id.0,
                &channel.0,
                format_timestamp(notice.at),
                to_json("a pending delivery", &StepOutcome::Owed)?,
            ))?;
        }
    }
    Ok(())
}

/// Builds the query for the IDs of notices that were created since `cutoff` or belong to an open case.
pub(crate) fn known_notice_ids_query(cutoff: &str) -> SqlQuery {
    query!(
        "SELECT id FROM notices WHERE cluster = ?1 AND at >= ?2
         UNION SELECT notices.id FROM notices JOIN cases ON cases.cluster = notices.cluster AND cases.id = notices.case_id
         WHERE cases.cluster = ?1 AND cases.closed_at IS NULL",
        cutoff,
    )
}

pub(crate) fn parse_notice_ids(rows: &[SqlRow]) -> Result<BTreeSet<NoticeId>, StoreError> {
    rows.iter().map(|row| Ok(NoticeId(row.get_text(0)?.to_owned()))).collect()
}

pub(crate) fn failing_deliveries_query() -> SqlQuery {
    query!(
        "SELECT channel, notice, outcome FROM deliveries
         JOIN notices ON notices.cluster = deliveries.cluster AND notices.id = deliveries.notice
         WHERE deliveries.cluster = ?1 AND done = FALSE AND tries >= ?2 ORDER BY seq, channel",
        i64::from(FAILING_AFTER_ATTEMPTS),
    )
}

/// Returns, for each failing channel, its oldest undelivered notice and the error.
pub(crate) fn parse_failing_deliveries(rows: &[SqlRow]) -> Result<BTreeMap<ChannelName, FailingChannel>, StoreError> {
    let mut failing_channels = BTreeMap::new();
    for row in rows {
        let channel = row.get_text(0)?.to_owned();
        let notice = row.get_text(1)?.to_owned();
        if let StepOutcome::Failed { trouble: error } =
            from_json(&format!("the delivery of {notice}"), row.get_text(2)?)?
        {
            failing_channels
                .entry(ChannelName(channel))
                .or_insert(FailingChannel { first: NoticeId(notice), trouble: error });
        }
    }
    Ok(failing_channels)
}

pub(crate) fn load_undelivered_notices(tx: &mut dyn SqlTransaction) -> Result<Vec<UndeliveredNotice>, StoreError> {
    let owed = query!(
        "SELECT doc, channel, tries, at FROM (
             SELECT notices.doc AS doc, channel, tries, deliveries.at AS at, seq,
                    ROW_NUMBER() OVER (PARTITION BY channel ORDER BY seq) AS nth
             FROM deliveries JOIN notices ON notices.cluster = deliveries.cluster AND notices.id = deliveries.notice
             WHERE deliveries.cluster = ?1 AND done = FALSE) AS owed
         WHERE nth <= ?2 ORDER BY seq, channel",
        READ_MAX,
    );
    let one = |row: &SqlRow| {
        let notice: Notice = from_json("a notification", row.get_text(0)?)?;
        let at = parse_timestamp(&format!("the delivery of {}", notice.id), row.get_text(3)?)?;
        let tries = u32::try_from(row.get_u64(2)?).unwrap_or(u32::MAX);
        Ok(UndeliveredNotice { notice, channel: ChannelName(row.get_text(1)?.to_owned()), tries, at })
    };
    tx.query_rows(owed)?.iter().map(one).collect()
}

/// Records the result of one delivery attempt. A completed delivery is never changed.
pub(crate) fn record_delivery_attempt(
    tx: &mut dyn SqlTransaction,
    id: &NoticeId,
    channel: &ChannelName,
    at: Time,
    send_result: &Result<(), PortError>,
) -> Result<(), StoreError> {
    let (outcome, done) = match send_result {
        Ok(()) => (StepOutcome::Done { ticket: None }, true),
        Err(error) => (StepOutcome::Failed { trouble: error.clone() }, false),
    };
    let known =
        query!("SELECT tries FROM deliveries WHERE cluster = ?1 AND notice = ?2 AND channel = ?3", &id.0, &channel.0,);
    if tx.query_first_row(known)?.is_none() {
        return Err(StoreError::UnknownNotice(id.clone()));
    }
    tx.execute(query!(
        "UPDATE deliveries SET tries = tries + 1, at = ?4, outcome = ?5, done = ?6
         WHERE cluster = ?1 AND notice = ?2 AND channel = ?3 AND done = FALSE",
        &id.0,
        &channel.0,
        format_timestamp(at),
        to_json(&format!("the delivery of {id}"), &outcome)?,
        done,
    ))
}

/// Returns the statements that delete up to `limit` notices older than `cutoff`. A notice is kept while it is
/// undelivered or its case is open.
pub(crate) fn notice_pruning_queries(cutoff: &str, limit: usize) -> [SqlQuery; 2] {
    [
        query!(
            "DELETE FROM deliveries WHERE cluster = ?1 AND notice IN (SELECT id FROM notices WHERE cluster = ?1 AND at < ?2
                AND NOT EXISTS (SELECT 1 FROM deliveries AS owed
                                WHERE owed.cluster = ?1 AND owed.notice = notices.id AND owed.done = FALSE)
                AND NOT EXISTS (SELECT 1 FROM cases
                                WHERE cases.cluster = ?1 AND cases.id = notices.case_id AND closed_at IS NULL)
                ORDER BY seq LIMIT ?3)",
            cutoff,
            limit,
        ),
        // A notice without delivery rows has nothing pending.
        query!(
            "DELETE FROM notices WHERE cluster = ?1 AND at < ?2
                AND NOT EXISTS (SELECT 1 FROM deliveries AS owed WHERE owed.cluster = ?1 AND owed.notice = notices.id)
                AND NOT EXISTS (SELECT 1 FROM cases
                                WHERE cases.cluster = ?1 AND cases.id = notices.case_id AND closed_at IS NULL)",
            cutoff,
        ),
    ]
}
