//! The journal's rows: only ever added to, each a link of the [`chain`](super::chain), and let go from the beginning on.

use std::collections::BTreeSet;

use pitlane_model::ids::CaseId;
use pitlane_model::note::Note;

use super::chain::{Entry, Head, Walk, link};
use super::documents::{from_json, to_json};
use super::error::StoreError;
use super::meta::Meta;
use super::seal::hex;
use super::sql::{Row, Transaction, query};

/// The last entry, kept apart from the entries, so that a journal whose end was cut off does not look whole.
const HEAD: &str = "journal_head";

/// The last entry that was let go. SQLite's trigger on the table knows this name, too.
const BEGIN: &str = "journal_begin";

/// Entries that are read at once when all are read.
const PAGE: usize = 2_000;

/// Goes on from the recorded head, not from the last row: a cut journal must stay visibly cut.
pub fn append(tx: &mut dyn Transaction, meta: &mut Meta, notes: &[Note]) -> Result<(), StoreError> {
    if notes.is_empty() {
        return Ok(());
    }
    let mut head = end(meta)?;
    for note in notes {
        let (entry, hash, next) = link(&head, note)?;
        tx.write(query!(
            "INSERT INTO journal (cluster, seq, case_id, at, doc, hash) VALUES (?1, ?2, ?3, ?4, ?5, ?6)",
            entry.seq,
            entry.case,
            entry.at,
            entry.doc,
            hash,
        ))?;
        head = next;
    }
    meta.set(HEAD, Some(to_json("the journal's head", &head)?));
    Ok(())
}

/// A case's notes (`None`: all), oldest first, after a number.
pub fn read(
    tx: &mut dyn Transaction,
    case: Option<CaseId>,
    after: u64,
    limit: usize,
) -> Result<Vec<(u64, Note)>, StoreError> {
    let found = match case {
        Some(case) => query!(
            "SELECT seq, doc FROM journal WHERE cluster = ?1 AND case_id = ?4 AND seq > ?2 ORDER BY seq LIMIT ?3",
            after,
            limit,
            case.0,
        ),
        None => query!(
            "SELECT seq, doc FROM journal WHERE cluster = ?1 AND seq > ?2 ORDER BY seq LIMIT ?3",
            after,
            limit,
        ),
    };
    let note = |row: &Row| {
        let seq = row.count(0)?;
        Ok((seq, from_json(&format!("journal entry {seq}"), row.text(1)?)?))
    };
    tx.rows(found)?.iter().map(note).collect()
}

/// The last entry's number; 0: there is none.
pub fn newest(tx: &mut dyn Transaction) -> Result<u64, StoreError> {
    Ok(end(&Meta::of(tx)?)?.seq)
}

/// Entries as lines of JSON, each with its hash and the one before it, which is what its hash was made of. Also entries that
/// do not fit the chain: an export may be wanted to show just that.
pub fn lines(
    tx: &mut dyn Transaction,
    case: Option<CaseId>,
    after: u64,
    limit: usize,
) -> Result<Vec<(u64, String)>, StoreError> {
    let begin = begin(&Meta::of(tx)?)?;
    let entries = query!(
        "SELECT it.seq, it.case_id, it.at, it.doc, it.hash, previous.hash FROM journal AS it
         LEFT JOIN journal AS previous ON previous.cluster = it.cluster AND previous.seq = it.seq - 1
         WHERE it.cluster = ?1 AND it.seq > ?2 AND (?4 IS NULL OR it.case_id = ?4) ORDER BY it.seq LIMIT ?3",
        after,
        limit,
        case.map(|case| case.0),
    );
    let line = |row: &Row| {
        let (entry, hash) = entry(row)?;
        let before = match row.maybe_bytes(5)? {
            Some(before) => hex(before),
            None if entry.seq == begin.seq + 1 => begin.hash.clone(),
            None => String::new(),
        };
        Ok((entry.seq, entry.line(&before, &hex(&hash))))
    };
    tx.rows(entries)?.iter().map(line).collect()
}

/// Walks the whole chain; `each` sees every entry.
///
/// # Errors
/// [`StoreError::Journal`] names the first entry that does not fit.
pub fn verify(
    tx: &mut dyn Transaction,
    mut each: impl FnMut(&Entry) -> Result<(), StoreError>,
) -> Result<Head, StoreError> {
    let meta = Meta::of(tx)?;
    let (mut walk, mut after) = (Walk::from(begin(&meta)?), 0);
    loop {
        let page = tx.rows(query!(
            "SELECT seq, case_id, at, doc, hash FROM journal WHERE cluster = ?1 AND seq > ?2 ORDER BY seq LIMIT ?3",
            after,
            PAGE,
        ))?;
        for row in &page {
            let (entry, hash) = entry(row)?;
            walk.next(&entry, &hash)?;
            each(&entry)?;
        }
        match page.last() {
            Some(last) => after = last.number(0)?,
            None => return walk.end(&end(&meta)?),
        }
    }
}

/// Finds the oldest entries that may go: those from before `horizon`, up to the first that is younger or of an open case, and at
/// most so many. Notes the new beginning in `meta`, which has to be written before the entries go. The answer is the last entry
/// that goes, and how many go.
///
/// # Errors
/// [`StoreError::Journal`]: entries that do not fit the chain are evidence, and stay.
pub fn old(
    tx: &mut dyn Transaction,
    meta: &mut Meta,
    horizon: &str,
    at_most: usize,
) -> Result<Option<(u64, usize)>, StoreError> {
    let begin = begin(meta)?;
    let answers = tx.ask(vec![
        query!("SELECT id FROM cases WHERE cluster = ?1 AND closed_at IS NULL"),
        query!(
            "SELECT seq, case_id, at, doc, hash FROM journal WHERE cluster = ?1 AND at < ?2 ORDER BY seq LIMIT ?3",
            horizon,
            at_most,
        ),
    ])?;
    let open: BTreeSet<u64> = answers[0].iter().map(|row| row.count(0)).collect::<Result<_, _>>()?;
    let (mut walk, mut went) = (Walk::from(begin.clone()), 0);
    for row in &answers[1] {
        let (entry, hash) = entry(row)?;
        // A younger entry lies before it: what follows that one stays.
        let follows = entry.seq == walk.last().seq + 1;
        if went > 0 && !follows || entry.case.is_some_and(|case| open.contains(&case)) {
            break;
        }
        walk.next(&entry, &hash)?;
        went += 1;
    }
    let last = walk.last();
    if *last == begin {
        return Ok(None);
    }
    meta.set(BEGIN, Some(to_json("the journal's beginning", last)?));
    Ok(Some((last.seq, went)))
}

fn end(meta: &Meta) -> Result<Head, StoreError> {
    match meta.get(HEAD) {
        Some(text) => from_json("the journal's head", text),
        None => Ok(Head::before_the_first()),
    }
}

fn begin(meta: &Meta) -> Result<Head, StoreError> {
    match meta.get(BEGIN) {
        Some(text) => from_json("the journal's beginning", text),
        None => Ok(Head::before_the_first()),
    }
}

/// With its hash, as it stands there.
fn entry(row: &Row) -> Result<(Entry, Vec<u8>), StoreError> {
    let (at, doc) = (row.text(2)?.to_owned(), row.text(3)?.to_owned());
    Ok((Entry { seq: row.count(0)?, case: row.maybe_count(1)?, at, doc }, row.bytes(4)?.to_vec()))
}
