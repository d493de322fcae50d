//! Where a running container can stay for good after a drain, so that it does not restart a second time.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::ScheduledBackupJob;
use pitlane_model::plan::Plan;
use pitlane_model::rounds::PlannedDowntime;
use pitlane_model::seen::Seen;
use pitlane_model::wait::Wait;

use super::bound_backup_jobs::is_left_out_of_backups_on;
use super::container_targets::may_request_ha_move;
use crate::rules::migratability::MigrationTargets;
use crate::rules::placement::list_node_local_bridges;
use crate::rules::target_risks::list_move_risks;
use crate::view::{DecisionView, LastReading, Reading};

/// Why the container must go back to `home` from `node`, although it runs there. It needs the readings of the drain of
/// `drained`, and what they lack is a reason too.
pub(crate) fn find_tie_to_home(
    id: GuestId,
    home: &NodeName,
    node: &NodeName,
    drained: &NodeName,
    view: &DecisionView,
) -> Option<String> {
    let Some(jobs) = list_backup_jobs(drained, view) else {
        return Some("the backup jobs could not be read, and one may take it only on its own node".to_owned());
    };
    let mut bound = jobs.iter().filter(|scheduled| scheduled.job.node.as_ref() == Some(home));
    if let Some(bound) = bound.find(|bound| is_left_out_of_backups_on(id, node, bound, &jobs, view)) {
        return Some(format!("backup job {} takes it only on {home}", bound.job.id));
    }

    let machine = view.node_capabilities(home, drained).if_known("the container returns");
    let detail = view.guest_detail(id).if_known("the container returns");
    let Some((network, detail)) = machine.and_then(|machine| machine.network.as_ref()).zip(detail) else {
        return Some("its network could not be read".to_owned());
    };
    let is_everywhere = |bridge: &String| view.rules.packing.every_node_offers.contains(bridge);
    let local = list_node_local_bridges(network).find(|it| detail.bridges.contains(*it) && !is_everywhere(it))?;
    Some(format!("bridge {local} connects it only to guests of the same node"))
}

/// The enabled jobs; `None` if they were not read.
fn list_backup_jobs<'a>(drained: &NodeName, view: &DecisionView<'a>) -> Option<Vec<&'a ScheduledBackupJob>> {
    let survey = view.node_survey(drained).if_known("the container returns")?;
    let stores = survey.stores.last_known("jobs change rarely, and the survey is fresh")?;

    let mut jobs = Vec::new();
    for store in stores.values().filter(|store| store.backups != Seen::NotAsked) {
        jobs.extend(store.backup_jobs.as_ref()?.iter().filter(|scheduled| scheduled.job.enabled));
    }
    Some(jobs)
}

/// For each container that restarts in the plan, those of `nodes` to which it can move and on which it can stay.
///
/// # Errors
/// A container, the cluster or HA is not observed.
pub(super) fn list_new_homes(
    plan: &Plan,
    nodes: &BTreeSet<&NodeName>,
    view: &DecisionView,
) -> Result<BTreeMap<GuestId, BTreeSet<NodeName>>, Wait> {
    let mut all = BTreeMap::new();
    for id in PlannedDowntime::from_plan(plan, Some(view.cluster()?)).list_restarted_containers() {
        let guest = view.listed_guest(id)?;
        let homes: &mut BTreeSet<NodeName> = all.entry(id).or_default();
        // If unknown, HA already moves the container. Otherwise the plan has waited for it.
        let Ok(detail) = view.guest_detail(id) else { continue };
        let targets = MigrationTargets::for_drain(id, guest, detail, &plan.node, view)?;
        let risks = list_move_risks(id, nodes.iter().copied(), &plan.node, view)?;

        for node in nodes.iter().copied().filter(|node| **node != guest.node) {
            let is_fit = targets.refusal_by_node(node).is_none()
                && risks.iter().all(|risk| risk.node != *node)
                && find_tie_to_home(id, &guest.node, node, &plan.node, view).is_none();
            let may_be_sent = match plan.ha.get(&id) {
                Some(candidates) => is_fit && candidates.contains(node) && may_request_ha_move(id, guest, node, view)?,
                None => is_fit,
            };
            if may_be_sent {
                homes.insert(node.clone());
            }
        }
    }
    Ok(all)
}

/// The plan's containers that could not stay on every other node, each with the nodes on which it could.
///
/// # Errors
/// A container, the cluster or HA is not observed.
pub(crate) fn list_limited_containers(
    plan: &Plan,
    view: &DecisionView,
) -> Result<BTreeMap<GuestId, BTreeSet<NodeName>>, Wait> {
    let cluster = view.cluster()?;
    let others: BTreeSet<&NodeName> =
        cluster.nodes.keys().filter(|node| **node != plan.node && cluster.is_online(node)).collect();
    let mut homes = list_new_homes(plan, &others, view)?;
    homes.retain(|_, nodes| nodes.len() < others.len());
    Ok(homes)
}
