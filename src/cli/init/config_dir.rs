//! The configuration directory that `init` writes to. Its files belong to the service's user.

use std::fs;
use std::os::unix::fs::{PermissionsExt, chown};
use std::path::{Path, PathBuf};

use crate::exit::{CliError, CliExit};

/// The system user that the package or `host.sh` creates.
const SERVICE_USER: &str = "pitlane";

#[derive(Clone)]
pub(crate) struct ConfigDir {
    dir: PathBuf,
    /// User and group ID of the service; `None` unless this process runs as root and that user exists.
    owner: Option<(u32, u32)>,
}

impl ConfigDir {
    /// Creates the directory and its `secrets` subdirectory.
    ///
    /// # Errors
    /// The directory cannot be written.
    pub(crate) fn open(dir: &Path) -> Result<Self, CliError> {
        let place = Self { dir: dir.to_owned(), owner: service_uid_gid() };
        place.create_readable_dir(dir)?;

        let secrets = place.path("secrets");
        let made =
            fs::create_dir_all(&secrets).and_then(|()| fs::set_permissions(&secrets, PermissionsExt::from_mode(0o700)));
        made.map_err(|why| place.cannot_write_error(&secrets, &why))?;
        place.chown_to_service(&secrets)?;
        Ok(place)
    }

    /// Wraps an existing directory whose files stay owned by the current user.
    pub(crate) fn for_current_user(dir: &Path) -> Self {
        Self { dir: dir.to_owned(), owner: None }
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.dir.join(name)
    }

    pub(crate) fn has_file(&self, name: &str) -> bool {
        self.path(name).exists()
    }

    /// The text of the file; empty if it does not exist.
    ///
    /// # Errors
    /// The file exists and cannot be read.
    pub(crate) fn read_file_if_present(&self, name: &str) -> Result<String, CliError> {
        let path = self.path(name);
        match pitlane_files::read_text(&path) {
            Err(why) if why.kind() == std::io::ErrorKind::NotFound => Ok(String::new()),
            read => read.map_err(|why| {
                CliError::new(CliExit::Failed, format!("{} cannot be read ({why}); fix or remove it", path.display()))
            }),
        }
    }

    /// # Errors
    /// The file cannot be written.
    pub(crate) fn write_file(&self, name: &str, text: &str, is_secret: bool) -> Result<(), CliError> {
        let path = self.path(name);
        if let Some(parent) = path.parent() {
            self.create_readable_dir(parent)?;
        }

        let mode = if is_secret { 0o600 } else { 0o644 };
        pitlane_files::write_atomically(&path, text, mode, self.owner)
            .map_err(|why| self.cannot_write_error(&path, &why))
    }

    /// # Errors
    /// The file exists and cannot be removed.
    pub(crate) fn remove_file(&self, name: &str) -> Result<(), CliError> {
        let path = self.path(name);
        match fs::remove_file(&path) {
            Err(why) if why.kind() != std::io::ErrorKind::NotFound => Err(self.cannot_write_error(&path, &why)),
            _ => Ok(()),
        }
    }

    /// # Errors
    /// The owner of the file cannot be changed.
    pub(crate) fn chown_to_service(&self, path: &Path) -> Result<(), CliError> {
        let Some((user, group)) = self.owner else { return Ok(()) };
        chown(path, Some(user), Some(group)).map_err(|why| self.cannot_write_error(path, &why))
    }

    /// The service must be able to read it, however strict root's umask is. An existing directory is left as it is.
    fn create_readable_dir(&self, dir: &Path) -> Result<(), CliError> {
        if dir.as_os_str().is_empty() || dir.exists() {
            return Ok(());
        }
        let made = fs::create_dir_all(dir).and_then(|()| fs::set_permissions(dir, PermissionsExt::from_mode(0o755)));
        made.map_err(|why| self.cannot_write_error(dir, &why))
    }

    fn cannot_write_error(&self, path: &Path, why: &std::io::Error) -> CliError {
        let text = format!(
            "{} cannot be written: {why}; run this as root, or write --config DIR/pitlane.yaml",
            path.display()
        );
        CliError::new(CliExit::Usage, text)
    }
}

/// The user and group ID of the service; `None` unless this process runs as root and that user exists.
pub(crate) fn service_uid_gid() -> Option<(u32, u32)> {
    if !is_running_as_root() {
        return None;
    }
    parse_service_uid_gid(&fs::read_to_string("/etc/passwd").ok()?)
}

pub(super) fn is_running_as_root() -> bool {
    fs::metadata("/proc/self").is_ok_and(|me| std::os::unix::fs::MetadataExt::uid(&me) == 0)
}

/// Finds the user and group ID of the service in the text of `/etc/passwd`.
fn parse_service_uid_gid(passwd: &str) -> Option<(u32, u32)> {
    let line = passwd.lines().find_map(|line| line.strip_prefix(SERVICE_USER)?.strip_prefix(':'))?;
    let mut fields = line.split(':').skip(1);
    Some((fields.next()?.parse().ok()?, fields.next()?.parse().ok()?))
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_a_missing_file_is_read_as_empty() {
        let dir = tempfile::tempdir().expect("a directory");
        let config_dir = super::ConfigDir { dir: dir.path().to_owned(), owner: None };
        assert_eq!(config_dir.read_file_if_present("known_hosts").ok(), Some(String::new()));
        std::fs::create_dir(config_dir.path("known_hosts")).expect("our own directory");
        assert!(config_dir.read_file_if_present("known_hosts").is_err());
    }

    #[test]
    fn the_services_user_is_found_by_its_whole_name() {
        let passwd = "root:x:0:0:root:/root:/bin/bash\npitlane-x:x:7:7::/:/bin/sh\npitlane:x:998:997::/var/lib/pitlane:/bin/sh\n";
        assert_eq!(super::parse_service_uid_gid(passwd), Some((998, 997)));
        assert_eq!(super::parse_service_uid_gid("root:x:0:0::/:/bin/sh"), None);
    }
}
