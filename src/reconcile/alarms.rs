//! The level behind the edges: what Alertmanager lists goes into the store before the store is read, so that a decision
//! sees one truth. It never makes an alert end that only one poll, or only some members, did not list.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::time::Duration;

use pitlane_model::alert::{Episode, EpisodeKey, Episodes, Listed, firings};
use pitlane_model::matcher::Labels;
use pitlane_model::observed::{AlarmsView, Observed};
use pitlane_model::rules::Rules;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::time::{Time, age};
use tracing::{info, warn};

use super::look::{SOURCE_MAX, too_slow};
use super::{Memory, World};

/// A list of a hundred thousand alerts costs Alertmanager eight seconds: too much for every ten.
const POLLS_APART: Duration = Duration::from_secs(30);

/// What is listed, and every episode that a decision needs, levelled.
///
/// # Errors
/// Our own store cannot be read or written.
pub async fn read(
    world: &World,
    rules: &Rules,
    memory: &Memory,
    before: &Observed,
    since: Time,
) -> Result<(Seen<AlarmsView>, Episodes), Trouble> {
    let polled = poll(world, before).await;
    let mut episodes = memory.episodes(world, since).await?;
    let left = if world.alarms.is_none() { firings::left_firing(&episodes) } else { Vec::new() };
    if !left.is_empty() && world.lease.fence().is_some() {
        for (old, next) in left {
            world.store.level(Vec::new(), vec![old], next).await?;
        }
        episodes = memory.episodes(world, since).await?;
    }
    let Polled::Now { view, at } = polled else {
        return Ok((polled.view(), episodes));
    };
    // Alerts that no policy wants are ignored, and so is their absence.
    let wanted = |labels: &Labels| rules.policies.iter().any(|policy| policy.wants(labels));
    let firing: BTreeSet<EpisodeKey> =
        episodes.iter().filter(|e| e.fires() && wanted(&e.labels)).map(Episode::key).collect();
    let window = rules.policies.iter().map(|policy| policy.confirm.within.0).max().unwrap_or_default();
    let mut view = view.following(before.alarms.any_age(), &firing, at, window);
    view.listed.retain(|listed| wanted(&listed.episode.labels));
    let gone = view.gone();
    let news = news(&view.listed, &episodes);
    // An instance without the lease writes nothing: the instance that decides polls by itself.
    if gone.is_empty() && news.is_empty() || world.lease.fence().is_none() {
        return Ok((Seen::known(view, at), episodes));
    }
    let ingested = world.store.level(news, gone, at).await?;
    info!(
        fire = ingested.new,
        ended = ingested.resolved,
        "Alertmanager lists {} alerts that nobody delivered, and no longer lists {}",
        ingested.new,
        ingested.resolved
    );
    Ok((Seen::known(view, at), memory.episodes(world, since).await?))
}

/// Listed, and not known to fire.
fn news(listed: &[Listed], episodes: &[Episode]) -> Vec<Listed> {
    let known: BTreeMap<EpisodeKey, &Episode> = episodes.iter().map(|e| (e.key(), e)).collect();
    let new = |listed: &&Listed| {
        known.get(&listed.episode.key()).is_none_or(|episode| !episode.fires() && episode.rises(listed))
    };
    listed.iter().filter(new).cloned().collect()
}

enum Polled {
    Now { view: AlarmsView, at: Time },
    NoNews(Seen<AlarmsView>),
}

impl Polled {
    fn view(self) -> Seen<AlarmsView> {
        match self {
            Self::NoNews(seen) => seen,
            Self::Now { view, at } => Seen::known(view, at),
        }
    }
}

async fn poll(world: &World, before: &Observed) -> Polled {
    let Some(alarms) = &world.alarms else {
        let why = "no Alertmanager is configured to be asked; write alertmanager: {urls: …}".to_owned();
        return Polled::NoNews(Trouble::NotConfigured(why).into());
    };
    let missed = world.alerts_missed.swap(false, Ordering::SeqCst);
    let young = before.alarms.at().is_some_and(|at| age(world.clock.now(), at) < POLLS_APART);
    if young && !missed {
        return Polled::NoNews(before.alarms.clone());
    }
    match tokio::time::timeout(SOURCE_MAX, alarms.poll()).await.unwrap_or_else(|_| too_slow("Alertmanager")) {
        Seen::Known { value, at } => {
            log_changes(&value, before);
            Polled::Now { view: value, at }
        }
        unseen => {
            if missed {
                // The missed alerts were not read: the next turn polls again.
                world.alerts_missed.store(true, Ordering::SeqCst);
            }
            Polled::NoNews(unseen)
        }
    }
}

/// While one Alertmanager of a pair is silent, no absent alert counts as over: logged when it begins.
fn log_changes(view: &AlarmsView, before: &Observed) {
    let was = before.alarms.any_age().is_none_or(|before| before.whole);
    if was && !view.whole {
        warn!(
            "not every Alertmanager could be heard ({}): no absent alert counts as over",
            view.silent.join("; ")
        );
    } else if !was && view.whole {
        info!("every Alertmanager answers again");
    }
}
