//! A simulated ticket system for work orders. It applies each step id only once and keeps every comment.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{CaseId, NodeName, TicketRef};
use pitlane_model::observed::{WorkOrderStatus, WorkOrderView};
use pitlane_model::seen::PortError;
use pitlane_model::step::{StepId, WorkOrder};
use serde::{Deserialize, Serialize};

use super::{SimActor, SimCluster};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SimTicketSystem {
    pub orders: BTreeMap<TicketRef, SimWorkOrder>,
    /// The steps that were already applied. Repeating one changes nothing.
    done: BTreeMap<StepId, TicketRef>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimWorkOrder {
    pub case: CaseId,
    pub asked: WorkOrder,
    pub status: SimOrderStatus,
    /// The comments written after the work order was opened, oldest first.
    #[serde(rename = "said")]
    pub comments: Vec<String>,
    /// Starts at 1 and increases each time pitlane reopens the work order.
    #[serde(rename = "rounds")]
    pub times_opened: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SimOrderStatus {
    Open,
    /// The technician claims that the work is done.
    Done,
    Cancelled,
    /// Closed by pitlane at the end of the case.
    Closed,
}

impl SimTicketSystem {
    pub(super) fn is_technician_at_work_on(&self, node: &NodeName) -> bool {
        self.orders.values().any(|order| &order.asked.node == node && order.status == SimOrderStatus::Open)
    }

    fn find_latest_order(&self, case: CaseId) -> Option<(&TicketRef, &SimWorkOrder)> {
        self.orders.iter().rev().find(|(_, order)| order.case == case)
    }

    /// Returns the case's latest work order.
    #[cfg(test)]
    pub(crate) fn latest_order(&self, case: CaseId) -> Option<&SimWorkOrder> {
        self.find_latest_order(case).map(|(_, order)| order)
    }

    pub fn open_orders(&self) -> BTreeSet<&TicketRef> {
        self.orders.iter().filter(|(_, o)| o.status == SimOrderStatus::Open).map(|(ticket, _)| ticket).collect()
    }
}

impl SimCluster {
    pub fn open_work_order(&mut self, step_id: &StepId, case: CaseId, order: &WorkOrder) -> TicketRef {
        self.assert_kill_switch_not_pulled("opening a work order");
        if let Some(ticket) = self.board.done.get(step_id) {
            return ticket.clone();
        }
        let second = self.board.orders.values().any(|o| o.case == case && o.status != SimOrderStatus::Cancelled);
        self.panic_if_safety_violated(second, || format!("two work orders for case {case}"));
        let ticket = TicketRef(format!("WO-{}", self.board.orders.len() + 1));
        self.board.orders.insert(
            ticket.clone(),
            SimWorkOrder {
                case,
                asked: order.clone(),
                status: SimOrderStatus::Open,
                comments: Vec::new(),
                times_opened: 1,
            },
        );
        self.board.done.insert(step_id.clone(), ticket.clone());
        self.record_effect(SimActor::Pitlane, "open_work_order", step_id);
        ticket
    }

    /// Reopens, comments on or closes the case's work order, depending on `kind`.
    ///
    /// # Errors
    /// There is no work order for the case.
    pub(crate) fn write_to_order(
        &mut self,
        step_id: &StepId,
        case: CaseId,
        kind: OrderMessage,
        text: &str,
    ) -> Result<(), PortError> {
        self.assert_kill_switch_not_pulled("writing to a work order");
        if self.board.done.contains_key(step_id) {
            return Ok(());
        }
        let Some(ticket) = self.board.find_latest_order(case).map(|(ticket, _)| ticket.clone()) else {
            // The case was called off before its work order was opened, so there is nothing to close.
            if kind == OrderMessage::Close {
                return Ok(());
            }
            return Err(PortError::Refused(format!("no work order for case {case}")));
        };
        if let Some(order) = self.board.orders.get_mut(&ticket) {
            order.comments.push(text.to_owned());
            match kind {
                OrderMessage::Reopen => {
                    order.status = SimOrderStatus::Open;
                    order.times_opened += 1;
                }
                OrderMessage::Comment => {}
                OrderMessage::Close => order.status = SimOrderStatus::Closed,
            }
        }
        self.board.done.insert(step_id.clone(), ticket);
        self.record_effect(SimActor::Pitlane, kind.effect_name(), step_id);
        Ok(())
    }

    /// Returns the current state of the case's work order.
    ///
    /// # Errors
    /// There is no work order for the case.
    pub fn read_work_order(&self, case: CaseId) -> Result<WorkOrderView, PortError> {
        let (ticket, order) = self
            .board
            .find_latest_order(case)
            .ok_or_else(|| PortError::Refused(format!("no work order for case {case}")))?;
        let status = match order.status {
            SimOrderStatus::Open => WorkOrderStatus::Open,
            SimOrderStatus::Done | SimOrderStatus::Closed => WorkOrderStatus::Done,
            SimOrderStatus::Cancelled => WorkOrderStatus::Cancelled,
        };
        Ok(WorkOrderView::from_status(ticket.clone(), status))
    }

    /// The technician marks the work order as done, which does not prove that the repair worked.
    pub fn technician_claims_done(&mut self, case: CaseId) {
        self.set_order_status(case, SimOrderStatus::Done);
    }

    /// A person cancels the order in the ticket system.
    pub fn human_cancels_order(&mut self, case: CaseId) {
        self.set_order_status(case, SimOrderStatus::Cancelled);
    }

    /// A person reopens the order in the ticket system.
    pub fn human_reopens_order(&mut self, case: CaseId) {
        self.set_order_status(case, SimOrderStatus::Open);
    }

    fn set_order_status(&mut self, case: CaseId, status: SimOrderStatus) {
        let ticket = self.board.find_latest_order(case).map(|(ticket, _)| ticket.clone());
        if let Some(order) = ticket.and_then(|t| self.board.orders.get_mut(&t)) {
            order.status = status;
        }
    }
}

/// What pitlane writes to a work order after it was opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum OrderMessage {
    Reopen,
    Comment,
    Close,
}

impl OrderMessage {
    fn effect_name(self) -> &'static str {
        match self {
            Self::Reopen => "reopen_work_order",
            Self::Comment => "comment",
            Self::Close => "close_work_order",
        }
    }
}
