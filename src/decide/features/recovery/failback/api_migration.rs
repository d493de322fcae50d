//! Requests and follows a failback's migration through Proxmox's API, which passes that of an HA guest on to HA. As in
//! a drain, the source node's tasks and the guest's location show the result.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestKind, PowerState};
use pitlane_model::recovery::{FailbackMigration, Outage, RestoreCallAction};
use pitlane_model::seen::PortError;
use pitlane_model::step::StepOutcome;
use pitlane_model::time::{Time, is_within_last};
use pitlane_model::wait::{DrainWait, HaWait, Wait};

use super::automatic::MigrationEnd;
use super::stopped_guests::{POWER_STATE_LAG, was_guest_stopped, was_stopped_by_owner};
use crate::gate::{ClearedActions, is_refusal_final};
use crate::rules::ha::{commands_to_clear_ha_error, ha_lets_guest_stay};
use crate::rules::migratability::failback_method;
use crate::rules::migration_tasks::migration_tasks;
use crate::rules::node_jobs::{JobLimits, is_silence_too_long, record_silence};
use crate::view::DecisionView;

/// How long a request or a start may take to show. HA needs several cycles of 10 s for either.
const SHOWS_WITHIN: Duration = Duration::from_secs(60);

pub(super) fn advance_api_migration(
    migration: &mut FailbackMigration,
    outage: &Outage,
    actions: &mut ClearedActions,
    view: &DecisionView,
) -> Option<MigrationEnd> {
    let requested_at = migration.via_api.as_ref()?.last_migration_at;
    let progress = match requested_at {
        Some(at) => track_request(migration, at, outage, actions, view),
        None => request_migration(migration, outage, actions, view),
    };

    match progress {
        Ok(end) => end,
        Err(wait) if is_refusal_final(&wait) => Some(MigrationEnd::Failed(wait.to_string())),
        Err(wait) => {
            let since = record_silence(&mut migration.silent_since, view.now);
            if !is_silence_too_long(since, view.now, &JobLimits::FAILBACK) {
                None
            } else if requested_at.is_some() {
                let cause = format!("{wait}; look at the tasks of {}", migration.job.node);
                Some(MigrationEnd::Unknown { why: wait.to_string(), cause })
            } else {
                Some(MigrationEnd::Failed(wait.to_string()))
            }
        }
    }
}

/// Only the turn after a request is told how it has ended.
pub(super) fn store_request_error(migration: &mut FailbackMigration, view: &DecisionView) {
    let Some(requests) = &mut migration.via_api else { return };
    let key = RestoreCallAction::migration_key(migration.job.guest);
    for report in &view.seen.call_reports {
        if let StepOutcome::Failed { trouble } = &report.outcome
            && report.key == key
            && Some(report.at) == requests.last_migration_at
        {
            requests.migration_error = Some(trouble.clone());
        }
    }
}

fn request_migration(
    migration: &mut FailbackMigration,
    outage: &Outage,
    actions: &mut ClearedActions,
    view: &DecisionView,
) -> Result<Option<MigrationEnd>, Wait> {
    let fail = |cause: String| Ok(Some(MigrationEnd::Failed(cause)));
    if migration.is_called_off {
        return fail("its migration was called off".to_owned());
    }
    // A pause does not count towards the time after which the migration is given up.
    if view.name_of_pausing_person_or_file().is_some() {
        migration.silent_since = None;
        return Ok(None);
    }

    let id = migration.job.guest;
    let home = &outage.node;
    let guest = view.listed_guest(id)?;
    if guest.node != migration.job.node {
        return fail(format!("it has moved to {} meanwhile", guest.node));
    }
    if migration_tasks(id, &guest.node, view.now, view)?.running.is_some() {
        return Err(DrainWait::GuestMoving { guest: id }.into());
    }
    if guest.ha
        && let Some(why) = why_ha_would_not_migrate(id, guest.kind, home, view)?
    {
        return fail(why);
    }

    let detail = view.guest_detail(id)?;
    // The gate counts the memory of the stored job.
    if (detail.current_power(guest.power) == PowerState::Stopped) != was_guest_stopped(&migration.job) {
        return fail("it was started or stopped meanwhile".to_owned());
    }
    let how = match failback_method(id, guest, detail, home, home, view)? {
        Ok(how) => how,
        Err(obstacle) => return fail(obstacle.why),
    };

    actions.request_failback_migration(&migration.job, how, outage, view)?;
    let requests = migration.via_api.get_or_insert_default();
    requests.migration_count += 1;
    requests.last_migration_at = Some(view.now);
    requests.migration_error = None;
    migration.silent_since = None;
    Ok(None)
}

fn why_ha_would_not_migrate(
    id: GuestId,
    kind: GuestKind,
    home: &NodeName,
    view: &DecisionView,
) -> Result<Option<String>, Wait> {
    ensure_ha_is_not_moving(id, view)?;
    let ha = view.ha_status()?;
    let services: Vec<_> = view.node_capabilities(home, home)?.stopped_ha_services().map(str::to_owned).collect();
    Ok(if let Some(commands) = commands_to_clear_ha_error(id, kind, ha) {
        Some(format!("HA has it in state error, which an operator has to clear: {commands}"))
    } else if !services.is_empty() {
        Some(HaWait::HaServicesStopped { node: home.clone(), services }.to_string())
    } else if !ha_lets_guest_stay(id, home, view.cluster()?, ha, view.ha_rules()?) {
        Some(format!("HA would not leave it on {home}"))
    } else {
        None
    })
}

fn ensure_ha_is_not_moving(id: GuestId, view: &DecisionView) -> Result<(), Wait> {
    let service = view.ha_status()?.services.get(&id);
    if service.is_some_and(|service| service.command || service.target.is_some()) {
        return Err(HaWait::HaStuck { guest: id, why: None }.into());
    }
    Ok(())
}

fn track_request(
    migration: &mut FailbackMigration,
    requested_at: Time,
    outage: &Outage,
    actions: &mut ClearedActions,
    view: &DecisionView,
) -> Result<Option<MigrationEnd>, Wait> {
    let id = migration.job.guest;
    let source = migration.job.node.clone();
    let guest = view.listed_guest(id)?;
    let tasks = migration_tasks(id, &source, requested_at, view)?;
    let requests = migration.via_api.clone().unwrap_or_default();

    if tasks.is_in_progress(requested_at, None, view.now) {
        migration.silent_since = None;
        return Ok(None);
    }
    if guest.ha {
        ensure_ha_is_not_moving(id, view)?;
    }

    let end = if guest.node == outage.node {
        MigrationEnd::Arrived
    } else if let Some((failed_at, cause)) = tasks.failure_time_and_reason_since(requested_at, None) {
        // The guest may still be listed with its power state from before the failure.
        if is_within_last(view.now, failed_at, POWER_STATE_LAG) {
            return Ok(None);
        }
        start_container_if_left_stopped(migration, &outage.node, actions, view)?;
        MigrationEnd::Failed(cause.to_owned())
    } else if let Some(PortError::Refused(why)) = &requests.migration_error {
        MigrationEnd::Failed(format!("Proxmox refuses the migration: {why}"))
    } else if is_within_last(view.now, requested_at, SHOWS_WITHIN) {
        return Ok(None);
    } else if tasks.has_succeeded_since(requested_at) {
        MigrationEnd::Failed(format!("it is on {} after its migration", guest.node))
    } else if requests.migration_count < view.rules.limits.migration_tries_max {
        // The request was lost, or the process ended before it was sent.
        return request_migration(migration, outage, actions, view);
    } else if let Some(error) = &requests.migration_error {
        MigrationEnd::Failed(format!("Proxmox has started no migration: {error}"))
    } else {
        MigrationEnd::Failed(format!("Proxmox has started no migration; see the tasks of {source}"))
    };

    if guest.power != PowerState::Running && !was_guest_stopped(&migration.job) {
        // A guest that is still stopped when the migration ends is reported as down.
        let since = record_silence(&mut migration.silent_since, view.now);
        if is_within_last(view.now, since, SHOWS_WITHIN) {
            return Ok(None);
        }
    }
    Ok(Some(end))
}

/// Proxmox shuts a container down first, and does not start it again if the migration fails. HA starts its own.
fn start_container_if_left_stopped(
    migration: &mut FailbackMigration,
    home: &NodeName,
    actions: &mut ClearedActions,
    view: &DecisionView,
) -> Result<(), Wait> {
    let job = &migration.job;
    let guest = view.listed_guest(job.guest)?;
    let was_restarted = job.kind == GuestKind::Lxc && !guest.ha && !was_guest_stopped(job);
    let is_left_stopped = guest.node == job.node && guest.power == PowerState::Stopped && guest.lock.is_none();
    if !was_restarted || !is_left_stopped || was_stopped_by_owner(migration, &guest.node, view)? {
        return Ok(());
    }

    let requests = migration.via_api.get_or_insert_default();
    let is_due = requests.start_at.is_none_or(|at| !is_within_last(view.now, at, SHOWS_WITHIN / 2));
    if is_due {
        actions.start_container_after_failback(job, home, view)?;
        requests.start_at = Some(view.now);
    }
    Ok(())
}
