//! Tests the backup of a guest that has changed since, kills its node, and recovers the guests: one by its printed
//! commands, the others by the script.

use pitlane_model::api::recovery::GuestRestoreState;
use pitlane_model::customers::CustomerLetter;
use pitlane_model::ids::NodeName;
use pitlane_model::record::RecordFilter;

use super::cluster::GeneratedCluster;
use super::obstacles::keeps_quorum;
use super::trial::{self, PropertyViolation, TrialFailure, TrialFailureKind, TrialOutcome, TrialStory};
use crate::restores::changes::CHANGED_GUESTS;
use crate::restores::{RecoveryStatements, judge_recovered_guests, judge_space_and_memory};

/// Restores are so fast that the largest takes seconds.
const SETTINGS: &str = "recovery rate pbs 50000\nrestore-script\nrestore rate pbs 50000\n";
const DESCRIPTIONS_READ_SECS: u64 = 120;
/// pitlane reads a guest's configuration again after an hour, at its next poll of the backups.
const CHANGE_NOTICED_SECS: u64 = 80 * 60;

pub(crate) fn try_restores(cluster: &GeneratedCluster) -> Result<TrialOutcome, TrialFailure> {
    let node = &cluster.subject;
    trial::run_trial(cluster.to_script().replace(" fails on ", " dies on ") + SETTINGS, async |story| {
        if !keeps_quorum(&story.cluster_copy(), node) {
            return Ok(TrialOutcome::Judged(Vec::new()));
        }
        let has_changes_ahead = !story.teller.events.is_empty();
        story.run_for(if has_changes_ahead { CHANGE_NOTICED_SECS } else { DESCRIPTIONS_READ_SECS }).await?;
        play_and_wait(story, "restore-tests per-day 2", 0).await?;
        play_and_wait(story, &format!("recovery test {}", CHANGED_GUESTS[1]), 90).await?;
        play_and_wait(story, "restore-tests off", 60).await?;
        let cards = story.teller.recovery_view(None).await?.cards;
        let failed_at = story.teller.now();
        kill_node_and_recover(story, node).await?;

        let plan = story.teller.recovery_plan(node.as_str()).await?;
        let letters: Vec<CustomerLetter> = story.teller.read_stored_records(RecordFilter::All).await?;
        let said = RecoveryStatements { cards: &cards, plan: &plan, letters: &letters };
        let world = story.cluster_copy();
        let mut checks = judge_recovered_guests(&world, failed_at, &said);
        checks.extend(judge_space_and_memory(&world));
        match checks.iter().find(|check| !check.holds) {
            Some(check) => Err(PropertyViolation(TrialFailureKind::Restore(check.property), check.subject.clone())),
            None => Ok(TrialOutcome::Judged(checks.iter().map(|check| check.property).collect())),
        }
    })
}

async fn kill_node_and_recover(story: &mut TrialStory, node: &NodeName) -> Result<(), String> {
    play_and_wait(story, &format!("dies {node}"), 180).await?;
    play_and_wait(story, &format!("recovery off {node} X"), 90).await?;
    let pasted = CHANGED_GUESTS[0];
    let lines = story.teller.recovery_plan(node.as_str()).await?.lines;
    if lines.iter().any(|line| line.guest == pasted && line.state == GuestRestoreState::Ready) {
        play_and_wait(story, &format!("recovery paste {pasted}"), 30).await?;
    }
    // A refusal on the node leads to a second plan.
    for _ in 0..2 {
        let approval = story.teller.recovery_plan(node.as_str()).await?.approval;
        if approval.is_some_and(|approval| approval.offer.is_some()) {
            play_and_wait(story, &format!("recovery approve {node}"), 120).await?;
        }
    }
    // Old volumes are listed once the recovered guest's configuration has been read.
    story.run_for(90).await
}

async fn play_and_wait(story: &mut TrialStory, words: &str, secs: u64) -> Result<(), String> {
    story.add_events(&format!("at {}s {words}", story.elapsed_time().as_secs()))?;
    story.run_for(secs).await
}
