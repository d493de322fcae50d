//! Detects alarm storms. The same class of fault on many nodes at once points to a common cause, such as a warm room, a
//! lost power feed or a wrong alert rule. Draining would only move guests from one affected node to the next.
//!
//! A storm only prevents drains from starting. It never affects a case that already holds a node or is restoring one.

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};
use std::time::Duration;

use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::ids::{NodeName, PolicyName};
use pitlane_model::rules::{CorrelationRule, CorrelationScope, Policy, Rules};
use pitlane_model::time::{Time, age_at, time_after};

use super::faults::fault_confirmation;
use super::reading::ConversionResult;

/// Faults of one class on several nodes that probably have a common cause.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct AlarmStorm {
    pub class: String,
    /// The failure domain; `None`: the whole cluster.
    pub domain: Option<String>,
    /// Every node that the storm has affected, including those that have recovered.
    pub nodes: BTreeSet<NodeName>,
    /// The faults whose latest period belongs to the storm.
    pub faults: BTreeSet<FaultKey>,
    /// The policy of the storm's first fault.
    pub policy: PolicyName,
    /// When the first fault began. This time identifies the storm for as long as it lasts.
    pub since: Time,
    /// Whether at least one fault is confirmed. If so, the storm is more than a short failure of the sensors' network.
    pub confirmed: bool,
}

/// One stretch of time in which a fault is present. It begins when the alert fires after at least `clears_after`
/// without firing, and ends when the alert stops for that long again.
#[derive(Clone, Copy)]
struct FaultPeriod {
    began: Time,
    /// The latest reported end; `None` while the alert fires.
    ended: Option<Time>,
}

/// A fault period, together with its fault and the matching policy.
struct PolicyPeriod<'a> {
    period: FaultPeriod,
    fault: &'a Fault,
    policy: &'a Policy,
    correlate: &'a CorrelationRule,
    /// Whether this is the fault's latest period.
    is_latest: bool,
}

/// Finds all current storms. `faults` must include those of closed cases, so that one node's recovery does not dissolve
/// the storm for the others.
pub(crate) fn find_storms(faults: &[Fault], rules: &Rules, now: Time) -> Vec<AlarmStorm> {
    let mut groups: BTreeMap<(&str, Option<&String>), Vec<PolicyPeriod>> = BTreeMap::new();
    for fault in faults {
        let Some(policy) = rules.find_policy(&fault.policy) else { continue };
        let Some(correlate) = &policy.correlate else { continue };
        let domain = match correlate.scope {
            CorrelationScope::Cluster => None,
            // A node without a configured failure domain is not known to share anything with others.
            CorrelationScope::Domain => match rules.budgets.domains.get(&fault.key.node) {
                None => continue,
                domain => domain,
            },
        };

        let periods = fault_periods(fault, policy, now);
        let last = periods.len().saturating_sub(1);
        let group = groups.entry((fault.key.class.as_str(), domain)).or_default();
        let with_policy = |(n, period)| PolicyPeriod { period, fault, policy, correlate, is_latest: n == last };
        group.extend(periods.into_iter().enumerate().map(with_policy));
    }

    groups.into_iter().flat_map(|((class, domain), all)| find_storms_in_group(class, domain, all, now)).collect()
}

/// Finds the storms among the fault periods of one class and domain. A period joins a chain if it began soon after the
/// previous period, so a chain may be of any length. The period of a node that has recovered stays in the chain.
fn find_storms_in_group(
    class: &str,
    domain: Option<&String>,
    mut periods: Vec<PolicyPeriod>,
    now: Time,
) -> Vec<AlarmStorm> {
    periods.sort_by_key(|one| (one.period.began, &one.fault.key));
    let mut chains: Vec<Vec<PolicyPeriod>> = Vec::new();
    for next in periods {
        let near = |last: &PolicyPeriod| age_at(next.period.began, last.period.began) <= next.correlate.within.0;
        match chains.last_mut() {
            Some(chain) if chain.last().is_some_and(near) => chain.push(next),
            _ => chains.push(vec![next]),
        }
    }

    let storm = |chain: Vec<PolicyPeriod>| {
        let first = chain.first()?;
        if !is_storm_active(&chain, now) {
            return None;
        }
        let ours = |one: &&PolicyPeriod| one.is_latest;
        Some(AlarmStorm {
            class: class.to_owned(),
            domain: domain.cloned(),
            nodes: chain.iter().map(|one| one.fault.key.node.clone()).collect(),
            faults: chain.iter().filter(ours).map(|one| one.fault.key.clone()).collect(),
            policy: first.fault.policy.clone(),
            since: first.period.began,
            confirmed: chain
                .iter()
                .filter(ours)
                .any(|one| !is_period_over(one, now) && fault_confirmation(one.fault, one.policy, now).is_some()),
        })
    };

    chains.into_iter().filter_map(storm).collect()
}

/// Whether the chain of fault periods is a storm now. A storm begins when as many nodes are affected as the policy
/// specifies. It ends when at most one node is still affected, because that last node may really have a broken part.
fn is_storm_active(chain: &[PolicyPeriod], now: Time) -> bool {
    let left: BTreeSet<&NodeName> =
        chain.iter().filter(|one| !is_period_over(one, now)).map(|one| &one.fault.key.node).collect();
    left.len() > 1 && has_reached_threshold(chain)
}

/// Whether as many nodes as the policy specifies were ever affected at once. Uses a single pass, because a wrong alert
/// rule can produce a hundred thousand periods.
fn has_reached_threshold(chain: &[PolicyPeriod]) -> bool {
    let mut last: BinaryHeap<Reverse<(Time, &NodeName)>> = BinaryHeap::new();
    let mut at_once: BTreeMap<&NodeName, usize> = BTreeMap::new();
    for newest in chain {
        let node = &newest.fault.key.node;
        let began = newest.period.began;
        *at_once.entry(node).or_default() += 1;
        if let Some(ended) = newest.period.ended {
            last.push(Reverse((time_after(ended, required_quiet_time(newest)), node)));
        }

        while let Some(Reverse((_, node))) = last.peek().filter(|Reverse((over, _))| *over <= began).copied() {
            last.pop();
            if let Entry::Occupied(mut periods) = at_once.entry(node) {
                *periods.get_mut() -= 1;
                if *periods.get() == 0 {
                    periods.remove();
                }
            }
        }

        if at_once.len() >= usize::try_from(newest.correlate.nodes).or_fallback(usize::MAX) {
            return true;
        }
    }
    false
}

/// Whether the fault period ended so long before `at` that a later firing is unrelated to it.
fn is_period_over(period: &PolicyPeriod, at: Time) -> bool {
    period.period.ended.is_some_and(|ended| age_at(at, ended) >= required_quiet_time(period))
}

fn required_quiet_time(period: &PolicyPeriod) -> Duration {
    period.policy.confirm.clears_after.max(period.correlate.within).0
}

/// A fault's periods, oldest first.
fn fault_periods(fault: &Fault, policy: &Policy, now: Time) -> Vec<FaultPeriod> {
    let mut periods: Vec<FaultPeriod> = Vec::new();
    for episode in &fault.episodes {
        let began = episode.effective_start(now);
        let ended = episode.ends_at;
        match periods.last_mut() {
            // If either of the two firings has no known end, the merged period has none.
            Some(last) if last.ended.is_none_or(|end| age_at(began, end) < policy.confirm.clears_after.0) => {
                last.ended = last.ended.zip(ended).map(|(a, b)| a.max(b));
            }
            _ => periods.push(FaultPeriod { began, ended }),
        }
    }
    periods
}

/// When the fault's latest period began: the first firing after it was quiet for `clears_after`.
pub(crate) fn latest_period_start(fault: &Fault, policy: &Policy, now: Time) -> Time {
    fault_periods(fault, policy, now).last().map_or(now, |spell| spell.began)
}
