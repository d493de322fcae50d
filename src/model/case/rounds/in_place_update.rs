//! An update in place: a node installs harmless packages while its guests keep running, so it is not drained. It is not
//! to be confused with [`super::super::InPlaceRepair`], in which a technician replaces a part.

use serde::{Deserialize, Serialize};

use super::super::{Case, Phase, PhaseName};
use crate::ids::GuestId;

/// The part of a node's work that exists only if the node is updated in place.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct InPlaceUpdate {
    /// The guests that ran on the node when the installation was requested, with their uptimes in seconds. A guest is
    /// removed once it has been reported as stopped.
    pub watched_guests: Vec<(GuestId, u64)>,
}

impl PhaseName {
    /// The name for people. "Handed over" means that the node is empty, which is untrue of an update in place.
    pub fn label_for_work(self, is_updated_in_place: bool) -> String {
        if self == Self::HandedOver && is_updated_in_place { "updating".to_owned() } else { self.label() }
    }
}

impl Case {
    /// The name of the case's phase for people.
    pub fn phase_label(&self) -> String {
        self.phase.name().label_for_work(self.is_updated_in_place())
    }

    /// Whether the case updates its node without a drain. Such a node never leaves service.
    pub fn is_updated_in_place(&self) -> bool {
        self.work.as_ref().is_some_and(|work| work.in_place_update.is_some())
    }

    /// Whether the case has its node out of service, or has begun to update it in place.
    pub fn is_working_on_node(&self) -> bool {
        let has_begun = matches!(self.phase, Phase::HandedOver { .. } | Phase::Proving { .. });
        self.is_holding_node() || (has_begun && self.is_updated_in_place())
    }

    /// Takes the case out of its round if it would update the node in place, because something else needs the node.
    pub fn give_up_update_in_place(&mut self) {
        self.work.take_if(|work| work.in_place_update.is_some());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_keeps_its_guests_is_not_called_handed_over() {
        assert_eq!(PhaseName::HandedOver.label_for_work(true), "updating");
        assert_eq!(PhaseName::HandedOver.label_for_work(false), "handed over");
        assert_eq!(PhaseName::Proving.label_for_work(true), "verifying");
    }
}
