//! The locate LED: the technician finds the machine by its own light, and not the one beside it.
//!
//! A courtesy. Nothing of a maintenance waits for a lamp to be lit; but one that we lit is owed like everything else,
//! read back, and put out. One that was lit before us is a person's sign.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::note::Noted;
use pitlane_model::observed::{BmcView, LocateTarget, PartKind};
use pitlane_model::seen::Blind;
use pitlane_model::step::{Action, Switch};
use pitlane_model::time::Time;
use pitlane_model::wait::{Source, Wait};

use super::flags::{debt, may_come_after};
use crate::turn::Turn;

/// A slow controller is read for two minutes, while its parts are listed beside it.
const FRESH_FOR: Duration = Duration::from_secs(300);
/// A BMC shows a LED's state some seconds after it was asked.
const SETTLES: Duration = Duration::from_secs(20);

/// Lights what the technician has to find.
///
/// # Errors
/// What keeps it dark. It is only shown; nothing waits for the lamp.
pub fn light(turn: &mut Turn) -> Result<(), Wait> {
    if !turn.view.policy(&turn.case)?.respond.locate {
        return Ok(());
    }
    let (view, _) = view(turn)?;
    for target in targets(turn, view) {
        let Some(lit) = view.lit.get(&target).copied() else { continue };
        let node = turn.case.node.clone();
        match turn.case.owed.locate.get_mut(&target) {
            // Lit, by us or by a person before us; or put out by hand after ours was seen: the technician has found the machine.
            Some(debt) if lit == Switch::On => debt.seen = true,
            Some(debt) if debt.seen => {}
            None if lit == Switch::On => {}
            owed => {
                let fresh = owed.is_none();
                turn.may_take()?;
                if fresh {
                    let debt = debt(turn, "the technician finds the machine by it");
                    turn.case.owed.locate.insert(target.clone(), debt);
                    turn.note(Noted::LocateAsked { node: node.clone(), target: target.clone() });
                }
                let subject = format!("locate-on/{target}");
                turn.step(&subject, Action::Locate { node, target, to: Switch::On }, SETTLES);
                if let Some(failing) = turn.failing(&subject) {
                    return Err(failing);
                }
            }
        }
    }
    Ok(())
}

/// Puts out what we lit, and forgets it when it is seen to be dark.
pub fn put_out(turn: &mut Turn) -> Result<(), Wait> {
    let targets: Vec<LocateTarget> = turn.case.owed.locate.keys().cloned().collect();
    if targets.is_empty() {
        return Ok(());
    }
    let (view, at) = view(turn)?;
    let mut left = Ok(());
    for target in targets {
        let node = turn.case.node.clone();
        let Some(debt) = turn.case.owed.locate.get(&target).cloned() else { continue };
        let (on, off) = (format!("locate-on/{target}"), format!("locate-off/{target}"));
        if view.lit.get(&target) == Some(&Switch::Off) {
            if may_come_after(turn, &debt, &on, at) {
                left = Err(Wait::LocateStillOn { node });
                continue;
            }
            turn.case.owed.locate.remove(&target);
            turn.note(Noted::LocateGone { node, target });
            continue;
        }
        let action = Action::Locate { node: node.clone(), target: target.clone(), to: Switch::Off };
        let planned = turn.step(&off, action, SETTLES);
        if planned && !turn.already_tried(&off) {
            turn.note(Noted::LocateReturned { node: node.clone(), target });
        }
        left = Err(turn.failing(&off).unwrap_or(Wait::LocateStillOn { node }));
    }
    left
}

/// A person says so, or the machine is gone for good: the lamp is no longer owed.
pub fn leave_lit(turn: &mut Turn, why: &str) -> bool {
    let targets = std::mem::take(&mut turn.case.owed.locate);
    for target in targets.keys() {
        let (node, target, why) = (turn.case.node.clone(), target.clone(), why.to_owned());
        turn.note(Noted::LocateLeft { node, target, why });
    }
    !targets.is_empty()
}

/// What the controller showed, and when.
fn view<'a>(turn: &Turn<'a>) -> Result<(&'a BmcView, Time), Wait> {
    let blind = |why| Wait::CannotSee { source: Source::Bmc, why };
    let seen = turn.view.seen.bmc.get(&turn.case.node).ok_or_else(|| blind(Blind::NotAsked))?;
    let view = seen.fresh(turn.view.now, FRESH_FOR).map_err(blind)?;
    Ok((view, seen.at().unwrap_or(turn.view.now)))
}

/// The chassis, and the bay of each disk that is to be served, if it has a LED of its own.
fn targets(turn: &Turn, view: &BmcView) -> BTreeSet<LocateTarget> {
    let mut targets: BTreeSet<_> = [LocateTarget::Chassis].into();
    let Some(seen) = turn.view.seen.inventory.get(&turn.case.node) else { return targets };
    let (inside, outside) = (seen.proxmox.any_age(), seen.bmc.any_age());
    for fault in &turn.case.faults {
        let disk =
            inside.and_then(|parts| parts.disk(&fault.component)).and_then(|(_, part)| part.serial.as_ref());
        let bay = outside.zip(disk).and_then(|(parts, serial)| {
            let same = |part: &pitlane_model::observed::Part| part.serial.as_ref() == Some(serial);
            parts.parts.iter().find(|(key, part)| key.kind == PartKind::Disk && same(part))
        });
        let bay = bay.map(|(key, _)| LocateTarget::Part(key.clone()));
        targets.extend(bay.filter(|bay| view.lit.contains_key(bay)));
    }
    targets
}
