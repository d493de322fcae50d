//! The commands that take recovered guests back to their node, or the reason why Proxmox would refuse that.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{Guest, GuestKind, Power, storage_of};
use pitlane_model::plain::shell_word as word;
use pitlane_model::recovery::{Advice, DataState, PlanLine, Will};
use pitlane_model::words::list;

use super::old_cloudinit_drive;
use crate::recovery::facts::Facts;
use crate::recovery::{adjustments, commands};

/// One advice for each node and warning. HA's guests follow HA's rules.
pub fn advice(home: &NodeName, away: &[(&PlanLine, &Guest)], facts: &Facts) -> Vec<Advice> {
    let recovered = away.iter().filter(|(line, _)| line.back_at().is_some());
    let (mut migrations, mut others) = (BTreeMap::<_, Vec<_>>::new(), Vec::new());
    for (line, row) in recovered.clone().filter(|(_, row)| !row.ha) {
        let now = facts.wills.get(&line.will.guest).filter(|now| now.node == row.node);
        let guest = Returning { line, row, now: now.unwrap_or(&line.will), home, facts };
        match guest.obstacle() {
            Some(why) => others.push(guest.without_migration(&why)),
            None => migrations.entry(guest.heading()).or_default().extend(guest.migration()),
        }
    }
    let migrations = migrations.into_iter().map(|(text, commands)| Advice::new(text, commands));
    let first = free_cloudinit_drives(home, recovered.map(|(line, _)| *line), facts);
    first.into_iter().chain(migrations).chain(others).collect()
}

/// Once a guest is home, the volume of that name is its drive again.
fn free_cloudinit_drives<'l>(
    home: &NodeName,
    lines: impl Iterator<Item = &'l PlanLine>,
    facts: &Facts,
) -> Option<Advice> {
    let free = |line: &PlanLine| {
        let volume = old_cloudinit_drive(line, |storage| facts.cluster.is_shared(storage))?;
        Some(format!("test -e {} || pvesm free {}", commands::file(&line.will, home), word(volume)))
    };
    let all: Vec<_> = lines.filter_map(free).collect();
    let text = format!(
        "While the old cloud-init drive of a guest is on {home}, its migration there fails, also in a drain or by HA. Free the drives, as root on {home}:"
    );
    (!all.is_empty()).then(|| Advice::new(text, commands::on(home, all)))
}

struct Returning<'a> {
    line: &'a PlanLine,
    row: &'a Guest,
    /// Its configuration on its present node, or else the one from before the fault.
    now: &'a Will,
    home: &'a NodeName,
    facts: &'a Facts<'a>,
}

impl Returning<'_> {
    fn is_local(&self, storage: &str) -> bool {
        !self.facts.cluster.is_shared(storage)
    }

    fn has_local_disks(&self) -> bool {
        let mut kept = self.now.setup.disks.iter().filter(|disk| !self.line.way.without.contains(&disk.key));
        kept.any(|disk| self.is_local(disk.storage()))
    }

    /// A node that has just returned lists no storage yet, which is no sign that one is missing.
    fn storages_missing_at_home(&self) -> BTreeSet<String> {
        let at_home = self.facts.nodes.get(self.home).map(|row| &row.storages).filter(|all| !all.is_empty());
        let mut used = self.now.setup.storages();
        used.extend(self.now.setup.cloudinit.iter().map(|(_, volume)| storage_of(volume).to_owned()));
        used.retain(|storage| at_home.is_some_and(|all| !all.contains_key(storage)));
        used
    }

    /// Why Proxmox would refuse the migration.
    fn obstacle(&self) -> Option<String> {
        let setup = &self.now.setup;
        let has_dropped_disks = !self.line.is_restore() && !self.line.way.without.is_empty();
        if !setup.devices.is_empty() {
            Some(format!("it uses {} of its node", list(&setup.devices)))
        } else if setup.has_snapshots && has_dropped_disks {
            Some(format!(
                "its snapshots include {}, which {} lacks",
                list(&self.line.way.without),
                self.row.node
            ))
        } else {
            let mut missing = self.storages_missing_at_home().into_iter();
            let storage = missing.find(|storage| !self.is_local(storage))?;
            Some(format!("it uses storage {storage}, which {} lacks", self.home))
        }
    }

    /// A guest on shared disks needs no migration: it is shut down, and its file is moved.
    fn without_migration(&self, why: &str) -> Advice {
        let (will, node, home) = (&self.line.will, &self.row.node, self.home);
        let refusal = format!("Proxmox does not migrate {}: {why}.", will.label());
        if self.has_local_disks() || !self.storages_missing_at_home().is_empty() {
            return Advice::new(format!("{refusal} It stays on {node} until you change that."), []);
        }
        let (here, runs) = (commands::file(will, node), self.row.power == Power::Running);
        let mut block = vec![format!("test -e {here}")];
        block.extend(runs.then(|| format!("{} shutdown {} || true", will.kind.program(), will.guest)));
        block.extend(commands::stopped(will, node, false));
        block.extend(self.eject_local_images());
        block.push(format!("mv {here} {}", commands::file(will, home)));
        block.extend(runs.then(|| format!("pvesh create {}/status/start", commands::api_path(will, home))));
        let text = format!(
            "{refusal} Its disks are shared, so it can go home with a shutdown when {home} is proved healthy. As root on {node}:"
        );
        Advice::new(text, commands::on(node, block))
    }

    fn heading(&self) -> String {
        let warning = match (self.now.replicas.is_empty(), self.line.is_restore()) {
            (true, _) => "",
            (false, true) => {
                " Their replication jobs do not fit the restored disks, and are removed first; the old copies stay. Create the jobs again afterwards."
            }
            (false, false) => " That runs their replication, even a held one.",
        };
        format!(
            "When {} is proved healthy, these can go home.{warning} As root on {}:",
            self.home, self.row.node
        )
    }

    fn migration(&self) -> Vec<String> {
        let (id, home) = (self.now.guest, word(self.home.as_str()));
        // Without the option a job is only marked for removal, which blocks the migration, and its cleanup deletes the old disks.
        let jobs = self.now.replicas.iter().filter(|_| self.line.is_restore());
        let mut all: Vec<_> = jobs.map(|job| format!("pvesr delete {} --force", word(&job.job))).collect();
        all.extend(self.eject_local_images());
        let copies_disks = self.line.way.data != DataState::Whole || self.has_local_disks();
        let (command, option) = match self.now.kind {
            GuestKind::Qemu if copies_disks => {
                (format!("qm migrate {id} {home} --online --with-local-disks"), "targetstorage")
            }
            GuestKind::Qemu => (format!("qm migrate {id} {home} --online"), "targetstorage"),
            GuestKind::Lxc => (format!("pct migrate {id} {home} --restart"), "target-storage"),
        };
        let mapping = self.storage_mapping().map(|mapping| format!(" --{option} {mapping}"));
        all.push(command + &mapping.unwrap_or_default());
        all
    }

    /// A restore may have chosen a local storage that the old node does not have. Those disks go to one that the guest used there.
    fn storage_mapping(&self) -> Option<String> {
        let before = self.line.will.setup.storages();
        let target = before.iter().find(|storage| self.is_local(storage)).or(before.first())?;
        let pairs: Vec<_> =
            self.storages_missing_at_home().iter().map(|from| format!("{from}:{target}")).collect();
        (!pairs.is_empty()).then(|| word(&pairs.join(",")))
    }

    fn eject_local_images(&self) -> impl Iterator<Item = String> {
        let local = self.now.setup.discs.iter().filter(|(_, image)| self.is_local(storage_of(image)));
        local.map(|(drive, _)| adjustments::eject(self.now, drive))
    }
}
