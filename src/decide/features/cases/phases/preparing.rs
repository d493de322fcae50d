//! The phase in which a confirmed case gets its verdict and its approval. An approval is bound to the plan's hash, and
//! becomes void when a change in the cluster changes the plan.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::case::{Case, CaseOrigin, Handover, Phase};
use pitlane_model::fault::Fault;
use pitlane_model::journal::{DiskEvent, DrainEvent, JournalEvent, PlanEvent};
use pitlane_model::plan::{Plan, PlanApproval};
use pitlane_model::proof::DrainClearance;
use pitlane_model::rules::{AutomationMode, Policy};
use pitlane_model::seen::UnseenReason;
use pitlane_model::verdict::Verdict;
use pitlane_model::wait::CustomerWait;
use pitlane_model::wait::{
    AccessWait, AlarmWait, AlarmingNodes, ApprovalWait, BudgetWait, CheckWait, ReadingSource, Wait,
};

use super::confirming::dismiss_false_alarm;
use super::presence::detect_node_death;
use crate::features::case_context::CaseContext;
use crate::features::cases::approval::{
    approval_given_in_advance, compare_plan_with_approval, ensure_fully_approved, renew_case_approval,
};
use crate::features::cases::deadlines::ensure_time_box_fits;
use crate::features::cases::effects::{record_stopped_guests, restart_guests_on_home_node};
use crate::features::cases::in_place::early_repair::{begin_proof_of_unplanned_repair, claim_repair_by_sensor};
use crate::features::cases::in_place::offer::update_offer_of_repair_in_place;
use crate::features::cases::in_place::wait_for_first_reading_of_part;
use crate::features::cases::inventory::{journal_parts_baseline, record_parts_baseline, wait_for_first_parts_reading};
use crate::features::cases::node_comparison::{record_active_storages, record_description, record_guest_bridges};
use crate::features::cases::plan_journal::journal_new_plan;
use crate::features::cases::queue::ensure_not_held_in_queue;
use crate::features::cases::schedule::{
    carry_over_approval, ensure_date_reached, escalate_faults_and_ensure_date_holds, record_drain_start,
    store_approved_effects, tolerate_refusal_before_scheduled_date,
};
use crate::features::customers::check_customer_consent;
use crate::features::preflight::{
    WindowOpen, find_open_window, find_shutdown_offer, is_only_window_closed, verdict_and_plan,
    verdict_for_repair_in_place,
};
use crate::rules::approval::approval_from_round;
use crate::rules::cluster_needs::find_excused_daemons;
use crate::rules::consent::{is_reviewed_by_person, needs_consent};
use crate::rules::drain_plan::PlanWithProblems;
use crate::rules::unknown_domain::are_alerts_forgotten;
use crate::view::{DecisionView, Reading};

pub(super) fn run_preparing_phase(context: &mut CaseContext) -> Result<Phase, Wait> {
    // A confirmed alarm can still turn out to be false, as long as the cluster is unchanged.
    // If unknown, the case stays open.
    if matches!(context.case.origin, CaseOrigin::Alarm { .. })
        && context.case.owed.is_settled()
        && let Ok(Some(phase)) = dismiss_false_alarm(context)
    {
        return Ok(phase);
    }
    if matches!(context.case.origin, CaseOrigin::Alarm { .. })
        && context.case.is_untouched_repair()
        && let Some(claim) = claim_repair_by_sensor(context)?
    {
        return Ok(begin_proof_of_unplanned_repair(context, claim));
    }
    // A case that has already changed the cluster must notice here if its node dies.
    // If unknown, the node is not declared dead.
    if !context.case.owed.is_settled()
        && let Ok(Some(died)) = detect_node_death(context)
    {
        return Ok(died);
    }

    escalate_faults_and_ensure_date_holds(context)?;
    // The operator's own check runs when nothing else is in the way, so its wait comes last.
    let obstacle_to_start = match &context.reason_not_to_start {
        Some(wait) if wait.own_check_progress().is_none() => Some(wait.clone()),
        _ => None,
    };
    // A case with a scheduled date is planned even while it may not start, because its letters need the plan.
    if context.case.schedule.date.is_none()
        && let Some(wait) = &obstacle_to_start
    {
        return Err(wait.clone());
    }

    restart_guests_on_home_node(context)?;
    record_parts_baseline(context);
    check_not_in_storm(&context.case, context.view)?;
    ensure_not_held_in_queue(context)?;

    let policy = context.view.case_policy(&context.case)?;
    let (verdict, plan) = match context.case.in_place {
        Some(_) => prepare_repair_in_place(context)?,
        None => {
            update_offer_of_repair_in_place(context);
            prepare_drain(context, policy)?
        }
    };
    ensure_time_box_fits(&context.case, &plan, context.view)?;

    carry_over_approval(context, &plan);
    let approval = resolve_approval(context, &plan);
    journal_new_plan(context, &plan);
    if context.view.rules.effective_mode(policy) == AutomationMode::Observe {
        return Err(ApprovalWait::ObserveOnly.into());
    }
    // An approval would begin nothing, so the date is asked for first.
    if let Err(wait @ Wait::Customer(CustomerWait::WorkNotAnnounced { .. })) = check_customer_consent(context, &plan) {
        return Err(wait);
    }
    if !may_start_without_approval(context, policy) || needs_consent(&plan, policy) {
        ensure_fully_approved(context, approval.as_ref(), &plan)?;
    }
    context.approved = true;
    store_approved_effects(context, &plan, approval.as_ref());

    check_customer_consent(context, &plan)?;
    ensure_date_reached(&context.case, context.view)?;
    if let Some(wait) = obstacle_to_start {
        return Err(wait);
    }
    // A refusal was tolerated so far only so that the plan could be approved ahead of its date or window.
    if !verdict.is_clear() {
        let reasons = verdict.blocking_reasons();
        return Err(match context.case.in_place {
            Some(_) => CheckWait::NotInPlaceNow { reasons }.into(),
            None => CheckWait::verdict(reasons).into(),
        });
    }
    if let Some(own_check) = &context.reason_not_to_start {
        return Err(own_check.clone());
    }

    match plan.part_in_place {
        Some(part) => hand_over_part(context, part),
        None => begin_drain(context, &verdict, plan, approval),
    }
}

/// The verdict and the plan of a drain. The verdict may be a refusal, if the plan can be approved all the same.
fn prepare_drain(context: &mut CaseContext, policy: &Policy) -> Result<(Verdict, Plan), Wait> {
    let (verdict, mut planned) = verdict_and_plan(&context.case.node, Some(&context.case), policy, context.view);
    let plan = planned.as_ref().if_known("the wait is returned below").map(|planned| planned.plan.clone());
    context.verdict_with_plan = Some((verdict.clone(), plan));
    request_details_of_displaceable_guests(context, &planned)?;

    // If unknown, there is no plan to compare. Its wait is returned below, unless the verdict's refusal comes first.
    if let Ok(planned) = &mut planned {
        compare_plan_with_approval(context, &mut planned.plan);
    }
    if !verdict.is_clear() && !may_approve_early(context, policy, &verdict) {
        let has_guests_in_the_way =
            planned.as_ref().is_known_and("no shutdown is offered", |planned| !planned.guests_in_the_way.is_empty());
        let shutdown_offer =
            if has_guests_in_the_way { find_shutdown_offer(&context.case, context.view) } else { None };
        let refusal = Wait::Check(CheckWait::Verdict { reasons: verdict.blocking_reasons(), shutdown_offer });
        tolerate_refusal_before_scheduled_date(refusal, &planned, context)?;
    }
    Ok((verdict, planned?.plan))
}

fn may_start_without_approval(context: &CaseContext, policy: &Policy) -> bool {
    let is_automatic = !is_reviewed_by_person(Some(&context.case), policy, context.view.rules)
        && matches!(context.case.origin, CaseOrigin::Alarm { .. })
        && !context.case.has_old_approval;
    // The configuration does not allow act mode together with the requirement that a second person approves. Check it
    // here as well, so that a plan that needs two approvals can never start without them.
    is_automatic && !policy.respond.second_person && !are_alerts_forgotten(&context.case, context.view)
}

/// Keeps a case from starting while its fault is part of an alarm storm (the same fault on many nodes at once). A case
/// that has already changed the cluster goes on.
///
/// # Errors
/// The fault belongs to a storm.
fn check_not_in_storm(case: &Case, view: &DecisionView) -> Result<(), Wait> {
    // A person's request for this node overrides the storm.
    if !case.owed.is_settled() || matches!(case.origin, CaseOrigin::Person { .. }) {
        return Ok(());
    }
    if let Some(storm) = view.storms.iter().find(|storm| case.faults.iter().any(|key| storm.faults.contains(key))) {
        let nodes = AlarmingNodes::new(&storm.nodes);
        return Err(AlarmWait::CorrelatedAlarms { class: storm.class.clone(), nodes }.into());
    }

    // A storm can end because all its other cases were dismissed as false alarms. The remaining case starts only if its
    // alert still fires. Otherwise it is about to be dismissed too.
    let held_up = matches!(
        case.wait,
        Some(Wait::Alarm(AlarmWait::CorrelatedAlarms { .. }) | Wait::Approval(ApprovalWait::Paused { .. }))
    );
    let correlates = view.case_policy(case)?.correlate.is_some();
    let mut fires = false;
    for key in &case.faults {
        fires |= view.find_fault(key)?.is_some_and(Fault::is_firing);
    }

    match case.faults.first() {
        Some(fault) if held_up && correlates && !fires => {
            let nodes = AlarmingNodes::new(&[case.node.clone()].into());
            Err(AlarmWait::CorrelatedAlarms { class: fault.class.clone(), nodes }.into())
        }
        _ => Ok(()),
    }
}

/// Whether only the calendar blocks the plan, so that people can already approve it. It then starts when the window
/// opens, if it is unchanged. In `observe` mode the journal shows the plan only when it would start.
fn may_approve_early(context: &CaseContext, policy: &Policy, verdict: &Verdict) -> bool {
    context.view.rules.effective_mode(policy) != AutomationMode::Observe
        && is_only_window_closed(&verdict.blocking_reasons())
}

/// If a guest has no target, moving other guests might make room for it. Requests the details of those guests for the
/// next turn.
fn request_details_of_displaceable_guests(
    context: &mut CaseContext,
    planned: &Result<PlanWithProblems, Wait>,
) -> Result<(), Wait> {
    // If unknown, the caller returns the wait.
    let (Ok(planned), Phase::Preparing { displaceable_guests, .. }) = (planned, &mut context.case.phase) else {
        return Ok(());
    };
    let before = displaceable_guests.len();
    displaceable_guests.extend(planned.guests_to_read.iter().copied());
    // The case waits only for the reading of guests that were just added.
    if displaceable_guests.len() == before {
        return Ok(());
    }
    Err(AccessWait::CannotSee { source: ReadingSource::Guest, why: UnseenReason::NotAsked }.into())
}

/// The verdict and plan for a repair in place. The parts are stored in the case, so that the next turn asks Ceph about
/// exactly these.
fn prepare_repair_in_place(context: &mut CaseContext) -> Result<(Verdict, Plan), Wait> {
    let (verdict, planned) = verdict_for_repair_in_place(&context.case, context.view);
    context.verdict_with_plan =
        Some((verdict.clone(), planned.as_ref().if_known("the wait is returned below").map(|(plan, _)| plan.clone())));
    // If unknown, the wait is returned below.
    if let Ok((_, disks)) = &planned {
        context.case.in_place = Some(disks.clone());
    }
    if !verdict.is_clear() && !may_approve_early(context, context.view.case_policy(&context.case)?, &verdict) {
        wait_for_first_reading_of_part(&context.case, context.view)?;
        return Err(CheckWait::NotInPlaceNow { reasons: verdict.blocking_reasons() }.into());
    }
    Ok((verdict, planned?.0))
}

/// The approval for exactly this plan. An approval of another plan is discarded, and that is journaled.
fn resolve_approval(context: &mut CaseContext, plan: &Plan) -> Option<PlanApproval> {
    let now = context.view.now;
    let Phase::Preparing { approval, .. } = &mut context.case.phase else { return None };
    let given = approval.clone();
    if let Some(given) = given {
        if given.hash == plan.approval_hash() {
            return Some(given);
        }
        *approval = None;
        context.record_event(PlanEvent::ApprovalVoid { hash: given.hash });
    }
    approval_given_in_advance(&context.case, now, &plan.approval_hash())
        .or_else(|| approval_from_round(&context.case, plan, context.view))
}

/// Records the dead OSDs that the verdict has excused.
fn record_dead_osds(context: &mut CaseContext) -> Result<(), Wait> {
    if context.view.has_ceph() && context.case.in_place.is_none() {
        let excused = find_excused_daemons(&context.case.node, context.view)?;
        context.case.parts.osds_down_before_drain = excused.into_iter().flat_map(|dead| dead.osds).collect();
    }
    Ok(())
}

/// Records the OSDs that must be there when the node is back. If the case starts a second drain, the first list is
/// kept.
fn record_expected_osds(context: &mut CaseContext) -> Result<(), Wait> {
    if !context.view.has_ceph() || !(context.case.owed.is_settled() || context.case.parts.osds.is_empty()) {
        return Ok(());
    }
    let ceph = context.view.ceph_status()?;
    if let Some(host) = context.view.crush_host(&context.case.node)? {
        context.case.parts.osds = ceph.osds_on_host(host).map(|(id, _)| *id).collect();
    }
    let awaited = &context.case.parts.osds_down_before_drain;
    context.case.parts.osds_out_before_drain =
        ceph.osds.iter().filter(|(id, osd)| !osd.r#in && !awaited.contains(*id)).map(|(id, _)| *id).collect();
    Ok(())
}

/// Journals which other policy's calendar lets the case start before its own policy's window opens.
fn journal_early_start(context: &mut CaseContext, expected_duration: Duration) {
    // If unknown, only a journal entry is missing.
    let Ok(own) = context.view.case_policy(&context.case) else { return };
    // If unknown, only a journal entry is missing.
    if let Ok(WindowOpen { policy, .. }) = find_open_window(Some(&context.case), own, expected_duration, context.view)
        && policy != own.name
    {
        context.record_event(DrainEvent::BeginsSooner { policy });
    }
}

/// Records the parts, description, OSDs and storages that the health checks expect to find after the work.
pub(crate) fn record_health_baseline(context: &mut CaseContext) -> Result<(), Wait> {
    wait_for_first_parts_reading(context)?;
    record_description(context)?;
    record_guest_bridges(context)?;
    journal_parts_baseline(context);
    record_dead_osds(context)?;
    record_expected_osds(context)?;
    record_active_storages(context)
}

/// A part without an OSD needs no change of the cluster, so it goes to the technician at once.
fn hand_over_part(context: &mut CaseContext, part: String) -> Result<Phase, Wait> {
    wait_for_first_parts_reading(context)?;
    journal_parts_baseline(context);
    renew_case_approval(context);
    context.record_event(DiskEvent::PartHandedOver { node: context.case.node.clone(), part });
    let handover = Handover::InPlace { osds: BTreeSet::new(), host_osds_at_handover: BTreeSet::new() };
    Ok(context.handed_over_phase(handover, None))
}

fn begin_drain(
    context: &mut CaseContext,
    verdict: &Verdict,
    plan: Plan,
    approval: Option<PlanApproval>,
) -> Result<Phase, Wait> {
    // Another drain begins in this turn, and the verdict cannot have seen that.
    if let Some(first) = context.starting_node.clone() {
        return Err(BudgetWait::OtherDrainFirst { first }.into());
    }

    record_health_baseline(context)?;
    if plan.in_place.is_empty() {
        record_stopped_guests(context)?;
    }
    let hash = plan.approval_hash();
    let expected_duration = Duration::from_secs(plan.forecast.map_or(0, |forecast| forecast.secs));
    let osds: Vec<_> = plan.in_place.iter().copied().collect();
    let clearance = DrainClearance::from_verdict(verdict, plan, approval).ok_or(ApprovalWait::Approval { hash })?;

    renew_case_approval(context);
    record_drain_start(context, clearance.plan());
    journal_early_start(context, expected_duration);
    let node = context.case.node.clone();
    context.record_event(if osds.is_empty() {
        JournalEvent::Drain(DrainEvent::DrainBegins { node })
    } else {
        JournalEvent::Disk(DiskEvent::ServiceBegins { node, osds })
    });

    let replanned_moves = Vec::new();
    let failed_at = BTreeMap::new();
    Ok(Phase::Draining { since: context.view.now, clearance, empty: None, replanned_moves, failed_at })
}
