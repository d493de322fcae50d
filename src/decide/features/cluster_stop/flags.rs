//! Disarms HA and sets `noout` for the stop, and undoes both. What somebody else has set is used, and left as it is.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::cluster_stop::{CallAttempt, StopAction};
use pitlane_model::ids::HostName;
use pitlane_model::journal::{HoldEvent, StopEvent};
use pitlane_model::observed::{CephView, HaDisarmament};
use pitlane_model::on_off::OnOff;
use pitlane_model::time::time_after;
use pitlane_model::wait::{CephWait, FlagWait, StopWait, Wait};

use super::DISK_START_TIME;
use super::context::StopContext;

/// HA's manager reads its commands every 10 s, and its queue cannot be observed.
const HA_SETTLE_TIME: Duration = Duration::from_secs(30);
const CEPH_SETTLE_TIME: Duration = Duration::from_secs(5);
/// Ceph takes about a second for each flag, and sets them one after the other. A turn must not eat up a deadline.
const NOOUTS_PER_TURN_MAX: usize = 8;
/// How long a call can take that began at its last moment.
const CALL_TIME_MAX: Duration = Duration::from_secs(20);

pub(super) fn keep_ha_disarmed(context: &mut StopContext) -> Result<(), Wait> {
    if !context.stop.scope.disarms_ha {
        return Ok(());
    }
    let ha = context.view.ha_status()?;

    if ha.armed || is_arming_queued(context) {
        context.stop.owes_arming_ha = true;
        if context.plan_call_if_due(StopAction::DisarmHa, HA_SETTLE_TIME) {
            context.record_event(StopEvent::HaDisarmAsked);
        }
        return Err(StopWait::HaStillArmed.into());
    }

    drop_arming_debt_if_disarmed_by_others(context, ha.disarmament);
    match ha.disarmament {
        Some(HaDisarmament::Complete) => Ok(()),
        Some(HaDisarmament::Frozen) => Err(StopWait::HaFrozen.into()),
        Some(HaDisarmament::UnderWay) | None => Err(StopWait::HaStillArmed.into()),
    }
}

/// Whether a start that this stop has overtaken has asked HA to arm, and no request to disarm is queued behind that.
fn is_arming_queued(context: &StopContext) -> bool {
    let Some(arming) = context.stop.last_attempt(&StopAction::ArmHa) else { return false };
    let disarming = context.stop.last_attempt(&StopAction::DisarmHa);
    !disarming.is_some_and(|disarming| disarming.at > arming.at && disarming.was_accepted())
}

fn drop_arming_debt_if_disarmed_by_others(context: &mut StopContext, disarmament: Option<HaDisarmament>) {
    let is_foreign = match disarmament {
        None => false,
        Some(HaDisarmament::Frozen) => true,
        Some(HaDisarmament::UnderWay | HaDisarmament::Complete) => !may_have_worked(context, &StopAction::DisarmHa),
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
    let disarming = context.stop.last_attempt(&StopAction::DisarmHa).filter(|attempt| attempt.may_have_worked());
    let lands_by = disarming.map(|attempt| time_after(attempt.at, longest_call_time(context)));
    if disarming.is_some_and(|attempt| !attempt.was_accepted()) && lands_by > Some(context.view.now) {
        return Err(StopWait::HaStillDisarmed.into());
    }

    // The queue is worked off in order, and whenever the manager writes its status.
    let is_arming_last_in_queue = context
        .stop
        .last_attempt(&StopAction::ArmHa)
        .is_some_and(|arming| arming.was_accepted() && disarming.is_none_or(|disarming| disarming.at < arming.at));
    let is_queue_empty = lands_by.is_none() || ha.crm_at > lands_by;
    if ha.armed && (is_arming_last_in_queue || is_queue_empty) {
        context.stop.owes_arming_ha = false;
        return Ok(());
    }

    if context.plan_call_if_due(StopAction::ArmHa, HA_SETTLE_TIME) {
        context.record_event(StopEvent::HaArmAsked);
    }
    Err(StopWait::HaStillDisarmed.into())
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
        context.stop.owed_noout.insert(host.clone());
        if context.plan_call_if_due(noout_action(host, OnOff::On), CEPH_SETTLE_TIME) {
            context.record_event(HoldEvent::NooutAsked { host: host.clone() });
        }
    }
    lacking.into_iter().next().map_or(Ok(()), |host| Err(FlagWait::NooutPending { host }.into()))
}

fn drop_debts_of_foreign_noout(context: &mut StopContext, ceph: &CephView) {
    for host in context.stop.owed_noout.clone() {
        if ceph.has_noout(&host) && !may_have_worked(context, &noout_action(&host, OnOff::On)) {
            context.stop.owed_noout.remove(&host);
            context.record_event(HoldEvent::NooutSetByOthers { host });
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
        let setting = noout_action(&host, OnOff::On);
        let has_ended = context.stop.last_attempt(&setting).is_some_and(CallAttempt::was_accepted);
        if !has_ended && context.was_tried_within(&setting, longest_call_time(context)) {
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

/// How long after its turn a call can take effect, for example if the process that made it has died.
fn longest_call_time(context: &StopContext) -> Duration {
    context.view.rules.limits.step_for.0 + CALL_TIME_MAX
}

fn noout_action(host: &HostName, to: OnOff) -> StopAction {
    StopAction::Noout { host: host.clone(), to }
}
