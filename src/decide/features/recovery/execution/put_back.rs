//! Gives a guest its own configuration file back if pitlane parked it and did not bring the guest back. The guest is
//! then as the failure left it: its node can start it when it returns, and another attempt begins from the start.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{ClusterSnapshot, Guest, PowerState};
use pitlane_model::recovery::{
    ExecutionEvent, GuestRestore, JobPurpose, JobRun, Outage, RestoreJobState, RestoreJobStatus, RestoreResult,
    RestoreStep,
};
use pitlane_model::time::{Time, time_after};

use super::jobs::store_run;
use super::scripts::has_been_silent_for_long;
use super::tracking::describe_cause;
use crate::features::recovery::plan::why_script_is_not_used;
use crate::features::recovery::steps::parked_outage_name;
use crate::view::DecisionView;

/// The pause after a failed attempt, which is multiplied by their number.
const RETRY_AFTER: Duration = Duration::from_secs(30);
const RETRY_FACTOR_MAX: usize = 20;
/// Operators are paged after this many failed attempts. A single one may be due to a list of guests that was too old.
const PAGE_AFTER_ATTEMPTS: usize = 2;

/// A guest that is restored and only failed to start keeps its new file, unless it is no longer to be recovered.
pub(super) fn needs_put_back(restore: &GuestRestore, outage: &Outage) -> bool {
    let may_go_on = restore.execution.was_placed_by_job
        && restore.progress.is_open()
        && outage.affects_guest(&restore.recovery_info);
    restore.execution.parked.is_some() && !may_go_on
}

/// Whether a queued guest would wait for ever, because its ID is held by a guest that pitlane does not park.
pub(super) fn is_kept_from_its_file(restore: &GuestRestore, listed: &Guest, now: Time) -> bool {
    let execution = &restore.execution;
    let is_idle = execution.run.is_none() && execution.failure.is_none();
    execution.parked.as_ref().is_some_and(|parked| {
        is_idle
            && now >= parked.not_before
            && listed.node != parked.node
            && parked.possible_replacement_node.as_ref() != Some(&listed.node)
    })
}

/// Such a guest has never run, even if its node is only cut off: without quorum, the node cannot unlock it.
pub(super) fn is_half_restored(listed: &Guest) -> bool {
    listed.lock.as_deref() == Some("create")
}

/// Whether the guest is only what a restore of another outage has created so far. That outage clears it away.
pub(crate) fn is_leftover_of_other_outage(guest: GuestId, listed: &Guest, view: &DecisionView) -> bool {
    let others = view.state.outages.iter().filter(|outage| outage.node != listed.node);
    is_half_restored(listed)
        && others.filter_map(|outage| outage.find_restore(guest)).any(|restore| restore.execution.parked.is_some())
}

/// Whether pitlane is able to put the file back, so that operators need no commands for that.
pub(crate) fn can_put_back(restore: &GuestRestore, outage: &Outage, view: &DecisionView) -> bool {
    restore.execution.parked.as_ref().is_some_and(|parked| {
        parked.failed_put_backs < PAGE_AFTER_ATTEMPTS
            && !parked.possible_replacement_node.iter().any(|node| has_been_silent_for_long(node, outage, view.now))
            && why_script_is_not_used(view).is_none()
            && view.name_of_pausing_person_or_file().is_none()
    })
}

/// Forgets the parked file once the guest is recovered or has the file again. A guest that an operator marked as done
/// may run under another ID, so it must not get its file back.
pub(super) fn forget_settled_file(restore: &mut GuestRestore, cluster: &ClusterSnapshot, view: &DecisionView) {
    let execution = &mut restore.execution;
    let listed = cluster.guests.get(&restore.recovery_info.guest);
    let is_idle = execution.run.is_none();
    // Before `not_before`, the list of guests may be older than the end of the last job.
    let Some(parked) = execution.parked.as_mut().filter(|parked| is_idle && view.now >= parked.not_before) else {
        return;
    };
    parked.possible_replacement_node.take_if(|node| listed.is_none_or(|row| &row.node != node));
    let is_back = parked.possible_replacement_node.is_none() && listed.is_some_and(|row| row.node == parked.node);
    if is_back || listed.is_none() {
        execution.was_placed_by_job = false;
    }
    if is_back || restore.progress.result().is_some_and(|result| result != RestoreResult::Skipped) {
        execution.parked = None;
    }
}

pub(super) fn begin_put_back_if_due(outage: &mut Outage, index: usize, cluster: &ClusterSnapshot, view: &DecisionView) {
    let restore = &outage.lines[index];
    let Some(parked) = restore.execution.parked.as_ref().filter(|parked| view.now >= parked.not_before) else { return };
    if restore.execution.run.is_some() || !needs_put_back(restore, outage) {
        return;
    }

    let is_home_usable = parked.node == outage.node && !outage.affects_guest(&restore.recovery_info);
    let first_choice = if is_home_usable { Some(&parked.node) } else { restore.restore_plan.target.as_ref() };
    let Some(node) = choose_node(first_choice, parked.failed_put_backs, cluster) else { return };

    let mut stages = Vec::new();
    if let Some(row) = cluster.guests.get(&restore.recovery_info.guest) {
        // Any other guest with the ID is a person's, who is restoring it or has taken the free ID.
        let is_ours = parked.possible_replacement_node.as_ref() == Some(&row.node);
        // The name differs from that of the guest's own parked files, among which the oldest is searched.
        let suffix = format!("failed-{}-{}", parked_outage_name(outage), outage.execution.jobs_issued);
        let park = RestoreStep::ParkConfig { node: row.node.clone(), suffix };
        let is_online = cluster.is_online(&row.node);
        if is_ours && is_online && row.power != PowerState::Running {
            stages.push((row.node.clone(), vec![RestoreStep::AssertStopped { node: row.node.clone() }, park]));
        } else if is_ours && !is_online && is_half_restored(row) {
            stages.push((node.clone(), vec![RestoreStep::AssertNodeOffline { node: row.node.clone() }, park]));
        } else {
            return;
        }
    }

    let mut steps = vec![RestoreStep::UnparkConfig { node: parked.node.clone(), suffix: parked.suffix.clone() }];
    // The node has booted without the file, so nothing else starts the guest.
    let should_start =
        is_home_usable && node == &parked.node && restore.recovery_info.was_running && restore.progress.is_open();
    steps.extend(should_start.then_some(RestoreStep::Start));
    stages.push((node.clone(), steps));
    store_run(outage, index, JobPurpose::PutFileBack, stages, None, view.now);
}

/// Any node with quorum can rename the file, so each failed attempt is followed by one on the next node.
fn choose_node<'c>(
    first_choice: Option<&NodeName>,
    failed_attempts: usize,
    cluster: &'c ClusterSnapshot,
) -> Option<&'c NodeName> {
    let mut online: Vec<_> = cluster.nodes.keys().filter(|node| cluster.is_online(node)).collect();
    online.sort_by_key(|node| Some(*node) != first_choice);
    online.get(failed_attempts.checked_rem(online.len())?).copied()
}

pub(super) fn end_put_back(
    restore: &mut GuestRestore,
    run: &JobRun,
    status: &RestoreJobStatus,
    now: Time,
) -> Option<ExecutionEvent> {
    let guest = restore.recovery_info.guest;
    let name = restore.recovery_info.name.clone();
    let execution = &mut restore.execution;

    if !run.remaining_steps().any(|step| matches!(step, RestoreStep::UnparkConfig { .. })) {
        let started = status.state == RestoreJobState::Succeeded && run.current.steps.contains(&RestoreStep::Start);
        let parked = execution.parked.as_mut()?;
        // The debt ends when the list of guests shows the file, so that no job is planned from an older list.
        parked.possible_replacement_node = None;
        parked.not_before = time_after(now, Duration::from_secs(1));
        execution.was_placed_by_job = false;
        return Some(ExecutionEvent::FilePutBack { guest, name, to: parked.node.clone(), started });
    }

    let parked = execution.parked.as_mut()?;
    parked.failed_put_backs += 1;
    parked.not_before = time_after(now, RETRY_AFTER * parked.failed_put_backs.min(RETRY_FACTOR_MAX) as u32);
    (parked.failed_put_backs == PAGE_AFTER_ATTEMPTS).then(|| ExecutionEvent::PutBackFailed {
        guest,
        name,
        cause: describe_cause(status),
    })
}
