//! Keeps the members' storages, interfaces and services fresh in the surveys that are reused. Every survey has all
//! members, and each member is asked once for all of them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::{StreamExt, stream};
use pitlane_model::ids::NodeName;
use pitlane_model::observed::{NetworkAndServices, NodeSurvey};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::{Time, age_at};
use tokio::time::{Instant, timeout_at};

use super::Ports;

/// It is short, because a container that is moved to a node without its storage or bridge does not start.
pub(super) const CONDITION_REREAD_AFTER: Duration = Duration::from_secs(30);
/// For all members together. It is short, because the turn's other readings age meanwhile.
const CONDITIONS_TIMEOUT: Duration = Duration::from_secs(8);
const MEMBERS_AT_ONCE: usize = 16;

struct MemberCondition {
    inactive_storages: Result<BTreeSet<String>, PortError>,
    network_and_services: NetworkAndServices,
}

pub(super) async fn update_member_conditions(
    surveys: &mut BTreeMap<NodeName, NodeSurvey>,
    ports: &Ports,
    avoid: &BTreeSet<NodeName>,
    needed_at: Time,
    needs_services: bool,
) {
    let now = ports.clock.now();
    let deadline = Instant::now() + CONDITIONS_TIMEOUT;
    let mut reads = Vec::new();
    for node in due_members(surveys, needed_at) {
        reads.push(read_condition(ports, node, avoid, deadline, needs_services));
    }
    let answers: BTreeMap<_, _> = stream::iter(reads).buffer_unordered(MEMBERS_AT_ONCE).collect().await;

    for (node, seen) in surveys.values_mut().flat_map(|survey| &mut survey.machines) {
        let Seen::Known { value: machine, at } = seen else { continue };
        let Some(Some(condition)) = answers.get(node) else { continue };
        machine.update_storages(condition.inactive_storages.clone());
        machine.update_network_and_services(condition.network_and_services.clone());
        *at = now;
    }
}

fn due_members(surveys: &BTreeMap<NodeName, NodeSurvey>, now: Time) -> BTreeSet<NodeName> {
    let machines = surveys.values().flat_map(|survey| &survey.machines);
    let due = machines
        .filter(|(_, seen)| matches!(seen, Seen::Known { at, .. } if age_at(now, *at) >= CONDITION_REREAD_AFTER));
    due.map(|(node, _)| node.clone()).collect()
}

/// Skips the node if too little time is left: a time-out would wrongly suggest that its storages hang.
async fn read_condition(
    ports: &Ports,
    node: NodeName,
    avoid: &BTreeSet<NodeName>,
    deadline: Instant,
    needs_services: bool,
) -> (NodeName, Option<MemberCondition>) {
    if Instant::now() + CONDITIONS_TIMEOUT / 2 >= deadline {
        return (node, None);
    }

    let (storages, network_and_services) = tokio::join!(
        timeout_at(deadline, ports.pve.read_inactive_storages(&node, avoid)),
        timeout_at(deadline, ports.pve.read_network_and_services(&node, avoid, needs_services)),
    );
    let condition = MemberCondition {
        inactive_storages: storages.unwrap_or_else(|_| Err(PortError::TooSlow(format!("{node}'s storages")))),
        network_and_services: network_and_services.unwrap_or_default(),
    };
    (node, Some(condition))
}
