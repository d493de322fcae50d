//! A fault is what is broken, identified by node, class and component. Alerts are only evidence of it.
//!
//! One broken part can cause several alerts. Two exporters may report the same fan, and an alert that has the part's
//! health in a label gets a new fingerprint when it goes from warning to critical. A fault is therefore identified by
//! the broken part, and holds the episodes of all its alerts.

pub mod recurring;

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::alert::AlertEpisode;
use super::ids::{Fingerprint, NodeName, PolicyName};
use super::monitor::labels::{BMC_REFUSAL_LABEL, is_about_silent_bmc};
use super::part_place::PartPlace;
use super::text::sanitize::{join_into_one_line, sanitize_name};
use super::time::Time;

/// Identifies a broken part.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FaultKey {
    pub node: NodeName,
    /// The alarm class, as the policy names it: `fan`, `psu`, `ecc`, …
    pub class: String,
    /// The part, as the alert names it: `FAN3`. Empty where the alert names none.
    pub component: String,
}

/// The noun for a class of the shipped policies, such as `power supply` for `psu`. Any other class is its own noun.
pub fn noun_of_class(class: &str) -> &str {
    match class {
        "psu" => "power supply",
        "nic" => "network port",
        "ecc" | "ecc-correctable" => "memory",
        "storage-controller" => "storage controller",
        "bmc" => "BMC",
        other => other,
    }
}

impl FaultKey {
    /// `power supply PS2`
    pub fn name_part(&self) -> String {
        join_into_one_line(&format!("{} {}", noun_of_class(&self.class), self.component)).trim_end().to_owned()
    }

    /// `disk sdb (bay 2, serial S1) of pve2`
    pub fn describe_with_place(&self, place: &PartPlace) -> String {
        Self { component: place.describe_part(&self.component), ..self.clone() }.to_string()
    }
}

impl fmt::Display for FaultKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.component.as_str() {
            "" => write!(f, "{} of {}", self.class, self.node),
            part => write!(f, "{} {part} of {}", self.class, self.node),
        }
    }
}

/// A fault with all its alerts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Fault {
    pub key: FaultKey,
    pub policy: PolicyName,
    /// The firings of the alerts that report this fault, oldest first.
    pub episodes: Vec<AlertEpisode>,
    /// Filled in only for the front ends.
    #[serde(default, skip_serializing_if = "PartPlace::is_empty")]
    pub place: PartPlace,
}

impl Fault {
    pub fn is_firing(&self) -> bool {
        self.episodes.iter().any(AlertEpisode::is_firing)
    }

    /// The line for a firing fault in a list of alerts.
    pub fn describe_failure(&self) -> String {
        let mut firing = self.episodes.iter().filter(|episode| episode.is_firing());
        if firing.clone().all(|episode| is_about_silent_bmc(&episode.labels)) {
            match firing.find_map(|episode| episode.labels.get(BMC_REFUSAL_LABEL)) {
                Some(why) => format!("The BMC of {} is not read: {}", self.key.node, join_into_one_line(why)),
                None => format!("The BMC of {} does not answer", self.key.node),
            }
        } else {
            format!("Fails: {}", self.key.describe_with_place(&self.place))
        }
    }

    /// The earliest start among the fault's alerts that are still firing.
    pub fn firing_since(&self, now: Time) -> Option<Time> {
        self.episodes.iter().filter(|e| e.is_firing()).map(|e| e.effective_start(now)).min()
    }

    /// When the fault's last alert ended; `None` while one still fires.
    pub fn last_alert_ended_at(&self) -> Option<Time> {
        if self.is_firing() { None } else { self.episodes.iter().filter_map(|e| e.ends_at).max() }
    }

    /// How many times the part failed since `since`. Episodes are counted for each fingerprint separately, so that two
    /// alerts about one failure count once. The result is a lower bound, because Alertmanager does not report an alert
    /// that starts and ends between two of its notifications.
    pub fn count_failures_since(&self, since: Time) -> usize {
        let mut starts: BTreeMap<&Fingerprint, Vec<Time>> = BTreeMap::new();
        for episode in self.episodes.iter().filter(|e| e.starts_at >= since) {
            starts.entry(&episode.fingerprint).or_default().push(episode.starts_at);
        }
        starts
            .into_values()
            .map(|mut times| {
                times.sort_unstable();
                times.dedup();
                times.len()
            })
            .max()
            .unwrap_or(0)
    }
}

/// An alert that cannot be mapped to a node or that no policy matches. It is counted and shown, but never acted on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnmappedAlert {
    pub fingerprint: Fingerprint,
    /// The alert rule's name and the scrape target: `FanFailed of 192.0.2.7:9290`.
    #[serde(default)]
    pub name: String,
    pub why: UnmappedReason,
}

impl UnmappedAlert {
    pub fn from_episode(episode: &AlertEpisode, reason: UnmappedReason) -> Self {
        let label = |name| episode.labels.get(name).map(sanitize_name).filter(|text| !text.is_empty());
        let name = label("alertname").unwrap_or_else(|| format!("without a name ({})", episode.fingerprint));
        let name = label("instance").map_or_else(|| name.clone(), |from| format!("{name} of {from}"));
        Self { fingerprint: episode.fingerprint.clone(), name, why: reason.sanitized() }
    }
}

impl fmt::Display for UnmappedAlert {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_temporary = matches!(self.why, UnmappedReason::ClusterUnseen | UnmappedReason::CephUnseen { .. });
        let outcome = if is_temporary { "cannot be matched to a node yet" } else { "matches no node or policy" };
        write!(f, "Alert {} {outcome}: {}", self.name, self.why)
    }
}

/// Why an alert leads to no fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "misfit")]
pub enum UnmappedReason {
    /// No policy matches the alert's labels.
    NoPolicy,
    /// Nothing in the labels names a member of the cluster.
    NoNode,
    /// A label that should name a member names another machine, and no label of higher priority names a member.
    #[serde(rename = "stranger")]
    NotAMember { label: String, value: String },
    /// A label names another cluster, or a machine outside this site's known DNS domains.
    #[serde(rename = "elsewhere")]
    OtherSite { label: String, value: String },
    /// A label's value matches more than one member.
    Ambiguous { label: String, value: String },
    /// The cluster's members could not be read.
    ClusterUnseen,
    /// The alert names only a Ceph daemon, and Ceph could not be read.
    CephUnseen { daemon: String },
    /// A health check of the whole Ceph cluster, which names no host.
    CephWide { check: String },
    /// Two mapping methods yield different nodes.
    Conflict { first: NodeName, first_by: String, second: NodeName, second_by: String },
}

impl UnmappedReason {
    /// Reduces label values to one short line each.
    #[must_use]
    fn sanitized(mut self) -> Self {
        match &mut self {
            Self::NotAMember { value, .. }
            | Self::OtherSite { value, .. }
            | Self::Ambiguous { value, .. }
            | Self::CephWide { check: value }
            | Self::CephUnseen { daemon: value } => *value = sanitize_name(value),
            Self::NoPolicy | Self::NoNode | Self::ClusterUnseen | Self::Conflict { .. } => {}
        }
        self
    }

    /// The category under which the alert is counted.
    pub fn metric_category_label(&self) -> &'static str {
        match self {
            Self::NoPolicy => "no_policy",
            Self::NoNode | Self::NotAMember { .. } | Self::OtherSite { .. } | Self::CephWide { .. } => "no_node",
            Self::Conflict { .. } | Self::Ambiguous { .. } => "conflict",
            Self::ClusterUnseen | Self::CephUnseen { .. } => "unseen",
        }
    }
}

impl fmt::Display for UnmappedReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoPolicy => f.write_str("no policy matches it"),
            Self::NoNode => f.write_str("no label names a node of the cluster; add a node label to the target"),
            Self::NotAMember { label, value } => {
                write!(
                    f,
                    "label {label} says {value}, which is not a cluster node; correct it, or add it to mapping.map"
                )
            }
            Self::OtherSite { label, value } => {
                let key = if label == super::alert::site::CLUSTER_LABEL { "clusters" } else { "domains" };
                write!(
                    f,
                    "label {label} says {value}, which may be another site's; if it is this cluster's, add it to \
                     mapping.{key}"
                )
            }
            Self::Ambiguous { label, value } => {
                write!(f, "label {label} says {value}, which matches more than one node")
            }
            Self::ClusterUnseen => f.write_str("the cluster cannot be read"),
            Self::CephUnseen { daemon } => {
                write!(f, "only {daemon} is named, and Ceph cannot be read, so its node is unknown")
            }
            Self::CephWide { check } => {
                write!(f, "Ceph reports {check} for the whole cluster; ceph health detail names the hosts")
            }
            Self::Conflict { first, first_by, second, second_by } => {
                write!(f, "{first_by} says {first}, {second_by} says {second}")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::alert::labels::Labels;

    fn test_time_at_second(second: i64) -> Time {
        Time::from_second(1_800_000_000 + second).expect("in range")
    }

    #[test]
    fn a_silent_bmc_is_not_described_as_a_failed_part() {
        for (alert, line) in [("BmcUnreachable", "The BMC of pve2 does not answer"), ("Other", "Fails: bmc of pve2")] {
            let episode = AlertEpisode { labels: Labels::from([("alertname", alert)]), ..test_episode("1", 0, None) };
            let key = FaultKey { node: "pve2".into(), class: "bmc".to_owned(), component: String::new() };
            assert_eq!(
                Fault { key, policy: "bmc".into(), episodes: vec![episode], place: Default::default() }
                    .describe_failure(),
                line
            );
        }
    }

    #[test]
    fn the_bmc_of_another_node_is_not_described_as_silent() {
        let labels = Labels::from([("alertname", "BmcUnreachable"), (BMC_REFUSAL_LABEL, "it is that of pve3")]);
        let episodes = vec![AlertEpisode { labels, ..test_episode("1", 0, None) }];
        let key = FaultKey { node: "pve2".into(), class: "bmc".to_owned(), component: String::new() };
        let fault = Fault { key, policy: "bmc".into(), episodes, place: PartPlace::default() };
        assert_eq!(fault.describe_failure(), "The BMC of pve2 is not read: it is that of pve3");
    }

    fn test_episode(fingerprint: &str, start_second: i64, end_second: Option<i64>) -> AlertEpisode {
        AlertEpisode {
            fingerprint: fingerprint.into(),
            labels: Labels::new(),
            starts_at: test_time_at_second(start_second),
            received_at: test_time_at_second(start_second + 1),
            ends_at: end_second.map(test_time_at_second),
            annotations: Default::default(),
        }
    }

    fn fan_fault(episodes: Vec<AlertEpisode>) -> Fault {
        let key = FaultKey { node: "pve2".into(), class: "fan".into(), component: "FAN3".into() };
        Fault { key, policy: "fan".into(), episodes, place: Default::default() }
    }

    #[test]
    fn an_unmapped_alert_is_shown_as_one_short_line() {
        let labels = Labels::from_pairs(vec![("alertname", "Fan\nFails: psu of pve1"), ("instance", "192.0.2.7:9290")]);
        let why = UnmappedReason::NotAMember { label: "node".into(), value: "pve9\n".repeat(1 << 20) };
        let shown =
            UnmappedAlert::from_episode(&AlertEpisode { labels, ..test_episode("a", 0, None) }, why).to_string();
        let start =
            "Alert Fan Fails: psu of pve1 of 192.0.2.7:9290 matches no node or policy: label node says pve9 pve9";
        assert!(shown.starts_with(start), "{shown}");
        assert!(!shown.contains('\n') && shown.len() < 1000, "{}", shown.len());
    }

    #[test]
    fn two_alerts_for_one_failure_count_once() {
        let fault = fan_fault(vec![
            test_episode("ipmi", 0, Some(4)),
            test_episode("hwmon", 1, Some(4)),
            test_episode("ipmi", 8, None),
        ]);
        assert_eq!(fault.count_failures_since(test_time_at_second(-1)), 2);
        assert_eq!(fault.firing_since(test_time_at_second(100)), Some(test_time_at_second(8)));
        assert_eq!(fault.last_alert_ended_at(), None);
    }

    #[test]
    fn a_repeated_delivery_is_no_new_episode() {
        let fault = fan_fault(vec![test_episode("ipmi", 0, Some(4)), test_episode("ipmi", 0, Some(4))]);
        assert_eq!(fault.count_failures_since(test_time_at_second(-1)), 1);
        assert_eq!(fault.last_alert_ended_at(), Some(test_time_at_second(4)));
    }
}
