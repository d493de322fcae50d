//! Caches the last verdict of each node for the overview page. While somebody views that page, old verdicts are
//! refreshed together. While nobody does, the cache causes no queries to the cluster.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use pitlane_model::api::views::{LastVerdict, NodeSummary};
use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::node_state::NodeCondition;
use pitlane_model::time::{Time, age_at};
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::verdict::Verdict;

use super::WebState;

const DROP_AFTER: Duration = Duration::from_secs(300);
/// Earlier, so that a page which somebody watches always has a verdict.
const REFRESH_AFTER: Duration = Duration::from_secs(240);

#[derive(Default)]
pub(crate) struct RecentVerdicts {
    last: Mutex<BTreeMap<NodeName, CachedVerdict>>,
    refreshing: AtomicBool,
}

struct CachedVerdict {
    verdict: LastVerdict,
    facts: ClusterFacts,
    /// The first of the checks in a row that had these facts and this answer.
    unchanged_since: Time,
}

/// What every verdict rests on. A verdict is dropped when any of it changes.
#[derive(PartialEq, Eq)]
struct ClusterFacts {
    online: Vec<NodeName>,
    out: Vec<NodeName>,
    firing_faults: usize,
}

impl ClusterFacts {
    /// `None` if the cluster cannot be read.
    fn from_snapshot(snapshot: &TurnSnapshot) -> Option<Self> {
        let cluster = snapshot.observed.pve.first.last_value().filter(|cluster| cluster.quorate)?;
        let holding = snapshot.state.cases.iter().filter(|case| case.is_holding_node());
        Some(Self {
            online: cluster.nodes.keys().filter(|node| cluster.is_online(node)).cloned().collect(),
            out: holding.map(|case| case.node.clone()).collect(),
            firing_faults: snapshot.display.faults.iter().filter(|fault| fault.is_firing()).count(),
        })
    }
}

impl RecentVerdicts {
    pub(crate) fn store_verdict(&self, verdict: &Verdict, snapshot: &TurnSnapshot) {
        let Some(facts) = ClusterFacts::from_snapshot(snapshot) else { return };
        let mut last = self.last.lock_ignoring_poison();
        let newest = LastVerdict::from(verdict);
        let is_same = |earlier: &&CachedVerdict| {
            earlier.facts == facts && LastVerdict { at: newest.at, ..earlier.verdict.clone() } == newest
        };
        let unchanged_since =
            last.get(&verdict.node).filter(is_same).map_or(newest.at, |earlier| earlier.unchanged_since);
        last.insert(verdict.node.clone(), CachedVerdict { verdict: newest, facts, unchanged_since });
    }

    /// Whether a page may go on showing the verdict of that time.
    pub(crate) fn is_still_valid(&self, node: &NodeName, checked_at: Time, snapshot: &TurnSnapshot, now: Time) -> bool {
        self.valid_verdicts(snapshot, now).contains_key(node)
            && age_at(now, checked_at) <= DROP_AFTER
            && self.last.lock_ignoring_poison().get(node).is_some_and(|cached| cached.unchanged_since <= checked_at)
    }

    /// Drops the verdicts that are old or whose facts have changed, and returns the others.
    pub(crate) fn valid_verdicts(&self, snapshot: &TurnSnapshot, now: Time) -> BTreeMap<NodeName, LastVerdict> {
        let current = ClusterFacts::from_snapshot(snapshot);
        let mut last = self.last.lock_ignoring_poison();
        last.retain(|_, cached| {
            Some(&cached.facts) == current.as_ref() && age_at(now, cached.verdict.at) <= DROP_AFTER
        });
        last.iter().map(|(node, cached)| (node.clone(), cached.verdict.clone())).collect()
    }
}

/// Refreshes the old verdicts in a background task.
pub(crate) fn refresh_old_verdicts(web_state: &WebState, nodes: &[NodeSummary]) {
    let now = web_state.clock.now();
    let old = |line: &&NodeSummary| line.verdict.as_ref().is_none_or(|verdict| age_at(now, verdict.at) > REFRESH_AFTER);
    let there = |line: &&NodeSummary| {
        !line.out
            && !matches!(
                line.situation.condition,
                NodeCondition::NotSeen | NodeCondition::Failed | NodeCondition::ClusterStopped
            )
    };
    let due: Vec<NodeName> = nodes.iter().filter(old).filter(there).map(|line| line.name.clone()).collect();
    if due.is_empty() || web_state.recent_verdicts.refreshing.swap(true, Ordering::AcqRel) {
        return;
    }
    let web_state = web_state.clone();
    tokio::spawn(async move {
        let _busy = RefreshGuard(&web_state.recent_verdicts);
        // After an error, such as the limit on live queries, the next view of the page tries again.
        drop(super::verdicts::fresh_verdicts(&web_state, &due).await);
    });
}

/// Clears the `refreshing` flag when the task ends, even by a panic.
struct RefreshGuard<'a>(&'a RecentVerdicts);

impl Drop for RefreshGuard<'_> {
    fn drop(&mut self) {
        self.0.refreshing.store(false, Ordering::Release);
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::observed::{ClusterSnapshot, NodeStatus};
    use pitlane_model::seen::Seen;
    use pitlane_model::time::time_after;

    use super::*;

    fn snapshot_with(quorate: bool, is_pve2_online: bool) -> TurnSnapshot {
        let row = |online| NodeStatus {
            online,
            address: None,
            capacity: None,
            architecture: None,
            storages: BTreeMap::new(),
        };
        let nodes = [("pve1".into(), row(true)), ("pve2".into(), row(is_pve2_online))].into();
        let cluster = ClusterSnapshot { member: "pve1".into(), cluster: None, quorate, nodes, guests: BTreeMap::new() };
        let mut snapshot = TurnSnapshot::before_first_turn();
        snapshot.observed.pve.first = Seen::known(cluster, Time::UNIX_EPOCH);
        snapshot
    }

    #[test]
    fn a_verdict_does_not_outlive_its_facts() {
        let verdict = Verdict { node: "pve1".into(), at: Time::UNIX_EPOCH, checks: Vec::new(), cards: Vec::new() };
        for (change, later, secs, is_kept) in [
            ("none", snapshot_with(true, true), 300, true),
            ("too old", snapshot_with(true, true), 301, false),
            ("a node is offline", snapshot_with(true, false), 1, false),
            ("no quorum", snapshot_with(false, true), 1, false),
            ("nothing is read", TurnSnapshot::before_first_turn(), 1, false),
        ] {
            let verdicts = RecentVerdicts::default();
            verdicts.store_verdict(&verdict, &snapshot_with(true, true));
            let now = time_after(verdict.at, Duration::from_secs(secs));
            assert_eq!(verdicts.valid_verdicts(&later, now).len(), usize::from(is_kept), "{change}");
        }
    }

    #[test]
    fn a_second_check_with_the_same_answer_leaves_the_first_page_valid() {
        let first = Verdict { node: "pve1".into(), at: Time::UNIX_EPOCH, checks: Vec::new(), cards: Vec::new() };
        let second = Verdict { at: time_after(first.at, Duration::from_secs(60)), ..first.clone() };
        for (later, is_valid) in [(snapshot_with(true, true), true), (snapshot_with(true, false), false)] {
            let verdicts = RecentVerdicts::default();
            verdicts.store_verdict(&first, &snapshot_with(true, true));
            verdicts.store_verdict(&second, &later);
            assert_eq!(verdicts.is_still_valid(&first.node, first.at, &later, second.at), is_valid);
        }
    }
}
