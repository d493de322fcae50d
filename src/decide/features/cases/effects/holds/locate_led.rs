//! The locate LED, which lets the technician identify the right machine.
//!
//! Maintenance never waits for the LED to light. An LED that pitlane lit is owed like any other change: it is read back
//! and switched off. An LED that was already lit is a person's signal, and is left alone.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::disk_identity::is_same_disk_serial;
use pitlane_model::journal::HoldEvent;
use pitlane_model::observed::{BmcView, LocateTarget, PartKind};
use pitlane_model::on_off::OnOff;
use pitlane_model::seen::UnseenReason;
use pitlane_model::step::StepAction;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::Time;
use pitlane_model::wait::{AccessWait, ReadingSource, RepairWait, Wait};

use super::flags::{may_step_take_effect_after, new_debt};
use crate::features::case_context::CaseContext;
use crate::view::{LastReading, find_disk_serial};

/// How old a BMC reading may be. A slow BMC takes two minutes to read while it also lists its parts.
const BMC_READING_AGE_MAX: Duration = Duration::from_secs(300);
/// A BMC shows an LED's new state a few seconds after the request.
const LED_SETTLE_TIME: Duration = Duration::from_secs(20);

/// Lights the LEDs of the chassis and the parts that the technician has to find.
///
/// # Errors
/// Why an LED stays dark. This is only displayed; nothing waits for the LED.
pub(crate) fn light_locate_leds(context: &mut CaseContext) -> Result<(), Wait> {
    if !context.view.case_policy(&context.case)?.respond.locate {
        return Ok(());
    }

    let (view, _) = bmc_reading(context)?;
    let wanted = locate_leds_to_light(context, view);
    switch_off_leds_of_former_bays(context, &wanted);

    for target in wanted {
        let Some(lit) = view.lit.get(&target).copied() else { continue };
        let node = context.case.node.clone();
        match context.case.owed.locate.get_mut(&target) {
            // Do nothing if the LED is lit, whoever lit it. If it was seen lit and is off again, the technician has
            // found the machine.
            Some(debt) if lit == OnOff::On => debt.seen = true,
            Some(debt) if debt.seen => {}
            None if lit == OnOff::On => {}
            owed => {
                let fresh = owed.is_none();
                context.ensure_not_observe_only()?;
                if fresh {
                    let debt = new_debt(context, "it shows the technician which server it is");
                    context.case.owed.locate.insert(target.clone(), debt);
                    context.record_event(HoldEvent::LocateAsked { node: node.clone(), target: target.clone() });
                }
                let key = StepKey::Locate(target.clone(), OnOff::On);
                context.plan_step_if_due(&key, StepAction::Locate { node, target, to: OnOff::On }, LED_SETTLE_TIME);
                if let Some(failing) = context.step_failure(&key) {
                    return Err(failing);
                }
            }
        }
    }
    Ok(())
}

/// The bay that a faulty disk has left may hold a sound one.
fn switch_off_leds_of_former_bays(context: &mut CaseContext, wanted: &BTreeSet<LocateTarget>) {
    if context.case.parts.moved_since_work_order.is_empty() {
        return;
    }
    let former = context.case.owed.locate.keys().filter(|target| !wanted.contains(*target)).cloned().collect();
    // The work does not wait for it. The LED stays owed, and the next turn tries again.
    drop(switch_off_leds(context, former));
}

/// Switches off the LEDs that pitlane lit, and drops each debt once its LED is observed to be off.
pub(crate) fn switch_off_locate_leds(context: &mut CaseContext) -> Result<(), Wait> {
    let targets: Vec<LocateTarget> = context.case.owed.locate.keys().cloned().collect();
    switch_off_leds(context, targets)
}

fn switch_off_leds(context: &mut CaseContext, targets: Vec<LocateTarget>) -> Result<(), Wait> {
    if targets.is_empty() {
        return Ok(());
    }

    let (view, at) = bmc_reading(context)?;
    let mut left = Ok(());
    for target in targets {
        let node = context.case.node.clone();
        let Some(debt) = context.case.owed.locate.get(&target).cloned() else { continue };
        let on = StepKey::Locate(target.clone(), OnOff::On);
        let off = StepKey::Locate(target.clone(), OnOff::Off);

        if view.lit.get(&target) == Some(&OnOff::Off) {
            if may_step_take_effect_after(context, &debt, &on, at) {
                left = Err(Wait::Repair(RepairWait::LocateStillOn { node }));
                continue;
            }
            context.case.owed.locate.remove(&target);
            context.record_event(HoldEvent::LocateGone { node, target });
            continue;
        }

        let action = StepAction::Locate { node: node.clone(), target: target.clone(), to: OnOff::Off };
        let planned = context.plan_step_if_due(&off, action, LED_SETTLE_TIME);
        if planned && !context.was_tried_in_phase(&off) {
            context.record_event(HoldEvent::LocateReturned { node: node.clone(), target });
        }
        left = Err(context.step_failure(&off).unwrap_or(RepairWait::LocateStillOn { node }.into()));
    }
    left
}

/// Drops the LED debts without switching anything off, because a person asked for it or the machine is gone. Returns
/// whether any LED was owed.
pub(crate) fn try_abandon_locate_leds(context: &mut CaseContext, why: &str) -> bool {
    let targets = std::mem::take(&mut context.case.owed.locate);
    for target in targets.keys() {
        let node = context.case.node.clone();
        let target = target.clone();
        let why = why.to_owned();
        context.record_event(HoldEvent::LocateLeftAsIs { node, target, why });
    }
    !targets.is_empty()
}

/// The BMC's reading and its time.
fn bmc_reading<'a>(context: &CaseContext<'a>) -> Result<(&'a BmcView, Time), Wait> {
    let cannot_see = |why| Wait::Access(AccessWait::CannotSee { source: ReadingSource::Bmc, why });
    let seen = context.view.seen.bmc.get(&context.case.node).ok_or_else(|| cannot_see(UnseenReason::NotAsked))?;
    let view = seen.fresh_value(context.view.now, BMC_READING_AGE_MAX).map_err(cannot_see)?;
    Ok((view, seen.observed_at().unwrap_or(context.view.now)))
}

/// The chassis LED, and the bay LED of each disk that is to be replaced, if the bay has one.
fn locate_leds_to_light(context: &CaseContext, view: &BmcView) -> BTreeSet<LocateTarget> {
    let mut targets: BTreeSet<_> = [LocateTarget::Chassis].into();
    let Some(seen) = context.view.seen.inventory.get(&context.case.node) else { return targets };
    let inside = seen.proxmox.last_known("only the chassis LED is lit");
    let outside = seen.bmc.last_known("only the chassis LED is lit");
    for fault in &context.case.faults {
        let listed = inside.and_then(|parts| parts.find_disk(&fault.component));
        let disk = listed.and_then(|(_, part)| part.serial.as_deref());
        let disk = disk.or_else(|| find_disk_serial(fault, Some(&context.case), context.view.seen));
        let bay = outside.zip(disk).and_then(|(parts, serial)| {
            let same = |part: &pitlane_model::observed::HardwarePart| {
                part.serial.as_deref().is_some_and(|own| is_same_disk_serial(own, serial))
                    && !part.identity.has_shared_serial
            };
            parts.parts.iter().find(|(key, part)| key.kind == PartKind::Disk && same(part))
        });
        let bay = bay.map(|(key, _)| LocateTarget::Part(key.clone()));
        targets.extend(bay.filter(|bay| view.lit.contains_key(bay)));
    }
    targets
}

#[cfg(test)]
mod tests {
    use pitlane_model::case::Phase;
    use pitlane_model::fault::FaultKey;
    use pitlane_model::observed::PartKey;
    use pitlane_model::part_place::PartPlace;
    use pitlane_model::seen::Seen;
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{NOW, case_in_phase, observed_cluster, secs_after_noon, test_rules};
    use crate::view::DecisionView;

    #[test]
    fn only_the_led_of_the_bay_that_a_disk_has_left_is_switched_off() {
        let at = secs_after_noon(NOW);
        let bay = |name: &str| LocateTarget::Part(PartKey::new(PartKind::Disk, name));
        let lit = [(bay("1"), OnOff::On), (bay("2"), OnOff::On)].into();
        let mut seen = observed_cluster();
        seen.bmc.insert("pve2".into(), Seen::known(BmcView { lit, ..BmcView::default() }, at));
        let state = StoredState::default();
        let rules = test_rules();
        let view = DecisionView::new(&state, &seen, &rules);
        let mut context = CaseContext::new(&view, case_in_phase(Phase::Confirming { since: at }));
        let debt = new_debt(&context, "");
        context.case.owed.locate = [(bay("1"), debt.clone()), (bay("2"), debt)].into();
        let fault = FaultKey { node: "pve2".into(), class: "disk".into(), component: "S7".into() };
        context.case.parts.moved_since_work_order.push((fault, PartPlace::default()));
        switch_off_leds_of_former_bays(&mut context, &[bay("2")].into());
        let actions: Vec<_> = context.steps.iter().map(|step| &step.action).collect();
        assert_eq!(actions, [&StepAction::Locate { node: "pve2".into(), target: bay("1"), to: OnOff::Off }]);
    }
}
