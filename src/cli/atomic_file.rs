//! Atomic file writes: a file appears completely or not at all.

use std::fs;
use std::io::{self, Write as _};
use std::os::unix::fs::{OpenOptionsExt as _, chown};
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
    if let Some(parent) = path.parent() {
        fs::create_dir_all(parent)?;
    }
    let temporary = path.with_added_extension("new~");
    // Remove a leftover of a killed process; normally there is none.
    let _ = fs::remove_file(&temporary);
    let written = fs::File::options().write(true).create_new(true).mode(mode).open(&temporary).and_then(|mut file| {
        file.write_all(text.as_bytes())?;
        file.sync_all()?;
        if let Some((user, group)) = owner_uid_gid {
            chown(&temporary, Some(user), Some(group))?;
        }
        fs::rename(&temporary, path)
    });
    if written.is_err() {
        let _ = fs::remove_file(&temporary);
    }
    written
}
