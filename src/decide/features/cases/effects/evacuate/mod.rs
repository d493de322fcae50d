//! Moves the guests off the node: pitlane migrates guests in the plan's order, watches HA move its own, and shuts down
//! those that cannot move.

mod beside_ha;
mod drain_progress;
mod ha_requests;
mod replan;
mod retarget;
mod unmigrated_guests;

use std::collections::{BTreeMap, BTreeSet};

pub(crate) use beside_ha::is_every_choice_of_ha_safe;
use drain_progress::{DrainProgress, MoveRefusal};
pub(crate) use ha_requests::request_moves_of_ha_containers;
use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::{DrainEvent, JournalEvent};
use pitlane_model::observed::{Guest, PowerState, PveTask};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::plan::MoveMethod;
use pitlane_model::step::StepAction;
use pitlane_model::step_key::StepKey;
use pitlane_model::wait::{ApprovalWait, ClusterWait, DrainWait, GuestWait, HaWait, TargetRisk, TargetWait, Wait};
use replan::replan_lost_targets;
use retarget::{carry_tries_into_new_plan, ensure_approved_targets_work, record_failed_target, retarget_failed_moves};
pub(crate) use unmigrated_guests::shut_down_ha_guests;
use unmigrated_guests::{shut_down_guest, track_guest_move_by_ha};

use super::guest_health::failed_arrivals::ensure_no_arrival_failed;
use super::guest_health::restart::try_restart_on_home_node;
use super::guest_health::resume_if_frozen;
use super::guest_health::watched_guests::is_trial_undecided;
use super::moves::first_arrivals::must_wait_for_first_of_kind;
use super::moves::guest::{cancel_migration_if_overdue, record_guest_debt, set_guest_location};
use super::moves::move_retries::{
    MoveResult, assess_move_and_record_failure, ensure_retry_was_requested, may_start_move,
};
use crate::features::case_context::CaseContext;
use crate::features::preflight::ensure_ha_services_run;
use crate::gate::ensure_move_is_in_plan;
use crate::rules::consent::needs_consent_to_move;
use crate::rules::drain_plan::{PriorPlan, TargetScope, replan_drain};
use crate::rules::emptiness::active_guests_on;
use crate::rules::guest_locks::{guest_locked_wait, may_run_only_for_backup};
use crate::rules::migratability::{Migratability, MigrationTargets, migratability_in_case};
use crate::rules::migration_tasks::{MOVE_SETTLE_TIME, migration_tasks};
use crate::rules::target_risks::{ensure_disks_are_freshly_read, find_unaccepted_risk, list_disk_copies};
use crate::rules::targets::find_faulty_targets;

/// Moves the plan's guests off the node. Returns `Ok` when none is left that has to go.
///
/// Until `has_ha_chosen`, this covers only pitlane's own migrations. An earlier shutdown would only make a downtime longer.
pub(crate) fn evacuate_guests(context: &mut CaseContext, has_ha_chosen: bool) -> Result<(), Wait> {
    carry_tries_into_new_plan(&mut context.case);
    // Nothing can migrate off an offline node. The caller still has to confirm that the node is empty.
    if !context.view.cluster()?.is_online(&context.case.node) {
        return Ok(());
    }

    let Some(mut progress) = DrainProgress::from_turn(context)? else { return Ok(()) };
    let mut remaining = progress.remaining_guests(context)?;
    remaining.retain(|(id, _)| has_ha_chosen || progress.planned_move(*id).is_some());
    let mut waits = advance_moves(context, &mut progress, &remaining);

    let again = retarget_failed_moves(context, &mut progress);
    waits.extend(advance_replanned_moves(context, &mut progress, &remaining, &again));

    if !progress.lost_targets.is_empty() {
        match replan_lost_targets(context, &mut progress) {
            Ok((changed, stands)) => {
                waits.extend(stands);
                waits.extend(advance_replanned_moves(context, &mut progress, &remaining, &changed));
            }
            Err(wait) => waits.push(wait),
        }
    }

    ensure_approved_targets_work(context, &progress)?;
    most_important_wait(waits)
}

/// Migrates one trial guest (the canary) alone, then the guests on other nodes that have to make room. Returns `Ok`
/// when they have all left.
///
/// This comes before HA maintenance, because in maintenance HA moves its guests without waiting for other moves.
pub(crate) fn migrate_canary_and_make_room(context: &mut CaseContext) -> Result<(), Wait> {
    let node = context.case.node.clone();
    let cluster = context.view.cluster()?;
    if !cluster.is_online(&node) {
        // If the offline node is empty, it may already have been switched off, and no room is needed. If it has guests,
        // it is dead or briefly unreachable, and HA maintenance must not begin.
        return if active_guests_on(cluster, &node).is_empty() {
            Ok(())
        } else {
            Err(ClusterWait::NodeOffline { node }.into())
        };
    }

    wait_for_moves_of_earlier_plans(context)?;
    let Some(mut progress) = DrainProgress::from_turn(context)? else { return Ok(()) };

    // Once HA moves its guests, there is nothing left to hold back.
    let has_maintenance_begun = context.case.owed.maintenance.is_some();
    if let Some(canary) = progress.plan.canary.filter(|id| !has_maintenance_begun && is_trial_undecided(context, *id)) {
        return Err(GuestWait::SignOfLifeAwaited { guest: canary }.into());
    }

    let mut first: Vec<(GuestId, Guest)> = progress
        .remaining_guests(context)?
        .into_iter()
        .filter(|(id, _)| progress.must_move_before_ha_maintenance(*id))
        .collect();
    if let Some(canary) = first.iter().map(|(id, _)| *id).find(|id| progress.plan.canary == Some(*id)) {
        // If the canary is pitlane's own VM, room may have to be made for it.
        let earlier = progress.planned_move(canary).map(|planned| &planned.after);
        if earlier.is_some_and(|earlier| first.iter().any(|(id, _)| earlier.contains(id))) {
            first.retain(|(id, _)| *id != canary);
        } else {
            first.retain(|(id, _)| *id == canary);
        }
    }
    if first.is_empty() {
        return Ok(());
    }

    let mut waits = advance_moves(context, &mut progress, &first);
    let again = retarget_failed_moves(context, &mut progress);
    waits.extend(advance_replanned_moves(context, &mut progress, &first, &again));

    let lost = progress.lost_targets.clone().into_iter().next();
    if let Some((guest, why)) = lost {
        // A fault does not pass by itself, so a new plan is made.
        let faulty = find_faulty_targets(Some(&node), context.view)?;
        if progress.planned_move(guest).is_some_and(|planned| faulty.contains_key(&planned.to)) {
            return Err(ApprovalWait::OutsideApproval { guest }.into());
        }
        let blockers = progress.planned_move(guest).map(|m| (m.to.clone(), why)).into_iter().collect();
        waits.push(TargetWait::NoTarget { guest, blockers, help: None }.into());
    }

    match most_important_wait(waits) {
        Err(Wait::Drain(DrainWait::GuestsStillOnNode { guests })) => Err(DrainWait::FirstMoves { guests }.into()),
        other => other,
    }
}

/// Checks that HA's guests still have a target, because making room may have taken hours. This is the last check before
/// HA maintenance, in which HA moves all its guests without asking.
pub(crate) fn check_ha_guests_still_fit(context: &mut CaseContext) -> Result<(), Wait> {
    let Phase::Draining { clearance, .. } = &context.case.phase else { return Ok(()) };
    let node = &context.case.node;
    // It is too late for this check: HA is moving its guests already.
    if context.view.ha_status()?.is_maintenance_requested(node) {
        return Ok(());
    }

    if clearance.plan().maintenance {
        ensure_ha_services_run(node, context.view)?;
    }
    if clearance.plan().ha.is_empty() {
        return Ok(());
    }

    if let Some(debt) = &context.case.owed.maintenance {
        // If maintenance was seen, somebody has ended it since, and the check is repeated before it is set again.
        // Otherwise the check has passed already, and the request is still on its way.
        let has_ha_guest = context.view.cluster()?.guests_on(node).any(|(_, guest)| guest.ha && guest.lock.is_none());
        if !debt.seen || !has_ha_guest {
            return Ok(());
        }
    }

    // HA may choose any node.
    for target in context.view.cluster()?.nodes.keys().filter(|target| *target != node) {
        ensure_no_arrival_failed(context, target)?;
    }

    let policy = context.view.case_policy(&context.case)?;
    let approved = clearance.plan();
    for (id, target) in list_disk_copies(&context.case).into_iter().filter(|(id, _)| approved.ha.contains_key(id)) {
        ensure_disks_are_freshly_read(id, target, &context.case, context.view)?;
    }
    let lost = BTreeMap::new();
    let failed_at = BTreeMap::new();
    let moves = &approved.moves;
    let within = TargetScope::Approved;
    let prior = PriorPlan { approved, moves, lost: &lost, failed_at: &failed_at, within };
    let now = replan_drain(&context.case, policy, context.view, &prior)?;

    let refused = now.stuck.iter().chain(&now.unplaced).find_map(|wait| match wait {
        Wait::Ha(HaWait::HaNoCandidate { guest, .. } | HaWait::HaOverfills { guest, .. }) => Some(*guest),
        Wait::Target(TargetWait::NoTarget { guest, .. }) if approved.ha.contains_key(guest) => Some(*guest),
        _ => None,
    });
    let accepted: BTreeSet<String> = approved.warnings.iter().flat_map(Wait::consent_keys).collect();
    let at_risk = now.warnings.iter().find_map(|wait| match wait {
        // The gate waits for a list that is late.
        Wait::Target(TargetWait::TargetAtRisk { node, guests, risk, .. }) if *risk != TargetRisk::Unread => {
            let is_new =
                |id: &GuestId| approved.ha.contains_key(id) && !accepted.contains(&risk.consent_key(*id, node));
            guests.iter().copied().find(is_new)
        }
        _ => None,
    });
    // `OutsideApproval` causes a new verdict, which says why the guest no longer fits.
    refused.or(at_risk).map_or(Ok(()), |guest| Err(Wait::Approval(ApprovalWait::OutsideApproval { guest })))
}

/// Waits for moves on other nodes that an earlier plan or an interrupted return started. Nothing new begins until they
/// have ended, because this plan relies on those guests' locations even if it does not name them.
fn wait_for_moves_of_earlier_plans(context: &mut CaseContext) -> Result<(), Wait> {
    let Phase::Draining { clearance, .. } = &context.case.phase else { return Ok(()) };
    let named: BTreeSet<GuestId> = clearance.plan().moves.iter().map(|m| m.guest).collect();
    let residents: Vec<(GuestId, GuestDebt)> = context
        .case
        .owed
        .guests_to_return()
        .filter(|(id, debt)| debt.home != context.case.node && !named.contains(id))
        .map(|(id, debt)| (id, debt.clone()))
        .collect();

    let cluster = context.view.cluster()?;
    for (id, debt) in residents {
        let Some(guest) = cluster.guests.get(&id).filter(|guest| cluster.is_online(&guest.node)) else {
            continue;
        };

        let since = match &debt.at {
            GuestLocation::Leaving { since, .. } if guest.node == debt.home => *since,
            GuestLocation::Returning { since, .. } if guest.node != debt.home => *since,
            _ => continue,
        };
        let moving = migration_tasks(id, &guest.node, context.case.phase.since(), context.view)?;
        if moving.is_in_progress(since, None, context.view.now) {
            return Err(DrainWait::FirstMoves { guests: vec![id] }.into());
        }

        let there = guest.node.clone();
        let settled = if there == debt.home { GuestLocation::OnNode } else { GuestLocation::Away { node: there } };
        set_guest_location(context, id, settled);
    }
    Ok(())
}

/// Records every guest of the plan as owed before anything is changed. In maintenance HA moves its guests by itself,
/// and a guest that left unrecorded would never be returned.
pub(crate) fn record_guest_homes(context: &mut CaseContext) -> Result<(), Wait> {
    let node = context.case.node.clone();
    let Phase::Draining { clearance, .. } = &context.case.phase else { return Ok(()) };
    let plan = clearance.plan();
    let mut homes: BTreeMap<GuestId, NodeName> =
        plan.ha.keys().chain(plan.stops.keys()).map(|id| (*id, node.clone())).collect();
    homes.extend(plan.moves.iter().map(|planned| (planned.guest, planned.from.as_ref().unwrap_or(&node).clone())));

    let cluster = context.view.cluster()?;
    for (id, home) in homes {
        let Some(guest) = cluster.guests.get(&id).filter(|guest| guest.node == home) else { continue };
        // The return restores the power state, so it must not be guessed.
        if guest.power == PowerState::Unknown && !context.case.owed.guests.contains_key(&id) {
            context.view.guest_detail(id)?;
        }
        record_guest_debt(context, id, guest, &home);
    }
    Ok(())
}

/// Advances the move of each guest as far as possible, and returns what they wait for.
fn advance_moves(context: &mut CaseContext, progress: &mut DrainProgress, guests: &[(GuestId, Guest)]) -> Vec<Wait> {
    let mut waits = Vec::new();
    for (id, guest) in guests {
        if let Err(wait) = evacuate_guest(context, progress, *id, guest) {
            if !matches!(wait, Wait::Drain(DrainWait::GuestsStillOnNode { .. })) {
                progress.not_ready.insert(*id);
            }
            waits.push(wait);
        }
    }
    waits
}

/// Advances again those guests for which a new target was sought.
fn advance_replanned_moves(
    context: &mut CaseContext,
    progress: &mut DrainProgress,
    guests: &[(GuestId, Guest)],
    replanned_ids: &BTreeSet<GuestId>,
) -> Vec<Wait> {
    let replanned_ids: Vec<_> = guests.iter().filter(|(id, _)| replanned_ids.contains(id)).cloned().collect();
    advance_moves(context, progress, &replanned_ids)
}

/// Picks the one wait to display: a specific reason takes priority over guests that are merely still on the node.
fn most_important_wait(waits: Vec<Wait>) -> Result<(), Wait> {
    let (on_node, mut others): (Vec<Wait>, Vec<Wait>) =
        waits.into_iter().partition(|wait| matches!(wait, Wait::Drain(DrainWait::GuestsStillOnNode { .. })));
    if !others.is_empty() {
        return Err(others.swap_remove(0));
    }
    let mut guests: Vec<GuestId> = on_node
        .into_iter()
        .flat_map(
            |wait| if let Wait::Drain(DrainWait::GuestsStillOnNode { guests }) = wait { guests } else { Vec::new() },
        )
        .collect();
    guests.sort_unstable();
    guests.dedup();
    if guests.is_empty() { Ok(()) } else { Err(DrainWait::GuestsStillOnNode { guests }.into()) }
}

/// A guest's debt keeps the power state that the return restores, so it is not recorded while a backup hides that.
fn ensure_backup_hides_no_power_state(context: &CaseContext, id: GuestId, guest: &Guest) -> Result<(), Wait> {
    if guest.ha || guest.template || context.case.owed.guests.contains_key(&id) {
        return Ok(());
    }

    let lock = context.view.guest_detail(id)?.live.as_ref().map_or(&guest.lock, |live| &live.lock);
    if may_run_only_for_backup(guest.kind, lock.as_deref())
        && context.view.node_detail(&guest.node)?.tasks.iter().any(PveTask::is_running_backup)
    {
        return Err(GuestWait::BackupRunning { node: guest.node.clone() }.into());
    }
    Ok(())
}

/// Advances the evacuation of one guest that has not left yet.
fn evacuate_guest(
    context: &mut CaseContext,
    progress: &mut DrainProgress,
    id: GuestId,
    guest: &Guest,
) -> Result<(), Wait> {
    let policy = context.view.case_policy(&context.case)?;
    let is_unattended = matches!(&context.case.phase, Phase::Draining { clearance, .. } if !clearance.is_approved());
    let lacks_consent = is_unattended && needs_consent_to_move(id, guest.kind, policy, context.view);
    let on_node = Wait::Drain(DrainWait::GuestsStillOnNode { guests: vec![id] });

    if progress.plan.stops.contains_key(&id) {
        return shut_down_guest(context, &progress.plan, id, guest);
    }
    if try_restart_on_home_node(context, id, guest) {
        return Err(on_node);
    }

    ensure_backup_hides_no_power_state(context, id, guest)?;

    let home = progress.home_node(id).clone();
    match migratability_in_case(id, guest, Some(&context.case), policy, context.view)? {
        Migratability::Stays(_) => Ok(()),
        Migratability::Stuck(refusal) => Err(refusal.into_wait(id)),
        // The approved shutdowns were handled above, so nobody has approved this one.
        Migratability::ShutDown(_) => Err(ApprovalWait::OutsideApproval { guest: id }.into()),
        // The guest was added to HA after planning. HA maintenance has not begun, so waiting for HA would never end.
        Migratability::Ha if progress.must_move_before_ha_maintenance(id) && !progress.plan.ha.contains_key(&id) => {
            Err(ApprovalWait::OutsideApproval { guest: id }.into())
        }
        Migratability::Ha => {
            record_guest_debt(context, id, guest, &home);
            resume_if_frozen(context, id, guest)?;
            track_guest_move_by_ha(context, id, guest, &home).map_or(Err(on_node), Err)
        }
        // The guest or the policy has changed since the drain began.
        Migratability::Move(how) if lacks_consent && how != MoveMethod::Offline => {
            Err(ApprovalWait::OutsideApproval { guest: id }.into())
        }
        Migratability::Move(how) => {
            record_guest_debt(context, id, guest, &home);

            let since = match &context.case.owed.guests[&id].at {
                GuestLocation::Leaving { since, .. } => *since,
                _ => context.case.phase.since(),
            };
            let moving = migration_tasks(id, &home, since.min(context.case.phase.since()), context.view)?;
            if let Some(task) = moving.running {
                cancel_migration_if_overdue(context, id, guest, task);
                return Err(on_node);
            }

            if matches!(context.case.owed.guests[&id].at, GuestLocation::Leaving { .. }) {
                // The guest was leaving, but has no running task and is still on its node.
                match assess_move_and_record_failure(context, id, &StepKey::Evacuate(id), &moving, since) {
                    MoveResult::InProgress => return Err(on_node),
                    MoveResult::Failed => record_failed_target(context, progress, id, since),
                    MoveResult::ClearedLeftover | MoveResult::NeverStarted => {}
                }
                set_guest_location(context, id, GuestLocation::OnNode);
            }

            resume_if_frozen(context, id, guest)?;
            if let Some(lock) = &guest.lock {
                return Err(guest_locked_wait(id, guest, lock, context.view));
            }
            if may_start_move(context, id, how.is_restart())? {
                start_migration(context, progress, id, guest, how)?;
            } else {
                progress.not_ready.insert(id);
            }
            Err(on_node)
        }
    }
}

/// Starts one migration, if the plan's order, the slots and the target's capacity allow it.
fn start_migration(
    context: &mut CaseContext,
    progress: &mut DrainProgress,
    id: GuestId,
    guest: &Guest,
    method: MoveMethod,
) -> Result<(), Wait> {
    let Some(planned) = progress.planned_move(id).cloned() else {
        return Err(Wait::Approval(ApprovalWait::OutsideApproval { guest: id }));
    };
    ensure_move_is_in_plan(id, &planned.to, method, &progress.plan)?;

    if progress.must_wait_for_earlier_move(context, id) {
        return Ok(());
    }
    if progress.may_try_other_target(id) {
        progress.seek_other_target.insert(id);
        return Ok(());
    }

    let detail = context.view.guest_detail(id)?;
    let from = progress.home_node(id).clone();
    let to = planned.to;
    ensure_no_arrival_failed(context, &to)?;
    let has_failed_there = progress.failed_at.get(&id).is_some_and(|targets| targets.contains(&to));
    // Each try of such a move stops the guest, so a person has to ask for another.
    if method.is_restart() && (has_failed_there || context.was_tried_in_phase(&StepKey::CancelMigration(id))) {
        ensure_retry_was_requested(context, id)?;
    }

    if let Some(refusal) =
        MigrationTargets::for_drain(id, guest, detail, &context.case.node, context.view)?.refusal_by_node(&to)
    {
        progress.lost_targets.insert(id, refusal.why);
        return Ok(());
    }
    if let Some(risk) = find_unaccepted_risk(id, &to, &context.case, context.view)? {
        // Nothing else has moved yet, so a new plan costs nothing.
        if progress.must_move_before_ha_maintenance(id) {
            return Err(ApprovalWait::OutsideApproval { guest: id }.into());
        }
        progress.lost_targets.insert(id, risk.why);
        return Ok(());
    }
    match progress.target_refusal(id, &to, method, context.view)? {
        None => {}
        Some(MoveRefusal::Temporary) => return Ok(()),
        Some(MoveRefusal::Permanent(why)) => {
            progress.lost_targets.insert(id, why);
            return Ok(());
        }
    }

    if method.is_restart() && must_wait_for_first_of_kind(context, id, &to)? {
        progress.not_ready.insert(id);
        return Ok(());
    }
    if !progress.slots.has_free_slot(context, id, &from, &to) {
        return Ok(());
    }

    let key = StepKey::Evacuate(id);
    let name = guest.name.clone();
    let kind = guest.kind;
    let action =
        StepAction::Migrate { guest: id, name: name.clone(), kind, from: from.clone(), to: to.clone(), how: method };
    if !context.plan_step_if_due(&key, action, MOVE_SETTLE_TIME) {
        return context.step_failure(&key).map_or(Ok(()), Err);
    }

    progress.slots.record_started_move(&from, &to);
    context.record_event(if from == context.case.node {
        JournalEvent::Drain(DrainEvent::GuestLeaves { guest: id, name, to: to.clone(), how: method })
    } else {
        JournalEvent::Drain(DrainEvent::MakesRoom { guest: id, name, from, to: to.clone() })
    });
    let since = context.view.now;
    set_guest_location(context, id, GuestLocation::Leaving { to: Some(to), since });
    Ok(())
}
