//! A failed node: what failed, how many guests are down, and the next step of the recovery.

use serde::{Deserialize, Serialize};

use crate::case::{Case, Handover, Phase};
use crate::ids::{GuestId, NodeName};
use crate::recovery::{AutomaticRecoveryStage, NodeAvailability, Outage};
use crate::text::words::{format_count, format_guest_ids};
use crate::time::Time;
use crate::turn_snapshot::TurnSnapshot;
use crate::wait::{DrainWait, Wait};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeFailure {
    pub cause: FailureCause,
    pub since: Time,
    /// The guests that ran before the failure and are not recovered yet.
    pub guests_down: usize,
    /// There is a recovery plan that is not closed. There is none if recovery is disabled.
    pub has_plan: bool,
    /// A person has seen the machine off, or its BMC or HA's watchdog proves that its guests do not run.
    pub proved_off: bool,
    /// An operator has begun the recovery. Customers and the status page are told only from then on.
    pub begun: bool,
    pub next_step: RecoveryStep,
    /// Refines the steps `Begin` and `RestoreGuests` if pitlane can bring the guests back itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub automatic: Option<AutomaticRecoveryStage>,
    /// The guests that are still down, but were skipped, singly or by closing the recovery.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_down: Vec<GuestId>,
    /// The guests that were taken from the offline node, if it has answered since.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub may_run_twice: Vec<GuestId>,
    /// The node itself has not failed: a failback has left the guests stopped on it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub caused_by_failback: bool,
    /// An operator has just had the offline node switched on.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_starting: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FailureCause {
    Offline,
    /// The node runs, but cannot use a storage of its guests.
    StorageLost,
    /// The node and its storage work again, but guests are still down.
    Gone,
}

/// The steps after a failure, in the order in which they are asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RecoveryStep {
    ProveOff,
    Begin,
    RestoreGuests,
    Repair,
}

impl NodeFailure {
    /// Finds the node's failure in its outage, or else in its case. `is_online` is `None` if the cluster cannot be read.
    pub(super) fn find(
        turn: &TurnSnapshot,
        node: &NodeName,
        case: Option<&Case>,
        is_online: Option<bool>,
    ) -> Option<Self> {
        let is_stranded = matches!(case, Some(Case { phase: Phase::Stranded { .. }, .. }));
        let is_current = |outage: &&Outage| {
            let has_guests_down = outage.guests_still_down().next().is_some();
            let is_seen_off = has_guests_down && outage.availability.power_off_confirmed_by().is_some();
            // Any other outage may be a dropout of a few seconds.
            let is_certain = outage.response.is_reported() || is_seen_off;
            (is_stranded || (is_certain && !outage.is_back_with_guests_running()))
                && (outage.is_cause_present() || has_guests_down)
        };
        let outage = turn.state.outages.iter().rev().filter(|outage| &outage.node == node).find(is_current);
        outage.map(|outage| Self::from_outage(outage, turn)).or_else(|| Self::from_case(case?, is_online))
    }

    fn from_outage(outage: &Outage, turn: &TurnSnapshot) -> Self {
        let (cause, proved_off) = match &outage.availability {
            NodeAvailability::Offline { seen_off_by, proof_journaled, .. } => {
                (FailureCause::Offline, *proof_journaled || seen_off_by.is_some())
            }
            NodeAvailability::Online if outage.storages.is_empty() => (FailureCause::Gone, false),
            NodeAvailability::Online => (FailureCause::StorageLost, false),
        };
        let guests_down = outage.guests_still_down().count();
        let begun = outage.response.was_begun();
        let takeover = turn.state.takeover_of_answering_node(outage);
        let may_run_twice: Vec<GuestId> = takeover.into_iter().flat_map(|one| &one.guests).copied().collect();
        let is_starting = may_run_twice.is_empty() && outage.is_node_starting(turn.observed.at);
        let next_step = match cause {
            _ if !may_run_twice.is_empty() => RecoveryStep::ProveOff,
            _ if guests_down == 0 => RecoveryStep::Repair,
            _ if is_starting => RecoveryStep::RestoreGuests,
            FailureCause::Offline if !proved_off => RecoveryStep::ProveOff,
            FailureCause::Offline | FailureCause::StorageLost if !begun => RecoveryStep::Begin,
            _ => RecoveryStep::RestoreGuests,
        };
        let has_plan = !outage.response.is_closed();
        let stage = turn.display.automatic_recoveries.get(&outage.node).copied();
        let automatic = stage.filter(|_| matches!(next_step, RecoveryStep::Begin | RecoveryStep::RestoreGuests));
        // An operator may have moved or deleted a skipped guest since.
        let cluster = turn.observed.pve.first.last_value();
        let is_on_node = |guest: &GuestId| {
            cluster.is_none_or(|cluster| cluster.guests.get(guest).is_some_and(|listed| listed.node == outage.node))
        };
        let left_down = outage.guests_left_down().filter(is_on_node).collect();
        Self {
            cause,
            since: outage.since,
            guests_down,
            has_plan,
            proved_off,
            begun,
            next_step,
            automatic,
            left_down,
            may_run_twice,
            caused_by_failback: outage.is_caused_by_failback(),
            is_starting,
        }
    }

    /// The failure as far as a case knows it. This is all that is known if recovery is disabled.
    fn from_case(case: &Case, is_online: Option<bool>) -> Option<Self> {
        let (since, next_step) = match &case.phase {
            Phase::Stranded { since, .. } => (*since, RecoveryStep::RestoreGuests),
            Phase::HandedOver { handover: Handover::Died { at }, .. } if is_online == Some(false) => {
                (*at, RecoveryStep::Repair)
            }
            _ => return None,
        };
        let (cause, guests_down) = match &case.wait {
            Some(Wait::Drain(DrainWait::StrandedGuests { guests })) => (FailureCause::Offline, guests.len()),
            Some(Wait::Drain(DrainWait::StorageLost { .. })) => (FailureCause::StorageLost, 0),
            _ => (FailureCause::Offline, 0),
        };
        Some(Self {
            cause,
            since,
            guests_down,
            has_plan: false,
            proved_off: false,
            begun: false,
            next_step,
            automatic: None,
            left_down: Vec::new(),
            may_run_twice: Vec::new(),
            caused_by_failback: false,
            is_starting: false,
        })
    }

    /// Whether somebody has to switch the machine off and read its serial number.
    pub fn awaits_power_off(&self) -> bool {
        self.next_step == RecoveryStep::ProveOff
    }

    /// Whether the guests are dealt with, so that only the machine or its storage is left to repair.
    pub fn only_repair_remains(&self) -> bool {
        self.next_step == RecoveryStep::Repair
    }

    /// A headline such as `pve3 has failed: 10 guests are down`.
    pub fn headline(&self, node: &NodeName) -> String {
        let cause = match self.cause {
            _ if self.is_starting => "is starting",
            FailureCause::Offline => "has failed",
            FailureCause::StorageLost => "has lost a storage",
            FailureCause::Gone if self.caused_by_failback => "works, but a failback went wrong",
            FailureCause::Gone => "is back",
        };
        match self.guests_down {
            0 => format!("{node} {cause}"),
            1 => format!("{node} {cause}: 1 guest is down"),
            down => format!("{node} {cause}: {} are down", format_count(down, "guest")),
        }
    }

    /// Whether the recovery was closed although guests are down. Beginning it opens it again.
    pub fn is_closed_with_guests_down(&self) -> bool {
        !self.has_plan && !self.left_down.is_empty()
    }

    /// The next step as a sentence without its full stop.
    pub fn describe_next_step(&self) -> String {
        if !self.may_run_twice.is_empty() {
            let guests = format_guest_ids(&self.may_run_twice);
            return format!(
                "It has answered although it counted as off, so {guests} may run twice. Unless you know that it has \
                 rebooted, switch it off at once, and read its serial number"
            );
        }
        if self.is_starting {
            return "It was switched on. Wait until it has joined the cluster".to_owned();
        }
        if self.left_down.is_empty() || !self.only_repair_remains() {
            return self.automatic.map_or_else(|| self.describe_manual_step(), describe_automatic_stage).to_owned();
        }
        let guests = format_guest_ids(&self.left_down);
        if self.has_plan {
            format!("Skipped and still down: {guests}. The repair is left")
        } else {
            format!("Its recovery is closed. Still down: {guests}. To reopen the recovery, begin it")
        }
    }

    fn describe_manual_step(&self) -> &'static str {
        match self.next_step {
            RecoveryStep::ProveOff => "First make sure that it is off. Switch it off, and read its serial number",
            RecoveryStep::Begin => "Begin the recovery, which opens its case",
            RecoveryStep::RestoreGuests if self.caused_by_failback => "Read its task log, and start the stopped guests",
            RecoveryStep::RestoreGuests if self.has_plan => "Bring its guests back as the recovery plan says",
            RecoveryStep::RestoreGuests => "Make sure that its guests do not run there, then start them on other nodes",
            RecoveryStep::Repair => "No guest waits for its recovery any more; the repair is left",
        }
    }
}

fn describe_automatic_stage(stage: AutomaticRecoveryStage) -> &'static str {
    match stage {
        AutomaticRecoveryStage::AwaitsApproval => {
            "Read the recovery plan and approve it; pitlane then brings the guests back"
        }
        AutomaticRecoveryStage::AtWork => "The plan is approved, and pitlane is bringing the guests back",
        AutomaticRecoveryStage::HeldBack => {
            "The plan is approved, but pitlane is held back; the recovery plan says why"
        }
        AutomaticRecoveryStage::NeedsOperator => "Guests need you; the recovery plan says what to do for each",
    }
}
