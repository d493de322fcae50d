//! One run of the real loop on a generated cluster. Everything that happens in it is a line of a script, so a failure can be
//! kept as a story.

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use pitlane::model::time::age;
use pitlane::sim::World;

use super::cluster::Cluster;
use crate::stories::deadly::Scythe;
use crate::stories::harness::Teller;
use crate::stories::script::{self, Until};

pub type Trial = fn(&Cluster) -> Result<Outcome, Failure>;

/// How a trial ended that broke no property.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    Drained,
    Refused,
    Recovered,
    NoGreenCard,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FailureKind {
    /// The simulation panicked at something unsafe, or pitlane panicked.
    Panic,
    /// The story could not go on: an unknown command, a page that never says "safe".
    StoryBroke,
    RefusedByProxmox,
    OutOfMemory,
    LostProcessorFeature,
    LostStorage,
    Unfinished,
    NotHome,
    FalseNo,
    FalseGreen,
}

#[derive(Clone, Debug)]
pub struct Failure {
    pub kind: FailureKind,
    pub text: String,
    pub script: String,
}

impl Failure {
    /// The same but for numbers, which change when a cluster is made smaller.
    pub fn is_like(&self, other: &Self) -> bool {
        let without_numbers = |text: &str| text.replace(|c: char| c.is_ascii_digit(), "");
        self.kind == other.kind && without_numbers(&self.text) == without_numbers(&other.text)
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}: {}", self.kind, self.text)
    }
}

/// A broken property, before its script is known.
pub struct Violation(pub FailureKind, pub String);

impl From<String> for Violation {
    fn from(text: String) -> Self {
        Self(FailureKind::StoryBroke, text)
    }
}

pub struct Story {
    pub teller: Teller,
    script: String,
}

/// Begins a story with this setting and lets `steps` continue it.
pub fn run(
    setting: String,
    steps: impl AsyncFnOnce(&mut Story) -> Result<Outcome, Violation>,
) -> Result<Outcome, Failure> {
    let teller = script::parse(&setting).and_then(|script| Teller::new(&script, Scythe::idle()));
    let mut story =
        Story { teller: teller.unwrap_or_else(|why| panic!("{why}\n{setting}")), script: setting };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let result =
        catch_unwind(AssertUnwindSafe(|| runtime.block_on(steps(&mut story)))).unwrap_or_else(|panic| {
            let text = panic.downcast_ref::<String>().cloned().unwrap_or_else(|| "see above".to_owned());
            Err(Violation(FailureKind::Panic, text))
        });
    result.map_err(|Violation(kind, text)| Failure {
        kind,
        text,
        script: format!("{}until {}s\n", story.script, story.elapsed().as_secs() + 30),
    })
}

impl Story {
    /// Adds lines that begin with `at` or `after`.
    pub fn add_events(&mut self, lines: &str) -> Result<(), String> {
        self.teller.events.extend(script::parse(lines)?.events);
        self.script += &format!("{}\n", lines.trim_end());
        Ok(())
    }

    /// Runs at least one turn.
    pub async fn run_for(&mut self, secs: u64) -> Result<(), String> {
        let end = self.elapsed() + Duration::from_secs(secs);
        self.teller.run(&Until::At(end)).await
    }

    pub fn elapsed(&self) -> Duration {
        age(self.teller.now(), self.teller.began)
    }

    /// A copy of the cluster as it is.
    pub fn world(&self) -> World {
        self.teller.ports.world().clone()
    }
}
