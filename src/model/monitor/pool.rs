//! The members of a ZFS pool, and the paths of their disks.

use serde::{Deserialize, Serialize};

/// A disk or partition in a mirror or raidz.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PoolMember {
    /// As `zpool status -P` shows it: the path, or the GUID of a device that is gone.
    pub name: String,
    /// The path that it has or last had.
    pub path: String,
    /// Such as `mirror-0` or `raidz2-1`.
    pub group: String,
    pub state: MemberState,
    /// `None` if the path identifies no disk.
    pub serial: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MemberState {
    Sound,
    /// ZFS uses it in spite of errors.
    Failing,
    /// Offline, faulted or gone.
    Unused,
    /// The old or the new device of a `zpool replace` that has not ended.
    Replacing,
}

/// Splits `/dev/sdb3`, `/dev/nvme0n1p3` or a link that ends with `-part3` into the disk and the partition's number.
pub fn split_partition(path: &str) -> (&str, Option<u32>) {
    let stem = path.trim_end_matches(|c: char| c.is_ascii_digit());
    let disk = if path.starts_with("/dev/nvme") {
        stem.strip_suffix('p')
    } else if path.starts_with("/dev/sd") || path.starts_with("/dev/vd") {
        Some(stem)
    } else {
        stem.strip_suffix("-part")
    };
    match (disk, path[stem.len()..].parse()) {
        (Some(disk), Ok(number)) => (disk, Some(number)),
        _ => (path, None),
    }
}

pub fn partition_path(disk: &str, number: u32) -> String {
    let is_device = disk.starts_with("/dev/") && !disk.starts_with("/dev/disk/");
    match (is_device, disk.ends_with(|c: char| c.is_ascii_digit())) {
        (true, true) => format!("{disk}p{number}"),
        (true, false) => format!("{disk}{number}"),
        (false, _) => format!("{disk}-part{number}"),
    }
}

/// ZFS puts a whole disk's data into its first partition and shows that, but its commands take only the disk.
pub fn name_for_zpool(member_name: &str) -> &str {
    match split_partition(member_name) {
        (disk, Some(1)) => disk,
        _ => member_name,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_is_split_from_its_disk_and_joined_again() {
        for disk in ["/dev/sdb", "/dev/nvme0n1", "/dev/disk/by-id/nvme-SSD_S1_1", "/dev/disk/by-id/wwn-0x5001"] {
            assert_eq!(split_partition(disk), (disk, None));
            assert_eq!(split_partition(&partition_path(disk, 3)), (disk, Some(3)));
        }
        assert_eq!(name_for_zpool("4332131473906986870"), "4332131473906986870");
    }
}
