//! Gives the demo the measurements that pitlane has in a cluster where guests have migrated before.
//!
//! Without them a forecast assumes slow disks and containers. The first drain, which is all that the plain demo shows,
//! would then be planned far too long.

use anyhow::{Context, anyhow};
use pitlane_decide::learning::measure_migration;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestKind;
use pitlane_model::rates::MeasuredMigration;
use pitlane_model::time::Time;
use pitlane_sim::SimulatedPorts;
use pitlane_sim::world::{SimActor, SimMigrateCall};

use super::scene;

/// VMs with shared and with local disks, containers, and a stopped VM. HA manages none of them.
const MIGRATED_GUESTS: [u32; 8] = [104, 107, 404, 204, 304, 105, 106, 108];
const TARGET_NODE: &str = "pve5";
/// Longer than any of these migrations, so that each has the network to itself.
const SECS_BETWEEN_MIGRATIONS: u64 = 90;

/// Migrates some guests in a copy of the demo's cluster, a day before `now`, and measures them from their task logs.
pub(super) fn measure_earlier_migrations(now: Time) -> anyhow::Result<Vec<MeasuredMigration>> {
    let mut world = scene::build_demo_cluster(Some(now - jiff::SignedDuration::from_hours(24)), scene::SCRIPTED_NODES);
    for id in MIGRATED_GUESTS.map(GuestId) {
        let guest = world.guests.get(&id).with_context(|| format!("the demo has no guest {id}"))?;
        let call = SimMigrateCall {
            guest: id,
            kind: guest.kind,
            node: guest.node.clone(),
            target: NodeName::from(TARGET_NODE),
            online: guest.is_active() && guest.kind == GuestKind::Qemu,
            restart: guest.is_active() && guest.kind == GuestKind::Lxc,
            with_local_disks: !guest.local_disks.is_empty(),
        };
        let started = world.request_migration(SimActor::Human, &call.node, &call);
        started.map_err(|why| anyhow!("guest {id} cannot migrate: {why:?}"))?;
        world.advance_secs(SECS_BETWEEN_MIGRATIONS);
    }
    let memory_used = |id: GuestId| world.guests.get(&id).map(|guest| guest.memory_used);
    let tasks = SimulatedPorts::list_tasks_with_logs(&world);
    let migrations = tasks.iter().filter(|(task, _)| task.guest.is_some_and(|guest| task.is_migration_of(guest)));
    Ok(migrations.filter_map(|(task, log)| measure_migration(task, log, task.guest.and_then(memory_used))).collect())
}
