//! The volumes that a recovered guest has left behind: those that hold data which is nowhere else, and those that are outdated.
//!
//! People delete what is called left over, and a new disk may get the name of an old one. So that list needs the configuration from the
//! guest's present node, and leaves out what that uses. What is to be kept is also named while that is not read yet, or people
//! would take the list for done and close it.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{Disk, Guest, storage_of};
use pitlane_model::plain::shell_word as word;
use pitlane_model::plan::Plan;
use pitlane_model::recovery::{Advice, Outage, PlanLine, Way, Will};
use pitlane_model::wait::Wait;
use pitlane_model::words::{list, size};

use super::{has_left, left_disks};
use crate::recovery::facts::Facts;
use crate::recovery::{adjustments, commands};
use crate::view::View;

pub fn advice(line: &PlanLine, row: &Guest, facts: &Facts) -> Vec<Advice> {
    let now = facts.wills.get(&line.will.guest);
    let Some(now) = now.filter(|_| has_left(line) && line.back_at().is_some()) else { return Vec::new() };
    let guest = Recovered { line, old: &line.will, now, facts };
    let is_old = |disk: &&Disk| line.is_restore() || line.way.without.contains(&disk.key);
    let old_disks = line.will.setup.disks.iter().filter(|_| left_disks(line)).filter(is_old);
    let (only_copies, outdated): (Vec<&Disk>, Vec<_>) = old_disks.partition(|disk| guest.is_only_copy(disk));
    let mut all: Vec<_> = only_copies.into_iter().filter_map(|disk| guest.only_copy(disk)).collect();
    all.extend(guest.unused());
    all.extend(guest.left_over(&outdated).map(|list| {
        if now.node == row.node {
            return list;
        }
        let text = format!(
            "{} has just moved. What is left over of it is listed again in a minute, when its configuration is read.",
            now.label()
        );
        Advice::new(text, [])
    }));
    all
}

/// The cloud-init drive that stayed on the guest's old node. It is never replicated, and its name is fixed, so a migration to that
/// node fails while it is there.
pub fn old_cloudinit_drive(line: &PlanLine, is_shared: impl Fn(&str) -> bool) -> Option<&String> {
    let (_, volume) = line.will.setup.cloudinit.as_ref()?;
    (has_left(line) && !is_shared(storage_of(volume))).then_some(volume)
}

/// For the plan of a drain: the guests that it may send to a node on which a recovery has left their cloud-init drive.
pub fn old_cloudinit_warnings(plan: &Plan, view: &View) -> Vec<Wait> {
    let warning = |outage: &Outage, line: &PlanLine| {
        let (guest, node) = (line.will.guest, &outage.node);
        let storages = &view.cluster().ok()?.nodes.get(node)?.storages;
        let volume = old_cloudinit_drive(line, |storage| storages.get(storage).is_none_or(|row| row.shared))?;
        let goes_there = plan.moves.iter().any(|one| one.guest == guest && &one.to == node)
            || plan.ha.get(&guest).is_some_and(|nodes| nodes.contains(node));
        goes_there.then(|| Wait::OldCloudinitDrive { guest, node: node.clone(), volume: volume.clone() })
    };
    let lines =
        view.state.outages.iter().flat_map(|outage| outage.lines.iter().map(move |line| (outage, line)));
    lines.filter_map(|(outage, line)| warning(outage, line)).collect()
}

struct Recovered<'a> {
    line: &'a PlanLine,
    /// Before the fault.
    old: &'a Will,
    now: &'a Will,
    facts: &'a Facts<'a>,
}

impl Recovered<'_> {
    /// A disk that was added after the backup is missing in the restored guest, although backups do not leave it out.
    fn is_only_copy(&self, disk: &Disk) -> bool {
        !self.line.is_restore()
            || !disk.backed_up
            || self.now.setup.disks.iter().all(|new| new.key != disk.key)
    }

    fn is_shared(&self, volume: &str) -> bool {
        self.facts.cluster.is_shared(storage_of(volume))
    }

    fn is_name_in_use(&self, volume: &str) -> bool {
        self.now.setup.disks.iter().any(|disk| disk.volume == volume)
    }

    /// The guest's configuration would name this very volume, and not one of the same name on another node.
    fn is_within_reach(&self, volume: &str) -> bool {
        self.is_shared(volume) || self.now.node == self.old.node
    }

    fn place(&self, volume: &str) -> String {
        if self.is_shared(volume) { String::new() } else { format!(" on {}", self.old.node) }
    }

    fn only_copy(&self, disk: &Disk) -> Option<Advice> {
        let (old, Disk { key, volume, .. }) = (self.old, disk);
        if self.is_within_reach(volume) && self.is_name_in_use(volume) {
            return None;
        }
        let is_replicated = disk.replicated && !self.is_shared(volume) && !old.replicas.is_empty();
        let copy = if disk.backed_up || is_replicated { "only current copy" } else { "only copy" };
        let mut text = format!(
            "KEEP {volume} ({}){}: it is the {copy} of {key} of {}.",
            size(disk.bytes),
            self.place(volume),
            old.label()
        );
        if is_replicated {
            text.push_str(" A run of the guest's replication would delete it.");
        }
        let attach = adjustments::attach(old, [disk]);
        if attach.is_empty() {
            return Some(Advice::new(text, []));
        }
        let (node, when) = match self.is_shared(volume) {
            true => (&self.now.node, "that storage works"),
            false => (&old.node, "the guest is home"),
        };
        text.push_str(&format!(
            " When {when}, shut down {} and attach the disk, as root on {node}:",
            old.guest
        ));
        let attached = format!(
            "{} config {} | grep -v ^unused | grep -F {}",
            old.kind.program(),
            old.guest,
            word(volume)
        );
        let checks = [format!("test -e {}", commands::file(old, node)), format!("test -z \"$({attached})\"")];
        Some(Advice::new(text, commands::on(node, checks.into_iter().chain(attach))))
    }

    /// A replica has the unused volumes, and a moved file keeps the shared ones.
    fn unused(&self) -> Option<Advice> {
        let is_left = |volume: &&String| {
            let is_dropped =
                self.line.is_restore() || (self.line.way.way == Way::Move && !self.is_shared(volume));
            let is_listed = self.now.setup.unused.contains(*volume) || self.is_name_in_use(volume);
            is_dropped && !(is_listed && self.is_within_reach(volume))
        };
        let left = self.old.setup.unused.iter().filter(is_left);
        let left: Vec<_> = left.map(|volume| format!("{volume}{}", self.place(volume))).collect();
        let rescan = format!("{} rescan --vmid {}", self.old.kind.program(), self.old.guest);
        let text = format!(
            "Unused volumes of {}, which are in no backup: {}. When the guest is home, {rescan} lists them in its configuration again.",
            self.old.label(),
            left.join("; ")
        );
        (!left.is_empty()).then(|| Advice::new(text, []))
    }

    /// A replica's old disks become the replica. After a restore they belong to no guest.
    fn left_over(&self, disks: &[&Disk]) -> Option<Advice> {
        let (old, now) = (self.old, self.now);
        let mut all: Vec<_> = disks.iter().filter_map(|disk| self.outdated(disk)).collect();
        let drive = old_cloudinit_drive(self.line, |storage| self.facts.cluster.is_shared(storage));
        all.extend(drive.filter(|_| now.node != old.node).map(|volume| format!("{volume} on {}", old.node)));
        all.extend(self.line.is_restore().then(|| format!("the files {}.conf.parked-*", old.guest)));
        (!all.is_empty())
            .then(|| Advice::new(format!("Left over of {}: {}.", old.label(), all.join("; ")), []))
    }

    fn outdated(&self, disk: &Disk) -> Option<String> {
        let (old, now, in_use) = (self.old, self.now, self.is_name_in_use(&disk.volume));
        let volume = format!("{} ({})", disk.volume, size(disk.bytes));
        if self.is_shared(&disk.volume) {
            return (!in_use).then(|| format!("{volume}, with data that is newer than the backup"));
        }
        let live = |node: &NodeName| {
            node == &now.node
                || now.replicas.iter().any(|job| !job.disabled && job.target.as_ref() == Some(node))
        };
        let jobs = old.replicas.iter().filter(|job| disk.replicated && job.synced.is_some());
        let nodes = [&old.node].into_iter().chain(jobs.filter_map(|job| job.target.as_ref()));
        let nodes: Vec<_> = nodes.filter(|node| !(in_use && live(node))).collect();
        (!nodes.is_empty()).then(|| format!("{volume} on {}", list(nodes)))
    }
}
