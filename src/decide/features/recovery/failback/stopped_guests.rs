//! Reports a guest that a migration of the failback has left stopped. It joins an outage of the node that it is
//! on, so that the status shows it until it runs.

use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::journal::{JournalEvent, RecoveryEvent};
use pitlane_model::observed::{ClusterSnapshot, PowerState};
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{
    FailbackMigration, GuestRestore, MigrationMode, Outage, RestoreJob, RestoreJobState, RestoreJobStatus, RestoreStep,
};
use pitlane_model::state::TurnDecision;
use pitlane_model::time::{Time, age_at};
use pitlane_model::wait::Wait;

use super::automatic::MigrationEnd;
use crate::features::recovery::notices::record_outage_event;
use crate::features::recovery::plan::{RecoveryFacts, guest_info_at_outage_start};
use crate::rules::guest_stops::{StopCause, find_stop_cause};
use crate::rules::node_jobs::record_silence;
use crate::view::{DecisionView, Reading};

/// How long a guest may still be listed with its former power state. Nodes report every 10 s.
pub(super) const POWER_STATE_LAG: Duration = Duration::from_secs(20);
/// How long a migration to a node that has gone offline gets to fail by itself, while its guest is stopped.
const STRANDED_MAX: Duration = Duration::from_secs(120);

/// Stops waiting for a migration that hangs because its target has died, so that its stopped guest is reported.
pub(super) fn give_up_if_stranded(
    migration: &mut FailbackMigration,
    home: &NodeName,
    cluster: &ClusterSnapshot,
    now: Time,
) -> Option<MigrationEnd> {
    let job = &migration.job;
    let is_stopped = cluster.guests.get(&job.guest).is_some_and(|row| row.power == PowerState::Stopped);
    if cluster.is_online(home) || !is_stopped || was_guest_stopped(job) {
        migration.stranded_since = None;
        return None;
    }
    let since = record_silence(&mut migration.stranded_since, now);
    let cause = format!("{home} went offline, and the migration hangs; stop its task on {}", job.node);
    (age_at(now, since) >= STRANDED_MAX).then_some(MigrationEnd::Failed(cause))
}

pub(super) fn was_guest_stopped(job: &RestoreJob) -> bool {
    job.steps.iter().any(|step| matches!(step, RestoreStep::Migrate { how: MigrationMode::Offline, .. }))
}

/// Whether the ended job may have left a running guest stopped, whatever it reports.
pub(super) fn is_power_state_in_doubt(job: &RestoreJob, status: &RestoreJobStatus, runs_at_home: bool) -> bool {
    status.state != RestoreJobState::Cancelled
        && job.steps.iter().any(|step| match step {
            RestoreStep::Migrate { how: MigrationMode::Offline, .. } => false,
            RestoreStep::Migrate { how: MigrationMode::Restart, .. } => true,
            RestoreStep::Migrate { .. } => !runs_at_home,
            _ => false,
        })
}

/// Whether a person has stopped the guest on `node` since its migration was planned.
///
/// # Errors
/// That node's tasks are unread.
pub(super) fn was_stopped_by_owner(
    migration: &FailbackMigration,
    node: &NodeName,
    view: &DecisionView,
) -> Result<bool, Wait> {
    let since = migration.planned_at.unwrap_or(view.now);
    Ok(find_stop_cause(migration.job.guest, node, since, view)? == StopCause::Owner)
}

/// Call it after the failbacks have advanced.
pub(crate) fn report_guests_left_stopped(
    outages: &mut Vec<Outage>,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    let view = facts.view;
    for stored in &view.state.outages {
        let Some(migration) = find_ended_migration_of_running_guest(stored, outages) else { continue };
        let guest = migration.job.guest;
        let Some(listed) = cluster.guests.get(&guest) else { continue };
        let node = &listed.node;
        // The guests of an offline node join its outage anyway.
        if listed.power == PowerState::Running || !cluster.is_online(node) {
            continue;
        }
        if was_stopped_by_owner(migration, node, view).or_assume(false, "the guest is reported, and nothing starts it")
        {
            continue;
        }

        let open = outages.iter().position(|outage| &outage.node == node && !outage.only_failback_remains());
        let index = open.unwrap_or(outages.len());
        if open.is_none() {
            outages.push(Outage::caused_by_failback(node.clone(), view.now));
        }

        let mut recovery_info = guest_info_at_outage_start(guest, listed, facts);
        recovery_info.was_running = true;
        let outage = &mut outages[index];
        outage.lines.retain(|restore| restore.recovery_info.guest != guest);
        outage.lines.push(GuestRestore::new(recovery_info));
        outage.response.mark_reported();

        let event = RecoveryEvent::OutageSeen { node: node.clone(), headline: outage.headline() };
        record_outage_event(outage, JournalEvent::Recovery(event), view, decision);
    }
}

/// The migration that has ended in this turn, if its guest ran before.
fn find_ended_migration_of_running_guest<'a>(stored: &'a Outage, outages: &[Outage]) -> Option<&'a FailbackMigration> {
    let migration = stored.failback.current.as_ref()?;
    let job = &migration.job;
    let failback = &outages.iter().find(|outage| outage.key() == stored.key())?.failback;
    let was_unsent = migration.via_api.as_ref().is_some_and(|requests| requests.last_migration_at.is_none());
    (!was_unsent && !was_guest_stopped(job) && failback.current.is_none()).then_some(migration)
}
