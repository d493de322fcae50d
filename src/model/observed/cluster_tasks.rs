//! The tasks that ran in the cluster when an observation began. They are read before the lists of guests, so a task
//! that had begun by then is either among them, or has ended and shows its effect in those lists.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::pve::PveTask;
use crate::ids::{NodeName, Upid};

/// A node publishes at most 32 KiB of tasks. It drops the finished ones first, and then the newest running ones. A
/// running task takes about 200 bytes, and under 512 even with long names.
const SURELY_LISTED_PER_NODE: usize = 64;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterTasks {
    /// The tasks of a node that has failed stay listed as running.
    pub running: Vec<PveTask>,
    /// The targets that the logs of running migrations name. A container's log names none until it has shut down.
    pub targets: BTreeMap<Upid, NodeName>,
}

impl ClusterTasks {
    /// Whether the node runs so many tasks that some may be missing.
    pub fn may_be_cut_off(&self, node: &NodeName) -> bool {
        self.running.iter().filter(|task| &task.node == node).count() >= SURELY_LISTED_PER_NODE
    }
}

/// Reads the target from a line such as `starting migration of CT 105 to node 'pve3' (10.0.0.3)`.
pub fn parse_migration_target(log_line: &str) -> Option<NodeName> {
    let (_, rest) = log_line.split_once("starting migration of ")?;
    let (_, rest) = rest.split_once("to node '")?;
    let (name, _) = rest.split_once('\'')?;

    // A log is untrusted input.
    let fits = |c: char| c.is_ascii_alphanumeric() || "-._".contains(c);
    (!name.is_empty() && name.len() <= 63 && name.chars().all(fits)).then(|| name.into())
}
