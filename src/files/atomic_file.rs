//! Atomic file writes: a file appears completely or not at all.

use std::fs;
use std::io::{self, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, fchown};
use std::path::Path;

/// Writes a temporary file and renames it to `path`, so that a full disk leaves no partial file and a symlink is
/// replaced, not followed. The file has `mode` from the start, less the umask. Missing directories are created.
///
/// # Errors
/// Any I/O error; the previous file is then unchanged.
pub fn write_atomically(
    path: &Path,
    content: impl AsRef<[u8]>,
    mode: u32,
    owner_uid_gid: Option<(u32, u32)>,
) -> io::Result<()> {
    write_and_rename(path, content.as_ref(), mode, |file| match owner_uid_gid {
        Some((user, group)) => fchown(file, Some(user), Some(group)),
        None => Ok(()),
    })
}

/// Replaces the text of a file that belongs to somebody else: its owner and mode stay, and so does a symlink to it.
///
/// # Errors
/// As for [`write_atomically`].
pub fn replace_text_atomically(path: &Path, text: &str) -> io::Result<()> {
    let path = path.canonicalize()?;
    let before = fs::metadata(&path)?;
    write_and_rename(&path, text.as_bytes(), 0o600, |file| {
        fchown(file, Some(before.uid()), Some(before.gid()))?;
        file.set_permissions(before.permissions())
    })
}

fn write_and_rename(
    path: &Path,
    content: &[u8],
    mode: u32,
    set_access: impl Fn(&fs::File) -> io::Result<()>,
) -> io::Result<()> {
    let dir = path.parent().unwrap_or(path);
    fs::create_dir_all(dir)?;

    // With `tempfile_in`, an error would name the temporary file, which means nothing to the user.
    let create = |temporary: &Path| fs::File::options().write(true).create_new(true).mode(mode).open(temporary);
    let temporary = tempfile::Builder::new().prefix(".pitlane-").make_in(dir, create)?;

    let mut file = temporary.as_file();
    file.write_all(content)?;
    file.sync_all()?;
    set_access(file)?;
    temporary.persist(path)?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{PermissionsExt as _, symlink};

    use super::*;

    #[test]
    fn a_replaced_text_keeps_its_mode_and_its_link() {
        let dir = tempfile::tempdir().expect("a directory");
        let file = dir.path().join("file");
        let link = dir.path().join("link");
        write_atomically(&file, "old", 0o600, None).expect("ours");
        fs::set_permissions(&file, fs::Permissions::from_mode(0o664)).expect("ours");
        symlink(&file, &link).expect("ours");

        replace_text_atomically(&link, "new").expect("ours");

        assert!(link.is_symlink());
        assert_eq!(fs::read_to_string(&file).expect("ours"), "new");
        assert_eq!(fs::metadata(&file).expect("ours").mode() & 0o777, 0o664);
    }

    #[test]
    fn a_written_file_has_its_mode_and_takes_the_place_of_a_link() {
        let dir = tempfile::tempdir().expect("a directory");
        let file = dir.path().join("new/file");
        let link = dir.path().join("link");
        write_atomically(&file, "old", 0o700, None).expect("ours");
        symlink(&file, &link).expect("ours");

        write_atomically(&link, "new", 0o600, None).expect("ours");

        assert_eq!(fs::read_to_string(&file).expect("ours"), "old");
        assert_eq!(fs::metadata(&file).expect("ours").mode() & 0o777, 0o700);
        assert_eq!(fs::symlink_metadata(&link).expect("ours").mode(), 0o100_600);
    }

    #[test]
    fn a_failed_write_leaves_no_temporary_file() {
        let dir = tempfile::tempdir().expect("a directory");
        let occupied = dir.path().join("occupied");
        fs::create_dir(&occupied).expect("ours");

        let error = write_atomically(&occupied, "text", 0o600, None).expect_err("a directory is in the way");

        assert_eq!(error.kind(), io::ErrorKind::IsADirectory);
        assert_eq!(fs::read_dir(dir.path()).expect("ours").count(), 1);
    }
}
