//! Caches the last verdict of each node. While somebody views the overview, old verdicts are
//! refreshed together. While nobody does, the cache causes no queries to the cluster.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::MutexGuard;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use pitlane_model::api::views::{LastVerdict, NodeSummary, VerdictWithPlan};
use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::node_state::NodeCondition;
use pitlane_model::time::{Time, age_at};
use pitlane_model::turn_snapshot::TurnSnapshot;

use super::WebState;

/// A verdict costs dozens of calls, and a wall screen shows the overview all day. A drain never rests on these.
const OUTDATED_AFTER: Duration = Duration::from_mins(15);
/// Earlier, so that a page which somebody watches always has a verdict.
const REFRESH_AFTER: Duration = Duration::from_mins(14);

#[derive(Default)]
pub(crate) struct RecentVerdicts {
    last: Mutex<BTreeMap<NodeName, CachedVerdict>>,
    refreshing: AtomicBool,
}

struct CachedVerdict {
    judged: VerdictWithPlan,
    /// `None` if the cluster could not be read.
    facts: Option<ClusterFacts>,
    /// Its facts have changed. It does not count again if they change back.
    is_outdated: bool,
}

/// What every verdict rests on. A verdict is out of date when any of it changes.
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
    pub(crate) fn store_verdict(&self, judged: &VerdictWithPlan, snapshot: &TurnSnapshot) {
        let facts = ClusterFacts::from_snapshot(snapshot);
        let cached = CachedVerdict { judged: judged.clone(), facts, is_outdated: false };
        self.last.lock_ignoring_poison().insert(judged.verdict.node.clone(), cached);
    }

    /// The node's last verdict, however old it is.
    pub(crate) fn find_whole_verdict(&self, node: &str) -> Option<VerdictWithPlan> {
        self.last.lock_ignoring_poison().get(&NodeName::from(node)).map(|cached| cached.judged.clone())
    }

    /// Whether the node's last verdict is recent, and its facts have not changed.
    pub(crate) fn is_current(&self, node: &NodeName, snapshot: &TurnSnapshot, now: Time) -> bool {
        self.mark_outdated_and_lock(snapshot, now).get(node).is_some_and(|cached| !cached.is_outdated)
    }

    /// The current verdicts. There are none while the cluster cannot be read.
    pub(crate) fn valid_verdicts(&self, snapshot: &TurnSnapshot, now: Time) -> BTreeMap<NodeName, LastVerdict> {
        let last = self.mark_outdated_and_lock(snapshot, now);
        let valid = last.iter().filter(|(_, cached)| !cached.is_outdated && cached.facts.is_some());
        valid.map(|(node, cached)| (node.clone(), LastVerdict::from(&cached.judged.verdict))).collect()
    }

    fn mark_outdated_and_lock(
        &self,
        snapshot: &TurnSnapshot,
        now: Time,
    ) -> MutexGuard<'_, BTreeMap<NodeName, CachedVerdict>> {
        let current = ClusterFacts::from_snapshot(snapshot);
        let mut last = self.last.lock_ignoring_poison();
        for cached in last.values_mut() {
            cached.is_outdated |= cached.facts != current || age_at(now, cached.judged.verdict.at) > OUTDATED_AFTER;
        }
        last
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
    use pitlane_model::verdict::Verdict;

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
        let judged = VerdictWithPlan::new(verdict.clone(), None);
        for (change, later, secs, is_kept) in [
            ("none", snapshot_with(true, true), 900, true),
            ("too old", snapshot_with(true, true), 901, false),
            ("a node is offline", snapshot_with(true, false), 1, false),
            ("no quorum", snapshot_with(false, true), 1, false),
            ("nothing is read", TurnSnapshot::before_first_turn(), 1, false),
        ] {
            let verdicts = RecentVerdicts::default();
            verdicts.store_verdict(&judged, &snapshot_with(true, true));
            let now = time_after(verdict.at, Duration::from_secs(secs));
            assert_eq!(verdicts.valid_verdicts(&later, now).len(), usize::from(is_kept), "{change}");
        }
    }
}
