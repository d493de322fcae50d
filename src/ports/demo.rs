//! What the front ends may ask of `pitlane demo --serve`. The real service has no such port.

use async_trait::async_trait;
use pitlane_model::api::demo::{DemoMails, DemoOutcome, DemoScenario};
use pitlane_model::ids::Person;

#[async_trait]
pub trait DemoPort: Send + Sync {
    /// Plays the scenario, and returns once pitlane has reacted to it. The error says why it cannot be played.
    async fn play_scenario(&self, scenario: DemoScenario, by: Person) -> Result<DemoOutcome, String>;
    fn received_mails(&self) -> DemoMails;
}
