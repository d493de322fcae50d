//! Executes the steps of a committed decision. A failed step does not fail the turn. The next observation shows what
//! remains to be done, and the record of earlier attempts determines when the step is retried.

use std::time::Duration;

use futures::future::BoxFuture;
use pitlane_decide::Cleared;
use pitlane_model::ids::TicketRef;
use pitlane_model::seen::PortError;
use pitlane_model::step::{Step, StepAction, StepOutcome};
use pitlane_model::time::Time;
use pitlane_ports::{HelperPort, MigrationRequest, SilenceSelector};
use tracing::{Instrument, info, info_span, warn};

use super::ceph::require_ceph;
use super::{Ports, lease};

/// The timeout of one step. It is longer than the deadline of any adapter. It also allows for two timeouts of Proxmox's
/// own proxy, which gives up after 30 s.
const ACTION_TIMEOUT: Duration = Duration::from_secs(75);

/// Executes the steps one at a time, in order. Returns those that have succeeded.
pub(crate) async fn execute_steps<'a>(ports: &Ports, steps: &'a [Cleared<Step>]) -> Vec<&'a Step> {
    let mut successful = Vec::new();
    for step in steps {
        let span = info_span!("step", case.id = %step.case, step.id = %step.id);
        let perform = Box::pin(perform_step_action(ports, step));
        let outcome = run_and_count(ports, step.action.name(), step.not_after, perform).instrument(span).await;
        if let StepOutcome::Failed { trouble: error } = &outcome {
            warn!(case.id = %step.case, step.id = %step.id, "{} failed: {error}", step.id);
        }
        if let Err(error) = ports.store.record_step_outcome(&step.id, ports.clock.now(), &outcome).await {
            // The stored outcome of the step stays `Owed`. The next turn observes whether the step took effect.
            warn!(step.id = %step.id, "the outcome of {} could not be recorded: {error}", step.id);
        } else if matches!(outcome, StepOutcome::Done { .. }) {
            successful.push(&**step);
        }
    }
    successful
}

/// Ends silences that pitlane created but that no case has recorded as a debt. If ending one fails, it is tried again
/// when the silence is next observed.
pub(crate) async fn end_leaked_silences(ports: &Ports, silence_ids: &[Cleared<String>]) {
    let Some(alarms) = &ports.alarms else { return };
    for id in silence_ids.iter().map(|id| id.as_str()) {
        if super::observe::has_kill_file(ports).await || !lease::may_start_action(&*ports.lease) {
            return;
        }
        let which = SilenceSelector::Id(id.to_owned());
        match lease::run_within_lease(&*ports.lease, ACTION_TIMEOUT, alarms.end_silence(&which)).await {
            Ok(Ok(())) => info!(silence.id = %id, "pitlane's silence {id} belonged to no case and was expired"),
            Ok(Err(error)) => {
                warn!(silence.id = %id, "silence {id}, which belongs to no case, could not be expired: {error}")
            }
            Err(late) => {
                warn!(silence.id = %id, "silence {id}, which belongs to no case, could not be expired: {late}")
            }
        }
    }
}

/// Runs a step or a call, and counts its outcome under `name`.
pub(crate) async fn run_and_count(
    ports: &Ports,
    name: &'static str,
    not_after: Time,
    action: BoxFuture<'_, Result<Option<TicketRef>, PortError>>,
) -> StepOutcome {
    let outcome = match run_if_allowed(ports, not_after, action).await {
        None => StepOutcome::Expired,
        Some(Ok(ticket)) => StepOutcome::Done { ticket },
        Some(Err(error)) => StepOutcome::Failed { trouble: error },
    };
    ports.meter.record_step(name, &outcome);
    outcome
}

/// Runs an action that changes the cluster. Returns `None` without starting it if it is too late, a kill file exists or
/// the lease is gone. These are checked before every action, so that the kill switch stops the very next one.
pub(crate) async fn run_if_allowed<T>(
    ports: &Ports,
    not_after: Time,
    action: impl Future<Output = Result<T, PortError>>,
) -> Option<Result<T, PortError>> {
    super::clock_check::correct_clock_if_jumped(ports).await;
    let late = ports.clock.now() > not_after;
    if late || super::observe::has_kill_file(ports).await || !lease::may_start_action(&*ports.lease) {
        return None;
    }
    Some(lease::run_within_lease(&*ports.lease, ACTION_TIMEOUT, action).await.flatten())
}

async fn perform_step_action(ports: &Ports, step: &Cleared<Step>) -> Result<Option<TicketRef>, PortError> {
    let no_alertmanager = || PortError::NotConfigured("no Alertmanager is configured".to_owned());
    let avoid = &step.node;
    match &step.action {
        StepAction::FailMgr { mgr } => require_ceph(ports)?.fail_mgr(mgr, &[avoid.clone()].into()).await?,
        StepAction::Maintenance { node, to, via_api } => {
            super::maintenance::switch_maintenance(ports, node, *to, *via_api).await?;
        }
        StepAction::Noout { host, to } => require_ceph(ports)?.set_noout(host, *to, &[avoid.clone()].into()).await?,
        StepAction::Migrate { guest, kind, from, to, how, .. } => {
            let order = MigrationRequest {
                guest: *guest,
                kind: *kind,
                from: from.clone(),
                to: to.clone(),
                how: *how,
                avoid: avoid.clone(),
            };
            ports.pve.migrate(&order).await?;
        }
        StepAction::CancelTask { upid, on, .. } => ports.pve.cancel_task(on, upid, Some(avoid)).await?,
        StepAction::Start { guest, kind, on } => ports.pve.start_guest(*guest, *kind, on, avoid).await?,
        StepAction::Shutdown { guest, kind, on } => ports.pve.shut_down_guest(*guest, *kind, on, avoid).await?,
        StepAction::Locate { node, target, to } => match &ports.bmc {
            Some(bmc) => bmc.set_locate_led(node, target, *to).await?,
            None => return Err(PortError::NotConfigured("no BMC is configured".to_owned())),
        },
        StepAction::Silence { silence, until } => {
            ports.alarms.as_ref().ok_or_else(no_alertmanager)?.set_silence(silence, *until).await?;
        }
        StepAction::EndSilence { silence } => {
            let which = SilenceSelector::Mark(silence.mark.clone());
            ports.alarms.as_ref().ok_or_else(no_alertmanager)?.end_silence(&which).await?;
        }
        StepAction::BeginJob { node, id, job } => require_helper(ports)?.begin_job(node, id, job).await?,
        StepAction::OpenWorkOrder { order } => {
            return ports.tickets.open_work_order(&step.id, step.case, order).await.map(Some);
        }
        StepAction::ReopenWorkOrder { text, .. } => ports.tickets.reopen_work_order(&step.id, step.case, text).await?,
        StepAction::Comment { text } => ports.tickets.add_comment(&step.id, step.case, text).await?,
        StepAction::CloseWorkOrder { text } => ports.tickets.close_work_order(&step.id, step.case, text).await?,
    }
    Ok(None)
}

pub(crate) fn require_helper(ports: &Ports) -> Result<&dyn HelperPort, PortError> {
    ports.helper.as_deref().ok_or_else(|| PortError::NotConfigured("the root helper is not configured".to_owned()))
}
