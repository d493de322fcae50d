//! A step whose deadline has passed is not started, because it was decided on an observation that may be outdated.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use pitlane::model::ids::CaseId;
use pitlane::model::step::StepOutcome;
use pitlane::sim::world::SimActor;

use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::StoryRunner;
use pitlane_stories::script::{self, StoryEnd};
use pitlane_stories::story_store::story_runtime;

const FULL_CASE_SCRIPT: &str = include_str!("../crash/full-case.script");

/// While each commit takes 1.5 times `step_for`, no step starts. Once commits are fast again, the case finishes
/// normally.
#[test]
fn a_step_that_outlives_its_turn_is_not_begun() {
    let script = script::parse_story_script(FULL_CASE_SCRIPT).expect("the crash tests read this script");
    let mut runner = StoryRunner::new(&script, CrashInjector::never_crashing()).expect("the scene can be set");
    let step_for = runner.rules.limits.step_for.0.as_secs();
    let runtime = story_runtime();
    runtime.block_on(async {
        runner.crashes.commit_stall_secs.store(step_for + step_for / 2, Ordering::SeqCst);
        runner.run_until(&StoryEnd::At(Duration::from_secs(3600))).await.expect("an hour passes");
        assert_eq!(
            runner.ports.lock_cluster().count_effects_by(SimActor::Pitlane),
            BTreeMap::new(),
            "steps were begun too late"
        );
        let ledger = runner.store.read_attempt_log(CaseId(1)).await.expect("the ledger is in memory");
        assert!(!ledger.is_empty(), "no step was planned: the test shows nothing");
        for (id, attempt) in &ledger {
            assert_eq!(attempt.outcome, StepOutcome::Expired, "{id}");
        }

        runner.crashes.commit_stall_secs.store(0, Ordering::SeqCst);
        runner.run_until(&StoryEnd::Closed).await.expect("the case is closed when the disk is well again");
        let left = runner.describe_final_state().await.expect("the end can be told");
        for line in ["guests not as they were: none", "held: none", "work orders open: 0"] {
            assert!(left.contains(line), "{line}? {left}");
        }
    });
}
