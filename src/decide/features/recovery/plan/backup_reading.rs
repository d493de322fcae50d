//! Decides when the backup lists are read during an outage. A backup may have been made or pruned since the last
//! reading, so command blocks, letters and the status page wait for a new one.

use std::time::Duration;

use pitlane_model::api::recovery::{GuestRestoreState, GuestRestoreView, RecoveryInstruction};
use pitlane_model::message::{Message, message};
use pitlane_model::observed::storage_name_of_volume;
use pitlane_model::recovery::{DataState, GuestRestore, Outage, RecoveryRequest, RestoreMethod};
use pitlane_model::request::{OperatorRequest, RequestKind};
use pitlane_model::rules::Rules;
use pitlane_model::rules::recovery::RestoreTestRules;
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;
use pitlane_model::time::{Period, Time, age_at, is_within_last};

use super::facts::RecoveryFacts;
use super::failed_attempts::{find_untried_backup, list_given_up_backups};
use crate::view::DecisionView;

/// The longest wait for fresh backup lists. Proxmox itself waits two minutes for a backup server. When this time is up,
/// the last list is used, and the plan says how old it is.
const WAIT_MAX: Period = Period::mins(3);
/// A command waits a minute for its reply.
const TEST_WAIT_MAX: Duration = Duration::from_secs(40);
/// How often the lists are read while guests wait for a restore: a running backup may finish, or a backup server may be
/// repaired.
const REREAD_EVERY: Duration = Duration::from_secs(3 * 60);

/// The latest time at which an outage or a requested restore test asked for the backup lists to be read again.
pub fn backup_lists_requested_at(state: &StoredState) -> Option<Time> {
    let of_tests = state.requests.iter().filter(|request| is_restore_test(request)).map(|request| request.at);
    state.outages.iter().filter_map(|outage| outage.backups_requested_at).chain(of_tests).max()
}

/// People back a guest up and then test it, so the reply waits a little for new lists.
pub(crate) fn is_test_waiting_for_backups(request: &OperatorRequest, view: &DecisionView) -> bool {
    is_restore_test(request)
        && test_rules_if_enabled(view.rules).is_some()
        && is_within_last(view.now, request.at, TEST_WAIT_MAX)
        && !are_backups_read_since_request(request.at, view.state.card_counts.read_at, view.now)
}

fn is_restore_test(request: &OperatorRequest) -> bool {
    matches!(request.ask, RequestKind::Recovery(RecoveryRequest::Test { .. }))
}

pub(crate) fn is_backup_reading_due(state: &StoredState, read_at: Option<Time>, now: Time) -> bool {
    let needs_backup = |restore: &GuestRestore| {
        restore.recovery_info.was_running
            && is_not_started(restore)
            && matches!(restore.restore_plan.way, RestoreMethod::Restore { .. } | RestoreMethod::None { .. })
    };
    let guests_wait =
        state.outages.iter().any(|outage| outage.is_cause_present() && outage.lines.iter().any(needs_backup));
    backup_lists_requested_at(state).is_some_and(|at| !are_backups_read_since_request(at, read_at, now))
        || (guests_wait && !read_at.is_some_and(|at| is_within_last(now, at, REREAD_EVERY)))
}

fn are_backups_read_since_request(requested_at: Time, read_at: Option<Time>, now: Time) -> bool {
    read_at.is_some_and(|at| (requested_at..=now).contains(&at))
}

fn is_not_started(restore: &GuestRestore) -> bool {
    restore.may_be_replanned()
}

/// Ends the outage's wait once the lists have been read or take too long. The guests that waited are then planned
/// again.
pub(crate) fn update_wait_for_backup_lists(outage: &mut Outage, facts: &RecoveryFacts) {
    let Some(requested_at) = outage.backups_requested_at else { return };
    let view = facts.view;
    if !are_backups_read_since_request(requested_at, facts.cluster.read_at, view.now) {
        // Time in which pitlane was not running does not count towards the time-out.
        if !view.is_cluster_watched_continuously_since(requested_at) {
            outage.backups_requested_at = Some(view.now);
            return;
        } else if is_within_last(view.now, requested_at, WAIT_MAX.0) {
            return;
        }
    }
    outage.backups_requested_at = None;
    let since = outage.since;
    let lasts = outage.is_cause_present();
    for restore in outage.lines.iter_mut().filter(|restore| lasts && depends_on_backups(restore, since, facts)) {
        restore.reset_restore_plan();
    }
}

/// Whether the guest's pending recovery depends on the backup lists. For a guest with a replica, it does only if the
/// replica is outdated or lacks a disk.
fn depends_on_backups(restore: &GuestRestore, outage_start: Time, facts: &RecoveryFacts) -> bool {
    let lag_max = facts.view.rules.limits.recovery.replication_max_lag.0;
    is_not_started(restore)
        && match (&restore.restore_plan.way, restore.restore_plan.data) {
            (RestoreMethod::Restore { .. } | RestoreMethod::None { .. }, _) => true,
            (RestoreMethod::Replica { .. }, DataState::AsOf(at)) => {
                !restore.restore_plan.unrecovered_disks.is_empty()
                    || age_at(restore.failure_time(outage_start), at) > lag_max
            }
            _ => false,
        }
}

pub(crate) fn is_waiting_for_backups(restore: &GuestRestore, outage: &Outage, facts: &RecoveryFacts) -> bool {
    outage.backups_requested_at.is_some_and(|at| is_within_last(facts.view.now, at, WAIT_MAX.0))
        && outage.affects_guest(&restore.recovery_info)
        && depends_on_backups(restore, outage.since, facts)
}

/// The placeholder that the plan shows for a guest that waits for the backup lists.
pub(crate) fn waiting_for_backups_view(
    restore: &GuestRestore,
    outage: &Outage,
    facts: &RecoveryFacts,
) -> Option<GuestRestoreView> {
    let text = format!("The backups are being read again. That takes seconds, and at most {WAIT_MAX}.");
    is_waiting_for_backups(restore, outage, facts).then(|| GuestRestoreView {
        guest: restore.recovery_info.guest,
        name: restore.recovery_info.name.clone(),
        owner: restore.recovery_info.owner.clone(),
        state: GuestRestoreState::Waits,
        was_off: !restore.recovery_info.was_running,
        way: "its recovery depends on its backups".to_owned(),
        takes: None,
        back_at: None,
        lost: DataState::Unknown.describe_loss(outage.since, &[]),
        notes: Vec::new(),
        todo: Some(RecoveryInstruction::new(text, [])),
        way_back: None,
        data_loss: None,
        promised: facts.rules.promised_recovery_time(&restore.recovery_info),
        execution: None,
        backups: Vec::new(),
        given_up_backups: list_given_up_backups(restore),
        untried_backup: find_untried_backup(restore, facts),
        failed_at: restore.joined_at,
    })
}

/// Notes for a guest's entry: when the backup lists were read, and which could not be read.
pub(crate) fn notes_on_backup_list_freshness(
    restore: &GuestRestore,
    outage: &Outage,
    facts: &RecoveryFacts,
) -> Vec<Message> {
    if !depends_on_backups(restore, outage.since, facts) {
        return Vec::new();
    }

    let stores = facts.backup_stores();
    let loss = facts.loss_in_outage(outage);
    let mut notes = Vec::new();
    let mut is_listed = false;
    for (name, store) in
        stores.stores.iter().filter(|(name, _)| stores.why_storage_is_lost_with_guest(name, &loss).is_none())
    {
        match &store.backups {
            Seen::Unknown { why } => {
                let last = facts.cluster.listed_at.get(name).map(|at| Message::from(*at));
                let last = last.map(|at| message!("; its list was read at {at}")).unwrap_or_default();
                notes.push(message!(
                    "storage {} did not answer the last time: {why}{last}",
                    storage_name_of_volume(name)
                ));
            }
            Seen::Known { .. } => is_listed |= stores.why_backups_unlisted(name, restore.recovery_info.guest).is_none(),
            Seen::NotAsked => {}
        }
    }

    let which = if notes.is_empty() { "the backups" } else { "the other backups" };
    if is_listed {
        notes.extend(facts.cluster.read_at.map(|at| message!("{which} were read at {}", at)));
    }
    notes
}

/// The settings of the automatic tests; `None` if they are off.
pub(crate) fn test_rules_if_enabled(rules: &Rules) -> Option<&RestoreTestRules> {
    if rules.recovery.enabled && rules.recovery.has_restore_key { rules.recovery.tests.as_ref() } else { None }
}
