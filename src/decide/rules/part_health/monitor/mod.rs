//! What the built-in monitor says about a faulty part.
//!
//! Every source that lists the part must be fresh, and must have been read after the event that is being checked. A disk
//! that has left the server is judged by the disk that took its place.

#[cfg(test)]
mod tests;

use pitlane_model::case::Case;
use pitlane_model::fault::FaultKey;
use pitlane_model::monitor::labels::AlertOrigin;
use pitlane_model::monitor::reading::{MonitorSource, PartClass, PartHealth, PartReading};
use pitlane_model::monitor::status::SourceStatus;
use pitlane_model::observed::{PartInventory, PartKey, PartKind, PartSource, SensorReading};
use pitlane_model::rules::SensorQuery;
use pitlane_model::seen::{PortError, Seen, UnseenReason};
use pitlane_model::time::Time;
use pitlane_model::wait::{AccessWait, ReadingSource, Wait};

use super::{PartReadingResult, SourceAnswer, checked_event, combine_answers, part_not_found_wait};
use crate::view::{
    DecisionView, Reading, baseline_inventory, find_disk_serial, has_vanished, is_same_part_name, monitor_classes_of,
};

/// The part's state according to the monitor, which is a source only for the nodes that it reads.
pub(super) fn monitor_reading(fault: &FaultKey, query: &SensorQuery, case: &Case, view: &DecisionView) -> SourceAnswer {
    match PartSearch::for_fault(fault, query, case, view) {
        Some(search) => SourceAnswer::from_result(search.read_part()),
        None => SourceAnswer::NotASource,
    }
}

/// Whether the fault is about a ZFS pool that is resilvering.
pub(crate) fn is_part_rebuilding(fault: &FaultKey, case: &Case, view: &DecisionView) -> bool {
    PartSearch::for_fault(fault, &SensorQuery::default(), case, view).is_some_and(|search| {
        let mut fresh = search.sources.iter().filter(|(_, status)| ensure_fresh(status, view.now).is_ok());
        fresh.any(|(_, status)| search.matching_parts(status).any(|part| part.is_rebuilding))
    })
}

/// Checks that a source's readings are young enough to count, and returns when they were taken.
///
/// # Errors
/// They are too old or missing. If the last read failed, its error is the reason.
pub(crate) fn ensure_fresh(status: &SourceStatus, now: Time) -> Result<Time, Wait> {
    let why = match status.read_at.map(|at| (at, Seen::known((), at).fresh_value(now, status.max_age.0).err())) {
        Some((at, None)) => return Ok(at),
        Some((_, Some(outdated))) => outdated,
        None => UnseenReason::Unknown(PortError::NotYet("the monitor's first read is not finished".to_owned())),
    };
    Err(cannot_see_monitor(status.failure.clone().map_or(why, UnseenReason::Unknown)))
}

/// Whether the node has this source, and the source can know parts of this class.
fn is_source_for_class(source: MonitorSource, status: &SourceStatus, class: PartClass) -> bool {
    let is_absent = matches!(status.failure, Some(PortError::NotFound(_) | PortError::NotConfigured(_)));
    let covers_class = match source {
        MonitorSource::DiskList | MonitorSource::Smart | MonitorSource::CephDevices => class == PartClass::Disk,
        MonitorSource::ZfsPools => class == PartClass::ZfsPool,
        MonitorSource::BmcSummary | MonitorSource::BmcEventLog => class != PartClass::ZfsPool,
        MonitorSource::BmcDetails => {
            matches!(class, PartClass::Memory | PartClass::StorageController | PartClass::Disk)
        }
    };
    covers_class && !is_absent
}

pub(crate) fn cannot_see_monitor(why: UnseenReason) -> Wait {
    AccessWait::CannotSee { source: ReadingSource::Monitor, why }.into()
}

/// One fault's part, and the monitor's sources that may be asked about it.
struct PartSearch<'a> {
    fault: &'a FaultKey,
    case: &'a Case,
    view: &'a DecisionView<'a>,
    /// `None` for a site's own class: then any part of that name is meant.
    classes: Option<&'static [PartClass]>,
    /// The fault's component and its aliases.
    names: Vec<&'a str>,
    disk_serial: Option<&'a str>,
    is_raised_by_monitor: bool,
    sources: Vec<(MonitorSource, &'a SourceStatus)>,
}

impl<'a> PartSearch<'a> {
    fn for_fault(fault: &'a FaultKey, query: &SensorQuery, case: &'a Case, view: &'a DecisionView<'a>) -> Option<Self> {
        let hardware = view.seen.hardware.get(&fault.node)?;
        let episodes = view
            .find_fault(fault)
            .if_known("faults are unknown only while no verdict can pass")
            .flatten()
            .map_or(&[][..], |fault| &fault.episodes);
        let is_raised_by_monitor =
            episodes.iter().any(|episode| AlertOrigin::of_labels(&episode.labels) == AlertOrigin::Monitor);

        let is_asked = |source: MonitorSource| {
            if source.is_from_bmc() {
                // A policy that keeps the BMC out was written for alerts that do not come from the BMC.
                (query.bmc || is_raised_by_monitor) && !case.parts.excluded_sources.contains_key(&PartSource::Bmc)
            } else {
                !case.parts.excluded_sources.contains_key(&PartSource::Proxmox)
            }
        };

        let sources = hardware.sources.iter().map(|(source, status)| (*source, status));
        let keys = || std::iter::once(fault).chain(case.aliases_of_fault(fault));
        Some(Self {
            fault,
            case,
            view,
            classes: monitor_classes_of(&fault.class),
            names: keys().map(|key| key.component.as_str()).collect(),
            disk_serial: keys().find_map(|key| find_disk_serial(key, Some(case), view.seen)),
            is_raised_by_monitor,
            sources: sources.filter(|(source, _)| is_asked(*source)).collect(),
        })
    }

    fn read_part(&self) -> PartReadingResult {
        let listing = self.sources.iter().filter(|(_, status)| self.matching_parts(status).next().is_some());
        let mut readings: Vec<_> = listing.map(|(source, status)| self.read_from_source(*source, status)).collect();
        let is_listed = !readings.is_empty();
        readings.extend(self.read_replacement_disks(is_listed));
        if readings.is_empty() {
            return self.read_unlisted_part();
        }
        combine_answers(readings.into_iter().map(SourceAnswer::from_result))
    }

    fn matching_parts(&self, status: &'a SourceStatus) -> impl Iterator<Item = &'a PartReading> {
        status.readings.parts.iter().filter(|part| self.is_part_meant(part))
    }

    fn is_part_meant(&self, part: &PartReading) -> bool {
        if self.fault.component.is_empty() {
            return self.classes.is_some_and(|classes| classes.contains(&part.class))
                && part.health != PartHealth::Absent;
        }
        let serial = part.serial.as_deref().unwrap_or(&part.name);
        let has_serial = self.disk_serial.is_some_and(|wanted| is_same_part_name(wanted, serial));
        self.classes.is_none_or(|classes| classes.contains(&part.class))
            && (self.names.iter().any(|name| is_same_part_name(name, &part.name))
                || has_serial && part.class == PartClass::Disk)
    }

    fn read_from_source(&self, source: MonitorSource, status: &'a SourceStatus) -> PartReadingResult {
        self.ensure_read_after_event(status)?;
        let readings = self.matching_parts(status).map(|part| self.judge_reading(part, source));
        let reading = combine_answers(readings.map(SourceAnswer::from_result))?;
        if !reading.good || !self.fault.component.is_empty() {
            return Ok(reading);
        }
        // The alert names no part, so the faulty one may be among those that could not be read.
        match self.matching_parts(status).find_map(|part| status.readings.unread.get(&part.class)) {
            Some(why) => Err(cannot_see_monitor(UnseenReason::Unknown(PortError::Refused(why.clone())))),
            None => Ok(good_reading("all parts of this kind read good")),
        }
    }

    fn judge_reading(&self, part: &PartReading, source: MonitorSource) -> PartReadingResult {
        match part.health {
            // A mirror to which a disk was attached is `ONLINE` long before that disk has the data.
            _ if part.is_rebuilding => Ok(SensorReading { good: false, text: part.text.clone() }),
            // The end of a fault in the log is an event of the past, and says nothing about the present.
            PartHealth::Good if source == MonitorSource::BmcEventLog => self.read_unlisted_part(),
            PartHealth::Good => Ok(good_reading(&format!("{} reads {}", part.name, part.text))),
            // Another sender may know of a fault that the part's presence does not refute.
            PartHealth::Unknown if part.is_present_unrated && self.is_raised_by_monitor => {
                Ok(good_reading(&format!("{} is present; the BMC does not rate it", part.name)))
            }
            PartHealth::Unknown => Err(part_not_found_wait(self.fault)),
            PartHealth::Warning | PartHealth::Critical | PartHealth::Absent => {
                Ok(SensorReading { good: false, text: part.text.clone() })
            }
        }
    }

    /// Judges a part for which no source has a reading. A fault that only the event log reported is over when that log is
    /// read again and does not report it.
    fn read_unlisted_part(&self) -> PartReadingResult {
        let classes = self.classes.unwrap_or_default();
        let sources = self.sources.iter();
        let sources: Vec<_> = sources
            .filter(|(source, status)| classes.iter().any(|class| is_source_for_class(*source, status, *class)))
            .collect();

        let has_sensor = |(source, status): &&(MonitorSource, &'a SourceStatus)| {
            *source != MonitorSource::BmcEventLog && self.matching_parts(status).next().is_some()
        };
        if sources.iter().any(has_sensor) {
            return Err(part_not_found_wait(self.fault));
        }

        // A full log stays unreadable until somebody clears it, and must not hold up a fault that it never reported.
        for (_, status) in sources.iter().filter(|(source, _)| *source != MonitorSource::BmcEventLog) {
            ensure_fresh(status, self.view.now)?;
        }

        let is_complete =
            |status: &SourceStatus| classes.iter().all(|class| !status.readings.unread.contains_key(class));
        // A missing disk or pool must not pass as one that only the log knows.
        let is_from_log = self.is_raised_by_monitor
            && !classes.contains(&PartClass::Disk)
            && sources.iter().all(|(_, status)| is_complete(status));
        match sources.iter().find(|(source, _)| is_from_log && *source == MonitorSource::BmcEventLog) {
            Some((_, log)) => {
                self.ensure_read_after_event(log)?;
                Ok(good_reading("the BMC's event log reports no new fault"))
            }
            None => Err(part_not_found_wait(self.fault)),
        }
    }

    /// Judges the new disks, if the faulty disk was one that Proxmox listed and is gone.
    fn read_replacement_disks(&self, is_part_listed: bool) -> Option<PartReadingResult> {
        let list = self.find_source(MonitorSource::DiskList)?;
        let smart = self.find_source(MonitorSource::Smart)?;
        let before = baseline_inventory(self.case, PartSource::Proxmox)?;
        let is_still_listed = self.matching_parts(list).next().is_some();
        if is_still_listed {
            return None;
        }

        let old_disk = self.disk_serial.and_then(|serial| before.find_disk(serial)).map(|(key, _)| key);
        // A disk that vanished before its case was opened is in no list, once the monitor has seen its successor.
        let is_about_disk = self.classes.is_some_and(|classes| classes.contains(&PartClass::Disk));
        let is_forgotten_disk = is_about_disk && self.is_raised_by_monitor && !is_part_listed;
        if old_disk.is_none() && !is_forgotten_disk {
            return None;
        }

        if let Err(wait) = self.ensure_read_after_event(list) {
            return Some(Err(wait));
        }
        let new_disks: Vec<_> = list.readings.parts.iter().filter(|disk| is_new_disk(disk, before)).collect();
        if !new_disks.is_empty() {
            return Some(self.read_new_disks(&new_disks, smart));
        }

        // A forgotten disk without a successor is judged like any part that no source lists.
        let old_disk = old_disk?;
        // No new disk is listed. That is fine only if an operator has accepted the loss of the disk or of its OSDs.
        let parts = &self.case.parts;
        let is_loss_accepted = parts.accepted.contains_key(old_disk) || parts.osds_given_up.is_some();
        if is_loss_accepted {
            return Some(Ok(good_reading("the disk was removed on purpose")));
        }
        Some(Ok(SensorReading { good: false, text: "that the disk is gone, and no new disk is listed".to_owned() }))
    }

    /// Any of them may be the replacement, so a good one does not make up for one without a reading.
    fn read_new_disks(&self, disks: &[&PartReading], smart: &SourceStatus) -> PartReadingResult {
        let mut answers = Vec::new();
        for disk in disks {
            answers.push(SourceAnswer::Reading(self.read_new_disk(disk, smart)?));
        }
        combine_answers(answers.into_iter())
    }

    fn read_new_disk(&self, disk: &PartReading, smart: &SourceStatus) -> PartReadingResult {
        self.ensure_read_after_event(smart)?;
        let Some(reading) = smart.readings.parts.iter().find(|reading| reading.name == disk.name) else {
            let why = PortError::NotYet(format!("the SMART data of the new disk {} is not read yet", disk.name));
            return Err(cannot_see_monitor(UnseenReason::Unknown(why)));
        };
        self.judge_reading(reading, MonitorSource::Smart)
    }

    fn find_source(&self, wanted: MonitorSource) -> Option<&'a SourceStatus> {
        self.sources.iter().find(|(source, _)| *source == wanted).map(|(_, status)| *status)
    }

    fn ensure_read_after_event(&self, status: &SourceStatus) -> Result<(), Wait> {
        let read_at = ensure_fresh(status, self.view.now)?;
        let (since, event) = checked_event(self.fault, self.case, self.view);
        if Some(read_at) >= since {
            return Ok(());
        }
        let outdated = || PortError::NotYet(format!("the monitor's last reading is from before {event}"));
        Err(cannot_see_monitor(UnseenReason::Unknown(status.failure.clone().unwrap_or_else(outdated))))
    }
}

fn is_new_disk(disk: &PartReading, before: &PartInventory) -> bool {
    let is_recorded_by_name = before.parts.contains_key(&PartKey::new(PartKind::Disk, disk.name.as_str()));
    let is_recorded_by_wwn = disk.identity.has_shared_serial
        && disk.identity.wwn.is_some()
        && before.parts.values().any(|old| old.identity.wwn == disk.identity.wwn);
    !(has_vanished(disk) || is_recorded_by_name || is_recorded_by_wwn)
}

fn good_reading(text: &str) -> SensorReading {
    SensorReading { good: true, text: text.to_owned() }
}
