//! What a turn may leave unread, so that a free slot is refilled at once and the nodes are asked little.
//!
//! A decision on such an observation is a draft. The loop reads what the draft acts on, and decides again. If the draft
//! does more than continue the migrations or the soak, the loop reads everything. The architecture page lists the
//! shortcuts, and `src/stories/shortcut_judge.rs` compares their decisions with those on a full reading.

use std::collections::BTreeSet;

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::observed::GuestKind;
use pitlane_model::on_off::OnOff;
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::rules::Rules;
use pitlane_model::state::StoredState;
use pitlane_model::step::{StepAction, StepId};
use pitlane_model::step_key::StepKey;
use pitlane_model::time::Time;
use pitlane_model::wait::{DrainWait, FlagWait, GuestWait, MaintenanceWait, RepairWait, Wait};

use super::DecidedTurn;
use crate::gate::ClearedActions;
use crate::view::LastReading;

/// The default takes no shortcut.
#[derive(Debug, Default)]
pub struct ReadShortcuts {
    /// The nodes whose cases only wait for migrations, or for a flag to take effect.
    migrating_nodes: BTreeSet<NodeName>,
    /// The guests that have yet to arrive, if all work only waits for migrations. On the way home, only HA's guests
    /// count.
    guests_to_place: Option<BTreeSet<GuestId>>,
    soaking_nodes: BTreeSet<NodeName>,
    /// The nodes that are out of service, and were offline at the last reading.
    offline_nodes: BTreeSet<NodeName>,
    /// The nodes that are verified or get their guests back. Their backups are not listed.
    pub returning_nodes: BTreeSet<NodeName>,
    /// The nodes of which nobody asks in this turn whether they may stop.
    pub unjudged_nodes: BTreeSet<NodeName>,
    /// The nodes with any other work. Their guests are read in every turn.
    pub fully_read_nodes: BTreeSet<NodeName>,
    /// The guests that such work owes.
    pub fully_read_guests: BTreeSet<GuestId>,
    /// The last reading of Ceph will do, up to [`crate::CEPH_REUSED_FOR`].
    pub may_reuse_ceph: bool,
    /// No verdict is due, so the helper's last status will do.
    pub may_reuse_helper: bool,
}

/// What has to be read before a decision may be stored.
#[derive(Debug, PartialEq, Eq)]
pub enum Rereading {
    Nothing,
    Guests(BTreeSet<GuestId>),
    Everything,
}

impl ReadShortcuts {
    /// `is_work_advancing` says that a task runs, a step has just succeeded, or a guest is about to show life. Work that stands still is read in full,
    /// because it may wait for any fact.
    pub fn for_turn(
        state: &StoredState,
        read_plan: &ReadPlan,
        previous: &Observed,
        is_work_advancing: bool,
        now: Time,
    ) -> Self {
        let cases: Vec<&Case> = state.cases.iter().filter(|case| read_plan.nodes.contains(&case.node)).collect();
        if !state.requests.is_empty() || cases.is_empty() {
            return Self::default();
        }

        let mut shortcuts = Self::default();
        for case in &cases {
            shortcuts.classify_case(case, previous, is_work_advancing, now);
        }

        let nodes_of_cases: BTreeSet<NodeName> = cases.iter().map(|case| case.node.clone()).collect();
        let other_nodes = read_plan.surveys.iter().chain(read_plan.software.keys());
        let judged_nodes: BTreeSet<NodeName> = other_nodes.chain(&nodes_of_cases).cloned().collect();
        shortcuts.fully_read_nodes = &judged_nodes - &shortcuts.migrating_nodes;
        let stopping_nodes = &(&shortcuts.fully_read_nodes - &shortcuts.returning_nodes) - &shortcuts.offline_nodes;
        shortcuts.unjudged_nodes = &read_plan.nodes - &stopping_nodes;

        if shortcuts.fully_read_nodes.is_empty() {
            shortcuts.guests_to_place = Some(cases.iter().flat_map(|case| list_guests_to_place(case)).collect());
        }

        shortcuts.may_reuse_ceph = shortcuts.fully_read_nodes.is_subset(&shortcuts.soaking_nodes)
            && !cases.iter().any(|case| awaits_change_in_ceph(case, state, previous));
        shortcuts.may_reuse_helper =
            read_plan.surveys.is_subset(&nodes_of_cases) && !cases.iter().any(|case| needs_verdict(case));
        shortcuts
    }

    fn classify_case(&mut self, case: &Case, previous: &Observed, is_work_advancing: bool, now: Time) {
        if is_returning(case) {
            self.returning_nodes.insert(case.node.clone());
        }
        // The turn that ends the soak needs a new reading of Ceph.
        if find_end_of_soak(case).is_some_and(|end| end > now) {
            self.soaking_nodes.insert(case.node.clone());
        }
        if matches!(case.phase, Phase::HandedOver { .. } | Phase::Stranded { .. }) && is_offline(&case.node, previous) {
            self.offline_nodes.insert(case.node.clone());
        }

        if is_work_advancing && is_only_migrating(case) {
            self.migrating_nodes.insert(case.node.clone());
        } else {
            self.fully_read_guests.extend(case.owed.guests.keys());
        }
    }

    /// The shortcuts that remain after these have proved too many. Those for migrations go first. The guests to place
    /// stay the same, so the turn that ends the migrations needs no more services than those before it.
    #[must_use]
    pub fn reduced(&self, state: &StoredState, read_plan: &ReadPlan, previous: &Observed) -> Self {
        if self.may_reuse_guests() {
            let guests_to_place = self.guests_to_place.clone();
            Self { guests_to_place, ..Self::for_turn(state, read_plan, previous, false, previous.at) }
        } else {
            Self::default()
        }
    }

    pub fn may_reuse_guests(&self) -> bool {
        !self.migrating_nodes.is_empty()
    }

    /// Whether `observed`, which was read with these shortcuts, may lack something that a full reading has.
    pub fn has_shortened(&self, observed: &Observed) -> bool {
        observed.is_ceph_reused
            || observed.is_helper_reused
            || !observed.reused_guests.is_empty()
            || !self.unjudged_nodes.is_empty()
    }

    /// Whether the members' services may decide anything. A VM without HA and firewall relies on none of them.
    pub fn needs_services(&self, previous: &Observed) -> bool {
        let relies_on_services = |id: &GuestId| {
            let guest = previous.pve.first.last_known("the services are read").and_then(|list| list.guests.get(id));
            let detail = previous.pve.guests.get(id).and_then(|seen| seen.last_known("the services are read"));
            guest.is_none_or(|guest| guest.ha || guest.kind == GuestKind::Lxc)
                || detail.is_none_or(|detail| detail.requirements.uses_firewall)
        };
        self.guests_to_place.as_ref().is_none_or(|guests| guests.iter().any(relies_on_services))
    }

    /// `observed` was read with these shortcuts, and `draft` was decided on it.
    pub fn find_rereading(
        &self,
        state: &StoredState,
        observed: &Observed,
        rules: &Rules,
        draft: &DecidedTurn,
    ) -> Rereading {
        let is_node_back = self.offline_nodes.iter().any(|node| !is_offline(node, observed));
        let lacks_helper = observed.is_helper_reused && needs_helper_status(draft, rules);
        if is_node_back || lacks_helper || !self.is_enough_for(observed, draft) {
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

    fn is_enough_for(&self, observed: &Observed, DecidedTurn { decision, actions }: &DecidedTurn) -> bool {
        let continues = |case: &Case| {
            if self.migrating_nodes.contains(&case.node) && !is_only_migrating(case) {
                return false;
            }
            if observed.is_ceph_reused && self.soaking_nodes.contains(&case.node) && find_end_of_soak(case).is_none() {
                return false;
            }
            !self.returning_nodes.contains(&case.node) || is_returning(case) || !case.is_open()
        };

        // The list of silences, which alone shows a leaked one, has no shortcut.
        let ClearedActions { steps, power_calls, restore_calls, work_calls, stop_calls, leaked_silences: _ } = actions;
        let only_migrates = steps.iter().all(|step| {
            matches!(
                step.action,
                StepAction::Migrate { .. } | StepAction::Silence { .. } | StepAction::CloseWorkOrder { .. }
            )
        }) && power_calls.is_empty()
            && restore_calls.is_empty()
            && work_calls.is_empty()
            && stop_calls.is_empty();

        let rests_on_old_readings = self.may_reuse_guests() || observed.is_ceph_reused;
        decision.cases.iter().all(continues) && (only_migrates || !rests_on_old_readings)
    }
}

/// Whether the case waits for a flag, or has asked Ceph for a change since the last observation.
fn awaits_change_in_ceph(case: &Case, state: &StoredState, previous: &Observed) -> bool {
    let changes = [StepKey::Noout(OnOff::On), StepKey::Noout(OnOff::Off), StepKey::FailMgr];
    let mut attempts = changes.iter().filter_map(|key| state.ledger.get(&StepId::new(case.id, key)));
    matches!(case.wait, Some(Wait::Flag(_))) || attempts.any(|attempt| attempt.at >= previous.at)
}

fn needs_verdict(case: &Case) -> bool {
    matches!(case.phase, Phase::Preparing { .. }) || case.wait.as_ref().is_some_and(Wait::needs_detailed_read)
}

/// Without the helper's limit, HA maintenance goes through the helper although the API might do.
fn needs_helper_status(draft: &DecidedTurn, rules: &Rules) -> bool {
    let avoids_api = |action: &StepAction| {
        rules.maintenance_api && matches!(action, StepAction::Maintenance { to: OnOff::On, via_api: false, .. })
    };
    draft.decision.cases.iter().any(|case| matches!(case.phase, Phase::Preparing { .. }))
        || draft.decision.steps.iter().any(|step| avoids_api(&step.action))
}

fn is_offline(node: &NodeName, observed: &Observed) -> bool {
    observed.pve.first.last_known("Ceph is asked about the node").is_some_and(|cluster| !cluster.is_online(node))
}

fn find_end_of_soak(case: &Case) -> Option<Time> {
    match (&case.phase, &case.wait) {
        (Phase::Proving { .. }, Some(Wait::Repair(RepairWait::Soaking { until }))) => Some(*until),
        _ => None,
    }
}

fn is_returning(case: &Case) -> bool {
    matches!(case.phase, Phase::Proving { .. } | Phase::GivingBack { .. })
}

/// Once maintenance mode is switched, HA moves its guests whatever pitlane reads.
fn list_guests_to_place(case: &Case) -> impl Iterator<Item = GuestId> {
    let maintenance = case.owed.maintenance.as_ref();
    let is_unplaced = move |debt: &GuestDebt| {
        if is_returning(case) {
            return debt.ha && maintenance.is_some();
        }
        let is_left_to_ha = debt.ha && maintenance.is_some_and(|maintenance| maintenance.seen);
        !is_left_to_ha && !matches!(debt.at, GuestLocation::Away { .. })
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
                | Wait::Flag(FlagWait::NooutPending { .. } | FlagWait::NooutStillSet { .. })
                | Wait::Repair(RepairWait::WorkOrderPending)
                | Wait::Guest(GuestWait::SignOfLifeAwaited { .. })
        )
    );
    is_ordinary_wait
        && case.in_place.is_none()
        && matches!(case.phase, Phase::Draining { .. } | Phase::GivingBack { .. })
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
