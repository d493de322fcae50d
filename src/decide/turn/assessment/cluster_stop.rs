//! The one concern of a cluster that is being stopped, is stopped, or is being started.

use pitlane_model::assessment::{Concern, ConcernKind, NextActor};
use pitlane_model::cluster_stop::{ClusterStop, StopPhase};
use pitlane_model::console_page::ConsolePage;
use pitlane_model::message::{Message, message};
use pitlane_model::wait::{StopWait, Wait};

pub(super) fn assess_cluster_stop(stop: &ClusterStop) -> Concern {
    let (headline, detail) = describe_phase(stop);
    let is_resting = matches!(stop.phase, StopPhase::Stopped | StopPhase::Interrupted { .. });
    let needs_operator = is_resting || stop.wait.as_ref().is_some_and(Wait::needs_operator_action);

    let concern = Concern {
        since: Some(stop.phase_since),
        guests_down: stop.scope.owed_guests().count(),
        actor: if needs_operator { NextActor::Operator } else { NextActor::Pitlane },
        ..Concern::new(ConcernKind::ClusterStopped, headline, detail)
    };
    let label = if stop.is_going_down() { "Take the stop back" } else { "Start the cluster" };
    concern.with_link(label, ConsolePage::Overview, Some(message!("[pitlane cluster start]")))
}

fn describe_phase(stop: &ClusterStop) -> (&'static str, Message) {
    let progress = stop.wait.as_ref().map(describe_wait).unwrap_or_default();
    let by = &stop.order.by;

    match (&stop.phase, &stop.wait) {
        (StopPhase::Stopping { .. }, _) => ("The cluster is being stopped", message!("{by} ordered it. {progress}")),
        (StopPhase::PoweringOff { .. }, _) => {
            ("The nodes are being switched off", message!("{by} ordered it. {progress}"))
        }
        (StopPhase::Stopped, None) if stop.powers_off => (
            "The cluster is stopped",
            message!("{by} ordered it. When the power is back, switch the nodes on and start the cluster."),
        ),
        (StopPhase::Stopped, None) => {
            ("The cluster is stopped", message!("{by} ordered it. No guest runs, and every node is safe to power off."))
        }
        (StopPhase::Stopped, Some(Wait::Stop(StopWait::NodeRebooted { node }))) => (
            "The cluster is not started yet",
            message!(
                "{node} has booted. pitlane starts no guest, and watches for no failure, until you start the cluster."
            ),
        ),
        (StopPhase::Stopped, Some(_)) => ("The cluster is stopped, but not safe to power off", progress),
        (StopPhase::Interrupted { rebooted_node }, _) => {
            let cause = match rebooted_node {
                Some(node) => message!("{node} has booted since it began"),
                None => message!("pitlane was paused or off for too long"),
            };
            let repeat = stop.order.options.to_command();
            ("The cluster's stop was interrupted", message!("{cause}. Start the cluster, or go on with {repeat}."))
        }
        (StopPhase::Starting { .. } | StopPhase::Started, _) => ("The cluster is being started", progress),
    }
}

fn describe_wait(wait: &Wait) -> Message {
    let sentence = wait.message().capitalized();
    if wait.has_advice() { message!("{sentence}; {}.", wait.remedy()) } else { sentence + "." }
}
