//! The outbox: notices as they were decided, and how far each came on each of its channels.
//!
//! An id is written once, so a decision that is made again after a crash sends nothing twice. What is not delivered is
//! never forgotten.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::notice::{ChannelName, Notice, NoticeId, SILENT_TRIES, Silent, Undelivered};
use pitlane_model::seen::Trouble;
use pitlane_model::step::Outcome;
use pitlane_model::time::Time;

use super::documents::{from_json, instant, stamp, to_json};
use super::error::StoreError;
use super::sql::{Query, Row, Transaction, query};

/// Of each channel; more are read with the next round.
const READ_MAX: usize = 1_000;

pub fn write(tx: &mut dyn Transaction, notices: &[Notice]) -> Result<(), StoreError> {
    if notices.is_empty() {
        return Ok(());
    }
    let find =
        |notice: &Notice| query!("SELECT id FROM notices WHERE cluster = ?1 AND id = ?2", &notice.id.0);
    let last = query!("SELECT seq FROM notices WHERE cluster = ?1 ORDER BY seq DESC LIMIT 1");
    let answers = tx.ask(notices.iter().map(find).chain([last]).collect())?;
    let mut seq = answers[notices.len()].first().map_or(Ok(0), |row| row.number(0))?;
    let mut written = BTreeSet::new();
    for (notice, known) in notices.iter().zip(&answers) {
        if !known.is_empty() || !written.insert(&notice.id) {
            continue;
        }
        seq += 1;
        tx.write(query!(
            "INSERT INTO notices (cluster, id, seq, case_id, at, doc) VALUES (?1, ?2, ?3, ?4, ?5, ?6)",
            &notice.id.0,
            seq,
            notice.case.map(|case| case.0),
            stamp(notice.at),
            to_json(&format!("notice {}", notice.id), notice)?,
        ))?;
        for channel in notice.to.iter().collect::<BTreeSet<_>>() {
            tx.write(query!(
                "INSERT INTO deliveries (cluster, notice, channel, tries, at, outcome, done)
                 VALUES (?1, ?2, ?3, 0, ?4, ?5, FALSE)",
                &notice.id.0,
                &channel.0,
                stamp(notice.at),
                to_json("an owed delivery", &Outcome::Owed)?,
            ))?;
        }
    }
    Ok(())
}

/// Notices since `horizon`, and those of open cases.
pub fn known_since(horizon: &str) -> Query {
    query!(
        "SELECT id FROM notices WHERE cluster = ?1 AND at >= ?2
         UNION SELECT notices.id FROM notices JOIN cases ON cases.cluster = notices.cluster AND cases.id = notices.case_id
         WHERE cases.cluster = ?1 AND cases.closed_at IS NULL",
        horizon,
    )
}

pub fn read_known(rows: &[Row]) -> Result<BTreeSet<NoticeId>, StoreError> {
    rows.iter().map(|row| Ok(NoticeId(row.text(0)?.to_owned()))).collect()
}

pub fn failing() -> Query {
    query!(
        "SELECT channel, notice, outcome FROM deliveries
         JOIN notices ON notices.cluster = deliveries.cluster AND notices.id = deliveries.notice
         WHERE deliveries.cluster = ?1 AND done = FALSE AND tries >= ?2 ORDER BY seq, channel",
        i64::from(SILENT_TRIES),
    )
}

/// Of each channel the oldest notice that does not arrive.
pub fn read_failing(rows: &[Row]) -> Result<BTreeMap<ChannelName, Silent>, StoreError> {
    let mut silent = BTreeMap::new();
    for row in rows {
        let (channel, notice) = (row.text(0)?.to_owned(), row.text(1)?.to_owned());
        if let Outcome::Failed { trouble } = from_json(&format!("the delivery of {notice}"), row.text(2)?)? {
            silent.entry(ChannelName(channel)).or_insert(Silent { first: NoticeId(notice), trouble });
        }
    }
    Ok(silent)
}

pub fn undelivered(tx: &mut dyn Transaction) -> Result<Vec<Undelivered>, StoreError> {
    let owed = query!(
        "SELECT doc, channel, tries, at FROM (
             SELECT notices.doc AS doc, channel, tries, deliveries.at AS at, seq,
                    ROW_NUMBER() OVER (PARTITION BY channel ORDER BY seq) AS nth
             FROM deliveries JOIN notices ON notices.cluster = deliveries.cluster AND notices.id = deliveries.notice
             WHERE deliveries.cluster = ?1 AND done = FALSE) AS owed
         WHERE nth <= ?2 ORDER BY seq, channel",
        READ_MAX,
    );
    let one = |row: &Row| {
        let notice: Notice = from_json("a notice", row.text(0)?)?;
        let at = instant(&format!("the delivery of {}", notice.id), row.text(3)?)?;
        let tries = u32::try_from(row.count(2)?).unwrap_or(u32::MAX);
        Ok(Undelivered { notice, channel: ChannelName(row.text(1)?.to_owned()), tries, at })
    };
    tx.rows(owed)?.iter().map(one).collect()
}

/// One try. A delivery that is done stays done.
pub fn delivered(
    tx: &mut dyn Transaction,
    id: &NoticeId,
    channel: &ChannelName,
    at: Time,
    sent: &Result<(), Trouble>,
) -> Result<(), StoreError> {
    let (outcome, done) = match sent {
        Ok(()) => (Outcome::Done { ticket: None }, true),
        Err(trouble) => (Outcome::Failed { trouble: trouble.clone() }, false),
    };
    let known = query!(
        "SELECT tries FROM deliveries WHERE cluster = ?1 AND notice = ?2 AND channel = ?3",
        &id.0,
        &channel.0,
    );
    if tx.row(known)?.is_none() {
        return Err(StoreError::NeverTold(id.clone()));
    }
    tx.write(query!(
        "UPDATE deliveries SET tries = tries + 1, at = ?4, outcome = ?5, done = ?6
         WHERE cluster = ?1 AND notice = ?2 AND channel = ?3 AND done = FALSE",
        &id.0,
        &channel.0,
        stamp(at),
        to_json(&format!("the delivery of {id}"), &outcome)?,
        done,
    ))
}

/// Old notices that reached everybody, of cases that are closed: at most so many.
pub fn forget(horizon: &str, at_once: usize) -> [Query; 2] {
    [
        query!(
            "DELETE FROM deliveries WHERE cluster = ?1 AND notice IN (SELECT id FROM notices WHERE cluster = ?1 AND at < ?2
                AND NOT EXISTS (SELECT 1 FROM deliveries AS owed
                                WHERE owed.cluster = ?1 AND owed.notice = notices.id AND owed.done = FALSE)
                AND NOT EXISTS (SELECT 1 FROM cases
                                WHERE cases.cluster = ?1 AND cases.id = notices.case_id AND closed_at IS NULL)
                ORDER BY seq LIMIT ?3)",
            horizon,
            at_once,
        ),
        // Its deliveries are gone, so nobody waits for it.
        query!(
            "DELETE FROM notices WHERE cluster = ?1 AND at < ?2
                AND NOT EXISTS (SELECT 1 FROM deliveries AS owed WHERE owed.cluster = ?1 AND owed.notice = notices.id)
                AND NOT EXISTS (SELECT 1 FROM cases
                                WHERE cases.cluster = ?1 AND cases.id = notices.case_id AND closed_at IS NULL)",
            horizon,
        ),
    ]
}
