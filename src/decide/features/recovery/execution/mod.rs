//! Carries out an approved recovery with the script `pitlane-restore`. `offer` says what can be approved, `queue` which
//! guests may begin, `jobs` what is sent, and `tracking` what became of it. `put_back` undoes an unfinished restore.
//!
//! In: an outage with its plan, and the nodes' lists of jobs. Out: jobs for the gate, and each guest's progress.
//! It may use `guest_identity`, `plan`, `steps` and `notices`.

mod changed_disks;
mod jobs;
mod notices;
mod offer;
mod put_back;
mod queue;
mod requests;
mod scripts;
mod tracking;
mod view;

pub(super) use changed_disks::{
    adopt_moved_file, record_further_lost_disks, replan_from_reported_disks, save_found_disks,
};
use pitlane_model::observation::ReadPlan;
use pitlane_model::recovery::{ExecutionEvent, GuestRestore, JobPurpose, Outage};
use pitlane_model::state::{StoredState, TurnDecision};
pub(super) use put_back::{can_put_back, is_leftover_of_other_outage};
pub(super) use requests::{
    check_approval, ensure_no_job_runs, ensure_nothing_is_unfinished, give_up_copy, record_approval, retry_guest,
    withdraw_approval_of_queued_guests,
};
pub(super) use scripts::{
    JOB_NOT_ACCEPTED, RestoreJobProgress, begin_or_cancel_job, describe_forgotten_job, follow_restore_job,
    is_script_missing, lost_status,
};
pub(super) use view::{add_execution_to_lines, approval_instructions, build_approval_view};

use super::plan::{RecoveryFacts, forget_superseded_recoveries};
use super::steps::guard_settings_for_recovery;
use crate::gate::ClearedActions;
use crate::rules::node_off::may_run_recovery_commands;

/// Reads the script wherever it is or will be needed, so that the turn that accepts an approval can start the jobs.
pub(super) fn plan_script_reads(state: &StoredState, read_plan: &mut ReadPlan) {
    for outage in &state.outages {
        for restore in &outage.lines {
            if let Some(run) = &restore.execution.run {
                read_plan.restore_jobs.extend(run.jobs().map(|job| job.node.clone()));
            }
            if restore.progress.is_open() && outage.affects_guest(&restore.recovery_info) {
                read_plan.restore_jobs.extend(jobs::nodes_for_recovery(restore, outage).cloned());
            }
        }
    }
}

/// Guests that were off do not keep an outage from being over, but their jobs still need prompt turns.
pub(super) fn has_work_left(outage: &Outage) -> bool {
    let is_approved = |restore: &GuestRestore| restore.progress.is_open() && restore.execution.approved.is_some();
    outage.has_unfinished_changes() || outage.lines.iter().any(is_approved)
}

/// Follows the jobs of all outages, and begins those that are due. Call it after the plans are complete.
pub(super) fn run_approved_recoveries(
    outages: &mut [Outage],
    actions: &mut ClearedActions,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    let view = facts.view;
    // If unknown, no job begins or ends.
    let Ok(cluster) = view.ensure_guests_visible().and(view.cluster()) else { return };
    let may_act = scripts::may_send_jobs(view);

    for outage in outages.iter_mut() {
        // The first of two approvals must not carry over to a later failure.
        if !outage.is_cause_present() {
            outage.execution.first_approval = None;
        }
        for index in 0..outage.lines.len() {
            tracking::track_guest(outage, index, cluster, facts, decision);
            put_back::forget_settled_file(&mut outage.lines[index], cluster, view);
            offer::withdraw_outdated_approval(outage, index, facts, decision);
            if may_act {
                put_back::begin_put_back_if_due(outage, index, cluster, view);
            }
        }
        offer::announce_further_offer(outage, facts, decision);
    }

    forget_superseded_recoveries(outages);
    if may_act {
        for ((outage, index), wait) in queue::find_waits(outages, facts) {
            let outage = &mut outages[outage];
            if wait.is_none() && may_run_recovery_commands(outage, view) {
                begin_recovery_of_guest(outage, index, facts, decision);
            }
        }
    }

    for outage in outages {
        if may_act {
            tracking::send_unreported_jobs(outage, facts, actions);
        }
        scripts::report_silent_scripts(outage, cluster, actions, facts, decision);
        let stage = view::find_stage(outage, facts);
        decision.display.automatic_recoveries.extend(stage.map(|stage| (outage.node.clone(), stage)));
    }
}

fn begin_recovery_of_guest(outage: &mut Outage, index: usize, facts: &RecoveryFacts, decision: &mut TurnDecision) {
    let stages = jobs::stages_of_recovery(&outage.lines[index], outage, facts);
    let guards = guard_settings_for_recovery(&outage.lines[index], &facts.loss_in_outage(outage), facts);
    jobs::store_run(outage, index, JobPurpose::Recover, stages, Some(&guards), facts.view.now);
    let restore = &outage.lines[index];
    if restore.execution.next_storage_retry().is_some() {
        return;
    }
    let guest = restore.recovery_info.guest;
    let name = restore.recovery_info.name.clone();
    let event = ExecutionEvent::Begun { guest, name, way: restore.restore_plan.to_string() };
    notices::record_execution_event(outage, event, facts, decision);
}
