//! The `journal` table. Rows are only appended, form a hash chain, and are deleted only from the oldest on.

use std::collections::BTreeSet;

use pitlane_model::ids::CaseId;
use pitlane_model::journal::{JournalEntry, JournalEvent, RecoveryEvent};
use pitlane_model::report::ReportPeriod;
use pitlane_model::time::format_timestamp;

use super::documents::{from_json, to_json};
use super::error::StoreError;
use super::hash_chain::{ChainVerifier, JournalHead, JournalRow, next_row_hash_and_head};
use super::meta::MetaTable;
use super::sql::{SqlRow, SqlTransaction, query};

/// The `meta` key of the last entry's number and hash. They are stored apart from the entries so that truncation can be
/// detected.
const HEAD_KEY: &str = "journal_head";

/// The key under which the `meta` table records the last deleted entry. SQLite's trigger on the `journal` table uses
/// the same key.
const BEGIN_KEY: &str = "journal_begin";

/// How many entries are read per query when verifying the whole journal.
const PAGE_SIZE: usize = 2_000;

/// Appends entries to the journal. The hash chain continues from the head that is recorded in `meta`, not from the
/// table's last row. So if rows were cut off the end, that stays detectable.
pub(crate) fn append_entries(
    tx: &mut dyn SqlTransaction,
    meta: &mut MetaTable,
    entries: &[JournalEntry],
) -> Result<(), StoreError> {
    if entries.is_empty() {
        return Ok(());
    }
    let mut head = recorded_head(meta)?;
    for note in entries {
        let (entry, hash, next) = next_row_hash_and_head(&head, note)?;
        tx.execute(query!(
            "INSERT INTO journal (cluster, seq, case_id, at, doc, hash) VALUES (?1, ?2, ?3, ?4, ?5, ?6)",
            entry.seq,
            entry.case,
            entry.at,
            entry.doc,
            hash,
        ))?;
        head = next;
    }
    meta.set(HEAD_KEY, Some(to_json("the journal's head", &head)?));
    Ok(())
}

/// Reads the journal entries numbered above `after_seq`, oldest first. If `case` is given, only its entries are read.
pub(crate) fn read_numbered_journal_entries(
    tx: &mut dyn SqlTransaction,
    case: Option<CaseId>,
    after_seq: u64,
    limit: usize,
) -> Result<Vec<(u64, JournalEntry)>, StoreError> {
    let found = match case {
        Some(case) => query!(
            "SELECT seq, doc FROM journal WHERE cluster = ?1 AND case_id = ?4 AND seq > ?2 ORDER BY seq LIMIT ?3",
            after_seq,
            limit,
            case.0,
        ),
        None => {
            query!(
                "SELECT seq, doc FROM journal WHERE cluster = ?1 AND seq > ?2 ORDER BY seq LIMIT ?3",
                after_seq,
                limit,
            )
        }
    };
    let entry = |row: &SqlRow| {
        let seq = row.get_u64(0)?;
        Ok((seq, from_json(&format!("journal entry {seq}"), row.get_text(1)?)?))
    };
    tx.query_rows(found)?.iter().map(entry).collect()
}

pub(crate) fn list_outage_ends(
    tx: &mut dyn SqlTransaction,
    period: ReportPeriod,
) -> Result<Vec<JournalEntry>, StoreError> {
    let rows = tx.query_rows(query!(
        "SELECT doc FROM journal WHERE cluster = ?1 AND at >= ?2 AND doc LIKE '%outage-over%' ORDER BY seq",
        format_timestamp(period.since),
    ))?;

    let mut ends = Vec::new();
    for row in &rows {
        let entry: JournalEntry = from_json("the end of an outage", row.get_text(0)?)?;
        // A person's note may have the same words.
        let is_end = matches!(entry.what, JournalEvent::Recovery(RecoveryEvent::OutageOver { .. }));
        if is_end && period.until.is_none_or(|until| entry.at < until) {
            ends.push(entry);
        }
    }
    Ok(ends)
}

/// The last entry's number, or 0 if the journal is empty.
pub(crate) fn read_last_seq(tx: &mut dyn SqlTransaction) -> Result<u64, StoreError> {
    Ok(recorded_head(&MetaTable::load(tx)?)?.seq)
}

/// Exports entries as JSON lines, each with its own hash and the previous one, so that the hash can be recomputed.
/// Entries that break the chain are included, since the export may be meant to show them.
pub(crate) fn export_numbered_json_lines(
    tx: &mut dyn SqlTransaction,
    case: Option<CaseId>,
    after_seq: u64,
    limit: usize,
) -> Result<Vec<(u64, String)>, StoreError> {
    let begin = recorded_head_before_first_entry(&MetaTable::load(tx)?)?;
    // With one query for both, the database would not use its index of cases.
    macro_rules! select_entries {
        ($condition:literal $(, $value:expr)?) => {
            query!(
                concat!(
                    "SELECT it.seq, it.case_id, it.at, it.doc, it.hash, previous.hash FROM journal AS it
                     LEFT JOIN journal AS previous ON previous.cluster = it.cluster AND previous.seq = it.seq - 1
                     WHERE it.cluster = ?1 AND it.seq > ?2 ",
                    $condition,
                    " ORDER BY it.seq LIMIT ?3"
                ),
                after_seq,
                limit
                $(, $value)?
            )
        };
    }
    let entries = match case {
        Some(case) => select_entries!("AND it.case_id = ?4", case.0),
        None => select_entries!(""),
    };
    let line = |row: &SqlRow| {
        let (entry, hash) = parse_journal_row(row)?;
        let before = match row.get_optional_bytes(5)? {
            Some(before) => hex::encode(before),
            None if entry.seq == begin.seq + 1 => begin.hash.clone(),
            None => String::new(),
        };
        Ok((entry.seq, entry.to_json_line(&before, &hex::encode(hash))))
    };
    tx.query_rows(entries)?.iter().map(line).collect()
}

/// Verifies the whole hash chain and calls `on_entry` for every entry.
///
/// # Errors
/// [`StoreError::Journal`] names the first entry that breaks the chain.
pub(crate) fn verify_chain(
    tx: &mut dyn SqlTransaction,
    mut on_entry: impl FnMut(&JournalRow) -> Result<(), StoreError>,
) -> Result<JournalHead, StoreError> {
    let meta = MetaTable::load(tx)?;
    let mut verifier = ChainVerifier::starting_after(recorded_head_before_first_entry(&meta)?);
    let mut after = 0;
    loop {
        let page = tx.query_rows(query!(
            "SELECT seq, case_id, at, doc, hash FROM journal WHERE cluster = ?1 AND seq > ?2 ORDER BY seq LIMIT ?3",
            after,
            PAGE_SIZE,
        ))?;
        for row in &page {
            let (entry, hash) = parse_journal_row(row)?;
            verifier.verify_next(&entry, &hash)?;
            on_entry(&entry)?;
        }
        match page.last() {
            Some(last) => after = last.get_i64(0)?,
            None => return verifier.verify_chain_ends_at_head(&recorded_head(&meta)?),
        }
    }
}

/// Finds up to `limit` of the oldest entries that may be deleted. Returns the number of the last such entry, and how
/// many there are. The search stops at the first entry that dates from `cutoff` or later, or that belongs to an open
/// case.
///
/// The journal's new beginning is set in `meta`. The caller must save `meta` before it deletes the entries.
///
/// # Errors
/// [`StoreError::Journal`] if the entries break the chain; they are kept as evidence.
pub(crate) fn mark_expired_returning_last_seq_and_count(
    tx: &mut dyn SqlTransaction,
    meta: &mut MetaTable,
    cutoff: &str,
    limit: usize,
) -> Result<Option<(u64, usize)>, StoreError> {
    let begin = recorded_head_before_first_entry(meta)?;
    let answers = tx.query_batch(vec![
        query!("SELECT id FROM cases WHERE cluster = ?1 AND closed_at IS NULL"),
        query!(
            "SELECT seq, case_id, at, doc, hash FROM journal WHERE cluster = ?1 AND at < ?2 ORDER BY seq LIMIT ?3",
            cutoff,
            limit,
        ),
    ])?;
    let open: BTreeSet<u64> = answers[0].iter().map(|row| row.get_u64(0)).collect::<Result<_, _>>()?;
    let mut verifier = ChainVerifier::starting_after(begin.clone());
    let mut expired_count = 0;
    for row in &answers[1] {
        let (entry, hash) = parse_journal_row(row)?;
        // A gap in the numbers means that the query skipped a younger entry; keep everything from there on.
        let follows = entry.seq == verifier.last_verified().seq + 1;
        if expired_count > 0 && !follows || entry.case.is_some_and(|case| open.contains(&case)) {
            break;
        }
        verifier.verify_next(&entry, &hash)?;
        expired_count += 1;
    }
    let last = verifier.last_verified();
    if *last == begin {
        return Ok(None);
    }
    meta.set(BEGIN_KEY, Some(to_json("the journal's beginning", last)?));
    Ok(Some((last.seq, expired_count)))
}

fn recorded_head(meta: &MetaTable) -> Result<JournalHead, StoreError> {
    match meta.get(HEAD_KEY) {
        Some(text) => from_json("the journal's head", text),
        None => Ok(JournalHead::for_empty_journal()),
    }
}

fn recorded_head_before_first_entry(meta: &MetaTable) -> Result<JournalHead, StoreError> {
    match meta.get(BEGIN_KEY) {
        Some(text) => from_json("the journal's beginning", text),
        None => Ok(JournalHead::for_empty_journal()),
    }
}

/// Parses a row into the entry and its stored hash.
fn parse_journal_row(row: &SqlRow) -> Result<(JournalRow, Vec<u8>), StoreError> {
    let at = row.get_text(2)?.to_owned();
    let doc = row.get_text(3)?.to_owned();
    Ok((JournalRow { seq: row.get_u64(0)?, case: row.get_optional_u64(1)?, at, doc }, row.get_bytes(4)?.to_vec()))
}
