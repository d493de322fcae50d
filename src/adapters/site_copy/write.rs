//! Writes a copy so that the process may end at any moment.

use std::fs::{self, File, Permissions};
use std::io::{self, ErrorKind, Write as _};
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::Path;

use pitlane_model::news::{Files, POSTS_DIR};

/// Replaces the whole site at once. `link` points to one of two directories beside it; the other one is written, and then
/// the link is turned.
///
/// # Errors
/// The system's own. The link then still leads to the old site.
pub fn replace(link: &Path, files: &Files) -> io::Result<()> {
    let on_a = fs::read_link(link).is_ok_and(|target| target.extension().is_some_and(|ending| ending == "a"));
    let spare = link.with_extension(if on_a { "b" } else { "a" });
    update(&spare, files)?;
    prune(&spare, "", files)?;
    let new = link.with_extension("new");
    remove_leftover(&new)?;
    symlink(spare.file_name().unwrap_or_default(), &new)?;
    fs::rename(new, link)
}

/// Writes into a directory that is not ours, such as a git clone, and removes nothing. Each file appears whole: posts first,
/// so that none is lost, then new files, so that no link leads nowhere, and the first pages last.
///
/// # Errors
/// The system's own.
pub fn update(dir: &Path, files: &Files) -> io::Result<()> {
    if !dir.exists() {
        make_public(dir)?;
    }
    let differs =
        |path: &String, text: &String| !fs::read(dir.join(path)).is_ok_and(|old| old == text.as_bytes());
    let mut changed: Vec<_> = files.iter().filter(|(path, text)| differs(path, text)).collect();
    changed.sort_by_cached_key(|(path, _)| {
        (!path.starts_with(POSTS_DIR), dir.join(path).exists(), path.ends_with("index.html"))
    });
    let beside = dir.join(".pitlane-new");
    remove_leftover(&beside)?;
    for (path, text) in changed {
        for (end, _) in path.match_indices('/') {
            let parent = dir.join(&path[..end]);
            match fs::symlink_metadata(&parent) {
                Ok(about) if about.is_dir() => {}
                Ok(_) => {
                    return Err(io::Error::other(format!("{} is no directory; remove it", parent.display())));
                }
                Err(_) => make_public(&parent)?,
            }
        }
        let mut file = File::create_new(&beside)?;
        file.write_all(text.as_bytes())?;
        // Ignored: the file systems of USB sticks have no permissions.
        let _ = file.set_permissions(Permissions::from_mode(0o644));
        file.sync_all()?;
        fs::rename(&beside, dir.join(path))?;
    }
    Ok(())
}

/// Keeps a second `pitlane post` out of this directory until the result is dropped. `None` where it cannot be locked.
pub fn lock(dir: &Path) -> Option<File> {
    File::open(dir).ok().filter(|dir| dir.lock().is_ok())
}

/// rsync carries permissions to the web server, and the service's umask would hide everything from it.
fn make_public(dir: &Path) -> io::Result<()> {
    fs::create_dir_all(dir)?;
    // Ignored, as for files.
    let _ = fs::set_permissions(dir, Permissions::from_mode(0o755));
    Ok(())
}

fn remove_leftover(path: &Path) -> io::Result<()> {
    fs::remove_file(path).or_else(|why| if why.kind() == ErrorKind::NotFound { Ok(()) } else { Err(why) })
}

/// Removes the files that are no longer part of the site.
fn prune(dir: &Path, prefix: &str, files: &Files) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        let path = format!("{prefix}{}", entry.file_name().to_string_lossy());
        if entry.file_type()?.is_dir() {
            prune(&entry.path(), &format!("{path}/"), files)?;
        } else if !files.contains_key(&path) {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}
