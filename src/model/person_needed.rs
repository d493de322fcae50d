//! Decides whether a case can continue only after a person acts. The pages, the API and the metric all use this answer.

use super::case::{Case, Phase};
use super::wait::Wait;

impl Case {
    /// A technician's ongoing work does not count, because the time box monitors it.
    pub fn needs_a_person(&self) -> bool {
        match &self.phase {
            Phase::Closed { .. } => false,
            _ if self.active_helper_work().is_some() => self.wait.as_ref().is_some_and(Wait::needs_operator_action),
            Phase::Stranded { .. } | Phase::HandedOver { cancelled: Some(_), claim: None, .. } => true,
            _ => self.wait.as_ref().is_some_and(Wait::needs_operator_action),
        }
    }
}

impl Wait {
    pub fn needs_operator_action(&self) -> bool {
        match self {
            Wait::Verdict { reasons } | Wait::NotInPlaceNow { reasons } => {
                // While another node is out, most other reasons (quorum, OSDs, capacity) disappear when it returns.
                let comes_later = self.wants_a_deeper_look() || reasons.iter().any(is_waiting_for_other_node);
                !comes_later && reasons.iter().any(Wait::needs_operator_action)
            }
            Wait::BackupRunning { .. }
            | Wait::ForeignMove { .. }
            | Wait::PgsUnclean { .. }
            | Wait::DrainsToday { .. } => false,
            _ => self.needs_a_person() && !self.quiet() && !is_waiting_for_other_node(self),
        }
    }
}

fn is_waiting_for_other_node(wait: &Wait) -> bool {
    use Wait::{DomainOut, HelperLimit, NodesOut, SharedBudgetSpent};
    matches!(wait, NodesOut { .. } | DomainOut { .. } | SharedBudgetSpent { .. } | HelperLimit { .. })
}
