//! The phase in which an alarm is confirmed or dismissed; nothing in the cluster is changed. A fault is confirmed if it
//! fires long enough or often enough. It is a false alarm if it is quiet *and* its sensor reads good. Quiet alone
//! proves nothing, because a hung BMC is quiet too.

use pitlane_model::case::{CaseEnding, Phase};
use pitlane_model::journal::CaseEvent;
use pitlane_model::rules::ProofCheck;
use pitlane_model::time::{age_at, time_after};
use pitlane_model::wait::{AlarmWait, DiskWait, Wait};

use super::presence::detect_node_death;
use crate::features::case_context::CaseContext;
use crate::features::cases::in_place::{escalate_to_drain_if_required, find_confirmed_fault, initial_in_place_state};
use crate::features::cases::inventory::{PartsMismatch, compare_parts_with_baseline, record_parts_baseline};
use crate::rules::disks::{check_osds_up, find_faulty_disk};
use crate::rules::part_health::{part_reading, sensor_query_for_fault};
use crate::view::{count_firings_in_window, is_disk_monitored_by_bmc};

pub(super) fn run_confirming_phase(context: &mut CaseContext) -> Result<Phase, Wait> {
    // A case can return to this phase after a disk was repaired on the running node. It then still holds noout, so it
    // must notice if the node dies.
    // If unknown, the node is not declared dead.
    if !context.case.owed.is_settled()
        && let Ok(Some(died)) = detect_node_death(context)
    {
        return Ok(died);
    }
    // Record the parts early, so that one that vanishes before the alarm is confirmed is still reported as missing.
    record_parts_baseline(context);
    match confirm_or_dismiss_alarm(context)? {
        Some(phase) => Ok(phase),
        None => Err(unconfirmed_alarm_wait(context)?),
    }
}

fn confirm_or_dismiss_alarm(context: &mut CaseContext) -> Result<Option<Phase>, Wait> {
    if let Some((_, entry, policy)) = find_confirmed_fault(&context.case, context.view)? {
        context.record_event(entry);
        // The case follows the confirmed fault's policy, whichever alarm opened it.
        context.case.policy = policy.name.clone();
        context.case.in_place = initial_in_place_state(policy);
        context.case.phase = Phase::new_preparing(context.view.now);
        escalate_to_drain_if_required(context);
        return Ok(Some(context.case.phase.clone()));
    }
    dismiss_false_alarm(context)
}

/// Ends the case as a false alarm if every fault has been quiet for long enough and every sensor reads good.
pub(super) fn dismiss_false_alarm(context: &mut CaseContext) -> Result<Option<Phase>, Wait> {
    let now = context.view.now;
    let mut readings = Vec::new();
    for key in &context.case.faults {
        let policy = context.view.fault_policy(&context.case, key)?;
        if let Some(fault) = context.view.find_fault(key)? {
            match fault.last_alert_ended_at() {
                Some(since) if age_at(now, since) >= policy.confirm.clears_after.0 => {}
                _ => return Ok(None),
            }
        }
    }

    for key in &context.case.faults {
        let policy = context.view.fault_policy(&context.case, key)?;
        // In this phase a case has debts only if it has already replaced a disk on the running node. The new disk has
        // passed the proof and needs no check.
        let served = !context.case.owed.is_settled();
        if initial_in_place_state(policy).is_some_and(|repair| repair.kind.is_disk()) && !served {
            // A disk that has dropped off its bus raises no alarm either, so check that it works.
            let unproved = |wait: Wait| Wait::Alarm(AlarmWait::QuietButUnproved { why: wait.to_string() });
            match find_faulty_disk(key, context.view) {
                // The monitor notices if such a disk drops off, so its reading below is enough.
                Err(Wait::Disk(
                    DiskWait::NoOsdOn { .. } | DiskWait::DiskOsdsUnknown { .. } | DiskWait::DisksAlike { .. },
                )) if context.view.rules.monitor.proxmox => {}
                // The same holds for a disk behind a RAID controller, which only the BMC sees.
                Err(Wait::Disk(DiskWait::DiskUnknown { .. })) if is_disk_monitored_by_bmc(key, context.view.seen) => {}
                disk => check_osds_up(&disk.map_err(unproved)?, context.view).map_err(unproved)?,
            }
        }

        let Some(query) = sensor_query_for_fault(key, &context.case, context.view)? else {
            return Err(AlarmWait::QuietButUnproved { why: format!("policy {} names no sensor", policy.name) }.into());
        };
        match part_reading(key, query, &context.case, context.view) {
            Ok(reading) if reading.good => readings.push(reading.text),
            Ok(reading) => return Err(AlarmWait::QuietButUnproved { why: reading.text }.into()),
            Err(wait) => return Err(AlarmWait::QuietButUnproved { why: wait.to_string() }.into()),
        }
    }

    // A part that has vanished raises no alarm and the remaining ones read good, so compare the parts too.
    if has_inventory_check(context)? {
        compare_parts_with_baseline(&context.case, context.view).map_err(|mismatch| match mismatch {
            PartsMismatch::Unseen(wait) => Wait::Alarm(AlarmWait::QuietButUnproved { why: wait.to_string() }),
            PartsMismatch::Differs(text) => Wait::Alarm(AlarmWait::QuietButUnproved { why: text }),
        })?;
    }

    context.record_event(CaseEvent::FalseAlarm { reading: readings.join(", ") });
    Ok(Some(context.giving_back_phase(CaseEnding::FalseAlarm, None)))
}

/// Whether the policy's proof includes a comparison of the parts.
fn has_inventory_check(context: &CaseContext) -> Result<bool, Wait> {
    Ok(context.view.case_policy(&context.case)?.prove.checks.contains(&ProofCheck::Inventory))
}

fn unconfirmed_alarm_wait(context: &CaseContext) -> Result<Wait, Wait> {
    let policy = context.view.case_policy(&context.case)?;
    let mut episodes = 0;
    let mut is_firing = false;
    let mut clears_at = None;
    for key in &context.case.faults {
        if let Some(fault) = context.view.find_fault(key)? {
            episodes = episodes.max(count_firings_in_window(fault, policy, context.view.now));
            let clears_after = context.view.fault_policy(&context.case, key)?.confirm.clears_after;
            is_firing |= fault.is_firing();
            clears_at = clears_at.max(fault.last_alert_ended_at().map(|end| time_after(end, clears_after.0)));
        }
    }
    let needed = policy.confirm.or_episodes;
    let steady_for = policy.confirm.steady_for;
    Ok(AlarmWait::Unconfirmed { episodes, needed, steady_for, clears_at: clears_at.filter(|_| !is_firing) }.into())
}
