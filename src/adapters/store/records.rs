//! [Records](pitlane_model::record) of all kinds, in one table.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::ids::CaseId;
use pitlane_model::record::{Record, RecordFilter, RecordWrite};
use pitlane_model::rounds::Round;
use pitlane_model::status_page::maintenance::PublicMaintenance;
use pitlane_model::time::{Time, age_at};
use pitlane_readers::FromJson;

use super::checksum::{RowChecksum, checksum_columns};
use super::document_cache::DocumentCache;
use super::documents::from_json;
use super::error::StoreError;
use super::sql::{SqlQuery, SqlRow, SqlTransaction, query};

/// The kind of the records by which PostgreSQL's instances learn of changed alerts. They are no data of the cluster.
pub(crate) const CHANGE_LOG_KIND: &str = "episode-changes";

/// Builds a query whose rows [`document_if_checksum_matches`] can read.
macro_rules! select {
    ($which:literal $(, $value:expr)*) => {
        query!(
            concat!("SELECT kind, key, doc, seal FROM records WHERE cluster = ?1 ", $which, " ORDER BY key")
            $(, $value)*
        )
    };
}

pub(crate) fn save_records(tx: &mut dyn SqlTransaction, writes: &[RecordWrite]) -> Result<(), StoreError> {
    writes.iter().try_for_each(|RecordWrite { kind, key, case, pending, doc }| {
        tx.execute(match doc {
            None => query!("DELETE FROM records WHERE cluster = ?1 AND kind = ?2 AND key = ?3", kind, key),
            Some(doc) => query!(
                "INSERT INTO records (cluster, kind, key, case_id, pending, doc, seal) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)
                 ON CONFLICT (cluster, kind, key) DO UPDATE
                 SET case_id = excluded.case_id, pending = excluded.pending, doc = excluded.doc, seal = excluded.seal",
                kind,
                key,
                case.map(|case| case.0),
                i64::from(*pending),
                doc,
                record_checksum(kind, key, doc),
            ),
        })
    })
}

/// Saves `write` if its key holds the document `expected`, and returns whether it did.
pub(crate) fn compare_and_save_record(
    tx: &mut dyn SqlTransaction,
    expected: Option<&str>,
    write: &RecordWrite,
) -> Result<bool, StoreError> {
    let RecordWrite { kind, key, case, pending, doc } = write;
    let mut expected = expected;
    if let (None, Some(doc)) = (expected, doc) {
        // A missing row cannot be locked. So insert it, and then read whose insertion won.
        tx.execute(query!(
            "INSERT INTO records (cluster, kind, key, case_id, pending, doc, seal) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)
             ON CONFLICT (cluster, kind, key) DO NOTHING",
            kind,
            key,
            case.map(|case| case.0),
            i64::from(*pending),
            doc,
            record_checksum(kind, key, doc),
        ))?;
        expected = Some(doc.as_str());
    }
    let rows = tx.query_rows(select!("AND kind = ?2 AND key = ?3", kind, key).with_row_lock())?;
    if rows.first().map(document_if_checksum_matches).transpose()? != expected {
        return Ok(false);
    }
    save_records(tx, std::slice::from_ref(write)).map(|()| true)
}

pub(crate) fn load_documents(
    tx: &mut dyn SqlTransaction,
    kind: &str,
    filter: &RecordFilter,
) -> Result<Vec<String>, StoreError> {
    let rows = tx.query_rows(match filter {
        RecordFilter::All => select!("AND kind = ?2", kind),
        RecordFilter::Key(key) => select!("AND kind = ?2 AND key = ?3", kind, key),
        RecordFilter::Prefix(first) => {
            select!("AND kind = ?2 AND key >= ?3 AND key < ?4", kind, first, format!("{first}{}", char::MAX))
        }
        RecordFilter::OfCase(case) => select!("AND kind = ?2 AND case_id = ?3", kind, case.0),
        RecordFilter::Pending => pending_records_query(kind),
    })?;
    rows.iter().map(|row| document_if_checksum_matches(row).map(str::to_owned)).collect()
}

/// Loads the documents of one kind of record, with keys from `first_key` to `last_key`.
pub(super) fn load_documents_in_key_range(
    tx: &mut dyn SqlTransaction,
    kind: &str,
    first_key: &str,
    last_key: &str,
) -> Result<Vec<String>, StoreError> {
    let rows = tx.query_rows(select!("AND kind = ?2 AND key >= ?3 AND key <= ?4", kind, first_key, last_key))?;
    rows.iter().map(|row| document_if_checksum_matches(row).map(str::to_owned)).collect()
}

/// Deletes the records of one kind, with keys up to and including `last_key`.
pub(super) fn delete_records_up_to_key(
    tx: &mut dyn SqlTransaction,
    kind: &str,
    last_key: &str,
) -> Result<(), StoreError> {
    tx.execute(deletion_up_to_key_query(kind, last_key))
}

pub(super) fn deletion_up_to_key_query(kind: &str, last_key: &str) -> SqlQuery {
    query!("DELETE FROM records WHERE cluster = ?1 AND kind = ?2 AND key <= ?3", kind, last_key)
}

/// Selects the records of the open cases, and those stored under the numbers that unfinished rounds have reserved.
pub(crate) fn open_work_records_query() -> SqlQuery {
    select!(
        "AND case_id IN (SELECT id FROM cases WHERE cluster = ?1 AND closed_at IS NULL
            UNION ALL SELECT case_id FROM records WHERE cluster = ?1 AND kind = ?2 AND pending = 1)",
        Round::KIND
    )
}

pub(crate) fn records_of_kinds_query(kinds: [&str; 13]) -> SqlQuery {
    let [a, b, c, d, e, f, g, h, i, j, k, l, m] = kinds;
    select!(
        "AND kind IN (?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14)",
        a,
        b,
        c,
        d,
        e,
        f,
        g,
        h,
        i,
        j,
        k,
        l,
        m
    )
}

pub(crate) fn pending_records_query(kind: &str) -> SqlQuery {
    select!("AND kind = ?2 AND pending = 1", kind)
}

/// Parses the rows of kind `R` and skips all others.
pub(crate) fn parse_records<R: Record + FromJson>(rows: &[SqlRow]) -> Result<Vec<R>, StoreError> {
    parse_records_with(rows, from_json::<R>)
}

/// A cached [`parse_records`], for large documents.
pub(super) fn parse_cached_records<R>(rows: &[SqlRow], cache: &DocumentCache) -> Result<Vec<R>, StoreError>
where
    R: Record + FromJson + Clone + Send + 'static,
{
    parse_records_with(rows, |document_name, text| cache.parse_document::<R>(document_name, text))
}

fn parse_records_with<R: Record>(
    rows: &[SqlRow],
    parse: impl Fn(&str, &str) -> Result<R, StoreError>,
) -> Result<Vec<R>, StoreError> {
    let mut all = Vec::new();
    for row in rows {
        if row.get_text(0)? == R::KIND {
            all.push(parse(&format!("{} {}", R::KIND, row.get_text(1)?), document_if_checksum_matches(row)?)?);
        }
    }
    Ok(all)
}

/// Verifies the checksum of every record, and returns the number of records of each kind.
pub(crate) fn verify_and_count_records(tx: &mut dyn SqlTransaction) -> Result<BTreeMap<String, usize>, StoreError> {
    let mut counts = BTreeMap::<String, usize>::new();
    tx.for_each_row(select!(""), &mut |row| {
        *counts.entry(row.get_text(0)?.to_owned()).or_default() += 1;
        document_if_checksum_matches(row).map(drop)
    })?;
    counts.remove(CHANGE_LOG_KIND);
    Ok(counts)
}

/// The statement that deletes the records of cases closed before `cutoff`.
pub(crate) fn record_pruning_query(cutoff: &str) -> SqlQuery {
    query!(
        "DELETE FROM records WHERE cluster = ?1 AND case_id IN (SELECT id FROM cases WHERE cluster = ?1 AND closed_at < ?2)",
        cutoff,
    )
}

/// The statements that delete the letters and the maintenance of rounds that ended longer ago than `kept_for`. The rounds
/// themselves stay.
pub(super) fn round_announcement_pruning_queries(
    tx: &mut dyn SqlTransaction,
    kept_for: Duration,
    now: Time,
) -> Result<Vec<SqlQuery>, StoreError> {
    let rounds: Vec<Round> = parse_records(&tx.query_rows(select!(
        "AND kind = ?2 AND pending = 0 AND case_id IN (SELECT case_id FROM records WHERE cluster = ?1 AND kind = ?3)",
        Round::KIND,
        PublicMaintenance::KIND
    ))?)?;
    let is_expired = |round: &&Round| round.status.round_end().is_some_and(|end| age_at(now, end.at) > kept_for);
    let deletion = |number: CaseId| {
        query!("DELETE FROM records WHERE cluster = ?1 AND case_id = ?2 AND kind <> ?3", number.0, Round::KIND)
    };
    Ok(rounds.iter().filter(is_expired).filter_map(Round::announcement_number).map(deletion).collect())
}

fn document_if_checksum_matches(row: &SqlRow) -> Result<&str, StoreError> {
    let kind = row.get_text(0)?;
    let key = row.get_text(1)?;
    let doc = row.get_text(2)?;
    if row.get_bytes(3)? == record_checksum(kind, key, doc) {
        Ok(doc)
    } else {
        Err(StoreError::corrupt_row(format!("{kind} {key}")))
    }
}

fn record_checksum(kind: &str, key: &str, doc: &str) -> RowChecksum {
    checksum_columns(&[Some(kind), Some(key), Some(doc)])
}
