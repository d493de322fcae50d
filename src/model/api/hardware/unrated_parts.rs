//! The single parts that a BMC lists, and whose state is a guess or is not reported.

use std::collections::BTreeSet;

use super::gaps::{OTHER_SENDER_REMEDY, WatchGap, WatchGapKind};
use super::parts::class_title;
use crate::monitor::reading::{MonitorSource, PartClass, PartHealth, PartReading, PartReadings};
use crate::monitor::status::NodeHardware;
use crate::text::sanitize::join_into_one_line;
use crate::text::words::format_list;

const NAMES_MAX: usize = 6;

/// Whether the reading tells the health of a part. A rated redundancy does not say which part has failed.
pub(super) fn is_rated_part(part: &PartReading) -> bool {
    !part.is_redundancy && !matches!(part.health, PartHealth::Unknown | PartHealth::Absent)
}

pub(super) fn list_bmc_readings(hardware: &NodeHardware) -> impl Iterator<Item = &PartReadings> {
    let sources = [MonitorSource::BmcSummary, MonitorSource::BmcDetails].into_iter();
    sources.filter_map(move |source| Some(&hardware.sources.get(&source)?.readings))
}

pub(super) fn find_slots_assumed_empty(hardware: &NodeHardware) -> Option<WatchGap> {
    let slots = list_bmc_readings(hardware).flat_map(|readings| &readings.parts).filter(|part| part.is_assumed_empty);
    let names: Vec<String> = slots.map(|slot| join_into_one_line(&slot.name)).collect();
    (!names.is_empty()).then(|| {
        WatchGap::new(
            WatchGapKind::AssumedEmpty,
            format_list(names),
            "pitlane guesses an empty slot, because the sensor has always been critical; a dead part looks the same",
            "check the server, then replace the part, or confirm the empty slot with an entry in monitor.ignore",
        )
    })
}

/// A class without any rated part is a gap as a whole, and is left out here.
pub(super) fn find_unrated_parts(hardware: &NodeHardware) -> Vec<WatchGap> {
    let mut gaps = Vec::new();
    for readings in list_bmc_readings(hardware) {
        let rated = readings.parts.iter().filter(|part| is_rated_part(part));
        let classes: BTreeSet<PartClass> = rated.map(|part| part.class).collect();
        for class in classes.into_iter().filter(|class| !readings.unread.contains_key(class)) {
            let parts = readings.parts.iter().filter(|part| part.class == class && !part.is_redundancy);
            let unrated = parts.filter(|part| part.health == PartHealth::Unknown && !is_rated_by_smart(part, hardware));
            let mut names: Vec<String> = unrated.map(|part| join_into_one_line(&part.name)).collect();
            if names.len() > NAMES_MAX {
                let rest = names.split_off(NAMES_MAX);
                names.push(format!("{} more", rest.len()));
            }
            if !names.is_empty() {
                let what = format!("some of the {} ({})", class_title(class), format_list(names));
                let why = "the BMC lists them without a usable health";
                gaps.push(WatchGap::new(WatchGapKind::NotOffered, what, why, OTHER_SENDER_REMEDY));
            }
        }
    }
    gaps
}

fn is_rated_by_smart(part: &PartReading, hardware: &NodeHardware) -> bool {
    let mut disks = hardware.sources.get(&MonitorSource::Smart).into_iter().flat_map(|status| &status.readings.parts);
    part.serial.is_some() && disks.any(|disk| disk.serial == part.serial && is_rated_part(disk))
}
