//! Reads the recovery cards of a node's guests, kills the node, and follows the recovery plan exactly.

use std::collections::BTreeSet;

use pitlane_model::api::recovery::GuestRestoreState;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::recovery::{CardColour, RestoreMethod};
use pitlane_sim::SimCluster;
use pitlane_sim::world::backups::NIGHTLY_STORAGE;

use super::cluster::GeneratedCluster;
use super::obstacles::{keeps_quorum, loses_disks};
use super::trial::{self, PropertyViolation, TrialFailure, TrialFailureKind, TrialOutcome, TrialStory};

/// The time from reading the cards until HA has fenced the node and started what it can, even if the node was the HA
/// master.
const HA_TAKES_SECS: u64 = 270;
const PASTE_EVERY_SECS: u64 = 30;

pub(crate) fn try_node_death(cluster: &GeneratedCluster) -> Result<TrialOutcome, TrialFailure> {
    let node = &cluster.subject;
    // Cards rely on the cluster's resource list, which shows a storage failure five minutes late. Assume that the
    // failure is older than that.
    let setting = cluster.to_script().replace(" fails on ", " dies on ");
    trial::run_trial(format!("{setting}recovery rate pbs 100\n"), async |story| {
        story.run_for(30).await?;
        let before = story.cluster_copy();
        let cards = story.teller.recovery_view(None).await?.cards;
        let green: BTreeSet<GuestId> = cards
            .iter()
            .filter(|card| {
                &card.node == node && card.colour == CardColour::Green && before.guests[&card.guest].is_active()
            })
            .map(|card| card.guest)
            .collect();
        let Some(first) = green.first() else { return Ok(TrialOutcome::NoGreenCard) };
        if !keeps_quorum(&before, node) {
            return Err(PropertyViolation(
                TrialFailureKind::FalseGreen,
                format!("guest {first}: no quorum without {node}"),
            ));
        }
        let restored = cards.iter().filter(|card| matches!(card.way_back.way, RestoreMethod::Restore { .. }));
        if let Some(id) = restored.map(|card| card.guest).find(|id| green.contains(id) && !has_own_backup(&before, *id))
        {
            return Err(PropertyViolation(
                TrialFailureKind::FalseGreen,
                format!("guest {id}: every backup is older than it"),
            ));
        }
        story.add_events(&format!("at 1m dies {node}\nat 4m recovery off {node} X"))?;
        story.run_for(HA_TAKES_SECS).await?;
        run_ready_restores(story, node).await?;
        let after = story.cluster_copy();
        match green.iter().find_map(|id| Some((id, why_not_recovered(*id, node, &green, &before, &after)?))) {
            Some((id, why)) => Err(PropertyViolation(TrialFailureKind::FalseGreen, format!("guest {id}: {why}"))),
            None => Ok(TrialOutcome::Recovered),
        }
    })
}

/// Whether the guest has a backup newer than its creation. An older backup belongs to an earlier guest with the same
/// ID.
fn has_own_backup(world: &SimCluster, id: GuestId) -> bool {
    let made = world.backups.origins.get(&id).and_then(|origin| origin.ctime);
    let backups = world.all_backups_on(NIGHTLY_STORAGE, &world.guests[&id].node);
    backups.iter().any(|backup| backup.guest == id && Some(backup.at) > made)
}

/// Runs the commands of each ready guest once, in the plan's order. Guests without a green card are included, because
/// they take up memory too.
async fn run_ready_restores(story: &mut TrialStory, node: &NodeName) -> Result<(), String> {
    let mut pasted = BTreeSet::new();
    loop {
        let lines = story.teller.recovery_plan(node.as_str()).await?.lines;
        let mut ready = lines.iter().filter(|line| line.state == GuestRestoreState::Ready);
        let Some(line) = ready.find(|line| pasted.insert(line.guest)) else { return Ok(()) };
        story.add_events(&format!("at {}s recovery paste {}", story.elapsed_time().as_secs(), line.guest))?;
        story.run_for(PASTE_EVERY_SECS).await?;
    }
}

fn why_not_recovered(
    id: GuestId,
    dead: &NodeName,
    green: &BTreeSet<GuestId>,
    before: &SimCluster,
    after: &SimCluster,
) -> Option<String> {
    let Some(guest) = after.guests.get(&id) else { return Some("it is no guest any more".to_owned()) };
    let node = &guest.node;
    if node == dead {
        return Some(format!("it stays on {dead}"));
    }
    if !guest.is_active() {
        let why = after.guest_start_refusal_message(id, node).unwrap_or_else(|| "nobody starts it".to_owned());
        return Some(format!("it is stopped on {node}: {why}"));
    }
    let server = after.guest_shared_storage(guest).and_then(|storage| after.served.storages.get(&storage));
    if loses_disks(before, guest, dead) || server.is_some_and(|served| served.down_since.is_some()) {
        return Some(format!("its storage stops without {dead}"));
    }
    // Do not count the memory of guests whose card was not green, because that card already warned.
    let is_warned = |id: &GuestId| &before.guests[id].node == dead && !green.contains(id);
    let warned: u64 =
        after.guests_running_on(node).filter(|(id, _)| is_warned(id)).map(|(_, one)| one.memory_used).sum();
    (after.node_memory_needed_bytes(node) - warned > after.nodes[node].memory)
        .then(|| format!("{node} runs out of memory"))
}
