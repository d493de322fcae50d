//! An update in place: a node installs harmless packages while its guests keep running, so it is not drained. It is not
//! to be confused with [`crate::case::InPlaceRepair`], in which a technician replaces a disk.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::{RoundNodePlan, RoundPlan};
use crate::case::{Case, Phase, PhaseName};
use crate::ids::{GuestId, NodeName};

/// The part of a node's work that exists only if the node is updated in place.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct InPlaceUpdate {
    /// The guests that ran on the node when the installation was requested, with their uptimes in seconds. A guest is
    /// removed once it has been reported as stopped.
    pub watched_guests: Vec<(GuestId, u64)>,
}

/// What the journal records about an update in place.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "step")]
pub enum InPlaceUpdateEvent {
    Begins,
    HealthChecksBegin,
    /// `runs_again` means that the guest was seen only after its restart, for example by HA.
    GuestStopped {
        guest: GuestId,
        name: String,
        runs_again: bool,
    },
    NodeDown,
    /// The node did not accept the installation because its packages had changed, so it is judged again.
    Postponed,
    /// A plan that drains the node was approved.
    BecomesDrain,
}

impl InPlaceUpdateEvent {
    pub(crate) fn started_phase(&self) -> Option<PhaseName> {
        match self {
            Self::Begins => Some(PhaseName::HandedOver),
            Self::HealthChecksBegin => Some(PhaseName::Proving),
            Self::Postponed | Self::BecomesDrain => Some(PhaseName::Preparing),
            Self::GuestStopped { .. } | Self::NodeDown => None,
        }
    }

    pub(crate) fn write_sentence(&self, f: &mut fmt::Formatter<'_>, node: &NodeName) -> fmt::Result {
        match self {
            Self::Begins => write!(f, "{node} is updated in place: its guests keep running on it."),
            Self::HealthChecksBegin => write!(f, "{node} has its packages; the health checks begin."),
            Self::GuestStopped { guest, name, runs_again } => {
                let what = if *runs_again { "restarted" } else { "stopped" };
                write!(f, "Guest {guest} ({name}) {what} while {node} installed packages.")
            }
            Self::NodeDown => write!(f, "{node} went down during its update in place, with its guests on it."),
            Self::Postponed => write!(f, "The packages of {node} changed before the installation began."),
            Self::BecomesDrain => write!(f, "{node} is not updated in place: the approved plan drains it."),
        }
    }
}

impl PhaseName {
    /// The name for people. "Handed over" means that the node is empty, which is untrue of an update in place.
    pub fn label_for_work(self, is_updated_in_place: bool) -> String {
        if self == Self::HandedOver && is_updated_in_place { "updating".to_owned() } else { self.label() }
    }
}

/// The warning that goes with an update in place once it has begun.
pub fn warn_of_guests_on_node(node: &NodeName) -> String {
    format!("{node} was not drained: its guests are still on it, so do not switch it off")
}

impl Case {
    /// The name of the case's phase for people.
    pub fn phase_label(&self) -> String {
        self.phase.name().label_for_work(self.is_updated_in_place())
    }

    /// Whether the case updates its node without a drain. Such a node never leaves service.
    pub fn is_updated_in_place(&self) -> bool {
        self.work.as_ref().is_some_and(|work| work.in_place.is_some())
    }

    /// Whether the case has its node out of service, or has begun to update it in place.
    pub fn is_working_on_node(&self) -> bool {
        let has_begun = matches!(self.phase, Phase::HandedOver { .. } | Phase::Proving { .. });
        self.is_holding_node() || (has_begun && self.is_updated_in_place())
    }

    /// Takes the case out of its round if it would update the node in place, because something else needs the node.
    pub fn give_up_update_in_place(&mut self) {
        self.work.take_if(|work| work.in_place.is_some());
    }
}

impl RoundPlan {
    /// The nodes that `approved` promises not to drain, and this plan drains. That approval does not cover them.
    pub fn nodes_newly_drained<'a>(&'a self, approved: &'a Self) -> BTreeSet<&'a NodeName> {
        approved.in_place.difference(&self.in_place).collect()
    }
}

impl RoundNodePlan {
    /// What a drain of the node would mean, even if it is planned in place.
    pub fn plan_with_drain(&self) -> &Self {
        self.alternative.as_deref().filter(|_| self.in_place).unwrap_or(self)
    }

    /// Makes this the plan for an update in place, or the plan with a drain. The other one is kept as the alternative.
    pub fn switch_to_in_place(&mut self, in_place: bool) {
        if self.in_place == in_place {
            return;
        }
        let other = self.alternative.take().map(|other| *other).unwrap_or_default();
        let packages = self.packages;
        let idle = self.idle;
        let runs_pitlane = self.runs_pitlane;
        let replaced = std::mem::replace(self, Self { in_place, packages, idle, runs_pitlane, ..other });
        self.alternative = Some(Box::new(replaced));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rounds::{RoundFile, RoundWork};

    #[test]
    fn a_node_that_keeps_its_guests_is_not_called_handed_over() {
        assert_eq!(PhaseName::HandedOver.label_for_work(true), "updating");
        assert_eq!(PhaseName::HandedOver.label_for_work(false), "handed over");
        assert_eq!(PhaseName::Proving.label_for_work(true), "verifying");
    }

    #[test]
    fn an_approval_in_place_does_not_cover_a_drain() {
        let file = RoundFile { in_place: true, ..RoundFile::new("december", RoundWork::Upgrade) };
        let keeping = |nodes: &[&str]| RoundPlan {
            in_place: nodes.iter().map(|node| NodeName::from(*node)).collect(),
            ..RoundPlan::default()
        };
        let both = keeping(&["pve1", "pve2"]);
        let one = keeping(&["pve1"]);
        assert_ne!(both.approval_hash(&file), one.approval_hash(&file));
        assert!(!both.covers_plan(&one, &file));
        assert!(one.covers_plan(&both, &file), "fewer drains need no new approval");
    }
}
