//! What was judged last of each node, for the overview. While somebody looks at it, old judgements are made anew, one node after
//! the other; without a reader the cluster is asked for nothing more.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::shown::{LastVerdict, NodeLine, NodeState};
use pitlane_model::time::age;
use pitlane_model::verdict::Verdict;

use super::Shared;

const OLD: Duration = Duration::from_secs(300);
/// Judged for one view of the overview; the next view goes on.
const AT_ONCE_MAX: usize = 10;

#[derive(Default)]
pub struct Judgements {
    last: Mutex<BTreeMap<NodeName, LastVerdict>>,
    busy: AtomicBool,
}

impl Judgements {
    pub fn keep(&self, verdict: &Verdict) {
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        last.insert(verdict.node.clone(), LastVerdict::from(verdict));
    }

    pub fn of(&self, node: &NodeName) -> Option<LastVerdict> {
        self.last.lock().unwrap_or_else(PoisonError::into_inner).get(node).cloned()
    }
}

/// Judges the nodes whose judgement is oldest, in the background.
pub fn renew(shared: &Shared, nodes: &[NodeLine]) {
    let now = shared.clock.now();
    let old = |line: &&NodeLine| line.verdict.as_ref().is_none_or(|verdict| age(now, verdict.at) > OLD);
    let there = |line: &&NodeLine| !line.out && line.state != NodeState::NotSeen;
    let mut due: Vec<&NodeLine> = nodes.iter().filter(old).filter(there).collect();
    due.sort_by_key(|line| line.verdict.as_ref().map(|verdict| verdict.at));
    let due: Vec<NodeName> = due.into_iter().take(AT_ONCE_MAX).map(|line| line.name.clone()).collect();
    if due.is_empty() || shared.judgements.busy.swap(true, Ordering::AcqRel) {
        return;
    }
    let shared = shared.clone();
    tokio::spawn(async move {
        let _busy = Busy(&shared.judgements);
        for node in due {
            // Somebody who asks for a verdict comes first.
            if super::api::judge(&shared, node.as_str()).await.is_err() {
                break;
            }
        }
    });
}

/// Ends with the task, however that ends.
struct Busy<'a>(&'a Judgements);

impl Drop for Busy<'_> {
    fn drop(&mut self) {
        self.0.busy.store(false, Ordering::Release);
    }
}
