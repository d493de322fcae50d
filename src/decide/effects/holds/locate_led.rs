//! The locate LED, which lets the technician identify the right machine.
//!
//! Maintenance never waits for the LED to light. An LED that pitlane lit is owed like any other change: it is read back
//! and switched off. An LED that was already lit is a person's signal, and is left alone.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::journal::JournalEvent;
use pitlane_model::observed::{BmcView, LocateTarget, PartKind};
use pitlane_model::seen::UnseenReason;
use pitlane_model::step::{OnOff, StepAction};
use pitlane_model::step_key::StepKey;
use pitlane_model::time::Time;
use pitlane_model::wait::{ReadingSource, Wait};

use super::flags::{may_take_effect_after, new_debt};
use crate::turn::CaseContext;

/// How old a BMC reading may be. A slow BMC takes two minutes to read while it also lists its parts.
const BMC_READING_AGE_MAX: Duration = Duration::from_secs(300);
/// A BMC shows an LED's new state a few seconds after the request.
const LED_SETTLE_TIME: Duration = Duration::from_secs(20);

/// Lights the LEDs of the chassis and the parts that the technician has to find.
///
/// # Errors
/// Why an LED stays dark. This is only displayed; nothing waits for the LED.
pub(crate) fn light_locate_leds(turn: &mut CaseContext) -> Result<(), Wait> {
    if !turn.view.case_policy(&turn.case)?.respond.locate {
        return Ok(());
    }
    let (view, _) = bmc_reading(turn)?;
    for target in locate_targets(turn, view) {
        let Some(lit) = view.lit.get(&target).copied() else { continue };
        let node = turn.case.node.clone();
        match turn.case.owed.locate.get_mut(&target) {
            // Do nothing if the LED is lit, whoever lit it. If it was seen lit and is off again, the technician has
            // found the machine.
            Some(debt) if lit == OnOff::On => debt.seen = true,
            Some(debt) if debt.seen => {}
            None if lit == OnOff::On => {}
            owed => {
                let fresh = owed.is_none();
                turn.ensure_not_observe_only()?;
                if fresh {
                    let debt = new_debt(turn, "the technician finds the machine by it");
                    turn.case.owed.locate.insert(target.clone(), debt);
                    turn.record_event(JournalEvent::LocateAsked { node: node.clone(), target: target.clone() });
                }
                let key = StepKey::Locate(target.clone(), OnOff::On);
                turn.plan_step(&key, StepAction::Locate { node, target, to: OnOff::On }, LED_SETTLE_TIME);
                if let Some(failing) = turn.step_failure(&key) {
                    return Err(failing);
                }
            }
        }
    }
    Ok(())
}

/// Switches off the LEDs that pitlane lit, and drops each debt once its LED is observed to be off.
pub(crate) fn switch_off_locate_leds(turn: &mut CaseContext) -> Result<(), Wait> {
    let targets: Vec<LocateTarget> = turn.case.owed.locate.keys().cloned().collect();
    if targets.is_empty() {
        return Ok(());
    }
    let (view, at) = bmc_reading(turn)?;
    let mut left = Ok(());
    for target in targets {
        let node = turn.case.node.clone();
        let Some(debt) = turn.case.owed.locate.get(&target).cloned() else { continue };
        let (on, off) = (StepKey::Locate(target.clone(), OnOff::On), StepKey::Locate(target.clone(), OnOff::Off));
        if view.lit.get(&target) == Some(&OnOff::Off) {
            if may_take_effect_after(turn, &debt, &on, at) {
                left = Err(Wait::LocateStillOn { node });
                continue;
            }
            turn.case.owed.locate.remove(&target);
            turn.record_event(JournalEvent::LocateGone { node, target });
            continue;
        }
        let action = StepAction::Locate { node: node.clone(), target: target.clone(), to: OnOff::Off };
        let planned = turn.plan_step(&off, action, LED_SETTLE_TIME);
        if planned && !turn.was_tried_in_phase(&off) {
            turn.record_event(JournalEvent::LocateReturned { node: node.clone(), target });
        }
        left = Err(turn.step_failure(&off).unwrap_or(Wait::LocateStillOn { node }));
    }
    left
}

/// Drops the LED debts without switching anything off, because a person asked for it or the machine is gone. Returns
/// whether any LED was owed.
pub(crate) fn abandon_locate_leds(turn: &mut CaseContext, why: &str) -> bool {
    let targets = std::mem::take(&mut turn.case.owed.locate);
    for target in targets.keys() {
        let (node, target, why) = (turn.case.node.clone(), target.clone(), why.to_owned());
        turn.record_event(JournalEvent::LocateLeftAsIs { node, target, why });
    }
    !targets.is_empty()
}

/// The BMC's reading and its time.
fn bmc_reading<'a>(turn: &CaseContext<'a>) -> Result<(&'a BmcView, Time), Wait> {
    let cannot_see = |why| Wait::CannotSee { source: ReadingSource::Bmc, why };
    let seen = turn.view.seen.bmc.get(&turn.case.node).ok_or_else(|| cannot_see(UnseenReason::NotAsked))?;
    let view = seen.fresh_value(turn.view.now, BMC_READING_AGE_MAX).map_err(cannot_see)?;
    Ok((view, seen.observed_at().unwrap_or(turn.view.now)))
}

/// The chassis LED, and the bay LED of each disk that is to be replaced, if the bay has one.
fn locate_targets(turn: &CaseContext, view: &BmcView) -> BTreeSet<LocateTarget> {
    let mut targets: BTreeSet<_> = [LocateTarget::Chassis].into();
    let Some(seen) = turn.view.seen.inventory.get(&turn.case.node) else { return targets };
    let (inside, outside) = (seen.proxmox.last_value(), seen.bmc.last_value());
    for fault in &turn.case.faults {
        let disk =
            inside.and_then(|parts| parts.find_disk(&fault.component)).and_then(|(_, part)| part.serial.as_ref());
        let bay = outside.zip(disk).and_then(|(parts, serial)| {
            let same = |part: &pitlane_model::observed::HardwarePart| part.serial.as_ref() == Some(serial);
            parts.parts.iter().find(|(key, part)| key.kind == PartKind::Disk && same(part))
        });
        let bay = bay.map(|(key, _)| LocateTarget::Part(key.clone()));
        targets.extend(bay.filter(|bay| view.lit.contains_key(bay)));
    }
    targets
}
