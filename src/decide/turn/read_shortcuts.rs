//! What a turn may leave unread while guests migrate, so that a free slot is refilled at once.
//!
//! A decision on such an observation is a draft. The loop reads what the draft acts on, and decides again. If the draft
//! does more than continue the migrations, the loop reads everything.

use std::collections::BTreeSet;

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::observed::GuestKind;
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::state::StoredState;
use pitlane_model::step::StepAction;
use pitlane_model::wait::{DrainWait, FlagWait, MaintenanceWait, Wait};

use super::DecidedTurn;
use crate::view::LastReading;

/// The default takes no shortcut.
#[derive(Debug, Default)]
pub struct ReadShortcuts {
    /// The nodes whose cases only wait for migrations, or for a flag to take effect.
    migrating_nodes: BTreeSet<NodeName>,
    /// The guests of those cases that have yet to arrive. On the way home, only HA's guests count.
    guests_to_place: BTreeSet<GuestId>,
    /// The nodes that are verified or get their guests back. Their backups are not listed.
    pub returning_nodes: BTreeSet<NodeName>,
    /// The nodes of which nobody asks in this turn whether they may stop.
    pub unjudged_nodes: BTreeSet<NodeName>,
    /// The nodes with any other work. Their guests are read in every turn.
    pub fully_read_nodes: BTreeSet<NodeName>,
    /// The guests that such work owes.
    pub fully_read_guests: BTreeSet<GuestId>,
    /// A reading of Ceph that is a few seconds old will do.
    pub may_reuse_ceph: bool,
}

/// What has to be read before a decision may be stored.
#[derive(Debug, PartialEq, Eq)]
pub enum Rereading {
    Nothing,
    Guests(BTreeSet<GuestId>),
    Everything,
}

impl ReadShortcuts {
    /// `is_work_advancing` says that a task runs or a step has just succeeded. Work that stands still is read in full,
    /// because it may wait for any fact.
    pub fn for_turn(state: &StoredState, read_plan: &ReadPlan, is_work_advancing: bool) -> Self {
        if !state.requests.is_empty() {
            return Self::default();
        }

        let mut shortcuts = Self::default();
        let mut judged_nodes: BTreeSet<_> =
            read_plan.surveys.iter().chain(read_plan.software.keys()).cloned().collect();
        let mut awaits_ceph = false;
        for case in state.cases.iter().filter(|case| read_plan.nodes.contains(&case.node)) {
            judged_nodes.insert(case.node.clone());
            awaits_ceph |= matches!(case.wait, Some(Wait::Flag(_)));
            if is_returning(case) {
                shortcuts.returning_nodes.insert(case.node.clone());
            }
            if is_work_advancing && is_only_migrating(case) && !is_last_guest_leaving(case) {
                shortcuts.migrating_nodes.insert(case.node.clone());
                shortcuts.guests_to_place.extend(list_guests_to_place(case));
            } else {
                shortcuts.fully_read_guests.extend(case.owed.guests.keys());
            }
        }

        shortcuts.fully_read_nodes = &judged_nodes - &shortcuts.migrating_nodes;
        shortcuts.unjudged_nodes = &read_plan.nodes - &(&shortcuts.fully_read_nodes - &shortcuts.returning_nodes);
        shortcuts.may_reuse_ceph = shortcuts.may_skip_helper() && !awaits_ceph;
        shortcuts
    }

    /// The shortcuts that remain after these have proved too many. Those of a return go last.
    #[must_use]
    pub fn reduced(&self, state: &StoredState, read_plan: &ReadPlan) -> Self {
        if self.may_reuse_guests() { Self::for_turn(state, read_plan, false) } else { Self::default() }
    }

    pub fn may_reuse_guests(&self) -> bool {
        !self.migrating_nodes.is_empty()
    }

    /// Only a verdict, a flag and a hand-over need the helper's status.
    pub fn may_skip_helper(&self) -> bool {
        self.may_reuse_guests() && self.fully_read_nodes.is_empty()
    }

    /// Whether the members' services may decide anything. A VM without HA and firewall relies on none of them.
    pub fn needs_services(&self, previous: &Observed) -> bool {
        let relies_on_services = |id: &GuestId| {
            let guest = previous.pve.first.last_known("the services are read").and_then(|list| list.guests.get(id));
            let detail = previous.pve.guests.get(id).and_then(|seen| seen.last_known("the services are read"));
            guest.is_none_or(|guest| guest.ha || guest.kind == GuestKind::Lxc)
                || detail.is_none_or(|detail| detail.requirements.uses_firewall)
        };
        !self.may_skip_helper() || self.guests_to_place.iter().any(relies_on_services)
    }

    /// `observed` was read with these shortcuts, and `draft` was decided on it.
    pub fn find_rereading(&self, state: &StoredState, observed: &Observed, draft: &DecidedTurn) -> Rereading {
        if !self.is_enough_for(draft) {
            return Rereading::Everything;
        }

        let steps = draft.decision.steps.iter();
        let mut guests: BTreeSet<GuestId> =
            steps.filter_map(|step| step.action.guest_task()).map(|(id, _)| id).collect();
        for stored in state.cases.iter().filter(|case| self.migrating_nodes.contains(&case.node)) {
            let Some(changed) = draft.decision.cases.iter().find(|case| case.id == stored.id) else { continue };
            guests.extend(observed.reused_guests.iter().filter(|id| has_record_changed(**id, stored, changed)));
        }

        guests.retain(|id| observed.reused_guests.contains(id));
        if guests.is_empty() { Rereading::Nothing } else { Rereading::Guests(guests) }
    }

    fn is_enough_for(&self, DecidedTurn { decision, actions }: &DecidedTurn) -> bool {
        let continues = |case: &Case| {
            if self.migrating_nodes.contains(&case.node) && !is_only_migrating(case) {
                return false;
            }
            !self.returning_nodes.contains(&case.node) || is_returning(case) || !case.is_open()
        };
        let only_migrates = decision
            .steps
            .iter()
            .all(|step| matches!(step.action, StepAction::Migrate { .. } | StepAction::Silence { .. }))
            && actions.power_calls.is_empty()
            && actions.restore_calls.is_empty()
            && actions.work_calls.is_empty();

        decision.cases.iter().all(continues) && (only_migrates || self.migrating_nodes.is_empty())
    }
}

fn is_returning(case: &Case) -> bool {
    matches!(case.phase, Phase::Proving { .. } | Phase::GivingBack { .. })
}

fn list_guests_to_place(case: &Case) -> impl Iterator<Item = GuestId> {
    let is_unplaced = move |debt: &GuestDebt| {
        if is_returning(case) { debt.ha } else { !matches!(debt.at, GuestLocation::Away { .. }) }
    };
    case.owed.guests_to_return().filter(move |(_, debt)| is_unplaced(debt)).map(|(id, _)| id)
}

fn is_only_migrating(case: &Case) -> bool {
    let is_ordinary_wait = matches!(
        case.wait,
        Some(
            Wait::Drain(
                DrainWait::GuestsStillOnNode { .. }
                    | DrainWait::FirstMoves { .. }
                    | DrainWait::GuestMoving { .. }
                    | DrainWait::GuestsNotHome { .. }
            ) | Wait::Maintenance(MaintenanceWait::MaintenancePending | MaintenanceWait::MaintenanceStillOn)
                | Wait::Flag(FlagWait::NooutPending { .. })
        )
    );
    is_ordinary_wait
        && case.in_place.is_none()
        && matches!(case.phase, Phase::Draining { .. } | Phase::GivingBack { .. })
}

/// The next turn may hand the node over, which needs every reading anyway.
fn is_last_guest_leaving(case: &Case) -> bool {
    let remaining = case
        .owed
        .guests
        .values()
        .filter(|debt| matches!(debt.at, GuestLocation::OnNode | GuestLocation::Leaving { .. }));
    matches!(case.phase, Phase::Draining { .. }) && remaining.count() <= 1
}

fn has_record_changed(guest: GuestId, stored: &Case, changed: &Case) -> bool {
    let before = stored.owed.guests.get(&guest);
    let after = changed.owed.guests.get(&guest);
    // That HA sends a guest on its way is known from HA's status alone.
    let is_sent_by_ha = before.zip(after).is_some_and(|(before, after)| {
        after.ha
            && matches!(after.at, GuestLocation::Leaving { .. } | GuestLocation::Returning { .. })
            && *after == GuestDebt { at: after.at.clone(), ..before.clone() }
    });

    (before != after && !is_sent_by_ha) || stored.owed.unhealthy.get(&guest) != changed.owed.unhealthy.get(&guest)
}
