//! Nothing is sent that its approval does not cover. `crate::rules::approval` decides whose yes counts, and when it
//! lapses.

use pitlane_model::case::{Case, Phase};
use pitlane_model::cluster_stop::StopAction;
use pitlane_model::helper_job::HelperJob;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::owed::StoppedGuest;
use pitlane_model::plan::{MoveMethod, Plan};
use pitlane_model::recovery::PowerOrderState;
use pitlane_model::rules::rounds::{RebootMode, RoundWork};
use pitlane_model::wait::{ApprovalWait, Wait};

use super::RuleScope;
use super::intent::{ActionDetail, ActionKind, Intent, ScriptPurpose};
use crate::rules::approval::ApprovalRule;
use crate::rules::own_guest::is_guest_running_pitlane;
use crate::view::DecisionView;

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate => RuleScope::Checked(ensure_migration_is_approved),
        HaEvacuate => RuleScope::Checked(ensure_case_has_begun),
        Shutdown => RuleScope::Checked(ensure_shutdown_is_approved),
        NodeJob => RuleScope::Checked(ensure_job_is_part_of_update),
        Recover => RuleScope::Checked(ensure_recovery_is_approved),
        Failback => RuleScope::Checked(ensure_failback_is_ordered),
        Power => RuleScope::Checked(ensure_power_order_is_complete),
        DisarmHa | ClusterShutdown | ForceStop | NodeOff => RuleScope::Checked(ensure_stop_covers_action),
        MoveBack | Return | HaReturn | UndoStop | PutBack | Release | CallOff => {
            RuleScope::Exempt("it undoes pitlane's own change")
        }
        Restart => RuleScope::Exempt("the guest ran before the case, and is down"),
        RestoreTest | Hold | Chore => RuleScope::Exempt("the configuration asks for it, and no guest notices it"),
    }
}

/// A case gets its clearance only with all the approvals that its policy requires.
fn approved_plan<'a>(intent: &Intent<'a>) -> Result<&'a Plan, Wait> {
    let Some(Phase::Draining { clearance, .. }) = intent.case.map(|case| &case.phase) else {
        return Err(not_approved());
    };
    Ok(clearance.plan())
}

fn ensure_migration_is_approved(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    // Here and below, the kind of action implies its detail. A mismatch is a bug, and is refused.
    let ActionDetail::Migration(method) = intent.detail else { return Err(not_approved()) };
    let plan = approved_plan(intent)?;
    if method.is_restart() {
        ensure_own_guest_keeps_running(intent, view)?;
    }
    intent.guests.iter().try_for_each(|(guest, to)| ensure_move_is_in_plan(*guest, to, method, plan))
}

pub(crate) fn ensure_move_is_in_plan(
    guest: GuestId,
    to: &NodeName,
    method: MoveMethod,
    plan: &Plan,
) -> Result<(), Wait> {
    ensure_guest_is_covered(guest, plan.allows_move(guest, to, method))
}

fn ensure_shutdown_is_approved(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    ensure_own_guest_keeps_running(intent, view)?;
    for (guest, _) in &intent.guests {
        // The drain's approval also covers undoing what the node's boot has done.
        let state = intent.case.and_then(|case| case.owed.stopped_guests.get(guest));
        if state != Some(&StoppedGuest::StartedByBoot) {
            ensure_guest_is_covered(*guest, approved_plan(intent)?.stops.contains_key(guest))?;
        }
    }
    Ok(())
}

/// No approval covers a stop of pitlane's own guest. A plan can have one if it is older than the setting `self`.
fn ensure_own_guest_keeps_running(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    intent
        .guests
        .iter()
        .try_for_each(|(guest, _)| ensure_guest_is_covered(*guest, !is_guest_running_pitlane(*guest, view)?))
}

/// After the drain, or the node's death, maintenance only keeps guests off the node.
fn ensure_case_has_begun(intent: &Intent, _: &DecisionView) -> Result<(), Wait> {
    match intent.case.ok_or_else(not_approved)?.phase {
        Phase::Confirming { .. } | Phase::Preparing { .. } | Phase::Closed { .. } => Err(not_approved()),
        Phase::Draining { .. }
        | Phase::Stranded { .. }
        | Phase::HandedOver { .. }
        | Phase::Proving { .. }
        | Phase::GivingBack { .. } => Ok(()),
    }
}

/// A case gets its work from the approved rolling update.
fn ensure_job_is_part_of_update(intent: &Intent, _: &DecisionView) -> Result<(), Wait> {
    let ActionDetail::HelperJob(job) = &intent.detail else { return Err(not_approved()) };
    let work = intent.case.and_then(Case::active_helper_work).ok_or_else(not_approved)?;
    // A full upgrade and a reboot need an empty node.
    let is_drained = work.in_place_update.is_none();
    let is_covered = match job {
        HelperJob::Upgrade { .. } => is_drained && work.work == RoundWork::Upgrade,
        HelperJob::InPlace { .. } => work.work == RoundWork::Upgrade,
        HelperJob::Script { name, .. } => work.script.as_ref() == Some(name),
        HelperJob::Reboot => is_drained && work.reboot != RebootMode::Never,
        HelperJob::Refresh | HelperJob::Download | HelperJob::Check { .. } => true,
    };
    if is_covered { Ok(()) } else { Err(not_approved()) }
}

fn ensure_recovery_is_approved(intent: &Intent, _: &DecisionView) -> Result<(), Wait> {
    let ActionDetail::Script(job, ScriptPurpose::Recover(_, restore)) = intent.detail else {
        return Err(not_approved());
    };
    let approved = restore.execution.approved.as_ref();
    ensure_guest_is_covered(job.guest, approved.is_some_and(|plan| plan.has_same_effect_as(&restore.restore_plan)))
}

fn ensure_failback_is_ordered(intent: &Intent, _: &DecisionView) -> Result<(), Wait> {
    let ActionDetail::Script(job, ScriptPurpose::Failback(outage)) = intent.detail else { return Err(not_approved()) };
    let is_ordered = match &outage.failback.current {
        Some(migration) => migration.job.guest == job.guest && !migration.is_called_off,
        None => outage.failback.waiting.contains(&job.guest),
    };
    ensure_guest_is_covered(job.guest, is_ordered && !outage.response.is_closed())
}

fn ensure_power_order_is_complete(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    let ActionDetail::Power(order) = intent.detail else { return Err(not_approved()) };
    let lacks_second_person = order.second.is_none() && ApprovalRule::for_order(&order.node, view).needs_second_person;
    if order.state == PowerOrderState::Accepted && !lacks_second_person { Ok(()) } else { Err(not_approved()) }
}

/// A stop is stored only with all its approvals. Force needs an order with a deadline, and a power-off one that asks for it.
fn ensure_stop_covers_action(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    let ActionDetail::ClusterStop(stop, action) = intent.detail else { return Err(not_approved()) };
    let is_covered = match action {
        StopAction::Shutdown { guest, .. } => stop.scope.guests.contains_key(guest),
        StopAction::ForceStop { guest, .. } => {
            let force_at = stop.scope.guests.get(guest).and_then(|guest| guest.force_at);
            stop.deadline.is_some() && force_at.is_some_and(|at| at <= view.now)
        }
        StopAction::EndBackup { .. } => stop.deadline.is_some(),
        StopAction::NodeOff { .. } => stop.powers_off,
        StopAction::DisarmHa { .. } => stop.scope.disarms_ha,
        StopAction::ArmHa | StopAction::Noout { .. } | StopAction::Start { .. } => false,
    };
    if is_covered && stop.is_going_down() { Ok(()) } else { Err(not_approved()) }
}

fn ensure_guest_is_covered(guest: GuestId, is_covered: bool) -> Result<(), Wait> {
    if is_covered { Ok(()) } else { Err(ApprovalWait::OutsideApproval { guest }.into()) }
}

fn not_approved() -> Wait {
    ApprovalWait::NotApproved.into()
}
