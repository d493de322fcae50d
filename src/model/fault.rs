//! A fault is what is broken: a node, a class, a component. Alerts are witnesses of it, not the thing itself.
//!
//! Two exporters that see one broken fan raise two alerts; a rule that puts health into a label changes the
//! fingerprint on the way from warning to critical. So a fault is keyed on what is broken, with its episodes attached.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::alert::Episode;
use super::ids::{Fingerprint, NodeName, PolicyName};
use super::plain::plain;
use super::time::Time;

/// What is broken.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FaultKey {
    pub node: NodeName,
    /// The alarm class, as the policy names it: `fan`, `psu`, `ecc`, …
    pub class: String,
    /// The part, as the alert names it: `FAN3`. Empty where the alert names none.
    pub component: String,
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
    /// Oldest first.
    pub episodes: Vec<Episode>,
}

impl Fault {
    pub fn fires(&self) -> bool {
        self.episodes.iter().any(Episode::fires)
    }

    /// Since when some episode has been firing without a break that we know of.
    pub fn firing_since(&self, now: Time) -> Option<Time> {
        self.episodes.iter().filter(|e| e.fires()).map(|e| e.began(now)).min()
    }

    /// When the last episode ended; `None` while one fires.
    pub fn quiet_since(&self) -> Option<Time> {
        if self.fires() { None } else { self.episodes.iter().filter_map(|e| e.ends_at).max() }
    }

    /// How many times the part failed since `since`: a lower bound, because Alertmanager hides what comes and goes
    /// between two flushes. Counted per fingerprint, so that two witnesses of one failure count once.
    pub fn episodes_since(&self, since: Time) -> usize {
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

/// An alert that we could not pin on a node, or that no policy wants. Never acted on; counted and shown.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unplaced {
    pub fingerprint: Fingerprint,
    /// The rule's name, and whom Prometheus asked: `FanFailed of 192.0.2.7:9290`.
    #[serde(default)]
    pub name: String,
    pub why: Misfit,
}

impl Unplaced {
    pub fn of(episode: &Episode, why: Misfit) -> Self {
        let label = |name| episode.labels.get(name).map(plain).filter(|text| !text.is_empty());
        let name = label("alertname").unwrap_or_else(|| format!("without a name ({})", episode.fingerprint));
        let name = label("instance").map_or_else(|| name.clone(), |from| format!("{name} of {from}"));
        Self { fingerprint: episode.fingerprint.clone(), name, why: why.plain() }
    }
}

impl fmt::Display for Unplaced {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let way = if self.why.kind() == "unseen" { "cannot be placed yet" } else { "leads nowhere" };
        write!(f, "Alert {} {way}: {}", self.name, self.why)
    }
}

/// Why an alert leads to no fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "misfit")]
pub enum Misfit {
    /// No policy's matchers fit.
    NoPolicy,
    /// Nothing in the labels names a member of the cluster.
    NoNode,
    /// A label that should name a member names another machine, and nothing that counts more names one.
    Stranger { label: String, value: String },
    /// A label names another cluster, or a machine in a domain that is not known as ours.
    Elsewhere { label: String, value: String },
    /// A label's value fits more than one member.
    Ambiguous { label: String, value: String },
    /// Who is a member cannot be seen.
    ClusterUnseen,
    /// Only a Ceph daemon is named, and Ceph cannot be seen.
    CephUnseen { daemon: String },
    /// A health check of the whole Ceph cluster, which names no host.
    CephWide { check: String },
    /// Two ways of naming give two nodes.
    Conflict { first: NodeName, first_by: String, second: NodeName, second_by: String },
}

impl Misfit {
    /// What labels say in one short line.
    #[must_use]
    fn plain(mut self) -> Self {
        match &mut self {
            Self::Stranger { value, .. }
            | Self::Elsewhere { value, .. }
            | Self::Ambiguous { value, .. }
            | Self::CephWide { check: value }
            | Self::CephUnseen { daemon: value } => *value = plain(value),
            Self::NoPolicy | Self::NoNode | Self::ClusterUnseen | Self::Conflict { .. } => {}
        }
        self
    }

    /// As it is counted.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::NoPolicy => "no_policy",
            Self::NoNode | Self::Stranger { .. } | Self::Elsewhere { .. } | Self::CephWide { .. } => {
                "no_node"
            }
            Self::Conflict { .. } | Self::Ambiguous { .. } => "conflict",
            Self::ClusterUnseen | Self::CephUnseen { .. } => "unseen",
        }
    }
}

impl fmt::Display for Misfit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoPolicy => f.write_str("no policy matches it"),
            Self::NoNode => {
                f.write_str("no label names a member of the cluster; add a node label to the target")
            }
            Self::Stranger { label, value } => {
                write!(
                    f,
                    "label {label} says {value}, which is no member; correct it, or add it to mapping.map"
                )
            }
            Self::Elsewhere { label, value } => {
                let key = if label == super::alert::site::LABEL { "clusters" } else { "domains" };
                write!(
                    f,
                    "label {label} says {value}, which may be another site's; if it is ours, add it to mapping.{key}"
                )
            }
            Self::Ambiguous { label, value } => {
                write!(f, "label {label} says {value}, which fits more than one member")
            }
            Self::ClusterUnseen => f.write_str("the cluster cannot be seen"),
            Self::CephUnseen { daemon } => {
                write!(f, "only {daemon} is named, and Ceph cannot be seen; nobody can tell whose it is")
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
    use crate::labels::Labels;

    fn at(second: i64) -> Time {
        Time::from_second(1_800_000_000 + second).expect("in range")
    }

    fn episode(print: &str, start: i64, end: Option<i64>) -> Episode {
        Episode {
            fingerprint: print.into(),
            labels: Labels::new(),
            starts_at: at(start),
            received_at: at(start + 1),
            ends_at: end.map(at),
        }
    }

    fn fan(episodes: Vec<Episode>) -> Fault {
        let key = FaultKey { node: "pve2".into(), class: "fan".into(), component: "FAN3".into() };
        Fault { key, policy: "fan".into(), episodes }
    }

    #[test]
    fn an_alert_that_leads_nowhere_is_one_short_line() {
        let labels =
            Labels::of(vec![("alertname", "Fan\nFails: psu of pve1"), ("instance", "192.0.2.7:9290")]);
        let why = Misfit::Stranger { label: "node".into(), value: "pve9\n".repeat(1 << 20) };
        let shown = Unplaced::of(&Episode { labels, ..episode("a", 0, None) }, why).to_string();
        let start = "Alert Fan Fails: psu of pve1 of 192.0.2.7:9290 leads nowhere: label node says pve9 pve9";
        assert!(shown.starts_with(start), "{shown}");
        assert!(!shown.contains('\n') && shown.len() < 1000, "{}", shown.len());
    }

    #[test]
    fn two_witnesses_of_one_failure_count_once() {
        let fault =
            fan(vec![episode("ipmi", 0, Some(4)), episode("hwmon", 1, Some(4)), episode("ipmi", 8, None)]);
        assert_eq!(fault.episodes_since(at(-1)), 2);
        assert_eq!(fault.firing_since(at(100)), Some(at(8)));
        assert_eq!(fault.quiet_since(), None);
    }

    #[test]
    fn a_repeated_delivery_is_no_new_episode() {
        let fault = fan(vec![episode("ipmi", 0, Some(4)), episode("ipmi", 0, Some(4))]);
        assert_eq!(fault.episodes_since(at(-1)), 1);
        assert_eq!(fault.quiet_since(), Some(at(4)));
    }
}
