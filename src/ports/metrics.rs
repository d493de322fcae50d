//! The port through which the loop reports its metrics.

use std::time::Duration;

use pitlane_model::seen::PortError;
use pitlane_model::step::StepOutcome;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::ReadingSource;

/// Receives the loop's metrics. Explanations for people belong in the journal.
pub trait LoopMetrics: Send + Sync {
    fn record_turn_start(&self) {}
    /// Called by the loop every few seconds while it waits for the next turn, to show that it is alive.
    fn record_idle_tick(&self) {}
    fn record_turn(&self, duration: Duration, snapshot: &TurnSnapshot);
    fn record_read(&self, source: ReadingSource, outcome: Result<(), &PortError>);
    fn record_step(&self, action_name: &str, outcome: &StepOutcome);
}
