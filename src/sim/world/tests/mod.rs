//! Checks the simulation against real behaviour. Each test covers one thing that was measured on a real cluster.

mod ceph;
mod cluster_stop;
mod ha;
mod migrating;
mod nodes;
mod safety_violations;
mod time_skipping;

use pitlane_model::ids::HostName;
use pitlane_model::observed::GuestKind;
use pitlane_model::on_off::OnOff;

use super::*;

fn node_name(name: &str) -> NodeName {
    name.into()
}

fn host_name(name: &str) -> HostName {
    name.into()
}

/// Returns the migration request that pitlane would make: live for a VM, and with a restart for a container.
fn migrate_call(world: &SimCluster, id: u32, target: &str) -> SimMigrateCall {
    let guest = &world.guests[&GuestId(id)];
    SimMigrateCall {
        guest: GuestId(id),
        kind: guest.kind,
        node: guest.node.clone(),
        target: target.into(),
        online: guest.kind == GuestKind::Qemu,
        with_local_disks: false,
        restart: guest.kind == GuestKind::Lxc,
    }
}

/// Requests a migration as pitlane, through pve3.
fn migrate_as_pitlane(world: &mut SimCluster, id: u32, target: &str) -> Result<pitlane_model::ids::Upid, SimRefusal> {
    let call = migrate_call(world, id, target);
    world.request_migration(SimActor::Pitlane, &node_name("pve3"), &call)
}

fn node_of_guest(world: &SimCluster, id: u32) -> &str {
    world.guests[&GuestId(id)].node.as_str()
}

fn task_status(world: &SimCluster, upid: &pitlane_model::ids::Upid) -> String {
    match &world.tasks.iter().find(|t| &t.upid == upid).expect("a task").state {
        SimTaskState::Running => "running".into(),
        SimTaskState::Ended { status, .. } => status.clone(),
    }
}

/// Advances time until `condition` is true and returns the seconds that took. Panics after `limit_secs`.
fn advance_and_count_secs_until(
    world: &mut SimCluster,
    limit_secs: u64,
    condition: impl Fn(&SimCluster) -> bool,
) -> u64 {
    for second in 0..=limit_secs {
        if condition(world) {
            return second;
        }
        world.advance_secs(1);
    }
    panic!("it did not come true within {limit_secs} s");
}
