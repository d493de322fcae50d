//! Interprets a disk's SMART data. Proxmox sends a table for ATA disks, and smartctl's own text for NVMe and SAS.

use std::collections::BTreeMap;

use pitlane_model::monitor::reading::{PartCounter, PartHealth};
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::text::words::format_count;

use crate::pve::wire::{SmartAttributeRow, SmartResponse};

/// The ATA attributes whose normalized value is the life left, in the order in which Proxmox prefers them. The figure
/// then agrees with the one in its web UI.
const WEAR_ATTRIBUTES: [&str; 13] = [
    "Media_Wearout_Indicator",
    "SSD_Life_Left",
    "Wear_Leveling_Count",
    "Perc_Write/Erase_Ct_BC",
    "Perc_Rated_Life_Remain",
    "Remaining_Lifetime_Perc",
    "Percent_Lifetime_Remain",
    "Lifetime_Left",
    "PCT_Life_Remaining",
    "Lifetime_Remaining",
    "Percent_Life_Remaining",
    "Percent_Lifetime_Used",
    "Perc_Rated_Life_Used",
];

/// The id of WD's and SanDisk's `Media_Wearout_Indicator`. It rises from 1 with some firmware and falls from 100 with
/// other, so a new disk cannot be told from a worn one.
const AMBIGUOUS_WEAR_ID: i64 = 230;

/// The ATA attributes whose raw value is a count of defects: the id, and a part of smartctl's name for it. The name
/// matters because vendors reuse ids. For example, 197 is `Current_Pending_ECC_Cnt` on Crucial's SSDs, where it
/// alternates between 0 and 1 on a healthy disk.
const DEFECT_ATTRIBUTES: [(i64, &str, PartCounter); 5] = [
    (5, "Realloc", PartCounter::ReallocatedSectors),
    (5, "Retired_Block", PartCounter::ReallocatedSectors),
    (187, "Uncorrect", PartCounter::MediaErrors),
    (197, "Pending_Sector", PartCounter::PendingSectors),
    (198, "Uncorrect", PartCounter::MediaErrors),
];

#[derive(Clone, Debug)]
pub(in crate::pve) struct SmartReport {
    /// The disk's own assessment.
    pub health: PartHealth,
    /// That assessment in smartctl's words, such as `PASSED`.
    pub assessment: String,
    pub counters: BTreeMap<PartCounter, u64>,
    /// The attributes that are below their thresholds, or NVMe's critical warnings.
    findings: Vec<String>,
}

impl SmartReport {
    pub(in crate::pve) fn from_response(response: &SmartResponse) -> Self {
        let assessment = sanitize_name(&response.health);
        let health = match assessment.as_str() {
            "PASSED" | "OK" => PartHealth::Good,
            // Proxmox writes `UNKNOWN` for every error, and smartctl `UNKNOWN!` if the disk does not tell.
            "" | "UNKNOWN" | "UNKNOWN!" | "SMART Disabled" => PartHealth::Unknown,
            // ATA and NVMe say `FAILED!`; a SAS disk gives its reason instead.
            _ => PartHealth::Critical,
        };
        let mut report = Self { health, assessment, counters: BTreeMap::new(), findings: Vec::new() };
        report.add_attributes(response.attributes.as_deref().unwrap_or_default());
        for line in response.text.as_deref().unwrap_or_default().lines() {
            report.add_text_line(line);
        }
        report
    }

    fn add_attributes(&mut self, attributes: &[SmartAttributeRow]) {
        for attribute in attributes {
            let mut known = DEFECT_ATTRIBUTES.iter();
            let defect = known.find(|(id, name, _)| attribute.id.0 == *id && attribute.name.contains(name));
            if let Some((_, _, counter)) = defect
                && let Some(count) = attribute.raw.as_deref().and_then(parse_raw_value)
            {
                let highest = self.counters.entry(*counter).or_default();
                *highest = count.max(*highest);
            }
            if attribute.fail.as_deref() == Some("NOW") {
                self.findings.push(format!("{} is below its threshold", &*attribute.name));
            }
        }
        let is_ambiguous =
            |row: &SmartAttributeRow| row.id.0 == AMBIGUOUS_WEAR_ID && &*row.name == "Media_Wearout_Indicator";
        let find_row = |name: &&str| attributes.iter().find(|row| row.name.contains(*name) && !is_ambiguous(row));
        let wear = WEAR_ATTRIBUTES.iter().find_map(find_row);
        if let Some(left) = wear.and_then(|attribute| attribute.value?.0) {
            self.set_life_left(left);
        }
    }

    fn add_text_line(&mut self, line: &str) {
        if let Some(warning) = line.strip_prefix("- ") {
            self.findings.push(warning.to_owned());
        }
        let Some((name, value)) = line.split_once(':') else { return };
        let counter = match name.trim().to_ascii_lowercase().as_str() {
            "media and data integrity errors" => PartCounter::MediaErrors,
            "elements in grown defect list" => PartCounter::ReallocatedSectors,
            "percentage used" | "percentage used endurance indicator" => {
                let used = value.trim().strip_suffix('%').and_then(|used| used.parse::<f64>().ok());
                if let Some(used) = used.filter(|used| used.is_finite()) {
                    self.set_life_left(100.0 - used);
                }
                return;
            }
            _ => return,
        };
        // smartctl groups the digits as the node's locale does.
        let digits: String = value.chars().filter(char::is_ascii_digit).collect();
        self.counters.extend(parse_count(&digits).map(|count| (counter, count)));
    }

    /// NVMe counts on to 255 % used, and some ATA disks begin at 200.
    fn set_life_left(&mut self, percent: f64) {
        self.counters.insert(PartCounter::LifeLeftPercent, percent.clamp(0.0, 100.0) as u64);
    }

    /// Formats `PASSED, 8 pending sectors, 97 % of its life left`.
    pub(super) fn describe(&self) -> String {
        let counters = self.counters.iter().filter_map(|(counter, count)| {
            let noun = match counter {
                PartCounter::LifeLeftPercent => return Some(format!("{count} % of its life left")),
                _ if *count == 0 => return None,
                PartCounter::PendingSectors => "pending sector",
                PartCounter::ReallocatedSectors => "reallocated sector",
                PartCounter::MediaErrors => "media error",
            };
            Some(format_count(usize::try_from(*count).unwrap_or(usize::MAX), noun))
        });
        let assessment = match self.assessment.as_str() {
            "SMART Disabled" => "SMART is switched off; switch it on with smartctl -s on",
            _ if self.health == PartHealth::Unknown => "no SMART data: the disk has none, or does not answer",
            assessment => assessment,
        };
        let all: Vec<String> =
            [assessment.to_owned()].into_iter().chain(counters).chain(self.findings.clone()).collect();
        sanitize_name(&all.join(", "))
    }
}

/// Reads the count with which a raw value begins: `8`, `8 (0 2)`, `8/1032` or `0x000000000008`.
fn parse_raw_value(raw: &str) -> Option<u64> {
    let raw = raw.trim();
    match raw.strip_prefix("0x") {
        Some(hex) => u64::from_str_radix(hex, 16).ok(),
        None => parse_count(raw.split(|c: char| !c.is_ascii_digit()).next()?),
    }
}

/// NVMe's counters have 128 bits, so a count that does not fit is the largest one.
fn parse_count(digits: &str) -> Option<u64> {
    (!digits.is_empty()).then(|| digits.parse().unwrap_or(u64::MAX))
}
