//! Starts the store's automatic backups if they are configured, and reports their failures.

use std::sync::Arc;

use pitlane_adapters::store::{BackupDirectory, BackupStatus, run_periodic_backups};
use pitlane_cli::CliError;
use pitlane_config::ClusterConfig;
use pitlane_model::observation::StoreBackupFailure;
use pitlane_reconcile::Reconciler;
use tokio_util::sync::CancellationToken;

use super::{ClusterContext, command_failed_error};
use crate::service::telemetry::BackupMetrics;

/// Starts the backup task, if the configuration names a backup directory.
///
/// # Errors
/// Its metrics cannot be registered, which is a bug.
pub(crate) fn start_backup_task(
    config: &ClusterConfig,
    context: &ClusterContext,
    reconciler: &Arc<Reconciler>,
    stop: &CancellationToken,
) -> Result<(), CliError> {
    let Some(backup) = config.store.backup.clone() else { return Ok(()) };
    let metrics = BackupMetrics::new(&context.metrics.registry()).map_err(|e| command_failed_error("metrics", e))?;
    let clock = context.clock.clone();
    let reconciler = reconciler.clone();
    let mut fails: Option<StoreBackupFailure> = None;
    let on_result = {
        let clock = clock.clone();
        move |result: Result<BackupStatus, String>| match result {
            Ok(BackupStatus { newest, file }) => {
                if let Some(file) = file {
                    tracing::info!("the store was copied to {}", file.display());
                    metrics.count_success();
                }
                metrics.set_newest_backup_time(newest);
                if fails.take().is_some() {
                    reconciler.set_backup_failure(None);
                }
            }
            Err(why) => {
                tracing::error!("the store could not be copied: {why}");
                metrics.count_failure();
                let since = fails.as_ref().map_or_else(|| clock.now(), |fails| fails.since);
                fails = Some(StoreBackupFailure { since, why });
                reconciler.set_backup_failure(fails.clone());
            }
        }
    };
    let copies = BackupDirectory { dir: backup.dir, keep: backup.keep.into() };
    tokio::spawn(run_periodic_backups(copies, backup.every.0, config.state.clone(), clock, on_result, stop.clone()));
    Ok(())
}
