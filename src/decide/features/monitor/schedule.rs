//! When each source of a node is read.
//!
//! Reads fall on a grid whose offset follows from the node's name. So the nodes of a cluster are spread evenly over the
//! interval, and a slow answer does not push later reads back.

use std::time::Duration;

use pitlane_model::in_band::InBandObstacle;
use pitlane_model::monitor::reading::MonitorSource;
use pitlane_model::monitor::rules::MonitorRules;
use pitlane_model::seen::PortError;
use pitlane_model::time::Period;
use sha2::{Digest as _, Sha256};

use super::NodeRead;
use super::node::NodeMonitor;

/// The slow sources are read this many times as often while they show a fault or a case waits for them.
pub(super) const CLOSE_WATCH_FACTOR: u32 = 6;
/// How long a BMC's log and summary wait for each other. Read in turn, they tell a fault in the right order; after this
/// time one of them hangs, and must not hold up the other.
const BMC_TURN_WAIT_MAX: Duration = Duration::from_secs(10);
/// Reads of a node pause while this many of its episodes wait for the store. The BMC's log keeps what happens meanwhile.
const OUTBOX_MAX: usize = 1000;

#[derive(Debug, Default)]
pub(super) struct ReadTimer {
    started: Option<Duration>,
    is_running: bool,
    /// A read is wanted from this time on, whatever the interval.
    requested: Option<Duration>,
    failure: Option<ReadFailure>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ReadFailure {
    NoSuchSource,
    RefusedOnce,
    RefusedRepeatedly,
    Other,
}

impl ReadTimer {
    pub(super) fn is_due(&self, elapsed: Duration, interval: Duration, seed: u64) -> bool {
        let interval_ms = interval.as_millis().max(1);
        let slot = |at: Duration| (at.as_millis() + u128::from(seed) % interval_ms) / interval_ms;
        !self.is_running
            && (self.requested.is_some_and(|at| at <= elapsed)
                || self.started.is_none_or(|started| slot(elapsed) > slot(started)))
    }

    /// Slows down for a source that does not exist, and for a refused login, which a BMC answers with a lockout if it
    /// is repeated too often.
    pub(super) fn interval_after_failures(&self, interval: Duration) -> Duration {
        match self.failure {
            Some(ReadFailure::NoSuchSource) => interval.saturating_mul(10),
            Some(ReadFailure::RefusedRepeatedly) => interval.saturating_mul(5),
            _ => interval,
        }
    }

    /// A read that is running does not satisfy the request.
    pub(super) fn request_at(&mut self, at: Duration) {
        self.requested = Some(self.requested.map_or(at, |earlier| earlier.min(at)));
    }

    pub(super) fn retry_if_failed(&mut self, elapsed: Duration) {
        if self.failure.is_some() {
            self.request_at(elapsed);
        }
    }

    pub(super) fn record_start(&mut self, elapsed: Duration) {
        self.started = Some(elapsed);
        self.is_running = true;
        self.requested = None;
    }

    pub(super) fn record_finish(&mut self, failure: Option<&PortError>) {
        let was_refused = matches!(self.failure, Some(ReadFailure::RefusedOnce | ReadFailure::RefusedRepeatedly));
        self.is_running = false;
        self.failure = failure.map(|why| match why {
            PortError::NotFound(_) | PortError::NotConfigured(_) => ReadFailure::NoSuchSource,
            PortError::InBand(obstacle, _) if obstacle.is_lack_of_setup() => ReadFailure::NoSuchSource,
            PortError::Refused(_) | PortError::InBand(InBandObstacle::AccessRefused, _) => {
                if was_refused {
                    ReadFailure::RefusedRepeatedly
                } else {
                    ReadFailure::RefusedOnce
                }
            }
            _ => ReadFailure::Other,
        });
    }

    pub(super) fn is_running(&self) -> bool {
        self.is_running
    }

    /// Whether an answer is still to come that is newer than the last request.
    pub(super) fn is_answer_pending(&self) -> bool {
        self.is_running || self.requested.is_some() || self.started.is_none()
    }

    pub(super) fn has_failed(&self) -> bool {
        self.failure.is_some()
    }

    fn has_just_started(&self, elapsed: Duration) -> bool {
        self.is_running && self.started.is_some_and(|started| elapsed.saturating_sub(started) < BMC_TURN_WAIT_MAX)
    }
}

impl NodeMonitor {
    /// Starts a due read of any source but SMART.
    pub(super) fn start_due_read(&mut self, elapsed: Duration) -> Option<NodeRead> {
        use MonitorSource::{BmcDetails, BmcEventLog, BmcSummary, DiskList, ZfsPools};
        let is_due = |source: &MonitorSource| self.is_source_due(*source, elapsed);
        let source = [BmcEventLog, BmcSummary, DiskList, ZfsPools, BmcDetails].into_iter().find(is_due)?;
        self.timers.entry(source).or_default().record_start(elapsed);
        Some(match source {
            BmcEventLog => NodeRead::BmcEventLog(self.record.log.as_ref().map(|log| log.position.clone())),
            BmcSummary => NodeRead::BmcSummary,
            DiskList => NodeRead::DiskList,
            ZfsPools => NodeRead::ZfsPools,
            _ => NodeRead::BmcDetails,
        })
    }

    pub(super) fn may_read_source(&self, source: MonitorSource) -> bool {
        let needs_running_node = !source.is_from_bmc() || self.is_read_in_band();
        self.is_source_enabled(source)
            && (self.is_online || !needs_running_node)
            && self.record.outbox.len() < OUTBOX_MAX
    }

    fn is_source_due(&self, source: MonitorSource, elapsed: Duration) -> bool {
        let is_busy = |other| self.timers.get(&other).is_some_and(|timer| timer.has_just_started(elapsed));
        let waits_for_its_turn = match source {
            MonitorSource::BmcEventLog => is_busy(MonitorSource::BmcSummary),
            MonitorSource::BmcSummary => is_busy(MonitorSource::BmcEventLog),
            MonitorSource::BmcDetails => is_busy(MonitorSource::BmcSummary) || is_busy(MonitorSource::BmcEventLog),
            _ => false,
        };
        let is_due = |timer: &ReadTimer| timer.is_due(elapsed, self.read_interval(source, timer), self.schedule_seed);
        self.may_read_source(source) && !waits_for_its_turn && self.timers.get(&source).is_none_or(is_due)
    }

    fn read_interval(&self, source: MonitorSource, timer: &ReadTimer) -> Duration {
        let rules = &self.rules;
        let is_awaited = self.waiting_phase.is_some();
        let has_old_helper = self.hardware.in_band_obstacle == Some(InBandObstacle::OldHelper);
        match source {
            MonitorSource::BmcDetails if timer.failure == Some(ReadFailure::NoSuchSource) => rules.details_every.0,
            // A fault is steady only if readings show it for that long, and not one that was taken as the BMC started.
            MonitorSource::BmcDetails if is_awaited && self.has_fault_in_details => rules.poll_every.0 / 2,
            MonitorSource::BmcDetails if is_awaited || self.has_fault_in_details || timer.has_failed() => {
                rules.details_every.0 / CLOSE_WATCH_FACTOR
            }
            MonitorSource::BmcDetails => rules.details_every.0,
            // An old helper writes a line to its node's journal for each request that it does not know.
            MonitorSource::BmcSummary if has_old_helper => timer.interval_after_failures(rules.poll_every.0),
            // Every BMC has a summary, so "not found" is a passing answer of one that is starting.
            MonitorSource::BmcSummary if timer.failure == Some(ReadFailure::NoSuchSource) => rules.poll_every.0,
            _ => timer.interval_after_failures(if is_awaited { rules.poll_every.0 / 2 } else { rules.poll_every.0 }),
        }
    }

    pub(super) fn request_read_at(&mut self, source: MonitorSource, at: Duration) {
        self.timers.entry(source).or_default().request_at(at);
    }

    /// Asks for the BMC's details, but not more than once in a poll interval, however often a part flaps.
    pub(super) fn request_details(&mut self, elapsed: Duration) {
        let timer = self.timers.entry(MonitorSource::BmcDetails).or_default();
        if timer.failure != Some(ReadFailure::NoSuchSource) {
            timer.request_at(timer.started.map_or(elapsed, |started| elapsed.max(started + self.rules.poll_every.0)));
        }
    }

    pub(super) fn request_all_reads(&mut self, elapsed: Duration) {
        let disks = self.disks.values_mut().map(|disk| &mut disk.timer);
        self.timers.values_mut().chain(disks).for_each(|timer| timer.request_at(elapsed));
    }

    pub(super) fn retry_failed_reads(&mut self, elapsed: Duration) {
        let disks = self.disks.values_mut().map(|disk| &mut disk.timer);
        self.timers.values_mut().chain(disks).for_each(|timer| timer.retry_if_failed(elapsed));
    }
}

/// Allows for one missed read and a slow answer.
pub(super) fn max_reading_age(rules: &MonitorRules, source: MonitorSource) -> Period {
    let (interval, answer_time) = match source {
        MonitorSource::Smart => (rules.smart_every, Period::mins(5)),
        MonitorSource::BmcDetails => (rules.details_every, Period::mins(15)),
        _ => (rules.poll_every, Period::mins(2)),
    };
    Period(interval.0.saturating_mul(2).saturating_add(answer_time.0))
}

pub(super) fn seed_from_name(name: &str) -> u64 {
    Sha256::digest(name).iter().take(8).fold(0, |seed, byte| (seed << 8) | u64::from(*byte))
}
