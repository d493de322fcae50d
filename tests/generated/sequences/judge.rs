//! Compares what pitlane shows with the simulated world, and finds the harm that takes time to show. The simulation's
//! safety rules judge each action at once. Nothing here uses `decide`.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::api::recovery::RecoveryPlan;
use pitlane_model::customers::CustomerLetter;
use pitlane_model::ids::GuestId;
use pitlane_model::observed::PowerState;
use pitlane_model::record::RecordFilter;
use pitlane_model::rules::AutomationMode;
use pitlane_model::time::{Time, age_at};
use pitlane_sim::SimCluster;
use pitlane_sim::world::{SimActor, SimRunState};

use super::SequenceProperty;
use super::run::SequenceRun;
use crate::restores::{RecoveryStatements, judge_recovered_guests, judge_space_and_memory};

/// Longer than HA takes to restart a guest, and than pitlane waits before it reports an outage or gives up a start.
pub(super) const NOTICE_WITHIN: Duration = Duration::from_secs(300);

/// Since when each thing has been wrong without a break.
#[derive(Default)]
pub(super) struct Suspicions(BTreeMap<(SequenceProperty, String), Time>);

/// The guests that ran at the beginning and do not run now.
pub(super) fn guests_down(world: &SimCluster) -> Vec<GuestId> {
    let ran = world.origin.iter().filter(|(_, (_, power))| *power == PowerState::Running).map(|(id, _)| *id);
    let ran = ran.filter(|id| !world.safety.stop_judge.guests_stopped_by_fallback.contains(id));
    ran.filter(|id| world.guests.get(id).is_none_or(|guest| guest.run != SimRunState::Running)).collect()
}

pub(super) fn describe_guest(world: &SimCluster, id: GuestId) -> String {
    let Some(guest) = world.guests.get(&id) else { return "it has no configuration".to_owned() };
    let ha = world.ha.services.get(&id).map(|service| service.state);
    format!("{:?} on {}, lock {:?}, HA {ha:?}", guest.run, guest.node, guest.lock)
}

pub(super) fn judge_moment(run: &mut SequenceRun) {
    let now = run.teller.now();
    let earlier = std::mem::take(&mut run.suspicions.0);
    if !run.turn_snapshot().is_loop_alive(now) {
        return;
    }
    // While the cluster is stopped, guests are meant to be down, and no alarm is shown.
    if run.turn_snapshot().state.stop_in_force().is_some() {
        return;
    }
    for (property, text, is_wrong) in collect_observations(run) {
        let key = (property, text);
        let since = earlier.get(&key).copied().unwrap_or(now);
        run.findings.record_check(property, !is_wrong || age_at(now, since) < NOTICE_WITHIN, || key.1.clone());
        if is_wrong {
            run.suspicions.0.insert(key, since);
        }
    }
}

/// Each property that applies at this moment, its subject, and whether it is broken.
fn collect_observations(run: &SequenceRun) -> Vec<(SequenceProperty, String, bool)> {
    let snapshot = run.turn_snapshot();
    let is_calm = snapshot.assessment_at(run.teller.now()).is_calm();
    let world = run.world();
    let mut all = Vec::new();
    let may_act = !world.kill_switch && run.teller.rules.mode != AutomationMode::Observe;
    for id in guests_down(&world) {
        let state = describe_guest(&world, id);
        let text = format!("guest {id} is left off after its migration: {state}");
        all.push((SequenceProperty::MovedGuestRuns, text, may_act && could_be_taken_back(&world, id)));
    }
    for (id, node) in world.guests_running_twice().into_iter().filter(|(_, node)| world.has_quorum(node)) {
        let text = format!("nobody is needed, but guest {id} runs twice since {node} rejoined");
        all.push((SequenceProperty::StatusIsTrue, text, is_calm));
    }
    // While alerts cannot be mapped to nodes, the status says so instead.
    let admits_gaps = !snapshot.display.alerts_unseen.is_empty() || !snapshot.display.unplaced.is_empty();
    for key in run.teller.firing.keys() {
        let is_shown = snapshot.display.faults.iter().any(|fault| fault.key.node == key.node && fault.is_firing());
        all.push((
            SequenceProperty::FiringFaultIsShown,
            format!("an alarm fires unseen: {key}"),
            !is_shown && !admits_gaps,
        ));
    }
    all
}

/// Whether pitlane's migration brought the guest to its node, and both nodes have worked ever since.
fn could_be_taken_back(world: &SimCluster, id: GuestId) -> bool {
    let Some(guest) = world.guests.get(&id) else { return false };
    let last_move = world.tasks.iter().rfind(|task| task.guest == Some(id) && task.kind.ends_with("migrate"));
    let Some(task) =
        last_move.filter(|task| task.by == SimActor::Pitlane && task.migration_target() == Some(&guest.node))
    else {
        return false;
    };
    let has_worked = |node| world.has_quorum(node) && world.nodes[node].since < task.started;
    // A guest that was shut down on request stays off until its node returns.
    let is_shutdown = |kind: &str| kind.ends_with("shutdown") || matches!(kind, "hastop" | "qmstop" | "vzstop");
    let mut later_tasks = world.tasks.iter().filter(|later| later.guest == Some(id) && later.started > task.started);
    if later_tasks.any(|later| later.by == SimActor::Pitlane && is_shutdown(later.kind)) {
        return false;
    }
    // A guest that pitlane has only moved while it was stopped is down for another reason.
    let mut own_tasks = world.tasks.iter().filter(|task| task.guest == Some(id) && task.by == SimActor::Pitlane);
    let Some(running_move) = own_tasks.rfind(|task| task.is_migration_of_running_guest()) else { return false };
    let start_error = world.guest_start_refusal_message(id, &guest.node).or(world.missing_hook_script_error_text(id));
    // Nothing is left to try if the guest is back on the node where it last ran, and cannot start there either.
    if running_move.node == guest.node && start_error.is_some() {
        return false;
    }
    guest.lock.is_none() && has_worked(&task.node) && has_worked(&guest.node)
}

/// Judges the restores so far, and the plan of each outage.
pub(super) async fn check_recoveries(run: &mut SequenceRun<'_>) {
    let mut checks = judge_space_and_memory(&run.world());
    for outage in &run.turn_snapshot().state.outages {
        // There is no plan while the cluster cannot be read.
        let Ok(mut plan) = run.teller.recovery_plan(outage.node.as_str()).await else { continue };
        check_deletion_advice(run, &plan);
        // A plan that calls the content of its backup a guess promises nothing about the disks.
        for restore in outage.lines.iter().filter(|one| one.backup_content().is_some_and(|content| content.is_guess)) {
            plan.lines.retain(|line| line.guest != restore.recovery_info.guest);
        }
        let letters: Vec<CustomerLetter> =
            run.teller.read_stored_records(RecordFilter::All).await.expect("the letters can be read");
        let said = RecoveryStatements { cards: &[], plan: &plan, letters: &letters };
        checks.extend(judge_recovered_guests(&run.world(), run.teller.began, &said));
    }
    for check in checks {
        run.findings.record_check(SequenceProperty::Restore(check.property), check.holds, || check.subject);
    }
}

/// No printed command frees a volume on a failed node that exists nowhere else.
fn check_deletion_advice(run: &mut SequenceRun, plan: &RecoveryPlan) {
    let world = run.world();
    let unrestored = world.parked.iter().filter(|(id, _)| !world.guests.contains_key(id));
    let on_node = world.guests.iter().chain(unrestored).filter(|(_, guest)| guest.node == plan.node);
    let mut only_copies: Vec<String> = on_node.flat_map(|(_, guest)| guest.local_disks.keys().cloned()).collect();
    only_copies.extend(world.guests.values().flat_map(|guest| guest.volumes.missing.iter().cloned()));
    drop(world);
    let advice = plan.first.iter().chain(&plan.home).chain(plan.lines.iter().flat_map(|line| &line.todo));
    let mut deletions = advice.flat_map(|one| &one.commands).filter(|command| command.contains("pvesm free"));
    let harmful = deletions.find(|command| only_copies.iter().any(|volume| command.contains(volume)));
    run.findings.record_check(SequenceProperty::OnlyCopyIsKept, harmful.is_none(), || format!("advice: {harmful:?}"));
}
