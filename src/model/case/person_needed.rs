//! Whether a case needs an operator, judged by its phase and by who resolves its wait.

use super::{Case, Phase};
use crate::wait::{CustomerWait, Wait};

impl Case {
    /// Whether the case goes on only when an operator acts. Front ends show the wider
    /// [`crate::node_state::NodeSituation`] instead. A technician's ongoing work does not count, because the
    /// maintenance's time limit monitors it.
    pub fn needs_a_person(&self) -> bool {
        match &self.phase {
            Phase::Closed { .. } => false,
            _ if self.conversation.hold().is_some() => true,
            _ if self.active_helper_work().is_some() => self.wait.as_ref().is_some_and(Wait::needs_operator_action),
            Phase::Stranded { .. } | Phase::HandedOver { cancelled: Some(_), claim: None, .. } => true,
            _ => self.wait.as_ref().is_some_and(Wait::needs_operator_action),
        }
    }

    /// Whether the work cannot begin before it has a date that customers are told.
    pub fn needs_date(&self) -> bool {
        matches!(
            self.wait,
            Some(Wait::Customer(CustomerWait::WorkNotAnnounced { .. } | CustomerWait::DateMissed { .. }))
        )
    }

    /// Whether the technician has asked something, or the work is stopped until an operator lets it go on.
    pub(crate) fn is_answer_awaited(&self) -> bool {
        self.conversation.hold().is_some() || self.conversation.question.is_some()
    }

    /// Whether a confirmed fault waits for the date of planned work, and nobody has said that it can.
    pub(crate) fn has_undecided_fault(&self) -> bool {
        let waits_for_date = matches!(self.phase, Phase::Preparing { .. }) && self.schedule.pending_date().is_some();
        waits_for_date && !self.schedule.undecided_faults.is_disjoint(&self.faults)
    }
}
