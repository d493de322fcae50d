//! Moves recovered guests back to their original node with the script `pitlane-restore`, on an operator's order. It moves
//! only guests whose migration destroys nothing; the others keep their printed commands.

use pitlane_model::api::recovery::{RecoveryAction, RecoveryInstruction};
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::{GuestId, Person};
use pitlane_model::journal::{JournalEntry, JournalEvent, RecoveryEvent};
use pitlane_model::notice::NoticeUrgency::Tell;
use pitlane_model::observation::ReadPlan;
use pitlane_model::observed::{ClusterSnapshot, GuestKind, PowerState};
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{
    FailbackEvent, FailbackMigration, FailbackOrder, Outage, RecoveryRequest, RestoreJob, RestoreJobState,
    RestoreJobStatus,
};
use pitlane_model::request::RequestKind;
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::text::words::format_guest_ids;
use pitlane_model::time::{age_at, is_within_last};
use pitlane_model::wait::{AccessWait, ReadingSource, Wait};

use super::migration::ReturningGuest;
use super::stopped_guests::{POWER_STATE_LAG, is_power_state_in_doubt};
use crate::approval::{ApprovalRule, Approvers, SECOND_PERSON_WITHIN};
use crate::gate::{self, ClearedActions, Intent, ScriptPurpose};
use crate::node_jobs::{JobHistory, JobLimits, JobProgress, UnlistedJob, is_silence_too_long, record_silence};
use crate::notices::case_texts::notice_text;
use crate::recovery::execution::scripts::{
    JOB_NOT_ACCEPTED, RestoreJobProgress, begin_or_cancel_job, describe_forgotten_job, follow_restore_job,
    why_script_is_not_used,
};
use crate::recovery::facts::RecoveryFacts;
use crate::recovery::notices::add_recovery_notice;
use crate::recovery::second_outage::has_failed_again;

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
    // Only a detailed read of its node shows whether a container serves a storage.
    let container = outage.failback.current.as_ref().filter(|migration| migration.job.kind == GuestKind::Lxc);
    read_plan.nodes.extend(container.map(|migration| migration.job.node.clone()));
}

/// Accepts the order to move `named_guests` back, or all that pitlane can move if none is named.
pub(crate) fn order_failback(
    outage: &mut Outage,
    named_guests: &[GuestId],
    by: &Person,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) -> Result<(), String> {
    let cluster = facts.view.cluster().map_err(|wait| wait.to_string())?;
    let node = &outage.node;
    if let Some(why) = why_no_guest_may_move(outage, cluster, facts) {
        return Err(why);
    } else if outage.failback.is_running() {
        return Err(format!("guests are being moved back already; pitlane recovery {node} shows which"));
    }
    let refusals: Vec<_> = named_guests
        .iter()
        .filter_map(|guest| Some(format!("{guest}: {}", find_movable_guest(*guest, outage, cluster, facts).err()?)))
        .collect();
    if !refusals.is_empty() {
        return Err(format!("pitlane cannot move {}; see pitlane recovery {node}", refusals.join("; ")));
    }
    let mut guests = movable_guests(outage, cluster, facts);
    guests.retain(|guest| named_guests.is_empty() || named_guests.contains(guest));
    if guests.is_empty() {
        return Err(format!(
            "there is no guest that pitlane can move back; pitlane recovery {node} shows what is left"
        ));
    }
    approve_order(outage, FailbackOrder { by: by.clone(), at: facts.view.now, guests: guests.clone() }, facts)?;
    outage.failback.failures.retain(|guest, _| !guests.contains(guest));
    outage.failback.waiting.clone_from(&guests);
    record_event(outage, FailbackEvent::Ordered { by: by.clone(), guests }, facts, decision);
    Ok(())
}

/// Succeeds if enough people have given this order. The first of two is stored, although its request starts nothing.
fn approve_order(outage: &mut Outage, order: FailbackOrder, facts: &RecoveryFacts) -> Result<(), String> {
    let is_same = |first: &&FailbackOrder| {
        first.guests == order.guests && is_within_last(order.at, first.at, SECOND_PERSON_WITHIN.0)
    };
    let first = outage.failback.first_order.as_ref().filter(is_same).map(|first| &first.by);
    let rule = ApprovalRule::for_order(&outage.node, facts.view);
    match rule.approve(first, &order.by).map_err(|why| why.to_string())? {
        Approvers::FirstOfTwo(by) => {
            outage.failback.first_order = Some(order);
            Err(format!(
                "the failback needs two people; it begins if somebody other than {by} gives the same order within \
                 {SECOND_PERSON_WITHIN}"
            ))
        }
        Approvers::Complete { second, .. } => {
            outage.failback.has_single_approver = second.is_none();
            outage.failback.first_order = None;
            Ok(())
        }
    }
}

pub(crate) fn stop_failback(
    outage: &mut Outage,
    by: &Person,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) -> Result<(), String> {
    let is_unsent = |migration: &FailbackMigration| follow_migration(migration, facts).needs_sending();
    if outage.failback.waiting.is_empty() && !outage.failback.current.as_ref().is_some_and(is_unsent) {
        return Err("the last migration of the failback has begun, and runs to its end".to_owned());
    }
    call_off_failback(outage, format!("{by} has stopped the failback"), facts, decision);
    Ok(())
}

/// Drops the migrations that have not begun.
fn call_off_failback(outage: &mut Outage, why: String, facts: &RecoveryFacts, decision: &mut TurnDecision) {
    if let Some(migration) = &mut outage.failback.current {
        migration.is_called_off = true;
    }
    let guests = std::mem::take(&mut outage.failback.waiting);
    if !guests.is_empty() {
        record_event(outage, FailbackEvent::CalledOff { guests, why }, facts, decision);
    }
}

/// Follows the running migration, and begins the next one.
pub(crate) fn advance_failback(
    outage: &mut Outage,
    actions: &mut ClearedActions,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    let view = facts.view;
    let is_paused = view.name_of_pausing_person_or_file().is_some();
    // If unknown, no job begins or ends.
    let Ok(cluster) = view.ensure_guests_visible().and(view.cluster()) else { return };
    if !cluster.is_online(&outage.node) {
        outage.failback.first_order = None;
    }
    if !outage.failback.is_running() {
        return;
    }
    if let Some(why) = why_no_guest_may_move(outage, cluster, facts) {
        call_off_failback(outage, why, facts, decision);
    } else if outage.failback.has_single_approver && ApprovalRule::for_order(&outage.node, view).needs_second_person {
        call_off_failback(outage, "the policy requires two people, and one gave the order".to_owned(), facts, decision);
    }
    // The next migration begins a turn later, when the list of guests shows where this one has ended.
    if outage.failback.current.is_some() {
        track_migration(outage, is_paused, cluster, facts, decision);
    } else if !is_paused {
        store_next_migration(outage, cluster, facts, decision);
    }
    let Some(migration) = &outage.failback.current else { return };
    if is_paused || !follow_migration(migration, facts).needs_sending() {
        return;
    }
    if migration.is_called_off {
        // An earlier call may still arrive.
        actions.cancel_restore_job(&migration.job, view);
    } else {
        begin_or_cancel_job(&migration.job, ScriptPurpose::Failback(outage), actions, view);
    }
}

fn follow_migration<'a>(migration: &FailbackMigration, facts: &RecoveryFacts<'a>) -> RestoreJobProgress<'a> {
    let history = JobHistory::from_listing(migration.was_job_listed);
    follow_restore_job(&migration.job, history, &JobLimits::FAILBACK, facts.view)
}

/// What pitlane does or offers to do, and the guests that therefore need no printed commands.
pub(super) fn automatic_failback_advice(
    outage: &Outage,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
) -> (Vec<RecoveryInstruction>, Vec<GuestId>) {
    let node = &outage.node;
    let failback = &outage.failback;
    let is_away = |guest: &GuestId| cluster.guests.get(guest).is_some_and(|row| &row.node != node);
    let failures = failback.failures.iter().filter(|(guest, _)| is_away(guest));
    let mut advice: Vec<_> = failures
        .map(|(guest, cause)| RecoveryInstruction::new(format!("Guest {guest} could not be moved back: {cause}."), []))
        .collect();
    let mut guests = movable_guests(outage, cluster, facts);
    if failback.is_running() {
        let ordered: Vec<_> = failback.ordered_guests().collect();
        let text = format!("pitlane is moving {} back to {node}, one at a time.", format_guest_ids(&ordered));
        advice.push(RecoveryInstruction::new(text, []));
        guests.extend(ordered);
    } else if !guests.is_empty() {
        advice.push(describe_offer(&guests, outage, cluster, facts));
    }
    guests.retain(|guest| !failback.failures.contains_key(guest));
    (advice, guests)
}

fn describe_offer(
    guests: &[GuestId],
    outage: &Outage,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
) -> RecoveryInstruction {
    let node = &outage.node;
    let is_restarted = |guest: &&GuestId| {
        cluster.guests.get(*guest).is_some_and(|row| row.kind == GuestKind::Lxc && row.power != PowerState::Stopped)
    };
    let containers: Vec<_> = guests.iter().filter(is_restarted).copied().collect();
    let mut text = format!("pitlane can move {} back to {node}. The old disks stay.", format_guest_ids(guests));
    if !containers.is_empty() {
        text += &format!(" Containers are restarted for it: {}.", format_guest_ids(&containers));
    }
    match why_no_guest_may_move(outage, cluster, facts) {
        Some(why) => RecoveryInstruction::new(format!("{text} Not yet: {why}."), []),
        None => RecoveryInstruction::new(text, [format!("pitlane recovery failback {node}")])
            .with_action(RecoveryAction::Failback { node: node.clone() }),
    }
}

fn why_no_guest_may_move(outage: &Outage, cluster: &ClusterSnapshot, facts: &RecoveryFacts) -> Option<String> {
    let state = facts.view.state;
    let node = &outage.node;
    if let Some(why) = why_script_is_not_used(facts.view) {
        Some(why.to_owned())
    } else if outage.response.is_closed() {
        Some("the recovery is closed".to_owned())
    } else if !cluster.is_online(node) {
        Some(format!("{node} is offline"))
    } else if let Err(wait) = crate::recovery::ensure_rebooted_since_takeover(node, facts.view) {
        Some(format!("{wait}; {}", wait.remedy()))
    } else if let Some(case) = state.cases.iter().find(|case| &case.node == node && keeps_guests_away(case)) {
        Some(format!("case {} of {node} is open, and pitlane status shows what it waits for", case.id))
    } else if let Some(case) = state.cases.iter().find(|case| case.is_holding_node()) {
        Some(format!("{} is out of service for case {}", case.node, case.id))
    } else if state.round.is_some() {
        Some("a rolling update is unfinished, so the nodes' versions may differ".to_owned())
    } else {
        None
    }
}

/// Work for a later date does not, and neither does a case that only waits for its work order to be closed.
pub(super) fn keeps_guests_away(case: &Case) -> bool {
    case.is_holding_node() || (case.schedule.date.is_none() && !matches!(case.phase, Phase::GivingBack { .. }))
}

fn movable_guests(outage: &Outage, cluster: &ClusterSnapshot, facts: &RecoveryFacts) -> Vec<GuestId> {
    if why_script_is_not_used(facts.view).is_some() {
        return Vec::new();
    }
    let guests = outage.lines.iter().map(|restore| restore.recovery_info.guest);
    guests.filter(|guest| find_movable_guest(*guest, outage, cluster, facts).is_ok()).collect()
}

/// Returns the guest, or the reason why the script cannot move it.
fn find_movable_guest<'a>(
    guest: GuestId,
    outage: &'a Outage,
    cluster: &'a ClusterSnapshot,
    facts: &'a RecoveryFacts<'a>,
) -> Result<ReturningGuest<'a>, String> {
    let restore = outage.find_restore(guest).filter(|restore| restore.recovered_at().is_some());
    let (restore, listed) = restore.zip(cluster.guests.get(&guest)).ok_or("it was not recovered in this outage")?;
    if listed.node == outage.node {
        return Err(format!("it is on {} already", outage.node));
    } else if has_failed_again(guest, &listed.node, facts.view) {
        return Err(format!("it has failed again on {}", listed.node));
    } else if listed.ha {
        return Err("HA manages it".to_owned());
    } else if restore.execution.finished_at.is_none() {
        return Err("pitlane did not bring it back itself, or has recovered it from another node since".to_owned());
    }
    let returning = ReturningGuest::new(restore, listed, &outage.node, facts);
    if let Some(storage) = returning.served_storage().filter(|_| returning.restarts_to_migrate()) {
        return Err(format!("it serves storage {storage}, and has to restart to move"));
    }
    if let Some(refusal) = returning.refusal_by_home(outage) {
        return Err(refusal.to_string());
    }
    match returning.why_migration_would_be_refused().or_else(|| returning.why_old_disks_are_at_risk()) {
        Some(why) => Err(why),
        None => Ok(returning),
    }
}

fn store_next_migration(
    outage: &mut Outage,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    // A locked guest, as during its backup, lets the others go first.
    let is_unlocked = |guest: &GuestId| cluster.guests.get(guest).is_none_or(|row| row.lock.is_none());
    let index = outage.failback.waiting.iter().position(is_unlocked).unwrap_or_default();
    let Some(guest) = outage.failback.waiting.get(index).copied() else { return };
    let planned = plan_migration(guest, outage, cluster, facts);
    outage.failback.waiting.remove(index);
    match planned {
        Ok(job) => {
            outage.failback.jobs_issued += 1;
            outage.failback.current =
                Some(FailbackMigration { job, silent_since: None, was_job_listed: false, is_called_off: false });
        }
        Err(why) => record_failure(outage, guest, &why, facts, decision),
    }
}

fn plan_migration(
    guest: GuestId,
    outage: &Outage,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
) -> Result<RestoreJob, String> {
    let returning = find_movable_guest(guest, outage, cluster, facts)?;
    if let Some(lock) = &returning.listed.lock {
        return Err(format!("it is locked ({lock})"));
    }
    let job = returning.migration_job(outage);
    match gate::check_intent(&Intent::of_restore_job(&job, ScriptPurpose::Failback(outage)), facts.view) {
        // The gate's last rule needs the storages, which are read for the turn that sends the stored job.
        Ok(()) | Err(Wait::Access(AccessWait::CannotSee { source: ReadingSource::Storages, .. })) => Ok(job),
        Err(refusal) => Err(refusal.to_string()),
    }
}

fn track_migration(
    outage: &mut Outage,
    is_paused: bool,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    let refusal = find_refusal_of_stored_migration(outage, facts);
    let Some(migration) = &mut outage.failback.current else { return };
    let now = facts.view.now;
    let job = migration.job.clone();
    let guest = job.guest;
    let runs_at_home =
        cluster.guests.get(&guest).is_some_and(|row| row.node == outage.node && row.power == PowerState::Running);
    let progress = follow_migration(migration, facts);
    if progress.is_listed() && !migration.was_job_listed {
        migration.was_job_listed = true;
        migration.silent_since = None;
    }
    if matches!(&progress, JobProgress::Ended(status) if is_power_state_in_doubt(&job, status, runs_at_home)) {
        // What is awaited here is the node's next report of the guest.
        let since = record_silence(&mut migration.silent_since, now);
        if age_at(now, since) < POWER_STATE_LAG {
            return;
        }
    }
    let why_silent = match &progress {
        JobProgress::Unread(why) => Some(why.to_string()),
        _ if progress.needs_sending() && !is_paused => Some(JOB_NOT_ACCEPTED.to_owned()),
        _ => None,
    };
    // A migration without a result may still run, so no other is begun beside it.
    let failure = match (progress, why_silent) {
        (JobProgress::Ended(status), _) => describe_migration_failure(&job, status, refusal),
        (JobProgress::Unlisted(UnlistedJob::Forgotten), _) => {
            let cause = describe_forgotten_job(&job);
            call_off_failback(outage, cause.clone(), facts, decision);
            Some(format!("{cause}; look at that node's tasks"))
        }
        (progress, Some(why)) => {
            let since = record_silence(&mut migration.silent_since, now);
            if !is_silence_too_long(since, now, &JobLimits::FAILBACK) {
                return;
            }
            if let Some(refusal) = refusal.filter(|_| progress.needs_sending()) {
                call_off_failback(outage, refusal.to_string(), facts, decision);
                Some(refusal.to_string())
            } else {
                let cause = format!("pitlane-restore does not answer on {}", job.node);
                call_off_failback(outage, cause.clone(), facts, decision);
                Some(format!("{cause} ({why}); look at that node's tasks"))
            }
        }
        (_, None) => {
            migration.silent_since = None;
            return;
        }
    };
    outage.failback.current = None;
    match failure {
        Some(cause) if !runs_at_home => record_failure(outage, guest, &cause, facts, decision),
        _ => {
            outage.failback.moved_back.insert(guest);
            record_event(outage, FailbackEvent::Moved { guest, name: guest_name(guest, outage) }, facts, decision);
        }
    }
}

fn find_refusal_of_stored_migration(outage: &Outage, facts: &RecoveryFacts) -> Option<Wait> {
    let migration = outage.failback.current.as_ref().filter(|migration| !migration.is_called_off)?;
    gate::check_intent(&Intent::of_restore_job(&migration.job, ScriptPurpose::Failback(outage)), facts.view).err()
}

fn describe_migration_failure(job: &RestoreJob, status: &RestoreJobStatus, refusal: Option<Wait>) -> Option<String> {
    match status.state {
        RestoreJobState::Running | RestoreJobState::Succeeded => None,
        RestoreJobState::Cancelled => Some(match refusal.filter(gate::is_refusal_final) {
            Some(refusal) => refusal.to_string(),
            None => "its migration was called off".to_owned(),
        }),
        RestoreJobState::Failed | RestoreJobState::Lost => {
            Some(status.reason.clone().unwrap_or_else(|| format!("its job on {} ended without a result", job.node)))
        }
    }
}

fn guest_name(guest: GuestId, outage: &Outage) -> String {
    outage.find_restore(guest).map(|restore| restore.recovery_info.name.clone()).unwrap_or_default()
}

fn record_failure(
    outage: &mut Outage,
    guest: GuestId,
    cause: &str,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    let cause = join_into_one_line(cause).trim_end_matches(['.', '!']).to_owned();
    outage.failback.failures.insert(guest, cause.clone());
    record_event(outage, FailbackEvent::Failed { guest, name: guest_name(guest, outage), cause }, facts, decision);
}

fn record_event(outage: &Outage, event: FailbackEvent, facts: &RecoveryFacts, decision: &mut TurnDecision) {
    let node = &outage.node;
    let notice = match &event {
        FailbackEvent::Failed { guest, .. } => Some((format!("failback-{guest}"), "goes on with the other guests.")),
        FailbackEvent::CalledOff { .. } => Some(("failback".to_owned(), "leaves these guests where they are.")),
        FailbackEvent::Ordered { .. } | FailbackEvent::Moved { .. } => None,
    };
    if let Some((subject, does)) = notice {
        let title = format!("{node}: {}", event.to_string().trim_end_matches('.'));
        let todo = format!("see that the guests run, and what is left: pitlane recovery {node}");
        let text = notice_text(Tell, &format!("outage/{}/{subject}", outage.key()), title, does, todo);
        add_recovery_notice(text, Some(node), true, facts.view, decision);
    }
    let what = JournalEvent::Recovery(RecoveryEvent::Failback { node: node.clone(), progress: event });
    decision.notes.push(JournalEntry { at: facts.view.now, case: outage.case, what });
}
