//! An invariant checked in every story: no guest of an open case is down or frozen for minutes without a notice that
//! names it. Without quorum no guest can be read, so then the page about the unreadable cluster counts.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::case::Case;
use pitlane_model::ids::GuestId;
use pitlane_model::notice::Notice;
use pitlane_model::observed::PowerState;
use pitlane_model::owed::GuestDebt;
use pitlane_model::time::{Time, age_at};
use pitlane_sim::SimCluster;
use pitlane_sim::world::{SimActor, SimRunState};

use crate::story_store::StoryStore;

/// Enough for a start, its retries, and one failed poll in between.
const MAX_UNREPORTED_DOWNTIME: Duration = Duration::from_secs(240);

#[derive(Default)]
pub(crate) struct DowntimeWatch {
    /// The time since which each guest has been unexpectedly down.
    down_since: BTreeMap<GuestId, Time>,
    last_quorum_at: Option<Time>,
}

impl DowntimeWatch {
    /// Updates the downtimes. Call it after each turn.
    ///
    /// # Errors
    /// If a guest has been down for too long and no notice names it.
    pub(crate) fn check_after_turn(
        &mut self,
        world: &SimCluster,
        cases: &[Case],
        store: &StoryStore,
    ) -> Result<(), String> {
        let owed = cases.iter().filter(|case| case.is_open()).flat_map(|case| &case.owed.guests);
        let down_guests: Vec<GuestId> =
            owed.filter(|(id, debt)| is_unexpectedly_down(world, **id, debt)).map(|(id, _)| *id).collect();
        if world.nodes.keys().any(|node| world.has_quorum(node)) {
            self.last_quorum_at = Some(world.now);
        } else if self.is_lost_quorum_reported(store) {
            self.down_since.clear();
        }
        // A stop of the whole cluster takes the guests down on purpose, and has a judge of its own.
        if world.safety.stop_judge.is_stop_in_force {
            self.down_since.clear();
        }
        self.down_since.retain(|id, _| down_guests.contains(id));
        for id in down_guests {
            let since = *self.down_since.entry(id).or_insert(world.now);
            let named =
                |notice: &Notice| notice.title.contains(&id.to_string()) || notice.body.contains(&id.to_string());
            if age_at(world.now, since) > MAX_UNREPORTED_DOWNTIME && !store.recorded_notices().iter().any(named) {
                let guest = &world.guests[&id];
                return Err(format!(
                    "guest {id} is {:?} on {} since {since}, and nobody was told",
                    guest.run, guest.node
                ));
            }
        }
        Ok(())
    }

    fn is_lost_quorum_reported(&self, store: &StoryStore) -> bool {
        let is_about_cluster = |id: &str| id.starts_with("blind/") || id.starts_with("quorum/");
        let is_report = |notice: &Notice| is_about_cluster(&notice.id.0) && Some(notice.at) > self.last_quorum_at;
        store.recorded_notices().iter().any(is_report)
    }
}

/// Whether the guest is down although it ran before, its node is up, and neither its owner nor an approved plan stopped
/// it.
fn is_unexpectedly_down(world: &SimCluster, id: GuestId, debt: &GuestDebt) -> bool {
    let Some(guest) = world.guests.get(&id) else { return false };
    let lives = world.nodes.get(&guest.node).is_some_and(|node| node.is_powered());
    let planned = debt.at.is_shut_down_by_plan();
    let wanted = world.ha.resources.get(&id).is_none_or(|resource| resource.requested == "started");
    let stopped = guest.template || world.tasks.iter().any(|task| task.guest == Some(id) && task.by == SimActor::Human);
    let moves = world.running_migration(id).is_some();
    let down = guest.run == SimRunState::Postmigrate || guest.run == SimRunState::Stopped && !stopped;
    down && lives && debt.power_to_restore == PowerState::Running && !debt.is_settled() && !planned && wanted && !moves
}
