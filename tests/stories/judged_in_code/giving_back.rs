//! Budgets, the circuit breaker and the kill switch keep work from starting, but everything owed must still be
//! released. This is checked throughout the crash tests' stories.

use std::time::Duration;

use pitlane::decide::decide;
use pitlane::model::case::{Case, Phase};
use pitlane::model::ids::{Person, RequestId};
use pitlane::model::request::{OperatorRequest, RequestKind};
use pitlane::model::state::StoredState;

use crate::stories::crash::{FULL_CASE_SCRIPT, IN_PLACE_SCRIPT, MAKE_ROOM_SCRIPT};
use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::events::exhaust_budgets;
use pitlane_stories::harness::StoryRunner;
use pitlane_stories::script::{self, StoryEnd, StoryScript};
use pitlane_stories::story_store::story_runtime;

/// A debug build tries only a sample of the moments.
const MOMENT_STRIDE: usize = if cfg!(debug_assertions) { 7 } else { 1 };
/// Longer than any of these stories needs, so only a case that is stuck reaches it.
const STORY_TIME_LIMIT: Duration = Duration::from_secs(24 * 3600);
const TIME_STEP: Duration = Duration::from_secs(10);

fn parse_script(text: &str) -> StoryScript {
    script::parse_story_script(text).expect("the crash tests read this script")
}

fn new_runner(script: &StoryScript) -> StoryRunner {
    StoryRunner::new(script, CrashInjector::never_crashing()).expect("the scene can be set")
}

fn block_on<T>(ends: impl Future<Output = T>) -> T {
    story_runtime().block_on(ends)
}

async fn find_case_with_debts(runner: &StoryRunner) -> Option<Case> {
    let cases = runner.store.list_cases(100).await.expect("it is in memory");
    cases.into_iter().find(|case| case.is_open() && !case.owed.is_settled())
}

async fn are_all_cases_closed(runner: &StoryRunner) -> bool {
    let cases = runner.store.list_cases(100).await.expect("it is in memory");
    !cases.is_empty() && cases.iter().all(|case| !case.is_open())
}

/// Decides each turn twice, with the normal and with exhausted budgets. While a case is giving back, both decisions
/// must be equal.
#[test]
fn no_budget_changes_a_turn_that_gives_back() {
    let mut compared = 0;
    for text in [FULL_CASE_SCRIPT, IN_PLACE_SCRIPT, MAKE_ROOM_SCRIPT] {
        let script = parse_script(text);
        let mut runner = new_runner(&script);
        block_on(async {
            let mut until = Duration::ZERO;
            while !are_all_cases_closed(&runner).await {
                until += TIME_STEP / 2;
                assert!(until < STORY_TIME_LIMIT, "the story ends");
                runner.run_until(&StoryEnd::At(until)).await.expect("the story goes on");
                let snapshot = runner.reconciler.subscribe_snapshots().borrow().clone();
                let gives = |case: &Case| matches!(case.phase, Phase::GivingBack { .. });
                let cases: Vec<Case> = snapshot.state.cases.iter().filter(|case| gives(case)).cloned().collect();
                if cases.is_empty() {
                    continue;
                }
                let state = StoredState { cases, ..(*snapshot.state).clone() };
                let mut without = runner.rules.clone();
                exhaust_budgets(&mut without);
                let free = decide(&state, &snapshot.observed, &runner.rules).decision;
                let bound = decide(&state, &snapshot.observed, &without).decision;
                assert_eq!((free.steps, free.cases, free.notes), (bound.steps, bound.cases, bound.notes));
                compared += 1;
            }
        });
    }
    assert!(compared > 10, "only {compared} turns gave something back: that shows nothing");
}

/// At any moment at which something is owed, the budgets are exhausted, the other nodes raise alarms, and a person
/// aborts the case. Everything must be released.
#[test]
fn exhausted_budgets_do_not_keep_debts_from_being_released() {
    check_abort_at_every_moment(|runner| {
        exhaust_budgets(&mut runner.rules);
        runner.restart_process();
        // A guest that made room would rightly stay away from a faulty home.
        let case = block_on(find_case_with_debts(runner)).expect("something is owed");
        let is_nobodys_home = |node: &&str| case.owed.guests.values().all(|debt| debt.home.as_str() != *node);
        for node in ["pve1", "pve3"].into_iter().filter(is_nobodys_home) {
            for part in ["FAN7", "FAN8"] {
                let episode = runner.start_firing(node, part, pitlane::sim::world::SimSensorState::Bad);
                block_on(runner.store.ingest_alerts(vec![episode])).expect("it is in memory");
            }
        }
    });
}

/// At any moment at which something is owed, the kill switch is on for two minutes, in which any action would make the
/// simulated cluster panic. After an abort, everything must be released.
#[test]
fn a_released_kill_switch_leaves_nothing_behind() {
    check_abort_at_every_moment(|runner| {
        set_kill_switch(runner, true);
        let until = pitlane::model::time::age_at(runner.now(), runner.began) + Duration::from_secs(120);
        block_on(runner.run_until(&StoryEnd::At(until))).expect("two minutes pass");
        set_kill_switch(runner, false);
    });
}

fn set_kill_switch(runner: &mut StoryRunner, pulled: bool) {
    let path = pulled.then(|| std::env::current_exe().expect("this test is a file"));
    runner.kill_file = path;
    runner.ports.lock_cluster().kill_switch = pulled;
    runner.restart_process();
}

/// Applies `disrupt` at each moment of each story, then aborts the case and checks that everything is released.
fn check_abort_at_every_moment(disrupt: impl Fn(&mut StoryRunner)) {
    let mut tried = 0;
    for text in [FULL_CASE_SCRIPT, IN_PLACE_SCRIPT, MAKE_ROOM_SCRIPT] {
        let script = parse_script(text);
        let mut moment = 0;
        loop {
            let mut runner = new_runner(&script);
            let at = TIME_STEP * u32::try_from(moment).expect("few");
            block_on(runner.run_until(&StoryEnd::At(at))).expect("the story begins");
            if block_on(are_all_cases_closed(&runner)) {
                break;
            }
            moment += MOMENT_STRIDE;
            let Some(case) = block_on(find_case_with_debts(&runner)) else { continue };
            disrupt(&mut runner);
            // A technician who has not started yet sees that the case is aborted, and never starts.
            let begins = |what: &str| ["opens", "pulls"].contains(&what);
            runner.events.retain(|event| !event.words.get(1).is_some_and(|what| begins(what)));
            submit_request(&mut runner, 1, RequestKind::Abort { case: case.id, reason: "enough".to_owned() });
            let left = block_on(run_until_case_closes(&mut runner, &case));
            for line in ["guests not as they were: none", "held: none", "work orders open: 0"] {
                assert!(left.contains(line), "from {at:?} in {}: {line}?\n{left}", case.phase.name());
            }
            tried += 1;
        }
    }
    assert!(tried > 10, "only {tried} moments were tried: that shows nothing");
}

fn submit_request(runner: &mut StoryRunner, n: u32, kind: RequestKind) {
    let id = RequestId(format!("enough-{n}"));
    let request = OperatorRequest { id, by: Person::from("operator"), at: runner.now(), ask: kind, revision: None };
    block_on(runner.store.submit_request(&request)).expect("it is in memory");
}

/// Runs until the case is closed, reporting hands-off once the technician has finished. Returns the final state of the
/// cluster.
async fn run_until_case_closes(runner: &mut StoryRunner, case: &Case) -> String {
    let mut until = pitlane::model::time::age_at(runner.now(), runner.began);
    let mut request_count = 1;
    loop {
        until += TIME_STEP * 6;
        assert!(
            until < STORY_TIME_LIMIT,
            "case {} does not end\n{}",
            case.id,
            runner.render_history().await.unwrap_or_default()
        );
        runner.run_until(&StoryEnd::At(until)).await.unwrap_or_else(|why| panic!("{why}"));
        let now = runner.store.find_case(case.id).await.expect("it is in memory").expect("it is there");
        if !now.is_open() {
            return runner.describe_final_state().await.expect("the end can be told");
        }
        if matches!(now.phase, Phase::HandedOver { cancelled: Some(_), claim: None, .. }) && runner.events.is_empty() {
            request_count += 1;
            let what = RequestKind::Done {
                case: case.id,
                note: String::new(),
                hands_off: true,
                leave_guests: false,
                leave_containers: false,
            };
            let request = OperatorRequest {
                id: RequestId(format!("enough-{request_count}")),
                by: Person::from("technician"),
                at: runner.now(),
                ask: what,
                revision: None,
            };
            runner.store.submit_request(&request).await.expect("it is in memory");
        }
    }
}
