//! Alerts that other monitoring systems report through the plain webhook.
//!
//! Those systems report changes, and most never repeat one. So an alert fires from a `bad` report until a `good` one
//! with the same source and key, however long that takes.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::alert::AlertEpisode;
use crate::alert::labels::Labels;
use crate::ids::{Fingerprint, Person};
use crate::message::message;
use crate::monitor::labels::{AlertOrigin, ORIGIN_LABEL};
use crate::record::Record;
use crate::revision::{FactTopic, SubjectFacts};
use crate::text::address;
use crate::time::{Time, age_at, time_after};

mod sequence;
#[cfg(test)]
mod tests;

pub use sequence::ReportSequence;

/// For how long a report with a lower sequence number counts as a late retry. Senders retry for minutes. After that a
/// lower number means that the sender began to count again, and its alerts must not be ignored forever.
const LATE_RETRY_WINDOW: Duration = Duration::from_secs(3600);

/// The label that holds the host as the sender names it.
pub const HOST_LABEL: &str = "node";

/// One message about one alert.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WebhookReport {
    /// `SOURCE:KEY`. A source has no colon.
    pub id: String,
    pub state: ReportedState,
    /// A number that the sender increases with each change of the alert.
    pub sequence: Option<ReportSequence>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReportedState {
    Bad(ReportedProblem),
    Good,
    /// The sender cannot check the part. This neither raises nor resolves an alert.
    Unknown,
    /// An operator resolves the alert, because the sender's `good` was lost.
    ResolvedBy(Person),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedProblem {
    /// The node or its BMC, as the sender names it.
    pub host: String,
    pub address: Option<String>,
    /// The kind of part, which becomes the label `alarm_class`.
    pub kind: String,
    pub part: String,
    pub severity: ReportedSeverity,
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReportedSeverity {
    Info,
    Warning,
    Critical,
}

impl ReportedSeverity {
    pub const ALL: [Self; 3] = [Self::Info, Self::Warning, Self::Critical];

    pub fn name(self) -> &'static str {
        match self {
            Self::Info => "info",
            Self::Warning => "warning",
            Self::Critical => "critical",
        }
    }
}

/// What a report changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReportEffect {
    Fired,
    /// The alert was firing before and still is.
    StillFiring,
    Resolved,
    NotFiring,
    /// A newer report had arrived before this one.
    Outdated,
}

impl ReportEffect {
    /// The name in the webhook's response and in the metrics.
    pub fn name(self) -> &'static str {
        match self {
            Self::Fired => "fired",
            Self::StillFiring => "still_firing",
            Self::Resolved => "resolved",
            Self::NotFiring => "not_firing",
            Self::Outdated => "outdated",
        }
    }
}

/// What is remembered of one source and key. Any instance writes it, by compare-and-swap and in one transaction with
/// the alert's episodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WebhookAlert {
    pub id: String,
    /// When the last `bad` or `good` report was applied.
    pub reported_at: Time,
    pub sequence: Option<u64>,
    /// The fraction of `sequence`, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sequence_nanos: Option<u32>,
    /// The latest firing; `None` if the sender only ever reported `good`.
    pub firing: Option<WebhookFiring>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WebhookFiring {
    pub problem: ReportedProblem,
    pub since: Time,
    pub ended_at: Option<Time>,
    /// The sender's last word was that it cannot check the part.
    pub is_unknown: bool,
    pub resolved_by: Option<Person>,
}

impl Record for WebhookAlert {
    const KIND: &'static str = "webhook-alert";

    fn key(&self) -> String {
        self.id.clone()
    }

    fn is_unfinished_work(&self) -> bool {
        self.current_firing().is_some()
    }
}

/// The response that lists the webhook's firing alerts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WebhookAlertList {
    /// How many fire; `alerts` may hold fewer.
    pub count: usize,
    pub alerts: Vec<WebhookAlert>,
}

/// The result of applying a report, to be stored in one transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AppliedReport {
    pub effect: ReportEffect,
    /// `None` if there is nothing to store.
    pub alert: Option<WebhookAlert>,
    /// The episodes as they must be stored from now on.
    pub episodes: Vec<AlertEpisode>,
}

impl WebhookAlert {
    pub fn current_firing(&self) -> Option<&WebhookFiring> {
        self.firing.as_ref().filter(|firing| firing.ended_at.is_none())
    }

    /// What a request to resolve the alert depends on.
    pub fn facts(&self) -> SubjectFacts {
        let since = self.current_firing().map(|firing| firing.since);
        let description =
            since.map_or_else(|| message!("it has ended"), |since| message!("it fires anew since {since}"));
        SubjectFacts::new(message!("alert {}", self.id)).with_fact(FactTopic::Identity, &since, description)
    }

    fn last_sequence(&self) -> Option<ReportSequence> {
        self.sequence.map(|whole| ReportSequence { whole, nanos: self.sequence_nanos.unwrap_or(0) })
    }

    fn is_newer_than(&self, report: &WebhookReport, now: Time) -> bool {
        let is_behind = self.last_sequence().zip(report.sequence).is_some_and(|(known, reported)| reported < known);
        is_behind && age_at(now, self.reported_at) < LATE_RETRY_WINDOW
    }
}

impl WebhookReport {
    /// Applies this report to what is stored under its id.
    pub fn apply_to(&self, stored: Option<&WebhookAlert>, now: Time) -> AppliedReport {
        let unchanged = |effect| AppliedReport { effect, alert: None, episodes: Vec::new() };
        if stored.is_some_and(|alert| alert.is_newer_than(self, now)) {
            return unchanged(ReportEffect::Outdated);
        }
        let latest = stored.and_then(|alert| alert.firing.as_ref());
        let current = stored.and_then(WebhookAlert::current_firing);
        let (effect, changed) = match (&self.state, current) {
            (ReportedState::Bad(problem), Some(firing)) if firing.problem.is_about_same_part(problem) => {
                (ReportEffect::StillFiring, vec![firing.repeated_with(problem)])
            }
            // Another part is another fault, which must not inherit the age of the first.
            (ReportedState::Bad(problem), Some(firing)) => {
                let ended = firing.ended(now, None);
                let next = WebhookFiring::after(Some(&ended), problem, now);
                (ReportEffect::Fired, vec![ended, next])
            }
            (ReportedState::Bad(problem), None) => {
                (ReportEffect::Fired, vec![WebhookFiring::after(latest, problem, now)])
            }
            (ReportedState::Good, Some(firing)) => (ReportEffect::Resolved, vec![firing.ended(now, None)]),
            (ReportedState::ResolvedBy(person), Some(firing)) => {
                (ReportEffect::Resolved, vec![firing.ended(now, Some(person))])
            }
            (ReportedState::Unknown, Some(firing)) => {
                (ReportEffect::StillFiring, vec![WebhookFiring { is_unknown: true, ..firing.clone() }])
            }
            // The number is kept, because the `bad` that this report overtook may still arrive.
            (ReportedState::Good, None) if self.sequence.is_some() => (ReportEffect::NotFiring, Vec::new()),
            (_, None) => return unchanged(ReportEffect::NotFiring),
        };
        let (reported_at, sequence) = match (&self.state, stored) {
            // These say nothing of the part, so they must not make a delayed `bad` or `good` outdated.
            (ReportedState::Unknown | ReportedState::ResolvedBy(_), Some(alert)) => {
                (alert.reported_at, alert.last_sequence())
            }
            _ => (now, self.sequence.or(stored.and_then(WebhookAlert::last_sequence))),
        };
        let firing = changed.last().or(latest).cloned();
        AppliedReport {
            effect,
            alert: Some(WebhookAlert {
                id: self.id.clone(),
                reported_at,
                sequence: sequence.map(|sequence| sequence.whole),
                sequence_nanos: sequence.map(|sequence| sequence.nanos).filter(|nanos| *nanos > 0),
                firing,
            }),
            episodes: changed.iter().map(|firing| firing.to_episode(&self.id)).collect(),
        }
    }
}

impl WebhookFiring {
    /// A new firing. It starts after the previous one has ended, even if the clocks of two instances differ, because
    /// the start time identifies an episode.
    fn after(previous: Option<&Self>, problem: &ReportedProblem, now: Time) -> Self {
        let earliest = previous.and_then(|firing| firing.ended_at).map(|end| time_after(end, Duration::from_millis(1)));
        let since = earliest.map_or(now, |earliest| earliest.max(now));
        Self { problem: problem.clone(), since, ended_at: None, is_unknown: false, resolved_by: None }
    }

    /// The severity does not fall during a firing: policies choose by it, so an open case would lose its fault.
    fn repeated_with(&self, problem: &ReportedProblem) -> Self {
        let problem = ReportedProblem { severity: problem.severity.max(self.problem.severity), ..problem.clone() };
        Self { problem, is_unknown: false, ..self.clone() }
    }

    fn ended(&self, now: Time, by: Option<&Person>) -> Self {
        Self { ended_at: Some(now.max(self.since)), resolved_by: by.cloned(), ..self.clone() }
    }

    fn to_episode(&self, alert_id: &str) -> AlertEpisode {
        AlertEpisode {
            // Firings are counted for each fingerprint, so it depends on nothing that a later report may change.
            fingerprint: Fingerprint::from(hex::encode(&Sha256::digest(alert_id.as_bytes())[..8])),
            labels: self.problem.to_labels(alert_id),
            starts_at: self.since,
            received_at: self.since,
            ends_at: self.ended_at,
            annotations: Default::default(),
        }
    }
}

impl ReportedProblem {
    fn is_about_same_part(&self, other: &Self) -> bool {
        (&self.host, &self.kind, &self.part) == (&other.host, &other.kind, &other.part)
    }

    pub fn to_labels(&self, alert_id: &str) -> Labels {
        let source = alert_id.split_once(':').map_or(alert_id, |(source, _)| source);
        let name = format!("{source}:{}", self.kind);
        let instance = self.address.as_deref().unwrap_or(&self.host);
        // An address in the label `node` would count as the name of a foreign host.
        let is_named_by_address = instance == self.host && address::parse_ip(instance).is_some();
        let labels = [
            ("alertname", name.as_str()),
            ("source", source),
            (HOST_LABEL, if is_named_by_address { "" } else { self.host.as_str() }),
            ("instance", instance),
            ("alarm_class", self.kind.as_str()),
            ("component", self.part.as_str()),
            ("severity", self.severity.name()),
            (ORIGIN_LABEL, AlertOrigin::Webhook.label_value().unwrap_or_default()),
        ];
        labels.into_iter().filter(|(_, value)| !value.is_empty()).collect()
    }

    /// One line for people, such as `pve1: fan FAN3, critical: 0 rpm`.
    pub fn describe_in_one_line(&self) -> String {
        let part = format!("{} {}", self.kind, self.part);
        let line = format!("{}: {}, {}", self.host, part.trim_end(), self.severity.name());
        if self.text.is_empty() { line } else { format!("{line}: {}", self.text) }
    }
}
