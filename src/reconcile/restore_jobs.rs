//! Reads and starts the jobs of the script `pitlane-restore`, and makes a failback's calls of the API.

use std::collections::BTreeMap;

use pitlane_decide::Cleared;
use pitlane_model::ids::NodeName;
use pitlane_model::observation::ReadPlan;
use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::{NodeRestoreJobs, RestoreCall, RestoreCallAction};
use pitlane_model::seen::{PortError, Seen};
use pitlane_ports::MigrationRequest;
use tracing::warn;

use super::reader::Reads;
use super::{Ports, act};

pub(super) async fn read_restore_jobs(ports: &Ports, plan: &ReadPlan) -> BTreeMap<NodeName, Seen<NodeRestoreJobs>> {
    let Some(script) = &ports.restore else {
        return plan.restore_jobs.iter().map(|node| (node.clone(), missing_key().into())).collect();
    };
    let mut reads = Reads::all_at_once();
    for node in &plan.restore_jobs {
        reads.add(node.clone(), ports.reader().read(node.as_str(), script.read_restore_jobs(node)));
    }
    reads.collect().await
}

/// Makes the calls of a committed decision, in order. If one fails, the next turn sees that the node does not report the
/// job, and sends it again.
pub(crate) async fn make_restore_calls(ports: &Ports, calls: &[Cleared<RestoreCall>]) {
    for call in calls {
        if let Some(Err(error)) = act::run_if_allowed(ports, call.not_after, make_call(ports, &call.action)).await {
            match &call.action {
                RestoreCallAction::Begin(job) => warn!("job {} could not be started on {}: {error}", job.id, job.node),
                RestoreCallAction::Cancel { node, id } => warn!("job {id} could not be cancelled on {node}: {error}"),
                RestoreCallAction::Migrate { guest, to, .. } => {
                    warn!("guest {guest} could not be sent to {to}: {error}")
                }
                RestoreCallAction::CancelMigration { on, .. } => {
                    warn!("a migration could not be cancelled on {on}: {error}")
                }
                RestoreCallAction::StartContainer { guest, .. } => warn!("guest {guest} could not be started: {error}"),
            }
        }
    }
}

async fn make_call(ports: &Ports, action: &RestoreCallAction) -> Result<(), PortError> {
    let script = ports.restore.as_ref().ok_or_else(missing_key);
    match action {
        RestoreCallAction::Begin(job) => script?.begin_restore_job(job).await,
        RestoreCallAction::Cancel { node, id } => script?.cancel_restore_job(node, id).await,
        RestoreCallAction::Migrate { guest, kind, from, to, how } => {
            let request = MigrationRequest {
                guest: *guest,
                kind: *kind,
                from: from.clone(),
                to: to.clone(),
                how: *how,
                avoid: to.clone(),
            };
            ports.pve.migrate(&request).await?;
            Ok(())
        }
        RestoreCallAction::CancelMigration { upid, on, home } => ports.pve.cancel_task(on, upid, Some(home)).await,
        RestoreCallAction::StartContainer { guest, on, home } => {
            ports.pve.start_guest(*guest, GuestKind::Lxc, on, home).await?;
            Ok(())
        }
    }
}

pub(super) fn missing_key() -> PortError {
    PortError::NotConfigured("hand.restore_key is not configured".to_owned())
}
