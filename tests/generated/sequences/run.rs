//! Plays one sequence on the story harness, and records it as a script.

use std::collections::BTreeSet;
use std::ops::Deref;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use pitlane_model::api::rounds::RoundView;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::time::age_at;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_sim::SimCluster;
use pitlane_sim::world::{SimNode, SimNodeState};
use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::StoryRunner;
use pitlane_stories::script::{self, StoryEnd};
use pitlane_stories::views::ViewsJudge;

use super::SequenceProperty;
use super::assessment::AssessmentWatch;
use super::damage::{NodeDamage, check_damaged_node_stays_out};
use super::old_approvals::OldApprovalWatch;
use super::plan::{EventGap, SequencePlan};
use super::{
    SequenceFindings, absences, advice, agreement, cluster_stop, endless, events, forecasts, judge, pairs, parts,
    people, power_failure, progress,
};
use crate::random::RandomStream;

/// Possible delays between events, chosen to fall within a step, within a drain, and after a node's update.
const GAPS_SECS: [u64; 7] = [0, 0, 10, 20, 40, 90, 240];
const COOPERATION_STEPS_MAX: usize = 50;
const JUDGE_EVERY: Duration = Duration::from_secs(60);

pub(super) struct SequenceRun<'a> {
    pub plan: &'a SequencePlan,
    pub teller: StoryRunner,
    pub rng: RandomStream,
    pub findings: &'a mut SequenceFindings,
    pub messages_read: BTreeSet<String>,
    /// The commands that pitlane's messages currently suggest.
    pub advised: Vec<String>,
    /// The script line that ends each lasting trouble.
    pub trouble_endings: Vec<String>,
    /// The damage that nobody has fixed or accepted yet.
    pub damage: Option<NodeDamage>,
    pub suspicions: judge::Suspicions,
    pub lines_played: usize,
    pub old_approval_watch: OldApprovalWatch,
    assessment_watch: AssessmentWatch,
    part_watch: parts::PartWatch,
    views: ViewsJudge,
}

/// Plays the sequence up to its first violation.
pub(super) fn run_sequence(plan: &SequencePlan) -> SequenceFindings {
    let mut findings = SequenceFindings { script: plan.setup_lines(), ..SequenceFindings::default() };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().expect("a runtime");
    let setup = script::parse_story_script(&findings.script).expect("the setup is a script");
    let mut run = SequenceRun {
        plan,
        teller: StoryRunner::new(&setup, CrashInjector::never_crashing()).expect("the cluster can be built"),
        rng: plan.closing_rng.clone(),
        findings: &mut findings,
        messages_read: BTreeSet::new(),
        advised: Vec::new(),
        trouble_endings: Vec::new(),
        damage: plan.damage.clone(),
        suspicions: judge::Suspicions::default(),
        lines_played: 0,
        old_approval_watch: OldApprovalWatch::default(),
        assessment_watch: AssessmentWatch::default(),
        part_watch: parts::PartWatch::default(),
        views: ViewsJudge::default(),
    };
    // The simulated cluster panics when something unsafe is done to it.
    let played = catch_unwind(AssertUnwindSafe(|| runtime.block_on(run.play_all_events())));
    let panic_text = |panic: Box<dyn std::any::Any + Send>| panic.downcast::<String>().map(|text| *text);
    let played = played.unwrap_or_else(|panic| Err(panic_text(panic).unwrap_or_else(|_| "a panic".to_owned())));
    run.findings.violation = run.findings.violation.take().or(played.err());
    run.findings.add_stop_judgements(&run.teller.ports.lock_cluster().safety.stop_judge);
    if run.findings.violation.is_some() {
        run.findings.history = runtime.block_on(run.teller.render_history()).unwrap_or_else(|why| why);
    }
    findings.script += &format!("until {}s\n", (findings.simulated + JUDGE_EVERY).as_secs());
    findings
}

impl SequenceRun<'_> {
    async fn play_all_events(&mut self) -> Result<(), String> {
        self.run_for(10).await?;
        for event in &self.plan.events {
            self.rng = event.rng.clone();
            let gap = self.rng.pick_one(&GAPS_SECS);
            // Events also fall between two turns.
            self.teller.ports.advance_secs(1 + self.rng.next_below(3));
            if self.plan.has_repairs_in_place {
                parts::break_part(self).await?;
            }
            events::play_event(self, event.kind).await?;
            match event.gap {
                EventGap::Random if gap > 0 || self.plan.compares_answers => self.run_for(gap.max(10)).await?,
                EventGap::Random | EventGap::None => {}
                EventGap::Until(activity) => self.cooperate_until(activity).await?,
            }
            if self.plan.compares_answers {
                self.compare_answers().await?;
            }
        }
        if self.plan.compares_answers {
            endless::check_endless_waits(self).await?;
            self.compare_answers().await?;
        }
        judge::check_recoveries(self).await;
        self.rng = self.plan.closing_rng.clone();
        progress::check_progress(self).await?;
        judge::check_recoveries(self).await;

        if let Some(absence) = &self.plan.absence {
            absences::play_absence(self, absence).await?;
        }
        if let Some(rng) = &self.plan.cluster_stop_rng {
            self.rng = rng.clone();
            if self.plan.is_power_failure {
                power_failure::play_power_failure(self).await?;
            } else {
                cluster_stop::stop_and_start_cluster(self).await?;
            }
            progress::check_progress(self).await?;
        }
        Ok(())
    }

    /// Gives up after a while, because the cluster may not allow the activity.
    pub(super) async fn cooperate_until(&mut self, activity: &str) -> Result<(), String> {
        for step in 0..COOPERATION_STEPS_MAX {
            if pairs::activities_in_progress(self).contains(&activity) || self.has_no_work() {
                break;
            }
            if step % 2 == 0 {
                people::do_what_pitlane_asks(self).await?;
            } else {
                self.run_for(5).await?;
            }
        }
        Ok(())
    }

    fn has_no_work(&self) -> bool {
        let state = &self.turn_snapshot().state;
        state.cases.is_empty()
            && state.outages.is_empty()
            && state.unfinished_rounds().next().is_none()
            && self.teller.rules.rounds.schedules.is_empty()
            && self.trouble_endings.is_empty()
    }

    async fn compare_answers(&mut self) -> Result<(), String> {
        let judged = agreement::check_agreement(self).await?;
        forecasts::check_forecasts(self);
        self.advised = advice::check_advice(self, &judged).await?;
        Ok(())
    }

    /// Adds a script line that is played before the next turn.
    pub(super) fn queue_line(&mut self, words: &str) -> Result<(), String> {
        let line = format!("at {}s {words}\n", self.elapsed_time().as_secs());
        self.findings.script.push_str(&line);
        self.lines_played += 1;
        self.old_approval_watch.follow_line(words, &self.teller.ports.lock_cluster());
        self.teller.events.extend(script::parse_story_script(&line)?.events);
        Ok(())
    }

    /// Plays one script line at the current time, then runs a turn.
    pub(super) async fn play_line(&mut self, words: &str) -> Result<(), String> {
        self.queue_line(words)?;
        self.run_for(0).await
    }

    /// Begins a trouble that lasts until the line `ending` is played, unless it is there already.
    pub(super) async fn play_trouble(&mut self, words: &str, ending: &str) -> Result<(), String> {
        if self.trouble_endings.iter().any(|line| line == ending) {
            return Ok(());
        }
        self.trouble_endings.push(ending.to_owned());
        self.play_line(words).await
    }

    pub(super) async fn end_troubles(&mut self, is_chosen: impl Fn(&str) -> bool) -> Result<(), String> {
        let endings: Vec<_> = self.trouble_endings.extract_if(.., |line| is_chosen(line)).collect();
        endings.iter().try_for_each(|line| self.queue_line(line))?;
        self.run_for(0).await
    }

    /// Runs the loop for at least `secs` seconds of simulated time, and for at least one turn.
    pub(super) async fn run_for(&mut self, secs: u64) -> Result<(), String> {
        let end = self.elapsed_time() + Duration::from_secs(secs);
        loop {
            let until = StoryEnd::At(end.min(self.elapsed_time() + JUDGE_EVERY));
            let Self { teller, assessment_watch, old_approval_watch, part_watch, views, findings, .. } = self;
            let judge_turn = |teller: &StoryRunner| {
                old_approval_watch.judge_turn(&teller.ports.lock_cluster(), findings);
                assessment_watch.judge_turn(teller, findings);
                part_watch.judge_turn(teller, findings);
                let wrong = views.judge_turn(teller);
                findings.record_check(SequenceProperty::ViewsAgree, wrong.is_empty(), || wrong.join("\n"));
            };
            teller.run_and_watch_until(&until, Box::new(judge_turn)).await?;
            self.findings.simulated = self.elapsed_time();
            judge::judge_moment(self);
            check_damaged_node_stays_out(self);
            if let Some(violation) = &self.findings.violation {
                return Err(violation.clone());
            }
            if self.elapsed_time() >= end {
                return Ok(());
            }
        }
    }

    pub(super) fn world(&self) -> impl Deref<Target = SimCluster> {
        self.teller.ports.lock_cluster()
    }

    /// The nodes that are dead or cut off.
    pub(super) fn failed_nodes(&self) -> Vec<NodeName> {
        let has_failed = |node: &SimNode| node.cut.is_some() || node.state == SimNodeState::Off { clean: false };
        self.world().nodes.iter().filter(|(_, node)| has_failed(node)).map(|(name, _)| name.clone()).collect()
    }

    /// Prefers the nodes that guests were moved to, and the one that began with the difficult guests.
    pub(super) fn pick_node(&mut self) -> NodeName {
        let nodes: Vec<_> = self.world().nodes.keys().cloned().collect();
        let chosen = match self.rng.next_below(4) {
            0 => None,
            1 => self.pick_by_position(&nodes),
            _ => self.pick_guest().map(|id| self.world().guests[&id].node.clone()),
        };
        chosen.unwrap_or_else(|| self.plan.cluster.subject.clone())
    }

    /// Prefers guests that are away from home. Each guest draws a rank, so that the choice stays the same when
    /// shrinking removes other guests.
    pub(super) fn pick_guest(&mut self) -> Option<GuestId> {
        let number = self.rng.next_below(u64::MAX);
        let prefers_moved = self.rng.roll_percent(75);
        let world = self.world();
        let guests = world.origin.keys().copied().filter(|id| world.guests.contains_key(id));
        guests.min_by_key(|id| {
            let is_home = world.guests[id].node == world.origin[id].0;
            (prefers_moved && is_home, self.rng.stream(&format!("{number} {id}")).next_below(u64::MAX))
        })
    }

    pub(super) fn pick_word(&mut self, words: &[&'static str]) -> &'static str {
        self.rng.pick_one(words)
    }

    /// Adds a comment to the recorded script.
    pub(super) fn add_script_comment(&mut self, text: &str) {
        self.findings.script.push_str(&format!("# {}s: {text}\n", self.elapsed_time().as_secs()));
    }

    /// For lists that the run produces. Their text may come from pitlane, and its wording must not decide the pick.
    pub(super) fn pick_by_position<T: Clone>(&mut self, choices: &[T]) -> Option<T> {
        choices.get(self.rng.next_below(choices.len().max(1) as u64) as usize).cloned()
    }

    pub(super) fn turn_snapshot(&self) -> Arc<TurnSnapshot> {
        self.teller.reconciler.subscribe_snapshots().borrow().clone()
    }

    /// The unfinished round, as `update show` and the web pages display it.
    pub(super) fn round_view(&self) -> Option<RoundView> {
        let state = &self.turn_snapshot().state;
        let rules = &self.teller.rules.rounds;
        let now = self.teller.now();
        state.round.as_ref().map(|round| RoundView::from_round(round, &state.cases, rules, now))
    }

    fn elapsed_time(&self) -> Duration {
        age_at(self.teller.now(), self.teller.began)
    }
}
