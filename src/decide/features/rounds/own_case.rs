//! Controls the case that a round has opened, before the turn decides that case. The round may hold the case back,
//! abort it, or turn it into a repair if an alarm fires.

use pitlane_model::case::rounds::WorkStage;
use pitlane_model::case::{CaseEnding, CaseOrigin, Phase};
use pitlane_model::journal::RepairEvent;
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::rules::{AutomationMode, FaultResponse};
use pitlane_model::wait::{AlarmWait, Wait};

use super::dates::reason_to_withdraw_case;
use super::gate::{
    ensure_no_guest_is_left_down, ensure_no_other_case_has_priority, ensure_node_may_begin_now, ensure_not_halted,
    ensure_software_fits_approved_plan, wait_if_proxmox_services_restart,
};
use super::own_check::ensure_checks_pass_before_work;
use super::planned_work::find_case_in_the_way;
use super::precedent::ensure_other_cluster_went_first;
use super::restarts::{ensure_no_boot_is_in_doubt, record_boot_id};
use super::round_turn::RoundContext;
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
    ensure_no_boot_is_in_doubt(context)?;
    ensure_no_guest_is_left_down(context, &case.node)?;
    wait_if_proxmox_services_restart(context.view)?;
    ensure_checks_pass_before_work(context, case)
}

/// Controls a case that has begun. It runs to its end, regardless of the window or a pause.
fn supervise_started_round_case(context: &mut RoundContext, case: &mut CaseContext) -> Result<(), Wait> {
    record_boot_id(context, &case.case.node);
    let Some(work) = &mut case.case.work else { return Ok(()) };
    let not_begun = work.stage == WorkStage::NotBegun;
    let installed = work.stage == WorkStage::Installed;
    let is_reboot_part_of_job = work.result.job_done && matches!(work.stage, WorkStage::Rebooting { .. });
    // A node that keeps its guests has nothing to wait for when its round is stopped.
    let has_failed_in_place = work.in_place_update.is_some() && matches!(work.stage, WorkStage::Failed { .. });
    let seen = context
        .view
        .node_software(&case.case.node)
        .if_known("the recorded versions stay")
        .and_then(NodeSoftware::hypervisor_versions);
    if let Some((hypervisor, entry)) = seen.zip(context.round.node_mut(&case.case.node)) {
        work.result.hypervisor = hypervisor.clone();
        entry.result.hypervisor = hypervisor;
    }
    work.nodes_with_new_hypervisor = nodes_with_new_hypervisor(&context.round);
    let has_no_technician = case.case.owed.work_order.is_none();
    let goes_on = has_no_technician
        && case.case.pending_cancellation().is_none()
        && !matches!(case.case.phase, Phase::GivingBack { .. });
    let is_undelivered = is_job_undelivered(case);
    // The round can intervene only between jobs. A job that runs on the node is left to finish.
    if !goes_on || !(not_begun || installed || is_undelivered || has_failed_in_place) {
        return Ok(());
    }
    let jobs_held = context.round.status.are_jobs_held();
    let has_second_failure = matches!(case.case.wait, Some(Wait::Alarm(AlarmWait::SecondFailure { .. })));
    let cannot_finish = jobs_held || has_failed_in_place || has_second_failure;
    let is_untouched = not_begun || (is_undelivered && !is_reboot_part_of_job);
    // A request may still arrive, so no technician gets the node meanwhile.
    let may_become_repair = !is_undelivered && !case.case.is_updated_in_place();
    if let Some(stop) = context.round.status.stop_request().cloned().filter(|_| is_untouched || cannot_finish) {
        // The result can be ignored. The abort is refused only if the node has died, and the case has then already
        // alerted an operator.
        drop(abort_case(case, stop));
    } else if case.case.active_helper_work().is_some()
        && !has_failed_in_place
        && (!may_become_repair || !try_convert_to_alarm_case(context, case))
    {
        if jobs_held {
            ensure_not_halted(&context.round)?;
        }
        ensure_no_boot_is_in_doubt(context)?;
        if not_begun {
            ensure_software_fits_approved_plan(context, &case.case.node)?;
            ensure_other_cluster_went_first(context, &case.case.node)?;
        }
    }
    Ok(())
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
        policy.respond.action == FaultResponse::Drain && view.rules.effective_mode(policy) != AutomationMode::Observe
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
