//! Reads the cards of a node's guests, lets the node die, and follows the plan to the letter.

use std::collections::BTreeSet;

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::recovery::{Colour, LineState, Way};
use pitlane::sim::World;
use pitlane::sim::world::backups::NIGHTLY;

use super::cluster::Cluster;
use super::obstacles::{keeps_quorum, loses_disks};
use super::trial::{self, Failure, FailureKind, Outcome, Story, Violation};

/// From the reading of the cards until HA has fenced the node and started what it can, also where the node was HA's master.
const HA_TAKES_SECS: u64 = 270;
const PASTE_EVERY_SECS: u64 = 30;

pub fn try_death(cluster: &Cluster) -> Result<Outcome, Failure> {
    let node = &cluster.subject;
    // Cards follow the cluster's list, which shows a failed storage five minutes late. Here it failed longer ago.
    let setting = cluster.text().replace(" fails on ", " dies on ");
    trial::run(format!("{setting}recovery rate pbs 100\n"), async |story| {
        story.run_for(30).await?;
        let before = story.world();
        let cards = story.teller.recovery(None).await?.cards;
        let green: BTreeSet<GuestId> = cards
            .iter()
            .filter(|card| {
                &card.node == node && card.colour == Colour::Green && before.guests[&card.guest].aboard()
            })
            .map(|card| card.guest)
            .collect();
        let Some(first) = green.first() else { return Ok(Outcome::NoGreenCard) };
        if !keeps_quorum(&before, node) {
            return Err(Violation(
                FailureKind::FalseGreen,
                format!("guest {first}: no quorum without {node}"),
            ));
        }
        let restored = cards.iter().filter(|card| matches!(card.way_back.way, Way::Restore { .. }));
        if let Some(id) =
            restored.map(|card| card.guest).find(|id| green.contains(id) && !has_own_backup(&before, *id))
        {
            return Err(Violation(
                FailureKind::FalseGreen,
                format!("guest {id}: every backup is older than it"),
            ));
        }
        story.add_events(&format!("at 1m dies {node}\nat 4m recovery off {node} X"))?;
        story.run_for(HA_TAKES_SECS).await?;
        paste_ready_lines(story, node).await?;
        let after = story.world();
        match green.iter().find_map(|id| Some((id, why_not_back(*id, node, &green, &before, &after)?))) {
            Some((id, why)) => Err(Violation(FailureKind::FalseGreen, format!("guest {id}: {why}"))),
            None => Ok(Outcome::Recovered),
        }
    })
}

/// A backup from before the guest was made is of an earlier guest with its ID.
fn has_own_backup(world: &World, id: GuestId) -> bool {
    let made = world.backups.origins.get(&id).and_then(|origin| origin.ctime);
    let backups = world.all_backups_on(NIGHTLY, &world.guests[&id].node);
    backups.iter().any(|backup| backup.guest == id && Some(backup.at) > made)
}

/// In the plan's order, and each once. Guests of other colours take their room, too.
async fn paste_ready_lines(story: &mut Story, node: &NodeName) -> Result<(), String> {
    let mut pasted = BTreeSet::new();
    loop {
        let lines = story.teller.plan_b(node.as_str()).await?.lines;
        let mut ready = lines.iter().filter(|line| line.state == LineState::Ready);
        let Some(line) = ready.find(|line| pasted.insert(line.guest)) else { return Ok(()) };
        story.add_events(&format!("at {}s recovery paste {}", story.elapsed().as_secs(), line.guest))?;
        story.run_for(PASTE_EVERY_SECS).await?;
    }
}

fn why_not_back(
    id: GuestId,
    dead: &NodeName,
    green: &BTreeSet<GuestId>,
    before: &World,
    after: &World,
) -> Option<String> {
    let Some(guest) = after.guests.get(&id) else { return Some("it is no guest any more".to_owned()) };
    let node = &guest.node;
    if node == dead {
        return Some(format!("it stays on {dead}"));
    }
    if !guest.aboard() {
        let why = after.start_refusal(id, node).unwrap_or_else(|| "nobody starts it".to_owned());
        return Some(format!("it is stopped on {node}: {why}"));
    }
    let server = after.shared_storage_under(guest).and_then(|storage| after.served.storages.get(&storage));
    if loses_disks(before, guest, dead) || server.is_some_and(|served| served.down_since.is_some()) {
        return Some(format!("its storage stops without {dead}"));
    }
    // A card that is not green has warned of what its guest does to a node.
    let is_warned = |id: &GuestId| &before.guests[id].node == dead && !green.contains(id);
    let warned: u64 =
        after.running_on(node).filter(|(id, _)| is_warned(id)).map(|(_, one)| one.memory_used).sum();
    (after.memory_needed(node) - warned > after.nodes[node].memory)
        .then(|| format!("{node} runs out of memory"))
}
