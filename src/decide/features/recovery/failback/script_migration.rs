//! Sends and follows a failback's migration by the script `pitlane-restore`.

use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::recovery::{FailbackMigration, Outage, RestoreJob, RestoreJobState, RestoreJobStatus};
use pitlane_model::time::age_at;
use pitlane_model::wait::Wait;

use super::automatic::{MigrationEnd, is_running_at_home};
use super::stopped_guests::{POWER_STATE_LAG, is_power_state_in_doubt};
use crate::features::recovery::execution::{
    JOB_NOT_ACCEPTED, RestoreJobProgress, begin_or_cancel_job, describe_forgotten_job, follow_restore_job,
};
use crate::features::recovery::plan::RecoveryFacts;
use crate::gate::{ClearedActions, Intent, ScriptPurpose, check_intent, is_refusal_final};
use crate::rules::node_jobs::{JobHistory, JobLimits, JobProgress, UnlistedJob, is_silence_too_long, record_silence};

pub(super) fn send_job_if_due(outage: &Outage, actions: &mut ClearedActions, facts: &RecoveryFacts) {
    let Some(migration) = &outage.failback.current else { return };
    if migration.via_api.is_some() || migration.cleanup.is_some() || !follow_migration(migration, facts).needs_sending()
    {
        return;
    }
    if migration.is_called_off {
        // An earlier call may still arrive.
        actions.cancel_restore_job(&migration.job, facts.view);
    } else {
        begin_or_cancel_job(&migration.job, ScriptPurpose::Failback(outage), actions, facts.view);
    }
}

pub(super) fn follow_migration<'a>(migration: &FailbackMigration, facts: &RecoveryFacts<'a>) -> RestoreJobProgress<'a> {
    let history = JobHistory::from_listing(migration.was_job_listed);
    follow_restore_job(&migration.job, history, &JobLimits::FAILBACK, facts.view)
}

pub(super) fn track_migration(
    migration: &mut FailbackMigration,
    outage: &Outage,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
) -> Option<MigrationEnd> {
    let refusal = find_refusal_of_stored_migration(outage, facts);
    let is_paused = facts.view.name_of_pausing_person_or_file().is_some();
    let now = facts.view.now;
    let job = migration.job.clone();
    let runs_at_home = is_running_at_home(job.guest, outage, cluster);

    let progress = follow_migration(migration, facts);
    if progress.is_listed() && !migration.was_job_listed {
        migration.was_job_listed = true;
        migration.silent_since = None;
    }

    if matches!(&progress, JobProgress::Ended(status) if is_power_state_in_doubt(&job, status, runs_at_home)) {
        // What is awaited here is the node's next report of the guest.
        let since = record_silence(&mut migration.silent_since, now);
        if age_at(now, since) < POWER_STATE_LAG {
            return None;
        }
    }

    let why_silent = match &progress {
        JobProgress::Unread(why) => Some(why.to_string()),
        _ if progress.needs_sending() && !is_paused => Some(JOB_NOT_ACCEPTED.to_owned()),
        _ => None,
    };
    match (progress, why_silent) {
        (JobProgress::Ended(status), _) => {
            Some(describe_migration_failure(&job, status, refusal).map_or(MigrationEnd::Arrived, MigrationEnd::Failed))
        }
        (JobProgress::Unlisted(UnlistedJob::Forgotten), _) => {
            let why = describe_forgotten_job(&job);
            Some(MigrationEnd::Unknown { cause: format!("{why}; look at that node's tasks"), why })
        }
        (progress, Some(detail)) => {
            let since = record_silence(&mut migration.silent_since, now);
            if !is_silence_too_long(since, now, &JobLimits::FAILBACK) {
                return None;
            }
            if progress.needs_sending()
                && let Some(refusal) = refusal
            {
                return Some(MigrationEnd::Unknown { why: refusal.to_string(), cause: refusal.to_string() });
            }
            let why = format!("pitlane-restore does not answer on {}", job.node);
            Some(MigrationEnd::Unknown { cause: format!("{why} ({detail}); look at that node's tasks"), why })
        }
        (_, None) => {
            migration.silent_since = None;
            None
        }
    }
}

fn find_refusal_of_stored_migration(outage: &Outage, facts: &RecoveryFacts) -> Option<Wait> {
    let migration = outage.failback.current.as_ref().filter(|migration| !migration.is_called_off)?;
    check_intent(&Intent::of_restore_job(&migration.job, ScriptPurpose::Failback(outage)), facts.view).err()
}

fn describe_migration_failure(job: &RestoreJob, status: &RestoreJobStatus, refusal: Option<Wait>) -> Option<String> {
    match status.state {
        RestoreJobState::Running | RestoreJobState::Succeeded => None,
        RestoreJobState::Cancelled => Some(match refusal.filter(is_refusal_final) {
            Some(refusal) => refusal.to_string(),
            None => "its migration was called off".to_owned(),
        }),
        RestoreJobState::Failed | RestoreJobState::Lost => {
            Some(status.reason.clone().unwrap_or_else(|| format!("its job on {} ended without a result", job.node)))
        }
    }
}
