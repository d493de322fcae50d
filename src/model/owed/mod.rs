//! The changes that pitlane made to the cluster and has to undo.
//!
//! A debt is stored before the step that makes the change runs, in the same commit as that step. If pitlane crashes
//! after the commit, the change may or may not have been made. The next turn handles both possibilities.
//!
//! A setting that somebody else made earlier is never a debt, so pitlane never clears it.

mod guest_failures;
pub mod undo_commands;

use std::collections::{BTreeMap, BTreeSet};

pub use guest_failures::{FailedArrival, FailedMigrations, GuestProblem, ReportedGuest, UnhealthyGuest};
use serde::{Deserialize, Serialize};

use super::alert::silence::DesiredSilence;
use super::fault::FaultKey;
use super::ids::{GuestId, HostName, NodeName, TicketRef, Upid};
use super::json::pairs;
use super::observed::{GuestKind, LocateTarget, PowerState};
use super::step::StepId;
use super::time::Time;

/// Everything one case owes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Owed {
    pub maintenance: Option<Debt>,
    pub noout: Option<(HostName, Debt)>,
    pub guests: BTreeMap<GuestId, GuestDebt>,
    pub work_order: Option<WorkOrderDebt>,
    /// Locate LEDs that pitlane switched on.
    #[serde(default, with = "pairs")]
    pub locate: BTreeMap<LocateTarget, Debt>,
    /// pitlane's silence in Alertmanager.
    #[serde(default)]
    pub silence: Option<Box<SilenceDebt>>,
    /// The failed migrations of each guest.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub tries: BTreeMap<GuestId, FailedMigrations>,
    /// Guests that were running before the case and are not running now.
    #[serde(rename = "ill", default, skip_serializing_if = "BTreeMap::is_empty")]
    pub unhealthy: BTreeMap<GuestId, UnhealthyGuest>,
    /// Guests that pitlane shut down and that were then seen running, such as those that their node starts at boot.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub running_again: BTreeSet<GuestId>,
    /// The node's guests that were off when the drain began. Its boot may start them, and they are shut down again.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub stopped_guests: BTreeMap<GuestId, StoppedGuest>,
    /// HA guests that HA's rules keep from returning by themselves, such as those that are kept together.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub held_by_ha_rules: BTreeSet<GuestId>,
    /// For each step that an operator asked to retry, the number of earlier attempts that are disregarded.
    #[serde(rename = "forgiven", default, skip_serializing_if = "BTreeMap::is_empty")]
    pub disregarded_attempts: BTreeMap<StepId, u32>,
    /// The other nodes that are unreachable during `GivingBack`, each with the time since which it has not answered. A
    /// node is tracked only if a moved guest is on it or has to return to it.
    #[serde(rename = "silent", default, skip_serializing_if = "BTreeMap::is_empty")]
    pub unreachable_nodes: BTreeMap<NodeName, Time>,
    /// Nodes to which every migration of this case has failed. A new plan avoids them if it can.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub failed_targets: BTreeSet<NodeName>,
    /// Guests that crashed or hung in a move, even if they run again.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub failed_arrivals: BTreeMap<GuestId, FailedArrival>,
    /// VMs that were paused when they were last seen away from home.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub paused_before_return: BTreeSet<GuestId>,
    /// The present nodes of guests that others have moved. Their debts keep the earlier node, whose tasks tell the
    /// return who moved or stopped them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub found_elsewhere: BTreeMap<GuestId, NodeName>,
    /// For each guest, the last backup job that the journal says it may miss.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub backups_at_risk: BTreeMap<GuestId, Upid>,
    /// Set if the case's node went offline or rebooted during `GivingBack`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recheck: Option<NodeRecheck>,
    /// A person has undone the drain after the hand-over, so no flag is set again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_undone_by_hand: bool,
    /// When the case was aborted, if that was before `GivingBack` began.
    #[serde(rename = "aborted_at", default, skip_serializing_if = "Option::is_none")]
    pub abort_before_giving_back: Option<Time>,
}

/// The state of a guest that has to be off after the case.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StoppedGuest {
    Off,
    StartedByBoot,
}

/// The health checks that a node has to pass again before more guests return to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeRecheck {
    DueSince(Time),
    PassingSince(Time),
    PassedAt(Time),
}

/// A setting that pitlane holds and has to release.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Debt {
    pub since: Time,
    pub reason: String,
    /// The time at which the setting counts as overdue if pitlane still holds it.
    pub alarm_at: Time,
    /// The setting was observed in the cluster at least once. Otherwise it may never have been made.
    pub seen: bool,
    /// True if one of pitlane's attempts to make the setting may have taken effect. If this is false and the setting
    /// appears, somebody else made it.
    #[serde(default)]
    pub unsure: bool,
}

/// A guest that has to be returned to its home node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestDebt {
    pub name: String,
    pub kind: GuestKind,
    pub home: NodeName,
    /// The power state before the case, which is to be restored.
    #[serde(rename = "was")]
    pub power_to_restore: PowerState,
    pub ha: bool,
    /// The guest uses `cpu: host`, so it can migrate live only to a node with the same CPU features.
    #[serde(rename = "native", default)]
    pub uses_host_cpu: bool,
    /// The guest's failback is off, so HA leaves it where maintenance mode put it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub no_failback: bool,
    /// The guest's original home node, to which it finally returns. It is set only if another case had moved the guest
    /// to `home` before this case began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_home: Option<NodeName>,
    pub at: GuestLocation,
    /// How long the guest has been missing from every member's list without interruption. `None` if the guest is
    /// listed, or if it is unknown whether it is listed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing: Option<GuestAbsence>,
}

/// Since when no member has listed a guest, and in how many observations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestAbsence {
    pub since: Time,
    pub looks: u32,
}

/// The last observed location of an owed guest.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "is")]
pub enum GuestLocation {
    #[serde(rename = "aboard")]
    OnNode,
    Leaving {
        to: Option<NodeName>,
        since: Time,
    },
    Away {
        node: NodeName,
    },
    /// The guest was shut down on its own node.
    ShutDown,
    Returning {
        from: NodeName,
        since: Time,
    },
    Home,
    /// The guest cannot return. This is a warning in the report and does not fail the case.
    Stays {
        node: Option<NodeName>,
        why: String,
    },
}

impl GuestLocation {
    /// Whether pitlane has shut the guest down on its own node, or is about to.
    pub fn is_shut_down_by_plan(&self) -> bool {
        matches!(self, Self::ShutDown | Self::Leaving { to: None, .. })
    }
}

/// A work order that has to be closed before the case ends.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkOrderDebt {
    pub since: Time,
    /// The number of the attempt at the work. It starts at 1 and increases each time the work order is reopened.
    pub round: u32,
    pub ticket: Option<TicketRef>,
    /// Why the work order was last reopened.
    #[serde(default)]
    pub why: String,
    /// The work went back to the technician last because the repair had failed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_repair_failed: bool,
    /// The last warning added to the work order, unless it was withdrawn. `warned` counts all warnings.
    #[serde(default)]
    pub warning: Option<String>,
    #[serde(default)]
    pub warned: u32,
    /// Faults that the work order names.
    #[serde(rename = "names", default)]
    pub mentioned_faults: BTreeSet<FaultKey>,
}

impl WorkOrderDebt {
    /// Records that the work order is reopened because the work was not completed.
    pub fn record_reopening(&mut self, reason: &str) {
        self.round += 1;
        reason.clone_into(&mut self.why);
        self.has_repair_failed = false;
    }
}

impl GuestDebt {
    pub fn is_settled(&self) -> bool {
        matches!(self.at, GuestLocation::Home | GuestLocation::Stays { .. })
    }
}

impl Owed {
    /// Where the guest was last seen, for display and for printed commands.
    pub fn present_location(&self, id: GuestId, debt: &GuestDebt) -> GuestLocation {
        match (self.found_elsewhere.get(&id), &debt.at) {
            (Some(node), _) if *node == debt.home => GuestLocation::Home,
            (Some(node), GuestLocation::Stays { why, .. }) => {
                GuestLocation::Stays { node: Some(node.clone()), why: why.clone() }
            }
            (Some(node), _) => GuestLocation::Away { node: node.clone() },
            (None, GuestLocation::Away { .. }) => debt.at.clone(),
            (None, _) if self.running_again.contains(&id) => GuestLocation::Home,
            (None, recorded) => recorded.clone(),
        }
    }

    pub fn is_settled(&self) -> bool {
        self.work_order.is_none() && self.is_settled_except_work_order()
    }

    /// Whether nothing is owed, apart from the work order.
    pub fn is_settled_except_work_order(&self) -> bool {
        self.maintenance.is_none()
            && self.noout.is_none()
            && self.locate.is_empty()
            && self.silence.as_ref().is_none_or(|silence| silence.left)
            && self.guests.values().all(GuestDebt::is_settled)
    }

    /// The number of guests that will not return to their home node.
    pub fn count_guests_not_returning_home(&self) -> usize {
        self.guests.values().filter(|debt| matches!(debt.at, GuestLocation::Stays { .. })).count()
    }

    /// The guests that still have to return to their home node.
    pub fn guests_to_return(&self) -> impl Iterator<Item = (GuestId, &GuestDebt)> {
        self.guests.iter().filter(|(_, debt)| !debt.is_settled()).map(|(id, debt)| (*id, debt))
    }
}

/// A silence that pitlane has requested and has to end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SilenceDebt {
    pub debt: Debt,
    /// The silence as it was requested, regardless of later configuration changes.
    pub silence: DesiredSilence,
    /// The latest end time that pitlane has ever requested for the silence. After that time the silence is known to
    /// have expired, even if Alertmanager cannot be read.
    pub until: Time,
    /// Alertmanager's ID for the silence, once it has been observed.
    pub id: Option<String>,
    /// The end that Alertmanager last reported.
    pub shown_until: Option<Time>,
    /// The journal already records that the silence cannot be set.
    #[serde(rename = "told")]
    pub is_failure_journaled: bool,
    /// A person ended or edited the silence, so pitlane neither sets it again nor ends it.
    pub left: bool,
}
