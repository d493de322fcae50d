//! Does a case go on only when a person does something? One answer for the pages, the API and the metric.

use super::case::{Case, Phase};
use super::wait::Wait;

impl Case {
    /// A technician's work does not count: the time box watches it.
    pub fn needs_a_person(&self) -> bool {
        match &self.phase {
            Phase::Closed { .. } => false,
            _ if self.helper_work().is_some() => self.wait.as_ref().is_some_and(Wait::calls_for_a_person),
            Phase::Stranded { .. } | Phase::HandedOver { cancelled: Some(_), claim: None, .. } => true,
            _ => self.wait.as_ref().is_some_and(Wait::calls_for_a_person),
        }
    }
}

impl Wait {
    pub fn calls_for_a_person(&self) -> bool {
        match self {
            Wait::Verdict { reasons } | Wait::NotInPlaceNow { reasons } => {
                // While another node is out, most other reasons (quorum, OSDs, room) end with its return.
                let comes_later = self.wants_a_deeper_look() || reasons.iter().any(waits_for_another_node);
                !comes_later && reasons.iter().any(Wait::calls_for_a_person)
            }
            Wait::BackupRunning { .. }
            | Wait::ForeignMove { .. }
            | Wait::PgsUnclean { .. }
            | Wait::DrainsToday { .. } => false,
            _ => self.needs_a_person() && !self.quiet() && !waits_for_another_node(self),
        }
    }
}

fn waits_for_another_node(wait: &Wait) -> bool {
    use Wait::{DomainOut, HelperLimit, NodesOut, SharedBudgetSpent};
    matches!(wait, NodesOut { .. } | DomainOut { .. } | SharedBudgetSpent { .. } | HelperLimit { .. })
}
