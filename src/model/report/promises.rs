//! The durations that were forecast or promised for a drain, a soak and the whole work, and how long each took.

use std::time::Duration;

use super::pauses::paused_between;
use super::{CaseReport, PromisedDuration, held_items, period_between};
use crate::journal::{CaseEvent, DrainEvent, JournalEntry, JournalEvent, RepairEvent};
use crate::rates::DrainTimes;
use crate::time::{Period, Time, time_after};

const DRAIN: &str = "emptying the node";

impl CaseReport {
    /// The journal has the forecast of a drain only once the node is empty.
    #[must_use]
    pub fn with_unfinished_drain(mut self, drain: Option<DrainTimes>) -> Self {
        if let Some(DrainTimes { until: None, planned: Some(planned), .. }) = drain {
            let promised = Period::secs(planned.secs);
            self.promises.push(PromisedDuration { what: DRAIN.to_owned(), promised, by: None, took: None, kept: None });
        }
        self
    }
}

impl PromisedDuration {
    pub const TOLERANCE_LEGEND: &str =
        "A forecast counts as kept with a delay of up to 5 %, but always with 15 s and never with more than a minute.";
}

/// Compares a promised duration with the actual one.
pub(super) fn compare_promised_with_actual_duration(
    activity: &str,
    promised: Period,
    actual: Period,
) -> PromisedDuration {
    let in_time = actual.0 <= promised.0 + promise_tolerance(promised);
    PromisedDuration { what: activity.to_owned(), promised, by: None, took: Some(actual), kept: Some(in_time) }
}

/// How much longer than promised an activity may take: 5 % of the promised time, but between 15 s and one minute. The
/// tolerance is needed because pitlane notices the end of an activity only in the next turn.
fn promise_tolerance(promised: Period) -> Duration {
    (promised.0 / 20).clamp(Duration::from_secs(15), Duration::from_secs(60))
}

pub(super) fn collect_promised_durations(
    entries: &[JournalEntry],
    end: Time,
    is_case_closed: bool,
) -> Vec<PromisedDuration> {
    let mut all = Vec::new();
    let mut soaking: Option<(Time, Period)> = None;
    let mut is_after_pause = false;
    let is_update = entries.iter().any(|entry| matches!(entry.what, JournalEvent::Work(_)));
    let soak_name = if is_update { "verifying the update" } else { "verifying the repair" };
    for entry in entries {
        match &entry.what {
            JournalEvent::Case(CaseEvent::PauseEnded { .. }) => is_after_pause = true,
            JournalEvent::Drain(DrainEvent::DrainTimed { took, .. }) => {
                if let (Some(secs), Some(planned)) = (took.moving_secs(), took.planned) {
                    let promised = Period::secs(planned.secs);
                    all.push(compare_promised_with_actual_duration(DRAIN, promised, Period::secs(secs)));
                }
            }
            JournalEvent::Repair(RepairEvent::ProofBegins { soak }) => {
                // A long pause makes the soak begin again, which is no delay of the checks.
                let earlier = soaking.filter(|_| !is_after_pause);
                soaking = Some((earlier.map_or(entry.at, |(first, _)| first), *soak));
                is_after_pause = false;
            }
            JournalEvent::Repair(RepairEvent::Proved { .. }) => {
                if let Some((since, promised)) = soaking.take() {
                    // The actual soak time is longer than promised if the soak was interrupted and restarted.
                    let whole = period_between(since, entry.at);
                    let unpaused = Period(whole.0.saturating_sub(paused_between(entries, since, entry.at).0));
                    // A soak goes on during a short pause.
                    let took = unpaused.max(promised).min(whole);
                    all.push(compare_promised_with_actual_duration(soak_name, promised, took));
                }
            }
            JournalEvent::Repair(RepairEvent::ProofBroken { .. }) => {
                if let Some((_, promised)) = soaking.take() {
                    let what = soak_name.to_owned();
                    all.push(PromisedDuration { what, promised, by: None, took: None, kept: Some(false) });
                }
            }
            _ => {}
        }
    }
    let within = entries.iter().find_map(|entry| match &entry.what {
        JournalEvent::Repair(
            RepairEvent::LastSafeAbort { within, .. } | RepairEvent::TimeBoxOverrun { time_box: within },
        ) => Some(*within),
        _ => None,
    });
    if let (Some(promised), Some(since)) =
        (within, held_items::collect_held_items(entries).iter().map(|held| held.since).min())
    {
        // The limit of a repair ends at "done", and no overrun is journaled then.
        let overran =
            entries.iter().any(|entry| matches!(entry.what, JournalEvent::Repair(RepairEvent::TimeBoxOverrun { .. })));
        let done =
            entries.iter().rfind(|entry| matches!(entry.what, JournalEvent::Repair(RepairEvent::ClaimedDone { .. })));
        let end = match done {
            Some(done) if !overran && period_between(since, end) > promised => done.at,
            _ => end,
        };

        let took = period_between(since, end);
        let what = "the time limit".to_owned();
        let by = entries.iter().rev().find_map(|entry| match &entry.what {
            JournalEvent::Repair(RepairEvent::LastSafeAbort { ends, .. }) => Some(*ends),
            _ => None,
        });
        let in_time = by.map_or(took.0 <= promised.0 + promise_tolerance(promised), |by| {
            end <= time_after(by, promise_tolerance(promised))
        });
        // An open case that is still within the promised time has no result yet, because it may still overrun.
        let (took, in_time) = if is_case_closed || !in_time { (Some(took), Some(in_time)) } else { (None, None) };
        all.push(PromisedDuration { what, promised, by, took, kept: in_time });
    }
    all
}
