//! The halts of a round. Several stand side by side, and the round goes on only when none is left.

use serde::{Deserialize, Serialize};

use super::{Round, RoundStatus};
use crate::ids::{NodeName, Person};
use crate::message::{JoinMessages, Message, message};
use crate::text::sanitize::join_into_one_line;
use crate::time::Time;

/// A script may pause again and again, each time with another reason.
const HALTS_MAX: usize = 20;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoundHalt {
    /// For a pause, this names the person too.
    pub why: String,
    /// The node whose failure is the cause. `skip` or `again` for that node ends this halt.
    pub node: Option<NodeName>,
    /// True if the round's own work may have caused the halt. No further job is started then, even on a node that is
    /// already drained.
    pub holds_jobs: bool,
    /// The finished node that has gone down or got worse since its update.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub harmed_node: Option<NodeName>,
    /// Who paused the round; `None` if pitlane halted it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<Person>,
    /// `None` if a version up to 0.2 has stored the halt.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<Time>,
}

impl RoundHalt {
    /// A halt by pitlane. `node` is the node whose failure causes it, if any.
    pub fn new(why: String, node: Option<NodeName>, at: Time) -> Self {
        Self { why, node, holds_jobs: false, harmed_node: None, by: None, at: Some(at) }
    }

    /// The update itself may be the cause, so no further job starts, even on a node that is already drained.
    pub fn for_harmed_node(why: String, node: NodeName, at: Time) -> Self {
        Self { holds_jobs: true, harmed_node: Some(node), ..Self::new(why, None, at) }
    }

    /// The reason, with its person and its time.
    pub fn describe(&self) -> Message {
        let since = self.at.map(|at| message!(" (since {at})")).unwrap_or_default();
        message!("{:stored}{since}", join_into_one_line(&self.why))
    }

    pub fn describe_all<'h>(halts: impl IntoIterator<Item = &'h Self>) -> Message {
        halts.into_iter().map(Self::describe).join_messages("; ")
    }

    /// A node has one halt, for its newest failure. A reason that is repeated counts once.
    fn replaces(&self, earlier: &Self) -> bool {
        self.node == earlier.node && (self.node.is_some() || self.why == earlier.why)
    }
}

impl Round {
    /// How to boot the former kernel on a finished node that halts the round; `None` if its kernel is not new.
    pub fn describe_kernel_rollback(&self) -> Option<Message> {
        let node = self.status.harmed_nodes().next()?;
        let commands = self.nodes.iter().find(|entry| &entry.node == node)?.result.describe_kernel_rollback(node)?;
        Some(message!("to boot the former kernel: [pitlane drain {node}]; {commands}; then [pitlane done {node}]"))
    }
}

impl RoundStatus {
    /// The halts in force, oldest first.
    pub fn halts(&self) -> &[RoundHalt] {
        match self {
            Self::Running | Self::Ended { .. } => &[],
            Self::Halted(halts) | Self::Stopping { halts, .. } => halts,
        }
    }

    pub fn is_halted(&self) -> bool {
        !self.halts().is_empty()
    }

    pub fn halt_of_node(&self, node: &NodeName) -> Option<&RoundHalt> {
        self.halts().iter().find(|halt| halt.node.as_ref() == Some(node))
    }

    /// Whether a halt also keeps a job from starting on a node that is already drained.
    pub fn are_jobs_held(&self) -> bool {
        self.halts().iter().any(|halt| halt.holds_jobs)
    }

    /// The finished nodes that halt the round.
    pub fn harmed_nodes(&self) -> impl Iterator<Item = &NodeName> {
        self.halts().iter().filter_map(|halt| halt.harmed_node.as_ref())
    }

    /// Adds a halt beside those in force.
    pub fn add_halt(&mut self, halt: RoundHalt) {
        let mut halts = self.halts().to_vec();
        halts.retain(|earlier| !halt.replaces(earlier));
        if halts.len() >= HALTS_MAX {
            // Only a halt that an older one outlasts may go, so the round stays halted for just as long.
            let mut ordinary = halts.iter().enumerate().filter(|(_, halt)| halt.node.is_none() && !halt.holds_jobs);
            if let Some((second_oldest, _)) = ordinary.nth(1) {
                halts.remove(second_oldest);
            }
        }
        halts.push(halt);
        self.set_halts(halts);
    }

    pub fn lift_all_halts(&mut self) {
        self.set_halts(Vec::new());
    }

    pub fn lift_halt_of_node(&mut self, node: &NodeName) {
        self.set_halts(self.halts().iter().filter(|halt| halt.node.as_ref() != Some(node)).cloned().collect());
    }

    fn set_halts(&mut self, in_force: Vec<RoundHalt>) {
        match self {
            Self::Running | Self::Halted(_) if in_force.is_empty() => *self = Self::Running,
            Self::Running | Self::Halted(_) => *self = Self::Halted(in_force),
            Self::Stopping { halts, .. } => *halts = in_force,
            Self::Ended { .. } => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn add(status: &mut RoundStatus, why: &str, node: Option<&str>) {
        status.add_halt(RoundHalt::new(why.to_owned(), node.map(NodeName::from), Time::UNIX_EPOCH));
    }

    fn reasons(status: &RoundStatus) -> Vec<&str> {
        status.halts().iter().map(|halt| halt.why.as_str()).collect()
    }

    #[test]
    fn a_node_has_one_halt_and_lifts_no_other() {
        let mut status = RoundStatus::Running;
        add(&mut status, "coffee", None);
        add(&mut status, "pve1 failed", Some("pve1"));
        add(&mut status, "pve2 went down", Some("pve2"));
        add(&mut status, "pve2 failed", Some("pve2"));
        assert_eq!(reasons(&status), ["coffee", "pve1 failed", "pve2 failed"]);
        status.lift_halt_of_node(&"pve2".into());
        assert_eq!(reasons(&status), ["coffee", "pve1 failed"]);
        status.lift_all_halts();
        assert_eq!(status, RoundStatus::Running);
    }

    #[test]
    fn a_script_that_repeats_its_pause_displaces_no_other() {
        let mut status = RoundStatus::Running;
        for why in ["coffee", "bad kernel"].into_iter().chain(["backup"; 100]) {
            add(&mut status, why, None);
        }
        assert_eq!(reasons(&status), ["coffee", "bad kernel", "backup"]);
        (0..100).for_each(|n| add(&mut status, &format!("backup {n}"), None));
        assert_eq!((reasons(&status).len(), reasons(&status)[0]), (HALTS_MAX, "coffee"));
    }
}
