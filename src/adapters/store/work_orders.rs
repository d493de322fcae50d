//! The built-in ticket board: work orders in pitlane's own store, for sites without a ticket system.
//!
//! It behaves like an external ticket system. Operations are idempotent by step id, and an `open` with a new id creates
//! another work order. It never reads cases: it shows only what steps and the technician have reported.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use pitlane_model::ids::{CaseId, TicketRef};
use pitlane_model::observed::{WorkOrderStatus, WorkOrderView};
use pitlane_model::request::{OperatorRequest, RequestKind};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::step::{StepId, WorkOrder};
use pitlane_model::time::Time;
use pitlane_ports::{Clock, TicketPort};

use super::documents::{format_timestamp, from_json, parse_timestamp, to_json};
use super::error::StoreError;
use super::sql::{SqlDatabase, SqlQuery, SqlRow, SqlTransaction, TransactionMode, query};

/// A work order with its status and comments, as the technician sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkOrderSheet {
    pub ticket: TicketRef,
    pub case: CaseId,
    pub opened_at: Time,
    pub closed_at: Option<Time>,
    pub status: WorkOrderStatus,
    pub order: WorkOrder,
    /// Oldest first.
    pub comments: Vec<WorkOrderComment>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkOrderComment {
    pub at: Time,
    pub text: String,
}

/// The built-in implementation of the ticket port. Created by [`SqlStore`](super::SqlStore).
pub struct TicketBoard {
    pub(super) database: Arc<dyn SqlDatabase>,
    pub(super) clock: Arc<dyn Clock>,
}

impl TicketBoard {
    /// Lists up to `limit` work orders, newest first.
    ///
    /// # Errors
    /// The database could not be read, or a stored work order cannot be parsed.
    pub async fn list_sheets(&self, limit: usize) -> Result<Vec<WorkOrderSheet>, PortError> {
        let read = move |tx: &mut dyn SqlTransaction| load_work_order_sheets(tx, newest_work_orders_query(limit));
        Ok(self.database.run_transaction(TransactionMode::Read, "listing work orders", read).await?)
    }

    /// The case's work order, or its latest if there are several.
    ///
    /// # Errors
    /// As for [`TicketBoard::list_sheets`].
    pub async fn find_sheet(&self, case: CaseId) -> Result<Option<WorkOrderSheet>, PortError> {
        let read = move |tx: &mut dyn SqlTransaction| load_work_order_sheets(tx, latest_case_work_order_query(case));
        Ok(self.database.run_transaction(TransactionMode::Read, "reading a work order", read).await?.pop())
    }

    async fn update_work_order(
        &self,
        step_id: &StepId,
        case: CaseId,
        kind: UpdateKind,
        text: &str,
    ) -> Result<(), PortError> {
        let step_id = step_id.clone();
        let text = text.to_owned();
        let at = self.clock.now();
        let write = move |tx: &mut dyn SqlTransaction| update_work_order_if_exists(tx, &step_id, case, kind, &text, at);
        match (self.database.run_transaction(TransactionMode::Decide, "writing on a work order", write).await?, kind) {
            // Closing succeeds even if the case has no work order. That happens if the case was aborted before its work
            // order was opened.
            (true, _) | (false, UpdateKind::Close) => Ok(()),
            (false, _) => {
                Err(PortError::Refused(format!("case {case} has no work order on the built-in board; open one first")))
            }
        }
    }
}

#[async_trait]
impl TicketPort for TicketBoard {
    async fn open_work_order(&self, key: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, PortError> {
        let key = key.clone();
        let order = order.clone();
        let at = self.clock.now();
        let write = move |tx: &mut dyn SqlTransaction| insert_work_order(tx, &key, case, &order, at);
        Ok(self.database.run_transaction(TransactionMode::Decide, "opening a work order", write).await?)
    }

    async fn reopen_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.update_work_order(key, case, UpdateKind::Reopen, text).await
    }

    async fn add_comment(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.update_work_order(key, case, UpdateKind::Comment, text).await
    }

    async fn close_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.update_work_order(key, case, UpdateKind::Close, text).await
    }

    async fn observe_work_order(&self, case: CaseId) -> Seen<WorkOrderView> {
        // Take the time before the read, so that the result never looks fresher than it is.
        let at = self.clock.now();
        match self.find_sheet(case).await {
            Ok(Some(sheet)) => Seen::known(WorkOrderView::from_status(sheet.ticket, sheet.status), at),
            Ok(None) => PortError::Refused(format!("case {case} has no work order on the built-in board")).into(),
            Err(why) => why.into(),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum UpdateKind {
    Comment,
    Reopen,
    Close,
}

fn insert_work_order(
    tx: &mut dyn SqlTransaction,
    step_id: &StepId,
    case: CaseId,
    order: &WorkOrder,
    opened_at: Time,
) -> Result<TicketRef, StoreError> {
    if let Some(known) =
        tx.query_first_row(query!("SELECT number FROM work_orders WHERE cluster = ?1 AND key = ?2", &step_id.0))?
    {
        return Ok(ticket_ref(known.get_i64(0)?));
    }
    let last =
        tx.query_first_row(query!("SELECT number FROM work_orders WHERE cluster = ?1 ORDER BY number DESC LIMIT 1"))?;
    let number = last.map_or(Ok(0), |row| row.get_i64(0))?.saturating_add(1);
    tx.execute(query!(
        "INSERT INTO work_orders (cluster, number, key, case_id, at, status, doc) VALUES (?1, ?2, ?3, ?4, ?5, 'open', ?6)",
        number,
        &step_id.0,
        case.0,
        format_timestamp(opened_at),
        to_json("a work order", order)?,
    ))?;
    Ok(ticket_ref(number))
}

/// Adds a comment to the case's work order and applies the status change, once per `step_id`. Returns `false` if the
/// case has no work order.
fn update_work_order_if_exists(
    tx: &mut dyn SqlTransaction,
    step_id: &StepId,
    case: CaseId,
    kind: UpdateKind,
    text: &str,
    at: Time,
) -> Result<bool, StoreError> {
    let answers = tx.query_batch(vec![
        query!(
            "SELECT number FROM work_orders WHERE cluster = ?1 AND case_id = ?2 ORDER BY number DESC LIMIT 1",
            case.0
        ),
        query!("SELECT place FROM comments WHERE cluster = ?1 AND key = ?2", &step_id.0),
        query!("SELECT place FROM comments WHERE cluster = ?1 ORDER BY place DESC LIMIT 1"),
    ])?;
    let Some(order) = answers[0].first() else { return Ok(false) };
    if !answers[1].is_empty() {
        // This step was already applied; repeating it must not undo later changes.
        return Ok(true);
    }
    let number = order.get_i64(0)?;
    let last = answers[2].first().map_or(Ok(0), |row| row.get_i64(0))?;
    let name = match kind {
        UpdateKind::Comment => "comment",
        UpdateKind::Reopen => "reopen",
        UpdateKind::Close => "close",
    };
    tx.execute(query!(
        "INSERT INTO comments (cluster, key, number, place, at, kind, text) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
        &step_id.0,
        number,
        last.saturating_add(1),
        format_timestamp(at),
        name,
        text,
    ))?;
    match kind {
        UpdateKind::Comment => {}
        UpdateKind::Reopen => tx.execute(query!(
            "UPDATE work_orders SET status = 'open', closed_at = NULL WHERE cluster = ?1 AND number = ?2",
            number,
        ))?,
        // A work order that is closed before the technician reported it done counts as cancelled.
        UpdateKind::Close => tx.execute(query!(
            "UPDATE work_orders SET closed_at = ?3, status = CASE status WHEN 'done' THEN 'done' ELSE 'cancelled' END
             WHERE cluster = ?1 AND number = ?2",
            number,
            format_timestamp(at),
        ))?,
    }
    Ok(true)
}

/// If the accepted request is a technician's "done", updates the work order's status. Other requests are ignored.
pub(super) fn update_work_order_on_done_request(
    tx: &mut dyn SqlTransaction,
    request: &OperatorRequest,
) -> Result<(), StoreError> {
    let RequestKind::Done { case, hands_off, .. } = &request.ask else { return Ok(()) };
    tx.execute(query!(
        "UPDATE work_orders SET status = ?3 WHERE cluster = ?1 AND case_id = ?2 AND closed_at IS NULL",
        case.0,
        if *hands_off { "cancelled" } else { "done" },
    ))
}

pub(super) fn newest_work_orders_query(limit: usize) -> SqlQuery {
    query!(
        "SELECT number, case_id, at, closed_at, status, doc FROM work_orders WHERE cluster = ?1
         ORDER BY number DESC LIMIT ?2",
        limit,
    )
}

fn latest_case_work_order_query(case: CaseId) -> SqlQuery {
    query!(
        "SELECT number, case_id, at, closed_at, status, doc FROM work_orders WHERE cluster = ?1 AND case_id = ?2
         ORDER BY number DESC LIMIT 1",
        case.0,
    )
}

pub(super) fn load_work_order_sheets(
    tx: &mut dyn SqlTransaction,
    work_orders_query: SqlQuery,
) -> Result<Vec<WorkOrderSheet>, StoreError> {
    let orders = tx.query_rows(work_orders_query)?;
    let (Some(newest), Some(oldest)) = (orders.first(), orders.last()) else { return Ok(Vec::new()) };
    let mut comments: BTreeMap<i64, Vec<WorkOrderComment>> = BTreeMap::new();
    for row in tx.query_rows(query!(
        "SELECT number, at, text FROM comments WHERE cluster = ?1 AND number >= ?2 AND number <= ?3 ORDER BY place",
        oldest.get_i64(0)?,
        newest.get_i64(0)?,
    ))? {
        let number = row.get_i64(0)?;
        let at = parse_timestamp(&format!("work order {}", ticket_ref(number)), row.get_text(1)?)?;
        comments.entry(number).or_default().push(WorkOrderComment { at, text: row.get_text(2)?.to_owned() });
    }
    orders
        .iter()
        .map(|row| parse_work_order_sheet(row, comments.remove(&row.get_i64(0)?).unwrap_or_default()))
        .collect()
}

fn parse_work_order_sheet(row: &SqlRow, comments: Vec<WorkOrderComment>) -> Result<WorkOrderSheet, StoreError> {
    let ticket = ticket_ref(row.get_i64(0)?);
    let what = format!("work order {ticket}");
    Ok(WorkOrderSheet {
        case: CaseId(row.get_u64(1)?),
        opened_at: parse_timestamp(&what, row.get_text(2)?)?,
        closed_at: row.get_optional_text(3)?.map(|text| parse_timestamp(&what, text)).transpose()?,
        status: match row.get_text(4)? {
            "open" => WorkOrderStatus::Open,
            "done" => WorkOrderStatus::Done,
            "cancelled" => WorkOrderStatus::Cancelled,
            other => return Err(StoreError::invalid_document(what, format!("a status {other:?} is not known"))),
        },
        order: from_json(&what, row.get_text(5)?)?,
        comments,
        ticket,
    })
}

fn ticket_ref(number: i64) -> TicketRef {
    TicketRef::from_board_number(number)
}
