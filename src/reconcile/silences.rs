//! What Alertmanager shows of our silences: asked for where they may be set, or are owed, and as seldom as what fires.

use std::time::Duration;

use pitlane_model::observed::{Observed, Wish};
use pitlane_model::rules::Rules;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::silence::SilencesView;
use pitlane_model::time::age;

use super::World;
use super::look::{SOURCE_MAX, too_slow};

/// A list of silences is small, and every ten seconds would be more than is needed.
const LOOKS_APART: Duration = Duration::from_secs(30);

pub(super) async fn silences(
    world: &World,
    rules: &Rules,
    wish: &Wish,
    before: &Observed,
) -> Seen<SilencesView> {
    if rules.silences.is_none() && wish.silences.is_none() {
        return Seen::NotAsked;
    }
    let Some(alarms) = &world.alarms else {
        let why = "no Alertmanager is configured to be asked; write alertmanager: {urls: …}".to_owned();
        return Trouble::NotConfigured(why).into();
    };
    let young = before.silences.at().is_some_and(|at| {
        age(world.clock.now(), at) < LOOKS_APART && wish.silences.is_none_or(|asked_at| at > asked_at)
    });
    if young {
        return before.silences.clone();
    }
    tokio::time::timeout(SOURCE_MAX, alarms.silences()).await.unwrap_or_else(|_| too_slow("Alertmanager"))
}
