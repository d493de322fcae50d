//! Simulates a root shell into which a person pastes the commands of a recovery plan.

use pitlane_model::ids::{GuestId, NodeName};

use super::{SimCluster, SimGuest, SimRunState, guest_programs, node_guards};

/// Simulates one command and returns whether it succeeds. A check of the host's name sets `host`.
///
/// # Errors
/// The command is unknown, or would do harm.
pub fn run_shell_command(
    line: &str,
    guest: GuestId,
    host: &mut NodeName,
    world: &mut SimCluster,
) -> Result<bool, String> {
    if let Some(passed) = node_guards::run_guard_command(line, guest, host, world) {
        return Ok(passed);
    }
    if let Some(accepted) = guest_programs::run_guest_command(line, guest, host, world) {
        return Ok(accepted);
    }
    let words: Vec<&str> = line.split(' ').collect();
    let node_in = |path: &str| {
        NodeName::from(path.split("/nodes/").nth(1).and_then(|rest| rest.split('/').next()).unwrap_or_default())
    };
    let at = |path: &str| world.guests.get(&guest).filter(|row| row.node == node_in(path));
    match words[..] {
        ["test", "\"$(hostname", .., node] => *host = node.into(),
        ["test", "\"$(grep", "-c", node, ..] => {
            return Ok(!world.is_seen_online(host, &node.trim_matches(['\'', '"', ':']).into()));
        }
        ["grep", "-m1", key, file, "|", "grep", "-qF", volume, ..] => {
            let key = key.trim_matches(['^', ':']);
            let disks = at(file).map(|row| world.guest_setup(guest, row).disks).unwrap_or_default();
            return Ok(disks.iter().any(|disk| disk.key == key && disk.volume == volume));
        }
        ["pvesh", "get", path, ..] => return Ok(at(path).is_some_and(|row| !row.is_active())),
        ["pvesh", "create", path] if path.ends_with("/start") => world.human_starts_guest(guest),
        ["test", "-e", file] => return Ok(at(file).is_some()),
        [_, "shutdown", ..] => world.guests.get_mut(&guest).ok_or("no such guest")?.run = SimRunState::Stopped,
        ["pvesh", "create", path, ..] if at(path).is_some() => {
            world.guests.get_mut(&guest).ok_or("no such guest")?.run = SimRunState::Stopped
        }
        ["backup=$(pvesm" | "backups=$(pvesm", "list", storage, ..] => {
            find_backup_for_block(line, guest, host, storage, world)
        }
        ["test" | "copied()" | "pvesh" | "settings()" | "diff", ..] => {}
        ["pvesr", "delete", name, "--force"] => world.backups.jobs.retain(|job| job.job != name),
        [first, ..] if first.starts_with("backup") || first == "echo" => {}
        ["pvesr", "disable", name] => {
            world.backups.jobs.iter_mut().filter(|job| job.job == name).for_each(|job| job.disabled = true)
        }
        ["mv", from, _] if from.contains(".parked") => return Ok(unpark_guest(guest, &node_in(from), world)),
        ["mv", from, _] if at(from).is_none() || !world.has_quorum(host) => return Ok(false),
        ["mv", from, _] if at(from).is_some_and(SimGuest::is_active) => {
            if !world.is_mistaken_for_off(&node_in(from)) {
                return Err(format!("{guest} still runs: {line}"));
            }
            world.detach_running_process(guest);
            return run_shell_command(line, guest, host, world);
        }
        ["mv", ..] if world.cluster_snapshot(host).guests[&guest].ha => {
            return Err(format!("{guest} is HA's: {line}"));
        }
        ["mv", _, to] if to.contains(".parked") => guest_programs::park_guest(world, guest),
        ["mv", _, to] => guest_programs::move_config_file(world, guest, &node_in(to)),
        ["qmrestore", .., "--storage", to] | ["pct", "restore", .., "--storage", to] => {
            let backup_at = world.backups.found_by_shell.get(&guest).copied();
            return Ok(backup_at.is_some_and(|at| world.restore_guest(guest, at, host, to)));
        }
        [_, "unlock", _] => world.set_lock(guest, None),
        [_, "start", _] if !guest_programs::can_start(world, guest) => return Ok(false),
        [_, "start", _] => {
            world.human_starts_guest(guest);
            world.record_memory_demand(guest);
            return Ok(world.guests[&guest].is_active());
        }
        ["ha-manager", "set", _, "--state", state, ..] => {
            world.ha.resources.get_mut(&guest).ok_or("not HA's")?.requested = state.into()
        }
        _ => return Err(format!("the simulated shell does not know: {line}")),
    }
    Ok(true)
}

/// Finds the backup that the line names, or else the newest finished one.
fn find_backup_for_block(line: &str, id: GuestId, host: &NodeName, storage: &str, world: &mut SimCluster) {
    let listed = world.all_backups_on(storage, host).into_iter().filter(|backup| backup.guest == id);
    let found = listed.max_by_key(|backup| (line.contains(&backup.volume), backup.bytes > 1, backup.at));
    world.backups.found_by_shell.remove(&id);
    world.backups.found_by_shell.extend(found.map(|backup| (id, backup.at)));
}

/// Puts a parked guest's configuration back on this node. Fails if its ID is in use.
pub fn unpark_guest(id: GuestId, node: &NodeName, world: &mut SimCluster) -> bool {
    let Some(mut guest) = world.parked.get(&id).cloned().filter(|_| !world.guests.contains_key(&id)) else {
        return false;
    };
    guest.node = node.clone();
    world.guests.insert(id, guest);
    true
}
