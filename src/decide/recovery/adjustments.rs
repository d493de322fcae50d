//! What a block changes in a guest's configuration between the move or restore and the start, so that the guest starts on its new
//! node and can migrate from there. Each command can be repeated, and none frees a volume that holds data.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{Disk, GuestKind, storage_of};
use pitlane_model::plain::shell_word as word;
use pitlane_model::recovery::{Outage, PlanLine, Way, Will};

use super::backups::Loss;
use super::commands;
use super::facts::Facts;

/// For root on `node`, where the guest's file is by then.
pub fn of(line: &PlanLine, node: &NodeName, outage: &Outage, facts: &Facts) -> Vec<String> {
    let guest = Arrival { line, will: &line.will, node, loss: facts.loss(outage), facts };
    match line.way.way {
        Way::Restore { .. } => guest.after_restore(outage),
        Way::Move | Way::Replica { .. } => guest.after_move(),
        Way::Ha | Way::None { .. } => Vec::new(),
    }
}

struct Arrival<'a> {
    line: &'a PlanLine,
    will: &'a Will,
    node: &'a NodeName,
    loss: Loss,
    facts: &'a Facts<'a>,
}

impl Arrival<'_> {
    fn after_move(&self) -> Vec<String> {
        let (will, id, program) = (self.will, self.will.guest, self.will.kind.program());
        let (left_out, kept): (Vec<&Disk>, Vec<_>) =
            will.setup.disks.iter().partition(|disk| self.line.way.without.contains(&disk.key));
        let removed = left_out.iter().filter(|disk| !disk.is_firmware_state());
        let mut all = unprotected(
            will,
            removed.map(|disk| format!("{program} set {id} --delete {}", word(&disk.key))).collect(),
        );
        if let Some(storage) = kept.first().map(|disk| disk.storage()) {
            for disk in left_out.iter().filter(|disk| disk.is_firmware_state()) {
                let new = with_options(will, &disk.key, &format!("{storage}:1"));
                all.push(self.replace(&disk.key, &disk.volume, &new));
            }
            // On a storage that the node has, the start generates the drive again.
            let unreachable = will.setup.cloudinit.iter().filter(|(_, volume)| !self.has_storage_of(volume));
            all.extend(
                unreachable.map(|(key, old)| self.replace(key, old, &word(&format!("{storage}:cloudinit")))),
            );
        }
        let left_out = left_out.iter().map(|disk| &disk.volume);
        all.extend(left_out.chain(self.unused_left_behind()).map(|volume| self.forget_unused(volume)));
        let images = will.setup.discs.iter().filter(|(_, image)| !self.survives(image));
        all.extend(images.map(|(drive, _)| eject(will, drive)));
        all
    }

    /// The restored configuration is the backup's, which pitlane does not know: the commands read it.
    fn after_restore(&self, outage: &Outage) -> Vec<String> {
        let will = self.will;
        let whole = will
            .setup
            .disks
            .iter()
            .filter(|disk| !will.is_in_backup(disk, self.line.way.data) && self.survives(&disk.volume));
        let mut all = attach(will, whole);
        if will.kind == GuestKind::Qemu {
            let kept = will.setup.discs.values().filter(|image| self.survives(image));
            all.push(eject_images(&will.guest.to_string(), kept));
        }
        let (before, after) = (commands::first_parked(self.line, outage), commands::file(will, self.node));
        all.extend([
            r#"settings() { sed -E '/^\[/,$d; /^(vmgenid|parent|lock):/d' "$1" | sort; }"#.to_owned(),
            "echo 'Settings before the fault (<) and as restored (>):'".to_owned(),
            format!("diff <(settings {before}) <(settings {after}) || true"),
        ]);
        all
    }

    /// Replication copies unused volumes, too.
    fn unused_left_behind(&self) -> impl Iterator<Item = &String> {
        let is_replica = matches!(self.line.way.way, Way::Replica { .. });
        self.will.setup.unused.iter().filter(move |volume| {
            !self.survives(volume) && (!is_replica || self.facts.cluster.is_shared(storage_of(volume)))
        })
    }

    /// An entry for a volume that the node lacks makes migrations and replication fail. `--delete unused0` would free the volume.
    fn forget_unused(&self, volume: &str) -> String {
        let script = word(&format!("\\|^unused[0-9]*: {volume}$|d"));
        format!("sed -i {script} {}", commands::file(self.will, self.node))
    }

    /// Proxmox lets a protected machine's drive be replaced. The test keeps a second run from replacing the new one.
    fn replace(&self, key: &str, old: &str, new: &str) -> String {
        let (id, entry) = (self.will.guest, word(&format!("{key}: {old}")));
        format!("if qm config {id} | grep -qF {entry}; then qm set {id} --{} {new}; fi", word(key))
    }

    fn has_storage_of(&self, volume: &str) -> bool {
        has_storage(self.node, storage_of(volume), &self.loss, self.facts)
    }

    /// The new node sees the same volume as the old one did.
    fn survives(&self, volume: &str) -> bool {
        self.facts.cluster.is_shared(storage_of(volume)) && self.has_storage_of(volume)
    }
}

/// A storage that a guest serves is inactive until that guest is back, which the plan waits for.
pub fn has_storage(node: &NodeName, storage: &str, loss: &Loss, facts: &Facts) -> bool {
    let row = facts.nodes.get(node).and_then(|node| node.storages.get(storage));
    row.is_some_and(|row| !row.inactive || facts.servers.contains_key(storage))
        && !loss.storages.contains(storage)
}

/// Attaches these disks under their old keys, with their old options.
pub fn attach<'d>(will: &Will, disks: impl IntoIterator<Item = &'d Disk>) -> Vec<String> {
    let (id, program, is_container) = (will.guest, will.kind.program(), will.kind == GuestKind::Lxc);
    // A mount point needs its path, which the records of earlier releases lack.
    let known =
        disks.into_iter().filter(|disk| !is_container || will.setup.drive_options.contains_key(&disk.key));
    let commands = known.map(|disk| {
        format!("{program} set {id} --{} {}", word(&disk.key), with_options(will, &disk.key, &disk.volume))
    });
    if is_container { unprotected(will, commands.collect()) } else { commands.collect() }
}

pub fn eject(will: &Will, drive: &str) -> String {
    format!("qm set {} --{} none,media=cdrom", will.guest, word(drive))
}

/// Empties the CD drives of a restored machine, but for the cloud-init drive and the `kept` images. A backup names images that
/// lie on another node, or were deleted since.
pub fn eject_images<'i>(id: &str, kept: impl IntoIterator<Item = &'i String>) -> String {
    let kept: String = kept.into_iter().map(|image| format!(" -e {}", word(image))).collect();
    let others = format!("grep -vF -e ': none,' -e vm-{id}-cloudinit{kept}");
    let keys = r"sed -nE 's/^((ide|sata|scsi)[0-9]+): .*media=cdrom.*/\1/p'";
    format!(
        "for key in $(qm config {id} | {others} | {keys}); do qm set {id} \"--$key\" none,media=cdrom; done"
    )
}

/// Lifts the protection for these commands. The block asks Proxmox, because the stored configuration may be an hour old, and sets
/// the protection again however it ends. The last command is for a block that was killed before and is pasted again.
fn unprotected(will: &Will, commands: Vec<String>) -> Vec<String> {
    if commands.is_empty() {
        return commands;
    }
    let (id, program) = (will.guest, will.kind.program());
    let set = format!("{program} set {id} --protection");
    let lift =
        format!("if {program} config {id} | grep -q '^protection: 1'; then trap '{set} 1' EXIT; {set} 0; fi");
    [lift].into_iter().chain(commands).chain(will.setup.protected.then(|| format!("{set} 1"))).collect()
}

fn with_options(will: &Will, key: &str, volume: &str) -> String {
    let options = will.setup.drive_options.get(key).map(|options| format!(",{options}"));
    word(&format!("{volume}{}", options.unwrap_or_default()))
}
