//! What the overview says of each node's hardware. Only what a source has read is called good.

use maud::{Html, html};
use pitlane_model::api::hardware::SourceState;
use pitlane_model::api::views::NodeSummary;
use pitlane_model::fan_watch::WatchProblem;
use pitlane_model::ids::NodeName;
use pitlane_model::turn_snapshot::TurnSnapshot;

use super::marks::StatusMark;
use super::tiles::{FAULT_CHARS_MAX, find_firing_fault};
use super::words::to_sentence;

pub(super) struct HardwareState {
    pub mark: StatusMark,
    text: String,
}

impl HardwareState {
    /// `None` for a node of which no reading is expected, such as one that is off for its repair.
    pub(super) fn of_node(node: &NodeSummary, snapshot: &TurnSnapshot) -> Option<Self> {
        if let Some(fault) = find_firing_fault(node) {
            return Some(Self { mark: StatusMark::Warning, text: to_sentence(&fault.what, FAULT_CHARS_MAX) });
        }

        let tracked = snapshot.observed.fan_watch.get(&node.name).filter(|tracked| tracked.is_expected)?;
        let (mark, text) = match tracked.watch.problem() {
            Some(problem @ WatchProblem::NoAlertSource) => (StatusMark::Idle, problem.label().to_owned()),
            // The disks may be watched all the same.
            Some(problem) if tracked.needs_attention() => (StatusMark::Warning, format!("fans {}", problem.label())),
            Some(problem) => (StatusMark::Idle, format!("fans {}", problem.label())),
            None if has_unanswered_source(&node.name, snapshot) => (StatusMark::Idle, "partly read".to_owned()),
            None => (StatusMark::Good, "good".to_owned()),
        };
        Some(Self { mark, text })
    }

    pub(super) fn render_row(&self) -> Html {
        html! { dt { "Hardware" } dd { (self.mark.render_inline(&self.text)) } }
    }
}

fn has_unanswered_source(node: &NodeName, snapshot: &TurnSnapshot) -> bool {
    let mut sources = snapshot.observed.hardware.get(node).into_iter().flat_map(|hardware| hardware.sources.values());
    sources.any(|status| SourceState::from_status(status, snapshot.observed.at).is_unanswered())
}

/// The mark of a cluster in which nobody is needed. It is a tick only if the hardware of every node is known to be good.
pub(super) fn mark_quiet_cluster(nodes: &[NodeSummary], snapshot: &TurnSnapshot) -> StatusMark {
    let states = nodes.iter().filter_map(|node| HardwareState::of_node(node, snapshot));
    let marks: Vec<StatusMark> = states.map(|state| state.mark).collect();
    [StatusMark::Warning, StatusMark::Idle].into_iter().find(|mark| marks.contains(mark)).unwrap_or(StatusMark::Good)
}
