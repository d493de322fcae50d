//! Where `init` writes: the configuration's own directory. Its files belong to the service's user.

use std::fs;
use std::os::unix::fs::{PermissionsExt, chown};
use std::path::{Path, PathBuf};

use crate::exit::{Exit, Stop};
use crate::whole_file;

/// The system user that the package makes.
const USER: &str = "pitlane";

pub struct Place {
    dir: PathBuf,
    /// User and group of the service, if this process may give files away.
    owner: Option<(u32, u32)>,
}

impl Place {
    /// Makes the directory and `secrets` in it.
    ///
    /// # Errors
    /// It cannot be written.
    pub fn open(dir: &Path) -> Result<Self, Stop> {
        let root = fs::metadata("/proc/self").is_ok_and(|me| std::os::unix::fs::MetadataExt::uid(&me) == 0);
        let owner =
            root.then(|| fs::read_to_string("/etc/passwd").ok().and_then(|text| user(&text))).flatten();
        let place = Self { dir: dir.to_owned(), owner };
        let secrets = place.path("secrets");
        let made = fs::create_dir_all(&secrets)
            .and_then(|()| fs::set_permissions(&secrets, PermissionsExt::from_mode(0o700)));
        made.map_err(|why| place.unwritable(&secrets, &why))?;
        place.give(&secrets)?;
        Ok(place)
    }

    /// A directory that is there already, whose files stay with the person.
    pub fn of_a_person(dir: &Path) -> Self {
        Self { dir: dir.to_owned(), owner: None }
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.join(name)
    }

    pub fn has(&self, name: &str) -> bool {
        self.path(name).exists()
    }

    /// # Errors
    /// It cannot be written.
    pub fn write(&self, name: &str, text: &str, secret: bool) -> Result<(), Stop> {
        let path = self.path(name);
        let mode = if secret { 0o600 } else { 0o644 };
        whole_file::write(&path, text, mode, self.owner).map_err(|why| self.unwritable(&path, &why))
    }

    /// # Errors
    /// It is there, and stays there.
    pub fn remove(&self, name: &str) -> Result<(), Stop> {
        let path = self.path(name);
        match fs::remove_file(&path) {
            Err(why) if why.kind() != std::io::ErrorKind::NotFound => Err(self.unwritable(&path, &why)),
            _ => Ok(()),
        }
    }

    /// To the service's user.
    ///
    /// # Errors
    /// The system refuses.
    pub fn give(&self, path: &Path) -> Result<(), Stop> {
        let Some((user, group)) = self.owner else { return Ok(()) };
        chown(path, Some(user), Some(group)).map_err(|why| self.unwritable(path, &why))
    }

    fn unwritable(&self, path: &Path, why: &std::io::Error) -> Stop {
        let text = format!(
            "{} cannot be written: {why}; run this as root, or write --config DIR/pitlane.yaml",
            path.display()
        );
        Stop::new(Exit::Usage, text)
    }
}

/// User and group of the service, from `/etc/passwd`.
fn user(passwd: &str) -> Option<(u32, u32)> {
    let line = passwd.lines().find_map(|line| line.strip_prefix(USER)?.strip_prefix(':'))?;
    let mut fields = line.split(':').skip(1);
    Some((fields.next()?.parse().ok()?, fields.next()?.parse().ok()?))
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_services_user_is_found_by_its_whole_name() {
        let passwd = "root:x:0:0:root:/root:/bin/bash\npitlane-x:x:7:7::/:/bin/sh\npitlane:x:998:997::/var/lib/pitlane:/bin/sh\n";
        assert_eq!(super::user(passwd), Some((998, 997)));
        assert_eq!(super::user("root:x:0:0::/:/bin/sh"), None);
    }
}
