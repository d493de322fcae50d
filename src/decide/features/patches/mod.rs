//! Turns readings of a node's software into its stored patch state, and says when the next reading is due.

mod history;
mod summary;
#[cfg(test)]
mod tests;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::patches::{ListedPackages, NodePackages, SoftwareSummary, TimedReading};
use pitlane_model::rounds::RoundNodeState;
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;

use crate::view::LastReading;

pub enum SoftwareReading {
    Helper(Box<NodeSoftware>),
    ProxmoxApi(ListedPackages),
}

/// Updates a node's summary and packages with a reading from `at`. What has not changed keeps its exact value, so a
/// comparison tells whether anything must be stored. A reading taken during an installation changes nothing.
pub fn apply_software_reading(
    stored: &mut TimedReading<SoftwareSummary>,
    packages: &mut NodePackages,
    reading: &SoftwareReading,
    at: Time,
) {
    let previous = stored.value.as_ref();
    let summary = match reading {
        SoftwareReading::Helper(software) => {
            // The node reports no upgrade while a job runs on it.
            let Some(upgrade) = &software.upgrade else { return };
            packages.pending = summary::list_pending_packages(software, upgrade);
            history::record_running_versions(packages, software, stored.read_at.unwrap_or(at), at);
            summary::summarize_helper_reading(software, upgrade, previous, at)
        }
        SoftwareReading::ProxmoxApi(listed) => {
            let pending = summary::list_newer_candidates(listed);
            *packages = NodePackages { pending, ..NodePackages::empty_for(packages.node.clone()) };
            summary::summarize_api_reading(listed, packages.pending.len(), previous, at)
        }
    };

    *stored = TimedReading { value: Some(summary), read_at: Some(at), failure: None };
}

/// When the node was last booted or worked on. A reading from before that is outdated, however recent.
pub fn last_work_or_boot(snapshot: &TurnSnapshot, node: &NodeName) -> Option<Time> {
    let closed = snapshot.state.past.iter().filter(|case| case.node == *node).map(|case| case.closed_at);

    let entries = snapshot.state.round.iter().flat_map(|round| &round.nodes).filter(|entry| entry.node == *node);
    let done = entries.filter_map(|entry| match entry.state {
        RoundNodeState::Done { at, .. } => Some(at),
        _ => None,
    });

    closed.chain(done).chain(last_boot(snapshot, node)).max()
}

fn last_boot(snapshot: &TurnSnapshot, node: &NodeName) -> Option<Time> {
    let cluster = snapshot.observed.pve.first.last_known("it only makes the packages be read sooner")?;
    let uptime_secs = cluster.nodes.get(node)?.capacity.as_ref()?.uptime;
    if uptime_secs == 0 {
        return None;
    }
    summary::time_of_age(uptime_secs, snapshot.observed.at)
}
