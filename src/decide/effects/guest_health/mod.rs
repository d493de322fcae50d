//! Watches for owed guests that were running and are frozen by their migration, or down. Each is reported whatever else
//! the case waits for, even if HA or a person moved it.

pub(super) mod owner_stops;
pub(super) mod restart;
mod stop_cause;

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::JournalEvent;
use pitlane_model::observed::{Guest, PowerState, ReadPlan};
use pitlane_model::owed::{GuestDebt, GuestLocation, GuestProblem, UnhealthyGuest};
use pitlane_model::state::StoredState;
use pitlane_model::step::StepAction;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::age_at;
use pitlane_model::wait::Wait;

use crate::turn::CaseContext;
use stop_cause::{
    guest_down_wait, has_running_task, is_on_evacuation_target, is_stop_caused_by_case, should_be_running,
};

/// How long a guest may be frozen before it is reported. A successful migration freezes it for two seconds at the end.
const REPORT_FROZEN_AFTER: Duration = Duration::from_secs(4);
/// How long a guest may be down before it is reported. Longer than a start takes, also a restart by HA.
const REPORT_DOWN_AFTER: Duration = Duration::from_secs(60);
/// A resumed guest runs within seconds.
const RESUME_SETTLE_TIME: Duration = Duration::from_secs(10);

/// A guest's health according to one observation.
enum GuestHealth {
    Healthy,
    /// The guest is off because its owner stopped it or it shut itself down.
    StoppedOnPurpose,
    Unhealthy(GuestProblem),
    /// The guest cannot be observed, or a task is working on it.
    Unclear,
}

/// In every phase, adds unhealthy guests and their nodes' tasks to the read plan, and also guests that may be
/// migrating.
pub(crate) fn plan_guest_reads(state: &StoredState, read_plan: &mut ReadPlan) {
    for case in &state.cases {
        for (id, unhealthy) in &case.owed.unhealthy {
            read_plan.guests.insert(*id);
            read_plan.nodes.insert(unhealthy.node.clone());
        }
        let on_its_way =
            |debt: &GuestDebt| matches!(debt.at, GuestLocation::Leaving { .. } | GuestLocation::Returning { .. });
        read_plan.guests.extend(case.owed.guests.iter().filter(|(_, debt)| on_its_way(debt)).map(|(id, _)| *id));
    }
}

/// Checks the health of every guest that is owed a return. Runs while pitlane is paused too, because reporting changes
/// nothing in the cluster.
pub(crate) fn observe_guests(turn: &mut CaseContext) {
    // If no member answers, keep what is recorded.
    let Some(cluster) = turn.view.seen.pve.first.last_value() else { return };
    let debts: Vec<(GuestId, GuestDebt)> = turn.case.owed.guests.iter().map(|(id, debt)| (*id, debt.clone())).collect();
    for (id, debt) in debts {
        let known = turn.case.owed.unhealthy.get(&id).cloned();
        let (Some(guest), false) = (cluster.guests.get(&id), debt.is_settled()) else {
            turn.case.owed.unhealthy.remove(&id);
            continue;
        };
        owner_stops::track_power_on_node(turn, id, guest, &debt);
        if known.is_none() && turn.view.guest_detail(id).is_err() && is_listed_as_down(turn, id, guest, &debt) {
            // The guest was not read in detail. This entry makes the next turn read it.
            let unhealthy =
                UnhealthyGuest { since: turn.view.now, node: guest.node.clone(), how: GuestProblem::Off, told: false };
            turn.case.owed.unhealthy.insert(id, unhealthy);
            continue;
        }
        match (assess_health(turn, id, guest, &debt), known) {
            (GuestHealth::Unclear, _) | (GuestHealth::Healthy | GuestHealth::StoppedOnPurpose, None) => {}
            (GuestHealth::StoppedOnPurpose, Some(unhealthy)) => {
                accept_intended_stop(turn, id, guest, &debt, &unhealthy)
            }
            (GuestHealth::Healthy, Some(unhealthy)) => {
                turn.case.owed.unhealthy.remove(&id);
                if unhealthy.told {
                    turn.record_event(JournalEvent::RunsAgain { guest: id, name: debt.name });
                }
            }
            (GuestHealth::Unhealthy(how), Some(unhealthy)) if unhealthy.how == how && unhealthy.node == guest.node => {
                let report_after = if how == GuestProblem::Frozen { REPORT_FROZEN_AFTER } else { REPORT_DOWN_AFTER };
                if !unhealthy.told && age_at(turn.view.now, unhealthy.since) >= report_after {
                    report_unhealthy_guest(turn, id, guest, how);
                }
            }
            (GuestHealth::Unhealthy(how), _) => {
                let unhealthy = UnhealthyGuest { since: turn.view.now, node: guest.node.clone(), how, told: false };
                turn.case.owed.unhealthy.insert(id, unhealthy);
            }
        }
    }
}

/// Accepts that the guest is off. If its owner stopped it, it returns stopped. If it shut itself down, that is recorded
/// so that the cluster's list does not flag it again.
fn accept_intended_stop(
    turn: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
    unhealthy: &UnhealthyGuest,
) {
    if !(debt.ha && guest.ha) {
        // If the cause is not known yet, the next turn finds it.
        let _ = owner_stops::record_owner_stop(turn, id, guest, debt);
    }
    let runs_in_the_end = turn.case.owed.guests.get(&id).is_some_and(|debt| debt.was == PowerState::Running);
    if !runs_in_the_end || !is_on_evacuation_target(turn, guest, debt) {
        turn.case.owed.unhealthy.remove(&id);
    } else if unhealthy.how != GuestProblem::Off {
        let unhealthy = UnhealthyGuest { how: GuestProblem::Off, told: false, ..unhealthy.clone() };
        turn.case.owed.unhealthy.insert(id, unhealthy);
    }
}

/// Whether the cluster's list, without a detailed read, suggests that the case left the guest stopped.
fn is_listed_as_down(turn: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    debt.was == PowerState::Running
        && guest.power == PowerState::Stopped
        && is_on_evacuation_target(turn, guest, debt)
        && is_stop_caused_by_case(turn, id, guest, debt)
}

fn report_unhealthy_guest(turn: &mut CaseContext, id: GuestId, guest: &Guest, how: GuestProblem) {
    let node = guest.node.clone();
    let wait = match how {
        GuestProblem::Frozen => Wait::GuestFrozen { guest: id, node },
        GuestProblem::Down | GuestProblem::Off => guest_down_wait(turn, id, guest),
    };
    turn.record_event(JournalEvent::GuestUnhealthy { wait });
    if let Some(unhealthy) = turn.case.owed.unhealthy.get_mut(&id) {
        unhealthy.told = true;
    }
}

fn assess_health(turn: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> GuestHealth {
    let view = turn.view;
    let live = view.guest_detail(id).ok().and_then(|detail| detail.live.as_ref());
    let is_online = view.seen.pve.first.last_value().is_some_and(|cluster| cluster.is_online(&guest.node));
    let (Some(live), false) = (live, has_running_task(view, id, &guest.node)) else { return GuestHealth::Unclear };
    match (live.qemu.as_deref(), live.power) {
        _ if is_frozen(turn, id, guest) => GuestHealth::Unhealthy(GuestProblem::Frozen),
        // The guest is unlocked, but its node's list does not say whether it has resumed.
        (None, PowerState::Running) if was_frozen(turn, id) && !was_resumed(turn, id) => GuestHealth::Unclear,
        (_, PowerState::Running) => GuestHealth::Healthy,
        // The failure of the guest's node is reported separately.
        (_, PowerState::Stopped) if !is_online => GuestHealth::Unclear,
        (_, PowerState::Stopped)
            if !(debt.ha && guest.ha) && owner_stops::was_stopped_by_person(turn, id, &guest.node).is_none() =>
        {
            GuestHealth::Unclear
        }
        (_, PowerState::Stopped) if !should_be_running(turn, id, guest, debt) => GuestHealth::StoppedOnPurpose,
        (_, PowerState::Stopped) if was_down(turn, id) || is_stop_caused_by_case(turn, id, guest, debt) => {
            GuestHealth::Unhealthy(GuestProblem::Down)
        }
        (_, PowerState::Stopped) => GuestHealth::StoppedOnPurpose,
        (_, PowerState::Unknown) => GuestHealth::Unclear,
    }
}

/// Whether the guest is healthy, or was already off before it moved.
pub(super) fn needs_no_start(turn: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    match assess_health(turn, id, guest, debt) {
        GuestHealth::Healthy => true,
        GuestHealth::StoppedOnPurpose => debt.was == PowerState::Stopped && !was_frozen(turn, id),
        GuestHealth::Unclear | GuestHealth::Unhealthy(_) => false,
    }
}

/// Whether a migration left QEMU paused: it failed at the last moment on the source, or the target took the guest over
/// and cannot resume it. A guest that its owner paused migrates successfully and does not count.
fn is_frozen(turn: &CaseContext, id: GuestId, guest: &Guest) -> bool {
    let live = turn.view.guest_detail(id).ok().and_then(|detail| detail.live.as_ref());
    match live.and_then(|live| live.qemu.as_deref()) {
        Some("postmigrate") => true,
        Some("paused" | "inmigrate") => last_migration_failed(turn, id, &guest.node),
        _ => false,
    }
}

fn last_migration_failed(turn: &CaseContext, id: GuestId, here: &NodeName) -> bool {
    let Ok(cluster) = turn.view.cluster() else { return false };
    let elsewhere = cluster.nodes.keys().filter(|node| *node != here);
    let tasks = elsewhere.filter_map(|node| turn.view.node_detail(node).ok()).flat_map(|detail| &detail.tasks);
    let moves = tasks.filter(|task| task.is_migration_of(id) && task.started >= turn.case.active_since());
    let last = moves.max_by_key(|task| task.started).and_then(|task| task.ended.as_ref());
    last.is_some_and(|end| !end.is_success())
}

fn was_down(turn: &CaseContext, id: GuestId) -> bool {
    turn.case.owed.unhealthy.get(&id).is_some_and(|unhealthy| unhealthy.how == GuestProblem::Down)
}

fn was_frozen(turn: &CaseContext, id: GuestId) -> bool {
    turn.case.owed.unhealthy.get(&id).is_some_and(|unhealthy| unhealthy.how == GuestProblem::Frozen)
}

fn was_resumed(turn: &CaseContext, id: GuestId) -> bool {
    let Some(unhealthy) = turn.case.owed.unhealthy.get(&id) else { return true };
    turn.completed_outcome(&StepKey::Resume(id)).is_some()
        && turn.last_attempt(&StepKey::Resume(id)).is_some_and(|attempt| attempt.at >= unhealthy.since)
}

/// Resumes a frozen guest on its current node, once a person has unlocked it. A frozen guest must not be moved.
///
/// # Errors
/// The guest is still frozen.
pub(super) fn resume_if_frozen(turn: &mut CaseContext, id: GuestId, guest: &Guest) -> Result<(), Wait> {
    if has_running_task(turn.view, id, &guest.node) {
        return Ok(());
    }
    let live = turn.view.guest_detail(id).ok().and_then(|detail| detail.live.as_ref());
    let still = is_frozen(turn, id, guest);
    let unsure = live.is_some_and(|live| live.qemu.is_none()) && was_frozen(turn, id) && !was_resumed(turn, id);
    if !still && !unsure {
        return Ok(());
    }
    let locked = live.is_some_and(|live| live.lock.is_some());
    let on = guest.node.clone();
    if !locked {
        let wake = StepAction::Start { guest: id, kind: guest.kind, on: on.clone() };
        if turn.plan_step(&StepKey::Resume(id), wake, RESUME_SETTLE_TIME) {
            turn.record_event(JournalEvent::GuestResumed { guest: id, name: guest.name.clone(), node: on.clone() });
        }
    }
    Err(Wait::GuestFrozen { guest: id, node: on })
}
