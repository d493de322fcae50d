//! Disarms HA and sets `noout` for the stop, and undoes both. What somebody else has set is used, and left as it is.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::call::CallAttempt;
use pitlane_model::cluster_stop::StopAction;
use pitlane_model::ids::HostName;
use pitlane_model::journal::{HoldEvent, StopEvent};
use pitlane_model::observed::{CephView, HaDisarmament, HaView};
use pitlane_model::on_off::OnOff;
use pitlane_model::time::Time;
use pitlane_model::wait::{CephWait, FlagWait, StopWait, Wait};

use super::DISK_START_TIME;
use super::context::StopContext;
use crate::rules::owed_flag::{FlagCalls, LandingEvidence, find_foreign_noout};
use crate::view::Reading;

/// HA's manager reads its commands every 10 s, and its queue cannot be observed.
const HA_SETTLE_TIME: Duration = Duration::from_secs(30);
const CEPH_SETTLE_TIME: Duration = Duration::from_secs(5);
/// Ceph takes about a second for each flag, and sets them one after the other. A turn must not eat up a deadline.
const NOOUTS_PER_TURN_MAX: usize = 8;

pub(super) fn keep_ha_disarmed(context: &mut StopContext) -> Result<(), Wait> {
    if !context.stop.scope.disarms_ha {
        return Ok(());
    }
    let ha = context.view.ha_status()?;

    if ha.armed || is_arming_queued(context) {
        context.stop.owes_arming_ha = true;
        if context.plan_call_if_due(context.stop.disarming(), HA_SETTLE_TIME) {
            context.record_event(StopEvent::HaDisarmAsked);
        }
        return Err(StopWait::HaStillArmed.into());
    }

    drop_arming_debt_if_disarmed_by_others(context, ha.disarmament);
    // The request of an earlier stop may have told the nodes to arm HA, and they may be booting.
    let disarming = context.stop.disarming();
    if context.stop.owes_arming_ha && find_time_of_acceptance(context, &disarming) < Some(context.stop.order.at) {
        context.plan_call_if_due(disarming, Duration::ZERO);
    }
    match ha.disarmament {
        Some(HaDisarmament::Complete) => Ok(()),
        Some(HaDisarmament::Frozen) => Err(StopWait::HaFrozen.into()),
        Some(HaDisarmament::UnderWay) | None => Err(StopWait::HaStillArmed.into()),
    }
}

/// Whether a start that this stop has overtaken has asked HA to arm, and no request to disarm is queued behind that.
fn is_arming_queued(context: &StopContext) -> bool {
    let Some(arming) = context.stop.last_attempt(&StopAction::ArmHa) else { return false };
    let disarming = context.stop.last_attempt(&context.stop.disarming());
    !disarming.is_some_and(|disarming| disarming.at > arming.at && disarming.was_accepted())
}

fn drop_arming_debt_if_disarmed_by_others(context: &mut StopContext, disarmament: Option<HaDisarmament>) {
    let is_foreign = match disarmament {
        None => false,
        Some(HaDisarmament::Frozen) => true,
        Some(HaDisarmament::UnderWay | HaDisarmament::Complete) => !may_have_worked(context, &context.stop.disarming()),
    };
    if is_foreign && std::mem::take(&mut context.stop.owes_arming_ha) {
        context.record_event(StopEvent::HaDisarmedByOthers);
    }
}

pub(super) fn arm_ha(context: &mut StopContext) -> Result<(), Wait> {
    if !context.stop.owes_arming_ha {
        return Ok(());
    }
    let ha = context.view.ha_status()?;
    drop_arming_debt_if_disarmed_by_others(context, ha.disarmament);
    if !context.stop.owes_arming_ha {
        return Ok(());
    }

    // A request to disarm that is still on its way would land behind the one to arm.
    if may_still_land(context, &context.stop.disarming()) {
        return Err(StopWait::HaStillDisarmed.into());
    }

    if is_ha_armed_for_good(context, ha) {
        context.stop.owes_arming_ha = false;
        return Ok(());
    }

    if context.plan_call_if_due(StopAction::ArmHa, HA_SETTLE_TIME) {
        context.record_event(StopEvent::HaArmAsked);
    }
    Err(StopWait::HaStillDisarmed.into())
}

/// Whether HA is armed, and no request of pitlane's can disarm it any more.
fn is_ha_armed_for_good(context: &StopContext, ha: &HaView) -> bool {
    if !ha.armed || may_still_land(context, &context.stop.disarming()) {
        return false;
    }
    let Some(disarming) = find_effective_calls(context, &context.stop.disarming()) else { return true };

    // The queue is worked off in order, and whenever the manager writes its status.
    let is_arming_last_in_queue = find_time_of_acceptance(context, &StopAction::ArmHa) > Some(disarming.last_at);
    let is_queue_empty = ha.crm_at > Some(disarming.latest_landing(context.view));
    is_arming_last_in_queue || is_queue_empty
}

/// Whether fresh readings show every owed flag as undone, and no call of pitlane's can set one again.
pub(super) fn are_flags_undone(context: &StopContext) -> bool {
    let view = context.view;
    let is_noout_undone = |host: &HostName| {
        view.ceph_status().is_known_and("it stays owed", |ceph| !ceph.has_noout(host))
            && !may_still_land(context, &noout_action(host, OnOff::On))
    };

    is_ha_undone(context) && context.stop.owed_noout.iter().all(is_noout_undone)
}

pub(super) fn is_ha_undone(context: &StopContext) -> bool {
    !context.stop.owes_arming_ha
        || context.view.ha_status().is_known_and("it stays owed", |ha| is_ha_armed_for_good(context, ha))
}

/// The hosts that need `noout` and lack it. Ceph may go on healing from a host whose OSDs are all down.
pub(super) fn hosts_lacking_noout(ceph: &CephView) -> BTreeSet<HostName> {
    let running = ceph.osds.values().filter(|osd| osd.up).map(|osd| &osd.host);
    running.filter(|host| !ceph.has_noout(host)).cloned().collect()
}

pub(super) fn keep_noout_set(context: &mut StopContext) -> Result<(), Wait> {
    if !context.view.has_ceph() {
        return Ok(());
    }
    let ceph = context.view.ceph_status()?;
    drop_debts_of_foreign_noout(context, ceph);

    let lacking = hosts_lacking_noout(ceph);
    for host in lacking.iter().take(NOOUTS_PER_TURN_MAX) {
        set_noout_of_host(context, host);
    }
    lacking.into_iter().next().map_or(Ok(()), |host| Err(FlagWait::NooutPending { host }.into()))
}

fn set_noout_of_host(context: &mut StopContext, host: &HostName) {
    let setting = noout_action(host, OnOff::On);
    // The flag of an earlier stop may have been cleared by the start that this stop has overtaken.
    let was_set_by_this_stop = find_time_of_acceptance(context, &setting) >= Some(context.stop.order.at);
    let calls_before = context.calls.len();

    context.stop.owed_noout.insert(host.clone());
    if context.plan_call_if_due(setting, CEPH_SETTLE_TIME) {
        context.record_event(HoldEvent::NooutAsked { host: host.clone() });
    } else if was_set_by_this_stop && context.calls.len() > calls_before {
        context.record_event(HoldEvent::NooutClearedByOthers { host: host.clone() });
    }
}

fn drop_debts_of_foreign_noout(context: &mut StopContext, ceph: &CephView) {
    for host in context.stop.owed_noout.clone() {
        if !ceph.has_noout(&host) {
            continue;
        }
        let setting = find_effective_calls(context, &noout_action(&host, OnOff::On));
        let cleared_at = find_time_of_acceptance(context, &noout_action(&host, OnOff::Off));

        if let Some(event) = find_foreign_noout(&host, setting, cleared_at, context.view) {
            context.stop.owed_noout.remove(&host);
            context.record_event(event);
        }
    }
}

/// Clears each of pitlane's flags once the OSDs of its host are up.
pub(super) fn clear_noout(context: &mut StopContext) -> Result<(), Wait> {
    if context.stop.owed_noout.is_empty() {
        return Ok(());
    }
    let ceph = context.view.ceph_status()?;
    drop_debts_of_foreign_noout(context, ceph);

    let mut result = Ok(());
    for host in context.stop.owed_noout.clone() {
        result = result.and(clear_noout_of_host(context, host, ceph));
    }
    result
}

fn clear_noout_of_host(context: &mut StopContext, host: HostName, ceph: &CephView) -> Result<(), Wait> {
    if !ceph.has_noout(&host) {
        if may_still_land(context, &noout_action(&host, OnOff::On)) {
            return Err(FlagWait::NooutStillSet { host }.into());
        }
        context.stop.owed_noout.remove(&host);
        context.record_event(HoldEvent::NooutGone { host });
        return Ok(());
    }

    let osds: Vec<_> = ceph.osds_on_host(&host).filter(|(_, osd)| osd.r#in && !osd.up).map(|(id, _)| *id).collect();
    if !osds.is_empty() && has_host_just_booted(context, &host, ceph) {
        return Err(CephWait::OsdsDown { osds }.into());
    }

    context.plan_call_if_due(noout_action(&host, OnOff::Off), CEPH_SETTLE_TIME);
    Err(FlagWait::NooutStillSet { host }.into())
}

fn has_host_just_booted(context: &StopContext, host: &HostName, ceph: &CephView) -> bool {
    context.answering_nodes().iter().any(|(node, activity)| {
        ceph.crush_buckets_of_node(node).any(|bucket| bucket == host)
            && activity.uptime_secs < DISK_START_TIME.as_secs()
    })
}

fn may_have_worked(context: &StopContext, action: &StopAction) -> bool {
    context.stop.last_attempt(action).is_some_and(CallAttempt::may_have_worked)
}

fn may_still_land(context: &StopContext, action: &StopAction) -> bool {
    find_effective_calls(context, action).is_some_and(|calls| calls.may_land_after(context.view.now, context.view))
}

/// `None` if no attempt can have had an effect.
fn find_effective_calls(context: &StopContext, action: &StopAction) -> Option<FlagCalls> {
    let last = context.stop.last_attempt(action).filter(|attempt| attempt.may_have_worked())?;

    let evidence = if !last.was_accepted() {
        LandingEvidence::Missing
    } else if last.may_earlier_one_have_worked {
        LandingEvidence::OfOneCall
    } else {
        LandingEvidence::OfEveryCall
    };
    Some(FlagCalls { last_at: last.at, evidence })
}

/// The time of the last attempt, if that was accepted.
fn find_time_of_acceptance(context: &StopContext, action: &StopAction) -> Option<Time> {
    context.stop.last_attempt(action).filter(|attempt| attempt.was_accepted()).map(|attempt| attempt.at)
}

fn noout_action(host: &HostName, to: OnOff) -> StopAction {
    StopAction::Noout { host: host.clone(), to }
}
