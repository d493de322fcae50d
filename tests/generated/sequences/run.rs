//! Plays one random sequence on the story harness, and records it as a script.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use pitlane::model::api::rounds::RoundView;
use pitlane::model::time::age_at;
use pitlane::model::turn_snapshot::TurnSnapshot;
use pitlane::sim::world::SeededRng;

use super::{SequenceFindings, advice, agreement, endless, events, forecasts};
use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::StoryRunner;
use pitlane_stories::script::{self, StoryEnd};

const EVENTS_PER_SEQUENCE: usize = 9;
/// Possible delays between events, chosen to fall within a drain, after it, and after a node's update.
const GAPS_SECS: [u64; 5] = [10, 20, 40, 90, 240];

pub struct SequenceRun<'a> {
    pub teller: StoryRunner,
    pub rng: SeededRng,
    pub findings: &'a mut SequenceFindings,
    pub messages_read: BTreeSet<String>,
    script: &'a mut String,
}

/// Plays the seed's sequence, and returns its findings and its script.
pub fn run_sequence(seed: u64) -> (SequenceFindings, String) {
    let mut findings = SequenceFindings::default();
    let mut rng = SeededRng::new(seed);
    let mut script = events::cluster_setup_lines(seed, &mut rng);
    // The simulated cluster panics when something unsafe is done to it.
    let played = catch_unwind(AssertUnwindSafe(|| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let teller = StoryRunner::new(&script::parse_story_script(&script)?, CrashInjector::never_crashing())?;
        let messages_read = BTreeSet::new();
        let mut run = SequenceRun { teller, rng, findings: &mut findings, messages_read, script: &mut script };
        runtime.map_err(|why| why.to_string())?.block_on(async {
            let played = run.play_all_events().await;
            run.script.push_str(&format!("until {}s\n", run.elapsed_time().as_secs()));
            played
        })
    }));
    let panic_text = |panic: Box<dyn std::any::Any + Send>| panic.downcast::<String>().map(|text| *text);
    let played = played.unwrap_or_else(|panic| Err(panic_text(panic).unwrap_or_else(|_| "a panic".to_owned())));
    findings.violations.extend(played.err().map(|why| format!("the sequence stops: {why}")));
    (findings, script)
}

impl SequenceRun<'_> {
    async fn play_all_events(&mut self) -> Result<(), String> {
        self.run_for(10).await?;
        let mut advised = Vec::new();
        for _ in 0..EVENTS_PER_SEQUENCE {
            events::play_random_event(self, &advised).await?;
            let gap = self.pick_one(&GAPS_SECS).unwrap_or_default();
            self.run_for(gap).await?;
            advised = self.check_properties().await?;
        }
        endless::check_endless_waits(self).await?;
        self.check_properties().await.map(drop)
    }

    /// Checks the properties that must hold after every event. Returns the commands that pitlane currently suggests.
    async fn check_properties(&mut self) -> Result<Vec<String>, String> {
        let judged = agreement::check_agreement(self).await?;
        forecasts::check_forecasts(self);
        advice::check_advice(self, &judged).await
    }

    /// Plays one script line at the current time, then runs a turn.
    pub async fn play_line(&mut self, words: &str) -> Result<(), String> {
        let line = format!("at {}s {words}\n", self.elapsed_time().as_secs());
        self.script.push_str(&line);
        self.teller.events.extend(script::parse_story_script(&line)?.events);
        self.run_for(0).await
    }

    /// Runs the loop for at least `secs` seconds of simulated time, and for at least one turn.
    pub async fn run_for(&mut self, secs: u64) -> Result<(), String> {
        let until = StoryEnd::At(self.elapsed_time() + Duration::from_secs(secs));
        self.teller.run_until(&until).await
    }

    /// Adds a comment to the recorded script.
    pub fn add_script_comment(&mut self, text: &str) {
        self.script.push_str(&format!("# {}s: {text}\n", self.elapsed_time().as_secs()));
    }

    pub fn pick_one<T: Clone>(&mut self, choices: &[T]) -> Option<T> {
        choices.get(self.rng.next_below(choices.len().max(1) as u64) as usize).cloned()
    }

    pub fn turn_snapshot(&self) -> Arc<TurnSnapshot> {
        self.teller.reconciler.subscribe_snapshots().borrow().clone()
    }

    /// The unfinished round, as `round show` and the web pages display it.
    pub fn round_view(&self) -> Option<RoundView> {
        let state = &self.turn_snapshot().state;
        let rules = &self.teller.rules.rounds;
        let now = self.teller.now();
        state.round.as_ref().map(|round| RoundView::from_round(round, &state.cases, rules, now))
    }

    fn elapsed_time(&self) -> Duration {
        age_at(self.teller.now(), self.teller.began)
    }
}
