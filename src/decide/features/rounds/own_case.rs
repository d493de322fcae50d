//! Controls the case that a round has opened, before the turn decides that case. The round may hold the case back,
//! abort it, or turn it into a repair if an alarm fires.

use pitlane_model::case::rounds::WorkStage;
use pitlane_model::case::{CaseCancellation, CaseEnding, CaseOrigin, Phase};
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::journal::RepairEvent;
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::rules::{AutomationMode, FaultResponse};
use pitlane_model::wait::{AlarmWait, Wait};

use super::dates::reason_to_withdraw_case;
use super::download::ensure_packages_are_downloaded;
use super::gate::{
    ensure_no_guest_is_left_down, ensure_no_other_case_has_priority, ensure_node_may_begin_now, ensure_not_halted,
    ensure_software_fits_approved_plan, wait_if_proxmox_services_restart,
};
use super::own_check::ensure_checks_pass_before_work;
use super::planned_work::find_case_in_the_way;
use super::precedent::ensure_other_cluster_went_first;
use super::restarts::record_boot_id;
use super::round_turn::RoundContext;
use super::supervision::ensure_finished_nodes_are_sound;
use super::versions::nodes_with_new_hypervisor;
use super::working::is_job_undelivered;
use crate::features::case_context::CaseContext;
use crate::features::cases::{abort_case, confirming_policy};
use crate::view::Reading;

/// Decides whether the round's open case, `cases[round_case_index]`, goes on, waits or is withdrawn.
///
/// # Errors
/// The reason why the case may not begin its drain or its next job.
pub(crate) fn continue_or_withdraw_round_case(
    context: &mut RoundContext,
    cases: &mut [CaseContext],
    round_case_index: usize,
) -> Result<(), Wait> {
    let case = &cases[round_case_index].case;
    if !matches!(case.phase, Phase::Preparing { .. }) || !case.owed.is_settled() {
        return supervise_started_round_case(context, &mut cases[round_case_index]);
    }

    let faulty = !case.faults.is_empty() && case.schedule.date.is_none();
    if faulty || context.round.status.is_stopping() {
        withdraw_case(
            &mut cases[round_case_index],
            if faulty { "the node has an alert, which goes first" } else { "its rolling update was stopped" },
        );
        return Ok(());
    }
    if let Some(reason) = reason_to_withdraw_case(context, case) {
        withdraw_case(&mut cases[round_case_index], reason);
        return Ok(());
    }
    if find_case_in_the_way(context, &case.node, cases).is_some() {
        withdraw_case(&mut cases[round_case_index], "the node's planned maintenance goes first");
        return Ok(());
    }

    ensure_not_halted(&context.round)?;
    ensure_no_other_case_has_priority(context, &case.node, cases)?;
    ensure_software_fits_approved_plan(context, &case.node)?;
    ensure_node_may_begin_now(context, &case.node, Some(case))?;
    ensure_finished_nodes_are_sound(context)?;
    ensure_no_guest_is_left_down(context, &case.node)?;
    wait_if_proxmox_services_restart(context.view)?;
    ensure_packages_are_downloaded(context, &case.node)?;
    ensure_checks_pass_before_work(context, case)
}

/// Controls a case that has begun. It runs to its end, regardless of the window or a pause.
fn supervise_started_round_case(context: &mut RoundContext, case: &mut CaseContext) -> Result<(), Wait> {
    record_boot_id(context, &case.case.node);
    record_hypervisor_versions(context, case);

    let has_technician = case.case.owed.work_order.is_some();
    let is_ending = case.case.pending_cancellation().is_some() || matches!(case.case.phase, Phase::GivingBack { .. });
    if has_technician || is_ending {
        return Ok(());
    }
    // The round can intervene only between jobs. A job that runs on the node is left to finish.
    let Some(gap) = find_gap_between_jobs(case) else { return Ok(()) };

    if let Some(stop) = context.round.status.stop_request()
        && does_stop_abort_case(context, case, gap)
    {
        // The result can be ignored. The abort is refused only if the node has died, and the case has then already
        // alerted an operator.
        drop(abort_case(case, stop.clone()));
        return Ok(());
    }
    if gap == JobGap::NotBegun && try_give_node_back_untouched(context, case) {
        return Ok(());
    }
    if case.case.has_old_approval {
        ensure_not_halted(&context.round)?;
    }
    if case.case.active_helper_work().is_none() || gap == JobGap::FailedInPlace {
        return Ok(());
    }

    // An undelivered request may still arrive, so no technician gets the node meanwhile.
    let may_become_repair = matches!(gap, JobGap::NotBegun | JobGap::Installed) && !case.case.is_updated_in_place();
    if may_become_repair && try_convert_to_alarm_case(context, case) {
        return Ok(());
    }

    if context.round.status.are_jobs_held() {
        ensure_not_halted(&context.round)?;
    }
    ensure_finished_nodes_are_sound(context)?;
    if gap == JobGap::NotBegun {
        ensure_software_fits_approved_plan(context, &case.case.node)?;
        ensure_other_cluster_went_first(context, &case.case.node)?;
    }
    Ok(())
}

/// Aborts the case if a finished node halts the round, and returns whether it did. That node may have this one's guests,
/// and in a small cluster HA has no other place for them.
fn try_give_node_back_untouched(context: &mut RoundContext, case: &mut CaseContext) -> bool {
    let Some(harmed) = context.round.status.harmed_nodes().next() else { return false };
    let reason = format!("the updated {harmed} halts the rolling update");
    let is_aborted = abort_case(case, CaseCancellation { by: "pitlane".into(), at: context.view.now, reason }).is_ok();
    if let Some(entry) = context.round.node_mut(&case.case.node) {
        entry.is_given_back |= is_aborted;
    }
    is_aborted
}

/// Where a node's work stands while no job runs on the node.
#[derive(Clone, Copy, PartialEq, Eq)]
enum JobGap {
    NotBegun,
    /// A job was requested, and the request has not arrived.
    JobUndelivered,
    Installed,
    /// The job is done, and the request for the reboot that completes it has not arrived.
    FinalRebootUndelivered,
    /// The work has failed on a node that keeps its guests.
    FailedInPlace,
}

fn find_gap_between_jobs(case: &CaseContext) -> Option<JobGap> {
    let work = case.case.work.as_ref()?;
    match work.stage {
        WorkStage::NotBegun => Some(JobGap::NotBegun),
        WorkStage::Installed => Some(JobGap::Installed),
        WorkStage::Failed { .. } if work.in_place_update.is_some() => Some(JobGap::FailedInPlace),
        WorkStage::Rebooting { .. } if work.result.job_done => {
            is_job_undelivered(case).then_some(JobGap::FinalRebootUndelivered)
        }
        _ => is_job_undelivered(case).then_some(JobGap::JobUndelivered),
    }
}

/// Whether stopping the round aborts the case. Otherwise the node's work is finished first.
fn does_stop_abort_case(context: &RoundContext, case: &CaseContext, gap: JobGap) -> bool {
    match gap {
        // The node is untouched.
        JobGap::NotBegun | JobGap::JobUndelivered => true,
        // A node that keeps its guests has nothing to wait for.
        JobGap::FailedInPlace => true,
        // Work that is half done is aborted only if it cannot be finished.
        JobGap::Installed | JobGap::FinalRebootUndelivered => {
            let has_second_failure = matches!(case.case.wait, Some(Wait::Alarm(AlarmWait::SecondFailure { .. })));
            context.round.status.are_jobs_held() || has_second_failure
        }
    }
}

/// Records the node's hypervisor versions in the case and the round, and tells the case which nodes have new ones.
fn record_hypervisor_versions(context: &mut RoundContext, case: &mut CaseContext) {
    let Some(work) = &mut case.case.work else { return };
    let software = context.view.node_software(&case.case.node).if_known("the recorded versions stay");
    if let Some(versions) = software.and_then(NodeSoftware::hypervisor_versions)
        && let Some(entry) = context.round.node_mut(&case.case.node)
    {
        work.result.hypervisor = versions.clone();
        entry.result.hypervisor = versions;
    }
    work.nodes_with_new_hypervisor = nodes_with_new_hypervisor(&context.round);
}

/// Turns the case into a repair if a confirmed fault would drain the node, and returns whether it did. The node is
/// already empty, and a reboot would clear many alarms without repairing anything.
fn try_convert_to_alarm_case(context: &mut RoundContext, case: &mut CaseContext) -> bool {
    let view = context.view;
    let confirmed = case.case.faults.iter().filter_map(|key| {
        Some((
            key.clone(),
            confirming_policy(view.find_fault(key).if_known("the node's next job needs the same readings")??, view)?,
        ))
    });
    let mut drains = confirmed.filter(|(_, policy)| {
        let is_lost_spare =
            policy.respond.action.needs_case() && InPlaceKind::of_redundant_part(&policy.class).is_some();
        (policy.respond.action == FaultResponse::Drain || is_lost_spare)
            && view.rules.effective_mode(policy) != AutomationMode::Observe
    });
    let Some((fault, policy)) = drains.next() else { return false };

    let node = case.case.node.clone();
    case.case.origin = CaseOrigin::Alarm { fault: fault.clone() };
    case.case.policy = policy.name.clone();
    case.case.work = None;
    case.record_event(RepairEvent::HandedOver { node: node.clone() });

    if let Some(entry) = context.round.node_mut(&node) {
        entry.work_began_at = None;
    }
    context.halt_round(format!("{fault} fails, so {node} is handed over for repair"), Some(node));
    context.round.known_faults.insert(fault);
    true
}

/// Closes a case that owes nothing. Its faults get a case of their own.
fn withdraw_case(case: &mut CaseContext, reason: &str) {
    case.case.faults.clear();
    case.case.work = None;
    case.case.phase =
        case.giving_back_phase(CaseEnding::Aborted { by: "pitlane".into(), reason: reason.to_owned() }, None);
}
