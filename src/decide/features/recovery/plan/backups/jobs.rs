//! Finds the backup jobs that cover a guest. Proxmox's own list of guests without a job is not used, because it treats
//! disabled jobs as coverage.

use pitlane_model::ids::NodeName;
use pitlane_model::message::message;
use pitlane_model::observed::{BackupJob, JobGuests};
use pitlane_model::recovery::{FindingKind, GuestRecoveryInfo, RecoveryFinding};

use super::LostResources;
use crate::features::recovery::plan::facts::RecoveryFacts;

/// Returns the jobs that select the guest. If the API token cannot see a pool, every guest is assumed to be in it.
pub(crate) fn jobs_selecting_guest<'a>(
    recovery_info: &GuestRecoveryInfo,
    facts: &RecoveryFacts<'a>,
) -> Vec<&'a BackupJob> {
    let names = |job: &&BackupJob| match &job.guests {
        JobGuests::Pool(pool) if recovery_info.pool.is_none() => {
            !facts.cluster.privileges.has_privilege("Pool.Audit", &format!("/pool/{pool}"))
        }
        guests => guests.includes(recovery_info.guest, recovery_info.pool.as_deref()),
    };
    facts.cluster.jobs.iter().flatten().filter(names).collect()
}

pub(crate) fn is_job_enabled_on_node(job: &BackupJob, node: &NodeName) -> bool {
    job.enabled && job.node.as_ref().is_none_or(|only| only == node)
}

/// Returns a finding if no suitable backup job covers the guest. If the guest has a good backup (`has_good_backup`), a
/// missing job is not reported, because another program may make the backups.
pub(crate) fn backup_job_finding(
    recovery_info: &GuestRecoveryInfo,
    loss: &LostResources,
    has_good_backup: bool,
    facts: &RecoveryFacts,
) -> Option<RecoveryFinding> {
    let are_jobs_read = facts.cluster.jobs.is_some();
    if !are_jobs_read {
        // Nothing shows that the guest has no job.
        return None;
    }

    let jobs = jobs_selecting_guest(recovery_info, facts);
    let risk = |job: &BackupJob| facts.backup_stores().why_storage_is_lost_with_guest(job.storage.as_deref()?, loss);
    let (safe, at_risk): (Vec<&BackupJob>, Vec<_>) = jobs.iter().partition(|job| risk(job).is_none());
    let taking = |node: &NodeName| safe.iter().find(|job| is_job_enabled_on_node(job, node));

    let finding = |kind, text, remedy: &str| {
        Some(RecoveryFinding { kind, text, remedy: message!("{remedy} in Datacenter, Backup") })
    };
    let red = FindingKind::NoBackupJob;
    let all_nodes = "let the job run on all nodes";

    match (
        taking(&recovery_info.node),
        safe.first(),
        at_risk.iter().find(|job| is_job_enabled_on_node(job, &recovery_info.node)),
    ) {
        (Some(_), ..) if facts.nodes.keys().all(|node| taking(node).is_some()) => None,
        (Some(job), ..) => finding(
            FindingKind::JobBoundToNode,
            format!("backup job {} stops including it when it leaves {}", job.id, recovery_info.node),
            all_nodes,
        ),
        (None, Some(BackupJob { id, enabled: true, node: Some(only), .. }), _) => {
            finding(red, format!("backup job {id} takes only guests on {only}"), all_nodes)
        }
        (None, Some(job), _) => finding(red, format!("backup job {} is disabled", job.id), "enable it"),
        _ if has_good_backup => None,
        (None, None, Some(job)) => finding(
            red,
            format!("backup job {} writes to {}, and {}", job.id, job.storage.as_ref()?, risk(job)?),
            "add a job with a storage elsewhere",
        ),
        (None, None, None) => finding(red, "no backup job includes it".to_owned(), "add it to a job"),
    }
}
