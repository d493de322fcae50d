//! Who runs the loop of a state directory: the service, or a command while there is no service.
//!
//! Either holds a lock file of its own, and then opens the store, whose lock admits one writer. A command gives way as
//! soon as it sees the service's lock, and the service waits for that. Each takes its own lock before it looks at the
//! other's, so they cannot miss each other. The locks end with their processes, so none is ever stale.

use std::fs::File;
use std::io::{Read as _, Seek as _, Write as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use pitlane_model::ids::NodeName;
use serde::{Deserialize, Serialize};

use super::error::StoreError;
use super::open::{DATABASE_FILE, LOCK_FILE, acquire_lock_file, create_private_file, prepare_state_dir};

const SERVICE_LOCK_FILE: &str = "service.lock";
/// It also holds the [`RunningCommand`], which only the directory's owner and root can read.
const COMMAND_LOCK_FILE: &str = "command.lock";
const RUNNING_COMMAND_BYTES_MAX: u64 = 4096;

/// How long the service waits for a command to give way. The command finishes its turn first, within 20 s.
const GIVE_WAY_WITHIN: Duration = Duration::from_secs(40);
/// Looking at a lock holds it for an instant, so one that seems taken is tried again for this long.
const LOCK_RETRIED_FOR: Duration = Duration::from_millis(300);
const LOCK_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The service's claim. It lasts until it is dropped.
pub struct ServiceClaim {
    _lock: File,
}

/// A command's claim. It lasts until it is dropped.
pub struct CommandClaim {
    lock: File,
    dir: PathBuf,
}

/// How other commands reach the command that runs the loop.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunningCommand {
    pub process: u32,
    pub url: String,
    pub token: String,
    /// The node whose case it advances.
    pub node: Option<NodeName>,
    /// Whether it advances the stop or the start of the whole cluster.
    #[serde(default)]
    pub advances_cluster_stop: bool,
}

/// Who runs the loop.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LoopHolder {
    Nobody,
    Service,
    /// `None` while the command starts or ends its loop.
    Command(Option<RunningCommand>),
}

/// Claims the directory, and blocks until a command that runs the loop has given way.
///
/// # Errors
/// The directory is unusable, another service has it, or the command does not give way.
pub fn claim_for_service(dir: &Path) -> Result<ServiceClaim, StoreError> {
    prepare_state_dir(dir)?;
    let lock = acquire_with_retries(&dir.join(SERVICE_LOCK_FILE)).map_err(|error| match error {
        StoreError::Locked { holder, .. } => StoreError::Locked { file: dir.join(LOCK_FILE), holder },
        other => other,
    })?;
    let began = Instant::now();
    while is_locked(&dir.join(COMMAND_LOCK_FILE)) {
        if began.elapsed() >= GIVE_WAY_WITHIN {
            let process = read_running_command(dir).map(|command| format!(" (process {})", command.process));
            let why = format!("a pitlane command{} does not give it up; end that command", process.unwrap_or_default());
            return Err(StoreError::Directory { dir: dir.into(), why });
        }
        std::thread::sleep(LOCK_POLL_INTERVAL);
    }
    Ok(ServiceClaim { _lock: lock })
}

/// Claims the directory. Returns `None` if the service or another command has it.
///
/// # Errors
/// The directory is unusable.
pub fn claim_for_command(dir: &Path) -> Result<Option<CommandClaim>, StoreError> {
    prepare_state_dir(dir)?;
    if is_service_expected(dir) {
        // An older service has made no lock file, and the command's would make the store look like its own.
        create_private_file(dir, &dir.join(SERVICE_LOCK_FILE))?;
    }
    match acquire_with_retries(&dir.join(COMMAND_LOCK_FILE)) {
        Ok(_) if is_service_running(dir) => Ok(None),
        Ok(lock) => Ok(Some(CommandClaim { lock, dir: dir.into() })),
        Err(StoreError::Locked { .. }) => Ok(None),
        Err(error) => Err(error),
    }
}

impl CommandClaim {
    /// Whether the store is still open for writing.
    pub fn is_store_open(&self) -> bool {
        is_locked(&self.dir.join(LOCK_FILE))
    }

    /// Tells other commands how to reach this one.
    ///
    /// # Errors
    /// The lock file cannot be written.
    pub fn announce(&mut self, command: &RunningCommand) -> Result<(), StoreError> {
        let mut write = || -> std::io::Result<()> {
            self.lock.set_len(0)?;
            self.lock.rewind()?;
            self.lock.write_all(&serde_json::to_vec(command)?)
        };
        write().map_err(|e| StoreError::Directory { dir: self.dir.clone(), why: format!("{COMMAND_LOCK_FILE}: {e}") })
    }
}

impl Drop for CommandClaim {
    fn drop(&mut self) {
        // Nobody reads the content without the lock, so a failure leaves only a token that opens nothing.
        let _ = self.lock.set_len(0);
    }
}

pub fn find_loop_holder(dir: &Path) -> LoopHolder {
    if is_service_running(dir) {
        LoopHolder::Service
    } else if is_locked(&dir.join(COMMAND_LOCK_FILE)) {
        LoopHolder::Command(read_running_command(dir))
    } else {
        LoopHolder::Nobody
    }
}

pub fn is_service_running(dir: &Path) -> bool {
    is_locked(&dir.join(SERVICE_LOCK_FILE))
}

/// Whether a service has ever used the directory, so that its absence is a failure. A store without either lock file
/// is that of an older service.
pub fn is_service_expected(dir: &Path) -> bool {
    let exists = |name: &str| dir.join(name).exists();
    exists(SERVICE_LOCK_FILE) || (exists(DATABASE_FILE) && !exists(COMMAND_LOCK_FILE))
}

/// The place for files called `name` that programs make on this process's behalf. A user other than the directory's
/// owner gets a place of their own, because the service could not replace their files.
pub fn private_subdirectory(dir: &Path, name: &str) -> PathBuf {
    let user = rustix::process::geteuid().as_raw();
    let is_foreign = std::fs::metadata(dir).is_ok_and(|about| about.uid() != user);
    if is_foreign { dir.join(format!("{name}.{user}")) } else { dir.join(name) }
}

fn acquire_with_retries(path: &Path) -> Result<File, StoreError> {
    let began = Instant::now();
    loop {
        match acquire_lock_file(path) {
            Err(StoreError::Locked { .. }) if began.elapsed() < LOCK_RETRIED_FOR => {
                std::thread::sleep(LOCK_POLL_INTERVAL);
            }
            result => return result,
        }
    }
}

fn is_locked(path: &Path) -> bool {
    File::open(path).is_ok_and(|file| matches!(file.try_lock_shared(), Err(std::fs::TryLockError::WouldBlock)))
}

fn read_running_command(dir: &Path) -> Option<RunningCommand> {
    let file = File::open(dir.join(COMMAND_LOCK_FILE)).ok()?;
    serde_json::from_reader(file.take(RUNNING_COMMAND_BYTES_MAX)).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_is_found_by_others_and_gives_way_to_the_service() {
        let dir = tempfile::tempdir().expect("a directory");
        let path = dir.path();
        let mut claim = claim_for_command(path).expect("usable").expect("free");
        assert_eq!(find_loop_holder(path), LoopHolder::Command(None));
        let command = RunningCommand {
            process: 7,
            url: "http://127.0.0.1:1".into(),
            token: "t".into(),
            node: None,
            advances_cluster_stop: false,
        };
        claim.announce(&command).expect("writable");
        assert_eq!(find_loop_holder(path), LoopHolder::Command(Some(command)));
        assert!(claim_for_command(path).expect("usable").is_none());
        assert!(!is_service_expected(path));

        let service = std::thread::scope(|scope| {
            let starting = scope.spawn(|| claim_for_service(path));
            while !is_service_running(path) {
                std::thread::yield_now();
            }
            assert!(!starting.is_finished(), "the service waits for the command");
            drop(claim);
            starting.join().expect("no panic").expect("its turn")
        });
        assert!(claim_for_command(path).expect("usable").is_none());
        assert!(matches!(claim_for_service(path), Err(StoreError::Locked { .. })));
        drop(service);
        assert!(is_service_expected(path));
    }

    #[test]
    fn a_store_without_claims_is_that_of_an_older_service() {
        let dir = tempfile::tempdir().expect("a directory");
        assert!(!is_service_expected(dir.path()));
        std::fs::write(dir.path().join(DATABASE_FILE), "").expect("writable");
        assert!(is_service_expected(dir.path()));
        drop(claim_for_command(dir.path()).expect("usable"));
        assert!(is_service_expected(dir.path()), "also after a command");
    }
}
