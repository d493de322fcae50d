//! The stop of a whole cluster for power work, and its start. One record holds everything that is owed, so the start
//! works from any phase, and after pitlane's own host was off.

mod by_hand;
mod call;
mod order;
mod plan;
mod scope;

use std::collections::{BTreeMap, BTreeSet};

pub use call::StopAction;
pub use order::{ClusterRequest, DEADLINE_MAX, DEADLINE_MIN, NODE_OFF_TIME, StopDeadline, StopOptions, StopOrder};
pub use plan::StopPlan;
pub use scope::{NeededUntil, SHUTDOWN_TIME_DEFAULT, StartDebt, StartRank, StopGuest, StopNode, StopScope, TimeShare};
use serde::{Deserialize, Serialize};

use crate::call::{CallAction, CallAttempt};
use crate::ids::{GuestId, HostName, NodeName, Person};
use crate::proof::PowerOffProof;
use crate::record::Record;
use crate::time::Time;
use crate::wait::{ApprovalWait, Wait};

/// A cluster has at most one, which only the turn writes. After the start it keeps the result, until the next stop.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClusterStop {
    /// The order that began it.
    pub order: StopOrder,
    /// Who has added to that order, or had ordered a stop that this one took over.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub also_ordered_by: BTreeSet<Person>,
    pub phase: StopPhase,
    pub phase_since: Time,
    /// When a turn last worked on the stop, to within a minute.
    pub advanced_at: Time,
    /// Whether any order has asked for the nodes to be switched off.
    pub powers_off: bool,
    /// The earliest deadline of any order.
    pub deadline: Option<StopDeadline>,
    pub scope: StopScope,
    /// The hosts on which pitlane has to clear `noout`.
    pub owed_noout: BTreeSet<HostName>,
    pub owes_arming_ha: bool,
    /// The last attempt of each action, by [`CallAction::key`].
    pub attempts: BTreeMap<String, CallAttempt>,
    pub wait: Option<Wait>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "name")]
pub enum StopPhase {
    /// HA is disarmed, `noout` is set, and the guests are shut down.
    Stopping {
        /// Since when no node has run a guest.
        idle_since: Option<Time>,
    },
    PoweringOff {
        /// HA could not be disarmed. It would fence the nodes that go first, so none waits for another.
        is_all_at_once: bool,
    },
    /// pitlane takes nothing further down. If the power must not be cut, the wait says why.
    Stopped,
    /// The stop did not end, and goes on only with a new order.
    Interrupted {
        /// `None` if the cause is that pitlane did not work on the stop for too long.
        rebooted_node: Option<NodeName>,
    },
    Starting {
        /// The nodes that are not waited for.
        without: BTreeSet<NodeName>,
        ceph_active_since: Option<Time>,
    },
    Started,
}

impl ClusterStop {
    /// Whether the cluster is not yet started again. pitlane does no other work meanwhile.
    pub fn is_in_force(&self) -> bool {
        self.phase != StopPhase::Started
    }

    /// Whether guests or nodes are being taken down.
    pub fn is_going_down(&self) -> bool {
        matches!(self.phase, StopPhase::Stopping { .. } | StopPhase::PoweringOff { .. })
    }

    pub fn is_paused(&self) -> bool {
        matches!(self.wait, Some(Wait::Approval(ApprovalWait::Paused { .. })))
    }

    /// Who wants the cluster to stay stopped. An order to start ends that for all.
    pub fn ordered_by(&self) -> BTreeSet<Person> {
        if matches!(self.phase, StopPhase::Starting { .. } | StopPhase::Started) {
            return BTreeSet::new();
        }
        self.also_ordered_by.iter().chain([&self.order.by]).cloned().collect()
    }

    /// After a power failure nobody may be there to order the start. A stop that has another reason too outlasts the boot.
    pub fn disarming(&self) -> StopAction {
        let has_one_reason = self.also_ordered_by.iter().all(|person| *person == self.order.by);
        StopAction::DisarmHa { until_boot: self.order.options.within.is_some() && has_one_reason }
    }

    /// # Errors
    /// The nodes that may still be at work.
    pub fn prove_power_off(&self) -> Result<PowerOffProof, Vec<NodeName>> {
        let evidence = self.scope.nodes.iter().map(|(name, node)| (name, node.evidence));
        PowerOffProof::from_evidence(evidence, self.powers_off)
    }

    /// Whether the guest is left running, for its node to shut it down.
    pub fn is_kept_running(&self, id: GuestId) -> bool {
        self.scope.is_kept_running(id, self.powers_off)
    }

    pub fn last_attempt(&self, action: &StopAction) -> Option<&CallAttempt> {
        self.attempts.get(&action.key())
    }

    /// The guests that ran before the stop and that the start has given up, each with the reason.
    pub fn guests_left_off(&self) -> impl Iterator<Item = (GuestId, &str)> {
        self.scope.guests.iter().filter_map(|(id, guest)| match &guest.debt {
            StartDebt::GivenUp { why } => Some((*id, why.as_str())),
            StartDebt::None | StartDebt::Owed | StartDebt::Paid { .. } => None,
        })
    }
}

impl Record for ClusterStop {
    const KIND: &'static str = "cluster-stop";

    fn key(&self) -> String {
        "current".to_owned()
    }
}
