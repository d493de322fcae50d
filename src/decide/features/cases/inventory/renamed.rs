//! Handles parts that their source names differently than when the case recorded them. The baseline adopts the new name,
//! so that a part that is still in place is not reported as gone.

use std::collections::BTreeMap;

use pitlane_model::case::parts::CaseHardware;
use pitlane_model::observed::{HardwarePart, PartInventory, PartKey, PartKind, PartSource};
use pitlane_model::part_identity::label_without_number;
use pitlane_model::seen::Seen;

use crate::features::case_context::CaseContext;
use crate::rules::part_matching::{PartEvidence, PartPairs};

type PartsByKey = BTreeMap<PartKey, HardwarePart>;

/// Gives recorded parts the names that their sources currently use.
pub(crate) fn adopt_new_part_names(context: &mut CaseContext) {
    let Some(seen) = context.view.seen.inventory.get(&context.case.node) else { return };
    let CaseHardware { baseline, replaced, accepted, .. } = &mut context.case.parts;
    for (source, base) in baseline {
        // If unknown, the parts keep their names.
        let Seen::Known { value: now, .. } = seen.for_source(*source) else { continue };
        for kind in PartKind::ALL {
            let names = match_renamed_parts(*source, kind, &base.inventory.parts, now);
            rename_keys(replaced, &names);
            rename_keys(accepted, &names);
            for (old, _) in &names {
                // A part must stay recognizable as one of those with its label.
                if let Some(part) = base.inventory.parts.get_mut(old) {
                    part.identity.numbered_name.get_or_insert_with(|| old.slot.clone());
                }
            }
            rename_keys(&mut base.inventory.parts, &names);
        }
    }
}

/// Renames all at once, because one part may take the name of another.
fn rename_keys<T>(map: &mut BTreeMap<PartKey, T>, names: &[(PartKey, PartKey)]) {
    let moved: Vec<_> = names.iter().filter_map(|(old, new)| Some((new.clone(), map.remove(old)?))).collect();
    map.extend(moved);
}

/// Pairs old names with new ones.
fn match_renamed_parts(
    source: PartSource,
    kind: PartKind,
    recorded: &PartsByKey,
    current: &PartInventory,
) -> Vec<(PartKey, PartKey)> {
    let before = list_evidence(recorded, kind);
    let after = list_evidence(&current.parts, kind);
    let mut pairs = PartPairs::from_evidence(&before, &after);

    // Pairing by order is a guess, so it needs a complete list of this kind. Proxmox's new disks and ports are
    // not paired here: the comparison with the baseline matches them with the missing ones.
    if source == PartSource::Bmc && !current.unseen.contains_key(&kind) {
        // Without a bay, a new part with the same label is the replacement.
        pairs.pair_in_order(|was, is| was.identity.bay.is_none() && was.label() == is.label());
        pairs.pair_in_order(|was, is| kind == PartKind::PowerSupply && is_renamed_with_bay(was.name, is.name));
    }

    let pairs = pairs.recorded_by_current;
    let key = |part: &PartEvidence| PartKey::new(kind, part.name);
    let mut names: Vec<_> = pairs.iter().map(|(is, was)| (key(&before[*was]), key(&after[*is]))).collect();

    for part in &before {
        let own = key(part);
        let is_gone = names.iter().all(|(old, _)| *old != own);
        // Another part takes over the name of this vanished one. It needs a key of its own to stay in the baseline,
        // where it is reported as gone.
        if is_gone && names.iter().any(|(_, new)| *new == own) {
            let name = format!("{} ({})", part.name, part.serial.unwrap_or("no serial number"));
            names.push((own, PartKey::new(kind, name)));
        }
    }

    names.retain(|(old, new)| old != new);
    names
}

fn list_evidence(parts: &PartsByKey, kind: PartKind) -> Vec<PartEvidence<'_>> {
    let of_kind = parts.iter().filter(|(key, _)| key.kind == kind);
    of_kind
        .map(|(key, part)| PartEvidence {
            name: &key.slot,
            serial: part.serial.as_deref(),
            identity: &part.identity,
            osds: &part.osds,
        })
        .collect()
}

/// Whether `new` is the power supply `old` with its bay added to the name. Releases up to 0.1.0 record the power
/// supplies of an HPE server as `NAME` and `NAME #2`. Later releases add the bay: `NAME 1`.
fn is_renamed_with_bay(old: &str, new: &str) -> bool {
    let Some((name, bay)) = new.rsplit_once(' ') else { return false };
    label_without_number(old) == name && !bay.is_empty() && bay.bytes().all(|byte| byte.is_ascii_digit())
}
