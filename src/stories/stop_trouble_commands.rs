//! Script events for the troubles that a stop or a start of the whole cluster meets.
//!
//! - `backup-job 600 of 101 102`: each node backs up its guests by ascending ID, for 600 s each; `human ends backups`.
//! - `helper-lacks-backup-stop`
//! - `human pauses 101`; `human starts 101` resumes it.
//! - `human creates 960 on pve1 [onboot]`: a stopped VM on a local disk.
//! - `human starts everything by hand`: also clears pitlane's `noout`, and arms HA.
//! - `slow-node pve2 on`; also `off`: reading its activity times out, and orders to it work.
//! - `path is lost`; also `path needs 100` for a router guest, and `path is back`, which ends both.
//! - `share nas is off`; also `on`. With `share nas hangs the list`, no node lists its storages while that one is down.
//! - `one-pg is inactive`; also `active`.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_sim::SimCluster;
use pitlane_sim::world::served_storage::SimServedStorage;
use pitlane_sim::world::{SimActor, SimNetworkPath};

use crate::recovery::parse_guest_id;
use crate::setup::parse_number;

/// Returns `None` if the line is not such a command.
pub(crate) fn apply_stop_trouble_command(world: &mut SimCluster, words: &[&str]) -> Option<Result<(), String>> {
    apply_if_known(world, words).transpose()
}

fn apply_if_known(world: &mut SimCluster, words: &[&str]) -> Result<Option<()>, String> {
    match words {
        ["backup-job", secs, "of", guests @ ..] => {
            let guests: Vec<GuestId> = guests.iter().map(|id| find_guest(world, id)).collect::<Result<_, _>>()?;
            world.start_backup_job(&guests, parse_number(secs)?);
        }
        ["human", "ends", "backups"] => {
            let powered = world.nodes.iter().filter(|(_, node)| node.is_powered());
            for name in powered.map(|(name, _)| name.clone()).collect::<Vec<_>>() {
                world.end_backup(SimActor::Human, &name);
            }
        }
        ["helper-lacks-backup-stop"] => world.injected_failures.helper_lacks_backup_stop = true,
        ["human", "pauses", id] => world.human_pauses_guest(find_guest(world, id)?),
        ["human", "creates", id, "on", node, rest @ ..] if matches!(rest, [] | ["onboot"]) => {
            let node = find_node(world, node)?;
            world.human_creates_vm(parse_guest_id(id)?, &node).onboot = !rest.is_empty();
        }
        ["human", "starts", "everything", "by", "hand"] => world.human_starts_cluster(),
        ["slow-node", node, "on"] => {
            let node = find_node(world, node)?;
            world.injected_failures.slow_nodes.insert(node);
        }
        ["slow-node", node, "off"] => _ = world.injected_failures.slow_nodes.remove(*node),
        ["path", "is", "lost"] => world.injected_failures.path = SimNetworkPath::Lost,
        ["path", "is", "back"] => world.injected_failures.path = SimNetworkPath::Direct,
        ["path", "needs", id] => world.injected_failures.path = SimNetworkPath::Through(find_guest(world, id)?),
        ["share", name, "is", state @ ("on" | "off")] => find_share(world, name)?.is_off = *state == "off",
        ["share", name, "hangs", "the", "list"] => find_share(world, name)?.hangs_storage_list = true,
        ["one-pg", "is", state @ ("active" | "inactive")] => world.set_pg_incomplete(*state == "inactive")?,
        _ => return Ok(None),
    }
    Ok(Some(()))
}

fn find_guest(world: &SimCluster, word: &str) -> Result<GuestId, String> {
    let id = parse_guest_id(word)?;
    world.guests.contains_key(&id).then_some(id).ok_or_else(|| format!("{word} is no guest"))
}

fn find_node(world: &SimCluster, name: &str) -> Result<NodeName, String> {
    world.nodes.contains_key(name).then(|| NodeName::from(name)).ok_or_else(|| format!("{name} is no node"))
}

fn find_share<'a>(world: &'a mut SimCluster, name: &str) -> Result<&'a mut SimServedStorage, String> {
    world.served.storages.get_mut(name).ok_or_else(|| format!("no line `shared {name} kind …` defines it"))
}
