//! Adds the links of the members to the surveys. Each reading needs a login as root, so a member is asked once for each
//! survey, and again only while one of its bridges has no link.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::{StreamExt, stream};
use pitlane_model::ids::NodeName;
use pitlane_model::observed::description::{LinkReading, NodeLinks};
use pitlane_model::observed::{NodeCapabilities, NodeSurvey};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::{Time, age_at};
use tokio::time::{Instant, timeout_at};

use super::Ports;
use super::descriptions::read_node_links;
use super::rounds::SSH_CALLS_MAX;

/// For all members together. It is short, because a verdict does not need the links.
const LINKS_TIMEOUT: Duration = Duration::from_secs(3);
const REREAD_UNLINKED_AFTER: Duration = Duration::from_secs(30);

pub(super) async fn add_links(surveys: &mut BTreeMap<NodeName, NodeSurvey>, ports: &Ports, deadline: Instant) {
    let now = ports.clock.now();
    let deadline = deadline.min(Instant::now() + LINKS_TIMEOUT);
    let mut reads = Vec::new();
    for node in due_nodes(surveys, now) {
        reads.push(read_links(ports, node, deadline));
    }
    let answers: BTreeMap<_, _> = stream::iter(reads).buffer_unordered(SSH_CALLS_MAX).collect().await;
    for (node, seen) in surveys.values_mut().flat_map(|survey| &mut survey.machines) {
        let Seen::Known { value: machine, .. } = seen else { continue };
        let links = match answers.get(node) {
            None | Some(Seen::NotAsked) => continue,
            Some(Seen::Known { value, .. }) => Some(value.clone()),
            Some(Seen::Unknown { .. }) => machine.links().cloned(),
        };
        machine.link_reading = Some(LinkReading { asked_at: now, links });
    }
}

fn due_nodes(surveys: &BTreeMap<NodeName, NodeSurvey>, now: Time) -> BTreeSet<NodeName> {
    let machines = surveys.values().flat_map(|survey| &survey.machines);
    let due = machines.filter(|(_, seen)| seen.last_value().is_some_and(|machine| is_due(machine, now)));
    due.map(|(node, _)| node.clone()).collect()
}

fn is_due(machine: &NodeCapabilities, now: Time) -> bool {
    let Some(reading) = &machine.link_reading else { return true };
    age_at(now, reading.asked_at) >= REREAD_UNLINKED_AFTER
        && machine.bridges.iter().any(|bridge| machine.is_unlinked(bridge))
}

/// A node for which too little time is left is asked in the next turn.
async fn read_links(ports: &Ports, node: NodeName, deadline: Instant) -> (NodeName, Seen<NodeLinks>) {
    if Instant::now() + LINKS_TIMEOUT / 2 > deadline {
        return (node, Seen::NotAsked);
    }
    let answer = timeout_at(deadline, read_node_links(ports, &node)).await;
    let links = answer.unwrap_or_else(|_| PortError::TooSlow(format!("{node}'s links")).into());
    (node, links)
}
