//! Atomic file writes: a file appears completely or not at all.

use std::fs;
use std::io::{self, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, fchown};
use std::path::Path;

/// Writes a temporary file and renames it to `path`, so that a full disk leaves no partial file and a symlink is
/// replaced, not followed. `owner` is the user and group ID for the file.
///
/// # Errors
/// Any I/O error; the previous file is then unchanged.
pub(crate) fn write_atomically(
    path: &Path,
    text: &str,
    mode: u32,
    owner_uid_gid: Option<(u32, u32)>,
) -> io::Result<()> {
    write_and_rename(path, text, mode, |file| match owner_uid_gid {
        Some((user, group)) => fchown(file, Some(user), Some(group)),
        None => Ok(()),
    })
}

/// Replaces the text of a file that belongs to somebody else: its owner and mode stay, and so does a symlink to it.
///
/// # Errors
/// As for [`write_atomically`].
pub(crate) fn replace_text_atomically(path: &Path, text: &str) -> io::Result<()> {
    let path = path.canonicalize()?;
    let before = fs::metadata(&path)?;
    write_and_rename(&path, text, 0o600, |file| {
        fchown(file, Some(before.uid()), Some(before.gid()))?;
        file.set_permissions(before.permissions())
    })
}

fn write_and_rename(
    path: &Path,
    text: &str,
    mode: u32,
    set_access: impl Fn(&fs::File) -> io::Result<()>,
) -> io::Result<()> {
    if let Some(parent) = path.parent() {
        fs::create_dir_all(parent)?;
    }
    let temporary = path.with_added_extension("new~");
    // Remove a leftover of a killed process; normally there is none.
    let _ = fs::remove_file(&temporary);
    let written = fs::File::options().write(true).create_new(true).mode(mode).open(&temporary).and_then(|mut file| {
        file.write_all(text.as_bytes())?;
        file.sync_all()?;
        set_access(&file)?;
        fs::rename(&temporary, path)
    });
    if written.is_err() {
        let _ = fs::remove_file(&temporary);
    }
    written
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
}
