//! Parses the migration logs of Proxmox 7 to 9. What cannot be parsed is not measured.
//!
//! Pitfalls, all seen in real logs: the rate in a progress line counts zero pages, which are never sent (a stream
//! limited to 8 MiB/s shows 532 MiB/s); the "average migration speed" is the guest's whole memory over time, not what
//! was sent; a network cut of 40 s shows only as a gap between two lines; timestamps are whole seconds without a time
//! zone; the duration in the last line includes the wait for the guest's lock.

use std::collections::BTreeMap;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestKind, PveTask, TaskLog, parse_migration_target};
use pitlane_model::rates::{MeasuredMigration, MeasuredTransfer, TransferProgress};
use pitlane_model::time::Time;

use super::log_values::{parse_duration_secs, parse_size_bytes_and_rest, split_timestamp_secs_and_rest};
use crate::view::ConversionResult;

/// Progress is logged every second. A gap longer than this is a stall, and is left out of the rate.
const STALL_SECS: i64 = 5;
/// Timestamps are whole seconds, so a shorter transfer gives no usable rate.
const FLOW_SECS_MIN: i64 = 3;
/// The current rate is taken from this many progress lines, because their amounts are rounded to a tenth of a GiB.
const RECENT_LINES: usize = 11;
/// No migration takes this long; a larger difference means that the clock was changed.
const MIGRATION_SECS_MAX: i64 = 7 * 24 * 3600;

/// Parses the log of a task that ended at `ended`. [`MeasuredMigration::dirty`] is set only if QEMU logged it. QEMU
/// does so when the guest rewrites memory faster than it is sent.
///
/// Returns `None` if the migration failed or the log is not a migration's.
pub(crate) fn parse_migration_log(task: &PveTask, ended: Time, log: &TaskLog) -> Option<MeasuredMigration> {
    LogParser::from_log(log).into_measurement(task, ended, log.cut)
}

/// Parses the log of a running migration. Returns `None` if it names no amount.
pub fn parse_transfer_progress(log: &TaskLog) -> Option<TransferProgress> {
    let reading = LogParser::from_log(log);
    if let Some(&(_, sent_bytes)) = reading.flow.last() {
        let recent = &reading.flow[reading.flow.len().saturating_sub(RECENT_LINES)..];
        let bytes_per_sec = bytes_per_second_without_stalls(recent);
        return Some(TransferProgress { is_disk: false, sent_bytes, bytes_per_sec });
    }

    let &(sent_bytes, secs) = reading.drives.get(reading.current_drive.as_ref()?)?;
    let bytes_per_sec = bytes_per_second(sent_bytes, i64::try_from(secs).into_option()?);
    Some(TransferProgress { is_disk: true, sent_bytes, bytes_per_sec })
}

#[derive(Default)]
struct LogParser {
    to: Option<NodeName>,
    first: Option<i64>,
    finished: Option<i64>,
    failed: bool,
    /// The timestamp and the bytes of memory sent: at the start, at each progress line and at the end.
    flow: Vec<(i64, u64)>,
    completed: Option<i64>,
    /// When the mirrors of local disks had ended. Proxmox resumes the VM only after that.
    mirrors_ended: Option<i64>,
    live: bool,
    shut_down: Option<i64>,
    /// Whether disks were copied by a method whose duration is not logged.
    copied: bool,
    /// For each drive, the bytes and seconds in its last progress line.
    drives: BTreeMap<String, (u64, u64)>,
    current_drive: Option<String>,
    dirty: Vec<u64>,
    downtime_ms: Option<u64>,
}

impl LogParser {
    fn from_log(log: &TaskLog) -> Self {
        let mut reading = Self::default();
        for line in &log.lines {
            let (at, text) = split_timestamp_secs_and_rest(line);
            reading.parse_line(at, text);
        }
        reading
    }

    fn parse_line(&mut self, timestamp_secs: Option<i64>, text: &str) {
        self.first = self.first.or(timestamp_secs);
        if text.starts_with("starting migration of ") {
            self.to = parse_migration_target(text);
        } else if text.starts_with("starting online/live migration") {
            self.live = true;
        } else if text.starts_with("start migrate command") {
            self.flow.extend(timestamp_secs.map(|timestamp_secs| (timestamp_secs, 0)));
        } else if let Some(rest) = text.strip_prefix("migration active, transferred ") {
            self.parse_memory_progress(timestamp_secs, rest);
        } else if let Some(rest) = text.strip_prefix("migration completed, transferred ") {
            self.flow.extend(timestamp_secs.zip(parse_size_bytes_and_rest(rest).map(|(sent, _)| sent)));
        } else if let Some(rest) = text.strip_prefix("average migration speed: ") {
            self.downtime_ms = rest.split_once("downtime ").and_then(|(_, rest)| parse_millis(rest));
            self.completed = self.completed.or(timestamp_secs);
        } else if text.starts_with("migration status: completed") {
            self.completed = self.completed.or(timestamp_secs);
        } else if text.starts_with("stopping NBD storage migration server") {
            self.mirrors_ended = timestamp_secs;
        } else if text.starts_with("shutdown CT") {
            self.shut_down = timestamp_secs;
        } else if text.starts_with("copying local disk images") || text.starts_with("found local volume") {
            self.copied = true;
        } else if text.starts_with("migration finished successfully") {
            self.finished = timestamp_secs;
        } else if text.starts_with("ERROR:") || text.starts_with("TASK ERROR") {
            self.failed = true;
        } else if let Some((drive, rest)) = text.split_once(": transferred ") {
            self.parse_mirror_progress(drive, rest);
        }
    }

    fn parse_memory_progress(&mut self, timestamp_secs: Option<i64>, progress_text: &str) {
        self.flow.extend(timestamp_secs.zip(parse_size_bytes_and_rest(progress_text).map(|(sent, _)| sent)));
        if let Some((_, progress_text)) = progress_text.split_once("VM dirties lots of memory: ") {
            self.dirty.extend(parse_size_bytes_and_rest(progress_text).map(|(rate, _)| rate));
        }
    }

    /// Parses a line like `drive-scsi0: transferred 1.1 GiB of 32.0 GiB (3.44%) in 5s`, which has no timestamp.
    fn parse_mirror_progress(&mut self, drive: &str, progress_text: &str) {
        let sent = parse_size_bytes_and_rest(progress_text).map(|(sent, _)| sent);
        let secs = progress_text.rsplit_once(" in ").and_then(|(_, progress_text)| parse_duration_secs(progress_text));
        if let (true, Some(sent), Some(secs)) = (drive.len() < 64, sent, secs) {
            self.drives.insert(drive.to_owned(), (sent, secs));
            self.current_drive = Some(drive.to_owned());
        }
    }

    fn into_measurement(mut self, task: &PveTask, ended: Time, is_log_truncated: bool) -> Option<MeasuredMigration> {
        if self.failed {
            return None;
        }
        let finished = self.finished?;
        let total_ms = millis_between(self.first?, finished)?;

        let memory = self.memory_transfer().filter(|sent| sent.millis <= total_ms);
        // A truncated log lacks lines in the middle, which may include a drive's last progress line.
        let disks = if is_log_truncated { None } else { self.disk_transfer() };

        // The fixed overhead is the total time minus the time of the transfers. It can be computed only if the duration
        // of every transfer is known.
        let is_memory_untimed = self.live && memory.is_none();
        let is_disk_untimed = self.copied || (!self.drives.is_empty() && disks.is_none());
        let transfer_ms = [memory, disks].into_iter().flatten().fold(0u64, |sum, sent| sum.saturating_add(sent.millis));
        let fixed_ms = if is_memory_untimed || is_disk_untimed { None } else { total_ms.checked_sub(transfer_ms) };

        self.dirty.sort_unstable();
        let median_dirty_rate = self.dirty.get(self.dirty.len() / 2).copied();

        Some(MeasuredMigration {
            task: task.upid.clone(),
            guest: task.guest?,
            kind: if task.kind == "vzmigrate" { GuestKind::Lxc } else { GuestKind::Qemu },
            from: task.node.clone(),
            started: task.started,
            ended,
            ran: self.live || self.shut_down.is_some(),
            memory,
            disks,
            dirty: median_dirty_rate,
            downtime_ms: match self.shut_down {
                Some(down) => millis_between(down, finished),
                None => self.pause_of_vm_ms(),
            },
            fixed_ms,
            to: self.to?,
        })
    }

    /// QEMU's downtime ends when the memory has arrived, but the VM stands still until Proxmox resumes it. No line has that
    /// moment, so this is a lower bound.
    fn pause_of_vm_ms(&self) -> Option<u64> {
        let after_memory_ms = self.completed.zip(self.mirrors_ended).and_then(|(from, to)| millis_between(from, to));
        Some(self.downtime_ms?.saturating_add(after_memory_ms.unwrap_or(0)))
    }

    fn memory_transfer(&self) -> Option<MeasuredTransfer> {
        let (start, _) = *self.flow.first().filter(|(_, sent)| *sent == 0)?;
        let (last, bytes) = *self.flow.last()?;
        let millis = millis_between(start, self.completed.unwrap_or(last))?;
        // The last interval ends within a second and is imprecise, so use it only if the others give no rate.
        let (_, whole) = self.flow.split_last()?;
        let rate = bytes_per_second_without_stalls(whole).or_else(|| bytes_per_second_without_stalls(&self.flow));
        Some(MeasuredTransfer { bytes, millis, rate })
    }

    /// The total transfer of all drives. Their times add up, because drives are copied one after the other.
    fn disk_transfer(&self) -> Option<MeasuredTransfer> {
        let mut sum = (0_u64, 0_u64);
        for (bytes, secs) in self.drives.values() {
            sum = (sum.0.checked_add(*bytes)?, sum.1.checked_add(*secs)?);
        }
        let (bytes, secs) = sum;
        let rate = bytes_per_second(bytes, i64::try_from(secs).into_option()?);
        (!self.drives.is_empty()).then_some(MeasuredTransfer { bytes, millis: secs.checked_mul(1000)?, rate })
    }
}

/// Bytes per second over the intervals that were not stalls.
fn bytes_per_second_without_stalls(timestamped_bytes_sent: &[(i64, u64)]) -> Option<u64> {
    let steps = timestamped_bytes_sent
        .windows(2)
        .map(|pair| (pair[1].0.saturating_sub(pair[0].0), pair[1].1.checked_sub(pair[0].1)));
    let flowing = steps.filter(|(secs, more)| (0..=STALL_SECS).contains(secs) && more.is_some());
    let (secs, sent) = flowing.fold((0, 0_u64), |(s, b), (secs, more)| (s + secs, b.saturating_add(more.unwrap_or(0))));
    bytes_per_second(sent, secs)
}

fn parse_millis(text: &str) -> Option<u64> {
    text.split_once(" ms")?.0.parse().into_option()
}

/// The milliseconds between two timestamps; `None` if the difference is negative or implausibly large.
fn millis_between(start_secs: i64, end_secs: i64) -> Option<u64> {
    let secs = end_secs.checked_sub(start_secs).filter(|secs| (0..=MIGRATION_SECS_MAX).contains(secs))?;
    Some(u64::try_from(secs).into_option()? * 1000)
}

fn bytes_per_second(bytes: u64, secs: i64) -> Option<u64> {
    let rate = bytes / u64::try_from(secs).into_option().filter(|_| secs >= FLOW_SECS_MIN)?;
    (rate > 0).then_some(rate)
}
