//! Cases: some columns to find them by, and the whole case as a document.

use std::collections::BTreeMap;

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::CaseId;
use pitlane_model::note::{Note, Noted};
use pitlane_model::state::Decision;
use pitlane_model::time::Time;

use super::documents::{from_json, instant, stamp, to_json};
use super::error::StoreError;
use super::meta::Meta;
use super::seal::{Seal, seal};
use super::sql::{Query, Row, Transaction, query};

/// Writes the cases of a decision: each only if nobody has changed it since it was read. Revision 0 is a new case.
///
/// # Errors
/// [`StoreError::Conflict`]: another decision came before this one.
pub fn put(tx: &mut dyn Transaction, meta: &mut Meta, decision: &Decision) -> Result<(), StoreError> {
    let find = |case: &Case| {
        query!("SELECT id, revision, drained_at FROM cases WHERE cluster = ?1 AND id = ?2", case.id.0)
            .for_update()
    };
    let mut known = BTreeMap::new();
    for row in tx.ask(decision.cases.iter().map(find).collect())?.iter().flatten() {
        known.insert(row.count(0)?, (row.count(1)?, row.maybe_text(2)?.map(str::to_owned)));
    }
    for case in &decision.cases {
        let (revision, drained_at) = known.remove(&case.id.0).unwrap_or_default();
        if revision != case.revision {
            return Err(StoreError::Conflict);
        }
        let row = CaseRow::of(case, drained_at, drain_began(case, &decision.notes))?;
        known.insert(row.id, (row.revision, row.drained_at.clone()));
        tx.write(row.statement())?;
        if revision == 0 {
            meta.set_next_case(meta.next_case()?.max(case.id.0.saturating_add(1)));
        }
    }
    Ok(())
}

/// Stored when it happens: the budget of a day counts it, and a closed case no longer says it.
fn drain_began(case: &Case, notes: &[Note]) -> Option<Time> {
    match case.phase {
        Phase::Draining { since, .. } => Some(since),
        // Within one turn it may have begun and be over.
        _ => notes
            .iter()
            .find(|note| note.case == Some(case.id) && matches!(note.what, Noted::DrainBegins { .. }))
            .map(|note| note.at),
    }
}

/// A question for whole cases: which of them, in which order.
macro_rules! select {
    ($which:literal $(, $value:expr)* $(,)?) => {
        query!(
            concat!(
                "SELECT id, node, phase, revision, drained_at, closed_at, doc, seal FROM cases WHERE cluster = ?1 ",
                $which
            )
            $(, $value)*
        )
    };
}

pub fn all() -> Query {
    select!("ORDER BY id")
}

pub fn open() -> Query {
    select!("AND closed_at IS NULL ORDER BY id")
}

/// In the order in which they were closed.
pub fn closed_since(at: &str) -> Query {
    select!("AND closed_at >= ?2 ORDER BY closed_at, id", at)
}

/// Newest first, open ones before closed ones.
pub fn newest(limit: usize) -> Query {
    select!("ORDER BY closed_at IS NOT NULL, id DESC LIMIT ?2", limit)
}

pub fn one(id: CaseId) -> Query {
    select!("AND id = ?2", id.0)
}

/// The cases that one of these questions found, each with the time at which it began to drain.
pub fn read(rows: &[Row]) -> Result<Vec<(Case, Option<Time>)>, StoreError> {
    let one = |row: &Row| {
        let case = CaseRow {
            id: row.count(0)?,
            node: row.text(1)?.to_owned(),
            phase: row.text(2)?.to_owned(),
            revision: row.count(3)?,
            drained_at: row.maybe_text(4)?.map(str::to_owned),
            closed_at: row.maybe_text(5)?.map(str::to_owned),
            doc: row.text(6)?.to_owned(),
        };
        case.read(row.maybe_bytes(7)?)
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
    /// As it is written: with the next revision. `noted`: when it began to drain, as its row has it already; the first time
    /// counts.
    fn of(case: &Case, noted: Option<String>, began: Option<Time>) -> Result<Self, StoreError> {
        let what = format!("case {}", case.id);
        let stored = Case { revision: case.revision + 1, ..case.clone() };
        let doc = to_json(&what, &stored)?;
        // What cannot be read back must not be written: it would stop every later load.
        from_json::<Case>(&what, &doc)?;
        let closed_at = match case.phase {
            Phase::Closed { at, .. } => Some(stamp(at)),
            _ => None,
        };
        let drained_at = match noted {
            Some(first) => {
                // It is sealed anew: what is not an instant must not become one.
                instant(&what, &first)?;
                Some(first)
            }
            None => began.map(stamp),
        };
        let (node, phase) = (case.node.as_str().to_owned(), case.phase.name().to_string());
        Ok(Self { id: case.id.0, node, phase, revision: stored.revision, drained_at, closed_at, doc })
    }

    fn statement(self) -> Query {
        let seal = self.seal();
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

    fn seal(&self) -> Seal {
        let (id, revision) = (self.id.to_string(), self.revision.to_string());
        seal(&[
            Some(&id),
            Some(&self.node),
            Some(&self.phase),
            Some(&revision),
            self.drained_at.as_deref(),
            self.closed_at.as_deref(),
            Some(&self.doc),
        ])
    }

    /// The case, with the time at which it began to drain.
    ///
    /// # Errors
    /// The row is not what was written.
    fn read(self, sealed: Option<&[u8]>) -> Result<(Case, Option<Time>), StoreError> {
        let what = format!("case {} ({})", self.id, self.node);
        if sealed.is_some_and(|sealed| sealed != self.seal()) {
            return Err(StoreError::spoilt(what));
        }
        let case: Case = from_json(&what, &self.doc)?;
        // A row edited by hand, or half of a restored backup, shows here before anything is decided from it.
        let same = case.id.0 == self.id
            && case.node.as_str() == self.node
            && case.phase.name().to_string() == self.phase
            && case.revision == self.revision
            && case.open() == self.closed_at.is_none();
        if !same {
            return Err(StoreError::document(what, "its document and its row say different things"));
        }
        let drained_at = self.drained_at.map(|text| instant(&what, &text)).transpose()?;
        Ok((case, drained_at))
    }
}
