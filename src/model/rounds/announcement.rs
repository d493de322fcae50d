//! A round's announcement: one maintenance on the status page, and one correspondence with each customer.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{Round, RoundNode};
use crate::case::Case;
use crate::ids::{CaseId, GuestId};
use crate::time::Time;

/// What a round remembers about its announcement. It names no customer, because every role can read a round.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoundAnnouncement {
    /// A case number that no case gets. Letters, answers, links and the public maintenance are stored under it.
    pub number: CaseId,
    /// When an operator allowed the round to proceed although some customers had not answered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waived_at: Option<Time>,
    /// Interrupted guests without a known owner, which hold the round up.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unowned: Vec<GuestId>,
    /// Such guests for which an operator has allowed the round to proceed.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub waived_guests: BTreeSet<GuestId>,
}

impl RoundAnnouncement {
    pub fn new(number: CaseId) -> Self {
        Self { number, waived_at: None, unowned: Vec::new(), waived_guests: BTreeSet::new() }
    }
}

impl Round {
    pub fn announcement_number(&self) -> Option<CaseId> {
        self.announcement.as_ref().map(|announcement| announcement.number)
    }

    /// The round's announcement, if it stands for this case of the round. A case speaks for itself if it has become a
    /// repair, has a date of its own, is an emergency in a round that was never announced, or has already published a
    /// maintenance.
    pub fn announcement_for_case(&self, case: &Case, has_own_maintenance: bool) -> Option<&RoundAnnouncement> {
        let is_surprise = case.schedule.emergency && self.date.is_none();
        let speaks_for_itself = case.schedule.date.is_some() || is_surprise || has_own_maintenance;
        self.announcement.as_ref().filter(|_| case.belongs_to_round() && !speaks_for_itself)
    }

    /// The remaining nodes whose guests will move. The other nodes disturb nobody.
    pub fn nodes_to_drain(&self) -> impl Iterator<Item = &RoundNode> {
        self.remaining_nodes().filter(|entry| entry.plan.as_ref().is_some_and(|plan| !plan.idle && !plan.in_place))
    }
}
