//! The judge of the views. Whenever the situation changes, it opens the pages, the JSON and the commands' texts on a
//! copy of the story, compares them with each other and with the simulated cluster, and presses each button of a banner.

mod agreement;
mod banner;
mod buttons;
mod site;

use std::collections::BTreeSet;
use std::sync::Arc;

use pitlane_model::ids::CaseId;
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;

use crate::harness::StoryRunner;
use crate::story_store::story_runtime;
use pitlane_ports::Clock;
use site::Moment;

#[derive(Default)]
pub struct ViewsJudge {
    last_turn_at: Option<Time>,
    open_cases: BTreeSet<CaseId>,
    judged_situations: BTreeSet<String>,
    pressed_buttons: BTreeSet<String>,
}

impl ViewsJudge {
    /// Call it after each turn. Returns what the views have got wrong.
    pub fn judge_turn(&mut self, runner: &StoryRunner) -> Vec<String> {
        let snapshot = runner.reconciler.subscribe_snapshots().borrow().clone();
        let is_new_turn = self.last_turn_at.replace(snapshot.turn_at) != Some(snapshot.turn_at);
        let is_current = snapshot.turn_at != Time::MIN && snapshot.is_loop_alive(runner.ports.now());
        if !is_new_turn || !is_current {
            return Vec::new();
        }
        let open: BTreeSet<CaseId> = snapshot.state.cases.iter().map(|case| case.id).collect();
        let closed = &std::mem::replace(&mut self.open_cases, open) - &self.open_cases;
        if !self.judged_situations.insert(describe_situation(&snapshot)) && closed.is_empty() {
            return Vec::new();
        }

        let moment = Moment::of(runner, Arc::clone(&snapshot));
        let judge = async {
            let Some(site) = moment.open_site() else { return Vec::new() };
            let (mut findings, pages) = agreement::compare_views(&site, &closed).await;
            findings.extend(buttons::press_new_buttons(&moment, &pages, &mut self.pressed_buttons).await);
            findings
        };
        // Its own runtime keeps the judge's timers and tasks away from the story's paused clock.
        let findings = std::thread::scope(|scope| scope.spawn(|| story_runtime().block_on(judge)).join());
        let findings = findings.unwrap_or_else(|_| vec!["a view has panicked".to_owned()]);
        findings.into_iter().map(|finding| format!("at {}, {finding}", snapshot.turn_at)).collect()
    }
}

/// Leaves out names and numbers, so that the same situation of another node is not judged again.
fn describe_situation(snapshot: &TurnSnapshot) -> String {
    let concerns = snapshot.display.assessment.concerns.iter().map(|one| (one.kind, one.actor, one.step));
    let cases = snapshot.state.cases.iter().map(|case| {
        let wait = case.wait.as_ref().filter(|wait| !wait.is_omitted_from_journal());
        (case.phase.name(), wait.map(|wait| wait.name()))
    });
    let rounds = snapshot.state.unfinished_rounds().map(|round| snapshot.next_step_of_round(round));
    let outages = snapshot.state.outages.iter().map(|outage| {
        (
            outage.is_node_offline(),
            outage.failback.is_running(),
            outage.power_order.as_ref().map(|order| (order.to, order.has_ended())),
        )
    });
    format!("{:?}", (Vec::from_iter(concerns), Vec::from_iter(cases), Vec::from_iter(rounds), Vec::from_iter(outages)))
}
