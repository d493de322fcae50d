//! Reads pitlane's silences from Alertmanager, if silences are configured or one is still owed. They are polled no more
//! often than the firing alerts.

use std::time::Duration;

use pitlane_model::alert::silence::SilencesView;
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::rules::Rules;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::age_at;

use super::Ports;
use super::reader::observe_one;

/// The minimum time between two reads of the silences. Reading them in every turn, ten seconds apart, is not needed.
const POLL_INTERVAL: Duration = Duration::from_secs(30);

pub(super) async fn read_silences(
    ports: &Ports,
    rules: &Rules,
    read_plan: &ReadPlan,
    previous: &Observed,
) -> Seen<SilencesView> {
    if rules.silences.is_none() && read_plan.silences.is_none() {
        return Seen::NotAsked;
    }
    let Some(alarms) = &ports.alarms else {
        let why = "no Alertmanager is configured; write alertmanager: {urls: …}".to_owned();
        return PortError::NotConfigured(why).into();
    };
    let is_recent = previous.silences.observed_at().is_some_and(|at| {
        age_at(ports.clock.now(), at) < POLL_INTERVAL && read_plan.silences.is_none_or(|asked_at| at > asked_at)
    });
    if is_recent {
        return previous.silences.clone();
    }
    observe_one("Alertmanager", alarms.list_silences()).await
}
