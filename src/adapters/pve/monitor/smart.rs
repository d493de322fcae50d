//! Interprets a disk's SMART data. Proxmox sends a table for ATA disks, and smartctl's own text for NVMe and SAS.

use std::collections::BTreeMap;

use pitlane_model::monitor::reading::{PartCounter, PartHealth};
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::text::words::format_count;

use super::smart_attributes::{is_boot_loader_model, read_counters};
use crate::pve::wire::SmartResponse;

const SMART_OFF: &str = "SMART Disabled";
const FIRMWARE_FAILED: &str = "its firmware has failed: it reports the model name of its boot loader";

#[derive(Clone, Debug)]
pub(in crate::pve) struct SmartReport {
    /// The disk's own assessment.
    pub health: PartHealth,
    /// That assessment in smartctl's words, such as `PASSED`, or why it does not count.
    pub assessment: String,
    pub counters: BTreeMap<PartCounter, u64>,
    /// The attributes that are below their thresholds, or NVMe's critical warnings.
    findings: Vec<String>,
}

impl SmartReport {
    pub(in crate::pve) fn from_response(response: &SmartResponse, model: Option<&str>) -> Self {
        // An SSD without its firmware may still pass its own assessment.
        let assessment =
            if is_boot_loader_model(model) { FIRMWARE_FAILED.to_owned() } else { sanitize_name(&response.health) };
        let health = match assessment.as_str() {
            "PASSED" | "OK" => PartHealth::Good,
            // Proxmox writes `UNKNOWN` for every error, and smartctl `UNKNOWN!` if the disk does not tell.
            "" | "UNKNOWN" | "UNKNOWN!" | SMART_OFF => PartHealth::Unknown,
            // A SAS disk also warns of its enclosure, which is no failure of the disk.
            reason if reason.to_ascii_lowercase().contains("enclosure") => PartHealth::Good,
            // ATA and NVMe say `FAILED!`; a SAS disk gives its reason instead.
            _ => PartHealth::Critical,
        };
        let attributes = response.attributes.as_deref().unwrap_or_default();
        let failing = attributes.iter().filter(|row| row.fail.as_deref() == Some("NOW"));
        let findings = failing.map(|row| format!("{} is below its threshold", &*row.name)).collect();
        let mut report = Self { health, assessment, counters: read_counters(model, attributes), findings };
        for line in response.text.as_deref().unwrap_or_default().lines() {
            report.add_text_line(line);
        }
        // NVMe fails its assessment for every critical warning, also one that ends when the drive has cooled.
        if report.health == PartHealth::Critical
            && matches!(&report.findings[..], [only] if only.starts_with("temperature is"))
        {
            report.health = PartHealth::Warning;
            report.assessment = "temperature warning".to_owned();
        }
        report
    }

    pub(super) fn is_smart_off(&self) -> bool {
        self.assessment == SMART_OFF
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

    /// NVMe counts on to 255 % used.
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
            SMART_OFF => "SMART is switched off; switch it on with smartctl -s on",
            _ if self.health == PartHealth::Unknown => "no SMART data: the disk has none, or does not answer",
            assessment => assessment,
        };
        let all: Vec<String> =
            [assessment.to_owned()].into_iter().chain(counters).chain(self.findings.clone()).collect();
        sanitize_name(&all.join(", "))
    }
}

/// NVMe's counters have 128 bits, so a count that does not fit is the largest one.
fn parse_count(digits: &str) -> Option<u64> {
    (!digits.is_empty()).then(|| digits.parse().unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_disk_under_the_name_of_its_boot_loader_is_critical_although_it_passes() {
        let passed: SmartResponse = serde_json::from_str(r#"{"health": "PASSED"}"#).expect("a response");
        for (model, health) in [
            ("SATAFIRM_S11", PartHealth::Critical),
            ("SandForce_200026BB_", PartHealth::Critical),
            ("SATA_SSD", PartHealth::Good),
        ] {
            assert_eq!(SmartReport::from_response(&passed, Some(model)).health, health, "{model}");
        }
    }

    #[test]
    fn a_sas_disk_is_not_blamed_for_its_enclosure() {
        for (reason, health) in [
            ("WARNING - ENCLOSURE DEGRADED", PartHealth::Good),
            ("FAILURE PREDICTION THRESHOLD EXCEEDED", PartHealth::Critical),
        ] {
            let answer = format!(r#"{{"health": "{reason}"}}"#);
            let response: SmartResponse = serde_json::from_str(&answer).expect("a response");
            let report = SmartReport::from_response(&response, None);
            assert_eq!(report.health, health, "{reason}");
            assert_eq!(report.describe(), reason);
        }
    }

    #[test]
    fn an_nvme_drive_that_is_only_too_hot_has_not_failed() {
        let hot = "- temperature is above or below threshold";
        let worn = format!("{hot}\n- media has been placed in read only mode");
        for (text, health) in [(hot, PartHealth::Warning), (&worn, PartHealth::Critical)] {
            let answer = serde_json::json!({"health": "FAILED!", "type": "text", "text": text});
            let response = serde_json::from_value(answer).expect("an answer");
            assert_eq!(SmartReport::from_response(&response, None).health, health);
        }
    }
}
