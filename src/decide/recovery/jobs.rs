//! Which backup jobs take a guest. Proxmox's own list of guests without a job counts jobs that are switched off.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{BackupJob, JobGuests};
use pitlane_model::recovery::{Finding, FindingKind, Will};

use super::backups::Loss;
use super::facts::Facts;

/// The jobs that name it. Without the right to see a pool, each guest may be in it.
pub fn naming<'a>(will: &Will, facts: &Facts<'a>) -> Vec<&'a BackupJob> {
    let names = |job: &&BackupJob| match &job.guests {
        JobGuests::AllBut(excluded) => !excluded.contains(&will.guest),
        JobGuests::Listed(listed) => listed.contains(&will.guest),
        JobGuests::Pool(pool) => match &will.pool {
            Some(own) => own == pool,
            None => !facts.cluster.privileges.allows("Pool.Audit", &format!("/pool/{pool}")),
        },
    };
    facts.cluster.jobs.iter().flatten().filter(names).collect()
}

pub fn runs_on(job: &BackupJob, node: &NodeName) -> bool {
    job.enabled && job.node.as_ref().is_none_or(|only| only == node)
}

/// `backed_up`: a good backup is listed, so another program may make them.
pub fn finding(will: &Will, loss: &Loss, backed_up: bool, facts: &Facts) -> Option<Finding> {
    facts.cluster.jobs.as_ref()?;
    let jobs = naming(will, facts);
    let risk = |job: &BackupJob| facts.stores().risk(job.storage.as_deref()?, loss);
    let (safe, at_risk): (Vec<&BackupJob>, Vec<_>) = jobs.iter().partition(|job| risk(job).is_none());
    let taking = |node: &NodeName| safe.iter().find(|job| runs_on(job, node));
    let finding = |kind, text, remedy: &str| {
        Some(Finding { kind, text, remedy: format!("{remedy} in Datacenter, Backup") })
    };
    let (red, all_nodes) = (FindingKind::NoBackupJob, "let the job run on all nodes");
    match (taking(&will.node), safe.first(), at_risk.iter().find(|job| runs_on(job, &will.node))) {
        (Some(_), ..) if facts.nodes.keys().all(|node| taking(node).is_some()) => None,
        (Some(job), ..) => finding(
            FindingKind::JobBoundToNode,
            format!("backup job {} loses it when it leaves {}", job.id, will.node),
            all_nodes,
        ),
        (None, Some(BackupJob { id, enabled: true, node: Some(only), .. }), _) => {
            finding(red, format!("backup job {id} takes only guests on {only}"), all_nodes)
        }
        (None, Some(job), _) => {
            finding(red, format!("backup job {} is switched off", job.id), "switch it on")
        }
        _ if backed_up => None,
        (None, None, Some(job)) => finding(
            red,
            format!("backup job {} writes to {}, and {}", job.id, job.storage.as_ref()?, risk(job)?),
            "add a job with a storage elsewhere",
        ),
        (None, None, None) => finding(red, "no backup job takes it".to_owned(), "add it to a job"),
    }
}
