//! The `expect` lines of a script: what must be true of the story, whatever history is recorded. A played story yields
//! a list of facts, and a claim says how many of them match a pattern. `src/stories/README.md` lists the forms.

mod collect;
mod facts;
mod known_names;
mod parse;

use std::time::Duration;

use pitlane_model::ids::GuestId;
use pitlane_sim::SimCluster;
use pitlane_sim::world::{AuditExpectations, audit_final_state};

pub(crate) use self::collect::StoryObservations;
pub use self::facts::StoryFact;
use self::facts::{FactKind, FactPattern};
pub(crate) use self::parse::parse_claim;

#[derive(Clone, Debug)]
pub struct StoryClaim {
    line: String,
    pattern: FactPattern,
    /// How many facts must match; `None` means at least one.
    count: Option<usize>,
    limits: Vec<(TimeLimit, Moment)>,
}

#[derive(Clone, Copy, Debug)]
enum TimeLimit {
    Before,
    /// Includes the moment itself, because a turn follows an event in the same second.
    After,
    Within(Duration),
}

#[derive(Clone, Debug)]
enum Moment {
    At(Duration),
    First(FactPattern),
}

impl StoryClaim {
    /// Returns an error that quotes the claim if it is false, or if it could never be false.
    pub fn check(&self, facts: &[StoryFact]) -> Result<(), String> {
        self.compare_with(facts).map_err(|why| format!("{}: {why}", self.line))
    }

    fn compare_with(&self, facts: &[StoryFact]) -> Result<(), String> {
        let mut matching: Vec<&StoryFact> = facts.iter().filter(|fact| self.pattern.matches(fact)).collect();
        if matching.is_empty() && self.count == Some(0) {
            known_names::ensure_pattern_can_match(&self.pattern, facts)?;
        }
        for (limit, moment) in &self.limits {
            let moment = moment.find_time(facts)?;
            matching.retain(|fact| match limit {
                TimeLimit::Before => fact.at < moment,
                TimeLimit::After => fact.at >= moment,
                TimeLimit::Within(span) => (moment..=moment + *span).contains(&fact.at),
            });
        }
        if self.count.map_or(!matching.is_empty(), |count| matching.len() == count) {
            return Ok(());
        }
        let found: String = matching.iter().map(|fact| format!("\n  {fact}")).collect();
        Err(format!("is false, {} facts match{found}", matching.len()))
    }

    /// The guest whose final node and power state this claim gives.
    fn placed_guest(&self) -> Option<GuestId> {
        if self.pattern.kind != FactKind::Guest {
            return None;
        }
        let (_, id) = self.pattern.fields.iter().find(|(key, _)| key == "guest")?;
        id.parse().ok().map(GuestId)
    }
}

impl Moment {
    fn find_time(&self, facts: &[StoryFact]) -> Result<Duration, String> {
        let time = match self {
            Self::At(time) => facts.iter().any(|fact| fact.at >= *time).then_some(*time),
            Self::First(pattern) => facts.iter().filter(|fact| pattern.matches(fact)).map(|fact| fact.at).min(),
        };
        time.ok_or_else(|| "the moment that it names never came".to_owned())
    }
}

/// Lists what a story that ended with `until closed` has left behind. A guest may end in another place or power state
/// than it began in only if a claim says so.
pub(crate) fn audit_closed_story(world: &SimCluster, claims: &[StoryClaim]) -> Vec<String> {
    let expectations = AuditExpectations {
        // Any number is accepted: a safety rule already forbids a second work order for one case.
        work_orders: world.board.orders.len(),
        exempt_guests: claims.iter().filter_map(StoryClaim::placed_guest).collect(),
        ..AuditExpectations::default()
    };
    audit_final_state(world, &expectations).iter().map(|problem| format!("final audit: {problem}")).collect()
}
