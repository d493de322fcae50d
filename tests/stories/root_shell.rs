//! Simulates a root shell into which a person pastes the printed commands; each one acts on the simulated cluster.
//! `real_shell` runs the same commands in bash.
//!
//! - `recovery paste 101 [takes 20m] [breaks-at WORD]`: a restore takes that long; the first command containing the
//!   word fails.
//! - `recovery paste 101 [ends-at WORD] [keeps]`: the shell exits before that command; `keeps` leaves the block in the
//!   clipboard.

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::time::{Period, age_at};
use pitlane::sim::SimCluster;
use pitlane::sim::world::{SimGuest, SimRunState};

use crate::stories::guest_programs;
use crate::stories::harness::StoryRunner;
use crate::stories::recovery::parse_guest_id;
use crate::stories::script::{EventTime, ScriptEvent};

impl StoryRunner {
    /// The guest's commands in the recovery plan of its original node.
    pub async fn restore_commands_of(&self, guest: GuestId) -> Result<Vec<String>, String> {
        let home = self.ports.lock_cluster().origin.get(&guest).ok_or("no such guest")?.0.clone();
        let line = self.recovery_plan(home.as_str()).await?.lines.into_iter().find(|line| line.guest == guest);
        Ok(line.and_then(|line| line.todo).map(|todo| todo.commands).unwrap_or_default())
    }

    pub async fn play_shell_event(&mut self, words: &[&str]) -> Result<(), String> {
        let (guest, option) =
            (parse_guest_id(words[1])?, |name: &str| words.iter().skip_while(|word| **word != name).nth(1));
        let block = match self.clipboard.remove(&guest) {
            Some(copied) => copied,
            None => self.restore_commands_of(guest).await?,
        };
        match words[0] {
            "copy" => {
                self.clipboard.insert(guest, block);
                return Ok(());
            }
            "rest" => self.ports.lock_cluster().set_lock(guest, None),
            _ if words.contains(&"keeps") => drop(self.clipboard.insert(guest, block.clone())),
            _ => {}
        }
        let mut lines = block.into_iter().filter(|line| !line.starts_with(['#', '(', ')']));
        let present = self.ports.lock_cluster().guests.get(&guest).map(|row| row.node.clone());
        let (mut host, mut end) = (present.unwrap_or("".into()), "nothing to run".to_owned());
        while let Some(line) = lines.next().filter(|line| option("ends-at").is_none_or(|word| !line.contains(word))) {
            let (line, restores) = (line.trim(), line.contains("restore "));
            let broken = option("breaks-at").is_some_and(|word| line.contains(word));
            // A restore that fails still leaves a guest behind, so run it anyway.
            let ran =
                (restores || !broken) && run_shell_command(line, guest, &mut host, &mut self.ports.lock_cluster())?;
            if broken || !ran {
                end = format!("STOPPED at: {line}");
                break;
            }
            end = format!("ran up to: {line}");
            if let Some(takes) = option("takes").filter(|_| restores) {
                let at = age_at(self.now(), self.began) + takes.parse::<Period>().map_err(|why| why.to_string())?.0;
                self.ports.lock_cluster().set_lock(guest, Some("create"));
                self.clipboard.insert(guest, lines.collect());
                self.events.push(ScriptEvent {
                    when: EventTime::At(at),
                    words: ["recovery", "rest", words[1]].map(str::to_owned).into(),
                });
                break;
            }
        }
        self.remarks.push((self.now(), format!("(root's block for {guest}: {end})")));
        Ok(())
    }

    /// Runs the failback commands that name the guest.
    pub async fn run_failback_commands(&mut self, guest: GuestId) -> Result<(), String> {
        let home = self.ports.lock_cluster().origin.get(&guest).ok_or("no such guest")?.0.clone();
        let names_it = |line: &String| line.contains(&guest.to_string()) && !line.starts_with("pvesr enable");
        for advice in self.recovery_plan(home.as_str()).await?.home {
            let is_block = advice.commands.first().is_some_and(|line| line.starts_with('('));
            if !advice.commands.iter().any(names_it) {
                continue;
            }
            let wanted = |line: &&String| names_it(line) || (is_block && line.contains("hostname"));
            let mut host = self.ports.lock_cluster().guests.get(&guest).ok_or("no such guest")?.node.clone();
            let mut end = String::new();
            for line in advice.commands.iter().filter(wanted).map(|line| line.trim()) {
                let ran = run_shell_command(line, guest, &mut host, &mut self.ports.lock_cluster())?;
                end = format!("{}: {line}", if ran { "ran up to" } else { "STOPPED at" });
                if !ran {
                    break;
                }
            }
            self.remarks.push((self.now(), format!("(root on {host}: {end})")));
        }
        Ok(())
    }
}

/// Simulates one command and returns whether it succeeds. Returns an error if the command is unknown or would do harm.
fn run_shell_command(line: &str, guest: GuestId, host: &mut NodeName, world: &mut SimCluster) -> Result<bool, String> {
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
        ["grep", "-q", node, ..] => {
            return Ok(!world.is_seen_online(host, &node.trim_matches(['\'', '"', ':']).into()));
        }
        ["grep", "-m1", _, file, .., volume] => {
            return Ok(at(file)
                .is_some_and(|row| world.guest_setup(guest, row).disks.iter().any(|disk| disk.volume == volume)));
        }
        ["pvesh", "get", path, ..] => return Ok(at(path).is_some_and(|row| !row.is_active())),
        ["pvesh", "create", path] if path.ends_with("/start") => world.human_starts_guest(guest),
        ["test", "-e", file] => return Ok(at(file).is_some()),
        [_, "shutdown", ..] => world.guests.get_mut(&guest).ok_or("no such guest")?.run = SimRunState::Stopped,
        ["pvesh", "create", path, ..] if at(path).is_some() => {
            world.guests.get_mut(&guest).expect("found").run = SimRunState::Stopped
        }
        ["test" | "copied()" | "backup=$(pvesm" | "pvesh" | "settings()" | "diff", ..] => {}
        ["pvesr", "delete", name, "--force"] => world.backups.jobs.retain(|job| job.job != name),
        [first, ..] if first.starts_with("backup") || first == "echo" => {}
        ["pvesr", "disable", name] => {
            world.backups.jobs.iter_mut().filter(|job| job.job == name).for_each(|job| job.disabled = true)
        }
        ["mv", from, _] if from.contains(".parked") => return Ok(unpark_guest(guest, &node_in(from), world)),
        ["mv", from, _] if at(from).is_none() || !world.has_quorum(host) => return Ok(false),
        ["mv", from, _] if at(from).is_some_and(SimGuest::is_active) => {
            return Err(format!("{guest} still runs: {line}"));
        }
        ["mv", ..] if world.cluster_snapshot(host).guests[&guest].ha => {
            return Err(format!("{guest} is HA's: {line}"));
        }
        ["mv", _, to] if to.contains(".parked") => guest_programs::park_guest(world, guest),
        ["mv", _, to] => guest_programs::move_config_file(world, guest, &node_in(to)),
        ["qmrestore", .., "--storage", to] | ["pct", "restore", .., "--storage", to] => {
            return Ok(guest_programs::restore_guest(world, guest, host, to));
        }
        [_, "unlock", _] => world.set_lock(guest, None),
        [_, "start", _] if !guest_programs::can_start(world, guest) => return Ok(false),
        [_, "start", _] => {
            world.human_starts_guest(guest);
            return Ok(world.guests[&guest].is_active());
        }
        ["ha-manager", "set", _, "--state", state, ..] => {
            world.ha.resources.get_mut(&guest).ok_or("not HA's")?.requested = state.into()
        }
        _ => return Err(format!("the simulated shell does not know: {line}")),
    }
    Ok(true)
}

/// Puts a parked guest's configuration back on this node. Fails if its ID is in use.
fn unpark_guest(id: GuestId, node: &NodeName, world: &mut SimCluster) -> bool {
    let Some(mut guest) = world.parked.get(&id).cloned().filter(|_| !world.guests.contains_key(&id)) else {
        return false;
    };
    guest.node = node.clone();
    world.guests.insert(id, guest);
    true
}
