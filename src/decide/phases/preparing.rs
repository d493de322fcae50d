//! The phase in which a confirmed case gets its verdict and its approval. An approval is bound to the plan's hash, and
//! becomes void when a change in the cluster changes the plan.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::case::{Case, CaseOrigin, Phase, PlanApproval};
use pitlane_model::fault::Fault;
use pitlane_model::fault::recurring::RecurringFault;
use pitlane_model::journal::JournalEvent;
use pitlane_model::plan::Plan;
use pitlane_model::proof::DrainClearance;
use pitlane_model::rules::{AutomationMode, Policy};
use pitlane_model::seen::UnseenReason;
use pitlane_model::verdict::Verdict;
use pitlane_model::wait::{ReadingSource, Wait};

use super::confirming::dismiss_false_alarm;
use super::presence::detect_node_death;
use crate::case_history::recurring_faults;
use crate::customers;
use crate::effects::restart_guests_on_home_node;
use crate::inventory;
use crate::plan::PlanWithProblems;
use crate::preflight::{WindowOpen, find_open_window, is_only_window_closed, judge_in_place, verdict_and_plan};
use crate::queue;
use crate::resolve::unknown_domain;
use crate::rounds;
use crate::schedule;
use crate::second_person;
use crate::time_box;
use crate::turn::CaseContext;
use crate::view::DecisionView;

pub(super) fn run_preparing(turn: &mut CaseContext) -> Result<Phase, Wait> {
    if matches!(turn.case.origin, CaseOrigin::Alarm { .. })
        && turn.case.owed.is_settled()
        && let Ok(Some(phase)) = dismiss_false_alarm(turn)
    {
        return Ok(phase);
    }
    // A case that already holds something must notice here if its node dies.
    if !turn.case.owed.is_settled()
        && let Ok(Some(died)) = detect_node_death(turn)
    {
        return Ok(died);
    }
    schedule::check_date_not_missed(turn)?;
    // Work with a date is planned even while it is held back, because its letters need the plan.
    turn.held_back.clone().filter(|_| turn.case.schedule.date.is_none()).map_or(Ok(()), Err)?;
    restart_guests_on_home_node(turn)?;
    inventory::record_baseline(turn);
    check_not_in_storm(&turn.case, turn.view)?;
    queue::check_queue_position(turn)?;
    let policy = turn.view.case_policy(&turn.case)?;
    let (verdict, plan) = match turn.case.in_place {
        Some(_) => prepare_in_place(turn)?,
        None => {
            let (verdict, planned) =
                verdict_and_plan(&turn.case.node, Some(&turn.case), policy, &turn.view_with_new_moves());
            let plan = planned.as_ref().ok().map(|planned| planned.plan.clone());
            turn.verdict_with_plan = Some((verdict.clone(), plan));
            request_room_candidates(turn, &planned)?;
            if !verdict.is_clear() && !may_approve_early(turn, policy, &verdict) {
                schedule::tolerate_early_refusal(
                    Wait::Verdict { reasons: verdict.blocking_reasons() },
                    &planned,
                    turn,
                )?;
            }
            (verdict, planned?.plan)
        }
    };
    time_box::ensure_time_box_fits(&turn.case, &plan, turn.view)?;
    schedule::carry_over_approval(turn, &plan);
    let approval = resolve_approval(turn, &plan);
    journal_new_plan(turn, &plan);

    let mode = turn.view.rules.effective_mode(policy);
    let is_automatic = mode == AutomationMode::Act && matches!(turn.case.origin, CaseOrigin::Alarm { .. });
    // The configuration forbids combining act mode with a second person. Even so, a plan that needs two approvals never
    // starts without them.
    let by_itself =
        is_automatic && !policy.respond.second_person && !unknown_domain::needs_approval(&turn.case, turn.view);
    if mode == AutomationMode::Observe {
        return Err(Wait::ObserveOnly);
    }
    if !by_itself {
        second_person::ensure_fully_approved(policy, &turn.case, approval.as_ref(), &plan)?;
    }
    turn.approved = true;
    schedule::store_approved_effects(turn, &plan, approval.as_ref());
    customers::check_customer_consent(turn, &plan)?;
    schedule::ensure_date_reached(&turn.case, turn.view)?;
    turn.held_back.clone().map_or(Ok(()), Err)?;
    if !verdict.is_clear() {
        let reasons = verdict.blocking_reasons();
        return Err(match turn.case.in_place {
            Some(_) => Wait::NotInPlaceNow { reasons },
            None => Wait::Verdict { reasons },
        });
    }
    begin_drain(turn, &verdict, plan, approval)
}

/// Keeps a case that holds nothing yet from starting while its fault is part of an alarm storm.
///
/// # Errors
/// The fault belongs to a storm.
fn check_not_in_storm(case: &Case, view: &DecisionView) -> Result<(), Wait> {
    // A person's request for this node overrides the storm.
    if !case.owed.is_settled() || matches!(case.origin, CaseOrigin::Person { .. }) {
        return Ok(());
    }
    if let Some(storm) = view.storms.iter().find(|storm| !storm.faults.is_disjoint(&case.faults)) {
        return Err(Wait::CorrelatedAlarms { class: storm.class.clone(), nodes: storm.nodes.clone() });
    }
    // The last case of an ended storm is alone only because the others were dismissed first. It starts only if its
    // alert still fires; otherwise it is about to be dismissed too.
    let held_up = matches!(case.wait, Some(Wait::CorrelatedAlarms { .. } | Wait::Paused { .. }));
    let correlates = view.case_policy(case)?.correlate.is_some();
    let mut fires = false;
    for key in &case.faults {
        fires |= view.find_fault(key)?.is_some_and(Fault::is_firing);
    }
    match case.faults.first() {
        Some(fault) if held_up && correlates && !fires => {
            Err(Wait::CorrelatedAlarms { class: fault.class.clone(), nodes: [case.node.clone()].into() })
        }
        _ => Ok(()),
    }
}

/// Whether only the calendar blocks the plan, so that people can already approve it. It then starts when the window
/// opens, if it is unchanged. In `observe` mode the journal shows the plan only when it would start.
fn may_approve_early(turn: &CaseContext, policy: &Policy, verdict: &Verdict) -> bool {
    turn.view.rules.effective_mode(policy) != AutomationMode::Observe
        && is_only_window_closed(&verdict.blocking_reasons())
}

/// If a guest has no target and unread guests might make room, has those read in the next turn.
fn request_room_candidates(turn: &mut CaseContext, planned: &Result<PlanWithProblems, Wait>) -> Result<(), Wait> {
    let (Ok(planned), Phase::Preparing { room, .. }) = (planned, &mut turn.case.phase) else { return Ok(()) };
    let before = room.len();
    room.extend(planned.guests_to_read.iter().copied());
    if room.len() == before {
        return Ok(());
    }
    Err(Wait::CannotSee { source: ReadingSource::Guest, why: UnseenReason::NotAsked })
}

/// The verdict and plan for a service in place. The disks are stored in the case, so that the next turn asks Ceph about
/// exactly these.
fn prepare_in_place(turn: &mut CaseContext) -> Result<(Verdict, Plan), Wait> {
    let (verdict, planned) = judge_in_place(&turn.case, turn.view);
    turn.verdict_with_plan = Some((verdict.clone(), planned.as_ref().ok().map(|(plan, _)| plan.clone())));
    if let Ok((_, disks)) = &planned {
        turn.case.in_place = Some(disks.clone());
    }
    if !verdict.is_clear() && !may_approve_early(turn, turn.view.case_policy(&turn.case)?, &verdict) {
        return Err(Wait::NotInPlaceNow { reasons: verdict.blocking_reasons() });
    }
    Ok((verdict, planned?.0))
}

/// Journals the plan if it differs from the last one journaled.
fn journal_new_plan(turn: &mut CaseContext, plan: &Plan) {
    let hash = plan.approval_hash();
    let Phase::Preparing { shown, .. } = &mut turn.case.phase else { return };
    if shown.as_ref() == Some(&hash) {
        return;
    }
    let first = shown.replace(hash.clone()).is_none();
    if first {
        journal_recurring_faults(turn);
    }
    let (moves, ha) = (plan.moves.len(), plan.ha.len());
    let osds: Vec<_> = plan.in_place.iter().copied().collect();
    turn.record_event(match osds.is_empty() {
        true => {
            let (stays, stops) = (plan.stays.len(), Some(plan.stops.len()));
            JournalEvent::Planned { moves, ha, stays, stops, hash }
        }
        false => JournalEvent::PlannedInPlace { node: plan.node.clone(), osds: osds.clone(), hash },
    });
    for wait in &plan.warnings {
        turn.record_event(JournalEvent::Warned { wait: wait.clone() });
    }
    let observe = turn
        .view
        .case_policy(&turn.case)
        .is_ok_and(|policy| turn.view.rules.effective_mode(policy) == AutomationMode::Observe);
    if observe {
        turn.record_event(match osds.is_empty() {
            true => JournalEvent::WouldDrain { moves, ha },
            false => JournalEvent::WouldServe { osds },
        });
    }
}

/// Journals the history of each part that was repaired before.
fn journal_recurring_faults(turn: &mut CaseContext) {
    for RecurringFault { fault, times, within, cases, needs_replacement } in recurring_faults(&turn.case, turn.view) {
        turn.record_event(JournalEvent::FaultRecurred { fault, times, within, cases, enough: needs_replacement });
    }
}

/// The approval for exactly this plan. An approval of another plan is discarded, and that is journaled.
fn resolve_approval(turn: &mut CaseContext, plan: &Plan) -> Option<PlanApproval> {
    let now = turn.view.now;
    let Phase::Preparing { approval, .. } = &mut turn.case.phase else { return None };
    let given = approval.clone();
    if let Some(given) = given {
        if given.hash == plan.approval_hash() {
            return Some(given);
        }
        *approval = None;
        turn.record_event(JournalEvent::ApprovalVoid { hash: given.hash });
    }
    second_person::advance_approval(&turn.case, now, &plan.approval_hash())
        .or_else(|| rounds::approval_from_round(&turn.case, plan, turn.view))
}

/// Records the OSDs that must be there when the node is back. If the case starts a second drain, the first list is
/// kept.
fn record_expected_osds(turn: &mut CaseContext) -> Result<(), Wait> {
    if !turn.view.has_ceph() || !(turn.case.owed.is_settled() || turn.case.parts.osds.is_empty()) {
        return Ok(());
    }
    let ceph = turn.view.ceph_status()?;
    if let Some(host) = turn.view.crush_host(&turn.case.node)? {
        turn.case.parts.osds = ceph.osds_on_host(host).map(|(id, _)| *id).collect();
    }
    turn.case.parts.osds_out = ceph.osds.iter().filter(|(_, osd)| !osd.r#in).map(|(id, _)| *id).collect();
    Ok(())
}

/// Journals which other policy's calendar lets the case start before its own policy's window opens.
fn journal_early_start(turn: &mut CaseContext, needs: Duration) {
    let Ok(own) = turn.view.case_policy(&turn.case) else { return };
    if let Ok(WindowOpen { policy, .. }) = find_open_window(Some(&turn.case), own, needs, turn.view)
        && policy != own.name
    {
        turn.record_event(JournalEvent::BeginsSooner { policy });
    }
}

fn begin_drain(
    turn: &mut CaseContext,
    verdict: &Verdict,
    plan: Plan,
    approval: Option<PlanApproval>,
) -> Result<Phase, Wait> {
    if let Some(first) = turn.starting_node.clone() {
        return Err(Wait::OtherDrainFirst { first });
    }
    inventory::wait_for_first_reading(turn)?;
    inventory::journal_baseline(turn);
    record_expected_osds(turn)?;
    super::storages_back::record_active_storages(turn)?;
    let hash = plan.approval_hash();
    let needs = Duration::from_secs(plan.forecast.map_or(0, |forecast| forecast.secs));
    let osds: Vec<_> = plan.in_place.iter().copied().collect();
    let clearance = DrainClearance::from_verdict(verdict, plan, approval).ok_or(Wait::Approval { hash })?;
    schedule::record_drain_start(turn, clearance.plan());
    journal_early_start(turn, needs);
    let node = turn.case.node.clone();
    turn.record_event(match osds.is_empty() {
        true => JournalEvent::DrainBegins { node },
        false => JournalEvent::ServiceBegins { node, osds },
    });
    let (course, failed_at) = (Vec::new(), BTreeMap::new());
    Ok(Phase::Draining { since: turn.view.now, clearance, empty: None, course, failed_at })
}
