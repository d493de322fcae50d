//! Runs the real loop once on a generated cluster. Every event is a script line, so that a failure can be saved as a
//! story.

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use pitlane_model::time::age_at;
use pitlane_sim::SimCluster;

use super::cluster::GeneratedCluster;
use crate::restores::RestoreProperty;
use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::StoryRunner;
use pitlane_stories::script::{self, StoryEnd};

pub(crate) type TrialFn = fn(&GeneratedCluster) -> Result<TrialOutcome, TrialFailure>;

/// How a trial ended if it violated no property.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum TrialOutcome {
    Drained,
    Refused,
    Recovered,
    Updated,
    /// The work waits for a person.
    Asked,
    NoGreenCard,
    FailuresReported,
    /// Has an entry for each time that a property was judged.
    Judged(Vec<RestoreProperty>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TrialFailureKind {
    /// The simulated cluster panicked at an unsafe action, or pitlane panicked.
    Panic,
    /// The script could not continue, for example because of an unknown command or a node that never became safe to
    /// power off.
    ScriptFailed,
    RefusedByProxmox,
    OutOfMemory,
    LostProcessorFeature,
    LostNetwork,
    LostStorage,
    OtherPowerState,
    Unfinished,
    NotHome,
    FalseNo,
    FalseGreen,
    NeedlessWarning,
    NeedlessDrain,
    NeedlessCall,
    UnreportedFailure,
    Restore(RestoreProperty),
}

#[derive(Clone, Debug)]
pub(crate) struct TrialFailure {
    pub kind: TrialFailureKind,
    pub text: String,
    pub script: String,
}

impl TrialFailure {
    /// Whether both failures are equal apart from numbers, which change when a cluster is minimized.
    pub(crate) fn is_similar_to(&self, other: &Self) -> bool {
        let without_numbers = |text: &str| text.replace(|c: char| c.is_ascii_digit(), "");
        self.kind == other.kind && without_numbers(&self.text) == without_numbers(&other.text)
    }
}

impl fmt::Display for TrialFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}: {}", self.kind, self.text)
    }
}

/// A violated property; it becomes a [`TrialFailure`] once its script is attached.
pub(crate) struct PropertyViolation(pub TrialFailureKind, pub String);

impl From<String> for PropertyViolation {
    fn from(text: String) -> Self {
        Self(TrialFailureKind::ScriptFailed, text)
    }
}

pub(crate) struct TrialStory {
    pub teller: StoryRunner,
    script: String,
}

/// Starts a story with these setup lines and lets `steps` continue it. A panic becomes a failure.
pub(crate) fn run_trial(
    setting: String,
    steps: impl AsyncFnOnce(&mut TrialStory) -> Result<TrialOutcome, PropertyViolation>,
) -> Result<TrialOutcome, TrialFailure> {
    let teller = script::parse_story_script(&setting)
        .and_then(|script| StoryRunner::new(&script, CrashInjector::never_crashing()));
    let mut story = TrialStory { teller: teller.unwrap_or_else(|why| panic!("{why}\n{setting}")), script: setting };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let result = catch_unwind(AssertUnwindSafe(|| runtime.block_on(steps(&mut story)))).unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().cloned().unwrap_or_else(|| "see above".to_owned());
        Err(PropertyViolation(TrialFailureKind::Panic, text))
    });
    result.map_err(|PropertyViolation(kind, text)| TrialFailure {
        kind,
        text,
        script: format!("{}until {}s\n", story.script, story.elapsed_time().as_secs() + 30),
    })
}

impl TrialStory {
    /// Adds script lines, each of which must begin with `at` or `after`.
    pub(crate) fn add_events(&mut self, lines: &str) -> Result<(), String> {
        self.teller.events.extend(script::parse_story_script(lines)?.events);
        self.script += &format!("{}\n", lines.trim_end());
        Ok(())
    }

    /// Runs the loop for `secs` seconds of simulated time, and for at least one turn.
    pub(crate) async fn run_for(&mut self, secs: u64) -> Result<(), String> {
        let end = self.elapsed_time() + Duration::from_secs(secs);
        self.teller.run_until(&StoryEnd::At(end)).await
    }

    pub(crate) fn elapsed_time(&self) -> Duration {
        age_at(self.teller.now(), self.teller.began)
    }

    /// A copy of the simulated cluster's current state.
    pub(crate) fn cluster_copy(&self) -> SimCluster {
        self.teller.ports.lock_cluster().clone()
    }
}
