//! Frees a guest's old cloud-init drive on its original node, because it would make the migration fail. The drive holds
//! no data: Proxmox generates it from the guest's configuration.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::storage_name_of_volume;
use pitlane_model::recovery::{FailbackMigration, Outage, RestoreJob, RestoreJobState, RestoreStep};

use crate::features::recovery::execution::{follow_restore_job, is_script_missing};
use crate::gate::{ClearedActions, is_refusal_final};
use crate::rules::node_jobs::{JobHistory, JobLimits, JobProgress, is_silence_too_long, record_silence};
use crate::view::DecisionView;

pub(super) fn cleanup_job(migration: &RestoreJob, volume: &str, home: &NodeName) -> RestoreJob {
    RestoreJob {
        id: format!("{}-cleanup", migration.id),
        node: home.clone(),
        steps: vec![RestoreStep::FreeOldCloudinit { storage: storage_name_of_volume(volume).to_owned() }],
        ..migration.clone()
    }
}

/// The migration follows however the cleanup ends. A person or a reinstallation may have removed the drive, and
/// otherwise Proxmox refuses the migration while the VM keeps running.
pub(super) fn advance_cleanup(
    migration: &mut FailbackMigration,
    outage: &Outage,
    actions: &mut ClearedActions,
    view: &DecisionView,
) {
    let Some(job) = &migration.cleanup else { return };
    // A pause does not count towards the time after which the cleanup is given up.
    if view.name_of_pausing_person_or_file().is_some() {
        migration.silent_since = None;
        return;
    }

    // Running this job twice does no harm.
    let progress = follow_restore_job(job, JobHistory::Stored, &JobLimits::FAILBACK, view);
    let since = record_silence(&mut migration.silent_since, view.now);
    let has_succeeded = matches!(&progress, JobProgress::Ended(status) if status.state == RestoreJobState::Succeeded);
    let has_ended = matches!(progress, JobProgress::Ended(_))
        || is_script_missing(&job.node, view)
        || is_silence_too_long(since, view.now, &JobLimits::FAILBACK);
    migration.has_cleanup_failed = has_ended && !has_succeeded;

    let mut is_over = migration.is_called_off || has_ended;
    if !is_over && progress.needs_sending() {
        let sent = actions.begin_failback_cleanup(job, &migration.job, outage, view);
        is_over = sent.is_err_and(|refusal| is_refusal_final(&refusal));
    }

    if is_over {
        migration.cleanup = None;
        migration.silent_since = None;
    }
}
