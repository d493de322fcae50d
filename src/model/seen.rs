//! Readings that may be unknown. A failed read is a value with a reason, never an empty list.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize, Serializer};

use super::time::{Period, Time, age_at};
use crate::in_band::InBandObstacle;
use crate::message::{Message, ToMessage, display_as_message, message};

/// The result of reading one source.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Seen<T> {
    /// The value was true at its source at `at`, which may be earlier than the time of the fetch.
    Known { value: T, at: Time },
    /// The read failed.
    Unknown { why: PortError },
    /// The source was not read, because this turn does not need it.
    #[default]
    NotAsked,
}

/// Why a read or an action failed. Adapters convert their own errors to this type at their port.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "kind", content = "text")]
pub enum PortError {
    /// No connection could be made: no route, no listener, or a wrong certificate.
    Unreachable(String),
    /// An SSH server's host key is not the known one. Unlike other failures to connect, this does not pass by itself.
    /// The kinds in `--json` and the API are promised, so it has none of its own there.
    #[serde(rename(serialize = "unreachable"))]
    WrongHostKey(String),
    /// The system refused the request because of missing rights, a lock or a rule.
    Refused(String),
    /// The response could not be understood.
    #[serde(rename = "nonsense")]
    BadResponse(String),
    /// The request timed out. A requested action may still have taken effect.
    TooSlow(String),
    /// The system answered, but has no such sample or part.
    #[serde(rename = "no-trace")]
    NotFound(String),
    /// Access to the system is not configured.
    NotConfigured(String),
    /// The first read, which can take minutes, has not finished.
    NotYet(String),
    /// A node's BMC could not be asked through its root helper. Only the monitor tells the obstacles apart, so this has
    /// no kind of its own in the store, `--json` or the API.
    #[serde(rename(serialize = "unreachable"), serialize_with = "serialize_only_text", skip_deserializing)]
    InBand(InBandObstacle, String),
}

fn serialize_only_text<S: Serializer>(_: &InBandObstacle, text: &str, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(text)
}

impl From<InBandObstacle> for PortError {
    fn from(obstacle: InBandObstacle) -> Self {
        Self::InBand(obstacle, obstacle.describe())
    }
}

impl PortError {
    /// Replaces [`Self::InBand`] with the kind that decisions know.
    #[must_use]
    pub fn into_plain_error(self) -> Self {
        match self {
            Self::InBand(obstacle, text) if obstacle.is_lack_of_setup() => Self::NotConfigured(text),
            Self::InBand(InBandObstacle::NodeStarting, text) => Self::NotYet(text),
            Self::InBand(InBandObstacle::AccessRefused, text) => Self::Refused(text),
            Self::InBand(_, text) => Self::Unreachable(text),
            plain => plain,
        }
    }

    /// The error message without its category.
    pub fn message(&self) -> &str {
        match self {
            Self::Unreachable(t)
            | Self::WrongHostKey(t)
            | Self::Refused(t)
            | Self::BadResponse(t)
            | Self::TooSlow(t)
            | Self::NotFound(t)
            | Self::NotConfigured(t)
            | Self::NotYet(t)
            | Self::InBand(_, t) => t,
        }
    }

    /// The error's category as a metric label.
    pub fn metric_label(&self) -> &'static str {
        match self {
            Self::Unreachable(_) | Self::WrongHostKey(_) | Self::InBand(..) => "unreachable",
            Self::Refused(_) => "refused",
            Self::BadResponse(_) => "nonsense",
            Self::TooSlow(_) => "too_slow",
            Self::NotFound(_) => "no_trace",
            Self::NotConfigured(_) => "not_configured",
            Self::NotYet(_) => "not_yet",
        }
    }
}

impl fmt::Display for PortError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let what = match self {
            Self::Unreachable(_) | Self::WrongHostKey(_) | Self::InBand(..) => "not reachable",
            Self::Refused(_) => "refused",
            Self::BadResponse(_) => "gave an invalid answer",
            Self::TooSlow(_) => "did not answer in time",
            Self::NotFound(_) => "no data",
            Self::NotConfigured(_) => "not configured",
            Self::NotYet(_) => "not yet known",
        };
        write!(f, "{what}: {}", self.message())
    }
}

/// Why a reading cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum UnseenReason {
    Unknown(PortError),
    Stale {
        age: Period,
    },
    /// The reading is dated in the future.
    Ahead {
        by: Period,
    },
    NotAsked,
}

impl UnseenReason {
    /// Whether the only cause is that the first read has not finished.
    pub fn is_first_read_pending(&self) -> bool {
        matches!(self, Self::Unknown(PortError::NotYet(_)))
    }
}

impl ToMessage for UnseenReason {
    fn to_message(&self) -> Message {
        match self {
            Self::Unknown(why) => message!("{why}"),
            Self::Ahead { by } => message!("the last reading is dated {by} ahead of pitlane's clock"),
            Self::Stale { age } => message!("the last reading is {age} old"),
            Self::NotAsked => message!("not polled yet"),
        }
    }
}

display_as_message!(UnseenReason);

impl<T> Seen<T> {
    pub fn known(value: T, at: Time) -> Self {
        Self::Known { value, at }
    }

    /// The value, if it was true no longer than `max_age` ago.
    ///
    /// # Errors
    /// Fails if the value is unknown, too old or dated in the future.
    pub fn fresh_value(&self, now: Time, max_age: Duration) -> Result<&T, UnseenReason> {
        match self {
            // A reading from the future was taken before a clock was set back, so its age is unknown.
            Self::Known { at, .. } if age_at(*at, now) > max_age => {
                Err(UnseenReason::Ahead { by: Period::secs(age_at(*at, now).as_secs()) })
            }
            Self::Known { value, at } if age_at(now, *at) <= max_age => Ok(value),
            Self::Known { at, .. } => Err(UnseenReason::Stale { age: Period::secs(age_at(now, *at).as_secs()) }),
            Self::Unknown { why } => Err(UnseenReason::Unknown(why.clone())),
            Self::NotAsked => Err(UnseenReason::NotAsked),
        }
    }

    /// The value regardless of its age. Use it for display, never to justify an action.
    pub fn last_value(&self) -> Option<&T> {
        match self {
            Self::Known { value, .. } => Some(value),
            _ => None,
        }
    }

    pub fn observed_at(&self) -> Option<Time> {
        match self {
            Self::Known { at, .. } => Some(*at),
            _ => None,
        }
    }
}

impl<T> From<PortError> for Seen<T> {
    fn from(why: PortError) -> Self {
        Self::Unknown { why }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::time_after;

    #[test]
    fn an_in_band_obstacle_is_written_as_a_kind_that_every_release_reads() {
        let json = serde_json::to_string(&PortError::InBand(InBandObstacle::NoPackage, "why".into())).expect("JSON");
        assert_eq!(json, r#"{"kind":"unreachable","text":"why"}"#);
    }

    #[test]
    fn what_is_stale_is_not_used() {
        let then: Time = "2026-01-01T00:00:00Z".parse().expect("a valid instant");
        let seen = Seen::known(7, then);
        let limit = Duration::from_secs(15);
        assert_eq!(seen.fresh_value(time_after(then, limit), limit), Ok(&7));
        let late = time_after(then, Duration::from_secs(16));
        assert_eq!(seen.fresh_value(late, limit), Err(UnseenReason::Stale { age: Period::secs(16) }));
    }

    #[test]
    fn what_is_dated_ahead_is_not_used_either() {
        let then: Time = "2026-01-01T01:00:00Z".parse().expect("a valid instant");
        let limit = Duration::from_secs(15);
        let seen = Seen::known(7, then);
        let back = then - jiff::SignedDuration::from_secs(3600);
        assert_eq!(seen.fresh_value(back, limit), Err(UnseenReason::Ahead { by: Period::hours(1) }));
        let skew = then - jiff::SignedDuration::from_secs(2);
        assert_eq!(seen.fresh_value(skew, limit), Ok(&7), "two clocks are never quite the same");
    }
}
