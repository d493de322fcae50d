//! Whether a BMC's bad overall health only repeats what its parts show. Processors, voltages and RAID volumes are
//! watched through nothing else, so in doubt it is a fault of its own.

use pitlane_model::monitor::reading::{FaultySubsystem, MonitorSource, PartClass, PartReading};
use pitlane_model::monitor::record::{FindingSeverity, TrackedPart};

use super::node::NodeMonitor;
use super::readings::{finding_severity, part_id};

impl NodeMonitor {
    pub(super) fn is_overall_health_explained(&self, overall: &PartReading) -> bool {
        let Some(severity) = finding_severity(overall.health) else { return false };
        let subsystems = &overall.faulty_subsystems;
        if !subsystems.iter().all(|subsystem| self.is_subsystem_explained(subsystem)) {
            return false;
        }
        if subsystems.iter().any(|subsystem| finding_severity(subsystem.health) >= Some(severity)) {
            return true;
        }
        // The BMC does not name the cause. A part that failed after the alert began cannot be it.
        let tracked = self.record.parts.get(&part_id(overall));
        if tracked.is_some_and(|part| part.findings.contains_key(&MonitorSource::BmcSummary)) {
            return false;
        }
        let mut parts = self.record.parts.iter().filter(|(id, _)| id.class != PartClass::System);
        parts.any(|(_, part)| severity_according_to_bmc(part) >= Some(severity))
    }

    fn is_subsystem_explained(&self, subsystem: &FaultySubsystem) -> bool {
        let severity = finding_severity(subsystem.health);
        let mut parts = self.record.parts.iter().filter(|(id, _)| subsystem.classes.contains(&id.class));
        parts.any(|(_, part)| {
            // A part that is gone has no rating. It accounts for a degraded subsystem, but not for a failed one.
            let is_gone = part.missing_since.is_some() && part.listed_by.is_some_and(MonitorSource::is_from_bmc);
            severity_according_to_bmc(part) >= severity || (is_gone && severity == Some(FindingSeverity::Warning))
        })
    }
}

fn severity_according_to_bmc(part: &TrackedPart) -> Option<FindingSeverity> {
    let severities = part.findings.iter().filter_map(|(source, severity)| match source {
        MonitorSource::BmcEventLog => Some(*severity),
        MonitorSource::BmcSummary | MonitorSource::BmcDetails if part.missing_since.is_none() => {
            part.bmc_rating.map_or(Some(*severity), finding_severity)
        }
        _ => None,
    });
    severities.max()
}
