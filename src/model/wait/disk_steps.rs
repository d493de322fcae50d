//! Reasons to wait: the steps in Ceph or ZFS before and after a disk is swapped. pitlane prints the commands, and an
//! operator runs them.

use serde::{Deserialize, Serialize};

use super::reason::Reason;
use super::shared_texts::NOTHING_TO_DO;
use crate::ids::{NodeName, OsdId};
use crate::message::{JoinMessages, Message, message};
use crate::monitor::pool::{name_for_zpool, partition_path, split_partition};
use crate::text::sanitize::quote_for_shell;
use crate::text::words::{format_osd_ids, format_osds_with_is_or_are};

/// The partition of a boot disk that Proxmox's installer gives to the boot loader, and the one that it gives to ZFS.
const BOOT_LOADER_PARTITION: u32 = 2;
const BOOT_POOL_PARTITION: u32 = 3;

/// The step that a disk's replacement waits for.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum DiskStep {
    #[says("{} to be marked out, so that Ceph moves the data off the disk", format_osds_with_is_or_are(osds))]
    #[remedy(run_as_root(node, &[mark_out(osds)]))]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{osds:?}")]
    MarkOsdsOut { node: NodeName, osds: Vec<OsdId> },

    #[says("Ceph moves the data off {}", format_osd_ids(osds))]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, key = "{osds:?}")]
    OsdsEmptying { osds: Vec<OsdId> },

    #[says(describe_removal(osds, *has_room))]
    #[remedy(run_as_root(node, &remove_running_osds(osds, *has_room)))]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{osds:?}/{has_room}")]
    RemoveOsds {
        node: NodeName,
        osds: Vec<OsdId>,
        /// Ceph has the copies elsewhere.
        has_room: bool,
    },

    #[says(describe_creation(disk.as_deref(), *holds_databases))]
    #[remedy(run_as_root(node, &create_osd(dead_osds, disk.as_deref(), *holds_databases)))]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{disk:?}/{dead_osds:?}")]
    CreateOsd {
        node: NodeName,
        /// `None` unless exactly one disk is new.
        disk: Option<Box<NewDisk>>,
        /// The old OSDs that Ceph still lists.
        dead_osds: Vec<OsdId>,
        holds_databases: bool,
    },

    #[says("the disk is to be taken offline in pool {pool}")]
    #[remedy(run_as_root(node, &[take_offline(pool, member)]))]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{member}")]
    TakeMemberOffline { node: NodeName, pool: String, member: String },

    #[says("{} is to take the old one's place in pool {pool}", describe_new_disk(disk.as_deref()))]
    #[remedy(run_as_root(node, &[replace_member(pool, member, disk.as_deref(), sound_boot_disk.as_deref())]))]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{member}/{disk:?}")]
    ReplaceMember {
        node: NodeName,
        pool: String,
        /// As `zpool status -P` shows it.
        member: String,
        disk: Option<Box<NewDisk>>,
        /// In the pool from which the node boots: the disk whose partitions are copied.
        sound_boot_disk: Option<String>,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewDisk {
    /// Such as `/dev/sdb`.
    pub path: String,
    /// Its link in `/dev/disk/by-id`, which stays the same after a reboot.
    pub id_link: Option<String>,
    pub serial: Option<String>,
}

impl DiskStep {
    /// The lines that an operator runs as root on the node, in this order.
    pub fn commands(&self) -> Vec<String> {
        match self {
            Self::MarkOsdsOut { osds, .. } => vec![mark_out(osds)],
            Self::OsdsEmptying { .. } => Vec::new(),
            Self::RemoveOsds { osds, has_room, .. } => remove_running_osds(osds, *has_room),
            Self::CreateOsd { disk, dead_osds, holds_databases, .. } => {
                create_osd(dead_osds, disk.as_deref(), *holds_databases)
            }
            Self::TakeMemberOffline { pool, member, .. } => vec![take_offline(pool, member)],
            Self::ReplaceMember { pool, member, disk, sound_boot_disk, .. } => {
                vec![replace_member(pool, member, disk.as_deref(), sound_boot_disk.as_deref())]
            }
        }
    }

    /// Whether the old disk is still in use, so that it must not be pulled.
    pub fn precedes_swap(&self) -> bool {
        !matches!(self, Self::CreateOsd { .. } | Self::ReplaceMember { .. })
    }
}

fn run_as_root(node: &NodeName, commands: &[String]) -> Message {
    let commands: Vec<Message> = commands.iter().map(|command| message!("[$ {command}]")).collect();
    message!("as root on {node}: {}", commands.iter().join_messages(", then "))
}

fn describe_removal(osds: &[OsdId], has_room: bool) -> Message {
    let osds = format_osds_with_is_or_are(osds);
    if has_room {
        return message!("{osds} empty, and to be destroyed");
    }
    message!(
        "{osds} to be destroyed. Ceph has no room for the copies, so safe-to-destroy would never agree: one copy is \
         missing until the new OSD is filled. Keep the old disk until then"
    )
}

fn describe_creation(disk: Option<&NewDisk>, holds_databases: bool) -> Message {
    let disk = describe_new_disk(disk);
    if holds_databases {
        return message!("{disk} is to hold the databases of new OSDs; wipe each data disk, and name it as DATA_DISK");
    }
    message!("{disk} needs its OSD; add the options that the old one had, such as --db_dev or --encrypted")
}

fn describe_new_disk(disk: Option<&NewDisk>) -> String {
    match disk {
        Some(NewDisk { path, serial: Some(serial), .. }) => format!("the new disk {path} (serial {serial})"),
        Some(NewDisk { path, .. }) => format!("the new disk {path}"),
        None => "the new disk, whose path you put in for NEW_DISK,".to_owned(),
    }
}

fn join_words(osds: &[OsdId], prefix: &str) -> String {
    osds.iter().map(|osd| format!("{prefix}{osd}")).collect::<Vec<_>>().join(" ")
}

fn mark_out(osds: &[OsdId]) -> String {
    format!("ceph osd out {}", join_words(osds, ""))
}

fn destroy_each(osds: &[OsdId]) -> impl Iterator<Item = String> {
    osds.iter().map(|osd| format!("pveceph osd destroy {osd}"))
}

/// Proxmox refuses to destroy an OSD that is up or in, so those lines are harmless if the first one fails.
fn remove_running_osds(osds: &[OsdId], has_room: bool) -> Vec<String> {
    let guard = if has_room { format!("ceph osd safe-to-destroy {}", join_words(osds, "")) } else { mark_out(osds) };
    let stop = format!("{guard} && systemctl stop {}", join_words(osds, "ceph-osd@"));
    std::iter::once(stop).chain(destroy_each(osds)).collect()
}

fn create_osd(dead_osds: &[OsdId], disk: Option<&NewDisk>, holds_databases: bool) -> Vec<String> {
    let path = disk.map_or_else(|| "NEW_DISK".to_owned(), |disk| quote_for_shell(&disk.path));
    let create = format!("pveceph osd create {}{path}", if holds_databases { "DATA_DISK --db_dev " } else { "" });
    let out = (!dead_osds.is_empty()).then(|| mark_out(dead_osds));
    out.into_iter().chain(destroy_each(dead_osds)).chain([create]).collect()
}

fn take_offline(pool: &str, member: &str) -> String {
    format!("zpool offline {} {}", quote_for_shell(pool), quote_for_shell(name_for_zpool(member)))
}

/// For a boot disk, the steps of "Changing a failed bootable device" in Proxmox's manual. `zpool replace` comes last,
/// because that is the step that pitlane sees.
fn replace_member(pool: &str, member: &str, disk: Option<&NewDisk>, sound_boot_disk: Option<&str>) -> String {
    let new = disk.map_or("NEW_DISK", |disk| disk.id_link.as_deref().unwrap_or(&disk.path));
    let old = format!("{} {}", quote_for_shell(pool), quote_for_shell(name_for_zpool(member)));
    let Some(sound) = sound_boot_disk else { return format!("zpool replace {old} {}", quote_for_shell(new)) };

    let [loader, data] =
        [BOOT_LOADER_PARTITION, BOOT_POOL_PARTITION].map(|number| quote_for_shell(&partition_path(new, number)));
    let new = quote_for_shell(new);
    [
        format!("sgdisk {} -R {new}", quote_for_shell(sound)),
        format!("sgdisk -G {new}"),
        "udevadm settle".to_owned(),
        format!("proxmox-boot-tool format {loader}"),
        format!("proxmox-boot-tool init {loader} $(proxmox-boot-tool status 2>&1 | grep -qw grub && echo grub)"),
        "proxmox-boot-tool clean".to_owned(),
        format!("zpool replace -f {old} {data}"),
    ]
    .join(" && ")
}

impl DiskStep {
    /// The disk of a member, if Proxmox's installer has made it a boot disk.
    pub fn find_boot_disk<'a>(pool: &str, member_path: &'a str) -> Option<&'a str> {
        let (disk, partition) = split_partition(member_path);
        (pool == "rpool" && partition == Some(BOOT_POOL_PARTITION)).then_some(disk)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn replace(pool: &str, member: &str, id_link: Option<&str>, sound: Option<&str>) -> String {
        let disk = NewDisk { path: "/dev/nvme2n1".into(), id_link: id_link.map(str::to_owned), serial: None };
        replace_member(pool, member, Some(&disk), sound)
    }

    #[test]
    fn a_whole_disk_is_replaced_under_the_name_that_zpool_accepts() {
        let command = replace("tank", "/dev/disk/by-id/ata-OLD-part1", Some("/dev/disk/by-id/ata-N(1)"), None);
        assert_eq!(command, "zpool replace tank /dev/disk/by-id/ata-OLD '/dev/disk/by-id/ata-N(1)'");
    }

    #[test]
    fn a_boot_disk_gets_its_partitions_from_the_sound_disk_and_a_boot_loader() {
        let command = replace("rpool", "/dev/nvme1n1p3", None, Some("/dev/nvme0n1"));
        assert!(command.starts_with("sgdisk /dev/nvme0n1 -R /dev/nvme2n1 && sgdisk -G /dev/nvme2n1 &&"), "{command}");
        assert!(command.contains("proxmox-boot-tool format /dev/nvme2n1p2 && proxmox-boot-tool init /dev/nvme2n1p2"));
        assert!(command.ends_with("&& zpool replace -f rpool /dev/nvme1n1p3 /dev/nvme2n1p3"), "{command}");
    }
}
