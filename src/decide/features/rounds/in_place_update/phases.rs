//! The phases of a case that updates its node in place.

use std::time::Duration;

use pitlane_model::case::rounds::{NodeWork, WorkStage};
use pitlane_model::case::{CaseEnding, Handover, Phase};
use pitlane_model::journal::{RepairEvent, WorkEvent};
use pitlane_model::rounds::InPlaceUpdateEvent;
use pitlane_model::rules::AutomationMode;
use pitlane_model::time::age_at;
use pitlane_model::wait::{CheckWait, RepairWait, Wait};

use super::stopped_guests::record_stopped_guests;
use crate::features::case_context::CaseContext;
use crate::features::cases::{
    confirming_policy, failing_health_checks, record_health_baseline, record_parts_baseline, return_to_technician,
    run_proving_phase,
};
use crate::features::preflight::reasons_against_update_in_place;
use crate::features::rounds::working::run_helper_work;
use crate::view::Reading;

/// How long after the start of an installation a confirmed fault waits for its end. The fault's case may hand the node
/// to a technician, who should not cut the power under dpkg, but an installation that hangs must not hold up a repair.
const FAULT_WAITS_FOR_INSTALLATION: Duration = Duration::from_secs(600);

/// Runs the phase of a case that updates its node in place. Returns `None` for a phase that is the same as in any case.
pub(crate) fn run_in_place_update_phase(context: &mut CaseContext) -> Option<Result<Phase, Wait>> {
    match context.case.phase {
        Phase::Preparing { .. } => Some(begin_once_healthy(context)),
        Phase::HandedOver { .. } | Phase::Proving { .. } => Some(install_and_verify(context)),
        _ => None,
    }
}

/// Checks that the cluster and the node are healthy enough for an installation. The node has to pass its health checks
/// beforehand, because afterwards their failure is blamed on the packages.
///
/// # Errors
/// All reasons against the installation.
pub(crate) fn ensure_node_may_install(context: &CaseContext) -> Result<(), Wait> {
    let mut reasons = reasons_against_update_in_place(&context.case, context.view);
    // The health checks would repeat most of those reasons in other words.
    if reasons.is_empty() {
        reasons = failing_health_checks(context)?;
    }
    if reasons.is_empty() { Ok(()) } else { Err(CheckWait::UpdateInPlaceBlocked { reasons }.into()) }
}

fn begin_once_healthy(context: &mut CaseContext) -> Result<Phase, Wait> {
    // The operator's own check runs when nothing else is in the way, so its wait comes last.
    context.reason_not_to_start.clone().filter(|wait| wait.own_check_progress().is_none()).map_or(Ok(()), Err)?;
    context.ensure_not_observe_only()?;
    record_parts_baseline(context);
    ensure_node_may_install(context)?;
    context.reason_not_to_start.clone().map_or(Ok(()), Err)?;
    record_health_baseline(context)?;
    record_step(context, InPlaceUpdateEvent::Begins);
    Ok(context.handed_over_phase(Handover::UpdatingInPlace, None))
}

fn install_and_verify(context: &mut CaseContext) -> Result<Phase, Wait> {
    if is_node_down(context) {
        record_step(context, InPlaceUpdateEvent::NodeDown);
        return Ok(end_early(context, "the node is down".to_owned()));
    }
    record_stopped_guests(context);
    if let Some(reason) = describe_fault_that_goes_first(context) {
        return Ok(end_early(context, reason));
    }
    match (&context.case.phase, context.case.work.as_deref().cloned()) {
        // The node has its guests, so there is nothing that the health checks could still allow.
        (Phase::Proving { cancelled: Some(cancelled), .. }, _) => {
            let ending = CaseEnding::Aborted { by: cancelled.by.clone(), reason: cancelled.reason.clone() };
            Ok(context.giving_back_phase(ending, None))
        }
        (Phase::HandedOver { .. }, Some(work)) => install_packages(context, work),
        _ => run_health_checks(context),
    }
}

fn install_packages(context: &mut CaseContext, work: NodeWork) -> Result<Phase, Wait> {
    let was_requested = matches!(work.stage, WorkStage::Running { .. });
    let next = run_helper_work(context, work);
    // The new packages may need an approval that comes hours later. No guest has moved, so the window applies again.
    let is_postponed =
        was_requested && context.case.work.as_ref().is_some_and(|work| work.stage == WorkStage::NotBegun);
    // `Preparing` would forget an abort.
    if is_postponed && context.case.pending_cancellation().is_none() {
        record_step(context, InPlaceUpdateEvent::Postponed);
        // From the next turn on, the round checks whether it may begin.
        context.postpone_start_to_next_turn();
        return Ok(Phase::new_preparing(context.view.now));
    }
    next
}

/// Runs the usual health checks. A drained node's time limit pages if they neither pass nor fail, for example because
/// Ceph stays unclean. This case has no time limit, so they count as failed once they are overdue.
fn run_health_checks(context: &mut CaseContext) -> Result<Phase, Wait> {
    let next = run_proving_phase(context);
    match next {
        Err(Wait::Repair(RepairWait::Unproved { check, why, delay })) if are_health_checks_overdue(context) => {
            context.record_event(RepairEvent::ProofBroken { check, why: why.clone() });
            return_to_technician(context, &why).ok_or(RepairWait::Unproved { check, why, delay }.into())
        }
        next => next,
    }
}

fn are_health_checks_overdue(context: &CaseContext) -> bool {
    let allowed = |work: &NodeWork| work.soak.0.saturating_add(work.back_within.0.saturating_mul(2));
    let taken = age_at(context.view.now, context.case.phase.since());
    context.case.work.as_deref().is_some_and(|work| taken >= allowed(work))
}

/// Whether the nodes that were asked agree that the case's node is offline.
fn is_node_down(context: &CaseContext) -> bool {
    let view = context.view;
    let node = &context.case.node;
    view.cluster().is_known_and("the node is not declared dead", |cluster| !cluster.is_online(node))
        && view
            .second_member_snapshot(node)
            .is_known_and("the node is not declared dead", |second| second.is_none_or(|second| !second.is_online(node)))
}

fn describe_fault_that_goes_first(context: &CaseContext) -> Option<String> {
    let view = context.view;
    let needs_repair = |key| {
        let policy = view
            .find_fault(key)
            .if_known("the node's next job needs the same readings")
            .flatten()
            .and_then(|fault| confirming_policy(fault, view));
        policy.is_some_and(|policy| view.rules.effective_mode(policy) != AutomationMode::Observe)
    };
    let fault = context.case.faults.iter().find(|key| needs_repair(key))?;
    (!is_installation_worth_waiting_for(context)).then(|| format!("{fault} fails, which goes first"))
}

fn is_installation_worth_waiting_for(context: &CaseContext) -> bool {
    context.case.work.as_ref().is_some_and(|work| {
        matches!(work.stage, WorkStage::Running { .. })
            && age_at(context.view.now, work.since) < FAULT_WAITS_FOR_INSTALLATION
    })
}

/// Closes the case without its faults, so that they get a case of their own. The round halts.
fn end_early(context: &mut CaseContext, reason: String) -> Phase {
    context.case.faults.clear();
    context.giving_back_phase(CaseEnding::Aborted { by: "pitlane".into(), reason }, None)
}

pub(super) fn record_step(context: &mut CaseContext, step: InPlaceUpdateEvent) {
    context.record_event(WorkEvent::InPlaceUpdate { node: context.case.node.clone(), step });
}
