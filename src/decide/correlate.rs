//! Many nodes with one class of fault at once are not so many broken parts: a room that gets warm, a feed that is lost,
//! a rule that is wrong. Draining them would move guests from one sick node to the next.
//!
//! It only ever stops a beginning. What holds a node goes on, and giving back is never its business.

use std::cmp::Reverse;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};
use std::time::Duration;

use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::ids::{NodeName, PolicyName};
use pitlane_model::rules::{Correlate, Policy, Rules, Scope};
use pitlane_model::time::{Time, after, age};

use super::faults::believed;

/// Faults that belong together.
#[derive(Clone, Debug, PartialEq)]
pub struct Storm {
    pub class: String,
    /// The failure domain; `None`: the whole cluster.
    pub domain: Option<String>,
    /// Every node that it has reached, also those that are well again.
    pub nodes: BTreeSet<NodeName>,
    /// Those whose present spell belongs to it.
    pub faults: BTreeSet<FaultKey>,
    /// Of the first of them.
    pub policy: PolicyName,
    /// When the first of them began: it names the storm, for as long as there is one.
    pub since: Time,
    /// At least one of them is believed, so it is no blink of the sensors' network.
    pub believed: bool,
}

/// One spell of a fault: from the first firing after it was quiet for `clears_after` until it is so again.
#[derive(Clone, Copy)]
struct FaultSpell {
    began: Time,
    /// The last end heard; `None`: it fires.
    ended: Option<Time>,
}

/// A spell with its fault and the policy that wants it.
struct PolicySpell<'a> {
    spell: FaultSpell,
    fault: &'a Fault,
    policy: &'a Policy,
    correlate: &'a Correlate,
    /// The fault's last one.
    present: bool,
}

/// All storms of this moment. `faults`: every known one, also those of cases that are closed: the first that is
/// found to be well takes nothing away from what the others are.
pub fn storms(faults: &[Fault], rules: &Rules, now: Time) -> Vec<Storm> {
    let mut groups: BTreeMap<(&str, Option<&String>), Vec<PolicySpell>> = BTreeMap::new();
    for fault in faults {
        let Some(policy) = rules.policy(&fault.policy) else { continue };
        let Some(correlate) = &policy.correlate else { continue };
        let domain = match correlate.scope {
            Scope::Cluster => None,
            // A node without a configured domain shares no feed that we know of.
            Scope::Domain => match rules.budgets.domains.get(&fault.key.node) {
                None => continue,
                domain => domain,
            },
        };
        let spells = spells(fault, policy, now);
        let last = spells.len().saturating_sub(1);
        let group = groups.entry((fault.key.class.as_str(), domain)).or_default();
        let spelled = |(n, spell)| PolicySpell { spell, fault, policy, correlate, present: n == last };
        group.extend(spells.into_iter().enumerate().map(spelled));
    }
    groups.into_iter().flat_map(|((class, domain), all)| storms_of(class, domain, all, now)).collect()
}

/// Neighbours in time are one storm, however long it takes until the last rack is warm. A node that is well again stays a
/// link between those before and after.
fn storms_of(class: &str, domain: Option<&String>, mut all: Vec<PolicySpell>, now: Time) -> Vec<Storm> {
    all.sort_by_key(|one| (one.spell.began, &one.fault.key));
    let mut chains: Vec<Vec<PolicySpell>> = Vec::new();
    for next in all {
        let near = |last: &PolicySpell| age(next.spell.began, last.spell.began) <= next.correlate.within.0;
        match chains.last_mut() {
            Some(chain) if chain.last().is_some_and(near) => chain.push(next),
            _ => chains.push(vec![next]),
        }
    }
    let storm = |chain: Vec<PolicySpell>| {
        let first = chain.first()?;
        if !holds(&chain, now) {
            return None;
        }
        let ours = |one: &&PolicySpell| one.present;
        Some(Storm {
            class: class.to_owned(),
            domain: domain.cloned(),
            nodes: chain.iter().map(|one| one.fault.key.node.clone()).collect(),
            faults: chain.iter().filter(ours).map(|one| one.fault.key.clone()).collect(),
            policy: first.fault.policy.clone(),
            since: first.spell.began,
            believed: chain
                .iter()
                .filter(ours)
                .any(|one| !over(one, now) && believed(one.fault, one.policy, now).is_some()),
        })
    };
    chains.into_iter().filter_map(storm).collect()
}

/// It takes as many nodes as the policy says to be a storm. What was one once is one until a single node at most is
/// left in it: that one may have a broken part after all.
fn holds(chain: &[PolicySpell], now: Time) -> bool {
    let left: BTreeSet<&NodeName> =
        chain.iter().filter(|one| !over(one, now)).map(|one| &one.fault.key.node).collect();
    left.len() > 1 && was_one(chain)
}

/// Were there ever as many nodes at once? By one walk through the chain: a wrong rule makes a hundred thousand of them.
fn was_one(chain: &[PolicySpell]) -> bool {
    let mut last: BinaryHeap<Reverse<(Time, &NodeName)>> = BinaryHeap::new();
    let mut at_once: BTreeMap<&NodeName, usize> = BTreeMap::new();
    for newest in chain {
        let (node, began) = (&newest.fault.key.node, newest.spell.began);
        *at_once.entry(node).or_default() += 1;
        if let Some(ended) = newest.spell.ended {
            last.push(Reverse((after(ended, quiet_for(newest)), node)));
        }
        while let Some(Reverse((_, node))) = last.peek().filter(|Reverse((over, _))| *over <= began).copied()
        {
            last.pop();
            if let Entry::Occupied(mut spells) = at_once.entry(node) {
                *spells.get_mut() -= 1;
                if *spells.get() == 0 {
                    spells.remove();
                }
            }
        }
        if at_once.len() >= usize::try_from(newest.correlate.nodes).unwrap_or(usize::MAX) {
            return true;
        }
    }
    false
}

/// Quiet at `at` for so long that whatever comes next is another thing.
fn over(one: &PolicySpell, at: Time) -> bool {
    one.spell.ended.is_some_and(|ended| age(at, ended) >= quiet_for(one))
}

fn quiet_for(one: &PolicySpell) -> Duration {
    one.policy.confirm.clears_after.max(one.correlate.within).0
}

/// A fault's spells, oldest first.
fn spells(fault: &Fault, policy: &Policy, now: Time) -> Vec<FaultSpell> {
    let mut spells: Vec<FaultSpell> = Vec::new();
    for episode in &fault.episodes {
        let (began, ended) = (episode.began(now), episode.ends_at);
        match spells.last_mut() {
            // An end that is not known, of either of them, is later than every other.
            Some(last) if last.ended.is_none_or(|end| age(began, end) < policy.confirm.clears_after.0) => {
                last.ended = last.ended.zip(ended).map(|(a, b)| a.max(b));
            }
            _ => spells.push(FaultSpell { began, ended }),
        }
    }
    spells
}

/// When the fault's present spell began: the first firing after it was quiet for `clears_after`.
pub fn spell(fault: &Fault, policy: &Policy, now: Time) -> Time {
    spells(fault, policy, now).last().map_or(now, |spell| spell.began)
}

#[cfg(test)]
mod tests;
