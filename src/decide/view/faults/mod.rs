//! Derives faults from alerts, and confirms them. Faults are not stored: they follow from the alert history, the
//! members and the policies, so nothing has to be kept in sync.

mod aliases;

use std::collections::BTreeMap;

use pitlane_model::alert::AlertEpisode;
use pitlane_model::alert::matcher::Labels;
use pitlane_model::fault::{Fault, FaultKey, UnmappedAlert, UnmappedReason};
use pitlane_model::ids::{NodeName, PolicyName};
use pitlane_model::journal::{CaseEvent, JournalEvent};
use pitlane_model::monitor::labels::AlertOrigin;
use pitlane_model::observation::Observed;
use pitlane_model::rules::{Policy, Rules};
use pitlane_model::seen::{Seen, UnseenReason};
use pitlane_model::state::{ClosedCase, StoredState};
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::time::{Period, Time, age_at, time_before};
use pitlane_model::wait::{AccessWait, ReadingSource, Wait};

use super::reading::ConversionResult;
use super::resolve::ambiguous_hosts::AmbiguousHostNames;
use super::resolve::{ResolverCluster, resolve_node};

/// The faults that follow from the alerts.
#[derive(Clone, Debug, Default)]
pub(crate) struct DerivedFaults {
    /// Faults that no closed case has dealt with.
    pub faults: Vec<Fault>,
    /// Faults that closed cases have dealt with. They open no new case, but count for as long as they fire.
    pub repaired: Vec<Fault>,
    /// All faults whose policy detects alarm storms, including those of closed cases.
    pub correlatable: Vec<Fault>,
    /// The other names of the faults that several sources report.
    pub aliases: aliases::FaultAliases,
    pub unplaced: UnplacedAlerts,
    /// Why the list of faults may be incomplete.
    pub unseen: Option<Wait>,
}

impl DerivedFaults {
    /// Every fault that fires, whatever became of its case.
    pub(crate) fn firing_faults(&self) -> impl Iterator<Item = &Fault> {
        self.faults.iter().filter(|fault| fault.is_firing()).chain(self.firing_faults_of_closed_cases())
    }

    /// The faults that still fire although their case is closed, unless a newer alert reports them too.
    pub(crate) fn firing_faults_of_closed_cases(&self) -> impl Iterator<Item = &Fault> {
        self.repaired.iter().filter(|fault| fault.is_firing()).filter(|fault| {
            let newer = self.faults.binary_search_by(|newer| newer.key.cmp(&fault.key));
            !newer.into_option().is_some_and(|index| self.faults[index].is_firing())
        })
    }
}

/// The most alerts without a node that are listed individually. A wrong alert rule can produce a hundred thousand.
const UNPLACED_MAX: usize = 1000;

/// Derives the faults, and lists the alerts that cannot be mapped to a node.
///
/// The result is marked incomplete if a firing alert names only a Ceph daemon while Ceph is not observed: a fault on an
/// unknown node must not look like no fault.
pub(crate) fn derive_faults(
    seen: &Observed,
    cluster: ResolverCluster,
    rules: &Rules,
    state: &StoredState,
) -> DerivedFaults {
    let mut unseen = None;
    let mut faults = EpisodesByFault::default();
    let mut correlatable = EpisodesByFault::default();
    let mut repaired = EpisodesByFault::default();
    let mut unplaced = UnplacedAlerts::default();
    let dealt_with = last_case_closing_time_by_fault(&state.past);
    let namesakes = AmbiguousHostNames::from_episodes(&seen.episodes, &rules.mapping);

    for episode in &seen.episodes {
        let placed = map_alert_to_fault(&episode.labels, cluster, rules)
            .and_then(|placed| namesakes.why_alert_may_concern_other_site(&episode.labels).map_or(Ok(placed), Err));
        match placed {
            Ok((key, policy)) => {
                if policy.correlate.is_some() {
                    correlatable.add_episode(&key, policy, episode);
                }
                match dealt_with.get(&key) {
                    Some(closed_at) if episode.received_at <= *closed_at => repaired.add_episode(&key, policy, episode),
                    _ => faults.add_episode(&key, policy, episode),
                }
            }
            Err(why) if episode.is_firing() => {
                if let UnmappedReason::CephUnseen { .. } = why {
                    let why = match &seen.ceph {
                        Seen::Unknown { why } => UnseenReason::Unknown(why.clone()),
                        Seen::Known { .. } | Seen::NotAsked => UnseenReason::NotAsked,
                    };
                    unseen = Some(Wait::Access(AccessWait::CannotSee { source: ReadingSource::Ceph, why }));
                }
                unplaced.add_alert(episode, why);
            }
            // If unknown, only an alert that has ended is left out.
            Err(_) => {}
        }
    }

    let faults = faults.into_sorted_faults();
    let aliases = aliases::find_aliases(&faults, &state.cases, seen);
    DerivedFaults {
        faults: aliases::join_aliases(faults, &aliases),
        repaired: repaired.into_sorted_faults(),
        correlatable: aliases::join_aliases(correlatable.into_sorted_faults(), &aliases),
        aliases,
        unplaced,
        unseen,
    }
}

/// The result while the cluster's members are unknown: every firing alert is listed as unplaced, so that none seems to
/// have ended.
pub(crate) fn faults_without_cluster(seen: &Observed, why: Wait) -> DerivedFaults {
    let mut derived = DerivedFaults { unseen: Some(why), ..DerivedFaults::default() };
    for episode in seen.episodes.iter().filter(|episode| episode.is_firing()) {
        derived.unplaced.add_alert(episode, UnmappedReason::ClusterUnseen);
    }
    derived
}

/// Alerts that cannot be mapped to a node: the first ones in full, the rest counted by reason.
#[derive(Clone, Debug, Default)]
pub(crate) struct UnplacedAlerts {
    pub first: Vec<UnmappedAlert>,
    pub more: BTreeMap<String, usize>,
}

impl UnplacedAlerts {
    fn add_alert(&mut self, episode: &AlertEpisode, why: UnmappedReason) {
        if self.first.len() < UNPLACED_MAX {
            self.first.push(UnmappedAlert::from_episode(episode, why));
        } else {
            *self.more.entry(why.metric_category_label().to_owned()).or_default() += 1;
        }
    }
}

/// Firings of alerts, grouped by the fault that they report.
#[derive(Default)]
struct EpisodesByFault(BTreeMap<FaultKey, (PolicyName, Vec<AlertEpisode>)>);

impl EpisodesByFault {
    fn add_episode(&mut self, key: &FaultKey, policy: &Policy, episode: &AlertEpisode) {
        let new = || (policy.name.clone(), Vec::new());
        self.0.entry(key.clone()).or_insert_with(new).1.push(episode.clone());
    }

    fn into_sorted_faults(self) -> Vec<Fault> {
        let faults = self.0.into_iter().map(|(key, (policy, mut episodes))| {
            episodes.sort_by_key(|episode| episode.starts_at);
            Fault { key, policy, episodes, place: Default::default() }
        });
        faults.collect()
    }
}

/// The fault that an alert with these labels reports, and its policy.
///
/// # Errors
/// No policy matches the alert, or it does not identify exactly one member.
pub fn map_alert_to_fault<'a>(
    labels: &Labels,
    cluster: ResolverCluster,
    rules: &'a Rules,
) -> Result<(FaultKey, &'a Policy), UnmappedReason> {
    let policy = rules.policies.iter().find(|policy| policy.matches_alert(labels)).ok_or(UnmappedReason::NoPolicy)?;
    let node = match AlertOrigin::of_labels(labels) {
        AlertOrigin::Monitor => node_of_monitor_alert(labels, cluster)?,
        AlertOrigin::Alertmanager | AlertOrigin::Webhook => resolve_node(labels, rules, cluster)?,
    };
    // A policy's `component_labels` describe a site's exporters. pitlane's own alerts always use `component`.
    let own_part = || labels.get("component").filter(|_| AlertOrigin::of_labels(labels) != AlertOrigin::Alertmanager);
    let part = policy.component_labels.iter().find_map(|label| labels.get(label)).or_else(own_part).unwrap_or_default();
    // Exporters write either `/dev/sdb` or `sdb` for the same disk.
    let component = sanitize_name(part.strip_prefix("/dev/").unwrap_or(part));
    Ok((FaultKey { node, class: policy.class.clone(), component }, policy))
}

/// The monitor names the node that it has read. The site's `mapping` is not consulted: it may ignore the label `node`, or
/// map a value that is also the name of a part.
fn node_of_monitor_alert(labels: &Labels, cluster: ResolverCluster) -> Result<NodeName, UnmappedReason> {
    let node = NodeName::from(labels.get("node").ok_or(UnmappedReason::NoNode)?);
    if cluster.members.nodes.contains_key(&node) {
        return Ok(node);
    }
    Err(UnmappedReason::NotAMember { label: "node".to_owned(), value: node.to_string() })
}

/// Whether the built-in monitor or the plain webhook has reported the fault.
pub(crate) fn has_own_alert(fault: &Fault) -> bool {
    fault.episodes.iter().any(|episode| AlertOrigin::of_labels(&episode.labels) != AlertOrigin::Alertmanager)
}

/// For each fault, when the last case that contained it was closed. An alert received before that time belongs to the
/// closed case. It opens no new case, even if the case was aborted and the alert still fires.
fn last_case_closing_time_by_fault(closed_cases: &[ClosedCase]) -> BTreeMap<&FaultKey, Time> {
    let mut closed = BTreeMap::new();
    for (key, at) in closed_cases.iter().flat_map(|case| case.faults.iter().map(|key| (key, case.closed_at))) {
        let last = closed.entry(key).or_insert(at);
        *last = at.max(*last);
    }
    closed
}

/// The journal event that confirms a fault, if it has fired steadily for long enough or has flapped often enough.
pub fn fault_confirmation(fault: &Fault, policy: &Policy, now: Time) -> Option<JournalEvent> {
    let confirm = &policy.confirm;
    if let Some(since) = fault.firing_since(now)
        && age_at(now, since) >= confirm.steady_for.0
    {
        return Some(JournalEvent::Case(CaseEvent::ConfirmedSteady {
            fault: fault.key.clone(),
            spell: whole_seconds(age_at(now, since)),
        }));
    }
    let episodes = count_firings_in_window(fault, policy, now);
    (episodes >= confirm.or_episodes).then(|| {
        JournalEvent::Case(CaseEvent::ConfirmedFlapping { fault: fault.key.clone(), episodes, within: confirm.within })
    })
}

/// How often the fault's alerts began to fire within the policy's window. Only firings that Alertmanager showed are
/// counted.
pub(crate) fn count_firings_in_window(fault: &Fault, policy: &Policy, now: Time) -> u32 {
    let since = time_before(now, policy.confirm.within.0);
    u32::try_from(fault.count_failures_since(since)).or_fallback(u32::MAX)
}

/// Drops the fraction of a second, for display.
pub(crate) fn whole_seconds(span: std::time::Duration) -> Period {
    Period::secs(span.as_secs())
}

#[cfg(test)]
mod tests {
    use pitlane_model::alert::AlertEpisode;
    use pitlane_model::alert::labels::Labels;
    use pitlane_model::observation::Observed;
    use pitlane_model::rules::{CephSetup, Rules};
    use pitlane_model::seen::{PortError, Seen};

    use crate::decide;
    use crate::fixture::{NOW, observed_cluster, secs_after_noon, test_rules};

    fn firing_episode(label: &str, value: &str) -> AlertEpisode {
        let labels = Labels::from_pairs(vec![("alertname", "Broken"), (label, value)]);
        let at = secs_after_noon(NOW);
        AlertEpisode {
            fingerprint: value.into(),
            labels,
            starts_at: at,
            received_at: at,
            ends_at: None,
            annotations: Default::default(),
        }
    }

    #[test]
    fn alerts_unplaced_during_an_outage_are_shown_and_hide_no_other_fault() {
        let mut seen = observed_cluster();
        seen.episodes = vec![firing_episode("ceph_daemon", "osd.4"), firing_episode("node", "pve2")].into();
        let mut rules = Rules { ceph: CephSetup::Hyperconverged, ..test_rules() };
        rules.policies[0].matchers = vec!["alertname=\"Broken\"".parse().expect("a matcher")];
        let summary = |seen: &Observed| {
            let show = decide(&Default::default(), seen, &rules).decision.display;
            let left: Vec<String> = show.unplaced.iter().map(ToString::to_string).collect();
            (show.faults.len(), left, show.alerts_unseen.len())
        };
        let osd = "Alert Broken cannot be matched to a node yet: only osd.4 is named, and Ceph cannot be read, so its node \
             is unknown";
        assert_eq!(summary(&seen), (1, vec![osd.to_owned()], 1));
        seen.pve.first = Seen::Unknown { why: PortError::Unreachable("no member".into()) };
        let unseen = "Alert Broken cannot be matched to a node yet: the cluster cannot be read".to_owned();
        assert_eq!(summary(&seen), (0, vec![unseen.clone(), unseen], 1));
    }
}
