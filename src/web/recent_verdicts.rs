//! Caches the last verdict of each node for the overview page. While somebody views that page, old verdicts are
//! refreshed one node at a time. While nobody does, the cache causes no queries to the cluster.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use pitlane_model::api::views::{LastVerdict, NodeSummary};
use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::node_state::NodeCondition;
use pitlane_model::time::age_at;
use pitlane_model::verdict::Verdict;

use super::WebState;

const REFRESH_AFTER: Duration = Duration::from_secs(300);
/// The most verdicts refreshed per view of the overview; the next view continues with the rest.
const REFRESH_BATCH_MAX: usize = 10;

#[derive(Default)]
pub(crate) struct RecentVerdicts {
    last: Mutex<BTreeMap<NodeName, LastVerdict>>,
    refreshing: AtomicBool,
}

impl RecentVerdicts {
    pub(crate) fn store_verdict(&self, verdict: &Verdict) {
        let mut last = self.last.lock_ignoring_poison();
        last.insert(verdict.node.clone(), LastVerdict::from(verdict));
    }

    pub(crate) fn last_verdict(&self, node: &NodeName) -> Option<LastVerdict> {
        self.last.lock_ignoring_poison().get(node).cloned()
    }
}

/// Refreshes the oldest verdicts in a background task.
pub(crate) fn refresh_old_verdicts(web_state: &WebState, nodes: &[NodeSummary]) {
    let now = web_state.clock.now();
    let old = |line: &&NodeSummary| line.verdict.as_ref().is_none_or(|verdict| age_at(now, verdict.at) > REFRESH_AFTER);
    let there = |line: &&NodeSummary| {
        !line.out && !matches!(line.situation.condition, NodeCondition::NotSeen | NodeCondition::Failed)
    };
    let mut due: Vec<&NodeSummary> = nodes.iter().filter(old).filter(there).collect();
    due.sort_by_key(|line| line.verdict.as_ref().map(|verdict| verdict.at));
    let due: Vec<NodeName> = due.into_iter().take(REFRESH_BATCH_MAX).map(|line| line.name.clone()).collect();
    if due.is_empty() || web_state.recent_verdicts.refreshing.swap(true, Ordering::AcqRel) {
        return;
    }
    let web_state = web_state.clone();
    tokio::spawn(async move {
        let _busy = RefreshGuard(&web_state.recent_verdicts);
        for node in due {
            // Stop at the first error, for example when the limit on live queries is reached. Verdicts that users
            // request have priority over this refresh.
            if super::api::fresh_verdict(&web_state, node.as_str()).await.is_err() {
                break;
            }
        }
    });
}

/// Clears the `refreshing` flag when the task ends, even by a panic.
struct RefreshGuard<'a>(&'a RecentVerdicts);

impl Drop for RefreshGuard<'_> {
    fn drop(&mut self) {
        self.0.refreshing.store(false, Ordering::Release);
    }
}
