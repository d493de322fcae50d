//! An abort covers only the faults that fired then. A later fault holds the return while it is unconfirmed, and then
//! turns the case into its repair. A new case could not do that: HA moves its guests home when this one ends.
//! The same holds for a fault that began while a stopped rolling update had the node.

use std::time::Duration;

use pitlane_model::case::{CaseOrigin, Phase};
use pitlane_model::ids::GuestId;
use pitlane_model::journal::CaseEvent;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::time::age_at;
use pitlane_model::wait::Wait;

use super::giving_back::prepare_new_drain;
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::{restart_time_box, start_stopped_guests_at_home};
use crate::gate::{ensure_no_fault_since_abort, find_faults_since_abort};
use crate::view::{Reading, fault_confirmation};

/// A reboot raises alerts, whose end may take Alertmanager's default `group_interval` to arrive.
const REBOOT_ALERTS_END_WITHIN: Duration = Duration::from_secs(300);

/// Returns `None` if the return may go on.
pub(super) fn stop_return_for_later_fault(context: &mut CaseContext) -> Result<Option<Phase>, Wait> {
    let view = context.view;
    let faults = find_faults_since_abort(&context.case, view).or_assume(Vec::new(), "the gate lets no guest return");
    if faults.is_empty() {
        return Ok(None);
    }

    let cluster = view.cluster()?;
    // No guest returns to an offline node, so there is nothing to stop yet.
    if !cluster.is_online(&context.case.node) {
        return Ok(None);
    }
    // Without such a guest the case closes, and the fault gets its own.
    let Some(guest) = first_guest_that_would_return(context, cluster) else { return Ok(None) };

    // The repair may wait long for its approval.
    start_stopped_guests_at_home(context)?;

    let has_rebooted = context.case.work.as_ref().is_some_and(|work| work.result.rebooted_at.is_some());
    // The alerts may stem from the rolling update's reboot. They hold the return, but start no repair yet.
    if has_rebooted && age_at(view.now, context.case.phase.since()) < REBOOT_ALERTS_END_WITHIN {
        return ensure_no_fault_since_abort(guest, &context.case, view).map(|()| None);
    }

    let confirmed = faults.into_iter().find_map(|fault| {
        let policy = view.rules.find_policy(&fault.policy)?;
        Some((fault, policy, fault_confirmation(fault, policy, view.now)?))
    });
    let Some((fault, policy, confirmation)) = confirmed else {
        return ensure_no_fault_since_abort(guest, &context.case, view).map(|()| None);
    };

    let phase = prepare_new_drain(context, &format!("{} fails", fault.key))?;
    if context.case.faults.insert(fault.key.clone()) {
        context.record_event(CaseEvent::FaultJoined { fault: fault.key.clone() });
    }
    context.record_event(confirmation);

    // No approval of the aborted work counts for the repair.
    context.case.origin = CaseOrigin::Alarm { fault: fault.key.clone() };
    context.case.policy = fault.policy.clone();
    context.case.schedule.approval_for_date = None;
    context.case.schedule.date = None;
    context.case.schedule.emergency = false;
    context.case.work = None;
    restart_time_box(context, policy.respond.time_box.0);
    Ok(Some(phase))
}

/// During maintenance, an HA guest that is still on the node may be about to leave it.
fn first_guest_that_would_return(context: &CaseContext, cluster: &ClusterSnapshot) -> Option<GuestId> {
    let case = &context.case;
    let mut own_guests = case.owed.guests_to_return().filter(|(_, debt)| debt.home == case.node);
    own_guests.find_map(|(id, _)| {
        let guest = cluster.guests.get(&id)?;
        let is_sent_away_by_ha = guest.ha && case.owed.maintenance.is_some();
        (guest.node != case.node || is_sent_away_by_ha).then_some(id)
    })
}
