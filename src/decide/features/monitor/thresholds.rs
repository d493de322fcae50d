//! Judges a disk by its counters. An old disk with a constant count is healthy; one whose count grows is not.

use std::collections::BTreeMap;

use pitlane_model::monitor::reading::{MonitorSource, PartCounter, PartHealth, PartReading};
use pitlane_model::monitor::record::{CounterHistory, TrackedPart};
use pitlane_model::monitor::rules::DiskThresholds;
use pitlane_model::time::{Time, age_at};

/// Lowers the reading's health to a warning if a counter is beyond its threshold, and says why in its text.
pub(super) fn apply_thresholds(
    reading: &mut PartReading,
    histories: &mut BTreeMap<PartCounter, CounterHistory>,
    thresholds: &DiskThresholds,
    now: Time,
) {
    let reaches = |value: u64, threshold: u32| threshold > 0 && value >= u64::from(threshold);
    let mut reasons = Vec::new();
    for (&counter, &value) in &reading.counters {
        let mut growth = || {
            let first = CounterHistory { baseline: value, last: value, changed_at: now };
            record_value_and_compute_growth(histories.entry(counter).or_insert(first), value, thresholds, now)
        };
        reasons.extend(match counter {
            PartCounter::PendingSectors => {
                reaches(value, thresholds.pending_sectors).then(|| format!("pending sectors: {value}"))
            }
            PartCounter::ReallocatedSectors => match growth() {
                grown if reaches(grown, thresholds.new_reallocated_sectors) => {
                    Some(format!("reallocated sectors grew by {grown} to {value}"))
                }
                _ => reaches(value, thresholds.reallocated_sectors).then(|| format!("reallocated sectors: {value}")),
            },
            PartCounter::MediaErrors => {
                let grown = growth();
                reaches(grown, thresholds.new_media_errors).then(|| format!("media errors grew by {grown} to {value}"))
            }
            PartCounter::LifeLeftPercent => {
                let is_worn = is_worn_out(value, thresholds);
                if !is_worn {
                    histories.remove(&counter);
                } else if histories.get(&counter).is_none_or(|history| history.last != value) {
                    histories.insert(counter, CounterHistory { baseline: value, last: value, changed_at: now });
                }
                is_worn.then(|| format!("life left: {value}%"))
            }
        });
    }

    if !reasons.is_empty() && matches!(reading.health, PartHealth::Good | PartHealth::Unknown) {
        reading.health = PartHealth::Warning;
        reading.text = reasons.join(", ");
    }
}

/// Wear does not heal, so a disk that `source` has reported as worn stays so if its figure goes missing. That happens at
/// 0 %, which a BMC also gives for a disk whose wear it cannot read. Another disk in the slot has no history.
pub(super) fn keep_wear_warning(
    reading: &mut PartReading,
    part: &TrackedPart,
    source: MonitorSource,
    thresholds: &DiskThresholds,
) {
    let is_figure_missing = !reading.counters.contains_key(&PartCounter::LifeLeftPercent);
    if reading.health != PartHealth::Good || !is_figure_missing || !part.findings.contains_key(&source) {
        return;
    }

    let Some(history) = part.counters.get(&PartCounter::LifeLeftPercent) else { return };
    if is_worn_out(history.last, thresholds) {
        reading.health = PartHealth::Warning;
        reading.text = format!("life left: at most {}%", history.last);
    }
}

fn is_worn_out(life_left_percent: u64, thresholds: &DiskThresholds) -> bool {
    let limit = u64::from(thresholds.life_left_percent);
    limit > 0 && life_left_percent <= limit
}

fn record_value_and_compute_growth(
    history: &mut CounterHistory,
    value: u64,
    thresholds: &DiskThresholds,
    now: Time,
) -> u64 {
    // Growth is forgiven once the counter has stood still for `stable_after`.
    if age_at(now, history.changed_at) >= thresholds.stable_after.0 {
        history.baseline = history.last;
    }
    if value != history.last {
        *history = CounterHistory { baseline: history.baseline.min(value), last: value, changed_at: now };
    }
    value.saturating_sub(history.baseline)
}
