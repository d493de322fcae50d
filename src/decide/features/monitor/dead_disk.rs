//! Finds the disks that have died and are still listed: they stop answering, lose their capacity, or come back under
//! another serial number.

use std::time::Duration;

use pitlane_model::monitor::reading::{MonitorSource, PartClass, PartHealth, PartReading};
use pitlane_model::monitor::record::{PartId, TrackedPart};
use pitlane_model::seen::PortError;
use pitlane_model::time::{Time, age_at};

use super::condition::is_excused;
use super::node::NodeMonitor;
use super::readings::part_id;
use super::{MonitorTime, ReadStart};

/// A busy disk or a bus reset can fail one read or two.
const FAILED_READS_FOR_FAULT: u32 = 3;
/// A call that timed out is not sent again for five minutes, so this covers three real attempts.
const FAILED_CALLS_FOR: Duration = Duration::from_secs(900);
/// An SSD whose firmware cannot start shows a few megabytes, or none.
const WORKING_SIZE_MIN: u64 = 1 << 30;
/// A spare of half the size is a plausible replacement; one of a quarter is not.
const SIZE_RATIO_MAX: u64 = 3;

/// The consecutive reads in which a disk looked dead.
#[derive(Clone, Copy)]
pub(super) struct FailedReads {
    since: Time,
    count: u32,
}

impl NodeMonitor {
    /// Makes the SMART reading critical if the disk once worked, and has looked dead for several reads.
    pub(super) fn judge_dead_disk(&mut self, reading: &mut PartReading, start: ReadStart, time: MonitorTime) {
        let is_expected = is_excused(start.condition.max(self.condition), PartClass::Disk);
        let Some(part) = self.record.parts.get_mut(&part_id(reading)) else { return };
        let Some(disk) = self.disks.get_mut(&reading.name) else { return };

        let has_data = reading.health != PartHealth::Unknown;
        // Without a serial number or a WWN, the name may be that of another disk after a reboot.
        let is_identified = reading.serial.is_some() || reading.identity.wwn.is_some();
        if has_data && is_identified && !is_without_capacity(reading) {
            part.disk.has_had_smart = true;
            part.disk.is_remnant = false;
        }

        let has_lost_capacity = is_without_capacity(reading) && part.disk.size_bytes.is_some();
        let may_be_caused_by_disk = matches!(disk.failure, None | Some(PortError::TooSlow(_) | PortError::Refused(_)));
        let is_silent = !has_data && !reading.disk.is_smart_off && may_be_caused_by_disk;
        let looks_dead = part.disk.has_had_smart && (is_silent || has_lost_capacity);
        if is_expected || !looks_dead {
            disk.failed_reads = None;
            return;
        }

        // A disk without capacity may still pass its own assessment, which must not end its alert.
        if reading.health == PartHealth::Good {
            reading.health = PartHealth::Unknown;
        }

        let mut failed = disk.failed_reads.unwrap_or(FailedReads { since: start.at, count: 0 });
        failed.count = failed.count.saturating_add(1);
        disk.failed_reads = Some(failed);
        if failed.count < FAILED_READS_FOR_FAULT {
            disk.timer.request_at(time.elapsed + self.rules.poll_every.0);
            self.request_read_of_answering_disk(time.elapsed);
            return;
        }

        if has_lost_capacity {
            reading.health = PartHealth::Critical;
            reading.text = "it is still listed, but has lost its capacity".to_owned();
            return;
        }

        let is_answer_empty = disk.failure.is_none();
        let is_disk_to_blame = self.has_one_disk_failed_alone(failed.since, start.at)
            || (is_answer_empty && !self.may_smartctl_be_broken(failed.since));
        if is_disk_to_blame {
            reading.health = PartHealth::Critical;
            reading.text = "it had SMART data, and has stopped answering".to_owned();
        }
    }

    /// A node that is busy or broken fails the calls for its healthy disks too.
    fn has_one_disk_failed_alone(&self, silent_since: Time, now: Time) -> bool {
        let failing_calls = self.disks.values().filter(|disk| disk.failure.is_some()).count();
        let has_later_answer =
            self.disks.values().any(|disk| disk.failure.is_none() && disk.asked_at > Some(silent_since));
        failing_calls == 1 && has_later_answer && age_at(now, silent_since) >= FAILED_CALLS_FOR
    }

    /// Proxmox answers `UNKNOWN` also if smartctl itself fails. A node's only disk with SMART data is still accused,
    /// because nothing could clear it.
    fn may_smartctl_be_broken(&self, silent_since: Time) -> bool {
        let comparable = self.disks.values().filter(|disk| disk.has_smart_data() || disk.failed_reads.is_some());
        let has_later_data =
            self.disks.values().any(|disk| disk.has_smart_data() && disk.asked_at > Some(silent_since));
        comparable.count() > 1 && !has_later_data
    }

    fn request_read_of_answering_disk(&mut self, elapsed: Duration) {
        if let Some(disk) = self.disks.values_mut().find(|disk| disk.has_smart_data()) {
            disk.timer.request_at(elapsed);
        }
    }

    /// Lets a new disk replace one of about its size. If that one had SMART data, the new one must read good first.
    pub(super) fn admit_new_disk(&mut self, reading: &PartReading, replaceable: &[(PartId, Option<PartHealth>)]) {
        let mut predecessors = Vec::new();
        let mut needs_good_reading = false;
        // A remnant is a dead disk that is listed again under another serial number.
        let mut is_remnant = is_without_capacity(reading);
        for (id, health) in replaceable {
            let Some(old) = self.record.parts.get(id).filter(|old| !old.disk.is_remnant) else { continue };
            is_remnant |= old.disk.has_had_smart && health.is_none() && old.device == reading.device;
            if !is_far_smaller(reading, old) {
                needs_good_reading |= has_had_smart_data(old);
                predecessors.push((id.clone(), *health));
            }
        }

        let arrival = part_id(reading);
        let needs_bmc = predecessors.iter().any(|(id, _)| self.holds_bay(&id.name));
        let Some(new) = self.record.parts.get_mut(&arrival) else { return };
        new.disk.is_remnant = is_remnant;
        if needs_good_reading || needs_bmc {
            new.disk.predecessors = predecessors.into_iter().map(|(id, _)| id.name).collect();
        } else {
            self.replace_part_by_arrival(MonitorSource::DiskList, &arrival, &predecessors);
        }
    }

    /// Completes the replacement that waited for this disk to read good, unless it still waits for the BMC.
    pub(super) fn replace_predecessor(&mut self, good_disk: &PartId, elapsed: Duration) {
        if self.record.parts.get(good_disk).is_some_and(|new| self.awaits_bay(&good_disk.name, &new.disk.predecessors))
        {
            return;
        }

        let Some(part) = self.record.parts.get_mut(good_disk) else { return };
        let names = std::mem::take(&mut part.disk.predecessors);
        if names.is_empty() {
            return;
        }

        let with_listed_health = |name: &String| {
            let health = self.disks.contains_key(name).then_some(PartHealth::Unknown);
            (PartId { class: PartClass::Disk, name: name.clone() }, health)
        };
        // A spare that never read good has taken no disk's place, so it needs no replacement of its own.
        let is_failed_spare = |part: &TrackedPart| !part.disk.predecessors.is_disjoint(&names);
        let (failed_spares, predecessors): (Vec<_>, Vec<_>) = names
            .iter()
            .map(with_listed_health)
            .partition(|(id, _)| self.record.parts.get(id).is_some_and(is_failed_spare));

        for spare in failed_spares {
            self.replace_part_by_arrival(MonitorSource::DiskList, good_disk, &[spare]);
        }
        self.replace_part_by_arrival(MonitorSource::DiskList, good_disk, &predecessors);

        // The published list still shows the old disk as missing.
        self.request_read_at(MonitorSource::DiskList, elapsed);
    }
}

pub(super) fn remember_disk_size(part: &mut TrackedPart, reading: &PartReading) {
    if reading.disk.size_bytes.is_some() && !is_without_capacity(reading) {
        part.disk.size_bytes = reading.disk.size_bytes;
    }
}

pub(super) fn has_had_smart_data(part: &TrackedPart) -> bool {
    part.disk.has_had_smart || !part.counters.is_empty()
}

fn is_without_capacity(reading: &PartReading) -> bool {
    reading.disk.size_bytes.is_some_and(|size| size < WORKING_SIZE_MIN)
}

fn is_far_smaller(new: &PartReading, old: &TrackedPart) -> bool {
    let sizes = new.disk.size_bytes.zip(old.disk.size_bytes);
    is_without_capacity(new) || sizes.is_some_and(|(new, old)| new < old / SIZE_RATIO_MAX)
}
