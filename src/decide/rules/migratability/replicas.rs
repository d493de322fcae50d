//! Migration rules for replicated guests. Proxmox migrates a running one only to a target of its replication jobs. It
//! runs the job first, and if that fails, the migration fails.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{Guest, GuestDetail, GuestKind, PowerState, ReplicationJob};
use pitlane_model::wait::{BackupWait, Wait};

use crate::rules::replication::downtime::{NodeDowntime, find_interrupting_downtime};
use crate::rules::targets::MigrationObstacle;
use crate::view::DecisionView;

/// The obstacle for a VM whose replication jobs all fail, so that it cannot migrate. A container has none, because it
/// can still be copied in full to other nodes.
pub(crate) fn failed_replication_obstacle(kind: GuestKind, detail: &GuestDetail) -> Option<MigrationObstacle> {
    let failing = detail.replicas.first().filter(|_| {
        kind == GuestKind::Qemu && !detail.local_disks.is_empty() && detail.replicas.iter().all(|job| job.failed > 0)
    })?;
    let job = &failing.job;
    let why = failing.error.as_ref().map_or_else(String::new, |error| format!(" ({error})"));
    Some(MigrationObstacle::new(
        format!("it is replicated, Proxmox moves it only to its replica, and job {job} fails{why}"),
        format!("fix the job (pvesr schedule-now {job}), or pvesr delete {job}: then its disks are copied"),
    ))
}

/// Returns why replication keeps a running guest from migrating to `node`.
pub(crate) fn why_replication_prevents_migration_to(
    node: &NodeName,
    kind: GuestKind,
    detail: &GuestDetail,
) -> Option<String> {
    if detail.local_disks.is_empty() || detail.replicas.is_empty() {
        return None;
    }

    let to = |fit: fn(&ReplicationJob) -> bool| -> BTreeSet<&NodeName> {
        detail.replicas.iter().filter(|job| fit(job)).filter_map(|job| job.target.as_ref()).collect()
    };
    if is_replication_failing_to(node, detail) {
        return Some("its replication there fails".to_owned());
    }

    let current = to(ReplicationJob::is_enabled_and_synced);
    // Targets with a synced replica are preferred. Without one, any job that has not failed will do.
    let open = if current.is_empty() { to(|job| job.failed == 0) } else { current };
    // A container may go to any node; without a replica there, it is down while its disks are copied.
    let bound = kind == GuestKind::Qemu || detail.is_replicated();
    (bound && !open.contains(node)).then(|| "the guest is not replicated there".to_owned())
}

/// Proxmox binds a running VM to the targets of its jobs even if it has no local disk left. HA overrides that.
pub(super) fn leftover_job_obstacle(
    node: &NodeName,
    guest: &Guest,
    detail: &GuestDetail,
    jobs: &[&ReplicationJob],
) -> Option<MigrationObstacle> {
    let job = &jobs.first()?.job;
    let migrates_live = guest.kind == GuestKind::Qemu && detail.current_power(guest.power) != PowerState::Stopped;
    if !migrates_live || guest.ha || !detail.local_disks.is_empty() {
        return None;
    }

    let is_target = |name: &NodeName| jobs.iter().any(|job| job.target.as_ref() == Some(name));
    // A job to the guest's own node was read before the migration that reversed it.
    if is_target(node) || is_target(&guest.node) {
        return None;
    }

    Some(MigrationObstacle::new(
        format!("Proxmox migrates the guest only to the target of its replication job {job}"),
        format!("it has no local disk, so remove the job and keep its old disks: pvesr delete {job} --keep"),
    ))
}

/// Whether the replication job that a migration to `node` would run first has failed.
pub(crate) fn is_replication_failing_to(node: &NodeName, detail: &GuestDetail) -> bool {
    detail.replicas.iter().any(|job| job.failed > 0 && job.target.as_ref() == Some(node))
}

/// HA may choose a node without a replica. Proxmox then copies the disks whole, which can take hours or fill the pool.
pub(super) fn missing_replica_obstacle(node: &NodeName, detail: &GuestDetail) -> Option<MigrationObstacle> {
    let has_replica =
        detail.replicas.iter().any(|job| job.target.as_ref() == Some(node) && job.is_enabled_and_synced());
    (detail.is_replicated() && !has_replica).then(|| {
        MigrationObstacle::new("it has no replica of the guest's disks", format!("replicate the guest to {node} too"))
    })
}

/// Waits for Proxmox to retry a job that pitlane's own maintenance interrupted, if the guest needs that job to leave
/// `source`. Any replica on a node in service may be needed, for lack of room elsewhere or because HA chooses it.
pub(super) fn wait_for_retry_before_drain(
    source: &NodeName,
    detail: &GuestDetail,
    view: &DecisionView,
) -> Result<(), Wait> {
    wait_for_retry(source, detail, view, |_, downtime| downtime.until.is_some() || !detail.is_replicated())
}

/// Waits for Proxmox to retry the job to `home`, if pitlane's own maintenance interrupted it.
pub(super) fn wait_for_retry_before_return(
    source: &NodeName,
    home: &NodeName,
    detail: &GuestDetail,
    view: &DecisionView,
) -> Result<(), Wait> {
    wait_for_retry(source, detail, view, |job, _| job.target.as_ref() == Some(home))
}

fn wait_for_retry(
    source: &NodeName,
    detail: &GuestDetail,
    view: &DecisionView,
    is_needed: impl Fn(&ReplicationJob, &NodeDowntime) -> bool,
) -> Result<(), Wait> {
    for job in detail.replicas.iter().filter(|job| job.failed > 0) {
        if let Some(downtime) = find_interrupting_downtime(job, source, view.now, view)
            && is_needed(job, &downtime)
        {
            let is_node_back = downtime.until.is_some();
            return Err(
                BackupWait::ReplicationInterrupted { job: job.job.clone(), node: downtime.node, is_node_back }.into()
            );
        }
    }
    Ok(())
}
