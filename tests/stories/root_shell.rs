//! A person pastes the printed commands, and the simulated cluster does what each says. `real_shell` runs them in bash.
//!
//! ```text
//! recovery paste 101 [takes 20m] [breaks-at WORD]     a restore takes that long; the first command with that word fails
//! recovery paste 101 [ends-at WORD] [keeps]           the shell ends before that command; the block stays copied
//! ```

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::time::{Period, age};
use pitlane::sim::World;
use pitlane::sim::world::{Guest, Run};

use crate::stories::guest_programs;
use crate::stories::harness::Teller;
use crate::stories::recovery::id;
use crate::stories::script::{Event, When};

impl Teller {
    /// The commands of the guest's line, in the plan of the node where its story began.
    pub async fn commands_of(&self, guest: GuestId) -> Result<Vec<String>, String> {
        let home = self.ports.world().origin.get(&guest).ok_or("no such guest")?.0.clone();
        let line = self.plan_b(home.as_str()).await?.lines.into_iter().find(|line| line.guest == guest);
        Ok(line.and_then(|line| line.todo).map(|todo| todo.commands).unwrap_or_default())
    }

    pub async fn at_the_shell(&mut self, words: &[&str]) -> Result<(), String> {
        let (guest, option) =
            (id(words[1])?, |name: &str| words.iter().skip_while(|word| **word != name).nth(1));
        let block = match self.clipboard.remove(&guest) {
            Some(copied) => copied,
            None => self.commands_of(guest).await?,
        };
        match words[0] {
            "copy" => {
                self.clipboard.insert(guest, block);
                return Ok(());
            }
            "rest" => self.ports.world().set_lock(guest, None),
            _ if words.contains(&"keeps") => drop(self.clipboard.insert(guest, block.clone())),
            _ => {}
        }
        let mut lines = block.into_iter().filter(|line| !line.starts_with(['#', '(', ')']));
        let present = self.ports.world().guests.get(&guest).map(|row| row.node.clone());
        let (mut host, mut end) = (present.unwrap_or("".into()), "nothing to run".to_owned());
        while let Some(line) =
            lines.next().filter(|line| option("ends-at").is_none_or(|word| !line.contains(word)))
        {
            let (line, restores) = (line.trim(), line.contains("restore "));
            let broken = option("breaks-at").is_some_and(|word| line.contains(word));
            // A restore that breaks leaves an empty guest.
            let ran = (restores || !broken) && run(line, guest, &mut host, &mut self.ports.world())?;
            if broken || !ran {
                end = format!("STOPPED at: {line}");
                break;
            }
            end = format!("ran up to: {line}");
            if let Some(takes) = option("takes").filter(|_| restores) {
                let at =
                    age(self.now(), self.began) + takes.parse::<Period>().map_err(|why| why.to_string())?.0;
                self.ports.world().set_lock(guest, Some("create"));
                self.clipboard.insert(guest, lines.collect());
                self.events.push(Event {
                    when: When::At(at),
                    words: ["recovery", "rest", words[1]].map(str::to_owned).into(),
                });
                break;
            }
        }
        self.remarks.push((self.now(), format!("(root's block for {guest}: {end})")));
        Ok(())
    }

    /// Each block of the way home that names the guest, and the single commands that do.
    pub async fn go_home(&mut self, guest: GuestId) -> Result<(), String> {
        let home = self.ports.world().origin.get(&guest).ok_or("no such guest")?.0.clone();
        let names_it = |line: &String| line.contains(&guest.to_string()) && !line.starts_with("pvesr enable");
        for advice in self.plan_b(home.as_str()).await?.home {
            let is_block = advice.commands.first().is_some_and(|line| line.starts_with('('));
            if !advice.commands.iter().any(names_it) {
                continue;
            }
            let wanted = |line: &&String| names_it(line) || (is_block && line.contains("hostname"));
            let mut host = self.ports.world().guests.get(&guest).ok_or("no such guest")?.node.clone();
            let mut end = String::new();
            for line in advice.commands.iter().filter(wanted).map(|line| line.trim()) {
                let ran = run(line, guest, &mut host, &mut self.ports.world())?;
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

/// `false`: the command fails. An error: it is unknown, or does harm.
fn run(line: &str, guest: GuestId, host: &mut NodeName, world: &mut World) -> Result<bool, String> {
    if let Some(accepted) = guest_programs::run(line, guest, host, world) {
        return Ok(accepted);
    }
    let words: Vec<&str> = line.split(' ').collect();
    let node_in = |path: &str| {
        NodeName::from(
            path.split("/nodes/").nth(1).and_then(|rest| rest.split('/').next()).unwrap_or_default(),
        )
    };
    let at = |path: &str| world.guests.get(&guest).filter(|row| row.node == node_in(path));
    match words[..] {
        ["test", "\"$(hostname", .., node] => *host = node.into(),
        ["grep", "-q", node, ..] => {
            return Ok(!world.seen_online(host, &node.trim_matches(['\'', '"', ':']).into()));
        }
        ["grep", "-m1", _, file, .., volume] => {
            return Ok(at(file).is_some_and(|row| {
                world.setup_of(guest, row).disks.iter().any(|disk| disk.volume == volume)
            }));
        }
        ["pvesh", "get", path, ..] => return Ok(at(path).is_some_and(|row| !row.aboard())),
        ["pvesh", "create", path] if path.ends_with("/start") => world.human_starts(guest),
        ["test", "-e", file] => return Ok(at(file).is_some()),
        [_, "shutdown", ..] => world.guests.get_mut(&guest).ok_or("no such guest")?.run = Run::Stopped,
        ["pvesh", "create", path, ..] if at(path).is_some() => {
            world.guests.get_mut(&guest).expect("found").run = Run::Stopped
        }
        ["test" | "copied()" | "backup=$(pvesm" | "pvesh" | "settings()" | "diff", ..] => {}
        ["pvesr", "delete", name, "--force"] => world.backups.jobs.retain(|job| job.job != name),
        [first, ..] if first.starts_with("backup") || first == "echo" => {}
        ["pvesr", "disable", name] => {
            world.backups.jobs.iter_mut().filter(|job| job.job == name).for_each(|job| job.disabled = true)
        }
        ["mv", from, _] if from.contains(".parked") => return Ok(unpark(guest, &node_in(from), world)),
        ["mv", from, _] if at(from).is_none() || !world.quorate(host) => return Ok(false),
        ["mv", from, _] if at(from).is_some_and(Guest::aboard) => {
            return Err(format!("{guest} still runs: {line}"));
        }
        ["mv", ..] if world.opinion(host).guests[&guest].ha => {
            return Err(format!("{guest} is HA's: {line}"));
        }
        ["mv", _, to] if to.contains(".parked") => guest_programs::park(world, guest),
        ["mv", _, to] => guest_programs::move_file(world, guest, &node_in(to)),
        ["qmrestore", .., "--storage", to] | ["pct", "restore", .., "--storage", to] => {
            return Ok(guest_programs::restore(world, guest, host, to));
        }
        [_, "unlock", _] => world.set_lock(guest, None),
        [_, "start", _] if !guest_programs::can_start(world, guest) => return Ok(false),
        [_, "start", _] => {
            world.human_starts(guest);
            return Ok(world.guests[&guest].aboard());
        }
        ["ha-manager", "set", _, "--state", state, ..] => {
            world.ha.resources.get_mut(&guest).ok_or("not HA's")?.requested = state.into()
        }
        _ => return Err(format!("the simulated shell does not know: {line}")),
    }
    Ok(true)
}

/// Only into a free ID.
fn unpark(id: GuestId, node: &NodeName, world: &mut World) -> bool {
    let Some(mut guest) = world.parked.get(&id).cloned().filter(|_| !world.guests.contains_key(&id)) else {
        return false;
    };
    guest.node = node.clone();
    world.guests.insert(id, guest);
    true
}
