//! Compares the machine's parts before and after the work, because a part that has vanished is not repaired.
//!
//! A pulled power supply raises no alarm and reads "OK" (its sensor is still listed, in state 0), so the absence of bad
//! readings proves nothing. Every part from before the drain must be there after the work, unless a person explains why
//! not. If a source was readable before and is not afterwards, the proof does not pass.

mod renamed;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::case::parts::{AcceptedDifference, CaseHardware, InventoryBaseline};
use pitlane_model::case::{Case, Phase};
use pitlane_model::journal::{DrainEvent, RepairEvent};
use pitlane_model::message::{Message, message};
use pitlane_model::observed::{HardwarePart, NodeInventories, PartInventory, PartKey, PartKind, PartSource};
use pitlane_model::seen::{PortError, Seen, UnseenReason};
use pitlane_model::text::words::format_list;
use pitlane_model::wait::{AccessWait, ReadingSource, Wait};
pub(super) use renamed::adopt_new_part_names;

use super::node_comparison::try_accept_difference;
use crate::features::case_context::CaseContext;
use crate::rules::parts_lists::{
    format_reading_age_suffix, max_age_of_parts_list, outdated_bmc_list_reason, reading_source, unreadable_kind_wait,
};
use crate::view::DecisionView;

/// By how many percent a part's size may shrink without counting as a difference. The kernel reserves a small and
/// varying share of the memory; a missing memory module takes away more.
const SHRINKS_PERCENT_MAX: u64 = 2;
/// Disks of one class differ in size by maker: 480, 500 and 512 GB.
const REPLACEMENT_PERCENT_MIN: u64 = 90;

/// Waits until every source of parts has been read once, whatever the result. The drain does not wait for a dead BMC,
/// and only briefly for a slow one.
pub(super) fn wait_for_first_parts_reading(context: &CaseContext) -> Result<(), Wait> {
    // The case's first drain journals the baseline. A later drain does not wait again.
    match context.view.seen.inventory.get(&context.case.node) {
        Some(NodeInventories { bmc: Seen::Unknown { why: why @ PortError::NotYet(_) }, .. })
            if !context.case.parts.is_baseline_journaled =>
        {
            Err(AccessWait::CannotSee { source: ReadingSource::Bmc, why: UnseenReason::Unknown(why.clone()) }.into())
        }
        Some(_) => Ok(()),
        None if context.case.parts.is_baseline_journaled => Ok(()),
        None => Err(AccessWait::CannotSee { source: ReadingSource::Inventory, why: UnseenReason::NotAsked }.into()),
    }
}

/// Records the machine's parts as the baseline. Until the case changes anything in the cluster, later lists may add
/// parts but never remove any. So a part that vanishes during the wait for approval is still reported as missing. After
/// the first change the baseline is fixed.
pub(crate) fn record_parts_baseline(context: &mut CaseContext) {
    let untouched = context.case.owed.is_settled();
    let Some(seen) = context.view.seen.inventory.get(&context.case.node) else { return };

    for source in PartSource::ALL {
        // If unknown, the baseline stays as it is.
        let Ok(now) = seen.for_source(source).fresh_value(context.view.now, max_age_of_parts_list(source)) else {
            continue;
        };

        let at = seen.for_source(source).observed_at().unwrap_or(context.view.now);
        let baseline = match context.case.parts.baseline.get(&source) {
            None => InventoryBaseline { at, inventory: now.clone() },
            Some(_) if !untouched => continue,
            Some(recorded) => {
                let inventory = merge_into_baseline(source, recorded, now);
                // Leave the case unchanged if the reading has nothing new.
                if model_serial_size_by_part(&inventory) == model_serial_size_by_part(&recorded.inventory)
                    && inventory.unseen == recorded.inventory.unseen
                {
                    continue;
                }
                InventoryBaseline { at, inventory }
            }
        };
        context.case.parts.baseline.insert(source, baseline);
    }
}

/// Adds the new parts to the recorded ones. For a part in both lists the later reading wins, unless it differs in a way
/// that the proof has to report.
fn merge_into_baseline(source: PartSource, recorded: &InventoryBaseline, current: &PartInventory) -> PartInventory {
    let mut parts = recorded.inventory.parts.clone();
    let differences = find_differences(source, recorded, current);

    for (key, is) in &current.parts {
        // Do not add a replacement disk to the baseline. A disk is recognised as a replacement only if the baseline
        // does not contain it.
        let stands_in =
            |difference: &PartDifference| matches!(difference, PartDifference::Replaced(serial) if *serial == key.slot);
        match parts.get(key) {
            Some(_) if differences.contains_key(key) => {}
            None if key.kind == PartKind::Disk && differences.values().any(stands_in) => {}
            was => {
                // Keep the largest size, so that many small reductions still add up to a difference.
                let size = was.and_then(|was| was.size).max(is.size);
                parts.insert(key.clone(), HardwarePart { size, ..is.clone() });
            }
        }
    }

    let mut unseen = recorded.inventory.unseen.clone();
    unseen.retain(|kind, _| current.unseen.contains_key(kind));
    PartInventory { parts, unseen, ..recorded.inventory.clone() }
}

/// Journals, when the drain begins, which sources the proof will rely on. Nothing is journaled if Proxmox is the only
/// source and no BMC is configured.
pub(super) fn journal_parts_baseline(context: &mut CaseContext) {
    let Some(seen) = context.view.seen.inventory.get(&context.case.node) else { return };
    // A later drain of the same case does not journal it again.
    if context.case.parts.is_baseline_journaled {
        return;
    }

    let baseline = &context.case.parts.baseline;
    let sources: Vec<_> = baseline.iter().map(|(source, base)| (*source, base.inventory.parts.len())).collect();
    let partly = baseline
        .iter()
        .flat_map(|(source, base)| base.inventory.unseen.iter().map(|(kind, why)| (*source, format!("{kind}: {why}"))));
    let unseen_source: Vec<_> = PartSource::ALL
        .into_iter()
        .filter(|source| !baseline.contains_key(source))
        .filter_map(|source| match seen.for_source(source) {
            Seen::Unknown { why: PortError::NotConfigured(_) } => None,
            Seen::Unknown { why } => Some((source, why.to_string())),
            Seen::Known { .. } | Seen::NotAsked => Some((source, "not read".to_owned())),
        })
        .chain(partly)
        .collect();

    context.case.parts.is_baseline_journaled = true;
    if !unseen_source.is_empty() || context.case.parts.baseline.contains_key(&PartSource::Bmc) {
        context.record_event(DrainEvent::PartsListed { sources, blind: unseen_source });
    }
}

fn model_serial_size_by_part(inventory: &PartInventory) -> BTreeMap<&PartKey, (&str, Option<&str>, Option<u64>)> {
    let parts = inventory.parts.iter();
    parts.map(|(key, part)| (key, (part.model.as_str(), part.serial.as_deref(), part.size))).collect()
}

/// Why the comparison of parts does not pass.
pub(crate) enum PartsMismatch {
    Unseen(Wait),
    Differs(String),
}

/// Checks with every source of the baseline that all parts are still there.
pub(super) fn compare_parts_with_baseline(case: &Case, view: &DecisionView) -> Result<(), PartsMismatch> {
    let mut gone = Vec::new();
    let mut unseen = None;

    for (source, base) in &case.parts.baseline {
        if case.parts.excluded_sources.contains_key(source) {
            continue;
        }
        let now = current_inventory(*source, case, view).map_err(PartsMismatch::Unseen)?;
        let seen = view
            .seen
            .inventory
            .get(&case.node)
            .map(|seen| format_reading_age_suffix(seen.for_source(*source), view.now));

        for (key, difference) in find_differences(*source, base, now) {
            match (difference, now.unseen.get(&key.kind)) {
                (PartDifference::Replaced(_), _) => {}
                _ if case.parts.accepted.contains_key(&key) => {}
                // The node's comparison knows which ports are in use. Here only a port counts that was faulty.
                _ if *source == PartSource::Proxmox
                    && key.kind == PartKind::Nic
                    && case.faults.iter().all(|fault| fault.component != key.slot) => {}
                (PartDifference::Gone, Some(why)) => unseen = Some(unreadable_kind_wait(*source, key.kind, why)),
                (PartDifference::Gone, None) if base.inventory.parts[&key].identity.is_ambiguous => {
                    gone.push(format!("{key} or a part that cannot be told from it is gone, says {source}"));
                }
                (other, _) => {
                    gone.push(other.describe_for_part(&key, *source) + seen.as_deref().unwrap_or_default());
                }
            }
        }
    }

    match (gone.is_empty(), unseen) {
        (false, _) => Err(PartsMismatch::Differs(format_list(gone))),
        (true, Some(wait)) => Err(PartsMismatch::Unseen(wait)),
        (true, None) => Ok(()),
    }
}

/// Journals each replaced part once. A replacement does not fail the proof.
pub(super) fn journal_replaced_parts(context: &mut CaseContext) {
    let mut replacements = Vec::new();
    for (source, base) in &context.case.parts.baseline {
        // If unknown, only a journal entry is missing.
        let Ok(now) = current_inventory(*source, &context.case, context.view) else { continue };
        for (key, difference) in find_differences(*source, base, now) {
            if let PartDifference::Replaced(new) = difference
                && context.case.parts.replaced.get(&key) != Some(&new)
            {
                let old = base.inventory.parts.get(&key).and_then(|part| part.serial.clone());
                replacements.push((key, old.unwrap_or_default(), new));
            }
        }
    }
    for (key, old, new) in replacements {
        context.case.parts.replaced.insert(key.clone(), new.clone());
        context.record_event(RepairEvent::PartReplaced { part: key, old, new });
    }
}

/// The source's list, if it was read after the technician reported "done". An older list says nothing about the work.
fn current_inventory<'a>(source: PartSource, case: &Case, view: &DecisionView<'a>) -> Result<&'a PartInventory, Wait> {
    let unseen_source = |why| Wait::Access(AccessWait::CannotSee { source: reading_source(source), why });
    let seen =
        view.seen.inventory.get(&case.node).ok_or_else(|| unseen_source(UnseenReason::NotAsked))?.for_source(source);
    let value = seen.fresh_value(view.now, max_age_of_parts_list(source)).map_err(unseen_source)?;
    let since = match &case.phase {
        Phase::Proving { claim, .. } => Some(claim.at),
        _ => None,
    };
    match source {
        _ if seen.observed_at() >= since => Ok(value),
        PartSource::Proxmox => Err(unseen_source(UnseenReason::NotAsked)),
        PartSource::Bmc => Err(unseen_source(outdated_bmc_list_reason("the work was said to be done"))),
    }
}

enum PartDifference {
    Gone,
    /// The part is listed without its earlier serial number, which is how IPMI shows a pulled part.
    SerialMissing,
    Smaller {
        was: u64,
        is: u64,
    },
    /// A LUN is still there, but is reached over fewer paths.
    FewerPaths {
        was: usize,
        is: usize,
    },
    Bad(String),
    /// Another part has taken its place. Holds the new serial number.
    Replaced(String),
}

impl PartDifference {
    fn describe_for_part(&self, key: &PartKey, source: PartSource) -> String {
        match self {
            Self::Gone => format!("{key} is gone, says {source}"),
            Self::SerialMissing => format!("{key} no longer tells its serial, says {source}"),
            Self::Smaller { was, is } if key.kind == PartKind::Cpu => {
                format!("{key}: {is} cores where there were {was}, says {source}")
            }
            Self::Smaller { was, is } => {
                format!("{key}: {} MiB where there were {}, says {source}", is >> 20, was >> 20)
            }
            Self::FewerPaths { was, is } => {
                format!("LUN {} has only {is} of its {was} storage paths, says {source}", key.slot)
            }
            Self::Bad(text) => format!("{key} reads {text}, says {source}, and was good before"),
            Self::Replaced(serial) => format!("{key} was replaced by {serial}"),
        }
    }
}

fn find_differences(
    source: PartSource,
    baseline: &InventoryBaseline,
    current: &PartInventory,
) -> BTreeMap<PartKey, PartDifference> {
    let before = &baseline.inventory.parts;
    let mut new: BTreeSet<&PartKey> = current.parts.keys().filter(|key| !before.contains_key(key)).collect();
    let mut all = BTreeMap::new();

    for (key, was) in before {
        let difference = match current.parts.get(key) {
            _ if was.is_foreign => find_lost_paths(key, was, &baseline.inventory, current),
            Some(is) => part_difference(was, is),
            // Proxmox identifies disks by serial number, so a swap appears as one missing disk and one new disk.
            None if source == PartSource::Proxmox && key.kind == PartKind::Disk => {
                let came = new.iter().find(|key| is_replacement_disk(key, was, current)).copied();
                came.and_then(|key| new.take(key))
                    .map_or(Some(PartDifference::Gone), |key| Some(PartDifference::Replaced(key.slot.clone())))
            }
            // A new card's ports may have other names. Whether they work is part of the node's comparison.
            None if source == PartSource::Proxmox && key.kind == PartKind::Nic => {
                let came = new.iter().find(|key| key.kind == PartKind::Nic).copied();
                let came = came.and_then(|key| new.take(key));
                Some(came.map_or(PartDifference::Gone, |key| PartDifference::Replaced(key.slot.clone())))
            }
            None => Some(PartDifference::Gone),
        };
        all.extend(difference.map(|difference| (key.clone(), difference)));
    }
    all
}

/// A removable medium or a whole LUN comes and goes without a fault in the machine, but a single path does not. Proxmox
/// lists each path as a disk, and the loss is reported for the first of them.
fn find_lost_paths(
    key: &PartKey,
    lun: &HardwarePart,
    before: &PartInventory,
    current: &PartInventory,
) -> Option<PartDifference> {
    // A BMC's virtual media may share a serial number, but have no WWN.
    let wwn = lun.identity.wwn.as_ref()?;
    let is_path = |part: &HardwarePart| part.serial == lun.serial && part.identity.wwn.as_ref() == Some(wwn);
    let (first, _) = before.parts.iter().find(|(_, part)| part.is_foreign && is_path(part))?;
    if first != key {
        return None;
    }

    let was = before.parts.values().filter(|part| is_path(part)).count();
    let is = current.parts.values().filter(|part| is_path(part)).count();
    if is == 0 && current.unseen.contains_key(&key.kind) {
        // The comparison waits for a missing part whose kind could not be read.
        return Some(PartDifference::Gone);
    }
    (1..was).contains(&is).then_some(PartDifference::FewerPaths { was, is })
}

fn part_difference(before: &HardwarePart, after: &HardwarePart) -> Option<PartDifference> {
    match (&before.serial, &after.serial) {
        (Some(_), None) => return Some(PartDifference::SerialMissing),
        (Some(old), Some(new)) if old != new && after.good != Some(false) => {
            return Some(PartDifference::Replaced(new.clone()));
        }
        _ => {}
    }
    if let (Some(before), Some(after)) = (before.size, after.size)
        && has_shrunk(before, after)
    {
        return Some(PartDifference::Smaller { was: before, is: after });
    }
    (before.good != Some(false) && after.good == Some(false)).then(|| PartDifference::Bad(after.text.clone()))
}

/// Whether the part at `key` is a disk that is large enough to be the replacement for `old_disk`.
fn is_replacement_disk(key: &PartKey, old_disk: &HardwarePart, current: &PartInventory) -> bool {
    let Some(is) = current.parts.get(key) else { return false };
    let fits = old_disk.size.zip(is.size).is_none_or(|(old_disk, is)| is >= old_disk / 100 * REPLACEMENT_PERCENT_MIN);
    key.kind == PartKind::Disk && !is.is_foreign && is.serial.is_some() && is.good != Some(false) && fits
}

fn has_shrunk(size_before: u64, size_after: u64) -> bool {
    size_after < size_before - size_before / 100 * SHRINKS_PERCENT_MAX
}

/// Records that a person accepts a part's difference (`PS2`, `power supply PS2`), gives up a source (`bmc`), or
/// accepts the repair of parts that no sensor reads (`sensor`), or a difference in what the node offers (`bond0`).
///
/// # Errors
/// The name matches no part of the baseline, or several.
pub(crate) fn accept_parts_difference(
    context: &mut CaseContext,
    part_or_source_name: &str,
    accepted: AcceptedDifference,
) -> Result<(), Message> {
    let id = context.case.id;
    if try_accept_difference(context, part_or_source_name, &accepted) {
        // A port is in the list of parts too.
        let card = PartKey::new(PartKind::Nic, part_or_source_name);
        if context.case.parts.baseline.values().any(|base| base.inventory.parts.contains_key(&card)) {
            context.case.parts.accepted.insert(card, accepted);
        }
        return Ok(());
    }

    if !context.case.is_in_phase_to_accept_parts() {
        let phase = context.case.phase.name().label();
        return Err(message!("case {id} is {phase}; parts can be accepted once the node was handed over"));
    }

    let parts = &mut context.case.parts;
    let by = accepted.by.clone();
    let reason = accepted.reason.clone();

    let source = [("bmc", PartSource::Bmc), ("proxmox", PartSource::Proxmox)]
        .into_iter()
        .find(|(word, _)| word.eq_ignore_ascii_case(part_or_source_name));
    if let Some((_, source)) = source {
        parts.excluded_sources.insert(source, accepted);
        context.record_event(RepairEvent::SourceGivenUp { source, by, reason });
        return Ok(());
    }

    if part_or_source_name.eq_ignore_ascii_case("sensor") {
        parts.accepted_without_sensor.extend(context.case.faults.iter().map(|fault| (fault.clone(), accepted.clone())));
        context.record_event(RepairEvent::AcceptedWithoutSensor { by, reason });
        return Ok(());
    }

    if part_or_source_name.eq_ignore_ascii_case("osds") && !parts.osds.is_empty() {
        let osds = parts.osds.iter().copied().collect();
        parts.osds_given_up = Some(accepted);
        context.record_event(RepairEvent::OsdsGivenUp { osds, by, reason });
        return Ok(());
    }

    let hint = if parts.comparison.open.is_empty() {
        message!("[pitlane show {id}] names the parts")
    } else {
        message!("the node differs in {}", format_list(&parts.comparison.open))
    };
    let key = find_part_by_name(parts, part_or_source_name).map_err(|why| message!("{why}; {hint}"))?;
    parts.accepted.insert(key.clone(), accepted);
    context.record_event(RepairEvent::PartAccepted { part: key, by, reason });
    Ok(())
}

fn find_part_by_name(parts: &CaseHardware, name: &str) -> Result<PartKey, String> {
    let keys: BTreeSet<&PartKey> = parts.baseline.values().flat_map(|base| base.inventory.parts.keys()).collect();
    let fits = |key: &&&PartKey| key.slot.eq_ignore_ascii_case(name) || key.to_string().eq_ignore_ascii_case(name);
    let found: Vec<&&PartKey> = keys.iter().filter(fits).collect();
    match found.as_slice() {
        [one] => Ok((**one).clone()),
        [] => Err(format!("the list of parts has no {name}")),
        many => Err(format!("{name} may be {}", format_list(many.iter().map(|key| key.to_string())))),
    }
}
