//! The phase in which an alarm is confirmed or dismissed; nothing in the cluster is changed. A fault is confirmed if it
//! fires long enough or often enough. It is a false alarm if it is quiet *and* its sensor reads good. Quiet alone
//! proves nothing, because a hung BMC is quiet too.

use pitlane_model::case::{CaseEnding, Phase};
use pitlane_model::journal::JournalEvent;
use pitlane_model::rules::{FaultResponse, ProofCheck};
use pitlane_model::time::age_at;
use pitlane_model::wait::Wait;

use super::presence::detect_node_death;
use crate::disks;
use crate::faults::episodes_in_window;
use crate::in_place::{find_confirmed_fault, initial_state};
use crate::inventory::{self, PartsMismatch};
use crate::part_health;
use crate::turn::CaseContext;

pub(super) fn run_confirming(turn: &mut CaseContext) -> Result<Phase, Wait> {
    // A case that returns to this phase from a service in place still holds noout.
    if !turn.case.owed.is_settled()
        && let Ok(Some(died)) = detect_node_death(turn)
    {
        return Ok(died);
    }
    // Record the parts early, so that one that vanishes before the alarm is confirmed is still missed.
    inventory::record_baseline(turn);
    match confirm_or_dismiss(turn)? {
        Some(phase) => Ok(phase),
        None => Err(unconfirmed_wait(turn)?),
    }
}

fn confirm_or_dismiss(turn: &mut CaseContext) -> Result<Option<Phase>, Wait> {
    if let Some((_, entry, policy)) = find_confirmed_fault(&turn.case, turn.view)? {
        turn.record_event(entry);
        // The case follows the confirmed fault's policy, whichever alarm opened it.
        turn.case.policy = policy.name.clone();
        turn.case.in_place = initial_state(policy);
        return Ok(Some(Phase::new_preparing(turn.view.now)));
    }
    dismiss_false_alarm(turn)
}

/// Ends the case as a false alarm if every fault has been quiet for long enough and every sensor reads good.
pub(super) fn dismiss_false_alarm(turn: &mut CaseContext) -> Result<Option<Phase>, Wait> {
    let now = turn.view.now;
    let mut readings = Vec::new();
    for key in &turn.case.faults {
        let policy = turn.view.fault_policy(&turn.case, key)?;
        if let Some(fault) = turn.view.find_fault(key)? {
            match fault.quiet_since() {
                Some(since) if age_at(now, since) >= policy.confirm.clears_after.0 => {}
                _ => return Ok(None),
            }
        }
    }
    for key in &turn.case.faults {
        let policy = turn.view.fault_policy(&turn.case, key)?;
        // After a service in place the disk is a new one, and has already been proved.
        let served = !turn.case.owed.is_settled();
        if policy.respond.action == FaultResponse::InPlace && !served {
            // A disk that has dropped off its bus raises no alarm either, so check that it works.
            let unproved = |wait: Wait| Wait::QuietButUnproved { why: wait.to_string() };
            let disk = disks::find_faulty_disk(key, turn.view).map_err(unproved)?;
            disks::check_osds_up(&disk, turn.view).map_err(unproved)?;
        }
        let Some(query) = &policy.sensor else {
            return Err(Wait::QuietButUnproved { why: format!("policy {} names no sensor", policy.name) });
        };
        match part_health::part_reading(key, query, &turn.case, turn.view) {
            Ok(reading) if reading.good => readings.push(reading.text),
            Ok(reading) => return Err(Wait::QuietButUnproved { why: reading.text }),
            Err(wait) => return Err(Wait::QuietButUnproved { why: wait.to_string() }),
        }
    }
    // A part that has vanished raises no alarm and the remaining ones read good, so compare the parts too.
    if has_inventory_check(turn)? {
        inventory::compare_with_baseline(&turn.case, turn.view).map_err(|mismatch| match mismatch {
            PartsMismatch::Unseen(wait) => Wait::QuietButUnproved { why: wait.to_string() },
            PartsMismatch::Differs(text) => Wait::QuietButUnproved { why: text },
        })?;
    }
    turn.record_event(JournalEvent::FalseAlarm { reading: readings.join(", ") });
    Ok(Some(turn.giving_back_phase(CaseEnding::FalseAlarm, None)))
}

/// Whether the policy's proof includes a comparison of the parts.
fn has_inventory_check(turn: &CaseContext) -> Result<bool, Wait> {
    Ok(turn.view.case_policy(&turn.case)?.prove.checks.contains(&ProofCheck::Inventory))
}

fn unconfirmed_wait(turn: &CaseContext) -> Result<Wait, Wait> {
    let policy = turn.view.case_policy(&turn.case)?;
    let mut episodes = 0;
    for key in &turn.case.faults {
        if let Some(fault) = turn.view.find_fault(key)? {
            episodes = episodes.max(episodes_in_window(fault, policy, turn.view.now));
        }
    }
    Ok(Wait::Unconfirmed { episodes, needed: policy.confirm.or_episodes, steady_for: policy.confirm.steady_for })
}
