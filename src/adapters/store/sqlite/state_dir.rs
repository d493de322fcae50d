//! Checks that the state directory is private and on a local disk. It changes nothing.
//!
//! Locks and writes are unreliable on network file systems, and the lock is what keeps two instances from acting
//! against each other.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use super::error::StoreError;

/// The kernel's names of network file systems.
const NETWORK_FILE_SYSTEMS: [&str; 10] =
    ["nfs", "nfs4", "cifs", "smb3", "ceph", "afs", "fuse.sshfs", "fuse.glusterfs", "fuse.ceph", "fuse.ceph-fuse"];

/// The kernel's list of mounts. It exists only on Linux; elsewhere the check is skipped.
const MOUNTINFO_PATH: &str = "/proc/self/mountinfo";

/// Checks the state directory before the service opens it. It need not exist: it is then created for its owner only.
///
/// # Errors
/// Why the directory is unsuitable, and what to do.
pub fn validate_state_dir(dir: &Path) -> Result<(), StoreError> {
    let existing = dir.ancestors().find(|path| path.exists()).unwrap_or(Path::new("/"));
    validate_dir_is_private_and_local(dir, existing).map_err(|why| StoreError::Directory { dir: dir.into(), why })
}

/// Checks that `dir` is private and on a local disk. `nearest_existing_dir` is `dir` itself or, if that is missing, its
/// nearest existing ancestor.
fn validate_dir_is_private_and_local(dir: &Path, nearest_existing_dir: &Path) -> Result<(), String> {
    if nearest_existing_dir == dir {
        validate_dir_is_private(dir)?;
    }
    let canonical = nearest_existing_dir.canonicalize().map_err(|e| e.to_string())?;
    // If the list of mounts is unreadable, skip the check instead of refusing.
    let mounts = std::fs::read_to_string(MOUNTINFO_PATH).unwrap_or_default();
    match network_file_system_type(&mounts, &canonical) {
        Some(kind) => Err(format!(
            "it is on a network file system ({kind}), whose locks cannot be relied on; name a directory on a local \
             disk"
        )),
        None => Ok(()),
    }
}

fn validate_dir_is_private(dir: &Path) -> Result<(), String> {
    let metadata = std::fs::metadata(dir).map_err(|e| e.to_string())?;
    if !metadata.is_dir() {
        return Err("it is a file; name a directory".into());
    }
    if metadata.permissions().mode() & 0o007 != 0 {
        return Err(format!(
            "every user of this host can read it, and it holds customer data; run: chmod 0700 '{}'",
            dir.display()
        ));
    }
    Ok(())
}

/// The type of the network file system that `dir` is on, or `None` if it is local.
fn network_file_system_type(mountinfo: &str, dir: &Path) -> Option<String> {
    let mut deepest: Option<(PathBuf, &str)> = None;
    for line in mountinfo.lines() {
        // Line format: 36 35 98:0 /root /mount/point options [optional…] - type source options
        let Some((front, back)) = line.split_once(" - ") else { continue };
        let (Some(point), Some(kind)) = (front.split(' ').nth(4), back.split(' ').next()) else { continue };
        let point = PathBuf::from(point.replace("\\040", " "));
        // Of several mounts on the same point, the last one applies.
        let deeper = deepest.as_ref().is_none_or(|(so_far, _)| point.starts_with(so_far));
        if dir.starts_with(&point) && deeper {
            deepest = Some((point, kind));
        }
    }
    deepest.map(|(_, kind)| kind).filter(|kind| NETWORK_FILE_SYSTEMS.contains(kind)).map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SAMPLE_MOUNTINFO: &str = "\
22 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
40 22 0:50 / /srv rw - nfs4 filer:/export rw
41 40 8:2 / /srv/local\\040disk rw - xfs /dev/sdb1 rw
";

    #[test]
    fn a_directory_that_others_may_look_into_is_refused() {
        let dir = tempfile::tempdir().expect("a directory");
        for (mode, fine) in [(0o777, false), (0o755, false), (0o701, false), (0o700, true), (0o2770, true)] {
            std::fs::set_permissions(dir.path(), PermissionsExt::from_mode(mode)).expect("chmod");
            match validate_state_dir(dir.path()) {
                Ok(()) => assert!(fine, "{mode:o}"),
                Err(why) => assert!(!fine && why.to_string().contains("chmod 0700"), "{mode:o}: {why}"),
            }
        }
        assert!(validate_state_dir(&dir.path().join("not/there/yet")).is_ok(), "it will be made");
    }

    #[test]
    fn the_deepest_mount_decides() {
        for (dir, kind) in [
            ("/var/lib/pitlane", None),
            ("/srv/pitlane", Some("nfs4")),
            ("/srv/local disk/pitlane", None),
            ("/srvother", None),
        ] {
            assert_eq!(network_file_system_type(SAMPLE_MOUNTINFO, Path::new(dir)).as_deref(), kind, "{dir}");
        }
        assert_eq!(network_file_system_type("", Path::new("/srv")), None, "nothing told, nothing refused");
    }
}
