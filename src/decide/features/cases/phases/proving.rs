//! The phase that verifies the technician's "done". Nothing is released until all checks have passed for the whole
//! soak. The absence of alarms is necessary but never sufficient.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::case::rounds::WorkStage;
use pitlane_model::case::{Case, CaseEnding, ClaimSource, Handover, Phase};
use pitlane_model::ids::OsdId;
use pitlane_model::journal::{DiskEvent, RepairEvent, ReturnEvent};
use pitlane_model::rules::ProofCheck;
use pitlane_model::time::{Period, Time, age_at, time_before};
use pitlane_model::wait::{
    AccessWait, ApprovalWait, ClusterWait, DifferenceKind, NodeDifference, ProofDelay, ReadingSource, RepairWait, Wait,
};

use super::health_checks::{ProofFailure, required_proof_checks, run_proof_check};
use super::presence::{check_still_member, detect_node_death};
use super::soak::{
    interrupt_soak, interrupt_soak_after_gap, interrupt_soak_after_gap_or_reboot, is_lack_of_reading, is_soaking,
    track_osd_restarts, wait_for_soak,
};
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::{is_ticket_open_again, keep_flags_set_after_handover, release_silence};
use crate::features::cases::in_place::disk_steps::{find_disk_step, track_disk_steps};
use crate::features::cases::in_place::early_repair::restart_after_unplanned_repair;
use crate::features::cases::in_place::ensure_osds_back_and_list_new;
use crate::features::cases::inventory::journal_replaced_parts;
use crate::features::cases::node_comparison::{is_node_starting, track_differences};
use crate::features::cases::undone_by_hand::record_if_undone_by_hand;
use crate::rules::node_off::ensure_rebooted_since_takeover;
use crate::rules::part_health::has_no_sensor;
use crate::rules::time_box::MAX_SOAK_AFTER_ABORT;

/// How long OSDs need to start, and exporters to be scraped, after a repair.
const READINGS_LAG: Duration = Duration::from_secs(180);

pub(crate) fn run_proving_phase(context: &mut CaseContext) -> Result<Phase, Wait> {
    let next = advance_proof(context);
    if next.is_err() {
        interrupt_soak_after_gap(context);
    }
    next
}

/// Call it in a turn in which the case's phase checks nothing. The few seconds for which Ceph must be clean begin again
/// at once, and a soak if that lasts.
pub(crate) fn note_turn_without_checks(context: &mut CaseContext) {
    if let Phase::GivingBack { clean_since, .. } = &mut context.case.phase {
        *clean_since = None;
    }
    interrupt_soak_after_gap(context);
}

fn advance_proof(context: &mut CaseContext) -> Result<Phase, Wait> {
    if let Some(back) = handle_withdrawn_claim(context) {
        return Ok(back);
    }

    let silence = release_silence(context);
    let node = context.case.node.clone();
    let in_place = matches!(&context.case.phase, Phase::Proving { handover: Handover::InPlace { .. }, .. });
    let works_on = matches!(&context.case.phase, Phase::Proving { handover, .. } if handover.is_node_in_service());
    // If unknown, the node is not declared dead.
    if works_on && let Ok(Some(died)) = detect_node_death(context) {
        return Ok(died);
    }

    if !context.view.cluster()?.is_online(&node) {
        interrupt_soak(context, format!("{node} is offline"));
        check_still_member(context)?;
        return Err(ClusterWait::NodeNotBack.into());
    }

    // `is_undone`: a person has brought guests back and cleared the flags, and that is so now.
    // `was_undone_by_hand`: it was so at any time. The flags then stay off, even if the node has rebooted since.
    let is_undone = record_if_undone_by_hand(context)?;
    if !context.case.owed.was_undone_by_hand {
        match keep_flags_set_after_handover(context) {
            // In `observe` mode pitlane sets no flags, but still releases those that it has set.
            Ok(()) | Err(Wait::Approval(ApprovalWait::ObserveOnly)) => {}
            Err(wait) => return Err(wait),
        }
    }

    track_disk_steps(context);
    // If unknown, the health checks lack the same readings.
    if let Ok(Some(step)) = find_disk_step(&context.case, context.view) {
        return Err(step.into());
    }
    // The checks could not pass before the operator's last step, so their time counts from it.
    if let (Some(Wait::DiskStep(_)), Phase::Proving { since, .. }) = (&context.case.wait, &mut context.case.phase) {
        *since = context.view.now;
    }

    ensure_rebooted_since_takeover(&node, context.view)?;
    let policy = context.view.case_policy(&context.case)?;
    // Unreachable: this function runs only in this phase, so any wait will do.
    let Phase::Proving { cancelled, .. } = &context.case.phase else {
        return Err(ClusterWait::NodeNotBack.into());
    };
    let cancelled = cancelled.clone();

    if policy.prove.checks.contains(&ProofCheck::Inventory) {
        journal_replaced_parts(context);
    }
    let checks = required_proof_checks(policy, context);
    if checks.contains(&ProofCheck::NodeServices) {
        track_differences(context);
    }

    if let Some((check, failure)) = find_failed_check(context, &checks, cancelled.is_some()) {
        return handle_failed_check(context, check, failure);
    }

    // The soak keeps guests off a node that may fail again. It is pointless if they are back already, or if the work
    // was aborted and the node never went down.
    let mut clean_since = None;
    if is_undone || (cancelled.is_some() && has_stayed_up_since_drain(context)?) {
        context.record_event(RepairEvent::ProvedWithoutSoak);
    } else {
        let soak = context.case.soak_period(policy);
        let soak = if cancelled.is_some() { Period(soak.0.min(MAX_SOAK_AFTER_ABORT)) } else { soak };
        interrupt_soak_after_gap_or_reboot(context)?;
        if !is_soaking(&context.case) {
            // The soak starts only after the silence has ended, so that alerts during it reach people.
            silence?;
        }
        if checks.contains(&ProofCheck::OsdsUp)
            && let Err(failure) = track_osd_restarts(context)
        {
            return handle_failed_check(context, ProofCheck::OsdsUp, failure);
        }
        wait_for_soak(context, soak)?;
        // What the soak has proved of Ceph is not awaited again.
        if checks.contains(&ProofCheck::OsdsUp) && checks.contains(&ProofCheck::PgsClean) {
            clean_since = Some(time_before(context.view.now, soak.0.min(context.view.rules.limits.clean_for.0)));
        }
    }

    if let Phase::Proving { claim, cancelled: None, .. } = &context.case.phase {
        context.case.proven_claim = Some(claim.clone());
    }

    journal_replaced_osds(context);
    // A fault that began after the abort stops the return.
    context.case.owed.abort_before_giving_back = cancelled.as_ref().map(|cancellation| cancellation.at);
    let why = match cancelled {
        Some(c) => CaseEnding::Aborted { by: c.by, reason: c.reason },
        // Nothing was changed that would have to be undone.
        None if context.case.is_updated_in_place() => {
            return Ok(context.giving_back_phase(CaseEnding::UpdatedInPlace, None));
        }
        None if in_place => CaseEnding::RepairedInPlace,
        None => CaseEnding::Returned,
    };
    Ok(begin_giving_back(context, why, clean_since))
}

/// The failure that decides this turn, if any.
fn find_failed_check(
    context: &CaseContext,
    checks: &[ProofCheck],
    is_aborted: bool,
) -> Option<(ProofCheck, ProofFailure)> {
    let mut deferred = None;
    for check in checks {
        let about_the_part = matches!(check, ProofCheck::AlertsClear | ProofCheck::SensorsOk);
        // After an abort nothing was repaired, so the part is expected to be faulty still.
        if is_aborted && about_the_part {
            continue;
        }
        let Err(failure) = run_proof_check(*check, context) else { continue };

        // The technician may leave while an alert ends, so all other checks come first.
        let is_alert_ending = matches!(failure, ProofFailure::Delayed(ProofDelay::AlertEnding, _));
        // The soak outlasts a missing reading, which therefore must not hide a check that fails.
        let is_gap_in_soak = is_soaking(&context.case) && is_lack_of_reading(&failure, context);
        if !is_alert_ending && !is_gap_in_soak {
            return Some((*check, failure));
        }
        deferred.get_or_insert((*check, failure));
    }
    deferred
}

/// Whether the node has run without a reboot since before its drain. A changed disk and installed packages need no
/// reboot, so such work never counts.
fn has_stayed_up_since_drain(context: &CaseContext) -> Result<bool, Wait> {
    let case = &context.case;
    let was_drained = matches!(case.phase, Phase::Proving { handover: Handover::Drained { .. }, .. });
    let uptime = context.view.cluster()?.nodes.get(&case.node).and_then(|row| row.uptime_secs());
    let case_age = age_at(context.view.now, case.active_since()).as_secs();
    Ok(was_drained && !case.belongs_to_round() && uptime.is_some_and(|secs| secs > case_age))
}

/// Journals that a new disk came with a new OSD, because Ceph's lists have changed.
fn journal_replaced_osds(context: &mut CaseContext) {
    let Phase::Proving { handover: Handover::InPlace { osds, host_osds_at_handover }, .. } = &context.case.phase else {
        return journal_replaced_host_osds(context);
    };
    if osds.is_empty() {
        return;
    }
    // If unknown, only a journal entry is missing.
    let Ok(new) = ensure_osds_back_and_list_new(&context.case, osds, host_osds_at_handover, context.view) else {
        return;
    };
    // If unknown, only a journal entry is missing.
    let Ok(ceph) = context.view.ceph_status() else { return };
    let gone: Vec<_> = osds.iter().filter(|id| !ceph.osds.contains_key(id)).copied().collect();
    if !new.is_empty() && !gone.is_empty() {
        context.record_event(DiskEvent::OsdReplaced { gone, new: new.into_iter().collect() });
    }
}

/// Journals the changed OSDs of a drained node that was reinstalled or got new disks.
fn journal_replaced_host_osds(context: &mut CaseContext) {
    let before = &context.case.parts.osds;
    // If unknown, only a journal entry is missing.
    let (Ok(Some(host)), Ok(ceph)) = (context.view.crush_host(&context.case.node), context.view.ceph_status()) else {
        return;
    };
    let now: BTreeSet<OsdId> = ceph.osds_on_host(host).map(|(id, _)| *id).collect();
    let gone: Vec<OsdId> = before.difference(&now).copied().collect();
    let new: Vec<OsdId> = now.difference(before).copied().collect();
    if !new.is_empty() && !gone.is_empty() {
        context.record_event(DiskEvent::OsdReplaced { gone, new });
    }
}

/// Returns to the hand-over if the technician closed the ticket and then reopened it, and may be working on the
/// machine. This is no new repair attempt: the ticket is already open and nothing failed.
fn handle_withdrawn_claim(context: &mut CaseContext) -> Option<Phase> {
    let Phase::Proving { claim, handover, cancelled, .. } = &context.case.phase else { return None };
    if claim.source != ClaimSource::InTheTicket || !is_ticket_open_again(context, claim.at) {
        return None;
    }
    let handover = handover.clone();
    let cancelled = cancelled.clone();
    context.record_event(RepairEvent::WorkResumed);
    if let Some(order) = &mut context.case.owed.work_order {
        order.has_repair_failed = false;
    }
    Some(context.handed_over_phase(handover, cancelled))
}

fn begin_giving_back(context: &mut CaseContext, ending: CaseEnding, clean_since: Option<Time>) -> Phase {
    let handover = match &context.case.phase {
        Phase::Proving { handover, .. } => Some(handover.clone()),
        _ => None,
    };
    // `recheck` tracks the checks that are repeated if the node fails during a return. Those of an earlier return
    // are void, because all checks have just passed.
    context.case.owed.recheck = None;
    context.record_event(ReturnEvent::ReturnBegins { why: ending.clone() });
    Phase::GivingBack { since: context.view.now, why: ending, clean_since, handover, return_moves: Vec::new() }
}

/// Handles a check that does not pass. The node goes back to the technician if the check fails after having passed, or
/// has not passed for too long. After a repair it goes back as soon as a person is needed, because the technician may
/// still be there.
fn handle_failed_check(context: &mut CaseContext, check: ProofCheck, failure: ProofFailure) -> Result<Phase, Wait> {
    let now = context.view.now;
    // Unreachable: only the proving phase calls this, so any wait will do.
    let Phase::Proving { since, .. } = &context.case.phase else {
        return Err(ClusterWait::NodeNotBack.into());
    };
    let is_gap = is_lack_of_reading(&failure, context);

    // The limit counts from the start of this phase, which needs both the "done" and the node online. The technician
    // may have said "done" hours before the node booted.
    let patience_over = age_at(now, *since) >= context.view.rules.limits.proof_patience.0;
    let delay = explain_delay(context, check, &failure)?;
    let needs_person = Wait::from(RepairWait::Unproved { check, why: String::new(), delay }).needs_operator_action();
    let is_called_back = patience_over || (needs_person && may_call_technician_back(&context.case, check));

    let (text, goes_back) = match failure {
        // The data for the check has not been read yet; the next turn reads it.
        ProofFailure::Unseen(wait) if wait.needs_detailed_read() => return Err(wait),
        // A node that has just started answers late. No part is missing for that, and nobody is needed.
        ProofFailure::Unseen(wait @ Wait::Access(AccessWait::CannotSee { source: ReadingSource::Inventory, .. }))
            if is_node_starting(context)? =>
        {
            return Err(RepairWait::Unproved { check: ProofCheck::NodeServices, why: wait.to_string(), delay }.into());
        }
        ProofFailure::Unseen(wait) => (wait.to_string(), false),
        ProofFailure::Elsewhere(text) | ProofFailure::Settling(text) | ProofFailure::Delayed(_, text) => (text, false),
        ProofFailure::Differs(differences) => {
            if !differences.iter().any(|difference| has_work_failed(&context.case, difference, patience_over)) {
                if !is_gap {
                    interrupt_soak(context, NodeDifference::describe_all(&differences));
                }
                return Err(RepairWait::NodeDiffers { node: context.case.node.clone(), differences }.into());
            }
            (NodeDifference::describe_all(&differences), true)
        }
        ProofFailure::NotYet(text) => (text, is_called_back),
        // If the soak had begun, the check has passed before, so the repair did not last.
        ProofFailure::Bad(text) => (text, is_called_back || is_soaking(&context.case)),
    };

    let wait = Wait::Repair(RepairWait::Unproved { check, why: text.clone(), delay });
    if !goes_back {
        if !is_gap {
            interrupt_soak(context, text);
        }
        return Err(wait);
    }
    context.record_event(RepairEvent::ProofBroken { check, why: text.clone() });
    let phase = return_to_technician(context, &text).ok_or(wait)?;
    context.case.parts.comparison.may_accept_end_call_back =
        !matches!(check, ProofCheck::AlertsClear | ProofCheck::SensorsOk)
            && !context.case.belongs_to_round()
            && matches!(phase, Phase::HandedOver { .. });
    Ok(phase)
}

/// The OSD of a disk that was replaced in place is made by an operator.
fn may_call_technician_back(case: &Case, check: ProofCheck) -> bool {
    let awaits_new_osd = check == ProofCheck::OsdsUp && case.in_place.is_some();
    let is_unplanned = case.in_place.as_ref().is_some_and(|repair| repair.is_unplanned);
    (case.owed.work_order.is_some() || is_unplanned) && case.pending_cancellation().is_none() && !awaits_new_osd
}

/// `None` if the failure may mean that the node is not repaired.
fn explain_delay(context: &CaseContext, check: ProofCheck, failure: &ProofFailure) -> Result<Option<ProofDelay>, Wait> {
    let case = &context.case;
    let is_just_back = age_at(context.view.now, case.phase.since()) < READINGS_LAG;
    let may_lag = match check {
        ProofCheck::AlertsClear | ProofCheck::SensorsOk => is_just_back && !case.faults.is_empty(),
        ProofCheck::OsdsUp | ProofCheck::Inventory => is_just_back || is_node_starting(context)?,
        ProofCheck::NodeServices | ProofCheck::TimeSync | ProofCheck::PgsClean => false,
    };

    Ok(match failure {
        ProofFailure::Delayed(delay, _) => Some(*delay),
        ProofFailure::Elsewhere(_) => None,
        // A missing sensor appears only if its exporter is starting with the node.
        ProofFailure::Unseen(wait) if has_no_sensor(wait) && !is_node_starting(context)? => None,
        _ if may_lag => Some(ProofDelay::Starting),
        ProofFailure::Unseen(wait) if wait.is_about_pending_reading() => Some(ProofDelay::Starting),
        // Nobody is needed until the gap is so long that it interrupts the soak.
        ProofFailure::Unseen(_) if is_soaking(case) => Some(ProofDelay::Starting),
        ProofFailure::Unseen(_) => Some(ProofDelay::Unreadable),
        _ => None,
    })
}

/// Whether the difference ends the health checks. Otherwise they go on while an operator fixes or accepts it.
fn has_work_failed(case: &Case, difference: &NodeDifference, is_patience_over: bool) -> bool {
    match difference.kind {
        _ if case.is_updated_in_place() => true,
        DifferenceKind::Virtualization => true,
        // In a rolling update nobody has touched a card or a cable.
        DifferenceKind::Storage => is_patience_over && !case.belongs_to_round(),
        DifferenceKind::Link | DifferenceKind::Interface => {
            case.owed.work_order.is_some() && (is_patience_over || case.pending_cancellation().is_none())
        }
        DifferenceKind::Processor
        | DifferenceKind::NetworkSetting
        | DifferenceKind::Service
        | DifferenceKind::RootSpace
        | DifferenceKind::HostKey
        | DifferenceKind::Unreadable => false,
    }
}

/// Returns the hand-over phase, and reopens the work order for another repair attempt. An update in place has no
/// technician, so it fails and waits for an operator.
pub(crate) fn return_to_technician(context: &mut CaseContext, reason: &str) -> Option<Phase> {
    let (handover, cancelled) = match &context.case.phase {
        Phase::Proving { handover, cancelled, .. } => (handover.clone(), cancelled.clone()),
        Phase::GivingBack { handover: Some(handover), .. } => (handover.clone(), None),
        _ => return None,
    };
    context.case.parts.comparison.may_accept_end_call_back = false;
    if cancelled.is_none()
        && let Some(phase) = restart_after_unplanned_repair(context)
    {
        return Some(phase);
    }
    if let Some(order) = &mut context.case.owed.work_order {
        order.record_reopening(reason);
        order.has_repair_failed = true;
    }
    if let Some(work) = &mut context.case.work {
        work.result.failure = Some(reason.to_owned());
        if work.in_place_update.is_some() {
            work.stage = WorkStage::Failed { why: reason.to_owned(), at_reboot: false };
        }
    }
    Some(context.handed_over_phase(handover, cancelled))
}
