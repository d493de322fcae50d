//! The mapping of a ticket system's statuses, and the format of correlation IDs. The calls are made in
//! `src/adapters/tickets`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::ids::CaseId;
use crate::observed::WorkOrderStatus;

/// The ticket system's names for the states of a work order. pitlane sets the first name of `open`, `done` and
/// `cancelled`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "StatusWords")]
pub struct TicketStatusNames {
    /// Statuses that mean that the work has not started.
    #[schemars(length(min = 1))]
    pub open: Vec<String>,
    /// Statuses that mean that a person has taken the ticket.
    #[serde(default)]
    pub in_progress: Vec<String>,
    /// Statuses that mean that the technician reports the work as done.
    #[schemars(length(min = 1))]
    pub done: Vec<String>,
    /// Statuses that mean that a person has refused or cancelled the work.
    #[serde(default)]
    pub cancelled: Vec<String>,
}

impl TicketStatusNames {
    /// Request Tracker's default lifecycle. `open` comes first because a reopened ticket gets that status.
    pub fn request_tracker_defaults() -> Self {
        let words = |all: &[&str]| all.iter().map(|word| (*word).to_owned()).collect();
        Self {
            open: words(&["open", "new", "stalled"]),
            in_progress: Vec::new(),
            done: words(&["resolved"]),
            cancelled: words(&["rejected", "deleted"]),
        }
    }

    /// Maps a ticket system's status name to a work order status. Returns `None` for a name that is not configured;
    /// such a status is unknown, never "open".
    pub fn parse_status(&self, status_name: &str) -> Option<WorkOrderStatus> {
        let has = |words: &[String]| words.iter().any(|w| w.eq_ignore_ascii_case(status_name));
        [
            (&self.open, WorkOrderStatus::Open),
            (&self.in_progress, WorkOrderStatus::InProgress),
            (&self.done, WorkOrderStatus::Done),
            (&self.cancelled, WorkOrderStatus::Cancelled),
        ]
        .into_iter()
        .find(|(words, _)| has(words))
        .map(|(_, status)| status)
    }

    /// Finds a status name that is listed twice, which would make its meaning depend on the order of the lists.
    pub fn find_duplicate_status_name(&self) -> Option<&str> {
        let all: Vec<&String> =
            [&self.open, &self.in_progress, &self.done, &self.cancelled].into_iter().flatten().collect();
        all.iter()
            .enumerate()
            .find(|(i, word)| all[..*i].iter().any(|before| before.eq_ignore_ascii_case(word)))
            .map(|(_, word)| word.as_str())
    }
}

/// The beginning of the ID by which a case's ticket is found: `pitlane:CLUSTER:case-7`.
pub fn ticket_correlation_id(cluster: &str, case: CaseId) -> String {
    format!("pitlane:{cluster}:case-{case}")
}

/// Whether a cluster's name can be used in a correlation ID without escaping in any query language.
pub fn is_valid_in_correlation_id(cluster: &str) -> bool {
    let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    (1..=40).contains(&cluster.len()) && cluster.chars().all(plain)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unconfigured_status_is_unknown() {
        let words = TicketStatusNames::request_tracker_defaults();
        assert_eq!(words.parse_status("Resolved"), Some(WorkOrderStatus::Done));
        assert_eq!(words.parse_status("new"), Some(WorkOrderStatus::Open));
        assert_eq!(words.parse_status("waiting"), None);
    }

    #[test]
    fn a_status_name_listed_twice_is_found() {
        let mut words = TicketStatusNames::request_tracker_defaults();
        assert_eq!(words.find_duplicate_status_name(), None);
        words.cancelled.push("NEW".into());
        assert_eq!(words.find_duplicate_status_name(), Some("NEW"));
    }

    #[test]
    fn a_correlation_id_is_plain() {
        assert_eq!(ticket_correlation_id("lab", CaseId(7)), "pitlane:lab:case-7");
        assert!(is_valid_in_correlation_id("dc1.lab_2-a"));
        for bad in ["", "a b", "a'b", "a:b", "zürich"] {
            assert!(!is_valid_in_correlation_id(bad), "{bad}");
        }
    }
}
