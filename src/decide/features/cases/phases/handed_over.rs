//! The phase in which the technician has the node. The flags stay set and the work order is open. The technician's
//! "done" is a claim that starts the proof.
//!
//! After an abort the guests stay away until a technician confirms "hands off", because somebody may still be working
//! in the machine. The node is then proved without the checks of the part, since nothing was repaired.

use crate::rules::node_off::may_run_recovery_commands;
use pitlane_model::case::{Case, ClaimSource, DoneClaim, Handover, Phase};
use pitlane_model::ids::{GuestId, Person, TicketRef};
use pitlane_model::journal::RepairEvent;
use pitlane_model::observed::NodeStatus;
use pitlane_model::observed::WorkOrderStatus;
use pitlane_model::on_off::OnOff;
use pitlane_model::owed::GuestLocation;
use pitlane_model::recovery::RestoreResult::{Elsewhere, Marked};
use pitlane_model::step_key::StepKey;
use pitlane_model::time::{Time, age_at};
use pitlane_model::wait::{
    AccessWait, ApprovalWait, CephWait, DiskStep, DiskWait, DrainWait, FlagWait, MaintenanceWait, RepairWait,
    TargetWait, Wait, WorkWait,
};

use super::presence::{check_is_member, check_node_back_after_work, check_still_member, detect_node_death};
use super::work_hold::ensure_work_may_finish;
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::{
    hold_silence, keep_flags_set_after_handover, light_locate_leds, note_cancellation_on_work_order, open_work_order,
    release_silence, warn_on_work_order, work_order_status,
};
use crate::features::cases::in_place::add_newly_failed_disks;
use crate::features::cases::in_place::clearance::find_danger_of_pulling;
use crate::features::cases::in_place::disk_steps::{find_disk_step, track_disk_steps};
use crate::features::cases::in_place::early_repair::claim_repair_by_sensor;
use crate::features::cases::undone_by_hand::record_if_undone_by_hand;
use crate::gate::find_second_failure;
use crate::rules::cluster_needs::{
    ensure_drbd_is_read, ensure_no_other_copy_is_missing, ensure_pools_keep_min_size, obstacle_to_power_off,
};
use crate::rules::drain_plan::needs_ha_maintenance;
use crate::rules::emptiness::{active_guests_on, confirm_node_is_empty};
use crate::rules::task_evidence::{wait_for_targets_of_containers, wait_for_unknown_targets};
use crate::view::{DecisionView, Reading};

/// The uptime by which a stopped guest that the boot has started should be off again.
const OFF_AGAIN_AFTER_BOOT_SECS: u64 = 300;

pub(super) fn run_handed_over_phase(context: &mut CaseContext) -> Result<Phase, Wait> {
    let in_place = matches!(&context.case.phase, Phase::HandedOver { handover: Handover::InPlace { .. }, .. });
    let halfway = matches!(&context.case.phase, Phase::HandedOver { handover: Handover::Halfway, .. });
    // During a service in place, or after an unfinished drain, the node still has guests. If it dies, they are
    // stranded, and any service in place ends.
    // If unknown, the node is not declared dead.
    if (in_place || halfway)
        && let Ok(Some(died)) = detect_node_death(context)
    {
        return Ok(died);
    }
    if in_place {
        add_newly_failed_disks(context);
        track_disk_steps(context);
    }

    // If the node has left the cluster, no flag can be set for it and it is unknown whether it is empty.
    let membership = check_still_member(context);
    let is_undone = record_if_undone_by_hand(context);
    let flags_held = match (membership, &is_undone) {
        (Err(wait), _) => Err(wait),
        (Ok(()), Err(wait)) => Err(wait.clone()),
        (Ok(()), Ok(_)) if needs_flags(context) => keep_flags_set_after_handover(context),
        (Ok(()), Ok(_)) => Ok(()),
    };

    // A work order error is reported later: `pitlane done` must work even while the ticket system is down.
    let disk_step = find_disk_step(&context.case, context.view);
    let work_order_result = if halfway || !needs_work_order(&context.case, &disk_step) {
        note_cancellation_on_work_order(context)
    } else {
        open_work_order(context).and_then(|()| note_cancellation_on_work_order(context))
    };
    let led_result = light_locate_leds(context);

    // Only a drained node is silenced. Alerts of a node that died or keeps running must reach people.
    let drained = matches!(&context.case.phase, Phase::HandedOver { handover: Handover::Drained { .. }, .. });
    if drained && !context.case.owed.was_undone_by_hand {
        hold_silence(context);
    } else {
        // The work does not wait for the silence to end. It stays owed, and the next turn tries again.
        drop(release_silence(context));
    }

    let claim = match read_technician_done_report(context) {
        Ok(claim) => claim,
        // Report dangers only until the technician says "done". After that, a second failure must not keep the repaired
        // node from returning.
        Err(wait) => {
            // A danger takes priority over a failure to set a flag, because a technician is at the machine.
            let danger = find_danger(context, in_place || halfway, is_undone == Ok(true));
            // If unknown, the warning on the work order stays as it is, and the wait is returned below.
            if let Ok(danger) = &danger {
                report_danger(context, danger.clone())?;
            }
            flags_held?;
            danger?;

            // An error of the ticket system is reported only after the dangers. It may last for days, and would
            // otherwise hide them. Nor does reopening the work order hide a technician's report or an operator's stop.
            let is_held = context.case.conversation.hold().is_some();
            if !(is_held && matches!(work_order_result, Err(Wait::Repair(RepairWait::WorkOrderPending)))) {
                work_order_result?;
            }
            if wait == Wait::Repair(RepairWait::Technician)
                && let Some(step) = disk_step?
            {
                return Err(step.into());
            }
            return Err(match (&context.case.in_place, wait) {
                (Some(parts), Wait::Repair(RepairWait::Technician)) if in_place && !parts.osds.is_empty() => {
                    RepairWait::DisksWithTechnician { osds: parts.osds.iter().copied().collect() }.into()
                }
                (_, wait) => choose_wait_or_led_error(wait, led_result),
            });
        }
    };

    let node = context.case.node.clone();
    check_node_back_after_work(context, &claim)?;
    // Unreachable: nothing above has changed the phase.
    let Phase::HandedOver { handover, cancelled, .. } = &context.case.phase else {
        return Err(RepairWait::Technician.into());
    };
    let handover = handover.clone();
    let cancelled = cancelled.clone();
    if !handover.is_node_in_service() {
        context.record_event(RepairEvent::NodeBack { node });
    }
    Ok(Phase::Proving { since: context.view.now, handover, claim, soaking_since: None, cancelled })
}

/// The technician is called for a disk only when nothing uses it any more. A work order that is out stays looked after.
fn needs_work_order(case: &Case, disk_step: &Result<Option<DiskStep>, Wait>) -> bool {
    match &case.phase {
        _ if case.owed.work_order.is_some() => true,
        Phase::HandedOver { handover: Handover::InPlace { .. }, cancelled, claim, .. } => {
            let is_disk_free = disk_step
                .as_ref()
                .is_known_and("nobody is called yet", |step| step.as_ref().is_none_or(|step| !step.precedes_swap()));
            let is_swapped = case.in_place.as_ref().is_some_and(|repair| repair.is_swapped);
            cancelled.is_none() && claim.is_none() && is_disk_free && !is_swapped
        }
        Phase::HandedOver { handover: Handover::Drained { .. }, .. } => !case.is_ticket_declined,
        _ => true,
    }
}

fn needs_flags(context: &CaseContext) -> bool {
    // Once a person has brought the guests back and cleared all flags, none is set again.
    if context.case.owed.was_undone_by_hand {
        return false;
    }
    let Phase::HandedOver { handover, .. } = &context.case.phase else { return false };
    match handover {
        Handover::Drained { .. } | Handover::InPlace { .. } | Handover::Halfway => true,
        // A node that died may be switched on for a test. No guest may move to it then, and Ceph must not rebalance
        // when it is switched off again.
        Handover::Died { .. } => {
            let cluster = context.view.cluster();
            cluster.is_known_and("no flag is set for a node that may be off", |it| it.is_online(&context.case.node))
        }
        _ => false,
    }
}

/// What makes the technician's work dangerous at the moment. `keeps_guests` means that the node was not emptied.
fn find_danger(context: &CaseContext, keeps_guests: bool, is_undone: bool) -> Result<Option<Wait>, Wait> {
    if context.case.is_changing_part_without_flags() {
        // After a cancellation nothing is to be pulled, so nobody has to provide a missing reading.
        let is_cancelled = context.case.pending_cancellation().is_some();
        return find_danger_of_pulling(&context.case, context.view)
            .map_err(|unknown| if is_cancelled { RepairWait::HandsOffPending.into() } else { unknown });
    }
    if let Some(failure) = find_second_failure(&context.case, context.view)? {
        return Ok(Some(failure));
    }
    // Such a node is not to be switched off anyway.
    if keeps_guests {
        return Ok(None);
    }

    if let Some(obstacle) = obstacle_to_power_off(&context.case.node, context.view)? {
        return Ok(Some(obstacle));
    }
    if is_undone {
        return Ok(Some(DrainWait::UndoneByHand { node: context.case.node.clone() }.into()));
    }
    unexpected_guests_wait(context)
}

/// Puts the danger on the work order, or takes the warning back if there is none.
///
/// # Errors
/// There is a danger.
fn report_danger(context: &mut CaseContext, danger: Option<Wait>) -> Result<(), Wait> {
    let danger = danger.and_then(|wait| excuse_start_at_boot(wait, context));
    let earlier_warning = context.case.owed.work_order.as_ref().and_then(|order| order.warning.clone());
    warn_on_work_order(context, danger.as_ref());

    let Some(danger) = danger else { return Ok(()) };
    let was_reported = earlier_warning == Some(danger.to_string());
    Err(if was_reported { explain_why_guests_stay(danger, context) } else { danger })
}

/// Replaces the wait for guests on the node with the gate's refusal to let HA move them away, if there is one.
fn explain_why_guests_stay(danger: Wait, context: &CaseContext) -> Wait {
    let refusal = context.ensure_not_refused(&StepKey::Maintenance(OnOff::On));
    let has_guests = matches!(danger, Wait::Drain(DrainWait::GuestsStartedOnNode { .. }));
    match refusal {
        Err(Wait::Target(TargetWait::NoTarget { guest, blockers, help })) if has_guests => {
            let remedy = help.unwrap_or_else(|| danger.remedy().into());
            let node = &context.case.node;
            let help = Some(format!("keep {node} switched on: it runs guests and is not in HA maintenance; {remedy}"));
            TargetWait::NoTarget { guest, blockers, help }.into()
        }
        _ => danger,
    }
}

/// Reports that the LED could not be lit, but only if the case otherwise just waits for the technician.
fn choose_wait_or_led_error(wait: Wait, led_result: Result<(), Wait>) -> Wait {
    match led_result {
        Err(Wait::Access(AccessWait::CannotSee { why, .. })) if why.is_first_read_pending() => wait,
        Err(led_result)
            if wait == Wait::Repair(RepairWait::Technician)
                && !led_result.needs_detailed_read()
                && led_result != Wait::Approval(ApprovalWait::ObserveOnly) =>
        {
            led_result
        }
        _ => wait,
    }
}

/// The wait for guests that arrived on the node while the technician has it. pitlane reports them but does not move
/// them.
pub(crate) fn unexpected_guests_wait(context: &CaseContext) -> Result<Option<Wait>, Wait> {
    let cluster = context.view.cluster()?;
    if !cluster.is_online(&context.case.node) {
        return Ok(None);
    }
    let guests: Vec<_> = active_guests_on(cluster, &context.case.node).into_iter().collect();
    Ok((!guests.is_empty()).then_some(DrainWait::GuestsStartedOnNode { guests }.into()))
}

/// A node that is switched on starts the guests that stayed on it. That is the usual end of the work, and wakes nobody.
/// Those that pitlane is shutting down again need no warning at all.
fn excuse_start_at_boot(wait: Wait, context: &CaseContext) -> Option<Wait> {
    let CaseContext { case, view, .. } = context;
    // If unknown, operators are paged.
    let (Wait::Drain(DrainWait::GuestsStartedOnNode { guests }), Ok(cluster)) = (&wait, view.cluster()) else {
        return Some(wait);
    };

    // Proxmox lists no uptime in a node's first seconds.
    let uptime_secs = cluster.nodes.get(&case.node).and_then(NodeStatus::uptime_secs);
    let has_booted = uptime_secs.is_none_or(|secs| secs <= age_at(view.now, case.phase.since()).as_secs());
    let has_died = matches!(case.phase, Phase::HandedOver { handover: Handover::Died { .. }, .. });
    let has_stayed = |id: &GuestId| {
        let mut restores = view.state.outages.iter().filter_map(|outage| outage.find_restore(*id));
        let was_recovered = restores.any(|restore| matches!(restore.progress.result(), Some(Elsewhere | Marked)));
        let is_left_by_failure = has_died && !was_recovered && cluster.guests.get(id).is_some_and(|guest| !guest.ha);
        let was_shut_down = case.owed.guests.get(id).is_some_and(|debt| debt.at == GuestLocation::ShutDown);
        is_left_by_failure || was_shut_down || case.owed.stopped_guests.contains_key(id)
    };

    if !has_booted || !guests.iter().all(has_stayed) {
        return Some(wait);
    }

    let has_just_booted = uptime_secs.is_none_or(|secs| secs < OFF_AGAIN_AFTER_BOOT_SECS);
    let mut guests = guests.clone();
    guests.retain(|id| !(has_just_booted && case.owed.stopped_guests.contains_key(id)));
    (!guests.is_empty()).then(|| DrainWait::GuestsStartedAtBoot { guests }.into())
}

/// The claim that the work is done: from a request, from the ticket system, or from the part's sensor.
fn read_technician_done_report(context: &mut CaseContext) -> Result<DoneClaim, Wait> {
    ensure_work_may_finish(context)?;
    let now = context.view.now;
    let ticket_status = work_order_status(context);

    let is_part_handed_over = matches!(
        context.case.phase,
        Phase::HandedOver { handover: Handover::InPlace { .. }, claim: None, cancelled: None, .. }
    );
    // If unknown, a report by a person still counts.
    if is_part_handed_over && let Ok(Some(claim)) = claim_repair_by_sensor(context) {
        return Ok(claim);
    }

    // Unreachable: only this phase calls the function.
    let Phase::HandedOver { claim, cancelled, .. } = &mut context.case.phase else {
        return Err(RepairWait::Technician.into());
    };
    if let Some(claim) = claim {
        return Ok(claim.clone());
    }
    // After an abort only "hands off" counts, not a closed ticket.
    if cancelled.is_some() {
        return Err(RepairWait::HandsOffPending.into());
    }

    match ticket_status? {
        Some(WorkOrderStatus::Done) => {
            let by = Person::from("the ticket system");
            let new = DoneClaim { by: by.clone(), at: now, note: String::new(), source: ClaimSource::InTheTicket };
            *claim = Some(new.clone());
            context.record_event(RepairEvent::ClaimedDone { by, note: String::new() });
            Ok(new)
        }
        // A cancelled ticket does not prove that nobody is working on the machine.
        Some(WorkOrderStatus::Cancelled) => {
            let ticket = context.case.owed.work_order.as_ref().and_then(|debt| debt.ticket.clone());
            Err(RepairWait::WorkOrderCancelled { ticket: ticket.unwrap_or_else(|| TicketRef::from("")) }.into())
        }
        Some(WorkOrderStatus::Open | WorkOrderStatus::InProgress) | None => Err(RepairWait::Technician.into()),
    }
}

/// Checks whether the machine may be switched off at this moment. The result is never stored, and is valid for 15
/// seconds.
///
/// # Errors
/// Why it must not be switched off.
pub(crate) fn confirm_safe_to_power_off_now(case: &Case, view: &DecisionView) -> Result<Time, Wait> {
    if let Phase::HandedOver { handover: Handover::InPlace { .. }, .. } = &case.phase {
        return Err(DiskWait::ServedInPlace { node: case.node.clone() }.into());
    }
    if let Phase::HandedOver { handover: Handover::Halfway, .. } = &case.phase {
        return Err(RepairWait::HandsOffPending.into());
    }
    if case.is_updated_in_place() {
        let doing = "is updated in place, and was not drained".to_owned();
        return Err(WorkWait::HelperWorking { node: case.node.clone(), doing }.into());
    }

    check_is_member(&case.node, view)?;
    match confirm_node_is_empty(&case.node, view) {
        Ok(_) => {}
        Err(Wait::Drain(DrainWait::GuestsStillOnNode { guests })) if are_left_on_dead_node(&guests, case, view) => {}
        Err(wait) => return Err(wait),
    }
    if let Phase::HandedOver { handover: Handover::Drained { proof }, .. } = &case.phase {
        wait_for_unknown_targets(&case.node, proof.empty_since(), view)?;
    }
    wait_for_targets_of_containers(&case.node, view)?;
    if let Some(wait) = find_second_failure(case, view)? {
        return Err(wait);
    }
    if let Some(wait) = obstacle_to_power_off(&case.node, view)? {
        return Err(wait);
    }
    ensure_drbd_is_read(case, view)?;

    // Ceph is asked about the host only while the node is on.
    if let Some(host) = view.crush_host(&case.node)?
        && view.cluster()?.is_online(&case.node)
    {
        let ceph = view.ceph_status()?;
        ensure_no_other_copy_is_missing(case, &ceph.osds_on_host(host).map(|(id, _)| *id).collect(), view)?;
        let stop = view.host_ok_to_stop(host)?;
        if !stop.ok {
            return Err(CephWait::NotOkToStop { host: host.clone(), bad_pgs: stop.bad_pgs }.into());
        }
        ensure_pools_keep_min_size(ceph, &stop.asked)?;
        // A person who let Ceph heal has chosen to do without noout.
        if !case.may_ceph_heal && !ceph.has_noout(host) {
            return Err(FlagWait::NooutPending { host: host.clone() }.into());
        }
    }

    if needs_ha_maintenance(view)?
        && view.cluster()?.is_online(&case.node)
        && !view.ha_status()?.is_in_maintenance(&case.node)
    {
        return Err(MaintenanceWait::MaintenancePending.into());
    }

    Ok(view.now)
}

/// Whether the node is proved off, and none of these guests awaits its recovery. They stay listed until the repair.
fn are_left_on_dead_node(guests: &[GuestId], case: &Case, view: &DecisionView) -> bool {
    let outages = view.state.outages.iter().filter(|outage| outage.node == case.node && outage.is_node_offline());
    let mut proved_off = outages.filter(|outage| may_run_recovery_commands(outage, view));
    proved_off.any(|outage| outage.guests_still_down().all(|down| !guests.contains(&down.recovery_info.guest)))
}

#[cfg(test)]
mod tests {
    use pitlane_model::seen::UnseenReason;
    use pitlane_model::wait::ReadingSource;

    use super::*;

    #[test]
    fn an_led_error_is_shown_only_while_waiting_for_the_technician() {
        let fails =
            || Wait::Repair(RepairWait::StepFails { effect: "locate-on/the chassis".into(), error: "no".into() });
        let unseen = Wait::Access(AccessWait::CannotSee { source: ReadingSource::Bmc, why: UnseenReason::NotAsked });
        assert_eq!(choose_wait_or_led_error(Wait::Repair(RepairWait::Technician), Err(fails())), fails());
        assert_eq!(
            choose_wait_or_led_error(Wait::Repair(RepairWait::HandsOffPending), Err(fails())),
            Wait::Repair(RepairWait::HandsOffPending),
            "somebody may have a hand in it"
        );
        assert_eq!(
            choose_wait_or_led_error(Wait::Repair(RepairWait::Technician), Err(unseen)),
            Wait::Repair(RepairWait::Technician),
            "the next look will look there"
        );
        assert_eq!(
            choose_wait_or_led_error(
                Wait::Repair(RepairWait::Technician),
                Err(Wait::Approval(ApprovalWait::ObserveOnly))
            ),
            Wait::Repair(RepairWait::Technician),
            "nobody wanted it lit"
        );
        assert_eq!(
            choose_wait_or_led_error(Wait::Repair(RepairWait::Technician), Ok(())),
            Wait::Repair(RepairWait::Technician)
        );
    }
}
