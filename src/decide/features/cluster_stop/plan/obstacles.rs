//! Why a stop must not begin.

use std::cmp::Ordering;
use std::time::Duration;

use pitlane_model::cluster_stop::{StopOptions, StopScope};
use pitlane_model::debian_version::compare_debian_versions;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::HaDisarmament;
use pitlane_model::rules::HelperSetup;
use pitlane_model::seen::Seen;
use pitlane_model::wait::{AccessWait, ReadingSource, StopWait, Wait};

use super::scope::{Servers, find_layout, find_setup, storages_of};
use crate::gate::ensure_orders_act;
use crate::rules::ha::ha_resource_id;
use crate::view::{DecisionView, Reading, pause_wait, unread_source_wait};

/// The first release with `disarm-ha`.
const DISARMING_SINCE: &str = "9.2";

/// What not even a deadline overrides: pitlane is not allowed to do it, or no node answers.
pub(super) fn ensure_stop_is_possible(options: StopOptions, view: &DecisionView) -> Result<(), Wait> {
    if let Some(by) = view.name_of_pausing_person_or_file() {
        return Err(pause_wait(&by, view.seen));
    }
    ensure_orders_act(view.rules)?;
    let cluster = if options.within.is_some() { view.cluster_even_without_quorum()? } else { view.cluster()? };
    view.ensure_guests_visible()?;

    let privileges = view.fresh_value_or_wait(ReadingSource::Privileges, &view.seen.pve.privileges)?;
    if !privileges.has_privilege("VM.PowerMgmt", "/vms") {
        return Err(AccessWait::MissingPrivilege { privilege: "VM.PowerMgmt".into(), path: "/vms".into() }.into());
    }
    let may_switch_off = |node: &NodeName| privileges.has_privilege("Sys.PowerMgmt", &format!("/nodes/{node}"));
    if options.powers_off() && !cluster.nodes.keys().all(may_switch_off) {
        return Err(StopWait::PowerOffNotAllowed.into());
    }
    Ok(())
}

pub(super) fn ensure_everything_is_read(scope: &StopScope, view: &DecisionView) -> Result<(), Wait> {
    for node in scope.nodes.keys() {
        view.node_activity(node)?;
    }
    let readings = &view.seen.whole_cluster;
    ensure_is_read(ReadingSource::Storages, Some(&readings.layout), view)?;
    scope.guests.keys().try_for_each(|id| ensure_is_read(ReadingSource::Guest, readings.setups.get(id), view))
}

/// Any age is accepted, because the observation drops configurations that are older than a minute.
fn ensure_is_read<T>(source: ReadingSource, reading: Option<&Seen<T>>, view: &DecisionView) -> Result<(), Wait> {
    let reading = reading.ok_or_else(|| unread_source_wait(source))?;
    reading.fresh_value(view.now, Duration::MAX).map(drop).map_err(|why| AccessWait::CannotSee { source, why }.into())
}

pub(super) fn ensure_no_other_work(view: &DecisionView) -> Result<(), Wait> {
    let state = view.state;
    let open_case = state.cases.iter().find(|case| case.is_holding_node() || case.is_updated_in_place());
    let recovery = state.outages.iter().find(|outage| {
        let is_queued = outage.lines.iter().any(|restore| restore.execution.is_queued());
        is_queued || outage.has_unfinished_changes() || outage.failback.is_running()
    });

    let work = match (open_case, recovery) {
        (Some(case), _) => format!("case {} of {}", case.id, case.node),
        (None, Some(outage)) => format!("the recovery of {}", outage.node),
        (None, None) => return Ok(()),
    };
    Err(StopWait::OtherWorkUnderWay { work }.into())
}

/// Whether the stop has to keep HA disarmed.
///
/// # Errors
/// That would be needed, and is not possible.
pub(super) fn decide_on_disarming(scope: &StopScope, view: &DecisionView) -> Result<bool, Wait> {
    let ha = view.ha_status()?;
    if !ha.is_in_use() {
        return Ok(false);
    }
    match ha.disarmament {
        Some(HaDisarmament::Frozen) => return Err(StopWait::HaFrozen.into()),
        Some(HaDisarmament::UnderWay | HaDisarmament::Complete) => return Ok(true),
        None => {}
    }

    let mut nodes = Vec::new();
    for node in scope.nodes.keys() {
        if compare_debian_versions(&view.node_activity(node)?.version, DISARMING_SINCE) == Ordering::Less {
            nodes.push(node.clone());
        }
    }
    if !nodes.is_empty() {
        let started = ha.services.iter().filter(|(_, service)| service.state == "started").map(|(id, _)| *id);
        let name_of = |id| Some(ha_resource_id(id, view.cluster().for_display()?.guests.get(&id)?.kind));
        let started = started.filter_map(name_of).collect();
        let others = ha.services.iter().filter(|(_, service)| service.state != "started").map(|(id, _)| *id);
        let others = others.filter_map(name_of).collect();
        return Err(StopWait::DisarmingNotSupported { nodes, started, others }.into());
    }

    let may_disarm = view.rules.helper == HelperSetup::Installed && view.helper_status()?.may_disarm_ha;
    if may_disarm { Ok(true) } else { Err(StopWait::DisarmingNotAllowed.into()) }
}

/// pitlane's guest runs until its node goes off. By then Ceph and the cluster's other servers are gone.
pub(super) fn ensure_own_guest_outlasts_storages(
    scope: &StopScope,
    servers: &Servers,
    view: &DecisionView,
) -> Result<(), Wait> {
    let Some(guest) = scope.own_guest else { return Ok(()) };
    let (Some(setup), Some(layout)) = (find_setup(guest, view), find_layout(view)) else {
        return Err(unread_source_wait(ReadingSource::Guest));
    };

    match storages_of(setup).into_iter().find(|name| servers.is_inside_cluster(name, layout)) {
        Some(storage) => Err(StopWait::OwnGuestOnClusterStorage { guest, storage }.into()),
        None => Ok(()),
    }
}

pub(super) fn ensure_nodes_answer_directly(scope: &StopScope, view: &DecisionView) -> Result<(), Wait> {
    let mut nodes = Vec::new();
    for node in scope.nodes.keys() {
        if !view.node_activity(node)?.has_answered_directly {
            nodes.push(node.clone());
        }
    }
    if nodes.is_empty() { Ok(()) } else { Err(StopWait::NodesOnlyForwarded { nodes }.into()) }
}
