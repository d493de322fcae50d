//! The failback after an outage. This file gives the advice: which guests the node starts when it returns, what would
//! overwrite its old disks, and which volumes are left over. `automatic` carries out the migrations that destroy
//! nothing.
//!
//! In: an outage whose guests run elsewhere. Out: printed advice, and migrations for the gate. It may use
//! `guest_identity`, `plan`, `steps`, `notices`, `printed` and `execution`.

mod api_migration;
mod attach_block;
mod automatic;
mod cloudinit_cleanup;
mod events;
mod migration;
mod offer;
mod old_volumes;
mod orders;
mod overdue;
mod script_migration;
mod stopped_guests;

pub(super) use automatic::{advance_failback, plan_failback_reads};
pub(super) use offer::list_staying_guests;
use old_volumes::cloudinit_volume_left_at_home;
pub(crate) use old_volumes::old_cloudinit_warnings;
pub(super) use orders::{call_off_failback, order_failback, stop_failback};
use pitlane_model::api::recovery::{RecoveryAction, RecoveryInstruction};
use pitlane_model::case::Phase;
use pitlane_model::fault::Fault;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::message::message;
use pitlane_model::observed::{ClusterSnapshot, Guest, ReplicationJob};
use pitlane_model::recovery::{DataState, GuestRecoveryInfo, GuestRestore, Outage, RestoreMethod, RestoreResult};
use pitlane_model::text::sanitize::quote_for_shell;
use pitlane_model::text::words::format_list;
pub(super) use stopped_guests::report_guests_left_stopped;

use super::guest_identity::is_id_reused;
use super::plan::{RecoveryFacts, has_failed_again};
use super::printed::{StepPrinter, command_to_set_ha_state};
use super::steps::park_config;
use crate::features::case_context::CaseContext;
use crate::rules::node_off::ensure_rebooted_since_takeover;
use crate::view::{DecisionView, Reading};

/// Whether the guest continues from a copy or without a disk, so that its old disks hold data that exists nowhere else.
fn has_left_data_behind(restore: &GuestRestore) -> bool {
    has_left_home_node(restore)
        && (restore.restore_plan.data != DataState::Whole || !restore.restore_plan.unrecovered_disks.is_empty())
}

/// Whether migrating the guest back would overwrite or duplicate its old disks, or fail because of its old cloud-init
/// drive.
pub(crate) fn needs_manual_failback(restore: &GuestRestore, facts: Option<&RecoveryFacts>) -> bool {
    let is_shared = |storage: &str| facts.is_none_or(|facts| facts.cluster.is_storage_shared(storage));
    has_left_data_behind(restore)
        || (!restore.recovery_info.ha && cloudinit_volume_left_at_home(restore, is_shared).is_some())
}

fn has_left_home_node(restore: &GuestRestore) -> bool {
    restore.progress.started_at().is_some() || restore.config_node != restore.recovery_info.node
}

/// Whether a drain should wait because operators are moving guests back to the returned node. Each arrival would change
/// the drain plan and require a new approval. A case does not wait if it has a scheduled date, a firing alarm or a
/// debt.
pub(crate) fn is_delaying_drain(outage: &Outage, context: &CaseContext) -> bool {
    let view = context.view;
    let case = &context.case;
    if case.schedule.date.is_some() {
        return false;
    }

    // The plan would miss the guests that are on their way. The open case calls off those that still wait.
    let is_failing_back = outage.failback.current.is_some() || !outage.failback.waiting.is_empty();
    if is_failing_back && outage.node == case.node {
        return true;
    }

    // Otherwise only the outage's own case waits, from the repair until the recovery is closed.
    if outage.case != Some(case.id) || outage.is_cause_present() || outage.response.is_closed() {
        return false;
    }
    if !case.owed.is_settled_except_work_order() {
        return false;
    }
    let are_alarms_quiet = case.faults.iter().all(|key| {
        view.find_fault(key).is_known_and("the verdict refuses the drain", |fault| !fault.is_some_and(Fault::is_firing))
    });
    if !are_alarms_quiet {
        return false;
    }

    outage.guests_still_down().next().is_some() || has_guest_moved_back(outage, view)
}

/// Whether a guest that was recovered on another node is on the outage's node again.
fn has_guest_moved_back(outage: &Outage, view: &DecisionView) -> bool {
    let Some(cluster) = view.cluster().if_known("the verdict refuses the drain") else { return false };
    outage.lines.iter().any(|restore| {
        restore.progress.result() == Some(RestoreResult::Elsewhere)
            && cluster.guests.get(&restore.recovery_info.guest).is_some_and(|listed| listed.node == outage.node)
    })
}

/// Whether the guest has moved and has an enabled replication job, which will write to its old node.
pub(crate) fn has_active_replication(restore: &GuestRestore, facts: &RecoveryFacts) -> bool {
    let moved = facts.guests.get(&restore.recovery_info.guest).filter(|now| now.node != restore.recovery_info.node);
    // The catalog may still name the node that the guest left just before the outage.
    has_left_home_node(restore) && moved.is_some_and(|now| list_reversed_jobs(restore, now).any(|job| !job.disabled))
}

/// The jobs that write to the failed node. Until its next run, a reversed job names the guest's present node.
fn list_reversed_jobs<'a>(
    restore: &GuestRestore,
    now: &'a GuestRecoveryInfo,
) -> impl Iterator<Item = &'a ReplicationJob> {
    let failed_node = &restore.recovery_info.node;
    // Where HA has yet to choose a node, each job may become that one.
    let may_write_there =
        move |target: &NodeName| &now.node == failed_node || [failed_node, &now.node].contains(&target);
    now.replicas.iter().filter(move |job| job.target.as_ref().is_none_or(may_write_there))
}

/// The outage's guests that are on another node than their original one, in the order of their IDs.
pub(crate) fn guests_not_moved_back(outage: &Outage, cluster: &ClusterSnapshot) -> Vec<GuestId> {
    let is_away = |guest: &GuestId| cluster.guests.get(guest).is_some_and(|row| row.node != outage.node);
    let own = outage.lines.iter().filter(|restore| !restore.is_visitor);
    let mut away: Vec<_> = own.map(|restore| restore.recovery_info.guest).filter(is_away).collect();
    away.sort();
    away
}

/// The step between the recovery and the failback, while the node's case waits for the end of the repair.
pub(crate) fn advice_to_report_repair(outage: &Outage, facts: &RecoveryFacts) -> Option<RecoveryInstruction> {
    let node = &outage.node;
    let case = facts.view.state.cases.iter().find(|case| &case.node == node)?;
    // A `claim` is the report that the work is done.
    let is_in_repair = matches!(case.phase, Phase::HandedOver { claim: None, cancelled: None, .. });
    (is_in_repair && case.conversation.hold().is_none() && case.active_helper_work().is_none()).then(|| {
        RecoveryInstruction::suggesting(
            format!("When {node} is repaired and switched on, report that. Its health checks then begin:"),
            [message!("[pitlane done {node}]")],
        )
    })
}

/// Returns the failback advice, which is empty once the node is back and nothing is left to do.
pub(crate) fn failback_advice(
    outage: &Outage,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
) -> Vec<RecoveryInstruction> {
    if let Err(wait) = ensure_rebooted_since_takeover(&outage.node, facts.view) {
        let text = message!("Move no guest back to {} yet: {wait}; {}.", outage.node, wait.remedy());
        return vec![RecoveryInstruction::new(text, [])];
    }

    let listed =
        outage.lines.iter().filter_map(|restore| Some((restore, cluster.guests.get(&restore.recovery_info.guest)?)));
    let (on_node, mut away): (Vec<_>, Vec<_>) = listed.partition(|(_, row)| row.node == outage.node);

    let mut all = if outage.is_node_offline() { advice_before_node_boots(outage, &on_node) } else { Vec::new() };
    all.extend(replication_advice(outage, facts));
    all.extend(
        away.iter().chain(&on_node).flat_map(|(restore, row)| old_volumes::old_volume_advice(restore, row, facts)),
    );
    all.extend(advice_to_return_to_ha(away.iter().chain(&on_node).copied(), facts));

    // A visitor was on the failed node only during the maintenance of its own, so it does not move back there.
    away.retain(|(restore, _)| !restore.is_visitor);
    // A storage that an operator declared lost counts as lost until the outage is closed, even after its repair.
    if !outage.is_cause_present() || !outage.storages_declared_lost.is_empty() {
        let case = facts.view.state.cases.iter().find(|case| case.node == outage.node);
        match case.and_then(|case| Some((case.id, case.conversation.hold()?))) {
            Some((id, hold)) => all.push(RecoveryInstruction::suggesting(
                format!("Move no guest back to {} yet: {hold}. See what was written:", outage.node),
                [message!("[pitlane conversation {id}]")],
            )),
            None => all.extend(migration::migration_advice(outage, &away, cluster, facts)),
        }

        if (!all.is_empty() || outage.lines.iter().any(has_left_data_behind)) && outage.guests_settled_at.is_some() {
            all.push(
                RecoveryInstruction::suggesting(
                    "When you are done with this list:",
                    [message!("[pitlane recovery close {}]", outage.node)],
                )
                .with_action(RecoveryAction::Close { node: outage.node.clone() }),
            );
        }
    }
    all
}

/// Whether a command with the recovered guest's ID might act on another guest.
fn may_be_another_guest(restore: &GuestRestore, listed: &Guest, facts: &RecoveryFacts) -> bool {
    let old = &restore.recovery_info;
    if facts.guests.get(&old.guest).is_some_and(|current| is_id_reused(restore, current)) {
        return true;
    }
    // The list may lack the names of a failed node's guests.
    !has_failed_again(old.guest, &listed.node, facts.view)
        && migration::ReturningGuest::new(restore, listed, &old.node, facts).why_it_may_be_another_guest().is_some()
}

fn advice_to_return_to_ha<'g>(
    guests: impl Iterator<Item = (&'g GuestRestore, &'g Guest)>,
    facts: &RecoveryFacts,
) -> Vec<RecoveryInstruction> {
    let mut all = Vec::new();
    let mut to_ha = Vec::new();
    for (restore, listed) in
        guests.filter(|(restore, row)| restore.was_ha && !row.ha && restore.recovered_at().is_some())
    {
        let old = &restore.recovery_info;
        if may_be_another_guest(restore, listed, facts) {
            let text = format!("HA managed {}, but its ID may belong to another guest now.", old.id_and_name());
            all.push(RecoveryInstruction::new(text, []));
        } else {
            to_ha.push(command_to_set_ha_state(old, if old.was_running { "started" } else { "stopped" }));
        }
    }
    all.extend((!to_ha.is_empty()).then(|| RecoveryInstruction::new("Return these guests to HA:", to_ha)));
    all
}

pub(super) fn command_to_park_file(restore: &GuestRestore, outage: &Outage) -> String {
    let printer = StepPrinter::for_guest(&restore.recovery_info, &outage.node);
    printer.print_step(&park_config(restore, &outage.node, outage)).join(" && ")
}

fn advice_before_node_boots(outage: &Outage, guests_on_node: &[(&GuestRestore, &Guest)]) -> Vec<RecoveryInstruction> {
    let node = &outage.node;
    let own = guests_on_node.iter().filter(|(_, row)| !row.ha).map(|(restore, _)| *restore);
    let (starts, stays): (Vec<_>, Vec<_>) = own.clone().partition(|restore| restore.recovery_info.setup.onboot);
    let ids = |restores: &[&GuestRestore]| format_list(restores.iter().map(|restore| restore.recovery_info.guest));

    let mut all = vec![RecoveryInstruction::new(
        format!(
            "If {node} returned now, it would start by itself: {}. These would stay off: {}.",
            ids(&starts),
            ids(&stays)
        ),
        [],
    )];

    for restore in own.filter(|restore| restore.progress.result() == Some(RestoreResult::Marked)) {
        let text = format!(
            "{} is marked as done, but its file is still on {node}. Park the file (rename it), or the guest may run \
             twice:",
            restore.recovery_info.id_and_name()
        );
        all.push(RecoveryInstruction::new(text, [command_to_park_file(restore, outage)]));
    }
    all
}

fn replication_advice(outage: &Outage, facts: &RecoveryFacts) -> Vec<RecoveryInstruction> {
    let node = &outage.node;
    let mut hold = Vec::new();
    let mut release = Vec::new();

    for restore in &outage.lines {
        let now = facts.guests.get(&restore.recovery_info.guest).unwrap_or(&restore.recovery_info);
        if outage.is_cause_present()
            && (has_active_replication(restore, facts)
                || (restore.restore_plan.way == RestoreMethod::Ha && &now.node == node))
        {
            hold.extend(
                list_reversed_jobs(restore, now).map(|job| format!("pvesr disable {}", quote_for_shell(&job.job))),
            );
        }

        let held = now
            .replicas
            .iter()
            .filter(|job| job.disabled && !restore.progress.is_open() && !is_id_reused(restore, now));
        release.extend(held.map(|job| format!("pvesr enable {}", quote_for_shell(&job.job))));
    }

    let all = [
        (
            format!(
                "These replication jobs reverse direction and will overwrite the old disks on {node}, including their \
                 last changes. Disable them before it returns:"
            ),
            hold,
        ),
        (
            format!(
                "These replication jobs are disabled. Their first run overwrites or deletes the old disks on {node}. \
                 When you need nothing from those:"
            ),
            release,
        ),
    ];
    all.into_iter()
        .filter(|(_, jobs)| !jobs.is_empty())
        .map(|(text, jobs)| RecoveryInstruction::new(text, jobs))
        .collect()
}
