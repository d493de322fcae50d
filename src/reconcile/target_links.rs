//! Adds the links of the members to the surveys. Each reading needs a login as root, so a member is asked once for each
//! survey, and again only while one of its bridges has no link.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::observed::description::{LinkReading, NodeLinks};
use pitlane_model::observed::{NodeCapabilities, NodeSurvey};
use pitlane_model::seen::Seen;
use pitlane_model::time::{Time, age_at};
use tokio::sync::OnceCell;
use tokio::time::Instant;

use super::Ports;
use super::descriptions::read_node_links;
use super::reader::{Reader, Reads, TimeLimit};
use super::rounds::SSH_CALLS_MAX;

/// For all members together. It is short, because a verdict does not need the links.
const LINKS_TIMEOUT: Duration = Duration::from_secs(3);
const REREAD_UNLINKED_AFTER: Duration = Duration::from_secs(30);

/// Lets the verdicts of several nodes ask each member once.
#[derive(Default)]
pub struct SharedLinks(Mutex<BTreeMap<NodeName, Arc<OnceCell<Seen<NodeLinks>>>>>);

async fn read_or_share_links(ports: &Ports, reader: Reader<'_>, node: &NodeName) -> Seen<NodeLinks> {
    let Some(shared) = &ports.shared_links else { return read_node_links(ports, reader, node).await };
    let cell = Arc::clone(shared.0.lock_ignoring_poison().entry(node.clone()).or_default());
    cell.get_or_init(|| read_node_links(ports, reader, node)).await.clone()
}

pub(super) async fn add_links(surveys: &mut BTreeMap<NodeName, NodeSurvey>, ports: &Ports, deadline: Instant) {
    let now = ports.clock.now();
    let deadline = deadline.min(Instant::now() + LINKS_TIMEOUT);
    let reader = ports.reader_with(TimeLimit::AllCalls(deadline));
    let due = due_nodes(surveys, now);
    // A node for which too little time is left is asked in the next turn.
    let mut reads = Reads::at_once(SSH_CALLS_MAX).begun_by(deadline - LINKS_TIMEOUT / 2);
    for node in &due {
        reads.add(node, read_or_share_links(ports, reader, node));
    }
    let answers = reads.collect().await;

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
