//! Makes a backup of the store whenever one is due, one at a time, on a separate thread.
//!
//! A failure stops nothing; the caller decides who is notified. The service does this itself because a failing systemd
//! timer would notify nobody.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use pitlane_model::time::{Time, age_at};
use pitlane_ports::Clock;
use tokio::sync::oneshot;
use tokio::sync::oneshot::error::RecvError;
use tokio_util::sync::CancellationToken;

use super::backup_directory::BackupDirectory;
use super::error::StoreError;

/// A backup that takes longer is reported as failed. A few hundred MiB take seconds, but a network disk may hang
/// forever.
const BACKUP_TIMEOUT: Duration = Duration::from_secs(600);
const RETRY_DELAY: Duration = Duration::from_secs(600);
/// The longest sleep between checks whether a backup is due, because clocks get adjusted and machines get suspended.
const CHECK_INTERVAL_MAX: Duration = Duration::from_secs(3600);

/// The result of one check for a due backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackupStatus {
    /// When the newest backup was made.
    pub newest: Time,
    /// The backup that was just made, or `None` if none was due.
    pub file: Option<PathBuf>,
}

/// Backs up the store in `state_dir` once per `interval`, until `stop` is cancelled. The result of each check for a due
/// backup is passed to `on_result`.
pub async fn run_periodic_backups(
    backup_dir: BackupDirectory,
    interval: Duration,
    state_dir: PathBuf,
    clock: Arc<dyn Clock>,
    mut on_result: impl FnMut(Result<BackupStatus, String>),
    stop: CancellationToken,
) {
    let mut delay = Duration::ZERO;
    loop {
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(delay) => {}
        }
        let now = clock.now();
        let mut ends = spawn_backup_thread(backup_dir.clone(), interval, state_dir.clone(), now);
        let mut late = false;
        let ended = loop {
            tokio::select! {
                () = stop.cancelled() => return,
                ended = &mut ends => break ended,
                () = tokio::time::sleep(BACKUP_TIMEOUT), if !late => {
                    late = true;
                    let dir = backup_dir.dir.display();
                    let mins = BACKUP_TIMEOUT.as_secs() / 60;
                    on_result(Err(format!("it has not ended within {mins} minutes; does the disk of {dir} answer?")));
                }
            }
        };
        let result = match ended {
            Ok(result) => result.map_err(|error| error.full_message()),
            Err(RecvError { .. }) => Err("its thread could not be started, or ended early".to_owned()),
        };
        delay = match &result {
            Ok(copied) => interval
                .saturating_sub(age_at(clock.now(), copied.newest))
                .clamp(CHECK_INTERVAL_MIN, CHECK_INTERVAL_MAX),
            Err(_) => RETRY_DELAY,
        };
        on_result(result);
    }
}

/// The shortest sleep between checks; prevents a busy loop if the clock is wrong.
const CHECK_INTERVAL_MIN: Duration = Duration::from_secs(1);

/// Runs `back_up_if_due` on a detached thread, so that a hung disk cannot block shutdown. A partial backup is cleaned
/// up by a later run.
fn spawn_backup_thread(
    backup_dir: BackupDirectory,
    interval: Duration,
    state_dir: PathBuf,
    now: Time,
) -> oneshot::Receiver<Result<BackupStatus, StoreError>> {
    let (sender, result) = oneshot::channel();
    let work = move || drop(sender.send(back_up_if_due(&backup_dir, interval, &state_dir, now)));
    // If the thread cannot be spawned, `sender` is dropped and the receiver gets an error.
    drop(std::thread::Builder::new().name("backup".to_owned()).spawn(work));
    result
}

fn back_up_if_due(
    backup_dir: &BackupDirectory,
    interval: Duration,
    state_dir: &Path,
    now: Time,
) -> Result<BackupStatus, StoreError> {
    if let Some(newest) = backup_dir.newest_backup_time(now)?.filter(|newest| age_at(now, *newest) < interval) {
        return Ok(BackupStatus { newest, file: None });
    }
    let (file, _) = backup_dir.back_up_and_rotate(state_dir, now)?;
    Ok(BackupStatus { newest: now, file: Some(file) })
}
