//! The cluster settings that a case changes: the active Ceph manager, HA maintenance and noout. They are changed in
//! that order and restored in reverse. A setting that was there before the case is left alone.
//!
//! If a person clears one of these flags while the node is out, it is set again and journaled; otherwise HA would move
//! guests onto a machine under repair. To clear it permanently, cancel the case (`pitlane abort`) or let Ceph heal
//! (`pitlane heal`).

use std::time::Duration;

use pitlane_model::case::{Handover, Phase};
use pitlane_model::ids::HostName;
use pitlane_model::journal::JournalEvent;
use pitlane_model::owed::Debt;
use pitlane_model::seen::PortError;
use pitlane_model::step::{OnOff, StepAction, StepOutcome};
use pitlane_model::step_key::StepKey;
use pitlane_model::time::{Time, age_at, time_after};
use pitlane_model::wait::Wait;

use crate::nodes_out::check_nodes_out_budget;
use crate::plan::needs_maintenance;
use crate::turn::CaseContext;

/// HA's manager writes its status every 10 s.
const HA_SETTLE_TIME: Duration = Duration::from_secs(25);
const CEPH_SETTLE_TIME: Duration = Duration::from_secs(5);

const SET_MAINTENANCE: StepKey = StepKey::Maintenance(OnOff::On);
const END_MAINTENANCE: StepKey = StepKey::Maintenance(OnOff::Off);
const SET_NOOUT: StepKey = StepKey::Noout(OnOff::On);
const CLEAR_NOOUT: StepKey = StepKey::Noout(OnOff::Off);

pub(super) fn new_debt(turn: &CaseContext, reason: &str) -> Debt {
    let now = turn.view.now;
    let time_box = turn.view.case_policy(&turn.case).map_or(Duration::from_secs(4 * 3600), |p| p.respond.time_box.0);
    Debt { since: now, reason: reason.to_owned(), alarm_at: time_after(now, time_box), seen: false, unsure: false }
}

/// Fails the active Ceph manager over first. If it went down with the node, PG states would still show "clean" for most
/// of a minute.
pub(crate) fn fail_over_mgr(turn: &mut CaseContext) -> Result<(), Wait> {
    if !turn.view.has_ceph() {
        return Ok(());
    }
    let Some(mgr) = turn.view.ceph_status()?.active_mgr.clone() else { return Err(Wait::NoStandbyMgr) };
    match turn.view.daemon_stops_with_node(&format!("mgr.{mgr}"), &turn.case.node)? {
        Some(false) => return Ok(()),
        // If the manager's host is unknown, fail over only once, or two managers would take turns forever.
        None if turn.was_tried_in_phase(&StepKey::FailMgr) => return Ok(()),
        Some(true) | None => {}
    }
    let planned = turn.plan_step(&StepKey::FailMgr, StepAction::FailMgr { mgr: mgr.clone() }, CEPH_SETTLE_TIME);
    if planned {
        turn.record_event(JournalEvent::MgrFailover { mgr: mgr.clone() });
    }
    Err(turn.step_failure(&StepKey::FailMgr).unwrap_or(Wait::MgrOnNode { mgr }))
}

/// During a drain, a flag is first set only if the budget still allows this node out. Flags that are already owed stay
/// set.
fn check_budget_for_new_flag(turn: &CaseContext) -> Result<(), Wait> {
    if matches!(turn.case.phase, Phase::Draining { .. }) {
        return check_nodes_out_budget(&turn.case.node, turn.view);
    }
    Ok(())
}

/// Keeps the node in HA maintenance. Does nothing if HA manages no guests, or if a person has already set it.
pub(crate) fn hold_maintenance(turn: &mut CaseContext) -> Result<(), Wait> {
    let ha = turn.view.ha_status()?;
    let node = turn.case.node.clone();
    let wanted = match &turn.case.phase {
        Phase::Draining { clearance, .. } => clearance.plan().maintenance,
        _ => turn.case.owed.maintenance.is_some() || needs_maintenance(turn.view)?,
    };
    if !wanted {
        return Ok(());
    }
    if !ha.is_maintenance_requested(&node) && !ha.is_in_maintenance(&node) {
        turn.ensure_not_observe_only()?;
        // A disarmed HA manager takes no commands and moves no guests, so repeating the request would change nothing.
        if !ha.armed {
            return Err(Wait::HaDisarmed);
        }
    }
    if turn.case.owed.maintenance.is_none() {
        if ha.is_maintenance_requested(&node) {
            return if ha.is_in_maintenance(&node) { Ok(()) } else { Err(Wait::MaintenancePending) };
        }
        check_budget_for_new_flag(turn)?;
        turn.case.owed.maintenance = Some(new_debt(turn, "the node is being drained"));
        turn.record_event(JournalEvent::MaintenanceAsked { node: node.clone() });
    }
    let ours = turn.case.owed.maintenance.clone().is_some_and(|debt| may_be_set_by_us(turn, &debt, &SET_MAINTENANCE));
    if ha.is_maintenance_requested(&node) {
        if !ours {
            turn.case.owed.maintenance = None;
            turn.record_event(JournalEvent::MaintenanceSetByOthers { node: node.clone() });
        } else if let Some(debt) = &mut turn.case.owed.maintenance {
            debt.seen = true;
        }
    } else if turn.case.owed.maintenance.as_mut().is_some_and(|debt| std::mem::take(&mut debt.seen))
        && !was_cleared_by_us(turn, StepKey::Maintenance)
    {
        turn.record_event(JournalEvent::MaintenanceEndedByOthers { node: node.clone() });
    }
    if let Some(debt) = &mut turn.case.owed.maintenance {
        debt.unsure |= ours;
    }
    if !ha.is_maintenance_requested(&node) && !ha.is_in_maintenance(&node) {
        turn.plan_step(&SET_MAINTENANCE, StepAction::Maintenance { node: node.clone(), to: OnOff::On }, HA_SETTLE_TIME);
    }
    // For an offline node the request is enough; only an online node must show that maintenance is in effect.
    if ha.is_in_maintenance(&node) || (ha.is_maintenance_requested(&node) && !turn.view.cluster()?.is_online(&node)) {
        Ok(())
    } else {
        let pending = if ha.armed { Wait::MaintenancePending } else { Wait::HaDisarmed };
        Err(turn.step_failure(&SET_MAINTENANCE).unwrap_or(pending))
    }
}

/// Keeps noout set on the host, so that Ceph waits for its OSDs instead of rebalancing.
pub(crate) fn hold_noout(turn: &mut CaseContext) -> Result<(), Wait> {
    let Some(host) = turn.view.crush_host(&turn.case.node)?.cloned() else { return Ok(()) };
    let set = turn.view.ceph_status()?.has_noout(&host);
    let ours = turn.case.owed.noout.clone().is_some_and(|(_, debt)| may_be_set_by_us(turn, &debt, &SET_NOOUT));
    match &mut turn.case.owed.noout {
        Some(_) if set && !ours => {
            turn.case.owed.noout = None;
            turn.record_event(JournalEvent::NooutSetByOthers { host });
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
    turn.ensure_not_observe_only()?;
    if turn.case.owed.noout.as_mut().is_some_and(|(_, debt)| std::mem::take(&mut debt.seen))
        && !was_cleared_by_us(turn, StepKey::Noout)
    {
        turn.record_event(JournalEvent::NooutClearedByOthers { host: host.clone() });
    }
    if turn.case.owed.noout.is_none() {
        check_budget_for_new_flag(turn)?;
        turn.case.owed.noout = Some((host.clone(), new_debt(turn, "the node's OSDs will be down for the work")));
        turn.record_event(JournalEvent::NooutAsked { host: host.clone() });
    }
    turn.plan_step(&SET_NOOUT, StepAction::Noout { host: host.clone(), to: OnOff::On }, CEPH_SETTLE_TIME);
    Err(turn.step_failure(&SET_NOOUT).unwrap_or(Wait::NooutPending { host }))
}

/// Whether pitlane's last step on this flag cleared it, as in an interrupted return. Then no person cleared it.
fn was_cleared_by_us(turn: &CaseContext, flag_step: fn(OnOff) -> StepKey) -> bool {
    let at = |to| turn.last_attempt(&flag_step(to)).map(|attempt| attempt.at);
    at(OnOff::Off).is_some_and(|off| at(OnOff::On).is_none_or(|on| off >= on))
}

/// After the hand-over, keeps set the flags that were set when the node left, even if a person clears them. Nothing new
/// is set for a node that died.
pub(crate) fn hold_flags(turn: &mut CaseContext) -> Result<(), Wait> {
    let handover = match &turn.case.phase {
        Phase::HandedOver { handover, .. } | Phase::Proving { handover, .. } => Some(handover),
        _ => None,
    };
    let drained = matches!(handover, Some(Handover::Drained { .. }))
        || matches!(turn.case.phase, Phase::HandedOver { handover: Handover::Died { .. }, .. });
    let in_place = matches!(handover, Some(Handover::InPlace { .. }));
    if drained || turn.case.owed.maintenance.is_some() {
        hold_maintenance(turn)?;
    }
    if !turn.case.heal && (drained || in_place || turn.case.owed.noout.is_some()) {
        hold_noout(turn)?;
    }
    Ok(())
}

/// Clears pitlane's noout, and drops the debt once the flag is observed to be gone.
pub(crate) fn release_noout(turn: &mut CaseContext) -> Result<(), Wait> {
    let Some((host, debt)) = turn.case.owed.noout.clone() else { return Ok(()) };
    if !turn.view.ceph_status()?.has_noout(&host) {
        if may_still_take_effect(turn, &debt, &SET_NOOUT) {
            return Err(Wait::NooutStillSet { host });
        }
        turn.case.owed.noout = None;
        turn.record_event(JournalEvent::NooutGone { host });
        return Ok(());
    }
    if let Some(theirs) = foreign_noout_event(turn, &debt, &host) {
        turn.case.owed.noout = None;
        turn.record_event(theirs);
        return Ok(());
    }
    let planned =
        turn.plan_step(&CLEAR_NOOUT, StepAction::Noout { host: host.clone(), to: OnOff::Off }, CEPH_SETTLE_TIME);
    if planned && !turn.was_tried_in_phase(&CLEAR_NOOUT) {
        turn.record_event(JournalEvent::NooutReturned { host: host.clone() });
    }
    Err(turn.step_failure(&CLEAR_NOOUT).unwrap_or(Wait::NooutStillSet { host }))
}

/// Ends pitlane's HA maintenance, and drops the debt once it is observed to be over.
pub(crate) fn release_maintenance(turn: &mut CaseContext) -> Result<(), Wait> {
    let Some(debt) = turn.case.owed.maintenance.clone() else { return Ok(()) };
    let node = turn.case.node.clone();
    let ha = turn.view.ha_status()?;
    if ha.is_maintenance_requested(&node) && !may_be_set_by_us(turn, &debt, &SET_MAINTENANCE) {
        turn.case.owed.maintenance = None;
        turn.record_event(JournalEvent::MaintenanceSetByOthers { node });
        return Ok(());
    }
    // An offline node cannot show that maintenance is over, so it is enough that the request is gone.
    let in_effect = ha.is_in_maintenance(&node) && turn.view.cluster()?.is_online(&node);
    if !ha.is_maintenance_requested(&node) && !in_effect {
        if may_still_take_effect(turn, &debt, &SET_MAINTENANCE) {
            return Err(Wait::MaintenanceStillOn);
        }
        turn.case.owed.maintenance = None;
        turn.record_event(JournalEvent::MaintenanceGone { node });
        return Ok(());
    }
    // A disarmed HA manager processes no commands, so send the step once, and again when HA is armed.
    if ha.is_maintenance_requested(&node) && (ha.armed || !turn.was_tried_in_phase(&END_MAINTENANCE)) {
        let planned = turn.plan_step(
            &END_MAINTENANCE,
            StepAction::Maintenance { node: node.clone(), to: OnOff::Off },
            HA_SETTLE_TIME,
        );
        if planned && !turn.was_tried_in_phase(&END_MAINTENANCE) {
            turn.record_event(JournalEvent::MaintenanceReturned { node });
        }
    }
    let still = if ha.armed { Wait::MaintenanceStillOn } else { Wait::HaDisarmed };
    Err(turn.step_failure(&END_MAINTENANCE).unwrap_or(still))
}

/// Whether pitlane may have set the flag. `false` only if every attempt certainly had no effect.
fn may_be_set_by_us(turn: &CaseContext, debt: &Debt, key: &StepKey) -> bool {
    let without_effect = |outcome: &StepOutcome| {
        matches!(
            outcome,
            StepOutcome::Expired | StepOutcome::Failed { trouble: PortError::Refused(_) | PortError::NotConfigured(_) }
        )
    };
    let last = turn.last_attempt(key).filter(|attempt| attempt.at >= debt.since);
    debt.seen || debt.unsure || last.is_some_and(|attempt| !without_effect(&attempt.outcome))
}

/// The journal event for a noout that cannot be pitlane's: no attempt had an effect, or Ceph has confirmed clearing it.
/// The second test does not suit HA maintenance, which is cleared through a queue where an old request may show for a
/// while.
fn foreign_noout_event(turn: &CaseContext, debt: &Debt, host: &HostName) -> Option<JournalEvent> {
    if !may_be_set_by_us(turn, debt, &SET_NOOUT) {
        return Some(JournalEvent::NooutSetByOthers { host: host.clone() });
    }
    let cleared = debt.seen
        && turn.completed_outcome(&CLEAR_NOOUT).is_some()
        && turn.was_tried_in_phase(&CLEAR_NOOUT)
        && was_cleared_by_us(turn, StepKey::Noout);
    cleared.then(|| JournalEvent::NooutSetAgain { host: host.clone() })
}

/// Whether a recent step that was never observed may still take effect, as the command of a crashed process can. The
/// debt is dropped only after that has become impossible.
pub(super) fn may_still_take_effect(turn: &CaseContext, debt: &Debt, key: &StepKey) -> bool {
    may_take_effect_after(turn, debt, key, turn.view.now)
}

/// Like [`may_still_take_effect`], for an observation that was made before this turn.
pub(super) fn may_take_effect_after(turn: &CaseContext, debt: &Debt, key: &StepKey, observed_at: Time) -> bool {
    let tried_at = turn.last_attempt(key).map_or(debt.since, |attempt| attempt.at.max(debt.since));
    // If the attempt was dated by a crashed process or before a clock change, assume the latest possible time: when
    // this observation period began. Such a command may still take effect after the flag was seen set and cleared.
    let ours = turn.view.is_watched_since(tried_at);
    let tried_at = if ours { tried_at } else { turn.view.seen.watching_since };
    !(ours && debt.seen) && age_at(observed_at, tried_at) <= turn.view.rules.limits.step_for.0
}
