//! Runs the work until it ends or waits for a person, and compares the simulated cluster with its beginning.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::case::Case;
use pitlane_model::ids::NodeName;
use pitlane_sim::SimCluster;

use crate::clusters::cluster::GeneratedCluster;
use crate::clusters::trial::{PropertyViolation, TrialFailure, TrialFailureKind, TrialOutcome, run_trial};

/// The fan's fault is confirmed, or the schedule's date has come.
const WORK_IS_DUE: Duration = Duration::from_secs(31 * 60);
/// No harmless event holds the work up for so long.
const WORK_BEGINS_BY: Duration = Duration::from_secs(45 * 60);
const WORK_ENDS_BY: Duration = Duration::from_secs(90 * 60);
const STEP_SECS: u64 = 20;

pub(super) fn try_unattended_work(cluster: &GeneratedCluster) -> Result<TrialOutcome, TrialFailure> {
    let node = &cluster.subject;
    run_trial(cluster.to_script(), async |story| {
        let before = story.cluster_copy();
        let is_update = !story.teller.rules.rounds.schedules.is_empty();
        let mut has_begun = false;
        story.run_for(WORK_IS_DUE.as_secs() - 2 * 60).await?;
        loop {
            story.run_for(STEP_SECS).await?;
            let cases = story.teller.store.cached_cases().await?;
            let work = cases.iter().find(|case| case.node == *node);
            has_begun |= work.is_some_and(Case::is_holding_node);

            let elapsed = story.elapsed_time();
            let world = story.teller.ports.lock_cluster();
            ensure_guests_reach_their_networks(&world)?;
            ensure_data_has_a_sound_place(&world, &before)?;
            let is_over = has_begun && work.is_some_and(|case| !case.is_open());
            let is_asking = !has_begun && elapsed > WORK_BEGINS_BY;
            // A technician's boot starts a guest that has "Start at boot". pitlane's own reboot must not.
            if is_over || is_asking || is_update {
                ensure_stopped_guests_are_off(&world, &before)?;
            }

            if is_asking {
                return ensure_guests_are_as_before(&world).map(|()| TrialOutcome::Asked);
            }
            if is_over {
                let outcome = if is_update { TrialOutcome::Updated } else { TrialOutcome::Drained };
                return ensure_guests_are_as_before(&world).map(|()| outcome);
            }
            if elapsed > WORK_ENDS_BY {
                let wait = work.and_then(|case| case.wait.as_ref());
                return Err(PropertyViolation(TrialFailureKind::Unfinished, format!("the work waits: {wait:?}")));
            }
        }
    })
}

fn ensure_guests_reach_their_networks(world: &SimCluster) -> Result<(), PropertyViolation> {
    let mut node_by_inner_bridge: BTreeMap<&String, &NodeName> = BTreeMap::new();
    for (id, guest) in world.guests.iter().filter(|(_, guest)| guest.is_active()) {
        let interfaces = &world.nodes[&guest.node].network.interfaces;
        let inner_bridge = guest.bridge.as_ref().filter(|name| interfaces[*name].uplinks.is_empty());
        let is_apart =
            inner_bridge.is_some_and(|name| *node_by_inner_bridge.entry(name).or_insert(&guest.node) != &guest.node);
        if is_apart || world.is_guest_cut_off_on(*id, &guest.node) {
            let text = format!("guest {id} is cut off on {}", guest.node);
            return Err(PropertyViolation(TrialFailureKind::LostNetwork, text));
        }
    }
    Ok(())
}

fn ensure_data_has_a_sound_place(world: &SimCluster, before: &SimCluster) -> Result<(), PropertyViolation> {
    for (id, guest) in world.guests.iter().filter(|(_, guest)| !guest.local_disks.is_empty()) {
        let has_failing_disk = world.machines[&guest.node].disk_health.smart.values().any(|disk| disk.has_failed);
        if has_failing_disk && guest.node != before.guests[id].node {
            let text = format!("the only disk of guest {id} is on a failing disk of {}", guest.node);
            return Err(PropertyViolation(TrialFailureKind::LostStorage, text));
        }
    }

    let has_pool_of_size_two = world.ceph.iter().flat_map(|ceph| &ceph.pools).any(|pool| pool.pool.size == 2);
    if has_pool_of_size_two && world.nodes.values().any(|node| !node.is_reachable()) {
        return Err(PropertyViolation(TrialFailureKind::LostStorage, "a pool has only one copy".to_owned()));
    }
    Ok(())
}

fn ensure_stopped_guests_are_off(world: &SimCluster, before: &SimCluster) -> Result<(), PropertyViolation> {
    match world.guests.iter().find(|(id, guest)| guest.is_active() && !before.guests[*id].is_active()) {
        Some((id, _)) => {
            Err(PropertyViolation(TrialFailureKind::OtherPowerState, format!("guest {id} was off, and runs")))
        }
        None => Ok(()),
    }
}

fn ensure_guests_are_as_before(world: &SimCluster) -> Result<(), PropertyViolation> {
    let changed = world.guests.keys().find(|id| !world.is_in_initial_state(**id));
    changed
        .map_or(Ok(()), |id| Err(PropertyViolation(TrialFailureKind::NotHome, format!("guest {id} is not as before"))))
}
