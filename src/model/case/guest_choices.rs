//! What a person has chosen for the guests of one drain.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{Case, CaseEnding, Phase};
use crate::ids::{GuestId, Person};
use crate::message::{Message, message, name_guests};
use crate::observed::PowerState;
use crate::owed::{GuestDebt, GuestLocation};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestChoices {
    /// The guests that are shut down instead of moved, and started again at the return.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub shut_down: BTreeSet<GuestId>,
    /// Who wants the moved guests to stay where they are when the node returns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub left_by: Option<Person>,
}

impl GuestChoices {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl Case {
    /// Whether the work is done and the node is on its way back, so that its guests can still be left where they are.
    pub fn is_reported_done(&self) -> bool {
        matches!(
            self.phase,
            Phase::HandedOver { claim: Some(_), cancelled: None, .. }
                | Phase::Proving { cancelled: None, .. }
                | Phase::GivingBack { why: CaseEnding::Returned, .. }
        )
    }

    /// Names the guests that return even if a person chooses to leave the guests, because HA moves them.
    pub fn describe_guests_that_ha_returns(&self) -> Option<Message> {
        let is_returned_by_ha = |(id, debt): &(GuestId, &GuestDebt)| {
            debt.ha
                && debt.power_to_restore == PowerState::Running
                && !debt.no_failback
                && !self.owed.held_by_ha_rules.contains(id)
                && matches!(debt.at, GuestLocation::Away { .. } | GuestLocation::Returning { .. })
        };
        let guests: Vec<GuestId> = self.owed.guests_to_return().filter(is_returned_by_ha).map(|(id, _)| id).collect();
        if guests.is_empty() {
            return None;
        }

        Some(message!(
            "HA moves {} back to {} by itself. To prevent that, turn off failback in Proxmox's HA settings before the \
             health checks end.",
            name_guests(&guests),
            self.node
        ))
    }
}
