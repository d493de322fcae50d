//! Counts the disks that are known only by their device. If a faulty one leaves, a sound one may take its name and end
//! its alert. The loss is reported under the name that has become free, which leads nobody to the sound disk.

use pitlane_model::monitor::reading::MonitorSource::DiskList;
use pitlane_model::monitor::reading::{PartClass, PartReadings};
use pitlane_model::monitor::record::{FindingSeverity, PartId, TrackedPart};
use pitlane_model::time::Time;

use super::ReadStart;
use super::condition::is_excused;
use super::node::NodeMonitor;
use super::presence::is_named_by_path;
use super::readings::raise_finding;

impl NodeMonitor {
    /// Does not wait for a second read, because the sound disk's SMART data may have ended the fault by then.
    pub(super) fn report_lost_unidentified_disks(&mut self, list: &PartReadings, start: ReadStart, now: Time) {
        let is_expected = is_excused(start.condition.max(self.condition), PartClass::Disk);
        if is_expected || list.unread.contains_key(&PartClass::Disk) {
            return;
        }

        // A fault can be hidden only if its name is still listed. Any other loss is found by `track_missing_parts`.
        let is_listed = |id: &PartId| list.parts.iter().any(|disk| disk.name == id.name);
        let remembered = self.unidentified_disks_of_last_list();
        let may_hide_fault = remembered.iter().any(|(id, part)| {
            let is_faulty = !part.findings.is_empty() && !part.has_successor;
            is_faulty && is_listed(id) && !self.is_ignored(id)
        });
        if !may_hide_fault {
            return;
        }

        let listed = list.parts.iter().filter(|disk| disk.serial.is_none() && disk.identity.wwn.is_none());
        let lost_count = remembered.len().saturating_sub(listed.count());
        let freed = remembered
            .into_iter()
            .filter(|(id, part)| !is_listed(id) && !self.may_be_missing(id) && !part.disk.is_remnant);
        let lost: Vec<PartId> = freed.take(lost_count).map(|(id, _)| id.clone()).collect();

        let has_log = self.record.log.is_some();
        for id in lost {
            let part = self.record.parts.entry(id).or_default();
            // The recorded model and OSDs may be those of the sound disk.
            part.model = None;
            part.osds.clear();
            part.missing_since = Some(now);
            raise_finding(part, DiskList, FindingSeverity::Critical, has_log);
        }
    }

    fn unidentified_disks_of_last_list(&self) -> Vec<(&PartId, &TrackedPart)> {
        let mut disks = Vec::new();
        for (id, part) in &self.record.parts {
            if part.listed_by != Some(DiskList) || !is_named_by_path(id, part) {
                continue;
            }
            // A disk that the last list has missed is counted already, possibly under its new name.
            if part.missing_since.is_some() || self.missed_once.contains(&(DiskList, id.clone())) {
                continue;
            }
            disks.push((id, part));
        }
        disks
    }
}
