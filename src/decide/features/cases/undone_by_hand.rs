//! Recognises a drain that a person has undone, for example with the commands of `pitlane owed`. A single
//! cleared flag is set again, but here the flags would protect nothing, and HA maintenance would move guests unasked.

use std::time::Duration;

use pitlane_model::case::{Case, Handover, Phase};
use pitlane_model::ids::GuestId;
use pitlane_model::observed::{ClusterSnapshot, PowerState, TaskEnd};
use pitlane_model::on_off::OnOff;
use pitlane_model::owed::GuestLocation;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::age_at;
use pitlane_model::wait::Wait;

use crate::features::case_context::CaseContext;
use crate::view::Reading;

/// A request for maintenance that has left no trace after this time may have been undone as well as lost.
const TIME_TO_UNDO: Duration = Duration::from_secs(600);
/// For so long after its migration, a guest may still be listed on the node that it has left.
const LIST_LAG_MAX: Duration = Duration::from_secs(30);

/// Returns whether the drain is undone at this moment, and remembers that it was. A later reboot of the node must not
/// bring the flags back.
pub(super) fn record_if_undone_by_hand(context: &mut CaseContext) -> Result<bool, Wait> {
    let is_undone = is_drain_undone_by_hand(context)?;
    context.case.owed.was_undone_by_hand |= is_undone;
    Ok(is_undone)
}

/// Whether a node that the case has handed over is in service again.
pub(crate) fn is_drain_undone_by_hand(context: &CaseContext) -> Result<bool, Wait> {
    let case = &context.case;
    let (Phase::HandedOver { handover, .. } | Phase::Proving { handover, .. }) = &case.phase else { return Ok(false) };
    let is_drained_for_technician = matches!(handover, Handover::Drained { .. }) && !case.belongs_to_round();
    let keeps_guests = matches!(handover, Handover::InPlace { .. } | Handover::UpdatingInPlace);
    if keeps_guests || !(is_drained_for_technician || case.has_old_approval) {
        return Ok(false);
    }

    let cluster = context.view.cluster()?;
    if !cluster.is_online(&case.node) {
        return Ok(false);
    }

    // Nobody stands behind the work any more, so a forgotten noout is no reason to let HA move guests.
    if case.has_old_approval || case.pending_cancellation().is_some() {
        let has_ha_guest =
            cluster.guests_on(&case.node).any(|(_, guest)| guest.ha && guest.power != PowerState::Stopped);
        let has_guests = has_ha_guest || moved_guests_at_home(case, cluster).any(|is_home| is_home);
        return Ok(has_guests && !context.view.ha_status()?.is_maintenance_requested(&case.node));
    }

    Ok(are_guests_brought_back(case, cluster) && !is_any_owed_flag_set(context)?)
}

/// Whether a drain that had not ended has lost its main flag, or a guest is back. People often forget noout.
pub(crate) fn is_running_drain_undone(context: &CaseContext) -> Result<bool, Wait> {
    let case = &context.case;
    if !matches!(case.phase, Phase::Draining { .. }) {
        return Ok(false);
    }

    let view = context.view;
    let has_lost_flag = match (&case.owed.maintenance, &case.owed.noout) {
        (Some(debt), _) => {
            let was_asked_long_ago = context.last_attempt(&StepKey::Maintenance(OnOff::On)).is_some_and(|attempt| {
                !attempt.outcome.is_without_effect() && age_at(view.now, attempt.at) >= TIME_TO_UNDO
            });
            // Soon after, a flag that is missing while guests are still away is only set again.
            let is_any_away = moved_guests_at_home(case, view.cluster()?).any(|is_home| !is_home);
            ((debt.seen && !is_any_away) || was_asked_long_ago)
                && !view.ha_status()?.is_maintenance_requested(&case.node)
        }
        (None, Some((host, debt))) => debt.seen && !view.ceph_status()?.has_noout(host),
        (None, None) => false,
    };
    Ok(has_lost_flag || has_guest_left_and_come_back(context)?)
}

/// The node's tasks also show the migrations that a store from the past knows nothing of.
fn has_guest_left_and_come_back(context: &CaseContext) -> Result<bool, Wait> {
    let case = &context.case;
    let cluster = context.view.cluster()?;
    let Some(detail) = context.view.node_detail(&case.node).if_known("no guest leaves an unread node") else {
        return Ok(false);
    };

    let has_long_succeeded = |end: &TaskEnd| end.is_success() && age_at(context.view.now, end.at) >= LIST_LAG_MAX;
    let mut departures = detail.tasks.iter().filter(|task| {
        task.is_migration() && task.started >= case.phase.since() && task.ended.as_ref().is_some_and(has_long_succeeded)
    });
    let is_brought_back_by_others = |id: GuestId| {
        cluster.guests.get(&id).is_some_and(|guest| guest.node == case.node)
            && context.last_attempt(&StepKey::MoveBack(id)).is_none()
    };
    Ok(departures.any(|task| task.guest.is_some_and(is_brought_back_by_others)))
}

/// One guest is enough where cleared flags show the intent too. Without flags, a single guest may be a mistake.
fn are_guests_brought_back(case: &Case, cluster: &ClusterSnapshot) -> bool {
    let at_home: Vec<bool> = moved_guests_at_home(case, cluster).collect();
    let has_flags = case.owed.maintenance.is_some() || case.owed.noout.is_some();
    at_home.contains(&true) && (has_flags || !at_home.contains(&false))
}

/// Says for each guest that had left whether it is at home now.
fn moved_guests_at_home(case: &Case, cluster: &ClusterSnapshot) -> impl Iterator<Item = bool> {
    let moved = case.owed.guests.iter().filter(|(_, debt)| matches!(debt.at, GuestLocation::Away { .. }));
    moved.map(|(id, debt)| cluster.guests.get(id).is_some_and(|guest| guest.node == debt.home))
}

pub(crate) fn is_any_owed_flag_set(context: &CaseContext) -> Result<bool, Wait> {
    let case = &context.case;
    if case.owed.maintenance.is_some() && context.view.ha_status()?.is_maintenance_requested(&case.node) {
        return Ok(true);
    }
    match &case.owed.noout {
        Some((host, _)) => Ok(context.view.ceph_status()?.has_noout(host)),
        None => Ok(false),
    }
}
