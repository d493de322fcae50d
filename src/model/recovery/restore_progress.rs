//! How far the restore of one guest has come.

use super::RestoreResult;
use crate::time::Time;

/// The state of one guest's restore. Until the restore ends, the state is derived from the cluster's resource list, so
/// it can also return to an earlier variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestoreProgress {
    /// The guest's configuration file is where it was when the restore was planned, and the guest does not run.
    Waiting,
    /// The guest's configuration file has moved, and the guest does not run yet.
    Started { at: Time },
    /// The guest is listed as running, but not yet for long enough to count as recovered. `started_at` is `None` if its
    /// configuration file has not moved.
    Running { started_at: Option<Time>, since: Time },
    /// The restore has ended. `started_at` and `running_since` are kept to measure its duration, and to reopen it if it
    /// was skipped.
    Ended { result: RestoreResult, at: Time, started_at: Option<Time>, running_since: Option<Time> },
}

impl RestoreProgress {
    /// The state of an unfinished restore, given when the guest's configuration file moved and since when the guest has
    /// been running.
    pub fn unfinished_from_times(started_at: Option<Time>, running_since: Option<Time>) -> Self {
        match (started_at, running_since) {
            (None, None) => Self::Waiting,
            (Some(at), None) => Self::Started { at },
            (started_at, Some(since)) => Self::Running { started_at, since },
        }
    }

    pub fn is_open(self) -> bool {
        !matches!(self, Self::Ended { .. })
    }

    /// Whether the restore is open and the guest's configuration file has not moved, so that its plan can be replaced.
    pub fn may_be_replanned(self) -> bool {
        matches!(self, Self::Waiting | Self::Running { started_at: None, .. })
    }

    /// When the guest's configuration file left the directory in which it was when the restore was planned.
    pub fn started_at(self) -> Option<Time> {
        match self {
            Self::Waiting => None,
            Self::Started { at } => Some(at),
            Self::Running { started_at, .. } | Self::Ended { started_at, .. } => started_at,
        }
    }

    /// Since when the guest has been listed as running.
    pub fn running_since(self) -> Option<Time> {
        match self {
            Self::Waiting | Self::Started { .. } => None,
            Self::Running { since, .. } => Some(since),
            Self::Ended { running_since, .. } => running_since,
        }
    }

    pub fn result(self) -> Option<RestoreResult> {
        match self {
            Self::Ended { result, .. } => Some(result),
            _ => None,
        }
    }

    pub fn ended_at(self) -> Option<Time> {
        match self {
            Self::Ended { at, .. } => Some(at),
            _ => None,
        }
    }

    /// Ends the restore, or replaces the result of one that has ended.
    pub fn end_with(&mut self, result: RestoreResult, at: Time) {
        *self = Self::Ended { result, at, started_at: self.started_at(), running_since: self.running_since() };
    }

    pub fn end_if_open(&mut self, result: RestoreResult, at: Time) {
        if self.is_open() {
            self.end_with(result, at);
        }
    }

    /// Returns a skipped restore to the state that it had before it was skipped.
    pub fn reopen_if_skipped(&mut self) {
        if let Self::Ended { result: RestoreResult::Skipped, started_at, running_since, .. } = *self {
            *self = Self::unfinished_from_times(started_at, running_since);
        }
    }
}
