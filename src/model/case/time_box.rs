//! A case's time box: the time limit of its maintenance, and until when it can be cancelled with everything restored in
//! time. It is recomputed in each turn for display and notices, and never says that anything is safe.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::rates::ForecastBasis;
use crate::time::{Period, Time, format_timestamp};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimeBox {
    /// How long the node may be out.
    pub within: Period,
    /// When the first debt was taken.
    pub since: Time,
    pub ends: Time,
    /// The estimated time from a cancellation until everything is restored.
    pub way_back: Period,
    /// The latest time at which the case can be cancelled with everything still restored within the time limit.
    pub abort_by: Time,
    /// The latest time at which the technician can report "done" and keep the time limit. Set only while a
    /// technician has the node.
    pub done_by: Option<Time>,
    /// When everything is expected to be restored; `None` if that depends on people.
    pub home: Option<Time>,
    /// During the drain: when the node is expected to be empty.
    pub empty: Option<Time>,
    /// The basis of the estimated migration times.
    pub basis: ForecastBasis,
    #[serde(default)]
    pub scope: TimeLimitScope,
}

/// What has to happen before the time limit ends.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TimeLimitScope {
    /// The node has to be back in service, as in work with an announced end and in a rolling update.
    #[default]
    Return,
    /// The work has to be reported as done. The soak may be longer than the whole limit.
    Work,
    /// Nothing: the work is done. The limit applies again if a health check fails.
    Suspended,
}

impl TimeBox {
    pub fn is_suspended(&self) -> bool {
        self.scope == TimeLimitScope::Suspended
    }

    /// When the node has to be back in service, if the limit says so.
    pub fn back_by(&self) -> Option<Time> {
        (self.scope == TimeLimitScope::Return).then_some(self.ends)
    }

    pub fn is_exceeded(&self, now: Time) -> bool {
        now > self.ends && !self.is_suspended()
    }

    pub fn is_past_safe_abort(&self, now: Time) -> bool {
        now >= self.abort_by && !self.is_suspended()
    }
}

impl fmt::Display for TimeBox {
    /// Formats the time limit, for example: `4h until 2026-01-01T16:00:00Z; the way back takes about 5m: latest safe
    /// abort 2026-01-01T15:55:00Z`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { within, ends, way_back, abort_by, .. } = self;
        let ends = format_timestamp(*ends);
        let abort_by = format_timestamp(*abort_by);
        write!(f, "{within} until {ends}; returning to service takes about {way_back}: latest safe abort {abort_by}")?;
        if let Some(at) = self.done_by {
            write!(f, ", latest \"done\" {}", format_timestamp(at))?;
        }
        if let Some(at) = self.empty {
            write!(f, "; empty about {}", format_timestamp(at))?;
        }
        if let Some(at) = self.home {
            write!(f, "; all guests back about {}", format_timestamp(at))?;
        }
        Ok(())
    }
}
