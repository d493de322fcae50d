//! Reading everything that is stored of a cluster: does the journal's chain hold, are the seals whole, can every row be read?
//!
//! It must never repair: what is stored is what the cluster is owed, and a guess about that is worth less than nothing. Pages and
//! indexes are the database's own business.

use pitlane_model::note::Note;
use pitlane_model::notice::Notice;
use pitlane_model::request::{Reply, Request};
use pitlane_model::step::Outcome;
use pitlane_model::time::Time;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::chain::Head;
use super::documents::from_json;
use super::error::StoreError;
use super::sql::{Query, Row, Transaction, query};
use super::{cases, episodes, journal, notices, records, requests, state, steps, unreadable, work_orders};

/// What stands in a store that is whole.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Inspected {
    /// Transactions that it knows of. A database that looks after itself does not count them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commits: Option<u64>,
    pub cases: usize,
    pub open_cases: usize,
    /// Open cases that owe the cluster something.
    pub owing: usize,
    pub steps: usize,
    pub requests: usize,
    pub episodes: usize,
    pub notices: usize,
    pub work_orders: usize,
    pub unreadable: usize,
    pub journal: Head,
}

/// # Errors
/// The first thing that is wrong.
pub fn inspect(tx: &mut dyn Transaction) -> Result<Inspected, StoreError> {
    // As the loop reads it: what it cannot read stops it.
    state::load(tx, Time::UNIX_EPOCH)?;
    let entry = |entry: &super::chain::Entry| {
        from_json::<Note>(&format!("journal entry {}", entry.seq), &entry.doc).map(drop)
    };
    let journal = journal::verify(tx, entry)?;
    let cases = cases::read(&tx.rows(cases::all())?)?;
    let open: Vec<_> = cases.iter().filter(|(case, _)| case.open()).collect();
    let steps = steps::read(&tx.rows(steps::all())?)?;
    requests::read(&tx.rows(requests::unanswered())?)?;
    let requests = each::<Request>(tx, "request", query!("SELECT id, doc FROM requests WHERE cluster = ?1"))?;
    let answered = "SELECT id, reply FROM requests WHERE cluster = ?1 AND reply IS NOT NULL";
    each::<Reply>(tx, "the reply to request", query!(answered))?;
    let deliveries = "SELECT notice, outcome FROM deliveries WHERE cluster = ?1";
    each::<Outcome>(tx, "the delivery of", query!(deliveries))?;
    notices::undelivered(tx)?;
    records::verify(tx)?;
    Ok(Inspected {
        commits: None,
        cases: cases.len(),
        open_cases: open.len(),
        owing: open.iter().filter(|(case, _)| !case.owed.nothing()).count(),
        steps: steps.len(),
        requests,
        episodes: episodes::since(tx, Time::UNIX_EPOCH)?.len(),
        notices: written_notices(tx)?,
        work_orders: work_orders::sheets(tx, work_orders::newest(usize::MAX))?.len(),
        unreadable: usize::try_from(unreadable::read(tx, 0)?.count).unwrap_or(usize::MAX),
        journal,
    })
}

fn written_notices(tx: &mut dyn Transaction) -> Result<usize, StoreError> {
    let rows = tx.rows(query!("SELECT id, doc FROM notices WHERE cluster = ?1"))?;
    for row in &rows {
        let what = format!("notice {}", row.text(0)?);
        let notice: Notice = from_json(&what, row.text(1)?)?;
        if notice.id.0 != row.text(0)? {
            return Err(StoreError::spoilt(what));
        }
    }
    Ok(rows.len())
}

/// How many there are; each can be read.
fn each<T: DeserializeOwned>(
    tx: &mut dyn Transaction,
    what: &str,
    documents: Query,
) -> Result<usize, StoreError> {
    let rows = tx.rows(documents)?;
    let read = |row: &Row| from_json::<T>(&format!("{what} {}", row.text(0)?), row.text(1)?).map(drop);
    rows.iter().try_for_each(read)?;
    Ok(rows.len())
}
