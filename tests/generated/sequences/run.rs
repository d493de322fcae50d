//! Plays one sequence over the stories' harness, and writes it down as a script.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use pitlane::model::round::RoundView;
use pitlane::model::shown::Shown;
use pitlane::model::time::age;
use pitlane::sim::world::Chance;

use super::{Findings, advice, agreement, endless, events, forecasts};
use crate::stories::deadly::Scythe;
use crate::stories::harness::Teller;
use crate::stories::script::{self, Until};

const EVENTS: usize = 9;
/// Seconds between two events: within a drain, after it, and after a node's update.
const GAPS: [u64; 5] = [10, 20, 40, 90, 240];

pub struct Run<'a> {
    pub teller: Teller,
    pub chance: Chance,
    pub findings: &'a mut Findings,
    pub messages_read: BTreeSet<String>,
    script: &'a mut String,
}

/// What the seed's sequence shows, and its script.
pub fn sequence(seed: u64) -> (Findings, String) {
    let (mut findings, mut chance) = (Findings::default(), Chance::new(seed));
    let mut script = events::cluster(seed, &mut chance);
    // The simulated cluster panics when something unsafe is done to it.
    let played = catch_unwind(AssertUnwindSafe(|| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let teller = Teller::new(&script::parse(&script)?, Scythe::idle())?;
        let messages_read = BTreeSet::new();
        let mut run = Run { teller, chance, findings: &mut findings, messages_read, script: &mut script };
        runtime.map_err(|why| why.to_string())?.block_on(async {
            let played = run.play().await;
            run.script.push_str(&format!("until {}s\n", run.elapsed().as_secs()));
            played
        })
    }));
    let panic_text = |panic: Box<dyn std::any::Any + Send>| panic.downcast::<String>().map(|text| *text);
    let played =
        played.unwrap_or_else(|panic| Err(panic_text(panic).unwrap_or_else(|_| "a panic".to_owned())));
    findings.violations.extend(played.err().map(|why| format!("the sequence stops: {why}")));
    (findings, script)
}

impl Run<'_> {
    async fn play(&mut self) -> Result<(), String> {
        self.wait(10).await?;
        let mut advised = Vec::new();
        for _ in 0..EVENTS {
            events::next(self, &advised).await?;
            let gap = self.pick(&GAPS).unwrap_or_default();
            self.wait(gap).await?;
            advised = self.check_properties().await?;
        }
        endless::check(self).await?;
        self.check_properties().await.map(drop)
    }

    /// Returns the commands that are advised now.
    async fn check_properties(&mut self) -> Result<Vec<String>, String> {
        let judged = agreement::check(self).await?;
        forecasts::check(self);
        advice::check(self, &judged).await
    }

    /// One line of a script happens now, and a turn follows.
    pub async fn happen(&mut self, words: &str) -> Result<(), String> {
        let line = format!("at {}s {words}\n", self.elapsed().as_secs());
        self.script.push_str(&line);
        self.teller.events.extend(script::parse(&line)?.events);
        self.wait(0).await
    }

    /// Turns for at least so long, and at least once.
    pub async fn wait(&mut self, secs: u64) -> Result<(), String> {
        let until = Until::At(self.elapsed() + Duration::from_secs(secs));
        self.teller.run(&until).await
    }

    /// Leaves a remark in the script.
    pub fn remark(&mut self, text: &str) {
        self.script.push_str(&format!("# {}s: {text}\n", self.elapsed().as_secs()));
    }

    pub fn pick<T: Clone>(&mut self, choices: &[T]) -> Option<T> {
        choices.get(self.chance.below(choices.len().max(1) as u64) as usize).cloned()
    }

    pub fn shown(&self) -> Arc<Shown> {
        self.teller.reconciler.shown().borrow().clone()
    }

    /// The round that is not over, as `round show` and the pages have it.
    pub fn round_view(&self) -> Option<RoundView> {
        let state = &self.shown().state;
        let (rules, now) = (&self.teller.rules.rounds, self.teller.now());
        state.round.as_ref().map(|round| RoundView::of(round, &state.cases, rules, now))
    }

    fn elapsed(&self) -> Duration {
        age(self.teller.now(), self.teller.began)
    }
}
