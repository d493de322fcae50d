//! Runs the work on a cluster whose only trouble is that VMs crash, hang or panic after a move. Nobody helps them.

use std::time::Duration;

use pitlane_model::ids::GuestId;
use pitlane_model::journal::{DrainEvent, JournalEntry, JournalEvent};
use pitlane_model::time::age_at;
use pitlane_model::wait::{GuestWait, Wait};
use pitlane_sim::world::guest_life::SimGuestMishap;

use super::super::cluster::GeneratedCluster;
use super::super::trial::{PropertyViolation, TrialFailure, TrialFailureKind, TrialOutcome, TrialStory, run_trial};
use super::judge::{begin_drain, begin_update};

/// Long enough for the work, and for the watch after its last move.
const RUN_SECS: u64 = 25 * 60;
/// Twice the time for a panic, because silence is counted afresh if the guest moves again meanwhile.
const REPORTED_WITHIN: Duration = Duration::from_secs(300);

pub(super) fn try_drain(cluster: &GeneratedCluster) -> Result<TrialOutcome, TrialFailure> {
    run_trial(cluster.to_script(), async |story| {
        begin_drain(story, &cluster.subject).await?;
        judge_reports(story).await
    })
}

pub(super) fn try_update(cluster: &GeneratedCluster) -> Result<TrialOutcome, TrialFailure> {
    run_trial(cluster.to_script(), async |story| {
        begin_update(story, &cluster.subject).await?;
        judge_reports(story).await
    })
}

async fn judge_reports(story: &mut TrialStory) -> Result<TrialOutcome, PropertyViolation> {
    story.run_for(RUN_SECS).await?;
    let world = story.cluster_copy();
    story.run_for(REPORTED_WITHIN.as_secs()).await?;
    let journal = read_journal(story).await?;

    let mut outcome = TrialOutcome::Drained;
    for (id, guest) in &world.guests {
        let mut failures =
            guest.life.mishaps.iter().filter(|(_, mishap)| !matches!(mishap, SimGuestMishap::RebootsForSecs(_)));
        let Some((at, mishap)) = failures.next() else { continue };
        let is_report = |entry: &JournalEntry| {
            find_failed_guest(&entry.what) == Some(*id) && entry.at >= *at && age_at(entry.at, *at) <= REPORTED_WITHIN
        };
        if !journal.iter().any(is_report) {
            return Err(PropertyViolation(
                TrialFailureKind::UnreportedFailure,
                format!("guest {id}: {mishap:?} at {at}"),
            ));
        }
        outcome = TrialOutcome::FailuresReported;
    }
    Ok(outcome)
}

pub(super) async fn read_journal(story: &TrialStory) -> Result<Vec<JournalEntry>, String> {
    let entries = story.teller.store.read_journal(None, 0, 10_000).await.map_err(|why| why.to_string())?;
    Ok(entries.into_iter().map(|(_, entry)| entry).collect())
}

/// The guest of which the event says that it has failed.
pub(super) fn find_failed_guest(event: &JournalEvent) -> Option<GuestId> {
    let JournalEvent::Drain(event) = event else { return None };
    match event {
        DrainEvent::TroubleAfterMove { guest, .. }
        | DrainEvent::RestartedAfterMove { guest, .. }
        | DrainEvent::GuestUnhealthy {
            wait: Wait::Guest(GuestWait::GuestDown { guest, .. } | GuestWait::ArrivalFailed { guest, .. }),
        } => Some(*guest),
        _ => None,
    }
}
