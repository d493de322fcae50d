//! Decides when a round halts, and when one of its nodes is done.

use std::collections::BTreeSet;

use pitlane_model::case::rounds::{NodeWork, WorkStage};
use pitlane_model::case::{CaseEnding, CaseOrigin, Phase};
use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::journal::{CaseEvent, DrainEvent, JournalEvent, RepairEvent, ReturnEvent, UpdateEvent, WorkEvent};
use pitlane_model::plan::{GuestFate, PlanEffect};
use pitlane_model::rounds::{InPlaceUpdateEvent, PlannedDowntime, RoundHalt, RoundNode, RoundNodeState};
use pitlane_model::rules::rounds::StopOn;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::age_at;
use pitlane_model::wait::{AlarmWait, ClusterWait, GuestWait, RepairWait, Wait, WorkWait};

use super::restarts::{detect_new_boot_id, has_restarted, sample_uptime, uptime_secs_by_member};
use super::round_turn::RoundContext;
use super::supervision::{begin_supervision, record_node_for_supervision};
use crate::features::case_context::CaseContext;
use crate::features::guest_watch::FailureInRound;
use crate::view::{DecisionView, Reading};

/// Halts the round on a new alarm, or if a finished node goes down.
pub(crate) fn halt_on_cluster_changes(context: &mut RoundContext, cases: &[CaseContext]) {
    // If unknown, no node begins either.
    let Ok(cluster) = context.view.cluster() else { return };
    if context.round.plan_in_use().is_none() {
        // The round is neither approved nor begun, so there is nothing to halt.
        return;
    }
    // Ignore alarms of the node that is being worked on. Its reboot raises some, and its case stays in the proving
    // phase until they end.
    let at_work = |key: &FaultKey| {
        cases
            .iter()
            .any(|CaseContext { case, .. }| case.node == key.node && case.belongs_to_round() && case.is_holding_node())
    };
    let alarms: BTreeSet<FaultKey> =
        context.confirmed_firing_faults().map(|fault| fault.key.clone()).filter(|key| !at_work(key)).collect();
    let new = alarms.difference(&context.round.known_faults).next();
    if let Some(new) = new.filter(|_| context.round.file.stop_on.contains(&StopOn::Alarm)) {
        context.halt_round(format!("a new alert, {new}"), None);
    }
    context.round.known_faults.extend(alarms);
    context.round.known_faults.retain(|key| !is_fault_cleared(key, context.view));

    let mut down = Vec::new();
    let uptimes = uptime_secs_by_member(cluster);
    for entry in &mut context.round.nodes {
        let RoundNodeState::Done { at, watched: watched @ true } = &mut entry.state else { continue };
        let uptime = sample_uptime(&entry.node, &uptimes, context.view.now);
        let has_new_boot_id = detect_new_boot_id(&entry.node, &mut entry.boot, uptime, context.view);
        let restarted = has_restarted(&entry.node, &entry.uptimes_when_done, &uptimes, age_at(context.view.now, *at));
        // Another case or a stop of the cluster has taken the node out, so its going down says nothing about the update.
        let was_cluster_stopped = context.view.state.cluster_stop.as_ref().is_some_and(|stop| stop.order.at >= *at);
        if was_cluster_stopped
            || cases.iter().any(|other| other.case.node == entry.node && other.case.is_holding_node())
        {
            *watched = false;
        } else if restarted || has_new_boot_id || !cluster.is_online(&entry.node) {
            *watched = false;
            down.push(entry.node.clone());
        }
    }
    for node in down {
        context.record_event(UpdateEvent::NodeDownAgain { round: context.round_name(), node: node.clone() });
        context.add_halt(RoundHalt::for_harmed_node(format!("{node} went down"), node, context.view.now));
    }
}

/// Whether the fault's alerts ended so long ago that a new one counts as a new alarm.
fn is_fault_cleared(key: &FaultKey, view: &DecisionView) -> bool {
    let cleared = |fault: &Fault| {
        let quiet = fault.last_alert_ended_at().zip(view.rules.find_policy(&fault.policy));
        quiet.is_some_and(|(since, policy)| age_at(view.now, since) >= policy.confirm.clears_after.0)
    };
    // `find_fault` omits a fault whose case was cancelled, although it may still fire.
    view.find_fault(key).is_known_and("the fault stays known", |fault| fault.is_none_or(cleared))
        && !view.derived.firing_faults().any(|fault| &fault.key == key)
}

/// The faults of a closed case count as resolved. Without a work order nothing was repaired, so the case keeps only
/// the faults that the node's reboot raised; the others can then open a case of their own.
fn detach_unrepaired_faults(case: &mut CaseContext) {
    let unrepaired = !case.case.is_open() && case.last_attempt(&StepKey::OPEN_WORK_ORDER).is_none();
    let Some(work) = case.case.work.as_ref().filter(|_| unrepaired) else { return };
    let of_the_reboot = |fault: &Fault| {
        work.result.rebooted_at.is_some_and(|at| fault.episodes.iter().all(|one| one.received_at >= at))
    };
    case.case.faults.retain(|key| {
        case.view.find_fault(key).if_known("the fault does not count as repaired").flatten().is_some_and(of_the_reboot)
    });
}

/// Updates the round from its case. Call it after the case is decided.
pub(crate) fn update_round_from_case(context: &mut RoundContext, case: &mut CaseContext) {
    detach_unrepaired_faults(case);
    halt_if_case_became_repair(context, case);
    let (Some(work), node) = (&case.case.work, &case.case.node) else { return };
    record_node_for_supervision(&mut context.round, case);
    let Some(entry) = context.round.node_mut(node) else { return };

    // A node stays `Waiting` until its case closes, unless an operator skips it.
    let skipped = entry.state != RoundNodeState::Waiting;
    entry.result.clone_from(&work.result);
    record_guest_outcome(entry, case);
    if case.case.is_working_on_node() {
        entry.work_began_at.get_or_insert(context.view.now);
    } else if work.in_place_update.is_some() && matches!(case.case.phase, Phase::Preparing { .. }) {
        // The installation was postponed, so the node's time has not begun.
        entry.work_began_at = None;
    }

    // Failed health checks of an update in place are followed by its failure, which halts the round.
    let is_repeated = |event: &JournalEvent| {
        work.in_place_update.is_some() && matches!(event, JournalEvent::Repair(RepairEvent::ProofBroken { .. }))
    };
    let mut halts = case
        .journal
        .iter()
        .filter(|note| !is_repeated(&note.what))
        .filter_map(|note| halt_kind_and_reason(&note.what, skipped));
    if let Some((_, why)) = halts.find(|(kind, _)| context.round.file.stop_on.contains(kind))
        && context.round.status.halt_of_node(node).is_none_or(|halt| halt.why != why)
    {
        context.halt_round(why, Some(node.clone()));
    }

    if let Phase::Closed { ending, .. } = &case.case.phase {
        record_closed_case(context, case, work, ending);
    }
}

/// The case that moved the guest may have closed, and the next node's may have begun.
pub(crate) fn halt_for_failed_guest(context: &mut RoundContext, failure: &FailureInRound) {
    if context.round_name() != failure.round {
        return;
    }
    let Some(entry) = context.round.nodes.iter_mut().find(|entry| entry.cases.contains(&failure.case)) else { return };
    entry.guest_outcome.get_or_insert_default().disrupted.insert(failure.guest);

    if context.round.file.stop_on.contains(&StopOn::StoppedGuest) {
        context.halt_round(failure.event.to_string().trim_end_matches('.').to_owned(), None);
    }
}

/// A fault that begins while an aborted case gives its node back takes the case away from its round, and becomes the
/// case's origin.
fn halt_if_case_became_repair(context: &mut RoundContext, case_context: &CaseContext) {
    let case = &case_context.case;
    let CaseOrigin::Alarm { fault } = &case.origin else { return };
    let was_in_round = case_context.view.state.cases.iter().any(|old| old.id == case.id && old.belongs_to_round());
    if !was_in_round || case.belongs_to_round() {
        return;
    }
    let work_began_at = context.round.node_mut(&case.node).and_then(|entry| entry.work_began_at.take());
    context.round.known_faults.insert(fault.clone());
    // Before the work on the node has begun, the round just waits for the repair.
    if work_began_at.is_some() && !context.round.status.is_stopping() {
        context.halt_round(format!("{fault} fails, so {} needs a repair", case.node), Some(case.node.clone()));
    }
}

/// Notes for the round's summary what this turn did to the node's guests.
fn record_guest_outcome(entry: &mut RoundNode, case: &CaseContext) {
    for note in &case.journal {
        match (&note.what, &case.verdict_with_plan) {
            (JournalEvent::Drain(DrainEvent::DrainBegins { .. }), Some((_, Some(plan)))) => {
                let outcome = entry.guest_outcome.get_or_insert_default();
                let cluster = case.view.cluster().for_display();
                let moved_live = PlanEffect::from_plan(plan, cluster).count_guests(GuestFate::KeepsRunning);
                outcome.moved_live = outcome.moved_live.max(moved_live);
                outcome.downtime.0.extend(PlannedDowntime::from_plan(plan, cluster).0);
            }
            (JournalEvent::Drain(DrainEvent::DrainTimed { took, .. }), _) => {
                entry.guest_outcome.get_or_insert_default().move_secs = took.moving_secs();
            }
            (
                JournalEvent::Drain(
                    DrainEvent::BroughtBack { guest, .. }
                    | DrainEvent::GuestUnhealthy {
                        wait:
                            Wait::Guest(
                                GuestWait::GuestFrozen { guest, .. }
                                | GuestWait::GuestDown { guest, .. }
                                | GuestWait::ArrivalFailed { guest, .. },
                            ),
                    },
                ),
                _,
            ) => {
                entry.guest_outcome.get_or_insert_default().disrupted.insert(*guest);
            }
            (
                JournalEvent::Work(WorkEvent::InPlaceUpdate {
                    step: InPlaceUpdateEvent::GuestStopped { guest, .. },
                    ..
                }),
                _,
            ) => {
                entry.guest_outcome.get_or_insert_default().stopped_in_place.insert(*guest);
            }
            (JournalEvent::Case(CaseEvent::Closed { stay, .. }), _) if *stay > 0 => {
                let outcome = entry.guest_outcome.get_or_insert_default();
                let left = case.case.guest_choices.left_containers();
                outcome.left_containers.extend(left.clone().map(|(id, node)| (id, node.clone())));
                outcome.not_returned = stay.saturating_sub(left.count());
            }
            _ => {}
        }
    }
}

fn record_closed_case(context: &mut RoundContext, case: &CaseContext, work: &NodeWork, ending: &CaseEnding) {
    let round = context.round_name();
    let node = case.case.node.clone();
    let Some(entry) = context.round.node_mut(&node) else { return };

    let was_given_back = std::mem::take(&mut entry.is_given_back);
    match ending {
        // The node was skipped while its case was open.
        _ if entry.state != RoundNodeState::Waiting => {}
        CaseEnding::Returned | CaseEnding::UpdatedInPlace if work.stage == WorkStage::Over => {
            entry.state = RoundNodeState::Done { at: context.view.now, watched: true };
            entry.uptimes_when_done = context
                .view
                .cluster()
                .map(uptime_secs_by_member)
                .or_assume(Default::default(), "a node that is seen offline still halts the round");
            entry.boot.uptime = Some(sample_uptime(&node, &entry.uptimes_when_done, context.view.now));
            begin_supervision(&mut context.round);
            context.record_event(UpdateEvent::NodeDone { round, node, result: work.result.describe_result() });
        }
        CaseEnding::Retired { .. } => context.mark_node_skipped(&node, ending.to_string()),
        _ => {
            entry.work_began_at = None;
            if !context.round.status.is_stopping() && !was_given_back {
                context
                    .halt_round(format!("the case of {node} closed with the work unfinished ({ending})"), Some(node));
            }
        }
    }
}

/// Returns the kind of halt and its reason, if this journal event should halt the round. `is_node_skipped` means that
/// an operator gave up on the node and expects that some guests will not return.
fn halt_kind_and_reason(event: &JournalEvent, is_node_skipped: bool) -> Option<(StopOn, String)> {
    let sentence = || event.to_string().trim_end_matches('.').to_owned();
    Some(match event {
        JournalEvent::Case(CaseEvent::Waits {
            wait:
                wait @ (Wait::Work(
                    WorkWait::WorkFailed { .. }
                    | WorkWait::UpdateInPlaceFailed { .. }
                    | WorkWait::WorkHangs { .. }
                    | WorkWait::RebootIgnored { .. },
                )
                | Wait::Repair(RepairWait::NodeDiffers { .. })
                | Wait::Cluster(ClusterWait::NodeNotBack)),
        }) => (StopOn::Failure, wait.to_string()),
        JournalEvent::Case(CaseEvent::Waits { wait: wait @ Wait::Alarm(AlarmWait::SecondFailure { .. }) }) => {
            (StopOn::Failure, format!("{wait}; while that lasts, resuming starts no work"))
        }
        JournalEvent::Case(CaseEvent::Waits { wait: Wait::Work(WorkWait::NotBackAfterReboot { node, .. }) }) => {
            (StopOn::Failure, format!("{node} did not come back in time"))
        }
        JournalEvent::Case(CaseEvent::Waits { wait: Wait::Work(WorkWait::WentDownInWork { node, during, .. }) }) => {
            (StopOn::Failure, during.describe_for_node(node).into())
        }
        JournalEvent::Work(WorkEvent::OtherKernel { .. })
        | JournalEvent::Repair(RepairEvent::ProofBroken { .. })
        | JournalEvent::Return(ReturnEvent::ReturnStopped { .. })
        | JournalEvent::Case(CaseEvent::NodeDied { .. }) => (StopOn::Failure, sentence()),
        JournalEvent::Return(ReturnEvent::StaysAway { .. }) if !is_node_skipped => (StopOn::Failure, sentence()),
        JournalEvent::Work(WorkEvent::InPlaceUpdate { step: InPlaceUpdateEvent::GuestStopped { .. }, .. })
        | JournalEvent::Drain(DrainEvent::GuestUnhealthy { .. } | DrainEvent::BroughtBack { .. }) => {
            (StopOn::StoppedGuest, sentence())
        }
        _ => return None,
    })
}
