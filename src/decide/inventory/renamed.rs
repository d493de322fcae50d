//! Parts that a controller calls otherwise than when the case recorded them: after an update of its firmware, or of pitlane.
//! The record takes over the new name, so that a part which is in its place is not reported as gone.

use std::collections::BTreeMap;

use pitlane_model::observed::{Inventory, Part, PartKey, PartKind, PartSource};
use pitlane_model::parts::Parts;
use pitlane_model::seen::Seen;

use crate::turn::Turn;

/// Gives recorded parts the names that the controller uses now.
pub(crate) fn follow_names(turn: &mut Turn) {
    let Some(seen) = turn.view.seen.inventory.get(&turn.case.node) else { return };
    let Seen::Known { value: now, .. } = seen.of(PartSource::Bmc) else { return };
    let parts = &mut turn.case.parts;
    let Some(base) = parts.baseline.get(&PartSource::Bmc) else { return };
    for (old, new) in new_names(&base.inventory.parts, now) {
        rename(parts, &old, new);
    }
}

fn rename(parts: &mut Parts, old: &PartKey, new: PartKey) {
    if let Some(serial) = parts.replaced.remove(old) {
        parts.replaced.insert(new.clone(), serial);
    }
    if let Some(accepted) = parts.accepted.remove(old) {
        parts.accepted.insert(new.clone(), accepted);
    }
    let recorded = parts.baseline.get_mut(&PartSource::Bmc).map(|base| &mut base.inventory.parts);
    if let Some(recorded) = recorded
        && let Some(part) = recorded.remove(old)
    {
        recorded.insert(new, part);
    }
}

type Named<'a> = (&'a PartKey, &'a Part);

/// Old names with the new ones: first of parts that a serial identifies, then of power supplies in the order of their bays.
fn new_names(recorded: &BTreeMap<PartKey, Part>, now: &Inventory) -> Vec<(PartKey, PartKey)> {
    let mut missing: Vec<_> = recorded.iter().filter(|(key, _)| !now.parts.contains_key(key)).collect();
    let mut came: Vec<_> = now.parts.iter().filter(|(key, _)| !recorded.contains_key(key)).collect();
    let mut names = Vec::new();
    let fits: [fn(Named, Named) -> bool; 2] = [
        |(old, was), (new, is)| old.kind == new.kind && was.serial.is_some() && was.serial == is.serial,
        |(old, _), (new, _)| with_bay(old, new),
    ];
    for same in fits {
        missing.retain(|old| {
            let place = came.iter().position(|new| same(*old, *new));
            names.extend(place.map(|place| (old.0.clone(), came.remove(place).0.clone())));
            place.is_none()
        });
    }
    names
}

/// Releases up to 0.1.0 record the power supplies of an HPE server as `NAME` and `NAME #2`; since then they carry the bay: `NAME 1`.
fn with_bay(old: &PartKey, new: &PartKey) -> bool {
    let Some((name, bay)) = new.slot.rsplit_once(' ') else { return false };
    let old_name = old.slot.split_once(" #").map_or(old.slot.as_str(), |(name, _)| name);
    old.kind == PartKind::PowerSupply
        && new.kind == old.kind
        && old_name == name
        && bay.parse::<u64>().is_ok()
}
