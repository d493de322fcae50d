//! Handles parts that the BMC names differently than when the case recorded them, after an update of its firmware or of
//! pitlane. The baseline adopts the new name, so that a part that is still in place is not reported as gone.

use std::collections::BTreeMap;

use pitlane_model::case::parts::CaseHardware;
use pitlane_model::observed::{HardwarePart, PartInventory, PartKey, PartKind, PartSource};
use pitlane_model::seen::Seen;

use crate::turn::CaseContext;

/// Gives recorded parts the names that the BMC currently uses.
pub(crate) fn adopt_new_part_names(context: &mut CaseContext) {
    let Some(seen) = context.view.seen.inventory.get(&context.case.node) else { return };
    // If unknown, the parts keep their names.
    let Seen::Known { value: now, .. } = seen.for_source(PartSource::Bmc) else { return };
    let parts = &mut context.case.parts;
    let Some(base) = parts.baseline.get(&PartSource::Bmc) else { return };
    for (old, new) in match_renamed_parts(&base.inventory.parts, now) {
        rename_part(parts, &old, new);
    }
}

fn rename_part(parts: &mut CaseHardware, old: &PartKey, new: PartKey) {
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

type NamedPart<'a> = (&'a PartKey, &'a HardwarePart);

/// Pairs old names with new ones: first by serial number, then for power supplies in the order of their bays.
fn match_renamed_parts(recorded: &BTreeMap<PartKey, HardwarePart>, current: &PartInventory) -> Vec<(PartKey, PartKey)> {
    let mut missing: Vec<_> = recorded.iter().filter(|(key, _)| !current.parts.contains_key(key)).collect();
    let mut came: Vec<_> = current.parts.iter().filter(|(key, _)| !recorded.contains_key(key)).collect();
    let mut names = Vec::new();
    let fits: [fn(NamedPart, NamedPart) -> bool; 2] = [
        |(old, was), (new, is)| old.kind == new.kind && was.serial.is_some() && was.serial == is.serial,
        |(old, _), (new, _)| is_power_supply_renamed_with_bay(old, new),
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

/// Whether `new` is the power supply `old` with its bay added to the name. Releases up to 0.1.0 record the power
/// supplies of an HPE server as `NAME` and `NAME #2`. Later releases add the bay: `NAME 1`.
fn is_power_supply_renamed_with_bay(old: &PartKey, new: &PartKey) -> bool {
    let Some((name, bay)) = new.slot.rsplit_once(' ') else { return false };
    let old_name = old.slot.split_once(" #").map_or(old.slot.as_str(), |(name, _)| name);
    old.kind == PartKind::PowerSupply && new.kind == old.kind && old_name == name && bay.parse::<u64>().is_ok()
}
