//! The `cases` table: a few columns for lookups, and the whole case as a JSON document.

use std::collections::BTreeMap;

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::journal::{DrainEvent, JournalEntry, JournalEvent};
use pitlane_model::report::ReportPeriod;
use pitlane_model::state::TurnDecision;
use pitlane_model::time::Time;
use pitlane_ports::CaseFilter;

use super::checksum::{RowChecksum, checksum_columns};
use super::document_cache::DocumentCache;
use super::documents::{format_timestamp, parse_timestamp, to_json};
use super::error::StoreError;
use super::meta::MetaTable;
use super::sql::{SqlQuery, SqlRow, SqlTransaction, query};

/// Writes the cases of a decision, provided that their stored revisions are unchanged since they were read. Revision 0
/// is a new case.
///
/// # Errors
/// [`StoreError::Conflict`] if another decision was saved first.
pub(crate) fn save_cases(
    tx: &mut dyn SqlTransaction,
    meta: &mut MetaTable,
    decision: &TurnDecision,
    cache: &DocumentCache,
) -> Result<(), StoreError> {
    let find = |case: &Case| {
        query!("SELECT id, revision, drained_at FROM cases WHERE cluster = ?1 AND id = ?2", case.id.0).with_row_lock()
    };
    let mut known = BTreeMap::new();
    for row in tx.query_batch(decision.cases.iter().map(find).collect())?.iter().flatten() {
        known.insert(row.get_u64(0)?, (row.get_u64(1)?, row.get_optional_text(2)?.map(str::to_owned)));
    }
    for case in &decision.cases {
        let (revision, drained_at) = known.remove(&case.id.0).unwrap_or_default();
        if revision != case.revision {
            return Err(StoreError::Conflict);
        }
        let row = CaseRow::from_case(case, drained_at, drain_start_time(case, &decision.notes), cache)?;
        known.insert(row.id, (row.revision, row.drained_at.clone()));
        tx.execute(row.into_upsert())?;
        if revision == 0 {
            meta.set_next_case_number(meta.next_case_number()?.max(case.id.0.saturating_add(1)));
        }
    }
    Ok(())
}

/// When the case began to drain. This gets its own column because the daily budget counts drains, and a closed case
/// does not keep the time.
fn drain_start_time(case: &Case, entries: &[JournalEntry]) -> Option<Time> {
    match case.phase {
        Phase::Draining { since, .. } => case.in_place.is_none().then_some(since),
        // The drain may have begun and ended within one turn, so look in the journal entries.
        _ => entries
            .iter()
            .find(|entry| {
                entry.case == Some(case.id) && matches!(entry.what, JournalEvent::Drain(DrainEvent::DrainBegins { .. }))
            })
            .map(|entry| entry.at),
    }
}

/// Builds a query for complete case rows; `$which` is the SQL filter and order.
macro_rules! select {
    ($which:expr $(, $value:expr)* $(,)?) => {
        query!(
            concat!(
                "SELECT id, node, phase, revision, drained_at, closed_at, doc, seal FROM cases WHERE cluster = ?1 ",
                $which
            )
            $(, $value)*
        )
    };
}

pub(crate) fn all_cases_query() -> SqlQuery {
    select!("ORDER BY id")
}

pub(crate) fn open_cases_query() -> SqlQuery {
    select!("AND closed_at IS NULL ORDER BY id")
}

/// Builds the query for the cases closed at or after `timestamp`, in order of closing.
pub(crate) fn cases_closed_since_query(timestamp: &str) -> SqlQuery {
    select!("AND closed_at >= ?2 ORDER BY closed_at, id", timestamp)
}

/// Selects open cases before closed ones, newest first within each group.
pub(crate) fn newest_cases_query(filter: &CaseFilter, limit: usize) -> SqlQuery {
    // The IDs are chosen first, so that the documents of the other cases are neither read nor sorted.
    macro_rules! select_newest {
        ($condition:literal $(, $value:expr)?) => {
            select!(
                concat!(
                    "AND id IN (SELECT id FROM cases WHERE cluster = ?1 ",
                    $condition,
                    " ORDER BY closed_at IS NOT NULL, id DESC LIMIT ?2) ORDER BY closed_at IS NOT NULL, id DESC"
                ),
                limit
                $(, $value)?
            )
        };
    }

    match filter {
        CaseFilter::All => select_newest!(""),
        CaseFilter::Open => select_newest!("AND closed_at IS NULL"),
        CaseFilter::OfNode(node) => select_newest!("AND node = ?3", node.as_str()),
    }
}

pub(crate) fn list_cases_of_period(
    tx: &mut dyn SqlTransaction,
    period: ReportPeriod,
) -> Result<Vec<(CaseId, NodeName)>, StoreError> {
    let since = format_timestamp(period.since);
    let query = match period.until {
        Some(until) => query!(
            "SELECT id, node FROM cases WHERE cluster = ?1 AND closed_at >= ?2 AND closed_at < ?3 ORDER BY id DESC",
            since,
            format_timestamp(until),
        ),
        None => query!(
            "SELECT id, node FROM cases WHERE cluster = ?1 AND (closed_at IS NULL OR closed_at >= ?2)
             ORDER BY closed_at IS NOT NULL, id DESC",
            since,
        ),
    };
    tx.query_rows(query)?.iter().map(|row| Ok((CaseId(row.get_u64(0)?), row.get_text(1)?.into()))).collect()
}

pub(crate) fn case_by_id_query(id: CaseId) -> SqlQuery {
    select!("AND id = ?2", id.0)
}

/// Parses rows of the `cases` table into cases, each with the time at which it began to drain.
pub(crate) fn parse_cases_with_drain_starts(
    rows: &[SqlRow],
    cache: &DocumentCache,
) -> Result<Vec<(Case, Option<Time>)>, StoreError> {
    let one = |row: &SqlRow| {
        let case = CaseRow {
            id: row.get_u64(0)?,
            node: row.get_text(1)?.to_owned(),
            phase: row.get_text(2)?.to_owned(),
            revision: row.get_u64(3)?,
            drained_at: row.get_optional_text(4)?.map(str::to_owned),
            closed_at: row.get_optional_text(5)?.map(str::to_owned),
            doc: row.get_text(6)?.to_owned(),
        };
        case.into_case_and_drain_start(row.get_optional_bytes(7)?, cache)
    };
    rows.iter().map(one).collect()
}

struct CaseRow {
    id: u64,
    node: String,
    phase: String,
    revision: u64,
    drained_at: Option<String>,
    closed_at: Option<String>,
    doc: String,
}

impl CaseRow {
    /// Builds the row to write, with the next revision. `stored_drain_start` takes precedence over `drain_start`.
    fn from_case(
        case: &Case,
        stored_drain_start: Option<String>,
        drain_start: Option<Time>,
        cache: &DocumentCache,
    ) -> Result<Self, StoreError> {
        let what = format!("case {}", case.id);
        let stored = Case { revision: case.revision + 1, ..case.clone() };
        let doc = to_json(&what, &stored)?;
        // Never write a document that cannot be read back: every later load would fail.
        cache.parse_document::<Case>(&what, &doc)?;
        let closed_at = match case.phase {
            Phase::Closed { at, .. } => Some(format_timestamp(at)),
            _ => None,
        };
        let drained_at = match stored_drain_start {
            Some(first) => {
                // Validate the stored timestamp. If it were corrupt, the row's new checksum would hide that.
                parse_timestamp(&what, &first)?;
                Some(first)
            }
            None => drain_start.map(format_timestamp),
        };
        let node = case.node.as_str().to_owned();
        let phase = case.phase.name().to_string();
        Ok(Self { id: case.id.0, node, phase, revision: stored.revision, drained_at, closed_at, doc })
    }

    fn into_upsert(self) -> SqlQuery {
        let seal = self.compute_checksum();
        query!(
            "INSERT INTO cases (cluster, id, node, phase, revision, drained_at, closed_at, doc, seal)
             VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)
             ON CONFLICT (cluster, id) DO UPDATE SET node = excluded.node, phase = excluded.phase, revision = excluded.revision,
                drained_at = excluded.drained_at, closed_at = excluded.closed_at, doc = excluded.doc, seal = excluded.seal",
            self.id,
            self.node,
            self.phase,
            self.revision,
            self.drained_at,
            self.closed_at,
            self.doc,
            seal,
        )
    }

    fn compute_checksum(&self) -> RowChecksum {
        let id = self.id.to_string();
        let revision = self.revision.to_string();
        checksum_columns(&[
            Some(&id),
            Some(&self.node),
            Some(&self.phase),
            Some(&revision),
            self.drained_at.as_deref(),
            self.closed_at.as_deref(),
            Some(&self.doc),
        ])
    }

    /// Returns the case and the time at which it began to drain.
    ///
    /// # Errors
    /// The checksum does not match, or the document is invalid or contradicts the other columns.
    fn into_case_and_drain_start(
        self,
        stored_checksum: Option<&[u8]>,
        cache: &DocumentCache,
    ) -> Result<(Case, Option<Time>), StoreError> {
        let what = format!("case {} ({})", self.id, self.node);
        if stored_checksum.is_some_and(|stored_checksum| stored_checksum != self.compute_checksum()) {
            return Err(StoreError::corrupt_row(what));
        }
        let case: Case = cache.parse_document(&what, &self.doc)?;
        // Detects a row that was edited by hand or only partly restored, before any decision relies on it.
        let same = case.id.0 == self.id
            && case.node.as_str() == self.node
            && case.phase.name().to_string() == self.phase
            && case.revision == self.revision
            && case.is_open() == self.closed_at.is_none();
        if !same {
            return Err(StoreError::invalid_document(what, "its document and its row say different things"));
        }
        let drained_at = self.drained_at.map(|text| parse_timestamp(&what, &text)).transpose()?;
        Ok((case, drained_at))
    }
}
