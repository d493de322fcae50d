//! The built-in board: work orders for sites without a ticket system, kept beside everything else.
//!
//! It behaves as an outside ticket system does: it knows steps by their ids, so saying something twice is saying it
//! once, and an `open` with another id is another work order. It must never look into cases: what it shows is what it
//! was told, by steps and by the technician's own word.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use pitlane_model::ids::{CaseId, TicketRef};
use pitlane_model::observed::{WorkOrderStatus, WorkOrderView};
use pitlane_model::request::{Ask, Request};
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::step::{StepId, WorkOrder};
use pitlane_model::time::Time;
use pitlane_ports::{Clock, Tickets};

use super::documents::{from_json, instant, stamp, to_json};
use super::error::StoreError;
use super::sql::{Access, Database, Query, Row, Transaction, query};

/// A work order with everything that was said about it: the technician's sheet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sheet {
    pub ticket: TicketRef,
    pub case: CaseId,
    pub opened_at: Time,
    pub closed_at: Option<Time>,
    pub status: WorkOrderStatus,
    pub order: WorkOrder,
    /// Oldest first.
    pub comments: Vec<Comment>,
}

/// Something said about a work order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Comment {
    pub at: Time,
    pub text: String,
}

/// Work orders behind the tickets port. Made by [`SqlStore::board`](super::SqlStore::board).
pub struct Board<D> {
    pub(super) database: Arc<D>,
    pub(super) clock: Arc<dyn Clock>,
}

impl<D: Database> Board<D> {
    /// The newest work orders, newest first.
    ///
    /// # Errors
    /// The database could not be read, or a stored work order does not parse.
    pub async fn sheets(&self, limit: usize) -> Result<Vec<Sheet>, Trouble> {
        let read = move |tx: &mut dyn Transaction| sheets(tx, newest(limit));
        Ok(self.database.run(Access::Read, "listing work orders", read).await?)
    }

    /// The case's work order; the last one where there are several.
    ///
    /// # Errors
    /// As [`Board::sheets`].
    pub async fn sheet(&self, case: CaseId) -> Result<Option<Sheet>, Trouble> {
        let read = move |tx: &mut dyn Transaction| sheets(tx, last_of(case));
        Ok(self.database.run(Access::Read, "reading a work order", read).await?.pop())
    }

    async fn say(&self, key: &StepId, case: CaseId, kind: Kind, text: &str) -> Result<(), Trouble> {
        let (key, text, at) = (key.clone(), text.to_owned(), self.clock.now());
        let write = move |tx: &mut dyn Transaction| say(tx, &key, case, kind, &text, at);
        match (self.database.run(Access::Decide, "writing on a work order", write).await?, kind) {
            // Called off before it was written: closed is what it is.
            (true, _) | (false, Kind::Close) => Ok(()),
            (false, _) => {
                Err(Trouble::Refused(format!("case {case} has no work order on the board; open one first")))
            }
        }
    }
}

#[async_trait]
impl<D: Database> Tickets for Board<D> {
    async fn open(&self, key: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, Trouble> {
        let (key, order, at) = (key.clone(), order.clone(), self.clock.now());
        let write = move |tx: &mut dyn Transaction| open(tx, &key, case, &order, at);
        Ok(self.database.run(Access::Decide, "opening a work order", write).await?)
    }

    async fn reopen(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        self.say(key, case, Kind::Reopen, text).await
    }

    async fn comment(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        self.say(key, case, Kind::Comment, text).await
    }

    async fn close(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        self.say(key, case, Kind::Close, text).await
    }

    async fn look(&self, case: CaseId) -> Seen<WorkOrderView> {
        // Asked before the read: what is read was true then at the earliest.
        let at = self.clock.now();
        match self.sheet(case).await {
            Ok(Some(sheet)) => Seen::known(WorkOrderView::plain(sheet.ticket, sheet.status), at),
            Ok(None) => Trouble::Refused(format!("case {case} has no work order on the board")).into(),
            Err(why) => why.into(),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Comment,
    Reopen,
    Close,
}

fn open(
    tx: &mut dyn Transaction,
    key: &StepId,
    case: CaseId,
    order: &WorkOrder,
    at: Time,
) -> Result<TicketRef, StoreError> {
    if let Some(known) =
        tx.row(query!("SELECT number FROM work_orders WHERE cluster = ?1 AND key = ?2", &key.0))?
    {
        return Ok(ticket(known.number(0)?));
    }
    let last =
        tx.row(query!("SELECT number FROM work_orders WHERE cluster = ?1 ORDER BY number DESC LIMIT 1"))?;
    let number = last.map_or(Ok(0), |row| row.number(0))?.saturating_add(1);
    tx.write(query!(
        "INSERT INTO work_orders (cluster, number, key, case_id, at, status, doc) VALUES (?1, ?2, ?3, ?4, ?5, 'open', ?6)",
        number,
        &key.0,
        case.0,
        stamp(at),
        to_json("a work order", order)?,
    ))?;
    Ok(ticket(number))
}

/// `false`: the case has no work order.
fn say(
    tx: &mut dyn Transaction,
    key: &StepId,
    case: CaseId,
    kind: Kind,
    text: &str,
    at: Time,
) -> Result<bool, StoreError> {
    let answers = tx.ask(vec![
        query!(
            "SELECT number FROM work_orders WHERE cluster = ?1 AND case_id = ?2 ORDER BY number DESC LIMIT 1",
            case.0
        ),
        query!("SELECT place FROM comments WHERE cluster = ?1 AND key = ?2", &key.0),
        query!("SELECT place FROM comments WHERE cluster = ?1 ORDER BY place DESC LIMIT 1"),
    ])?;
    let Some(order) = answers[0].first() else { return Ok(false) };
    if !answers[1].is_empty() {
        // This step was done before: later changes stay.
        return Ok(true);
    }
    let (number, last) = (order.number(0)?, answers[2].first().map_or(Ok(0), |row| row.number(0))?);
    let name = match kind {
        Kind::Comment => "comment",
        Kind::Reopen => "reopen",
        Kind::Close => "close",
    };
    tx.write(query!(
        "INSERT INTO comments (cluster, key, number, place, at, kind, text) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
        &key.0,
        number,
        last.saturating_add(1),
        stamp(at),
        name,
        text,
    ))?;
    match kind {
        Kind::Comment => {}
        Kind::Reopen => tx.write(query!(
            "UPDATE work_orders SET status = 'open', closed_at = NULL WHERE cluster = ?1 AND number = ?2",
            number,
        ))?,
        // Closed without a technician's "done", it was called off.
        Kind::Close => tx.write(query!(
            "UPDATE work_orders SET closed_at = ?3, status = CASE status WHEN 'done' THEN 'done' ELSE 'cancelled' END
             WHERE cluster = ?1 AND number = ?2",
            number,
            stamp(at),
        ))?,
    }
    Ok(true)
}

/// A technician's "done" came as a request and was accepted: the board shows it.
pub(super) fn claim_done(tx: &mut dyn Transaction, request: &Request) -> Result<(), StoreError> {
    let Ask::Done { case, hands_off, .. } = &request.ask else { return Ok(()) };
    tx.write(query!(
        "UPDATE work_orders SET status = ?3 WHERE cluster = ?1 AND case_id = ?2 AND closed_at IS NULL",
        case.0,
        if *hands_off { "cancelled" } else { "done" },
    ))
}

pub(super) fn newest(limit: usize) -> Query {
    query!(
        "SELECT number, case_id, at, closed_at, status, doc FROM work_orders WHERE cluster = ?1
         ORDER BY number DESC LIMIT ?2",
        limit,
    )
}

fn last_of(case: CaseId) -> Query {
    query!(
        "SELECT number, case_id, at, closed_at, status, doc FROM work_orders WHERE cluster = ?1 AND case_id = ?2
         ORDER BY number DESC LIMIT 1",
        case.0,
    )
}

pub(super) fn sheets(tx: &mut dyn Transaction, which: Query) -> Result<Vec<Sheet>, StoreError> {
    let orders = tx.rows(which)?;
    let (Some(newest), Some(oldest)) = (orders.first(), orders.last()) else { return Ok(Vec::new()) };
    let mut comments: BTreeMap<i64, Vec<Comment>> = BTreeMap::new();
    for row in tx.rows(query!(
        "SELECT number, at, text FROM comments WHERE cluster = ?1 AND number >= ?2 AND number <= ?3 ORDER BY place",
        oldest.number(0)?,
        newest.number(0)?,
    ))? {
        let number = row.number(0)?;
        let at = instant(&format!("work order {}", ticket(number)), row.text(1)?)?;
        comments.entry(number).or_default().push(Comment { at, text: row.text(2)?.to_owned() });
    }
    orders.iter().map(|row| sheet(row, comments.remove(&row.number(0)?).unwrap_or_default())).collect()
}

fn sheet(row: &Row, comments: Vec<Comment>) -> Result<Sheet, StoreError> {
    let ticket = ticket(row.number(0)?);
    let what = format!("work order {ticket}");
    Ok(Sheet {
        case: CaseId(row.count(1)?),
        opened_at: instant(&what, row.text(2)?)?,
        closed_at: row.maybe_text(3)?.map(|text| instant(&what, text)).transpose()?,
        status: match row.text(4)? {
            "open" => WorkOrderStatus::Open,
            "done" => WorkOrderStatus::Done,
            "cancelled" => WorkOrderStatus::Cancelled,
            other => return Err(StoreError::document(what, format!("a status {other:?} is not known"))),
        },
        order: from_json(&what, row.text(5)?)?,
        comments,
        ticket,
    })
}

fn ticket(number: i64) -> TicketRef {
    TicketRef(format!("WO-{number}"))
}
