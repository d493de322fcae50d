//! Lets work in progress meet a long absence of pitlane, or a store from the past. This follows the other events, so
//! those play the same with and without it. No alert, date or window begins in it, so only a new yes may start work.

use pitlane_model::observed::GuestKind;
use pitlane_model::rules::AutomationMode;
use pitlane_model::wait::{DrainWait, Wait};
use pitlane_sim::world::{SimActor, SimRunState};

use super::old_approvals::OldApprovalWatch;
use super::plan::EventKind;
use super::run::SequenceRun;
use super::{events, judge, pairs, people, progress};
use crate::number_from_env;
use crate::random::RandomStream;

const FEATURE: &str = "absence";
const PERCENT_OF_SEEDS: u8 = 20;
pub(super) const AIMED_ACTIVITIES: [&str; 4] = ["drain", "repair", "update", "recovery"];

/// A rolling update may soak for a day. That ends hours before the longer absence does, and long after the shorter one.
const LONG_ABSENCE_SECS: u64 = 27 * 3600;
const SHORT_ABSENCE_SECS: u64 = 3 * 3600;
/// Migrations and jobs that were running end within this time.
const SETTLING_SECS: u64 = 1200;
/// How long nobody answers after pitlane's return.
const UNANSWERED_SECS: u64 = 240;

#[derive(Clone)]
pub(super) struct PlannedAbsence {
    pub trouble: EventKind,
    activity: &'static str,
    rng: RandomStream,
}

pub(super) fn draw_absence(seed_rng: &RandomStream) -> Option<PlannedAbsence> {
    let is_forced = number_from_env("PITLANE_ABSENCES").is_some_and(|number| number > 0);
    if !is_forced && seed_rng.feature(FEATURE, PERCENT_OF_SEEDS).is_none() {
        return None;
    }

    let mut rng = seed_rng.stream(FEATURE);
    let trouble = rng.pick_one(&EventKind::ABSENCES);
    let activity = rng.pick_one(&AIMED_ACTIVITIES);
    Some(PlannedAbsence { trouble, activity, rng })
}

pub(super) async fn play_absence(run: &mut SequenceRun<'_>, absence: &PlannedAbsence) -> Result<(), String> {
    run.rng = absence.rng.clone();
    run.add_script_comment("work begins that pitlane will not follow");
    run.old_approval_watch = OldApprovalWatch::before_work(&run.teller.ports.lock_cluster());

    // In the mode act, a fault that is left from the earlier events may start a drain without any yes.
    let snapshot = run.turn_snapshot();
    let may_have_fault = !snapshot.state.cases.is_empty() || !snapshot.display.faults.is_empty();
    if may_have_fault && run.teller.rules.mode == AutomationMode::Act {
        run.play_line("mode approve").await?;
    }

    events::play_event(run, pairs::work_leading_to(absence.activity)).await?;
    run.cooperate_until(absence.activity).await?;
    let delay = run.rng.pick_one(&[0, 0, 10, 30, 70]);
    run.run_for(delay).await?;

    events::play_event(run, absence.trouble).await?;
    answer_questions(run).await?;
    progress::check_progress(run).await?;

    run.old_approval_watch = OldApprovalWatch::default();
    Ok(())
}

pub(super) async fn stay_away_for_a_day(run: &mut SequenceRun<'_>) -> Result<(), String> {
    run.play_line(&format!("pitlane dies for {LONG_ABSENCE_SECS}")).await?;
    undo_work_by_hand(run).await?;
    watch_return(run).await
}

pub(super) async fn return_with_old_store(run: &mut SequenceRun<'_>) -> Result<(), String> {
    run.play_line("store snapshot").await?;
    progress::check_progress(run).await?;

    // The snapshot ages while pitlane is off, because that costs no turns.
    let secs = run.rng.pick_one(&[SHORT_ABSENCE_SECS, LONG_ABSENCE_SECS]);
    run.play_line(&format!("pitlane dies for {secs}")).await?;
    run.play_line("store rolls back").await?;
    undo_work_by_hand(run).await?;
    watch_return(run).await
}

/// Advances the time directly, because the harness would skip to pitlane's return.
async fn undo_work_by_hand(run: &mut SequenceRun<'_>) -> Result<(), String> {
    for list_lines in [list_flag_removals, list_moves_home, list_guest_starts] {
        run.teller.ports.advance_secs(SETTLING_SECS);
        for line in list_lines(run) {
            run.play_line(&line).await?;
        }
    }
    Ok(())
}

fn list_flag_removals(run: &SequenceRun) -> Vec<String> {
    let world = run.world();
    let nodes = world.ha.maintenance_by.iter().filter(|(_, (by, _))| *by == SimActor::Pitlane);
    let mut lines: Vec<String> = nodes.map(|(node, _)| format!("human maintenance off {node}")).collect();

    let hosts = world.ceph.iter().flat_map(|ceph| &ceph.host_noout).filter(|(_, (by, _))| *by == SimActor::Pitlane);
    lines.extend(hosts.map(|(host, _)| format!("human noout off {host}")));
    lines
}

/// People bring back most of the guests that a plain live migration can move.
fn list_moves_home(run: &SequenceRun) -> Vec<String> {
    let world = run.world();
    let mut lines = Vec::new();
    for (id, home) in &run.old_approval_watch.homes {
        let Some(guest) = world.guests.get(id).filter(|guest| guest.node != *home) else { continue };
        let moves_live = guest.kind == GuestKind::Qemu
            && guest.run == SimRunState::Running
            && guest.local_disks.is_empty()
            && world.cpu_feature_lost_on(*id, home).is_none()
            // What a person's own migration does to a guest is not pitlane's to report.
            && !world.will_next_migration_fail(*id);
        let is_idle = guest.lock.is_none() && world.running_migration(*id).is_none();
        let are_nodes_up = world.has_quorum(home) && world.has_quorum(&guest.node);

        if moves_live && is_idle && are_nodes_up && run.rng.stream(&format!("return {id}")).roll_percent(75) {
            lines.push(format!("human moves {id} to {home}"));
        }
    }
    lines
}

fn list_guest_starts(run: &SequenceRun) -> Vec<String> {
    let world = run.world();
    let mut down = judge::guests_down(&world);
    down.retain(|id| {
        world
            .guests
            .get(id)
            .is_some_and(|guest| !guest.is_empty_shell && guest.lock.is_none() && world.has_quorum(&guest.node))
    });
    down.iter().map(|id| format!("human starts {id}")).collect()
}

async fn watch_return(run: &mut SequenceRun<'_>) -> Result<(), String> {
    run.teller.ports.lock_cluster().advance_to(run.teller.dead_until);
    run.old_approval_watch.watch_from_now(&run.teller.ports.lock_cluster());
    run.run_for(UNANSWERED_SECS).await
}

/// People close what was undone by hand, and either call off the rest or approve it again.
async fn answer_questions(run: &mut SequenceRun<'_>) -> Result<(), String> {
    let is_called_off = run.rng.roll_percent(50);
    for case in run.turn_snapshot().state.cases.iter().filter(|case| !case.belongs_to_round()) {
        if matches!(case.wait, Some(Wait::Drain(DrainWait::UndoneByHand { .. }))) {
            run.play_line(&format!("ask case {} done", case.id)).await?;
        } else if is_called_off && case.needs_approval() {
            run.play_line(&format!("ask case {} abort over", case.id)).await?;
        }
    }

    if run.round_view().is_some_and(|view| view.halted) {
        run.play_line(if is_called_off { "round stop" } else { "round resume" }).await?;
    }
    people::do_what_pitlane_asks(run).await
}
