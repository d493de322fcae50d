//! What a person has chosen for the guests of one drain.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{Case, CaseEnding, Phase};
use crate::ids::{GuestId, NodeName, Person};
use crate::message::{Message, message, name_guests};
use crate::observed::{GuestKind, PowerState};
use crate::owed::{GuestDebt, GuestLocation};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestChoices {
    /// The guests that are shut down instead of moved, and started again at the return.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub shut_down: BTreeSet<GuestId>,
    /// Who wants the moved guests to stay where they are when the node returns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub left_by: Option<Person>,
    /// Who wants that for the running containers only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub containers_left_by: Option<Person>,
    /// Whether each running container could be left where it has arrived. It is judged during the drain, which has the
    /// readings for it, although the choice may come later.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub moved_containers: BTreeMap<GuestId, MovedContainer>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MovedContainer {
    pub node: NodeName,
    pub state: MovedContainerState,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MovedContainerState {
    MayStay,
    /// Why it must not stay.
    TiedToHome(String),
    Left,
    /// It was to be left, and the journal says why it is not.
    Returns,
}

impl GuestChoices {
    /// The containers that were left by choice, each with its new node.
    pub fn left_containers(&self) -> impl Iterator<Item = (GuestId, &NodeName)> + Clone {
        let left = self.moved_containers.iter().filter(|(_, moved)| moved.state == MovedContainerState::Left);
        left.map(|(id, moved)| (*id, &moved.node))
    }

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

    /// Names the guests that return even if a person chooses to leave the guests, because HA moves them. `kind` limits
    /// them to VMs or containers.
    pub fn describe_guests_that_ha_returns(&self, kind: Option<GuestKind>) -> Option<Message> {
        let is_returned_by_ha = |(id, debt): &(GuestId, &GuestDebt)| {
            debt.ha
                && kind.is_none_or(|kind| kind == debt.kind)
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
