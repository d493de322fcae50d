//! Makes the calls of work that has no case, and reports to the next turn how they have ended.

use std::collections::BTreeSet;

use futures::future::BoxFuture;
use futures::{StreamExt, stream};
use pitlane_decide::{Cleared, ClearedActions};
use pitlane_model::call::{Call, CallAction, CallReport, JobStart};
use pitlane_model::cluster_stop::{StopAction, StopDeadline};
use pitlane_model::locks::MutexExt;
use pitlane_model::observed::GuestKind;
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::RestoreCallAction;
use pitlane_model::seen::PortError;
use pitlane_model::step::StepOutcome;
use pitlane_ports::MigrationRequest;
use tracing::warn;

use super::act::{require_helper, run_and_count};
use super::ceph::require_ceph;
use super::poweroff::hand_over_and_shut_down_node;
use super::restore_jobs::missing_key;
use super::{Ports, Reconciler};

/// One after the other, the shutdowns of a thousand guests would take minutes to send.
const CALLS_AT_ONCE: usize = 32;

impl Reconciler {
    /// The calls of a recovery are made in order, and the others side by side.
    pub(crate) async fn make_calls(&self, ports: &Ports, actions: &ClearedActions) {
        let deadline = self.snapshot.borrow().state.stop_in_force().and_then(|stop| stop.deadline);
        let stop_calls =
            actions.stop_calls.iter().map(|call| make_call(ports, call, perform_stop_action(ports, call, deadline)));
        let mut reports = run_side_by_side(stop_calls.collect()).await;

        for call in &actions.restore_calls {
            reports.push(make_call(ports, call, perform_restore_action(ports, &call.action)).await);
        }

        let job_starts = actions.work_calls.iter().map(|call| make_call(ports, call, start_job(ports, &call.action)));
        reports.extend(run_side_by_side(job_starts.collect()).await);
        *self.call_reports.lock_ignoring_poison() = reports;
    }
}

fn run_side_by_side(calls: Vec<BoxFuture<'_, CallReport>>) -> BoxFuture<'_, Vec<CallReport>> {
    Box::pin(stream::iter(calls).buffer_unordered(CALLS_AT_ONCE).collect())
}

fn make_call<'a>(
    ports: &'a Ports,
    call: &'a Cleared<Call<impl CallAction + Sync>>,
    perform: impl Future<Output = Result<(), PortError>> + Send + 'a,
) -> BoxFuture<'a, CallReport> {
    Box::pin(async move {
        let perform = Box::pin(async { perform.await.map(|()| None) });
        let outcome = run_and_count(ports, call.action.name(), call.not_after, perform).await;
        if let StepOutcome::Failed { trouble } = &outcome {
            warn!("pitlane cannot {}: {trouble}", call.action.describe());
        }
        CallReport { key: call.action.key(), at: call.at, outcome }
    })
}

async fn perform_stop_action(
    ports: &Ports,
    call: &Call<StopAction>,
    deadline: Option<StopDeadline>,
) -> Result<(), PortError> {
    let is_last_moment = deadline.is_some_and(|deadline| call.at >= deadline.last_order_at());
    match &call.action {
        StopAction::DisarmHa { until_boot: false } => require_helper(ports)?.set_ha_armed(OnOff::Off).await,
        StopAction::DisarmHa { until_boot: true } => require_helper(ports)?.disarm_ha_until_boot().await,
        StopAction::ArmHa => require_helper(ports)?.set_ha_armed(OnOff::On).await,
        StopAction::Noout { host, to } => require_ceph(ports)?.set_noout(host, *to, &BTreeSet::new()).await,
        StopAction::EndBackup { node } => require_helper(ports)?.end_backup(node).await,
        StopAction::Shutdown { guest, kind, on } => ports.pve.shut_down_guest(*guest, *kind, on, on).await,
        StopAction::ForceStop { guest, kind, on } => ports.pve.force_guest_off(*guest, *kind, on).await,
        StopAction::Start { guest, kind, on } => ports.pve.start_guest(*guest, *kind, on, on).await,
        // The node would give a guest that it takes over its whole time again, and the guests behind it none.
        StopAction::NodeOff { node } if is_last_moment => ports.pve.shut_down_node(node).await,
        StopAction::NodeOff { node } => hand_over_and_shut_down_node(ports.pve.as_ref(), node).await,
    }
}

async fn perform_restore_action(ports: &Ports, action: &RestoreCallAction) -> Result<(), PortError> {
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

async fn start_job(ports: &Ports, JobStart { node, id, job }: &JobStart) -> Result<(), PortError> {
    require_helper(ports)?.begin_job(node, id, job).await
}
