use pitlane_model::alert::silence::{ListedSilence, SilenceMark, SilenceRules, SilencesView};
use pitlane_model::ids::{CaseId, GuestId};
use pitlane_model::observation::Observed;
use pitlane_model::observed::{GuestDetail, GuestKind, HaService, HaView, PowerState, PveTask};
use pitlane_model::owed::undo_commands::commands_to_undo;
use pitlane_model::owed::{FailedMigrations, GuestDebt, GuestLocation};
use pitlane_model::plan::{MoveMethod, PlannedMigration};
use pitlane_model::rules::{HelperSetup, Rules};
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;
use pitlane_model::time::Period;
use pitlane_model::wait::{DrainWait, Wait};

use super::evacuate::evacuate_guests;
use super::holds::flags::keep_node_in_ha_maintenance;
use super::holds::silence::leaked_silences;
use super::moves::arrivals::record_guests_found_elsewhere;
use super::moves::guest::{record_guest_debt, set_guest_location};
use super::moves::move_retries::assess_move_and_record_failure;
use super::moves::slots::MigrationSlots;
use crate::features::case_context::CaseContext;
use crate::fixture::{
    NOW, add_surveys, case_in_phase, change_snapshots, draining_phase, empty_test_plan, migration_task,
    node_detail_with_tasks, observed_cluster, running_vm_on, secs_after_noon, test_rules,
};
use crate::rules::migration_tasks::migration_tasks;
use crate::view::DecisionView;

/// The guest that these tests are about. It is on `pve2`.
const GUEST: GuestId = GuestId(7);

fn observed_with_tasks(tasks: Vec<PveTask>) -> Observed {
    let mut seen = observed_cluster();
    change_snapshots(&mut seen, |snapshot| drop(snapshot.guests.insert(GUEST, running_vm_on("pve2"))));
    seen.pve.guests.insert(GUEST, Seen::known(GuestDetail::default(), secs_after_noon(NOW)));
    seen.pve.nodes.insert("pve2".into(), Seen::known(node_detail_with_tasks(tasks), secs_after_noon(NOW)));
    add_surveys(&mut seen);
    seen
}

#[test]
fn the_printed_return_of_a_guest_starts_from_its_present_node() {
    let state = StoredState::default();
    let rules = test_rules();
    let seen = observed_with_tasks(Vec::new());
    let view = DecisionView::new(&state, &seen, &rules);
    let first_target = GuestLocation::Away { node: "pve1".into() };

    for (home, expected) in [("pve3", "/nodes/pve2/qemu/7/migrate"), ("pve2", "/nodes/pve2/qemu/7/status/start")] {
        let mut context = CaseContext::new(&view, case_in_phase(draining_phase(NOW, empty_test_plan())));
        record_guest_debt(&mut context, GUEST, &running_vm_on(home), &home.into());
        set_guest_location(&mut context, GUEST, first_target.clone());
        record_guests_found_elsewhere(&mut context);

        let commands = commands_to_undo(&home.into(), &context.case.owed).join("\n");
        assert!(commands.contains(expected), "{commands}");
        assert_eq!(context.case.owed.guests[&GUEST].at, first_target, "the return reads that node's tasks");
    }
}

#[test]
fn only_what_failed_since_the_drain_began_counts_as_a_failed_try() {
    let tasks = vec![
        migration_task(100, Some((110, "before the drain"))),
        migration_task(200, Some((230, "the first"))),
        migration_task(240, Some((260, "OK"))),
        migration_task(270, Some((290, "the last"))),
        migration_task(280, Some((285, "WARNINGS: 1"))),
    ];
    let state = StoredState::default();
    let rules = test_rules();
    let seen = observed_with_tasks(tasks);
    let view = DecisionView::new(&state, &seen, &rules);
    let moving = migration_tasks(GUEST, &"pve2".into(), secs_after_noon(200), &view).expect("it is seen");
    assert_eq!((moving.failed, moving.last_failure), (2, Some((secs_after_noon(290), "the last"))));
    assert!(moving.running.is_none());
}

/// The guest's location and the number of steps, for a move requested `secs_ago` seconds ago whose task is not listed
/// yet.
fn location_and_step_count_after_move_request(requested_secs_ago: u64) -> (GuestLocation, usize) {
    let state = StoredState::default();
    let rules = test_rules();
    let seen = observed_with_tasks(Vec::new());
    let view = DecisionView::new(&state, &seen, &rules);
    let go = PlannedMigration {
        guest: GUEST,
        name: "c".into(),
        kind: GuestKind::Qemu,
        to: "pve3".into(),
        how: MoveMethod::Live,
        from: None,
        after: Vec::new(),
        expected: None,
    };
    let mut plan = empty_test_plan();
    plan.moves.push(go);
    let mut case = case_in_phase(draining_phase(NOW - 3600, plan));
    let debt = GuestDebt {
        name: "c".into(),
        kind: GuestKind::Qemu,
        home: "pve2".into(),
        power_to_restore: PowerState::Running,
        ha: false,
        uses_host_cpu: false,
        no_failback: false,
        first_home: None,
        at: GuestLocation::Leaving { to: Some("pve3".into()), since: secs_after_noon(NOW - requested_secs_ago) },
        missing: None,
    };
    case.owed.guests.insert(GUEST, debt);
    let mut context = CaseContext::new(&view, case);
    assert_eq!(
        evacuate_guests(&mut context, true),
        Err(Wait::Drain(DrainWait::GuestsStillOnNode { guests: vec![GUEST] }))
    );
    (context.case.owed.guests[&GUEST].at.clone(), context.steps.len())
}

#[test]
fn a_move_that_was_asked_for_a_moment_ago_has_time_to_show() {
    let leaving = |since| GuestLocation::Leaving { to: Some("pve3".into()), since: secs_after_noon(since) };
    assert_eq!(location_and_step_count_after_move_request(5), (leaving(NOW - 5), 0));
    assert_eq!(
        location_and_step_count_after_move_request(60),
        (leaving(NOW), 1),
        "it never began, and is asked for again"
    );
}

/// Whether a drain sets HA maintenance in a cluster that uses HA. `plan_has_maintenance` says whether the drain's plan
/// includes that step.
fn does_drain_set_ha_maintenance(plan_has_maintenance: bool) -> bool {
    let state = StoredState::default();
    let mut seen = observed_cluster();
    let rules = Rules { helper: HelperSetup::Installed, ..test_rules() };
    let service = HaService {
        node: "pve3".into(),
        state: "started".into(),
        target: None,
        command: false,
        maintenance_node: None,
    };
    let ha = HaView { armed: true, services: [(GuestId(9), service)].into(), ..HaView::default() };
    seen.pve.ha = Seen::known(ha, secs_after_noon(NOW));
    let view = DecisionView::new(&state, &seen, &rules);
    let mut plan = empty_test_plan();
    plan.maintenance = plan_has_maintenance;
    let mut context = CaseContext::new(&view, case_in_phase(draining_phase(NOW - 60, plan)));
    let result = keep_node_in_ha_maintenance(&mut context);
    assert_eq!(result.is_err(), plan_has_maintenance, "{result:?}");
    assert_eq!(context.steps.len(), usize::from(plan_has_maintenance));
    context.case.owed.maintenance.is_some()
}

#[test]
fn a_drain_takes_the_maintenance_that_was_approved_and_no_other() {
    assert!(does_drain_set_ha_maintenance(true));
    assert!(!does_drain_set_ha_maintenance(false), "HA came into use after the approval");
}

/// The ids of the silences that no case owes, if they were read `reading_age_secs` ago.
fn leaked_silence_ids(reading_age_secs: u64) -> Vec<String> {
    let state = StoredState::default();
    let mut rules = test_rules();
    let mut seen = observed_cluster();
    rules.silences = Some(SilenceRules {
        cluster: "lab".into(),
        lease: Period::mins(30),
        cluster_label: None,
        label: "node".into(),
        alertnames: vec!["NodeDown".into()],
    });
    let silenced = |id: &str, cluster: &str, edited, active| ListedSilence {
        id: id.into(),
        mark: SilenceMark { cluster: cluster.into(), case: CaseId(1), node: "pve2".into() },
        edited,
        active,
        ends_at: secs_after_noon(NOW + 600),
    };
    let silences = vec![
        silenced("ours", "lab", false, true),
        silenced("a person's", "lab", true, true),
        silenced("over", "lab", false, false),
        silenced("another cluster's", "row", false, true),
    ];
    seen.silences = Seen::known(SilencesView { silences, silent: Vec::new() }, secs_after_noon(NOW - reading_age_secs));
    leaked_silences(&DecisionView::new(&state, &seen, &rules), &[]).into_iter().collect()
}

#[test]
fn a_leaked_silence_is_ended_only_on_a_fresh_reading() {
    assert_eq!([0, 10, 11, 30].map(leaked_silence_ids), [vec!["ours"], vec!["ours"], vec![], vec![]]);
}

#[test]
fn a_node_is_busy_while_anything_goes_there_or_leaves_it() {
    let mut slots = MigrationSlots::default();
    slots.record_started_move(&"pve2".into(), &"pve3".into());
    assert_eq!(["pve2", "pve3", "pve4"].map(|node| slots.has_migration_to_or_from(&node.into())), [true, true, false]);
}

/// The counts of failed tries and of journal entries for a move that was requested a minute ago and has not moved the
/// guest.
fn count_failed_moves_and_journal_entries(tasks: Vec<PveTask>, was_accepted: bool) -> (u32, usize) {
    let (tries, notes) = move_failures_and_journal_entry_count(None, tasks, was_accepted);
    (tries.map_or(0, |tries| tries.failed), notes)
}

/// Checks a move that was requested a minute ago. Returns the guest's failed migrations and the number of journal
/// entries.
fn move_failures_and_journal_entry_count(
    earlier_failures: Option<FailedMigrations>,
    tasks: Vec<PveTask>,
    was_accepted: bool,
) -> (Option<FailedMigrations>, usize) {
    use pitlane_model::step::{StepAttempt, StepId, StepOutcome};
    use pitlane_model::step_key::StepKey;
    let mut state = StoredState::default();
    let rules = test_rules();
    let seen = observed_with_tasks(tasks);
    if was_accepted {
        let last = StepAttempt { tries: 1, at: secs_after_noon(NOW - 59), outcome: StepOutcome::Done { ticket: None } };
        state.ledger.insert(StepId::new(CaseId(1), &StepKey::Evacuate(GUEST)), last);
    }
    let view = DecisionView::new(&state, &seen, &rules);
    let mut context = CaseContext::new(&view, case_in_phase(draining_phase(NOW - 3600, empty_test_plan())));
    context.case.owed.tries.extend(earlier_failures.map(|tries| (GUEST, tries)));
    let since = secs_after_noon(NOW - 60);
    let moving = migration_tasks(GUEST, &"pve2".into(), since, &view).expect("it is seen");
    assess_move_and_record_failure(&mut context, GUEST, &StepKey::Evacuate(GUEST), &moving, since);
    (context.case.owed.tries.remove(&GUEST), context.journal.len())
}

/// Tasks are dated in whole seconds of the node's clock. So in this test the failure appears to be earlier than the
/// request.
#[test]
fn a_move_that_fails_at_once_tells_why_and_counts_once() {
    let at_once = || vec![migration_task(NOW - 61, Some((NOW - 61, "storage 'iso' is not online")))];
    let (first, notes) = move_failures_and_journal_entry_count(None, at_once(), true);
    let first = first.expect("it failed");
    assert_eq!((first.failed, first.why.as_str(), notes), (1, "storage 'iso' is not online", 1));

    let (again, notes) = move_failures_and_journal_entry_count(Some(first), at_once(), false);
    assert_eq!((again.map(|tries| tries.failed), notes), (Some(1), 0), "the next one has not begun");
}

#[test]
fn a_move_that_was_accepted_and_did_not_arrive_is_a_failed_try_whatever_the_list_says() {
    assert_eq!(count_failed_moves_and_journal_entries(Vec::new(), true), (1, 1), "its task is missing from the list");
    assert_eq!(count_failed_moves_and_journal_entries(Vec::new(), false), (0, 0), "nobody has accepted it");
    let ended = |status| vec![migration_task(NOW - 58, Some((NOW - 5, status)))];
    assert_eq!(count_failed_moves_and_journal_entries(ended("no room"), true), (1, 1));
    assert_eq!(
        count_failed_moves_and_journal_entries(ended("OK"), true),
        (0, 0),
        "the list of guests is older than that of tasks"
    );
    assert_eq!(
        count_failed_moves_and_journal_entries(ended("VM 7 already running on pve3"), true),
        (0, 1),
        "it has cleared the remains"
    );
}
