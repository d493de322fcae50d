//! Writes a copy of the status page in a way that survives a crash at any moment.

use std::fs::{self, File, Permissions};
use std::io::{self, ErrorKind, Write as _};
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::Path;

use pitlane_model::status_page::{POSTS_DIR, StatusPageFiles};

/// Replaces the whole status page atomically. The symlink `link` points to one of two sibling directories; this writes
/// the other one and then switches the link.
///
/// # Errors
/// Any I/O error. The link then still points to the old pages.
pub fn replace_linked_directory_atomically(link: &Path, files: &StatusPageFiles) -> io::Result<()> {
    let on_a = fs::read_link(link).is_ok_and(|target| target.extension().is_some_and(|ending| ending == "a"));
    let spare = link.with_extension(if on_a { "b" } else { "a" });
    write_changed_files(&spare, files)?;
    remove_stale_files(&spare, "", files)?;
    let new = link.with_extension("new");
    remove_file_if_exists(&new)?;
    symlink(spare.file_name().unwrap_or_default(), &new)?;
    fs::rename(new, link)
}

/// Writes into a directory that pitlane does not own, such as a git clone, and removes nothing. Each file is written
/// atomically. Announcements come first, so that none is lost. New files follow, so that no link is broken, and the
/// index pages come last.
///
/// # Errors
/// Any I/O error.
pub fn write_changed_files(dir: &Path, files: &StatusPageFiles) -> io::Result<()> {
    if !dir.exists() {
        create_public_dir(dir)?;
    }
    let differs = |path: &String, text: &String| !fs::read(dir.join(path)).is_ok_and(|old| old == text.as_bytes());
    let mut changed: Vec<_> = files.iter().filter(|(path, text)| differs(path, text)).collect();
    changed.sort_by_cached_key(|(path, _)| {
        (!path.starts_with(POSTS_DIR), dir.join(path).exists(), path.ends_with("index.html"))
    });
    let temp_path = dir.join(".pitlane-new");
    remove_file_if_exists(&temp_path)?;
    for (path, text) in changed {
        for (end, _) in path.match_indices('/') {
            let parent = dir.join(&path[..end]);
            match fs::symlink_metadata(&parent) {
                Ok(metadata) if metadata.is_dir() => {}
                Ok(_) => {
                    return Err(io::Error::other(format!("{} is no directory; remove it", parent.display())));
                }
                Err(_) => create_public_dir(&parent)?,
            }
        }
        let mut file = File::create_new(&temp_path)?;
        file.write_all(text.as_bytes())?;
        // Ignore errors: the file systems of USB sticks have no permissions.
        let _ = file.set_permissions(Permissions::from_mode(0o644));
        file.sync_all()?;
        fs::rename(&temp_path, dir.join(path))?;
    }
    Ok(())
}

/// Locks the directory against a second `pitlane post` until the result is dropped. Returns `None` if it cannot be
/// locked.
pub fn lock_directory(dir: &Path) -> Option<File> {
    File::open(dir).ok().filter(|dir| dir.lock().is_ok())
}

/// Creates a directory that everyone can read. rsync copies the permissions to the web server. With the permissions
/// from pitlane's umask, the web server could not read the directory.
fn create_public_dir(dir: &Path) -> io::Result<()> {
    fs::create_dir_all(dir)?;
    // Ignore errors: some file systems have no permissions.
    let _ = fs::set_permissions(dir, Permissions::from_mode(0o755));
    Ok(())
}

fn remove_file_if_exists(path: &Path) -> io::Result<()> {
    fs::remove_file(path).or_else(|why| if why.kind() == ErrorKind::NotFound { Ok(()) } else { Err(why) })
}

/// Recursively removes the files that are not in `files`.
fn remove_stale_files(dir: &Path, prefix: &str, files: &StatusPageFiles) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        let path = format!("{prefix}{}", entry.file_name().to_string_lossy());
        if entry.file_type()?.is_dir() {
            remove_stale_files(&entry.path(), &format!("{path}/"), files)?;
        } else if !files.contains_key(&path) {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}
