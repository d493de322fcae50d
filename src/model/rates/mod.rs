//! Migration speeds in this cluster: measurements of single migrations, and the figures derived from them.
//!
//! Each figure records whether it was measured or is a documented default. The figures must never decide whether
//! something is safe. The only effect of a wrong figure must be a wrong forecast.

mod summary;
#[cfg(test)]
mod tests;
mod transfer_progress;

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
pub use transfer_progress::TransferProgress;

use super::ids::{GuestId, NodeName, Upid};
use super::observed::GuestKind;
use super::time::{Time, age_at};
use crate::message::{Message, ToMessage, display_as_message, message};

/// One successful migration, measured from its task log. Values that the log does not contain are `None`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MeasuredMigration {
    /// Identifies the measurement, so that a log that is read again is not counted twice.
    pub task: Upid,
    pub guest: GuestId,
    pub kind: GuestKind,
    pub from: NodeName,
    pub to: NodeName,
    pub started: Time,
    pub ended: Time,
    /// The guest was running, so it migrated live or, as a container, with a restart.
    pub ran: bool,
    pub memory: Option<MeasuredTransfer>,
    pub disks: Option<MeasuredTransfer>,
    /// Bytes per second at which the guest dirtied its memory. QEMU logs this only if it is high.
    pub dirty: Option<u64>,
    /// The guest's downtime in milliseconds; for a container, from its shutdown to its start.
    pub downtime_ms: Option<u64>,
    /// Milliseconds spent on anything but the transfer: checks, starting the target and switching over.
    pub fixed_ms: Option<u64>,
}

/// The network transfer of a guest's memory or disks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MeasuredTransfer {
    /// The bytes actually sent. Zero pages are skipped, so this is less than the guest's memory.
    pub bytes: u64,
    /// The duration in milliseconds, including stalls.
    pub millis: u64,
    /// Bytes per second, excluding network stalls; `None` if the transfer was too short to tell.
    pub rate: Option<u64>,
}

/// A value and the number of migrations it is based on. If that is 0, the value is a default.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RateEstimate {
    pub value: u64,
    pub rests_on: u32,
}

impl RateEstimate {
    pub(crate) const fn from_unmeasured_default(value: u64) -> Self {
        Self { value, rests_on: 0 }
    }
}

/// How fast guests move in one cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MigrationRates {
    /// Bytes per second of a single migration that no other one slows down.
    pub stream: RateEstimate,
    /// The network limit of each source node in bytes per second: the combined rate of migrations that slowed each
    /// other down. Without an entry, no limit was observed and the configured value applies.
    pub wires: BTreeMap<NodeName, RateEstimate>,
    /// The observed total rate of the migrations that leave one node together, in bytes per second. The network may be
    /// able to carry more.
    pub carried: Option<RateEstimate>,
    /// Bytes per second at which local disks are copied.
    pub disk: RateEstimate,
    /// Bytes per second at which a typical guest dirties its memory.
    pub dirty: RateEstimate,
    /// The dirty rates of the guests that were measured individually.
    pub dirties: BTreeMap<GuestId, u64>,
    /// The downtime of a live migration in milliseconds.
    pub downtime_ms: RateEstimate,
    /// The fixed overhead of a live migration in milliseconds.
    pub setup_ms: RateEstimate,
    /// The fixed overhead of a container's restart migration in milliseconds.
    pub restart_ms: RateEstimate,
    /// The fixed overhead of an offline migration in milliseconds.
    pub offline_ms: RateEstimate,
    /// The number of migrations on which these figures are based.
    pub migrations: u32,
    /// The maximum age of those migrations in days. Older ones say little about the current network.
    pub window_days: u32,
}

/// The default rate of one migration: 500 MiB/s, which is what one SSH stream carries when encrypted on one core of a
/// typical server. A plan uses the network's rate if that is lower.
pub const STREAM_DEFAULT: u64 = 500 << 20;
/// The payload rate of Gigabit Ethernet, 112 MiB/s, assumed for an unknown network. It is the slowest network on which
/// Proxmox is run, so the first forecast errs on the long side.
pub const WIRE_DEFAULT: u64 = 112 << 20;
/// The default rate for copying local disks: 200 MiB/s, the sequential write rate of an ordinary disk. On a 10 Gbit/s
/// network, the disk is the bottleneck.
const DISK_DEFAULT: u64 = 200 << 20;
/// The default rate at which a guest dirties its memory. An idle Linux guest dirties a few MiB per second, which
/// changes a forecast by only a few per cent.
const DIRTY_DEFAULT: u64 = 4 << 20;
/// Proxmox's initial downtime limit (`migrate_downtime`).
const DOWNTIME_MS_DEFAULT: u64 = 100;
/// The default overhead of a live migration. On a real Proxmox 9.2.11 it was 4 s before the first byte and 3 s after
/// the last.
const SETUP_MS_DEFAULT: u64 = 7_000;
/// The time for a container to shut down cleanly and boot again.
const RESTART_MS_DEFAULT: u64 = 30_000;
/// The default overhead of an offline migration, as measured on a real Proxmox 9.2.11.
const OFFLINE_MS_DEFAULT: u64 = 3_000;
/// The seconds that a drain spends without moving a guest. They cover a few turns and the time that HA takes to react.
const DRAIN_OVERHEAD_SECS: u64 = 35;
/// The measurement window that is reported while nothing has been measured.
const WINDOW_DAYS: u32 = 30;
/// The number of measurements that are kept: a few drains of a large node, or years of small ones.
pub const MEASURED_MAX: usize = 500;

impl Default for MigrationRates {
    /// The default figures, used until something is measured.
    fn default() -> Self {
        Self {
            stream: RateEstimate::from_unmeasured_default(STREAM_DEFAULT),
            wires: BTreeMap::new(),
            carried: None,
            disk: RateEstimate::from_unmeasured_default(DISK_DEFAULT),
            dirty: RateEstimate::from_unmeasured_default(DIRTY_DEFAULT),
            dirties: BTreeMap::new(),
            downtime_ms: RateEstimate::from_unmeasured_default(DOWNTIME_MS_DEFAULT),
            setup_ms: RateEstimate::from_unmeasured_default(SETUP_MS_DEFAULT),
            restart_ms: RateEstimate::from_unmeasured_default(RESTART_MS_DEFAULT),
            offline_ms: RateEstimate::from_unmeasured_default(OFFLINE_MS_DEFAULT),
            migrations: 0,
            window_days: WINDOW_DAYS,
        }
    }
}

impl MigrationRates {
    /// Derives the figures from the measurements, weighted by their age at `now`.
    pub fn from_measurements(measurements: &[MeasuredMigration], now: Time) -> Self {
        summary::compute_rates(measurements, now)
    }

    /// The observed limit of this node's outgoing migrations in bytes per second, if one was reached.
    pub(crate) fn observed_outgoing_bytes_per_sec(&self, source: &NodeName) -> Option<RateEstimate> {
        self.wires.get(source).copied()
    }

    /// A node's network bandwidth in bytes per second, in each direction.
    ///
    /// The node's measured limit is preferred, then the configured value. The next choice is another node's limit,
    /// because all nodes share one network.
    ///
    /// If none of these is known, the result is the highest rate seen plus the rate of one migration, and at least
    /// `WIRE_DEFAULT`. The addition lets plans try one more parallel migration.
    pub fn network_bytes_per_sec(&self, node: &NodeName, configured_bytes_per_sec: Option<u64>) -> u64 {
        let measured = self.observed_outgoing_bytes_per_sec(node).map(|wire| wire.value);
        let others = || self.wires.values().map(|wire| wire.value).max();
        let seen = self.carried.map_or(0, |carried| carried.value.saturating_add(self.stream.value));
        measured.or(configured_bytes_per_sec).or_else(others).unwrap_or(seen.max(WIRE_DEFAULT))
    }

    /// Bytes per second at which this guest dirties its memory.
    pub fn dirty_bytes_per_sec(&self, guest: GuestId) -> u64 {
        self.dirties.get(&guest).copied().unwrap_or(self.dirty.value)
    }

    /// The forecast in seconds for moves that the planner predicts to take `predicted_secs`. The prediction is padded
    /// until enough migrations have been measured.
    pub fn padded_forecast_secs(&self, predicted_secs: f64) -> u64 {
        let secs = predicted_secs.ceil() as u64;
        match usize::try_from(self.migrations) {
            Ok(few) if few < summary::TRUSTED_MIN => secs.saturating_add(DRAIN_OVERHEAD_SECS),
            _ => secs,
        }
    }

    pub fn forecast_basis(&self) -> ForecastBasis {
        match self.migrations {
            0 => ForecastBasis::Default,
            migrations => ForecastBasis::Measured { migrations, days: self.window_days },
        }
    }
}

/// How long a drain is expected to take, and the basis of that estimate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrainForecast {
    /// Seconds from the start of the first migration until the node is empty.
    pub secs: u64,
    /// The assumed rate of one migration in bytes per second.
    pub stream: u64,
    pub basis: ForecastBasis,
}

/// What a forecast is based on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "from")]
pub enum ForecastBasis {
    /// Nothing was measured yet.
    Default,
    Measured {
        migrations: u32,
        days: u32,
    },
}

impl DrainForecast {
    /// What a forecast without measurements assumes.
    pub fn describe_guess(&self) -> String {
        if self.stream == WIRE_DEFAULT {
            return "a guess that assumes 1 Gbit/s".to_owned();
        }
        format!("a guess that assumes {}", BytesPerSecond(self.stream))
    }
}

impl fmt::Display for DrainForecast {
    /// Formats the forecast, for example: `about 14 min; from 37 migrations of the last 30 days, 1.1 GiB/s a stream`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "about {}", RoundedSeconds(self.secs))?;
        let stream = BytesPerSecond(self.stream);
        match self.basis {
            ForecastBasis::Default => write!(f, " ({})", self.describe_guess()),
            ForecastBasis::Measured { migrations: 1, days } => {
                write!(f, "; from one migration of the last {days} days, {stream} a stream")
            }
            ForecastBasis::Measured { migrations, days } => {
                write!(f, "; from {migrations} migrations of the last {days} days, {stream} a stream")
            }
        }
    }
}

/// The planned and the actual duration of a drain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrainTimes {
    /// When maintenance mode and noout were in place, so that migrations could begin.
    pub since: Time,
    /// When the node was first seen empty.
    pub until: Option<Time>,
    /// The forecast of the plan being executed, if it has one.
    pub planned: Option<DrainForecast>,
    /// Seconds from the start of the drain to the handover, including the waits for HA and for the second observation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub total_secs: Option<u64>,
    /// The seconds in which no guest moved because pitlane was paused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paused_secs: Option<u64>,
}

impl DrainTimes {
    pub fn starting_at(since: Time, planned: Option<DrainForecast>) -> Self {
        Self { since, until: None, planned, total_secs: None, paused_secs: None }
    }

    /// `None` until the node is empty.
    pub fn moving_secs(&self) -> Option<u64> {
        Some(age_at(self.until?, self.since).as_secs().saturating_sub(self.paused_secs.unwrap_or(0)))
    }
}

impl ToMessage for DrainTimes {
    /// Formats the durations, for example: `took 16 min in all; the moves took 15 min, planned 14 min`.
    fn to_message(&self) -> Message {
        let mut out = Message::new();
        if let Some(total) = self.total_secs {
            out.push(message!("took {} in all; the moves ", RoundedSeconds(total)));
        }
        let planned = self.planned.map(|forecast| RoundedSeconds(forecast.secs));
        match (self.moving_secs().map(RoundedSeconds), planned) {
            (Some(took), Some(planned)) => out.push(message!("took {took}, planned {planned}")),
            (Some(took), None) => out.push(message!("took {took}")),
            (None, Some(planned)) => out.push(message!("planned {planned}, since {}", self.since)),
            (None, None) => out.push(message!("since {}", self.since)),
        }
        if let Some(paused) = self.paused_secs.filter(|secs| *secs > 0) {
            out.push(message!("; a pause of {} is not counted", RoundedSeconds(paused)));
        }
        out
    }
}

display_as_message!(DrainTimes);

/// Displays a duration in seconds. From two minutes on it is rounded to minutes, because forecasts are no more precise.
pub struct RoundedSeconds(pub u64);

impl fmt::Display for RoundedSeconds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let minutes = (self.0 + 30) / 60;
        match self.0 {
            secs @ 0..120 => write!(f, "{secs} s"),
            _ if minutes < 120 => write!(f, "{minutes} min"),
            _ => write!(f, "{} h {} min", minutes / 60, minutes % 60),
        }
    }
}

/// Displays a rate in bytes per second: `1.1 GiB/s`, `112 MiB/s`.
pub(crate) struct BytesPerSecond(pub u64);

impl fmt::Display for BytesPerSecond {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bytes = self.0 as f64;
        match self.0 {
            rate if rate >= 1 << 30 => write!(f, "{:.1} GiB/s", bytes / f64::from(1 << 30)),
            rate if rate >= 10 << 20 => write!(f, "{:.0} MiB/s", bytes / f64::from(1 << 20)),
            _ => write!(f, "{:.1} MiB/s", bytes / f64::from(1 << 20)),
        }
    }
}
