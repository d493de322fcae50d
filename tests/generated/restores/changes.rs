//! Draws the changes that guests have had since their nightly backup, which is seven hours old when a story begins.

use pitlane_model::ids::GuestId;
use pitlane_model::observed::GuestKind;
use pitlane_sim::SimCluster;
use pitlane_sim::world::{GIB, SeededRng};

use crate::clusters::cluster::GeneratedCluster;

/// Changes have their own random numbers, so that they affect no other choice of a seed.
const RANDOM_STREAM: u64 = 0x63_6861_6e67_6573;
pub(crate) const CHANGED_GUESTS: [GuestId; 3] = [GuestId(960), GuestId(961), GuestId(962)];

/// The changes of one guest, each in the words that follow `changed 101`.
#[derive(Default)]
struct GuestChanges {
    before_backup: Vec<String>,
    after_backup: Vec<String>,
}

/// The seed's cluster with further guests, which change in every way. In some seeds pitlane sees them before that.
pub(crate) fn cluster_with_changed_guests(seed: u64) -> GeneratedCluster {
    let mut cluster = GeneratedCluster::from_seed(seed);
    let mut rng = SeededRng::new(seed ^ RANDOM_STREAM);
    let is_observed = rng.random_bool_with_percent_chance(10);
    for id in CHANGED_GUESTS {
        let (kind, word) = pick_one(&mut rng, &[(GuestKind::Qemu, "vm"), (GuestKind::Lxc, "ct")]);
        let root = pick_one(&mut rng, &[" disk 4", " disk 4", " disk 4", ""]);
        let mut changes = GuestChanges::default();
        for number in 1..=2 {
            changes.draw_disk_change(&disk_key(kind, number), &mut rng);
        }
        match rng.next_below(10) {
            0..3 => changes.change_memory(pick_one(&mut rng, &[1, 30, 50, 62]), 2),
            3..5 => changes.remove_device(kind),
            5 => changes.after_backup.push("id reused".to_owned()),
            _ => {}
        }
        let guest = format!("{word} {id} on {} gib 2{root}\ncustomer owner{id} owns {id}\n", cluster.subject);
        cluster = cluster.with_lines(&(guest + &changes.to_lines(id, is_observed))).unwrap_or(cluster);
    }
    cluster
}

/// Makes some backups differ from their guests. The guests keep their size and their storages, so drains stay the same.
pub(crate) fn draw_earlier_configurations(seed: u64, cluster: &mut GeneratedCluster) {
    let mut rng = SeededRng::new(seed ^ RANDOM_STREAM);
    if rng.random_bool_with_percent_chance(50) {
        return;
    }
    let (world, _) = cluster.build_simulation().expect("the cluster can be built");
    for (id, _) in world.guests_running_on(&cluster.subject) {
        cluster.lines.extend(draw_earlier_configuration(&world, *id, &mut rng).lines().map(str::to_owned));
    }
}

fn draw_earlier_configuration(world: &SimCluster, id: GuestId, rng: &mut SeededRng) -> String {
    let guest = &world.guests[&id];
    let last_disk = world.disks_of_guest(id).pop().map(|disk| disk.config);
    let local_disk = last_disk.filter(|disk| disk.backed_up && disk.key != "rootfs" && !guest.local_disks.is_empty());
    let mut changes = GuestChanges::default();
    match (rng.next_below(5), local_disk) {
        (0, _) => {
            changes.change_memory(pick_one(rng, &[30, 62]), guest.memory / GIB);
            return format!("{}give {id} use {}", changes.to_lines(id, false), guest.memory_used / GIB);
        }
        (1, _) => changes.remove_device(guest.kind),
        (2 | 3, Some(disk)) => {
            // A backup without any disk would not be restored.
            changes.remove_disk(guest.kind, 1);
            changes.before_backup.push(format!("disk {} excluded", disk.key));
            changes.after_backup.push(format!("disk {} included", disk.key));
        }
        // The large disk fits nowhere, so no sequence has to wait for its restore.
        _ => changes.remove_disk(guest.kind, pick_one(rng, &[1, 1, 5000])),
    }
    changes.to_lines(id, false)
}

impl GuestChanges {
    /// A disk changes once. After two changes, nothing that Proxmox shows may tell a moved disk from a new one.
    fn draw_disk_change(&mut self, key: &str, rng: &mut SeededRng) {
        let (storage, other_storage) = pick_one(rng, &[("local-lvm", "ceph-vm"), ("ceph-vm", "local-lvm")]);
        // A local storage has 500 GiB free, so the largest disk reaches into the reserve of restore tests.
        let gib = pick_one(rng, &[8, 8, 100, 260, 485]);
        let change = match rng.next_below(7) {
            0 => {
                self.after_backup.extend(lines_to_add_disk(key, gib, storage));
                return;
            }
            1 => "removed".to_owned(),
            2 => format!("replaced gib {}", pick_one(rng, &[4, 400])),
            3 => format!("moved to {other_storage}"),
            4 => format!("resized gib {}", gib + 50),
            5 => "excluded".to_owned(),
            _ => "included".to_owned(),
        };
        self.add_backed_up_disk(key, gib, storage);
        if change == "included" {
            self.before_backup.push(format!("disk {key} excluded"));
        }
        self.after_backup.push(format!("disk {key} {change}"));
    }

    fn add_backed_up_disk(&mut self, key: &str, gib: u64, storage: &str) {
        self.before_backup.extend(lines_to_add_disk(key, gib, storage));
    }

    fn remove_disk(&mut self, kind: GuestKind, gib: u64) {
        let key = disk_key(kind, 7);
        self.add_backed_up_disk(&key, gib, "local-lvm");
        self.after_backup.push(format!("disk {key} removed"));
    }

    fn change_memory(&mut self, from_gib: u64, to_gib: u64) {
        self.before_backup.push(format!("memory {from_gib}"));
        self.after_backup.push(format!("memory {to_gib}"));
    }

    fn remove_device(&mut self, kind: GuestKind) {
        let key = if kind == GuestKind::Qemu { "hostpci3" } else { "mp3" };
        self.before_backup.push(format!("device {key} added"));
        self.after_backup.push(format!("device {key} removed"));
    }

    fn to_lines(&self, id: GuestId, is_observed: bool) -> String {
        let since = if is_observed { format!("at 1m changed {id}") } else { format!("changed {id} 2h ago") };
        let before = self.before_backup.iter().map(|change| format!("changed {id} 9d ago {change}\n"));
        before.chain(self.after_backup.iter().map(|change| format!("{since} {change}\n"))).collect()
    }
}

fn lines_to_add_disk(key: &str, gib: u64, storage: &str) -> [String; 2] {
    [format!("disk {key} added gib {gib} on {storage}"), format!("disk {key} included")]
}

fn disk_key(kind: GuestKind, number: u8) -> String {
    if kind == GuestKind::Qemu { format!("scsi{number}") } else { format!("mp{number}") }
}

fn pick_one<T: Copy>(rng: &mut SeededRng, choices: &[T]) -> T {
    choices[rng.next_below(choices.len() as u64) as usize]
}
