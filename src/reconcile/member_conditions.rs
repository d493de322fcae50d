//! Keeps the members' storages, interfaces and services fresh in the surveys that are reused. Every survey has all
//! members, and each member is asked once for all of them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::FutureExt;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::{NetworkAndServices, NodeSurvey};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::{Time, age_at};
use tokio::time::Instant;

use super::Ports;
use super::reader::{Reads, TimeLimit};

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
    let mut reads = Reads::at_once(MEMBERS_AT_ONCE).begun_by(deadline - CONDITIONS_TIMEOUT / 2);
    for node in due_members(surveys, needed_at) {
        reads.add(
            node.clone(),
            read_condition(ports, node, avoid, TimeLimit::AllCalls(deadline), needs_services).map(Some),
        );
    }
    let answers = reads.collect().await;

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

async fn read_condition(
    ports: &Ports,
    node: NodeName,
    avoid: &BTreeSet<NodeName>,
    limit: TimeLimit,
    needs_services: bool,
) -> MemberCondition {
    let storages_name = format!("{node}'s storages");
    let (storages, network) = tokio::join!(
        limit.wait_for(&storages_name, ports.pve.read_inactive_storages(&node, avoid)),
        limit.wait_for(node.as_str(), ports.pve.read_network_and_services(&node, avoid, needs_services)),
    );
    MemberCondition { inactive_storages: storages.flatten(), network_and_services: network.unwrap_or_default() }
}
