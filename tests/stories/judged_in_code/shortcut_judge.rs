//! The judge of the reading shortcuts finds a step that a full reading would not allow.

use std::time::Duration;

use pitlane::decide::DecidedTurn;
use pitlane::model::observation::Observed;
use pitlane::model::seen::PortError;
use pitlane::model::state::StoredState;
use pitlane::reconcile::{Ports, ShortcutAudit};
use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::StoryRunner;
use pitlane_stories::script::{StoryEnd, parse_story_script};
use pitlane_stories::shortcut_judge::ShortcutJudge;

/// Changes the full reading, as if the shortened one had missed something.
struct WithMissedFact<'a> {
    judge: &'a ShortcutJudge<'a>,
    add_fact: fn(&mut Observed),
}

impl ShortcutAudit for WithMissedFact<'_> {
    fn is_judged(&self, state: &StoredState, decided: &DecidedTurn) -> bool {
        self.judge.is_judged(state, decided)
    }

    fn copy_ports(&self, ports: &Ports) -> Ports {
        self.judge.copy_ports(ports)
    }

    fn judge_decision(&self, state: &StoredState, shortened: &Observed, decided: &DecidedTurn, mut full: Observed) {
        (self.add_fact)(&mut full);
        self.judge.judge_decision(state, shortened, decided, full);
    }
}

/// Judges the turn that refills the slots of a drain.
async fn judge_second_migrations(add_fact: fn(&mut Observed)) -> Result<(), String> {
    let vms: String = (101..=106).map(|id| format!("vm {id} on pve2\n")).collect();
    let script = parse_story_script(&format!("nodes 4\nceph 2\n{vms}at 0s ask drain pve2 yes\n")).expect("a script");
    let mut runner = StoryRunner::new(&script, CrashInjector::never_crashing()).expect("a cluster");
    runner.run_until(&StoryEnd::At(Duration::from_secs(1))).await.expect("the drain begins");
    runner.ports.advance_secs(30);

    let judge = ShortcutJudge::new(&runner.ports, &runner.store, &runner.rules);
    runner.reconciler.run_turn_with_audit(Some(&WithMissedFact { judge: &judge, add_fact })).await.expect("a turn");
    judge.into_verdict()
}

#[tokio::test]
async fn a_migration_must_follow_from_a_full_reading_except_for_a_change_in_ceph() {
    assert_eq!(judge_second_migrations(|_| ()).await, Ok(()));

    let lose_ceph = |full: &mut Observed| full.ceph = PortError::Unreachable("no monitor".into()).into();
    assert_eq!(judge_second_migrations(lose_ceph).await, Ok(()));

    let finding = judge_second_migrations(|full| full.pve.guests.clear()).await.expect_err("no guest can be read");
    assert!(finding.contains("Migrate"), "{finding}");
}
