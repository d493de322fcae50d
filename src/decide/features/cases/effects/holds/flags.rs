//! The cluster settings that a case changes: HA maintenance, noout and the active Ceph manager. They are changed in
//! that order, and the first two are restored in reverse. A setting that was there before the case is left alone.
//!
//! If a person clears one of these flags while the node is out, it is set again and journaled; otherwise HA would move
//! guests onto a machine under repair. To clear it permanently, cancel the case (`pitlane cancel`) or let Ceph heal
//! (`pitlane heal`).

use std::time::Duration;

use pitlane_model::case::{Handover, Phase};
use pitlane_model::ids::HostName;
use pitlane_model::journal::{DrainEvent, HoldEvent};
use pitlane_model::observed::HaView;
use pitlane_model::observed::maintenance_api::MaintenanceCallObstacle;
use pitlane_model::on_off::OnOff;
use pitlane_model::owed::Debt;
use pitlane_model::step::StepAction;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::{Time, age_at, is_within_last, time_after};
use pitlane_model::wait::{CephWait, FlagWait, HaWait, MaintenanceWait, Wait};

use crate::features::case_context::CaseContext;
use crate::gate::is_refusal_final;
use crate::rules::drain_plan::needs_ha_maintenance;
use crate::rules::ha::DEAD_AFTER_SECS;
use crate::rules::maintenance_route::{check_no_request_is_under_way, is_request_queued, maintenance_step};
use crate::rules::nodes_out::check_nodes_out_budget;
use crate::rules::owed_flag::{FlagCalls, LandingEvidence, find_foreign_noout};
use crate::view::Reading;

/// How long to wait for the effect of an HA command. HA's manager writes its status every 10 s.
const HA_SETTLE_TIME: Duration = Duration::from_secs(25);
const CEPH_SETTLE_TIME: Duration = Duration::from_secs(5);

const SET_MAINTENANCE: StepKey = StepKey::Maintenance(OnOff::On);
const END_MAINTENANCE: StepKey = StepKey::Maintenance(OnOff::Off);
const SET_NOOUT: StepKey = StepKey::Noout(OnOff::On);
const CLEAR_NOOUT: StepKey = StepKey::Noout(OnOff::Off);

pub(super) fn new_debt(context: &CaseContext, reason: &str) -> Debt {
    let now = context.view.now;
    let time_box = context
        .view
        .case_policy(&context.case)
        .if_known("the debt still gets a deadline")
        .map_or(Duration::from_secs(4 * 3600), |p| p.respond.time_box.0);
    Debt { since: now, reason: reason.to_owned(), alarm_at: time_after(now, time_box), seen: false, unsure: false }
}

/// Hands Ceph's active manager role to another node before this one goes down. If the manager went down with the node,
/// PG states would still show "clean" for most of a minute.
pub(crate) fn fail_over_mgr(context: &mut CaseContext) -> Result<(), Wait> {
    if !context.view.has_ceph() {
        return Ok(());
    }
    let Some(mgr) = context.view.ceph_status()?.active_mgr.clone() else { return Err(CephWait::NoStandbyMgr.into()) };
    match context.view.would_daemon_stop_with_node(&format!("mgr.{mgr}"), &context.case.node)? {
        Some(false) => return Ok(()),
        // If the manager's host is unknown, fail over only once, or two managers would take turns forever.
        None if context.was_tried_in_phase(&StepKey::FailMgr) => return Ok(()),
        Some(true) | None => {}
    }
    let planned =
        context.plan_step_if_due(&StepKey::FailMgr, StepAction::FailMgr { mgr: mgr.clone() }, CEPH_SETTLE_TIME);
    if planned {
        context.record_event(DrainEvent::MgrFailover { mgr: mgr.clone() });
    }
    Err(context.step_failure(&StepKey::FailMgr).unwrap_or(CephWait::MgrOnNode { mgr }.into()))
}

/// Checks that the budget still allows this node out, before a drain sets a flag for the first time. Flags that are
/// already owed stay set.
fn check_budget_for_new_flag(context: &CaseContext) -> Result<(), Wait> {
    if matches!(context.case.phase, Phase::Draining { .. }) {
        return check_nodes_out_budget(&context.case.node, context.view);
    }
    Ok(())
}

/// No guest leaves a node for which [`hold_noout`] would find the budget used up.
pub(crate) fn check_budget_for_noout(context: &CaseContext) -> Result<(), Wait> {
    let Some(host) = context.view.crush_host(&context.case.node)? else { return Ok(()) };
    if context.case.owed.noout.is_some() || context.view.ceph_status()?.has_noout(host) {
        return Ok(());
    }
    check_budget_for_new_flag(context)
}

/// How far a drain's HA maintenance has come.
#[derive(Clone, Copy)]
pub(crate) enum MaintenanceProgress {
    /// HA has the request, and takes up to half a minute to follow it.
    Requested,
    /// It is in effect, or not needed.
    Settled,
}

impl MaintenanceProgress {
    pub(crate) fn ensure_in_effect(self) -> Result<(), Wait> {
        match self {
            Self::Requested => Err(MaintenanceWait::MaintenancePending.into()),
            Self::Settled => Ok(()),
        }
    }
}

/// Like [`keep_node_in_ha_maintenance`], but succeeds as soon as HA has the request.
pub(crate) fn request_ha_maintenance(context: &mut CaseContext) -> Result<MaintenanceProgress, Wait> {
    let is_delivered = context.view.ha_status()?.is_maintenance_requested(&context.case.node)
        || (context.was_tried_in_phase(&SET_MAINTENANCE) && context.completed_outcome(&SET_MAINTENANCE).is_some());

    match keep_node_in_ha_maintenance(context) {
        Err(Wait::Maintenance(MaintenanceWait::MaintenancePending)) if is_delivered => {
            Ok(MaintenanceProgress::Requested)
        }
        Err(wait) => Err(wait),
        Ok(()) if is_maintenance_ending(context)? => Err(MaintenanceWait::MaintenancePending.into()),
        Ok(()) => Ok(MaintenanceProgress::Settled),
    }
}

/// Whether HA still shows maintenance that it was asked to end, as after an interrupted return. It is about to move its
/// guests back, and accepts a new request only when the old maintenance is over.
fn is_maintenance_ending(context: &CaseContext) -> Result<bool, Wait> {
    let node = &context.case.node;
    let ha = context.view.ha_status()?;
    if !ha.is_in_maintenance(node) || !context.view.cluster()?.is_online(node) {
        return Ok(false);
    }

    let has_just_asked = was_flag_cleared_by_pitlane(context, StepKey::Maintenance)
        && context.last_attempt(&END_MAINTENANCE).is_some_and(|attempt| {
            !attempt.outcome.is_without_effect() && is_within_last(context.view.now, attempt.at, HA_SETTLE_TIME)
        });
    Ok(has_just_asked || !ha.is_maintenance_requested(node))
}

/// Keeps the node in HA maintenance. Does nothing if HA manages no guests, or if a person has already set it.
pub(crate) fn keep_node_in_ha_maintenance(context: &mut CaseContext) -> Result<(), Wait> {
    let ha = context.view.ha_status()?;
    let node = context.case.node.clone();
    let wanted = match &context.case.phase {
        Phase::Draining { clearance, .. } => clearance.plan().maintenance,
        _ => context.case.owed.maintenance.is_some() || needs_ha_maintenance(context.view)?,
    };
    if !wanted {
        return Ok(());
    }

    if !ha.is_maintenance_requested(&node) && !ha.is_in_maintenance(&node) {
        context.ensure_not_observe_only()?;
        // A disarmed HA manager takes no commands and moves no guests, so repeating the request would change nothing.
        if !ha.armed {
            return Err(HaWait::HaDisarmed.into());
        }
    }

    if context.case.owed.maintenance.is_none() {
        if ha.is_maintenance_requested(&node) {
            // Somebody else has requested it, so it is no debt.
            return if ha.is_in_maintenance(&node) { Ok(()) } else { Err(MaintenanceWait::MaintenancePending.into()) };
        }
        check_no_request_is_under_way(context.view, &node)?;
        check_budget_for_new_flag(context)?;
        // No debt is taken on for a step that cannot be made.
        maintenance_step(context.view, &node, OnOff::On)?;
        context.case.owed.maintenance = Some(new_debt(context, "the node is being drained"));
        context.record_event(HoldEvent::MaintenanceAsked { node: node.clone() });
    }

    let ours = context
        .case
        .owed
        .maintenance
        .clone()
        .is_some_and(|debt| may_flag_be_set_by_pitlane(context, &debt, &SET_MAINTENANCE));
    if ha.is_maintenance_requested(&node) {
        if !ours {
            context.case.owed.maintenance = None;
            context.record_event(HoldEvent::MaintenanceSetByOthers { node: node.clone() });
        } else if let Some(debt) = &mut context.case.owed.maintenance {
            debt.seen = true;
        }
    } else if context.case.owed.maintenance.as_mut().is_some_and(|debt| std::mem::take(&mut debt.seen))
        && !was_flag_cleared_by_pitlane(context, StepKey::Maintenance)
    {
        context.record_event(HoldEvent::MaintenanceEndedByOthers { node: node.clone() });
    }

    if !ha.is_maintenance_requested(&node) && !ha.is_in_maintenance(&node) && !is_request_queued(context.view, &node) {
        let step = maintenance_step(context.view, &node, OnOff::On)?;
        if context.plan_step_if_due(&SET_MAINTENANCE, step, HA_SETTLE_TIME)
            && let Some(debt) = &mut context.case.owed.maintenance
        {
            // Only the last attempt is stored, so the debt remembers that an earlier one may have had an effect.
            debt.unsure |= ours;
        }
    }

    // For an offline node the request is enough; only an online node must show that maintenance is in effect.
    if ha.is_in_maintenance(&node) || (ha.is_maintenance_requested(&node) && !context.view.cluster()?.is_online(&node))
    {
        Ok(())
    } else {
        let pending = if ha.armed {
            Wait::Maintenance(MaintenanceWait::MaintenancePending)
        } else {
            Wait::Ha(HaWait::HaDisarmed)
        };
        Err(context.step_failure(&SET_MAINTENANCE).unwrap_or(pending))
    }
}

/// Keeps noout set on the host, so that Ceph waits for its OSDs instead of rebalancing.
pub(crate) fn hold_noout(context: &mut CaseContext) -> Result<(), Wait> {
    let Some(host) = context.view.crush_host(&context.case.node)?.cloned() else { return Ok(()) };
    let set = context.view.ceph_status()?.has_noout(&host);
    let ours =
        context.case.owed.noout.clone().is_some_and(|(_, debt)| may_flag_be_set_by_pitlane(context, &debt, &SET_NOOUT));

    match &mut context.case.owed.noout {
        Some(_) if set && !ours => {
            context.case.owed.noout = None;
            context.record_event(HoldEvent::NooutSetByOthers { host });
            return Ok(());
        }
        Some((_, debt)) if set => {
            debt.seen = true;
            return Ok(());
        }
        None if set => return Ok(()),
        Some((_, debt)) => debt.unsure |= ours,
        None => {}
    }

    context.ensure_not_observe_only()?;
    if context.case.owed.noout.as_mut().is_some_and(|(_, debt)| std::mem::take(&mut debt.seen))
        && !was_flag_cleared_by_pitlane(context, StepKey::Noout)
    {
        context.record_event(HoldEvent::NooutClearedByOthers { host: host.clone() });
    }

    if context.case.owed.noout.is_none() {
        check_budget_for_new_flag(context)?;
        context.case.owed.noout = Some((host.clone(), new_debt(context, "the node's OSDs will be down for the work")));
        context.record_event(HoldEvent::NooutAsked { host: host.clone() });
    }

    context.plan_step_if_due(&SET_NOOUT, StepAction::Noout { host: host.clone(), to: OnOff::On }, CEPH_SETTLE_TIME);
    Err(context.step_failure(&SET_NOOUT).unwrap_or(FlagWait::NooutPending { host }.into()))
}

/// Whether pitlane's last step on this flag was to clear it. That happens when giving the node back is interrupted. The
/// missing flag is then not a person's doing.
fn was_flag_cleared_by_pitlane(context: &CaseContext, flag_step: fn(OnOff) -> StepKey) -> bool {
    let at = |to| context.last_attempt(&flag_step(to)).map(|attempt| attempt.at);
    at(OnOff::Off).is_some_and(|off| at(OnOff::On).is_none_or(|on| off >= on))
}

/// After the hand-over, keeps set the flags that were set when the node left, even if a person clears them. A node that
/// died gets new flags only in `HandedOver`, where the caller asks for them once the node is online again.
pub(crate) fn keep_flags_set_after_handover(context: &mut CaseContext) -> Result<(), Wait> {
    let handover = match &context.case.phase {
        Phase::HandedOver { handover, .. } | Phase::Proving { handover, .. } => Some(handover),
        _ => None,
    };
    let drained = matches!(handover, Some(Handover::Drained { .. }))
        || matches!(context.case.phase, Phase::HandedOver { handover: Handover::Died { .. }, .. });
    let in_place = matches!(handover, Some(Handover::InPlace { osds, .. }) if !osds.is_empty());

    if drained || is_flag_still_wanted(context, context.case.owed.maintenance.as_ref(), &SET_MAINTENANCE) {
        match keep_node_in_ha_maintenance(context) {
            // HA gives an offline node no guests, and the request is made when it is back. noout must not wait for that.
            Err(Wait::Maintenance(MaintenanceWait::NoMaintenanceCall {
                obstacle: MaintenanceCallObstacle::Offline,
                ..
            })) => {}
            // Neither must it wait for the gate, whose refusal is returned below.
            refused if refused == context.ensure_not_refused(&SET_MAINTENANCE) => {}
            kept => kept?,
        }
    }

    let noout_debt = context.case.owed.noout.as_ref().map(|(_, debt)| debt);
    if !context.case.may_ceph_heal && (drained || in_place || is_flag_still_wanted(context, noout_debt, &SET_NOOUT)) {
        hold_noout(context)?;
    }

    match context.ensure_not_refused(&SET_MAINTENANCE) {
        // The repair of HA's target may be waiting for this node, so its health checks go on.
        Err(refusal) if is_refusal_final(&refusal) && matches!(context.case.phase, Phase::Proving { .. }) => Ok(()),
        other => other,
    }
}

/// An owed flag is wanted, unless a failed node's health checks would wait for one that could never be set. The helper
/// refuses a second node's flags while a drain has its own, and that drain waits for this node.
fn is_flag_still_wanted(context: &CaseContext, debt: Option<&Debt>, setting: &StepKey) -> bool {
    let Some(debt) = debt else { return false };
    let is_proving_failed_node = matches!(context.case.phase, Phase::Proving { handover: Handover::Died { .. }, .. });
    let was_never_set = !debt.seen && context.step_failure(setting).is_some();
    !(is_proving_failed_node && was_never_set)
}

/// Clears noout if an operator has asked to let Ceph heal (`pitlane heal`). The case's phase goes on meanwhile.
///
/// # Errors
/// The flag cannot be cleared.
pub(crate) fn release_noout_for_healing(context: &mut CaseContext) -> Result<(), Wait> {
    if !context.case.may_ceph_heal {
        return Ok(());
    }
    match release_noout(context) {
        Err(Wait::Flag(FlagWait::NooutStillSet { .. } | FlagWait::EarlierRequestMayArrive { .. })) => Ok(()),
        released => released,
    }
}

/// Clears pitlane's noout, and drops the debt once the flag is observed to be gone.
pub(crate) fn release_noout(context: &mut CaseContext) -> Result<(), Wait> {
    let Some((host, debt)) = context.case.owed.noout.clone() else { return Ok(()) };
    if !context.view.ceph_status()?.has_noout(&host) {
        ensure_request_has_expired(context, &debt, &SET_NOOUT, "noout")?;
        context.case.owed.noout = None;
        context.record_event(HoldEvent::NooutGone { host });
        return Ok(());
    }

    if let Some(theirs) = foreign_noout_event(context, &debt, &host) {
        context.case.owed.noout = None;
        context.record_event(theirs);
        return Ok(());
    }

    // After an early cancel, this is the first reading that shows the effect of the call that set it.
    let has_call_ended = context.completed_outcome(&SET_NOOUT).is_some();
    if let Some((_, debt)) = context.case.owed.noout.as_mut().filter(|_| has_call_ended) {
        debt.seen = true;
    }

    let planned = context.plan_step_if_due(
        &CLEAR_NOOUT,
        StepAction::Noout { host: host.clone(), to: OnOff::Off },
        CEPH_SETTLE_TIME,
    );
    if planned && !context.was_tried_in_phase(&CLEAR_NOOUT) {
        context.record_event(HoldEvent::NooutReturned { host: host.clone() });
    }
    Err(context.step_failure(&CLEAR_NOOUT).unwrap_or(FlagWait::NooutStillSet { host }.into()))
}

/// Ends pitlane's HA maintenance, and drops the debt once it is observed to be over.
pub(crate) fn release_maintenance(context: &mut CaseContext) -> Result<(), Wait> {
    let Some(debt) = context.case.owed.maintenance.clone() else { return Ok(()) };
    let node = context.case.node.clone();
    let ha = context.view.ha_status()?;
    let is_requested = ha.is_maintenance_requested(&node);

    if is_requested && !may_flag_be_set_by_pitlane(context, &debt, &SET_MAINTENANCE) {
        context.case.owed.maintenance = None;
        context.record_event(HoldEvent::MaintenanceSetByOthers { node });
        return Ok(());
    }
    // After an early cancel, this is the first reading that shows the effect of the request.
    if let Some(debt) = &mut context.case.owed.maintenance {
        debt.seen |= is_requested;
    }
    // What is queued decides what remains to be done. It may be pitlane's own request to begin maintenance.
    if ha.armed && is_request_queued(context.view, &node) {
        return Err(MaintenanceWait::MaintenanceStillOn.into());
    }

    // An offline node cannot show that maintenance is over, so it is enough that the request is gone.
    let is_in_effect = ha.is_in_maintenance(&node) && context.view.cluster()?.is_online(&node);
    if !is_requested && !is_in_effect {
        ensure_maintenance_cannot_begin_late(context, &debt, ha)?;
        context.case.owed.maintenance = None;
        context.record_event(HoldEvent::MaintenanceGone { node });
        return Ok(());
    }

    // A disarmed HA manager processes no commands, so send the step once, and again when HA is armed.
    if is_requested && (ha.armed || !context.was_tried_in_phase(&END_MAINTENANCE)) {
        let step = maintenance_step(context.view, &node, OnOff::Off)?;
        let planned = context.plan_step_if_due(&END_MAINTENANCE, step, HA_SETTLE_TIME);
        if planned && !context.was_tried_in_phase(&END_MAINTENANCE) {
            context.record_event(HoldEvent::MaintenanceReturned { node });
        }
    }

    let wait =
        if ha.armed { Wait::Maintenance(MaintenanceWait::MaintenanceStillOn) } else { Wait::Ha(HaWait::HaDisarmed) };
    Err(context.step_failure(&END_MAINTENANCE).unwrap_or(wait))
}

/// Checks that pitlane's request to begin maintenance cannot take effect after the debt is dropped.
fn ensure_maintenance_cannot_begin_late(context: &CaseContext, debt: &Debt, ha: &HaView) -> Result<(), Wait> {
    ensure_request_has_expired(context, debt, &SET_MAINTENANCE, "HA maintenance")?;

    // The request stays in HA's queue until the next manager takes over.
    let may_be_queued = !debt.seen && may_flag_be_set_by_pitlane(context, debt, &SET_MAINTENANCE);
    let is_manager_dead = ha.crm_at.is_some_and(|at| age_at(context.view.now, at).as_secs() > DEAD_AFTER_SECS);
    if may_be_queued && is_manager_dead && ha.armed && ha.is_in_use() {
        return Err(HaWait::HaDead { who: "HA's manager (CRM)".to_owned() }.into());
    }
    Ok(())
}

/// For a flag that is seen to be off: checks that `set_step` cannot set it any more.
fn ensure_request_has_expired(context: &CaseContext, debt: &Debt, set_step: &StepKey, flag: &str) -> Result<(), Wait> {
    if !may_step_still_take_effect(context, debt, set_step) {
        return Ok(());
    }
    let until = calls_of_step(context, debt, set_step).latest_landing(context.view);
    Err(FlagWait::EarlierRequestMayArrive { flag: flag.to_owned(), until }.into())
}

/// Takes what the case holds over for new work, whose time limit counts from now.
pub(crate) fn restart_time_box(context: &mut CaseContext, time_box: Duration) {
    let now = context.view.now;
    let renew = |debt: &Debt, set_step: &StepKey| Debt {
        since: now,
        alarm_at: time_after(now, time_box),
        // Attempts before `since` are disregarded, so their possible effect is recorded here.
        unsure: may_flag_be_set_by_pitlane(context, debt, set_step),
        ..debt.clone()
    };
    let maintenance = context.case.owed.maintenance.as_ref().map(|debt| renew(debt, &SET_MAINTENANCE));
    let noout = context.case.owed.noout.as_ref().map(|(host, debt)| (host.clone(), renew(debt, &SET_NOOUT)));
    context.case.owed.maintenance = maintenance;
    context.case.owed.noout = noout;
    if let Some(order) = &mut context.case.owed.work_order {
        order.since = now;
    }
    // The deadlines of the new time box are reported again.
    context.case.is_late_abort_journaled = false;
    context.case.overran = false;
}

/// Whether pitlane may have set the flag. `false` only if every attempt certainly had no effect.
fn may_flag_be_set_by_pitlane(context: &CaseContext, debt: &Debt, set_step: &StepKey) -> bool {
    let last = context.last_attempt(set_step).filter(|attempt| attempt.at >= debt.since);
    // `seen`: it was observed as pitlane's. `unsure`: an earlier attempt may have set it.
    debt.seen || debt.unsure || last.is_some_and(|attempt| !attempt.outcome.is_without_effect())
}

/// The journal event to record if somebody else has set the host's noout.
fn foreign_noout_event(context: &CaseContext, debt: &Debt, host: &HostName) -> Option<HoldEvent> {
    let setting =
        may_flag_be_set_by_pitlane(context, debt, &SET_NOOUT).then(|| calls_of_step(context, debt, &SET_NOOUT));
    let is_cleared = context.completed_outcome(&CLEAR_NOOUT).is_some() && context.was_tried_in_phase(&CLEAR_NOOUT);
    let cleared_at = if is_cleared { context.last_attempt(&CLEAR_NOOUT).map(|attempt| attempt.at) } else { None };

    find_foreign_noout(host, setting, cleared_at, context.view)
}

/// Whether a recent step may still take effect although no effect has been observed. For example, the command of a
/// crashed process may still be running. The step's debt is kept as long as this is `true`.
pub(super) fn may_step_still_take_effect(context: &CaseContext, debt: &Debt, key: &StepKey) -> bool {
    may_step_take_effect_after(context, debt, key, context.view.now)
}

/// Like [`may_step_still_take_effect`], for an observation that was made before this turn.
pub(super) fn may_step_take_effect_after(context: &CaseContext, debt: &Debt, key: &StepKey, observed_at: Time) -> bool {
    calls_of_step(context, debt, key).may_land_after(observed_at, context.view)
}

fn calls_of_step(context: &CaseContext, debt: &Debt, key: &StepKey) -> FlagCalls {
    let last = context.last_attempt(key);
    let is_only_attempt = !debt.unsure && last.is_some_and(|attempt| attempt.tries == 1);

    // The step's success alone is not enough, because HA only queues a request.
    let evidence = if !debt.seen {
        LandingEvidence::Missing
    } else if is_only_attempt && context.completed_outcome(key).is_some() {
        LandingEvidence::OfEveryCall
    } else {
        LandingEvidence::OfOneCall
    };
    FlagCalls { last_at: last.map_or(debt.since, |attempt| attempt.at.max(debt.since)), evidence }
}
