//! Moves recovered guests back to their original node, one at a time, on an operator's order. The script
//! `pitlane-restore` migrates the guests that it has recovered, and Proxmox's API all others.

use crate::view::whole_seconds;
use pitlane_model::ids::GuestId;
use pitlane_model::observation::ReadPlan;
use pitlane_model::observed::GuestKind;
use pitlane_model::observed::{ClusterSnapshot, PowerState};
use pitlane_model::recovery::{FailbackEvent, FailbackMigration, FailbackRequests, Outage, RecoveryRequest};
use pitlane_model::request::RequestKind;
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::time::age_at;
use pitlane_model::wait::{AccessWait, GuestWait, ReadingSource, Wait};

use super::api_migration::{advance_api_migration, store_request_error};
use super::cloudinit_cleanup::{advance_cleanup, cleanup_job};
use super::events::{record_arrival, record_event, record_failure};
use super::offer::{find_movable_guest, why_no_guest_may_move};
use super::orders::call_off_failback;
use super::overdue::cancel_if_overdue;
use super::script_migration::{send_job_if_due, track_migration};
use super::stopped_guests::give_up_if_stranded;
use crate::features::recovery::plan::RecoveryFacts;
use crate::gate::{ClearedActions, Intent, ScriptPurpose, check_intent};
use crate::rules::approval::ApprovalRule;
use crate::rules::backup_queue::find_pending_backup;
use crate::view::Reading;

pub(super) enum MigrationEnd {
    Arrived,
    Failed(String),
    /// The migration may still run, so no other is begun beside it. `why` is told of the other guests.
    Unknown {
        why: String,
        cause: String,
    },
}

/// Reads what the gate needs to know about the guests and their node, from the turn that answers the order.
pub(crate) fn plan_failback_reads(outage: &Outage, state: &StoredState, read_plan: &mut ReadPlan) {
    let is_requested = state.requests.iter().any(|request| {
        matches!(&request.ask, RequestKind::Recovery(RecoveryRequest::Failback { node, .. }) if node == &outage.node)
    });
    if is_requested {
        read_plan.guests.extend(outage.lines.iter().map(|restore| restore.recovery_info.guest));
    }
    if is_requested || outage.failback.is_running() {
        read_plan.guests.extend(outage.failback.ordered_guests());
        read_plan.surveys.insert(outage.node.clone());
    }
    let Some(migration) = &outage.failback.current else { return };
    let source = &migration.job.node;
    // Only a detailed read of its node shows a guest's tasks, and whether a container serves a storage.
    read_plan.nodes.insert(source.clone());
    // The guest may be off after its move, and then the tasks of its new node say why.
    if migration.silent_since.is_some() {
        read_plan.nodes.insert(outage.node.clone());
    }
    if migration.via_api.is_none() {
        read_plan.restore_jobs.insert(source.clone());
    }
    read_plan.restore_jobs.extend(migration.cleanup.iter().map(|job| job.node.clone()));
}

/// Follows the running migration, and begins the next one.
pub(crate) fn advance_failback(
    outage: &mut Outage,
    actions: &mut ClearedActions,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    let view = facts.view;
    if let Some(migration) = &mut outage.failback.current {
        store_request_error(migration, view);
    }

    let is_paused = view.name_of_pausing_person_or_file().is_some();
    // If unknown, no job begins or ends.
    let Ok(cluster) = view.ensure_guests_visible().and(view.cluster()) else { return };

    // An order that waits for a second person is dropped if the node fails again.
    if !cluster.is_online(&outage.node) {
        outage.failback.first_order = None;
    }
    if !outage.failback.is_running() {
        return;
    }

    if let Some(why) = why_no_guest_may_move(outage, cluster, facts) {
        call_off_failback(outage, why.into(), facts, decision);
    } else if outage.failback.has_single_approver && ApprovalRule::for_order(&outage.node, view).needs_second_person {
        call_off_failback(outage, "the policy requires two people, and one gave the order".to_owned(), facts, decision);
    }

    // The next migration begins a turn later, when the list of guests shows where this one has ended.
    if let Some(mut migration) = outage.failback.current.clone() {
        match advance_migration(&mut migration, outage, cluster, actions, facts) {
            Some(end) => finish_migration(migration.job.guest, end, outage, cluster, facts, decision),
            None => outage.failback.current = Some(migration),
        }
    } else if !is_paused {
        store_next_migration(outage, cluster, facts, decision);
    }

    if !is_paused {
        send_job_if_due(outage, actions, facts);
    }
}

fn advance_migration(
    migration: &mut FailbackMigration,
    outage: &Outage,
    cluster: &ClusterSnapshot,
    actions: &mut ClearedActions,
    facts: &RecoveryFacts,
) -> Option<MigrationEnd> {
    let view = facts.view;
    advance_cleanup(migration, outage, actions, view);
    if migration.cleanup.is_some() {
        return None;
    }

    let end = if migration.via_api.is_some() {
        advance_api_migration(migration, outage, actions, view)
    } else {
        track_migration(migration, outage, cluster, facts)
    };

    match end {
        Some(MigrationEnd::Failed(cause)) if migration.cancelled_at.is_some() => {
            Some(MigrationEnd::Failed(format!("its migration took too long and was cancelled ({cause})")))
        }
        Some(MigrationEnd::Failed(cause)) if migration.has_cleanup_failed => Some(MigrationEnd::Failed(format!(
            "{cause}; pitlane-restore did not free its old cloud-init drive on {}: install the current script there, \
             or use the plan's command",
            outage.node
        ))),
        Some(end) => Some(end),
        None => {
            cancel_if_overdue(migration, &outage.node, actions, view)
                .or_assume((), "the migration goes on, and the next turn asks again");
            give_up_if_stranded(migration, &outage.node, cluster, view.now)
        }
    }
}

fn finish_migration(
    guest: GuestId,
    end: MigrationEnd,
    outage: &mut Outage,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    let of_container = outage.failback.current.take().filter(|migration| migration.job.kind == GuestKind::Lxc);
    let restarted_at =
        of_container.filter(|_| is_running_at_home(guest, outage, cluster)).and_then(|one| one.planned_at);
    let restart = restarted_at.map(|since| whole_seconds(age_at(facts.view.now, since)));

    let failure = match end {
        MigrationEnd::Arrived => None,
        MigrationEnd::Failed(cause) => Some(cause),
        MigrationEnd::Unknown { why, cause } => {
            call_off_failback(outage, why, facts, decision);
            Some(cause)
        }
    };
    match failure {
        // A guest that runs on its original node has arrived, whatever its job or task reports.
        Some(cause) if !is_running_at_home(guest, outage, cluster) => {
            record_failure(outage, guest, &cause, facts, decision)
        }
        _ => record_arrival(outage, guest, restart, facts, decision),
    }
}

pub(super) fn is_running_at_home(guest: GuestId, outage: &Outage, cluster: &ClusterSnapshot) -> bool {
    cluster.guests.get(&guest).is_some_and(|row| row.node == outage.node && row.power == PowerState::Running)
}

fn store_next_migration(
    outage: &mut Outage,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    // A guest whose backup runs or is queued lets the others go first, and then waits for its end.
    let is_backed_up = |guest: &GuestId| {
        cluster.guests.get(guest).is_some_and(|row| row.lock.as_deref() == Some("backup"))
            || find_pending_backup(*guest, facts.view).is_known_and("the gate asks again", |job| job.is_some())
    };
    let Some(index) = outage.failback.waiting.iter().position(|guest| !is_backed_up(guest)) else { return };
    let guest = outage.failback.waiting[index];
    let planned = plan_migration(guest, outage, cluster, facts);
    outage.failback.waiting.remove(index);
    match planned {
        Ok(migration) => {
            if migration.cleanup.is_some() {
                record_event(outage, FailbackEvent::FreesCloudinitDrive { guest }, facts, decision);
            }
            outage.failback.jobs_issued += 1;
            outage.failback.current = Some(migration);
        }
        Err(why) => finish_migration(guest, MigrationEnd::Failed(why), outage, cluster, facts, decision),
    }
}

fn plan_migration(
    guest: GuestId,
    outage: &Outage,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
) -> Result<FailbackMigration, String> {
    let returning = find_movable_guest(guest, outage, cluster, facts)?;

    let job = returning.migration_job(outage);
    match check_intent(&Intent::of_restore_job(&job, ScriptPurpose::Failback(outage)), facts.view) {
        // The gate's last rule needs the storages, which are read for the turn that sends the stored job.
        Ok(()) | Err(Wait::Access(AccessWait::CannotSee { source: ReadingSource::Storages, .. })) => {}
        Err(Wait::Guest(GuestWait::GuestLocked { lock, .. })) => return Err(format!("it is locked ({lock})")),
        Err(refusal) => return Err(refusal.to_string()),
    }
    let old_drive = returning.old_cloudinit_volume();
    Ok(FailbackMigration {
        planned_at: Some(facts.view.now),
        cleanup: old_drive.map(|volume| cleanup_job(&job, volume, &outage.node)),
        has_cleanup_failed: false,
        via_api: (!returning.is_moved_by_script()).then(FailbackRequests::default),
        job,
        silent_since: None,
        stranded_since: None,
        cancelled_at: None,
        was_job_listed: false,
        is_called_off: false,
    })
}
