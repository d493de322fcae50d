//! Detects owed guests that were running and are now down, or were left frozen by their migration. Such a guest is
//! always reported, even if the case is waiting for something else, and even if HA or a person moved it.

pub(super) mod failed_arrivals;
pub(super) mod hung_guests;
pub(super) mod owner_stops;
pub(super) mod restart;
mod shut_down_guests;
mod stop_cause;
pub(super) mod stopped_guests;
pub(super) mod watched_guests;

use std::time::Duration;

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::DrainEvent;
use pitlane_model::observation::ReadPlan;
use pitlane_model::observed::{Guest, PowerState};
use pitlane_model::owed::{GuestDebt, GuestLocation, GuestProblem, UnhealthyGuest};
use pitlane_model::state::StoredState;
use pitlane_model::step::StepAction;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::age_at;
use pitlane_model::wait::{GuestWait, Wait};
use stop_cause::{
    find_stop_cause_in_case, guest_down_wait, has_running_task, is_on_evacuation_target, is_stop_caused_by_case,
    should_be_running,
};

use crate::features::case_context::CaseContext;
use crate::rules::guest_stops::StopCause;
use crate::view::{LastReading, Reading};

/// How long a guest may be frozen or hang before it is reported. A successful migration freezes it for two seconds at the end.
const REPORT_FROZEN_AFTER: Duration = Duration::from_secs(4);
/// How long a guest may be down before it is reported. Longer than a start takes, also a restart by HA.
const REPORT_DOWN_AFTER: Duration = Duration::from_secs(60);
/// How long to wait for the effect of resuming a guest, which runs again within seconds.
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
            read_plan.run_states.insert(*id);
            read_plan.watched_guests.insert(*id);
            read_plan.nodes.insert(unhealthy.node.clone());
        }
        let on_its_way =
            |debt: &GuestDebt| matches!(debt.at, GuestLocation::Leaving { .. } | GuestLocation::Returning { .. });
        read_plan.guests.extend(case.owed.guests.iter().filter(|(_, debt)| on_its_way(debt)).map(|(id, _)| *id));
        let is_returning = matches!(case.phase, Phase::GivingBack { .. });
        let moving = case.owed.guests_to_return().filter(|(_, debt)| is_returning || on_its_way(debt));
        read_plan.run_states.extend(moving.map(|(id, _)| id));
    }
}

/// Checks the health of every guest that is owed a return. Runs while pitlane is paused too, because reporting changes
/// nothing in the cluster.
pub(crate) fn observe_guests(context: &mut CaseContext) {
    shut_down_guests::track_shut_down_guests(context);
    stopped_guests::track_stopped_guests(context);
    let Some(cluster) = context.view.seen.pve.first.last_known("what is recorded stays") else { return };

    let debts: Vec<(GuestId, GuestDebt)> =
        context.case.owed.guests.iter().map(|(id, debt)| (*id, debt.clone())).collect();
    for (id, debt) in debts {
        let known = context.case.owed.unhealthy.get(&id).cloned();
        let Some(guest) = cluster.guests.get(&id) else {
            context.case.owed.unhealthy.remove(&id);
            continue;
        };
        if debt.is_settled() {
            context.case.owed.unhealthy.remove(&id);
            watched_guests::owe_guest_again_if_down(context, id, guest, &debt);
            continue;
        }

        owner_stops::track_owner_power_changes(context, id, guest, &debt);
        owner_stops::track_start_while_away(context, id, guest, &debt);
        hung_guests::track_pause_before_return(context, id, guest, &debt);
        failed_arrivals::forget_outdated_failure(context, id, guest);

        if known.is_none() && context.view.guest_detail(id).is_err() && is_listed_as_down(context, id, guest, &debt) {
            // The guest was not read in detail. This entry makes the next turn read it.
            let unhealthy = UnhealthyGuest {
                since: context.view.now,
                node: guest.node.clone(),
                how: GuestProblem::Off,
                is_reported: false,
                hung_state: None,
            };
            context.case.owed.unhealthy.insert(id, unhealthy);
            continue;
        }

        let health = assess_health(context, id, guest, &debt);
        let is_down = matches!(health, GuestHealth::Unhealthy(GuestProblem::Down));
        if is_down && failed_arrivals::has_arrival_failed(context, id, guest, &debt) {
            failed_arrivals::record_failed_arrival(context, id, &guest.node);
        }

        let hung_state = hung_guests::find_hung_state(context, id, guest).map(str::to_owned);
        if let Some(unhealthy) = context.case.owed.unhealthy.get_mut(&id).filter(|_| is_down) {
            unhealthy.hung_state.clone_from(&hung_state);
        }

        match (health, known) {
            (GuestHealth::Unclear, _) | (GuestHealth::Healthy | GuestHealth::StoppedOnPurpose, None) => {}
            (GuestHealth::StoppedOnPurpose, Some(unhealthy)) => {
                accept_intended_stop(context, id, guest, &debt, &unhealthy)
            }
            (GuestHealth::Healthy, Some(unhealthy)) => {
                context.case.owed.unhealthy.remove(&id);
                // A guest that was moved back was reported on the node that it came from.
                let was_moved_back =
                    debt.at == GuestLocation::OnNode && context.last_attempt(&StepKey::MoveBack(id)).is_some();
                if unhealthy.is_reported || was_moved_back {
                    context.record_event(DrainEvent::RunsAgain { guest: id, name: debt.name });
                }
            }
            (GuestHealth::Unhealthy(how), Some(unhealthy)) if unhealthy.how == how && unhealthy.node == guest.node => {
                let stands_still = how == GuestProblem::Frozen || hung_state.is_some();
                let report_after = if stands_still { REPORT_FROZEN_AFTER } else { REPORT_DOWN_AFTER };
                if !unhealthy.is_reported && age_at(context.view.now, unhealthy.since) >= report_after {
                    report_unhealthy_guest(context, id, guest, how);
                }
            }
            (GuestHealth::Unhealthy(how), _) => {
                let unhealthy = UnhealthyGuest {
                    since: context.view.now,
                    node: guest.node.clone(),
                    how,
                    is_reported: false,
                    hung_state,
                };
                context.case.owed.unhealthy.insert(id, unhealthy);
                // On its way or during the drain, the guest is reported as a failed arrival.
                let has_settled_in = matches!(debt.at, GuestLocation::Away { .. })
                    && !matches!(context.case.phase, Phase::Draining { .. });
                if is_down && has_settled_in && watched_guests::is_down_after_move(context, id) {
                    report_unhealthy_guest(context, id, guest, how);
                }
            }
        }
    }
}

/// Accepts that the guest is off on purpose. It will return to its home node stopped. Until the reason is known, the
/// stop is recorded, so that the guest is not reported as down again.
fn accept_intended_stop(
    context: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
    unhealthy: &UnhealthyGuest,
) {
    if !(debt.ha && guest.ha) {
        // If it is not yet known who stopped the guest, the next turn finds that out.
        let _ = owner_stops::record_owner_stop(context, id, guest, debt);
    }
    // The call above may have changed the debt, so it is read again.
    let runs_in_the_end =
        context.case.owed.guests.get(&id).is_some_and(|debt| debt.power_to_restore == PowerState::Running);
    if !runs_in_the_end || !is_on_evacuation_target(context, guest, debt) {
        context.case.owed.unhealthy.remove(&id);
    } else if unhealthy.how != GuestProblem::Off {
        let unhealthy =
            UnhealthyGuest { how: GuestProblem::Off, is_reported: false, hung_state: None, ..unhealthy.clone() };
        context.case.owed.unhealthy.insert(id, unhealthy);
    }
}

/// Whether the cluster's list, without a detailed read, shows a stop that the case has to explain. While the guest is
/// watched, the watch does that first.
fn is_listed_as_down(context: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    let is_watch_over = context.watched_guest(id).is_some_and(|watched| watched.arrival.is_none());
    debt.power_to_restore == PowerState::Running
        && guest.power == PowerState::Stopped
        && is_on_evacuation_target(context, guest, debt)
        && (is_stop_caused_by_case(context, id, guest, debt) || (is_watch_over && !guest.ha))
}

fn report_unhealthy_guest(context: &mut CaseContext, id: GuestId, guest: &Guest, problem: GuestProblem) {
    let node = guest.node.clone();
    let wait = match problem {
        GuestProblem::Frozen => Wait::Guest(GuestWait::GuestFrozen { guest: id, node }),
        GuestProblem::Down | GuestProblem::Off => guest_down_wait(context, id, guest),
    };
    context.record_event(DrainEvent::GuestUnhealthy { wait });
    if let Some(unhealthy) = context.case.owed.unhealthy.get_mut(&id) {
        unhealthy.is_reported = true;
    }
}

fn assess_health(context: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> GuestHealth {
    if hung_guests::find_hung_state(context, id, guest).is_some() {
        return GuestHealth::Unhealthy(GuestProblem::Down);
    }

    let view = context.view;
    let live = view.guest_detail(id).if_known("the health is then unclear").and_then(|detail| detail.live.as_ref());
    let is_online = view
        .seen
        .pve
        .first
        .last_known("the health is then unclear")
        .is_some_and(|cluster| cluster.is_online(&guest.node));
    let (Some(live), false) = (live, has_running_task(view, id, &guest.node)) else { return GuestHealth::Unclear };

    match (live.qemu.as_deref(), live.power) {
        _ if is_frozen_by_migration(context, id, guest) => GuestHealth::Unhealthy(GuestProblem::Frozen),
        // The guest is unlocked, but its node's list does not say whether it has resumed.
        (None, PowerState::Running) if is_recorded_as_frozen(context, id) && !was_guest_resumed(context, id) => {
            GuestHealth::Unclear
        }
        // It is still paused, although the failed task could not be read in this turn.
        (Some("paused" | "inmigrate"), _) if is_recorded_as_frozen(context, id) => GuestHealth::Unclear,
        (_, PowerState::Running) => GuestHealth::Healthy,
        // The guest's node is offline. That failure is reported separately.
        (_, PowerState::Stopped) if !is_online => GuestHealth::Unclear,
        (_, PowerState::Stopped)
            if !(debt.ha && guest.ha)
                && find_stop_cause_in_case(context, id, &guest.node) == Ok(StopCause::Undecided) =>
        {
            GuestHealth::Unclear
        }
        // Only HA's rules say whether its owner wants it stopped.
        (_, PowerState::Stopped) if debt.ha && guest.ha && view.ha_rules().is_err() => GuestHealth::Unclear,
        (_, PowerState::Stopped) if !should_be_running(context, id, guest, debt) => GuestHealth::StoppedOnPurpose,
        (_, PowerState::Stopped)
            if is_recorded_as_down(context, id) || is_stop_caused_by_case(context, id, guest, debt) =>
        {
            GuestHealth::Unhealthy(GuestProblem::Down)
        }
        (_, PowerState::Stopped) => GuestHealth::StoppedOnPurpose,
        (_, PowerState::Unknown) => GuestHealth::Unclear,
    }
}

/// Whether the guest is healthy, or was already off before it moved.
pub(super) fn is_guest_healthy_or_originally_stopped(
    context: &CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> bool {
    match assess_health(context, id, guest, debt) {
        GuestHealth::Healthy => true,
        GuestHealth::StoppedOnPurpose => {
            debt.power_to_restore == PowerState::Stopped && !is_recorded_as_frozen(context, id)
        }
        GuestHealth::Unclear | GuestHealth::Unhealthy(_) => false,
    }
}

/// Whether a migration left QEMU paused: it failed at the last moment on the source, or the target took the guest over
/// and cannot resume it. A guest that its owner paused migrates successfully and does not count.
fn is_frozen_by_migration(context: &CaseContext, id: GuestId, guest: &Guest) -> bool {
    let live = context
        .view
        .guest_detail(id)
        .if_known("a guest that is unread is neither resumed nor moved")
        .and_then(|detail| detail.live.as_ref());
    match live.and_then(|live| live.qemu.as_deref()) {
        Some("postmigrate") => true,
        Some("paused" | "inmigrate") => last_migration_failed(context, id, &guest.node),
        _ => false,
    }
}

fn last_migration_failed(context: &CaseContext, id: GuestId, current_node: &NodeName) -> bool {
    // If unknown, no guest is resumed.
    let Ok(cluster) = context.view.cluster() else { return false };
    let elsewhere = cluster.nodes.keys().filter(|node| *node != current_node);
    let tasks = elsewhere
        .filter_map(|node| {
            context.view.node_detail(node).if_known("nothing is resumed, and a frozen guest stays recorded")
        })
        .flat_map(|detail| &detail.tasks);
    let moves = tasks.filter(|task| task.is_migration_of(id) && task.started >= context.case.active_since());
    let last = moves.max_by_key(|task| task.started).and_then(|task| task.ended.as_ref());
    last.is_some_and(|end| !end.is_success())
}

fn is_recorded_as_down(context: &CaseContext, id: GuestId) -> bool {
    context.case.owed.unhealthy.get(&id).is_some_and(|unhealthy| unhealthy.how == GuestProblem::Down)
}

fn is_recorded_as_frozen(context: &CaseContext, id: GuestId) -> bool {
    context.case.owed.unhealthy.get(&id).is_some_and(|unhealthy| unhealthy.how == GuestProblem::Frozen)
}

fn was_guest_resumed(context: &CaseContext, id: GuestId) -> bool {
    let Some(unhealthy) = context.case.owed.unhealthy.get(&id) else { return true };
    context.completed_outcome(&StepKey::Resume(id)).is_some()
        && context.last_attempt(&StepKey::Resume(id)).is_some_and(|attempt| attempt.at >= unhealthy.since)
}

/// Resumes a frozen guest on its current node, once a person has unlocked it. A frozen guest must not be moved.
///
/// # Errors
/// The guest is still frozen.
pub(super) fn resume_if_frozen(context: &mut CaseContext, id: GuestId, guest: &Guest) -> Result<(), Wait> {
    if has_running_task(context.view, id, &guest.node) {
        return Ok(());
    }

    let live = context
        .view
        .guest_detail(id)
        .if_known("a guest that is unread is neither resumed nor moved")
        .and_then(|detail| detail.live.as_ref());
    let still = is_frozen_by_migration(context, id, guest);
    let unsure = live.is_some_and(|live| live.qemu.is_none())
        && is_recorded_as_frozen(context, id)
        && !was_guest_resumed(context, id);
    if !still && !unsure {
        return Ok(());
    }

    let locked = live.is_some_and(|live| live.lock.is_some());
    let on = guest.node.clone();
    if !locked {
        let wake = StepAction::Start { guest: id, kind: guest.kind, on: on.clone() };
        if context.plan_step_if_due(&StepKey::Resume(id), wake, RESUME_SETTLE_TIME) {
            context.record_event(DrainEvent::GuestResumed { guest: id, name: guest.name.clone(), node: on.clone() });
        }
    }
    Err(GuestWait::GuestFrozen { guest: id, node: on }.into())
}
